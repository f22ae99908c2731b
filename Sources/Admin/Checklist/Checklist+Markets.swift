// Checklist+Markets: checks that each open market is protected and has orders on both sides.
//
// Invariant: there is one item for each kind of problem, however many markets have it.
// Not here: whether the traded assets can be deposited (Checklist+Funds).

import Market
import Schema

extension Checklist {
  private static let namesMax = 20

  static func outsideBand(_ names: String) -> String {
    "On \(names), a best price or the next tick is outside the volatility band, so market orders expire."
  }

  static func outsideBandRemedy(_ name: String) -> String {
    "If the anchor is wrong, run `exctl symbol protect \(name) --price PRICE`. Otherwise let a market maker quote "
      + "within the band, or set a wider volatilityBand or a finer tickSize."
  }

  mutating func checkProtection(_ model: ReadModel) throws {
    let open = model.catalog.symbols.filter(\.isOpenOrOpening)
    func remedy(_ name: String) -> String {
      "Run `exctl symbol protect \(name) --price PRICE` with the current market price."
    }
    warn(
      .protection, of: open.filter { $0.filters.rules.volatilityBand == 0 },
      { "Stop orders and market orders on \($0) can trade at any price." }, remedy)
    var (unanchored, stuck) = ([SymbolInfo](), [SymbolInfo]())
    for symbol in open where symbol.filters.rules.volatilityBand > 0 {
      guard let anchor = try model.anchorPrice(symbol) else {
        unanchored.append(symbol)
        continue
      }
      if symbol.status == .trading, model.isOutsideBand(symbol, around: anchor) {
        stuck.append(symbol)
      }
    }
    warn(
      .protection, of: unanchored,
      { "No anchor is set on \($0), so the first trade can have any price." }, remedy)
    warn(.protection, of: stuck, Self.outsideBand, Self.outsideBandRemedy)
  }

  mutating func checkQuotes(_ model: ReadModel) {
    let empty = model.marketsWithEmptySide()
    func remedy(_ name: String) -> String {
      "Let a market maker quote both sides, or close each market, as in `exctl symbol halt \(name)`."
    }
    warn(
      .quotes, of: empty.filter(\.lacksBids).map(\.symbol),
      { "There are no bids on \($0), so customers cannot sell." }, remedy)
    warn(
      .quotes, of: empty.filter(\.lacksAsks).map(\.symbol),
      { "There are no offers on \($0), so customers cannot buy." }, remedy)
  }

  /// Adds a warning if there are markets. `problem` gets their names, and `remedy` the first name.
  private mutating func warn(
    _ topic: Topic, of markets: [SymbolInfo], _ problem: (String) -> String,
    _ remedy: (String) -> String
  ) {
    guard let first = markets.first else { return }
    let names = markets.prefix(Self.namesMax).map(\.name).joined(separator: ", ")
    let rest = markets.count > Self.namesMax ? " and \(markets.count - Self.namesMax) more" : ""
    add(.warning, topic, problem(names + rest), remedy(first.name))
  }
}

extension SymbolInfo {
  /// Whether the market trades, or has a running or planned call.
  var isOpenOrOpening: Bool { status == .trading || schedule.auction != nil }
}

extension ReadModel {
  /// Returns whether a protected market's band is narrower than a tick, or excludes its best bid or ask.
  func isOutsideBand(_ symbol: SymbolInfo, around anchor: Int64) -> Bool {
    let band = PriceBand(width: symbol.filters.rules.volatilityBand).range(around: anchor)
    let best = bookTicker(symbol.id).map { [$0.bid, $0.ask] } ?? []
    return anchor - band.low < symbol.filters.tickSize
      || best.contains { $0.quantity > 0 && !band.contains($0.price) }
  }

  /// Returns the markets in continuous trading that have no bids or no asks, in id order. O(symbols), in memory.
  package func marketsWithEmptySide() -> [(symbol: SymbolInfo, lacksBids: Bool, lacksAsks: Bool)] {
    catalog.symbols.compactMap { symbol in
      guard symbol.status == .trading, let top = bookTicker(symbol.id),
        top.bid.quantity == 0 || top.ask.quantity == 0
      else { return nil }
      return (symbol, top.bid.quantity == 0, top.ask.quantity == 0)
    }
  }
}
