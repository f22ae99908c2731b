// WalletHandlers: routes for wallet holdings, network fees and the networks of connectors.
//
// Invariant: every call is safe to repeat.
// Not here: computing the reserves (Market), connector credentials (PolicyHandlers).

import Gateway
import Market
import Schema
import Support

/// The routes for wallets and their connectors.
struct WalletHandlers: AdminHandlers {
  let context: AdminContext

  // MARK: Holdings

  /// Compares the wallets' holdings with the amounts owed, and returns `{holdings}` (`ServiceSchemas.holding`). Without
  /// a wallet report, `held` and `toldAt` are 0.
  func listHoldings() throws(AdminRequestError) -> Action {
    .reading { model in
      AdminResponse.list("holdings", try model.reserves(), at: model.appliedIndex) { reserve, w in
        let (name, scale) = model.catalog.terms(of: reserve.asset)
        w.field("asset", name)
        w.field("held", decimal: reserve.holding?.amount ?? 0, scale: scale)
        w.field("owed", decimal: reserve.owed, scale: scale)
        w.field("fees", decimal: reserve.fees, scale: scale)
        w.field("inFlight", decimal: reserve.inFlight, scale: scale)
        w.field("uncredited", decimal: reserve.uncredited, scale: scale)
        w.field("arrears", decimal: reserve.arrears, scale: scale)
        w.field("unassigned", decimal: reserve.unassigned, scale: scale)
        w.field("unassignedPayments", decimal: reserve.unassignedPayments, scale: scale)
        w.field("debts", decimal: reserve.debts, scale: scale)
        w.field("debtsUncovered", decimal: reserve.unborne, scale: scale)
        w.field("reconciled", reserve.banks.allSatisfy(\.isReconciled))
        w.field("missing", decimal: reserve.missing, scale: scale)
        w.field("short", reserve.missing > 0)
        w.field("reported", reserve.holding != nil)
        w.field("toldAt", reserve.holding?.reportedAt ?? 0)
        w.key("wallets")
        let counted = Set(reserve.countedWallets)
        w.array { w in
          for wallet in reserve.wallets {
            w.object {
              Self.write(wallet, scale, to: &$0)
              $0.field("counted", counted.contains(wallet))
            }
          }
        }
      }
    }
  }

  private static func write(_ wallet: WalletHolding, _ scale: Int, to w: inout JSONWriter) {
    w.field("network", wallet.network)
    w.field("wallet", wallet.wallet)
    w.field("address", wallet.address)
    w.field("amount", decimal: wallet.amount, scale: scale)
    w.key("inFlight")
    if let amount = wallet.inFlight { w.decimal(amount, scale: scale) } else { w.null() }
    w.field("height", wallet.height)
    w.field("toldAt", wallet.reportedAt)
  }

