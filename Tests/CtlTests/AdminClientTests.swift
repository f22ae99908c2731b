// AdminClientTests: failover between nodes, errors and exit codes, and the summary of the nodes' status.

import Support
import Testing

@testable import Remote
@testable import exctl

@Suite struct AdminClientTests {
  private let repeatable = AdminClient.Call.post("deposits") { _ in }
  private let unrepeatable = AdminClient.Call.post("accounts", isIdempotent: false) { _ in }

  /// Returns two nodes that report their status. The first responds to anything else with `first`.
  private func pair(first: Outcome) -> FakeCluster {
    FakeCluster(nodes: 2) { node, path in node == 1 && path != "status" ? first : .status(200) }
  }

  @Test func `a read skips nodes that are down or unavailable`() throws {
    let cluster = FakeCluster(.down, .lost, .status(503), .status(200, "4"), .status(200, "5"))
    #expect(try cluster.client.send(.get("assets")).integer == 4)
  }

  @Test func `only an idempotent change is repeated after an unknown outcome`() throws {
    for outcome in [Outcome.lost, Outcome.status(504)] {
      let (once, twice) = (pair(first: outcome), pair(first: outcome))
      #expect(failure { try once.client.send(unrepeatable) }?.code == 1)
      #expect(once.posts == [1])
      _ = try twice.client.send(repeatable)
      #expect(twice.posts == [1, 2])
    }
    #expect(
      message { try pair(first: .lost).client.send(unrepeatable) }.contains("outcome is unknown"))
  }

  @Test func `the attempts of one change share an idempotency key, and two changes do not`() throws
  {
    let cluster = pair(first: .lost)
    for _ in 0..<2 { _ = try cluster.client.send(repeatable) }
    let keys = cluster.requests.compactMap { $0.headers.first { $0.0 == "Idempotency-Key" }?.1 }
    try #require(keys.count == 4)
    #expect(keys[0] == keys[1] && keys[1] != keys[2] && keys[2] == keys[3])
    let marks = cluster.requests.filter { $0.method == "POST" }.map {
      $0.headers.contains { $0.0 == "X-Castle-First-Attempt" }
    }
    #expect(marks == [true, false, true, false])
  }

  @Test func `an unknown outcome stays unknown if the next node does not execute the change`() {
    for first in [Outcome.lost, .status(504)] {
      let cluster = FakeCluster(nodes: 2) { node, path in
        path == "status" ? .status(200) : node == 1 ? first : .status(503)
      }
      #expect(message { try cluster.client.send(repeatable) }.contains("outcome is unknown"))
    }
  }

  @Test func `a change that was not executed goes to the next node`() throws {
    for outcome in [Outcome.down, Outcome.status(503)] {
      let cluster = pair(first: outcome)
      _ = try cluster.client.send(unrepeatable)
      #expect(cluster.posts == [1, 2])
    }
  }

  @Test func `a rejection is final and keeps the node's message and code`() throws {
    let cluster = pair(first: .status(403, #"{"error":"not allowed","code":"role"}"#))
    let error = try #require(failure { try cluster.client.send(repeatable) })
    #expect(error.description == "not allowed")
    #expect(error.errorCode == "role")
    #expect(error.code == 1)
    #expect(!error.isTransient)
    #expect(cluster.posts == [1])
  }

  @Test func `the exit code is 2 only if no node responds`() throws {
    let unreachable = try #require(
      failure { try FakeCluster(.down, .lost).client.send(.get("assets")) })
    #expect(unreachable.description == "no node could be reached (down; closed)")
    #expect(unreachable.code == 2)
    #expect(unreachable.isTransient)
    #expect(failure { try FakeCluster(.status(503), .down).client.send(.get("assets")) }?.code == 1)
    #expect(failure { try StatusPoll(FakeCluster(.down).client).requireResponse() }?.code == 2)
    #expect(
      failure { try StatusPoll(FakeCluster(.down, .status(401)).client).requireResponse() }?.code
        == 1)
  }

  @Test func `an unreachable object store has the same exit code as an unreachable cluster`() {
    var error = BucketFailure("denied")
    #expect(CtlFailure(error).code == 1)
    error.isUnreachable = true
    #expect(CtlFailure(error).code == 2)
  }

  @Test func `a response from another kind of server is explained`() {
    func problem(_ outcome: Outcome) -> String {
      message { try FakeCluster(outcome).client.send(.get("assets")) }
    }
    #expect(problem(.status(404, "")).contains("is not an admin port"))
    #expect(problem(.status(404, #"{"error":"no such asset"}"#)) == "no such asset")
    #expect(problem(.status(200, "<html>")).contains("the response is not JSON"))
    #expect(problem(.status(502, "<html>")) == "http://node.invalid:1: unexpected HTTP status 502")
  }

  @Test func `a membership change is retried by error code`() {
    #expect(MemberOptions.isRetryable(CtlFailure("", errorCode: "lagging")))
    #expect(!MemberOptions.isRetryable(CtlFailure("has no leader", errorCode: "other")))
    #expect(!MemberOptions.isRetryable(CtlFailure("no such node")))
  }

  // MARK: Status

  /// Returns the status of node `id`. The members are numbered from 1 in the order of `incarnations`.
  private func status(
    _ id: Int, incarnations: [String] = ["a", "b", "c"], _ rest: String = #""ready":true"#
  ) -> Outcome {
    let members = incarnations.enumerated().map {
      #"{"id":\#($0.offset + 1),"incarnation":"\#($0.element)"}"#
    }
    return .status(
      200,
      #"{"id":\#(id),"clusterId":"venue","members":[\#(members.joined(separator: ","))],\#(rest)}"#)
  }

  @Test func `no change is sent if the URLs belong to different exchanges`() {
    let cluster = FakeCluster(status(1), status(1, incarnations: ["restored"]))
    #expect(message { try cluster.client.send(repeatable) }.contains("different exchanges"))
    #expect(cluster.posts.isEmpty)
  }

  @Test func `a lagging or joining node is not another exchange`() {
    let cluster = FakeCluster(
      status(1), status(2, incarnations: ["old", "b"]), status(4, incarnations: ["x"]))
    #expect(StatusPoll(cluster.client).mismatch == nil)
  }

  @Test func `state hashes are compared only at the same index`() {
    let first = status(1, #""stateHash":"aa","stateHashIndex":7"#)
    let behind = status(2, #""stateHash":"bb","stateHashIndex":6"#)
    let diverged = status(3, #""stateHash":"cc","stateHashIndex":7"#)
    #expect(StatusPoll(FakeCluster(first, behind).client).divergence == nil)
    #expect(
      StatusPoll(FakeCluster(first, behind, diverged).client).divergence
        == "nodes 1 and 3 have different state hashes at log index 7")
  }

  @Test func `the leader of the highest term is the leader`() {
    let stale = status(1, #""role":"leader","term":9"#)
    let poll = StatusPoll(
      FakeCluster(stale, .down, status(3, #""role":"leader","term":10"#)).client)
    #expect(poll.leader?.url.port == 3)
    #expect(poll.unseenMembers == [2])
  }

  @Test func `a snapshot is taken from a ready follower if there is one`() {
    let ready = #""ready":true,"leader":3"#
    let cluster = FakeCluster(
      .down, status(2, #""ready":false"#), status(3, ready), status(4, ready))
    #expect(StatusPoll(cluster.client).byLoad.map(\.port) == [4, 3, 2, 1])
  }
}
