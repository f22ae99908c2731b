// SymbolRules: a symbol's price bands, conditional order limits, position limit and trailing delta
// bounds.
//
// Each field is documented with its Binance name. 0 disables a bound.
// Not here: checking orders (SymbolFilters+Checks, Exchange+Rules), tick size, lot size and notional filters
// (SymbolFilters).

import Wire

/// A band around a reference price, as multipliers in units of 10^-4. 0 leaves that side unbounded.
public struct PriceBand: Hashable, Sendable {
  public var up: UInt32
  public var down: UInt32

  public init(up: UInt32, down: UInt32) {
    self.up = up
    self.down = down
  }

  /// Creates a band that reaches `width` basis points to either side.
  package init(width: UInt32) {
    self.init(up: UInt32(Self.unit) + width, down: UInt32(max(0, Self.unit - Int64(width))))
  }

  /// A band that allows any price.
  public static let open = PriceBand(up: 0, down: 0)

  /// The multiplier that represents 1.
  public static let unit: Int64 = 10_000

  /// The largest multiplier: 1,000 times the reference price.
  public static let multiplierMax: UInt32 = 10_000_000

  public var isOpen: Bool { self == .open }

  public var isValid: Bool {
    up <= Self.multiplierMax && down <= Self.multiplierMax && (up == 0 || up >= down)
  }

  /// Returns the band's inclusive price range, with both bounds rounded towards the reference
  /// price.
  package func range(around reference: Int64) -> PriceRange {
    let high =
      up == 0 ? nil : Amounts.scaled(reference, times: Int64(up), over: Self.unit)
    let low =
      down == 0
      ? nil : Amounts.scaled(reference, times: Int64(down), over: Self.unit, up: true)
    return PriceRange(low: low ?? 0, high: high ?? .max)
  }
}

extension PriceBand: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(up: c.field(v?.up), down: c.field(v?.down))
  }
}

/// Prices from `low` to `high`, both included.
package struct PriceRange: Equatable {
  package var low: Int64
  package var high: Int64

  /// The range of all prices. It is computed because every order uses it, and a stored constant
  /// would need a lookup each time.
  @inline(__always)
  package static var open: PriceRange { PriceRange(low: 0, high: .max) }

  @inline(__always)
  package func contains(_ price: Int64) -> Bool { price >= low && price <= high }
}

/// The bounds on a trailing stop's delta (TRAILING_DELTA), in basis points. The "above" bounds
/// apply to STOP_LOSS BUY and TAKE_PROFIT SELL orders, and the "below" bounds to the others.
public struct TrailingBounds: Hashable, Sendable {
  public var minAbove: UInt32
  public var maxAbove: UInt32
  public var minBelow: UInt32
  public var maxBelow: UInt32

  public init(minAbove: UInt32, maxAbove: UInt32, minBelow: UInt32, maxBelow: UInt32) {
    self.minAbove = minAbove
    self.maxAbove = maxAbove
    self.minBelow = minBelow
    self.maxBelow = maxBelow
  }

  public static let none = TrailingBounds(minAbove: 0, maxAbove: 0, minBelow: 0, maxBelow: 0)

  /// The largest trailing delta on any symbol.
  package static let deltaMax: UInt32 = 9_999

  public var isValid: Bool {
    (maxAbove == 0 || maxAbove >= minAbove) && (maxBelow == 0 || maxBelow >= minBelow)
  }
}

extension TrailingBounds: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      minAbove: c.field(v?.minAbove), maxAbove: c.field(v?.maxAbove),
      minBelow: c.field(v?.minBelow), maxBelow: c.field(v?.maxBelow))
  }
}

