// Admission: decides whether a node bootstraps a cluster, joins one, or stays outside and reports
// why.
//
// Invariants:
//   * A node without a configuration adopts one from a peer if it lists the node's incarnation.
//     Otherwise it can only bootstrap a cluster.
//   * Bootstrapping requires every configured peer to list the same initial members and
//     incarnations. A node that lost its disk therefore cannot bootstrap with a peer that is still
//     empty, because the third node has never listed its new incarnation.
//   * A node that knows the cluster exists takes no part in bootstrapping. It can learn this from
//     its settings, or from any node that has the same genesis and a configuration.
// Not here: starting Raft with the configuration (Coordinator+Bootstrap).

import Raft
import Wire

/// Tracks whether this node is a member of the cluster, or how it can become one.
struct Admission {
  /// The decision based on the handshakes received so far.
  enum Verdict {
    case wait
    case stayOutside(String)
    case begin(Configuration)
  }

  let own: Member
  /// The voters that the operator configured, including this node.
  let voters: [NodeID]
  let mayBootstrap: Bool
  /// The reason why this node is outside the cluster, or `nil` if it is not.
  private(set) var outside: String?
  /// Whether an applied configuration has ever listed this incarnation.
  private var wasMember = false
  /// A peer whose configuration does not list this node, and that configuration's highest id.
  private var founded: (by: NodeID, highestID: NodeID)?
  /// The initial members that this node last announced, and when, in monotonic microseconds.
  private var announced: [Member] = []
  private var announcedAt = Int64.min / 2
  private static let announceInterval: Int64 = 200_000

  init(own: Member, voters: [NodeID], mayBootstrap: Bool) {
    self.own = own
    self.voters = voters
    self.mayBootstrap = mayBootstrap
  }

  private var name: String {
    "node \(own.id) with incarnation \(Hex.encode(own.incarnation))"
  }

  // MARK: Bootstrapping

  /// Whether this node is free to bootstrap a cluster: its settings allow that, and it knows of no
  /// existing cluster.
  var isFree: Bool { mayBootstrap && founded == nil }

  /// Returns this node and the configured peers whose latest handshake says that they are also new.
  func initialMembers(_ hellos: [HandshakeMessage]) -> [Member] {
    let others = hellos.filter { $0.isNew && voters.contains($0.node) }.map(\.member)
    return (others + [own]).sorted { $0.id < $1.id }
  }

  /// Returns whether to announce the initial members now. They are announced on every change, and
  /// periodically in case a message is lost.
  mutating func shouldAnnounce(_ initialMembers: [Member], _ now: Int64) -> Bool {
    guard initialMembers != announced || now - announcedAt >= Self.announceInterval else {
      return false
    }
    (announced, announcedAt) = (initialMembers, now)
    return true
  }

  /// Records that the cluster already exists, and returns whether that is new information.
  /// Handshakes from rejected peers count too: a node that lost its disk dials only the initial
  /// members, and may have no other way to find out.
  mutating func learn(from handshake: HandshakeMessage) -> Bool {
    guard founded == nil, let configuration = handshake.configuration, !names(configuration) else {
      return false
    }
    founded = (handshake.node, configuration.highestID)
    return true
  }

  private func names(_ configuration: Configuration) -> Bool {
    configuration.incarnation(of: own.id) == own.incarnation
  }

  /// Returns the configuration to start with, if the peers' latest handshakes determine one.
  ///
  /// - Parameter initialMembers: The initial members that this node proposes, or empty if it must
  ///   not bootstrap.
  mutating func seek(_ hellos: [HandshakeMessage], initialMembers: [Member]) -> Configuration? {
    outside = nil
    switch evaluate(hellos, initialMembers) {
    case .wait: return nil
    case .stayOutside(let reason):
      outside = reason
      return nil
    case .begin(let configuration): return configuration
    }
  }

  private func evaluate(_ hellos: [HandshakeMessage], _ initialMembers: [Member]) -> Verdict {
    // One peer that lists this node is enough. The others may be lagging, or may have sent their
    // handshake before this node was added.
    let naming = hellos.last { $0.configuration.map(names) ?? false }
    if let configuration = naming?.configuration { return .begin(configuration) }
    if let founded {
      return .stayOutside(
        "\(name) is not a member according to node \(founded.by):"
          + " \(Advice.howToJoin(for: own.id, above: founded.highestID))")
    }
    guard mayBootstrap else {
      return .stayOutside(
        "node \(own.id) is set to join an existing cluster but has not heard from any"
          + " member: check --peers, and add the node with `exctl member add` or `exctl member"
          + " replace`")
    }
    return evaluate(peers: hellos, initialMembers)
  }

  /// Checks whether all configured peers propose the same initial members.
  private func evaluate(peers hellos: [HandshakeMessage], _ initialMembers: [Member]) -> Verdict {
    let peers = voters.filter { $0 != own.id }
    let heard = peers.compactMap { peer in hellos.first { $0.node == peer } }
    if let other = heard.first(where: { handshake in
      handshake.initialMembers.contains { !voters.contains($0.id) }
    }) {
      return .stayOutside(
        "node \(other.node) expects the initial members \(other.initialMembers.map(\.id)), but"
          + " node \(own.id) expects \(voters): start all nodes with the same --peers")
    }
    guard heard.count == peers.count else { return .wait }
    if let member = heard.first(where: { !$0.isNew }) {
      return .stayOutside(
        "node \(own.id) has an empty log and no configuration, but node \(member.node)"
          + " already has a log or knows of a cluster: start this node with an empty data"
          + " directory and a new id, then run `exctl member replace`"
      )
    }
    guard heard.allSatisfy({ $0.initialMembers == initialMembers }) else { return .wait }
    guard let configuration = Configuration(voters: initialMembers) else {
      return .stayOutside(
        "the initial members \(initialMembers.map(\.id)) include an id that is reserved for read"
          + " replicas: use ids below \(NodeID.readers.lowerBound) in --id and --peers")
    }
    return .begin(configuration)
  }

  // MARK: Tracking membership

  /// Updates `outside` according to whether the effective configuration lists this incarnation.
  ///
  /// - Parameter isApplied: Whether this node has applied any configuration entry.
  mutating func follow(_ configuration: Configuration, isApplied: Bool) {
    guard !names(configuration) else {
      wasMember = wasMember || isApplied
      outside = nil
      return
    }
    outside =
      wasMember
      ? "\(name) was removed from the cluster: stop it; to rejoin, start it with an empty data"
        + " directory and a new id, then run `exctl member add`"
      : "\(name) is not in its own log's configuration: wait for it to catch up, or add it"
        + " with `exctl member add` or `exctl member replace`"
  }
}
