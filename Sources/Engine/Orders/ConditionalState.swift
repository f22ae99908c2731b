// ConditionalState: the extra state of open icebergs, untriggered orders and list legs.
//
// An unconditional order has no such record, which the matching path detects by reading one field.
// Invariants: an order is in the book if and only if its phase is `working`. Only working icebergs
// have hidden quantity.
// Not here: triggering (SymbolTriggers), list progress (Exchange+ListLegs).

import Schema

/// The phase of an open order.
enum OrderPhase: UInt8 {
  /// In the book.
  case working = 0
  /// Waiting for its stop price.
  case waiting = 1
  /// Tracking the price as a trailing order.
  case following = 2
  /// Triggered and awaiting activation.
  case fired = 3
  /// Waiting for the first leg of its list to fill.
  case pending = 4
  /// Waiting for the end of a call auction.
  case called = 5
  /// A triggered stop-market order, waiting outside the book for a quote within its limit.
  case unfilled = 6

  /// Whether the order is in the book or in a call.
  var isWorking: Bool { self == .working || self == .called }
}

/// The state that only conditional orders need.
struct ConditionalState: Equatable {
  var phase = OrderPhase.working
  /// The remaining quantity that is not visible.
  var hidden: Int64 = 0
  /// The price used to compute the hold of a BUY that is not working yet.
  var holdPrice: Int64 = 0
  /// The price from which a trailing order tracks, or 0 before the first trade. See TrailingStops.
  var extreme: Int64 = 0
  /// A triggered order's number in the activation queue, or 0 until it has one. Before the trigger, this is the
  /// first price number that can affect the order.
  var activation: UInt64 = 0
  /// The order's node in `TriggerTable.heaps`, or -1. It is not stored.
  var node: Int32 = -1
  /// The order's list (or -1) and its leg index.
  var list: Int32 = -1
  var leg: UInt8 = 0

  /// Whether all fields have their default values.
  var isPlain: Bool { self == ConditionalState() }
}

extension Exchange {
  /// Returns an order's conditional state, or `nil` for an unconditional order.
  @inline(__always)
  func conditional(_ slot: Int32) -> ConditionalState? {
    let index = book.orders[slot].conditional
    return index < 0 ? nil : book.conditionals[index]
  }

  /// Returns an order's phase.
  @inline(__always)
  func phase(_ slot: Int32) -> OrderPhase {
    let index = book.orders[slot].conditional
    return index < 0 ? .working : book.conditionals[index].phase
  }

  /// Returns an order's remaining quantity, including any hidden part.
  @inline(__always)
  func left(_ slot: Int32) -> Int64 {
    let index = book.orders[slot].conditional
    let shown = book.orders[slot].remaining
    return index < 0 ? shown : shown + book.conditionals[index].hidden
  }

  /// Returns an order's own hold. This is 0 for a leg of an intact pair, whose list owns the hold.
  func held(_ slot: Int32) -> Int64 {
    let side = book.orders[view: slot].side
    let symbol = book.orders[slot].symbol
    guard let conditional = conditional(slot) else {
      return hold(
        side, price: book.orders[view: slot].price, left: book.orders[slot].remaining, symbol)
    }
    if conditional.list >= 0, lists[conditional.list].isPair { return 0 }
    return held(alone: slot, conditional)
  }

  /// Returns the hold that an order would need outside its list.
  func held(alone slot: Int32, _ conditional: ConditionalState) -> Int64 {
    let view = book.orders[view: slot]
    let price: Int64
    switch conditional.phase {
    case .working, .called, .unfilled: price = view.price
    case .waiting, .following, .fired: price = conditional.holdPrice
    case .pending: return 0
    }
    return hold(view.side, price: price, left: left(slot), book.orders[slot].symbol)
  }

  /// Returns the asset that an order on `side` locks.
  @inline(__always)
  func heldAsset(_ side: Side, _ symbol: SymbolIndex) -> AssetID {
    side == .buy ? symbols.states[symbol].quote : symbols.states[symbol].base
  }

  /// Modifies an order's conditional state, creating it if needed.
  mutating func withConditional(_ slot: Int32, _ body: (inout ConditionalState) -> Void) {
    var index = book.orders[slot].conditional
    if index < 0 {
      index = book.conditionals.allocate(ConditionalState())
      book.orders[slot].conditional = index
    }
    body(&book.conditionals[index])
    book.orders.markDirty(slot)
  }

  /// Updates the account's conditional order counts. `change` is 1 for an added order and -1 for a
  /// removed one.
  mutating func count(conditional slot: Int32, by change: Int32) {
    let view = book.orders[view: slot]
    let symbol = book.orders[slot].symbol
    let account = book.orders[slot].account
    let openOrderList = shared.accounts.ensureOpenOrderList(account, symbol)
    if view.type.waitsForPrice {
      shared.accounts.openOrderLists[openOrderList].algorithmic += change
      shared.accounts.states[account].openAlgorithmic += change
    }
    if view.extras.terms.icebergQuantity > 0 {
      shared.accounts.openOrderLists[openOrderList].icebergs += change
      shared.accounts.states[account].openIcebergs += change
    }
  }

  /// Checks MAX_NUM_ALGO_ORDERS, MAX_NUM_ICEBERG_ORDERS and MAX_NUM_ORDER_LISTS for the symbol and
  /// the exchange.
  func checkConditionalCounts(
    _ account: AccountIndex, _ symbol: SymbolIndex, _ more: ConditionalCounts
  ) throws(Rejection) {
    let rules = symbols.states[symbol].filters.rules
    let openOrderList = shared.accounts.openOrderList(account, symbol)
    let state = shared.accounts.states[account]
    let all = settings.limits
    func fits(_ there: Int32, _ added: UInt32, _ bound: UInt32) -> Bool {
      added == 0 || bound == 0 || UInt32(there) + added <= bound
    }
    guard fits(openOrderList.algorithmic, more.algorithmic, rules.maxAlgoOrders) else {
      throw .filterMaxAlgoOrders
    }
    guard fits(openOrderList.icebergs, more.icebergs, rules.maxIcebergOrders) else {
      throw .filterMaxIcebergOrders
    }
    guard fits(openOrderList.lists, more.lists, rules.maxOrderLists) else {
      throw .filterMaxOrderLists
    }
    guard fits(state.openAlgorithmic, more.algorithmic, all.maxAlgoOrders) else {
      throw .filterExchangeMaxAlgoOrders
    }
    guard fits(state.openIcebergs, more.icebergs, all.maxIcebergOrders) else {
      throw .filterExchangeMaxIcebergOrders
    }
    guard fits(state.openLists, more.lists, all.maxOrderLists) else {
      throw .filterExchangeMaxOrderLists
    }
    if more.trailing, !isAt(Behaviour.boundedWork) {
      guard symbols.states[symbol].waitingOrders < Self.trailingOrdersMax else {
        throw .limitReached
      }
    }
  }
}

/// The numbers of conditional orders and lists that a command adds.
struct ConditionalCounts {
  var algorithmic: UInt32 = 0
  var icebergs: UInt32 = 0
  var lists: UInt32 = 0
  var trailing = false

  init(lists: UInt32) { self.lists = lists }

  init(of order: PlaceOrder) {
    algorithmic = order.type.waitsForPrice ? 1 : 0
    icebergs = order.conditional.icebergQuantity > 0 ? 1 : 0
    trailing = order.conditional.trailingDelta > 0
  }

  mutating func add(_ other: ConditionalCounts) {
    algorithmic += other.algorithmic
    icebergs += other.icebergs
    trailing = trailing || other.trailing
  }
}
