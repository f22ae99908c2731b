// Counts the queries that the publisher has delayed or rejected to share its time.
//
// Not here: deciding on them (FairQueue).

/// The counters of the publisher's backlog. Thread-safe.
struct QueryMetrics: Sendable {
  let delayed = Counter()
  let shed = Counter()

  var text: String {
    Metrics.counter(
      "queries_delayed_total", "Queries that let a later one of another client go first.", delayed)
      + Metrics.counter(
        "queries_shed_total", "Queries rejected because too many were waiting.", shed)
  }
}
