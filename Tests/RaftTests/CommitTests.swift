// CommitTests: the commit rules. Scenarios/ covers figure 8 and bugs from other implementations.

import Raft
import Testing

@Suite struct CommitTests {
  @Test func `a leader counts itself only once its own disk has the entry`() {
    let lab = Lab.led()
    lab.heldDisks = [NodeID(1)]
    let entry = lab.propose(1)
    let index = entry?.index.value ?? 0
    lab.heldDisks = [NodeID(1), NodeID(3)]
    lab.deliver(1, to: 2)
    lab.deliver(2, to: 1)
    #expect(lab.commit(1) == index - 1, "one durable copy of three")
    lab.persist(1)
    #expect(lab.commit(1) == index)
    #expect(lab.checker.violation == nil)
  }

  @Test func `two followers commit while the leader's disk is still busy`() {
    let lab = Lab.led()
    lab.heldDisks = [NodeID(1)]
    let entry = lab.propose(1)
    lab.exchange()
    #expect(lab.commit(1) == entry?.index.value)
    #expect(lab[1].core?.durableIndex.value == (entry?.index.value ?? 0) - 1)
  }

  @Test func `an acknowledgement waits for the disk`() {
    let lab = Lab.led()
    lab.heldDisks = [NodeID(2)]
    lab.propose(1)
    lab.deliver(1, to: 2)
    #expect(!lab.pool.contains { $0.from == NodeID(2) })
    lab.persist(2)
    #expect(lab.pool.contains { $0.from == NodeID(2) })
  }

  @Test func `a repeated append is acknowledged after the first one is durable`() {
    let lab = Lab.led()
    lab.heldDisks = [NodeID(2)]
    let entry = lab.propose(1)
    let append = lab.pool.filter { $0.to == NodeID(2) }
    lab.deliver(1, to: 2)
    for message in append { lab.inject(message) }
    #expect(!lab.pool.contains { $0.from == NodeID(2) })
    lab.persist(2)
    let accepted = Message.Body.appendResponse(.accepted(match: entry?.index ?? .zero))
    #expect(lab.pool.filter { $0.from == NodeID(2) }.map(\.body) == [accepted, accepted])
  }

  @Test func `a log may be compacted only where every voter has it`() {
    let lab = Lab.led()
    lab.tick(1, 2)
    lab.exchange()
    let before = lab[1].core?.compactable
    #expect(before == lab[1].core?.commit)
    lab.propose(1)
    lab.exchange([1, 2])
    #expect(lab[1].core?.compactable == before)
    lab.tick(1, 2)
    lab.exchange()
    lab.propose(1)
    lab.exchange()
    lab.tick(1, 2)
    lab.exchange()
    #expect((lab[1].core?.compactable ?? .zero) > (before ?? .zero))
    #expect(lab[2].core?.compactable == lab[1].core?.compactable)
  }

  /// Otherwise the log would be compacted during each attempt and the follower would fetch forever.
  @Test func `a log is kept anew when a snapshot goes on after a long silence`() throws {
    let settings = Settings(
      heartbeatTicks: 2, electionTicks: 10, windowBytesMax: 300, logRetentionTicks: 20)
    let lab = Lab(settings: settings)
    lab.elect(1, [2, 3])
    lab.exchange()
    lab.crash(3)
    for _ in 0..<20 {
      lab.propose(1)
      lab.exchange()
      lab.applyAll(1)
      lab.applyAll(2)
    }
    lab.start(3)
    lab.cut(1, lab.commit(1) - 1)
    for _ in 0..<20 where lab.snapshotsNeeded.isEmpty {
      lab.run(1)
      lab.answerFetches(1)
    }
    #expect(lab.snapshotsNeeded.first?.to == NodeID(3))
    #expect(lab[1].core?.keepsLogForSnapshot == true)
    for _ in 0..<100 {
      lab.run(10)
      lab[1].core?.reportSnapshotProgress(to: NodeID(3))
    }
    #expect(lab[1].core?.keepsLogForSnapshot == false, "not for ever")
    lab.run(100)
    lab[1].core?.reportSnapshotProgress(to: NodeID(3))
    #expect(lab[1].core?.keepsLogForSnapshot == true)
  }
}
