// MarketValues: the value types of market data.
//
// Prices are in quote units per whole base unit, quantities in base units, and quote quantities in
// quote units (10^-scale each). Times are microseconds since 1970.
// Not here: computing the values (SymbolMarket), formatting them (BinanceAPI).

import Schema

/// One price level of a book.
public struct PriceLevel: Hashable, Sendable {
  public var price: Int64
  /// Visible quantity; in a `DepthDiff`, 0 means that the level is gone.
  public var quantity: Int64
  public init(price: Int64, quantity: Int64) {
    self.price = price
    self.quantity = quantity
  }
}

/// A book at one update id, best price first on both sides.
public struct DepthSnapshot: Hashable, Sendable {
  public var symbol: SymbolID
  public var lastUpdateID: Int64
  public var bids: [PriceLevel]
  public var asks: [PriceLevel]
}

/// The levels that changed in one time window, with their final quantities, best price first on both
/// sides. `firstUpdateID` is one more than the `lastUpdateID` of the symbol's previous diff.
public struct DepthDiff: Hashable, Sendable {
  public var symbol: SymbolID
  public var firstUpdateID: Int64
  public var lastUpdateID: Int64
  public var bids: [PriceLevel]
  public var asks: [PriceLevel]
  /// The end of the time window, in microseconds since 1970.
  public var time: Int64
}

/// The best prices of a book. Price and quantity are 0 on an empty side.
public struct BookTicker: Hashable, Sendable {
  public var symbol: SymbolID
  public var updateID: Int64
  public var bid: PriceLevel
  public var ask: PriceLevel
}

/// A public trade in the trade history.
public struct TradeRecord: Hashable, Sendable {
  public var id: TradeID
  public var price: Int64
  public var quantity: Int64
  public var quoteQuantity: Int64
  public var time: Int64
  public var buyerIsMaker: Bool
}

/// The combined trades of one taker order at one price. Ids are sequential within a symbol and start at 1.
public struct AggregateTrade: Hashable, Sendable {
  public var symbol: SymbolID
  public var id: Int64
  public var price: Int64
  public var quantity: Int64
  public var firstTrade: TradeID
  public var lastTrade: TradeID
  public var time: Int64
  public var buyerIsMaker: Bool
}

/// One side of a trade, as its account sees it.
public struct AccountTrade: Hashable, Sendable {
  public var symbol: SymbolID
  public var id: TradeID
  public var order: OrderID
  public var price: Int64
  public var quantity: Int64
  public var quoteQuantity: Int64
  public var commission: Int64
  public var commissionAsset: AssetID
  public var time: Int64
  public var isBuyer: Bool
  public var isMaker: Bool
  /// The list that the order belongs to, or `.none`.
  public var list: OrderListID = .none
}

/// A match blocked by self-trade prevention, as seen by one of its accounts.
public struct AccountPreventedMatch: Hashable, Sendable {
  public var symbol: SymbolID
  public var id: PreventedMatchID
  public var taker: OrderID
  public var maker: OrderID
  /// The group that both accounts belong to, or `.none` if they are the same account.
  public var group: TradeGroupID
  public var mode: SelfTradePrevention
  public var price: Int64
  /// The quantity that expired on each side; 0 if none did.
  public var takerQuantity: Int64
  public var makerQuantity: Int64
  public var time: Int64
}

/// A reduction of an order's quantity.
public struct AccountAmendment: Hashable, Sendable {
  public var symbol: SymbolID
  public var order: OrderID
  public var execution: ExecutionID
  public var originalClientOrderID: ShortText
  public var newClientOrderID: ShortText
  public var originalQuantity: Int64
  public var newQuantity: Int64
  public var time: Int64
}

/// A deposit (positive amount) or withdrawal (negative), identified by its event's log index and
/// ordinal.
public struct Transfer: Hashable, Sendable {
  public var index: UInt64
  public var ordinal: UInt32
  public var asset: AssetID
  public var amount: Int64
  public var id: String
  public var time: Int64
}

/// Statistics for a period ending now, as in Binance's 24-hour ticker. Without trades, ids are -1
/// and prices are 0.
public struct TickerStatistics: Hashable, Sendable {
  public var symbol: SymbolID
  public var openTime: Int64
  public var closeTime: Int64
  public var open: Int64
  public var high: Int64
  public var low: Int64
  public var last: Int64
  public var lastQuantity: Int64
  /// The last trade price before the period, or 0 if there is none.
  public var previousClose: Int64
  public var volume: Int128
  public var quoteVolume: Int128
  /// The volume-weighted average price (VWAP), or 0 if there were no trades.
  public var weightedAverage: Int64
  public var firstTrade: Int64
  public var lastTrade: Int64
  public var count: Int64
  public var bid: PriceLevel
  public var ask: PriceLevel

  /// The last price minus the open price, or 0 if there were no trades.
  public var change: Int64 { firstTrade < 0 ? 0 : last - open }

  /// The change in thousandths of a percent of the open price, rounded half away from zero.
  public var changePercent: Int128 {
    guard open > 0 else { return 0 }
    let thousandths = Int128(change.magnitude) * 100_000
    let rounded = (thousandths + Int128(open) / 2) / Int128(open)
    return change < 0 ? -rounded : rounded
  }
}

/// The volume-weighted average price over the last `minutes` minutes, or the last trade price if
/// there were no trades in that time.
public struct AveragePrice: Hashable, Sendable {
  public var symbol: SymbolID
  public var minutes: Int
  public var price: Int64
  /// The time of the last trade; 0 if the symbol has never traded.
  public var closeTime: Int64
}

/// An update for market data streams. Updates are ordered like the events that caused them.
public enum MarketUpdate: Hashable, Sendable {
  case trade(SymbolID, TradeRecord)
  case aggregateTrade(AggregateTrade)
  /// Sent after each command that changes a best price or its quantity.
  case bookTicker(BookTicker)
  /// Sent once per symbol for each 100 ms window in which a level changed.
  case depth(DepthDiff)
  /// Log time crossed a 100 ms boundary. Periods may have ended between the entry timestamps `from`
  /// (exclusive) and `to` (inclusive).
  case timePassed(from: Int64, to: Int64)

  /// The affected symbol; `nil` if the update applies to all symbols.
  public var symbol: SymbolID? {
    switch self {
    case .trade(let symbol, _): symbol
    case .aggregateTrade(let trade): trade.symbol
    case .bookTicker(let top): top.symbol
    case .depth(let diff): diff.symbol
    case .timePassed: nil
    }
  }
}
