// Checklist+Trial: follows a newly verified customer through a deposit, a trade and a withdrawal, as things stand now.
//
// Invariant: whatever would stop that customer is a danger.
// Not here: the settings of each network, and its connector (Checklist+Funds).

import Market
import Schema

extension Checklist {
  /// The time for which a connector may leave an approved withdrawal unsent.
  private static let paymentMinutes: Int64 = 10

  mutating func checkTrial(_ model: ReadModel) throws {
    try checkReserves(model)
    try checkTrading(model)
    for network in model.catalog.networks where network.takesWithdrawals {
      checkOperators(for: network, model.catalog)
    }
    try checkPayments(model)
  }

  private mutating func checkReserves(_ model: ReadModel) throws {
    for reserve in try model.reserves() {
      let (name, scale) = model.catalog.terms(of: reserve.asset)
      if reserve.missing > 0 {
        let missing = CommandFields.decimal(reserve.missing, scale: scale)
        add(
          .danger, .reserves,
          reserve.holding == nil
            ? "\(missing) \(name) are owed, but no wallet is reported."
            : "The wallets hold \(missing) \(name) less than is owed.",
          "See `exctl report totals`. Import a bank statement, report or refill the wallets, "
            + "or debit what was credited without a deposit."
        )
      }
      for bank in reserve.banks where !bank.isReconciled && !bank.isImporting {
        add(
          .danger, .reserves,
          "The books of \(name) on \(bank.account.name.network) differ from the bank's statement.",
          "See `exctl bank status`.")
      }
      if reserve.capacityUsed >= Reserve.capacityWarning {
        add(
          reserve.capacityUsed >= 99 ? .danger : .warning, .reserves,
          "\(reserve.capacityUsed) % of the capacity of \(name) is in use, and deposits beyond it are held.",
          "List the token again with a smaller `--scale`, or close its deposits.")
      }
    }
    if model.openReversalCount > 0 {
      add(
        .warning, .reserves, "A credited deposit is no longer confirmed.",
        "Settle those in `exctl reversal list`.")
    }
  }

  /// Checks that an asset that can be deposited has a market on which it can be traded now, at a bounded price.
  private mutating func checkTrading(_ model: ReadModel) throws {
    let catalog = model.catalog
    // The site sends every order with a limit.
    for name in try model.settings().disabledFeatures.intersection(.limitOrders).names {
      add(
        .danger, .markets, "Limit orders are switched off.", "Run `exctl settings serve \(name)`.")
    }
    let inbound = Set(catalog.networks.filter(\.takesDeposits).map(\.asset))
    let open = catalog.symbols.filter(\.isOpenOrOpening)
    for asset in catalog.assets
    where inbound.contains(asset.id)
      && !open.contains(where: { $0.base == asset.id || $0.quote == asset.id })
    {
      add(
        .warning, .markets, "\(asset.name) can be deposited, but has no open market.",
        "Run `exctl symbol add`, or `exctl symbol resume`.")
    }
    let empty = Set(model.marketsWithEmptySide().map(\.symbol.id))
    let isUsable = open.contains {
      !empty.contains($0.id) && (inbound.contains($0.base) || inbound.contains($0.quote))
    }
    if !isUsable {
      add(
        .danger, .quotes, "No open market for a depositable asset has both bids and offers.",
        "Open a market, and let a market maker quote both sides.")
    }
  }

  /// Checks that enough operators can approve a first withdrawal, and pay a bank's.
  private mutating func checkOperators(for network: Network, _ catalog: Catalog) {
    guard catalog.directory.policy.requiresUsers else { return }
    func count(_ privilege: Privilege) -> Int {
      let roles = privilege.permit.roles.subtracting(.services)
      return catalog.directory.operators.count {
        $0.state == .active && !$0.roles.isDisjoint(with: roles)
      }
    }
    let name = "\(catalog.terms(of: network.asset).name) on \(network.name)"
    let needed =
      network.withdrawalMin > max(network.autoApprovalMax, network.singleApprovalMax) ? 2 : 1
    if count(.approveWithdrawal) < needed {
      add(
        .danger, .logins,
        "A first withdrawal of \(name) needs \(needed == 1 ? "an operator" : "two operators") with the risk or treasury role.",
        "Run `exctl person invite NAME --role treasury`\(needed == 1 ? "" : ", or raise the network's oneMax")."
      )
    } else if network.isBank, count(.bookFunds) == 0 {
      add(
        .danger, .logins, "No operator can book or pay transfers of \(name).",
        "Run `exctl person invite NAME --role treasury`.")
    }
  }

  /// Checks that the connectors pay the withdrawals that they already have.
  private mutating func checkPayments(_ model: ReadModel) throws {
    let catalog = model.catalog
    for name in Set(catalog.networks.filter { !$0.isBank }.map(\.name)).sorted() {
      let oldest = try model.payments(in: [.approved, .sending], limit: 20) { $0.network == name }
      guard
        oldest.items.contains(where: { time - $0.updatedAt > Self.paymentMinutes * Self.minute })
      else { continue }
      add(
        .danger, .connectors,
        "An approved withdrawal on \(name) has not been sent for \(Self.paymentMinutes) minutes.",
        "Refill the hot wallet, and read the connector's log.")
    }
  }
}
