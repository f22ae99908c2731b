// Coordinator+Origin: stops a restored or recovered cluster from serving while the original cluster
// is still running.
//
// Clusters that share a genesis differ in their lineage. The first has lineage 0, and a cluster
// restored from a snapshot or recovered from one node has a higher lineage than its source. If
// configured peers respond with a lower lineage, this cluster yields to theirs.
//
// Invariants:
//   * No node of a recovered cluster serves or leads until its configured peers have had time to
//     respond. Without such peers, a new cluster still waits for a second.
//   * A cluster that has never served stays blocked once any such peer has responded, even across
//     restarts and however long the peer is silent. The peer may be down only temporarily.
//   * A cluster that has served yields while enough such peers respond to form a majority.
//   * The older cluster takes no action, so it can run a version without this check.
// Not here: rejecting connections between the two clusters (Coordinator+Handshake), and generating
// a lineage (Storage).

import Raft

/// What this node knows about the cluster from which its own was recovered.
struct Origin {
  enum Standing: Hashable {
    /// This cluster may serve.
    case free
    /// Waiting to see whether these peers still belong to the older cluster.
    case waiting([NodeID])
    /// This cluster must not serve, because these peers still belong to the older cluster.
    case yielding([NodeID])
  }

  var standing = Standing.free
  /// Whether this cluster has never had a leader.
  var isUnused: Bool
  /// When the wait for peers started, in monotonic microseconds. It is `nil` before the first tick,
  /// and far in the past once the wait is over.
  var waitingSince: Int64?
  /// The peers that responded as members of an older cluster, and when each last did so, in
  /// monotonic microseconds.
  var heard: [(node: NodeID, at: Int64)] = []

  /// Determines from the configuration and the log whether this cluster has ever had a leader.
  ///
  /// - Parameter last: The last log entry, or `nil` if it has been applied.
  init(_ configuration: Configuration?, last: Entry?, of node: Member) {
    // The cluster is unused if the log still ends with the recovery entry. Any leader would have
    // appended another entry, and any former member would have raised the highest id.
    isUnused =
      last?.kind == .configuration && configuration?.lineage == node.incarnation
      && configuration?.members.map(\.id) == [node.id] && configuration?.highestID == node.id
  }
}

extension Coordinator {
  /// How long to wait for peers after startup, in microseconds. Peers try to connect several times
  /// per second.
  private static let peerWait: Int64 = 5_000_000
  /// How long a new cluster without peers waits. Its ids derive from the second in which it first serves, which must
  /// differ from that of an earlier restore.
  private static let epochWait: Int64 = 1_000_000
  /// How long a peer's response stays valid, in microseconds.
  private static let memory: Int64 = 60_000_000

  private var lineage: UInt64 { consensus.configuration?.lineage ?? 0 }

  /// The configured peers that are not members of this cluster. Empty unless the cluster was
  /// restored or recovered.
  var outsiders: [NodeID] {
    guard let configuration = consensus.configuration, configuration.lineage != 0 else { return [] }
    return admission.voters.filter { $0 != identity.id && configuration.member($0) == nil }
  }

  // MARK: Peer responses

  /// Records the lineage that a connecting peer sent in its handshake.
  mutating func noteExchange(
    of handshake: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) {
    guard let other = handshake.configuration else { return }
    note(other.lineage, of: handshake.node, now, &effects)
  }

  /// Handles a peer's rejection of this node's handshake. Parses the peer's lineage from the
  /// reason, whose wording is defined in `rejectionReason(to:)`.
  public mutating func refused(
    by peer: NodeID, _ reason: String, _ now: Moment, _ effects: inout Effects
  ) {
    guard let name = reason.ranges(of: ", node \(peer) to cluster \(machine.marker.clusterID)").last
    else { return }
    let rest = reason[name.upperBound...]
    if rest.first == ":" { return note(0, of: peer, now, &effects) }
    if rest.first == "-", let other = UInt64(rest.dropFirst().prefix(16), radix: 16) {
      note(other, of: peer, now, &effects)
    }
  }

  private mutating func note(
    _ other: UInt64, of peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    guard other < lineage, outsiders.contains(peer) else { return }
    origin.heard.removeAll { $0.node == peer }
    origin.heard.append((peer, now.monotonic))
    // Persist the response as a directory boot. It uses this cluster's lineage as the incarnation,
    // which cannot collide with a real directory of that peer.
    guard origin.isUnused,
      rollbacks.take(DirectoryBoot(node: peer, incarnation: lineage, age: 1, nonce: 0))
    else { return }
    effects.boots = rollbacks.heard
  }

  private func hasResponded(_ peer: NodeID) -> Bool {
    rollbacks.heard.contains { $0.node == peer && $0.incarnation == lineage }
  }

  // MARK: Deciding whether to serve

  /// Re-evaluates whether this cluster may serve. Runs on every tick, before Raft can campaign.
  mutating func watchOrigin(_ now: Moment, _ effects: inout Effects) {
    let standing = evaluateOrigin(now)
    guard standing != origin.standing else { return }
    origin.standing = standing
    updateCampaignPermission()
    guard standing != .free else { return }
    consensus.stepDown(&output)
    collect(now, &effects)
    abandon(&effects)
  }

  private mutating func evaluateOrigin(_ now: Moment) -> Origin.Standing {
    let others = outsiders
    if consensus.role == .leader { origin.isUnused = false }
    guard !others.isEmpty || origin.isUnused else { return .free }
    if origin.isUnused {
      let responded = others.filter { hasResponded($0) }
      if !responded.isEmpty { return .yielding(responded) }
    } else {
      origin.heard.removeAll { now.monotonic - $0.at > Self.memory }
      let responding = others.filter { peer in origin.heard.contains { $0.node == peer } }
      if 2 * responding.count > others.count { return .yielding(responding) }
    }
    let since = origin.waitingSince ?? now.monotonic
    // If there is a leader, it has already completed the wait.
    let wait = others.isEmpty ? Self.epochWait : Self.peerWait
    let hasWaited = now.monotonic - since >= wait || consensus.leader != nil
    origin.waitingSince = hasWaited ? .min / 2 : since
    return hasWaited ? .free : .waiting(others)
  }

  /// The one-sentence reason why this cluster is not serving, or `nil` if it may serve.
  var reasonNotToServe: String? {
    let name = clusterName(consensus.configuration)
    switch origin.standing {
    case .free: return nil
    case .waiting([]):
      return "cluster \(name) was restored or recovered, and serves within a second"
    case .waiting(let peers):
      return "cluster \(name) was restored or recovered: before serving, this node waits"
        + " \(Self.peerWait / 1_000_000) s to see whether \(Self.list(peers)) in --peers still"
        + " \(peers.count == 1 ? "serves" : "serve") the original cluster"
    case .yielding(let peers):
      return "cluster \(name) was restored or recovered, but \(Self.list(peers)) still"
        + " \(peers.count == 1 ? "belongs" : "belong") to the original cluster, so this node"
        + " will not serve: to replace a lost member, start it with an empty data directory and"
        + " a new id, then run `exctl member replace`; to keep this cluster, stop the other"
        + " nodes permanently and remove them from --peers"
    }
  }

  private static func list(_ nodes: [NodeID]) -> String {
    (nodes.count == 1 ? "node " : "nodes ") + nodes.map { "\($0)" }.joined(separator: ", ")
  }
}
