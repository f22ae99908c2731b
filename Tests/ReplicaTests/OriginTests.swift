// OriginTests: a restored cluster does not serve while the original cluster is running, unless it is its successor.
//
// Not here: the same check with real processes (Tests/Cluster/test_restore.py).

import Raft
import Schema
import Testing
import Wire

@testable import Replica

@Suite struct OriginTests {
  /// Restores node 3 as the first node of `lineage`. With `served`, it has already been the leader.
  private static func restored(
    lineage: UInt64 = 30, served: Bool = false, boots: [DirectoryBoot] = []
  ) throws -> RestoredReplica {
    let member = Member(id: NodeID(3), incarnation: 30)
    let configuration = try #require(Configuration(voters: [member], lineage: lineage))
    var entries = [
      Entry(
        id: EntryID(term: Term(9), index: LogIndex(1)), kind: .configuration,
        payload: configuration.encoded)
    ]
    if served {
      entries.append(
        Entry(id: EntryID(term: Term(10), index: LogIndex(2)), kind: .noop, payload: []))
    }
    return RestoredReplica(
      hardState: HardState(term: Term(10)), last: entries.last?.id ?? .zero, entries: entries,
      boots: boots)
  }

  /// Returns node 3 after it has run for ten seconds, with a mark that names the original's voters.
  private static func marked(isSuccessor: Bool, _ now: inout Moment) throws -> Coordinator {
    let mark = RestoreMark(
      lineage: 30, choices: RestoreChoices(isClosed: true, isSuccessor: isSuccessor),
      formerVoters: [1, 2, 3].map { .init(id: $0, address: "old\($0):1") }, foundingID: 0)
    let payload = EntryPayload.encode(stamp: 1, requests: [], systemEntries: [.restore(mark)])
    var state = try restored()
    state.entries = zip(
      1..., [(Entry.Kind.command, payload), (.configuration, state.entries[0].payload)]
    )
    .map { Entry(id: EntryID(term: Term(9), index: LogIndex($0)), kind: $1.0, payload: $1.1) }
    (state.last, state.hardState.commit) = (state.entries[1].id, LogIndex(1))
    var node = try HandshakeTests.coordinator(3, voters: [3], restored: state)
    var effects = Effects()
    run(&node, seconds: 10, &now, &effects)
    #expect(node.mayServe && node.contacts?.members.map(\.address) == ["", "old1:1", "old2:1"])
    return node
  }

  /// Returns a running member of the original cluster.
  private static func original(_ id: UInt64, boots: [DirectoryBoot] = []) throws -> Coordinator {
    let configuration = try #require(Configuration(voters: HandshakeTests.members))
    let entry = Entry(
      id: EntryID(term: Term(1), index: LogIndex(1)), kind: .configuration,
      payload: configuration.encoded)
    return try HandshakeTests.coordinator(
      id,
      restored: RestoredReplica(
        hardState: HardState(term: Term(1)), last: entry.id, entries: [entry], boots: boots))
  }

  /// Returns a handshake from a member of the original cluster or of a later lineage.
  private static func member(_ id: UInt64, lineage: UInt64 = 0) -> HandshakeMessage {
    let configuration = Configuration(voters: HandshakeTests.members, lineage: lineage)
    return HandshakeTests.handshake(id, empty: false, configuration: configuration)
  }

  /// Advances time by `seconds`, completing disk writes immediately.
  private static func run(
    _ node: inout Coordinator, seconds: Int, _ now: inout Moment, _ effects: inout Effects
  ) {
    for _ in 0..<(seconds * 100) {
      HandshakeTests.turn(&node, &now, &effects)
    }
  }

  @Test func `a restored cluster waits, then serves if no node of the original responds`() throws {
    var node = try HandshakeTests.coordinator(3, restored: Self.restored())
    var now = HandshakeTests.now
    var effects = Effects()
    Self.run(&node, seconds: 3, &now, &effects)
    #expect(!node.mayServe && node.role == .follower)
    #expect(HandshakeTests.faults(node).contains("waits 5 s to see whether nodes 1, 2"))
    #expect(node.contacts?.members.map(\.id) == [3, 1, 2].map { NodeID($0) })
    Self.run(&node, seconds: 5, &now, &effects)
    #expect(node.mayServe && node.role == .leader)
  }

