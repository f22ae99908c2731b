// Inflights: the window of unacknowledged append messages to one follower.
//
// Invariant: the indexes increase, and there are at most `capacity` of them.
// Not here: a byte limit, which follows from the capacity and the maximum message size.

/// A ring buffer of the last entry index of each in-flight message, in send order.
struct Inflights: Sendable {
  private var ring: [LogIndex]
  private var first = 0
  private(set) var count = 0

  init(capacity: Int) {
    precondition(capacity > 0, "in-flight capacity must be positive")
    ring = Array(repeating: .zero, count: capacity)
  }

  var isFull: Bool { count == ring.count }

  mutating func add(_ last: LogIndex) {
    precondition(!isFull, "more messages in flight than the window allows")
    precondition(
      count == 0 || ring[(first + count - 1) % ring.count] < last, "in-flight indexes must increase"
    )
    ring[(first + count) % ring.count] = last
    count += 1
  }

  /// Frees all messages whose last index is at most `match`.
  mutating func free(upTo match: LogIndex) {
    while count > 0, ring[first] <= match {
      first = (first + 1) % ring.count
      count -= 1
    }
  }

  mutating func removeAll() {
    first = 0
    count = 0
  }
}
