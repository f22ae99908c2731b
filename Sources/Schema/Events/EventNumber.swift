// EventNumber: identifies an event by its log entry and its position within that entry.
//
// Numbers are the same on every node and survive failover, so a consumer can resume on any node. A
// cluster restored to an earlier state reuses numbers. Consumers therefore also receive the entry
// timestamp (EventMark), which does not repeat.
// Invariants: level changes have no number, because market data reports them. An event that
// involves two orders has two consecutive numbers, the taker's and then the maker's.
// Not here: event storage (Market).

/// An event's position in the global event sequence, written as `INDEX-ORDINAL`.
public struct EventNumber: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The log index of the event's entry.
  public var index: UInt64
  public var ordinal: UInt32

  public init(index: UInt64, ordinal: UInt32) {
    self.index = index
    self.ordinal = ordinal
  }

  /// Parses `INDEX-ORDINAL`, or `INDEX` for the first event of an entry. Ignores surrounding
  /// spaces.
  public init?(_ text: String) {
    let trimmed = text.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed()
    let parts = String(trimmed).split(separator: "-", omittingEmptySubsequences: false)
    let isPlain = parts.allSatisfy {
      !$0.isEmpty && $0.utf8.allSatisfy { $0 >= 0x30 && $0 <= 0x39 }
    }
    // No log reaches the maximum index. Rejecting it guarantees that `next` cannot overflow.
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

/// A cursor that a consumer passes back to resume after an event, written as `INDEX-ORDINAL-TIME`.
public struct EventMark: Hashable, Sendable, CustomStringConvertible {
  public var number: EventNumber
  /// The entry timestamp in microseconds since 1970, or `nil` if the consumer omitted it.
  public var time: Int64?

  public init(_ number: EventNumber, time: Int64? = nil) {
    self.number = number
    self.time = time
  }

  /// Parses the format of `description`. The time is optional.
  public init?(_ text: String) {
    let parts = text.split(separator: "-", maxSplits: 2, omittingEmptySubsequences: false)
    guard let number = EventNumber(parts.prefix(2).joined(separator: "-")) else { return nil }
    self.init(number)
    guard parts.count > 2 else { return }
    // Parse the time as an event number, so that it also tolerates spaces.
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
  /// The entry timestamp, in microseconds since 1970.
  public var stamp: Int64
  public var events: [(ordinal: UInt32, event: Event)]
  /// The ordinal at which the entry continues, if a page ends within it.
  package var nextOrdinal: UInt32?
  /// As in `EventBatch.Entry`.
  package var firstExecution: Int64 = 0

  /// Numbers the events of an entry, omitting those outside the stored sequence.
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
  /// How many consecutive event numbers this event occupies in the stored sequence.
  public var numbers: UInt32 {
    switch self {
    case .levelChanged, .users, .funds: 0
    case .trade, .matchPrevented: 2
    default: 1
    }
  }

  /// Calls `body` for each account that the event affects. An account may be passed twice.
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
    case .levelChanged, .discountChanged, .settingsChanged, .assetAdded, .symbolChanged, .users,
      .funds, .feeScheduleChanged, .customerChanged, .restored:
      break
    }
  }
}
