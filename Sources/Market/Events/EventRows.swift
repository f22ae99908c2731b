// EventRows: stores the event log, with one or more rows per log entry that has events. A daily per-account
// index has one bitmap row per 64 entries.
//
// Invariants: the event log has no gaps from the start of its first day to the last applied entry;
// after a gap (an older version ran in between), it restarts; events expire by whole UTC days of
// entry timestamps, so removal takes two range deletes a day and no scan.
// Not here: event encoding (EventCodec), queries (ReadModel+Events), deleting expired rows (the
// store's owner).

import Schema
import Wire

/// A range of rows to delete: `from <= key < upTo`.
public struct RowRange: Equatable, Sendable {
  public var from: [UInt8]
  public var upTo: [UInt8]
}

extension RowRequest {
  /// Returns whether the request includes events that are no longer among `rows`.
  public func includesExpiredEvents(of rows: any RowReader) throws -> Bool {
    guard from.first == MarketRows.eventPrefix else { return false }
    guard let first = try EventRows.extent(in: rows)?.days.first?.first else { return true }
    return from.lexicographicallyPrecedes(MarketRows.eventKey(first))
  }
}

/// An account that has events in the current block of entries.
private struct ChangedAccount {
  var account: AccountID
  /// A bitmap of the block's entries that affect the account.
  var entries: UInt64 = 0
  /// The timestamp of the latest such entry.
  var stamp: Int64 = 0
  /// The number of its events since its rows were last written.
  var newEvents = 0
}

/// Collects the events of each entry as rows.
struct EventRows {
  struct Day: Equatable {
    /// The day, counted from the start of 1970.
    var number: UInt32
    /// The log index of the day's first entry.
    var first: UInt64
  }

  static let dayLength: Int64 = 86_400_000_000
  /// The number of entries that an index row covers.
  static let blockLength: UInt64 = 64

  /// Days with entries, oldest first.
  private(set) var days: [Day] = []
  /// The log index after the last applied entry.
  private(set) var next: UInt64 = 0
  /// The retention in whole days, not counting the current day. 0 disables the event log.
  var daysMax = 7
  /// The first retained day, set if older rows have expired since the last `takeExpired`.
  private var expired: Day?

  /// Whether `days` or `next` has changed since it was written.
  private var isExtentNew = false
  private var entry: (index: UInt64, stamp: Int64, firstExecution: Int64) = (0, 0, 0)
  /// Whether the entry may be split. Nodes compare their rows, so this depends on the behaviour version.
  private var maySplit = false
  /// The events of the current row, their ordinals and their accounts.
  private var bytes = PackedBytes()
  private var ordinals: (first: UInt32, next: UInt32) = (0, 0)
  private var mentions: [EventPart.Mention] = []
  private var changedAccounts: [ChangedAccount] = []
  /// The ids of `changedAccounts`.
  private var changedAccountIndexes = DistinctNumbers()
  /// The indexes of the `changedAccounts` with unwritten changes.
  private var new: [Int] = []
  private(set) var writers = WriterTable()

  init() {}

  /// Resumes from the stored rows.
  init(rows: any RowReader) throws {
    guard let extent = try Self.extent(in: rows) else { return }
    (next, days) = extent
    guard let first = days.last?.first else { return }
    let start = max(first, next / Self.blockLength * Self.blockLength)
    do {
      let known = try rows.collect(
        from: MarketRows.eventKey(start), upTo: MarketRows.eventKey(next), reverse: false,
        limit: .max, EventPart.init)
      for part in known {
        let entry = try part.decode()
        for event in entry.events {
          event.event.forEachAccount { touch($0, entry.index, entry.stamp) }
        }
      }
    } catch is WireError {
      // A newer version wrote these events, so restart the event log.
      next = 0
    }
    for at in new { changedAccounts[at].newEvents = 0 }
    new.removeAll()
  }

  /// Reads the stored values of `next` and `days`.
  fileprivate static func extent(in rows: any RowReader) throws -> (next: UInt64, days: [Day])? {
    guard let value = try rows.row(MarketRows.eventMarkKey) else { return nil }
    var reader = try MarketRows.open(value)
    var extent: (next: UInt64, days: [Day]) = (try reader.u64(), [])
    while reader.left > 0 {
      extent.days.append(Day(number: try reader.u32(), first: try reader.u64()))
    }
    return extent
  }

  // MARK: Applying events

  mutating func begin(_ entry: EventBatch.Entry, behaviour: UInt32, into rows: inout RowBatch) {
    self.entry = (entry.index, entry.stamp, entry.firstExecution)
    (maySplit, ordinals) = (behaviour >= Behaviour.boundedWork, (0, 0))
    let today = UInt32(clamping: entry.stamp / Self.dayLength)
    if entry.index % Self.blockLength == 0 || entry.index != next || days.last?.number != today {
      storeChangedAccounts(into: &rows)
      changedAccounts.removeAll(keepingCapacity: true)
      changedAccountIndexes.removeAll()
    }
    let isWhole = entry.index == next && daysMax > 0
    let old = days.prefix { !isWhole || Int($0.number) + daysMax < Int(today) }.count
    days.removeFirst(old)
    if days.last?.number != today, daysMax > 0 {
      days.append(Day(number: today, first: entry.index))
    }
    if old > 0 { expired = days.first ?? Day(number: today, first: entry.index) }
    (next, isExtentNew) = (entry.index + 1, true)
  }

