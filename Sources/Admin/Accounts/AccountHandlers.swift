// AccountHandlers: admin routes for accounts and their balances.
//
// Not here: API keys (KeyHandlers), ledger rules (Engine).

import Gateway
import Market
import Schema
import Support

/// The routes for accounts and their balances.
struct AccountHandlers: AdminHandlers {
  let context: AdminContext

  private static let accountsPerPageMax: Int64 = 10_000
  private static let transfersMax: Int64 = 1000

  // MARK: Writes

  /// Creates an account and its first API key: `{name, permissions?, limits?, parent?}` ->
  /// `{accountId, name, apiKey, secretKey, permissions}`.
  func createAccount() throws(AdminRequestError) -> Action {
    let (name, permissions, limits, parentName) = try context.readBody {
      fields throws(AdminFailure) in
      let name = try fields.text("name")
      guard AdminNames.isName(name), !name.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else {
        throw fields.invalid(
          "name", "must be 1 to 64 of A-Z, a-z, 0-9, '.', '_' and '-', and cannot be digits only")
      }
      let permissions = try fields.permissions() ?? .trade
      var limits = OrderLimits.standard
      if let value = fields.value("limits") {
        var inner = try AdminFields(value, prefix: "limits.")
        limits = try Self.limits(&inner)
        try inner.finish()
      }
      return (name, permissions, limits, try fields.optionalAccountName("parent"))
    }
    try context.checkNotFeeAccount(name)
    var parent = AccountID.operator
    if let parentName {
      let info = try context.account(parentName)
      guard info.parent == .operator else {
        throw .failure(
          AdminFailure(400, "the account \(info.name) is a sub-account and cannot be a parent"))
      }
      parent = info.id
    }
    let (key, secret) = KeyHandlers.generateKey()
    let command = CreateAccount(
      name: name, permissions: permissions, limits: limits, apiKey: key,
      sealedSecret: context.secrets.seal(Array(secret.utf8)), parent: parent)
    let members: @Sendable (inout JSONWriter) -> Void = { w in
      w.field("name", name)
      w.field("apiKey", key)
      w.field("secretKey", secret)
      Self.write(permissions, to: &w)
    }
    return context.write(
      .createAccount(command),
      fields: { reply, w in
        guard case .account(let account, _) = reply else { return }
        w.field("accountId", account.value)
        members(&w)
      }, proposed: { _, w in members(&w) })
  }

  /// Sets the account's order rate limits from `{per10Seconds, perDay}`.
  func setLimits(_ name: String) throws(AdminRequestError) -> Action {
    let limits = try context.readBody { fields throws(AdminFailure) in try Self.limits(&fields) }
    let account = try context.account(name)
    let command = SetOrderLimits(account: account.id, limits: limits)
    return context.write(.setOrderLimits(command)) { _, w in
      w.field("accountId", account.id.value)
      Self.write(limits, to: &w)
    }
  }

  /// Sets from `{used}` whether the account pays commission in the discount asset.
  func setAccountDiscount(_ name: String) throws(AdminRequestError) -> Action {
    let isUsed = try context.readBody { fields throws(AdminFailure) in try fields.flag("used") }
    let account = try context.account(name)
    let command = SetAccountDiscount(account: account.id, isUsed: isUsed)
    return context.write(.setAccountDiscount(command)) { _, w in
      w.field("accountId", account.id.value)
      w.field("used", isUsed)
    }
  }

  /// Sets the trade group from `{group}`, a positive number or null. Self-trade prevention treats
  /// the accounts of a group as one.
  func setTradeGroup(_ name: String) throws(AdminRequestError) -> Action {
    let group = try context.readBody { fields throws(AdminFailure) in
      try fields.optionalInteger("group", in: 1...Int64.max)
    }
    let account = try context.account(name)
    let command = SetTradeGroup(
      account: account.id, group: group.map { TradeGroupID($0) } ?? .none)
    return context.write(.setTradeGroup(command)) { _, w in
      w.field("accountId", account.id.value)
      w.key("group")
      if let group { w.int(group) } else { w.null() }
    }
  }

  // MARK: Reads

  /// Lists accounts in id order, up to 10,000 per page. Page with `?after=ID&limit=N`.
  func listAccounts() throws(AdminRequestError) -> Action {
    let after = try context.queryInteger("after", in: 0...Int64.max) ?? -1
    let limit =
      try context.queryInteger("limit", in: 1...Self.accountsPerPageMax) ?? Self.accountsPerPageMax
    return SteppedList<AccountInfo, AccountID>(
      name: "accounts", cursor: after < 0 ? nil : AccountID(UInt64(after)), limit: Int(limit)
    ) { model, after, limit in
      let page = model.catalog.directory.accounts(after: after, limit: limit)
      return ListPage(items: page, next: page.count < limit ? nil : page.last?.id)
    } write: {
      Self.write($0, to: &$2)
    }.action
  }

