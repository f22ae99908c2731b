// Checklist+Funds: checks that customers can deposit what they trade, and withdraw what they deposit.
//
// Not here: whether the wallets cover the balances (Checklist+Trial).

import Market
import Schema

extension Checklist {
  /// `excustody` reports every minute.
  private static let silentMinutes: Int64 = 5

  mutating func checkFunds(_ model: ReadModel) throws {
    let catalog = model.catalog
    let open = catalog.networks.filter(\.isOpen)
    if !open.contains(where: \.takesDeposits) {
      add(
        .danger, .networks, "No asset can be deposited\(open.isEmpty ? " or withdrawn" : "").",
        "Run `exctl connector setup` for each asset.")
    }
    for name in try model.settings().disabledFeatures.intersection([.deposits, .withdrawals]).names
    {
      add(
        .danger, .networks, "All \(name) are switched off.", "Run `exctl settings serve \(name)`.")
    }
    let (inbound, outbound) = (
      Set(open.filter(\.takesDeposits).map(\.asset)),
      Set(open.filter(\.takesWithdrawals).map(\.asset))
    )
    for network in open {
      check(
        network, of: catalog.terms(of: network.asset).name,
        isWithdrawable: outbound.contains(network.asset))
    }
    for asset in catalog.assets where outbound.contains(asset.id) {
      try checkAllowances(of: asset, model)
    }
    let approved = try model.withdrawalPage(in: .approved, after: nil, limit: 1) {
      !catalog.acceptsDestination(of: $0)
    }
    for withdrawal in approved.items {
      add(
        .danger, .networks,
        "No connector pays withdrawal \(withdrawal.id), because \(withdrawal.network) does not accept its address or tag.",
        "Run `exctl withdrawal reject \(withdrawal.id)`.")
    }
    try checkConnectors(of: open.filter { !$0.isBank }, model)
    let markets = catalog.symbols.filter(\.isOpenOrOpening)
    for asset in catalog.assets where !inbound.contains(asset.id) {
      let names = markets.filter { $0.base == asset.id || $0.quote == asset.id }.map(\.name)
      guard let first = names.first else { continue }
      let isTrap = !outbound.contains(asset.id)
      add(
        isTrap ? .danger : .warning, .markets,
        "\(asset.name) trades on \(names.joined(separator: ", ")), but cannot be deposited\(isTrap ? " or withdrawn" : "").",
        "Open a network for \(asset.name), or close each market, as in `exctl symbol delist \(first) --now`."
      )
    }
  }

  private mutating func check(_ network: Network, of asset: String, isWithdrawable: Bool) {
    func remedy(_ term: String) -> String {
      "Run `exctl network set \(asset) \(network.name) \(term)`."
    }
    if !isWithdrawable {
      add(
        .danger, .networks, "\(asset) can be deposited on \(network.name), but not withdrawn.",
        remedy("withdrawals=on"))
    }
    let missing = network.missingTerms
    if !missing.isEmpty {
      add(
        .danger, .networks,
        "\(asset) on \(network.name) is open without \(missing.joined(separator: ", "))."
          + (missing == ["addressFormat"]
            ? ""
            : " From behaviour version \(Behaviour.requiredLimits), a missing limit allows nothing."),
        remedy(
          missing.map { $0 == "addressFormat" ? "\($0)=KINDS" : "\($0)=AMOUNT" }.joined(
            separator: " "))
          + (missing.contains("addressFormat")
            ? " If no kind fits, set addressPattern instead." : ""))
    }
    if network.takesDeposits, network.creditMax > 0, network.depositMin > network.creditMax {
      add(
        .danger, .networks,
        "Every deposit of \(asset) on \(network.name) is held, because depositMin exceeds creditMax.",
        remedy("creditMax=AMOUNT"))
    }
  }

  private mutating func checkAllowances(of asset: AssetInfo, _ model: ReadModel) throws {
    let checks = model.catalog.directory.policy.identityChecks
    let required = max(checks.depositLevel, checks.tradeLevel)
    let smallest = model.catalog.networks.filter { $0.asset == asset.id && $0.takesWithdrawals }
      .map(\.withdrawalMin).min()
    // An allowance applies to exactly one level.
    let missing = try (checks.depositLevel...User.levelMax).filter {
      try model.allowance(asset.id, level: $0) < smallest ?? 1
    }
    // A sign-up by email gives level 1.
    let isTrap = missing.contains(max(required, 1))
    guard let first = isTrap ? max(required, 1) : missing.first else { return }
    add(
      isTrap ? .danger : .warning, .allowances,
      "Customers at verification level \(missing.map(String.init).joined(separator: " or ")) cannot withdraw \(asset.name).",
      "Run `exctl allowance \(asset.name) --level \(first) AMOUNT`\(missing.count > 1 ? ", and the same for each other level" : "")."
    )
  }

  private mutating func checkConnectors(of networks: [Network], _ model: ReadModel) throws {
    let (bindings, stock) = (model.connectorBindings(), model.unusedAddresses())
    let recent = try model.reserves().flatMap(\.wallets).filter {
      time - $0.reportedAt < Self.silentMinutes * Self.minute
    }
    for (name, assets) in Dictionary(grouping: networks, by: \.name).sorted(by: { $0.key < $1.key })
    {
      let bound = bindings.filter { $0.networks.contains(name) }
      let reported = Set(recent.filter { $0.network == name }.map(\.asset))
      let silent = assets.filter { !reported.contains($0.asset) }.map {
        model.catalog.terms(of: $0.asset).name
      }
      if bound.isEmpty {
        add(
          .warning, .connectors, "No connector is bound to \(name).",
          "Run `exctl connector bind SERVICE \(name)`.")
      } else if bound.allSatisfy({ model.catalog.directory.sessions(of: $0.user).isEmpty }) {
        add(
          .danger, .connectors, "The connector's token for \(name) is revoked.",
          "Run `exctl connector setup` with a new `--service`.")
      }
      let check =
        "Start the connector and read its log. After a restore, run `excustody reconcile`."
      // A paused connector does not renew its lease, which ends long before its reports are old.
      if silent.isEmpty, let lease = try model.lease(name), lease.end <= time {
        add(.danger, .connectors, "The connector of \(name) is stopped or paused.", check)
      } else if !silent.isEmpty {
        add(
          .danger, .connectors,
          "No wallet of \(silent.joined(separator: ", ")) on \(name) was reported in the last \(Self.silentMinutes) minutes.",
          check)
      } else if assets.contains(where: { $0.takesDeposits && $0.sharedAddress.isEmpty }),
        !stock.contains(where: { $0.network == name && $0.unused > 0 })
      {
        add(
          .danger, .connectors, "\(name) has no unused deposit address.",
          "Read the connector's log.")
      }
      if try model.findings(network: name).contains(where: { !$0.isDismissed }) {
        add(
          .danger, .connectors,
          "The connector of \(name) has open findings, which can stop its payments.",
          "Settle those in `exctl connector findings`.")
      }
    }
  }
}
