// BehaviourGate: stops the leader from logging a behaviour version that some member cannot apply.
// This keeps a rolling upgrade safe while nodes run different binaries.
//
// Invariants:
//   * The leader accepts a version only if every other member's latest handshake says that it
//     supports that version. The minimum version is exempt, because a peer without it is rejected.
//   * A leader never accepts a forwarded request that it rejected earlier in its term, because the
//     follower may already have reported the rejection to its client.
//   * A cluster is bootstrapped at a version that all members support, and never below the minimum.
//   * A node can join only if it supports the active version and any version that is being
//     proposed.
// Not here: when the gate is consulted (Coordinator+Behaviour), and the effects of a version and
// the rule that it never decreases (Engine).

import Raft
import Schema
import Wire

/// Tracks the behaviour version upgrades that this node has accepted or rejected.
struct BehaviourGate {
  /// A request to raise the behaviour version.
  struct Raise {
    var request: RequestID
    var version: UInt32
  }

  private struct Refusal {
    var request: RequestID
    var reason: String
  }

  /// The number of decisions to remember. A follower retries a rejected write within seconds.
  private static let rememberedMax = 256

  let node: NodeID
  /// The behaviour versions that this binary supports.
  let versions: ClosedRange<UInt16>
  /// The lowest version at which this binary serves.
  let minimum: UInt32
  var automatic = AutomaticRaise()
  var injector = BugInjector<ReplicaBug>()
  /// Upgrade requests from this node's clients. Some may have completed already.
  private var own: [Raise] = []
  /// Forwarded requests that this node rejected during its current term as leader.
  private var refused: [Refusal] = []
  /// Requests that this node accepted during its current term as leader.
  private var agreed: [Raise] = []

  init(node: NodeID, minimum: UInt32, newest: UInt32) {
    (self.node, self.minimum) = (node, minimum)
    // The range starts at the first version, because release 0.6 sends probes and admin requests only to peers whose
    // range contains the versions that introduced them.
    versions = UInt16(Behaviour.first)...UInt16(clamping: newest)
  }

  var hasRefused: Bool { !refused.isEmpty }

  /// Forgets which upgrade requests were accepted or rejected, because the leader has changed.
  mutating func leadershipChanged() {
    refused.removeAll()
    agreed.removeAll()
    automatic.rejection = nil
  }

  // MARK: Raising the version

  /// Returns the reason to reject an upgrade to `version`, or `nil` if it can be logged. Returns
  /// `nil` for a version at or below the active one, which the engine handles itself.
  ///
  /// An unknown version must never enter the log, because a later binary would accept the entry
  /// that this one rejected.
  ///
  /// - Parameter peers: The latest handshake of each peer.
  func rejectionReason(
    to version: UInt32, inForce: UInt32, members: [Member], peers: Peers
  ) -> String? {
    guard version > max(inForce, minimum) else { return nil }
    guard version <= versions.upperBound else {
      return
        "behaviour version \(version) is refused: node \(node), the leader, supports"
        + " versions \(versions.lowerBound) to \(versions.upperBound); upgrade it first"
    }
    for member in members where member.id != node {
      if let reason = rejectionReason(to: version, of: member, peers) {
        return injector.has(.raisesUnasked) ? nil : reason
      }
    }
    return nil
  }

  private func rejectionReason(
    to version: UInt32, of member: Member, _ peers: Peers
  ) -> String? {
    let name = "behaviour version \(version) is refused: node \(member.id)"
    let known = peers.handshake(of: member)
    if member.id.isReader, known?.applies(version) != true, !peers.isConnected(member.id) {
      return
        "\(name) is a read replica that has left; retry in a few seconds, when it has been removed"
    }
    guard let handshake = known else {
      return
        "\(name) has not said which versions it supports; start it so that it connects to"
        + " the leader (node \(node)), or remove it"
    }
    guard !handshake.applies(version) else { return nil }
    return
      "\(name) supports versions \(handshake.versions.lowerBound) to"
      + " \(handshake.versions.upperBound); upgrade or remove it first"
  }

  /// Records an upgrade request from a local client.
  mutating func add(own raise: Raise, waits: (RequestID) -> Bool) {
    own = waiting(waits) + [raise]
  }

  /// Returns the local upgrade requests that are still pending.
  func waiting(_ waits: (RequestID) -> Bool) -> [Raise] { own.filter { waits($0.request) } }

  /// Records an upgrade request that the leader accepted.
  mutating func agree(to raise: Raise, inForce: UInt32) {
    agreed.removeAll { $0.version <= inForce || $0.request == raise.request }
    agreed.append(raise)
    if agreed.count > Self.rememberedMax { agreed.removeFirst() }
  }

  /// Records a forwarded request that the leader rejected.
  mutating func refuse(_ request: RequestID, _ reason: String) {
    refused.append(Refusal(request: request, reason: reason))
    if refused.count > Self.rememberedMax { refused.removeFirst() }
  }

  /// Returns the reason for which a forwarded request was rejected earlier, or `nil` if it was not.
  func refusal(of request: RequestID) -> String? {
    refused.first { $0.request == request }?.reason
  }

  // MARK: Bootstrapping and joining

  /// Returns the newest version that all members of a new cluster support. A member that has sent
  /// this node no handshake, perhaps because another node activated it, is assumed to support only
  /// the minimum.
  func newestForAll(_ members: [Member], peers: Peers) -> UInt32 {
    var newest = UInt32(versions.upperBound)
    for member in members where member.id != node {
      let handshake = peers.handshake(of: member)
      newest = min(newest, handshake.map { UInt32($0.versions.upperBound) } ?? minimum)
    }
    return newest
  }

  /// Returns the version that a new member must support: the active one, the minimum, or one that this leader has
  /// accepted but not yet applied.
  func pendingVersion(inForce: UInt32, isInFlight: (RequestID) -> Bool) -> UInt32 {
    agreed.filter { isInFlight($0.request) }.map(\.version).reduce(max(inForce, minimum), max)
  }
}
