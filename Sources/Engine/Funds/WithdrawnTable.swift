// WithdrawnTable: customers' recent withdrawal totals.
//
// Invariant: each new withdrawal evicts some expired totals, in an order that is the same after the
// state is reloaded from rows.
// Not here: one account's hourly totals (Withdrawn), the limits (NetworkTable).

import Schema
import Wire

struct WithdrawnTable {
  struct Name: Hashable, Comparable {
    var account: AccountID
    var asset: AssetID

    static func < (a: Self, b: Self) -> Bool { (a.account, a.asset) < (b.account, b.asset) }
  }

  /// One hourly total of an account and asset.
  private struct Expiry: Comparable {
    var hour: Int64
    var name: Name

    static func < (a: Self, b: Self) -> Bool { (a.hour, a.name) < (b.hour, b.name) }
  }

  /// The maximum number of expired hourly totals evicted per withdrawal.
  static let evictionsPerWithdrawal = 16

  private var sums: [Name: Withdrawn] = [:]
  /// All hourly totals, oldest first.
  private var expiries: [Expiry] = []

  subscript(name: Name) -> Withdrawn { sums[name] ?? Withdrawn() }

  mutating func set(_ withdrawn: Withdrawn, of name: Name) {
    let (old, new) = (self[name].hours.map(\.number), withdrawn.hours.map(\.number))
    for hour in old where !new.contains(hour) {
      expiries.remove(at: index(of: Expiry(hour: hour, name: name)))
    }
    for hour in new where !old.contains(hour) {
      let expiry = Expiry(hour: hour, name: name)
      expiries.insert(expiry, at: index(of: expiry))
    }
    sums[name] = withdrawn.hours.isEmpty ? nil : withdrawn
  }

  /// Returns the distinct account and asset pairs that have an expired hourly total. Examines only the oldest
  /// `evictionsPerWithdrawal` totals.
  func expired(at stamp: Int64) -> [Name] {
    let first = Withdrawn.hour(of: stamp) - Withdrawn.span + 1
    var names: [Name] = []
    for expiry in expiries.prefix(Self.evictionsPerWithdrawal) where expiry.hour < first {
      if !names.contains(expiry.name) { names.append(expiry.name) }
    }
    return names
  }

  private func index(of expiry: Expiry) -> Int {
    expiries.partitionPoint { $0 < expiry }
  }
}
