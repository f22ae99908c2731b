// PendingRaise: decides when an upgraded cluster raises its behaviour version, which ends the rollback.
//
// Invariant: the raise is due only while every voter and learner reports, so a rollback delays it at once.
// Not here: measuring the run time (Node's ReleaseClock), and the leader's own check of the members (BehaviourGate).

import Raft
import Replica
import Schema
import Support

/// The raise to this node's newest behaviour version, as the members' status reports show it. Times are in seconds.
public struct PendingRaise: Sendable {
  /// How long every voter runs the new release before the raise.
  static let rollbackPeriod: UInt32 = 24 * 3600
  /// The run time from which a pending raise causes a warning.
  static let overdue: UInt32 = 7 * 24 * 3600

  public let version: UInt32
  /// How long this node has run the new release.
  public let waited: UInt32
  /// The time until every upgraded voter has run the new release for `rollbackPeriod`.
  private(set) var secondsLeft: UInt32 = 0
  /// The nodes and tools that delay the raise, each described with its remedy.
  private(set) var obstacles: [String] = []

  public var isDue: Bool { secondsLeft == 0 && obstacles.isEmpty }

  /// Returns `nil` unless the node serves at a version below its newest, and has made its first report.
  public init?(_ status: NodeStatus) {
    guard (Behaviour.minimum..<status.newestBehaviour).contains(status.replica.behaviour),
      !status.replica.members.isEmpty, let own = status.statusReport[status.replica.id]
    else { return nil }
    version = status.newestBehaviour
    waited = own.statusReport.release.runTime
    let members = status.replica.members.sorted { $0.member.id < $1.member.id }
    for member in members { consider(member, status) }
    let records = members.compactMap { member in
      status.statusReport[member.member.id].map { (member.member.id, $0.statusReport.release) }
    }
    for tool in ReleaseRecord.Tool.allCases { consider(tool, records) }
  }

  private mutating func consider(_ member: MemberStatus, _ status: NodeStatus) {
    let id = member.member.id
    guard let (report, time) = status.statusReport[id],
      abs(status.time - time) < NodeStatus.reportAgeMax,
      id == status.replica.id || status.connected.contains(id)
    else {
      // The leader removes a read replica that has left and is in the way.
      if !id.isReader {
        obstacles.append("node \(id), which is absent (if it is down, start or remove it)")
      }
      return
    }
    guard report.newestBehaviour >= version else {
      return obstacles.append("node \(id), which runs an earlier release (upgrade it)")
    }
    if report.gaps.contains(.unstatedProxyProtocol) {
      obstacles.append(
        "node \(id), whose proxy sends the PROXY protocol (name the port in proxy-protocol-ports)")
    }
    guard member.standing == .voter else { return }
    let runTime = min(report.release.runTime, Self.rollbackPeriod)
    secondsLeft = max(secondsLeft, Self.rollbackPeriod - runTime)
  }

  private mutating func consider(_ tool: ReleaseRecord.Tool, _ records: [(NodeID, ReleaseRecord)]) {
    let waits = records.map { (node: $0, seconds: UInt64($1.wait(for: tool))) }
    guard let longest = waits.max(by: { $0.seconds < $1.seconds }), longest.seconds > 0 else {
      return
    }
    let minutes = (longest.seconds + 59) / 60
    let time = minutes <= 60 ? "\(minutes) min" : "\((minutes + 59) / 60) h"
    let (client, problem, remedy) = tool.shortcoming
    obstacles.append(
      "a \(client) that \(problem) (\(remedy); the log of node \(longest.node) has its"
        + " address; if it is upgraded or gone, the wait ends within \(time))")
  }

  /// The warning for `exctl health`, once the raise has been pending for a week.
  public var warning: String? {
    guard waited >= Self.overdue, !isDue else { return nil }
    let causes =
      obstacles.isEmpty ? ["a voter that has run this release for less than a day"] : obstacles
    return
      "behaviour version \(version) has been pending for over a week, so its fixes are not in effect; it waits for "
      + causes.joined(separator: ", and for ")
  }

  func write(to writer: inout JSONWriter) {
    writer.object { w in
      w.field("level", version)
      w.field("secondsLeft", secondsLeft)
      w.key("waitsFor")
      w.array { w in for obstacle in obstacles { w.string(obstacle) } }
    }
  }
}
