// SubAccounts: Binance's endpoints that list sub-accounts, read their balances and transfer funds.
//
// Binance names a sub-account by an email address. Here that parameter holds the account's name.
// Invariant: an account outside the caller's family gets the same error as one that does not exist.
// Not here: who may transfer (Engine's FundsState+Movements), the history (SubAccountHistory).

import Gateway
import Market
import Schema
import Support
import Wire

/// Handlers for the paths below `/sapi/v1/sub-account/`.
enum SubAccounts {
  static func list(
    _ parameters: Parameters, _: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try requireMain(caller)
    let (name, frozen) = (parameters.filter("email"), try parameters.flag("isFreeze"))
    let page = try page(parameters, most: 200)
    return .read(linearizable: true) { model in
      let directory = model.catalog.directory
      let isFrozen = directory.isLocked(caller.account.id)
      var found = frozen ?? isFrozen == isFrozen ? directory.subAccounts(of: caller.account.id) : []
      if let name {
        let named = directory.account(named: name)?.id
        found = found.filter { $0 == named }
      }
      return .json {
        $0.object {
          $0.key("subAccounts")
          $0.array { json in
            for account in found[page.clamped(to: found.indices)].compactMap(directory.account) {
              json.object {
                $0.field("subUserId", account.id.value)
                $0.field("email", account.name)
                $0.field("isFreeze", isFrozen)
                $0.field("createTime", account.createdAt / 1000)
                $0.field("isManagedSubAccount", false)
                $0.field("isAssetManagementSubAccount", false)
              }
            }
          }
        }
      }
    }
  }

  /// Returns the handler for a sub-account's non-zero balances. Version 3 has numbers, and version 4 has strings.
  static func assets(version: Int) -> Operation.SignedHandler {
    { parameters, _, caller throws(APIError) in
      try requireMain(caller)
      guard let name = parameters.filter("email") else { throw .missing("email") }
      return .read(linearizable: true) { model in
        guard let account = member(name, caller, model) else { return .error(unknown("email")) }
        let holdings = try Holdings(of: account.id, model)
        return .json {
          $0.object {
            $0.key("balances")
            $0.array { json in
              for (id, held) in holdings.all {
                guard let asset = model.catalog.asset(id) else { continue }
                json.object { json in
                  json.field("asset", asset.name)
                  for (name, units) in [
                    ("free", held.free), ("locked", held.locked), ("freeze", 0),
                    ("withdrawing", held.withdrawing),
                  ] {
                    let text = Decimal.text(units, scale: Int(asset.scale))
                    json.key(dynamic: name)
                    if version == 3 { json.raw(Array(text.utf8)) } else { json.string(text) }
                  }
                }
              }
            }
          }
        }
      }
    }
  }

  // MARK: Transfers

  /// `universalTransfer`: a main account moves funds among itself and its sub-accounts.
  static func transfer(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try requireMain(caller)
    for name: ParameterName in ["fromAccountType", "toAccountType"] {
      guard let type = try parameters.word(name) else { throw .missing(name) }
      guard type == "SPOT" else { throw .invalid(name) }
    }
    let (fromName, toName) = (parameters.filter("fromEmail"), parameters.filter("toEmail"))
    guard fromName != nil || toName != nil else { throw .missing("fromEmail", or: "toEmail") }
    let (draft, id) = try draft(parameters, catalog, caller)
    // The names are resolved after the signature is verified, so that an API key alone cannot probe them.
    return .readState { model in
      guard let from = member(fromName, caller, model) else {
        return .respond(.error(unknown("fromEmail")))
      }
      guard let to = member(toName, caller, model) else {
        return .respond(.error(unknown("toEmail")))
      }
      guard from.id != to.id else {
        return .respond(
          .error(APIError(400, -1130, "'fromEmail' and 'toEmail' name the same account.")))
      }
      var transfer = draft
      (transfer.from, transfer.to) = (from.id, to.id)
      return submit(transfer) {
        $0.field("tranId", id.number)
        $0.field("clientTranId", id.client)
      }
    }
  }

  /// `transfer/subToMaster`: a sub-account returns funds to its main account.
  static func transferToMain(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    try requireSub(caller)
    let (transfer, id) = try draft(parameters, catalog, caller)
    return submit(transfer) { $0.field("txnId", String(id.number)) }
  }

  /// Reads the asset, amount and id of a transfer, which goes from the caller to its parent until changed.
  private static func draft(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> (InternalTransfer, TransferID) {
    guard caller.key.permissions.contains(.transfer) else { throw .keyRejected }
    guard let asset = try Wallet.asset("asset", parameters, catalog) else {
      throw .missing("asset")
    }
    guard let amount = try parameters.decimal("amount", scale: asset.scale) else {
      throw .missing("amount")
    }
    guard amount > 0 else { throw .invalid("amount") }
    let id = try TransferID(caller, client: parameters.text("clientTranId"))
    let transfer = InternalTransfer(
      from: caller.account.id, to: caller.account.parent, asset: asset.id, amount: amount,
      id: id.text)
    return (transfer, id)
  }

  private static func submit(
    _ transfer: InternalTransfer, _ fields: @escaping @Sendable (inout JSONWriter) -> Void
  ) -> HandlerResult {
    .write(.transfer(transfer), kind: .transfer) { reply in
      guard case .funds = reply else { return nil }
      return .json { $0.object(fields) }
    }
  }

  // MARK: Parameters

  static func requireMain(_ caller: Caller) throws(APIError) {
    guard caller.account.parent == .operator else {
      throw APIError(400, -12022, "This endpoint needs the API key of a main account.")
    }
  }

  static func requireSub(_ caller: Caller) throws(APIError) {
    guard caller.account.parent != .operator else {
      throw APIError(400, -12022, "This endpoint needs the API key of a sub-account.")
    }
  }

  /// Returns the caller's account or sub-account with this name. Without a name, returns the caller's account.
  static func member(_ name: String?, _ caller: Caller, _ model: ReadModel) -> AccountInfo? {
    guard let name, name != caller.account.name else { return caller.account }
    return model.catalog.directory.account(named: name).flatMap {
      $0.parent == caller.account.id ? $0 : nil
    }
  }

  static func unknown(_ name: String) -> APIError {
    APIError(
      400, -1130, "'\(name)' is not one of your sub-accounts. Use a name from sub-account/list.")
  }

  /// Returns the positions that `page` and `limit` select.
  static func page(_ parameters: Parameters, most: Int) throws(APIError) -> Range<Int> {
    let limit = try parameters.limit(standard: most, most: most)
    let page = Int(try parameters.integer("page") ?? 1)
    guard (1...1_000_000).contains(page) else { throw .invalid("page") }
    return (page - 1) * limit..<page * limit
  }
}

/// The permanent id of a transfer. It contains the sender's account, so no client can take an id that another needs.
struct TransferID {
  let text: String

  init(_ text: String) { self.text = text }

  init(_ caller: Caller, client: String?) throws(APIError) {
    guard let client else {
      self.init(caller.movementID)
      return
    }
    guard client.utf8.count <= 36, client.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
      throw APIError(
        400, -1100, "'clientTranId' must be 1 to 36 printable ASCII characters without spaces.")
    }
    self.init("client:\(caller.account.id.value):\(client)")
  }

  /// Binance's `clientTranId`, or an empty string.
  var client: String {
    let parts = text.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
    return parts.count == 3 && parts[0] == "client" ? String(parts[2]) : ""
  }

  /// Binance's `tranId`. It has 53 bits, so that JavaScript reads it exactly.
  var number: UInt64 { ShortHash(SHA256.of(text.utf8)).word >> 11 }
}
