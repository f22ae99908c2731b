// Monitor: the connector's state as Prometheus metrics and as a health check.
//
// Not here: serving them (MonitorServer), the alert rules (deploy/monitoring).

import Glibc
import Support
import Synchronization

/// The figures of the latest round. A figure that no round has measured yet is `nil`.
struct Gauges {
  var height: Int64?
  var balances: [Wallet: Int64] = [:]
  var unusedAddresses: Int64?
  var feeEstimate: Int64?
  var unfundedWithdrawals: Int64?
  var openPayments: Int64?
  var overdueBlocks: Int64?
}

/// The state that the connector's thread publishes and the server's thread reads.
final class Monitor: Sendable {
  private struct State {
    var pause: (reason: Pause, message: String)? = (.starting, "the first round is not complete")
    var findings: [String] = []
    var gauges = Gauges()
    var roundTime = Int64(time(nil))
  }

  /// A round that takes longer than this is considered stuck.
  private static let roundSecondsMax: Int64 = 600

  private let state = Mutex(State())
  private let network: String
  private let hotMin: Int64
  /// The file that `exctl backup journal` replaces after each success.
  private let backupMarker: String

  init(_ settings: Settings) {
    network = String(decoding: JSONValue.string(settings.network).encoded, as: UTF8.self)
    hotMin = settings.hotMin
    backupMarker = settings.journal + ".saved"
  }

  /// Records a complete round, and logs what has changed.
  func completed(_ gauges: Gauges, findings: [String]) {
    state.withLock { state in
      if state.pause != nil { Log.info("working at block \(gauges.height ?? 0)") }
      let old = Set(state.findings)
      for finding in findings where !old.contains(finding) { Log.warning(finding) }
      // A new wallet is empty.
      if isLow(gauges), !isLow(state.gauges),
        gauges.balances[.hot] != 0 || state.gauges.height != nil
      {
        Log.warning("the hot wallet is below hot-min; refill it with 'excustody refill'")
      }
      state = State(pause: nil, findings: findings, gauges: gauges)
    }
  }

  /// Records a round that could not work. The earlier figures and findings stay.
  func paused(_ reason: Pause, _ message: String, findings: [String]) {
    state.withLock { state in
      let known = Set(state.findings)
      for finding in findings where !known.contains(finding) {
        Log.warning(finding)
        state.findings.append(finding)
      }
      if state.pause?.message != message { Log.warning("paused: \(message)") }
      (state.pause, state.roundTime) = ((reason, message), Int64(time(nil)))
    }
  }

  private func isLow(_ gauges: Gauges) -> Bool { gauges.balances[.hot] ?? .max < hotMin }

  /// The pause and the findings, one per line. It is empty if the connector is healthy.
  var problems: [String] {
    state.withLock { state in
      let isStuck = Int64(time(nil)) - state.roundTime > Self.roundSecondsMax
      let pause = isStuck ? "the current round has not finished" : state.pause?.message
      return (pause.map { ["paused: \($0)"] } ?? []) + state.findings
    }
  }

  /// The metrics in Prometheus's text format.
  var metrics: String {
    let state = state.withLock { $0 }
    var text = ""
    func family(_ name: String, _ help: String, _ samples: [(label: String, value: String)]) {
      text += "# HELP excustody_\(name) \(help)\n# TYPE excustody_\(name) gauge\n"
      for (label, value) in samples {
        text += "excustody_\(name){network=\(network)\(label)} \(value)\n"
      }
    }
    func gauge(_ name: String, _ help: String, _ value: Int64?) {
      if let value { family(name, help, [("", String(value))]) }
    }
    let gauges = state.gauges
    family("build_info", "The release.", [(",version=\"\(ProductVersion.current)\"", "1")])
    family(
      "paused", "1 while the connector is paused for this reason.",
      Pause.allCases.map { (",reason=\"\($0.rawValue)\"", $0 == state.pause?.reason ? "1" : "0") })
    gauge("round_time_seconds", "The time at which the latest round ended.", state.roundTime)
    var marker = stat()
    gauge(
      "journal_backup_time_seconds", "The time at which the journal was last backed up.",
      stat(backupMarker, &marker) == 0 ? Int64(marker.st_mtim.tv_sec) : nil)
    gauge("findings", "The problems that need an operator.", Int64(state.findings.count))
    gauge("chain_height", "The height of the chain node's best block.", gauges.height)
    family(
      "wallet_balance", "The wallet's balance in coins.",
      [Wallet.hot, .cold].compactMap { wallet in
        gauges.balances[wallet].map { (",wallet=\"\(wallet.rawValue)\"", Amount.text($0)) }
      })
    family("hot_minimum", "The setting hot-min.", [("", Amount.text(hotMin))])
    gauge("addresses_unused", "The deposit addresses in stock.", gauges.unusedAddresses)
    gauge("fee_rate_estimate", "The node's estimate in sat/vB.", gauges.feeEstimate)
    gauge(
      "withdrawals_unfunded", "The approved withdrawals that wait for spendable coins.",
      gauges.unfundedWithdrawals)
    gauge("payments_open", "The signed payments that are not final.", gauges.openPayments)
    gauge(
      "payment_overdue_blocks", "The blocks by which the oldest open payment is late.",
      gauges.overdueBlocks)
    return text
  }
}
