// BookWalk: a read-only iteration over one side of the book in matching order, including iceberg
// refills.
//
// Invariant: if each visit is fully consumed, the visits equal the trades that matching would make.
// Not here: decisions based on the walk (Exchange+Plan).

import Schema

/// A position in the book, and the iceberg slices still due at that level.
struct BookWalk {
  fileprivate var level: Int32
  fileprivate var slot: Int32
  fileprivate var replenished: [(slot: Int32, hidden: Int64)] = []
  fileprivate var activation = 0
  fileprivate var visits = 0
  /// Whether the walk has ended at the limit of matches, before an order that the taker could match.
  fileprivate(set) var isCutOff = false
}

/// One step of a walk: the quantity that an order or iceberg slice offers in a single trade.
struct BookVisit {
  var slot: Int32
  var quantity: Int64
  var price: Int64
  /// Whether the order has no further slice.
  fileprivate var isLast = true

  /// Returns whether a fill of `traded` completes the resting order.
  func completesOrder(_ traded: Int64) -> Bool { isLast && traded == quantity }
}

extension Exchange {
  /// Starts a walk over the orders that an order on `side` would match.
  func walk(against side: Side, _ symbol: SymbolIndex) -> BookWalk {
    let best = bestOpposite(side, symbol)
    return BookWalk(level: best, slot: best < 0 ? -1 : book.levels[best].head)
  }

  /// Returns the orders of one side in matching order. O(orders).
  package func queue(_ side: Side, _ symbol: SymbolID) -> [OrderView] {
    guard let index = symbols.index(of: symbol) else { return [] }
    var views: [OrderView] = []
    var walk = walk(against: side.opposite, index)
    while let visit = next(&walk) { views.append(book.orders[view: visit.slot]) }
    return views
  }

  /// Returns the taker's next match, or `nil` beyond its limit price, its price range or the limit of matches.
  func next(_ walk: inout BookWalk, for admission: OrderAdmission) -> BookVisit? {
    // A maker that expires shows no further slice.
    let expires = admission.mode == .expireMaker && walk.slot >= 0 && isSelf(admission, walk.slot)
    guard var visit = next(&walk, replenishes: !expires),
      Self.crosses(
        book.orders[visit.slot].side.opposite, limit: admission.price, price: visit.price)
    else { return nil }
    if !admission.range.contains(visit.price) {
      guard let edge = edgePrice(visit.slot, admission) else { return nil }
      visit.price = edge
    }
    work.visits.count += 1
    walk.visits += 1
    walk.isCutOff = walk.visits > matchesLeft
    return walk.isCutOff ? nil : visit
  }

  /// Advances the walk and returns the next order or iceberg slice, or `nil` at the end of the book.
  private func next(_ walk: inout BookWalk, replenishes: Bool = true) -> BookVisit? {
    guard walk.level >= 0 else { return nil }
    let price = book.levels[walk.level].price
    var visit: BookVisit
    let hidden: Int64
    if walk.slot >= 0 {
      let slot = walk.slot
      visit = BookVisit(slot: slot, quantity: book.orders[slot].remaining, price: price)
      hidden = conditional(slot)?.hidden ?? 0
      walk.slot = book.orders[slot].newer
    } else {
      let (slot, rest) = walk.replenished[walk.activation]
      walk.activation += 1
      let slice = min(rest, slice(slot))
      visit = BookVisit(slot: slot, quantity: slice, price: price)
      hidden = rest - slice
    }
    visit.isLast = hidden == 0
    if hidden > 0, replenishes { walk.replenished.append((visit.slot, hidden)) }
    if walk.slot < 0, walk.activation == walk.replenished.count {
      walk.replenished.removeAll()
      walk.activation = 0
      walk.level = book.levels[walk.level].worse
      walk.slot = walk.level < 0 ? -1 : book.levels[walk.level].head
    }
    return visit
  }
}
