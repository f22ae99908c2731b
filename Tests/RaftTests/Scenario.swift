// Scenario: runs a text transcript against the lab and records the results.
//
// A transcript contains comments (#), commands (unindented) and results (indented by two spaces).
// Running it must reproduce the same text. After each command, every changed node is printed with
// its role, term, commit index and log terms (3*2 means two entries of term 3). The durable part of
// the log is added if it differs, and the configuration if it changed.
// Not here: the commands (ScenarioCommands).

import Raft

/// The result of running a transcript.
struct ScenarioResult {
  var text: String
  var violation: String?
  /// The number of times the injected bug's branch ran.
  var injectedBugRuns: Int
}

/// Runs one transcript.
final class Scenario {
  var cluster = TestCluster(1...1)
  var bug: RaftBug?
  /// Messages held back for late delivery.
  var late: [Message] = []
  /// The current command's output, other than node states.
  var said: [String] = []
  private var shown: [NodeID: String] = [:]
  private var shownConfiguration: [NodeID: String] = [:]
  private var shownReads = 0
  private var shownFailures = 0
  private var shownNeeds = 0
  private var shownViolation: String?

  static func play(_ text: String, bug: RaftBug? = nil) -> ScenarioResult {
    let scenario = Scenario()
    scenario.bug = bug
    var lines: [String] = []
    for line in text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init) {
      if line.hasPrefix("  ") { continue }
      lines.append(line)
      if line.isEmpty || line.hasPrefix("#") { continue }
      scenario.said.removeAll()
      scenario.perform(line.split(separator: " ").map(String.init))
      lines += scenario.report().map { "  " + $0 }
    }
    return ScenarioResult(
      text: lines.joined(separator: "\n"), violation: scenario.cluster.checker.violation,
      injectedBugRuns: scenario.cluster.settings.injector.runs)
  }

  /// Starts a new cluster and forgets the states printed so far.
  func begin(_ cluster: TestCluster) {
    self.cluster = cluster
    for node in cluster.nodes {
      shown[node.id] = state(node)
      shownConfiguration[node.id] = describe(node.core?.configuration)
    }
  }

  // MARK: What happened

  private func report() -> [String] {
    var lines = said
    for node in cluster.nodes {
      var line = state(node)
      let configuration = describe(node.core?.configuration)
      let isNew = node.isUp && configuration != shownConfiguration[node.id]
      if shown[node.id] == line, !isNew { continue }
      shown[node.id] = line
      if isNew {
        shownConfiguration[node.id] = configuration
        line += "  \(configuration)"
      }
      lines.append(line)
    }
    let ready = cluster.readsReady.keys.sorted()
    if ready.count > shownReads {
      shownReads = ready.count
      lines.append(
        "reads answered: " + list(ready.map { "\($0) at \(cluster.readsReady[$0] ?? .zero)" }))
    }
    if cluster.readsFailed.count > shownFailures {
      lines.append("reads failed: " + list(cluster.readsFailed[shownFailures...].map { "\($0)" }))
      shownFailures = cluster.readsFailed.count
    }
    for need in cluster.snapshotsNeeded[shownNeeds...] {
      lines.append("node \(need.to) needs a snapshot that covers \(need.base)")
    }
    shownNeeds = cluster.snapshotsNeeded.count
    if let violation = cluster.checker.violation, violation != shownViolation {
      shownViolation = violation
      lines.append("VIOLATION \(violation)")
    }
    return lines
  }

  private func list(_ words: [String]) -> String { words.joined(separator: ", ") }

  /// Formats a node's state as one line.
  func state(_ node: TestNode) -> String {
    guard node.isUp, let role = node.role else { return "\(node.id): down" }
    var line = "\(node.id): \(role) term \(node.term) commit \(node.core?.commit ?? .zero)"
    line += " log " + Self.terms(node.shadow.map(\.term.value))
    let durable = node.core?.durableIndex.value ?? 0
    if durable < node.shadow.count { line += " durable \(durable)" }
    if node.core?.suspect != nil { line += " suspect" }
    if node.core?.voteUnreadable == true { line += " vote unreadable" }
    return line
  }

  /// Formats terms with run-length encoding: `1 2*3 5`.
  static func terms(_ terms: [UInt64]) -> String {
    guard !terms.isEmpty else { return "empty" }
    var runs: [(term: UInt64, count: Int)] = []
    for term in terms {
      if runs.last?.term == term {
        runs[runs.count - 1].count += 1
      } else {
        runs.append((term, 1))
      }
    }
    return runs.map { $0.count == 1 ? "\($0.term)" : "\($0.term)*\($0.count)" }
      .joined(separator: " ")
  }

  /// Formats a configuration.
  func describe(_ configuration: Configuration?) -> String {
    guard let configuration else { return "no configuration" }
    func ids(_ members: [Member]) -> String { list(members.map { "\($0.id)" }) }
    var words = "voters \(ids(configuration.voters))"
    if configuration.isJoint { words += " with \(ids(configuration.outgoing))" }
    if !configuration.learners.isEmpty { words += " learners \(ids(configuration.learners))" }
    if let promotion = configuration.promotion {
      words += " promoting \(promotion.learner)"
      if let old = promotion.replacing { words += " for \(old)" }
    }
    return words
  }
}
