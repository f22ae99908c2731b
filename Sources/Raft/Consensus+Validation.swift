// Consensus+Validation: rejects the messages that no correct node sends.
//
// Such a message does not show which of the two nodes is wrong, so it must not stop its receiver.
// Invariants:
//   * A rejected message changes neither the log nor the commit index.
//   * The receiver does not follow the sender for the rest of the term. It therefore has no leader, and confirms no
//     reads from a log that may have diverged.
// Not here: the checks that need no state (MessageCodec), and this node's own state (Consensus+Invariants).

/// A message that contradicted the receiver's state.
public struct RejectedMessage: Hashable, Sendable, CustomStringConvertible {
  public let sender: NodeID
  /// The receiver's term.
  public let term: Term
  let problem: String

  public var description: String { "in term \(term), node \(sender) \(problem)" }
}

extension Consensus {
  /// The most that one message may raise the term. A larger step could use up the terms that messages can carry.
  static let termStepMax: UInt64 = 1 << 40

  /// Returns whether to handle a message that has passed the term rules.
  mutating func validate(_ message: Message, _ out: inout Output) -> Bool {
    // As in `require`, the tests' checkers must see the effects of an injected bug.
    guard settings.injector.bug == nil else { return true }
    let problem: String
    switch message.body {
    case .append, .heartbeat:
      if rejected?.sender == message.from, rejected?.term == term { return false }
      guard let found = leaderProblem(message.body) else { return true }
      problem = found
      becomeFollower(term, leader: nil, &out)
    case .appendResponse(.accepted(let match)) where role == .leader && match > log.last.index:
      problem = "acknowledged index \(match), but the log ends at \(log.last.index)"
    case .heartbeatResponse(let response) where role == .leader && response.round > leading.round:
      problem = "responded to heartbeat \(response.round), but the last one was \(leading.round)"
    default: return true
    }
    rejected = RejectedMessage(sender: message.from, term: term, problem: problem)
    return false
  }

  /// Describes why an append or a heartbeat cannot come from the leader of the current term.
  @inline(__always) private func leaderProblem(_ body: Message.Body) -> String? {
    guard role != .leader else { return "acted as the leader, although this node was elected" }
    guard case .append(let append) = body else { return nil }
    if contradictsCommitted(append.previous) {
      return "sent entries after \(append.previous), which conflicts with a committed entry"
    }
    for entry in append.entries where contradictsCommitted(entry.id) {
      return "sent entry \(entry.id), which conflicts with a committed entry"
    }
    guard append.entries.contains(where: { $0.kind == .configuration }) else { return nil }
    return firstUnsafeConfiguration(in: append).map {
      "sent configuration \($0), whose quorums do not overlap those of the previous one"
    }
  }

  @inline(__always) private func contradictsCommitted(_ id: EntryID) -> Bool {
    id.index <= commit && log.term(at: id.index) ?? id.term != id.term
  }

  /// Returns the first configuration that the append would add and that cannot follow the previous one.
  private func firstUnsafeConfiguration(in append: Message.Append) -> EntryID? {
    let missing = append.entries.drop {
      $0.index <= log.base.index || log.term(at: $0.index) == $0.term
    }
    guard matches(append.previous), let first = missing.first else { return nil }
    var stack = configurations
    if stack.effectiveIndex >= first.index { stack.truncated(after: first.index.previous) }
    return missing.first { !stack.appended($0) }?.id
  }
}
