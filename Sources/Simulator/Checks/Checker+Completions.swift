// Checker+Completions: checks the responses sent to clients and the batches sent to publishers.
//
// Linearizability is checked by log index. A write has the index of its entry, and a read has the
// index that it reflects. If one operation ended before another began, its index must not be
// greater. Contents are checked separately: each reply must match a replay of the log (Oracle), and
// each node's rows must have the state hash for their index.
// Not here: the replay (Oracle).

import Raft
import Replica
import Schema

extension Checker {
  /// A reply received by a client.
  struct ObservedReply: Equatable {
    var reply: Reply
    var index: UInt64
    var stamp: Int64

    /// Returns whether both replies are valid for one request: they are identical, or both are
    /// deadline rejections. Such a rejection has no effect and is forgotten a minute after the
    /// deadline. If timestamps are an hour ahead it is forgotten at once, so an in-flight duplicate
    /// is rejected again.
    func allows(_ other: ObservedReply) -> Bool {
      self == other || (reply == .rejected(.deadlinePassed) && other.reply == reply)
    }
  }

  func see(commitUpTo index: UInt64, _ node: SimNode) {
    guard index > node.shadow.items.count else { return }
    fail(
      "rows-durable",
      "node \(node.id) stores the rows of \(index), but its log ends at \(node.shadow.last)")
  }

  func see(_ applied: AppliedBatch, _ node: SimNode, _ boot: Boot) {
    world.mix(UInt64(truncatingIfNeeded: applied.stateHash))
    if applied.lastIndex > canonical.count {
      fail("rows", "node \(node.id) published rows of uncommitted entry \(applied.lastIndex)")
    }
    if node.injected.hasDiverged, applied.lastIndex > node.injected.divergedAfter {
      // The state was corrupted on purpose. Check only that the cluster detects it.
      guard hashes[applied.lastIndex] == applied.stateHash else { return verify(applied, node) }
      node.injected.hasDiverged = false
      node.injected.divergedUntil = applied.lastIndex
      return
    }
    compare(applied.events, node)
    if let hash = hashes[applied.lastIndex] {
      if hash != applied.stateHash {
        fail("state-hash", "the state of node \(node.id) at index \(applied.lastIndex) differs")
      }
    } else {
      hashes[applied.lastIndex] = applied.stateHash
    }
  }

  /// Checks that the same log produces the same events on every node and in every boot.
  private func compare(_ batch: EventBatch, _ node: SimNode) {
    for (position, entry) in batch.entries.enumerated() {
      let own = Array(batch.events(of: position))
      if let first = events[entry.index] {
        if first.stamp != entry.stamp || first.events != own {
          fail("events", "the events of index \(entry.index) differ at node \(node.id)")
        }
      } else {
        events[entry.index] = (entry.stamp, own)
        check(stamp: entry.stamp, at: entry.index)
      }
    }
  }

  /// Checks that a timestamp is not in the future, unless two clocks have been that far ahead.
  private func check(stamp: Int64, at index: UInt64) {
    // Monotonic clocks drift by up to a tenth while the wall clocks disagree.
    let error = stamp - (SimNode.wallStart + world.time + world.time / 10 + 1_000_000)
    guard error > 0, world.nodes.count(where: { $0.machine.wallOffsetMax >= error }) < 2 else {
      return
    }
    fail("time", "one clock has moved index \(index) by \(error / 1_000_000) s into the future")
  }

  /// Checks the response to a write. `behaviour` is the node's behaviour version when it received
  /// the request.
  func see(
    _ completion: Completion, _ operation: SimOperation, _ node: SimNode, askedAt behaviour: UInt32
  ) {
    guard let request = operation.request else {
      return fail("answers", "node \(node.id) responds to a read as if it were a write")
    }
    let id = request.header.requestID.words.3 << 8 | request.header.requestID.words.1
    switch completion.outcome {
    case .reply(let reply, let index, let stamp):
      if index > canonical.count {
        return fail(
          "answers", "node \(node.id) responds from index \(index), which is not committed")
      }
      if operation.floor > 0, index <= operation.floor {
        fail(
          "linearizable",
          "a write took effect at \(index), but began after \(operation.floor) was answered")
      }
      if replies[id] != nil { world.mark(.repeatedRequest) }
      if reply == .rejected(.deadlinePassed) { world.mark(.deadlinePassed) }
      if reply == .rejected(.behaviourRefused) { world.mark(.behaviourFallRefused) }
      if case .rejected(.orderUnknown) = reply { world.mark(.cancelFilled) }
      let told = ObservedReply(reply: reply, index: index, stamp: stamp)
      if let earlier = replies[id], !earlier.allows(told) {
        fail(
          "exactly-once",
          "a request was answered at \(earlier.index), and at \(index) by node \(node.id)")
      }
      replies[id] = told
      if expired.contains(id), reply != .rejected(.deadlinePassed) {
        fail("answers", "a request was reported as expired, but executed at \(index)")
      }
    case .expired:
      expired.insert(id)
      world.mark(.expiredOutcome)
      if let earlier = replies[id], earlier.reply != .rejected(.deadlinePassed) {
        fail(
          "answers",
          "node \(node.id) reports a request as expired that was executed at \(earlier.index)")
      }
    case .unknown: world.mark(.unknownOutcome)
    case .overloaded: world.mark(.overloaded)
    case .refused(let reason): see(refusal: reason, operation, node, askedAt: behaviour)
    }
  }

  func see(read index: UInt64, _ operation: SimOperation, _ node: SimNode, _ boot: Boot) {
    if boot.coordinator.role != .leader { world.mark(.readOnFollower) }
    if index > boot.published {
      fail("reads", "node \(node.id) confirms a read at \(index), but shows \(boot.published)")
    }
    if boot.published < operation.floor {
      fail(
        "linearizable",
        "node \(node.id) serves a read at \(boot.published) that began after \(operation.floor) was answered"
      )
    }
  }
}
