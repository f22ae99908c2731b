// ConditionalTerms: optional order parameters (stop price, trailing delta, iceberg, peg) and
// related state.
//
// These parameters define stop orders, trailing stops, iceberg orders and pegged orders. They are
// kept separate from the common fields, so that plain orders need not store or encode them. Raw
// values are stored and replicated: add new ones, but never renumber.
// Not here: their effects (SymbolTriggers, Exchange+Icebergs, Exchange+ConditionalAdmission),
// Binance's names for them (Gateway).

import Wire

/// The reference price of a pegged order (Binance's `pegPriceType`).
public enum PegPrice: UInt8, Sendable, CaseIterable {
  case none = 0
  /// The best price of the order's own side.
  case primary = 1
  /// The best price of the other side.
  case market = 2
}

/// The optional parameters of a conditional order. All are zero for an unconditional order.
public struct ConditionalTerms: Hashable, Sendable {
  /// The trigger price in quote units per whole base asset, or 0.
  public var stopPrice: Int64
  /// The price reversal that triggers a trailing stop order, in basis points, or 0 for other
  /// orders.
  public var trailingDelta: UInt32
  /// The visible quantity in base units, or 0 to show the whole order.
  public var icebergQuantity: Int64
  /// The reference price from which a pegged order takes its limit price when it enters the book.
  public var peg: PegPrice
  /// The offset from the `peg` price in price levels (`pegOffsetType` PRICE_LEVEL), or `nil`.
  public var pegLevels: UInt8?

  @inlinable public init(
    stopPrice: Int64 = 0, trailingDelta: UInt32 = 0, icebergQuantity: Int64 = 0,
    peg: PegPrice = .none, pegLevels: UInt8? = nil
  ) {
    self.stopPrice = stopPrice
    self.trailingDelta = trailingDelta
    self.icebergQuantity = icebergQuantity
    self.peg = peg
    self.pegLevels = pegLevels
  }

  /// The terms of an unconditional order.
  @inlinable public static var none: ConditionalTerms { ConditionalTerms() }

  /// Whether no conditional parameter is set.
  @inlinable @inline(__always)
  public var isPlain: Bool {
    stopPrice | icebergQuantity | Int64(trailingDelta) == 0 && peg == .none && pegLevels == nil
  }
}

/// Order fields that most orders do not use. `.none` for a plain order.
public struct OrderExtras: Hashable, Sendable {
  public var terms: ConditionalTerms
  /// The limit price that the client sent for a pegged order, or 0. The order's `price` is the
  /// pegged price.
  public var sentPrice: Int64
  /// The time at which a trailing order started tracking the price, or -1.
  public var trailingSince: Int64
  /// The base quantity removed by self-trade prevention.
  public var prevented: Int64
  /// The order's most recent prevented match, or 0.
  public var preventedMatch: PreventedMatchID
  /// The list that the order belongs to, or `.none`.
  public var list: OrderListID
  /// The number of amendments.
  public var amendments: UInt16
  /// The rates that apply when commission is paid in the discount asset.
  public var discount: DiscountTerms

  @inlinable public init(
    terms: ConditionalTerms = .none, sentPrice: Int64 = 0, trailingSince: Int64 = -1,
    prevented: Int64 = 0, preventedMatch: PreventedMatchID = PreventedMatchID(0),
    list: OrderListID = .none, amendments: UInt16 = 0, discount: DiscountTerms = .none
  ) {
    self.terms = terms
    self.sentPrice = sentPrice
    self.trailingSince = trailingSince
    self.prevented = prevented
    self.preventedMatch = preventedMatch
    self.list = list
    self.amendments = amendments
    self.discount = discount
  }

  /// The extras of a plain order.
  @inlinable public static var none: OrderExtras { OrderExtras() }

  /// Whether every field except `discount` has its default value.
  @inlinable @inline(__always)
  public var isPlain: Bool {
    sentPrice | ~trailingSince | prevented | preventedMatch.value | Int64(amendments) == 0
      && list == .none && terms.isPlain
  }
}

/// The self-trade prevention modes of a symbol.
public struct SelfTradeRules: Hashable, Sendable {
  /// A bit mask of the allowed modes, indexed by raw value.
  public var allowed: UInt8
  /// The default mode. It must be an allowed mode.
  public var standard: SelfTradePrevention

  public init(allowed: UInt8, standard: SelfTradePrevention) {
    self.allowed = allowed
    self.standard = standard
  }

  public init(allowing modes: [SelfTradePrevention], standard: SelfTradePrevention) {
    self.init(allowed: modes.reduce(0) { $0 | 1 << $1.rawValue }, standard: standard)
  }

  /// Allows every mode, with NONE as the default.
  public static let all = SelfTradeRules(
    allowing: SelfTradePrevention.allCases, standard: .none)

  @inlinable public func allows(_ mode: SelfTradePrevention) -> Bool {
    allowed & (1 << mode.rawValue) != 0
  }

  /// Whether the default mode is allowed and all allowed modes are known.
  public var isValid: Bool {
    allows(standard) && allowed >> UInt8(SelfTradePrevention.allCases.count) == 0
  }
}

extension SelfTradeRules: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(allowed: c.field(v?.allowed), standard: c.tag(v?.standard, "self-trade prevention"))
  }
}
