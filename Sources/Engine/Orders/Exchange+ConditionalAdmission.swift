// Exchange+ConditionalAdmission: validates stop-loss and take-profit orders (stop-market, stop-limit and
// trailing stop), iceberg orders and pegged orders.
//
// All checks are read-only.
// Not here: unconditional orders and order count filters (Exchange+Orders).

import Schema

extension Exchange {
  /// The maximum number of slices in an iceberg order. It bounds the trades that one order can
  /// cause.
  static let icebergPartsMax: Int64 = 100
  /// The maximum trailing delta, in basis points.
  static let trailingDeltaMax: UInt32 = 9_999

  /// Validates a pending list leg that will sell the base bought by the first leg. Its quantity is not known
  /// yet, so size and notional
  /// checks are skipped.
  func checkWithoutQuantity(_ order: PlaceOrder, _ symbol: Int32) throws(Rejection) {
    try checkCombination(order)
    try checkPeg(order)
    let filters = symbols.states[symbol].filters
    if order.conditional.icebergQuantity != 0 {
      guard order.type.working != .market, Self.rests(order) else {
        throw .combinationNotSupported
      }
      try filters.checkLot(order.conditional.icebergQuantity)
    }
    if order.type.waitsForPrice { try checkTrigger(order, symbol) }
    if order.type.working == .market {
      guard order.price == 0 || !order.type.waitsForPrice else { throw .combinationNotSupported }
    } else if order.conditional.peg == .none || order.price != 0 {
      try filters.checkPrice(order.price)
    }
  }

  func terms(
    ofConditional order: PlaceOrder, _ account: Int32, _ symbol: Int32, _ stamp: Int64
  ) throws(Rejection) -> OrderAdmission {
    try checkCombination(order)
    try checkPeg(order)
    if order.conditional.icebergQuantity != 0 { try checkIceberg(order, symbol) }
    let filters = symbols.states[symbol].filters
    if order.type.waitsForPrice {
      guard order.quoteOrderQuantity == 0 else { throw .combinationNotSupported }
      try checkTrigger(order, symbol)
    }
    var admission: OrderAdmission
    if order.type.working == .market {
      admission = try terms(ofMarket: order, account, symbol, stamp)
      if order.type.waitsForPrice {
        guard order.price == 0 else { throw .combinationNotSupported }
        admission.rests = true
      }
    } else if order.conditional.peg != .none, order.price == 0 {
      // The price is checked once it is known.
      try filters.checkLot(order.quantity)
      guard order.quantity <= Amounts.amountMax else { throw .quantityTooLarge }
      admission = OrderAdmission(
        account: account, symbol: symbol, quantity: order.quantity, price: 0,
        rests: Self.rests(order), expiry: Self.expiry(order))
    } else {
      admission = try terms(ofLimit: order, account, symbol)
    }
    if order.type.waitsForPrice { admission.rests = true }
    return admission
  }

  private func checkTrigger(_ order: PlaceOrder, _ symbol: Int32) throws(Rejection) {
    let filters = symbols.states[symbol].filters
    if order.conditional.stopPrice != 0 { try filters.checkPrice(order.conditional.stopPrice) }
    if order.conditional.trailingDelta != 0 {
      try filters.rules.checkTrailing(
        delta: order.conditional.trailingDelta, isAbove: Self.triggersAbove(order.side, order.type))
    }
  }

  static func rests(_ order: PlaceOrder) -> Bool {
    order.type == .limitMaker || order.timeInForce == .gtc
  }

  static func expiry(_ order: PlaceOrder) -> ExpiryReason {
    rests(order) ? .none : order.timeInForce == .fok ? .unfilledFOK : .unfilledIOC
  }

  private func checkCombination(_ order: PlaceOrder) throws(Rejection) {
    let conditional = order.conditional
    guard conditional.stopPrice >= 0, conditional.icebergQuantity >= 0 else {
      throw .combinationNotSupported
    }
    guard conditional.trailingDelta <= Self.trailingDeltaMax else { throw .filterTrailingDelta }
    let asks = conditional.stopPrice > 0 || conditional.trailingDelta > 0
    guard asks == order.type.waitsForPrice else { throw .combinationNotSupported }
    guard conditional.peg != .none || conditional.pegLevels == nil else {
      throw .combinationNotSupported
    }
  }