  /// Returns an account with its balances and API keys, without their secrets. `?offset=N&limit=N` selects a
  /// page of the keys, in which revoked keys come last.
  func showAccount(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.fundsAccount(name)
    let page = try context.optionalPage()
    return .read(linearizable: true) { model in
      let catalog = model.catalog
      guard let balances = try? model.balances(account.id) else { return AdminResponse.unreadable }
      let info = catalog.directory.account(account.id) ?? account
      let keys = catalog.directory.keys(of: info.id)
      let shown = page?.of(keys.filter { !$0.revoked } + keys.filter(\.revoked)) ?? keys
      return AdminResponse.at(
        model.appliedIndex,
        .json(capacity: 2048) { w in
          w.object { w in
            Self.write(info, to: &w)
            w.key("balances")
            w.array { w in for balance in balances { Self.write(balance, catalog, to: &w) } }
            w.key("keys")
            w.array { w in for key in shown { Self.write(key, to: &w) } }
            page?.write(total: keys.count, to: &w)
          }
        })
    }
  }

  /// Lists the latest 1,000 deposits (positive) and withdrawals (negative), oldest first.
  /// `?limit=N` selects fewer.
  func listTransfers(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.fundsAccount(name)
    let limit = try context.queryInteger("limit", in: 1...Self.transfersMax) ?? Self.transfersMax
    let cursor = context.queryText("before")
    let before = cursor.flatMap { HistoryPosition(text: $0) }
    guard cursor == nil || before != nil else {
      throw .failure(AdminFailure(400, "before must be the 'next' of an earlier page"))
    }
    return .read(linearizable: true) { model in
      guard let page = try? model.movements(account.id, before: before, limit: Int(limit)) else {
        return AdminResponse.unreadable
      }
      return AdminResponse.list(
        "transfers", page.entries.reversed(), at: model.appliedIndex,
        rest: { $0.field("next", optional: page.next?.text) }
      ) { Self.write($0.transfer, $0.origin, model.catalog, to: &$1) }
    }
  }

  // MARK: Parsing

  private static func limits(_ fields: inout AdminFields) throws(AdminFailure) -> OrderLimits {
    let range = 0...Int64(UInt32.max)
    return OrderLimits(
      per10Seconds: UInt32(try fields.integer("per10Seconds", in: range)),
      perDay: UInt32(try fields.integer("perDay", in: range)))
  }

  // MARK: Writing

  static func write(_ account: AccountInfo, to w: inout JSONWriter) {
    w.field("accountId", account.id.value)
    w.field("name", account.name)
    write(account.permissions, to: &w)
    w.key("limits")
    w.object { write(account.limits, to: &$0) }
    w.field("createdAt", account.createdAt)
    if account.parent != .operator { w.field("parentId", account.parent.value) }
    if account.tradeGroup != .none { w.field("tradeGroup", account.tradeGroup.value) }
    w.field("usesDiscount", account.usesDiscount)
  }

  static func write(_ permissions: Permissions, to w: inout JSONWriter) {
    w.key("permissions")
    w.array { w in
      if permissions.contains(.trade) { w.string("trade") }
      if permissions.contains(.withdraw) { w.string("withdraw") }
      if permissions.contains(.transfer) { w.string("transfer") }
    }
  }

  private static func write(_ limits: OrderLimits, to w: inout JSONWriter) {
    w.field("per10Seconds", limits.per10Seconds)
    w.field("perDay", limits.perDay)
  }

  static func write(_ key: KeyInfo, to w: inout JSONWriter) {
    w.object { w in
      w.field("apiKey", key.apiKey)
      write(key.permissions, to: &w)
      w.field("revoked", key.revoked)
      w.field("createdAt", key.createdAt)
      KeyHandlers.write(key.terms, to: &w)
    }
  }

  static func write(_ balance: BalanceChange, _ catalog: Catalog, to w: inout JSONWriter) {
    let asset = catalog.asset(balance.asset)
    let scale = asset.map { Int($0.scale) } ?? 0
    w.object { w in
      w.field("asset", asset?.name ?? String(balance.asset.value))
      w.field("free", decimal: balance.free, scale: scale)
      w.field("locked", decimal: balance.locked, scale: scale)
    }
  }

  private static func write(
    _ transfer: Transfer, _ origin: TransferOrigin, _ catalog: Catalog, to w: inout JSONWriter
  ) {
    let asset = catalog.asset(transfer.asset)
    w.field("id", transfer.id)
    w.field("asset", asset?.name ?? String(transfer.asset.value))
    w.field("amount", decimal: transfer.amount, scale: asset.map { Int($0.scale) } ?? 0)
    w.field("time", transfer.time)
    w.field("index", transfer.index)
    switch origin {
    case .correction(let correction) where correction.original == Debt.reference: break
    case .correction: w.field("reference", "\(CorrectedRecord.correction(transfer.id))")
    case .manual where transfer.amount > 0, .deposit:
      w.field("reference", "\(CorrectedRecord.deposit(transfer.id))")
    default: break
    }
    switch origin {
    case .manual: w.field("cause", "booking")
    case .deposit(let deposit):
      w.field("cause", "deposit")
      w.field("txId", deposit.transaction)
    case .withdrawal: w.field("cause", "withdrawal")
    case .correction(let correction):
      let other = transfer.amount < 0 ? correction.to : correction.from
      w.field("cause", other == .custody ? "booking" : "transfer")
      if other != .custody { w.field("otherAccount", catalog.accountName(other)) }
      w.field("corrects", correction.original)
    case .account(let other):
      w.field("cause", "transfer")
      w.field("otherAccount", catalog.accountName(other))
    }
  }
}
