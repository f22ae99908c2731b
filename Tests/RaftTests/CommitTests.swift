// CommitTests: the commit rules. Scenarios/ covers figure 8 and bugs from other implementations.

import Raft
import Testing

@Suite struct CommitTests {
  @Test func `a leader counts towards the quorum only once its own write is durable`() {
    let cluster = TestCluster.withLeader()
    cluster.heldDisks = [NodeID(1)]
    let entry = cluster.propose(1)
    let index = entry?.index.value ?? 0
    cluster.heldDisks = [NodeID(1), NodeID(3)]
    cluster.deliver(1, to: 2)
    cluster.deliver(2, to: 1)
    #expect(cluster.commit(1) == index - 1, "one durable copy of three")
    cluster.persist(1)
    #expect(cluster.commit(1) == index)
    #expect(cluster.checker.violation == nil)
  }

  @Test func `two followers commit while the leader's disk is still busy`() {
    let cluster = TestCluster.withLeader()
    cluster.heldDisks = [NodeID(1)]
    let entry = cluster.propose(1)
    cluster.exchange()
    #expect(cluster.commit(1) == entry?.index.value)
    #expect(cluster[1].core?.durableIndex.value == (entry?.index.value ?? 0) - 1)
  }

  @Test func `an append is acknowledged only after it is durable`() {
    let cluster = TestCluster.withLeader()
    cluster.heldDisks = [NodeID(2)]
    cluster.propose(1)
    cluster.deliver(1, to: 2)
    #expect(!cluster.pool.contains { $0.from == NodeID(2) })
    cluster.persist(2)
    #expect(cluster.pool.contains { $0.from == NodeID(2) })
  }

  @Test func `a repeated append is acknowledged after the first one is durable`() {
    let cluster = TestCluster.withLeader()
    cluster.heldDisks = [NodeID(2)]
    let entry = cluster.propose(1)
    let append = cluster.pool.filter { $0.to == NodeID(2) }
    cluster.deliver(1, to: 2)
    for message in append { cluster.inject(message) }
    #expect(!cluster.pool.contains { $0.from == NodeID(2) })
    cluster.persist(2)
    let accepted = Message.Body.appendResponse(.accepted(match: entry?.index ?? .zero))
    #expect(cluster.pool.filter { $0.from == NodeID(2) }.map(\.body) == [accepted, accepted])
  }

  @Test func `a commit notice is not acknowledged, but its repetition is`() {
    let cluster = TestCluster.withLeader()
    let entry = cluster.propose(1)
    cluster.deliver(1, to: 2)
    cluster.deliver(2, to: 1)
    let notices = cluster.pool.filter { $0.to == NodeID(2) }
    #expect(notices.count == 1)
    cluster.deliver(1, to: 2)
    #expect(cluster.commit(2) == entry?.index.value)
    #expect(!cluster.pool.contains { $0.from == NodeID(2) })
    for notice in notices { cluster.inject(notice) }
    let accepted = Message.Body.appendResponse(.accepted(match: entry?.index ?? .zero))
    #expect(cluster.pool.filter { $0.from == NodeID(2) }.map(\.body) == [accepted])
  }

  @Test func `the log is compacted only up to the index that every voter has`() {
    let cluster = TestCluster.withLeader()
    cluster.tick(1, 2)
    cluster.exchange()
    let before = cluster[1].core?.compactable
    #expect(before == cluster[1].core?.commit)
    cluster.propose(1)
    cluster.exchange([1, 2])
    #expect(cluster[1].core?.compactable == before)
    cluster.tick(1, 2)
    cluster.exchange()
    cluster.propose(1)
    cluster.exchange()
    cluster.tick(1, 2)
    cluster.exchange()
    #expect((cluster[1].core?.compactable ?? .zero) > (before ?? .zero))
    #expect(cluster[2].core?.compactable == cluster[1].core?.compactable)
  }

  /// Otherwise the log would be compacted during each attempt and the follower would fetch forever.
  @Test func `the log is retained again when a stalled snapshot transfer resumes`() throws {
    let settings = Settings(
      heartbeatTicks: 2, electionTicks: 10, windowBytesMax: 300, logRetentionTicks: 20)
    let cluster = TestCluster(settings: settings)
    cluster.elect(1, [2, 3])
    cluster.exchange()
    cluster.crash(3)
    for _ in 0..<20 {
      cluster.propose(1)
      cluster.exchange()
      cluster.applyAll(1)
      cluster.applyAll(2)
    }
    cluster.start(3)
    cluster.compact(1, cluster.commit(1) - 1)
    for _ in 0..<20 where cluster.snapshotsNeeded.isEmpty {
      cluster.run(1)
      cluster.serveFetches(1)
    }
    #expect(cluster.snapshotsNeeded.first?.to == NodeID(3))
    #expect(cluster[1].core?.keepsLogForSnapshot == true)
    for round in 1...2100 {
      cluster.run(10)
      cluster[1].core?.reportSnapshotProgress(to: NodeID(3))
      if round == 2000 { #expect(cluster[1].core?.keepsLogForSnapshot == true, "a long transfer") }
    }
    #expect(cluster[1].core?.keepsLogForSnapshot == false, "not for ever")
    cluster.run(100)
    cluster[1].core?.reportSnapshotProgress(to: NodeID(3))
    #expect(cluster[1].core?.keepsLogForSnapshot == true)

    cluster.install(3, from: 1)
    for _ in 0..<20 {
      cluster.propose(1)
      cluster.exchange([1, 2])
      cluster.applyAll(1)
    }
    for _ in 0..<100 {
      cluster.run(1)
      #expect(cluster[1].core?.keepsLogForSnapshot == true, "the entries after the snapshot")
    }
    for _ in 0..<100 {
      cluster.run(1)
      cluster.serveFetches(1)
    }
    #expect(cluster.commit(3) == cluster.commit(1))
    #expect(cluster[1].core?.keepsLogForSnapshot == false)
  }
}
