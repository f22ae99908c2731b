// Checklist+Markets: checks that each open market has orders on both sides.
//
// Invariant: there is one item for each kind of problem, however many markets have it.
// Not here: whether the traded assets can be deposited (Checklist+Funds).

import Market
import Schema

extension Checklist {
  private static let namesMax = 20

  mutating func checkQuotes(_ model: ReadModel) {
    let empty = model.marketsWithEmptySide()
    func remedy(_ name: String) -> String {
      "Let a market maker quote both sides, or close each market, as in `exctl symbol halt \(name)`."
    }
    warn(
      of: empty.filter(\.lacksBids).map(\.symbol),
      { "There are no bids on \($0), so customers cannot sell." }, remedy)
    warn(
      of: empty.filter(\.lacksAsks).map(\.symbol),
      { "There are no offers on \($0), so customers cannot buy." }, remedy)
  }

  /// Adds a warning if there are markets. `problem` gets their names, and `remedy` the first name.
  private mutating func warn(
    of markets: [SymbolInfo], _ problem: (String) -> String,
    _ remedy: (String) -> String
  ) {
    guard let first = markets.first else { return }
    let names = markets.prefix(Self.namesMax).map(\.name).joined(separator: ", ")
    let rest = markets.count > Self.namesMax ? " and \(markets.count - Self.namesMax) more" : ""
    add(.warning, .quotes, problem(names + rest), remedy(first.name))
  }
}

extension SymbolInfo {
  /// Whether the market trades, or has a running or planned call.
  var isOpenOrOpening: Bool { status == .trading || schedule.auction != nil }
}

extension ReadModel {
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
