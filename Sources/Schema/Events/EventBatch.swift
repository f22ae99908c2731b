// EventBatch: the events of consecutive log entries, stored in columns by kind.
//
// Each frequent kind of event has its own column, and an 8-byte reference per event preserves the
// overall order. Adding such an event copies its fields once and retains nothing, and a reused
// batch does not allocate. `Event` values are constructed on access. Copies of a batch share
// storage until one of them calls `claim`, which a writer does once per command.
// Invariants: references are in event order, and each refers to one record in its column.
// Not here: the meaning of events (Event).

import Wire

/// The events of consecutive log entries.
public struct EventBatch: Sendable {
  /// An applied log entry. Entries without events are included, because their timestamps close time
  /// windows.
  public struct Entry: Sendable {
    public var index: UInt64
    public var stamp: Int64
    /// The position of the entry's first event in `events`. Its events end where the next entry's
    /// begin.
    public var firstEvent: Int
    /// The execution id of ordinal 0, or 0 if the ids are derived from `index`.
    package var firstExecution: Int64 = 0
  }

  public private(set) var entries: [Entry] = []
  @usableFromInline var store = EventStore()

  public init() {}

  /// Starts the events of a log entry. `index` must be greater than that of the previous entry.
  public mutating func begin(index: UInt64, stamp: Int64) {
    precondition(entries.last.map { $0.index < index } ?? true, "entry indexes must increase")
    entries.append(Entry(index: index, stamp: stamp, firstEvent: count))
  }

  /// Appends an event to the current entry.
  public mutating func append(_ event: Event) {
    claim()
    add(event)
  }

  /// Gives the ordinals of the current entry consecutive execution ids, and returns how many it has used.
  package mutating func numberExecutions(from first: Int64) -> Int64 {
    let last = entries.count - 1
    entries[last].firstExecution = first
    var used: Int64 = 0
    for position in positions(of: last) {
      read(
        position, accepted: { _ in used += 1 }, trade: { _ in used += 2 },
        closed: { _, _ in used += 1 }, balance: { _ in used += 1 },
        other: { used += Int64($0.numbers) })
    }
    return used
  }

  /// The number of events.
  public var count: Int { store.columns.pointee.references.count }

  /// The number of price level changes.
  public var levelCount: Int { store.columns.pointee.levels.count }

  /// All events in order. Each element is constructed on access.
  public var events: Events { Events(batch: self) }

  /// Returns the events of the entry at `position` in `entries`.
  public func events(of position: Int) -> Slice<Events> { events[positions(of: position)] }

  /// Returns the positions in `events` of the entry at `position` in `entries`.
  package func positions(of position: Int) -> Range<Int> {
    entries[position]
      .firstEvent..<(position + 1 < entries.count ? entries[position + 1].firstEvent : count)
  }

  /// The positions of the events that have no column of their own.
  package var infrequentPositions: [Int] {
    guard !store.columns.pointee.others.isEmpty else { return [] }
    return (0..<count).filter { store.columns.pointee.references[$0].column == .other }
  }

  /// Passes one event to the closure for its kind. Unlike `events`, this allocates nothing for frequent events.
  @inlinable @inline(__always)
  package func read(
    _ position: Int, accepted: (OrderView) -> Void = { _ in }, trade: (Trade) -> Void = { _ in },
    closed: (OrderView, _ cancelID: ShortText) -> Void = { _, _ in },
    level: (LevelChange) -> Void = { _ in }, balance: (BalanceChange) -> Void = { _ in },
    other: (Event) -> Void = { _ in }
  ) {
    let columns = columns
    let reference = columns.pointee.references[position]
    let index = Int(reference.index)
    switch reference.column {
    case .accepted: accepted(columns.pointee.accepted[index])
    case .trade: trade(columns.pointee.trades[index])
    case .closed: closed(columns.pointee.closed[index], columns.pointee.cancelIDs[index])
    case .level: level(columns.pointee.levels[index])
    case .balance: balance(columns.pointee.balances[index])
    case .other: other(columns.pointee.others[index])
    }
    withExtendedLifetime(self) {}
  }

  /// Whether the batch has no entries.
  public var isEmpty: Bool { entries.isEmpty }

  /// Empties the batch and keeps its capacity.
  public mutating func removeAll() {
    entries.removeAll(keepingCapacity: true)
    if isKnownUniquelyReferenced(&store) {
      store.columns.pointee.removeAll()
    } else {
      store = EventStore(sizedLike: store)
    }
  }

  /// Makes the storage unique, so that copies of the batch do not see later events. A writer must
  /// call this first, and must not copy the batch until it has finished writing.
  @inlinable @inline(__always)
  package mutating func claim() {
    if !isKnownUniquelyReferenced(&store) { store = EventStore(copying: store) }
  }

  /// A collection view of a batch's events.
  public struct Events: RandomAccessCollection, Sendable {
    fileprivate let batch: EventBatch

    public var startIndex: Int { 0 }
    public var endIndex: Int { batch.count }

    public subscript(position: Int) -> Event { batch.store.columns.pointee.event(position) }
  }
}

/// The storage shared by a batch and its copies.
@usableFromInline
final class EventStore: @unchecked Sendable {  // Writers call `claim` first.
  @usableFromInline let columns: UnsafeMutablePointer<EventColumns>

  init() {
    columns = .allocate(capacity: 1)
    columns.initialize(to: EventColumns())
  }

