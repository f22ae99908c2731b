// SnapshotTests: a node that has diverged, or cannot catch up from the log, receives a snapshot.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct SnapshotTests {
  static func settings() -> Swarm {
    var settings = Swarm.calm
    settings.batchesPerFlush = 4
    settings.floor = 500_000
    settings.batching.windowBytes = 16 << 10
    return settings
  }

  /// Trades until the other nodes have compacted the entries that `node` needs.
  static func leaveBehind(_ node: SimNode, _ world: World) throws {
    let end = node.last.index
    for _ in 0..<40 {
      world.trade(50)
      let others = world.nodes.filter { $0 !== node && $0.boot != nil }
      if others.allSatisfy({ $0.base.index > end }) { return }
    }
    try #require(Bool(false), "the logs are never compacted")
  }

  @Test(arguments: [0, 4])
  func `a dead voter does not block log compaction, and recovers from a snapshot under load`(
    loss: Int
  ) throws {
    var settings = Self.settings()
    settings.network.lossPercent = loss
    let world = try World.serving(101, settings)
    let node = try #require(world.nodes.first { $0 !== world.leader })
    world.crash(node)
    try Self.leaveBehind(node, world)
    world.start(node)
    world.trade(300, every: 5_000)
    // The log can be compacted again during the first transfer.
    let end = try #require(world.leader?.boot).coordinator.commitIndex
    #expect(world.run(upTo: 60_000_000) { node.boot?.coordinator.appliedIndex ?? 0 >= end })
    world.settle()
    #expect(world.violations == [])
    #expect(world.installs.count >= 1 && world.installs.count <= 2)
    #expect(Set(world.installs) == [node.id])
  }

  @Test func `a diverged state is replaced with a peer's, even on the leader`() throws {
    let world = try World.serving(102, Self.settings())
    let wrong = try #require(world.leader)
    try world.corrupt(wrong)
    world.trade(200, every: 5_000)
    #expect(world.run(upTo: 10_000_000) { world.installs == [wrong.id] })
    #expect(world.run(upTo: 5_000_000) { world.unanswered == 0 })
    world.run(3_000_000)
    let status = try world.status(wrong)
    #expect(status.fence == nil)
    #expect(status.ready)
    let hashes = try world.nodes.map { try world.status($0).stateHash }
    #expect(Set(hashes).count == 1)
  }

  @Test(arguments: 101...104 as ClosedRange<UInt64>)
  func `a node with a damaged store serves until a peer's has arrived`(seed: UInt64) throws {
    let world = try World.serving(seed, Self.settings())
    world.trade(100)
    let node = try #require(world.nodes.first { $0 !== world.leader })
    node.boot?.coordinator.replaceStore()
    world.run(20_000)
    #expect(try world.status(node).ready && world.installs.isEmpty)
    world.trade(300, every: 5_000)
    #expect(world.run(upTo: 20_000_000) { world.installs == [node.id] })
    world.settle()
    #expect(world.violations == [])
  }

  @Test func `a corrupt store is replaced, and the node votes meanwhile`() throws {
    let world = try World.serving(103, Self.settings())
    world.trade(100)
    let node = try #require(world.nodes.first { $0 !== world.leader })
    let other = try #require(world.nodes.first { $0 !== world.leader && $0 !== node })
    world.crash(node)
    node.storeCorruption = "a block of the store cannot be read"
    world.crash(other)
    world.start(node)
    world.run(400_000)
    #expect(world.installs == [] || world.installs == [node.id])
    let number = world.ask(at: try #require(world.leader))
    #expect(world.run(upTo: 4_000_000) { !world.waits(number) })
    #expect(world.run(upTo: 10_000_000) { world.installs == [node.id] })
    world.start(other)
    world.settle()
    #expect(world.violations == [])
  }

  @Test func `a snapshot that was corrupted in transit is not installed`() throws {
    var settings = Self.settings()
    settings.snapshots.rotPercent = 25
    let world = try World.serving(104, settings)
    let node = try #require(world.nodes.first { $0 !== world.leader })
    world.crash(node)
    try Self.leaveBehind(node, world)
    world.start(node)
    #expect(world.run(upTo: 60_000_000) { world.count(of: .installRefused) > 0 })
    world.swarm.snapshots.rotPercent = 0
    #expect(world.run(upTo: 60_000_000) { !world.installs.isEmpty })
    world.settle()
    #expect(world.violations == [])
  }

  @Test func `an interrupted install resumes where it stopped`() throws {
    var settings = Self.settings()
    settings.snapshots.speed = 100_000
    // Retain enough log that hash report entries do not make the snapshot obsolete.
    settings.trailingBytes = 4 << 10
    let world = try World.serving(105, settings)
    let node = try #require(world.nodes.first { $0 !== world.leader })
    world.crash(node)
    try Self.leaveBehind(node, world)
    world.start(node)
    let total = { node.snapshotPieces(world) }
    #expect(
      world.run(upTo: 30_000_000) {
        (node.install?.missing.count ?? .max) < total() / 2 && node.install != nil
      })
    world.crash(node)
    let left = try #require(node.install?.missing.count)
    world.start(node)
    #expect(world.run(upTo: 60_000_000) { world.count(of: .installResumed) > 0 })
    #expect(node.install?.missing.count == left)
    #expect(world.run(upTo: 60_000_000) { !world.installs.isEmpty })
    world.settle()
    #expect(world.violations == [])
  }
}

