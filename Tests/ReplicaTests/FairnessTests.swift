// FairnessTests: one account's pending requests or recorded outcomes cannot starve other accounts or
// the operator, and a backlog of entries cannot starve heartbeats.

import Raft
import Schema
import Storage
import Testing

@testable import Replica
@testable import Simulator

/// A single-node cluster whose disk writes complete immediately.
private final class SingleNode {
  var coordinator: Coordinator
  var effects = Effects()
  let store = MemoryStore()
  var now = HandshakeTests.now
  /// The number in the last request id.
  var number: UInt64 = 0

  init(_ settings: ReplicaSettings, genesis: [Request] = Venue.bareGenesis) throws {
    coordinator = try Coordinator(
      identity: HandshakeTests.members[0], voters: [NodeID(1)], genesis: genesis,
      genesisHash: Venue.genesisHash, settings: settings, restored: RestoredReplica(),
      rows: MemoryStore(), seed: 1)
    for _ in 0..<200 where !coordinator.ready { turn() }
    for name in ["a", "b"] {
      let account = CreateAccount(
        name: name, permissions: .trade,
        limits: OrderLimits(per10Seconds: 1 << 20, perDay: 1 << 20),
        apiKey: String(repeating: name, count: 64), sealedSecret: [1])
      send([.createAccount(account)], KeyID.admin)
    }
  }

  func turn(_ step: Int64 = 10_000) {
    now.monotonic += step
    now.wall += step
    coordinator.tick(now, &effects)
    let writes = effects.writes
    effects.writes.removeAll()
    for write in writes { coordinator.logPersisted(write.sequence, now, &effects) }
    for run in effects.applied {
      store.write(run.rows)
      coordinator.stored(upTo: run.lastIndex)
    }
    effects.applied.removeAll()
    for read in effects.outcomeReads {
      coordinator.outcomeRead(read.completion(reading: store.row), &effects)
    }
    effects.outcomeReads.removeAll()
  }

  /// Submits commands without running an iteration.
  func submit(_ commands: [Command], _ key: KeyID) {
    let submissions = commands.map { command in
      number += 1
      return Submission(
        ticket: number,
        request: Request(
          header: CommandHeader(
            requestID: RequestID(1, 1, 1, number), key: key, timestamp: now.wall,
            deadline: now.wall + 5_000_000), command: command))
    }
    coordinator.submit(submissions, now, &effects)
  }

  /// Consumes the responses so far and counts the replies and rejections.
  func takeCompletions() -> (replies: Int, rejected: Int) {
    let outcomes = effects.completions.map(\.outcome)
    effects.completions.removeAll()
    let rejected = outcomes.filter { $0 == .overloaded }.count
    let replies = outcomes.filter { if case .reply = $0 { true } else { false } }.count
    return (replies, rejected)
  }

  /// Submits commands one at a time, waiting for each response.
  @discardableResult
  func send(_ commands: [Command], _ key: KeyID) -> (replies: Int, rejected: Int) {
    for command in commands {
      submit([command], key)
      turn()
    }
    for _ in 0..<3 { turn() }
    return takeCompletions()
  }
}

@Suite struct FairnessTests {
  private static let first = KeyID(1)
  private static let second = KeyID(2)

  /// Returns cheap commands whose outcomes are recorded: cancels of a nonexistent order.
  private static func cancels(_ count: Int, _ account: UInt64) -> [Command] {
    let cancel = CancelOrder(
      account: AccountID(account), symbol: SymbolID(1), orderID: OrderID(77),
      originalClientOrderID: .empty, cancelClientOrderID: .empty, restriction: .none)
    return [Command](repeating: .cancelOrder(cancel), count: count)
  }

  private static func revocations(_ count: Int) -> [Command] {
    [Command](repeating: .revokeKey(RevokeKey(apiKey: "unknown")), count: count)
  }

  @Test func `an account that floods the outcome table is shed, and only that account`() throws {
    var settings = ReplicaSettings()
    settings.duplicatesMax = 400
    let node = try SingleNode(settings)
    let flood = node.send(Self.cancels(400, 1001), Self.first)
    #expect((180...260).contains(flood.replies) && flood.rejected == 400 - flood.replies)
    #expect(node.send(Self.cancels(3, 1002), Self.second) == (3, 0))
    let load = node.coordinator.status(node.now).load
    #expect(load.shed == [.cancel: UInt64(flood.rejected)] && load.admissionRate != nil)
    let free = 400 - node.coordinator.machine.duplicatesCount
    #expect(node.send(Self.revocations(free + 5), .admin) == (free, 5))
    #expect(node.send(Self.cancels(1, 1002), Self.second) == (0, 1), "the table is full")
  }

