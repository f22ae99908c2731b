// Correction: a funds movement that amends an earlier deposit, trade or correction, and its rows.
//
// Not here: the limits (Engine's FundsState+Corrections), finding the original and its parties (Admin).

import Wire

/// Moves funds to make up for a mistake. The original record stays as it is. Requires `Behaviour.corrections`.
public struct Correction: Hashable, Sendable {
  /// The operator's id, which makes the command idempotent. Corrections have their own id space.
  public var id: String
  /// The corrected record: `deposit-ID`, `trade-SYMBOL-ID` or `correction-ID`.
  public var original: String
  /// The original's amount of `asset`. The engine has no history, so the API layer looks it up.
  public var originalAmount: Int64
  /// The payer and the recipient. `.custody` stands for the bank or chain, as after a recalled transfer.
  public var from: AccountID
  public var to: AccountID
  public var asset: AssetID
  public var amount: Int64
  /// The reason, for the audit log.
  public var note: String
  /// When it was booked, in microseconds since 1970. It is 0 in a command.
  public var bookedAt: Int64 = 0

  public init(
    id: String, original: String, originalAmount: Int64, from: AccountID, to: AccountID,
    asset: AssetID, amount: Int64, note: String = ""
  ) {
    (self.id, self.original, self.originalAmount) = (id, original, originalAmount)
    (self.from, self.to, self.asset, self.amount, self.note) = (from, to, asset, amount, note)
  }

  /// The fields that a retry with the same id must match.
  package var record: FundsRecord {
    FundsRecord(account: from, asset: asset, amount: amount, to: to, detail: original)
  }
}

extension Correction: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var correction = try Self(
      id: c.text(v?.id, limit: Limit.evidence), original: c.text(v?.original, limit: Limit.address),
      originalAmount: c.field(v?.originalAmount), from: c.field(v?.from), to: c.field(v?.to),
      asset: c.field(v?.asset), amount: c.field(v?.amount),
      note: c.text(v?.note, limit: Limit.address))
    correction.bookedAt = try c.field(v?.bookedAt)
    return correction
  }
}

/// The sums of one record's corrections in one asset.
///
/// The fee account's side is not counted, so it can advance a sum and recover it later.
package struct CorrectedSums: Hashable, Sendable {
  package var debited: Int64 = 0
  package var credited: Int64 = 0

  package init() {}

  /// Returns the most that a correction with these accounts may still move.
  package func left(for correction: Correction) -> Int64 {
    let used = max(correction.from == .fees ? 0 : debited, correction.to == .fees ? 0 : credited)
    return max(0, correction.originalAmount - used)
  }

  package mutating func add(_ correction: Correction) {
    if correction.from != .fees { debited += correction.amount }
    if correction.to != .fees { credited += correction.amount }
  }
}

extension CorrectedSums: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var sums = Self()
    sums.debited = try c.field(v?.debited)
    sums.credited = try c.field(v?.credited)
    try c.check(
      [sums.debited, sums.credited].allSatisfy((0...Amounts.amountMax).contains), "corrected sums")
    return sums
  }
}

extension EngineRows {
  package static func correctionKey(_ id: String) -> [UInt8] {
    RowKeys.of(RowKind.correction) + id.utf8
  }

  package static func row(_ correction: Correction) -> [UInt8] { value(of: correction) }

  package static func decodeCorrection(key: [UInt8], value: [UInt8]) throws(WireError) -> Correction
  {
    let correction: Correction = try read(value)
    guard key == correctionKey(correction.id),
      (1...Amounts.amountMax).contains(correction.amount)
    else { throw .invalid("correction row") }
    return correction
  }

  package static func correctedSumsKey(_ correction: Correction) -> [UInt8] {
    RowKeys.of(RowKind.correctedSums, correction.asset.value) + correction.original.utf8
  }

  package static func row(_ sums: CorrectedSums) -> [UInt8] { value(of: sums) }

  package static func decodeCorrectedSums(value: [UInt8]) throws(WireError) -> CorrectedSums {
    try read(value)
  }
}
