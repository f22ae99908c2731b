// Measures the stages of an order on the core thread of the node that received it.
//
// Invariant: memory is bounded, and there is no cost while the slow order log is off.
// Not here: time spent outside the core thread (RequestLog).

import Replica
import Schema

/// The time at which an order reached each stage, in monotonic microseconds and in ascending order.
struct OrderStages: Sendable {
  var request: RequestID
  /// The log index; 0 if the order is not known to have reached the log.
  var index: UInt64 = 0
  /// Received by the core thread.
  var taken: Int64
  /// Appended to the local log. On a follower this includes the round trip to the leader.
  var logged: Int64
  /// Durable locally, or committed if that happened first.
  var synced: Int64
  var committed: Int64
  var applied: Int64
}

/// Records the log's progress over recent iterations of the core thread.
struct StageClock {
  private struct Turn {
    var at: Int64
    var last: UInt64
    var durable: UInt64
    var committed: UInt64
  }

  private static let turnsMax = 16_384
  private var turns: [Turn] = []
  /// Bounded by the limit on pending writes.
  private var taken: [UInt64: (request: RequestID, at: Int64)] = [:]

  mutating func take(_ submission: Submission, at now: Int64) {
    taken[submission.ticket] = (submission.request.header.requestID, now)
  }

  /// Records the log's progress at the end of an iteration.
  mutating func note(last: UInt64, durable: UInt64, committed: UInt64) {
    let now = SystemClock.monotonic()
    if let before = turns.last, before.last == last, before.durable == durable,
      before.committed == committed
    {
      return
    }
    if turns.count >= Self.turnsMax { turns.removeFirst(Self.turnsMax / 2) }
    turns.append(Turn(at: now, last: last, durable: durable, committed: committed))
  }

  /// Returns the stages of a completed write; `nil` if it arrived before measuring began.
  mutating func end(_ answer: Answer) -> OrderStages? {
    guard let (request, at) = taken.removeValue(forKey: answer.ticket) else { return nil }
    let now = SystemClock.monotonic()
    let index: UInt64? =
      switch answer.outcome {
      case .reply(_, let index, _), .expired(let index): index
      case .unknown, .overloaded, .refused: nil
      }
    guard let index else {
      return OrderStages(
        request: request, taken: at, logged: now, synced: now, committed: now, applied: now)
    }
    let (last, durable, committed) = reached(index)
    let logged = min(max(last ?? now, at), now)
    let agreed = min(max(committed ?? now, logged), now)
    return OrderStages(
      request: request, index: index, taken: at, logged: logged,
      synced: min(max(durable ?? agreed, logged), agreed), committed: agreed, applied: now)
  }

  /// Returns when `index` was appended, became durable and was committed.
  private func reached(_ index: UInt64) -> (last: Int64?, durable: Int64?, committed: Int64?) {
    var found: (last: Int64?, durable: Int64?, committed: Int64?) = (nil, nil, nil)
    for turn in turns.reversed() {
      guard turn.last >= index else { break }
      found.last = turn.at
      if turn.durable >= index { found.durable = turn.at }
      if turn.committed >= index { found.committed = turn.at }
    }
    return found
  }
}
