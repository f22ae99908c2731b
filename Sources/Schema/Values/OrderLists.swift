// OrderLists: the public description of order lists, whose orders depend on each other.
//
// The kinds are one-cancels-the-other (OCO), one-triggers-the-other (OTO) and their variants.
// Raw values are stored and replicated: add new ones, but never renumber.
// Not here: interactions between legs (Exchange+ListLegs).

/// How the legs of a list depend on each other.
public enum OrderListKind: UInt8, Sendable, CaseIterable {
  /// One cancels the other: when either leg trades or triggers, the other expires.
  case oco = 1
  /// One triggers the other: the second leg is placed once the first is filled.
  case oto = 2
  /// An OCO pair is placed once the first leg is filled.
  case otoco = 3
  /// An OTO whose second leg sells the proceeds of the first.
  case opo = 4
  /// An OTOCO whose OCO pair sells the proceeds of the first leg.
  case opoco = 5

  /// The number of legs.
  public var legCount: Int { self == .otoco || self == .opoco ? 3 : 2 }
  /// Whether the other legs wait for the first leg to fill.
  public var hasPendingLegs: Bool { self != .oco }
  /// Whether the last two legs are an OCO pair, of which at most one trades.
  public var hasPair: Bool { self != .oto && self != .opo }
  /// Whether the pending legs sell the proceeds of the first leg.
  public var passesProceeds: Bool { self == .opo || self == .opoco }
}

/// The kind of change to an order list (Binance's `listStatusType`).
public enum ListStatusType: UInt8, Sendable, CaseIterable {
  /// The list was rejected.
  case response = 1
  /// The list was placed or changed state.
  case execStarted = 2
  /// The client order id of a leg changed.
  case updated = 3
  /// The list has finished.
  case allDone = 4
}

/// The status of an order list (Binance's `listOrderStatus`).
public enum ListOrderStatus: UInt8, Sendable, CaseIterable {
  case executing = 1
  case allDone = 2
  case reject = 3
}

/// One order (leg) of an order list.
public struct ListLeg: Hashable, Sendable {
  public var order: OrderID
  public var clientOrderID: ShortText
  public init(order: OrderID, clientOrderID: ShortText) {
    self.order = order
    self.clientOrderID = clientOrderID
  }
}

/// A snapshot of an order list.
public struct OrderListView: Hashable, Sendable {
  public var id: OrderListID
  public var account: AccountID
  public var symbol: SymbolID
  public var kind: OrderListKind
  public var statusType: ListStatusType
  public var status: ListOrderStatus
  public var clientListID: ShortText
  /// The timestamps of the list's placement and last change.
  public var createdAt: Int64
  public var updatedAt: Int64
  /// The legs in command order: the working leg first, and an OCO pair's higher-priced leg before
  /// its lower-priced leg.
  public var legs: [ListLeg]

  public init(
    id: OrderListID, account: AccountID, symbol: SymbolID, kind: OrderListKind,
    statusType: ListStatusType, status: ListOrderStatus, clientListID: ShortText,
    createdAt: Int64, updatedAt: Int64, legs: [ListLeg]
  ) {
    self.id = id
    self.account = account
    self.symbol = symbol
    self.kind = kind
    self.statusType = statusType
    self.status = status
    self.clientListID = clientListID
    self.createdAt = createdAt
    self.updatedAt = updatedAt
    self.legs = legs
  }
}
