// ReplicaBug: injectable bugs in this module that the tests must detect.
//
// Not here: the injection mechanism (BugInjector), and the checkers (Tests/ReplicaTests and the
// simulator's mutation run).

import Wire

/// Bugs that tests inject to verify their own checkers. Never set outside tests and the simulator.
package enum ReplicaBug: String, CaseIterable, Sendable {
  /// Executes a duplicate request again.
  case ignoreDuplicates
  /// Omits the applied marker from the row batch.
  case rowsWithoutMarker
  /// Answers a write when it is proposed instead of when it is applied.
  case answerBeforeCommit
  /// Executes a request after its deadline.
  case ignoreDeadline
  /// Lets the store write rows to disk before the local log is durable.
  case rowsBeforeDurable
  /// Omits the outcome table from the stored rows, and therefore from snapshots.
  case rowsWithoutDuplicates
  /// Checks the deadline before looking for a recorded outcome.
  case deadlineBeforeDuplicates
  /// Reports a read as ready before its index is applied and emitted.
  case readsBeforeApply
  /// Lets a current or former leader confirm reads without a quorum.
  case readsWithoutQuorum
  /// Counts learners' state hashes as if they were voters.
  case learnersCountInHash
  /// Resubmits a write under a new request id after a leader change.
  case freshRequestIDs
  /// Accepts forwarded writes even though earlier ones were lost.
  case forwardsOvertake
  /// Keeps serving although the state differs from the majority's.
  case servesFenced
  /// Compacts the log up to the applied index, even if the store has not flushed it.
  case compactsBeforeFlush
  /// Sends a snapshot whose state has not been compared.
  case servesUncompared
  /// Forgets a hash disagreement after enough later comparison points.
  case forgetsContradictions
  /// Starts or continues sending a snapshot that a voter disputes.
  case sendsContradicted
  /// Keeps fetching a snapshot that the local log has overtaken.
  case installsOlder
  /// Raises the behaviour version without confirmation that every member supports it.
  case raisesUnasked
  /// Raises the behaviour version one entry late, on some boots only.
  case raisesLate
  /// Accepts a node whose data directory was rolled back.
  case takesOldDisks
  /// Admits writes at full speed until the outcome table is full.
  case admitsUnpaced
  /// Makes all accounts share one rate limit for cancels.
  case sharesCancelReserve
  /// Rejects a retry as overloaded without checking whether it was executed.
  case shedsRetries
  /// Stays ready although its data is much older than the majority's.
  case servesStale
  /// Keeps leadership although another voter would be much faster.
  case keepsSlowLeader
  /// Takes the time from the local wall clock until a majority of the clocks agrees.
  case trustsOwnClock
}

extension Coordinator {
  /// Injects a bug into all components. For tests and the simulator.
  package mutating func plant(_ injector: BugInjector<ReplicaBug>) {
    self.injector = injector
    forwarding.injector = injector
    retention.injector = injector
    gate.injector = injector
    throttle.injector = injector
    clock.injector = injector
    // This bug causes divergence only if some replicas have it and others do not.
    let isSpared = injector.bug == .raisesLate && forwarding.boot & 1 == 0
    machine.injector = isSpared ? BugInjector() : injector
  }

  /// Silently corrupts this replica's state, as a memory error or bug would. For tests and the
  /// simulator.
  ///
  /// - Parameter lasting: Whether the corruption is permanent. Otherwise it disappears after a
  ///   minute of log time, and only the hashes sampled in between reveal it.
  package mutating func corruptState(lasting: Bool = true) { machine.corrupt(lasting: lasting) }
}
