// Coordinator+Handshake: accepts or rejects peers based on their handshake.
//
// Invariants:
//   * A node with a rolled-back data directory is rejected by every peer that has seen a later
//     state of that directory (RollbackDetector).
//   * A node that knows it was rolled back ignores all Raft messages, because its responses would
//     be based on stale data.
//   * A directory's age is announced only after it is durable.
// Not here: authenticating peers (Node), and nodes without a configuration (Coordinator+Bootstrap).

import Raft
import Schema
import Wire

extension Coordinator {
  /// The handshake that this node sends on every new connection.
  public var hello: HandshakeMessage {
    HandshakeMessage(
      genesisHash: bootstrap.hash, node: identity.id, incarnation: identity.incarnation,
      history: rollbacks.history, boots: rollbacks.heard, founders: founders,
      configuration: consensus.configuration, versions: gate.versions,
      priority: settings.consensus.priority)
  }

  /// Handles a peer's handshake. If it is rejected, the caller must close the connection.
  public mutating func greet(
    _ hello: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) -> HandshakeResult {
    learnOfCluster(from: hello, now, &effects)
    // Ignore a rolled-back peer's information, which may have come from other rolled-back nodes.
    if hello.genesisHash == bootstrap.hash, !isRolledBack(hello) {
      checkOwnDirectory(by: hello, now, &effects)
      noteExchange(of: hello, now, &effects)
    }
    if let reason = rejectionReason(to: hello) {
      if consensus.configuration?.member(hello.node) == nil, hello.genesisHash == bootstrap.hash,
        hello.node != identity.id
      {
        peers.remember(unknown: hello)
      }
      return .refuse(reason)
    }
    accept(hello, now, &effects)
    return .accept
  }

  private mutating func accept(_ hello: HandshakeMessage, _ now: Moment, _ effects: inout Effects) {
    if rollbacks.take(hello.boot) { effects.boots = rollbacks.heard }
    consensus.learnPriority(of: hello.node, hello.priority)
    forwarding.forget(hello.node)
    health.repeatSoon()
    let members = consensus.configuration?.members ?? []
    peers.remember(hello) { node in
      admission.voters.contains(node) || members.contains { $0.id == node }
    }
    if !consensus.isActive {
      announceFounders(now, &effects)
      seekConfiguration(now, &effects)
    } else if hello.configuration == nil {
      // This node's last handshake may predate its activation, and the peer may have no other
      // source for the configuration.
      sendHello(to: hello.node, now, &effects)
    }
    // Writes forwarded over the old connection may have been lost.
    if hello.node == consensus.leader { resendPending() }
  }

  /// Reports that the peer closed the connection on which it sends to this node.
  public mutating func peerLost(_ peer: NodeID, _ now: Moment, _ effects: inout Effects) {
    peers.disconnect(peer)
    note([], of: peer)
    consensus.peerLost(peer, &output)
    collect(now, &effects)
  }

