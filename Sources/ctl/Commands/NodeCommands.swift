// NodeCommands: the status, health and verify subcommands, which query every node.

import ArgumentParser
import Glibc
import Raft
import Remote
import Support
import Wire

/// The result of querying the status of every admin URL once.
struct StatusPoll {
  let answers: [(url: NodeURL, result: Result<JSONValue, CtlFailure>)]
  /// The members that did not respond. The caller fills this in with `UnreachableMember.find`.
  var others: [UnreachableMember] = []

  init(_ client: AdminClient, connecting: Double = HTTPClientRequest.connectSecondsMax) {
    answers = client.urls.map { ($0, client.ask(.get("status"), at: $0, connecting: connecting)) }
  }

  var statuses: [JSONValue] { answers.compactMap { try? $0.result.get() } }

  /// The URLs that responded, even if with an error.
  var reached: [NodeURL] {
    answers.filter { answer in
      if case .failure(let failure) = answer.result {
        failure.code != ExitStatus.unreachable
      } else {
        true
      }
    }.map(\.url)
  }

  /// An error message if the URLs belong to different exchanges.
  var difference: String? {
    ExchangeGroups.difference(
      answers.compactMap { answer in (try? answer.result.get()).map { (answer.url, $0) } })
  }

  var readyCount: Int { statuses.count { $0["ready"] == .bool(true) } }

  /// An error message if two nodes have different state hashes at the same log index.
  var divergence: String? {
    guard difference == nil else { return nil }
    for (i, a) in statuses.enumerated() {
      for b in statuses[..<i] where a["stateHash"] != b["stateHash"] {
        guard let index = a["stateHashIndex"]?.integer, index > 0,
          b["stateHashIndex"]?.integer == index
        else { continue }
        return
          "nodes \(b.cell("id")) and \(a.cell("id")) differ in their state at log index \(index)"
      }
    }
    return nil
  }

  /// The ids of the members that did not respond. Read replicas are excluded, because they are
  /// transient and have no admin URL in the list.
  var unseenMembers: [Int64] {
    let members = (leader?.status ?? statuses.first)?["members"]?.elements ?? []
    let seen = statuses.map { $0["id"]?.integer }
    return members.compactMap { $0["id"]?.integer }
      .filter { !seen.contains($0) && !NodeID(UInt64($0)).isReader }
  }

  /// Throws if no node returned its status.
  func requireAnswer() throws(CtlFailure) {
    guard statuses.isEmpty else { return }
    let failures = answers.compactMap { answer -> CtlFailure? in
      if case .failure(let failure) = answer.result { failure } else { nil }
    }
    if let refused = failures.first(where: { $0.code != ExitStatus.unreachable }) { throw refused }
    let reasons = failures.map(\.description).joined(separator: "; ")
    throw CtlFailure("no node could be reached (\(reasons))", code: ExitStatus.unreachable)
  }

  /// A JSON array of each URL's status or error, followed by the members that did not respond.
  var json: JSONValue {
    .array(
      answers.map { answer -> JSONValue in
        let url = JSONValue.Field("url", .string(answer.url.description))
        switch answer.result {
        case .success(.object(let fields)): return .object([url] + fields)
        case .success(let value): return .object([url, .init("answer", value)])
        case .failure(let failure):
          return .object([url, .init("error", .string(failure.description))])
        }
      } + others.map(\.json))
  }

  /// Formats the last index at which a majority agreed on the state, and whether this node differs
  /// or is fenced.
  private static func agreement(_ status: JSONValue) -> String {
    if status["fenced"] == .bool(true) { return "fenced" }
    guard let agreed = status["agreement"], let index = agreed["index"]?.integer else { return "-" }
    let id = status["id"]?.integer
    let differs = agreed["different"]?.elements?.contains { $0.integer == id } ?? false
    return differs ? "\(index) differs" : "\(index)"
  }

  /// Formats the active behaviour version, followed by the newest supported one if it differs.
  static func behaviour(_ level: String, _ newest: String) -> String {
    level == newest ? level : "\(level)/\(newest)"
  }

