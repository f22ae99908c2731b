// StateReports: schedules the hash reports that voters put into the log to compare their states.
//
// Invariants:
//   * A voter repeats its report until the log has counted it.
//   * A leader proposes each report only once, however long it takes to commit. Otherwise
//     duplicates would pile up in a slow cluster.
// Not here: counting reports (HashAgreement), and handling a diverged state (Coordinator+Hashes).

import Raft

/// This node's uncounted hash reports and, on the leader, the reports waiting to be proposed.
struct StateReports {
  /// The leader that this node last reported to, and the highest index it reported.
  private struct Addressed: Equatable {
    var term: Term
    var leader: NodeID?
    var index: UInt64
  }

  /// The maximum number of queued reports. Voters resend any that are dropped.
  private static let waitingMax = 32
  /// The number of proposed reports to remember. An older one may be proposed twice.
  private static let proposedMax = 512
  /// The resend interval for uncounted reports, in microseconds.
  private static let pause: Int64 = 500_000

  /// The minimum interval between starting or requesting comparisons, in microseconds.
  private static let comparePause: Int64 = 1_000_000
  /// The interval that replaces `comparePause` while the local state is disputed, in microseconds.
  private static let disputePause: Int64 = 5_000_000

  let own: Member
  private var uncounted: [HashReport] = []
  /// The reports that this leader has yet to propose.
  private var waiting: [HashReport] = []
  /// The reports proposed in term `proposedIn` and not yet counted.
  private var proposed: [HashReport] = []
  private var proposedIn = Term.zero
  private var appliedAtRefresh: UInt64 = .max
  private var addressed: Addressed?
  private var addressedAt: Int64 = 0
  /// When a comparison for a snapshot was last started or requested, in monotonic microseconds.
  private var comparedAt = Int64.min / 2

  init(own: Member) { self.own = own }

  var isEmpty: Bool { uncounted.isEmpty && waiting.isEmpty }

  mutating func leadershipChanged() { waiting.removeAll() }

  /// Updates the list of this node's hash reports that the log has not counted yet. Does nothing
  /// unless entries were applied since the last call.
  ///
  /// - Parameter votes: Whether this node's reports count.
  mutating func refresh(from machine: borrowing StateMachine, votes: Bool) {
    let applied = machine.marker.applied.index.value
    guard applied != appliedAtRefresh else { return }
    appliedAtRefresh = applied
    let agreement = machine.agreement
    waiting.removeAll { agreement.hasReport(of: $0.node, at: $0.index) }
    uncounted.removeAll()
    guard votes else { return }
    for sample in machine.record.samples
    where sample.index >= machine.record.ownFrom
      && !agreement.hasReport(of: own.id, at: sample.index)
    {
      uncounted.append(
        HashReport(
          node: own.id, incarnation: own.incarnation, index: sample.index, hash: sample.hash))
    }
  }

  /// Returns the local reports to send now. They are due immediately after a new comparison point
  /// or a leader change, and otherwise once per resend interval.
  mutating func due(in term: Term, to leader: NodeID?, _ now: Int64) -> [HashReport] {
    guard let last = uncounted.last else { return [] }
    let present = Addressed(term: term, leader: leader, index: last.index)
    if present == addressed, now - addressedAt < Self.pause { return [] }
    addressed = present
    addressedAt = now
    return uncounted
  }

  // MARK: On-demand comparisons

  /// Returns whether another comparison may be requested now. A disputed state is rechecked less
  /// often, because it will differ again unless the fault was transient.
  func mayCompare(isDisputed: Bool, _ now: Int64) -> Bool {
    now - comparedAt >= (isDisputed ? Self.disputePause : Self.comparePause)
  }

  mutating func compared(_ now: Int64) { comparedAt = now }

  // MARK: Leader

  /// Queues a follower's report, unless the queue is full or the report is a duplicate.
  mutating func take(_ report: HashReport, in term: Term, _ agreement: HashAgreement) {
    guard waiting.count < Self.waitingMax, !waiting.contains(report),
      !isReportInFlight(report, in: term, agreement)
    else { return }
    waiting.append(report)
  }

  /// Queues this node's `due` reports and returns the next batch of reports to propose.
  mutating func next(
    with due: [HashReport], in term: Term, _ agreement: HashAgreement
  ) -> [HashReport] {
    if proposedIn != term {
      // Entries proposed in an earlier term may have been lost.
      proposedIn = term
      proposed.removeAll()
    }
    proposed.removeAll { agreement.hasReport(of: $0.node, at: $0.index) }
    waiting = (waiting + due).filter { !isReportInFlight($0, in: term, agreement) }
    return Array(waiting.prefix(SystemEntry.countMax))
  }

  /// Marks the first `count` queued reports as proposed.
  mutating func propose(_ count: Int) {
    proposed += waiting.prefix(count)
    if proposed.count > Self.proposedMax {
      proposed.removeFirst(proposed.count - Self.proposedMax)
    }
    waiting.removeFirst(count)
  }

  /// Returns whether the report has been counted, or was proposed in this term.
  private func isReportInFlight(
    _ report: HashReport, in term: Term, _ agreement: HashAgreement
  ) -> Bool {
    agreement.hasReport(of: report.node, at: report.index)
      || proposedIn == term && proposed.contains(report)
  }
}
