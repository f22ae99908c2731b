// ExchangeGroups: checks that the nodes at several admin URLs belong to the same exchange.
//
// Two nodes do if their member lists overlap, which also holds for a lagging node. This
// distinguishes a restored exchange from its origin, and two exchanges bootstrapped from the same
// genesis. A node that is not in its own member list belongs to no exchange yet.
//
// Not here: querying the nodes (AdminClient), the rest of their status (StatusPoll).

import Support
import Wire

/// Groups nodes by exchange.
enum ExchangeGroups {
  /// Nodes of one exchange.
  private struct Group {
    var name: String
    var members: Set<String>
    var urls: [String]
  }

  /// Returns a message that lists the URLs of each exchange, or `nil` if there is at most one
  /// exchange.
  static func mismatch(_ nodes: [(url: NodeURL, status: JSONValue)]) -> String? {
    var groups: [Group] = []
    for (url, status) in nodes {
      let members = members(status)
      guard !members.isEmpty else { continue }
      if let i = groups.firstIndex(where: { !$0.members.isDisjoint(with: members) }) {
        groups[i].urls.append(url.description)
        groups[i].members.formUnion(members)
      } else {
        groups.append(
          Group(name: status.cell("clusterId"), members: members, urls: [url.description]))
      }
    }
    guard groups.count > 1 else { return nil }
    let descriptions = groups.map { group in
      let sharesName = groups.count { $0.name == group.name } > 1
      let members =
        sharesName
        ? " (member incarnations \(group.members.sorted().joined(separator: ", ")))" : ""
      return "\(group.urls.joined(separator: ", ")) to \(group.name)\(members)"
    }
    return "the admin URLs belong to different exchanges: " + descriptions.joined(separator: "; ")
  }

  /// Returns the incarnations of the members that a node knows, or none if it is not a member
  /// itself.
  private static func members(_ status: JSONValue) -> Set<String> {
    let all = status["members"]?.elements ?? []
    guard let own = status["id"]?.integer, all.contains(where: { $0["id"]?.integer == own }) else {
      return []
    }
    return Set(all.map { $0.cell("incarnation") })
  }
}
