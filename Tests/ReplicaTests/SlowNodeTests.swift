// SlowNodeTests: a node that is half broken leaves service, and one that shares a lag with the others does not.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

extension World {
  /// Returns a world with the default timeouts, whose nodes have measured each other for long enough.
  static func warm(_ seed: UInt64, _ change: (inout Swarm) -> Void = { _ in }) throws -> World {
    var swarm = Swarm()
    (swarm.silenceTicks, swarm.hashInterval, swarm.trailingBytes) = (20, 4096, 1 << 30)
    swarm.batching.windowBytes = 64 << 20
    change(&swarm)
    let world = try serving(seed, swarm)
    world.run(12_000_000)
    return world
  }

  var followers: [SimNode] { nodes.filter { $0 !== leader } }
  var unready: [NodeID] { nodes.filter { $0.boot?.coordinator.ready == false }.map(\.id) }
  var term: UInt64 { nodes.compactMap { $0.boot?.coordinator.term }.max() ?? 0 }

  /// Submits writes to the ready nodes, as a balancer would. Returns `true` as soon as `condition` holds.
  @discardableResult
  func serve(seconds: Int, rate: Int = 20, until condition: () -> Bool = { false }) -> Bool {
    for _ in 0..<seconds * rate {
      if condition() { return true }
      let ready = nodes.filter { $0.boot?.coordinator.ready == true }
      if !ready.isEmpty { ask(at: clientRandom.pick(ready)) }
      run(1_000_000 / Int64(rate))
    }
    return condition()
  }
}

/// A fault that leaves a node responsive.
enum Slowness: CaseIterable {
  case delay, loss, cpu

  func inject(into node: SimNode) {
    switch self {
    case .delay: node.machine.link.delay = 75_000
    case .loss: node.machine.link.lossPercent = 5
    case .cpu: node.machine.starvation = (120_000, 170_000)
    }
  }

  static func heal(_ node: SimNode) {
    (node.machine.link, node.machine.starvation) = (.init(), nil)
  }
}

@Suite struct StaleNodeTests {
  @Test(arguments: [LagCause.disk, .store, .blocked])
  func `a stale follower is unready within five seconds, names the cause and returns`(
    cause: LagCause
  ) throws {
    let world = try World.warm(1)
    let (node, term) = (world.followers[0], world.term)
    func set(_ isBroken: Bool) {
      switch cause {
      case .disk: node.machine.diskHangsUntil = isBroken ? world.time + 16_500_000 : 0
      case .store: node.machine.storeHangs = isBroken
      default:
        for peer in world.nodes {
          world.setBlocked(node.position, peer.position, isBroken ? 1 : -1)
        }
      }
    }
    set(true)
    #expect(!world.serve(seconds: 2) { !world.unready.isEmpty })
    #expect(world.serve(seconds: 2) { world.unready == [node.id] })
    #expect(!world.serve(seconds: 13) { world.unready != [node.id] })
    let lag = try world.status(node).lag
    #expect(lag.state == .stale && lag.cause == cause && lag.behindMajority > 15_000_000)
    set(false)
    #expect(world.serve(seconds: 3) { world.unready.isEmpty })
    #expect(!world.serve(seconds: 20) { !world.unready.isEmpty }, "one outage is not slowness")
    #expect(world.term == term)
    world.settle()
    #expect(world.violations == [])
  }

  @Test func `a follower that cannot send is stale even if nobody trades`() throws {
    let world = try World.warm(2)
    let node = world.followers[0]
    for peer in world.nodes { world.setBlocked(node.position, peer.position, 1) }
    #expect(world.run(upTo: 4_000_000) { world.unready == [node.id] })
  }

  @Test func `a lag that all nodes share makes none unready`() throws {
    let world = try World.warm(3) { $0.batching.batchesOutstanding = 1 << 20 }
    for node in world.nodes { node.machine.storeHangs = true }
    #expect(!world.serve(seconds: 30) { !world.unready.isEmpty })
    for node in world.nodes {
      let lag = try world.status(node).lag
      #expect(lag.staleness > 29_000_000 && lag.behindMajority == 0)
    }
  }

  @Test func `one of two voters can be stale`() throws {
    let world = try World.warm(7) { $0.nodes = 2 }
    let node = world.followers[0]
    node.machine.storeHangs = true
    #expect(world.serve(seconds: 5) { world.unready == [node.id] })
  }

  @Test func `a stale leader hands over`() throws {
    let world = try World.warm(4) { $0.batching.batchesOutstanding = 1 << 20 }
    let leader = try #require(world.leader)
    leader.machine.storeHangs = true
    #expect(world.serve(seconds: 5) { world.leader !== leader && world.unready == [leader.id] })
  }

