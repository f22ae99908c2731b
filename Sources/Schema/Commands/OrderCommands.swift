// OrderCommands: commands that place, cancel, replace and amend orders and order lists.
//
// Not here: encoding (CommandCodec+Orders), execution (Engine/Orders, Engine/Lists).

/// Places an order for the signing key's account.
public struct PlaceOrder: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var side: Side
  public var type: OrderType
  /// The time in force. It is ignored, and reported as GTC, for MARKET and LIMIT_MAKER orders.
  public var timeInForce: TimeInForce
  /// The base quantity, or 0 if a MARKET order specifies `quoteOrderQuantity`.
  public var quantity: Int64
  public var quoteOrderQuantity: Int64
  /// The limit price, or 0 for a MARKET order.
  public var price: Int64
  /// The client's id for the order. It is never empty: the API layer generates an id if the client
  /// sends none.
  public var clientOrderID: ShortText
  /// The self-trade prevention mode, or `nil` for the symbol's default.
  public var selfTradePrevention: SelfTradePrevention?
  /// The client's strategy id, or 0 if omitted.
  public var strategyID: Int64
  public var strategyType: Int64
  /// The stop price, trailing delta, iceberg quantity and peg.
  public var conditional: ConditionalTerms

  public init(
    account: AccountID, symbol: SymbolID, side: Side, type: OrderType, timeInForce: TimeInForce,
    quantity: Int64, quoteOrderQuantity: Int64, price: Int64, clientOrderID: ShortText,
    selfTradePrevention: SelfTradePrevention? = nil, strategyID: Int64 = 0,
    strategyType: Int64 = 0, conditional: ConditionalTerms = .none
  ) {
    self.account = account
    self.symbol = symbol
    self.side = side
    self.type = type
    self.timeInForce = timeInForce
    self.quantity = quantity
    self.quoteOrderQuantity = quoteOrderQuantity
    self.price = price
    self.clientOrderID = clientOrderID
    self.selfTradePrevention = selfTradePrevention
    self.strategyID = strategyID
    self.strategyType = strategyType
    self.conditional = conditional
  }
}

/// Cancels an open order by order id or client order id. If both are given, they must match.
public struct CancelOrder: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var orderID: OrderID?
  /// The order's client order id, or empty if omitted.
  public var originalClientOrderID: ShortText
  /// The client id of the cancel request. Never empty.
  public var cancelClientOrderID: ShortText
  public var restriction: CancelRestriction

  public init(
    account: AccountID, symbol: SymbolID, orderID: OrderID?, originalClientOrderID: ShortText,
    cancelClientOrderID: ShortText, restriction: CancelRestriction
  ) {
    self.account = account
    self.symbol = symbol
    self.orderID = orderID
    self.originalClientOrderID = originalClientOrderID
    self.cancelClientOrderID = cancelClientOrderID
    self.restriction = restriction
  }
}

/// Cancels every open order of an account on a symbol, oldest first.
public struct CancelAllOrders: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var cancelClientOrderID: ShortText

  public init(account: AccountID, symbol: SymbolID, cancelClientOrderID: ShortText) {
    self.account = account
    self.symbol = symbol
    self.cancelClientOrderID = cancelClientOrderID
  }
}

/// Starts or resets a countdown that cancels the account's open orders when it expires (a dead
/// man's switch).
public struct SetCountdown: Hashable, Sendable {
  public var account: AccountID
  /// The symbol, or `nil` for all symbols. The all-symbols countdown runs independently of the
  /// per-symbol ones.
  public var symbol: SymbolID?
  /// The length of the countdown in microseconds from the entry timestamp, at most `durationMax`. 0
  /// stops the countdown.
  public var duration: Int64
  /// A random number that identifies the session which owns the countdown, or 0 for the account's own. A session's
  /// countdown covers all symbols and requires `Behaviour.sessionCountdowns`.
  public var session: UInt64 = 0
  /// Whether a session's countdown expires without effect if another such countdown of the account was renewed since
  /// and outlasts it.
  public var yields = false

  /// The longest countdown: 30 days.
  public static let durationMax: Int64 = 30 * 86_400_000_000

