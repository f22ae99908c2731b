// AppliedQueue: buffers applied batches for the publisher, and applies backpressure when the state
// store falls behind.
//
// Invariants:
//   * Batches are released in order, each only once the local log is durable up to its last index.
//   * `apply` pauses when the held and outstanding batches reach `limit` or their weight reaches
//     `weightMax`. A single batch may exceed `weightMax`.
// Not here: the contents of a batch (StateMachine).

struct AppliedQueue {
  let limit: Int
  /// The limit on row changes and events across all batches. Each takes a few hundred bytes.
  let weightMax: Int
  private var held: [AppliedBatch] = []
  private var outstanding: [(index: UInt64, weight: Int)] = []
  private var weight = 0
  /// The last index released to the publisher.
  private(set) var handedOut: UInt64
  /// The last index that the store has reported as written.
  private(set) var stored: UInt64

  /// Creates an empty queue. `stored` is the last log index that the state store holds at startup.
  init(limit: Int, weightMax: Int = .max, stored: UInt64) {
    self.limit = limit
    self.weightMax = weightMax
    self.stored = stored
    handedOut = stored
  }

  var hasCapacity: Bool { held.count + outstanding.count < limit && weight < weightMax }
  /// How close the backlog is to pausing `apply` (the storage debt). It is 0 up to a quarter of
  /// either limit and reaches its maximum at seven eighths, so that writes are throttled before
  /// `apply` pauses.
  var debt: Int {
    max(
      WriteThrottle.debt(held.count + outstanding.count, in: limit / 4..<limit - limit / 8),
      WriteThrottle.debt(weight, in: weightMax / 4..<weightMax - weightMax / 8))
  }
  var heldCount: Int { held.count }
  var outstandingCount: Int { outstanding.count }

  mutating func hold(_ batch: AppliedBatch) {
    weight += Self.weight(batch)
    held.append(batch)
  }

  private static func weight(_ batch: AppliedBatch) -> Int {
    batch.rows.count + batch.events.count
  }

  /// Releases the batches that end at or before the `durable` index.
  mutating func release(durable: UInt64, into applied: inout [AppliedBatch]) {
    var count = 0
    while count < held.count, held[count].lastIndex <= durable {
      handedOut = held[count].lastIndex
      outstanding.append((handedOut, Self.weight(held[count])))
      applied.append(held[count])
      count += 1
    }
    held.removeFirst(count)
  }

  /// Records that the store has written all batches up to `index`.
  mutating func stored(upTo index: UInt64) {
    precondition(index <= handedOut, "the store reported an index that was never emitted")
    guard index > stored else { return }
    stored = index
    let done = outstanding.firstIndex { $0.index > index } ?? outstanding.count
    for batch in outstanding[..<done] { weight -= batch.weight }
    outstanding.removeFirst(done)
  }
}
