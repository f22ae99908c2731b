// MarketStream: one session's subscription to the trades, best prices or depth of one symbol.
//
// The publisher emits snapshots and updates in one order, so a book stream drops updates until its
// snapshot arrives and misses nothing.
// Invariant: each depth update starts at the update id after the previous message's.
// Not here: requests and their limits (Subscriptions).

import Market
import Schema

/// Renders one stream.
final class MarketStream {
  enum Kind {
    case trades, bestPrices, depth
  }

  /// The MDReqID of the request that started the stream.
  let request: String
  let kind: Kind
  let symbol: Instrument
  /// The number of levels per side in the snapshot.
  let levels: Int
  /// The update id that the client's book reflects; `nil` until the snapshot has been sent.
  private var updateID: Int64?
  /// The prices that the client knows, bids negated. They tell new levels from changed ones.
  private var known: Set<Int64> = []
  /// The best prices that the client knows.
  private var best = (
    bid: PriceLevel(price: 0, quantity: 0), ask: PriceLevel(price: 0, quantity: 0)
  )

  init(request: String, kind: Kind, symbol: Instrument, levels: Int) {
    self.request = request
    self.kind = kind
    self.symbol = symbol
    self.levels = levels
  }

  /// Writes the MarketDataSnapshot, after which updates are sent.
  func start(_ snapshot: DepthSnapshot, _ writer: inout FIXWriter) {
    updateID = snapshot.lastUpdateID
    best = (snapshot.bids.first ?? best.bid, snapshot.asks.first ?? best.ask)
    known = Set(snapshot.bids.map { -$0.price } + snapshot.asks.map(\.price))
    writer.message("W") { writer in
      writer.text(.mdReqID, request)
      writer.text(.symbol, symbol.name)
      writer.int(.lastBookUpdateID, snapshot.lastUpdateID)
      writer.int(.noMDEntries, Int64(snapshot.bids.count + snapshot.asks.count))
      for (side, levels) in [(Side.buy, snapshot.bids), (.sell, snapshot.asks)] {
        for level in levels {
          writer.code(.mdEntryType, side == .buy ? "0" : "1")
          writer.decimal(.mdEntryPx, level.price, scale: symbol.quote)
          writer.decimal(.mdEntrySize, level.quantity, scale: symbol.base)
        }
      }
    }
  }

  /// Writes a MarketDataIncrementalRefresh if the update belongs to this stream.
  func write(_ update: MarketUpdate, _ writer: inout FIXWriter) {
    switch (kind, update) {
    case (.trades, .trade(_, let trade)): write(trade, &writer)
    case (.bestPrices, .bookTicker(let top)):
      guard let updateID, top.updateID > updateID else { return }
      let changes = [change(.buy, best.bid, top.bid), change(.sell, best.ask, top.ask)]
      best = (top.bid, top.ask)
      write(changes.compactMap { $0 }, from: nil, to: top.updateID, &writer)
    case (.depth, .depth(let diff)):
      // The first diff may overlap the snapshot. Quantities are absolute, so that is harmless.
      guard let updateID, diff.lastUpdateID > updateID else { return }
      let changes = diff.bids.map { change(.buy, $0) } + diff.asks.map { change(.sell, $0) }
      write(changes, from: max(updateID + 1, diff.firstUpdateID), to: diff.lastUpdateID, &writer)
    default: return
    }
  }

  private func write(_ trade: TradeRecord, _ writer: inout FIXWriter) {
    writer.message("X") {
      $0.text(.mdReqID, request)
      $0.code(.noMDEntries, "1")
      $0.code(.mdUpdateAction, "0")
      $0.decimal(.mdEntryPx, trade.price, scale: symbol.quote)
      $0.decimal(.mdEntrySize, trade.quantity, scale: symbol.base)
      $0.code(.mdEntryType, "2")
      $0.text(.symbol, symbol.name)
      $0.time(.transactTime, trade.time)
      $0.int(.tradeID, trade.id.value)
      $0.code(.aggressorSide, trade.buyerIsMaker ? "2" : "1")
    }
  }

  // MARK: Books

  private struct Change {
    let side: Side
    /// A quantity of 0 deletes the level.
    let level: PriceLevel
    let isNew: Bool
  }

  private func change(_ side: Side, _ old: PriceLevel, _ new: PriceLevel) -> Change? {
    guard new != old else { return nil }
    let level = new.quantity == 0 ? PriceLevel(price: old.price, quantity: 0) : new
    return Change(side: side, level: level, isNew: old.quantity == 0)
  }

  private func change(_ side: Side, _ level: PriceLevel) -> Change {
    let key = side == .buy ? -level.price : level.price
    if level.quantity == 0 { known.remove(key) }
    return Change(side: side, level: level, isNew: level.quantity > 0 && known.insert(key).inserted)
  }

  private func write(
    _ changes: [Change], from first: Int64?, to last: Int64, _ writer: inout FIXWriter
  ) {
    guard !changes.isEmpty else { return }
    updateID = last
    writer.message("X") { writer in
      writer.text(.mdReqID, request)
      writer.int(.noMDEntries, Int64(changes.count))
      for (position, change) in changes.enumerated() {
        let level = change.level
        writer.code(.mdUpdateAction, level.quantity == 0 ? "2" : change.isNew ? "0" : "1")
        writer.decimal(.mdEntryPx, level.price, scale: symbol.quote)
        if level.quantity > 0 { writer.decimal(.mdEntrySize, level.quantity, scale: symbol.base) }
        writer.code(.mdEntryType, change.side == .buy ? "0" : "1")
        // Later entries inherit these fields.
        guard position == 0 else { continue }
        writer.text(.symbol, symbol.name)
        if let first { writer.int(.firstBookUpdateID, first) }
        writer.int(.lastBookUpdateID, last)
      }
    }
  }
}
