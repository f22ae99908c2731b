// Coordinator+Readers: adds and removes read replicas automatically.
//
// The leader adds any read replica that connects and removes those that stop responding, so scaling
// needs no operator action.
// Invariants:
//   * Read replicas never vote, so commits never depend on them.
//   * A read replica that has left is kept for a long time, so that it can resume from the log. It is removed early
//     only if it is in the way.
// Not here: their ids (Raft.NodeID), and checking that a peer knows the cluster secret (Node).

import Raft

extension Coordinator {
  /// Adds or removes one read replica, if this node is the leader. Call it about once a second.
  ///
  /// - Parameter address: Returns the address that a connecting node advertised.
  /// - Returns: A log message describing the change that was started, if any.
  public mutating func updateReadReplicas(
    _ now: Moment, _ effects: inout Effects, address: (NodeID) -> String
  ) -> String? {
    guard consensus.role == .leader, mayServe else { return nil }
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

  /// The read replicas that have not responded for longer than an election or a short stall would explain.
  private var silentReaders: [MemberStatus] {
    consensus.members.filter {
      $0.member.id.isReader && ($0.ticksSinceContact ?? 0) > settings.consensus.stableTicks
    }
  }

  private func nextReaderRemoval() -> MembershipChange? {
    let expired = consensus.members.first {
      $0.member.id.isReader && ($0.ticksSinceContact ?? 0) > settings.readReplicaTimeoutTicks
    }
    return (expired ?? silentReaders.first { blocksUpgrade($0.member) }).map {
      .remove($0.member.id)
    }
  }

  /// Returns whether the member would make this leader reject its own newest behaviour version.
  ///
  /// The gate cannot simply ignore such a member: if it came back, it would receive entries that it cannot apply.
  private func blocksUpgrade(_ member: Member) -> Bool {
    let newest = UInt32(gate.versions.upperBound)
    return machine.behaviourVersion < newest && peers.handshake(of: member)?.applies(newest) != true
  }

  private mutating func nextReaderAddition(_ address: (NodeID) -> String) -> MembershipChange? {
    // Until this leader may propose, the log may contain a version upgrade that it has not applied.
    guard mayPropose, let configuration = consensus.configuration,
      let handshake = peers.takeReader()
    else { return nil }
    let version = gate.pendingVersion(inForce: machine.behaviourVersion) { queue.isInFlight($0) }
    // A replica that predates a restore has the same genesis, but this cluster rejects its connections.
    guard handshake.applies(version), configuration.member(handshake.node) == nil,
      handshake.configuration?.lineage ?? configuration.lineage == configuration.lineage
    else { return nil }
    let member = Member(
      id: handshake.node, incarnation: handshake.incarnation, address: address(handshake.node))
    // Remove a silent replica that has the new one's address, or that takes the last place.
    let silent = silentReaders
    let isFull = configuration.learners.count >= Configuration.learnersMax
    let former =
      silent.first { !member.address.isEmpty && $0.member.address == member.address }
      ?? (isFull ? silent.max { $0.ticksSinceContact ?? 0 < $1.ticksSinceContact ?? 0 } : nil)
    if let former { return .remove(former.member.id) }
    return .addLearner(member, promote: false)
  }
}
