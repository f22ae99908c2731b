// OrderView: a snapshot of an order, as a plain value without references.
//
// Events, replies and history rows carry this type.
// Invariant: 0 <= executed + prevented <= quantity.
// Not here: queue position (Book), text formats (Gateway).

/// A snapshot of an order. Amounts are integers in units of the asset (10^-scale); times are
/// microseconds since 1970.
public struct OrderView: Hashable, Sendable {
  public var symbol: SymbolID
  public var id: OrderID
  public var account: AccountID
  public var clientOrderID: ShortText
  public var side: Side
  public var type: OrderType
  public var timeInForce: TimeInForce
  public var selfTradePrevention: SelfTradePrevention
  public var status: OrderStatus
  public var expiryReason: ExpiryReason
  /// The limit price in quote units per whole base asset, or 0 for MARKET. For a pegged order, this
  /// is the pegged price, or 0 until it is assigned.
  public var price: Int64
  /// The order quantity in base units. For an order by quote quantity, this is the base quantity
  /// that the quote quantity could trade against the book; before `Behaviour.plannedQuantity`, it
  /// starts at 0 and grows with each fill.
  public var quantity: Int64
  /// The requested quantity in quote units, or 0 for an order by base quantity.
  public var quoteOrderQuantity: Int64
  /// Executed base quantity.
  public var executed: Int64
  /// Executed quote quantity (Binance's `cummulativeQuoteQty`). It stops at `Int64.max`, which a SELL order can
  /// reach by trading far above its limit in auctions.
  public var executedQuote: Int64
  /// The timestamp of the entry that created the order.
  public var createdAt: Int64
  /// The timestamp of the entry that last changed the order.
  public var updatedAt: Int64
  /// The time at which the order started working, or -1.
  public var workingAt: Int64
  /// Maker and taker commission rates in 10^-8, frozen when the order was accepted. A negative maker
  /// rate is a rebate.
  public var makerRate: Int64
  public var takerRate: Int64
  public var strategyID: Int64
  public var strategyType: Int64
  /// Fields that most orders do not use.
  public var extras: OrderExtras

  @inlinable public init(
    symbol: SymbolID, id: OrderID, account: AccountID, clientOrderID: ShortText, side: Side,
    type: OrderType, timeInForce: TimeInForce, selfTradePrevention: SelfTradePrevention = .none,
    status: OrderStatus = .new, expiryReason: ExpiryReason = .none, price: Int64, quantity: Int64,
    quoteOrderQuantity: Int64 = 0, executed: Int64 = 0, executedQuote: Int64 = 0, createdAt: Int64,
    updatedAt: Int64, workingAt: Int64, makerRate: Int64 = 0, takerRate: Int64 = 0,
    strategyID: Int64 = 0, strategyType: Int64 = 0, extras: OrderExtras = .none
  ) {
    self.symbol = symbol
    self.id = id
    self.account = account
    self.clientOrderID = clientOrderID
    self.side = side
    self.type = type
    self.timeInForce = timeInForce
    self.selfTradePrevention = selfTradePrevention
    self.status = status
    self.expiryReason = expiryReason
    self.price = price
    self.quantity = quantity
    self.quoteOrderQuantity = quoteOrderQuantity
    self.executed = executed
    self.executedQuote = executedQuote
    self.createdAt = createdAt
    self.updatedAt = updatedAt
    self.workingAt = workingAt
    self.makerRate = makerRate
    self.takerRate = takerRate
    self.strategyID = strategyID
    self.strategyType = strategyType
    self.extras = extras
  }

  /// Whether all rarely used fields have their default values.
  @inlinable @inline(__always)
  public var isPlain: Bool {
    strategyID | strategyType | quoteOrderQuantity | (workingAt &- createdAt) == 0
      && extras.discount == .none && extras.isPlain
  }

  /// An empty value to be overwritten with an order.
  @inlinable @inline(__always)
  package static var blank: OrderView {
    OrderView(
      symbol: SymbolID(0), id: OrderID(0), account: AccountID(0), clientOrderID: .empty,
      side: .buy, type: .limit, timeInForce: .gtc, price: 0, quantity: 0, createdAt: 0,
      updatedAt: 0, workingAt: 0)
  }
}
