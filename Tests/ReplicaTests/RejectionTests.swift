// RejectionTests: a write is reported as rejected only if no node can have accepted it.

import Raft
import Schema
import Storage
import Testing

@testable import Replica
@testable import Simulator

@Suite struct RejectionTests {
  private static func submission(_ ticket: UInt64, _ number: UInt64, _ command: Command? = nil)
    -> Submission
  {
    var request = QueueTests.request(number)
    request.command = command ?? request.command
    request.header.deadline = SimNode.wallStart + 60_000_000
    return Submission(ticket: ticket, request: request)
  }

  @Test func `a duplicate of a pending write joins it, even on a node that rejects new writes`()
    throws
  {
    var node = try HandshakeTests.coordinator()
    var effects = Effects()
    node.submit([Self.submission(1, 7)], HandshakeTests.now, &effects)
    node.rejectWrites()
    node.submit([Self.submission(2, 7)], HandshakeTests.now, &effects)
    #expect(effects.completions.isEmpty)
    node.submit([Self.submission(3, 8)], HandshakeTests.now, &effects)
    #expect(effects.completions.map(\.outcome) == [.overloaded])
    effects.removeAll()
    let late = Moment(
      monotonic: HandshakeTests.now.monotonic + 20_000_000, wall: HandshakeTests.now.wall)
    node.tick(late, &effects)
    #expect(effects.completions.map(\.ticket) == [1, 2])
    #expect(effects.completions.map(\.outcome) == [.unknown, .unknown])
  }

  @Test func `a duplicate that does not fit is unknown, not rejected`() throws {
    var node = try HandshakeTests.coordinator()
    node.pending = PendingTable(limit: 1)
    var effects = Effects()
    node.submit(
      [Self.submission(1, 7), Self.submission(2, 7), Self.submission(3, 8)], HandshakeTests.now,
      &effects)
    #expect(effects.completions.map(\.ticket) == [2, 3])
    #expect(effects.completions.map(\.outcome) == [.unknown, .overloaded])
  }

  @Test func `a draining leader reports a duplicate of a forwarded write as unknown`()
    throws
  {
    var node = try HandshakeTests.coordinator()
    var effects = Effects()
    _ = node.queue.add(RequestID(0, 0, 0, 7), [1])
    node.rejectWrites()
    node.submit(
      [Self.submission(1, 7), Self.submission(2, 8)], HandshakeTests.now, &effects)
    #expect(effects.completions.map(\.outcome) == [.unknown, .overloaded])
  }

  @Test func `an undecodable command is rejected before it is logged`() throws {
    var node = try HandshakeTests.coordinator(1, voters: [1])
    var effects = Effects()
    var now = HandshakeTests.now
    func turn() { HandshakeTests.turn(&node, &now, &effects) }
    for _ in 0..<200 where !node.ready { turn() }
    let isReady = node.ready
    #expect(isReady)
    let long = Self.submission(
      1, 7, .revokeKey(RevokeKey(apiKey: String(repeating: "k", count: 200))))
    node.submit([long], now, &effects)
    for _ in 0..<20 { turn() }
    #expect(effects.completions.map(\.outcome) == [.overloaded])
    #expect(HandshakeTests.faults(node) == "")
  }

  /// A node that has applied nothing is at the first version, although its cluster is not.
  @Test(arguments: [Behaviour.publicKeys - 1, Behaviour.publicKeys])
  func `a write is told to raise the behaviour version only if it needs one above the minimum`(
    minimum: UInt32
  ) throws {
    var node = try HandshakeTests.coordinator(minimum: minimum)
    var effects = Effects()
    let early = Self.submission(
      1, 7,
      .createKey(
        CreateKey(
          account: AccountID(1001), permissions: [], apiKey: "k", sealedSecret: [],
          terms: KeyTerms(label: "x"))))
    node.submit([early], HandshakeTests.now, &effects)
    let needed = Behaviour.publicKeys
    let reason =
      "this request needs behaviour version \(needed); run 'exctl settings behaviour \(needed)'"
    #expect(
      effects.completions.map(\.outcome) == [needed > minimum ? .refused(reason) : .overloaded])
  }

  @Test func `an undecodable genesis is rejected before it is logged`() {
    var genesis = Venue.definitions
    genesis[1].command = .addAsset(AddAsset(name: String(repeating: "B", count: 300), scale: 2))
    let error = #expect(throws: ReplicaError.self) {
      _ = try Coordinator(
        identity: HandshakeTests.members[0], voters: [NodeID(1)], genesis: genesis,
        genesisHash: Venue.genesisHash, settings: ReplicaSettings(),
        restored: RestoredReplica(), rows: MemoryStore(), seed: 1)
    }
    #expect(
      error?.description == "genesis command 1 is invalid: it cannot be decoded after encoding")
  }
}
