// Coordinator+Reads: linearizable reads on any node, using a read index (Raft thesis, section 6.4).
//
// Invariant: each ticket completes exactly once. It is either ready, after the applied batch that
// contains its read index, or it fails, at the latest after the request timeout.
// Not here: executing the read (Node's publisher).

import Raft

extension Coordinator {
  /// Requests a linearizable read. All reads from one iteration share a confirmation round.
  public mutating func read(_ ticket: UInt64, _ now: Moment, _ effects: inout Effects) {
    guard mayServe, !isBelowMinimum, reads.add(ticket, now.monotonic) else {
      effects.readsFailed.append(ticket)
      return
    }
  }

  /// Fails the reads that are waiting for a disk write or for a leader. Call it when the local disk
  /// is full.
  public mutating func failHeldReads(_ effects: inout Effects) {
    let reach = max(applied.hasCapacity ? consensus.durableIndex.value : 0, applied.handedOut)
    effects.readsFailed += reads.takeHeld(above: reach, isLed: consensus.leader != nil)
  }

  mutating func flushReads(_ now: Moment, _ effects: inout Effects) {
    if injector.bug == .readsWithoutQuorum, forwarding.sentTo?.role == .leader,
      let round = reads.begin(now.monotonic), injector.has(.readsWithoutQuorum)
    {
      reads.confirm(round, index: applied.handedOut, now.monotonic)
    }
    if consensus.leader != nil, let round = reads.begin(now.monotonic) {
      load.readRounds += 1
      consensus.requestRead(round, &output)
      collect(now, &effects)
    }
    let isEarly = injector.bug == .readsBeforeApply
    reads.take(upTo: isEarly ? .max : applied.handedOut) { ticket, index in
      if index > applied.handedOut { _ = injector.has(.readsBeforeApply) }
      effects.readsReady.append(ReadReady(ticket: ticket, index: LogIndex(index)))
    }
  }
}
