// HistoryPages: pages through an account's orders or trades across all symbols, newest first.
//
// Rows are grouped by symbol and sorted by time within each group. Merging the groups therefore
// needs no additional index.
// Invariant: a page that takes several steps has no rows that are later than its first step.
// Not here: Binance's per-symbol queries (HistoryWindow), formatting (the API layer).

import Schema
import Wire

/// A paging cursor. The next page contains the rows before it.
public struct HistoryPosition: Hashable, Sendable, Comparable {
  /// The row's time, in microseconds since 1970.
  public var time: Int64
  /// The part of the row's key after the account: symbol, id and, for trades, side. Among rows with
  /// equal times, the greatest key comes first.
  public var row: [UInt8]

  public init(time: Int64, row: [UInt8] = []) {
    self.time = time
    self.row = row
  }

  public static func < (one: HistoryPosition, other: HistoryPosition) -> Bool {
    one.time == other.time
      ? one.row.lexicographicallyPrecedes(other.row) : one.time < other.time
  }
}

/// Selects the rows of a history page.
public struct HistoryFilter: Sendable {
  /// The symbol, or `nil` for all symbols.
  public var symbol: SymbolID?
  public var side: Side?
  /// The earliest time to include, in microseconds since 1970.
  public var start = Int64.min
  /// Selects rows before this cursor; `nil` starts at the newest row.
  public var before: HistoryPosition?
  /// The maximum number of entries per page.
  public var limit = 100

  public init() {}
}

/// A page of history. `next` is the cursor for the next page, or `nil` on the last page.
public struct HistoryPage<Value> {
  public var entries: [Value] = []
  public var next: HistoryPosition?
}

extension HistoryPage: Sendable where Value: Sendable {}