  @Test func `a restored node waits only for a second if it has no other peers`() throws {
    var node = try HandshakeTests.coordinator(3, voters: [3], restored: Self.restored())
    var now = HandshakeTests.now
    var effects = Effects()
    Self.run(&node, seconds: 1, &now, &effects)
    #expect(!node.mayServe && node.role == .follower)
    #expect(HandshakeTests.faults(node).contains("serves within a second"))
    Self.run(&node, seconds: 1, &now, &effects)
    #expect(node.mayServe && node.role == .leader)
  }

  @Test(arguments: [false, true])
  func `a response from the original cluster blocks startup, even after silence and a restart`(
    isRefusal: Bool
  ) throws {
    var node = try HandshakeTests.coordinator(3, restored: Self.restored())
    var now = HandshakeTests.now
    var effects = Effects()
    Self.run(&node, seconds: 1, &now, &effects)
    if isRefusal {
      node.noteExchange(of: Self.member(1), now, &effects)
    } else {
      #expect(node.greet(Self.member(1), now, &effects) != .accept)
    }
    let kept = try #require(effects.boots)
    Self.run(&node, seconds: 100, &now, &effects)
    #expect(!node.mayServe && node.role == .follower)
    #expect(HandshakeTests.faults(node).contains("exctl member replace"))
    effects.removeAll()
    node.submit([Submission(ticket: 1, request: EntryPayloadTests.request)], now, &effects)
    #expect(effects.completions.map(\.outcome) == [.overloaded])

    var later = try HandshakeTests.coordinator(3, restored: Self.restored(boots: kept))
    Self.run(&later, seconds: 100, &now, &effects)
    #expect(!later.mayServe && later.role == .follower)
    var alone = try HandshakeTests.coordinator(3, voters: [3], restored: Self.restored(boots: kept))
    Self.run(&alone, seconds: 2, &now, &effects)
    #expect(alone.mayServe == true)
  }

  @Test func `a restored cluster that has served yields while a majority of the original responds`()
    throws
  {
    var node = try HandshakeTests.coordinator(3, restored: Self.restored(served: true))
    var now = HandshakeTests.now
    var effects = Effects()
    Self.run(&node, seconds: 7, &now, &effects)
    #expect(node.role == .leader)
    _ = node.greet(Self.member(1), now, &effects)
    Self.run(&node, seconds: 1, &now, &effects)
    #expect(node.mayServe == true, "one node of three does not serve")
    _ = node.greet(Self.member(2), now, &effects)
    Self.run(&node, seconds: 1, &now, &effects)
    #expect(!node.mayServe && node.role == .follower)
    Self.run(&node, seconds: 70, &now, &effects)
    #expect(node.mayServe && node.role == .leader)
  }

  @Test func `a restored cluster does not disrupt the original`() throws {
    var node = try HandshakeTests.coordinator(3, restored: Self.restored())
    var now = HandshakeTests.now
    var effects = Effects()
    Self.run(&node, seconds: 7, &now, &effects)
    for id in [1, 2] as [UInt64] {
      #expect(node.greet(Self.member(id, lineage: 31), now, &effects) != .accept)
    }
    Self.run(&node, seconds: 1, &now, &effects)
    #expect(node.mayServe && node.role == .leader && effects.boots == nil)
  }

  /// Returns the only voter of an exchange that serves, and the handshake of `copy` as a copy of that exchange.
  private static func serving(
    with copy: borrowing Coordinator, _ now: inout Moment, _ handshake: inout HandshakeMessage
  ) throws -> Coordinator {
    var node = try HandshakeTests.coordinator(1, voters: [1])
    var effects = Effects()
    run(&node, seconds: 2, &now, &effects)
    let exchange = node.machine.marker.randomID
    handshake = copy.handshake
    handshake.boots = handshake.boots.map {
      SuccessorClaim.boot(exchange: exchange, lineage: $0.age)
    }
    return node
  }

