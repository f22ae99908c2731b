// StatusCommands: the status, health and verify subcommands, which query every node.

import ArgumentParser
import Glibc
import Remote
import Support
import Wire

struct StatusCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the role, term, log indexes and state hash of every node.")
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let client = try cluster.client()
    var poll = StatusPoll(client)
    poll.others = UnreachableMember.find(poll, client)
    if cluster.printing.output == .json || !poll.statuses.isEmpty {
      cluster.printing.show(poll.json) { poll.table }
    }
    try poll.requireResponse()
    if let divergence = poll.divergence { throw CtlFailure(divergence) }
  }
}

struct HealthCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "health", abstract: "Check whether the nodes are ready.",
    discussion: """
      Exits with 0 if they are ready, 1 if they are not, and 2 if no node is reachable. Also exits \
      with 1 if the nodes belong to different exchanges, or if a node has met another copy of its exchange, \
      has found damage in its data, its history archive or its funds, has a weak cluster secret, \
      has a trusted proxy that hides its clients, or has banned a proxy with all its customers, \
      or if the exchange's time is ahead of the clocks or no majority of them has confirmed it. \
      Warnings do not change the exit code.
      """)

  @Option(
    help: ArgumentHelp("The maximum time to wait for readiness, in seconds.", valueName: "seconds"))
  var wait: Double = 0

  @Option(
    help: ArgumentHelp("The number of nodes that must be ready. Default: all.", valueName: "count"))
  var nodes: Int?

  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    var client = try cluster.client()
    let wanted = nodes ?? client.urls.count
    guard (1...client.urls.count).contains(wanted) else {
      throw ValidationError("--nodes must be from 1 to \(client.urls.count)")
    }
    let end = HTTPClientRequest.now() + wait
    if wait > 0 { client.seconds = min(client.seconds, 2) }
    var poll = StatusPoll(client)
    // The faults that keep clients out can pass, as when a starting node completes a majority of clocks.
    while poll.readyCount < wanted || !poll.lines(of: "clientFaults").isEmpty,
      HTTPClientRequest.now() < end
    {
      usleep(100_000)
      poll = StatusPoll(client)
    }
    let faults = ["storeFaults", "clientFaults", "accessFaults", "conflicts"].flatMap(poll.lines)
    // If the check fails, its error gives the reasons.
    let reasons = poll.readyCount >= wanted && faults.isEmpty ? poll.reasons : []
    cluster.printing.show(poll.json) {
      (["\(poll.readyCount) of \(client.urls.count) nodes are ready"]
        + reasons.map { "warning: \($0)" } + poll.warnings).joined(separator: "\n")
    }
    try poll.requireResponse()
    if let mismatch = poll.mismatch {
      throw CtlFailure("\(mismatch); stop the one that must not serve, or correct --admin-urls")
    }
    if let divergence = poll.divergence { throw CtlFailure(divergence) }
    if poll.readyCount < wanted { throw CtlFailure(Self.reasons(poll)) }
    guard faults.isEmpty else { throw CtlFailure(faults.joined(separator: "; ")) }
  }

  /// Describes why each unready node is not ready.
  private static func reasons(_ poll: StatusPoll) -> String {
    let reasons = poll.results.compactMap { node -> String? in
      switch node.result {
      // A ready node can know why another one is not.
      case .success(let status) where status["ready"] == .bool(true):
        status["reason"]?.text.flatMap {
          $0.isEmpty ? nil : "node \(status.cell("id")) is ready, but: \($0)"
        }
      case .success(let status):
        "node \(status.cell("id")): \(status["reason"]?.text ?? "not ready")"
      case .failure(let failure): failure.description
      }
    }
    return "not ready: " + reasons.joined(separator: "; ")
  }
}

