// WrongClockTests: a cluster in which one node starts with a wrong clock while another is away.

import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct WrongClockTests {
  static let errors: [Int64] = [8 * 3_600_000_000, -8 * 3_600_000_000]

  /// Returns how far a node's cluster time is ahead of true time.
  private func error(of node: SimNode, in world: World) throws -> Int64 {
    try world.status(node).clock.time - SimNode.wallStart - world.time
  }

  @Test(arguments: errors, [70, 71, 72, 73] as [UInt64])
  func `a cold start never moves the time ahead, and the third node corrects it`(
    offset: Int64, seed: UInt64
  ) throws {
    let world = try World.serving(seed)
    for node in world.nodes { world.crash(node) }
    world.nodes[0].machine.wallOffset = offset
    world.run(5_000_000)
    for node in world.nodes.prefix(2) { world.start(node) }
    world.run(5_000_000)
    world.trade(5)
    for node in world.nodes.prefix(2) {
      #expect(try world.status(node).clock.isGuessed && world.status(node).clock.ahead == 0)
      #expect(try error(of: node, in: world) < 500_000)
    }
    world.start(world.nodes[2])
    world.run(3_000_000)
    for node in world.nodes {
      #expect(try world.status(node).clock.fault == nil)
      #expect(try error(of: node, in: world).magnitude < 500_000)
    }
    #expect(world.violations == [])
  }

  /// The older release takes its own clock after a start, and reports no fault.
  @Test func `a leader that guesses the time does not yield to an older release`() throws {
    var swarm = Swarm.calm
    (swarm.oldBinaries, swarm.genesisBehaviour) = ([1], Behaviour.minimum)
    let world = try World.serving(75, swarm)
    let (restarted, older) = (world.nodes[0], world.nodes[1])
    world.crash(world.nodes[2])
    world.crash(restarted)
    older.machine.wallOffset = Self.errors[0]
    world.run(5_000_000)
    world.start(restarted)
    world.run(5_000_000)
    let boot = try #require(older.boot)
    boot.coordinator.transferLeadership(older.now(world.time), &boot.effects)
    world.run(10_000_000)
    #expect(try world.leader === restarted && world.status(restarted).clock.isGuessed)
  }

  @Test func `a leader that guesses the time does not yield to a voter that hears fewer clocks`()
    throws
  {
    let world = try World.warm(76) { $0.nodes = 5 }
    for node in world.nodes { world.crash(node) }
    world.nodes[1].machine.wallOffset = Self.errors[0]
    world.setBlocked(world.nodes[1], world.nodes[2], true)
    world.run(5_000_000)
    for node in world.nodes.prefix(3) { world.start(node) }
    world.run(10_000_000)
    let term = try world.status(world.nodes[0]).term
    world.run(60_000_000)
    #expect(try world.leader === world.nodes[0] && world.status(world.nodes[0]).term == term)
  }

  @Test(arguments: errors)
  func `a restarted node takes the time from the one that has kept running`(offset: Int64) throws {
    let world = try World.serving(74)
    let (restarted, running) = (world.nodes[0], world.nodes[1])
    world.crash(world.nodes[2])
    world.crash(restarted)
    restarted.machine.wallOffset = offset
    world.run(5_000_000)
    world.start(restarted)
    world.run(5_000_000)
    let boot = try #require(running.boot)
    boot.coordinator.transferLeadership(running.now(world.time), &boot.effects)
    world.run(10_000_000)
    #expect(world.leader === running && running.boot?.coordinator.term ?? 0 > 3)
    #expect(try world.status(running).faults.contains { $0.contains("last agreed time") })
    for node in [restarted, running] {
      #expect(try error(of: node, in: world).magnitude < 500_000)
    }
    #expect(world.violations == [])
  }
}