  @Test(arguments: [false, true])
  func `only a declared successor stops the old nodes, and for good`(isSuccessor: Bool) throws {
    var now = HandshakeTests.now
    var effects = Effects()
    var new = try Self.marked(isSuccessor: isSuccessor, &now)
    var handshake = new.handshake
    var old = try Self.serving(with: new, &now, &handshake)
    #expect(old.greet(handshake, now, &effects) != .accept)
    #expect(old.mayServe != isSuccessor && old.status(now).faultKinds.conflicts.count == 1)
    var restarted = try Self.original(1, boots: effects.boots ?? [])
    Self.run(&restarted, seconds: 3, &now, &effects)
    #expect((restarted.role == .follower) == isSuccessor)

    for id in [1, 2] as [UInt64] { _ = new.greet(Self.member(id), now, &effects) }
    Self.run(&new, seconds: 1, &now, &effects)
    #expect(new.mayServe == isSuccessor && new.status(now).faultKinds.conflicts.count == 1)
    Self.run(&new, seconds: 70, &now, &effects)
    #expect(new.mayServe && new.status(now).faultKinds.conflicts.isEmpty)
  }

  @Test func `a read replica of the old cluster is no conflict`() throws {
    var (now, effects) = (HandshakeTests.now, Effects())
    var node = try Self.marked(isSuccessor: true, &now)
    for (id, conflicts) in [(1_340_752_343_852, 0), (1, 1)] as [(UInt64, Int)] {
      node.noteExchange(of: Self.member(id), now, &effects)
      #expect(node.status(now).faultKinds.conflicts.count == conflicts)
    }
  }

  @Test func `a node without a state takes the claim from a member that has checked it`() throws {
    var effects = Effects()
    let stopped = try Self.original(1, boots: [SuccessorClaim.boot(exchange: 77, lineage: 30)])
    var node = try Self.original(2)
    _ = node.greet(stopped.handshake, HandshakeTests.now, &effects)
    let status = node.status(HandshakeTests.now)
    #expect(status.faultKinds.isSuperseded && effects.boots?.contains { $0.age == 30 } == true)
  }

  @Test func `a stopped node keeps telling its peers`() throws {
    var (now, effects) = (HandshakeTests.now, Effects())
    var stopped = try Self.original(1, boots: [SuccessorClaim.boot(exchange: 77, lineage: 30)])
    #expect(stopped.greet(Self.member(2), now, &effects) == .accept)
    Self.run(&stopped, seconds: 2, &now, &effects)
    effects.removeAll()
    Self.run(&stopped, seconds: 3, &now, &effects)
    let handshakes = effects.messages.count {
      if case .handshake = $0.message.body { true } else { false }
    }
    #expect(handshakes == 3)
  }

  @Test func `a claim stops neither a newer copy, nor another exchange, nor an unknown one`() throws
  {
    var now = HandshakeTests.now
    var effects = Effects()
    let successor = try Self.marked(isSuccessor: true, &now)
    var handshake = successor.handshake
    var other = try Self.serving(with: successor, &now, &handshake)
    var newer = try HandshakeTests.coordinator(3, restored: Self.restored(lineage: 31))
    Self.run(&newer, seconds: 7, &now, &effects)
    var stateless = try Self.original(1)
    func claim(_ exchange: UInt64) -> HandshakeMessage {
      handshake.boots = [SuccessorClaim.boot(exchange: exchange, lineage: 30)]
      return handshake
    }
    other.noteExchange(of: claim(77), now, &effects)
    newer.noteExchange(of: claim(newer.machine.marker.randomID), now, &effects)
    stateless.noteExchange(of: claim(0), now, &effects)
    let statuses = [newer.status(now), other.status(now), stateless.status(now)]
    #expect(statuses.allSatisfy { !$0.faultKinds.isSuperseded })
  }
}
