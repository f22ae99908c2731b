// Measures the stages of an order on the core thread of the node that received it.
//
// Invariant: memory is bounded, and there is no cost while the slow order log and tracing are off.
// Not here: time spent outside the core thread (RequestLog).

import Replica
import Schema

/// The time at which an order reached each stage, in monotonic microseconds and in ascending order.
struct OrderStages: Sendable {
  var request: RequestID
  /// The log index; 0 if the order is not known to have reached the log.
  var index: UInt64 = 0
  /// When the core thread received the order.
  var received: Int64
  /// When the order was appended to the local log. A leader queues orders while its earlier entries wait for
  /// the disks. On a follower this includes the round trip to the leader.
  var logged: Int64
  /// When the order became durable on this node, or was committed if that happened first.
  var synced: Int64
  var committed: Int64
  var applied: Int64
  /// Whether this node was the leader when it received the order.
  var isOnLeader = false

  /// Returns the name and end time of each stage, in order.
  func ends(responded: Int64) -> [(name: String, end: Int64)] {
    [
      ("received", received), (isOnLeader ? "queued" : "forwarded", logged),
      ("synced", synced), ("committed", committed),
      ("applied", applied), ("answered", responded),
    ]
  }
}

/// Records the log's progress over recent iterations of the core thread.
struct StageClock {
  private struct Iteration {
    var at: Int64
    var last: UInt64
    var durable: UInt64
    var committed: UInt64
  }

  private static let iterationsMax = 16_384
  private var iterations: [Iteration] = []
  /// The id and arrival time of each pending write. The limit on pending writes bounds its size.
  private var received: [UInt64: (request: RequestID, at: Int64, isLeader: Bool)] = [:]

  mutating func begin(_ submission: Submission, at now: Int64, isLeader: Bool) {
    received[submission.ticket] = (submission.header.requestID, now, isLeader)
  }

  /// Records the log's progress at the end of an iteration.
  mutating func record(last: UInt64, durable: UInt64, committed: UInt64) {
    let now = SystemClock.monotonic()
    if let before = iterations.last, before.last == last, before.durable == durable,
      before.committed == committed
    {
      return
    }
    if iterations.count >= Self.iterationsMax { iterations.removeFirst(Self.iterationsMax / 2) }
    iterations.append(Iteration(at: now, last: last, durable: durable, committed: committed))
  }

  /// Returns the stages of a completed write; `nil` if it arrived before measuring began.
  mutating func end(_ completion: Completion) -> OrderStages? {
    guard let (request, at, isLeader) = received.removeValue(forKey: completion.ticket) else {
      return nil
    }
    let now = SystemClock.monotonic()
    guard let index = completion.index else {
      return OrderStages(
        request: request, received: at, logged: now, synced: now, committed: now, applied: now,
        isOnLeader: isLeader)
    }
    let (last, durable, committed) = reached(index)
    let logged = min(max(last ?? now, at), now)
    let commitTime = min(max(committed ?? now, logged), now)
    return OrderStages(
      request: request, index: index, received: at, logged: logged,
      synced: min(max(durable ?? commitTime, logged), commitTime), committed: commitTime,
      applied: now, isOnLeader: isLeader)
  }

  /// Returns when `index` was appended, became durable and was committed.
  private func reached(_ index: UInt64) -> (last: Int64?, durable: Int64?, committed: Int64?) {
    var found: (last: Int64?, durable: Int64?, committed: Int64?) = (nil, nil, nil)
    for iteration in iterations.reversed() {
      guard iteration.last >= index else { break }
      found.last = iteration.at
      if iteration.durable >= index { found.durable = iteration.at }
      if iteration.committed >= index { found.committed = iteration.at }
    }
    return found
  }
}