  @Test func `a retry of an executed write gets its reply while new writes are shed`() throws {
    var settings = ReplicaSettings()
    settings.duplicatesMax = 80
    let node = try SingleNode(settings)
    let before = node.number
    #expect(node.send(Self.cancels(1, 1001), Self.first) == (1, 0))
    node.send(Self.revocations(100), .admin)
    #expect(node.send(Self.cancels(1, 1001), Self.first) == (0, 1))
    node.number = before
    #expect(node.send(Self.cancels(1, 1001), Self.first) == (1, 0))
  }

  @Test func `a full table empties even if no write advances log time`()
    throws
  {
    var settings = ReplicaSettings()
    settings.duplicatesMax = 80
    let node = try SingleNode(settings)
    #expect(node.send(Self.revocations(100), .admin).rejected > 20)
    #expect(node.coordinator.machine.duplicatesCount == 80)
    for _ in 0..<700 { node.turn(100_000) }
    #expect(node.coordinator.machine.duplicatesCount < 20)
    #expect(node.send(Self.cancels(5, 1001), Self.first) == (5, 0))
    let index = node.coordinator.commitIndex
    for _ in 0..<100 { node.turn(100_000) }
    #expect(node.coordinator.commitIndex == index, "an idle log gets no empty entries")
  }

  @Test
  func `an account whose replies fill the table's bytes is shed, and only that account`()
    throws
  {
    var settings = ReplicaSettings()
    settings.duplicatesMax = 4000
    settings.duplicateBytesMax = 1000
    let node = try SingleNode(settings)
    #expect(node.send(Self.cancels(1000, 1001), Self.first).rejected > 0)
    #expect(node.coordinator.machine.duplicatesCount < 1000)
    #expect((500..<875).contains(node.coordinator.machine.duplicateBytes))
    #expect(node.send(Self.cancels(1, 1002), Self.second) == (1, 0))
    #expect(node.send(Self.revocations(5), .admin) == (5, 0))
  }

  @Test func `an account cannot fill the pending table, and can cancel beyond its share`() throws {
    var settings = ReplicaSettings()
    settings.pendingMax = 40
    let node = try SingleNode(settings)
    node.submit(Self.revocations(30), Self.first)
    #expect(node.takeCompletions() == (0, 20))
    node.submit(Self.cancels(5, 1001), Self.first)
    #expect(node.takeCompletions() == (0, 3))
    node.submit(Self.cancels(10, 1002), Self.second)
    #expect(node.takeCompletions() == (0, 0))
    node.submit(Self.revocations(23), .admin)
    #expect(node.takeCompletions() == (0, 5))
    for _ in 0..<5 { node.turn() }
    #expect(node.takeCompletions() == (40, 0))
    #expect(node.coordinator.pending.backlog(of: AccountID(1001)).own == 0)
    node.submit(Self.cancels(10, 1001), Self.first)
    #expect(node.takeCompletions() == (0, 0), "the capacity is free again")
  }

  @Test func `an iteration applies a bounded number of items, even in batches of orders`() throws {
    var settings = ReplicaSettings()
    (settings.pendingMax, settings.commandsPerEntryMax) = (100_000, 10)
    let node = try SingleNode(settings, genesis: Venue.genesis(at: Behaviour.newest))
    let cancels = Self.cancels(20, 1001).compactMap {
      if case .cancelOrder(let cancel) = $0 { cancel } else { nil }
    }
    let batch = BatchOrders(
      account: AccountID(1001), symbol: SymbolID(1), cancelAll: nil, cancels: cancels, orders: [])
    node.submit(Array(repeating: .batchOrders(batch), count: 300), Self.first)
    var most = 0
    for _ in 0..<20 {
      let before = node.coordinator.machine.weightApplied
      node.turn()
      most = max(most, node.coordinator.machine.weightApplied - before)
    }
    // The entry that reaches the limit is applied whole, and holds 200 items.
    let limit = Coordinator.weightPerFlushMax
    #expect((limit..<limit + 200).contains(most))
    #expect(node.takeCompletions() == (300, 0))
  }
}
