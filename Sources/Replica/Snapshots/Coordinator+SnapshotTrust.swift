// Coordinator+SnapshotTrust: decides which snapshots are safe to send. A diverged state that
// spreads to other nodes could become the majority.
//
// Invariant: a source has its state compared with the other voters' before sending it, and stops
// sending if the state is disputed.
// Not here: counting reports (HashAgreement), and the comparison timeout (SnapshotServer).

import Raft

extension Coordinator {
  /// Aborts the transfers of unconfirmed snapshots that have since been disputed.
  mutating func endContradicted() {
    for snapshot in server.unconfirmed where trust(since: snapshot.index.value) == .disputed {
      if injector.has(.sendsContradicted) { continue }
      server.contradicted(snapshot)
    }
  }

  /// Returns whether the voters' hash reports confirm or dispute a requested snapshot, or are still
  /// undecided.
  func trustToSend(_ snapshot: EntryID?) -> StateTrust {
    var trust = snapshot.map { self.trust(since: $0.index.value) } ?? .open
    if trust != .agreed, injector.has(.servesUncompared) { trust = .agreed }
    if trust == .disputed, injector.has(.sendsContradicted) { trust = .open }
    return trust
  }

  /// Returns whether a majority has confirmed the snapshot being sent to `peer`, or `nil` if none
  /// is being sent or its transfer is about to be aborted.
  package func sendsAgreed(to peer: NodeID) -> Bool? {
    guard let isAgreed = server.isAgreed(for: peer), let snapshot = server.sent(to: peer) else {
      return nil
    }
    if isAgreed || injector.bug == .sendsContradicted { return isAgreed }
    return trust(since: snapshot.index.value) == .disputed ? nil : false
  }

  /// Returns whether the voters' hash reports confirm or dispute the local state at `index`, or are
  /// still undecided.
  private func trust(since index: UInt64) -> StateTrust {
    machine.agreement.trust(in: machine.record.samples, since: index, counts: { reportCounts($0) })
  }

  /// A point at which the hashes differ and too few voters have reported to decide which is wrong.
  package var dispute: HashAgreement.Point? {
    machine.agreement.dispute(counts: { reportCounts($0) })
  }

  /// Returns whether a node's report counts while there is no majority. It does not if the node is
  /// no longer a voter, or has reported that its state is unusable or was replaced.
  private func reportCounts(_ node: NodeID) -> Bool {
    guard machine.marker.configuration?.isVoter(node) ?? false else { return false }
    return node == identity.id
      ? !hasObsoleteReport : health.of(node).isDisjoint(with: [.fenced, .stateReplaced])
  }

  /// Whether this node has an undecided hash report for a state that it has since replaced, either
  /// with a snapshot or by replaying the log with a different result.
  var hasObsoleteReport: Bool {
    machine.agreement.hasOldReport(
      of: identity.id, before: machine.record.ownFrom, machine.record.samples)
  }

  // MARK: Comparing

  /// Starts or requests a state comparison for a snapshot that a peer is waiting for.
  mutating func requestComparison(_ now: Moment, _ effects: inout Effects) {
    guard let index = server.wantsComparison, mayServe else { return }
    let trust = trust(since: index)
    guard trust != .agreed,
      reports.mayCompare(isDisputed: trust == .disputed, now.monotonic)
    else { return }
    guard consensus.role != .leader else { return compare(now, &effects) }
    guard let leader = consensus.leader else { return }
    reports.compared(now.monotonic)
    effects.send(.snapshot(.compare(atLeast: index)), to: leader, now)
  }

  mutating func compare(_ now: Moment, _ effects: inout Effects) {
    guard reports.mayCompare(isDisputed: false, now.monotonic), compareStates(now, &effects) != nil
    else { return }
    reports.compared(now.monotonic)
  }
}
