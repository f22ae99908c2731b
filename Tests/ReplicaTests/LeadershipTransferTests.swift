// LeadershipTransferTests: leadership transfer when a leader is stuck, shutting down or out of disk space.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct LeadershipTransferTests {
  @Test(arguments: [91, 92, 93] as [UInt64])
  func `a draining leader transfers leadership without client errors`(seed: UInt64) throws {
    let world = try World.serving(seed)
    let leader = try #require(world.leader)
    for round in 0..<120 {
      world.trade(every: 1_000)
      if round == 40 { leader.boot?.coordinator.drain() }
    }
    #expect(world.run(upTo: 2_000_000) { leader.boot?.coordinator.isDrained == true })
    #expect(world.run(upTo: 2_000_000) { world.unanswered == 0 })
    #expect(world.leader !== leader && world.leader != nil)
    #expect(world.failures == [])
    world.run(2_000_000)
    world.finish()
    #expect(world.violations == [])
  }

  @Test func `a draining leader retries until another node can take over`() throws {
    let world = try World.serving(94)
    let leader = try #require(world.leader)
    // Drop many of the leadership transfer messages for a while.
    world.swarm.network.lossPercent = 60
    leader.boot?.coordinator.drain()
    world.run(1_500_000)
    world.swarm.network.lossPercent = 0
    #expect(world.run(upTo: 3_000_000) { world.leader != nil && world.leader !== leader })
    #expect(world.run(upTo: 1_000_000) { leader.boot?.coordinator.isDrained == true })
  }

  @Test func `a single draining node is drained once no writes are pending`() throws {
    let world = try World.serving(95)
    let leader = try #require(world.leader)
    for node in world.nodes where node !== leader {
      world.crash(node)
    }
    leader.boot?.coordinator.drain()
    #expect(world.run(upTo: 3_000_000) { leader.boot?.coordinator.isDrained == true })
  }

  @Test func `low space rejects writes but not reads, and moves leadership to a node with space`()
    throws
  {
    let world = try World.serving(96)
    let leader = try #require(world.leader)
    leader.boot?.coordinator.setSpace(isLow: true)
    #expect(world.run(upTo: 3_000_000) { world.leader != nil && world.leader !== leader })
    let refused = world.ask(at: leader)
    let taken = world.ask(at: try #require(world.leader))
    world.run(1_000_000)
    #expect(world.outcomes(refused) == [.overloaded])
    #expect(world.outcomes(taken).count == 1)
    #expect(world.outcomes(taken) != [.overloaded])
    let boot = try #require(leader.boot)
    #expect(
      boot.coordinator.status(leader.now(world.time)).faults.contains { $0.contains("low disk") })
    let read = world.read(at: leader)
    world.run(1_000_000)
    #expect(!world.operations[read].isOpen)
    boot.coordinator.setSpace(isLow: false)
    let again = world.ask(at: leader)
    world.run(1_000_000)
    #expect(world.outcomes(again) != [.overloaded])
  }

  @Test func `every node rejects writes while the leader is low on space`() throws {
    let world = try World.serving(97)
    let leader = try #require(world.leader)
    for node in world.nodes where node !== leader {
      node.boot?.coordinator.setSpace(isLow: true)
    }
    world.run(100_000)
    leader.boot?.coordinator.setSpace(isLow: true)
    world.run(2_000_000)
    #expect(world.leader === leader, "no node has more space")
    for node in world.nodes where node !== leader {
      node.boot?.coordinator.setSpace(isLow: false)
      #expect(node.boot?.coordinator.lacksSpace == true, "the leader's disk counts")
    }
  }

  @Test func `a leadership transfer skips a fenced node`() throws {
    let world = try World.serving(100, FenceTests.settings)
    world.run(1_000_000)
    // Fence the node with the lowest id, which would win a tie. It receives no snapshot.
    let wrong = world.nodes[0]
    try world.corrupt(wrong)
    world.trade(100)
    #expect(world.run(upTo: 5_000_000) { wrong.boot?.coordinator.fence != nil })
    #expect(world.run(upTo: 5_000_000) { world.leader != nil && world.leader !== wrong })
    world.run(2_000_000)
    let leader = try #require(world.leader)
    leader.boot?.coordinator.drain()
    #expect(world.run(upTo: 1_000_000) { world.leader != nil && world.leader !== leader })
    #expect(world.leader !== wrong)
    #expect(world.run(upTo: 1_000_000) { leader.boot?.coordinator.isDrained == true })
  }

  @Test func `leadership moves to a node with space, and stays if no node has any`() throws {
    let world = try World.serving(101)
    var leader = try #require(world.leader)
    let others = world.nodes.filter { $0 !== leader }
    // The follower with the lowest id is also low on space.
    others[0].boot?.coordinator.setSpace(isLow: true)
    world.run(100_000)
    leader.boot?.coordinator.setSpace(isLow: true)
    #expect(world.run(upTo: 3_000_000) { world.leader != nil && world.leader !== leader })
    leader = try #require(world.leader)
    #expect(leader === others[1])
    world.run(5_000_000)
    #expect(world.leader === leader)
  }

  @Test func `leadership does not move to a node with an apply backlog`() throws {
    var settings = Swarm.calm
    settings.batching.batchesOutstanding = 4
    let world = try World.serving(111, settings)
    let leader = try #require(world.leader)
    // Use the follower with the lowest id, which would win a tie.
    let behind = try #require(world.nodes.first { $0 !== leader })
    behind.machine.storeHangs = true
    let boot = try #require(behind.boot)
    for _ in 0..<4_000 where !boot.coordinator.ownHealth.contains(.behind) {
      world.trade(every: 1_000)
    }
    #expect(boot.coordinator.ownHealth.contains(.behind))
    world.run(50_000)
    leader.boot?.coordinator.drain()
    #expect(world.run(upTo: 2_000_000) { world.leader != nil && world.leader !== leader })
    #expect(world.leader !== behind)
    behind.machine.storeHangs = false
    #expect(world.run(upTo: 5_000_000) { boot.coordinator.ownHealth.isEmpty })
  }

  @Test func `a leader with a stalled store transfers leadership`() throws {
    var settings = Swarm.calm
    settings.batching.batchesOutstanding = 4
    let world = try World.serving(98, settings)
    let leader = try #require(world.leader)
    leader.machine.storeHangs = true
    world.trade(100)
    #expect(world.run(upTo: 3_000_000) { world.leader != nil && world.leader !== leader })
    leader.machine.storeHangs = false
    world.run(3_000_000)
    #expect(world.unanswered == 0)
    world.finish()
    #expect(world.violations == [])
  }
}