  private func checkIceberg(_ order: PlaceOrder, _ symbol: Int32) throws(Rejection) {
    guard order.type.working != .market, Self.rests(order) else {
      throw .combinationNotSupported
    }
    let slice = order.conditional.icebergQuantity
    guard slice <= order.quantity else { throw .icebergExceedsQuantity }
    try symbols.states[symbol].filters.checkLot(slice)
    guard (order.quantity - 1) / slice < Self.icebergPartsMax else { throw .filterIcebergParts }
    try symbols.states[symbol].filters.rules.checkIceberg(
      quantity: order.quantity, visible: slice)
  }

  private func checkPeg(_ order: PlaceOrder) throws(Rejection) {
    switch order.conditional.peg {
    case .none: return
    case .primary:
      guard order.type.working != .market else { throw .pegNotAllowed }
      if order.type == .limit, order.timeInForce != .gtc { throw .pegPriceNotAllowed }
    case .market:
      guard order.type.working != .market else { throw .pegNotAllowed }
      guard order.type != .limitMaker else { throw .pegPriceNotAllowed }
    }
  }

  /// Assigns a pegged order's price and validates it like a limit price.
  func peg(
    _ order: PlaceOrder, _ admission: inout OrderAdmission, _ stamp: Int64
  ) throws(Rejection) {
    let symbol = admission.symbol
    let side = order.conditional.peg == .primary ? order.side : order.side.opposite
    var level = bestOpposite(side.opposite, symbol)
    for _ in 0..<(order.conditional.pegLevels ?? 0) where level >= 0 {
      level = book.levels[level].worse
    }
    guard level >= 0 else { throw .liquidityTooLowForPeg }
    var pegged = order
    pegged.price = book.levels[level].price
    admission.price = try terms(ofLimit: pegged, admission.account, symbol).price
    try checkPercentPrice(pegged.price, order.side, symbol, stamp)
    if symbols.hasOrderMaxes {
      let unit = symbols.states[symbol].baseUnit
      let notional = Amounts.scaled(pegged.price, times: order.quantity, over: unit)
      try checkAssets(symbol, quantity: order.quantity, notional: notional)
    }
  }

  /// Checks that a stop-loss or take-profit order would not trigger immediately, and that the
  /// account can fund it.
  func plan(stop order: PlaceOrder, _ admission: inout OrderAdmission) throws(Rejection) {
    let symbol = admission.symbol
    let stop = order.conditional.stopPrice
    let last = symbols.states[symbol].counters.lastPrice
    if stop > 0, last > 0 {
      let isMet = Self.triggersAbove(order.side, order.type) ? last >= stop : last <= stop
      guard !isMet else { throw .wouldTriggerImmediately }
    }
    admission.phase = stop > 0 ? .waiting : .following
    if stop == 0 {
      admission.extreme = last
    }
    let price = try holdPrice(order, stop > 0 ? stop : last)
    admission.holdPrice = price
    let unit = symbols.states[symbol].baseUnit
    guard let most = Amounts.scaled(price, times: order.quantity, over: unit, up: true),
      most < Amounts.amountMax
    else { throw .quantityTooLarge }
    let needed = order.side == .sell ? order.quantity : most
    guard needed <= shared.ledger.free(admission.account, heldAsset(order.side, symbol)) else {
      throw .insufficientBalance
    }
  }

  // Returns the price for a BUY's hold: its limit price if it has one, otherwise `anchor` (the stop
  // price or last price) raised by the trailing delta.
  private func holdPrice(_ order: PlaceOrder, _ anchor: Int64) throws(Rejection) -> Int64 {
    if order.type.working != .market, order.price > 0 { return order.price }
    let factor = 10_000 + Int64(order.conditional.trailingDelta)
    guard let price = Amounts.scaled(anchor, times: factor, over: 10_000, up: true) else {
      throw .quantityTooLarge
    }
    return price
  }
}
