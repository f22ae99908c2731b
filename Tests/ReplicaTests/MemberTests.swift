// MemberTests: adding, removing and replacing nodes during trading, and errors for invalid changes.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct MemberTests {
  /// Returns a world with three members and one spare machine.
  static func serving(
    _ seed: UInt64, _ settings: Swarm = SnapshotTests.settings(), _ bug: ReplicaBug? = nil
  ) throws -> World {
    var settings = settings
    settings.spares = 1
    return try World.serving(seed, settings, bug)
  }

  /// Returns the message with which `node` rejects a handshake from `peer`.
  private static func refusal(of peer: SimNode, by node: SimNode, _ world: World) throws -> String {
    let handshake = try #require(peer.boot).coordinator.handshake
    let boot = try #require(node.boot)
    let greeting = boot.coordinator.greet(handshake, node.now(world.time), &boot.effects)
    if case .refuse(let reason) = greeting { return reason }
    return ""
  }

  private static func expectCommitted(_ request: MemberRequest, _ world: World) throws {
    let outcome = try change(request, world)
    guard case .done = outcome else {
      Issue.record("\(request) ended as \(String(describing: outcome))")
      return
    }
  }

  static func change(
    _ request: MemberRequest, _ world: World, at node: SimNode? = nil
  ) throws -> ClusterResult? {
    let node = try #require(node ?? world.leader)
    let boot = try #require(node.boot)
    let ticket = UInt64(world.memberResponses.count + 1)
    boot.coordinator.changeMembers(request, ticket, node.now(world.time), &boot.effects)
    _ = world.run(upTo: 5_000_000) { world.memberResponses.count == Int(ticket) }
    return world.memberResponses.first { $0.ticket == ticket }?.outcome
  }

  static func voters(_ world: World) -> [UInt64] {
    world.leader?.boot?.coordinator.configuration.map { configuration in
      configuration.isJoint ? [] : configuration.voters.map(\.id.value)
    } ?? []
  }

  @Test(arguments: [true, false])
  func `a new node waits outside, is added, catches up and votes`(isCut: Bool) throws {
    var settings = SnapshotTests.settings()
    if !isCut { settings.trailingBytes = 1 << 30 }
    let world = try Self.serving(111, settings)
    world.trade(100)
    if isCut { try SnapshotTests.leaveBehind(world.nodes[3], world) }
    #expect(
      try Self.change(.add(NodeID(4), address: "d:1", promote: true), world)
        .map {
          if case .refused(let why, _) = $0 { why.contains("has not been heard") } else { false }
        }
        == true)
    let node = try world.startSpare()
    world.run(500_000)
    #expect(try world.status(node).faults.contains { $0.contains("exctl member add") })
    let reason = try Self.refusal(of: node, by: world.nodes[0], world)
    #expect(reason.contains("exctl member add"))
    try Self.expectCommitted(.add(NodeID(4), address: "d:1", promote: true), world)
    world.trade(200, every: 5_000)
    #expect(world.run(upTo: 20_000_000) { Self.voters(world) == [1, 2, 3, 4] })
    world.settle()
    #expect(world.violations == [])
    #expect(try world.status(node).ready)
    #expect(world.installs.isEmpty == !isCut)
    let leader = try #require(world.leader)
    let members = try world.status(leader).members
    #expect(members.map(\.member.address) == ["", "", "", "d:1"])
    #expect(members.allSatisfy { $0.standing == .voter })
  }

  @Test func `a dead node is replaced in one step, and is rejected when it returns`() throws {
    let world = try Self.serving(112)
    let dead = try #require(world.nodes.first { $0 !== world.leader })
    world.crash(dead)
    world.trade(100)
    let node = try world.startSpare()
    world.run(500_000)
    try Self.expectCommitted(.replace(dead.id, with: NodeID(4), address: "d:1"), world)
    let expected = ([1, 2, 3, 4] as [UInt64]).filter { $0 != dead.id.value }
    #expect(world.run(upTo: 20_000_000) { Self.voters(world) == expected })
    world.trade(50)
    #expect(try world.status(node).ready)
    world.start(dead)
    world.run(5_000_000)
    let reason = try Self.refusal(of: dead, by: node, world)
    #expect(reason.contains("node \(dead.id) ") && reason.contains("removed"))
    #expect(try !world.status(dead).ready)
    #expect(dead.boot?.coordinator.role != .leader)
    let term = world.leader?.boot?.coordinator.term
    world.run(5_000_000)
    #expect(world.leader?.boot?.coordinator.term == term, "the node does not disrupt the cluster")
    // The removed node's id cannot be reused.
    let again = try Self.change(
      .add(dead.id, address: "x:1", promote: true, incarnation: 99), world)
    if case .refused = again {} else { Issue.record("it ended as \(String(describing: again))") }
  }

  /// A node unaware that its removal committed may keep requesting votes. The others ignore it.
  @Test func `a removed node reports its removal and does not disrupt the cluster`() throws {
    let world = try Self.serving(113)
    let leader = try #require(world.leader)
    let term = try #require(leader.boot).coordinator.term
    let gone = try #require(world.nodes.first { $0 !== leader })
    try Self.expectCommitted(.remove(gone.id), world)
    #expect(world.run(upTo: 5_000_000) { Self.voters(world).count == 2 })
    world.run(3_000_000)
    #expect(try world.status(gone).faults.contains { $0.contains("was removed") })
    #expect(world.leader === leader)
    for node in world.nodes where node.standing == .running {
      #expect(node.boot?.coordinator.term == term, "node \(node.id)")
    }
  }

  @Test func `the leader reports an impossible message until its sender is removed`() throws {
    let world = try Self.serving(116)
    let leader = try #require(world.leader)
    let boot = try #require(leader.boot)
    let sender = try #require(world.nodes.first { $0 !== leader })
    let message = Message(
      from: sender.id, to: leader.id, term: Term(boot.coordinator.term),
      body: .appendResponse(.accepted(match: LogIndex(1_000_000))))
    let now = leader.now(world.time)
    boot.coordinator.receive(
      PeerMessage(wall: now.wall, .raft(message)), from: sender.id, now, &boot.effects)
    #expect(try world.status(leader).faults.contains { $0.contains("index 1000000") })
    try Self.expectCommitted(.remove(sender.id), world)
    #expect(world.run(upTo: 5_000_000) { Self.voters(world).count == 2 })
    #expect(boot.coordinator.term == message.term.value)
    #expect(try !world.status(leader).faults.contains { $0.contains("index 1000000") })
  }

  @Test func `a follower knows that its leader accepts admin requests`() throws {
    let world = try Self.serving(115)
    let leader = try #require(world.leader)
    let follower = try #require(world.nodes.first { $0 !== leader })
    world.crash(follower)
    world.run(100_000)
    world.start(follower)
    #expect(world.run(upTo: 5_000_000) { follower.boot?.coordinator.leader == leader.id })
    #expect(try #require(follower.boot).coordinator.knows(leader.id))
  }

  @Test func `an invalid membership request gets a one-sentence error and changes nothing`() throws
  {
    let world = try Self.serving(114)
    let leader = try #require(world.leader)
    let follower = try #require(world.nodes.first { $0 !== leader })
    let before = Self.voters(world)
    #expect(try Self.change(.remove(NodeID(9)), world, at: follower) == .notLeader(leader.id))
    let requests: [MemberRequest] = [
      .remove(NodeID(9)), .promote(NodeID(9)), .promote(follower.id),
      .add(follower.id, address: "", promote: true),
      .add(NodeID(0), address: "", promote: true, incarnation: 3),
      .replace(NodeID(9), with: NodeID(10), address: "", incarnation: 3),
    ]
    for request in requests {
      let outcome = try Self.change(request, world)
      if case .refused(let why, _) = outcome {
        #expect(!why.isEmpty && !why.contains("\n"))
      } else {
        Issue.record("\(request) ended as \(String(describing: outcome))")
      }
    }
    #expect(Self.voters(world) == before)
  }
}
