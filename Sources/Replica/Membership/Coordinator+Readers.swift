// Coordinator+Readers: adds and removes read replicas automatically.
//
// The leader adds any read replica that connects and removes those that stop responding, so scaling
// needs no operator action.
// Invariants:
//   * Read replicas never vote, so commits never depend on them.
//   * No read replica joins until the behaviour version shows that all members support them.
// Not here: their ids (Raft.NodeID), and checking that a peer knows the cluster secret (Node).

import Raft
import Schema

extension Coordinator {
  /// Adds or removes one read replica, if this node is the leader. Call it about once a second.
  ///
  /// - Parameter address: Returns the address that a connecting node advertised.
  /// - Returns: A log message describing the change that was started, if any.
  public mutating func updateReadReplicas(
    _ now: Moment, _ effects: inout Effects, address: (NodeID) -> String
  ) -> String? {
    guard consensus.role == .leader, mayServe, machine.behaviourVersion >= Behaviour.users else {
      return nil
    }
    guard let change = nextReaderRemoval() ?? nextReaderAddition(address) else { return nil }
    do throws(MembershipError) {
      _ = try consensus.changeMembership(change, &output)
    } catch {
      // Another change is in progress or the learner limit is reached. The replica will keep
      // retrying.
      return nil
    }
    collect(now, &effects)
    configurationChanged()
    return switch change {
    case .addLearner(let member, _): "adding read replica \(member.id) at \(member.address)"
    case .remove(let id): "removing read replica \(id): it has stopped responding"
    case .promote, .replace: nil
    }
  }

  private func nextReaderRemoval() -> MembershipChange? {
    consensus.members.first {
      $0.member.id.isReader && ($0.ticksSinceContact ?? 0) > settings.readReplicaTimeoutTicks
    }.map { .remove($0.member.id) }
  }

  private mutating func nextReaderAddition(_ address: (NodeID) -> String) -> MembershipChange? {
    let isFull = consensus.members.count { $0.standing == .learner } >= Configuration.learnersMax
    guard !isFull, let handshake = peers.takeReader() else { return nil }
    guard handshake.applies(machine.behaviourVersion),
      consensus.configuration?.member(handshake.node) == nil
    else { return nil }
    let member = Member(
      id: handshake.node, incarnation: handshake.incarnation, address: address(handshake.node))
    // Remove an unresponsive replica at the same address, which would otherwise block the new one
    // until it times out.
    let silenceMax = settings.consensus.stableTicks
    let former = consensus.members.first {
      $0.member.id.isReader && !member.address.isEmpty && $0.member.address == member.address
        && ($0.ticksSinceContact ?? 0) > silenceMax
    }
    if let former { return .remove(former.member.id) }
    return .addLearner(member, promote: false)
  }
}
