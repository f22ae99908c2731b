// Capital: Binance's endpoints for withdrawals and deposit addresses.
//
// Invariants: only accounts owned by a user can use them; operators move funds for other accounts.
// Withdrawals go only to saved payees, which cannot be added here.
// Not here: history (FundsHistory), coins and networks (Coins), withdrawal rules (Engine/Funds).

import Gateway
import Market
import Schema

/// Handlers for the paths below `/sapi/v1/capital/`.
enum Capital {
  /// Requests a withdrawal (`withdraw/apply`). Each `withdrawOrderId` creates at most one
  /// withdrawal.
  static func withdraw(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try checkOwner(caller, catalog)
    let (asset, network) = try network(parameters, catalog)
    guard let address = try parameters.text("address").map(network.normalised(address:)) else {
      throw .missing("address")
    }
    guard let amount = try parameters.decimal("amount", scale: asset.scale) else {
      throw .missing("amount")
    }
    let tag = try parameters.text("addressTag") ?? ""
    let name = try parameters.text("withdrawOrderId")
    // Castle always deducts the fee from the amount and has only one wallet, so other choices are rejected.
    let isOther = try parameters.integer("walletType") ?? 0 != 0
    if try parameters.flag("transactionFeeFlag") == true || isOther { throw .notSupported }
    do throws(FundsRejection) { try network.check(address: address, tag: tag) } catch {
      throw error.error
    }
    let account = caller.account.id
    var request = PayOut(
      account: account, asset: asset.id, amount: amount, network: network.name, address: address,
      tag: tag, id: name.map { WithdrawalID.of(account, program: $0) } ?? caller.movementID)
    if let name, name.utf8.count <= CommandCodec.Limit.address { request.clientID = name }
    let pay = request
    return .write(.funds(.payOut(pay)), kind: .withdrawal(pay)) { reply in
      guard case .withdrawal = reply else { return nil }
      return .json { $0.object { $0.field("id", pay.id) } }
    }
  }

  /// `withdraw/address/list`: the address book. Labels are not exposed to API clients.
  static func payees(_: Parameters, _ catalog: Catalog, _ caller: Caller) throws(APIError)
    -> HandlerResult
  {
    try checkOwner(caller, catalog)
    return .read(linearizable: true) { model in
      let payees = try model.payees(caller.account.id)
      return .json(capacity: 16 + 256 * payees.count) {
        $0.array { json in
          for payee in payees {
            json.object {
              $0.field("address", payee.address)
              $0.field("addressTag", payee.tag)
              $0.field("coin", model.catalog.asset(payee.asset)?.name ?? "")
              $0.field("name", "")
              $0.field("network", payee.network)
              $0.field("origin", "")
              $0.field("originType", "others")
              $0.field("whiteStatus", payee.usableFrom <= model.stamp)
            }
          }
        }
      }
    }
  }

  /// `withdraw/quota`: the daily withdrawal limit and the amount used, in `Catalog.firstQuote`.
  static func quota(_: Parameters, _ catalog: Catalog, _ caller: Caller) throws(APIError)
    -> HandlerResult
  {
    try checkOwner(caller, catalog)
    return .read(linearizable: true) { model in
      let unit = model.catalog.firstQuote
      let valuation = unit.map { Valuation(model, in: $0.id) }
      let allowances = WithdrawalLimits(of: caller.account.id, model, at: model.stamp)
      var (whole, used): (Int128, Int128) = (0, 0)
      if let valuation {
        for asset in model.catalog.assets {
          whole += valuation.value(of: try allowances.whole(asset.id), asset.id)
          used += valuation.value(of: try allowances.used(asset.id), asset.id)
        }
      }
      return .json {
        $0.object {
          $0.field("wdQuota", sum: whole, scale: Int(unit?.scale ?? 8))
          $0.field("usedWdQuota", sum: used, scale: Int(unit?.scale ?? 8))
        }
      }
    }
  }

  /// Returns the account's deposit address (`deposit/address`). The first call assigns an address.
  /// A customer who awaits approval or verification gets none.
  static func depositAddress(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try checkOwner(caller, catalog)
    let (asset, network) = try network(parameters, catalog)
    guard network.takesDeposits else {
      throw FundsRejection.depositsClosed(asset, network.name).error
    }
    let (account, now) = (caller.account.id, parameters.now)
    let response: @Sendable (DepositAddress) -> Response = { address in
      .json {
        $0.object {
          $0.field("address", address.address)
          $0.field("coin", asset.name)
          $0.field("tag", address.tag)
          $0.field("url", "")
        }
      }
    }
    return .readState { model in
      let state = model.catalog.directory.owner(of: account)?.state
      guard state != .pending else { return .respond(.error(FundsRejection.awaitsApproval.error)) }
      if let level = model.catalog.directory.missingDepositLevel(account, at: now) {
        return .respond(.error(FundsRejection.depositLevel(level).error))
      }
      if let known = try model.depositAddress(account, network: network.name) {
        return .respond(response(known))
      }
      // An API key outlives a lock or closure, which can happen before the customer is approved.
      guard state == .active else { return .respond(.error(FundsRejection.accountInactive.error)) }
      return .write(.funds(.takeAddress(account, network: network.name)), kind: .address) {
        reply in
        guard case .address(let address) = reply else { return nil }
        return response(address)
      }
    }
  }

  private static func checkOwner(_ caller: Caller, _ catalog: Catalog) throws(APIError) {
    guard catalog.directory.owner(of: caller.account.id) != nil else { throw .notSupported }
  }

  /// Returns the asset `coin` and the network `network`, or the asset's default network.
  private static func network(
    _ parameters: Parameters, _ catalog: Catalog
  ) throws(APIError) -> (AssetInfo, Network) {
    guard let coin = try parameters.word("coin") else { throw .missing("coin") }
    guard let asset = catalog.asset(named: coin) else {
      throw FundsRejection.unknownCoin.error
    }
    guard let network = catalog.network(asset.id, try parameters.word("network")) else {
      throw .invalid("network")
    }
    return (asset, network)
  }
}
