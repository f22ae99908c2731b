// FundsRecord: the stored record of a booked funds movement.
//
// Invariant: equal records encode to equal bytes, so a retry can be compared by fingerprint.
// Not here: the set of booked ids (MovementIDs), two-phase withdrawals (Withdrawal).

import Wire

/// The kind of a funds movement. Each kind has its own id space.
package enum FundsKind: UInt8 {
  case deposit = 1
  case withdraw = 2
  case transfer = 3
  case request = 4
  /// A deposit that was too small to be credited. Operators may still book it.
  case small = 5
  /// A deposit that was paid back instead of credited.
  case returned = 6
  case networkFee = 7
  case correction = 8
}

/// The fields of a booked movement that a retry with the same id must match.
package struct FundsRecord: Equatable, Sendable {
  package var account: AccountID
  package var asset: AssetID
  package var amount: Int64
  /// The recipient of a transfer, or 0 for other movements.
  package var to = AccountID.operator
  package var fee: Int64 = 0
  /// The destination of a withdrawal. Empty in funds rows.
  package var detail = ""

  /// Creates the record of a customer withdrawal. It omits the fee, because the network's fee may
  /// change before a retry.
  package init(_ pay: PayOut) {
    self.init(
      account: pay.account, asset: pay.asset, amount: pay.amount,
      detail: "\(pay.network)\n\(pay.address)\n\(pay.tag)")
  }

  /// Creates the record of a two-phase withdrawal.
  package init(_ withdrawal: Withdrawal) {
    if withdrawal.isCounted {
      self.init(
        PayOut(
          account: withdrawal.account, asset: withdrawal.asset,
          amount: withdrawal.amount + withdrawal.fee, network: withdrawal.network,
          address: withdrawal.address, tag: withdrawal.tag, id: withdrawal.id))
      return
    }
    self.init(
      account: withdrawal.account, asset: withdrawal.asset, amount: withdrawal.amount,
      fee: withdrawal.fee, detail: "\(withdrawal.network)\n\(withdrawal.address) \(withdrawal.tag)")
  }

  package init(
    account: AccountID, asset: AssetID, amount: Int64, to: AccountID = .operator, fee: Int64 = 0,
    detail: String = ""
  ) {
    self.account = account
    self.asset = asset
    self.amount = amount
    self.to = to
    self.fee = fee
    self.detail = detail
  }
}

extension FundsRecord: RowRecord {
  var rowID: Void { () }
  var rowVersion: UInt8 { Self.version }
  static var newestRowVersion: UInt8 { version }

  static func rowLayout(_ v: Self?, id: Void, _ c: inout FieldCoder) throws(WireError) -> Self {
    var record = try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount))
    if c.version == 1 { return record }
    record.to = try c.field(v?.to)
    record.fee = try c.field(v?.fee)
    record.detail = try c.text(v?.detail, limit: CommandCodec.frameBytesMax)
    return record
  }
}

extension FundsRecord {
  package static let version: UInt8 = 2

  /// The encoded row value.
  package var row: [UInt8] { rowValue }

  /// Decodes a row value.
  package init(row: [UInt8]) throws(WireError) { self = try .decode(rowValue: row, id: ()) }
}
