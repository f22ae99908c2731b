// Deposit: an on-chain deposit, from detection until it is credited.
//
// pending -> credited, gone or returned; a small deposit is never credited
//
// Raw values are stored: add new ones, but never renumber.
// Not here: deposits booked manually by an operator (`ManualMovement`).

import Wire

/// The state of a deposit.
public enum DepositState: UInt8, Sendable, CaseIterable {
  /// Detected but not yet credited, usually because it needs more confirmations.
  case pending = 1
  case credited = 2
  /// The chain dropped the transaction before it was credited.
  case gone = 3
  /// The amount is below `Network.depositMin`, so the deposit is not credited.
  case small = 4
  /// The deposit was paid back instead of credited.
  case returned = 5
}

/// A deposit as reported by the wallet connector.
public struct Deposit: Hashable, Sendable {
  /// The deposit's id: 32 hexadecimal digits from a hash of the network, transaction and output.
  public var id: String
  public var account: AccountID
  public var asset: AssetID
  public var amount: Int64
  public var network: String
  public var address: String
  public var tag: String
  public var transaction: String
  public var output: UInt32
  public var confirmations: UInt32
  /// The number of confirmations required for a credit.
  public var needed: UInt32
  public var state: DepositState
  /// When the deposit was first reported, in microseconds since 1970.
  public var seenAt: Int64
  public var updatedAt: Int64
  /// A pending deposit is not credited while it is screened or held.
  public var review = Review.unreviewed
  /// Whether only an equal transaction id names this deposit. It is set for a bank's from `Behaviour.exactBankIDs` on.
  public var hasExactID = false

  public init(
    id: String, account: AccountID, asset: AssetID, amount: Int64, network: String,
    address: String, tag: String, transaction: String, output: UInt32, confirmations: UInt32,
    needed: UInt32, state: DepositState, seenAt: Int64, updatedAt: Int64
  ) {
    self.id = id
    self.account = account
    self.asset = asset
    self.amount = amount
    self.network = network
    self.address = address
    self.tag = tag
    self.transaction = transaction
    self.output = output
    self.confirmations = confirmations
    self.needed = needed
    self.state = state
    self.seenAt = seenAt
    self.updatedAt = updatedAt
  }
}

extension Deposit {
  /// Whether the deposit had enough confirmations at its last report.
  public var isConfirmed: Bool { confirmations >= needed }

  /// The id of the deposit with a similar bank id, for which this one is held or with which it was merged.
  package var similarDeposit: String? {
    hasExactID && review.reason.hasPrefix(Review.similarPrefix)
      ? String(review.reason.dropFirst(Review.similarPrefix.count)) : nil
  }

  /// Whether an operator has found that this deposit repeats one with a similar id.
  package var isDuplicate: Bool { state == .credited && similarDeposit != nil }

  /// Returns the id of the withdrawal for the given attempt to pay the deposit back.
  package func returnID(_ attempt: Int) -> String { "return-\(id)-\(attempt)" }
}

extension Deposit: RowRecord {
  var rowID: String { id }
  var rowVersion: UInt8 { hasExactID ? 3 : review == .unreviewed ? 1 : 2 }
  static var newestRowVersion: UInt8 { 3 }

  static func rowLayout(_ v: Self?, id: String, _ c: inout FieldCoder) throws(WireError) -> Self {
    var deposit = try Self(
      id: id, account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      network: c.text(v?.network, limit: Limit.network),
      address: c.text(v?.address, limit: Limit.address), tag: c.text(v?.tag, limit: Limit.address),
      transaction: c.text(v?.transaction, limit: Limit.address), output: c.field(v?.output),
      confirmations: c.field(v?.confirmations), needed: c.field(v?.needed),
      state: c.tag(v?.state, "deposit state"), seenAt: c.field(v?.seenAt),
      updatedAt: c.field(v?.updatedAt))
    if c.version == 1 { return deposit }
    deposit.review = try c.field(v?.review)
    // Version 3 has the fields of version 2.
    deposit.hasExactID = c.version == 3
    try c.check(deposit.rowVersion == c.version, "deposit")
    return deposit
  }
}

/// An account's deposit address on a network.
public struct DepositAddress: Hashable, Sendable {
  public var account: AccountID
  public var network: String
  public var address: String
  /// The destination tag (memo), or empty if none is needed.
  public var tag: String

  public init(account: AccountID, network: String, address: String, tag: String) {
    self.account = account
    self.network = network
    self.address = address
    self.tag = tag
  }
}
