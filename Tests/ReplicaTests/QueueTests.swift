// QueueTests: the bounded tables between clients, log and publisher.

import Raft
import Schema
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct QueueTests {
  static func request(_ number: UInt64, deadline: Int64 = 100) -> Request {
    Request(
      header: CommandHeader(
        requestID: RequestID(0, 0, 0, number), key: KeyID(1), timestamp: 0, deadline: deadline),
      command: .revokeKey(RevokeKey(apiKey: "k")))
  }

  static func dispatched(_ table: inout PendingTable, _ limit: Int = .max) -> [UInt64] {
    var seen: [UInt64] = []
    table.dispatch(7) { item in
      guard seen.count < limit else { return false }
      seen.append(item.id.words.3)
      return true
    }
    return seen
  }

  static func removed(_ table: inout PendingTable, _ id: RequestID) -> [UInt64] {
    var tickets: [UInt64] = []
    table.remove(id) { tickets.append($0) }
    return tickets
  }

  @Test func `submissions share a buffer, and each holds exactly its own request`() {
    var buffer = SubmissionBuffer()
    var tooLong = Self.request(2)
    tooLong.command = .revokeKey(RevokeKey(apiKey: String(repeating: "k", count: 65)))
    for round in 0..<2 as Range<UInt64> {
      let requests = [Self.request(round), tooLong, Self.request(3)]
      for (ticket, request) in requests.enumerated() {
        buffer.append(request, ticket: UInt64(ticket))
      }
      let taken = buffer.take()
      #expect(buffer.isEmpty == true)
      #expect(taken.map(\.ticket) == [0, 1, 2] && taken.map(\.isValid) == [true, false, true])
      #expect(taken.map { Array($0.bytes) } == requests.map(\.encoded))
    }
  }

  @Test func `pending writes are dispatched once, in order, and again in order after a rewind`() {
    var table = PendingTable(limit: 100)
    for number in 1...6 as ClosedRange<UInt64> {
      #expect(
        table.add(
          Submission(ticket: number, request: Self.request(number)), of: .operator, since: 0)
          == .new)
    }
    #expect(Self.dispatched(&table, 4) == [1, 2, 3, 4])
    #expect(Self.dispatched(&table) == [5, 6])
    #expect(Self.dispatched(&table) == [])
    #expect(Self.removed(&table, RequestID(0, 0, 0, 1)) == [1])
    #expect(Self.removed(&table, RequestID(0, 0, 0, 3)) == [3])
    #expect(table.oldestDispatchTime == 7)
    table.rewind()
    #expect(Self.dispatched(&table) == [2, 4, 5, 6])
  }

  @Test func `a repeated request shares one item, and all its tickets are answered`() {
    var table = PendingTable(limit: 3)
    #expect(
      table.add(Submission(ticket: 1, request: Self.request(9)), of: .operator, since: 0) == .new)
    #expect(
      table.add(Submission(ticket: 2, request: Self.request(9)), of: .operator, since: 0)
        == .attached)
    #expect(
      table.add(Submission(ticket: 3, request: Self.request(8)), of: .operator, since: 0) == .new)
    #expect(
      table.add(Submission(ticket: 4, request: Self.request(7)), of: .operator, since: 0) == .full)
    #expect(table.count == 2)
    #expect(Self.removed(&table, RequestID(0, 0, 0, 9)) == [1, 2])
    #expect(Self.removed(&table, RequestID(0, 0, 0, 9)) == [])
    #expect(table.tickets == 1)
  }

  @Test func `pending writes expire strictly after their deadline, and age by their first ticket`()
  {
    var table = PendingTable(limit: 10)
    _ = table.add(
      Submission(ticket: 1, request: Self.request(1, deadline: 50)), of: .operator, since: 5)
    _ = table.add(
      Submission(ticket: 2, request: Self.request(2, deadline: 60)), of: .operator, since: 6)
    #expect(table.expired(at: 50) == [])
    #expect(table.expired(at: 51) == [RequestID(0, 0, 0, 1)])
    #expect(table.older(than: 6) == [RequestID(0, 0, 0, 1)])
    #expect(table.older(than: 7).count == 2)
  }

  @Test func `a random pending table behaves like a list`() {
    var random = SeededRandom(3)
    var table = PendingTable(limit: 1 << 20)
    var list: [(id: UInt64, sent: Bool)] = []
    var next: UInt64 = 0
    for _ in 0..<5000 {
      switch random.below(10) {
      case 0..<5:
        next += 1
        _ = table.add(
          Submission(ticket: next, request: Self.request(next)), of: .operator, since: 0)
        list.append((next, false))
      case 5..<8:
        guard !list.isEmpty else { continue }
        let victim = list.remove(at: random.below(list.count)).id
        #expect(Self.removed(&table, RequestID(0, 0, 0, victim)) == [victim])
      case 8:
        table.rewind()
        for i in list.indices { list[i].sent = false }
      default:
        let wanted = list.filter { !$0.sent }.map(\.id)
        #expect(Self.dispatched(&table) == wanted)
        for i in list.indices { list[i].sent = true }
      }
      #expect(table.count == list.count)
    }
  }

  @Test func `the proposal queue accepts a request once and enforces both limits`() {
    var queue = ProposalQueue(countMax: 3, bytesMax: 10)
    #expect(queue.add(RequestID(0, 0, 0, 1), [1, 1, 1, 1]) == true)
    #expect(queue.add(RequestID(0, 0, 0, 1), [1, 1, 1, 1]) == true)
    #expect(queue.count == 1)
    #expect(queue.add(RequestID(0, 0, 0, 2), [2, 2, 2, 2]) == true)
    #expect(queue.add(RequestID(0, 0, 0, 3), [3, 3, 3, 3]) == false)
    #expect(queue.batch(countMax: 10, bytesMax: 4) == [[1, 1, 1, 1]])
    #expect(queue.batch(countMax: 10, bytesMax: 1).count == 1)
    queue.drop(1)
    #expect(queue.add(RequestID(0, 0, 0, 1), [1, 1, 1, 1]) == true, "still in flight")
    #expect(queue.count == 1)
    queue.applied(RequestID(0, 0, 0, 1))
    #expect(queue.add(RequestID(0, 0, 0, 1), [1, 1, 1, 1]) == true)
    #expect(queue.count == 2)
  }

  @Test func `applied batches are outstanding until they are stored and logged`() {
    func run(_ index: UInt64) -> AppliedBatch {
      AppliedBatch(
        events: EventBatch(), rows: RowBatch(), lastIndex: index, lastStamp: 0, stateHash: 0)
    }
    var queue = AppliedQueue(limit: 3, stored: 10)
    for index in [11, 12, 15] as [UInt64] { queue.add(run(index)) }
    #expect(queue.handedOut == 15 && !queue.hasCapacity)
    queue.stored(upTo: 12)
    #expect(queue.stored == 12 && !queue.hasCapacity)
    #expect(queue.logged(upTo: 11) == true)
    #expect(queue.outstandingCount == 2)
    #expect(queue.logged(upTo: 11) == false)
    #expect(queue.logged(upTo: 20) == true)
    #expect(queue.durable == 15 && queue.outstandingCount == 1)
  }

  @Test func `applied batches are bounded by weight, but one always fits`() {
    func run(_ index: UInt64, _ changes: Int) -> AppliedBatch {
      var rows = RowBatch()
      for key in 0..<changes { rows.put([UInt8(key)], []) }
      return AppliedBatch(
        events: EventBatch(), rows: rows, lastIndex: index, lastStamp: 0, stateHash: 0)
    }
    var queue = AppliedQueue(limit: 100, weightMax: 5, stored: 0)
    queue.add(run(1, 9))
    #expect(!queue.hasCapacity)
    _ = queue.logged(upTo: 1)
    #expect(!queue.hasCapacity)
    queue.stored(upTo: 1)
    #expect(queue.hasCapacity)
    queue.add(run(2, 2))
    queue.add(run(3, 2))
    #expect(queue.hasCapacity)
    queue.add(run(4, 1))
    _ = queue.logged(upTo: 3)
    #expect(!queue.hasCapacity)
    queue.stored(upTo: 2)
    #expect(queue.hasCapacity)
  }

  @Test func `reads share a round, survive its failure, and complete once`() {
    var table = ReadTable(limit: 3, seed: 0)
    var ready: [UInt64] = []
    #expect(table.add(1, 0) == true)
    #expect(table.add(2, 0) == true)
    let first = table.begin(0)
    #expect(first != nil)
    #expect(table.begin(0) == nil)
    #expect(table.add(3, 5) == true)
    #expect(table.add(4, 5) == false)
    table.fail(first ?? 0, 10, pause: 20)
    #expect(table.begin(15) == nil)
    let second = table.begin(30)
    table.confirm(first ?? 0, index: 1, 31)
    table.take(upTo: 100) { ticket, _ in ready.append(ticket) }
    #expect(ready == [])
    table.confirm(second ?? 0, index: 50, 31)
    table.take(upTo: 49) { ticket, _ in ready.append(ticket) }
    #expect(ready == [])
    table.take(upTo: 50) { ticket, _ in ready.append(ticket) }
    #expect(ready == [1, 2, 3])
    #expect(table.count == 0)
    #expect(table.add(5, 100) == true)
    #expect(table.takeOlder(than: 101) == [5])
    #expect(table.count == 0)
  }

  @Test func `only the reads that a full log blocks are removed`() {
    var table = ReadTable(limit: 9, seed: 0)
    for (ticket, index) in [(1, 10), (2, 20)] as [(UInt64, UInt64)] {
      let isTaken = table.add(ticket, 0)
      #expect(isTaken)
      table.confirm(table.begin(0) ?? 0, index: index, 0)
    }
    let isTaken = table.add(3, 0)
    #expect(isTaken)
    #expect(table.takeHeld(above: 10, isLed: true) == [2])
    #expect(table.takeHeld(above: 10, isLed: false) == [3])
    var ready: [UInt64] = []
    table.take(upTo: 10) { ticket, _ in ready.append(ticket) }
    #expect(ready == [1])
    #expect(table.count == 0)
  }

  @Test func `reads over a slow link take longer but are confirmed`() {
    var table = ReadTable(limit: 9, seed: 0, roundTimeMin: 300)
    let way: Int64 = 1_000
    var completions: [(at: Int64, round: UInt64)] = []
    var ready: [UInt64: Int64] = [:]
    for now in 0..<20_000 as Range<Int64> {
      if now % 5_000 == 0 { _ = table.add(UInt64(now), now) }
      table.giveUp(now)
      if let round = table.begin(now) { completions.append((now + way, round)) }
      for completion in completions where completion.at == now {
        table.confirm(completion.round, index: 1, now)
      }
      table.take(upTo: 1) { ticket, _ in ready[ticket] = now }
    }
    #expect(ready.count == 4)
    #expect(ready[15_000] == 15_000 + way, "the round-trip time is known by then")
  }
}
