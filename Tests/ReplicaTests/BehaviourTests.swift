// BehaviourTests: the leader raises the behaviour version only if every member reports support.

import Raft
import Schema
import Storage
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct BehaviourTests {
  private static let (minimum, newest) = (Behaviour.minimum, Behaviour.newest)
  /// The versions that the previous release supports.
  private static let previous = 1...UInt16(minimum)
  private static let raiseCommand = Command.setBehaviour(SetBehaviour(version: newest))
  private static let tooOldToJoin =
    "node 4 supports behaviour versions 1 to \(minimum), but the cluster is at version \(newest);"
    + " upgrade the node first"

  /// Returns a cluster that serves at the minimum version, its leader and the followers.
  private static func cluster(
    _ seed: UInt64
  ) throws -> (world: World, leader: SimNode, rest: [SimNode]) {
    var swarm = Swarm.calm
    swarm.genesisBehaviour = minimum
    let world = try World.serving(seed, swarm)
    let leader = try #require(world.leader)
    return (world, leader, world.nodes.filter { $0 !== leader })
  }

  /// Sends the leader a handshake as if `node` had restarted with support for `behaviours`.
  private static func sendHandshake(
    _ behaviours: ClosedRange<UInt16>, _ node: SimNode, to leader: SimNode, _ world: World
  ) throws {
    let boot = try #require(leader.boot)
    var handshake = try #require(node.boot).coordinator.handshake
    handshake.versions = behaviours
    node.firstNewestBehaviour = min(node.firstNewestBehaviour, UInt32(behaviours.upperBound))
    #expect(boot.coordinator.greet(handshake, leader.now(world.time), &boot.effects) == .accept)
  }

  /// Sends the leader a handshake from node 4, a non-member running an old binary.
  private static func sendOldHandshake(at leader: SimNode, _ boot: Boot, _ world: World) {
    var handshake = boot.coordinator.handshake
    handshake.node = NodeID(4)
    handshake.incarnation = 44
    handshake.initialMembers = [Member(id: NodeID(4), incarnation: 44)]
    handshake.configuration = nil
    handshake.versions = previous
    #expect(boot.coordinator.greet(handshake, leader.now(world.time), &boot.effects) != .accept)
  }

  static func raise(to behaviour: UInt32, at node: SimNode, _ world: World) -> Outcome? {
    let number = world.ask(.setBehaviour(SetBehaviour(version: behaviour)), by: .admin, at: node)
    _ = world.run(upTo: 5_000_000) { !world.waits(number) }
    world.run(500_000)
    let outcomes = world.outcomes(number)
    #expect(outcomes.count == 1)
    return outcomes.first
  }

  static func behaviours(_ world: World) -> [UInt32?] {
    world.nodes.map { $0.boot?.coordinator.machine.behaviourVersion }
  }

  static func isDone(_ outcome: Outcome?) -> Bool {
    if case .reply(.done, _, _) = outcome { true } else { false }
  }

  @Test func `every node rejects a version that a member does not support`() throws {
    let (world, leader, rest) = try Self.cluster(301)
    let newest = Behaviour.newest
    let old = UInt16(newest) - 1
    try Self.sendHandshake(1...old, rest[1], to: leader, world)
    let sentence =
      "behaviour version \(newest) is refused: node \(rest[1].id) supports versions 1 to \(old);"
      + " upgrade or remove it first"
    for node in world.nodes {
      #expect(
        Self.raise(to: newest, at: node, world) == .refused(sentence), "node \(node.id)")
      #expect(Self.behaviours(world) == [Self.minimum, Self.minimum, Self.minimum])
    }
    try Self.sendHandshake(HandshakeMessage.ownVersions, rest[1], to: leader, world)
    #expect(Self.isDone(Self.raise(to: newest, at: rest[0], world)))
    #expect(Self.behaviours(world) == [newest, newest, newest])
    #expect(world.violations == [])
  }

  @Test func `a member that has sent no handshake to the leader blocks an upgrade`() throws {
    let (world, leader, rest) = try Self.cluster(302)
    let boot = try #require(leader.boot)
    boot.coordinator.peers.hellos.removeAll { $0.node == rest[0].id }
    let sentence =
      "behaviour version \(Self.newest) is refused: node \(rest[0].id) has not said which versions it supports;"
      + " start it so that it connects to the leader (node \(leader.id)), or remove it"
    #expect(Self.raise(to: Self.newest, at: leader, world) == .refused(sentence))
    #expect(Self.raise(to: Self.newest, at: rest[1], world) == .refused(sentence))
    #expect(Self.behaviours(world) == [Self.minimum, Self.minimum, Self.minimum])
    // A request that does not raise the version needs no handshakes and is left to the engine.
    boot.coordinator.peers.hellos.removeAll()
    let same = Self.raise(to: Self.minimum, at: leader, world)
    #expect(Self.isDone(same))
  }

  @Test func `a version that no binary supports is not logged`() throws {
    let (world, leader, rest) = try Self.cluster(306)
    let newest = Behaviour.newest
    let sentence =
      "behaviour version \(newest + 1) is refused: node \(leader.id), the leader,"
      + " supports versions 1 to \(newest); upgrade it first"
    for node in [leader, rest[0]] {
      #expect(Self.raise(to: newest + 1, at: node, world) == .refused(sentence))
    }
    #expect(world.violations == [])
  }

  @Test func `a cluster bootstraps only at a version that all members support`() throws {
    let (world, old) = (World.directed(307), Self.minimum)
    world.nodes[2].newestBehaviour = old
    world.startAll()
    #expect(world.run(upTo: 20_000_000) { world.isServing })
    #expect(Self.behaviours(world) == [old, old, old])
    // Once the node is upgraded, the version can be raised.
    world.crash(world.nodes[2])
    world.nodes[2].newestBehaviour = Behaviour.newest
    world.start(world.nodes[2])
    #expect(world.run(upTo: 20_000_000) { world.isServing })
    let leader = try #require(world.leader)
    #expect(Self.isDone(Self.raise(to: Behaviour.newest, at: leader, world)))
    #expect(Self.behaviours(world) == [Behaviour.newest, Behaviour.newest, Behaviour.newest])
    #expect(world.violations == [])
  }

  @Test func `binaries of one release bootstrap a cluster at the genesis version`() throws {
    let world = try World.serving(308)
    #expect(Self.behaviours(world) == [Behaviour.newest, Behaviour.newest, Behaviour.newest])
  }

  // MARK: Older binaries

  private static func entry(_ index: UInt64, behaviour: UInt32) -> Entry {
    let header = CommandHeader(
      requestID: RequestID(0, 0, 2, index), key: .admin, timestamp: 0, deadline: .max)
    let request = Request(header: header, command: .setBehaviour(SetBehaviour(version: behaviour)))
    return StateMachineTests.entry(index, stamp: StateMachineTests.stamp + 1, [request])
  }

  @Test func `an older binary halts before a newer version in its log`() throws {
    var machine = try StateMachineTests.machine(newestBehaviour: 2)
    _ = try StateMachineTests.apply(&machine, Self.entry(2, behaviour: 2))
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    let before = machine.marker
    let fault = #expect(throws: ApplyFault.self) {
      try StateMachineTests.apply(&machine, Self.entry(3, behaviour: 3))
    }
    #expect(
      fault?.description
        == "the entry raises the behaviour version to 3, but this binary supports only up to 2:"
        + " upgrade exnode")
    var more = RowBatch()
    machine.collectRows(into: &more)
    #expect(machine.marker == before && machine.behaviourVersion == 2)
  }

  @Test func `an older binary does not start on a state at a newer version`() throws {
    var machine = try StateMachineTests.machine()
    _ = try StateMachineTests.apply(&machine, Self.entry(2, behaviour: 3))
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    let store = MemoryStore()
    store.write(rows)
    let behaviour = try StateMachine(loading: store).behaviourVersion
    #expect(behaviour == 3)
    let error = #expect(throws: BinaryTooOld.self) {
      _ = try StateMachine(loading: store, newestBehaviour: 2)
    }
    let sentence =
      "the state of this node is at behaviour version 3, but this binary supports only up to 2:"
      + " upgrade exnode"
    #expect(error?.description == sentence)
    // The state is not reported as corrupt, because a peer's snapshot would not help.
    let world = World.directed(309)
    world.nodes[0].newestBehaviour = 2
    world.nodes[0].store = SimStore(store, upTo: 2)
    world.start(world.nodes[0])
    #expect(world.nodes[0].refusal == sentence)
  }

  @Test func `a node that does not support the active version cannot join`() throws {
    let (world, leader, _) = try Self.cluster(305)
    let boot = try #require(leader.boot)
    Self.sendOldHandshake(at: leader, boot, world)
    #expect(Self.isDone(Self.raise(to: Self.newest, at: leader, world)))
    let outcome = try MemberTests.change(.add(NodeID(4), address: "d:1", promote: true), world)
    #expect(
      outcome
        == .refused(Self.tooOldToJoin))
  }

  @Test func `adding a node that has sent no handshake fails with an error code`() throws {
    let (world, leader, _) = try Self.cluster(312)
    #expect(Self.isDone(Self.raise(to: Self.newest, at: leader, world)))
    let boot = try #require(leader.boot)
    let request = MemberRequest.add(NodeID(4), address: "d:1", promote: true)
    boot.coordinator.changeMembers(request, 7, leader.now(world.time), &boot.effects)
    let codes = boot.effects.memberResponses.map { completion in
      if case .refused(_, let code) = completion.outcome { code } else { nil as String? }
    }
    #expect(codes == ["notHeardFrom"])
  }

  /// Regression: an approved version took effect after a node that did not support it had joined.
  @Test func `a node that does not support a pending version cannot join`() throws {
    let (world, leader, rest) = try Self.cluster(311)
    let boot = try #require(leader.boot)
    Self.sendOldHandshake(at: leader, boot, world)
    for node in rest { world.setBlocked(leader, node, true) }
    world.ask(Self.raiseCommand, by: .admin, at: leader)
    world.run(5_000)
    #expect(boot.coordinator.machine.behaviourVersion == Self.minimum)
    let request = MemberRequest.add(NodeID(4), address: "d:1", promote: true)
    boot.coordinator.changeMembers(request, 7, leader.now(world.time), &boot.effects)
    #expect(
      boot.effects.memberResponses.map(\.outcome) == [
        .refused(Self.tooOldToJoin)
      ])
  }

  @Test func `writes queued behind a rejected write are executed`() throws {
    let (world, leader, rest) = try Self.cluster(303)
    try Self.sendHandshake(Self.previous, rest[1], to: leader, world)
    let commands: [Command] = [
      .addAsset(AddAsset(name: "A", scale: 2)), Self.raiseCommand,
      .addAsset(AddAsset(name: "B", scale: 2)),
    ]
    let places = commands.map { command in
      world.ask(command, by: .admin, at: rest[0])
    }
    _ = world.run(upTo: 5_000_000) { world.unanswered == 0 }
    let isRefused = places.map { number in
      world.outcomes(number).map { outcome in
        if case .refused = outcome { true } else { false }
      }
    }
    #expect(isRefused == [[false], [true], [false]])
  }

  @Test func `a lost rejection is repeated when the write is resent`() throws {
    let (world, leader, rest) = try Self.cluster(310)
    try Self.sendHandshake(Self.previous, rest[1], to: leader, world)
    let number = world.ask(Self.raiseCommand, by: .admin, at: rest[0])
    let boot = try #require(leader.boot)
    let isRefused = { boot.coordinator.gate.hasRefused }
    try #require(world.run(upTo: 100_000) { isRefused() })
    // Drop the rejection, whether it is in flight or not yet sent.
    world.setBlocked(leader, rest[0], true)
    world.lose(from: leader, to: rest[0])
    world.run(100_000)
    #expect(world.waits(number))
    try Self.sendHandshake(HandshakeMessage.ownVersions, rest[1], to: leader, world)
    world.setBlocked(leader, rest[0], false)
    _ = world.run(upTo: 5_000_000) { !world.waits(number) }
    let outcomes = world.outcomes(number)
    #expect(outcomes.count == 1)
    guard case .refused? = outcomes.first else {
      Issue.record("it ended as \(outcomes)")
      return
    }
    #expect(Self.behaviours(world) == [Self.minimum, Self.minimum, Self.minimum])
    // A new request for the same version succeeds.
    #expect(Self.isDone(Self.raise(to: Self.newest, at: rest[0], world)))
  }

  @Test func `a rejection from the leader of another term is ignored`() throws {
    let (world, leader, rest) = try Self.cluster(304)
    let boot = try #require(rest[0].boot)
    world.setBlocked(rest[0], leader, true)
    let number = world.ask(Self.raiseCommand, by: .admin, at: rest[0])
    let id = try #require(world.operations[number].request).header.requestID
    let term = boot.coordinator.consensus.term
    func receiveRejection(_ term: Term, from node: SimNode) {
      let refusal = PeerMessage.Refusal(term: term, request: id, reason: "no")
      boot.coordinator.receive(
        PeerMessage(wall: 0, .refusal(refusal)), from: node.id, rest[0].now(world.time),
        &boot.effects)
    }
    receiveRejection(Term(term.value - 1), from: leader)
    receiveRejection(term, from: rest[1])
    #expect(boot.effects.completions.isEmpty)
    receiveRejection(term, from: leader)
    #expect(boot.effects.completions.map(\.outcome) == [.refused("no")])
  }
}
