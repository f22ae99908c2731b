// StateMachineTests: how applying an entry handles time, duplicates, faults and rows.

import Raft
import Schema
import Storage
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct StateMachineTests {
  static let stamp: Int64 = 1_800_000_000_000_000

  static func entry(
    _ index: UInt64, stamp: Int64, _ requests: [Request] = []
  ) -> Entry {
    let payload = EntryPayload.encode(stamp: stamp, requests: requests.map(\.encoded))
    return Entry(
      id: EntryID(term: Term(1), index: LogIndex(index)), kind: .command, payload: payload)
  }

  static func request(
    _ number: UInt64, timestamp: Int64 = 0, deadline: Int64 = Int64.max, asset: String = "ABC"
  ) -> Request {
    Request(
      header: CommandHeader(
        requestID: RequestID(0, 0, 1, number), key: .admin, timestamp: timestamp,
        deadline: deadline), command: .addAsset(AddAsset(name: asset, scale: 2)))
  }

  /// Returns a state machine with the test genesis applied at index 1.
  static func machine(newestBehaviour: UInt32 = Behaviour.newest) throws -> StateMachine {
    var machine = StateMachine(newestBehaviour: newestBehaviour)
    var genesis: [Request] = []
    for (i, request) in Venue.definitions.enumerated() {
      var copy = request
      copy.header.requestID = RequestID(0, 0, 0, UInt64(i))
      copy.header.deadline = Int64.max
      genesis.append(copy)
    }
    _ = try apply(&machine, entry(1, stamp: stamp, genesis))
    return machine
  }

  static func apply(
    _ machine: inout StateMachine, _ entry: Entry
  ) throws -> [Reply] {
    var events = EventBatch()
    var outcomes = AppliedOutcomes()
    try machine.apply(entry, &events, &outcomes)
    return (0..<outcomes.count).compactMap {
      if case .reply(let reply, _, _) = outcomes.outcome($0) { reply } else { nil }
    }
  }

  /// Stores the changed rows and reads the outcome of `request` from them, as for a retry.
  static func stored(_ request: Request, _ machine: inout StateMachine) throws -> Outcome {
    let store = MemoryStore()
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    store.write(rows)
    let row = machine.outcomeRow(of: request.header.requestID)
    let read = OutcomeRead(ticket: 1, request: request.header.requestID, row: try #require(row))
    return read.completion(reading: store.row).outcome
  }

  @Test func `a duplicate is skipped, and the first reply is kept with its index and timestamp`()
    throws
  {
    var machine = try Self.machine()
    let first = try Self.apply(&machine, Self.entry(2, stamp: Self.stamp + 5, [Self.request(1)]))
    let second = try Self.apply(
      &machine, Self.entry(3, stamp: Self.stamp + 9, [Self.request(1, asset: "OTHER")]))
    #expect(second.isEmpty)
    let stored = try Self.stored(Self.request(1), &machine)
    #expect(stored == .reply(first[0], index: 2, stamp: Self.stamp + 5))
    #expect(machine.duplicatesServed == 1)
  }

  @Test func `a duplicate past its deadline keeps the recorded reply, and is not rejected`() throws
  {
    var machine = try Self.machine()
    let request = Self.request(1, deadline: Self.stamp + 100)
    let first = try Self.apply(&machine, Self.entry(2, stamp: Self.stamp + 100, [request]))
    let later = try Self.apply(&machine, Self.entry(3, stamp: Self.stamp + 9_000_000, [request]))
    #expect(later.isEmpty)
    let stored = try Self.stored(request, &machine)
    #expect(stored == .reply(first[0], index: 2, stamp: Self.stamp + 100))
    #expect(first.first != .rejected(.deadlinePassed))
  }

  @Test func `a request past its deadline is rejected, and the rejection is recorded`() throws {
    var machine = try Self.machine()
    let request = Self.request(1, deadline: Self.stamp + 99)
    let outcomes = try Self.apply(&machine, Self.entry(2, stamp: Self.stamp + 100, [request]))
    #expect(outcomes == [.rejected(.deadlinePassed)])
    #expect(machine.outcomeRow(of: request.header.requestID) != nil)
  }

  @Test func `a request a second ahead of the entry timestamp is rejected`() throws {
    var machine = try Self.machine()
    let stamp = Self.stamp + 100
    let outcomes = try Self.apply(
      &machine,
      Self.entry(
        2, stamp: stamp,
        [
          Self.request(1, timestamp: stamp + 999_999, asset: "A"),
          Self.request(2, timestamp: stamp + 1_000_000, asset: "B"),
          Self.request(3, timestamp: Int64.max, asset: "C"),
        ]))
    #expect(outcomes[0] != .rejected(.timestampAhead))
    #expect(outcomes[1] == .rejected(.timestampAhead))
    #expect(outcomes[2] == .rejected(.timestampAhead))
  }

  @Test func `an undecodable entry faults and changes nothing`() throws {
    var machine = try Self.machine()
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    let before = machine.marker
    var bytes = EntryPayload.encode(stamp: Self.stamp + 1, requests: [])
    bytes[3] = 77
    let id = EntryID(term: Term(1), index: LogIndex(2))
    for payload in [bytes, [], [0, 9]] {
      #expect(throws: ApplyFault.self) {
        try Self.apply(&machine, Entry(id: id, kind: .command, payload: payload))
      }
    }
    #expect(throws: ApplyFault.self) {
      try Self.apply(&machine, Entry(id: id, kind: .configuration, payload: [1]))
    }
    #expect(throws: ApplyFault.self) {
      try Self.apply(&machine, Self.entry(2, stamp: Self.stamp - 1))
    }
    #expect(machine.marker == before)
  }

  @Test func `noop and configuration entries advance the applied marker`() throws {
    var machine = try Self.machine()
    let noop = Entry(
      id: EntryID(term: Term(2), index: LogIndex(2)), kind: .noop, payload: [])
    #expect(try Self.apply(&machine, noop).isEmpty)
    #expect(machine.marker.applied == noop.id)
    let configuration = Configuration(voters: [Member(id: NodeID(1), incarnation: 4)])
    let change = Entry(
      id: EntryID(term: Term(2), index: LogIndex(3)), kind: .configuration,
      payload: configuration?.encoded ?? [])
    _ = try Self.apply(&machine, change)
    #expect(machine.marker.configuration == configuration)
    #expect(machine.marker.stamp == Self.stamp)
  }

  @Test func `rows alone rebuild the state machine, and a missing row is detected`() throws {
    var machine = try Self.machine()
    for index in 2...40 as ClosedRange<UInt64> {
      let request = Self.request(index, asset: "A\(index)")
      _ = try Self.apply(&machine, Self.entry(index, stamp: Self.stamp + Int64(index), [request]))
    }
    let store = MemoryStore()
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    store.write(rows)
    var loaded = try StateMachine(loading: store)
    #expect(loaded.marker == machine.marker)
    #expect(try StateSummary(recounting: store).marker == machine.marker)
    let next = Self.entry(41, stamp: Self.stamp + 99_000_000, [Self.request(7), Self.request(999)])
    let here = try Self.apply(&machine, next)
    #expect(try Self.apply(&loaded, next) == here)
    var (a, b) = (RowBatch(), RowBatch())
    machine.collectRows(into: &a)
    loaded.collectRows(into: &b)
    #expect(loaded.marker.stateHash == machine.marker.stateHash)
    #expect(Set(a.changes.map(\.key)) == Set(b.changes.map(\.key)))

    var damage = RowBatch()
    damage.delete(atMost: OutcomeRows.keyBytes) { OutcomeRows.key(20, 0, into: &$0) }
    store.write(damage)
    #expect(throws: ReplicaError.self) { _ = try StateMachine(loading: store) }
    #expect(throws: ReplicaError.self) { _ = try StateSummary(recounting: store) }
  }

  @Test func `asset totals are read from rows and exclude the wallets`() throws {
    var machine = StateMachine(newestBehaviour: Behaviour.newest)
    var genesis = Venue.genesis(at: Behaviour.newest)
    for number in genesis.indices {
      genesis[number].header.requestID = RequestID(0, 0, 0, UInt64(number))
      genesis[number].header.deadline = Int64.max
    }
    _ = try Self.apply(&machine, Self.entry(1, stamp: Self.stamp, genesis))
    let store = MemoryStore()
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    store.write(rows)
    let all = Int64(Venue.customers) << 40
    let totals = ["BTC", "USDT"].map { AssetTotal(name: $0, scale: 2, available: all, held: 0) }
    #expect(try AssetTotal.read(store) == totals)
  }

  @Test func `the genesis sets the identity, and a second one changes nothing`() throws {
    var machine = try Self.machine()
    #expect(machine.marker.genesisHash == Venue.genesisHash)
    #expect(machine.marker.clusterID == "sim")
    let mark = Request(
      header: CommandHeader(
        requestID: RequestID(9, 9, 9, 9), key: .admin, timestamp: 0, deadline: Int64.max),
      command: .genesis(GenesisMark(clusterID: "other", hash: [UInt8](repeating: 1, count: 32))))
    let outcomes = try Self.apply(&machine, Self.entry(2, stamp: Self.stamp, [mark]))
    #expect(outcomes == [.rejected(.genesisRepeated)])
    #expect(machine.marker.genesisHash == Venue.genesisHash)
  }
}
