// Consensus+Invariants: the invariants that are checked after every call.
//
// The checks take O(1) time, do not allocate, and stay enabled in release builds. A violation stops
// the process, because a node with inconsistent state must not keep voting.
// Not here: invariants across nodes, which the simulation tests check.

extension Consensus {
  /// A precondition that is disabled while a bug is injected, so that the tests' checkers detect
  /// the bug instead of the process trapping.
  func require(_ condition: @autoclosure () -> Bool, _ message: StaticString) {
    if settings.planted.bug == nil, !condition() { preconditionFailure("\(message)") }
  }

  /// Traps if this node's state is inconsistent.
  @inline(__always) func checkInvariants() {
    let last = log.last
    require(durableIndex <= last.index, "durable beyond the last entry")
    require(commit <= last.index, "committed beyond the last entry")
    require(applied <= commit, "applied beyond the commit index")
    require(log.base.index <= applied, "dropped an entry that is not applied")
    require(compactable <= commit, "compactable beyond the commit index")
    require(last.term <= term, "an entry of a later term")
    require(
      handedOut.persistedSequence <= handedOut.lastSequence,
      "durable writes that were never handed out")
    require((role == .leader) == (leader == id), "a leader knows that it leads")
    require(role == .leader || progress.isEmpty, "only a leader follows others' progress")
    require(role == .leader || leading.transfer == nil, "only a leader hands over")
    require(role == .follower || vote != nil || role == .preCandidate, "a candidate has voted")
    require(role != .leader || suspect == nil, "a damaged node never leads")
    require(
      configurations.effectiveIndex <= last.index, "a configuration in force that is not in the log"
    )
    require(
      handedOut.pendingWrites.isEmpty == (handedOut.persistedSequence == handedOut.lastSequence),
      "writes out of step")
  }
}
