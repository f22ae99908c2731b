// DepositReversal: a credited deposit that a later report contradicts.
//
// Raw values are stored: add new ones, but never renumber.
// Not here: its effect on withdrawals (FundsState+Reversals).

import Wire

/// Records that a credited deposit may no longer exist on its chain. The credit itself stays.
public struct DepositReversal: Hashable, Sendable {
  /// The connector's latest report of the deposit.
  public enum Status: UInt8, Sendable, CaseIterable {
    /// The chain dropped the transaction.
    case gone = 1
    /// The deposit has fewer confirmations than a credit requires.
    case unconfirmed = 2
    /// The reported account, asset or amount differs from the credit.
    case changed = 3
    /// The latest report matches the credited deposit again.
    case confirmed = 4
  }

  /// The id of the reversed deposit (`Deposit.id`).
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
  /// Whether an operator has cleared the reversal. Until then the account's withdrawals need manual
  /// approval.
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

extension DepositReversal: RowRecord {
  var rowID: String { id }

  static func rowLayout(_ v: Self?, id: String, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      id: id, account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      network: c.text(v?.network, limit: Limit.network),
      transaction: c.text(v?.transaction, limit: Limit.address), output: c.field(v?.output),
      status: c.tag(v?.status, "reversal status"), reportedAt: c.field(v?.reportedAt),
      isCleared: c.field(v?.isCleared))
  }
}
