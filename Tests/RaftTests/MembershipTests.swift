// MembershipTests: each invalid change has its own error, and changes survive leader failover.

import Raft
import Testing

/// Returns the `Member` for a lab node.
func member(_ id: UInt64, _ address: String = "") -> Member {
  Member(id: NodeID(id), incarnation: id * 10, address: address)
}

@Suite struct MembershipTests {
  private func ready(_ ids: ClosedRange<UInt64> = 1...3, spare: UInt64 = 0) -> TestCluster {
    let cluster = TestCluster(ids, spare: spare)
    cluster.elect(ids.lowerBound, Array(ids.dropFirst()))
    cluster.exchange()
    cluster.tick(1, 2)
    cluster.exchange()
    return cluster
  }

  private func rejection(_ cluster: TestCluster, _ change: MembershipChange) -> MembershipError
    .Reason?
  {
    let before = cluster[1].core?.lastID
    let reason = cluster.change(1, change)
    #expect(cluster[1].core?.lastID == before || reason == nil, "a refusal changes nothing")
    return reason
  }

  @Test func `every invalid membership change is rejected with its reason`() {
    let cluster = ready()
    #expect(cluster.change(2, .remove(NodeID(3))) == .notLeader(leader: NodeID(1)))
    #expect(rejection(cluster, .remove(NodeID(9))) == .unknown(NodeID(9)))
    #expect(rejection(cluster, .promote(NodeID(9))) == .unknown(NodeID(9)))
    #expect(rejection(cluster, .promote(NodeID(2))) == .alreadyVoter(NodeID(2)))
    #expect(rejection(cluster, .promote(NodeID(1))) == .alreadyVoter(NodeID(1)))
    #expect(rejection(cluster, .addLearner(member(2), promote: false)) == .alreadyMember(NodeID(2)))
    let copied = Member(id: NodeID(4), incarnation: 20)
    #expect(
      rejection(cluster, .addLearner(copied, promote: true)) == .sameIncarnation(as: NodeID(2)))
    let blank = Member(id: NodeID(4), incarnation: 0)
    #expect(rejection(cluster, .addLearner(blank, promote: true)) == .badMember(NodeID(4)))
    #expect(rejection(cluster, .replace(NodeID(9), with: member(4))) == .unknown(NodeID(9)))
    #expect(rejection(cluster, .replace(NodeID(3), with: member(2))) == .alreadyMember(NodeID(2)))
  }

  @Test
  func `a read replica never votes and takes its id from a separate range`() {
    let cluster = ready(1...3, spare: 4)
    let drawn = NodeID(NodeID.readers.lowerBound + 7)
    let reader = Member(id: drawn, incarnation: 70)
    #expect(rejection(cluster, .addLearner(reader, promote: true)) == .readerCannotVote(drawn))
    #expect(rejection(cluster, .replace(NodeID(3), with: reader)) == .readerCannotVote(drawn))
    #expect(cluster.change(1, .addLearner(reader, promote: false)) == nil)
    cluster.exchange()
    #expect(rejection(cluster, .promote(drawn)) == .readerCannotVote(drawn))
    let present = cluster[1].core?.configuration
    #expect(present?.learners == [reader] && present?.highestID == NodeID(3))
    #expect(cluster.change(1, .remove(drawn)) == nil)
    cluster.exchange()
    #expect(cluster.change(1, .addLearner(member(4), promote: false)) == nil)
  }

  @Test
  func
    `who joins a cluster begun anew gets a state behind its beginning, and nothing from before it`()
    throws
  {
    let old = try #require(Configuration(voters: [member(1), member(2), member(3)]))
    let alone = try #require(
      Configuration(voters: [Member(id: NodeID(1), incarnation: 77)], lineage: 77))
    func id(_ term: UInt64, _ index: UInt64) -> EntryID {
      EntryID(term: Term(term), index: LogIndex(index))
    }
    let entries = [
      Entry(id: id(2, 6), kind: .command, payload: [1]),
      Entry(id: id(1002, 7), kind: .configuration, payload: alone.encoded),
    ]
    var node = Consensus(
      id: NodeID(1), settings: Settings(heartbeatTicks: 2, electionTicks: 10),
      restored: Restored(
        hardState: HardState(term: Term(1002), vote: NodeID(1), commit: LogIndex(6)),
        configuration: old, base: id(2, 5), entries: entries, logBase: id(2, 5)), seed: 1)
    var out = Output()
    var sent: [Message] = []
    func settle() {
      while let write = out.writes.last {
        sent += out.messages + out.writes.flatMap(\.afterDurable)
        out.writes.removeAll()
        out.messages.removeAll()
        node.logPersisted(write.sequence, &out)
      }
      sent += out.messages
      out.messages.removeAll()
    }
    for _ in 0..<30 {
      node.tick(&out)
      settle()
    }
    #expect(node.role == .leader && node.configuration == alone && node.commit == node.lastIndex)
    _ = try node.changeMembership(.addLearner(member(4), promote: true), &out)
    settle()
    #expect(node.configuration?.lineage == 77, "a change of members leaves it the same cluster")
    // Node 4 has an empty log and reports that for every probed index.
    for _ in 0..<10 where out.snapshotsNeeded.isEmpty {
      node.tick(&out)
      settle()
      for case .append(let append) in sent.map(\.body) {
        #expect(append.previous.index >= LogIndex(7), "sent what came before")
        node.step(
          Message(
            from: NodeID(4), to: NodeID(1), term: node.term,
            body: .appendResponse(.conflict(previous: append.previous.index, hint: .zero))), &out)
        settle()
      }
      sent.removeAll()
    }
    #expect(out.snapshotsNeeded.map(\.base) == [id(1002, 7)])
  }

  @Test func `the last voter cannot be removed`() {
    let cluster = TestCluster(1...1)
    cluster.tick(1, 25)
    #expect(rejection(cluster, .remove(NodeID(1))) == .lastVoter(NodeID(1)))
  }

  @Test func `a second change waits for the first`() {
    let cluster = ready(spare: 5)
    #expect(rejection(cluster, .addLearner(member(4), promote: true)) == nil)
    #expect(rejection(cluster, .remove(NodeID(3))) == .changeInFlight)
    cluster.exchange([1, 2, 3])
    #expect(rejection(cluster, .remove(NodeID(3))) == .bringingUp(NodeID(4), replacing: nil))
    #expect(rejection(cluster, .remove(NodeID(4))) == nil, "giving up the learner is allowed")
    cluster.exchange([1, 2, 3])
    #expect(
      rejection(cluster, .addLearner(member(4), promote: true))
        == .usedBefore(NodeID(4), highest: NodeID(4)))
    #expect(rejection(cluster, .addLearner(member(5), promote: false)) == nil)
  }

  @Test func `two members cannot share an address unless one replaces the other`() {
    let cluster = ready(spare: 5)
    #expect(rejection(cluster, .addLearner(member(4, "a:1"), promote: false)) == nil)
    cluster.exchange()
    let reason = rejection(cluster, .addLearner(member(5, "a:1"), promote: false))
    #expect(reason == .sameAddress(as: NodeID(4), "a:1"))
  }

  @Test func `a lagging or unresponsive learner is not promoted`() {
    let cluster = ready(spare: 4)
    #expect(rejection(cluster, .addLearner(member(4), promote: false)) == nil)
    cluster.exchange([1, 2, 3])
    guard case .lagging(NodeID(4), behind: _)? = rejection(cluster, .promote(NodeID(4))) else {
      Issue.record("an empty learner was promoted")
      return
    }
    for _ in 0..<8 {
      cluster.tick(1, 2)
      cluster.exchange([1, 2, 3])
    }
    #expect(rejection(cluster, .promote(NodeID(4))) == .silent(NodeID(4)))
    cluster.tick(1, 2)
    cluster.exchange()
    #expect(rejection(cluster, .promote(NodeID(4))) == nil)
    cluster.exchange()
    #expect(cluster[1].core?.configuration?.voters.map(\.id.value) == [1, 2, 3, 4])
    #expect(cluster[1].core?.configuration?.isJoint == false)
  }

  @Test func `a change that would lose the quorum is rejected`() {
    let cluster = ready()
    for _ in 0..<8 {
      cluster.tick(1, 2)
      cluster.exchange([1, 2])
    }
    #expect(
      rejection(cluster, .remove(NodeID(2)))
        == .noQuorum(voters: [NodeID(1), NodeID(3)], responding: [NodeID(1)]))
    #expect(rejection(cluster, .remove(NodeID(3))) == nil)
    cluster.exchange([1, 2])
    #expect(cluster[1].core?.configuration?.voters.map(\.id.value) == [1, 2])
  }

  @Test func `a learner is promoted automatically once it has caught up`() {
    let cluster = ready(spare: 4)
    for _ in 0..<20 { cluster.propose(1) }
    cluster.exchange()
    #expect(rejection(cluster, .addLearner(member(4), promote: true)) == nil)
    cluster.run(20)
    #expect(cluster[4].core?.configuration?.voters.map(\.id.value) == [1, 2, 3, 4])
    #expect(cluster[4].core?.configuration?.isJoint == false)
    #expect(cluster.checker.violation == nil)
  }

  @Test func `a wiped node is replaced in one step`() {
    let cluster = ready(spare: 4)
    cluster.crash(3)
    cluster.run(12)
    #expect(rejection(cluster, .replace(NodeID(3), with: member(4))) == nil)
    cluster.run(30)
    #expect(cluster[2].core?.configuration?.voters.map(\.id.value) == [1, 2, 4])
    #expect(cluster[2].core?.configuration?.isJoint == false)
    #expect(cluster[2].core?.members.contains { $0.member.id == NodeID(3) } == false)
    #expect(cluster.checker.violation == nil)
  }

  @Test func `a leader that removes itself transfers leadership and stops sending`() {
    let cluster = ready()
    #expect(rejection(cluster, .remove(NodeID(1))) == nil)
    cluster.run(20)
    #expect(cluster.role(2) == .leader || cluster.role(3) == .leader)
    let leader: UInt64 = cluster.role(2) == .leader ? 2 : 3
    #expect(cluster[leader].core?.configuration?.voters.map(\.id.value) == [2, 3])
    #expect(cluster[leader].core?.configuration?.isJoint == false)
    let term = cluster[leader].term
    cluster.tick(1, 200)
    #expect(cluster[1].term <= term)
    cluster.exchange()
    #expect(cluster.role(leader) == .leader)
    #expect(cluster[leader].term == term)
  }

  /// The leader crashes after `steps` deliveries of a replacement. Its successor either completes
  /// the change or never received it.
  @Test(arguments: 0..<60) func `a leader crash at any step leaves no partial membership change`(
    _ steps: Int
  ) {
    let cluster = ready(spare: 4)
    for _ in 0..<5 { cluster.propose(1) }
    cluster.exchange()
    #expect(rejection(cluster, .replace(NodeID(3), with: member(4))) == nil)
    var left = steps
    while left > 0, cluster.role(1) == .leader {
      if cluster.pool.isEmpty {
        cluster.tick(1)
      } else {
        cluster.inject(cluster.pool.removeFirst())
      }
      left -= 1
    }
    cluster.crash(1)
    cluster.run(200)
    cluster.start(1)
    cluster.run(120)
    let configuration = cluster[2].core?.configuration
    let voters = configuration?.voters.map(\.id.value)
    #expect(configuration?.isJoint == false)
    #expect(configuration?.promotion == nil)
    #expect(voters == [1, 2, 3] || voters == [1, 2, 4])
    #expect(cluster.nodes.contains { $0.role == .leader })
    #expect(cluster.checker.violation == nil)
    let commits = (1...2).map { cluster.commit($0) }
    #expect(Set(commits).count == 1)
  }

  @Test func `a configuration round-trips, and version 1 can still be decoded`() throws {
    let made = Configuration(
      voters: [member(1), member(2, "b:2")], learners: [member(7, "c:3")],
      promotion: Configuration.Promotion(learner: NodeID(7), replacing: NodeID(1)),
      highestID: NodeID(12))
    let configuration = try #require(made)
    #expect(try Configuration(decoding: configuration.encoded) == configuration)
    #expect(configuration.encoded[1] == 2, "as before where no cluster was begun anew")
    let anew = try #require(Configuration(voters: [member(1)], lineage: 5))
    #expect(try Configuration(decoding: anew.encoded) == anew && anew.encoded[1] == 3)
    // Version 1: two voters, ids 1 and 2, incarnations 10 and 20.
    let first: [UInt8] =
      [0, 1, 0, 2] + [UInt64(1), 10, 2, 20].flatMap { [0, 0, 0, 0, 0, 0, 0, UInt8($0)] }
      + [0, 0, 0, 0]
    #expect(try Configuration(decoding: first).voters == [member(1), member(2)])
  }

  @Test func `a configuration with contradictory member sets is rejected`() {
    let two = [member(1), member(2)]
    #expect(Configuration(voters: two, learners: [member(2)]) == nil)
    #expect(Configuration(voters: two, outgoing: [member(3)], learners: [member(3)]) == nil)
    let other = Member(id: NodeID(2), incarnation: 99)
    #expect(Configuration(voters: two, outgoing: [other]) == nil)
    let promotion = Configuration.Promotion(learner: NodeID(5))
    #expect(Configuration(voters: two, promotion: promotion) == nil)
    #expect(
      Configuration(voters: two, outgoing: two, learners: [member(5)], promotion: promotion) == nil)
  }
}
