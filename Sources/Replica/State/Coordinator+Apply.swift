// Coordinator+Apply: applies committed entries, answers clients and produces applied batches.
//
// Invariants:
//   * Entries are applied in order up to the commit index, without waiting for the local disk.
//     Only the commits of the state store wait for it (`Effects.commitUpTo`).
//   * An undecodable entry halts `apply` permanently. The state before it remains valid.
//   * Each iteration applies a bounded number of commands, so applying never delays heartbeats.
// Not here: the effect of an entry (StateMachine).

import Raft
import Schema
import Wire

extension Coordinator {
  /// `flush` applies no further entry after this many commands, items of batches and units of work. On a
  /// saturated machine they take tens of milliseconds, during which the leader sends no heartbeat.
  static let weightPerFlushMax = 2048

  /// Whether committed entries are ready to apply. If so, call `flush` without waiting for the next
  /// tick.
  public var needsFlush: Bool {
    applied.hasCapacity && machine.marker.applied.index < consensus.commit && may(.apply)
  }

  /// Applies committed entries until the machine's `workApplied` reaches `end`.
  mutating func applyCommitted(untilWork end: Int, _ effects: inout Effects) {
    while needsFlush, machine.workApplied < end { applyBatch(untilWork: end, &effects) }
    var durable = consensus.durableIndex
    if injector.bug != nil, durable < consensus.lastIndex, injector.has(.rowsBeforeDurable) {
      durable = consensus.lastIndex
    }
    if applied.logged(upTo: durable.value) { effects.commitUpTo = applied.durable }
  }

  /// Applies the next entries, answers their clients and emits the resulting batch.
  private mutating func applyBatch(untilWork end: Int, _ effects: inout Effects) {
    let last = machine.marker.applied.index
    let limit = last + settings.entriesPerBatchMax
    let entries = consensus.entries(after: last, upTo: min(consensus.commit, limit))
    precondition(entries.first?.index == last.next, "a committed entry is not in memory")
    var events = applied.takeEvents()
    // A request takes about 128 bytes.
    let expected = entries.reduce(0) { $0 + $1.payload.count / 128 }
    var outcomes = AppliedOutcomes(expecting: min(expected, Self.weightPerFlushMax))
    for entry in entries where machine.workApplied < end {
      do throws(ApplyFault) {
        try machine.apply(entry, &events, &outcomes)
      } catch {
        fault = error
        break
      }
      load.entriesApplied += 1
      server.applied(entry.payload.count)
      if entry.kind == .configuration { configurationChanged() }
      if machine.endsBatch || !may(.apply) { break }
    }
    guard !events.isEmpty else { return }
    CrashContext.applying(from: last.next.value, through: machine.marker.applied.index.value)
    defer { CrashContext.clear() }
    consensus.entriesApplied(upTo: machine.marker.applied.index)
    // Do not send replies from an unusable state. Waiting clients will get an unknown outcome.
    if !needsState { answer(Completion.Batch(outcomes), &effects) }
    emitBatch(events, &effects)
  }

  /// Completes the local requests among the outcomes of a batch.
  private mutating func answer(_ batch: Completion.Batch, _ effects: inout Effects) {
    for position in 0..<batch.outcomes.count {
      let request = batch.outcomes.request(position)
      queue.applied(request)
      if request.sharedID != nil, pending.contains(request),
        !batch.outcomes.withReply(at: position, { ReplyCodec.cancelsAll($0.bytes) }),
        case .reply(let reply, _, _) = batch.outcomes.outcome(position),
        [.done, .rejected(.deadlinePassed)].contains(reply),
        retry(attempt: request, isExpired: reply != .done, &effects)
      {
        continue
      }
      pending.remove(request) {
        effects.completions.append(Completion(ticket: $0, at: position, of: batch))
      }
    }
  }

  private mutating func emitBatch(_ events: EventBatch, _ effects: inout Effects) {
    var rows = RowBatch()
    let isComparisonPoint = machine.endsBatch
    machine.collectRows(into: &rows)
    let marker = machine.marker
    var batch = AppliedBatch(
      events: events, rows: rows, lastIndex: marker.applied.index.value, lastStamp: marker.stamp,
      stateHash: marker.stateHash)
    batch.isComparisonPoint = isComparisonPoint
    applied.add(batch)
    effects.applied.append(batch)
  }

  /// Sends `outcome` to every client that is waiting for the request.
  mutating func complete(_ id: RequestID, _ outcome: Outcome, _ effects: inout Effects) {
    pending.remove(id) { effects.completions.append(Completion(ticket: $0, outcome: outcome)) }
  }

  /// Turns a pending attempt of a mass cancel into a retry of the attempt that cancelled orders. Returns `false` if
  /// there is none.
  private mutating func retry(attempt id: RequestID, isExpired: Bool, _ effects: inout Effects)
    -> Bool
  {
    guard let shared = id.sharedID, let row = machine.outcomeRow(of: shared),
      let item = pending.item(id)
    else { return false }
    // An attempt that never ran must not report success while orders are open.
    if isExpired, Request(encoded: item.bytes).map({ machine.wouldCancel($0.command) }) ?? true {
      complete(id, .unknown, &effects)
      return true
    }
    pending.remove(id) { _ in }
    for ticket in [item.ticket] + item.laterTickets {
      let read = OutcomeRead(ticket: ticket, request: shared, row: row)
      if pending.retries.add(read, of: item.account, since: item.since) { continue }
      effects.completions.append(Completion(ticket: ticket, outcome: .unknown))
    }
    return true
  }

  /// Answers the retries that arrived before `moment` as unknown.
  private mutating func abandonRetries(before moment: Int64, _ effects: inout Effects) {
    for ticket in pending.retries.takeOlder(than: moment) {
      effects.completions.append(Completion(ticket: ticket, outcome: .unknown))
    }
  }

  /// Answers all pending writes as unknown and fails all pending reads. This node's state cannot be
  /// trusted, so clients must ask another node.
  mutating func abandon(_ effects: inout Effects) {
    for id in pending.older(than: .max) { complete(id, .unknown, &effects) }
    abandonRetries(before: .max, &effects)
    abandonRejections(before: .max, &effects)
    effects.readsFailed.append(contentsOf: reads.takeOlder(than: .max))
  }

  /// Completes the requests that are past their deadline in log time, or have timed out.
  mutating func expireRequests(_ now: Moment, _ effects: inout Effects) {
    // Expiry is final even if entries are still unapplied. Their timestamps are no earlier than the
    // last applied one, so `apply` will reject the request.
    let marker = machine.marker
    for id in pending.expired(at: marker.stamp)
    where !machine.exchange.hasCancelled(deferred: id)
      && !retry(attempt: id, isExpired: true, &effects)
    {
      // A deferred copy from a browser's retry can have a later deadline.
      let mayExecute = machine.exchange.deadline(ofDeferred: id) ?? .min >= marker.stamp
      complete(id, mayExecute ? .unknown : .expired(index: marker.applied.index.value), &effects)
    }
    for id in pending.older(than: now.monotonic - settings.requestTimeout) {
      complete(id, .unknown, &effects)
    }
    abandonRetries(before: now.monotonic - settings.requestTimeout, &effects)
    abandonRejections(before: now.monotonic - settings.requestTimeout, &effects)
    rejections.reads.giveUp(now.monotonic)
    reads.giveUp(now.monotonic)
    for ticket in reads.takeOlder(than: now.monotonic - settings.requestTimeout) {
      effects.readsFailed.append(ticket)
    }
  }
}
