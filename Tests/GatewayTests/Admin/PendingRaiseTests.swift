// PendingRaiseTests: when an upgraded cluster raises its behaviour version, and which tools count as old.

import Raft
import Schema
import Support
import Testing

@testable import Admin
@testable import Gateway
@testable import Replica

@Suite struct PendingRaiseTests {
  private static let day: UInt32 = 86_400
  private static let reader = NodeID(NodeID.readers.lowerBound)

  /// Returns the raise as node 1 sees it. Voters 1 to 3, learner 4 and a read replica have run for `runTime`.
  private static func raise(
    after runTime: UInt32 = day, _ change: (inout NodeStatus) -> Void = { _ in }
  ) -> PendingRaise? {
    var status = NodeStatus(ReplicaStatus(id: NodeID(1), incarnation: 1))
    (status.replica.behaviour, status.time) = (Behaviour.minimum, 60_000_000)
    for id in [1, 2, 3, 4].map({ NodeID($0) }) + [reader] {
      status.replica.members.append(
        MemberStatus(
          member: Member(id: id, incarnation: 1), standing: id.value <= 3 ? .voter : .learner))
      var report = NodeStatusReport()
      (report.newestBehaviour, report.release.runTime) = (Behaviour.newest, runTime)
      status.statusReport[id] = (report, status.time)
      if id != status.replica.id { status.connected.insert(id) }
    }
    change(&status)
    return PendingRaise(status)
  }

  @Test func `the raise is due when the last voter has run for a day`() {
    #expect(Self.raise()?.isDue == true)
    #expect(Self.raise { $0.replica.behaviour = Behaviour.newest } == nil)
    #expect(Self.raise { $0.replica.behaviour = Behaviour.minimum - 1 } == nil)
    #expect(Self.raise { $0.statusReport[NodeID(1)] = nil } == nil)
    let early = Self.raise { $0.statusReport[NodeID(3)]?.statusReport.release.runTime -= 1 }
    #expect(early?.isDue == false && early?.secondsLeft == 1)
    for id in [NodeID(4), Self.reader] {
      #expect(Self.raise { $0.statusReport[id]?.statusReport.release.runTime = 0 }?.isDue == true)
    }
  }

  @Test(arguments: [NodeID(2), NodeID(4), reader])
  func `a member of the previous release delays the raise`(id: NodeID) {
    let raise = Self.raise { $0.statusReport[id]?.statusReport.newestBehaviour = Behaviour.minimum }
    #expect(raise?.obstacles == ["node \(id), which runs an earlier release (upgrade it)"])
    #expect(raise?.isDue == false)
  }

  @Test(arguments: [-5_000_000, 5_000_000] as [Int64])
  func `an absent member delays the raise, unless it is a read replica`(shift: Int64) {
    for id in [NodeID(2), NodeID(4)] {
      let absent = ["node \(id), which is absent (if it is down, start or remove it)"]
      #expect(Self.raise { $0.statusReport[id]?.time += shift }?.obstacles == absent)
      #expect(Self.raise { $0.statusReport[id] = nil }?.obstacles == absent)
      #expect(Self.raise { $0.connected.remove(id) }?.obstacles == absent)
    }
    #expect(Self.raise { $0.statusReport[Self.reader]?.time += shift }?.isDue == true)
  }

  @Test(
    arguments: [(.backup, 25 * 3600), (.connector, 3600), (.plainClient, 25 * 3600)]
      as [(ReleaseRecord.Tool, UInt32)])
  func `an old tool delays the raise until it is upgraded or gone`(
    tool: ReleaseRecord.Tool, absence: UInt32
  ) {
    func isDue(after seconds: UInt32, upgrading kind: ReleaseRecord.Tool? = nil) -> Bool? {
      var record = ReleaseRecord()
      record.runTime = Self.day
      record.noteOld(tool)
      for _ in 0..<2 {
        if let kind { record.noteUpgraded(kind) }
        record.runTime += seconds / 2
      }
      return Self.raise { $0.statusReport[NodeID(2)]?.statusReport.release = record }?.isDue
    }
    #expect(isDue(after: absence - 2) == false)
    #expect(isDue(after: absence) == true)
    #expect(isDue(after: 298, upgrading: tool) == false)
    #expect(isDue(after: 300, upgrading: tool) == true)
    #expect(isDue(after: 300, upgrading: tool == .backup ? .connector : .backup) == false)
  }

  @Test func `a week of waiting causes a warning that names the obstacle`() {
    func warning(after runTime: UInt32) -> String? {
      Self.raise(after: runTime) {
        $0.statusReport[NodeID(2)]?.statusReport.release.noteOld(.connector)
      }?.warning
    }
    #expect(warning(after: 7 * Self.day - 1) == nil)
    #expect(warning(after: 7 * Self.day)?.contains("upgrade excustody; the log of node 2") == true)
  }

  @Test func `a tool is old if its release is earlier, or not given`() {
    func tool(_ agent: String, _ route: String) -> CallingTool? {
      var request = HTTPRequest(method: "GET", path: AdminAPI.prefix + route)
      request.browser = BrowserHeaders(program: agent)
      return CallingTool(request, route: route)
    }
    let versions = ["", "/", "/x", "/0.6.9", "/" + ProductVersion.current, "/0.100.0", "/100.0"]
    #expect(
      versions.map { tool("excustody" + $0, "status")?.isOld } == [
        true, true, true, true, false, false, false,
      ])
    for route in ["log", "log/archived", "snapshots", "snapshots/{n}/manifest"] {
      #expect(tool("exctl", route)?.kind == .backup)
      #expect(tool("curl/8", route) == nil && tool("", route) == nil)
    }
    for route in ["status", "logout", "events"] { #expect(tool("exctl", route) == nil) }
  }
}
