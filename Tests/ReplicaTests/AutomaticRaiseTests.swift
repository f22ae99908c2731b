// AutomaticRaiseTests: a node serves only from the minimum behaviour version, and reaches it without an operator.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct AutomaticRaiseTests {
  private static let minimum = Behaviour.minimum

  /// Returns a cluster of the previous release at version 18.
  private static func oldCluster(_ seed: UInt64) throws -> World {
    var swarm = Swarm.calm
    (swarm.genesisBehaviour, swarm.oldBinaries) = (18, [0, 1, 2])
    let world = try World.serving(seed, swarm)
    world.trade(20)
    try #require(world.run(upTo: 5_000_000) { world.unanswered == 0 })
    #expect(BehaviourTests.behaviours(world) == [18, 18, 18])
    return world
  }

  private static func upgrade(_ node: SimNode, _ world: World) {
    if node.boot != nil { world.crash(node) }
    node.newestBehaviour = Behaviour.newest
    world.start(node)
  }

  @Test func `the first upgraded follower has an old leader raise the version`() throws {
    let world = try Self.oldCluster(1)
    let leader = try #require(world.leader)
    Self.upgrade(world.followers[0], world)
    #expect(world.run(upTo: 5_000_000) { world.isServing })
    world.settle()
    #expect(world.leader === leader)
    #expect(BehaviourTests.behaviours(world) == [Self.minimum, Self.minimum, Self.minimum])
    #expect(world.violations == [])
  }

  @Test func `a new leader raises the version while a member is absent`() throws {
    let world = try Self.oldCluster(2)
    for node in world.nodes { world.crash(node) }
    for node in world.nodes.prefix(2) { Self.upgrade(node, world) }
    #expect(
      world.run(upTo: 5_000_000) {
        world.nodes.prefix(2).allSatisfy { $0.boot?.coordinator.ready == true }
      })
    #expect(BehaviourTests.behaviours(world) == [Self.minimum, Self.minimum, nil])
    // The previous release supports that version.
    world.start(world.nodes[2])
    #expect(world.run(upTo: 5_000_000) { world.isServing })
    world.settle()
    #expect(world.violations == [])
  }

  @Test func `below the minimum, a node replicates but neither reads nor writes`() throws {
    let world = try Self.oldCluster(3)
    let leader = try #require(world.leader?.boot)
    let (node, absent) = (world.followers[0], world.followers[1])
    world.crash(absent)
    leader.coordinator.peers.hellos.removeAll { $0.node == absent.id }
    Self.upgrade(node, world)
    world.run(3_000_000)
    let (write, read) = (world.ask(at: node), world.read(at: node))
    let accepted = world.ask(at: try #require(world.leader))
    world.run(1_000_000)
    #expect(world.outcomes(write) == [.overloaded])
    #expect(!world.waits(read) && world.operations[read].isOpen)
    #expect(world.failures == [.overloaded] && world.outcomes(accepted).count == 1)
    let status = try world.status(node)
    #expect(!status.ready && status.behaviour == 18)
    #expect(status.appliedIndex == leader.coordinator.appliedIndex)
    #expect(status.faults.count == 1)
    #expect(status.faults.first?.contains("node \(absent.id) has not said which versions") == true)
  }

  @Test func `a peer that does not support the minimum is rejected with the remedy`() throws {
    let world = try World.serving(4)
    let (leader, old) = (try #require(world.leader), world.followers[0])
    let boot = try #require(leader.boot)
    var handshake = try #require(old.boot).coordinator.handshake
    handshake.versions = 1...UInt16(Self.minimum - 1)
    let reason =
      "node \(old.id) supports behaviour versions up to \(Self.minimum - 1), but node \(leader.id) needs"
      + " \(Self.minimum): \(Advice.howToUpgrade)"
    #expect(
      boot.coordinator.greet(handshake, leader.now(world.time), &boot.effects) == .refuse(reason))
    #expect(try world.status(leader).faults == [reason])
    handshake.versions = HandshakeMessage.ownVersions
    #expect(boot.coordinator.greet(handshake, leader.now(world.time), &boot.effects) == .accept)
    #expect(try world.status(leader).faults == [])
  }

  @Test func `a cluster starts at the minimum if a member's versions are unknown`() {
    let gate = BehaviourGate(node: NodeID(1), minimum: Self.minimum, newest: Behaviour.newest)
    #expect(gate.newestForAll(HandshakeTests.members, peers: Peers()) == Self.minimum)
  }

  @Test func `a raise without an operator waits for a member of the previous release`() throws {
    var swarm = Swarm.calm
    swarm.oldBinaries = [2]
    let world = try World.serving(5, swarm)
    func request() {
      for node in world.nodes.prefix(2) {
        node.boot?.coordinator.raiseBehaviour(to: Behaviour.newest, node.now(world.time))
      }
      world.run(2_000_000)
    }
    request()
    #expect(BehaviourTests.behaviours(world) == [Self.minimum, Self.minimum, Self.minimum])
    Self.upgrade(world.nodes[2], world)
    try #require(world.run(upTo: 5_000_000) { world.isServing })
    request()
    #expect(Set(BehaviourTests.behaviours(world)) == [Behaviour.newest])
    world.settle()
    #expect(world.violations == [])
  }
}
