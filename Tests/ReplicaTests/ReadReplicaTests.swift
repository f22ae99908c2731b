// ReadReplicaTests: the rules by which a leader adds and removes read replicas.
//
// Not here: replicas that follow the log and serve customers (Tests/Cluster/test_readers.py).

import Raft
import Schema
import Testing

@testable import Replica
@testable import Simulator

@Suite struct ReadReplicaTests {
  /// A cluster of one voter. Its read replicas connect once and then stay silent.
  private struct Leader: ~Copyable {
    var node: Coordinator
    var now = HandshakeTests.now
    var effects = Effects()

    init() throws {
      node = try HandshakeTests.coordinator(
        voters: [1], genesis: Venue.genesis(at: Behaviour.newest))
      run(ticks: 200)
    }

    /// The numbers of the learners, in ascending order.
    var replicas: [UInt64] {
      (node.configuration?.learners ?? []).map { $0.id.value - NodeID.readers.lowerBound }
    }

    mutating func run(ticks: Int) {
      for _ in 0..<ticks { HandshakeTests.turn(&node, &now, &effects) }
    }

    /// Connects a replica, and commits the resulting change.
    mutating func connect(_ number: UInt64, lineage: UInt64? = nil) {
      let handshake = HandshakeTests.handshake(
        NodeID.readers.lowerBound + number, empty: false,
        configuration: lineage.flatMap { Configuration(voters: [node.identity], lineage: $0) })
      _ = node.greet(handshake, now, &effects)
      _ = node.updateReadReplicas(now, &effects) { _ in "replica\(number):1" }
      run(ticks: 3)
    }
  }

  @Test func `at the learner limit, a new replica replaces the one that has been silent longest`()
    throws
  {
    var leader = try Leader()
    let limit = UInt64(Configuration.learnersMax)
    for number in (0..<limit).reversed() { leader.connect(number) }
    leader.connect(limit)
    #expect(leader.replicas == Array(0..<limit), "no replica has been silent for long")

    leader.run(ticks: leader.node.settings.consensus.stableTicks)
    leader.connect(limit)
    leader.connect(limit)
    #expect(leader.replicas == Array(0..<limit - 1) + [limit])
  }

  @Test func `a replica from before a restore is not added`() throws {
    var leader = try Leader()
    leader.connect(1, lineage: 7)
    leader.connect(2, lineage: leader.node.configuration?.lineage)
    #expect(leader.replicas == [2])
  }
}
