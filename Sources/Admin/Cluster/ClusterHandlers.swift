// ClusterHandlers: admin routes for leadership, membership, log archiving and state verification.
//
//   POST leader/transfer   {"to": 2}             "to" is optional
//   POST members/add       {"id": 4, "learner": false}
//   POST members/promote   {"id": 4}
//   POST members/remove    {"id": 2}
//   POST members/replace   {"id": 2, "with": 4}
//   POST nodes/ID/drain    {}
//   POST nodes/ID/undrain  {}
//   POST verify            {}
//   POST verify/history    {}, then {"index": 7}, then {"index": 7, "eventsFrom": 1}
//   GET  log?from=INDEX    raw committed entries (Storage's LogPage)
//   POST log/archived      {"exchangeId": "…", "index": 7, "time": 1790000000000000, "snapshotDue": …, "damage": "…"}
//
// Not here: executing these requests (Replica, Raft).

import Gateway
import Market
import Raft
import Replica
import Wire

/// The routes for leadership, membership and the log.
struct ClusterHandlers: AdminHandlers {
  let context: AdminContext

  private static let ids: ClosedRange<Int64> = 1...Int64.max

  func transferLeadership() throws(AdminRequestError) -> ControlRequest {
    let to = try optionalBody { fields throws(AdminFailure) in
      try fields.optionalInteger("to", in: Self.ids).map { Self.node($0) }
    }
    return .cluster(.transferLeadership(to: to))
  }

  func addMember() throws(AdminRequestError) -> ControlRequest {
    try changeMember { id, fields throws(AdminFailure) in
      .addMember(id, asVoter: try fields.optionalFlag("learner") != true)
    }
  }

  func promoteMember() throws(AdminRequestError) -> ControlRequest {
    try changeMember { id, _ throws(AdminFailure) in .promoteMember(id) }
  }

  func removeMember() throws(AdminRequestError) -> ControlRequest {
    try changeMember { id, _ throws(AdminFailure) in .removeMember(id) }
  }

  func replaceMember() throws(AdminRequestError) -> ControlRequest {
    try changeMember { id, fields throws(AdminFailure) in
      .replaceMember(id, with: Self.node(try fields.integer("with", in: Self.ids)))
    }
  }

  /// Reads the member's `id`. `build` reads the remaining fields.
  private func changeMember(
    _ build: (NodeID, inout AdminFields) throws(AdminFailure) -> ClusterRequest
  ) throws(AdminRequestError) -> ControlRequest {
    let change = try context.readBody { fields throws(AdminFailure) in
      let id = Self.node(try fields.integer("id", in: Self.ids))
      return try build(id, &fields)
    }
    return .cluster(change)
  }

  func verify() -> ControlRequest { .cluster(.verify) }

  func verifyHistory() throws(AdminRequestError) -> ControlRequest {
    let step = try optionalBody { fields throws(AdminFailure) -> HistoryDigestStep? in
      guard let index = try fields.optionalInteger("index", in: Self.ids) else { return nil }
      let eventsFrom = try fields.optionalInteger("eventsFrom", in: Self.ids)
      return .digest(index: UInt64(index), eventsFrom: eventsFrom.map { UInt64($0) })
    }
    return .digestHistory(step ?? .prepare)
  }

  func logArchived() throws(AdminRequestError) -> ControlRequest {
    let now = context.status.clusterTime
    return try context.readBody { fields throws(AdminFailure) in
      try context.requireOwnExchange(&fields)
      let index = UInt64(try fields.integer("index", in: Self.ids))
      let time = try fields.optionalInteger("time", in: Self.ids)
      let due = try fields.optionalInteger("snapshotDue", in: Self.ids)
      let damage = try fields.optionalText("damage").map { String($0.prefix(1000)) }
      return .logArchived(
        BackupReport(index: index, time: min(time ?? 0, now), snapshotDue: due ?? 0, damage: damage)
      )
    }
  }

