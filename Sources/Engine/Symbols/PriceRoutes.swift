// PriceRoutes: converts the value of a trade to the discount asset or to the valuation asset of the
// fee tiers.
//
// A trade is converted at the reference price of the target asset in the quote asset, else in the
// base asset, else through a third asset. Routes are derived from the symbols, so they have no rows.
// Invariants: `markets` covers every asset of a symbol. Each asset's bridges are contiguous and in
// symbol order. An amount is rounded down once per price conversion, to a hundred-millionth of a unit.
// Not here: charging commission (TradeFees), counting volume (FeeTiers).

import Schema

/// The symbols whose prices convert other assets to one target asset.
struct PriceRoutes {
  /// The target asset.
  private(set) var asset = AssetID(0)
  /// The number of units in one whole target asset.
  private(set) var unit: Int64 = 1
  // Indexed by quote asset: the first symbol whose base is the target asset, or `absent`.
  private var markets: [SymbolIndex] = []
  // A bridge converts its base asset to the target asset. It is a symbol quoted in the target
  // asset, or in an asset that has a symbol in `markets`. Bridges are grouped by base asset, and
  // `starts` holds each group's offset.
  private var bridges: [SymbolIndex] = []
  private var starts: [Int32] = []

  /// Creates routes without a target.
  init() {}

  /// Creates routes through the symbols with the indexes `listed`.
  init(to target: AssetInfo, through listed: [SymbolIndex], _ symbols: borrowing SymbolTable) {
    asset = target.id
    unit = Amounts.unit(scale: target.scale)
    markets = [SymbolIndex](repeating: .absent, count: symbols.assets.count + 1)
    for index in listed where symbols.states[index].base == asset {
      let quote = Int(symbols.states[index].quote.value)
      if markets[quote] == .absent { markets[quote] = index }
    }
    starts = [Int32](repeating: 0, count: markets.count + 1)
    for index in listed where isBridge(index, symbols) {
      starts[Int(symbols.states[index].base.value) + 1] += 1
    }
    for asset in 1..<starts.count { starts[asset] += starts[asset - 1] }
    bridges = [SymbolIndex](repeating: .absent, count: Int(starts[markets.count]))
    var next = starts
    for index in listed where isBridge(index, symbols) {
      let base = Int(symbols.states[index].base.value)
      bridges[Int(next[base])] = index
      next[base] += 1
    }
  }

  private func isBridge(_ index: SymbolIndex, _ symbols: borrowing SymbolTable) -> Bool {
    let quote = symbols.states[index].quote
    return symbols.states[index].base != asset && (quote == asset || market(for: quote) != .absent)
  }

  /// Returns the bridge symbols whose base is `asset`, in symbol order.
  func bridges(from asset: AssetID) -> ArraySlice<SymbolIndex> {
    guard Int(asset.value) < markets.count else { return [] }
    return bridges[Int(starts[Int(asset.value)])..<Int(starts[Int(asset.value) + 1])]
  }

  /// Returns the symbol with the target asset as base and `asset` as quote, or `absent`.
  func market(for asset: AssetID) -> SymbolIndex {
    Int(asset.value) < markets.count ? markets[Int(asset.value)] : .absent
  }
}

extension Exchange {
  func priceRoutes(to target: AssetInfo) -> PriceRoutes {
    let listed = symbols.states.indices.filter {
      symbols.states[$0].status != .break || !isAt(Behaviour.auctions)
    }
    return PriceRoutes(to: target, through: listed, symbols)
  }

  /// Derives all routes again. Call this after the set of listed symbols has changed.
  mutating func findPriceRoutes() {
    openDiscount()
    openFeeTiers()
  }

  /// Returns `rate` times the value of a trade in the target asset and whether it comes from the quote amount, or
  /// `nil` if no usable price exists. `rate` is a commission rate, or `Amounts.rateUnit` for the whole value. The
  /// result is in `Amounts.rateUnit`ths of a unit, and its whole units fit in an `Int64`.
  func share(
    _ rate: Int64, ofTrade symbol: SymbolIndex, _ quantity: Int64, _ quote: Int64,
    in routes: PriceRoutes, _ stamp: Int64
  ) -> (exact: Int128, isOfQuote: Bool)? {
    let base = symbols.states[symbol].base
    let quoteAsset = symbols.states[symbol].quote
    let (ofBase, ofQuote) = (Int128(quantity) * Int128(rate), Int128(quote) * Int128(rate))
    if base == routes.asset { return (ofBase, false) }
    if quoteAsset == routes.asset { return (ofQuote, true) }
    if let share = converted(ofQuote, quoteAsset, routes, stamp) { return (share, true) }
    if let share = converted(ofBase, base, routes, stamp) { return (share, false) }
    guard isAt(Behaviour.bridgedDiscount) else { return nil }
    if let share = bridged(rate, quoteAsset, quote, routes, stamp) { return (share, true) }
    return bridged(rate, base, quantity, routes, stamp).map { ($0, false) }
  }

  private func converted(_ exact: Int128, _ asset: AssetID, _ routes: PriceRoutes, _ stamp: Int64)
    -> Int128?
  {
    let market = routes.market(for: asset)
    guard market != .absent, let price = freshPrice(market, stamp) else { return nil }
    let share = exact * Int128(routes.unit) / Int128(price)
    return share < Int128(Int64.max) * Int128(Amounts.rateUnit) - Int128(Amounts.rateUnit)
      ? share : nil
  }

  // Converts through the first bridge symbol of `asset` for which all prices are available.
  // O(symbols of the asset).
  private func bridged(
    _ rate: Int64, _ asset: AssetID, _ amount: Int64, _ routes: PriceRoutes, _ stamp: Int64
  ) -> Int128? {
    for bridge in routes.bridges(from: asset) {
      let unit = symbols.states[bridge].baseUnit
      guard
        let price = freshPrice(bridge, stamp).map({ injector.has(.discountUnbridged) ? unit : $0 }),
        let worth = Amounts.scaled(amount, times: price, over: unit), worth <= Amounts.amountMax
      else { continue }
      let exact =
        isAt(Behaviour.takerRounding)
        ? Int128(amount) * Int128(price) * Int128(rate) / Int128(unit)
        : Int128(worth) * Int128(rate)
      let quote = symbols.states[bridge].quote
      if quote == routes.asset { return exact }
      if let share = converted(exact, quote, routes, stamp) { return share }
    }
    return nil
  }

  /// Returns the market's reference price, or `nil` if there is none. From
  /// `Behaviour.bridgedDiscount` on, also returns `nil` if the last trade is known to be more than
  /// a day old.
  private func freshPrice(_ market: SymbolIndex, _ stamp: Int64) -> Int64? {
    guard let price = symbols.referencePrice(market, at: stamp), price > 0 else { return nil }
    guard isAt(Behaviour.bridgedDiscount), !injector.has(.discountStale),
      let age = symbols.priceAge(market, at: stamp), age > Self.priceMinutesMax
    else { return price }
    return nil
  }

  /// The maximum age in minutes of a price used for conversion.
  private static let priceMinutesMax: Int64 = 1_440
}
