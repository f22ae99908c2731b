// PlacementTests: leadership moves away from a slow or failing voter, and distance costs one round trip.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct PlacementTests {
  private func transfer(_ world: World, to node: SimNode) throws {
    let leader = try #require(world.leader)
    let boot = try #require(leader.boot)
    #expect(boot.coordinator.transferLeadership(to: node.id, leader.now(world.time), &boot.effects))
    #expect(world.run(upTo: 2_000_000) { world.leader === node })
  }

  private func preferring(_ seed: UInt64) throws -> World {
    let world = try World.warm(seed) { $0.preference.priorities = [200, 100, 100] }
    try #require(world.serve(seconds: 5) { world.leader === world.nodes[0] })
    return world
  }

  @Test(arguments: Slowness.allCases, [21, 22] as [UInt64])
  func `a slow leader hands over within 15 seconds, whatever its priority`(
    fault: Slowness, seed: UInt64
  ) throws {
    let world = try preferring(seed)
    let node = world.nodes[0]
    fault.inject(into: node)
    #expect(world.serve(seconds: 15) { world.leader != nil && world.leader !== node })
    let term = world.term
    #expect(world.serve(seconds: 8) { (try? world.status(node))?.lag.state == .slow })
    world.serve(seconds: 60)
    #expect(world.term == term && world.failures == [])
    Slowness.heal(node)
    #expect(world.serve(seconds: 40) { world.leader === node })
    world.settle()
    #expect(world.violations == [])
  }

  @Test func `a leader whose link is too narrow for a transfer steps down`() throws {
    let world = try World.warm(23)
    let node = try #require(world.leader)
    node.machine.link.bandwidth = 30_000
    #expect(world.serve(seconds: 15, rate: 100) { world.leader != nil && world.leader !== node })
  }

  @Test(arguments: Slowness.allCases, [24, 33, 34] as [UInt64])
  func `equally slow nodes do not trade places`(fault: Slowness, seed: UInt64) throws {
    let world = try World.warm(seed) {
      $0.silenceTicks = 100
      $0.electionTicks = 200
    }
    let term = world.term
    for node in world.nodes { fault.inject(into: node) }
    #expect(
      !world.serve(seconds: 120) { world.nodes.contains { $0.boot?.coordinator.isSlow == true } })
    #expect(world.term == term)
  }

  @Test func `leadership moves at most once if leading is what makes a node slow`() throws {
    let world = try World.warm(25)
    let term = world.term
    for _ in 0..<1_200 {
      for node in world.nodes { node.machine.starvation = nil }
      if let leader = world.leader { Slowness.cpu.inject(into: leader) }
      world.run(100_000)
    }
    #expect(world.term == term + 1)
  }

  @Test func `a second leader that becomes slow later hands over too`() throws {
    let world = try World.warm(26)
    for _ in 0..<4 {
      let node = try #require(world.leader)
      Slowness.delay.inject(into: node)
      #expect(world.run(upTo: 15_000_000) { world.leader != nil && world.leader !== node })
      Slowness.heal(node)
      world.run(20_000_000)
    }
  }

  @Test func `a preferred node that keeps failing backs off, and leads again once it is stable`()
    throws
  {
    let world = try preferring(27)
    let node = world.nodes[0]
    var led: [Bool] = []
    for _ in 0..<8 {
      led.append(world.leader === node)
      world.isolate(node, both: true, for: 1_000_000)
      world.serve(seconds: 6)
    }
    #expect(led[0] && !led[2...].contains(true), "\(led)")
    #expect(world.serve(seconds: 30) { world.leader === node })
  }

  @Test func `a preferred node waits after a long outage, even if its probes arrive first`() throws
  {
    let world = try preferring(35)
    let node = world.nodes[0]
    world.isolate(node, both: true, for: 10_000_000)
    world.run(9_990_000)
    let leader = try #require(world.leader)
    let (boot, now) = (try #require(leader.boot), leader.now(world.time))
    let probe = Probe(sentAt: 0, report: .init(toMajority: .zero))
    boot.coordinator.take(probe, from: node.id, now, &boot.effects)
    let isAvoided = boot.coordinator.avoids(node.id, now.monotonic)
    #expect(isAvoided)
    #expect(!world.serve(seconds: 3) { world.leader === node })
    #expect(world.serve(seconds: 5) { world.leader === node })
  }

  @Test func `a voter that was slow under a slow leader is not blamed for it`() throws {
    let world = try World.warm(36)
    let (leader, node) = (try #require(world.leader), world.followers[0])
    let links = [
      world.pair(leader.position, node.position), world.pair(node.position, leader.position),
    ]
    for link in links { world.network.distances[link] = 200_000 }
    #expect(world.serve(seconds: 15) { node.boot?.coordinator.isSlow == true })
    Slowness.delay.inject(into: leader)
    #expect(world.serve(seconds: 15) { world.leader != nil && world.leader !== leader })
    Slowness.heal(leader)
    for link in links { world.network.distances[link] = 0 }
    world.run(60_000_000)
    let next = try #require(world.leader)
    if next === node { try transfer(world, to: leader) }
    Slowness.delay.inject(into: node)
    #expect(world.run(upTo: 15_000_000) { node.boot?.coordinator.isSlow == true })
    Slowness.heal(node)
    #expect(world.run(upTo: 32_000_000) { world.unready.isEmpty })
  }

  @Test func `draining the preferred node is no failure, and keeps it from leading`() throws {
    let world = try preferring(28)
    let node = world.nodes[0]
    for _ in 0..<4 {
      node.boot?.coordinator.rest(true)
      world.run(1_000_000)
      #expect(!world.run(upTo: 20_000_000) { world.leader === node })
      node.boot?.coordinator.rest(false)
      #expect(world.run(upTo: 1_000_000) { world.leader === node })
      world.run(1_000_000)
    }
  }

  @Test func `a drained voter is not chosen for its speed`() throws {
    let world = try World.warm(29)
    let node = try #require(world.leader)
    for other in world.followers { other.boot?.coordinator.rest(true) }
    Slowness.delay.inject(into: node)
    #expect(!world.serve(seconds: 30) { world.leader !== node })
  }

  @Test(arguments: [true, false])
  func `a manual transfer lasts ten minutes`(isSlow: Bool) throws {
    let world = try preferring(30)
    let node = world.nodes[2]
    if isSlow { Slowness.delay.inject(into: node) }
    world.run(8_000_000)
    try transfer(world, to: node)
    #expect(!world.run(upTo: 595_000_000) { world.leader !== node })
    #expect(world.run(upTo: 15_000_000) { world.leader === world.nodes[0] })
  }

  @Test func `a manual transfer between two slow voters lasts too`() throws {
    let world = try World.warm(32) { $0.nodes = 5 }
    let slow = world.followers.prefix(2)
    for node in slow { node.machine.link.delay = 20_000 }
    world.run(6_000_000)
    for node in slow {
      try transfer(world, to: node)
      #expect(!world.run(upTo: 30_000_000) { world.leader !== node })
    }
  }

  @Test func `a leader that becomes slow after a manual transfer hands over`() throws {
    let world = try World.warm(31)
    let node = world.followers[0]
    try transfer(world, to: node)
    world.run(500_000)
    Slowness.delay.inject(into: node)
    #expect(world.serve(seconds: 15) { world.leader != nil && world.leader !== node })
  }
}

@Suite struct DistanceTests {
  /// Returns a world of three nodes with the same round trip between each two.
  private func regions(_ seed: UInt64, roundTrip: Int64) throws -> World {
    let world = try World.warm(seed) { $0.network.delay = 100..<200 }
    world.network.distances = world.network.distances.map { _ in roundTrip / 2 }
    world.run(6_000_000)
    return world
  }

  /// Returns the median time of writes that arrive at the leader with this average interval.
  private func median(_ world: World, interval: Int64) throws -> Int64 {
    let leader = try #require(world.leader)
    var (waiting, times) = ([Int](), [Int64]())
    while times.count < 2_000 {
      waiting.append(world.ask(at: leader))
      _ = world.run(upTo: world.clientRandom.among(0..<2 * interval)) {
        while let first = waiting.first, !world.operations[first].completions.isEmpty {
          times.append(world.time - world.operations[waiting.removeFirst()].since)
        }
        return false
      }
    }
    return times.sorted()[times.count / 2]
  }

  @Test(arguments: [4_000, 20_000, 70_000] as [Int64], [200, 2_000] as [Int64])
  func `the median write takes at most 1.3 round trips more than without delay`(
    roundTrip: Int64, interval: Int64
  ) throws {
    let base = try median(regions(41, roundTrip: 0), interval: interval)
    let distant = try median(regions(41, roundTrip: roundTrip), interval: interval)
    #expect(distant > roundTrip && distant <= base + roundTrip * 13 / 10)
  }

  @Test(arguments: 42...47 as ClosedRange<UInt64>, [true, false])
  func `a failover at 70 ms takes one term`(seed: UInt64, isSilent: Bool) throws {
    let world = try regions(seed, roundTrip: 70_000)
    let (leader, term) = (try #require(world.leader), world.term)
    if isSilent { world.isolate(leader, both: true, for: 5_000_000) } else { world.crash(leader) }
    #expect(world.run(upTo: 700_000) { world.leader != nil && world.leader !== leader })
    world.run(2_000_000)
    #expect(world.term == term + 1)
  }

  @Test(arguments: 48...53 as ClosedRange<UInt64>, [0, 100_000] as [Int64])
  func `two of five voters fail over to a distant majority in one term, even if a vote is late`(
    seed: UInt64, stall: Int64
  ) throws {
    let world = try World.warm(seed) {
      ($0.nodes, $0.network.delay) = (5, 100..<200)
      $0.preference.priorities = [200, 200, 150, 150, 100]
    }
    for (a, b) in (0..<25).map({ ($0 / 5, $0 % 5) }) where a / 2 != b / 2 {
      world.network.distances[world.pair(a, b)] = max(a, b) == 4 ? 35_000 : 10_000
    }
    world.run(6_000_000)
    let term = world.term
    try #require(world.leader?.position ?? 2 < 2)
    for node in world.nodes.prefix(2) { world.isolate(node, both: true, for: 5_000_000) }
    let deadline = world.time + 1_000_000
    try #require(world.run(upTo: 1_000_000) { world.nodes[4].boot?.coordinator.term != term })
    world.network.distances[world.pair(4, 2)] += stall
    world.network.distances[world.pair(4, 3)] += stall
    world.run(deadline - world.time)
    #expect(world.leader?.position ?? 0 >= 2 && world.term == term + 1)
  }

  @Test func `a distant preferred voter leads again under load`() throws {
    let world = try World.warm(54) { $0.preference.priorities = [200, 100, 100] }
    let node = world.nodes[0]
    world.network.distances = world.network.distances.map { _ in 35_000 }
    node.boot?.coordinator.rest(true)
    world.run(6_000_000)
    world.serve(seconds: 1, rate: 200)
    try #require(world.leader !== node)
    node.boot?.coordinator.rest(false)
    #expect(world.serve(seconds: 3, rate: 200) { world.leader === node })
  }

  @Test func `a distant learner is promoted under load`() throws {
    let world = try World.warm(55) { $0.spares = 1 }
    let (leader, node) = (try #require(world.leader), try world.startSpare())
    node.machine.link.delay = 75_000
    world.run(2_000_000)
    let boot = try #require(leader.boot)
    boot.coordinator.changeMembers(
      .add(node.id, address: "4", promote: true), 1, leader.now(world.time), &boot.effects)
    #expect(
      world.serve(seconds: 5, rate: 200) {
        boot.coordinator.configuration?.isVoter(node.id) == true
      })
  }

  @Test func `a chunk is requested again only once no bytes have arrived for a second`() {
    var (client, effects) = (SnapshotClient(seed: 2), Effects())
    func at(_ milliseconds: Int64) -> Moment { Moment(monotonic: milliseconds * 1_000, wall: 0) }
    let (source, id) = (NodeID(2), EntryID(term: Term(1), index: LogIndex(9)))
    client.want(atLeast: 1, from: [source], 0)
    client.tick(at(0), &effects)
    let manifest = SnapshotMessage.manifest(transfer: 2, id: id, total: 1, offset: 0, bytes: [1])
    client.receive(manifest, from: source, at(0), &effects)
    client.began([SnapshotChunk(file: 0, offset: 0, count: 1 << 20)], at(0), &effects)
    effects.removeAll()
    for time in stride(from: 500, through: 60_000, by: 500) as StrideThrough<Int64> {
      client.tick(at(time), &effects)
      client.heardAt = at(time).monotonic
    }
    #expect(effects.messages.isEmpty && client.stage == .fetching)
    client.tick(at(61_001), &effects)
    #expect(effects.messages.count == 1)
  }
}
