// ValidationTests: a decodable message never stops its receiver, whatever its numbers.

import Raft
import Testing
import Wire

private func id(_ term: UInt64, _ index: UInt64) -> EntryID {
  EntryID(term: Term(term), index: LogIndex(index))
}

private func members(_ ids: [UInt64]) -> [Member] {
  ids.map { Member(id: NodeID($0), incarnation: $0 * 10) }
}

/// Returns an append of one entry, which is a configuration if it has `voters`.
private func append(
  after previous: EntryID, term: UInt64, voters: [UInt64] = [], commit: UInt64 = 0
) -> Message.Body {
  let entry = Entry(
    id: id(term, previous.index.value + 1), kind: voters.isEmpty ? .noop : .configuration,
    payload: Configuration(voters: members(voters))?.encoded ?? [])
  return .append(
    .init(previous: previous, entries: [entry], commit: LogIndex(commit), compactable: .zero))
}

private let heartbeat = Message.Body.heartbeat(.init(commit: .zero, compactable: .zero, round: 1))

@Suite struct ValidationTests {
  /// Node 1 leads in term 1, and entries 1 and 2 are committed.
  private let cluster = TestCluster.withLeader()

  private func send(_ body: Message.Body, to node: UInt64, term: UInt64) {
    cluster.inject(Message(from: NodeID(3), to: NodeID(node), term: Term(term), body: body))
  }

  @Test(arguments: [
    Message.Body.appendResponse(.accepted(match: LogIndex(3))),
    .heartbeatResponse(.init(round: 1000, last: .zero)),
  ])
  func `a leader ignores a response to a message that it never sent`(body: Message.Body) {
    send(body, to: 1, term: 1)
    #expect(cluster[1].core?.rejected?.sender == NodeID(3))
    cluster.propose(1)
    #expect(cluster.commit(1) == 2)
    cluster.exchange()
    #expect(cluster.commit(1) == 3)
  }

  @Test(arguments: [
    append(after: id(2, 2), term: 2), append(after: id(1, 1), term: 2),
    append(after: id(1, 2), term: 2, voters: [7]),
  ])
  func `a leader that contradicts the log is not followed in its term`(body: Message.Body) {
    send(body, to: 2, term: 2)
    send(heartbeat, to: 2, term: 2)
    #expect(cluster.terms(2) == [1, 1])
    #expect(cluster[2].core?.leader == nil)
    send(heartbeat, to: 2, term: 3)
    #expect(cluster[2].core?.leader == NodeID(3))
  }

  @Test func `a leader that meets another one in its term steps down`() {
    for _ in 0..<2 { send(heartbeat, to: 1, term: 1) }
    #expect(cluster.role(1) == .follower)
    #expect(cluster[1].core?.leader == nil)
  }

  @Test func `a term after which no election could be held is ignored`() {
    send(heartbeat, to: 1, term: (1 << 62) - 1)
    #expect(cluster.role(1) == .leader)
  }

  @Test func `an entry of term 0 does not reach the log, which could not store it`() {
    let empty = TestCluster()
    empty.inject(
      Message(from: NodeID(3), to: NodeID(2), term: Term(1), body: append(after: .zero, term: 0)))
    #expect(empty.terms(2) == [])
  }

  @Test func `a configuration with an impossible promotion is invalid`() {
    func isValid(voters: UInt64, learner: UInt64, replacing: NodeID? = nil) -> Bool {
      Configuration(
        voters: members(Array(1...voters)), learners: members([learner]),
        promotion: .init(learner: NodeID(learner), replacing: replacing)) != nil
    }
    #expect(isValid(voters: 6, learner: 8) && isValid(voters: 7, learner: 8, replacing: NodeID(1)))
    #expect(!isValid(voters: 7, learner: 8))
    #expect(!isValid(voters: 3, learner: NodeID.readers.lowerBound))
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func `random messages break no invariant`(seed: UInt64) {
    var random = SeededRandom(seed)
    var rejections = 0
    for _ in 0..<40 {
      let settings = Settings(heartbeatTicks: 2, electionTicks: 10, windowBytesMax: 300)
      let cluster = TestCluster(settings: settings)
      cluster.elect(1, [2, 3])
      cluster.exchange()
      let node = cluster[UInt64.random(in: 1...2, using: &random)]
      for _ in 0..<100 {
        var writer = ByteWriter()
        MessageCodec.encode(Self.message(to: node, &random), into: &writer)
        var (reader, out) = (ByteReader(writer.bytes), Output())
        if let message = try? MessageCodec.decode(&reader) { node.core?.step(message, &out) }
        node.core?.tick(&out)
        _ = node.core?.propose([1], .command, &out)
        for write in out.writes { node.core?.logPersisted(write.sequence, &out) }
        if let commit = out.commit { node.core?.entriesApplied(upTo: commit) }
      }
      if node.core?.rejected != nil { rejections += 1 }
    }
    #expect(rejections > 0)
  }

  /// Returns a message whose numbers are extreme, or close to those of its receiver.
  private static func message(to node: TestNode, _ random: inout SeededRandom) -> Message {
    func near(_ value: UInt64) -> UInt64 {
      let values: [UInt64] = [0, (1 << 62) - 1, value + 1, value / 2, max(value, 1) - 1]
      return Bool.random(using: &random)
        ? value : values[Int.random(in: values.indices, using: &random)]
    }
    let last = node.core?.lastID ?? .zero
    let entry = id(near(last.term.value), near(last.index.value))
    let (index, flag) = (LogIndex(near(last.index.value)), Bool.random(using: &random))
    let bodies: [Message.Body] = [
      .preVoteRequest(last: entry), .preVoteResponse(granted: flag), .timeoutNow,
      .voteRequest(last: entry, transfer: flag), .voteResponse(granted: flag),
      append(after: entry, term: near(node.term), commit: index.value),
      append(after: entry, term: node.term, voters: flag ? [1, 2, 3] : [2]),
      .appendResponse(.accepted(match: index)),
      .appendResponse(.conflict(previous: index, hint: entry)),
      .heartbeat(.init(commit: entry, compactable: index, round: near(1))),
      .heartbeatResponse(.init(round: near(1), last: index, commit: entry.index, isSuspect: flag)),
      .readRequest(ticket: 1), .readResponse(ticket: 1, index: index),
    ]
    return Message(
      from: NodeID(UInt64.random(in: 1...4, using: &random)), to: node.id,
      term: Term(near(node.term)),
      body: bodies[Int.random(in: bodies.indices, using: &random)])
  }
}
