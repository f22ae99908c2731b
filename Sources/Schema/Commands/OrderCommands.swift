// OrderCommands: commands for cancel-replace, amendments, order lists and self-trade prevention
// settings.
//
// Not here: encoding (CommandCodec+Orders), execution (Exchange+Replace, +Amend, +Lists, +Admin).

/// How a cancel-replace handles the failure of one half (Binance's `cancelReplaceMode`).
public enum ReplaceMode: UInt8, Sendable, CaseIterable {
  /// The new order is placed only if the cancel succeeds.
  case stopOnFailure = 1
  /// The new order is placed even if the cancel fails.
  case allowFailure = 2
  /// Both halves succeed, or the command is rejected and the old order is unchanged. Requires
  /// `Behaviour.atomicReplace` and `ReplaceOverLimit.doNothing`.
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
  /// Never empty: the API layer generates an id if the client sends none.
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

/// Assigns an account to a trade group, or removes it with `.none`. Applies to later orders.
public struct SetTradeGroup: Hashable, Sendable {
  public var account: AccountID
  public var group: TradeGroupID
  public init(account: AccountID, group: TradeGroupID) {
    self.account = account
    self.group = group
  }
}

/// Sets the allowed and default self-trade prevention modes for new orders on a symbol.
public struct SetSelfTradeRules: Hashable, Sendable {
  public var symbol: SymbolID
  public var rules: SelfTradeRules
  public init(symbol: SymbolID, rules: SelfTradeRules) {
    self.symbol = symbol
    self.rules = rules
  }
}
