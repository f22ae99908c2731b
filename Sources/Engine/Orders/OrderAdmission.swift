// OrderAdmission: the result of validating an order, which matching then relies on.
//
// Not here: the checks (Exchange+Orders, Exchange+Plan).

import Schema

/// The result of validating an order, computed before any state changes.
struct OrderAdmission {
  var account: AccountIndex
  var symbol: SymbolIndex
  /// The order's slot if it is already open, or -1.
  var slot: Int32 = -1
  var fingerprint: UInt64 = 0
  /// Base quantity that may trade.
  var quantity: Int64
  /// The further quantity of a triggered stop that its owner cannot pay for.
  var unfunded: Int64 = 0
  /// The limit or pegged price, or 0 for MARKET.
  var price: Int64
  /// The prices at which the order may trade.
  var range = PriceRange.open
  /// The price that `range` surrounds if it is the volatility band, and otherwise 0.
  var bandReference: Int64 = 0
  /// Whether the remainder rests in the book after matching.
  var rests: Bool
  /// Whether the order passed the filters when it was accepted, so that their bounds no longer apply.
  var isAccepted = false
  /// Cached results of validation, each -1 if not computed: the hold for the entire order (or the
  /// cost of a MARKET BUY by quantity), and the slot of the order's price level.
  var needed: Int64 = -1
  var level: Int32 = -1
  /// Whether the funds were checked fill by fill, although the order has a limit price.
  var isCosted = false
  /// The self-trade prevention mode.
  var mode = SelfTradePrevention.none
  /// Whether this is an unfillable FOK order, which expires without trading.
  var killed = false
  /// The expiry reason for an unfilled remainder.
  var expiry: ExpiryReason
  /// Whether the book cannot satisfy a MARKET order by quote quantity. The order then expires even
  /// though all of `quantity` trades.
  var exhaustedBook = false
  /// The order's initial phase.
  var phase = OrderPhase.working
  /// A conditional order's initial `ConditionalState.holdPrice` and `ConditionalState.extreme`.
  var holdPrice: Int64 = 0
  var extreme: Int64 = 0
}

extension OrderAdmission {
  @inline(__always)
  init(_ order: PlaceOrder, _ account: AccountIndex, _ symbol: SymbolIndex, needed: Int64) {
    let isMarket = order.type.working == .market
    let expiry: ExpiryReason =
      isMarket
      ? .insufficientLiquidity
      : order.mayRest ? .none : order.timeInForce == .fok ? .unfilledFOK : .unfilledIOC
    self.init(
      account: account, symbol: symbol, quantity: order.quantity, price: isMarket ? 0 : order.price,
      rests: order.mayRest || order.type.waitsForPrice, needed: needed, expiry: expiry)
  }
}