  /// Returns the reason to reject a peer, or `nil` to accept it.
  private func rejectionReason(to hello: HandshakeMessage) -> String? {
    guard hello.genesisHash == bootstrap.hash else {
      return "node \(hello.node) has genesis \(Hex.encode(hello.genesisHash)), node"
        + " \(identity.id) has genesis \(Hex.encode(bootstrap.hash)): they are different clusters"
    }
    guard hello.node != identity.id else {
      return "the peer has the same id as this node (\(hello.node)): either two nodes share an id,"
        + " or the node is connecting to itself"
    }
    if has(.rolledBackDirectory) {
      return
        "the data directory of node \(identity.id) was rolled back, so the node cannot"
        + " rejoin"
    }
    if isRolledBack(hello) {
      return
        "the data directory of node \(hello.node) was rolled back and may have lost"
        + " acknowledged entries: \(Advice.afterRollback)"
    }
    guard hello.versions.overlaps(gate.versions) else {
      return
        "node \(hello.node) supports behaviour versions \(hello.versions), but node"
        + " \(identity.id) supports \(gate.versions): upgrade the older node"
    }
    guard let configuration = consensus.configuration else {
      let isListed = hello.configuration?.incarnation(of: identity.id) == identity.incarnation
      return isListed || admission.voters.contains(hello.node)
        ? nil
        : "node \(hello.node) is not among the peers \(admission.voters) of node \(identity.id)"
    }
    if let other = hello.configuration, other.lineage != configuration.lineage {
      return "node \(hello.node) belongs to cluster \(clusterName(other)), node \(identity.id) to"
        + " cluster \(clusterName(configuration)): one was restored or recovered from the other;"
        + " to move a node, start it with an empty data directory and a new id, then run `exctl"
        + " member replace` or `exctl member add`"
    }
    guard let known = configuration.incarnation(of: hello.node) else {
      if isAhead(hello, configuration) { return nil }
      return "node \(hello.node) with incarnation \(Hex.encode(hello.incarnation)) is not a member"
        + " (it was removed or never added):"
        + " \(Advice.howToJoin(for: hello.node, above: configuration.highestID))"
    }
    guard known == hello.incarnation else {
      return "node \(hello.node) has incarnation \(Hex.encode(hello.incarnation)), but the cluster"
        + " expects \(Hex.encode(known)), so its data directory was replaced:"
        + " \(Advice.howToJoin(for: hello.node, above: configuration.highestID))"
    }
    return nil
  }

  /// Returns the cluster's name from the genesis, followed by the lineage if the cluster was
  /// restored or recovered.
  func clusterName(_ configuration: Configuration?) -> String {
    let name = machine.marker.clusterID
    guard let lineage = configuration?.lineage, lineage != 0 else { return name }
    return "\(name)-\(Hex.encode(lineage))"
  }

  /// 16 hex digits that distinguish clusters with the same genesis: the lineage if there is one,
  /// otherwise the start of the genesis hash. Empty while this node has no configuration.
  var exchangeID: String {
    guard let lineage = consensus.configuration?.lineage else { return "" }
    return lineage == 0 ? Hex.encode(Array(bootstrap.hash.prefix(8))) : Hex.encode(lineage)
  }

  /// Returns whether the peer joined after this node's latest configuration: it has a higher id,
  /// and its own configuration lists both nodes. Such a peer must be accepted because it may be the
  /// leader, and no other node may be able to update this one. Read replicas never lead.
  private func isAhead(_ hello: HandshakeMessage, _ configuration: Configuration) -> Bool {
    guard hello.node > configuration.highestID, !hello.node.isReader,
      let newer = hello.configuration
    else {
      return false
    }
    return newer.incarnation(of: hello.node) == hello.incarnation
      && newer.incarnation(of: identity.id) == identity.incarnation
  }

  // MARK: Rollback detection

  private func isRolledBack(_ hello: HandshakeMessage) -> Bool {
    rollbacks.isRolledBack(hello) && !planted.has(.takesOldDisks)
  }

  private mutating func checkOwnDirectory(
    by hello: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) {
    if rollbacks.detectOwnRollback(by: hello) { effects.boots = rollbacks.heard }
    guard has(.rolledBackDirectory) else { return }
    updateCampaignPermission()
    consensus.stepDown(&output)
    collect(now, &effects)
  }

  /// Records the data directory's new age and announces it to the peers. The age must already be
  /// durable.
  public mutating func grow(to age: UInt64, _ now: Moment, _ effects: inout Effects) {
    rollbacks.grow(to: age)
    for peer in peers.connected {
      effects.send(.age(age), to: peer, now)
    }
  }

  /// Records the age that a peer announced for its data directory.
  mutating func note(age: UInt64, of peer: NodeID, _ effects: inout Effects) {
    guard let boot = peers.grow(peer, to: age) else { return }
    if rollbacks.take(boot) { effects.boots = rollbacks.heard }
  }
}
