// NodeHandlers: admin routes for member health and the last 15 minutes of the main metrics.
//
//   GET  status         this node's status
//   GET  members        the members, as this node sees them
//   GET  nodes          the latest status report of each member
//   GET  figures        recent metrics
//   GET  node/settings  this node's configuration
//   GET  node/log       this node's latest log lines
//   GET  demo           the counts of the demo's order verifier
//   POST demo/kill      {"id": 2}
//
// These routes work on any node, even without a quorum.
// Not here: collecting the status reports (Node).

import Gateway
import Raft
import Replica
import Support

/// A sample of cluster-wide metrics. Times are in microseconds.
public struct MetricsSample: Sendable {
  /// The time of the sample, in microseconds since 1970.
  public var time: Int64 = 0
  /// Commands applied per second.
  public var commands: UInt64 = 0
  /// The p99 commit latency.
  public var commitTime: UInt64 = 0
  /// The p99 log sync latency of the slowest member.
  public var syncTime: UInt64 = 0
  /// The replication lag of the slowest member, in entries.
  public var slowestLag: UInt64 = 0
  /// Client connections across all members.
  public var connections: UInt64 = 0

  public init() {}
}

/// The operations available only in demo mode.
public struct Demo: Sendable {
  /// Returns the order verifier's counts as JSON, or no bytes if there is no verifier.
  let count: @Sendable () -> [UInt8]
  /// Asks the demo to kill a node. Returns whether the request was recorded.
  let kill: @Sendable (UInt64) -> Bool

  public init(
    count: @escaping @Sendable () -> [UInt8], kill: @escaping @Sendable (UInt64) -> Bool
  ) {
    self.count = count
    self.kill = kill
  }
}

/// The routes for the status of nodes.
struct NodeHandlers: AdminHandlers {
  let context: AdminContext

  func showStatus() -> Action {
    var current = context.status
    current.auditHead = context.catalog.directory.auditHead
    return .respond(Response(body: current.json()))
  }

  func listMembers() -> Action { .respond(Response(body: context.status.membersJSON())) }

  func listNodes() -> Action { .respond(context.status.nodesResponse) }

  func showMetrics() -> Action { .respond(context.status.metricsResponse) }

  func showSettings() -> Action { .respond(context.status.settingsResponse) }

  func showLog() -> Action { .respond(context.status.logResponse) }

  func showDemo() throws(AdminRequestError) -> Action {
    guard let demo = context.status.demo else { throw context.pathNotFound }
    let count = demo.count()
    return .respond(Response(body: count.isEmpty ? Array("{}".utf8) : count))
  }

  func killDemoNode() throws(AdminRequestError) -> Action {
    guard let demo = context.status.demo else { throw context.pathNotFound }
    let id = try context.readBody { fields throws(AdminFailure) in
      UInt64(try fields.integer("id", in: 1...Int64.max))
    }
    guard context.status.replica.members.contains(where: { $0.member.id == NodeID(id) }) else {
      throw .failure(AdminFailure(404, "no such node: \(id)"))
    }
    guard demo.kill(id) else {
      throw .failure(AdminFailure(503, "cannot write to the demo's data directory"))
    }
    return .respond(.json(status: 202) { $0.object { $0.field("id", id) } })
  }
}

extension NodeStatus {
  fileprivate var nodesResponse: Response {
    let members = replica.members.sorted { $0.member.id < $1.member.id }
    return .json(capacity: 2048) { w in
      w.object { w in
        w.field("self", replica.id.value)
        w.field("time", time)
        w.field("needed", members.count { $0.standing == .voter } / 2 + 1)
        w.key("agreement")
        writeAgreement(to: &w)
        w.key("nodes")
        w.array { w in for seen in members { write(node: seen, to: &w) } }
        w.field("demo", demo != nil)
      }
    }
  }

  private func write(node seen: MemberStatus, to writer: inout JSONWriter) {
    let id = seen.member.id
    writer.object { w in
      w.field("id", id.value)
      w.field("standing", seen.standing.rawValue)
      w.field("address", addresses[id] ?? seen.member.address)
      w.field("connected", id == replica.id || connected.contains(id))
      w.key("lastSeen")
      guard let (statusReport, heard) = statusReport[id] else { return w.null() }
      w.int(heard)
      w.field("leader", statusReport.isLeader)
      w.field("ready", statusReport.isReady)
      w.field("reason", statusReport.reason)
      w.field("version", statusReport.version)
      w.field("newestLevel", statusReport.newestBehaviour)
      w.field("clientAddress", statusReport.clientAddress)
      w.field("adminAddress", statusReport.adminAddress)
      w.field("zone", statusReport.zone)
      w.field("appliedIndex", statusReport.appliedIndex)
      w.field(
        "behind",
        statusReport.commitIndex - min(statusReport.commitIndex, statusReport.appliedIndex))
      w.field("syncTime", statusReport.syncTime)
      w.field("clockOffset", statusReport.clockOffset)
      w.field("freeBytes", statusReport.freeBytes)
      w.field("residentBytes", statusReport.residentBytes)
      w.field("uptimeSeconds", statusReport.uptimeSeconds)
    }
  }

  fileprivate var logResponse: Response {
    var response = Response(body: Array(lines().map { $0 + "\n" }.joined().utf8))
    response.type = "text/plain; charset=utf-8"
    return response
  }

  fileprivate var settingsResponse: Response {
    .json(capacity: 2048) { w in
      w.object { w in
        w.key("settings")
        w.array { w in
          for setting in settings {
            w.object { w in
              w.field("name", setting.name)
              w.field("value", setting.value)
              w.field("origin", setting.origin)
            }
          }
        }
      }
    }
  }

  fileprivate var metricsResponse: Response {
    .json(capacity: 16 << 10) { w in
      w.object { w in
        w.key("figures")
        w.array { w in
          for sample in metricsSamples {
            w.object { w in
              w.field("time", sample.time)
              w.field("commands", sample.commands)
              w.field("commitTime", sample.commitTime)
              w.field("syncTime", sample.syncTime)
              w.field("slowestLag", sample.slowestLag)
              w.field("connections", sample.connections)
            }
          }
        }
      }
    }
  }
}