  /// A table with one row per node.
  var table: String {
    var table = Table(
      "URL", "ID", "ROLE", "TERM", "LEADER", "COMMIT", "APPLIED", "STORED", "READY", "AGREED",
      "EXCHANGE", "ZONE", "VERSION", "BEHAVIOUR", "STATE HASH")
    for (url, result) in answers {
      switch result {
      case .success(let s):
        table.add(
          url.description, s.cell("id"), s.cell("role"), s.cell("term"), s.cell("leader"),
          s.cell("commitIndex"), s.cell("appliedIndex"), s.cell("storedIndex"), s.cell("ready"),
          Self.agreement(s), s.cell("exchangeId"),
          s["zone"]?.text.flatMap { $0.isEmpty ? nil : $0 } ?? "-",
          s.cell("version"), Self.behaviour(s.cell("level"), s.cell("newestLevel")),
          "\(s.cell("stateHash").prefix(16)) @\(s.cell("stateHashIndex"))")
      case .failure(let failure):
        let reason = failure.description.replacingPrefix("\(url): ")
        table.add(
          url.description, "-", "-", "-", "-", "-", "-", "-", "no", "-", "-", "-", "-", "-", reason)
      }
    }
    let level = statuses.first?.cell("level") ?? "-"
    for member in others { member.add(to: &table, level: level) }
    return ([table.text] + notes).joined(separator: "\n")
  }

  /// The lines below the table, which describe problems of nodes and of the cluster.
  private var notes: [String] {
    let reasons = answers.compactMap { answer -> String? in
      guard let status = try? answer.result.get(), let reason = status["reason"]?.text,
        !reason.isEmpty
      else { return nil }
      let state = status["ready"] == .bool(true) ? "is ready, but" : "is not ready"
      return "node \(status.cell("id")) \(state): \(reason)"
    }
    return reasons + others.map(\.note) + [difference, clockNote, auditNote].compactMap { $0 }
  }

  /// The head of the audit log, for verifying an export.
  private var auditNote: String? {
    let heads = statuses.compactMap { $0["trail"] }.filter { $0["number"]?.integer != nil }
    guard
      let newest = heads.max(by: { ($0["number"]?.integer ?? 0) < ($1["number"]?.integer ?? 0) })
    else { return nil }
    return "the audit log ends with record \(newest.cell("number")), hash \(newest.cell("hash"))"
  }

  /// A warning if cluster time is ahead of the clocks. Clients must then query the server time.
  private var clockNote: String? {
    let ahead = statuses.compactMap { $0["timeAhead"]?.integer }.max() ?? 0
    return ahead == 0
      ? nil : "the exchange's time is \(ahead / 1_000_000) s ahead of the nodes' clocks"
  }
}

extension JSONValue.Field {
  init(_ name: String, _ value: JSONValue) { self.init(name: name, value: value) }
}

extension String {
  fileprivate func replacingPrefix(_ prefix: String) -> String {
    hasPrefix(prefix) ? String(dropFirst(prefix.count)) : self
  }
}

struct StatusCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "status",
    abstract: "Show the role, term, log indexes and state hash of every node.")
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let client = try cluster.client()
    var round = StatusPoll(client)
    round.others = UnreachableMember.find(round, client)
    if cluster.printing.output == .json || !round.statuses.isEmpty {
      cluster.printing.show(round.json) { round.table }
    }
    try round.requireAnswer()
    if let divergence = round.divergence { throw CtlFailure(divergence) }
  }
}

