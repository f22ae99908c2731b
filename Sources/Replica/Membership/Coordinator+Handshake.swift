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
  public var handshake: HandshakeMessage {
    HandshakeMessage(
      genesisHash: bootstrap.hash, node: identity.id, incarnation: identity.incarnation,
      history: rollbacks.history, boots: rollbacks.heard, initialMembers: initialMembers,
      configuration: consensus.configuration, versions: gate.versions,
      priority: settings.consensus.priority)
  }

  /// Handles a peer's handshake. If it is rejected, the caller must close the connection.
  public mutating func greet(
    _ handshake: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) -> HandshakeResult {
    learnOfCluster(from: handshake, now, &effects)
    // Ignore a rolled-back peer's information, which may have come from other rolled-back nodes.
    if handshake.genesisHash == bootstrap.hash, !isRolledBack(handshake) {
      checkOwnDirectory(by: handshake, now, &effects)
      noteExchange(of: handshake, now, &effects)
    }
    if let reason = rejectionReason(to: handshake) {
      if handshake.genesisHash == bootstrap.hash, handshake.node != identity.id {
        if consensus.configuration?.member(handshake.node) == nil {
          peers.remember(unknown: handshake)
        }
        if !handshake.applies(gate.minimum) { peers.remember(outdated: handshake) }
      }
      return .refuse(reason)
    }
    accept(handshake, now, &effects)
    return .accept
  }

  private mutating func accept(
    _ handshake: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) {
    if rollbacks.take(handshake.boot) { effects.boots = rollbacks.heard }
    consensus.learnPriority(of: handshake.node, handshake.priority)
    forwarding.forget(handshake.node)
    health.repeatSoon()
    let members = consensus.configuration?.members ?? []
    peers.remember(handshake) { node in
      admission.voters.contains(node) || members.contains { $0.id == node }
    }
    if !consensus.isActive {
      announceInitialMembers(now, &effects)
      seekConfiguration(now, &effects)
    } else if handshake.configuration == nil {
      // This node's last handshake may predate its activation, and the peer may have no other
      // source for the configuration.
      sendHandshake(to: handshake.node, now, &effects)
    }
    // Writes forwarded over the old connection may have been lost.
    if handshake.node == consensus.leader { resendPending() }
  }

  /// Reports that the peer closed the connection on which it sends to this node.
  public mutating func peerLost(_ peer: NodeID, _ now: Moment, _ effects: inout Effects) {
    peers.disconnect(peer)
    note([], of: peer, now)
    consensus.peerLost(peer, &output)
    collect(now, &effects)
  }

  /// Returns the reason to reject a peer, or `nil` to accept it.
  private func rejectionReason(to handshake: HandshakeMessage) -> String? {
    guard handshake.genesisHash == bootstrap.hash else {
      return "node \(handshake.node) has genesis \(Hex.encode(handshake.genesisHash)), node"
        + " \(identity.id) has genesis \(Hex.encode(bootstrap.hash)): they are different clusters"
    }
    guard handshake.node != identity.id else {
      return
        "the peer has the same id as this node (\(handshake.node)): either two nodes share an id,"
        + " or the node is connecting to itself"
    }
    if has(.rolledBackDirectory) {
      return
        "the data directory of node \(identity.id) was rolled back, so the node cannot"
        + " rejoin"
    }
    if isRolledBack(handshake) {
      return
        "the data directory of node \(handshake.node) was rolled back and may have lost"
        + " acknowledged entries: \(Advice.afterRollback)"
    }
    guard handshake.applies(gate.minimum) else { return reasonOutdated(handshake) }
    guard let configuration = consensus.configuration else {
      let isListed = handshake.configuration?.incarnation(of: identity.id) == identity.incarnation
      return isListed || admission.voters.contains(handshake.node)
        ? nil
        : "node \(handshake.node) is not among the peers \(admission.voters) of node \(identity.id)"
    }
    if let other = handshake.configuration, other.lineage != configuration.lineage {
      return
        "node \(handshake.node) belongs to cluster \(clusterName(other)), node \(identity.id) to"
        + " cluster \(clusterName(configuration)): one was restored or recovered from the other;"
        + " to move a node, start it with an empty data directory and a new id, then run `exctl"
        + " member replace` or `exctl member add`"
    }
    guard let known = configuration.incarnation(of: handshake.node) else {
      if isAhead(handshake, configuration) { return nil }
      return
        "node \(handshake.node) with incarnation \(Hex.encode(handshake.incarnation)) is not a member"
        + " (it was removed or never added):"
        + " \(Advice.howToJoin(for: handshake.node, above: configuration.highestID))"
    }
    guard known == handshake.incarnation else {
      return
        "node \(handshake.node) has incarnation \(Hex.encode(handshake.incarnation)), but the cluster"
        + " expects \(Hex.encode(known)), so its data directory was replaced:"
        + " \(Advice.howToJoin(for: handshake.node, above: configuration.highestID))"
    }
    return nil
  }

  /// Explains the rejection of a peer that does not support the minimum behaviour version.
  func reasonOutdated(_ handshake: HandshakeMessage) -> String {
    "node \(handshake.node) supports behaviour versions up to \(handshake.versions.upperBound), but node"
      + " \(identity.id) needs \(gate.minimum): \(Advice.howToUpgrade)"
  }

  /// Returns the cluster's name from the genesis, followed by the lineage if the cluster was
  /// restored or recovered.
  func clusterName(_ configuration: Configuration?) -> String {
    let name = machine.marker.clusterID
    guard let lineage = configuration?.lineage, lineage != 0 else { return name }
    return "\(name)-\(Hex.encode(lineage))"
  }

  /// The exchange id, or an empty string while this node has no configuration or no state.
  var exchangeID: String {
    let marker = machine.marker
    guard let lineage = consensus.configuration?.lineage,
      lineage != 0 || !marker.genesisHash.isEmpty
    else { return "" }
    return ExchangeID.text(
      lineage: lineage, randomID: marker.randomID, genesisHash: marker.genesisHash)
  }

  /// Returns whether the peer joined after this node's latest configuration: it has a higher id,
  /// and its own configuration lists both nodes. Such a peer must be accepted because it may be the
  /// leader, and no other node may be able to update this one. Read replicas never lead.
  private func isAhead(_ handshake: HandshakeMessage, _ configuration: Configuration) -> Bool {
    guard handshake.node > configuration.highestID, !handshake.node.isReader,
      let newer = handshake.configuration
    else {
      return false
    }
    return newer.incarnation(of: handshake.node) == handshake.incarnation
      && newer.incarnation(of: identity.id) == identity.incarnation
  }

  // MARK: Rollback detection

  private func isRolledBack(_ handshake: HandshakeMessage) -> Bool {
    rollbacks.isRolledBack(handshake) && !injector.has(.takesOldDisks)
  }

  private mutating func checkOwnDirectory(
    by handshake: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) {
    if rollbacks.detectOwnRollback(by: handshake) { effects.boots = rollbacks.heard }
    guard has(.rolledBackDirectory) else { return }
    updateCampaignPermission()
    consensus.stepDown(&output)
    collect(now, &effects)
  }

  /// Records the data directory's new age (the counter that reveals a rollback) and announces it to
  /// the peers. The age must already be durable.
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
