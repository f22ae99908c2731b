// Metrics for alerts on reserve shortfalls and delayed withdrawals.
//
// Not here: responding to alerts (docs), individual withdrawals (Admin).

import Gateway
import Market
import Schema
import Support
import Synchronization

/// Reserve and withdrawal figures, refreshed every few seconds.
struct FundsMetrics: Sendable {
  /// The reserve shortfall per asset, as a decimal string.
  var missing: [(asset: String, amount: String)] = []
  /// Per state, the number of withdrawals and when the oldest entered it, in microseconds.
  var waiting: [(state: String, count: Int, since: Int64)] = []

  /// The number of open deposit reversals; `nil` before the first read.
  var reversals: Int?

  private static let states: [(WithdrawalState, String)] = [
    (.requested, "requested"), (.approved, "approved"), (.sending, "sending"), (.sent, "sent"),
  ]

  init() {}

  init(_ model: ReadModel) throws {
    missing = try model.reserves().map { reserve in
      let asset = model.catalog.asset(reserve.asset)
      let scale = Int(asset?.scale ?? 0)
      let missing = Decimal.text(reserve.missing, scale: scale, decimals: scale)
      return (asset?.name ?? "", missing)
    }
    reversals = try model.openReversals().count
    let open = try model.waitingWithdrawals()
    waiting = Self.states.map { ($1, open[$0]?.count ?? 0, open[$0]?.since ?? 0) }
  }

  /// Formats the figures for `/metrics`. `time` is cluster time.
  func text(at time: Int64) -> String {
    var out = ""
    func add(_ name: String, _ help: String, _ values: [(label: String, value: String)]) {
      guard !values.isEmpty else { return }
      out += "# HELP castle_\(name) \(help)\n# TYPE castle_\(name) gauge\n"
      for (label, value) in values {
        out += "castle_\(name)\(label.isEmpty ? "" : "{\(label)}") \(value)\n"
      }
    }
    add(
      "holdings_missing", "Amount owed that neither wallet reports nor payments in flight cover.",
      missing.map { ("asset=\"\($0.asset)\"", $0.amount) })
    add(
      "deposits_reversed", "Reversed deposits that no operator has cleared.",
      reversals.map { [("", "\($0)")] } ?? [])
    add(
      "withdrawals_open", "Withdrawals in this state.",
      waiting.map { ("state=\"\($0.state)\"", "\($0.count)") })
    add(
      "withdrawals_oldest_seconds", "Longest time that a withdrawal has been in this state.",
      waiting.map {
        ("state=\"\($0.state)\"", "\($0.count == 0 ? 0 : max(0, time - $0.since) / 1_000_000)")
      })
    return out
  }
}

extension AdminService {
  /// Asks the publisher to refresh `shared.money` in the background.
  func refreshFundsMetrics() {
    let query = Query(
      ticket: 0,
      answer: .response { [shared] model in
        if let figures = try? FundsMetrics(model) { shared.money.withLock { $0 = figures } }
        return Response(body: [])
      }, isLinearizable: false, until: SystemClock.monotonic() + LoopState.requestTimeout)
    _ = queues.publisher.offer(.query(query))
  }
}