  public init(account: AccountID, symbol: SymbolID?, duration: Int64) {
    self.account = account
    self.symbol = symbol
    self.duration = duration
  }
}

/// Invalidates the listen keys issued to the signing API key up to a given time.
public struct EndListening: Hashable, Sendable {
  /// The cutoff in microseconds since 1970. Must be positive.
  public var until: Int64

  public init(until: Int64) { self.until = until }
}

/// How a cancel-replace handles a failure of the cancel or the new order (Binance's `cancelReplaceMode`).
public enum ReplaceMode: UInt8, Sendable, CaseIterable {
  /// The new order is placed only if the cancel succeeds.
  case stopOnFailure = 1
  /// The new order is placed even if the cancel fails.
  case allowFailure = 2
  /// Both the cancel and the new order succeed, or the command is rejected and the old order is
  /// unchanged. Requires `Behaviour.atomicReplace` and `ReplaceOverLimit.doNothing`.
  case allOrNothing = 3
}

/// How a cancel-replace behaves when the new order would exceed the order rate limit (Binance's
/// `orderRateLimitExceededMode`).
public enum ReplaceOverLimit: UInt8, Sendable, CaseIterable {
  case doNothing = 1
  case cancelOnly = 2
}

/// Cancels one order and places another on the same symbol, in one step.
public struct CancelReplace: Hashable, Sendable {
  public var cancel: CancelOrder
  /// The new order. It must have the same account and symbol as the cancel.
  public var order: PlaceOrder
  public var mode: ReplaceMode
  public var overLimit: ReplaceOverLimit

  public init(
    cancel: CancelOrder, order: PlaceOrder, mode: ReplaceMode,
    overLimit: ReplaceOverLimit = .doNothing
  ) {
    self.cancel = cancel
    self.order = order
    self.mode = mode
    self.overLimit = overLimit
  }
}

/// Reduces the quantity of an open order without losing its queue priority.
public struct AmendOrder: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var orderID: OrderID?
  /// The order's client order id, or empty if omitted.
  public var originalClientOrderID: ShortText
  /// The new total quantity, including the executed part. It must be below the current quantity. If
  /// it does not exceed the executed quantity, the order closes.
  public var quantity: Int64
  /// The new client order id, which may equal the current one. Never empty.
  public var clientOrderID: ShortText

  public init(
    account: AccountID, symbol: SymbolID, orderID: OrderID?, originalClientOrderID: ShortText,
    quantity: Int64, clientOrderID: ShortText
  ) {
    self.account = account
    self.symbol = symbol
    self.orderID = orderID
    self.originalClientOrderID = originalClientOrderID
    self.quantity = quantity
    self.clientOrderID = clientOrderID
  }
}

/// Places an order list for one account on one symbol.
public struct PlaceOrderList: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var kind: OrderListKind
  /// The client's id for the list. It is never empty: the API layer generates an id if the client
  /// sends none.
  public var clientListID: ShortText
  /// Exactly `kind.legCount` orders. The working leg, if any, comes first. In an OCO pair, the
  /// higher-priced ("above") leg precedes the lower-priced ("below") leg. Legs that sell the
  /// working leg's proceeds have quantity 0.
  public var legs: [PlaceOrder]

  public init(
    account: AccountID, symbol: SymbolID, kind: OrderListKind, clientListID: ShortText,
    legs: [PlaceOrder]
  ) {
    self.account = account
    self.symbol = symbol
    self.kind = kind
    self.clientListID = clientListID
    self.legs = legs
  }
}

/// Cancels all legs of an open order list, identified by list id, client list id or both.
public struct CancelOrderList: Hashable, Sendable {
  public var account: AccountID
  public var symbol: SymbolID
  public var list: OrderListID?
  /// The list's client id, or empty if omitted.
  public var clientListID: ShortText
  /// The client id of the cancel request. Never empty.
  public var cancelClientOrderID: ShortText

  public init(
    account: AccountID, symbol: SymbolID, list: OrderListID?, clientListID: ShortText,
    cancelClientOrderID: ShortText
  ) {
    self.account = account
    self.symbol = symbol
    self.list = list
    self.clientListID = clientListID
    self.cancelClientOrderID = cancelClientOrderID
  }
}
