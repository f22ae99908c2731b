// Coordinator+Members: runs operators' membership changes and reports their outcomes.
//
// Invariant: each request is answered exactly once. It is either rejected without effect,
// committed, or unknown because this node lost leadership first.
// Not here: the membership rules (Consensus+Membership), and accepting peer connections
// (Coordinator+Handshake).

import Raft

/// A membership change requested by an operator.
public enum MemberRequest: Hashable, Sendable {
  /// Adds a node that is already running and waiting to join. With `promote`, it becomes a voter
  /// once it has caught up. An `incarnation` of 0 means the one from the node's handshake.
  case add(NodeID, address: String, promote: Bool, incarnation: UInt64 = 0)
  case promote(NodeID)
  case remove(NodeID)
  /// Atomically replaces the first node with the second, once the second has caught up.
  case replace(NodeID, with: NodeID, address: String, incarnation: UInt64 = 0)
}

/// The response to a `MemberRequest`.
public struct MemberResponse: Hashable, Sendable {
  public var ticket: UInt64
  /// `.done` once the change's first entry is committed. `Coordinator.members` shows its later
  /// progress.
  public var outcome: ClusterResult
}

/// A membership change that is waiting to be committed.
struct MemberChange {
  var ticket: UInt64
  var entry: EntryID
}

extension Coordinator {
  /// Requests a membership change. The response appears in `Effects.memberResponses`.
  public mutating func changeMembers(
    _ request: MemberRequest, _ ticket: UInt64, _ now: Moment, _ effects: inout Effects
  ) {
    func respond(_ outcome: ClusterResult) {
      effects.memberResponses.append(MemberResponse(ticket: ticket, outcome: outcome))
    }
    guard consensus.role == .leader else { return respond(.notLeader(consensus.leader)) }
    guard mayServe else {
      return respond(
        .refused(
          "this leader is about to hand over: try again", code: MembershipError(.handingOver).code
        ))
    }
    // Check the old member first. If the new node were reported as not heard from, exctl would keep
    // retrying a request that cannot succeed.
    if case .replace(let old, _, _, _) = request, consensus.configuration?.member(old) == nil {
      return respond(.refused(MembershipError(.unknown(old))))
    }
    if let refusal = versionRejection(to: request) { return respond(refusal) }
    let change: MembershipChange
    switch request {
    case .add(let id, let address, let promote, let incarnation):
      guard let member = newcomer(id, address, incarnation) else {
        return respond(.refused(MembershipError(.notHeardFrom(id))))
      }
      change = .addLearner(member, promote: promote)
    case .promote(let id): change = .promote(id)
    case .remove(let id): change = .remove(id)
    case .replace(let old, let id, let address, let incarnation):
      guard let member = newcomer(id, address, incarnation) else {
        return respond(.refused(MembershipError(.notHeardFrom(id))))
      }
      change = .replace(old, with: member)
    }
    do throws(MembershipError) {
      let entry = try consensus.changeMembership(change, &output)
      memberChanges.append(MemberChange(ticket: ticket, entry: entry))
    } catch {
      respond(.refused(error))
    }
    collect(now, &effects)
    configurationChanged()
  }

  /// Returns whether this node has accepted a handshake from the peer.
  public func knows(_ peer: NodeID) -> Bool { peers.handshake(of: peer) != nil }

  /// Returns the member to add. Its incarnation comes from its handshake unless one is given.
  private func newcomer(_ id: NodeID, _ address: String, _ incarnation: UInt64) -> Member? {
    if let known = consensus.configuration?.member(id) {
      // Let Raft reject an existing member, since it gives a more precise reason.
      return Member(id: id, incarnation: known.incarnation, address: address)
    }
    if incarnation != 0 { return Member(id: id, incarnation: incarnation, address: address) }
    return peers.unknown.first { $0.node == id }.map {
      Member(id: id, incarnation: $0.incarnation, address: address)
    }
  }

  /// Answers the changes that have committed or whose leader has stepped down. Runs on every
  /// iteration.
  mutating func respondToMemberChanges(_ effects: inout Effects) {
    guard !memberChanges.isEmpty else { return }
    memberChanges.removeAll { change in
      let outcome: ClusterResult
      if consensus.commit >= change.entry.index, consensus.term == change.entry.term {
        outcome = .done(index: change.entry.index.value)
      } else if consensus.term != change.entry.term || consensus.role != .leader {
        outcome = .unknown
      } else {
        return false
      }
      effects.memberResponses.append(MemberResponse(ticket: change.ticket, outcome: outcome))
      return true
    }
  }

  /// The status of each member. Only the leader knows replication progress.
  public var members: [MemberStatus] { consensus.members }

  /// The nodes to connect to, or `nil` without a configuration. This includes the nodes that may still belong to an
  /// older cluster.
  public var contacts: Contacts? {
    guard let configuration = consensus.configuration else { return nil }
    return Contacts(
      members: consensus.contacts + outsiders.map { Member(id: $0, incarnation: 0) }
        + formerContacts,
      highestID: configuration.highestID,
      nameThisNode: configuration.incarnation(of: identity.id) == identity.incarnation)
  }
}
