// Exchange+AuctionPrice: finds the clearing price of a call auction.
//
// It takes the largest volume and then the smallest surplus. Of the prices that remain, a market's first auction takes
// the highest if all have a buying surplus, and the lowest if all have a selling surplus. Otherwise the price is the
// one nearest the reference price, or else the midpoint.
// Below `Behaviour.protectedStops`, only limit prices count, and the surplus decides in every call.
// Not here: the trades (Exchange+Uncross).

import Schema

/// Adjacent ticks that all give the same result.
private struct Candidate {
  let low: Int64
  let high: Int64
  let volume: Int64
  let surplus: Int128

  /// The supply is locked, so it is at most `Amounts.amountMax`.
  init(_ prices: ClosedRange<Int64>, demand: Int128, supply: Int64) {
    (low, high) = (prices.lowerBound, prices.upperBound)
    (volume, surplus) = (Int64(min(demand, Int128(supply))), demand - Int128(supply))
  }
}

extension Exchange {
  /// Returns the result that the symbol's call would have now.
  ///
  /// - Complexity: O(n log n) in the number of crossed price levels.
  func clearing(_ symbol: SymbolIndex, _ stamp: Int64) -> AuctionIndication {
    var result = AuctionIndication(time: stamp)
    let best = bestCandidates(symbol)
    guard let price = choose(among: best, symbol),
      let chosen = best.first(where: { $0.high >= price })
    else { return result }
    (result.price, result.volume, result.surplus) = (price, chosen.volume, chosen.surplus)
    return result
  }

  /// Returns the prices with the largest volume and the smallest surplus, in ascending order.
  private func bestCandidates(_ symbol: SymbolIndex) -> [Candidate] {
    let (levels, tick) = (crossedLevels(symbol), symbols.states[symbol].filters.tickSize)
    var (demand, supply) = (levels.reduce(Int128(0)) { $0 + Int128($1.bid) }, Int64(0))
    var (best, next) = ([Candidate](), 0)
    func consider(_ candidate: Candidate) {
      if let leader = best.first {
        if rank(candidate) < rank(leader) { return }
        if rank(candidate) > rank(leader) { best.removeAll(keepingCapacity: true) }
      }
      best.append(candidate)
    }
    while next < levels.count {
      let (price, demanded) = (levels[next].price, demand)
      while next < levels.count, levels[next].price == price {
        supply += levels[next].ask
        demand -= Int128(levels[next].bid)
        next += 1
      }
      consider(Candidate(price...price, demand: demanded, supply: supply))
      if isAt(Behaviour.protectedStops), next < levels.count, levels[next].price - price > tick {
        consider(
          Candidate(price + tick...levels[next].price - tick, demand: demand, supply: supply))
      }
    }
    return best
  }

  private func rank(_ candidate: Candidate) -> (Int64, Int128) {
    (candidate.volume, injector.has(.surplusIgnored) ? 0 : -abs(candidate.surplus))
  }

  private func choose(among best: [Candidate], _ symbol: SymbolIndex) -> Int64? {
    guard let lowest = best.first, let highest = best.last else { return nil }
    // The surplus would sell every stop at its limit. It falls as the price rises.
    let mayHaveStops =
      protectsStops(symbol) && symbols.states[symbol].counters.lastPrice > 0
      || isInVolatilityCall(symbol)
    if !isAt(Behaviour.protectedStops) || !mayHaveStops {
      if highest.surplus > 0 { return highest.high }
      if lowest.surplus < 0 { return lowest.low }
    }
    var target = symbols[schedule: symbol].auction?.reference ?? 0
    guard isAt(Behaviour.protectedStops) else {
      return best.map(\.low).min { abs($0 - target) < abs($1 - target) }
    }
    if anchorPrice(symbol) > 0 { target = anchorPrice(symbol) }
    if target == 0 { target = lowest.low + (highest.high - lowest.low) / 2 }
    let (price, tick) = (
      min(max(target, lowest.low), highest.high), symbols.states[symbol].filters.tickSize
    )
    return price - price % tick + (price % tick > tick / 2 ? tick : 0)
  }

  /// Returns the levels of the call and of the public book from the lowest ask to the highest bid, by rising price.
  private func crossedLevels(_ symbol: SymbolIndex) -> [(price: Int64, bid: Int64, ask: Int64)] {
    let bids = [symbols.states[symbol].bids.best, symbols.calls[Int(symbol)].bids.best]
    let asks = [symbols.states[symbol].asks.best, symbols.calls[Int(symbol)].asks.best]
    guard let high = bids.filter({ $0 >= 0 }).map({ book.levels[$0].price }).max(),
      let low = asks.filter({ $0 >= 0 }).map({ book.levels[$0].price }).min()
    else { return [] }
    var found: [(price: Int64, bid: Int64, ask: Int64)] = []
    for var level in bids {
      while level >= 0, book.levels[level].price >= low {
        found.append((book.levels[level].price, total(ofLevel: level), 0))
        level = book.levels[level].worse
      }
    }
    for var level in asks {
      while level >= 0, book.levels[level].price <= high {
        found.append((book.levels[level].price, 0, total(ofLevel: level)))
        level = book.levels[level].worse
      }
    }
    return found.sorted { $0.price < $1.price }
  }
}
