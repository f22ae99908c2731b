// Coordinator+Rejections: confirms that a write was never executed before the node rejects it as overloaded.
//
// A client that is told "not executed" places its order again. A node that lags cannot know that from its own outcome
// table, so it first applies everything that was committed when the write arrived, as for a linearizable read.
//
// Invariant: a write that may be a retry ends as overloaded only if no copy of it was committed before it arrived.
// Otherwise it gets the first reply, or ends as unknown.
// Not here: deciding which writes to reject (Coordinator+Writes, WriteThrottle).

import Raft
import Schema

/// The rejected writes that wait for a read index.
struct HeldRejections {
  /// More than a node's event loops have in flight under load.
  private static let countMax = 65_536

  var reads: ReadTable
  /// The header of each ticket in `reads`.
  var headers: [UInt64: CommandHeader] = [:]

  /// - Parameter seed: the seed of the table of reads. Both tables number their rounds for the same Raft instance.
  init(seed: UInt64, roundTimeMin: Int64) {
    reads = ReadTable(limit: Self.countMax, seed: seed ^ (1 << 63), roundTimeMin: roundTimeMin)
  }
}

extension Coordinator {
  /// Holds the rejection of a write that may be a retry. Returns the outcome instead if it cannot be held.
  mutating func holdRejection(of submission: Submission, _ now: Moment) -> Outcome? {
    guard submission.mayBeRetry, !injector.has(.shedsRetries) else { return .overloaded }
    guard mayServe, rejections.reads.add(submission.ticket, now.monotonic) else { return .unknown }
    rejections.headers[submission.ticket] = submission.header
    return nil
  }

  /// Requests a read index for new rejections, and completes those whose index has been applied.
  mutating func flushRejections(_ now: Moment, _ effects: inout Effects) {
    guard rejections.reads.count > 0 else { return }
    if consensus.leader != nil, let round = rejections.reads.begin(now.monotonic) {
      consensus.requestRead(round, &output)
      collect(now, &effects)
    }
    var tickets: [UInt64] = []
    rejections.reads.take(upTo: appliedIndex) { ticket, _ in tickets.append(ticket) }
    for ticket in tickets {
      guard let header = rejections.headers.removeValue(forKey: ticket),
        let outcome = confirmRejection(ticket, header, now)
      else { continue }
      effects.completions.append(Completion(ticket: ticket, outcome: outcome))
    }
  }

  /// Returns the outcome of a held write, or `nil` if its first reply is being read.
  private mutating func confirmRejection(_ ticket: UInt64, _ header: CommandHeader, _ now: Moment)
    -> Outcome?
  {
    guard !needsState else { return .unknown }
    let id = header.requestID
    if let row = machine.outcomeRow(of: id) {
      let read = OutcomeRead(ticket: ticket, request: id, row: row)
      let account = machine.account(of: header.key)
      return pending.retries.add(read, of: account, since: now.monotonic) ? nil : .unknown
    }
    // The reply of an earlier attempt of a mass cancel would hide the orders placed since.
    if let shared = id.sharedID, machine.outcomeRow(of: shared) != nil { return .unknown }
    let mayExecute = pending.contains(id) || queue.isInFlight(id) || machine.exchange.isDeferred(id)
    return mayExecute || !machine.remembers(deadline: header.deadline) ? .unknown : .overloaded
  }

  /// Answers the held writes that arrived before `moment` as unknown.
  mutating func abandonRejections(before moment: Int64, _ effects: inout Effects) {
    for ticket in rejections.reads.takeOlder(than: moment) {
      rejections.headers[ticket] = nil
      effects.completions.append(Completion(ticket: ticket, outcome: .unknown))
    }
  }
}
