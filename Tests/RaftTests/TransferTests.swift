// TransferTests: leadership transfer (thesis, section 3.10).

import Raft
import Testing

@Suite struct TransferTests {
  private func timeouts(_ cluster: TestCluster) -> [UInt64] {
    cluster.pool.filter { $0.body == .timeoutNow }.map(\.to.value)
  }

  @Test func `leadership is transferred to an up-to-date follower`() {
    let cluster = TestCluster.withLeader()
    let term = cluster[1].term
    cluster.transfer(1)
    #expect(timeouts(cluster).count == 1)
    cluster.exchange()
    #expect(cluster.role(1) == .follower)
    #expect(cluster.role(2) == .leader || cluster.role(3) == .leader)
    #expect(cluster[2].term == term + 1)
  }

  @Test func `a transfer blocks proposals and waits until the target has caught up`() {
    let cluster = TestCluster.withLeader()
    cluster.propose(1)
    cluster.transfer(1)
    #expect(timeouts(cluster).isEmpty)
    #expect(cluster[1].core?.canPropose == false)
    #expect(cluster.propose(1) == nil)
    cluster.exchange()
    #expect(cluster.role(1) == .follower)
    #expect(cluster.checker.violation == nil)
  }

  @Test func `a failed transfer is abandoned after an election timeout`() {
    let cluster = TestCluster.withLeader()
    cluster.transfer(1)
    for _ in 0..<12 {
      cluster.pool.removeAll { $0.body == .timeoutNow }
      cluster.tick(1)
      cluster.pool.removeAll { $0.body == .timeoutNow }
      for id in [UInt64(2), 3] {
        cluster.deliver(1, to: id)
        cluster.deliver(id, to: 1)
      }
    }
    #expect(cluster.role(1) == .leader)
    #expect(cluster[1].core?.isTransferring == false)
    #expect(cluster.propose(1) != nil)
  }

  @Test func `a leader without followers remains leader`() {
    let cluster = TestCluster(1...1)
    cluster.tick(1, 25)
    cluster.transfer(1)
    #expect(cluster.role(1) == .leader)
    #expect(cluster.propose(1) != nil)
  }

  @Test func `a request to campaign is accepted only from the current term's leader`() {
    let cluster = TestCluster.withLeader()
    let term = cluster[2].term
    cluster.inject(
      Message(from: NodeID(3), to: NodeID(2), term: Term(term), body: .timeoutNow))
    #expect(cluster.role(2) == .follower)
    #expect(cluster[2].term == term)
  }
}