/// The trading rules that supplement the fields of `SymbolFilters`.
public struct SymbolRules: Hashable, Sendable {
  /// PERCENT_PRICE: the band within which an order's price must lie.
  public var percentPrice = PriceBand.open
  /// PERCENT_PRICE_BY_SIDE: separate price bands for BUY and SELL orders.
  public var percentPriceBid = PriceBand.open
  public var percentPriceAsk = PriceBand.open
  /// The PRICE_RANGE execution rule: the prices at which a BUY or SELL taker may trade.
  public var executionBid = PriceBand.open
  public var executionAsk = PriceBand.open
  /// ICEBERG_PARTS: the maximum number of parts of an iceberg order.
  public var icebergParts: UInt32 = 0
  /// MAX_NUM_ALGO_ORDERS, MAX_NUM_ICEBERG_ORDERS and MAX_NUM_ORDER_LISTS: the maximum numbers of
  /// open stop orders, iceberg orders and order lists per account.
  public var maxAlgoOrders: UInt32 = 0
  public var maxIcebergOrders: UInt32 = 0
  public var maxOrderLists: UInt32 = 0
  /// MAX_NUM_ORDER_AMENDS: the maximum number of times that one order can be amended.
  public var maxOrderAmends: UInt32 = 0
  /// MAX_POSITION: the largest position that an account may have, in base units.
  public var maxPosition: Int64 = 0
  /// TRAILING_DELTA: the allowed range of a trailing stop's delta.
  public var trailing = TrailingBounds.none
  /// The distance in basis points that a market order may trade from the mark, and a stop-market order from its
  /// trigger price. A symbol has one exactly from `Behaviour.priceLimits` on. In a command, 0 keeps the symbol's limit
  /// or gives it the standard one. Each enclosing layout stores it separately.
  public var slippageLimit: UInt32 = 0
  /// Below `Behaviour.priceLimits`, the distance in basis points beyond which a fill starts a volatility halt instead.
  /// Each enclosing layout stores it separately.
  public var volatilityBand: UInt32 = 0

  public init() {}

  /// All rules disabled.
  public static let none = SymbolRules()

  package static let standardSlippageLimit: UInt32 = 1_000
  package static let slippageLimits: ClosedRange<UInt32> = 10...5_000

  /// The maximum number of parts of an iceberg order on any symbol. It bounds the trades that one order can cause.
  package static let icebergPartsMax: UInt32 = 100

  /// The ICEBERG_PARTS limit in force.
  package var effectiveIcebergParts: UInt32 {
    icebergParts == 0 ? Self.icebergPartsMax : min(icebergParts, Self.icebergPartsMax)
  }

  public var isValid: Bool {
    [percentPrice, percentPriceBid, percentPriceAsk, executionBid, executionAsk].allSatisfy {
      $0.isValid
    } && trailing.isValid && maxPosition >= 0 && isBandValid
      && (slippageLimit == 0 || Self.slippageLimits.contains(slippageLimit) && volatilityBand == 0)
  }

  /// Whether the volatility band is off, or below 100 % and narrower than the execution range.
  package var isBandValid: Bool {
    guard volatilityBand > 0 else { return true }
    guard volatilityBand < PriceBand.unit else { return false }
    let band = PriceBand(width: volatilityBand)
    return [executionBid, executionAsk].allSatisfy {
      ($0.up == 0 || $0.up > band.up) && $0.down < band.down
    }
  }

  /// Whether a rule other than the slippage limit is enabled.
  package var hasOptionalRules: Bool {
    var others = self
    others.slippageLimit = 0
    return others != .none
  }

  /// Returns the execution range of a taker on `side`.
  @inlinable package func execution(_ side: Side) -> PriceBand {
    side == .buy ? executionBid : executionAsk
  }
}

extension SymbolRules: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var rules = Self()
    rules.percentPrice = try c.field(v?.percentPrice)
    rules.percentPriceBid = try c.field(v?.percentPriceBid)
    rules.percentPriceAsk = try c.field(v?.percentPriceAsk)
    rules.executionBid = try c.field(v?.executionBid)
    rules.executionAsk = try c.field(v?.executionAsk)
    rules.icebergParts = try c.field(v?.icebergParts)
    rules.maxAlgoOrders = try c.field(v?.maxAlgoOrders)
    rules.maxIcebergOrders = try c.field(v?.maxIcebergOrders)
    rules.maxOrderLists = try c.field(v?.maxOrderLists)
    rules.maxOrderAmends = try c.field(v?.maxOrderAmends)
    rules.maxPosition = try c.field(v?.maxPosition)
    rules.trailing = try c.field(v?.trailing)
    return rules
  }
}

/// Per-account limits across all symbols. 0 disables a limit.
public struct ExchangeLimits: Hashable, Sendable {
  /// EXCHANGE_MAX_NUM_ORDERS, _ALGO_ORDERS, _ICEBERG_ORDERS and _ORDER_LISTS.
  public var maxOrders: UInt32
  public var maxAlgoOrders: UInt32
  public var maxIcebergOrders: UInt32
  public var maxOrderLists: UInt32

  public init(
    maxOrders: UInt32 = 0, maxAlgoOrders: UInt32 = 0, maxIcebergOrders: UInt32 = 0,
    maxOrderLists: UInt32 = 0
  ) {
    self.maxOrders = maxOrders
    self.maxAlgoOrders = maxAlgoOrders
    self.maxIcebergOrders = maxIcebergOrders
    self.maxOrderLists = maxOrderLists
  }

  public static let none = ExchangeLimits()
}
