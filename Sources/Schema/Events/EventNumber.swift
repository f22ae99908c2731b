// EventNumber: the name of an event: the log entry that made it, and its place among that entry's events.
//
// The same on every node and after every failover, so whoever reads events goes on from a number wherever it likes.
// Invariant: level changes have no number (market data tells them); what concerns two orders has two numbers, the
// taker's and, one above, the maker's. An exchange that is put back to an older state gives numbers out again: readers
// get them with the time of their entry (EventMark), which does not come again.
// Not here: where events are stored (Market).

/// Where an event stands in the one sequence of all events. Written as `INDEX-ORDINAL`.
public struct EventNumber: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The log index of its entry.
  public var index: UInt64
  public var ordinal: UInt32

  public init(index: UInt64, ordinal: UInt32) {
    self.index = index
    self.ordinal = ordinal
  }

  /// Reads `INDEX-ORDINAL`, or `INDEX` for the first event of an entry; spaces around it are ignored.
  public init?(_ text: String) {
    let trimmed = text.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed()
    let parts = String(trimmed).split(separator: "-", omittingEmptySubsequences: false)
    let isPlain = parts.allSatisfy {
      !$0.isEmpty && $0.utf8.allSatisfy { $0 >= 0x30 && $0 <= 0x39 }
    }
    // No log comes to the last index, and every number that is read has a next one.
    guard isPlain, parts.count <= 2, let index = parts.first.flatMap({ UInt64($0) }), index < .max,
      let ordinal = parts.count == 2 ? UInt32(parts[1]) : 0
    else { return nil }
    self.init(index: index, ordinal: ordinal)
  }

  public var description: String { "\(index)-\(ordinal)" }

  /// The number after this one.
  public var next: EventNumber {
    ordinal < .max
      ? EventNumber(index: index, ordinal: ordinal + 1) : EventNumber(index: index + 1, ordinal: 0)
  }

  public static func < (a: Self, b: Self) -> Bool {
    (a.index, a.ordinal) < (b.index, b.ordinal)
  }
}

/// What a reader gets of an event and hands back to go on after it. Written as `INDEX-ORDINAL-TIME`.
public struct EventMark: Hashable, Sendable, CustomStringConvertible {
  public var number: EventNumber
  /// When its entry was made, microseconds since 1970; `nil` where the reader does not say.
  public var time: Int64?

  public init(_ number: EventNumber, time: Int64? = nil) {
    self.number = number
    self.time = time
  }

  /// Reads what `description` wrote, or a number alone.
  public init?(_ text: String) {
    let parts = text.split(separator: "-", maxSplits: 2, omittingEmptySubsequences: false)
    guard let number = EventNumber(parts.prefix(2).joined(separator: "-")) else { return nil }
    self.init(number)
    guard parts.count > 2 else { return }
    // A time is a number of its own, with the same freedom of spaces.
    guard let time = EventNumber(String(parts[2])), time.ordinal == 0,
      let time = Int64(exactly: time.index)
    else { return nil }
    self.time = time
  }

  public var description: String { time.map { "\(number)-\($0)" } ?? "\(number)" }
}

/// The numbered events of one log entry.
public struct EntryEvents: Equatable, Sendable {
  public var index: UInt64
  /// When the entry was made, microseconds since 1970.
  public var stamp: Int64
  public var events: [(ordinal: UInt32, event: Event)]

  /// Numbers the events of an entry. Level changes are left out.
  public init(index: UInt64, stamp: Int64, _ all: some Sequence<Event>) {
    self.index = index
    self.stamp = stamp
    events = []
    var next: UInt32 = 0
    for event in all where event.numbers > 0 {
      events.append((next, event))
      next += event.numbers
    }
  }

  public static func == (a: Self, b: Self) -> Bool {
    a.index == b.index && a.stamp == b.stamp && a.events.elementsEqual(b.events, by: ==)
  }
}

extension Event {
  /// How many numbers the event takes.
  public var numbers: UInt32 {
    switch self {
    case .levelChanged, .people, .money: 0
    case .trade, .matchPrevented: 2
    default: 1
    }
  }

  /// Calls `body` for each account that the event concerns, perhaps twice for the same one.
  @inline(__always)
  public func forEachAccount(_ body: (AccountID) -> Void) {
    switch self {
    case .orderAccepted(let order), .orderClosed(let order, _), .orderTriggered(let order),
      .orderRejected(let order, _):
      body(order.account)
    case .trade(let trade):
      body(trade.taker.account)
      body(trade.maker.account)
    case .matchPrevented(let match):
      body(match.taker.account)
      body(match.maker.account)
    case .orderAmended(let amendment): body(amendment.order.account)
    case .listChanged(let list): body(list.account)
    case .balanceChanged(let change): body(change.account)
    case .fundsMoved(let funds): body(funds.account)
    case .withdrawalChanged(let withdrawal): body(withdrawal.account)
    case .accountChanged(let account): body(account.id)
    case .keyChanged(let key): body(key.account)
    case .commissionChanged(let terms): body(terms.account)
    case .levelChanged, .discountChanged, .settingsChanged, .assetAdded, .symbolChanged, .people,
      .money:
      break
    }
  }
}