  /// Records a wallet's current balance from `{asset, amount, network, wallet, inFlight?, height?, address?}`, or that
  /// of all wallets together from `{asset, amount}`.
  func reportHolding() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (asset, amount, command) = try context.readBody {
      fields throws(AdminFailure) -> (AssetInfo, Int64, FundsCommand) in
      let asset = try context.asset(in: &fields)
      let amount = try fields.amount("amount", in: context.catalog.unit(of: asset))
      guard amount >= 0 else { throw fields.invalid("amount", "must not be negative") }
      var probe = fields
      guard
        ["network", "wallet", "inFlight", "height", "address"].contains(where: {
          probe.value($0) != nil
        })
      else { return (asset, amount, .reportHolding(asset: asset.id, amount: amount)) }
      var holding = WalletHolding(
        asset: asset.id, network: try fields.networkName(),
        wallet: try fields.word("wallet", 1...WalletHolding.nameMax), amount: amount,
        inFlight: try fields.optionalAmount("inFlight", in: context.catalog.unit(of: asset)),
        height: UInt64(try fields.optionalInteger("height", in: 0...Int64.max) ?? 0))
      if probe.value("address") != nil {
        holding.address = try fields.word("address", 1...CommandCodec.Limit.address)
      }
      guard holding.inFlight ?? 0 >= 0 else {
        throw fields.invalid("inFlight", "must not be negative")
      }
      return (asset, amount, .custody(.reportWallet(holding)))
    }
    let respond: @Sendable (UInt64) -> Action = { index in
      .respond(
        AdminResponse.object(at: index) { w in
          w.field("asset", asset.name)
          w.field("amount", decimal: amount, scale: Int(asset.scale))
        })
    }
    return .withState { model in
      let isDue = try DailyReserve.isDue(asset.id, model, at: context.time)
      return context.submit(.funds(command)) { _, index in
        isDue
          ? context.withItems { _ in DailyReserve.record(asset.id, context) { respond(index) } }
          : respond(index)
      }
    }
  }

  /// Removes the last report of the wallet `{asset, network, wallet}`, which is no longer used.
  func removeHolding() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (asset, network, wallet) = try context.readBody { fields throws(AdminFailure) in
      (
        try context.asset(in: &fields), try fields.networkName(),
        try fields.word("wallet", 1...WalletHolding.nameMax)
      )
    }
    let command = CustodyCommand.removeWallet(asset: asset.id, network: network, wallet: wallet)
    return context.write(.funds(.custody(command))) { _, w in
      w.field("asset", asset.name)
      w.field("network", network)
      w.field("wallet", wallet)
    }
  }

  // MARK: Network fees

  /// Charges the fee of the transaction `{network, asset, txId, amount}` to the fee account, and returns
  /// `{id, asset, amount, repeated}`.
  func bookFee() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (asset, fee) = try context.readBody { fields throws(AdminFailure) in
      let asset = try context.asset(in: &fields)
      let fee = NetworkFee(
        network: try fields.networkName(),
        transaction: try fields.word("txId", 1...CommandCodec.Limit.address), asset: asset.id,
        amount: try fields.amount(in: context.catalog.unit(of: asset)))
      return (asset, fee)
    }
    let overLimit = AdminFailure(
      409,
      "the fee exceeds the network's networkFeeMax for 24 hours; repeat it later, or have a treasury operator "
        + "check it and run 'exctl connector book-fee'", code: "feeLimit")
    return context.submit(
      .funds(.custody(.bookFee(fee))),
      rejected: { $0 == .allowanceExceeded ? .respond(AdminResponse.error(overLimit)) : nil },
      then: { reply, index in
        .respond(
          AdminResponse.object(at: index) { w in
            w.field("id", fee.id)
            w.field("asset", asset.name)
            w.field("amount", decimal: fee.amount, scale: Int(asset.scale))
            if case .funds(_, let isRepeated) = reply { w.field("repeated", isRepeated) }
          })
      })
  }

  /// Lists the booked network fees in id order: `?network=&after=&limit=`, or one of them: `?network=&txId=`.
  func listFees() throws(AdminRequestError) -> Action {
    let query = try PageQuery(context)
    let id = try context.queryText("txId").map { transaction throws(AdminRequestError) in
      guard let network = query.network else {
        throw .failure(AdminFailure(400, "txId needs the parameter network"))
      }
      return NetworkFee(network: network, transaction: transaction, asset: AssetID(0), amount: 0).id
    }
    return query.scan("fees") { model, after, limit in
      try id.map { try model.networkFeePage(id: $0) }
        ?? model.networkFeePage(after: after, limit: limit) {
          query.includes($0.network)
        }
    } write: { fee, model, w in
      let asset = model.catalog.terms(of: fee.asset)
      w.field("id", fee.id)
      w.field("network", fee.network)
      w.field("asset", asset.name)
      w.field("amount", decimal: fee.amount, scale: asset.scale)
      w.field("txId", fee.transaction)
      w.field("bookedAt", fee.bookedAt)
    }
  }

  /// Returns the fee account's deposit address on `{network}` as `{network, address, tag}`.
  func takeFeeAddress() throws(AdminRequestError) -> Action {
    let network = try context.readBody { fields throws(AdminFailure) in try fields.networkName() }
    return context.write(.funds(.custody(.takeFeeAddress(network: network)))) { reply, w in
      guard case .address(let address) = reply else { return }
      w.field("network", address.network)
      w.field("address", address.address)
      w.field("tag", address.tag)
    }
  }

  // MARK: Connectors

  /// Lists the connectors that are bound to networks as `{"connectors": [{person, name, networks}]}`.
  func listConnectors() throws(AdminRequestError) -> Action {
    .reading { model in
      let found = try model.connectorBindings().map { binding -> (ConnectorBinding, String) in
        guard let authenticator = context.authenticator,
          let user = model.catalog.directory.user(binding.user)
        else { return (binding, "") }
        return (binding, try UserHandlers.displayName(of: user, model, authenticator))
      }
      return AdminResponse.list("connectors", found, at: model.appliedIndex) { item, w in
        Self.write(item.0, to: &w)
        w.field("name", item.1)
      }
    }
  }

  /// Limits the connector `{service, networks}` to these networks. An empty list removes the binding.
  func bindConnector() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (service, networks) = try context.readBody { fields throws(AdminFailure) in
      let service = try fields.accountName("service")
      guard let values = try fields.optionalElements("networks") else {
        throw fields.missing("networks")
      }
      let names = Set(values.map { PlainText.trimmed($0.text ?? "").uppercased() }).sorted()
      guard names.count <= ConnectorBinding.networksMax else {
        throw fields.invalid("networks", "can have at most \(ConnectorBinding.networksMax) names")
      }
      for name in names where !context.catalog.networks.contains(where: { $0.name == name }) {
        throw AdminFailure(404, "no such network: \(name.prefix(64)); see 'exctl network list'")
      }
      return (service, names)
    }
    let user = try context.user(service)
    guard networks.isEmpty || user.roles.contains(.custody) else {
      throw .failure(AdminFailure(409, "\(service.prefix(64)) does not have the custody role"))
    }
    let binding = ConnectorBinding(user: user.id, networks: networks)
    return context.write(.funds(.custody(.bind(binding)))) { _, w in Self.write(binding, to: &w) }
  }

  private static func write(_ binding: ConnectorBinding, to w: inout JSONWriter) {
    w.field("person", binding.user.value)
    w.key("networks")
    w.array { w in for name in binding.networks { w.string(name) } }
  }
}
