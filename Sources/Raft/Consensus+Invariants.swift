// Consensus+Invariants: the invariants that are checked after every call.
//
// The checks take O(1) time, do not allocate, and stay enabled in release builds. A violation stops
// the process, because a node with inconsistent state must not keep voting.
// Not here: invariants across nodes, which the simulation tests check.

extension Consensus {
  /// A precondition that is disabled while a bug is injected, so that the tests' checkers detect
  /// the bug instead of the process trapping.
  func require(_ condition: @autoclosure () -> Bool, _ message: StaticString) {
    if settings.injector.bug == nil, !condition() { preconditionFailure("\(message)") }
  }

  /// Traps if this node's state is inconsistent.
  @inline(__always) func checkInvariants() {
    let last = log.last
    require(durableIndex <= last.index, "durable index exceeds the last index")
    require(commit <= last.index, "commit index exceeds the last index")
    require(applied <= commit, "applied index exceeds the commit index")
    require(log.base.index <= applied, "an unapplied entry was dropped from memory")
    require(compactable <= commit, "compactable index exceeds the commit index")
    require(last.term <= term, "the last entry's term exceeds the current term")
    require(
      emitted.persistedSequence <= emitted.lastSequence,
      "an unknown write was reported durable")
    require((role == .leader) == (leader == id), "role and leader id disagree")
    require(role == .leader || progress.isEmpty, "only a leader tracks progress")
    require(role == .leader || leading.transfer == nil, "only a leader can transfer leadership")
    require(
      role == .follower || vote != nil || role == .preCandidate, "a candidate must have voted")
    require(role != .leader || suspect == nil, "a node with a corrupt log must not lead")
    require(
      configurations.effectiveIndex <= last.index, "the effective configuration is not in the log"
    )
    require(
      emitted.pendingWrites.isEmpty == (emitted.persistedSequence == emitted.lastSequence),
      "pending writes do not match the write sequence")
  }
}
