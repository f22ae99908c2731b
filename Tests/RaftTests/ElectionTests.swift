// ElectionTests: votes, pre-votes, stickiness, check-quorum (paper, section 5.2 and 5.4.1; thesis, 9.6).

import Raft
import Testing

private func isVote(_ message: Message) -> Bool { message.body == .voteResponse(granted: true) }

private func voteRequest(
  from: UInt64, to: UInt64, term: UInt64, last: EntryID, transfer: Bool = false
) -> Message {
  Message(
    from: NodeID(from), to: NodeID(to), term: Term(term),
    body: .voteRequest(last: last, transfer: transfer))
}

private func entryID(_ term: UInt64, _ index: UInt64) -> EntryID {
  EntryID(term: Term(term), index: LogIndex(index))
}

@Suite struct ElectionTests {
  @Test func `a node without a configuration does not vote, acknowledge or campaign`() {
    var core = Consensus(
      id: NodeID(1), settings: Settings(),
      restored: Restored(
        hardState: HardState(), configuration: nil, base: .zero, entries: []), seed: 1)
    var out = Output()
    for _ in 0..<1000 { core.tick(&out) }
    core.step(voteRequest(from: 2, to: 1, term: 5, last: entryID(4, 4)), &out)
    let append = Message.Append(previous: .zero, entries: [], commit: .zero, compactable: .zero)
    core.step(Message(from: NodeID(2), to: NodeID(1), term: Term(5), body: .append(append)), &out)
    #expect(out.messages.isEmpty)
    #expect(out.writes.isEmpty)
    #expect(core.term == .zero)
    #expect(core.role == .follower)
  }

  @Test func `a vote is sent only after it is durable`() {
    let cluster = TestCluster()
    cluster.heldDisks = [NodeID(1)]
    cluster.inject(voteRequest(from: 2, to: 1, term: 3, last: .zero))
    #expect(!cluster.pool.contains(where: isVote))
    cluster.persist(1)
    #expect(cluster.pool.contains(where: isVote))
    #expect(cluster[1].disk.hardState.vote == NodeID(2))
  }

  @Test func `a node votes once per term, even after a crash`() {
    let cluster = TestCluster()
    cluster.inject(voteRequest(from: 2, to: 1, term: 3, last: .zero))
    cluster.drop()
    cluster.crash(1)
    cluster.start(1)
    cluster.inject(voteRequest(from: 3, to: 1, term: 3, last: entryID(2, 9)))
    #expect(cluster.pool.map(\.body) == [.voteResponse(granted: false)])
    cluster.drop()
    cluster.inject(voteRequest(from: 2, to: 1, term: 3, last: .zero))
    #expect(cluster.pool.map(\.body) == [.voteResponse(granted: true)])
  }

  @Test func `a vote that never became durable may go to another candidate`() {
    let cluster = TestCluster()
    cluster.heldDisks = [NodeID(1)]
    cluster.inject(voteRequest(from: 2, to: 1, term: 3, last: .zero))
    cluster.crash(1)
    cluster.heldDisks = []
    cluster.start(1)
    cluster.inject(voteRequest(from: 3, to: 1, term: 3, last: .zero))
    #expect(cluster.pool.contains(where: isVote))
    #expect(cluster.checker.violation == nil)
  }

  @Test func `a candidate whose log is behind gets no vote`() {
    let cluster = TestCluster()
    cluster.elect(1, [2, 3])
    cluster.propose(1)
    cluster.exchange()
    let last = cluster[2].shadow.last ?? .zero
    cluster.crash(1)
    cluster.tick(2, 10)
    cluster.drop()
    // The candidate's log is longer, but its last term is older.
    cluster.inject(voteRequest(from: 3, to: 2, term: 9, last: entryID(0, last.index.value + 5)))
    // The candidate's log has the same last term, but is shorter.
    cluster.inject(
      voteRequest(from: 3, to: 2, term: 10, last: entryID(last.term.value, last.index.value - 1)))
    #expect(!cluster.pool.contains(where: isVote))
    cluster.inject(voteRequest(from: 3, to: 2, term: 11, last: last))
    #expect(cluster.pool.contains(where: isVote))
  }

  @Test func `a node with a live leader ignores campaigns other than a leadership transfer`() {
    let cluster = TestCluster.withLeader()
    let last = cluster[2].shadow.last ?? .zero
    let term = cluster[2].term
    cluster.inject(voteRequest(from: 3, to: 2, term: term + 5, last: last))
    #expect(cluster[2].term == term)
    #expect(cluster.pool.isEmpty)
    cluster.inject(voteRequest(from: 3, to: 2, term: term + 5, last: last, transfer: true))
    #expect(cluster[2].term == term + 5)
    #expect(cluster.pool.contains(where: isVote))
  }

  @Test func `a node that rejoins after a partition does not disrupt the leader`() {
    let cluster = TestCluster.withLeader()
    let term = cluster[1].term
    cluster.tick(3, 500)
    cluster.drop()
    #expect(cluster[3].term == term, "a pre-vote must not raise the term")
    for _ in 0..<60 {
      for id in UInt64(1)...3 { cluster.tick(id) }
      cluster.exchange()
    }
    #expect(cluster.role(1) == .leader)
    #expect(cluster[1].term == term)
    #expect(cluster.role(3) == .follower)
  }

  @Test func `a rejected pre-vote passes on the higher term`() {
    let cluster = TestCluster()
    cluster.inject(voteRequest(from: 3, to: 2, term: 7, last: .zero))
    cluster.drop()
    cluster.tick(1, 25)
    cluster.deliver(1, to: 2)
    cluster.deliver(2, to: 1)
    #expect(cluster[1].term == 7)
  }

