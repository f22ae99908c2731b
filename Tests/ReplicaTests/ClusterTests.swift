// ClusterTests: scripted tests of a three-node cluster.
// Not here: random histories and invariants (Simulator), injected bugs (MutantTests) and unit tests
// (ClusterClockTests, EntryPayloadTests, OutcomeTableTests, HandshakeTests).

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct ClusterTests {
  @Test func `a follower starts a new epoch before its forwarding numbers overflow`() throws {
    let world = try World.serving(86)
    let follower = try #require(world.nodes.first { $0 !== world.leader })
    try #require(follower.boot).coordinator.forwarding.number = .max
    for _ in 0..<3 {
      let write = world.ask(at: follower)
      #expect(world.run(upTo: 1_000_000) { !world.waits(write) })
      #expect(world.outcomes(write).count == 1)
    }
  }

  @Test func `a healthy cluster replies to every request`() throws {
    let world = try World.serving(21)
    world.trade(400)
    world.settle()
    #expect(world.violations == [])
    #expect(world.failures == [])
    let status = try world.nodes.map { try world.status($0) }
    #expect(status.filter(\.ready).count == 3)
    #expect(Set(status.map(\.stateHash)).count == 1)
    #expect(status.contains { $0.load.ticksProposed > 0 })
  }

  @Test func `writes that are pending during an election succeed`() throws {
    let world = try World.serving(31)
    let leader = try #require(world.leader)
    world.crash(leader)
    // The followers see the connections close immediately and elect a leader a few ticks later.
    world.trade(50, every: 100)
    #expect(world.unanswered > 20)
    #expect(world.run(upTo: 3_000_000) { world.unanswered == 0 })
    #expect(world.failures == [])
    world.start(leader)
    world.run(2_000_000)
    world.finish()
    #expect(world.violations == [])
  }

  @Test func `without a majority a write ends as unknown, and may still be executed`() throws {
    let world = try World.serving(41)
    let leader = try #require(world.leader)
    let others = world.nodes.filter { $0 !== leader }
    for node in others { world.crash(node) }
    let writes = (0..<3).map { _ in world.ask(at: leader) }
    #expect(world.run(upTo: 11_000_000) { world.unanswered == 0 })
    #expect(writes.map(world.outcomes) == [[.unknown], [.unknown], [.unknown]])
    for node in others { world.start(node) }
    world.run(5_000_000)
    world.finish()
    #expect(world.violations == [])
  }

  /// Issues 200 reads across all nodes during trading and one leader change. The checker detects
  /// stale or premature reads. Returns the number of reads answered.
  static func readsUnderLoad(
    _ seed: UInt64, _ bug: ReplicaBug? = nil
  ) throws -> (responded: Int, world: World) {
    // A read's confirmation can overtake the entries up to its index.
    var settings = Swarm.calm
    (settings.network.inOrder, settings.network.delay) = (false, 100..<10_000)
    let world = try World.serving(seed, settings, bug)
    world.nodes.first { $0 !== world.leader }?.machine.diskSlowness = 10
    var reads: [Int] = []
    for number in 1...200 {
      world.trade(every: world.clientRandom.among(500..<3_500))
      reads.append(world.read(at: world.clientRandom.pick(world.nodes)))
      if number == 100, let leader = world.leader, let boot = leader.boot {
        boot.coordinator.stepDown(leader.now(world.time), &boot.effects)
      }
    }
    world.run(3_000_000)
    return (reads.count { !world.operations[$0].isOpen }, world)
  }

  @Test func `a read on any node reflects every earlier response`() throws {
    let (responded, world) = try Self.readsUnderLoad(51)
    #expect(responded == 200)
    #expect(world.violations == [])
  }

  @Test func `a depth window is closed at most a tenth of a second late`() throws {
    let world = try World.serving(65)
    world.trade(20, every: 1_000_000)
    #expect(try world.status(try #require(world.leader)).load.ticksProposed > 5)
    let entries = world.checker.events.sorted { $0.key < $1.key }.map(\.value)
    var windowEnd: Int64 = 0
    for (stamp, events) in entries {
      if windowEnd > 0, stamp >= windowEnd {
        #expect(stamp <= windowEnd + 100_000)
        windowEnd = 0
      }
      let changes = events.contains { if case .levelChanged = $0 { true } else { false } }
      if changes, windowEnd == 0 { windowEnd = (stamp / 100_000 + 1) * 100_000 }
    }
    #expect(windowEnd == 0)
  }

  @Test func `log time advances every second while a client of any node watches it`() throws {
    let world = try World.serving(67)
    world.run(3_000_000)
    let follower = try #require(world.nodes.first { $0 !== world.leader })
    func entries(_ duration: Int64) throws -> UInt64 {
      let before = try world.status(follower).commitIndex
      world.run(duration)
      return try world.status(follower).commitIndex - before
    }
    #expect(try entries(10_000_000) == 0, "no client is watching")
    try #require(follower.boot).coordinator.watchTime(true)
    #expect(try (9...11).contains(entries(10_000_000)))
    // The next leader also learns that the follower is watching the time.
    world.crash(try #require(world.leader))
    #expect(world.run(upTo: 5_000_000) { world.leader != nil })
    world.run(1_000_000)
    #expect(try (9...11).contains(entries(10_000_000)))
    try #require(follower.boot).coordinator.watchTime(false)
    world.run(1_000_000)
    #expect(try entries(10_000_000) == 0)
  }

  @Test func `watched log time advances every tenth of a second for a second after a book change`()
    throws
  {
    let world = try World.serving(67)
    world.run(3_000_000)
    let customer = Venue.accounts[0]
    func entries(afterOrder name: String) throws -> UInt64 {
      let order = PlaceOrder(
        account: customer.account, symbol: Venue.symbol, side: .buy, type: .limit,
        timeInForce: .gtc, quantity: 100, quoteOrderQuantity: 0, price: 95,
        clientOrderID: try #require(ShortText(name)))
      let before = try world.status(world.nodes[0]).commitIndex
      world.submit(world.register(.placeOrder(order), by: customer.key), at: world.nodes[0])
      world.run(3_000_000)
      return try world.status(world.nodes[0]).commitIndex - before
    }
    #expect(try entries(afterOrder: "unwatched") <= 3, "the order, and the end of its window")
    try #require(world.nodes[0].boot).coordinator.watchTime(true)
    world.run(2_000_000)
    #expect(try (10...16).contains(entries(afterOrder: "watched")))
  }

  @Test func `a countdown expires under the next leader, and the log then goes idle`() throws {
    let world = try World.serving(68)
    let customer = Venue.accounts[0]
    let order = PlaceOrder(
      account: customer.account, symbol: Venue.symbol, side: .buy, type: .limit,
      timeInForce: .gtc, quantity: 100, quoteOrderQuantity: 0, price: 95,
      clientOrderID: try #require(ShortText("silent")))
    let countdown = SetCountdown(account: customer.account, symbol: nil, duration: 3_000_000)
    for command in [Command.placeOrder(order), .setCountdown(countdown)] {
      let number = world.register(command, by: customer.key)
      world.submit(number, at: world.nodes[0])
      #expect(world.run(upTo: 1_000_000) { !world.waits(number) })
    }
    world.crash(try #require(world.leader))
    func open() -> [Int] {
      world.nodes.compactMap { $0.boot?.coordinator.machine.exchangeOpenOrders }
    }
    world.run(2_000_000)
    #expect(open() == [1, 1])
    world.run(1_500_000)
    #expect(open() == [0, 0])
    let leader = try #require(world.leader)
    let index = try world.status(leader).commitIndex
    world.run(5_000_000)
    #expect(try world.status(leader).commitIndex == index)
  }

  @Test
  func `a leader with a wrong clock transfers leadership, and timestamps never follow that clock`()
    throws
  {
    var swarm = Swarm.calm
    swarm.wallOffsets = [0, 0, 0]
    let world = try World.serving(66, swarm)
    world.run(2_000_000)
    let leader = try #require(world.leader)
    leader.machine.wallOffset = 30_000_000
    world.run(6_000_000)
    #expect(world.leader !== leader)
    world.trade(50, every: 20_000)
    world.run(2_000_000)
    let stamp = try #require(world.leader?.boot).coordinator.machine.marker.stamp
    #expect(stamp <= SimNode.wallStart + world.time + 500_000)
    let time = try #require(leader.boot).coordinator.clusterTime(leader.now(world.time))
    #expect((time - SimNode.wallStart - world.time).magnitude < 500_000)
    #expect(world.failures == [])
  }

  /// Returns whether a write was skipped because its deadline had passed.
  private func isLate(_ outcomes: [Outcome]) -> Bool {
    switch outcomes.first {
    case .expired, .reply(.rejected(.deadlinePassed), _, _): true
    default: false
    }
  }

  @Test func `a write held past its deadline by a broken link is expired, not unknown`() throws {
    let world = try World.serving(67)
    let leader = try #require(world.leader)
    let node = try #require(world.nodes.first { $0 !== leader })
    let others = world.nodes.filter { $0 !== node }
    for other in others { world.setBlocked(node, other, true) }
    let late = world.ask(within: 500_000, at: node)
    world.run(2_000_000)
    let other = world.ask(at: try #require(world.leader))
    world.run(1_000_000)
    #expect(!world.waits(other))
    #expect(world.waits(late))
    for other in others { world.setBlocked(node, other, false) }
    world.run(3_000_000)
    #expect(isLate(world.outcomes(late)), "it ended as \(world.outcomes(late))")
    world.finish()
    #expect(world.violations == [])
  }

  @Test func `a retry after the outcome retention is unknown, not expired`() throws {
    let world = try World.serving(69)
    let write = world.ask(within: 500_000, at: world.nodes[0])
    world.run(1_000_000)
    guard case .reply? = world.outcomes(write).first else {
      Issue.record("it was not executed")
      return
    }
    // This request was never executed and is still within the outcome retention period.
    let late = world.register(within: 500_000)
    world.run(30_000_000)
    world.submit(late, at: world.nodes[1])
    world.run(1_000_000)
    #expect(isLate(world.outcomes(late)), "it ended as \(world.outcomes(late))")
    world.run(40_000_000)
    world.ask(within: 500_000, at: world.nodes[2])
    world.run(1_000_000)
    world.submit(write, at: world.nodes[1])
    world.run(1_000_000)
    #expect(world.outcomes(write).last == .unknown)
    world.finish()
    #expect(world.violations == [])
  }

  @Test func `a draining or full node rejects a write before passing it on`() throws {
    let world = try World.serving(68)
    let leader = try #require(world.leader)
    for node in world.nodes where node !== leader { world.crash(node) }
    let limit = ReplicaSettings().pendingMax
    // Only the operator may use a node's full capacity (see FairnessTests).
    let writes = (0...limit).map { _ in world.ask(by: .admin, at: leader) }
    world.run(1_000)
    #expect(world.outcomes(writes[limit]) == [.overloaded])
    #expect(world.waits(writes[limit - 1]))
    try #require(leader.boot).coordinator.rejectWrites()
    let drained = world.ask(at: leader)
    world.run(1_000)
    #expect(world.outcomes(drained) == [.overloaded])
  }

  @Test func `an idle cluster writes nothing`() throws {
    let world = try World.serving(61)
    world.run(2_000_000)
    let leader = try #require(world.leader?.boot)
    let index = leader.coordinator.commitIndex
    world.run(3_000_000)
    #expect(leader.coordinator.role == .leader)
    #expect(leader.coordinator.status(.init(monotonic: 0, wall: 0)).lastIndex == index)
  }
}
