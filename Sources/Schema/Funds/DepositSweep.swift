// DepositSweep: the progress of crediting many waiting deposits over several log entries.
//
// Not here: the rules (Engine's Exchange+DepositSweep).

import Wire

/// A pending deposit's place in the order of crediting, oldest first.
package struct DepositPlace: Comparable, Hashable, Sendable {
  package var seenAt: Int64
  package var id: String

  /// A place before every deposit.
  package static let start = DepositPlace(seenAt: .min, id: "")

  package init(seenAt: Int64, id: String) { (self.seenAt, self.id) = (seenAt, id) }

  package init(_ deposit: Deposit) { self.init(seenAt: deposit.seenAt, id: deposit.id) }

  package static func < (a: Self, b: Self) -> Bool {
    a.seenAt != b.seenAt ? a.seenAt < b.seenAt : a.id < b.id
  }
}

/// An unfinished pass over the pending deposits. Requires `Behaviour.sweptDeposits`.
package struct DepositSweep: Hashable, Sendable {
  /// The first place that the pass has not visited.
  package var next = DepositPlace.start
  /// The time of the last command that ended a wait. Later deposits have not waited for it.
  package var until: Int64 = 0
  /// The highest deposit level that the policy has given up. Customers below it may have waited.
  package var level: UInt8 = 0
  /// The main accounts whose owners have reached the level, in ascending order.
  package var accounts: [AccountID] = []

  package init() {}
}

extension DepositSweep: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var sweep = Self()
    sweep.next.seenAt = try c.field(v?.next.seenAt)
    sweep.next.id = try c.text(v?.next.id, limit: Limit.evidence)
    sweep.until = try c.field(v?.until)
    sweep.level = try c.field(v?.level)
    for i in 0..<Int(try c.field(v.map { UInt32($0.accounts.count) })) {
      sweep.accounts.append(try c.field(v?.accounts[i]))
    }
    return sweep
  }
}

extension EngineRows {
  package static let depositSweepKey = RowKeys.of(RowKind.depositSweep)

  package static func row(_ sweep: DepositSweep) -> [UInt8] { value(of: sweep) }

  package static func decodeDepositSweep(value: [UInt8]) throws(WireError) -> DepositSweep {
    try read(value)
  }
}