extension SnapshotTests {
  /// Only two of three nodes have a state and they disagree, so neither state is sent. Once one
  /// node reports its own state as corrupt, the other's is sent.
  @Test func `a state that another voter contradicts is not sent`() throws {
    var settings = Self.settings()
    settings.hashInterval = 1 << 40
    let world = try World.serving(106, settings)
    let node = try #require(world.nodes.first { $0 !== world.leader })
    world.crash(node)
    try Self.leaveBehind(node, world)
    let wrong = try #require(world.nodes.first { $0 !== node && $0 !== world.leader })
    try world.corrupt(wrong)
    world.trade(20)
    world.start(node)
    world.run(20_000_000)
    #expect(world.installs == [])
    let leader = try #require(world.leader)
    let status = try world.status(leader)
    #expect(status.faults.contains { $0.contains("differ, and too few voters") })
    world.crash(wrong)
    wrong.storeCorruption = "an operator took it away"
    world.start(wrong)
    #expect(
      world.run(upTo: 90_000_000) { Set(world.installs) == [node.id, wrong.id] })
    world.run(5_000_000)
    let hashes = try world.nodes.map { try world.status($0).stateHash }
    #expect(Set(hashes).count == 1)
  }
}

extension SnapshotTests {
  /// Sets up a diverged leader, a voter that contradicts it and goes down, and a third node that
  /// has lost its store. Returns the two followers.
  static func contradicted(
    _ world: World, lasting: Bool = true
  ) throws -> (away: SimNode, empty: SimNode) {
    world.trade(100)
    let wrong = try #require(world.leader)
    let empty = try #require(world.nodes.first { $0 !== wrong })
    let away = try #require(world.nodes.last { $0 !== wrong })
    world.crash(empty)
    empty.storeCorruption = "a block of the store cannot be read"
    try world.corrupt(wrong, lasting: lasting)
    world.start(empty)
    let isTold = world.run(upTo: 10_000_000) {
      wrong.boot?.coordinator.dispute != nil
    }
    try #require(isTold, "nobody contradicts")
    world.crash(away)
    return (away, empty)
  }

  /// Otherwise the diverged state would gain a majority and replace the correct one.
  @Test(arguments: [32, 1 << 40] as [UInt64])
  func `a contradicted state is not sent, however long the other voter is away`(
    interval: UInt64
  ) throws {
    var settings = Self.settings()
    settings.hashInterval = interval
    let world = try World.serving(107, settings)
    let (away, empty) = try Self.contradicted(world)
    let leader = try #require(world.leader)
    let before = try world.status(leader)
    for _ in 0..<40 {
      if interval == 32 { world.trade(20) }
      world.run(1_000_000)
      let status = try world.status(leader)
      #expect(status.faults.contains { $0.contains("differ, and too few voters") })
      #expect(leader.boot?.coordinator.server.transferCount == 0)
    }
    let after = try world.status(leader)
    let points = after.hashes.count { $0.index > before.appliedIndex }
    #expect(points > 4, "the voters had \(points) points to compare since")
    world.start(away)
    world.run(20_000_000)
    #expect(world.installs == [])
    #expect(try world.status(empty).fence != nil)
  }

