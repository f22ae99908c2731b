// UnreachableMember: the last status that peers have of a member that is down or not among the admin
// URLs.
//
// Not here: the status that nodes report directly (StatusPoll).

import Support

/// A member that did not respond to exctl.
struct UnreachableMember {
  /// The member's entry from `GET nodes`, with an added `error` field.
  let json: JSONValue

  /// A member counts as silent after this many seconds without a status report. One is sent every second.
  private static let silentSecondsMax: Int64 = 5

  /// Queries a reachable node about the members that did not respond.
  static func find(_ poll: StatusPoll, _ client: AdminClient) -> [UnreachableMember] {
    let unseen = poll.unseenMembers
    guard !unseen.isEmpty, let url = poll.leader?.url ?? poll.reached.first,
      let overview = try? client.query(.get("nodes"), at: url).get(),
      let now = overview["time"]?.integer
    else { return [] }
    return (overview["nodes"]?.elements ?? []).filter { unseen.contains($0["id"]?.integer ?? 0) }
      .compactMap { UnreachableMember($0, now: now, otherLeads: poll.leader != nil) }
  }

  /// - Parameter otherLeads: whether a node that responded is the leader.
  private init?(_ node: JSONValue, now: Int64, otherLeads: Bool) {
    guard case .object(var fields) = node else { return nil }
    let silence = node["lastSeen"]?.integer.map { max(0, now &- $0) / 1_000_000 }
    let isDeposed = otherLeads && node["leader"] == .bool(true)
    let isStale = isDeposed || (silence ?? .max) > Self.silentSecondsMax
    // A stale report must not show the member as leader or ready.
    for index in fields.indices where isStale && ["leader", "ready"].contains(fields[index].name) {
      fields[index].value = .bool(false)
    }
    var text = "did not respond or is not among the admin URLs; its peers "
    text += silence.map { "last heard from it \($0) s ago" } ?? "have not heard from it"
    if let reason = node["reason"]?.text, !reason.isEmpty { text += ": \(reason)" }
    json = .object([.init("url", .null)] + fields + [.init("error", .string(text))])
  }

  /// - Parameter level: the active behaviour version.
  func add(to table: inout Table, level: String) {
    let newest = json["newestLevel"]?.integer.map { StatusPoll.behaviour(level, "\($0)") }
    table.add(
      "-", json.cell("id"), json["leader"] == .bool(true) ? "leader" : json.cell("standing"), "-",
      "-", "-", json.cell("appliedIndex"), "-", json.cell("ready"), "-", "-", json.cell("zone"),
      json.cell("version"), newest ?? "-", "-")
  }

  /// The line about this member below the table.
  var note: String { "node \(json.cell("id")) \(json.cell("error"))" }
}
