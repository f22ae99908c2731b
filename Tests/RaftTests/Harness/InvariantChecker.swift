// InvariantChecker: checks Raft's safety properties across all nodes, by brute force.
//
// It checks election safety, one vote per term (also across crashes), log matching, leader
// append-only and leader completeness. It also checks that committed entries never change and are
// durable on a quorum, that terms and commit indexes never decrease, and that nodes acknowledge
// only durable entries.
// Not here: reads (checked by each test) and random histories (the simulator).

import Raft

/// Observes a cluster and records the first violation.
struct InvariantChecker {
  struct Ballot: Hashable {
    var voter: NodeID
    var term: Term
  }

  let configuration: Configuration
  private(set) var violation: String?
  /// `committed[i - 1]` is the entry first reported as committed at index `i`.
  private var committed: [EntryID] = []
  /// The term of the node that first reported each commit.
  private var committedIn: [Term] = []
  private var leaders: [Term: NodeID] = [:]
  private var ballots: [Ballot: NodeID] = [:]
  /// The predecessor and payload of each entry.
  private var entries: [EntryID: (parent: EntryID, payload: [UInt8])] = [:]

  init(_ configuration: Configuration) { self.configuration = configuration }

  private mutating func fail(_ what: String) {
    if violation == nil { violation = what }
  }

  // MARK: After each call

  /// Checks a node after each call into its core.
  mutating func observe(_ node: TestNode, _ nodes: [TestNode]) {
    guard node.isUp else { return }
    let term = node.core?.term ?? .zero
    let commit = node.core?.commit ?? .zero
    if let rejected = node.core?.rejected { fail("node \(node.id): \(rejected)") }
    if term < node.lastTerm { fail("node \(node.id): term went back to \(term)") }
    node.lastTerm = term
    if node.role == .leader { observeLeader(node, term) }
    let after = max(node.lastCommit, .zero)
    if commit < after { fail("node \(node.id): commit went back to \(commit)") }
    if commit > after { observeCommit(node, after: after, upTo: commit, nodes) }
    node.lastCommit = commit
    node.lastConfiguration = node.core?.configuration
  }

  private mutating func observeLeader(_ node: TestNode, _ term: Term) {
    if let other = leaders[term] {
      if other != node.id { fail("term \(term): both \(other) and \(node.id) lead") }
      return
    }
    leaders[term] = node.id
    // A leader elected late, in an outdated term, may lack entries committed in later terms.
    for (i, id) in committed.enumerated()
    where committedIn[i] < term && (i >= node.shadow.count || node.shadow[i] != id) {
      fail("leader \(node.id) of term \(term) lacks the committed entry \(id)")
      return
    }
  }

  private mutating func observeCommit(
    _ node: TestNode, after: LogIndex, upTo: LogIndex, _ nodes: [TestNode]
  ) {
    for i in Int(after.value)..<Int(upTo.value) {
      guard i < node.shadow.count else {
        fail("node \(node.id) committed \(i + 1), beyond its log")
        return
      }
      let id = node.shadow[i]
      if i < committed.count {
        if committed[i] != id {
          fail("node \(node.id) committed \(id), others committed \(committed[i])")
        }
      } else {
        committed.append(id)
        committedIn.append(node.lastTerm)
        if !isDurableOnQuorum(id, node.lastConfiguration ?? configuration, nodes) {
          fail("node \(node.id) committed \(id), which is not durable on a quorum")
        }
      }
    }
  }

  /// Counts durable copies using the configuration in force before the committing call.
  private func isDurableOnQuorum(
    _ id: EntryID, _ configuration: Configuration, _ nodes: [TestNode]
  ) -> Bool {
    func majority(_ voters: [Member]) -> Bool {
      var count = 0
      for voter in voters {
        for node in nodes where node.id == voter.id && Self.holds(node, id) { count += 1 }
      }
      return count > voters.count / 2
    }
    return majority(configuration.voters)
      && (configuration.outgoing.isEmpty || majority(configuration.outgoing))
  }

  /// Returns whether a node holds an entry durably, or must act as if it did because its disk was
  /// corrupted since.
  private static func holds(_ node: TestNode, _ id: EntryID) -> Bool {
    if node.disk.term(at: id.index) == id.term { return true }
    switch node.suspect {
    case .unknown: return true
    case .upTo(let claim): return id <= claim
    case nil: return false
    }
  }

  // MARK: Writes and messages

  /// Applies a pending write to the node's shadow log.
  mutating func observe(_ write: LogWrite, of node: TestNode) {
    if let after = write.truncateAfter {
      if node.role == .leader { fail("leader \(node.id) truncates its log") }
      if after < node.lastCommit { fail("node \(node.id) truncates what it committed") }
      guard Int(after.value) <= node.shadow.count else {
        return fail("node \(node.id) truncates beyond its log")
      }
      node.shadow.removeLast(node.shadow.count - Int(after.value))
    }
    for entry in write.entries {
      let parent = node.shadow.last ?? .zero
      if entry.index != parent.index.next { fail("node \(node.id) leaves a gap at \(entry.id)") }
      if let known = entries[entry.id] {
        if known.parent != parent || known.payload != entry.payload {
          fail("node \(node.id) holds another entry under \(entry.id)")
        }
      } else {
        entries[entry.id] = (parent, entry.payload)
      }
      node.shadow.append(entry.id)
    }
  }

  /// Checks a write once it is durable.
  mutating func observeDurable(_ write: LogWrite, of node: TestNode) {
    guard let hardState = write.hardState, let vote = hardState.vote else { return }
    ballot(node.id, hardState.term, vote)
  }

  /// Checks a message as it is sent.
  mutating func observe(_ message: Message, of node: TestNode) {
    switch message.body {
    case .voteResponse(granted: true):
      ballot(message.from, message.term, message.to)
      if node.disk.hardState.term < message.term {
        fail("node \(node.id) told its vote in \(message.term) before it was durable")
      }
    case .voteRequest:
      ballot(message.from, message.term, message.from)
    case .appendResponse(.accepted(let match)):
      if node.disk.last < match {
        fail("node \(node.id) acknowledged \(match) with \(node.disk.last) durable")
      }
    default:
      break
    }
  }

  private mutating func ballot(_ voter: NodeID, _ term: Term, _ candidate: NodeID) {
    let key = Ballot(voter: voter, term: term)
    if let before = ballots[key], before != candidate {
      fail("node \(voter) voted for \(before) and \(candidate) in term \(term)")
    }
    ballots[key] = candidate
  }
}
