// ReadModel+Events: reads the event log from any retained position.
//
// Not here: writing the rows (EventRows), formatting (the API layer).

import Schema
import Wire

extension ReadModel {
  /// The first log index from which all events are retained.
  public var oldestEvent: UInt64 {
    let events = market.events
    guard events.next == appliedIndex + 1, let first = events.days.first else {
      return appliedIndex + 1
    }
    return first.first
  }

  /// Returns whether `mark` still identifies the same event. A restore from backup can replace it.
  public func contains(_ mark: EventMark) throws -> Bool {
    guard let time = mark.time else { return true }
    guard let value = try rows.row(MarketRows.eventKey(mark.number.index)) else { return false }
    var reader = try MarketRows.openVersioned(value, upTo: EventPart.newestLayout).reader
    return try reader.i64() == time
  }

  /// Returns the mark of the last event in the entries up to `index`. If it has expired, returns the end of that entry.
  package func lastEvent(upTo index: UInt64) throws -> EventMark {
    let end = EventMark(EventNumber(index: index, ordinal: .max))
    guard index >= oldestEvent else { return end }
    let parts = try rows.collect(
      from: MarketRows.eventKey(oldestEvent), upTo: RowKey.after(MarketRows.eventKey(index)),
      reverse: true, limit: 1, EventPart.init)
    guard let entry = try parts.first?.decode(), let last = entry.events.last else { return end }
    return EventMark(EventNumber(index: entry.index, ordinal: last.ordinal), time: entry.stamp)
  }

  /// Returns the events from a position, stopping after the row that reaches `limit` events or 512 KiB. The first row
  /// may begin before `ordinal`. With `account`, returns only the rows that affect it, in full, and counts only its
  /// events. An empty result marks the end of the log.
  ///
  /// - Complexity: O(bytes read), plus O(retained days) with `account`.
  public func events(
    from index: UInt64, ordinal: UInt32 = 0, of account: AccountID? = nil, limit: Int
  ) throws -> [EntryEvents] {
    var page = EventPage(
      rows: rows, start: EventNumber(index: index, ordinal: ordinal), account: account,
      eventsLeft: limit)
    let start = max(index, oldestEvent)
    guard let account else {
      let end = RowKey.after(RowKey.start(MarketRows.eventPrefix).bytes)
      try fill(&page, from: MarketRows.eventKey(start), upTo: end) { page, key, value in
        if key.count == MarketRows.afterIndex { try page.add(key, value) }
      }
      return page.entries
    }
    let days = market.events.days
    for (position, day) in days.enumerated() where !page.isFull {
      if position + 1 < days.count, days[position + 1].first <= start { continue }
      var prefix = RowKey.start(MarketRows.accountEventPrefix)
      prefix.u32(day.number)
      prefix.u64(account.value)
      var from = prefix
      from.u64(start / EventRows.blockLength)
      try fill(&page, from: from.bytes, upTo: RowKey.after(prefix.bytes)) { page, key, value in
        let blocks = 0...Int64.max / Int64(EventRows.blockLength)
        let block = UInt64(try MarketRows.number(key, at: prefix.count, in: blocks))
        var reader = try MarketRows.open(value)
        var entries = try reader.u64()
        while entries != 0, !page.isFull {
          let index = block * EventRows.blockLength + UInt64(entries.trailingZeroBitCount)
          entries &= entries - 1
          if index < start { continue }
          let entry = MarketRows.eventKey(index)
          guard let value = try rows.row(entry) else { throw WireError.invalid("event index") }
          try page.add(entry, value)
        }
      }
    }
    return page.entries
  }

  /// Passes each row in the range to `add` until the page is full.
  private func fill(
    _ page: inout EventPage, from: [UInt8], upTo: [UInt8],
    _ add: (_ page: inout EventPage, _ key: [UInt8], _ value: [UInt8]) throws -> Void
  ) throws {
    try rows.visit(from: from, upTo: upTo) { key, value in
      try add(&page, key, value)
      return !page.isFull
    }
  }

  /// Returns when the account's orders, balances, keys or settings last changed, or `nil` if no
  /// change has been recorded.
  public func lastChange(_ account: AccountID) throws -> Int64? {
    let key = Packer.bytes(11) {
      MarketRows.pack(MarketRows.accountChangePrefix, account.value, into: &$0)
    }
    return try rows.row(key).map { value throws(WireError) in
      var reader = try MarketRows.open(value)
      return try reader.i64()
    }
  }
}

/// A page of log entries, limited by event count and size.
private struct EventPage {
  let rows: any RowReader
  let start: EventNumber
  /// The account whose events count towards the limit; `nil` counts all events.
  let account: AccountID?
  var eventsLeft: Int
  /// Limits time on the publisher thread, since an entry may hold many events of other accounts.
  var bytesLeft = 512 << 10
  var entries: [EntryEvents] = []

  var isFull: Bool { eventsLeft <= 0 || bytesLeft <= 0 }

  /// Adds the entry whose first row this is.
  mutating func add(_ key: [UInt8], _ value: [UInt8]) throws {
    let first = try EventPart(key: key, value: value)
    guard !first.isWhole else { return try add(first) }
    let parts =
      try [first]
      + rows.collect(
        from: key + [0], upTo: RowKey.after(key), reverse: false, limit: .max, EventPart.init)
    var groups = group(parts)[...]
    while first.index == start.index, let second = groups.dropFirst().first,
      second[0].firstOrdinal <= start.ordinal
    { groups.removeFirst() }
    while !isFull, let group = groups.popFirst() {
      for part in group { try add(part) }
    }
    if let last = entries.indices.last { entries[last].nextOrdinal = groups.first?[0].firstOrdinal }
    // Reading a part costs about an eighth of decoding it.
    if !entries.isEmpty { bytesLeft -= parts.count * EventPart.bytesMax / 8 }
  }

  /// Returns the account's parts, in groups whose user data messages do not depend on other groups. One message lists
  /// all balances of a command, and a withdrawal shifts the numbers of all later messages.
  private func group(_ parts: [EventPart]) -> [[EventPart]] {
    guard let account else { return parts.map { [$0] } }
    var (groups, hasWithdrawal) = ([[EventPart]](), false)
    for part in parts {
      let kinds = part.kinds(of: account)
      guard let first = kinds.first else { continue }
      if groups.isEmpty || first == .other && !hasWithdrawal { groups.append([]) }
      groups[groups.count - 1].append(part)
      hasWithdrawal = hasWithdrawal || kinds.contains(.withdrawal)
    }
    return groups
  }

  private mutating func add(_ part: EventPart) throws(WireError) {
    let entry = try part.decode()
    if entries.last?.index == entry.index {
      entries[entries.count - 1].events += entry.events
    } else {
      entries.append(entry)
    }
    bytesLeft -= part.eventBytes
    eventsLeft -=
      account.map { own in entry.events.count { $0.event.concerns(own) } }
      ?? entry.events.count
  }
}

extension Event {
  fileprivate func concerns(_ account: AccountID) -> Bool {
    var isConcerned = false
    forEachAccount { isConcerned = isConcerned || $0 == account }
    return isConcerned
  }
}
