// SymbolFilters+Checks: checks an order's own terms against its symbol's filters.
//
// The engine applies these checks to real orders, and the gateway to test orders. 0 disables a bound.
// Invariant: the order of the checks is replicated behaviour, because the first failure is the reply.
// Not here: checks that need the book, the account or a price band (Engine), error messages (Gateway).

extension SymbolFilters {
  /// Checks the combination of an order's parameters, and its prices, quantities and value.
  ///
  /// - Parameters:
  ///   - baseUnit: the number of units in one whole base asset.
  ///   - referencePrice: the price at which a MARKET order is valued. Without one, its value is not checked.
  /// - Returns: the amount that the order locks, or -1 if that depends on the market.
  @inlinable @inline(__always) @discardableResult
  package func check(
    _ order: PlaceOrder, baseUnit: Int64, referencePrice: @autoclosure () -> Int64?
  ) throws(Rejection) -> Int64 {
    if !order.conditional.isPlain || order.type.waitsForPrice { try checkConditionalTerms(order) }
    if order.type.working == .market {
      try checkMarketOrder(order, baseUnit: baseUnit, referencePrice: referencePrice())
      return -1
    }
    guard order.hasKnownPrice else {
      try checkLot(order.quantity)
      guard order.quantity <= Amounts.amountMax else { throw .quantityTooLarge }
      return -1
    }
    return try checkLimitOrder(order, baseUnit: baseUnit)
  }

  /// Checks an order with a limit price, and returns the amount that it locks.
  @inlinable @inline(__always) @discardableResult
  package func checkLimitOrder(_ order: PlaceOrder, baseUnit: Int64) throws(Rejection) -> Int64 {
    guard order.quoteOrderQuantity == 0 else { throw .orderTypeNotSupported }
    try checkPrice(order.price)
    try checkLot(order.quantity)
    guard order.quantity <= Amounts.amountMax,
      let (notional, isExact) = Amounts.scaledExactly(
        order.price, times: order.quantity, over: baseUnit),
      notional < Amounts.amountMax
    else { throw .quantityTooLarge }
    guard notional > 0 else { throw .priceTimesQuantityZero }
    try checkNotional(notional, isMarket: false)
    return order.side == .sell ? order.quantity : notional + (isExact ? 0 : 1)
  }

  @usableFromInline
  func checkMarketOrder(
    _ order: PlaceOrder, baseUnit: Int64, referencePrice: Int64?
  ) throws(Rejection) {
    if order.quoteOrderQuantity != 0 {
      guard order.quantity == 0 else { throw .orderTypeNotSupported }
      guard order.quoteOrderQuantity > 0 else { throw .priceTimesQuantityZero }
      guard order.quoteOrderQuantity <= Amounts.amountMax else { throw .quantityTooLarge }
      try checkNotional(order.quoteOrderQuantity, isMarket: true)
    } else {
      try checkLot(order.quantity)
      try checkMarketLot(order.quantity)
      guard order.quantity <= Amounts.amountMax else { throw .quantityTooLarge }
      if let referencePrice {
        let notional = Amounts.scaled(referencePrice, times: order.quantity, over: baseUnit)
        try checkNotional(notional ?? .max, isMarket: true)
      }
    }
    guard order.price == 0 || !order.type.waitsForPrice else { throw .combinationNotSupported }
  }

  /// Checks a pending list leg that will sell the base bought by the first leg. Its quantity is not known yet, so its
  /// size and value are not checked.
  package func checkWithoutQuantity(_ order: PlaceOrder) throws(Rejection) {
    try order.checkCombination()
    if order.conditional.icebergQuantity != 0 {
      guard order.mayRest else { throw .combinationNotSupported }
      try checkLot(order.conditional.icebergQuantity)
    }
    if order.type.waitsForPrice { try checkTrigger(order) }
    if order.type.working == .market {
      guard order.price == 0 || !order.type.waitsForPrice else { throw .combinationNotSupported }
    } else if order.hasKnownPrice {
      try checkPrice(order.price)
    }
  }

  // MARK: Conditional terms

  /// Checks the peg, the iceberg quantity, the stop price and the trailing delta.
  @usableFromInline
  func checkConditionalTerms(_ order: PlaceOrder) throws(Rejection) {
    try order.checkCombination()
    if order.conditional.icebergQuantity != 0 { try checkIceberg(order) }
    guard order.type.waitsForPrice else { return }
    guard order.quoteOrderQuantity == 0 else { throw .combinationNotSupported }
    try checkTrigger(order)
  }

  /// Checks the size of a slice and ICEBERG_PARTS.
  private func checkIceberg(_ order: PlaceOrder) throws(Rejection) {
    guard order.mayRest else { throw .combinationNotSupported }
    let slice = order.conditional.icebergQuantity
    guard slice <= order.quantity else { throw .icebergExceedsQuantity }
    try checkLot(slice)
    guard (order.quantity - 1) / slice < Int64(rules.effectiveIcebergParts) else {
      throw .filterIcebergParts
    }
  }

  /// Checks the stop price and TRAILING_DELTA.
  private func checkTrigger(_ order: PlaceOrder) throws(Rejection) {
    if order.conditional.stopPrice != 0 { try checkPrice(order.conditional.stopPrice) }
    let (delta, bounds) = (order.conditional.trailingDelta, rules.trailing)
    guard delta != 0 else { return }
    let (least, most) =
      order.type.triggersAbove(order.side)
      ? (bounds.minAbove, bounds.maxAbove) : (bounds.minBelow, bounds.maxBelow)
    guard delta >= least, most == 0 || delta <= most else { throw .filterTrailingDelta }
  }

  // MARK: Single filters

  /// Checks PRICE_FILTER.
  @inlinable @inline(__always)
  package func checkPrice(_ price: Int64) throws(Rejection) {
    guard price > 0, price >= minPrice, maxPrice == 0 || price <= maxPrice, price % tickSize == 0
    else { throw .filterPrice }
  }

  /// Checks LOT_SIZE.
  @inlinable @inline(__always)
  package func checkLot(_ quantity: Int64) throws(Rejection) {
    guard quantity > 0, quantity >= minQuantity, maxQuantity == 0 || quantity <= maxQuantity,
      quantity % stepSize == 0
    else { throw .filterLotSize }
  }

  /// Checks MARKET_LOT_SIZE.
  package func checkMarketLot(_ quantity: Int64) throws(Rejection) {
    guard quantity >= marketMinQuantity, marketMaxQuantity == 0 || quantity <= marketMaxQuantity,
      marketStepSize == 0 || quantity % marketStepSize == 0
    else { throw .filterMarketLotSize }
  }

  /// Checks NOTIONAL.
  @inlinable @inline(__always)
  package func checkNotional(_ notional: Int64, isMarket: Bool) throws(Rejection) {
    if !isMarket || applyMinToMarket, notional < minNotional { throw .filterNotional }
    if !isMarket || applyMaxToMarket, maxNotional > 0, notional > maxNotional {
      throw .filterNotional
    }
  }

  /// The step size of a MARKET order's base quantity.
  package var marketStep: Int64 { marketStepSize > 0 ? marketStepSize : stepSize }
}
