// Coordinator+Behaviour: checks local writes, forwarded writes and new members against the
// behaviour gate.
//
// Invariant: a leader decides only after applying all entries from earlier terms, so it never
// rejects a request that is already in the log.
// Not here: the rules (BehaviourGate), raises without an operator (Coordinator+AutomaticRaise), and accepting
// peer connections (Coordinator+Handshake).

import Raft
import Schema
import Wire

extension Coordinator {
  private func rejectionReason(toVersion version: UInt32) -> String? {
    guard let members = consensus.configuration?.members else { return nil }
    return gate.rejectionReason(
      to: version, inForce: machine.behaviourVersion, members: members, peers: peers)
  }

  /// Checks local clients' requests to raise the behaviour version before they are proposed, and
  /// rejects those that `BehaviourGate` forbids.
  mutating func rejectRaises(_ effects: inout Effects) {
    for raise in gate.waiting({ pending.contains($0) })
    where !queue.isInFlight(raise.request) && machine.outcomeRow(of: raise.request) == nil {
      if let reason = rejectionReason(toVersion: raise.version) {
        complete(raise.request, .refused(reason), &effects)
      } else {
        gate.agree(to: raise, inForce: machine.behaviourVersion)
      }
    }
  }

  /// Returns whether a forwarded upgrade request may be logged. If not, sends the reason to `peer`.
  mutating func agrees(
    to raise: BehaviourGate.Raise, from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) -> Bool {
    let known = gate.refusal(of: raise.request)
    guard let reason = known ?? rejectionReason(toVersion: raise.version) else {
      gate.agree(to: raise, inForce: machine.behaviourVersion)
      return true
    }
    if known == nil { gate.refuse(raise.request, reason) }
    let refusal = PeerMessage.Refusal(
      term: consensus.term, request: raise.request, reason: reason)
    effects.send(.refusal(refusal), to: peer, now)
    return false
  }

  /// Handles the leader's rejection of a write that this node forwarded. A rejection from an
  /// earlier leader is ignored, because the current one may have logged the write.
  mutating func take(
    _ refusal: PeerMessage.Refusal, from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    guard consensus.leader == peer, consensus.term == refusal.term else { return }
    if refusal.request == gate.automatic.request {
      automaticRaiseRejected(refusal, by: peer, now, &effects)
    }
    complete(refusal.request, .refused(refusal.reason), &effects)
  }

  /// Returns a rejection if a joining node does not support the active or pending behaviour
  /// version.
  func versionRejection(to request: MemberRequest) -> ClusterResult? {
    let id: NodeID
    switch request {
    case .add(let newcomer, _, _, _), .replace(_, let newcomer, _, _): id = newcomer
    case .promote, .remove: return nil
    }
    // Until this leader may propose, the log may contain a version upgrade that it has not applied.
    guard mayPropose else { return .refused(MembershipError(.notCommittedYet)) }
    let version = gate.pendingVersion(inForce: machine.behaviourVersion) { queue.isInFlight($0) }
    guard let handshake = peers.unknown.first(where: { $0.node == id }) else {
      let isMember = consensus.configuration?.member(id) != nil
      return isMember ? nil : .refused(MembershipError(.notHeardFrom(id)))
    }
    guard !handshake.applies(version) else { return nil }
    return .refused(
      "node \(id) supports behaviour versions \(handshake.versions.lowerBound) to"
        + " \(handshake.versions.upperBound), but the cluster is at version \(version); upgrade the"
        + " node first")
  }
}
