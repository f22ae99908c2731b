// PlaceOrder+Checks: the rules for a new order that do not involve its symbol's filters.
//
// The engine applies these checks to real orders, and the gateway to test orders.
// Not here: the filters (SymbolFilters+Checks), the order in which the rules apply (Engine's `admit`).

extension PlaceOrder {
  /// Whether the remainder of the order rests in the book, once it is triggered.
  @inlinable package var mayRest: Bool {
    type == .limitMaker || type.working == .limit && timeInForce == .gtc
  }

  /// Whether `price` is the order's price. A pegged order without a limit gets its price from the book.
  @inlinable package var hasKnownPrice: Bool { conditional.peg == .none || price != 0 }

  /// Rejects the order unless a market with this status accepts it.
  @inlinable @inline(__always)
  package func check(status: SymbolStatus, behaviour: UInt32) throws(Rejection) {
    if status == .trading { return }
    if status == .auction, type.waitsForPrice, behaviour >= Behaviour.protectedStops { return }
    guard status == .auction, mayRest, conditional.peg == .none,
      type == .limit || type == .limitMaker && behaviour >= Behaviour.priceLimits
    else { throw status.orderRejection }
  }

  /// The features that must be enabled for this order.
  @usableFromInline var requiredFeatures: Features {
    var needed: Features =
      switch type {
      case .limit, .limitMaker: .limitOrders
      case .market: .marketOrders
      case .stopLoss, .stopLossLimit, .takeProfit, .takeProfitLimit: .stopOrders
      }
    if conditional.trailingDelta > 0 { needed.insert(.trailingStops) }
    if conditional.icebergQuantity > 0 { needed.insert(.icebergs) }
    if conditional.peg != .none { needed.insert(.peggedOrders) }
    return needed
  }

  /// Rejects the order if it needs one of the `disabled` features.
  @inlinable @inline(__always)
  package func checkFeatures(disabled: Features) throws(Rejection) {
    guard disabled.rawValue == 0 || disabled.isDisjoint(with: requiredFeatures) else {
      throw .featureRefused
    }
  }

  /// Rejects an iceberg whose slices would lose more than 0.2 % to rounding. Call it after the symbol's filters.
  @inlinable @inline(__always)
  package func checkSlice(baseUnit: Int64, behaviour: UInt32) throws(Rejection) {
    if conditional.icebergQuantity > 0, hasLossySlices(baseUnit, behaviour) {
      throw .icebergSliceTooSmall
    }
  }

  @usableFromInline func hasLossySlices(_ baseUnit: Int64, _ behaviour: UInt32) -> Bool {
    conditional.peg == .none && conditional.icebergQuantity < quantity
      && Amounts.isLossy(
        slice: conditional.icebergQuantity, at: price, side, baseUnit: baseUnit,
        behaviour: behaviour)
  }

  /// Returns the order's value in quote units, or `nil` if it is unknown or overflows.
  ///
  /// - Parameter referencePrice: the price at which a MARKET order by quantity is valued.
  package func notional(baseUnit: Int64, referencePrice: @autoclosure () -> Int64?) -> Int64? {
    if quoteOrderQuantity > 0 { return quoteOrderQuantity }
    let price = type.working == .market ? referencePrice() : hasKnownPrice ? price : nil
    return price.flatMap { Amounts.scaled($0, times: quantity, over: baseUnit) }
  }

  /// Rejects conditional terms that contradict each other or the order's type.
  func checkCombination() throws(Rejection) {
    guard conditional.stopPrice >= 0, conditional.icebergQuantity >= 0 else {
      throw .combinationNotSupported
    }
    guard conditional.trailingDelta <= TrailingBounds.deltaMax else { throw .filterTrailingDelta }
    let hasTrigger = conditional.stopPrice > 0 || conditional.trailingDelta > 0
    guard hasTrigger == type.waitsForPrice else { throw .combinationNotSupported }
    switch conditional.peg {
    case .none: guard conditional.pegLevels == nil else { throw .combinationNotSupported }
    case _ where type.working == .market: throw .pegNotAllowed
    case .primary: if type == .limit, timeInForce != .gtc { throw .pegPriceNotAllowed }
    case .market: if type == .limitMaker { throw .pegPriceNotAllowed }
    }
  }
}

extension SymbolStatus {
  /// The reason for which a market that is not trading rejects an order.
  @inlinable package var orderRejection: Rejection {
    self == .auction ? .auctionOrderRefused : .marketClosed
  }
}

/// The MAX_ASSET limits of a symbol's two assets. 0 disables a limit.
package struct AssetLimits {
  private let base: Int64
  private let quote: Int64

  package init(base: Int64, quote: Int64) { (self.base, self.quote) = (base, quote) }

  /// Checks an order's base quantity and, if it is known, its value in quote units.
  package func check(quantity: Int64, notional: @autoclosure () -> Int64?) throws(Rejection) {
    if base > 0, quantity > base { throw .filterMaxAsset }
    if quote > 0, let notional = notional(), notional > quote { throw .filterMaxAsset }
  }
}

extension SelfTradeRules {
  /// Returns the order's self-trade prevention mode, or the default. Throws if the mode is not allowed.
  @inlinable @inline(__always) @discardableResult
  package func mode(of order: PlaceOrder) throws(Rejection) -> SelfTradePrevention {
    guard let mode = order.selfTradePrevention else { return standard }
    guard allows(mode) else { throw .selfTradePreventionNotAllowed }
    return mode
  }
}
