// Valuation: converts balances to one asset at last prices. Delisted markets have none.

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

  /// Returns whether the asset can be valued.
  package func knows(_ asset: AssetID) -> Bool { asset == target || steps[asset] != nil }

  /// Returns the value in units of the target, rounded towards zero, or 0 if there is no price.
  package func value(of amount: some BinaryInteger, _ asset: AssetID) -> Int128 {
    if asset == target { return Int128(amount) }
    guard let symbol = steps[asset], let price = model.lastPrice(symbol.id) else { return 0 }
    let unit = Amounts.unit(scale: UInt8(model.catalog.baseScale(symbol)))
    let (factor, divisor, next) =
      symbol.base == asset ? (price, unit, symbol.quote) : (unit, price, symbol.base)
    let (product, overflow) = Int128(amount).multipliedReportingOverflow(by: Int128(factor))
    let converted = product / Int128(divisor)
    // Only an absurd price gives 2^110 units. The bound leaves room to add up all assets and symbols.
    return overflow || converted.magnitude >> 110 != 0 ? 0 : value(of: converted, next)
  }
}

extension Catalog {
  /// The markets that are not delisted, in id order.
  package var listedSymbols: [SymbolInfo] { symbols.filter { $0.status != .break } }

  /// The quote asset of the first listed market, in which values are shown by default.
  package var firstQuote: AssetInfo? {
    (listedSymbols.first ?? symbols.first).flatMap { asset($0.quote) }
  }
}
