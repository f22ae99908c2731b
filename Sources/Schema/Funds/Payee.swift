// Payee: an entry in an account's address book. Customers can withdraw only to payees.
//
// Not here: who may add a payee, and when it becomes usable (Engine/Funds).

import Wire

/// A saved withdrawal address, valid for all assets on its network.
public struct Payee: Hashable, Sendable {
  public var account: AccountID
  /// The number of the audit record that added the payee. It is never reused.
  public var number: UInt64
  public var asset: AssetID
  public var network: String
  public var address: String
  /// The destination tag (memo), or empty if there is none.
  public var tag: String
  /// When the payee was added, in microseconds since 1970.
  public var addedAt: Int64
  public var usableFrom: Int64
  /// The owner's label, encrypted with the user's key. At most `labelMax` bytes.
  public var label: [UInt8]
  /// The name of a bank account's holder, encrypted and limited like `label`. Requires `Behaviour.bankTransfers`.
  public var holder: [UInt8] = []

  public static let labelMax = 200
  /// The maximum number of payees per account.
  public static let countMax = 50

  public init(
    account: AccountID, number: UInt64, asset: AssetID, network: String, address: String,
    tag: String, addedAt: Int64, usableFrom: Int64, label: [UInt8]
  ) {
    self.account = account
    self.number = number
    self.asset = asset
    self.network = network
    self.address = address
    self.tag = tag
    self.addedAt = addedAt
    self.usableFrom = usableFrom
    self.label = label
  }
}

extension Payee: RowRecord {
  var rowID: (account: AccountID, number: UInt64) { (account, number) }
  var rowVersion: UInt8 { holder.isEmpty ? 1 : 2 }
  static var newestRowVersion: UInt8 { 2 }

  static func rowLayout(_ v: Self?, id: (account: AccountID, number: UInt64), _ c: inout FieldCoder)
    throws(WireError) -> Self
  {
    var payee = try Self(
      account: id.account, number: id.number, asset: c.field(v?.asset),
      network: c.text(v?.network, limit: Limit.network),
      address: c.text(v?.address, limit: Limit.address), tag: c.text(v?.tag, limit: Limit.address),
      addedAt: c.field(v?.addedAt), usableFrom: c.field(v?.usableFrom),
      label: c.bytes(v?.label, limit: labelMax))
    if c.version >= 2 { payee.holder = try c.bytes(v?.holder, limit: labelMax) }
    try c.check(payee.rowVersion == c.version, "payee")
    return payee
  }
}
