// DepositReversal: a credited deposit that a later report contradicts.
//
// Raw values are stored: never renumber, only add.
// Not here: its effect on withdrawals (Engine/Funds/Exchange+Reversals).

/// Records that a credited deposit may no longer exist on its chain. The credit itself stays.
public struct DepositReversal: Hashable, Sendable {
  /// The connector's latest report of the deposit.
  public enum Status: UInt8, Sendable, CaseIterable {
    /// The chain dropped the transaction.
    case gone = 1
    /// It has fewer confirmations than a credit requires.
    case unconfirmed = 2
    /// Its account, asset or amount differs from the credit.
    case changed = 3
    /// It matches the credit again.
    case confirmed = 4
  }

  /// `Deposit.id`.
  public var id: String
  /// The account, asset and amount that were credited.
  public var account: AccountID
  public var asset: AssetID
  public var amount: Int64
  public var network: String
  public var transaction: String
  public var output: UInt32
  public var status: Status
  /// When `status` last changed, in microseconds since 1970.
  public var reportedAt: Int64
  /// Whether an operator has cleared it. Until then the account's withdrawals need manual approval.
  public var isCleared: Bool

  public init(
    id: String, account: AccountID, asset: AssetID, amount: Int64, network: String,
    transaction: String, output: UInt32, status: Status, reportedAt: Int64, isCleared: Bool = false
  ) {
    self.id = id
    self.account = account
    self.asset = asset
    self.amount = amount
    self.network = network
    self.transaction = transaction
    self.output = output
    self.status = status
    self.reportedAt = reportedAt
    self.isCleared = isCleared
  }
}
