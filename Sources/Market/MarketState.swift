// MarketState: market data for all symbols, built from the engine's events.
//
// Invariants: the same events produce the same rows and updates, regardless of batching and
// restarts; nothing depends on a clock or on hash table order.
// Not here: queries (ReadModel), per-symbol data (SymbolMarket).

import Schema
import Wire

/// The in-memory market data of all symbols.
public struct MarketState {
  private(set) var symbols: [SymbolMarket] = []
  private var positions: [SymbolID: Int] = [:]
  private var history = HistoryRows()
  private var fees = FeeDays()
  var events: EventRows
  var noticeEntries = NoticeEntries(unknownUpTo: 0)
  private var behaviour = Behaviour.first
  private var restore = Restore.none
  /// The earliest time at which a candle or depth window of any symbol ends.
  private var deadline = Int64.max
  private var aggregate: PendingAggregate?
  /// The index of the symbol whose levels the current command changed.
  private var touched: Int?

  private struct PendingAggregate {
    var position: Int
    var taker: OrderID
    var value: AggregateTrade
  }

  /// Rebuilds the state of the catalog's symbols from stored rows. Throws if a row cannot be read
  /// or decoded.
  public init(rows: any RowReader, catalog: Catalog) throws {
    events = try EventRows(rows: rows)
    fees = try FeeDays(rows: rows)
    (behaviour, restore) = (catalog.behaviour, catalog.restore)
    for info in catalog.symbols { add(try SymbolMarket(info, rows: rows)) }
    findDeadline()
  }

  /// Creates the state of an exchange without symbols.
  public init() { events = EventRows() }

  func symbol(_ id: SymbolID) -> SymbolMarket? { positions[id].map { symbols[$0] } }

  /// Returns an interval's current UTC candle, or `nil` if it has no trades yet.
  public func runningCandle(_ symbol: SymbolID, _ interval: Interval) -> Candle? {
    positions[symbol].flatMap { symbols[$0].runningCandle(interval) }
  }

  /// Applies a batch of events, appending history rows to `rows` and stream updates to `updates`.
  ///
  /// - Complexity: O(events), and O(log levels) for each changed level.
  public mutating func fold(
    _ events: EventBatch, into rows: inout RowBatch, updates: inout [MarketUpdate],
    drain: (inout RowBatch) -> Void = { _ in }
  ) {
    for position in events.entries.indices {
      let entry = events.entries[position]
      CrashContext.applying(entry: entry.index)
      advance(to: entry.stamp, into: &rows, updates: &updates)
      self.events.begin(entry, behaviour: behaviour, into: &rows)
      for place in events.positions(of: position) {
        fold(place, of: events, entry, into: &rows, updates: &updates)
        self.events.splitIfFull(into: &rows)
        if rows.isLarge { drain(&rows) }
      }
      endAggregate(into: &rows, updates: &updates)
      endLevels(updates: &updates)
      self.events.end(into: &rows)
    }
    CrashContext.applying(
      from: events.entries.first?.index ?? 0, through: events.entries.last?.index ?? 0)
    history.store(into: &rows, drain: drain)
  }

  /// Appends the rows that are rewritten often, if they have changed since the last call.
  public mutating func collectChangingRows(into rows: inout RowBatch) {
    events.store(into: &rows)
    fees.store(into: &rows)
    for position in symbols.indices { symbols[position].store(into: &rows, behaviour: behaviour) }
  }

  private mutating func advance(
    to stamp: Int64, into rows: inout RowBatch, updates: inout [MarketUpdate]
  ) {
    guard stamp >= deadline else { return }
    for position in symbols.indices {
      symbols[position].advance(to: stamp, into: &rows, updates: &updates)
    }
    findDeadline()
  }

  /// Applies the event at `place` in a batch.
  private mutating func fold(
    _ place: Int, of batch: EventBatch, _ entry: EventBatch.Entry, into rows: inout RowBatch,
    updates: inout [MarketUpdate]
  ) {
    var (endsAggregate, endsLevels) = (true, true)
    batch.read(
      place,
      accepted: {
        events.note(accepted: $0)
        history.accepted($0, into: &rows)
      },
      trade: {
        events.note($0)
        endLevels(updates: &updates)
        fold($0, into: &rows, updates: &updates)
        endsAggregate = false
      },
      closed: {
        events.note(closed: $0, $1)
        history.note($0)
        if OrderNotice.cause(closing: $0) != nil { noticeEntries.insert(entry.index) }
      },
      level: {
        endAggregate(into: &rows, updates: &updates)
        fold($0, stamp: entry.stamp, updates: &updates)
        endsLevels = false
      }, balance: { events.note($0) },
      other: { fold($0, entry, UInt32(place - entry.firstEvent), into: &rows) })
    if endsAggregate, aggregate != nil { endAggregate(into: &rows, updates: &updates) }
    if endsLevels { endLevels(updates: &updates) }
  }