  @Test func `the election timeout is randomised for each attempt`() {
    let cluster = TestCluster()
    var gaps: [Int] = []
    var since = 0
    for _ in 0..<600 {
      cluster.tick(1)
      since += 1
      if !cluster.pool.isEmpty {
        gaps.append(since)
        since = 0
        cluster.drop()
      }
    }
    #expect(gaps.allSatisfy { (10..<20).contains($0) })
    #expect(Set(gaps).count > 3)
  }

  @Test func `a single voter becomes leader and commits only after its own durable writes`() {
    let cluster = TestCluster(1...1)
    cluster.heldDisks = [NodeID(1)]
    cluster.tick(1, 20)
    #expect(cluster.role(1) == .candidate)
    cluster.persist(1)
    #expect(cluster.role(1) == .leader)
    cluster.heldDisks = [NodeID(1)]
    let before = cluster.commit(1)
    let entry = cluster.propose(1)
    #expect(entry != nil)
    #expect(cluster.commit(1) == before)
    cluster.persist(1)
    #expect(cluster.commit(1) == entry?.index.value)
  }

  @Test func `a leader that loses its quorum steps down and stops sending`() {
    let cluster = TestCluster.withLeader()
    cluster.tick(1, 11)
    #expect(cluster.role(1) == .follower)
    cluster.drop()
    cluster.tick(1, 5)
    #expect(cluster.pool.isEmpty)
  }

  @Test func `a leader whose disk hangs steps down and does not campaign`() {
    let cluster = TestCluster.withLeader()
    cluster.heldDisks = [NodeID(1)]
    cluster.propose(1)
    for _ in 0..<12 {
      cluster.tick(1)
      cluster.exchange()
    }
    #expect(cluster.role(1) == .follower)
    cluster.tick(1, 100)
    #expect(cluster.role(1) == .follower)
    cluster.persist(1)
    cluster.tick(1, 25)
    #expect(cluster.role(1) == .preCandidate)
  }

  @Test func `losing the connection to the leader starts an early election, once per term`() {
    let cluster = TestCluster.withLeader()
    let term = cluster[2].term
    cluster.crash(1)
    cluster.peerLost(2, 3)
    #expect(cluster[2].core?.leader == NodeID(1), "only the leader's connection counts")
    cluster.peerLost(2, 1)
    cluster.peerLost(3, 1)
    for _ in 0..<5 {
      cluster.tick(2)
      cluster.tick(3)
      cluster.exchange()
    }
    #expect(cluster.role(2) == .leader || cluster.role(3) == .leader)
    #expect(cluster[2].term == term + 1)
  }

  private func clusterWithSilenceLimit() -> TestCluster {
    let cluster = TestCluster(settings: Settings(electionTicks: 40, silenceTicks: 15))
    cluster.elect(1, [2, 3])
    cluster.exchange()
    return cluster
  }

  @Test func `a silent leader is replaced long before the election timeout`() {
    let cluster = clusterWithSilenceLimit()
    let term = cluster[2].term
    cluster.crash(1)
    for tick in 1...20 {
      cluster.tick(2)
      cluster.tick(3)
      cluster.exchange()
      if tick < 15 { #expect(cluster[2].core?.leader == NodeID(1)) }
    }
    #expect(cluster.role(2) == .leader || cluster.role(3) == .leader)
    #expect(cluster[2].term == term + 1)
  }

  @Test(arguments: [1, 4, 8, 12])
  func `a failover on slow disks takes one term`(syncTicks: Int) {
    let cluster = clusterWithSilenceLimit()
    func sync(_ ids: [UInt64]) {
      for _ in 0..<syncTicks {
        cluster.exchange()
        for id in ids { cluster.tick(id) }
      }
      for id in ids { cluster.persist(id) }
      cluster.heldDisks = [NodeID(2), NodeID(3)]
    }
    let term = cluster[2].term
    cluster.heldDisks = [NodeID(2), NodeID(3)]
    cluster.propose(1)
    for _ in 0..<2 { sync([1, 2, 3]) }
    cluster.exchange()
    cluster.crash(1)
    cluster.peerLost(2, 1)
    cluster.peerLost(3, 1)
    for _ in 0..<5 { sync([2, 3]) }
    #expect(cluster.role(2) == .leader || cluster.role(3) == .leader)
    #expect(cluster[2].term == term + 1)
  }

  @Test func `silence that only one follower notices starts no election, however often`() {
    let cluster = clusterWithSilenceLimit()
    let term = cluster[2].term
    for _ in 0..<5 {
      for _ in 0..<30 {
        cluster.tick(2)
        cluster.exchange()
      }
      #expect(cluster[2].core?.leader == nil)
      cluster.run(2)
      #expect(cluster[2].core?.leader == NodeID(1))
    }
    #expect(cluster.role(1) == .leader && cluster[2].term == term)
  }

  @Test func `the first leader writes the configuration as the first entry`() {
    let cluster = TestCluster()
    cluster.elect(2, [1, 3])
    cluster.exchange()
    #expect(cluster[1].disk.entries.map(\.kind) == [.configuration, .noop])
    #expect(cluster[1].disk.entries.first?.payload == cluster.configuration.encoded)
    cluster.elect(1, [2, 3])
    cluster.exchange()
    #expect(cluster[1].disk.entries.map(\.kind) == [.configuration, .noop, .noop])
  }
}
