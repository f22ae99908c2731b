// Metrics for alerts on reserve shortfalls, stale wallet reports, held deposits and delayed withdrawals.
//
// Not here: responding to alerts (docs), individual withdrawals (Admin).

import Gateway
import Market
import Schema
import Support

/// Reserve and withdrawal figures, refreshed every few seconds.
struct FundsMetrics: Sendable {
  /// The reserve shortfall per asset, as a decimal string.
  var missing: [(asset: String, amount: String)] = []
  /// The share of each asset's capacity that is in use, in percent.
  var capacity: [(asset: String, used: Int64)] = []
  /// Per state, the number of withdrawals and when the oldest entered it, in microseconds.
  var waiting: [(state: String, count: Int, since: Int64)] = []

  /// The number of open deposit reversals; `nil` before the first read.
  var reversals: Int?
  /// The number of deposits that wait for an operator; `nil` before the first read.
  var held: Int?
  /// The unpaid network fees per asset, as a decimal string.
  var arrears: [(asset: String, amount: String)] = []
  /// Per wallet, its labels and the time of its last report.
  var reports: [(labels: String, time: Int64)] = []
  /// The number of unused deposit addresses on each network that assigns them.
  var stock: [(network: String, unused: Int)] = []
  /// The labels of the bank networks, whose balances are not reported at fixed intervals.
  var banks: [String] = []
  /// Per bank account with statements, its labels, its name and its comparison with the books.
  var statements: [(labels: String, name: String, isReconciled: Bool, lastDay: UInt32)] = []
  /// The numbers of unassigned items and of debts; `nil` before the first read.
  var unassigned: Int?
  var debts: Int?

  private static let states: [(WithdrawalState, String)] = [
    (.requested, "requested"), (.approved, "approved"), (.sending, "sending"), (.sent, "sent"),
  ]

  init() {}

  init(_ model: ReadModel) throws {
    for reserve in try model.reserves() {
      let asset = model.catalog.asset(reserve.asset)
      let (name, scale) = (asset?.name ?? "", Int(asset?.scale ?? 0))
      missing.append((name, Decimal.text(reserve.missing, scale: scale, decimals: scale)))
      capacity.append((name, reserve.capacityUsed))
      arrears.append((name, Decimal.text(reserve.arrears, scale: scale, decimals: scale)))
      statements += reserve.banks.map {
        let network = $0.account.name.network
        return (
          "asset=\"\(name)\",network=\"\(network)\"", "\(name) on \(network)",
          $0.isReconciled || $0.isImporting, $0.account.lastDay
        )
      }
      var wallets = reserve.wallets.map { ($0.network, $0.wallet, $0.reportedAt) }
      if let unnamed = reserve.unnamed { wallets.append(("", "", unnamed.reportedAt)) }
      for (network, wallet, time) in wallets {
        let label = wallet.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
        reports.append(("asset=\"\(name)\",network=\"\(network)\",wallet=\"\(label)\"", time))
      }
    }
    banks = model.catalog.networks.filter(\.isBank).map { network in
      let asset = model.catalog.asset(network.asset)?.name ?? ""
      return "asset=\"\(asset)\",network=\"\(network.name)\""
    }
    held = model.depositQueue(held: true, offset: 0, limit: 0).total
    let unused = model.unusedAddresses()
    let assigning = model.catalog.networks.filter { $0.takesDeposits && $0.sharedAddress.isEmpty }
    stock = Set(assigning.map(\.name)).sorted().map { name in
      (name, unused.first { $0.network == name }?.unused ?? 0)
    }
    (reversals, unassigned, debts) = (
      model.openReversalCount, model.unassignedCount, model.debtCount
    )
    let open = model.waitingWithdrawals()
    waiting = Self.states.map { ($1, open[$0]?.count ?? 0, open[$0]?.since ?? 0) }
  }

  /// The warnings for `exctl health`.
  var warnings: [String] {
    capacity.filter { $0.used >= Reserve.capacityWarning }.map {
      "\($0.used) % of the capacity of \($0.asset) is in use, and deposits beyond it are held: see 'exctl asset list'"
    }
      + statements.filter { !$0.isReconciled }.map {
        "the books of \($0.name) differ from the bank's: see 'exctl bank status'"
      }
  }

  /// Formats the figures for `/metrics`. `time` is cluster time.
  func text(at time: Int64) -> String {
    var out = ""
    func add(_ name: String, _ help: String, _ values: [(label: String, value: String)]) {
      out += Metrics.gauge(name, help, values)
    }
    add(
      "holdings_missing", "Amount owed that neither wallet reports nor payments in flight cover.",
      missing.map { ("asset=\"\($0.asset)\"", $0.amount) })
    add(
      "asset_capacity_used_ratio",
      "Share of the asset's capacity that balances and waiting deposits need.",
      capacity.map { ("asset=\"\($0.asset)\"", Decimal.text($0.used, scale: 2, decimals: 2)) })
    add(
      "holdings_age_seconds", "Time since the wallet's last report.",
      reports.map { ($0.labels, "\(max(0, time - $0.time) / 1_000_000)") })
    add("network_is_bank", "1 for each network that uses bank transfers.", banks.map { ($0, "1") })
    add(
      "bank_reconciled", "1 if the books equal the bank account's newest statement.",
      statements.map { ($0.labels, $0.isReconciled ? "1" : "0") })
    add(
      "bank_statement_age_seconds", "Time since the end of the newest statement's last day.",
      statements.map {
        ($0.labels, "\(max(0, time / 1_000_000 - (Int64($0.lastDay) + 1) * 86_400))")
      })
    add("unassigned_items", "Transfers without an owner.", unassigned.map { [("", "\($0)")] } ?? [])
    add("debts", "Debts of customers.", debts.map { [("", "\($0)")] } ?? [])
    add(
      "fee_arrears", "Network fees that the fee account could not pay yet.",
      arrears.map { ("asset=\"\($0.asset)\"", $0.amount) })
    add(
      "deposits_held", "Deposits that wait for an operator's decision.",
      held.map { [("", "\($0)")] } ?? [])
    add(
      "deposit_addresses_unused", "Deposit addresses that can still be assigned.",
      stock.map { ("network=\"\($0.network)\"", "\($0.unused)") })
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
