// Terms: Binance's order enums: side, type, time in force, status and self-trade prevention.
//
// The order types are limit, market, post-only (LIMIT_MAKER), stop-loss, stop-limit and
// take-profit. The time in force is good-till-cancelled (GTC), immediate-or-cancel (IOC) or
// fill-or-kill (FOK).
// Raw values are stored and replicated: add new ones, but never renumber.
// Not here: Binance's names for them (Gateway), their effects (Exchange+Orders, Book).

/// Buy or sell.
public enum Side: UInt8, Sendable, CaseIterable {
  case buy = 1
  case sell = 2

  /// The other side.
  @inlinable public var opposite: Side { self == .buy ? .sell : .buy }
}

/// Order types.
public enum OrderType: UInt8, Sendable, CaseIterable {
  case limit = 1
  case market = 2
  /// A post-only order: a limit order that is rejected if it would trade immediately.
  case limitMaker = 3
  case stopLoss = 4
  /// A stop-limit order: it becomes a limit order when the stop price is reached.
  case stopLossLimit = 5
  case takeProfit = 6
  case takeProfitLimit = 7

  /// Whether this is a stop-loss or take-profit type, which Binance calls an algo order.
  @inlinable public var waitsForPrice: Bool {
    switch self {
    case .limit, .market, .limitMaker: false
    case .stopLoss, .stopLossLimit, .takeProfit, .takeProfitLimit: true
    }
  }

  /// Returns whether an order of this type on `side` triggers when the price rises: STOP_LOSS BUY and TAKE_PROFIT SELL.
  @inlinable package func triggersAbove(_ side: Side) -> Bool {
    (self == .stopLoss || self == .stopLossLimit) == (side == .buy)
  }

  /// The type that the order executes as once it is triggered.
  @inlinable public var working: OrderType {
    switch self {
    case .limit, .stopLossLimit, .takeProfitLimit: .limit
    case .market, .stopLoss, .takeProfit: .market
    case .limitMaker: .limitMaker
    }
  }
}

/// How long an order remains active.
public enum TimeInForce: UInt8, Sendable, CaseIterable {
  /// Good till cancelled.
  case gtc = 1
  /// Immediate or cancel: any quantity that cannot trade immediately expires.
  case ioc = 2
  /// Fill or kill: the order fills completely and immediately, or expires without trading.
  case fok = 3
}

/// The status of an order.
public enum OrderStatus: UInt8, Sendable, CaseIterable {
  case new = 1
  case partiallyFilled = 2
  case filled = 3
  case canceled = 4
  case rejected = 5
  case expired = 6
  case expiredInMatch = 7
  case pendingNew = 8

  /// Whether the order can still trade.
  @inlinable public var isOpen: Bool {
    self == .new || self == .partiallyFilled || self == .pendingNew
  }
}

/// Why the exchange ended an order (Binance's `expiryReason`).
public enum ExpiryReason: UInt8, Sendable, CaseIterable {
  case none = 0
  case rejected = 1
  case exchangeCanceled = 2
  case ocoTrigger = 3
  case otoPhaseOneExpired = 4
  case unfilledIOC = 5
  case unfilledFOK = 6
  case insufficientLiquidity = 7
  case executionRulePriceRangeExceeded = 8
  // Binance has none of the following reasons.
  /// The order has made the most matches allowed.
  case matchLimitReached = 9
  /// The owner's funds did not cover the remainder of a triggered stop or a pending leg.
  case insufficientFunds = 10
  /// A pending post-only leg would have traded immediately.
  case wouldTakeLiquidity = 11
  /// An operator cancelled the order, whose status is `canceled`.
  case operatorCanceled = 12
  /// The account's countdown (dead man's switch) cancelled the order, whose status is `canceled`.
  case countdownCanceled = 13

  /// The status of an order that a cancel or an expiry ends for this reason.
  package var status: OrderStatus {
    self == .none || self == .operatorCanceled || self == .countdownCanceled ? .canceled : .expired
  }
}

/// The action taken when two orders of the same account or trade group would match. The taker's
/// mode applies.
public enum SelfTradePrevention: UInt8, Sendable, CaseIterable {
  /// The orders trade normally.
  case none = 0
  /// The remainder of the taker order expires.
  case expireTaker = 1
  /// The resting order expires.
  case expireMaker = 2
  case expireBoth = 3
  /// Both orders are reduced by the quantity that would have traded.
  case decrement = 4
  /// Like `decrement`. If both orders use this mode and belong to different accounts of a trade
  /// group, the funds are also exchanged without a trade.
  case transfer = 5
}

/// The status that an order must have to be cancelled (Binance's `cancelRestrictions`).
public enum CancelRestriction: UInt8, Sendable, CaseIterable {
  case none = 0
  case onlyNew = 1
  case onlyPartiallyFilled = 2
}

/// The trading status of a symbol (Binance's symbol `status`).
public enum SymbolStatus: UInt8, Sendable, CaseIterable {
  case trading = 1
  case halt = 2
  /// The symbol is delisted.
  case `break` = 3
  case cancelOnly = 4
  case endOfDay = 5
  /// A call auction is collecting orders. Binance has no such status, so its clients see another.
  case auction = 6

  /// Whether the market accepts new orders of any kind.
  public var takesOrders: Bool { self == .trading || self == .auction }
}

/// The permissions of an API key. Every valid key can read its account, so reading has no flag.
public struct Permissions: OptionSet, Hashable, Sendable {
  public let rawValue: UInt16
  @inlinable public init(rawValue: UInt16) { self.rawValue = rawValue }
  @inlinable public static var trade: Permissions { Permissions(rawValue: 1) }
  @inlinable public static var withdraw: Permissions { Permissions(rawValue: 2) }
  @inlinable public static var transfer: Permissions { Permissions(rawValue: 4) }
}
