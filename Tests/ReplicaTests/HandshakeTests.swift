// HandshakeTests: the identity rules that admit or reject peers, at bootstrap and later.

import Raft
import Schema
import Storage
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct HandshakeTests {
  static let now = Moment(monotonic: 1_000_000, wall: SimNode.wallStart)

  static func coordinator(
    _ id: UInt64 = 1, voters: [UInt64] = [1, 2, 3], restored: RestoredReplica = RestoredReplica(),
    rows: MemoryStore = MemoryStore(), mayBootstrap: Bool = true,
    genesis: [Request] = Venue.bareGenesis, minimum: UInt32 = Behaviour.minimum
  ) throws -> Coordinator {
    var settings = ReplicaSettings()
    (settings.mayBootstrap, settings.minimumBehaviour) = (mayBootstrap, minimum)
    return try Coordinator(
      identity: Member(id: NodeID(id), incarnation: id * 10), voters: voters.map { NodeID($0) },
      genesis: genesis, genesisHash: Venue.genesisHash,
      settings: settings, restored: restored, rows: rows, seed: 1)
  }

  /// Advances the node by 10 ms, completing disk writes immediately.
  static func turn(_ node: inout Coordinator, _ now: inout Moment, _ effects: inout Effects) {
    now.monotonic += 10_000
    now.wall += 10_000
    node.tick(now, &effects)
    let writes = effects.writes
    effects.writes.removeAll()
    for write in writes { node.logPersisted(write.sequence, now, &effects) }
  }

  static func handshake(
    _ id: UInt64, incarnation: UInt64? = nil, empty: Bool = true, initialMembers: [Member]? = nil,
    configuration: Configuration? = nil, hash: [UInt8] = Venue.genesisHash
  ) -> HandshakeMessage {
    HandshakeMessage(
      genesisHash: hash, node: NodeID(id), incarnation: incarnation ?? id * 10,
      initialMembers: empty ? initialMembers ?? members : [], configuration: configuration)
  }

  static let members = (1...3 as ClosedRange<UInt64>).map {
    Member(id: NodeID($0), incarnation: $0 * 10)
  }

  static func faults(_ coordinator: borrowing Coordinator) -> String {
    coordinator.status(now).faults.joined(separator: "\n")
  }

  @Test func `a node starts only once every configured peer reported an empty log`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    #expect(Self.faults(node).contains("waiting to hear from nodes [2, 3]"))
    #expect(node.greet(Self.handshake(2), Self.now, &effects) == .accept)
    #expect(node.configuration == nil)
    #expect(node.greet(Self.handshake(3), Self.now, &effects) == .accept)
    #expect(node.configuration?.voters == Self.members)
    #expect(Self.faults(node) == "")
  }

  @Test func `a node with the id of a read replica does not bootstrap a cluster`() throws {
    let id = NodeID.readers.lowerBound
    var node = try Self.coordinator(id, voters: [id])
    var effects = Effects()
    node.tick(Self.now, &effects)
    #expect(Self.faults(node).contains("reserved for read replicas"))
  }

  @Test func `a read replica can list seven voters as its peers`() throws {
    let id = NodeID.readers.lowerBound
    let node = try Self.coordinator(id, voters: Array(1...7) + [id], mayBootstrap: false)
    #expect(Self.faults(node).contains("[1, 2, 3, 4, 5, 6, 7]"))
  }

  @Test func `an impossible message is a fault until the term changes`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    for id in [2, 3] as [UInt64] { _ = node.greet(Self.handshake(id), Self.now, &effects) }
    for (term, previous) in [(1, EntryID(term: Term(1), index: .zero)), (2 as UInt64, .zero)] {
      let append = Message.Append(
        previous: previous, entries: [], commit: .zero, compactable: .zero)
      let message = Message(from: NodeID(2), to: NodeID(1), term: Term(term), body: .append(append))
      node.receive(
        PeerMessage(wall: Self.now.wall, .raft(message)), from: NodeID(2), Self.now, &effects)
      #expect(Self.faults(node).contains("node 2 sent entries after 1.0") == (term == 1))
    }
  }

  @Test func `a cluster bootstraps once all nodes propose the same initial members`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    _ = node.greet(Self.handshake(2, initialMembers: Array(Self.members[..<2])), Self.now, &effects)
    _ = node.greet(Self.handshake(3), Self.now, &effects)
    #expect(node.handshake.initialMembers == Self.members)
    #expect(node.configuration == nil, "node 2 has not heard of node 3")
    _ = node.greet(Self.handshake(2), Self.now, &effects)
    #expect(node.configuration?.voters == Self.members)
  }

  /// Regression: node 3 missed the bootstrap and still believed node 1 to be new when node 2
  /// returned with an empty disk. The two bootstrapped a second cluster over the first one's
  /// orders.
  @Test func `a node that lost its disk does not bootstrap from a member's earlier handshake`()
    throws
  {
    var node = try Self.coordinator(3)
    var effects = Effects()
    _ = node.greet(Self.handshake(1), Self.now, &effects)
    let wiped = Member(id: NodeID(2), incarnation: 2222)
    let initialMembers = [Self.members[0], wiped, Self.members[2]]
    let handshake = Self.handshake(
      2, incarnation: wiped.incarnation, initialMembers: initialMembers)
    #expect(node.greet(handshake, Self.now, &effects) == .accept)
    for _ in 0..<500 { node.tick(Self.now, &effects) }
    #expect(node.configuration == nil)
    // If node 1 really were new, it would report that again.
    _ = node.greet(Self.handshake(1, initialMembers: initialMembers), Self.now, &effects)
    #expect(node.configuration?.voters == initialMembers)
  }

  @Test func `nodes configured with different peers do not bootstrap, and report why`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    let others = Self.members[..<2] + [Member(id: NodeID(4), incarnation: 40)]
    _ = node.greet(Self.handshake(2, initialMembers: Array(others)), Self.now, &effects)
    #expect(Self.faults(node).contains("start all nodes with the same --peers"))
    _ = node.greet(Self.handshake(2), Self.now, &effects)
    _ = node.greet(Self.handshake(3), Self.now, &effects)
    #expect(node.configuration != nil && Self.faults(node) == "")
  }

  /// Returns the history of a directory used by each process `nonce` up to the age `until`.
  static func history(_ uses: (nonce: UInt64, until: UInt64)...) -> DirectoryHistory {
    var history = DirectoryHistory()
    for use in uses {
      history.start(nonce: use.nonce)
      history.grow(to: use.until)
    }
    return history
  }

  /// Returns a handshake from node 2 with the given directory history.
  private static func aged(_ history: DirectoryHistory) -> HandshakeMessage {
    var handshake = handshake(2)
    handshake.history = history
    return handshake
  }

  @Test func `a peer whose disk was rolled back is rejected, whatever age it reaches`()
    throws
  {
    var node = try Self.coordinator()
    var effects = Effects()
    #expect(node.greet(Self.aged(Self.history((5, 7))), Self.now, &effects) == .accept)
    #expect(effects.boots?.map(\.age) == [7])
    node.receive(PeerMessage(wall: 1, .age(9)), from: NodeID(2), Self.now, &effects)
    let kept = try #require(effects.boots)
    #expect(kept.map(\.age) == [9])
    effects.removeAll()
    // The same process connects again. Its older handshakes may arrive out of order.
    for age in [9, 7] as [UInt64] {
      #expect(node.greet(Self.aged(Self.history((5, age))), Self.now, &effects) == .accept)
    }
    #expect(effects.boots == nil)
    // These copies were taken at age 4, then ran for long or restarted often while isolated.
    let copies = [
      Self.history((5, 4), (6, 5)), Self.history((5, 4), (6, 9)), Self.history((5, 4), (6, 1_000)),
      Self.history((5, 4), (6, 6), (7, 8), (8, 12)),
    ]
    for history in copies {
      guard case .refuse(let reason) = node.greet(Self.aged(history), Self.now, &effects) else {
        Issue.record("it is let in: \(history)")
        continue
      }
      #expect(reason.contains("rolled back"))
    }
    #expect(effects.boots == nil, "boots reported by a rolled-back node are not stored")
    // The original directory is accepted.
    var later = try Self.coordinator(
      restored: RestoredReplica(history: Self.history((1, 4)), boots: kept))
    #expect(later.greet(Self.aged(copies[3]), Self.now, &effects) != .accept)
    let present = Self.history((5, 9), (8, 10))
    #expect(later.greet(Self.aged(present), Self.now, &effects) == .accept)
    // A different incarnation with the same node id is evaluated separately.
    var other = Self.aged(Self.history((9, 1)))
    other.incarnation = 21
    #expect(later.greet(other, Self.now, &effects) == .accept)
  }

  @Test func `a node that learns from a peer that it was rolled back stays outside the cluster`()
    throws
  {
    let copy = Self.history((7, 3), (8, 4))
    var node = try Self.coordinator(restored: RestoredReplica(history: copy))
    var effects = Effects()
    var informed = Self.handshake(3)
    informed.boots = [DirectoryBoot(node: NodeID(1), incarnation: 10, age: 6, nonce: 7)]
    #expect(node.greet(informed, Self.now, &effects) != .accept)
    #expect(Self.faults(node).contains("rolled back"))
    let kept = try #require(effects.boots)
    // A peer that has been down since the copy was taken would not detect the rollback.
    var later = try Self.coordinator(
      restored: RestoredReplica(history: Self.history((7, 3), (8, 4), (9, 900)), boots: kept))
    #expect(later.greet(Self.handshake(2), Self.now, &effects) != .accept)
  }

  /// All machines are rolled back together. One then gets its current disk back while the others
  /// are still running.
  @Test func `boots reported by a rolled-back node do not exclude other nodes`() throws {
    var node = try Self.coordinator(
      restored: RestoredReplica(
        history: Self.history((1, 50), (2, 60)),
        boots: [DirectoryBoot(node: NodeID(2), incarnation: 20, age: 55, nonce: 5)]))
    var copy = Self.aged(Self.history((5, 30), (6, 40)))
    copy.boots = [DirectoryBoot(node: NodeID(1), incarnation: 10, age: 35, nonce: 7)]
    var effects = Effects()
    #expect(node.greet(copy, Self.now, &effects) != .accept)
    #expect(effects.boots == nil)
    #expect(node.greet(Self.handshake(3), Self.now, &effects) == .accept)
    #expect(!Self.faults(node).contains("rolled back"))
  }

  /// This node has been down since the copy was taken. If it trusted the copy's reports, it would
  /// reject the current directory.
  @Test func `a node that knows that it was rolled back excludes only itself`() throws {
    var copy = Self.aged(Self.history((5, 30), (6, 40)))
    copy.boots = [DirectoryBoot(node: NodeID(2), incarnation: 20, age: .max, nonce: 0)]
    var node = try Self.coordinator()
    var effects = Effects()
    #expect(node.greet(copy, Self.now, &effects) != .accept)
    #expect(effects.boots == nil)
    #expect(node.greet(Self.aged(Self.history((5, 50))), Self.now, &effects) == .accept)
  }

  /// A peer unaware of the rollback admitted the node before the up-to-date peer connected.
  @Test func `a node that detects its own rollback stops responding to Raft messages`() throws {
    let configuration = Configuration(voters: Self.members)
    let request = Message(
      from: NodeID(2), to: NodeID(1), term: Term(5),
      body: .voteRequest(last: EntryID(term: Term(4), index: LogIndex(9)), transfer: true))
    for isInformed in [false, true] {
      var node = try Self.coordinator(
        restored: RestoredReplica(history: Self.history((7, 3), (8, 4))))
      var effects = Effects()
      _ = node.greet(
        Self.handshake(2, empty: false, configuration: configuration), Self.now, &effects)
      var third = Self.handshake(3, empty: false, configuration: configuration)
      if isInformed {
        third.boots = [DirectoryBoot(node: NodeID(1), incarnation: 10, age: 6, nonce: 7)]
      }
      _ = node.greet(third, Self.now, &effects)
      node.receive(PeerMessage(wall: 1, .raft(request)), from: NodeID(2), Self.now, &effects)
      #expect(node.term == (isInformed ? 0 : 5))
    }
  }

  @Test func `peers are notified when a directory's age increases`() throws {
    var node = try Self.coordinator(restored: RestoredReplica(history: Self.history((1, 4))))
    var effects = Effects()
    _ = node.greet(Self.handshake(3), Self.now, &effects)
    #expect(node.handshake.history.age == 4)
    effects.removeAll()
    node.grow(to: 5, Self.now, &effects)
    #expect(node.handshake.history.age == 5)
    let told = effects.messages.compactMap { outgoing -> UInt64? in
      if case .age(let age) = outgoing.message.body { age } else { nil }
    }
    #expect(told == [5])
  }

  @Test func `only voters' clocks count`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    let learner = Member(id: NodeID(4), incarnation: 40)
    let configuration = Configuration(voters: Self.members, learners: [learner])
    _ = node.greet(
      Self.handshake(2, empty: false, configuration: configuration), Self.now, &effects)
    for id in [2, 4] as [UInt64] {
      let message = PeerMessage(wall: Self.now.wall - 10_000_000, .health([]))
      node.receive(message, from: NodeID(id), Self.now, &effects)
    }
    #expect(node.clock.offset(of: NodeID(2), Self.now) == -10_000_000)
    #expect(node.clock.offset(of: NodeID(4), Self.now) == nil)
  }

  /// Regression found by the simulator: the first handshake received decided the result
  /// permanently.
  @Test func `a new node joins although an older handshake does not list it`() throws {
    var node = try Self.coordinator(4, voters: [1, 2, 3, 4])
    var effects = Effects()
    let old = try #require(Configuration(voters: Self.members))
    let new = try #require(
      Configuration(
        voters: Self.members, learners: [Member(id: NodeID(4), incarnation: 40)]))
    _ = node.greet(Self.handshake(2, empty: false, configuration: old), Self.now, &effects)
    #expect(node.configuration == nil)
    _ = node.greet(Self.handshake(3, empty: false, configuration: new), Self.now, &effects)
    #expect(node.configuration == new)
    #expect(Self.faults(node) == "")
  }

  /// Regression found by the simulator: a lagging member rejected the new leader and never caught
  /// up.
  @Test func `a lagging member accepts nodes that joined later, but not removed ones`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    for id in [2, 3] as [UInt64] { _ = node.greet(Self.handshake(id), Self.now, &effects) }
    try #require(node.configuration != nil)
    let newcomer = Member(id: NodeID(4), incarnation: 40)
    let newer = try #require(Configuration(voters: [Self.members[0], Self.members[1], newcomer]))
    let joined = Self.handshake(4, empty: false, configuration: newer)
    #expect(node.greet(joined, Self.now, &effects) == .accept)
    let elsewhere = try #require(Configuration(voters: [Self.members[1], newcomer]))
    let refused = [
      Self.handshake(4, empty: false), Self.handshake(4, empty: false, configuration: elsewhere),
      Self.handshake(4, incarnation: 41, empty: false, configuration: newer),
    ]
    for handshake in refused {
      #expect(node.greet(handshake, Self.now, &effects) != .accept)
    }
    // A removed node presents an older configuration that lists both nodes. Its id is already used.
    var later = try Self.coordinator(2, voters: [1, 2, 3])
    let left = Self.handshake(3, empty: false, configuration: Configuration(voters: Self.members))
    let shrunk = try #require(
      Configuration(voters: Array(Self.members[..<2]), highestID: NodeID(3)))
    _ = later.greet(Self.handshake(1, empty: false, configuration: shrunk), Self.now, &effects)
    #expect(later.configuration == shrunk)
    #expect(later.greet(left, Self.now, &effects) != .accept)
  }

  @Test func `a restored cluster rejects a member of the original cluster and names it`() throws {
    let anew = try #require(Configuration(voters: Self.members, lineage: 0xAB))
    var effects = Effects()
    var member = try Self.coordinator(
      1,
      restored: RestoredReplica(
        hardState: HardState(term: Term(1)), last: EntryID(term: Term(1), index: LogIndex(1)),
        entries: [
          Entry(
            id: EntryID(term: Term(1), index: LogIndex(1)), kind: .configuration,
            payload: anew.encoded)
        ]))
    #expect(
      member.greet(Self.handshake(2, empty: false, configuration: anew), Self.now, &effects)
        == .accept)
    let old = Self.handshake(3, empty: false, configuration: Configuration(voters: Self.members))
    guard case .refuse(let reason) = member.greet(old, Self.now, &effects) else {
      Issue.record("the old member is let in")
      return
    }
    #expect(reason.contains("restored or recovered") && reason.contains("00ab"), "\(reason)")
  }

  @Test func `a peer without a configuration receives the current one`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    func told() -> [NodeID] {
      effects.messages.compactMap { outgoing in
        guard case .handshake(let handshake) = outgoing.message.body else { return nil }
        return handshake.configuration?.voters == Self.members ? outgoing.to : nil
      }
    }
    _ = node.greet(Self.handshake(2), Self.now, &effects)
    _ = node.greet(Self.handshake(3), Self.now, &effects)
    #expect(told() == [NodeID(2), NodeID(3)])
    effects.removeAll()
    // Node 3 missed the handshake with the new configuration: its connection was still opening.
    #expect(node.greet(Self.handshake(3), Self.now, &effects) == .accept)
    #expect(told() == [NodeID(3)])
    effects.removeAll()
    let informed = Self.handshake(3, configuration: node.configuration)
    #expect(node.greet(informed, Self.now, &effects) == .accept)
    #expect(told() == [])
  }

  @Test func `without a configuration a node neither votes nor writes`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    _ = node.greet(Self.handshake(2), Self.now, &effects)
    let request = Message(
      from: NodeID(2), to: NodeID(1), term: Term(5),
      body: .voteRequest(last: .zero, transfer: false))
    node.receive(PeerMessage(wall: 1, .raft(request)), from: NodeID(2), Self.now, &effects)
    for _ in 0..<500 { node.tick(Self.now, &effects) }
    #expect(effects.writes.isEmpty)
    let isHello = effects.messages.map {
      if case .handshake = $0.message.body { true } else { false }
    }
    #expect(isHello.allSatisfy { $0 })
    #expect(node.role == .follower)
  }

  @Test func `an empty node stays out when a peer has a log`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    _ = node.greet(Self.handshake(2), Self.now, &effects)
    _ = node.greet(Self.handshake(3, empty: false), Self.now, &effects)
    #expect(node.configuration == nil)
    #expect(Self.faults(node).contains("exctl member replace"))
  }

  /// Regression found by the simulator: the three initial members, since replaced and wiped,
  /// bootstrapped an empty cluster beside the live one.
  @Test func `wiped nodes do not bootstrap if one of them knows of an existing cluster`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    func announcedAsNew() -> [Bool] {
      effects.messages.compactMap { outgoing in
        guard case .handshake(let handshake) = outgoing.message.body else { return nil }
        return handshake.isNew
      }
    }
    #expect(node.handshake.isNew)
    _ = node.greet(Self.handshake(2), Self.now, &effects)
    effects.removeAll()
    // A replacement node dials all initial members and is rejected by those that do not know it.
    let present = try #require(
      Configuration(voters: (5...7).map { Member(id: NodeID($0), incarnation: $0 * 10) }))
    let member = Self.handshake(5, empty: false, configuration: present)
    #expect(node.greet(member, Self.now, &effects) != .accept)
    #expect(!node.handshake.isNew)
    #expect(announcedAsNew() == [false], "the peer must learn that the node is not new")
    _ = node.greet(Self.handshake(3), Self.now, &effects)
    for _ in 0..<500 { node.tick(Self.now, &effects) }
    #expect(node.configuration == nil)
    #expect(Self.faults(node).contains("exctl member add"))
    // Peers that have not learned of the live cluster do not bootstrap without this node.
    var other = try Self.coordinator(2)
    _ = other.greet(Self.handshake(3), Self.now, &effects)
    _ = other.greet(node.handshake, Self.now, &effects)
    #expect(other.configuration == nil)
    // A cluster with a different genesis has no effect on this one.
    var stranger = member
    stranger.genesisHash = [UInt8](repeating: 0xAB, count: 32)
    var unrelated = try Self.coordinator()
    #expect(unrelated.greet(stranger, Self.now, &effects) != .accept)
    #expect(unrelated.handshake.isNew)
  }

  @Test(arguments: [[1, 2, 3], [1]] as [[UInt64]])
  func `a join-only node joins and never bootstraps`(voters: [UInt64]) throws {
    var node = try Self.coordinator(voters: voters, mayBootstrap: false)
    var effects = Effects()
    node.tick(Self.now, &effects)
    #expect(Self.faults(node).contains("is set to join an existing cluster"))
    for id in voters.dropFirst() { _ = node.greet(Self.handshake(id), Self.now, &effects) }
    #expect(node.configuration == nil)
    #expect(!node.handshake.isNew)
    guard voters.count > 1 else { return }
    let naming = Self.handshake(2, empty: false, configuration: Configuration(voters: Self.members))
    #expect(node.greet(naming, Self.now, &effects) == .accept)
    #expect(node.configuration?.voters == Self.members)
    #expect(Self.faults(node) == "")
  }

  @Test func `a node starts only with a configuration that lists its incarnation`() throws {
    var effects = Effects()
    var listed = try Self.coordinator()
    let configuration = Configuration(voters: Self.members)
    let known = Self.handshake(2, empty: false, configuration: configuration)
    #expect(listed.greet(known, Self.now, &effects) == .accept)
    #expect(listed.configuration == configuration)

    var wiped = try Self.coordinator()
    let other = Configuration(
      voters: [Member(id: NodeID(1), incarnation: 777)] + Self.members[1...])
    _ = wiped.greet(
      Self.handshake(2, empty: false, configuration: other), Self.now, &effects)
    _ = wiped.greet(Self.handshake(3), Self.now, &effects)
    #expect(wiped.configuration == nil)
    #expect(Self.faults(wiped).contains("exctl member replace"))
    wiped.submit(
      [Submission(ticket: 1, request: EntryPayloadTests.request)], Self.now, &effects)
    #expect(effects.completions.map(\.outcome) == [.overloaded])
  }

  @Test func `a different genesis is rejected with both hashes`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    let other = [UInt8](repeating: 0xAB, count: 32)
    guard case .refuse(let reason) = node.greet(Self.handshake(2, hash: other), Self.now, &effects)
    else { return #expect(Bool(false), "it was let in") }
    #expect(reason.contains(Hex.encode(other)))
    #expect(reason.contains(Hex.encode(Venue.genesisHash)))
  }

  @Test func `a different incarnation of a known node is rejected with both numbers`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    _ = node.greet(Self.handshake(2), Self.now, &effects)
    _ = node.greet(Self.handshake(3), Self.now, &effects)
    guard
      case .refuse(let reason) = node.greet(
        Self.handshake(3, incarnation: 0xBEEF), Self.now, &effects)
    else { return #expect(Bool(false), "it was let in") }
    #expect(reason.contains("000000000000beef"))
    #expect(reason.contains(Hex.encode(30 as UInt64)))
  }

  @Test func `the node's own id and unknown nodes are rejected`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    for id in [1, 9] as [UInt64] {
      #expect(node.greet(Self.handshake(id), Self.now, &effects) != .accept)
    }
  }

  @Test func `a late node learns from a peer that already started`() throws {
    var two = try Self.coordinator(2)
    var effects = Effects()
    _ = two.greet(Self.handshake(1), Self.now, &effects)
    let update = Self.handshake(1, configuration: Configuration(voters: Self.members))
    two.receive(PeerMessage(wall: 1, .handshake(update)), from: NodeID(1), Self.now, &effects)
    #expect(two.configuration?.voters == Self.members)
  }

  @Test func `a single node bootstraps its cluster at once`() throws {
    var node = try Self.coordinator(1, voters: [1])
    var effects = Effects()
    var now = Self.now
    var log: [Entry] = []
    for _ in 0..<300 where !node.ready {
      now.monotonic += 10_000
      now.wall += 10_000
      node.tick(now, &effects)
      let writes = effects.writes
      effects.removeAll()
      for write in writes {
        log += write.entries
        node.logPersisted(write.sequence, now, &effects)
      }
    }
    #expect(node.ready == true)
    #expect(log.count == 3)
    #expect(Set(log.map(\.kind)) == [.noop, .configuration, .command])
  }

  @Test func `a store that is ahead of its log is rejected`() throws {
    let store = MemoryStore()
    var marker = AppliedMarker.initial
    marker.applied = EntryID(term: Term(1), index: LogIndex(5))
    marker.stateHash = marker.logicalHash
    var rows = RowBatch()
    rows.put(ReplicaRows.markerKey, ReplicaRows.markerValue(marker))
    store.write(rows)
    #expect(throws: (any Error).self) { _ = try Self.coordinator(rows: store) }
  }

  @Test func `a state hash mismatch is distinguished from inconsistent startup inputs`() throws {
    let store = MemoryStore()
    var marker = AppliedMarker.initial
    marker.applied = EntryID(term: Term(1), index: LogIndex(5))
    marker.stateHash = marker.logicalHash &+ 1
    var rows = RowBatch()
    rows.put(ReplicaRows.markerKey, ReplicaRows.markerValue(marker))
    store.write(rows)
    let damage = #expect(throws: StateCorruption.self) { _ = try Self.coordinator(rows: store) }
    #expect(try #require(damage).description.contains("do not match the state hash"))
  }

  @Test func `a peer's handshake carries its priority`() throws {
    var node = try Self.coordinator()
    var effects = Effects()
    for id: UInt64 in 2...3 {
      var handshake = Self.handshake(id)
      handshake.priority = UInt8(id)
      #expect(node.greet(handshake, Self.now, &effects) == .accept)
    }
    #expect(node.status(Self.now).members.map(\.priority) == [100, 2, 3])
  }

  @Test func `a genesis without its mark is rejected`() throws {
    #expect(throws: ReplicaError.self) {
      _ = try Coordinator(
        identity: Self.members[0], voters: [NodeID(1)], genesis: [],
        genesisHash: Venue.genesisHash, settings: ReplicaSettings(),
        restored: RestoredReplica(), rows: MemoryStore(), seed: 1)
    }
  }
}
