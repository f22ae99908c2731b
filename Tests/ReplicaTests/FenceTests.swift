// FenceTests: replicas compare state hashes during trading, and a diverged replica is fenced.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct FenceTests {
  /// No node receives a snapshot, so a fenced node stays fenced.
  static let settings: Swarm = {
    var settings = Swarm.calm
    settings.snapshots.installs = false
    return settings
  }()

  @Test func `healthy replicas agree at every interval and report it`() throws {
    let world = try World.serving(81, Self.settings)
    world.trade(200)
    world.run(2_000_000)
    let first = try world.status(world.nodes[0])
    #expect(first.lastAgreed.map { $0.index % 32 } == 0)
    #expect((first.lastAgreed?.index ?? 0) + 64 > first.appliedIndex)
    for node in world.nodes {
      let status = try world.status(node)
      #expect(status.lastAgreed == first.lastAgreed)
      #expect(status.fence == nil)
      #expect(status.hashes.last == first.lastAgreed)
      #expect(status.agreement.allSatisfy { $0.votes.count == 3 && $0.dissenters.isEmpty })
    }
    world.finish()
    #expect(world.violations == [])
  }

  @Test(arguments: [true, false])
  func `a diverged replica is fenced and stays fenced`(leads: Bool) throws {
    let world = try World.serving(82, Self.settings)
    let leader = try #require(world.leader)
    let wrong = leads ? leader : try #require(world.nodes.first { $0 !== leader })
    try world.corrupt(wrong)
    world.trade(100)
    #expect(world.run(upTo: 5_000_000) { wrong.boot?.coordinator.fence != nil })
    world.run(3_000_000)
    var status = try world.status(wrong)
    #expect(status.fence?.contains("a majority has") == true)
    #expect(!status.ready)
    #expect(world.leader !== wrong && world.leader != nil)
    for node in world.nodes where node !== wrong {
      #expect(try world.status(node).ready)
    }
    // The fenced node still replicates. With another node down, it completes the majority.
    let other = try #require(world.nodes.first { $0 !== wrong && $0 !== world.leader })
    world.crash(other)
    let number = world.ask(at: try #require(world.leader))
    #expect(world.run(upTo: 3_000_000) { !world.waits(number) })
    // The fenced node rejects reads and writes, before and after a restart.
    for _ in 0..<2 {
      let read = world.read(at: wrong)
      world.run(1_000)
      #expect(!world.waits(read) && world.operations[read].isOpen)
      _ = wrong.store.flush()
      world.crash(wrong)
      world.start(wrong)
      world.run(2_000_000)
      status = try world.status(wrong)
      #expect(status.fence?.contains("a majority has") == true)
      #expect(!status.ready && status.role != .leader)
    }
  }

  /// A node may apply a request and the entry that fences it in the same iteration. Cluster time
  /// may pass the request's deadline in that iteration too.
  @Test func `writes pending on a fenced node end as unknown`() throws {
    var unknown = 0
    for seed in 200..<224 as Range<UInt64> {
      var settings = Self.settings
      settings.hashInterval = 8
      let world = try World.serving(seed, settings)
      world.run(1_000_000)
      let leader = try #require(world.leader)
      let wrong = try #require(world.nodes.first { $0 !== leader })
      try world.corrupt(wrong)
      world.trade(world.clientRandom.below(10))
      let number = world.ask(within: world.clientRandom.among(2_000..<6_000), at: wrong)
      world.run(world.clientRandom.among(0..<3_000))
      // Pause the node so that it receives its peers' messages in one burst.
      for _ in 0..<60 {
        world.pause(wrong, for: 1_500)
        world.trade(every: 1_000)
      }
      world.run(500_000)
      world.finish()
      #expect(world.violations.filter { $0.contains("as expired") } == [])
      unknown += world.outcomes(number) == [.unknown] ? 1 : 0
    }
    #expect(unknown > 0)
  }

  @Test func `a fenced node does not return its recorded outcomes`() throws {
    let world = try World.serving(85, Self.settings)
    let leader = try #require(world.leader)
    let wrong = try #require(world.nodes.first { $0 !== leader })
    let number = world.ask(within: 50_000_000, at: leader)
    #expect(world.run(upTo: 1_000_000) { !world.waits(number) })
    let known = world.outcomes(number)
    world.submit(number, at: wrong)
    #expect(world.run(upTo: 1_000_000) { !world.waits(number) })
    #expect(world.outcomes(number) == known + known)
    try world.corrupt(wrong)
    world.trade(100)
    #expect(world.run(upTo: 5_000_000) { wrong.boot?.coordinator.fence != nil })
    world.submit(number, at: wrong)
    #expect(world.run(upTo: 1_000_000) { !world.waits(number) })
    #expect(world.outcomes(number).last == .unknown)
  }

  @Test func `a fenced node does not take leadership from the only other node`() throws {
    let world = try World.serving(83, Self.settings)
    let leader = try #require(world.leader)
    let wrong = try #require(world.nodes.first { $0 !== leader })
    try world.corrupt(wrong)
    world.trade(100)
    #expect(world.run(upTo: 5_000_000) { wrong.boot?.coordinator.fence != nil })
    world.crash(try #require(world.leader))
    var ledWrong = false
    _ = world.run(upTo: 5_000_000) {
      ledWrong = ledWrong || wrong.boot?.coordinator.role == .leader
      return false
    }
    #expect(!ledWrong)
    #expect(world.leader != nil)
  }

  @Test func `writes halt with a clear fault when no majority agrees on the state`() throws {
    let world = try World.serving(84, Self.settings)
    world.run(1_000_000)
    for node in world.nodes.prefix(2) {
      try world.corrupt(node)
      world.trade(5)
    }
    world.trade(100)
    world.run(3_000_000)
    let leader = try #require(world.leader)
    let status = try world.status(leader)
    #expect(status.dividedAt != nil)
    #expect(status.faults.contains { $0.contains("writes are halted") })
    let number = world.ask(at: leader)
    world.run(10_000)
    #expect(world.outcomes(number) == [.overloaded])
  }

  @Test func `an operator can compare all states at one index`() throws {
    var settings = Swarm.calm
    settings.hashInterval = 1 << 40
    let world = try World.serving(85, settings)
    let leader = try #require(world.leader)
    let boot = try #require(leader.boot)
    let index = try #require(boot.coordinator.compareStates(leader.now(world.time), &boot.effects))
    world.run(2_000_000)
    for node in world.nodes {
      let status = try world.status(node)
      #expect(status.lastAgreed?.index == index)
      #expect(status.hashes.map(\.index) == [index])
      #expect(status.agreement.first?.votes.count == 3)
    }
  }
}
