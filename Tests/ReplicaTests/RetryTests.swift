// RetryTests: a retry gets the first reply from the stored rows, or ends as unknown.

import Schema
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct RetryTests {
  /// Executes an order at the leader and returns its number.
  private static func executeOrder(_ world: World) throws -> Int {
    let customer = world.clients[0].customer
    let number = world.ask(
      world.command(0, customer), by: customer.key, within: 60_000_000,
      at: try #require(world.leader))
    world.run(500_000)
    try #require(world.operations[number].index > 0)
    return number
  }

  @Test func `a retry gets the first reply on every node, even one restored from a snapshot`()
    throws
  {
    let world = try World.serving(101, SnapshotTests.settings())
    let absent = try #require(world.nodes.first { $0 !== world.leader })
    world.crash(absent)
    let number = try Self.executeOrder(world)
    let first = world.outcomes(number)
    try SnapshotTests.leaveBehind(absent, world)
    // The leader also keeps recent entries in memory.
    world.trade(500)
    world.start(absent)
    try #require(world.run(upTo: 30_000_000) { !world.installs.isEmpty })
    try #require(world.run(upTo: 30_000_000) { world.isServing })
    for node in world.nodes { world.submit(number, at: node) }
    world.settle()
    #expect(world.outcomes(number) == first + first + first + first)
    #expect(world.count(of: .retryFromSnapshot) == 1 && world.count(of: .retryFromStore) == 2)
    #expect(world.violations == [])
  }

  @Test(arguments: [171, 172] as [UInt64])
  func `a follower answers a retry before the request is in its own log`(seed: UInt64) throws {
    let world = try World.serving(seed, .calm)
    let leader = try #require(world.leader)
    let node = try #require(world.nodes.first { $0 !== leader })
    node.machine.diskHangsUntil = world.time + 300_000
    let number = world.ask(at: leader)
    world.run(150_000)
    let first = world.outcomes(number)
    world.submit(number, at: node)
    world.run(100_000)
    #expect(first.count == 1 && world.outcomes(number) == first + first)
    world.run(900_000)
    #expect(world.violations == [])
  }

  @Test func `a retry with a later deadline is recognised`() throws {
    let world = try World.serving(102)
    let number = try Self.executeOrder(world)
    let first = world.outcomes(number)
    world.operations[number].request?.header.deadline += 7_000_000
    world.submit(number, at: world.nodes[1])
    world.settle()
    #expect(world.outcomes(number) == first + first)
    #expect(world.violations == [])
  }

  @Test func `a retry is unknown while the store hangs, and is not executed again`() throws {
    let world = try World.serving(103)
    let number = try Self.executeOrder(world)
    let first = world.outcomes(number)
    let node = try #require(world.nodes.first { $0 !== world.leader })
    let index = node.last.index
    node.machine.storeHangs = true
    world.submit(number, at: node)
    try #require(world.run(upTo: 11_000_000) { !world.waits(number) })
    node.machine.storeHangs = false
    world.submit(number, at: node)
    world.settle()
    #expect(world.outcomes(number) == first + [.unknown] + first)
    #expect(node.last.index == index)
    #expect(world.violations == [])
  }

  @Test(arguments: [true, false])
  func `a lagging node that rejects writes first finds out whether a retry was executed`(
    isReconnected: Bool
  ) throws {
    let world = try World.serving(104)
    let leader = try #require(world.leader)
    let node = try #require(world.nodes.first { $0 !== leader })
    let others = world.nodes.filter { $0 !== node }
    for other in others { world.setBlocked(other, node, true) }
    let (executed, new) = (world.register(within: 60_000_000), world.register(within: 60_000_000))
    for number in [executed, new] { world.operations[number].request?.mayBeRetry = true }
    world.submit(executed, at: leader)
    world.run(100_000)
    let first = world.outcomes(executed)
    try #require(first.count == 1)
    node.boot?.coordinator.rejectWrites()
    for number in [executed, new] { world.submit(number, at: node) }
    world.run(100_000)
    if isReconnected { for other in others { world.setBlocked(other, node, false) } }
    try #require(world.run(upTo: 11_000_000) { !world.waits(executed) && !world.waits(new) })
    #expect(world.outcomes(executed) == first + (isReconnected ? first : [.unknown]))
    #expect(world.outcomes(new) == [isReconnected ? .overloaded : .unknown])
  }

  @Test func `one account cannot fill the table of retries`() {
    var table = RetryTable(limit: 3, accountLimit: 2)
    func add(_ ticket: UInt64, of account: UInt64) -> Bool {
      let row = OutcomeTable.Row(hash: 1, index: ticket, part: 0)
      let read = OutcomeRead(ticket: ticket, request: RequestID(0, 0, 0, ticket), row: row)
      return table.add(read, of: AccountID(account), since: Int64(ticket))
    }
    let added = [add(1, of: 7), add(2, of: 7), add(3, of: 7), add(4, of: 8), add(5, of: 9)]
    #expect(added == [true, true, false, true, false])
    var reads: [OutcomeRead] = []
    table.release(into: &reads)
    let removed = [table.remove(1), table.remove(1), add(6, of: 7)]
    #expect(removed == [true, false, true])
    #expect(table.takeOlder(than: 4) == [2])
    table.release(into: &reads)
    #expect(reads.map(\.ticket) == [1, 2, 4, 6])
  }
}
