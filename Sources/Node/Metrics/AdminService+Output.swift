// The metrics of the budget of unsent output, and of the limit on user data subscriptions.
//
// Not here: enforcing them (OutputBudget, AccountSeats).

extension AdminService {
  var outputLines: String {
    let budget = loops[0].budget
    return Metrics.gauge(
      "output_bytes", "Output that waits for clients.", [("", "\(budget.usedBytes)")])
      + Metrics.gauge(
        "output_budget_bytes", "Waiting output above which stalled clients are disconnected.",
        [("", "\(OutputBudget.bytesMax)")])
      + Metrics.counter(
        "output_cut_total", "Connections reset to keep the budget of output.", budget.closed)
      + Metrics.counter(
        "user_data_refused_total", "User data subscriptions refused at their account's limit.",
        loops[0].streams.feed.seats.refused)
  }
}
