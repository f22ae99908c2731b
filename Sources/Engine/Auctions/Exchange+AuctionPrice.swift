// Exchange+AuctionPrice: finds the clearing price of a call auction.
//
// Among the limit prices, it takes the largest volume and then the smallest surplus. Of those that remain, it takes
// the highest if all have a buying surplus, the lowest if all have a selling surplus, and otherwise the one nearest
// the reference price, or the lower of two.
// Not here: the trades (Exchange+Uncross).

import Schema

extension Exchange {
  /// Returns the result that the symbol's call would have now.
  ///
  /// - Complexity: O(n log n) in the number of crossed price levels.
  func clearing(_ symbol: SymbolIndex, _ stamp: Int64) -> AuctionIndication {
    let levels = crossedLevels(symbol)
    var demand = levels.reduce(Int128(0)) { $0 + Int128($1.bid) }
    // The supply is locked, so it is at most `Amounts.amountMax`.
    var supply: Int64 = 0
    var (best, next) = ([AuctionIndication](), 0)
    while next < levels.count {
      var candidate = AuctionIndication(time: stamp)
      candidate.price = levels[next].price
      let demanded = demand
      while next < levels.count, levels[next].price == candidate.price {
        supply += levels[next].ask
        demand -= Int128(levels[next].bid)
        next += 1
      }
      candidate.volume = Int64(min(demanded, Int128(supply)))
      candidate.surplus = demanded - Int128(supply)
      if let leader = best.first {
        if rank(candidate) < rank(leader) { continue }
        if rank(candidate) > rank(leader) { best.removeAll(keepingCapacity: true) }
      }
      best.append(candidate)
    }
    guard let lowest = best.first, let highest = best.last else {
      return AuctionIndication(time: stamp)
    }
    // The surplus falls as the price rises.
    if highest.surplus > 0 { return highest }
    if lowest.surplus < 0 { return lowest }
    let reference = symbols.infos[Int(symbol)].schedule.auction?.reference ?? 0
    return best.min { abs($0.price - reference) < abs($1.price - reference) } ?? lowest
  }

  private func rank(_ candidate: AuctionIndication) -> (Int64, Int128) {
    (candidate.volume, injector.has(.surplusIgnored) ? 0 : -abs(candidate.surplus))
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
