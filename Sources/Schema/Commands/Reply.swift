// Reply: the result of `apply`. It is stored with the request id, so that a retry receives the same
// reply.
//
// Not here: encoding (ReplyCodec), JSON (the API layer).

/// A trade reported in a reply.
public struct Fill: Hashable, Sendable {
  public var price: Int64
  public var quantity: Int64
  public var commission: Int64
  public var commissionAsset: AssetID
  public var trade: TradeID

  @inlinable public init(
    price: Int64, quantity: Int64, commission: Int64, commissionAsset: AssetID, trade: TradeID
  ) {
    self.price = price
    self.quantity = quantity
    self.commission = commission
    self.commissionAsset = commissionAsset
    self.trade = trade
  }
}

/// The account's order counts in the current rate limit windows, including this order.
public struct OrderCounts: Hashable, Sendable {
  public var in10Seconds: UInt32
  public var inDay: UInt32
  @inlinable public init(in10Seconds: UInt32, inDay: UInt32) {
    self.in10Seconds = in10Seconds
    self.inDay = inDay
  }
}

/// A prevented match reported in a reply.
public struct Prevention: Hashable, Sendable {
  public var id: PreventedMatchID
  public var maker: OrderID
  public var price: Int64
  /// The quantity removed from each order, or 0 if it was unaffected.
  public var makerQuantity: Int64
  public var takerQuantity: Int64

  @inlinable public init(
    id: PreventedMatchID, maker: OrderID, price: Int64, makerQuantity: Int64, takerQuantity: Int64
  ) {
    self.id = id
    self.maker = maker
    self.price = price
    self.makerQuantity = makerQuantity
    self.takerQuantity = takerQuantity
  }
}

/// A new order after matching.
public struct Placed: Hashable, Sendable {
  public var order: OrderView
  /// The order's fills, truncated to `Exchange.fillsPerReplyMax`.
  public var fills: [Fill]
  public var counts: OrderCounts
  /// The order's prevented matches, truncated to `Exchange.fillsPerReplyMax`.
  public var preventions: [Prevention] = []
  public init(
    order: OrderView, fills: [Fill], counts: OrderCounts, preventions: [Prevention] = []
  ) {
    self.order = order
    self.fills = fills
    self.counts = counts
    self.preventions = preventions
  }
}

/// A cancelled order.
public struct Cancelled: Hashable, Sendable {
  public var order: OrderView
  /// The client id of the cancel request. The order's own client id is in `order`.
  public var cancelClientOrderID: ShortText
  public init(order: OrderView, cancelClientOrderID: ShortText) {
    self.order = order
    self.cancelClientOrderID = cancelClientOrderID
  }
}

/// The result of a command.
public enum Reply: Hashable, Sendable {
  case rejected(Rejection)
  case placed(Placed)
  case cancelled(Cancelled)
  /// The cancelled orders, oldest first, and the cancelled lists, ordered by their first leg.
  case cancelledAll([Cancelled], lists: [OrderListView] = [])
  case account(AccountID, KeyID)
  case key(KeyID)
  case asset(AssetID)
  case symbol(SymbolID)
  /// The account's free balance after a funds movement. `repeated` is true if a movement with this
  /// id was already booked.
  case funds(free: Int64, repeated: Bool)
  case done
  /// A user and, for a customer, their account.
  case user(UserID, AccountID)
  /// The result of counting a rate-limited attempt, such as a login. The caller may proceed only if
  /// `until` is not in the future.
  case wait(until: Int64)
  /// The command has not run yet. It awaits approval as the `Proposal` with this number.
  case proposed(UInt64)
  /// The status of a withdrawal, including its approvals.
  case withdrawal(WithdrawalResult)
  /// A new payee and the time at which it becomes usable.
  case payee(number: UInt64, usableFrom: Int64)
  indirect case address(DepositAddress)
  /// The number of unused deposit addresses on the network.
  case stock(UInt32)
  /// The number of open orders that a delisting expires, in this log entry and the following ones.
  case delisted(orders: UInt32)
  /// The current state of a deposit. `seenAt` and `updatedAt` are 0 if it was already final.
  indirect case deposit(Deposit)
  case listPlaced(ListPlaced)
  /// An order list that was cancelled, directly or through one of its legs.
  case cancelledList(ListCancelled)
  case amended(Amended)
  case replaced(Replaced)
  /// The reply to each item of a batch, as if it had been a command of its own. A mass cancel has
  /// one reply.
  case batch(cancels: [Reply], orders: [Reply])
}
