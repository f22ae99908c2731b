// Peers: the connected peers and the latest handshake of each.
//
// Invariant: its size is bounded by the members, the configured peers and a few unknown nodes.
// Not here: accepting peers (Coordinator+Handshake), and their health (Health).

import Raft

/// The handshakes and connection state of other nodes.
struct Peers {
  /// The maximum number of non-members to remember.
  private static let unknownMax = 8

  /// The latest handshake of each accepted peer, oldest first.
  var hellos: [HandshakeMessage] = []
  /// The handshakes of nodes that tried to connect but are not members.
  private(set) var unknown: [HandshakeMessage] = []
  /// The handshakes of nodes that were rejected because their release is too old.
  private(set) var outdated: [HandshakeMessage] = []
  private(set) var connected: [NodeID] = []

  func handshake(of node: NodeID) -> HandshakeMessage? { hellos.first { $0.node == node } }

  /// Returns the member's latest handshake, provided that the incarnation matches.
  func handshake(of member: Member) -> HandshakeMessage? {
    hellos.first { $0.node == member.id && $0.incarnation == member.incarnation }
  }

  func isConnected(_ node: NodeID) -> Bool { connected.contains(node) }

  mutating func connect(_ node: NodeID) {
    if !connected.contains(node) { connected.append(node) }
  }

  mutating func disconnect(_ node: NodeID) { connected.removeAll { $0 == node } }

  /// Records an accepted handshake. Also drops disconnected peers for which `isKept` is false.
  mutating func remember(_ handshake: HandshakeMessage, keeping isKept: (NodeID) -> Bool) {
    unknown.removeAll { $0.node == handshake.node }
    outdated.removeAll { $0.node == handshake.node }
    hellos.removeAll {
      $0.node == handshake.node || !isKept($0.node) && !connected.contains($0.node)
    }
    hellos.append(handshake)
    connect(handshake.node)
  }

  /// Records the handshake of a rejected non-member.
  mutating func remember(unknown handshake: HandshakeMessage) {
    unknown.removeAll { $0.node == handshake.node }
    unknown.append(handshake)
    if unknown.count > Self.unknownMax { unknown.removeFirst() }
  }

  /// Records the handshake of a node that does not support the minimum behaviour version.
  mutating func remember(outdated handshake: HandshakeMessage) {
    outdated =
      outdated.filter { $0.node != handshake.node }.suffix(Self.unknownMax - 1) + [handshake]
    outdated.sort { $0.node < $1.node }
  }

  /// Removes and returns the handshake of a read replica that is waiting to join. The replica
  /// retries until it is accepted.
  mutating func takeReader() -> HandshakeMessage? {
    unknown.firstIndex { $0.node.isReader }.map { unknown.remove(at: $0) }
  }

  /// Updates the age of a peer's data directory. Returns the boot to persist, or `nil` if nothing
  /// changed.
  mutating func grow(_ node: NodeID, to age: UInt64) -> DirectoryBoot? {
    guard let i = hellos.firstIndex(where: { $0.node == node }), age > hellos[i].history.age else {
      return nil
    }
    hellos[i].history.grow(to: age)
    return hellos[i].boot
  }
}