  /// Reads only entries that are both committed and durable on this node. Beyond that point, the
  /// log files may still hold entries that are about to be overwritten.
  func readLog() throws(AdminRequestError) -> ControlRequest {
    guard let from = try context.queryInteger("from", in: Self.ids) else {
      throw .failure(
        AdminFailure(400, "the parameter 'from' is missing; pass the index of the first entry"))
    }
    guard let exchange = UInt64(context.status.replica.exchangeID, radix: 16) else {
      throw .failure(AdminFailure(503, "this node has not joined an exchange yet"))
    }
    let known = min(context.status.replica.commitIndex, context.status.replica.durableIndex)
    return .readLog(from: UInt64(from), upTo: known, exchange: exchange)
  }

  func drain(_ node: String) throws(AdminRequestError) -> ControlRequest {
    try setDrained(node, true)
  }

  func undrain(_ node: String) throws(AdminRequestError) -> ControlRequest {
    try setDrained(node, false)
  }

  private func setDrained(_ node: String, _ isDrained: Bool) throws(AdminRequestError)
    -> ControlRequest
  {
    guard let id = UInt64(node),
      context.status.replica.members.contains(where: { $0.member.id.value == id })
    else { throw .failure(AdminFailure(404, "no such node: \(node.prefix(20))")) }
    return .cluster(.drain(NodeID(id), isDrained))
  }

  private static func node(_ id: Int64) -> NodeID { NodeID(UInt64(id)) }

  /// Reads a body that may be empty.
  private func optionalBody<T>(
    _ body: (inout AdminFields) throws(AdminFailure) -> T?
  ) throws(AdminRequestError) -> T? {
    context.request.body.isEmpty ? nil : try context.readBody(body)
  }
}

extension AdminResponse {
  static func of(_ outcome: ControlResult) -> Response {
    switch outcome {
    case .ended(let outcome): of(outcome)
    case .saved(let snapshot):
      .json { w in
        w.object {
          $0.field("directory", snapshot.directory)
          $0.field("index", snapshot.index)
          $0.field("bytes", snapshot.bytes)
          $0.field("snapshot", snapshot.number)
          $0.field("node", snapshot.node.value)
        }
      }
    case .entries(let bytes): binary(bytes)
    case .logCompacted(let index):
      error(
        AdminFailure(
          410, "this node's log begins after index \(index); earlier entries are no longer kept",
          code: "cut"))
    case .history(let progress): of(progress)
    }
  }

  private static func of(_ progress: HistoryDigestProgress) -> Response {
    func response(_ state: String, _ digest: HistoryDigest) -> Response {
      .json { w in
        w.object { w in
          w.field("state", state)
          w.key("parts")
          w.array { w in
            for part in digest.parts {
              w.object {
                $0.field("name", part.name)
                $0.field("rows", part.rows)
                $0.field("hash", Hex.encode(part.hash))
              }
            }
          }
        }
      }
    }
    switch progress {
    case .waiting: return .json { w in w.object { $0.field("state", "waiting") } }
    case .ready(let oldestEvent):
      return .json { w in
        w.object {
          $0.field("state", "ready")
          $0.field("oldestEvent", oldestEvent)
        }
      }
    case .running(let digest): return response("running", digest)
    case .done(let digest): return response("done", digest)
    }
  }

  private static func binary(_ bytes: [UInt8]) -> Response {
    var response = Response(body: bytes)
    response.type = "application/octet-stream"
    return response
  }

  private static func of(_ outcome: ClusterResult) -> Response {
    switch outcome {
    case .accepted: .json(status: 202) { w in w.object { $0.field("accepted", true) } }
    case .done(let index): at(index, .json { w in w.object { $0.field("index", index) } })
    case .refused(let reason, let code): error(AdminFailure(409, reason, code: code))
    case .notLeader(let leader):
      error(
        AdminFailure(
          503,
          leader.map { "not executed: this node is not the leader; send the request to node \($0)" }
            ?? "not executed: the cluster has no leader",
          code: MembershipError(.notLeader(leader: leader)).code))
    case .unknown:
      error(AdminFailure(504, "outcome unknown: check the cluster's status before retrying"))
    }
  }
}
