// ReadModel: the state that queries read on the publisher thread.
//
// Invariant: memory and stored rows are at the same log index when a query runs, because the
// publisher stores each batch and the changing rows before it serves queries.
// Not here: JSON (the API layer), waiting for a read index (Replica), the queries (the ReadModel
// extensions).

import Schema
import Wire

/// Market data in memory and history in rows, at one log index. Owned by one thread.
public final class ReadModel {
  /// Symbols, assets, accounts and other reference data.
  public private(set) var catalog: Catalog
  /// Depth, tickers and running candles.
  public private(set) var market: MarketState
  /// The stored rows.
  public let rows: any RowReader
  /// The log index that this state reflects.
  public private(set) var appliedIndex: UInt64
  /// The timestamp of the entry at `appliedIndex`, in microseconds since 1970.
  public private(set) var stamp: Int64

  /// Audit records up to this number have been deleted from the store.
  var removed: UInt64 = 0
  var search = SearchIndex()
  var withdrawalQueues = WithdrawalQueues()
  var depositQueues = DepositQueues()
  private(set) var indexes: RowIndexes
  var openLists = OpenItems()
  var bookmarks: [StatementBookmark] = []
  private var operatorRows: OperatorRows

  /// Rebuilds the model from rows stored at `appliedIndex`. `eventDays` is the event retention in
  /// whole days. `accounts` is the engine's register, if it can be shared. Throws if a row cannot
  /// be read.
  public init(
    rows: any RowReader, appliedIndex: UInt64, stamp: Int64, eventDays: Int = 7,
    accounts: AccountRegister? = nil
  ) throws {
    self.rows = rows
    self.appliedIndex = appliedIndex
    self.stamp = stamp
    catalog = try Catalog(rows: rows, accounts: accounts)
    operatorRows = try OperatorRows(rows: rows, catalog: catalog)
    market = try MarketState(rows: rows, catalog: catalog)
    indexes = try RowIndexes(rows: rows, catalog: catalog)
    market.events.daysMax = eventDays
    market.noticeEntries = NoticeEntries(unknownUpTo: appliedIndex)
    try loadFundsQueues()
    try loadOpenLists()
  }

  /// Applies a batch of events, appending rows to `batch` and stream updates to `updates`. Returns
  /// true if the catalog changed. `batch` must begin with the engine's rows, and queries must wait until it is stored.
  public func fold(
    _ events: EventBatch, into batch: inout RowBatch, updates: inout [MarketUpdate]
  ) -> Bool {
    defer {
      index(engineRows: batch)
      collectChangingRows(into: &batch)
      CrashContext.clear()
    }
    return foldHistory(events, into: &batch, updates: &updates)
  }

  /// Like `fold`, but omits the rows that nearly every batch rewrites, such as price levels and running candles. Store
  /// the result of `collectChangingRows` before a query, and with the last batch of a commit.
  /// Call `index(engineRows:)` next.
  ///
  /// `drain` can take the rows so far whenever they are many, so that `batch` need not grow with a command.
  public func foldHistory(
    _ events: EventBatch, into batch: inout RowBatch, updates: inout [MarketUpdate],
    drain: (inout RowBatch) -> Void = { _ in }
  ) -> Bool {
    var changed = false
    var infrequent = events.infrequentPositions[...]
    for entry in events.entries.indices {
      CrashContext.applying(entry: events.entries[entry].index)
      var unread = events.positions(of: entry)
      while let position = infrequent.first, unread.contains(position) {
        infrequent.removeFirst()
        operatorRows.note(events, unread[..<position], behaviour: catalog.behaviour, into: &batch)
        unread = position + 1..<unread.upperBound
        let event = events.events[position]
        if catalog.fold(event) { changed = true }
        search.note(event)
        switch event {
        case .listChanged(let list): note(list, at: events.entries[entry].index)
        case .withdrawalChanged(let withdrawal): withdrawalQueues.note(withdrawal)
        case .funds(.depositChanged(let deposit)): depositQueues.note(deposit)
        case .settingsChanged(let settings):
          listWithdrawals(settings, after: events.events.prefix(position), into: &batch)
        case .users(.recorded): removeOldRecords(into: &batch)
        default: break
        }
      }
      operatorRows.note(events, unread, behaviour: catalog.behaviour, into: &batch)
    }
    market.fold(events, into: &batch, updates: &updates, drain: drain)
    for entry in events.entries {
      if entry.stamp / DepthWindow.length > stamp / DepthWindow.length {
        updates.append(.timePassed(from: stamp, to: entry.stamp))
      }
      appliedIndex = entry.index
      stamp = entry.stamp
    }
    return changed
  }

  /// Updates the in-memory indexes from the rows that the engine has changed in the latest batch.
  public func index(engineRows: RowBatch) { indexes.note(engineRows, at: appliedIndex, catalog) }

  /// Appends the rows that `foldHistory` has omitted since the last call.
  public func collectChangingRows(into batch: inout RowBatch) {
    operatorRows.store(into: &batch)
    market.collectChangingRows(into: &batch)
  }

  /// Expires the oldest day of events to free space. Returns `false` if no day precedes the current
  /// one. Store `batch`, then delete the rows returned by `takeExpiredRows`.
  public func expireOldestEvents(into batch: inout RowBatch) -> Bool {
    market.events.expireOldestDay(into: &batch)
  }

  /// Returns the rows that have expired since the last call. Delete them after storing the latest
  /// batch.
  public func takeExpiredRows() -> [RowRange] { market.events.takeExpired() }
}