struct VerifyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify",
    abstract: "Compare the state of all members at one log index.",
    discussion: """
      Queries the nodes at the admin URLs. Exits with 1 if a member's state differs or is damaged, or if a \
      member does not respond or has no admin URL in the list.
      """)
  @OptionGroup var cluster: ClusterOptions

  @Option(
    help: ArgumentHelp(
      "The maximum time to wait for all state hashes, in seconds.", valueName: "seconds"))
  var wait: Double = 30

  @Flag(
    help: """
      Also compare orders, trades, candles, funds movements, the audit log and events. Every node \
      reads all of its history, including the archive.
      """)
  var history = false

  /// The state hash that one node reported, if any.
  private struct Finding {
    var node: String
    var hash: String?
    var hasResponded = true
  }

  func run() throws {
    let client = try cluster.client()
    var digests = history ? try HistoryComparison(preparing: client) : nil
    let response = try client.send(.post("verify") { _ in })
    guard let index = response["index"]?.integer else {
      throw CtlFailure("the response has no log index")
    }
    let end = HTTPClientRequest.now() + wait
    var poll = StatusPoll(client)
    var found = Self.findings(poll, index)
    while found.contains(where: { $0.hash == nil }), HTTPClientRequest.now() < end {
      usleep(50_000)
      poll = StatusPoll(client)
      found = Self.findings(poll, index)
    }
    let unseen = poll.unseenMembers.map { "node \($0)" }
    // A URL that did not respond belongs to one of the unseen members, so avoid listing it twice.
    if !unseen.isEmpty { found.removeAll { !$0.hasResponded } }
    try digests?.run(at: index, reachedBy: HTTPClientRequest.now() + wait)
    show(found + unseen.map { Finding(node: $0) }, digests, index)
    guard Set(found.compactMap(\.hash)).count <= 1 else {
      throw CtlFailure("the nodes have different state hashes at log index \(index)")
    }
    if let parts = digests?.differences, !parts.isEmpty {
      throw CtlFailure(
        """
        the nodes have different history at log index \(index) (\(parts.joined(separator: ", "))); \
        replace the node that differs from the others
        """)
    }
    let silent = found.filter { $0.hash == nil }.map(\.node)
    var gaps: [String] = []
    if !silent.isEmpty {
      gaps.append("no state hash at log index \(index) from \(silent.joined(separator: ", "))")
    }
    if !unseen.isEmpty {
      gaps.append(
        "not compared (unreachable, or not in --admin-urls): "
          + unseen.joined(separator: ", "))
    }
    guard gaps.isEmpty else { throw CtlFailure(gaps.joined(separator: "; ")) }
    let faults = poll.lines(of: "storeFaults")
    guard faults.isEmpty else { throw CtlFailure(faults.joined(separator: "; ")) }
  }

  private func show(_ found: [Finding], _ digests: HistoryComparison?, _ index: Int64) {
    let hashes = found.map { finding in
      JSONValue.object([
        .init("node", .string(finding.node)),
        .init("stateHash", finding.hash.map { .string($0) } ?? .null),
      ])
    }
    let isEqual =
      Set(found.map(\.hash)).count == 1 && found.first?.hash != nil
      && digests?.differences.isEmpty != false
    let json = JSONValue.object(
      [
        .init("index", .number("\(index)")), .init("equal", .bool(isEqual)),
        .init("hashes", .array(hashes)),
      ] + (digests.map { [.init("history", $0.json)] } ?? []))
    cluster.printing.show(json) {
      var table = Table("NODE", "STATE HASH @\(index)")
      for finding in found { table.add(finding.node, finding.hash ?? "-") }
      return table.text + (digests.map { "\n\n" + $0.text } ?? "")
    }
  }

  /// Returns each queried node's state hash at `index`, if it has one.
  private static func findings(_ poll: StatusPoll, _ index: Int64) -> [Finding] {
    poll.results.map { url, result in
      guard case .success(let status) = result else {
        return Finding(node: url.description, hasResponded: false)
      }
      let at = status["hashes"]?.elements?.first { $0["index"]?.integer == index }
      return Finding(node: "node \(status.cell("id"))", hash: at?["stateHash"]?.text)
    }
  }
}
