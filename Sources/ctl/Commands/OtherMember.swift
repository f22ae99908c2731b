// OtherMember: a member that no answer came from, because it is down or at none of the admin URLs, as the others heard
// of it last.
//
// Not here: what nodes say of themselves (NodeRound).

import Gateway

/// What is known of a silent member.
struct OtherMember {
  /// As `GET nodes` tells it, with what keeps it from telling it itself.
  let json: JSONValue

  /// Members tell each other every second how they are.
  private static let silentSecondsMax: Int64 = 5

  /// Asks a node that answered for all members that did not.
  static func find(_ round: NodeRound, _ client: AdminClient) -> [OtherMember] {
    let unseen = round.unseenMembers
    guard !unseen.isEmpty, let url = round.leader?.url ?? round.reached.first,
      let told = try? client.ask(.get("nodes"), at: url).get(), let now = told["time"]?.integer
    else { return [] }
    return (told["nodes"]?.elements ?? []).filter { unseen.contains($0["id"]?.integer ?? 0) }
      .compactMap { OtherMember($0, now: now) }
  }

  private init?(_ node: JSONValue, now: Int64) {
    guard case .object(var fields) = node else { return nil }
    let silence = node["lastSeen"]?.integer.map { max(0, now - $0) / 1_000_000 }
    let isHeard = (silence ?? .max) <= Self.silentSecondsMax
    // What a silent one said last is no news.
    for place in fields.indices where !isHeard && ["leader", "ready"].contains(fields[place].name) {
      fields[place].value = .bool(false)
    }
    var text = "did not respond or is not among the admin URLs; its peers "
    text += silence.map { "last heard from it \($0) s ago" } ?? "have not heard from it"
    if let reason = node["reason"]?.text, !reason.isEmpty { text += ": \(reason)" }
    json = .object([.init("url", .null)] + fields + [.init("error", .string(text))])
  }

  /// - Parameter level: the behaviour version in force.
  func add(to table: inout Table, level: String) {
    let newest = json["newestLevel"]?.integer ?? 0
    table.add(
      "-", json.cell("id"), json["leader"] == .bool(true) ? "leader" : json.cell("standing"), "-",
      "-", "-", json.cell("appliedIndex"), "-", json.cell("ready"), "-", "-", json.cell("zone"),
      json.cell("version"), newest == 0 ? "-" : NodeRound.behaviour(level, "\(newest)"), "-")
  }

  /// One line below the table.
  var note: String { "node \(json.cell("id")) \(json.cell("error"))" }
}
