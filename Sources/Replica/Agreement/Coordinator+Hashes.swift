// Coordinator+Hashes: compares the voters' state hashes at fixed log indexes, and fences a node
// (takes it out of service) if its hash differs from the majority's.
//
// Invariants:
//   * Impairment defines the restrictions on a fenced node.
//   * While no hash can reach a majority, no client write enters the log.
// Not here: scheduling reports (StateReports), counting them (HashAgreement), comparing with the
// local hash (StateFence), and fetching a replacement state (Coordinator+SnapshotTransfer).

import Raft
import Schema
import Wire

extension Coordinator {
  /// Sends this node's hash reports to the leader or, on the leader, proposes all pending reports.
  /// Runs on every iteration.
  mutating func flushReports(_ now: Moment, _ effects: inout Effects) {
    let votes = machine.marker.configuration?.isVoter(identity.id) ?? false
    reports.refresh(from: machine, votes: votes || injector.bug == .learnersCountInHash)
    guard !reports.isEmpty, may(.report) else { return }
    let leader = consensus.leader
    if mayPropose {
      let due = reports.due(in: consensus.term, to: leader, now.monotonic)
      let next = reports.next(with: due, in: consensus.term, machine.agreement)
      guard !next.isEmpty, consensus.canPropose,
        propose(systemEntries: next.map { .hash($0) }, now, &effects) != nil
      else { return }
      reports.propose(next.count)
    } else if let leader, leader != identity.id {
      for report in reports.due(in: consensus.term, to: leader, now.monotonic) {
        effects.send(.report(report), to: leader, now)
      }
    }
  }

  /// Proposes a log entry that contains only system entries.
  private mutating func propose(
    systemEntries: [SystemEntry], _ now: Moment, _ effects: inout Effects
  ) -> EntryID? {
    let stamp = nextStamp(now)
    let payload = EntryPayload.encode(stamp: stamp, requests: [], systemEntries: systemEntries)
    guard let entry = consensus.propose(payload, .command, &output) else { return nil }
    stamps.last = stamp
    collect(now, &effects)
    return entry
  }

  /// Queues a follower's hash report for the log.
  mutating func take(_ report: HashReport, from peer: NodeID) {
    guard consensus.role == .leader, report.node == peer, report.index <= consensus.commit.value
    else { return }
    reports.take(report, in: consensus.term, machine.agreement)
  }

  /// Proposes an entry after which all replicas compare their states, as used by `exctl verify`.
  /// The hashes appear in each node's `status.hashes`, and the result in `status.agreement`.
  ///
  /// - Returns: The entry's index, or `nil` if this node is not the leader or cannot propose now.
  public mutating func compareStates(_ now: Moment, _ effects: inout Effects) -> UInt64? {
    guard mayPropose, !machine.marker.genesisHash.isEmpty, consensus.canPropose else { return nil }
    return propose(systemEntries: [.point], now, &effects)?.index.value
  }

  /// Fails pending requests and requests a rebuild if the local state is unusable. Runs on every
  /// iteration.
  mutating func watchState(_ effects: inout Effects) {
    // Release the entries that this node will never apply. Otherwise the log window would fill up
    // and the node would stop acknowledging entries.
    if !may(.apply) { consensus.entriesApplied(upTo: consensus.commit) }
    guard let reason = reason(.damagedStore) ?? reason(.wrongState) else { return }
    updateCampaignPermission()
    abandon(&effects)
    guard !health.hasRequestedRebuild else { return }
    health.hasRequestedRebuild = true
    effects.rebuild = reason
  }
}