  @Test(arguments: [Int64.min, -1, 0, .max])
  func `a response with an impossible time or index does no harm`(time: Int64) throws {
    let world = try World.warm(6)
    let (leader, node) = (try #require(world.leader), world.followers[0])
    let probe = Probe(
      isResponse: true, sentAt: time == 0 ? node.now(world.time).monotonic : time, commit: .max,
      slowVoter: NodeID(.max))
    world.send(leader, node.id, PeerMessage(wall: leader.now(world.time).wall, .probe(probe)))
    #expect(!world.serve(seconds: 5) { !world.unready.isEmpty })
  }
}

@Suite struct SlowVoterTests {
  @Test(arguments: zip(Slowness.allCases, [LagCause.delay, .loss, .cpu]))
  func `a slow follower leaves service, stays out and returns`(fault: Slowness, cause: LagCause)
    throws
  {
    let world = try World.warm(11)
    let (node, term) = (world.followers[0], world.term)
    fault.inject(into: node)
    #expect(world.serve(seconds: 15) { (try? world.status(node))?.lag.state == .slow })
    #expect(!world.serve(seconds: 60) { world.unready != [node.id] })
    #expect(try world.status(node).lag.cause == cause)
    Slowness.heal(node)
    #expect(world.serve(seconds: 30) { world.unready.isEmpty })
    #expect(world.term == term)
  }

  @Test func `only one of two slow voters leaves, also under the next leader`() throws {
    let world = try World.warm(12) { $0.nodes = 5 }
    for node in world.followers.prefix(2) { Slowness.delay.inject(into: node) }
    #expect(world.serve(seconds: 10) { !world.unready.isEmpty })
    let slow = world.unready
    #expect(!world.serve(seconds: 20) { world.unready != slow })
    let (leader, next) = (try #require(world.leader), world.followers[3])
    let boot = try #require(leader.boot)
    #expect(boot.coordinator.transferLeadership(to: next.id, leader.now(world.time), &boot.effects))
    world.run(1_000_000)
    #expect(world.leader === next && slow.count == 1)
    #expect(!world.serve(seconds: 20) { world.unready != slow })
  }

  @Test(arguments: [true, false])
  func `the slow voter returns when the majority needs it`(isDrain: Bool) throws {
    let world = try World.warm(13)
    let (node, other) = (world.followers[0], world.followers[1])
    Slowness.delay.inject(into: node)
    #expect(world.serve(seconds: 10) { world.unready == [node.id] })
    if isDrain { other.boot?.coordinator.rest(true) } else { world.crash(other) }
    #expect(world.serve(seconds: 5) { world.unready.isEmpty })
    #expect(!world.serve(seconds: 20) { !world.unready.isEmpty })
  }

  @Test func `a voter that is slow only in service stays out for longer each time`() throws {
    let world = try World.warm(14)
    let node = world.followers[0]
    var absences: [Int64] = []
    for _ in 0..<3 {
      Slowness.delay.inject(into: node)
      #expect(world.run(upTo: 10_000_000) { world.unready == [node.id] })
      Slowness.heal(node)
      let start = world.time
      #expect(world.run(upTo: 200_000_000) { world.unready.isEmpty })
      absences.append((world.time - start) / 1_000_000)
    }
    #expect(absences[0] < 30 && absences[1] > 50 && absences[2] > 170, "\(absences)")
  }

  @Test func `a promoted learner is not slow`() throws {
    let world = try World.warm(16) { $0.spares = 1 }
    let (leader, node) = (try #require(world.leader), try world.startSpare())
    for request in [MemberRequest.add(node.id, address: "4", promote: false), .promote(node.id)] {
      world.run(2_000_000)
      let boot = try #require(leader.boot)
      boot.coordinator.changeMembers(request, 1, leader.now(world.time), &boot.effects)
      #expect(!world.serve(seconds: 15) { node.boot?.coordinator.isSlow == true })
    }
    #expect(leader.boot?.coordinator.configuration?.isVoter(node.id) == true)
  }

  @Test func `single stalls and restarts do not make a voter slow`() throws {
    let world = try World.warm(15)
    let node = world.followers[0]
    for round in 0..<6 {
      if round % 2 == 0 {
        world.pause(node, for: 1_500_000)
      } else {
        world.crash(node)
        world.restart(node, after: 4_000_000)
      }
      #expect(!world.serve(seconds: 10) { node.boot?.coordinator.isSlow == true })
    }
  }
}

@Suite struct LatencyTests {
  @Test func `the tail needs four slow seconds of twenty, and the best covers four seconds`() {
    var window = LatencyWindow()
    var tails: [Int64] = []
    for second in 0..<30 as Range<Int64> {
      window.add(second < 10 ? 5 : 7, second * 1_000_000)
      if [4, 6, 8, 10].contains(second) { window.add(100 * second, second * 1_000_000 + 1) }
      tails.append(window.latency.tail)
      #expect(window.latency.best == (second < 13 ? 5 : 7))
    }
    #expect(tails[9] == 5 && tails[10] == 400 && tails[23] == 400 && tails[24] == 7)
    window.advance(.max / 2)
    #expect(window.latency == Latency(best: Latency.never, tail: 0))
  }
}
