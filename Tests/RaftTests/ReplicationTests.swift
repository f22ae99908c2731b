// ReplicationTests: appends, conflicts, windows, lost messages and lost tails.

import Raft
import Testing

private func append(
  _ previous: EntryID, _ entries: [Entry], term: UInt64, commit: UInt64 = 0, to: UInt64 = 2
) -> Message {
  Message(
    from: NodeID(1), to: NodeID(to), term: Term(term),
    body: .append(
      Message.Append(
        previous: previous, entries: entries, commit: LogIndex(commit), compactable: .zero)))
}

private func entry(
  _ term: UInt64, _ index: UInt64, _ kind: Entry.Kind = .command, _ payload: [UInt8] = [9]
) -> Entry {
  Entry(
    id: EntryID(term: Term(term), index: LogIndex(index)), kind: kind, payload: payload)
}

@Suite struct ReplicationTests {
  @Test func `a delayed short append removes nothing`() {
    let cluster = TestCluster()
    cluster.inject(append(.zero, [entry(1, 1), entry(1, 2), entry(1, 3)], term: 1))
    cluster.inject(append(.zero, [entry(1, 1)], term: 1))
    #expect(cluster.terms(2) == [1, 1, 1])
  }

  @Test func `a conflict removes the entry and all that follow`() {
    let cluster = TestCluster()
    cluster.inject(append(.zero, [entry(1, 1), entry(1, 2), entry(1, 3)], term: 1))
    cluster.inject(append(entry(1, 1).id, [entry(2, 2)], term: 2))
    #expect(cluster.terms(2) == [1, 2])
    #expect(cluster[2].disk.entries.map(\.term.value) == [1, 2])
  }