  /// A majority agrees on the state at a later index.
  @Test func `a state that is correct again is compared again and sent`() throws {
    var settings = Self.settings()
    settings.hashInterval = 1 << 40
    let world = try World.serving(111, settings)
    let (away, empty) = try Self.contradicted(world, lasting: false)
    world.run(1_000_000)
    world.start(away)
    world.run(30_000_000)
    #expect(world.installs == [])
    #expect(world.run(upTo: 120_000_000) { world.installs == [empty.id] })
    world.run(3_000_000)
    let hashes = try world.nodes.map { try world.status($0).stateHash }
    #expect(Set(hashes).count == 1)
  }

  /// A diverged leader sends a snapshot to a voter that lost its store. The third node returns
  /// while the transfer is stalled. Returns the node that must not install the snapshot.
  static func contradictedInTransit(_ world: World) throws -> SimNode {
    world.trade(100)
    let wrong = try #require(world.leader)
    let empty = try #require(world.nodes.first { $0 !== wrong })
    let away = try #require(world.nodes.last { $0 !== wrong })
    for node in [empty, away] { world.crash(node) }
    empty.storeCorruption = "a block of the store cannot be read"
    try world.corrupt(wrong)
    world.start(empty)
    try #require(world.run(upTo: 20_000_000) { empty.fetches(world) }, "nothing is sent")
    world.setBlocked(wrong, empty, true)
    world.start(away)
    try #require(world.run(upTo: 3_000_000) { wrong.boot?.coordinator.dispute != nil })
    world.setBlocked(wrong, empty, false)
    world.run(20_000_000)
    return empty
  }

  @Test func `a snapshot transfer stops when its state is contradicted`() throws {
    var settings = Self.settings()
    settings.hashInterval = 1 << 40
    settings.snapshots.spreadsWrong = true
    let world = try World.serving(108, settings)
    let empty = try Self.contradictedInTransit(world)
    #expect(world.installs == [])
    #expect(empty.install?.missing.isEmpty == false)
  }

  /// While a lagging node fetches a snapshot, leadership moves to a node whose log still has the
  /// missing entries. Returns the lagging node.
  static func overtaken(
    _ world: World, until isFarEnough: (SimNode) -> Bool
  ) throws -> SimNode {
    let first = try #require(world.leader)
    let node = try #require(world.nodes.first { $0 !== first })
    let second = try #require(world.nodes.last { $0 !== first })
    world.crash(node)
    // Block flushes so that this node cannot compact its log.
    second.machine.storeHangs = true
    for _ in 0..<40 where first.base.index <= node.last.index {
      world.trade(50)
    }
    try #require(first.base.index > node.last.index)
    world.start(node)
    try #require(world.run(upTo: 30_000_000) { isFarEnough(node) }, "nothing is fetched")
    // Stall the snapshot transfer meanwhile.
    world.setBlocked(first, node, true)
    let boot = try #require(first.boot)
    try #require(
      boot.coordinator.transferLeadership(to: second.id, first.now(world.time), &boot.effects))
    try #require(world.run(upTo: 5_000_000) { world.leader === second })
    world.trade(100)
    world.setBlocked(first, node, false)
    for _ in 0..<20 {
      world.trade(20)
      world.run(1_000_000)
    }
    return node
  }

  @Test func `a fetch ends once the log has overtaken it`() throws {
    let world = try World.serving(109, Self.settings())
    let node = try Self.overtaken(world) { $0.fetches(world) }
    #expect(world.installs == [])
    #expect(!(try world.status(node).faults.contains { $0.contains("fetching") }))
    for other in world.nodes { other.machine.storeHangs = false }
    world.settle()
    #expect(world.violations == [])
  }

  /// A swap cannot be cancelled once it starts, so the log must still reach back to the snapshot.
  @Test func `the log is not compacted beyond a snapshot that is being swapped in`() throws {
    var settings = Self.settings()
    settings.snapshots.swapDelay = 10_000_000..<10_000_001
    let world = try World.serving(110, settings)
    let node = try Self.overtaken(world) { $0.fetched != nil }
    #expect(world.installs == [node.id])
    for other in world.nodes { other.machine.storeHangs = false }
    world.settle()
    #expect(world.violations == [])
  }
}