  mutating func note(_ event: Event) {
    if daysMax > 0 { EventCodec.encode(event, at: entry.stamp, into: &bytes) }
    ordinals.next += event.numbers
    let kind: EventPart.Mention.Kind =
      if case .withdrawalChanged = event { .withdrawal } else { .other }
    event.forEachAccount { mention($0, kind) }
  }

  mutating func note(accepted order: OrderView) {
    if daysMax > 0 { EventCodec.encode(accepted: order, at: entry.stamp, into: &bytes) }
    ordinals.next += 1
    mention(order.account, .other)
  }

  mutating func note(closed order: OrderView, _ cancelID: ShortText) {
    if daysMax > 0 { EventCodec.encode(closed: order, cancelID, at: entry.stamp, into: &bytes) }
    ordinals.next += 1
    mention(order.account, .other)
  }

  mutating func note(_ trade: Trade) {
    if daysMax > 0 { EventCodec.encode(trade, at: entry.stamp, into: &bytes) }
    ordinals.next += 2
    mention(trade.taker.account, .other)
    mention(trade.maker.account, .other)
  }

  mutating func note(_ change: BalanceChange) {
    if daysMax > 0 { EventCodec.encode(change, into: &bytes) }
    ordinals.next += 1
    mention(change.account, .balance)
  }

  private mutating func mention(_ account: AccountID, _ kind: EventPart.Mention.Kind) {
    if daysMax > 0 { mentions.append(EventPart.Mention(account, kind)) }
    touch(account, entry.index, entry.stamp)
  }

  private mutating func touch(_ account: AccountID, _ index: UInt64, _ stamp: Int64) {
    guard account >= .firstCustomer else { return }
    let at = changedAccountIndexes.insert(Int64(bitPattern: account.value))
    if at == changedAccounts.count { changedAccounts.append(ChangedAccount(account: account)) }
    changedAccounts[at].entries |= 1 << (index % Self.blockLength)
    changedAccounts[at].stamp = stamp
    if changedAccounts[at].newEvents == 0 { new.append(at) }
    changedAccounts[at].newEvents += 1
  }

  private mutating func storeChangedAccounts(into rows: inout RowBatch) {
    for at in new {
      let touch = changedAccounts[at]
      changedAccounts[at].newEvents = 0
      writers.add(touch.newEvents, of: touch.account, at: touch.stamp)
      rows.add(
        atMost: 20,
        key: { MarketRows.pack(MarketRows.accountChangePrefix, touch.account.value, into: &$0) },
        value: {
          $0.u8(MarketRows.version)
          $0.i64(touch.stamp)
        })
      guard let day = days.last else { continue }
      rows.add(
        atMost: 32,
        key: {
          $0.u8(MarketRows.accountEventPrefix)
          $0.u16(0)
          $0.u32(day.number)
          $0.u64(touch.account.value)
          $0.u64((next - 1) / Self.blockLength)
        },
        value: {
          $0.u8(MarketRows.version)
          $0.u64(touch.entries)
        })
    }
    new.removeAll(keepingCapacity: true)
  }

  /// Writes the events so far as a part of the entry, if they fill one.
  @inline(__always) mutating func splitIfFull(into rows: inout RowBatch) {
    if bytes.count >= EventPart.bytesMax, maySplit { write(isWhole: false, into: &rows) }
  }

  /// Writes the entry's remaining events.
  mutating func end(into rows: inout RowBatch) {
    if bytes.count > 0 { write(isWhole: ordinals.first == 0, into: &rows) }
  }

  private mutating func write(isWhole: Bool, into rows: inout RowBatch) {
    bytes.withBytes(0..<bytes.count) { events in
      rows.add(
        atMost: 36 + 4 * mentions.count + events.count,
        key: {
          MarketRows.pack(MarketRows.eventPrefix, entry.index, into: &$0)
          if ordinals.first > 0 { $0.u32(ordinals.first) }
        },
        value: {
          $0.u8((isWhole ? 1 : 2) + (entry.firstExecution > 0 ? 2 : 0))
          $0.i64(entry.stamp)
          if entry.firstExecution > 0 { $0.i64(entry.firstExecution) }
          if !isWhole {
            $0.u32(UInt32(mentions.count))
            for mention in mentions { $0.u32(mention.bits) }
          }
          $0.raw(events)
        })
    }
    bytes.removeAll()
    mentions.removeAll(keepingCapacity: true)
    ordinals.first = ordinals.next
  }

  /// Writes the changes to the account index and to the event log's extent.
  mutating func store(into rows: inout RowBatch) {
    storeChangedAccounts(into: &rows)
    guard daysMax > 0, exchange(&isExtentNew, with: false) else { return }
    var value = MarketRows.start(capacity: 128)
    value.u64(next)
    for day in days {
      value.u32(day.number)
      value.u64(day.first)
    }
    rows.put(MarketRows.eventMarkKey, value.bytes)
  }

  /// Expires the oldest day. Returns `false` if no day precedes the current one.
  mutating func expireOldestDay(into rows: inout RowBatch) -> Bool {
    guard days.count > 1 else { return false }
    days.removeFirst()
    (expired, isExtentNew) = (days.first, true)
    store(into: &rows)
    return true
  }

  /// Returns the row ranges that have expired since the last call.
  mutating func takeExpired() -> [RowRange] {
    guard let end = expired else { return [] }
    expired = nil
    var day = RowKey.start(MarketRows.accountEventPrefix)
    day.u32(end.number)
    return [
      RowRange(
        from: RowKey.start(MarketRows.eventPrefix).bytes, upTo: MarketRows.eventKey(end.first)),
      RowRange(from: RowKey.start(MarketRows.accountEventPrefix).bytes, upTo: day.bytes),
    ]
  }
}
