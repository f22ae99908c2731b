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
//   * Any cluster but a successor that has served yields while a majority of such peers, or of its
//     former voters, responds.
//   * Both clusters report any contact as a conflict.
// Not here: stopping the older cluster (Coordinator+Succession), rejecting connections between the
// two (Coordinator+Handshake), and generating a lineage (Storage).

import Raft
import Schema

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
  /// The peers that responded as members of another copy, and when each last did so, in monotonic
  /// microseconds.
  var heard: [(node: NodeID, isOlder: Bool, at: Int64)] = []
  /// The lineage of the cluster that has replaced this one.
  var successor: UInt64?
  /// The latest claim of a newer cluster, until it is known to concern this exchange.
  var heardClaim: DirectoryBoot?
  /// When a stopped node tells its peers again, in monotonic microseconds.
  var nextRelay = Int64.min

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
  /// How long a response counts as a conflict, in microseconds.
  private static let conflictMemory: Int64 = 10_000_000
  private static let heardMax = 128

  var lineage: UInt64 { consensus.configuration?.lineage ?? 0 }

  /// The configured peers that are not members of this cluster. Empty unless the cluster was
  /// restored or recovered.
  var outsiders: [NodeID] {
    guard let configuration = consensus.configuration, configuration.lineage != 0 else { return [] }
    return admission.voters.filter { $0 != identity.id && configuration.member($0) == nil }
  }

  /// The former voters that have an address, and whose ids are not in use otherwise.
  var formerContacts: [Member] {
    (restoreMark?.formerVoters ?? []).map {
      Member(id: NodeID($0.id), incarnation: 0, address: $0.address)
    }.filter {
      !$0.address.isEmpty && $0.id != identity.id && !admission.voters.contains($0.id)
        && consensus.configuration?.member($0.id) == nil
    }
  }

  // MARK: Peer responses

  /// Records the cluster that a peer names in an authenticated handshake, even if either node rejects the other.
  public mutating func noteExchange(
    of handshake: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) {
    guard handshake.genesisHash == bootstrap.hash, let other = handshake.configuration else {
      return
    }
    noteClaim(in: handshake, now, &effects)
    note(other.lineage, of: handshake.node, now, &effects)
  }

  private mutating func note(
    _ other: UInt64, of peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    guard consensus.configuration != nil, other != lineage else { return }
    origin.heard.removeAll { $0.node == peer }
    origin.heard = origin.heard.suffix(Self.heardMax) + [(peer, other < lineage, now.monotonic)]
    // Persist the response as a directory boot. It uses this cluster's lineage as the incarnation,
    // which cannot collide with a real directory of that peer.
    guard origin.isUnused, other < lineage, outsiders.contains(peer),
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
    stateClaim(&effects)
    yieldToClaim(now, &effects)
    passOnClaim(now, &effects)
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
    if consensus.role == .leader { origin.isUnused = false }
    origin.heard.removeAll { now.monotonic - $0.at > Self.memory }
    guard lineage != 0, !isSuccessor else { return .free }
    let (listed, former) = (outsiders, restoreMark?.formerVoters.map { NodeID($0.id) } ?? [])
    let responded = listed.filter { origin.isUnused && hasResponded($0) }
    if !responded.isEmpty { return .yielding(responded) }
    for group in [listed, former] {
      let responding = group.filter { peer in
        origin.heard.contains { $0.node == peer && $0.isOlder }
      }
      if 2 * responding.count > group.count { return .yielding(responding) }
    }
    let others = listed + (origin.isUnused ? formerContacts.map(\.id) : [])
    guard !others.isEmpty || origin.isUnused else { return .free }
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
        + " \(Self.peerWait / 1_000_000) s to see whether \(Self.list(peers)) still"
        + " \(peers.count == 1 ? "serves" : "serve") the original cluster"
    case .yielding(let peers):
      return "cluster \(name) was restored or recovered, but \(Self.list(peers)) still"
        + " \(peers.count == 1 ? "belongs" : "belong") to the original cluster, so this node"
        + " will not serve: to replace a lost member, start it with an empty data directory and"
        + " a new id, then run `exctl member replace`; to keep this cluster, stop the other"
        + " nodes permanently and remove them from --peers"
    }
  }

  /// The problems with another copy of the exchange.
  func conflicts(_ now: Moment) -> [String] {
    if let reasonToStayStopped { return [reasonToStayStopped] }
    if case .yielding = origin.standing, let reasonNotToServe { return [reasonNotToServe] }
    // A leftover read replica cannot act, and reports its own rejection.
    let peers = origin.heard.filter { now.monotonic - $0.at <= Self.conflictMemory }.map(\.node)
      .filter { !$0.isReader }
    guard !peers.isEmpty else { return [] }
    return [
      "another copy of this exchange is running on \(Self.list(peers.sorted())): stop the nodes and"
        + " connectors of the copy that must not serve"
    ]
  }

  private static func list(_ nodes: [NodeID]) -> String {
    (nodes.count == 1 ? "node " : "nodes ") + nodes.map { "\($0)" }.joined(separator: ", ")
  }
}
