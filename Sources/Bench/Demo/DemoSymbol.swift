// DemoSymbol: the symbols of the demo, with the price and the order sizes that suit each.
//
// Not here: generating trades (DemoHistory), quoting (MarketMaker).

import Schema

/// The scale of one demo market.
struct DemoSymbol {
  let base: String
  let quote: String
  /// The number of decimal places in a price.
  var decimals = 2
  /// The price in ticks at which quoting starts in an empty book.
  let openingPrice: Int64
  /// A multiplier for all order sizes, so that orders in a cheap asset are not dust.
  var lot: Int64 = 1

  var name: String { base + quote }

  /// The symbols that the demo lists in addition to those of the standard genesis.
  static let additional = [
    DemoSymbol(base: "ADA", quote: "USDT", decimals: 5, openingPrice: 45_000, lot: 10_000),
    DemoSymbol(base: "DOGE", quote: "USDT", decimals: 5, openingPrice: 12_000, lot: 20_000),
    DemoSymbol(base: "LINK", quote: "USDT", decimals: 3, openingPrice: 15_000, lot: 200),
    DemoSymbol(base: "XRP", quote: "USDT", decimals: 5, openingPrice: 60_000, lot: 5_000),
    DemoSymbol(base: "ETH", quote: "BTC", decimals: 6, openingPrice: 43_333),
    DemoSymbol(base: "LINK", quote: "BTC", decimals: 8, openingPrice: 25_000, lot: 200),
  ]

  /// Returns the scale of any symbol. An unknown one is treated like Bitcoin or Ether.
  static func named(_ name: String) -> DemoSymbol {
    additional.first { $0.name == name }
      ?? (name.hasPrefix("ETH")
        ? DemoSymbol(base: "ETH", quote: "USDT", openingPrice: 2_600_00)
        : DemoSymbol(base: "BTC", quote: "USDT", openingPrice: 60_000_00))
  }

  /// The size of a tick, for a quote asset with 8 decimal places.
  var tickSize: Int64 { (decimals..<8).reduce(1) { all, _ in all * 10 } }

  /// The commands that list the additional symbols after the standard genesis.
  static var listings: [Command] {
    let assets = additional.filter { $0.quote == "USDT" }.map { AddAsset(name: $0.base, scale: 8) }
    return assets.map { .addAsset($0) } + additional.map { .addSymbol($0.listing) }
  }

  /// A step size of 0.001, no minimum order value, and commissions of 0.1 %.
  private var listing: AddSymbol {
    let filters = SymbolFilters(
      minPrice: tickSize, maxPrice: tickSize * 100_000_000, tickSize: tickSize,
      minQuantity: 100_000, maxQuantity: 9_000_000 * 100_000_000, stepSize: 100_000)
    return AddSymbol(
      name: name, base: base, quote: quote, filters: filters, makerRate: 100_000, takerRate: 100_000
    )
  }
}