/// Reads one page in bounded steps, by merging an account's rows whose keys consist of a prefix, a symbol and an id.
///
/// - Complexity: O(limit) row reads, and one seek for each symbol on which the account has rows. A symbol with rows
///   after the cursor needs O(log rows) seeks.
package struct HistoryPageReader<Value: Sendable>: Sendable {
  private typealias Row = (place: HistoryPosition, value: Value)

  /// The prefetched rows of one symbol, newest last.
  private struct Market {
    let prefix: [UInt8]
    /// The exclusive upper bound for the keys of unread rows.
    var end: [UInt8]
    var rows: [Row] = []
    /// The number of rows to prefetch. It doubles with each read, up to 64.
    var ahead = 1
  }

  /// The maximum number of rows scanned per page, so that a selective filter does not read the whole history.
  private static var scanMax: Int { 5_000 }

  /// The key prefix shared by all symbols.
  private let prefix: [UInt8]
  private let decode: @Sendable (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value
  private let time: @Sendable (Value) -> Int64
  private let isWanted: @Sendable (Value) -> Bool
  private var filter: HistoryFilter
  /// The keys of the symbols that are not yet in `markets`; `nil` if there are none.
  private var unopened: (from: [UInt8], upTo: [UInt8])?
  /// The symbols with unread rows, in the order of their newest.
  private var markets: [Market] = []
  private var page = HistoryPage<Value>()
  private var scanned: (count: Int, last: HistoryPosition?) = (0, nil)
  /// The log's time at the first step.
  private var began: Int64?
  private var budget = 0

  private init(
    prefix: [UInt8], _ filter: HistoryFilter,
    decode: @escaping @Sendable ([UInt8], [UInt8]) throws(WireError) -> Value,
    time: @escaping @Sendable (Value) -> Int64, isWanted: @escaping @Sendable (Value) -> Bool
  ) {
    (self.prefix, self.filter) = (prefix, filter)
    (self.decode, self.time, self.isWanted) = (decode, time, isWanted)
    var selected = ByteWriter(capacity: prefix.count + 4)
    selected.raw(prefix)
    if let symbol = filter.symbol { selected.u32(symbol.value) }
    unopened = (selected.bytes, RowKey.after(selected.bytes))
  }

  /// Returns the page, or `nil` if another step must follow. A short or empty page may still have a next page. After
  /// an error, repeat the call on an earlier copy of the reader.
  package mutating func read(_ model: ReadModel) throws -> HistoryPage<Value>? {
    budget = StepCost.step
    if let began, began < model.stamp {
      // Otherwise the page would have new rows of some symbols, and lack older ones of those opened before.
      let end = HistoryPosition(time: began + 1)
      filter.before = min(filter.before ?? end, end)
    }
    began = began ?? model.stamp
    try openMarkets(model.rows)
    while budget > 0 {
      guard var market = markets.popLast(), let (place, value) = market.rows.popLast(),
        place.time >= filter.start
      else { return page }
      guard scanned.count < Self.scanMax, page.entries.count < filter.limit else {
        page.next = scanned.last
        return page
      }
      if isWanted(value) { page.entries.append(value) }
      (scanned, budget) = ((scanned.count + 1, place), budget - 1)
      if market.rows.isEmpty { market.end = prefix + place.row }
      try insert(market, model.rows)
    }
    return nil
  }

  // MARK: Markets

  /// Finds the first row of further symbols, until all are open or the budget is used.
  private mutating func openMarkets(_ rows: any RowReader) throws {
    var failure: (any Error)?
    while budget > 0, let (from, upTo) = unopened {
      guard let newest = try newest(1, from: from, upTo: upTo, rows).first else {
        unopened = nil
        break
      }
      let own = prefix + newest.place.row.prefix(4)
      unopened = own == from ? nil : (from, own)
      guard newest.place.time >= filter.start else { continue }
      // A read of archived rows fails until they are fetched. Going on lets the reader collect the
      // missing blocks, so that the step does not start again for each one.
      do { try insert(try market(own, newest, rows), rows) } catch { failure = failure ?? error }
    }
    if let failure { throw failure }
  }

  private mutating func market(_ own: [UInt8], _ newest: Row, _ rows: any RowReader) throws
    -> Market
  {
    guard let place = filter.before, place <= newest.place else {
      return Market(prefix: own, end: RowKey.after(own), rows: [newest], ahead: 2)
    }
    let symbol = own.dropFirst(prefix.count)
    if place.row.starts(with: symbol) { return Market(prefix: own, end: prefix + place.row) }
    budget -= StepCost.search
    let window = HistoryWindow(rows: rows, prefix: own, decode: decode, time: time)
    // Among rows with the cursor's time, those of symbols with smaller keys have not been returned
    // yet.
    let isBelow = symbol.lexicographicallyPrecedes(place.row) && place.time < .max
    return Market(
      prefix: own,
      end: window.key(try window.first(atOrAfter: isBelow ? place.time + 1 : place.time)))
  }

  /// Inserts a symbol in order of its newest row, or drops it if it has no rows left.
  private mutating func insert(_ market: Market, _ rows: any RowReader) throws {
    var market = market
    if market.rows.isEmpty {
      market.rows = try newest(market.ahead, from: market.prefix, upTo: market.end, rows).reversed()
      market.ahead = min(2 * market.ahead, 64)
    }
    guard let newest = market.rows.last?.place else { return }
    let index = markets.partitionPoint { $0.rows.last.map { $0.place < newest } ?? false }
    markets.insert(market, at: index)
  }

  /// Returns the last rows of a range, the last first.
  private mutating func newest(_ count: Int, from: [UInt8], upTo: [UInt8], _ rows: any RowReader)
    throws -> [Row]
  {
    budget -= StepCost.seek + count
    return try rows.collect(from: from, upTo: upTo, reverse: true, limit: count) {
      [decode, time, prefix] key, value throws(WireError) -> Row in
      let value = try decode(key, value)
      return (HistoryPosition(time: time(value), row: Array(key.dropFirst(prefix.count))), value)
    }
  }
}

extension HistoryPageReader where Value == OrderView {
  /// Selects the account's orders with `status`, or all closed orders if it is `nil`, most recently placed first.
  package init(ordersOf account: AccountID, _ filter: HistoryFilter, status: OrderStatus?) {
    self.init(
      prefix: MarketRows.key(MarketRows.orderPrefix, account).bytes, filter,
      decode: { _, value throws(WireError) in try ReadModel.orderView(value) },
      time: { $0.createdAt },
      isWanted: { order in
        guard filter.side == nil || order.side == filter.side else { return false }
        return status.map { $0 == order.status } ?? !order.status.isOpen
      })
  }
}

extension HistoryPageReader where Value == AccountTrade {
  /// Selects the account's trades, newest first.
  package init(tradesOf account: AccountID, _ filter: HistoryFilter) {
    self.init(
      prefix: MarketRows.key(MarketRows.accountTradePrefix, account).bytes, filter,
      decode: { key, value throws(WireError) in
        try AccountTrade(symbol: try MarketRows.symbol(key), key: key, value: value)
      },
      time: { $0.time }, isWanted: { filter.side == nil || $0.isBuyer == (filter.side == .buy) })
  }
}

extension ReadModel {
  /// Reads a whole page at once, for a caller that has this thread to itself.
  package func page<Value>(_ reader: HistoryPageReader<Value>) throws -> HistoryPage<Value> {
    var reader = reader
    while true { if let page = try reader.read(self) { return page } }
  }
}
