// FundsAudit: checks in stored rows that no funds were created or lost.
//
// Invariant: the balances are read in one scan, which sees one commit of a running store.
// Not here: when the audit runs (Node, exctl), comparing balances with wallets (Market).

import Schema
import Wire

/// The conservation check of the double-entry ledger.
public enum FundsAudit {
  /// Returns a description of each problem: an asset whose balances, including the custody account's, do not sum to
  /// zero, or in which an account has a negative balance.
  ///
  /// - Throws: Any error from `rows`, or `WireError` if a row cannot be decoded.
  /// - Complexity: O(balances)
  public static func problems(in rows: any RowReader) throws -> [String] {
    var sums: [(asset: AssetID, sum: Int128, overdrawn: AccountID?)] = []
    var failure: WireError?
    try rows.scan(prefix: EngineRows.balances) { key, value in
      do throws(WireError) {
        let balance = try EngineRows.decodeBalance(key: key, value: value)
        let place = sums.partitionPoint { $0.asset.value < balance.asset.value }
        if place == sums.count || sums[place].asset != balance.asset {
          sums.insert((balance.asset, 0, nil), at: place)
        }
        sums[place].sum += Int128(balance.free) + Int128(balance.locked)
        if balance.locked < 0 || balance.free < 0 && balance.account != .custody {
          sums[place].overdrawn = balance.account
        }
      } catch { failure = error }
      return failure == nil
    }
    if let failure { throw failure }
    var problems: [String] = []
    for (asset, sum, overdrawn) in sums where sum != 0 || overdrawn != nil {
      let key = EngineRows.assetKey(asset)
      let name =
        try rows.row(key).map { try EngineRows.decodeAsset(key: key, value: $0).name }
        ?? "asset \(asset.value)"
      if sum != 0 { problems.append("the balances of \(name) sum to \(sum) units instead of 0") }
      if let overdrawn {
        problems.append("account \(overdrawn.value) has a negative balance of \(name)")
      }
    }
    return problems
  }
}
