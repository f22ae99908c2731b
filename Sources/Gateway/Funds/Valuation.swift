// Valuation: converts balances to one asset at last prices.

import Market
import Schema

/// Converts amounts to a target asset at last prices, directly or through one intermediate asset.
package struct Valuation {
  private let model: ReadModel
  private let target: AssetID
  /// The market that leads from an asset towards the target.
  private var steps: [AssetID: SymbolInfo] = [:]

  /// Finds the markets that convert each asset to `target`, in O(symbols) time.
  package init(_ model: ReadModel, in target: AssetID) {
    self.model = model
    self.target = target
    for _ in 0..<2 {
      let known = steps
      for symbol in model.catalog.symbols where model.lastPrice(symbol.id) != nil {
        for (from, to) in [(symbol.base, symbol.quote), (symbol.quote, symbol.base)]
        where from != target && steps[from] == nil && (to == target || known[to] != nil) {
          steps[from] = symbol
        }
      }
    }
  }

  /// Adds two values, saturating on overflow.
  package static func sum(_ a: Int64, _ b: Int64) -> Int64 {
    let (sum, isAbove) = a.addingReportingOverflow(b)
    return isAbove ? .max : sum
  }

  /// Returns whether the asset can be valued.
  package func knows(_ asset: AssetID) -> Bool { asset == target || steps[asset] != nil }

  /// Returns the value in units of the target, rounded down, or 0 if there is no price.
  package func value(of amount: Int64, _ asset: AssetID) -> Int64 {
    if asset == target { return amount }
    guard let symbol = steps[asset], let price = model.lastPrice(symbol.id) else { return 0 }
    let unit = Amounts.unit(scale: UInt8(model.catalog.baseScale(symbol)))
    let isBase = symbol.base == asset
    let next =
      isBase
      ? Amounts.scaled(amount, times: price, over: unit)
      : Amounts.scaled(amount, times: unit, over: price)
    return value(of: next ?? 0, isBase ? symbol.quote : symbol.base)
  }
}
