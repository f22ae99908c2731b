// StatusPoll: queries the status of every node, and summarises the results.

import Raft
import Remote
import Support
import Wire

/// The result of querying the status of every admin URL once.
struct StatusPoll {
  let results: [(url: NodeURL, result: Result<JSONValue, CtlFailure>)]
  /// The members that did not respond. The caller fills this in with `UnreachableMember.find`.
  var others: [UnreachableMember] = []

  init(_ client: AdminClient, connecting: Double = HTTPClientRequest.connectSecondsMax) {
    results = client.urls.map { ($0, client.query(.get("status"), at: $0, connecting: connecting)) }
  }

  var statuses: [JSONValue] { results.compactMap { try? $0.result.get() } }

  /// The URLs that responded, even if with an error.
  var reached: [NodeURL] {
    results.filter { node in
      if case .failure(let failure) = node.result {
        failure.code != ExitStatus.unreachable
      } else {
        true
      }
    }.map(\.url)
  }

  /// An error message if the URLs belong to different exchanges.
  var mismatch: String? {
    ExchangeGroups.mismatch(
      results.compactMap { node in (try? node.result.get()).map { (node.url, $0) } })
  }

  var readyCount: Int { statuses.count { $0["ready"] == .bool(true) } }

  /// An error message if two nodes have different state hashes at the same log index.
  var divergence: String? {
    guard mismatch == nil else { return nil }
    for (i, a) in statuses.enumerated() {
      for b in statuses[..<i] where a["stateHash"] != b["stateHash"] {
        guard let index = a["stateHashIndex"]?.integer, index > 0,
          b["stateHashIndex"]?.integer == index
        else { continue }
        return
          "nodes \(b.cell("id")) and \(a.cell("id")) have different state hashes at log index \(index)"
      }
    }
    return nil
  }

  /// Returns the lines of a list in the nodes' statuses, each with the nodes that report it.
  func lines(of list: String) -> [String] {
    var found: [(line: String, nodes: [String])] = []
    for status in statuses {
      for line in (status[list]?.elements ?? []).compactMap(\.text) {
        if !found.contains(where: { $0.line == line }) { found.append((line, [])) }
        for place in found.indices where found[place].line == line {
          found[place].nodes.append(status.cell("id"))
        }
      }
    }
    return found.map {
      "\($0.nodes.count == 1 ? "node" : "nodes") \($0.nodes.joined(separator: ", ")): \($0.line)"
    }
  }

  var warnings: [String] { lines(of: "warnings").map { "warning: \($0)" } }

  /// The ids of the members that did not respond. Read replicas are excluded, because they are
  /// transient and have no admin URL in the list.
  var unseenMembers: [Int64] {
    let members = (leader?.status ?? statuses.first)?["members"]?.elements ?? []
    let seen = statuses.map { $0["id"]?.integer }
    return members.compactMap { $0["id"]?.integer }
      .filter { !seen.contains($0) && !NodeID(UInt64(clamping: $0)).isReader }
  }

  /// Throws if no node returned its status.
  func requireResponse() throws(CtlFailure) {
    guard statuses.isEmpty else { return }
    let failures = results.compactMap { node -> CtlFailure? in
      if case .failure(let failure) = node.result { failure } else { nil }
    }
    if let rejected = failures.first(where: { $0.code != ExitStatus.unreachable }) {
      throw rejected
    }
    let reasons = failures.map(\.description).joined(separator: "; ")
    throw CtlFailure("no node could be reached (\(reasons))", code: ExitStatus.unreachable)
  }

  /// A JSON array of each URL's status or error, followed by the members that did not respond.
  var json: JSONValue {
    .array(
      results.map { node -> JSONValue in
        let url = JSONValue.Field("url", .string(node.url.description))
        switch node.result {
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
    for (url, result) in results {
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

  /// The faults that the responding nodes report, whether or not they are ready.
  var reasons: [String] {
    statuses.compactMap { status in
      guard let reason = status["reason"]?.text, !reason.isEmpty else { return nil }
      let state = status["ready"] == .bool(true) ? "is ready, but" : "is not ready"
      return "node \(status.cell("id")) \(state): \(reason)"
    }
  }

  /// The lines below the table, which describe problems of nodes and of the cluster.
  private var notes: [String] {
    reasons + warnings + others.map(\.note) + [mismatch, raiseNote, auditNote].compactMap { $0 }
  }

  /// When the behaviour version rises and the rollback ends, or what the raise waits for.
  private var raiseNote: String? {
    // The leader decides, but a leader of the previous release reports nothing.
    let views = ([leader?.status].compactMap { $0 } + statuses).compactMap { $0["raise"] }
    guard let raise = views.first(where: { $0 != .null }) else { return nil }
    let name = "behaviour version \(raise.cell("level"))"
    let obstacles = (raise["waitsFor"]?.elements ?? []).compactMap(\.text)
    let minutes = (min(raise["secondsLeft"]?.integer ?? 0, Int64(UInt32.max)) + 59) / 60
    let time = "\(minutes / 60) h \(minutes % 60) min"
    guard !obstacles.isEmpty else {
      return "the rollback ends in \(time), when the cluster raises itself to \(name)"
    }
    let end =
      minutes == 0
      ? "the upgraded voters have run for 24 hours, so the rollback can end at once after that"
      : "the rollback ends in \(time) at the earliest"
    return "a rollback is still possible: \(name) waits for "
      + obstacles.joined(separator: ", and for ") + "; " + end
  }

  /// The head of the audit log, for verifying an export.
  private var auditNote: String? {
    let heads = statuses.compactMap { $0["trail"] }.filter { $0["number"]?.integer != nil }
    guard
      let newest = heads.max(by: { ($0["number"]?.integer ?? 0) < ($1["number"]?.integer ?? 0) })
    else { return nil }
    return "the audit log ends with record \(newest.cell("number")), hash \(newest.cell("hash"))"
  }
}

extension String {
  fileprivate func replacingPrefix(_ prefix: String) -> String {
    hasPrefix(prefix) ? String(dropFirst(prefix.count)) : self
  }
}
