// Exchange+PendingLegs: places the pending legs of an order list after its first leg has filled.
//
// Invariant: from `Behaviour.protectedStops` on, a stop leg stays open if its owner can fund any part of it, whatever
// happens to the other leg.
// Not here: the other interactions between legs (Exchange+ListLegs).

import Schema

extension Exchange {
  /// Places the pending legs after the first leg has filled.
  mutating func placePending(_ list: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    let proceeds = lists[list].proceeds
    releaseProceeds(list)
    lists[list].activation = 0
    if !lists[list].kind.hasPair { lists[list].phase = .single }
    save(list, stamp)
    if lists[list].kind.passesProceeds {
      let quantity = sellable(proceeds, by: list)
      for leg in 1..<lists[list].kind.legCount {
        let slot = lists[list].slots[leg]
        book.orders[slot].remaining = quantity
        book.orders[view: slot].quantity = quantity
        book.orders.markDirty(slot)
      }
    }
    if isAt(Behaviour.protectedStops) { reduceToFunds(list: list, stamp, &events) }
    if !lists[list].kind.hasPair {
      let slot = lists[list].slots[1]
      enter(slot, type: book.orders[view: slot].type, stamp, &events)
    } else {
      placePair(list, lists[list].slots[1], lists[list].slots[2], stamp, &events)
    }
  }

  // Returns the whole steps of the proceeds; the rest stays free. Below `Behaviour.liveFilters`, the result also
  // satisfies the maximum of LOT_SIZE, and MARKET_LOT_SIZE if either pending leg executes at market.
  private func sellable(_ proceeds: Int64, by list: Int32) -> Int64 {
    let filters = symbols.states[lists[list].symbol].filters
    var step = filters.stepSize
    if isAt(Behaviour.liveFilters) { return proceeds - proceeds % step }
    var most = filters.maxQuantity > 0 ? min(proceeds, filters.maxQuantity) : proceeds
    for leg in 1..<lists[list].kind.legCount
    where book.orders[view: lists[list].slots[leg]].type.working == .market {
      step = filters.marketStep
      if filters.marketMaxQuantity > 0 { most = min(most, filters.marketMaxQuantity) }
    }
    return most - most % step
  }

  /// Returns the pending legs that wait for a price.
  func pendingStops(_ list: Int32) -> [Int32] {
    (1..<lists[list].kind.legCount).map { lists[list].slots[$0] }.filter {
      book.orders[view: $0].type.waitsForPrice
    }
  }

  /// Reduces the pending legs to the quantity of the stop that the funds cover. They had locked none, and the first
  /// leg's commission alone can leave too little.
  private mutating func reduceToFunds(list: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    let (symbol, stops) = (lists[list].symbol, pendingStops(list))
    guard let first = stops.first else { return }
    let side = book.orders[first].side
    let free = shared.ledger.free(lists[list].account, heldAsset(side, symbol))
    var quantity = free - free % symbols.states[symbol].filters.stepSize
    if side == .buy {
      let prices = stops.map { holdPrice(remainderCommand($0, book.orders[view: $0].type), symbol) }
      quantity = affordable(at: prices.map { $0 ?? .max }.max() ?? 0, free, symbol)
    }
    guard quantity > 0, quantity < left(first) else { return }
    for leg in 1..<lists[list].kind.legCount {
      _ = reduceOrder(lists[list].slots[leg], to: quantity, nil, stamp, &events)
    }
  }

  private mutating func placePair(
    _ list: Int32, _ above: Int32, _ below: Int32, _ stamp: Int64, _ events: inout EventBatch
  ) {
    var admitted: [(slot: Int32, admission: OrderAdmission)] = []
    var failed: [(slot: Int32, reason: Rejection)] = []
    for slot in [above, below] {
      let order = remainderCommand(slot, book.orders[view: slot].type)
      do throws(Rejection) {
        admitted.append((slot, try evaluate(order, lists[list].account, stamp, slot: slot)))
      } catch {
        failed.append((slot, error))
      }
    }
    if let reason = failed.first?.reason,
      !isAt(Behaviour.protectedStops) || injector.has(.pairFailsTogether)
    {
      (admitted, failed) = ([], [(above, reason), (below, reason)])
    }
    lists[list].phase = failed.isEmpty ? .pair : .single
    for (slot, reason) in failed { reject(slot, for: reason, stamp, &events) }
    for (slot, admission) in admitted { start(slot, admission, stamp, &events) }
    guard failed.isEmpty else { return }
    lockPair(list)
    save(list, stamp)
  }
}
