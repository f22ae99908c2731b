// MovementCommands: commands for manual deposits and withdrawals, internal transfers and two-phase
// withdrawals.
//
// Not here: kind numbers (Command), execution (Engine/Funds).

import Wire

/// A deposit or withdrawal booked by an operator.
///
/// The command is idempotent by `id`: an identical retry has no effect, and reusing the id with
/// different contents is rejected. Deposits and withdrawals have separate id spaces.
public struct ManualMovement: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  /// The amount in units of the asset. It must be positive.
  public var amount: Int64
  /// An external reference, such as a transaction hash: 1 to 64 printable ASCII characters without
  /// spaces.
  public var id: String

  public init(account: AccountID, asset: AssetID, amount: Int64, id: String) {
    self.account = account
    self.asset = asset
    self.amount = amount
    self.id = id
  }
}

extension ManualMovement: AdminCommand {
  var privilege: Privilege { .bookFunds }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      id: c.text(v?.id, limit: Limit.evidence))
  }

  func describe(in fields: inout CommandFields) { fields.add(account, asset, amount, id) }
}

/// Transfers free funds between two accounts. Idempotent by `id`, like `ManualMovement`.
///
/// An operator can transfer any customer's funds. A key with the `transfer` permission can move
/// funds among its account and that account's sub-accounts, or from its account to the parent.
public struct InternalTransfer: Hashable, Sendable {
  public var from: AccountID
  public var to: AccountID
  public var asset: AssetID
  /// The amount in units of the asset. It must be positive.
  public var amount: Int64
  /// The transfer's unique id, of up to 64 printable ASCII characters. It must not be empty.
  public var id: String

  public init(from: AccountID, to: AccountID, asset: AssetID, amount: Int64, id: String) {
    self.from = from
    self.to = to
    self.asset = asset
    self.amount = amount
    self.id = id
  }
}

extension InternalTransfer: AdminCommand {
  var privilege: Privilege { .transfer }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      from: c.field(v?.from), to: c.field(v?.to), asset: c.field(v?.asset),
      amount: c.field(v?.amount), id: c.text(v?.id, limit: Limit.evidence))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(from, asset, amount, id)
    fields.add("to", to.value)
  }
}

/// Requests a withdrawal and locks its amount and fee. Idempotent by `id`.
///
/// The sender must be an operator or a key of the account with the `withdraw` permission. Once the
/// account's owner has a login, its keys must use `FundsCommand.payOut` instead.
public struct RequestWithdrawal: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  /// The amount in units of the asset. It must be positive.
  public var amount: Int64
  /// The fee, paid to the fee account when the withdrawal is confirmed. Must not be negative.
  public var fee: Int64
  /// The destination, in printable ASCII: 0 to 20 characters for the network, 1 to 128 for the
  /// address.
  public var network: String
  public var address: String
  /// The destination's tag, or empty. Requires `Behaviour.checkedOperators`.
  public var tag = ""
  /// The withdrawal's unique id, of up to 64 printable ASCII characters. It must not be empty.
  public var id: String

  public init(
    account: AccountID, asset: AssetID, amount: Int64, fee: Int64, network: String,
    address: String, id: String
  ) {
    self.account = account
    self.asset = asset
    self.amount = amount
    self.fee = fee
    self.network = network
    self.address = address
    self.id = id
  }
}

extension RequestWithdrawal: AdminCommand {
  var privilege: Privilege { .requestWithdrawal }
  var behaviour: UInt32 { tag.isEmpty ? Behaviour.first : Behaviour.checkedOperators }
  var layoutVersion: UInt16 { tag.isEmpty ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var request = try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      fee: c.field(v?.fee), network: c.text(v?.network, limit: Limit.network),
      address: c.text(v?.address, limit: Limit.address), id: c.text(v?.id, limit: Limit.evidence))
    if c.version >= 2 { request.tag = try c.text(v?.tag, limit: Limit.address) }
    try c.check(request.layoutVersion == c.version, "withdrawal request")
    return request
  }

  func describe(in fields: inout CommandFields) {
    fields.add(account, asset, amount, id)
    fields.add("fee", fee, of: asset)
    fields.add("network", network)
    fields.add("address", address)
    fields.add(optional: "tag", tag)
  }
}

/// Moves a withdrawal to another state. Requesting the state that it already has succeeds.
///
/// The owner may cancel a withdrawal; all other transitions require an operator or a wallet
/// connector.
public struct MoveWithdrawal: Hashable, Sendable {
  /// The owning account. An operator may pass `.operator` to match any account.
  public var account: AccountID
  public var id: String
  public var state: WithdrawalState
  /// A note of up to 128 printable ASCII characters. From `Behaviour.keptNotes` on, an empty note
  /// keeps the existing one.
  public var note: String

  public init(account: AccountID, id: String, state: WithdrawalState, note: String = "") {
    self.account = account
    self.id = id
    self.state = state
    self.note = note
  }
}

extension MoveWithdrawal: AdminCommand {
  var privilege: Privilege {
    switch state {
    case .approved: .approveWithdrawal
    case .rejected: .rejectWithdrawal
    case .cancelled: .cancelWithdrawal
    case .failed: .failWithdrawal
    case .requested, .sending, .sent, .confirmed: .settleWithdrawal
    }
  }
  var behaviour: UInt32 { state == .sending ? Behaviour.users : Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      account: c.field(v?.account), id: c.text(v?.id, limit: Limit.evidence),
      state: c.tag(v?.state, "withdrawal state"), note: c.text(v?.note, limit: Limit.address))
  }

  func describe(in fields: inout CommandFields) {
    if account != .operator { fields.add("account", account.value) }
    fields.add("id", id)
    fields.add("state", "\(state)")
    fields.add(optional: "note", note)
  }
}
