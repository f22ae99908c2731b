// PastBalances: computes every account's balances at an earlier time.
//
// It works backwards from the current balances, so any time is exact without stored daily balances.
// Not here: deriving the postings (Postings), formatting (exctl).

import Schema
import Wire

/// The current balances, less the postings that were undone.
public struct PastBalances {
  private struct Name: Hashable, Comparable {
    var account: AccountID
    var asset: AssetID

    static func < (a: Name, b: Name) -> Bool { (a.account, a.asset) < (b.account, b.asset) }
  }

  /// Postings arrive in any order, so a sum may wrap before it reaches its final value.
  private var changes: [Name: Int64] = [:]

  public init() {}

  public mutating func undo(_ posting: Posting) {
    changes[Name(account: posting.account, asset: posting.asset), default: 0] &-= posting.amount
  }

  /// Passes each non-zero balance, free plus locked, to `body`, ordered by account and asset. The
  /// exchange's own accounts are included.
  public func each(_ model: ReadModel, _ body: (AccountID, AssetID, Int64) throws -> Void) throws {
    var changes = changes
    for (account, asset, amount) in model.balancesOutsideLedger {
      changes[Name(account: account, asset: asset), default: 0] &+= amount
    }
    var changed = changes.sorted { $0.key < $1.key }[...]
    var outcome = Result<Void, any Error>.success(())
    try model.rows.scan(prefix: EngineRows.balances) { key, value in
      do {
        let balance = try EngineRows.decodeBalance(key: key, value: value)
        let name = Name(account: balance.account, asset: balance.asset)
        var (amount, overflow) = balance.free.addingReportingOverflow(balance.locked)
        guard !overflow else { throw WireError.invalid("balance row") }
        while let (other, change) = changed.first, other <= name {
          changed.removeFirst()
          if other == name {
            amount &+= change
          } else if change != 0 {
            // This balance is now zero, so it has no row.
            try body(other.account, other.asset, change)
          }
        }
        if amount != 0 { try body(name.account, name.asset, amount) }
        return true
      } catch {
        outcome = .failure(error)
        return false
      }
    }
    try outcome.get()
    for (name, change) in changed where change != 0 { try body(name.account, name.asset, change) }
  }
}

extension ReadModel {
  /// Passes every stored account to `body` in id order, without holding them in memory.
  public func eachAccount(_ body: (AccountInfo) -> Void) throws {
    try rows.each(EngineRows.accountPrefix, EngineRows.decodeAccount, body)
  }
}