  /// Applies an infrequent event, which is number `ordinal` of its entry.
  private mutating func fold(
    _ event: Event, _ entry: EventBatch.Entry, _ ordinal: UInt32, into rows: inout RowBatch
  ) {
    events.note(event)
    if OrderNotice.candidate(event) != nil { noticeEntries.insert(entry.index) }
    switch event {
    case .fundsMoved(let funds):
      history.moved(funds, index: entry.index, ordinal: ordinal, into: &rows)
    case .symbolChanged(let info):
      guard positions[info.id] == nil else { break }
      add(SymbolMarket(info))
      symbols[symbols.count - 1].skipLostNumbers(restore, stamp: entry.stamp)
    case .restored(let new):
      restore = new
      for position in symbols.indices { symbols[position].skipLostNumbers(new, stamp: entry.stamp) }
    case .orderTriggered(let order): history.note(order)
    case .orderRejected: break
    case .matchPrevented(let match): history.prevented(match, into: &rows)
    case .orderAmended(let amendment): history.amended(amendment, into: &rows)
    case .listChanged(let list): history.changed(list, into: &rows)
    case .withdrawalChanged(let withdrawal):
      history.changed(withdrawal, into: &rows)
      fees.note(withdrawal, into: &rows)
    case .settingsChanged(let settings):
      fees.note(settings)
      behaviour = settings.behaviour
    case .funds(.depositChanged(let deposit)): history.changed(deposit, into: &rows)
    case .users(.recorded(let record)): history.recorded(record, into: &rows)
    case .orderAccepted, .orderClosed, .trade, .levelChanged, .balanceChanged, .commissionChanged,
      .discountChanged,
      .feeScheduleChanged, .assetAdded, .accountChanged, .keyChanged, .customerChanged, .funds,
      .users:
      break
    }
  }

  private mutating func fold(
    _ trade: Trade, into rows: inout RowBatch, updates: inout [MarketUpdate]
  ) {
    guard let position = position(trade.symbol) else { return }
    let record = symbols[position].apply(trade, behaviour: behaviour, into: &rows)
    history.traded(trade, into: &rows)
    fees.note(trade, into: &rows)
    if var pending = aggregate, pending.position == position, pending.taker == trade.taker.id,
      pending.value.price == trade.price
    {
      pending.value.quantity = saturating(pending.value.quantity, trade.quantity)
      pending.value.lastTrade = trade.id
      aggregate = pending
    } else {
      endAggregate(into: &rows, updates: &updates)
      aggregate = PendingAggregate(
        position: position, taker: trade.taker.id,
        value: AggregateTrade(
          symbol: trade.symbol, id: symbols[position].nextAggregate, price: trade.price,
          quantity: trade.quantity, firstTrade: trade.id, lastTrade: trade.id, time: trade.stamp,
          buyerIsMaker: trade.buyerIsMaker))
      symbols[position].nextAggregate += 1
    }
    updates.append(.trade(trade.symbol, record))
    deadline = min(deadline, symbols[position].deadline)
  }

  private mutating func fold(
    _ change: LevelChange, stamp: Int64, updates: inout [MarketUpdate]
  ) {
    guard let position = position(change.symbol) else { return }
    if touched != position { endLevels(updates: &updates) }
    touched = position
    symbols[position].apply(change, stamp: stamp)
    deadline = min(deadline, symbols[position].deadline)
  }

  /// Completes the aggregate trade when the taker order or price changes, or the command ends.
  private mutating func endAggregate(into rows: inout RowBatch, updates: inout [MarketUpdate]) {
    guard let done = aggregate else { return }
    aggregate = nil
    rows.put(done.value) { $0.key(MarketRows.aggregatePrefix, done.value.symbol, done.value.id) }
    updates.append(.aggregateTrade(done.value))
  }

  /// Publishes the top of the book after a command's last level change, skipping intermediate
  /// states.
  private mutating func endLevels(updates: inout [MarketUpdate]) {
    guard let position = touched else { return }
    touched = nil
    if let top = symbols[position].newTop() { updates.append(.bookTicker(top)) }
  }

  /// Returns a symbol's index. Ids are normally consecutive, which saves hashing them.
  private func position(_ id: SymbolID) -> Int? {
    let guess = Int(id.value) - 1
    return symbols.indices.contains(guess) && symbols[guess].id == id ? guess : positions[id]
  }

  private mutating func add(_ symbol: SymbolMarket) {
    positions[symbol.id] = symbols.count
    symbols.append(symbol)
  }

  private mutating func findDeadline() {
    deadline = Int64.max
    for symbol in symbols { deadline = min(deadline, symbol.deadline) }
  }
}
