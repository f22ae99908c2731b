// Coordinator+Inspection: exposes internal state to the simulator and benchmarks.
//
// Invariant: nothing here affects the node's behaviour.
// Not here: the status shown to operators (Coordinator+Status).

import Raft
import Schema

extension Coordinator {
  /// The use of the exchange's fixed limits.
  package var limitUsage: [LimitUsage] { machine.exchange.limitUsage }

  /// Whether any symbol is in a call auction.
  package var hasRunningCall: Bool { !machine.exchange.runningCalls.isEmpty }

  /// The id of the last log entry, which may not be durable yet.
  package var lastID: EntryID { consensus.lastID }

  /// The last index that Raft considers durable on this node.
  package var durableIndex: UInt64 { consensus.durableIndex.value }

  /// Returns the term of the entry at `index`, or `nil` if the entry is not in memory.
  package func term(at index: UInt64) -> UInt64? { consensus.term(at: LogIndex(index))?.value }

  /// Whether the node has lost its vote and is querying the other voters for their terms.
  package var isVoteUnreadable: Bool { consensus.voteUnreadable }

  /// The last Raft message that this process has rejected as impossible.
  package var rejectedMessage: RejectedMessage? { consensus.rejected }

  /// Whether this leader stays although another voter seems faster.
  package var isExcusedLeader: Bool { health.probes.placement.isExcused }

  /// Whether a recent round trip was long enough to count against a leader.
  package var hasSlowLink: Bool {
    health.probes.peers.all.contains { Latency.isMuchLonger(tail: $0.roundTrips.peak, than: 0) }
  }

  /// Describes a queue or table that exceeds its limit, or `nil` if none does.
  package var exceededLimit: String? {
    if pending.count > settings.pendingMax { return "\(pending.count) writes are pending" }
    if queue.count > settings.queueMax { return "\(queue.count) commands are queued" }
    if reads.count > settings.readsMax { return "\(reads.count) reads are pending" }
    if applied.outstandingCount > settings.batchesOutstandingMax {
      return "\(applied.outstandingCount) batches are outstanding"
    }
    if server.transferCount > settings.snapshotTransfersMax {
      return "\(server.transferCount) snapshot transfers are running"
    }
    return nil
  }

  /// The id of the entry that immediately precedes the first entry of the on-disk log.
  package var logStart: EntryID { retention.base }

  /// The newest index at which a majority agreed on the state, or 0 if none is known.
  package var agreedIndex: UInt64 { machine.agreement.lastAgreed?.index ?? 0 }

  /// The hash mismatch that fenced this node, if any. A corrupt store does not set it.
  package var fence: StateFence? { machine.record.fence }

  /// Counts how often this process has reached each of the marked code paths in Raft.
  package var raftMarks: MarkCounts { consensus.marks }

  /// The timestamp of the last applied entry, in microseconds since 1970.
  package var logStamp: Int64 { machine.marker.stamp }

  /// The active behaviour version at the applied index.
  package var behaviourVersion: UInt32 { machine.behaviourVersion }

  /// The hash of the engine's rows only, at the applied index.
  package var exchangeHash: UInt128 { machine.exchange.stateHash }

  /// Returns the exchange's violated invariants, if any.
  package func brokenInvariants() -> [String] {
    var broken = machine.checkInvariants()
    for (asset, sum) in machine.conservation() where sum != 0 {
      broken.append("asset \(asset.value) sums to \(sum)")
    }
    return broken
  }

  /// Returns the faults listed in the node's status.
  package func faultDescriptions(_ now: Moment) -> [String] { status(now).faults }
}
