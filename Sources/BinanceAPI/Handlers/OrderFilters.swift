// OrderFilters: the filters that depend only on the order and its symbol, for order/test.
//
// Test orders never reach the engine, so a unit test checks that both give the same results.
// Not here: filters for real orders (Engine), balances and open orders (order/test ignores them).

import Market
import Schema

/// Validates an order without placing it.
enum OrderFilters {
  /// Checks status, price, quantity and notional, in the same order as the engine.
  static func check(
    _ order: PlaceOrder, _ symbol: SymbolInfo, baseScale: Int
  ) throws(Rejection) {
    guard symbol.status == .trading else { throw .marketClosed }
    let filters = symbol.filters
    try conditionalTerms(order, filters)
    if order.type.hasLimitPrice {
      if order.conditional.peg != .none, order.price == 0 {
        try lot(order.quantity, filters)
      } else {
        try limit(order, filters, baseScale: baseScale)
      }
    } else {
      try market(order, filters)
    }
    if let mode = order.selfTradePrevention, !symbol.selfTrade.allows(mode) {
      throw .selfTradePreventionNotAllowed
    }
  }

  /// Checks the stop price, trailing delta, iceberg quantity and peg.
  private static func conditionalTerms(
    _ order: PlaceOrder, _ filters: SymbolFilters
  ) throws(Rejection) {
    let terms = order.conditional
    if terms.peg != .none {
      guard order.type.hasLimitPrice else { throw .pegNotAllowed }
      let isPrimary = terms.peg == .primary
      if isPrimary, order.type == .limit, order.timeInForce != .gtc { throw .pegPriceNotAllowed }
      if !isPrimary, order.type == .limitMaker { throw .pegPriceNotAllowed }
    }
    if terms.icebergQuantity > 0 {
      guard terms.icebergQuantity <= order.quantity else { throw .icebergExceedsQuantity }
      try lot(terms.icebergQuantity, filters)
      let maximum = SymbolFiltersJSON.bound(
        filters.rules.icebergParts, SymbolFiltersJSON.icebergPartsMax)
      guard (order.quantity - 1) / terms.icebergQuantity < Int64(maximum) else {
        throw .filterIcebergParts
      }
    }
    if terms.stopPrice > 0 {
      guard
        fits(
          terms.stopPrice, minimum: filters.minPrice, maximum: filters.maxPrice,
          step: filters.tickSize)
      else { throw .filterPrice }
    }
    if terms.trailingDelta > 0 { try trailing(order, filters.rules.trailing) }
  }

  private static func trailing(
    _ order: PlaceOrder, _ bounds: TrailingBounds
  ) throws(Rejection) {
    let isAbove = order.type.isStopLoss == (order.side == .buy)
    let minimum = isAbove ? bounds.minAbove : bounds.minBelow
    let maximum = isAbove ? bounds.maxAbove : bounds.maxBelow
    let delta = order.conditional.trailingDelta
    guard delta <= SymbolFiltersJSON.trailingDeltaMax, delta >= minimum,
      maximum == 0 || delta <= maximum
    else {
      throw .filterTrailingDelta
    }
  }

  private static func limit(
    _ order: PlaceOrder, _ filters: SymbolFilters, baseScale: Int
  ) throws(Rejection) {
    guard
      fits(
        order.price, minimum: filters.minPrice, maximum: filters.maxPrice, step: filters.tickSize)
    else { throw .filterPrice }
    try lot(order.quantity, filters)
    let unit = (0..<baseScale).reduce(into: Int64(1)) { unit, _ in unit *= 10 }
    guard order.quantity <= Amounts.amountMax,
      let notional = Amounts.scaled(order.price, times: order.quantity, over: unit),
      notional < Amounts.amountMax
    else { throw .quantityTooLarge }
    guard notional > 0 else { throw .priceTimesQuantityZero }
    guard notional >= filters.minNotional,
      filters.maxNotional == 0 || notional <= filters.maxNotional
    else { throw .filterNotional }
  }

  private static func market(_ order: PlaceOrder, _ filters: SymbolFilters) throws(Rejection) {
    guard order.quoteOrderQuantity == 0 else {
      let notional = order.quoteOrderQuantity
      guard notional <= Amounts.amountMax else { throw .quantityTooLarge }
      let tooSmall = filters.applyMinToMarket && notional < filters.minNotional
      let tooLarge =
        filters.applyMaxToMarket && filters.maxNotional > 0 && notional > filters.maxNotional
      if tooSmall || tooLarge { throw .filterNotional }
      return
    }
    try lot(order.quantity, filters)
    guard
      fits(
        order.quantity, minimum: filters.marketMinQuantity, maximum: filters.marketMaxQuantity,
        step: filters.marketStepSize)
    else { throw .filterMarketLotSize }
    guard order.quantity <= Amounts.amountMax else { throw .quantityTooLarge }
  }

  private static func lot(_ quantity: Int64, _ filters: SymbolFilters) throws(Rejection) {
    guard
      fits(
        quantity, minimum: filters.minQuantity, maximum: filters.maxQuantity, step: filters.stepSize
      )
    else { throw .filterLotSize }
  }

  /// Returns whether `value` satisfies the bounds and the step size. A bound or step of 0 is
  /// disabled.
  private static func fits(_ value: Int64, minimum: Int64, maximum: Int64, step: Int64) -> Bool {
    value > 0 && value >= minimum && (maximum == 0 || value <= maximum)
      && (step == 0 || value.isMultiple(of: step))
  }
}
