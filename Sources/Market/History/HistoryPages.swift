// HistoryPages: pages through an account's orders or trades across all symbols, newest first.
//
// Rows are grouped by symbol and sorted by time within each group. Merging the groups therefore
// needs no additional index.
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

/// Merges an account's rows whose keys consist of a prefix, a symbol and an id.
struct HistoryPages<Value> {
  /// The maximum number of rows scanned per page, so that a selective filter cannot block the
  /// thread.
  private static var scanMax: Int { 5_000 }

  let rows: any RowReader
  /// The key prefix shared by all symbols.
  let prefix: [UInt8]
  let decode: (_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Value
  let time: (Value) -> Int64

  /// - Complexity: O(limit) row reads, and O(log rows) seeks for each symbol on which the account
  ///   has rows.
  func page(
    _ filter: HistoryFilter, where isWanted: (Value) -> Bool
  ) throws -> HistoryPage<Value> {
    var page = HistoryPage<Value>()
    var markets: [Market] = []
    var failure: (any Error)?
    // A read of archived rows fails until they are fetched. Trying every symbol lets the reader
    // collect all missing blocks, so that the query does not start again for each one.
    for prefix in try filter.symbol.map({ [key($0)] }) ?? traded() {
      do { try insert(try market(prefix, before: filter.before), into: &markets) } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
    var last: HistoryPosition?
    for look in 0... {
      guard var market = markets.popLast(), let (place, value) = market.rows.popLast(),
        place.time >= filter.start
      else { break }
      guard look < Self.scanMax, page.entries.count < filter.limit else {
        page.next = last
        break
      }
      if isWanted(value) { page.entries.append(value) }
      last = place
      if market.rows.isEmpty { market.end = prefix + place.row }
      try insert(market, into: &markets)
    }
    return page
  }

  // MARK: Markets

  /// The prefetched rows of one symbol, newest last.
  private struct Market {
    let prefix: [UInt8]
    /// The exclusive upper bound for the keys of unread rows.
    var end: [UInt8]
    var rows: [(place: HistoryPosition, value: Value)] = []
    /// The number of rows to prefetch. It doubles with each read, up to 64.
    var ahead = 1
  }

  private func key(_ symbol: SymbolID) -> [UInt8] {
    var writer = ByteWriter(capacity: prefix.count + 4)
    writer.raw(prefix)
    writer.u32(symbol.value)
    return writer.bytes
  }

  /// Returns the key prefix of each symbol in which the account has rows, using one seek per
  /// symbol.
  private func traded() throws -> [[UInt8]] {
    var markets: [[UInt8]] = []
    while let next = try rows.collect(
      from: prefix, upTo: markets.last ?? RowKey.after(prefix), reverse: true, limit: 1,
      { key, _ throws(WireError) in Array(key.prefix(prefix.count + 4)) }
    ).first {
      markets.append(next)
    }
    return markets
  }

  private func market(_ prefix: [UInt8], before place: HistoryPosition?) throws -> Market {
    guard let place else { return Market(prefix: prefix, end: RowKey.after(prefix)) }
    let own = prefix.dropFirst(self.prefix.count)
    if place.row.starts(with: own) { return Market(prefix: prefix, end: self.prefix + place.row) }
    let window = HistoryWindow(rows: rows, prefix: prefix, decode: decode, time: time)
    // Among rows with the cursor's time, those of symbols with smaller keys have not been returned
    // yet.
    let isBelow = own.lexicographicallyPrecedes(place.row) && place.time < .max
    return Market(
      prefix: prefix,
      end: window.key(try window.first(atOrAfter: isBelow ? place.time + 1 : place.time)))
  }

  /// Inserts a symbol in order of its newest row, or drops it if it has no rows left.
  private func insert(_ market: Market, into markets: inout [Market]) throws {
    var market = market
    if market.rows.isEmpty {
      market.rows = try rows.collect(
        from: market.prefix, upTo: market.end, reverse: true, limit: market.ahead
      ) { key, value throws(WireError) in
        let value = try decode(key, value)
        return (HistoryPosition(time: time(value), row: Array(key.dropFirst(prefix.count))), value)
      }.reversed()
      market.ahead = min(2 * market.ahead, 64)
    }
    guard let newest = market.rows.last?.place else { return }
    let index = markets.partitionPoint { $0.rows.last.map { $0.place < newest } ?? false }
    markets.insert(market, at: index)
  }
}

extension ReadModel {
  /// Returns the account's orders with `status`, or all closed orders if it is `nil`, most recently
  /// placed first. A short or empty page may still have a next page.
  public func orders(
    _ account: AccountID, _ filter: HistoryFilter, status: OrderStatus? = nil
  ) throws -> HistoryPage<OrderView> {
    try HistoryPages(
      rows: rows, prefix: MarketRows.key(MarketRows.orderPrefix, account).bytes,
      decode: { _, value throws(WireError) in try Self.orderView(value) },
      time: { $0.createdAt }
    ).page(filter) { order in
      guard filter.side == nil || order.side == filter.side else { return false }
      return status.map { $0 == order.status } ?? !order.status.isOpen
    }
  }

  /// Returns the account's trades, paged like `orders`.
  public func trades(
    _ account: AccountID, _ filter: HistoryFilter
  ) throws -> HistoryPage<AccountTrade> {
    try HistoryPages(
      rows: rows, prefix: MarketRows.key(MarketRows.accountTradePrefix, account).bytes,
      decode: { key, value throws(WireError) in
        try AccountTrade(symbol: try MarketRows.symbol(key), key: key, value: value)
      },
      time: { $0.time }
    ).page(filter) { filter.side == nil || $0.isBuyer == (filter.side == .buy) }
  }
}
