// Exchange+BandRemoval: converts every market to the rules of `Behaviour.priceLimits`.
//
// This folder holds the volatility bands of earlier versions, which stored logs still need.
// Invariant: open orders keep their terms, and a running halt ends with its auction.

import Schema

extension Exchange {
  /// Gives each market a slippage limit and a mark in place of its band and anchor.
  mutating func replaceBands(_ stamp: Int64, _ events: inout EventBatch) {
    for symbol in symbols.states.indices {
      var filters = symbols.states[symbol].filters
      let (band, allowed) = (filters.rules.volatilityBand, SymbolRules.slippageLimits)
      filters.rules.volatilityBand = 0
      filters.rules.slippageLimit =
        band == 0
        ? SymbolRules.standardSlippageLimit
        : min(max(2 * band, allowed.lowerBound), allowed.upperBound)
      symbols.setFilters(symbol, filters)
      var selfTrade = symbols.states[symbol].selfTrade
      if selfTrade.standard == .none, selfTrade.allows(.expireMaker) {
        selfTrade.standard = .expireMaker
        symbols.setSelfTrade(symbol, selfTrade)
      }
      startMark(symbol, stamp)
      symbols[anchor: symbol] = nil
      publishSymbol(symbol, &events)
      noteTriggerWork(symbol)
    }
  }

  private mutating func startMark(_ symbol: SymbolIndex, _ stamp: Int64) {
    let (last, anchor) = (symbols.states[symbol].counters.lastPrice, anchorPrice(symbol))
    guard last > 0 else { return }
    // An anchor can have followed the quotes far from the last trade.
    symbols.changeMark(symbol) { $0.restart(at: anchor > 0 ? anchor : last) }
    if followQuotes(symbol, stamp) { triggers[symbol].prices.store(symbol, &shared.writer) }
  }
}
