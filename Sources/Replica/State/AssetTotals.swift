// AssetTotals: sums all account balances from stored rows, giving the exchange's liabilities per
// asset.
//
// Not here: wallet balances, and the totals of a running exchange (Market).

import Schema
import Wire

/// The total balance of one asset across all accounts, in its smallest unit. It excludes the
/// custody account, which represents the exchange's wallets.
public struct AssetTotal: Hashable, Sendable {
  public var name: String
  /// The number of decimal places.
  public var scale: Int
  public var available: Int64
  /// The amount locked by open orders and pending withdrawals.
  public var held: Int64

  /// Returns the total of each asset, in the order in which the assets were added.
  ///
  /// - Throws: Any error from `rows`, or `WireError` if a row cannot be decoded.
  /// - Complexity: O(balances)
  public static func read(_ rows: any RowReader) throws -> [AssetTotal] {
    var assets: [AssetInfo] = []
    var failure: WireError?
    try rows.scan(prefix: EngineRows.assetPrefix) { key, value in
      do throws(WireError) {
        assets.append(try EngineRows.decodeAsset(key: key, value: value))
      } catch { failure = error }
      return failure == nil
    }
    var sums = assets.map { _ in (free: Int128(0), locked: Int128(0)) }
    try rows.scan(prefix: EngineRows.balances) { key, value in
      do throws(WireError) {
        let balance = try EngineRows.decodeBalance(key: key, value: value)
        guard balance.account != .custody,
          let position = assets.firstIndex(where: { $0.id == balance.asset })
        else { return true }
        sums[position].free += Int128(balance.free)
        sums[position].locked += Int128(balance.locked)
      } catch { failure = error }
      return failure == nil
    }
    if let failure { throw failure }
    return zip(assets, sums).map { asset, sum in
      AssetTotal(
        name: asset.name, scale: Int(asset.scale), available: Int64(clamping: sum.free),
        held: Int64(clamping: sum.locked))
    }
  }
}
