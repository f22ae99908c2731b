// Monitor: the connector's state as Prometheus metrics and as a health check.
//
// Not here: serving them (MonitorServer), the alert rules (deploy/monitoring).

import Glibc
import Support
import Synchronization

/// The figures of the latest round. A figure that no round has measured yet is `nil`.
struct Gauges {
  var height: Int64?
  /// The balances by asset and wallet. A Bitcoin-family connector has no asset label, so its key is empty.
  var balances: [String: [String: Units]] = [:]
  var unusedAddresses: Int64?
  var feeEstimate: Int64?
  var unfundedWithdrawals: Int64?
  var openPayments: Int64?
  var overdueBlocks: Int64?

  func hotBalance(_ asset: String = "") -> Units? { balances[asset]?[Wallet.hot.rawValue] }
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
  private let hotMinimums: [String: Units]
  /// The file that `exctl backup journal` replaces after each success.
  private let backupMarker: String

  init(_ settings: any ChainSettings) {
    network = String(decoding: JSONValue.string(settings.network).encoded, as: UTF8.self)
    hotMinimums = settings.hotMinimums
    backupMarker = settings.journal + ".saved"
  }

  /// Records a complete round, and logs what has changed.
  func completed(_ gauges: Gauges, findings: [String]) {
    state.withLock { state in
      if state.pause != nil { Log.info("working at block \(gauges.height ?? 0)") }
      let old = Set(state.findings)
      for finding in findings where !old.contains(finding) { Log.warning(finding) }
      for (asset, minimum) in hotMinimums {
        let (new, old) = (gauges.hotBalance(asset), state.gauges.hotBalance(asset))
        // A new wallet is empty.
        guard let new, new < minimum, old ?? .max >= minimum, new != 0 || old != nil else {
          continue
        }
        let means = asset.isEmpty ? "'excustody refill'" : asset
        Log.warning("the hot wallet is below hot-min; refill it with \(means)")
      }
      state = State(pause: nil, findings: findings, gauges: gauges)
    }
  }

  /// Records a round that could not work. The earlier figures and findings stay.
  func paused(_ reason: Pause, _ message: String, findings: [String]) {
    state.withLock { state in
      // The active connector reports the findings and figures.
      if reason == .standby { (state.findings, state.gauges) = ([], Gauges()) }
      let known = Set(state.findings)
      for finding in findings where !known.contains(finding) && reason != .standby {
        Log.warning(finding)
        state.findings.append(finding)
      }
      if state.pause?.message != message { Log.warning("paused: \(message)") }
      (state.pause, state.roundTime) = ((reason, message), Int64(time(nil)))
    }
  }

  /// The pause and the findings, one per line. It is empty if the connector is healthy.
  var problems: [String] {
    state.withLock { state in
      let isStuck = Int64(time(nil)) - state.roundTime > Self.roundSecondsMax
      if state.pause?.reason == .standby, !isStuck { return [] }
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
      for (label, value) in samples.sorted(by: <) {
        text += "excustody_\(name){network=\(network)\(label)} \(value)\n"
      }
    }
    func gauge(_ name: String, _ help: String, _ value: Int64?) {
      if let value { family(name, help, [("", String(value))]) }
    }
    func label(_ asset: String) -> String { asset.isEmpty ? "" : ",asset=\"\(asset)\"" }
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
    gauge(
      "chain_height", "The height of the best block, or on Ethereum the finalized one.",
      gauges.height)
    family(
      "wallet_balance", "The wallet's balance in coins.",
      gauges.balances.flatMap { asset, wallets in
        wallets.map { (label(asset) + ",wallet=\"\($0.key)\"", Amount.text($0.value)) }
      })
    family(
      "hot_minimum", "The setting hot-min.",
      hotMinimums.map { (label($0.key), Amount.text($0.value)) })
    gauge("addresses_unused", "The deposit addresses in stock.", gauges.unusedAddresses)
    gauge(
      "fee_rate_estimate", "The node's estimate in sat/vB, or in wei per gas.", gauges.feeEstimate)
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
