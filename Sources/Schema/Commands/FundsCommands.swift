// FundsCommands: commands for internal transfers and two-phase withdrawals.
//
// Not here: encoding (CommandCodec+Funds), execution (Exchange+Funds, Exchange+Withdrawals).

/// Transfers free funds between two accounts. Idempotent by `id`, like `Funds`.
///
/// An operator can transfer any customer's funds. A key with the `transfer` permission can move
/// funds among its account and that account's sub-accounts, or from its account to the parent.
public struct InternalTransfer: Hashable, Sendable {
  public var from: AccountID
  public var to: AccountID
  public var asset: AssetID
  /// Must be positive.
  public var amount: Int64
  /// 1 to 64 printable ASCII characters.
  public var id: String

  public init(from: AccountID, to: AccountID, asset: AssetID, amount: Int64, id: String) {
    self.from = from
    self.to = to
    self.asset = asset
    self.amount = amount
    self.id = id
  }
}

/// Requests a withdrawal and locks its amount and fee. Idempotent by `id`.
///
/// The sender must be an operator or a key of the account with the `withdraw` permission. Once the
/// account's owner has a login, its keys must use `MoneyCommand.withdraw` instead.
public struct RequestWithdrawal: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  /// Must be positive.
  public var amount: Int64
  /// The fee, paid to the fee account when the withdrawal is confirmed. Must not be negative.
  public var fee: Int64
  /// Printable ASCII: 0 to 20 characters for the network, 1 to 128 for the address.
  public var network: String
  public var address: String
  /// 1 to 64 printable ASCII characters.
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

/// Moves a withdrawal to another state. Repeating the current state succeeds.
///
/// The owner may cancel a withdrawal; all other transitions require an operator or a wallet
/// connector.
public struct MoveWithdrawal: Hashable, Sendable {
  /// The owning account. An operator may pass `.operator` to match any account.
  public var account: AccountID
  public var id: String
  public var state: WithdrawalState
  /// Up to 128 printable ASCII characters. From `Behaviour.keptNotes` on, an empty note keeps the
  /// existing one.
  public var note: String

  public init(account: AccountID, id: String, state: WithdrawalState, note: String = "") {
    self.account = account
    self.id = id
    self.state = state
    self.note = note
  }
}