  @Test func `a rejected append returns a hint for the last common entry`() {
    let cluster = TestCluster()
    cluster.inject(append(.zero, [entry(1, 1), entry(1, 2), entry(3, 3), entry(3, 4)], term: 3))
    cluster.drop()
    cluster.inject(append(entry(2, 4).id, [], term: 4))
    let hint = EntryID(term: Term(1), index: LogIndex(2))
    #expect(
      cluster.pool.map(\.body) == [
        .appendResponse(.conflict(previous: LogIndex(4), hint: hint))
      ])
  }

  @Test func `a follower commits only entries that it has matched with the leader's log`() {
    let cluster = TestCluster()
    cluster.inject(append(.zero, [entry(1, 1), entry(1, 2), entry(1, 3)], term: 1))
    cluster.inject(append(entry(1, 1).id, [], term: 2, commit: 3))
    #expect(cluster.commit(2) == 1, "entries 2 and 3 may not be the new leader's")
  }

  @Test func `an earlier leader's late write does not make the new leader's entries durable`() {
    let cluster = TestCluster()
    cluster.heldDisks = [NodeID(2)]
    let node = cluster[2]
    cluster.inject(append(.zero, [entry(1, 1), entry(1, 2)], term: 1))
    cluster.inject(append(.zero, [entry(2, 1), entry(2, 2)], term: 2))
    #expect(node.disk.queue.count == 2)
    let first = node.disk.finishNext()
    node.core?.logPersisted(first?.sequence ?? 0, &node.output)
    #expect(node.core?.durableIndex == .zero)
    cluster.persist(2)
    #expect(node.core?.durableIndex == LogIndex(2))
  }

  @Test func `a follower with many conflicting terms is repaired in few round trips`() {
    let cluster = TestCluster.withLeader()
    cluster.crash(1)
    var wrong: [Entry] = []
    for i in UInt64(3)...202 { wrong.append(entry(2 + i / 50, i)) }
    let previous = cluster[3].shadow.last ?? .zero
    cluster.inject(append(previous, wrong, term: 6, to: 3))
    cluster.inject(append(previous, (3...102).map { entry(7, $0) }, term: 7, to: 2))
    cluster.drop()
    cluster.elect(2, [3])
    var trips = 0
    while cluster.terms(3) != cluster.terms(2), trips < 20 {
      cluster.deliver(2, to: 3)
      cluster.deliver(3, to: 2)
      trips += 1
    }
    #expect(cluster.terms(3) == cluster.terms(2))
    #expect(trips <= 6, "\(trips) round trips for 5 terms")
  }

  @Test func `the number and size of in-flight messages to a follower are bounded`() {
    let cluster = TestCluster(
      settings: Settings(
        heartbeatTicks: 2, electionTicks: 10, entriesPerAppendMax: 3, bytesPerAppendMax: 100,
        inflightAppendsMax: 4))
    cluster.elect(1, [2, 3])
    cluster.exchange()
    for _ in 0..<50 { cluster.propose(1, [UInt8](repeating: 1, count: 40)) }
    #expect(cluster.pool.filter { $0.to == NodeID(2) }.count == 4)
    for _ in 0..<60 {
      for message in cluster.pool {
        guard case .append(let append) = message.body else { continue }
        #expect(append.entries.count <= 3)
        #expect(append.entries.map(\.payload.count).reduce(0, +) <= 100)
      }
      cluster.deliver(1, to: 2)
      cluster.deliver(2, to: 1)
    }
    #expect(cluster.terms(2) == cluster.terms(1))
  }

  @Test func `a lost append is detected by the next heartbeat`() {
    let cluster = TestCluster.withLeader()
    cluster.propose(1)
    cluster.drop()
    cluster.tick(1, 2)
    cluster.exchange()
    #expect(cluster.terms(2) == cluster.terms(1))
    #expect(cluster.terms(3) == cluster.terms(1))
  }

  @Test func `a follower that lost its log tail catches up on an idle cluster`() {
    let cluster = TestCluster()
    cluster.elect(1, [2, 3])
    for _ in 0..<10 { cluster.propose(1) }
    cluster.exchange()
    cluster.crash(3)
    cluster[3].disk.lose(after: LogIndex(4))
    cluster.start(3)
    #expect(cluster.terms(3).count == 4)
    for _ in 0..<8 {
      cluster.tick(1)
      cluster.exchange()
    }
    #expect(cluster.terms(3) == cluster.terms(1))
    #expect(cluster[1].core?.matchIndex(of: NodeID(3)) == cluster[1].core?.lastIndex)
  }

  @Test func `a full window rejects proposals until entries are applied`() {
    let cluster = TestCluster(
      settings: Settings(heartbeatTicks: 2, electionTicks: 10, windowBytesMax: 2000))
    cluster.elect(1, [2, 3])
    cluster.exchange()
    var accepted = 0
    while cluster.propose(1, [UInt8](repeating: 1, count: 100)) != nil, accepted < 100 {
      accepted += 1
    }
    #expect(accepted > 5 && accepted < 20)
    cluster.exchange()
    #expect(cluster.propose(1, [UInt8](repeating: 1, count: 100)) == nil, "committed, not applied")
    cluster.applyAll(1)
    #expect(cluster.propose(1, [UInt8](repeating: 1, count: 100)) != nil)
  }

  @Test func `entries evicted from memory are read from disk for a lagging follower`() {
    let cluster = TestCluster(
      settings: Settings(heartbeatTicks: 2, electionTicks: 10, windowBytesMax: 1000))
    cluster.elect(1, [2, 3])
    cluster.exchange()
    cluster.crash(3)
    for _ in 0..<40 {
      cluster.propose(1, [UInt8](repeating: 1, count: 50))
      cluster.exchange([1, 2])
      cluster.tick(1, 2)
      cluster.exchange([1, 2])
      cluster.applyAll(1)
      cluster.applyAll(2)
    }
    #expect(cluster[1].core?.term(at: LogIndex(3)) == nil, "early entries must have left memory")
    cluster.start(3)
    for _ in 0..<40 {
      cluster.tick(1)
      cluster.exchange()
      cluster.serveFetches(1)
      cluster.applyAll(3)
    }
    #expect(cluster.terms(3) == cluster.terms(1))
    #expect(cluster.checker.violation == nil)
  }

  @Test func `a follower that stops applying exerts backpressure on the leader`() {
    let cluster = TestCluster(
      settings: Settings(heartbeatTicks: 2, electionTicks: 10, windowBytesMax: 1000))
    cluster.elect(1, [2, 3])
    cluster.exchange()
    for _ in 0..<60 {
      cluster.propose(1, [UInt8](repeating: 1, count: 50))
      cluster.exchange()
      cluster.tick(1, 2)
      cluster.exchange()
      cluster.applyAll(1)
    }
    #expect(cluster.terms(2).count < 30)
    for _ in 0..<60 {
      cluster.applyAll(1)
      cluster.applyAll(2)
      cluster.applyAll(3)
      cluster.tick(1, 2)
      cluster.exchange()
      cluster.serveFetches(1)
    }
    #expect(cluster.terms(2) == cluster.terms(1))
  }

  @Test func `a configuration takes effect when appended and is reverted by truncation`() {
    let cluster = TestCluster()
    let members = [1, 2, 3, 4].map { Member(id: NodeID($0), incarnation: $0 * 10) }
    let other = Configuration(voters: members, outgoing: cluster.configuration.voters)
    #expect(other != nil)
    let change = entry(1, 2, .configuration, other?.encoded ?? [])
    cluster.inject(append(.zero, [entry(1, 1), change], term: 1))
    #expect(cluster[2].core?.configuration == other)
    cluster.inject(append(entry(1, 1).id, [entry(2, 2)], term: 2))
    #expect(cluster[2].core?.configuration == cluster.configuration)
  }

  @Test func `a restarted node uses the latest configuration in its log`() {
    let cluster = TestCluster()
    let members = [1, 2, 3, 4].map { Member(id: NodeID($0), incarnation: $0 * 10) }
    let other = Configuration(voters: members)
    cluster.inject(
      append(.zero, [entry(1, 1, .configuration, other?.encoded ?? []), entry(1, 2)], term: 1))
    cluster.crash(2)
    cluster.start(2)
    #expect(cluster[2].core?.configuration == other)
  }

  @Test func `an uncommitted tail is not committed by a restart`() {
    let cluster = TestCluster()
    cluster.inject(append(.zero, [entry(1, 1), entry(1, 2), entry(1, 3)], term: 1, commit: 1))
    #expect(cluster.commit(2) == 1)
    cluster.crash(2)
    cluster.start(2)
    cluster.tick(2)
    #expect(cluster.commit(2) <= 1)
  }
}
