// OrderReplies: replies to cancel-replace, amend and order list commands.
//
// Not here: encoding (ReplyCodec+Orders), JSON (Gateway).

/// The result of placing an order list.
public struct ListPlaced: Hashable, Sendable {
  public var list: OrderListView
  /// The legs after the first leg has been matched, in the order of `list.legs`.
  public var orders: [OrderView]
  /// The first leg's fills, truncated to `Exchange.fillsPerReplyMax`.
  public var fills: [Fill]
  public var counts: OrderCounts
  /// The first leg's prevented matches, truncated to `Exchange.fillsPerReplyMax`.
  public var preventions: [Prevention]
  public init(
    list: OrderListView, orders: [OrderView], fills: [Fill], counts: OrderCounts,
    preventions: [Prevention] = []
  ) {
    self.list = list
    self.orders = orders
    self.fills = fills
    self.counts = counts
    self.preventions = preventions
  }
}

/// A cancelled order list and the legs that the cancel closed.
public struct ListCancelled: Hashable, Sendable {
  public var list: OrderListView
  public var orders: [Cancelled]
  public init(list: OrderListView, orders: [Cancelled]) {
    self.list = list
    self.orders = orders
  }
}

/// A reduction of an order's quantity.
public struct Amendment: Hashable, Sendable {
  /// The order after the amendment.
  public var order: OrderView
  /// The client order id and quantity before the amendment.
  public var originalClientOrderID: ShortText
  public var originalQuantity: Int64
  public var execution: ExecutionID
  public var stamp: Int64

  public init(
    order: OrderView, originalClientOrderID: ShortText, originalQuantity: Int64,
    execution: ExecutionID, stamp: Int64
  ) {
    self.order = order
    self.originalClientOrderID = originalClientOrderID
    self.originalQuantity = originalQuantity
    self.execution = execution
    self.stamp = stamp
  }
}

/// An amended order, and its list if it belongs to one.
public struct Amended: Hashable, Sendable {
  public var amendment: Amendment
  public var list: OrderListView?
  public init(amendment: Amendment, list: OrderListView?) {
    self.amendment = amendment
    self.list = list
  }
}

/// The result of the cancel in a cancel-replace.
public enum ReplaceCancel: Hashable, Sendable {
  case cancelled(Cancelled)
  case cancelledList(ListCancelled)
  case failed(Rejection)
}

/// The result of the new order in a cancel-replace.
public enum ReplaceOrder: Hashable, Sendable {
  case placed(Placed)
  case failed(Rejection)
  case notAttempted
}

/// The results of both halves of a cancel-replace.
public struct Replaced: Hashable, Sendable {
  public var cancel: ReplaceCancel
  public var order: ReplaceOrder
  public init(cancel: ReplaceCancel, order: ReplaceOrder) {
    self.cancel = cancel
    self.order = order
  }
}

/// A match blocked by self-trade prevention.
public struct PreventedMatch: Hashable, Sendable {
  public var symbol: SymbolID
  public var id: PreventedMatchID
  /// The maker's price.
  public var price: Int64
  /// The taker's mode, which determined the outcome.
  public var mode: SelfTradePrevention
  /// The trade group of both accounts, or `.none` if both orders belong to one account.
  public var group: TradeGroupID
  /// Both orders after the prevented match.
  public var maker: OrderView
  public var taker: OrderView
  /// The quantity removed from each order, or 0 if it was unaffected.
  public var makerQuantity: Int64
  public var takerQuantity: Int64
  public var stamp: Int64

  public init(
    symbol: SymbolID, id: PreventedMatchID, price: Int64, mode: SelfTradePrevention,
    group: TradeGroupID, maker: OrderView, taker: OrderView, makerQuantity: Int64,
    takerQuantity: Int64, stamp: Int64
  ) {
    self.symbol = symbol
    self.id = id
    self.price = price
    self.mode = mode
    self.group = group
    self.maker = maker
    self.taker = taker
    self.makerQuantity = makerQuantity
    self.takerQuantity = takerQuantity
    self.stamp = stamp
  }
}