struct HealthCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "health", abstract: "Check whether the nodes are ready.",
    discussion: "Exits with 0 if they are ready, 1 if they are not, and 2 if no node is reachable.")

  @Option(
    help: ArgumentHelp("The maximum time to wait for readiness, in seconds.", valueName: "seconds"))
  var wait: Double = 0

  @Option(
    help: ArgumentHelp("The number of nodes that must be ready. Default: all.", valueName: "count"))
  var nodes: Int?

  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    let configured = try cluster.client()
    let wanted = nodes ?? configured.urls.count
    guard (1...configured.urls.count).contains(wanted) else {
      throw ValidationError("--nodes must be from 1 to \(configured.urls.count)")
    }
    let end = HTTPClientRequest.now() + wait
    let client = AdminClient(
      urls: configured.urls, token: configured.token,
      seconds: wait > 0 ? min(configured.seconds, 2) : configured.seconds, caFile: configured.caFile
    )
    var round = StatusPoll(client)
    while round.readyCount < wanted, HTTPClientRequest.now() < end {
      usleep(100_000)
      round = StatusPoll(client)
    }
    cluster.printing.show(round.json) {
      "\(round.readyCount) of \(configured.urls.count) nodes are ready"
    }
    try round.requireAnswer()
    if let divergence = round.divergence { throw CtlFailure(divergence) }
    if round.readyCount < wanted { throw CtlFailure(Self.reasons(round)) }
  }

  /// Describes why each unready node is not ready.
  private static func reasons(_ round: StatusPoll) -> String {
    let reasons = round.answers.compactMap { answer -> String? in
      switch answer.result {
      case .success(let status) where status["ready"] == .bool(true): nil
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
      Queries the nodes at the admin URLs. Exits with 1 if a member's state differs, or if a \
      member does not respond or has no admin URL in the list.
      """)
  @OptionGroup var cluster: ClusterOptions

  @Option(
    help: ArgumentHelp(
      "The maximum time to wait for all state hashes, in seconds.", valueName: "seconds"))
  var wait: Double = 30

  /// The state hash that one node reported, if any.
  private struct Finding {
    var node: String
    var hash: String?
    var hasAnswered = true
  }

  func run() throws {
    let client = try cluster.client()
    let answer = try client.send(.post("verify") { _ in })
    guard let index = answer["index"]?.integer else {
      throw CtlFailure("the response has no log index")
    }
    let end = HTTPClientRequest.now() + wait
    var round = StatusPoll(client)
    var found = Self.findings(round, index)
    while found.contains(where: { $0.hash == nil }), HTTPClientRequest.now() < end {
      usleep(50_000)
      round = StatusPoll(client)
      found = Self.findings(round, index)
    }
    let unseen = round.unseenMembers.map { "node \($0)" }
    // A URL that did not respond belongs to one of the unseen members, so avoid listing it twice.
    if !unseen.isEmpty { found.removeAll { !$0.hasAnswered } }
    show(found + unseen.map { Finding(node: $0) }, index)
    guard Set(found.compactMap(\.hash)).count <= 1 else {
      throw CtlFailure("the nodes differ in their state at log index \(index)")
    }
    let silent = found.filter { $0.hash == nil }.map(\.node)
    var gaps: [String] = []
    if !silent.isEmpty {
      gaps.append("no state hash at log index \(index) from \(silent.joined(separator: ", "))")
    }
    if !unseen.isEmpty {
      gaps.append(
        "not compared (did not answer, or no admin URL leads there): "
          + unseen.joined(separator: ", "))
    }
    guard gaps.isEmpty else { throw CtlFailure(gaps.joined(separator: "; ")) }
  }

  private func show(_ found: [Finding], _ index: Int64) {
    let hashes = found.map { finding in
      JSONValue.object([
        .init("node", .string(finding.node)),
        .init("stateHash", finding.hash.map { .string($0) } ?? .null),
      ])
    }
    let isEqual = Set(found.map(\.hash)).count == 1 && found.first?.hash != nil
    let json = JSONValue.object([
      .init("index", .number("\(index)")), .init("equal", .bool(isEqual)),
      .init("hashes", .array(hashes)),
    ])
    cluster.printing.show(json) {
      var table = Table("NODE", "STATE HASH @\(index)")
      for finding in found { table.add(finding.node, finding.hash ?? "-") }
      return table.text
    }
  }

  /// Returns each queried node's state hash at `index`, if it has one.
  private static func findings(_ round: StatusPoll, _ index: Int64) -> [Finding] {
    round.answers.map { url, result in
      guard case .success(let status) = result else {
        return Finding(node: url.description, hasAnswered: false)
      }
      let at = status["hashes"]?.elements?.first { $0["index"]?.integer == index }
      return Finding(node: "node \(status.cell("id"))", hash: at?["stateHash"]?.text)
    }
  }
}
