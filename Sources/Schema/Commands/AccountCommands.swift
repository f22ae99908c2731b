// AccountCommands: commands that create and configure accounts and API keys.
//
// Not here: kind numbers (Command), execution (Engine/Accounts).

import Wire

/// Creates an account with its first key. Rejected if the name or the API key already exists.
public struct CreateAccount: Hashable, Sendable {
  /// The account's name: 1 to 64 characters of `[A-Za-z0-9._-]`.
  public var name: String
  public var permissions: Permissions
  public var limits: OrderLimits
  public var apiKey: String
  public var sealedSecret: [UInt8]
  /// The parent of a sub-account, or `.operator` if there is none.
  public var parent: AccountID

  public init(
    name: String, permissions: Permissions, limits: OrderLimits, apiKey: String,
    sealedSecret: [UInt8], parent: AccountID = .operator
  ) {
    self.parent = parent
    self.name = name
    self.permissions = permissions
    self.limits = limits
    self.apiKey = apiKey
    self.sealedSecret = sealedSecret
  }
}

extension CreateAccount: AdminCommand {
  // Creating a sub-account needs a different privilege. The sub-account belongs to the parent's
  // owner, so its creator receives a key to a customer's account.
  var privilege: Privilege { parent == .operator ? .createAccount : .createSubAccount }
  var behaviour: UInt32 { Behaviour.first }
  var layoutVersion: UInt16 { 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      name: c.text(v?.name, limit: Limit.name), permissions: c.field(v?.permissions),
      limits: c.field(v?.limits), apiKey: c.text(v?.apiKey, limit: Limit.apiKey),
      sealedSecret: c.bytes(v?.sealedSecret, limit: Limit.sealedSecret),
      parent: c.version >= 2 ? c.field(v?.parent) : .operator)
  }

  func describe(in fields: inout CommandFields) {
    fields.add("name", name)
    if parent != .operator { fields.add("parent", parent.value) }
    fields.add(key: apiKey, permissions)
    fields.add(limits)
  }
}

/// Adds a key to an account. Its permissions must be a subset of the account's.
public struct CreateKey: Hashable, Sendable {
  public var account: AccountID
  public var permissions: Permissions
  public var apiKey: String
  /// The encrypted HMAC secret. Empty for other key kinds.
  public var sealedSecret: [UInt8]
  /// The key's signature algorithm and restrictions. Any value other than `.plain` requires
  /// `Behaviour.publicKeys`.
  public var terms: KeyTerms

  public init(
    account: AccountID, permissions: Permissions, apiKey: String, sealedSecret: [UInt8],
    terms: KeyTerms = .plain
  ) {
    self.account = account
    self.permissions = permissions
    self.apiKey = apiKey
    self.sealedSecret = sealedSecret
    self.terms = terms
  }
}

extension CreateKey: AdminCommand {
  var privilege: Privilege { .createKey }
  var behaviour: UInt32 { terms == .plain ? Behaviour.first : Behaviour.publicKeys }
  var layoutVersion: UInt16 { terms == .plain ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      account: c.field(v?.account), permissions: c.field(v?.permissions),
      apiKey: c.text(v?.apiKey, limit: Limit.apiKey),
      sealedSecret: c.bytes(v?.sealedSecret, limit: Limit.sealedSecret),
      terms: c.version >= 2 ? c.field(v?.terms) : .plain)
  }

  func describe(in fields: inout CommandFields) {
    fields.add("account", account.value)
    fields.add(key: apiKey, permissions)
    fields.add("kind", "\(terms.kind)")
    if !terms.publicKey.isEmpty {
      fields.add("publicKeySha256", Hex.encode(SHA256.of(terms.publicKey)))
    }
    fields.add("ranges", terms.addresses.count)
    if terms.end != 0 { fields.add("until", terms.end) }
  }
}

/// Revokes a key permanently. Revoking it again succeeds and has no effect.
public struct RevokeKey: Hashable, Sendable {
  public var apiKey: String
  public init(apiKey: String) { self.apiKey = apiKey }
}

extension RevokeKey: AdminCommand {
  var privilege: Privilege { .revokeKey }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(apiKey: c.text(v?.apiKey, limit: Limit.apiKey))
  }

  func describe(in fields: inout CommandFields) { fields.add("key", apiKey.prefix(8) + "...") }
}

/// Changes an account's order rate limits (Binance's ORDERS limiter).
public struct SetOrderLimits: Hashable, Sendable {
  public var account: AccountID
  public var limits: OrderLimits
  public init(account: AccountID, limits: OrderLimits) {
    self.account = account
    self.limits = limits
  }
}

extension SetOrderLimits: AdminCommand {
  var privilege: Privilege { .limitCustomer }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(account: c.field(v?.account), limits: c.field(v?.limits))
  }

  func describe(in fields: inout CommandFields) {
    fields.add("account", account.value)
    fields.add(limits)
  }
}

/// Assigns an account to a trade group, or removes it with `.none`. Applies to later orders.
public struct SetTradeGroup: Hashable, Sendable {
  public var account: AccountID
  public var group: TradeGroupID
  public init(account: AccountID, group: TradeGroupID) {
    self.account = account
    self.group = group
  }
}

extension SetTradeGroup: AdminCommand {
  var privilege: Privilege { .limitCustomer }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(account: c.field(v?.account), group: c.field(v?.group))
  }

  func describe(in fields: inout CommandFields) {
    fields.add("account", account.value)
    fields.add("group", group.value)
  }
}

/// Enables or disables the commission discount for an account (Binance's `spotBNBBurn`). An
/// operator, or a key of the account with the `trade` permission, may send it.
public struct SetAccountDiscount: Hashable, Sendable {
  public var account: AccountID
  /// Whether new orders of the account pay commission in the discount asset when possible.
  public var isUsed: Bool
  public init(account: AccountID, isUsed: Bool) {
    self.account = account
    self.isUsed = isUsed
  }
}

extension SetAccountDiscount: AdminCommand {
  var privilege: Privilege { .setAccountDiscount }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(account: c.field(v?.account), isUsed: c.field(v?.isUsed))
  }

  func describe(in fields: inout CommandFields) {
    fields.add("account", account.value)
    fields.add("used", isUsed)
  }
}
