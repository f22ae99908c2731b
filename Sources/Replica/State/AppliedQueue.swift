// AppliedQueue: tracks the applied batches that the publisher has received, and applies backpressure
// when the state store or the local log falls behind.
//
// Invariants:
//   * A batch is outstanding until it is stored and the local log is durable up to its last index.
//   * `apply` pauses when the outstanding batches reach `limit` or their weight reaches
//     `weightMax`. A single batch may exceed `weightMax`.
// Not here: the contents of a batch (StateMachine).

import Schema

struct AppliedQueue {
  let limit: Int
  /// The limit on row changes and events across all batches. Each takes a few hundred bytes.
  let weightMax: Int
  private var outstanding: [(index: UInt64, weight: Int)] = []
  private var weight = 0
  /// The events of the last batch, whose memory or sizes the next one reuses.
  private var lastEvents: EventBatch?
  /// The last index passed to the publisher.
  private(set) var handedOut: UInt64
  /// The last index that the publisher has reported as stored, at least in memory.
  private(set) var stored: UInt64
  /// The last index that was passed to the publisher and is durable in the local log.
  private(set) var durable: UInt64

  /// Creates an empty queue. `stored` is the last log index that the state store holds at startup.
  init(limit: Int, weightMax: Int = .max, stored: UInt64) {
    self.limit = limit
    self.weightMax = weightMax
    (self.stored, handedOut, durable) = (stored, stored, stored)
  }

  var hasCapacity: Bool { outstanding.count < limit && weight < weightMax }
  /// How close the backlog is to pausing `apply` (the storage debt). It is 0 up to a quarter of
  /// either limit and reaches its maximum at seven eighths, so that writes are throttled before
  /// `apply` pauses.
  var debt: Int {
    max(
      WriteThrottle.debt(outstanding.count, in: limit / 4..<limit - limit / 8),
      WriteThrottle.debt(weight, in: weightMax / 4..<weightMax - weightMax / 8))
  }
  var outstandingCount: Int { outstanding.count }

  /// Records a batch that is passed to the publisher.
  mutating func add(_ batch: AppliedBatch) {
    let added = batch.rows.count + batch.events.count
    weight += added
    handedOut = batch.lastIndex
    outstanding.append((handedOut, added))
    lastEvents = batch.events
  }

  /// Returns empty columns for the events of the next batch.
  mutating func takeEvents() -> EventBatch {
    guard var events = lastEvents.take() else { return EventBatch() }
    events.removeAll()
    return events
  }

  /// Records that the local log is durable up to `index`. Returns whether `durable` has advanced.
  mutating func logged(upTo index: UInt64) -> Bool {
    guard min(index, handedOut) > durable else { return false }
    durable = min(index, handedOut)
    removeFinished()
    return true
  }

  /// Records that the publisher has stored all batches up to `index`.
  mutating func stored(upTo index: UInt64) {
    precondition(index <= handedOut, "the store reported an index that was never emitted")
    guard index > stored else { return }
    stored = index
    removeFinished()
  }

  private mutating func removeFinished() {
    let last = min(stored, durable)
    let done = outstanding.firstIndex { $0.index > last } ?? outstanding.count
    for batch in outstanding[..<done] { weight -= batch.weight }
    outstanding.removeFirst(done)
  }
}
