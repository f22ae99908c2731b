// OrderDetail: the fields of an open order that matching does not read, with rare fields stored
// separately.
//
// Compared with storing full views, this saves 175 MiB per million open orders, and each order
// spans just over two cache lines instead of five.
// Invariant: splitting a view into record, detail and rare fields and reassembling it yields the
// same view.
// Not here: storage (OrderSlab).

import Schema

/// The fields that few orders use.
struct RareOrderFields: Equatable {
  var extras = OrderExtras.none
  var strategyID: Int64 = 0
  var strategyType: Int64 = 0
  var quoteOrderQuantity: Int64 = 0
  /// The time from the order's creation until it started working.
  var workingAfter: Int64 = 0

  /// Extracts the rare fields of an order.
  @inline(__always)
  init(of view: OrderView) {
    extras = view.extras
    strategyID = view.strategyID
    strategyType = view.strategyType
    quoteOrderQuantity = view.quoteOrderQuantity
    workingAfter = view.workingAt &- view.createdAt
  }

  /// Copies the rare fields into `view`.
  @inline(never)
  func complete(_ view: inout OrderView) {
    view.extras = extras
    view.strategyID = strategyID
    view.strategyType = strategyType
    view.quoteOrderQuantity = quoteOrderQuantity
    view.workingAt = view.createdAt &+ workingAfter
  }
}

/// The common fields of an open order that are not in its `OrderRecord`.
struct OrderDetail {
  /// The two halves of the row hash.
  private var hashHigh: UInt64 = 0
  private var hashLow: UInt64 = 0
  var clientOrderID: ShortText
  private var type: OrderType
  private var timeInForce: TimeInForce
  private var selfTradePrevention: SelfTradePrevention
  private var status: OrderStatus
  private var expiryReason: ExpiryReason
  private var makerRate: Int32
  private var takerRate: UInt32
  /// The index of the order's rare fields, or -1.
  var rareFields: Int32 = -1
  private var price: Int64
  private var quantity: Int64
  private var executed: Int64
  private var executedQuote: Int64
  private var createdAt: Int64
  private var updatedAt: Int64
  var priority: UInt64
  /// The fingerprint of the client order id (see ClientIDs).
  var fingerprint: UInt64
  var fractions = RoundingFractions()

  /// The rate of the order's maker rebate. It is zero or negative if the order has none.
  @inline(__always)
  var rebateRate: Int64 { -Int64(makerRate) }

  /// The hash of the stored row.
  var hash: UInt128 {
    @inline(__always) get { UInt128(hashHigh) << 64 | UInt128(hashLow) }
    @inline(__always) set {
      hashHigh = UInt64(truncatingIfNeeded: newValue >> 64)
      hashLow = UInt64(truncatingIfNeeded: newValue)
    }
  }

  @inline(__always)
  init(_ view: OrderView, priority: UInt64, fingerprint: UInt64, hash: UInt128) {
    clientOrderID = view.clientOrderID
    type = view.type
    timeInForce = view.timeInForce
    selfTradePrevention = view.selfTradePrevention
    status = view.status
    expiryReason = view.expiryReason
    price = view.price
    quantity = view.quantity
    executed = view.executed
    executedQuote = view.executedQuote
    createdAt = view.createdAt
    updatedAt = view.updatedAt
    // Rates and rebates are at most `Amounts.rateMax`.
    makerRate = Int32(view.makerRate)
    takerRate = UInt32(view.takerRate)
    self.priority = priority
    self.fingerprint = fingerprint
    self.hash = hash
  }

  /// Updates the common fields from a view of the same order.
  @inline(__always)
  mutating func take(_ view: OrderView) {
    let (rareFields, fractions) = (rareFields, fractions)
    self = OrderDetail(view, priority: priority, fingerprint: fingerprint, hash: hash)
    (self.rareFields, self.fractions) = (rareFields, fractions)
  }

  /// Applies a fill to an order without rare fields.
  @inline(__always)
  mutating func fill(_ quantity: Int64, _ quote: Int64, isDone: Bool, _ stamp: Int64) {
    executed += quantity
    executedQuote = Amounts.saturatingSum(executedQuote, quote)
    status = isDone ? .filled : .partiallyFilled
    updatedAt = stamp
  }

  /// Returns the order's view, without its rare fields.
  @inline(__always)
  func view(_ record: OrderRecord, _ accountIDs: SerialIDs) -> OrderView {
    OrderView(
      symbol: SymbolTable.id(record.symbol), id: record.id,
      account: AccountID(record.account, accountIDs), clientOrderID: clientOrderID,
      side: record.side, type: type, timeInForce: timeInForce,
      selfTradePrevention: selfTradePrevention, status: status, expiryReason: expiryReason,
      price: price, quantity: quantity, executed: executed, executedQuote: executedQuote,
      createdAt: createdAt, updatedAt: updatedAt, workingAt: createdAt,
      makerRate: Int64(makerRate), takerRate: Int64(takerRate))
  }
}
