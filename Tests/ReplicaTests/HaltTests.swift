// HaltTests: a node halts at an entry that its binary cannot apply, and reports the reason.

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct HaltTests {
  @Test
  func
    `an entry of a newer behaviour version halts apply with a reason, and new writes are rejected`()
    throws
  {
    let members = Configuration(voters: [Member(id: NodeID(1), incarnation: 10)])
    var newer = EntryPayload.encode(stamp: 5, requests: [])
    newer[3] = 9
    func id(_ index: UInt64) -> EntryID { EntryID(term: Term(1), index: LogIndex(index)) }
    let entries = [
      Entry(id: id(1), kind: .configuration, payload: members?.encoded ?? []),
      Entry(id: id(2), kind: .command, payload: newer),
      Entry(id: id(3), kind: .noop, payload: []),
    ]
    var node = try HandshakeTests.coordinator(
      1, voters: [1],
      restored: RestoredReplica(
        hardState: HardState(term: Term(1), vote: nil, commit: LogIndex(3)), last: id(3),
        entries: entries))
    var effects = Effects()
    node.flush(HandshakeTests.now, &effects)
    #expect(node.appliedIndex == 1)
    let faults = HandshakeTests.faults(node)
    #expect(faults.contains("apply halted at index 2"))
    #expect(faults.contains("upgrade exnode"))
    #expect(node.ready == false)
    node.submit(
      [Submission(ticket: 1, request: EntryPayloadTests.request)], HandshakeTests.now, &effects)
    #expect(effects.completions.map(\.outcome) == [.overloaded])
    #expect(effects.applied.map(\.lastIndex) == [1])
  }

  /// Regression: the log window filled with unapplied entries and the node stopped accepting more.
  @Test func `a node whose apply halted still acknowledges`() throws {
    var settings = Swarm.calm
    settings.batching.windowBytes = 2_000
    let world = try World.serving(110, settings)
    let leader = try #require(world.leader)
    let others = world.nodes.filter { $0 !== leader }
    let halted = try #require(others[0].boot)
    var newer = EntryPayload.encode(stamp: 5, requests: [])
    newer[3] = 9
    let id = EntryID(
      term: halted.coordinator.consensus.term,
      index: halted.coordinator.machine.marker.applied.index.next)
    var events = EventBatch()
    var outcomes = AppliedOutcomes()
    do {
      let entry = Entry(id: id, kind: .command, payload: newer)
      try halted.coordinator.machine.apply(entry, &events, &outcomes)
    } catch {
      halted.coordinator.fault = error
    }
    try #require(halted.coordinator.fault != nil)
    world.crash(others[1])
    world.trade(200, every: 5_000)
    #expect(world.run(upTo: 5_000_000) { world.unanswered == 0 })
    let last = try #require(leader.boot).coordinator.consensus.commit
    #expect(last.value > id.index.value + 50)
    #expect(halted.coordinator.consensus.lastIndex >= last)
  }
}