  init(sizedLike other: EventStore) {
    columns = .allocate(capacity: 1)
    columns.initialize(to: EventColumns(sizedLike: other.columns.pointee))
  }

  @usableFromInline init(copying other: EventStore) {
    columns = .allocate(capacity: 1)
    columns.initialize(to: EventColumns(copying: other.columns.pointee))
  }

  deinit {
    columns.deinitialize(count: 1)
    columns.deallocate()
  }
}

/// The events of a batch, by kind.
@usableFromInline
struct EventColumns: ~Copyable {
  @usableFromInline enum Column: UInt8 {
    case accepted, trade, closed, level, balance, other
  }

  @usableFromInline struct Reference {
    @usableFromInline var column: Column
    /// The event's index in its column.
    @usableFromInline var index: Int32

    @inlinable init(column: Column, index: Int32) {
      self.column = column
      self.index = index
    }
  }

  @usableFromInline var references = List<Reference>()
  @usableFromInline var accepted = List<OrderView>()
  @usableFromInline var trades = List<Trade>()
  @usableFromInline var closed = List<OrderView>()
  /// The cancel's client id for each order in `closed`.
  @usableFromInline var cancelIDs = List<ShortText>()
  @usableFromInline var levels = List<LevelChange>()
  @usableFromInline var balances = List<BalanceChange>()
  @usableFromInline var others = List<Event>()

  init() {}

  /// Creates empty columns with space for as many events as `other` has, to avoid growing them.
  init(sizedLike other: borrowing EventColumns) {
    func capacity(_ count: Int) -> Int { count + count / 4 + 2 }
    references = List(capacity: capacity(other.references.count))
    accepted = List(capacity: capacity(other.accepted.count))
    trades = List(capacity: capacity(other.trades.count))
    closed = List(capacity: capacity(other.closed.count))
    cancelIDs = List(capacity: capacity(other.cancelIDs.count))
    levels = List(capacity: capacity(other.levels.count))
    balances = List(capacity: capacity(other.balances.count))
  }

  init(copying other: borrowing EventColumns) {
    references = List(copying: other.references)
    accepted = List(copying: other.accepted)
    trades = List(copying: other.trades)
    closed = List(copying: other.closed)
    cancelIDs = List(copying: other.cancelIDs)
    levels = List(copying: other.levels)
    balances = List(copying: other.balances)
    others = List(copying: other.others)
  }

  mutating func removeAll() {
    references.removeAll()
    accepted.removeAll()
    trades.removeAll()
    closed.removeAll()
    cancelIDs.removeAll()
    levels.removeAll()
    balances.removeAll()
    others.removeAll()
  }

  @inlinable @inline(__always)
  mutating func refer(_ column: Column, _ index: Int) {
    references.append(Reference(column: column, index: Int32(index)))
  }

  func event(_ position: Int) -> Event {
    let index = Int(references[position].index)
    switch references[position].column {
    case .accepted: return .orderAccepted(accepted[index])
    case .trade: return .trade(trades[index])
    case .closed: return .orderClosed(closed[index], cancelClientOrderID: cancelIDs[index])
    case .level: return .levelChanged(levels[index])
    case .balance: return .balanceChanged(balances[index])
    case .other: return others[index]
    }
  }
}

// Lets the engine add events without constructing an `Event`. Orders are passed `inout` so that
// they are copied only once.
extension EventBatch {
  @inline(__always)
  mutating func add(_ event: Event) {
    switch event {
    case .orderAccepted(var order): noteAccepted(&order)
    case .trade(let trade): noteTrade(trade)
    case .orderClosed(var order, let id): noteClosed(&order, id)
    case .levelChanged(let change): noteLevel(change)
    case .balanceChanged(let change): noteBalance(change)
    default:
      let columns = columns
      columns.pointee.refer(.other, columns.pointee.others.count)
      columns.pointee.others.append(event)
    }
  }

  @inlinable @inline(__always)
  package mutating func noteAccepted(_ order: inout OrderView) {
    let columns = columns
    columns.pointee.refer(.accepted, columns.pointee.accepted.count)
    columns.pointee.accepted.append(copying: &order)
  }

  @inlinable @inline(__always)
  package mutating func noteTrade(_ trade: Trade) {
    let columns = columns
    columns.pointee.refer(.trade, columns.pointee.trades.count)
    columns.pointee.trades.append(trade)
  }

  @inlinable @inline(__always)
  package mutating func noteClosed(_ order: inout OrderView, _ cancelClientOrderID: ShortText) {
    let columns = columns
    columns.pointee.refer(.closed, columns.pointee.closed.count)
    columns.pointee.closed.append(copying: &order)
    columns.pointee.cancelIDs.append(cancelClientOrderID)
  }

  @inlinable @inline(__always)
  package mutating func noteLevel(_ change: LevelChange) {
    let columns = columns
    columns.pointee.refer(.level, columns.pointee.levels.count)
    columns.pointee.levels.append(change)
  }

  @inlinable @inline(__always)
  package mutating func noteBalance(_ change: BalanceChange) {
    let columns = columns
    columns.pointee.refer(.balance, columns.pointee.balances.count)
    columns.pointee.balances.append(change)
  }

  @inlinable @inline(__always)
  var columns: UnsafeMutablePointer<EventColumns> { store.columns }
}
