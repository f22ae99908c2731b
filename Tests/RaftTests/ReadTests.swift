// ReadTests: confirmation of ReadIndex rounds, and when a read must wait or fail.

import Raft
import Testing

@Suite struct ReadTests {
  @Test func `a read at the leader is confirmed by one round of heartbeat responses`() {
    let cluster = TestCluster.withLeader()
    cluster.read(1, 7)
    #expect(cluster.readsReady.isEmpty)
    cluster.exchange([1, 2])
    #expect(cluster.readsReady[7] == LogIndex(cluster.commit(1)))
  }

  @Test func `a new leader serves no read before it has committed in its term`() {
    let cluster = TestCluster()
    cluster.elect(1, [2, 3])
    cluster.read(1, 7)
    // Deliver heartbeats and their responses, but drop appends.
    cluster.pool.removeAll { if case .append = $0.body { true } else { false } }
    cluster.tick(1, 2)
    let heartbeats = cluster.pool.filter { if case .heartbeat = $0.body { true } else { false } }
    cluster.drop()
    for message in heartbeats { cluster.inject(message) }
    cluster.pool.removeAll { if case .append = $0.body { true } else { false } }
    cluster.deliver(2, to: 1)
    cluster.deliver(3, to: 1)
    #expect(cluster.readsReady.isEmpty)
    cluster.exchange()
    #expect(cluster.readsReady[7] == LogIndex(cluster.commit(1)))
  }

  @Test func `a leader without its quorum fails its reads when it steps down`() {
    let cluster = TestCluster.withLeader()
    cluster.read(1, 7)
    cluster.read(1, 8)
    cluster.tick(1, 15)
    #expect(cluster.readsReady.isEmpty)
    #expect(cluster.readsFailed.sorted() == [7, 8])
  }

  @Test func `a follower's read returns the leader's commit index`() {
    let cluster = TestCluster()
    cluster.elect(1, [2, 3])
    cluster.propose(1)
    cluster.exchange()
    cluster.read(2, 5)
    cluster.exchange()
    #expect(cluster.readsReady[5] == LogIndex(cluster.commit(1)))
  }

  @Test func `a follower's read fails when its request or its leader is lost`() {
    let cluster = TestCluster()
    cluster.read(2, 1)
    #expect(cluster.readsFailed == [1], "there is no leader yet")
    cluster.elect(1, [2, 3])
    cluster.exchange()
    cluster.read(2, 2)
    cluster.drop()
    for _ in 0...40 {
      #expect(cluster.readsFailed == [1], "the way may be long")
      for node in [1, 2] as [UInt64] { cluster.tick(node, 1) }
      cluster.exchange()
    }
    #expect(cluster.readsFailed == [1, 2])
    cluster.exchange()
    cluster.tick(1, 2)
    cluster.exchange()
    cluster.read(2, 3)
    cluster.peerLost(2, 1)
    #expect(cluster.readsFailed == [1, 2, 3])
  }

  @Test func `a read response is accepted once, and only for a request since the restart`() {
    let cluster = TestCluster.withLeader()
    cluster.read(2, 5)
    cluster.deliver(2, to: 1)
    cluster.exchange([1, 3])
    let responses = cluster.pool.filter { if case .readResponse = $0.body { true } else { false } }
    #expect(responses.count == 1)
    for response in responses { cluster.inject(response) }
    #expect(cluster.readsReady.count == 1)
    cluster.crash(2)
    cluster.start(2)
    cluster.tick(1, 2)
    cluster.exchange()
    cluster.readsReady = [:]
    cluster.read(2, 5)
    for response in responses { cluster.inject(response) }
    #expect(cluster.readsReady.isEmpty)
  }

  @Test func `reads that arrive during a round share the next round`() {
    let cluster = TestCluster.withLeader()
    cluster.read(1, 1)
    for ticket in UInt64(2)...50 { cluster.read(1, ticket) }
    #expect(cluster.pool.count == 2, "one heartbeat to each follower")
    cluster.exchange()
    #expect(cluster.readsReady.count == 50)
  }

  @Test func `a single voter confirms reads immediately`() {
    let cluster = TestCluster(1...1)
    cluster.tick(1, 25)
    cluster.read(1, 3)
    #expect(cluster.readsReady[3] == LogIndex(cluster.commit(1)))
  }
}
