// Event: the changes made by commands. Streams, history and market data are derived from them.
//
// Invariants: an event is identified by its log index and ordinal. An entry produces the same
// events on every replica and on every replay. A rejected command produces none of its own, unless
// an engine fault halts its symbol.
// Not here: batching (EventBatch), aggregation (Market), text formats (the API layer).

/// A trade, with the state of both orders after it.
public struct Trade: Hashable, Sendable {
  public var symbol: SymbolID
  public var id: TradeID
  /// The maker's price.
  public var price: Int64
  public var quantity: Int64
  /// The amount that the buyer pays: price * quantity, rounded down.
  public var quoteQuantity: Int64
  public var maker: OrderView
  public var taker: OrderView
  /// The commissions. Each side pays in the asset it receives (base for the buyer, quote for the
  /// seller) or in the discount asset. A negative `makerFee` is a rebate, in the taker's asset.
  public var makerFee: Int64
  public var takerFee: Int64
  public var makerFeeAsset: AssetID
  public var takerFeeAsset: AssetID
  public var stamp: Int64

  @inlinable public init(
    symbol: SymbolID, id: TradeID, price: Int64, quantity: Int64, quoteQuantity: Int64,
    maker: OrderView, taker: OrderView, makerFee: Int64, takerFee: Int64,
    makerFeeAsset: AssetID, takerFeeAsset: AssetID, stamp: Int64
  ) {
    self.symbol = symbol
    self.id = id
    self.price = price
    self.quantity = quantity
    self.quoteQuantity = quoteQuantity
    self.maker = maker
    self.taker = taker
    self.makerFee = makerFee
    self.takerFee = takerFee
    self.makerFeeAsset = makerFeeAsset
    self.takerFeeAsset = takerFeeAsset
    self.stamp = stamp
  }

  /// Whether the buyer was the maker (Binance's `m`).
  public var buyerIsMaker: Bool { maker.side == .buy }
}

/// The visible quantity of one price level after a change.
public struct LevelChange: Hashable, Sendable {
  public var symbol: SymbolID
  public var side: Side
  public var price: Int64
  /// The visible quantity at this price, or 0 if the level was removed.
  public var quantity: Int64
  /// The symbol's depth update id. It increases by one with each level change.
  public var updateID: Int64

  @inlinable public init(
    symbol: SymbolID, side: Side, price: Int64, quantity: Int64, updateID: Int64
  ) {
    self.symbol = symbol
    self.side = side
    self.price = price
    self.quantity = quantity
    self.updateID = updateID
  }
}

/// A balance after a change.
public struct BalanceChange: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  public var free: Int64
  public var locked: Int64
  @inlinable public init(account: AccountID, asset: AssetID, free: Int64, locked: Int64) {
    self.account = account
    self.asset = asset
    self.free = free
    self.locked = locked
  }
}

/// A deposit, a withdrawal or one side of a transfer. A positive amount credits the account.
public struct FundsMoved: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  public var amount: Int64
  public var id: String
  public var stamp: Int64
  public init(account: AccountID, asset: AssetID, amount: Int64, id: String, stamp: Int64) {
    self.account = account
    self.asset = asset
    self.amount = amount
    self.id = id
    self.stamp = stamp
  }
}

/// A change to the replicated state.
///
/// Large cases are `indirect`. Most events are level and balance changes, and matching an event
/// against a case copies all of it.
public enum Event: Hashable, Sendable {
  /// An order was accepted. It has not traded yet, and its status is NEW, or PENDING_NEW for a
  /// pending list leg.
  indirect case orderAccepted(OrderView)
  indirect case trade(Trade)
  /// An order was cancelled or expired. `cancelClientOrderID` is empty for an expiry.
  indirect case orderClosed(OrderView, cancelClientOrderID: ShortText)
  /// Self-trade prevention blocked a match. The event follows the command's earlier trades.
  indirect case matchPrevented(PreventedMatch)
  /// A conditional order was triggered, a pending list leg was placed, or a trailing order started
  /// tracking the price.
  indirect case orderTriggered(OrderView)
  indirect case orderAmended(Amendment)
  /// A cancel-replace cancelled its old order and rejected the new one, whose id is -1.
  indirect case orderRejected(OrderView, reason: Rejection)
  /// An order list was placed, updated or completed. On placement, the event precedes those of the
  /// legs; otherwise it follows them.
  indirect case listChanged(OrderListView)
  /// A price level changed. This is emitted once per command for each changed level, in update id
  /// order, after the order and trade events. A level that the command removes and creates again is
  /// reported twice.
  case levelChanged(LevelChange)
  /// A balance changed. This is emitted once per command for each changed balance, after the order,
  /// trade and level events.
  case balanceChanged(BalanceChange)
  case fundsMoved(FundsMoved)
  /// A two-phase withdrawal changed.
  indirect case withdrawalChanged(Withdrawal)
  indirect case commissionChanged(AccountCommission)
  case discountChanged(DiscountSettings)
  indirect case feeScheduleChanged(FeeSchedule)
  /// The exchange settings changed. A change of the discount also emits `discountChanged`.
  indirect case settingsChanged(ExchangeSettings)
  case assetAdded(AssetInfo)
  indirect case symbolChanged(SymbolInfo)
  indirect case accountChanged(AccountInfo)
  indirect case keyChanged(KeyInfo)
  case customerChanged(CustomerChange)
  /// The exchange was restored or recovered. This is the first event with a timestamp of the new cluster.
  case restored(Restore)
  /// A change to users or sessions. It is excluded from the stored event sequence, because the
  /// audit log records changes to users.
  indirect case users(UserEvent)
  /// A change to networks, deposits or wallet holdings. It is excluded from the stored event
  /// sequence, in which balance, funds and withdrawal events cover the effects that customers see.
  indirect case funds(FundsEvent)
}

/// A change to networks, deposits or wallet holdings.
public enum FundsEvent: Hashable, Sendable {
  case networkChanged(Network)
  /// A deposit was detected, gained confirmations, was credited or was dropped.
  case depositChanged(Deposit)
  case holdingChanged(Holding)
  /// A deposit address was assigned to an account.
  case addressTaken(DepositAddress)
  case restoreStepsChanged(RestoreSteps)
}

/// A change to users, sessions, policy or the audit log.
public enum UserEvent: Hashable, Sendable {
  case userChanged(User)
  /// A session was opened, or its last-used time was updated.
  case sessionChanged(Session)
  case sessionEnded(KeyID)
  case policyChanged(UserPolicy)
  case noticeChanged(VenueNotice?)
  /// New values are encrypted with this cluster secret from now on.
  case secretChanged(SecretName)
  /// Retention has expired for all audit records up to and including this one.
  case trailCut(AuditLogHead)
  /// An audit record was added. The event follows the command's other changes.
  case recorded(AuditRecord)
}
