// Coordinator+Writes: the path of a write from submission to the log: admission, batching, and
// proposing or forwarding.
//
// Invariants:
//   * Writes go to the leader in arrival order, and are resent in that order after each leader
//     change.
//   * A leader never has the same request in flight twice. `apply` makes any remaining duplicates
//     harmless.
// Not here: answering clients (Coordinator+Apply).

import Raft
import Schema
import Wire

extension Coordinator {
  /// The interval between empty entries that expire outcomes, in microseconds. Outcomes expire at
  /// whole seconds, so a shorter interval would not help.
  private static let expiryPause: Int64 = 1_000_000
  /// The interval between empty entries while clients wait for time-driven events, in microseconds.
  /// For a second after an order book change there is one per depth window instead, because each
  /// client's one-second interval can end in a different window.
  private static let watchedPause: Int64 = 1_000_000
  /// The interval between empty entries while a node may learn the time only from them, in
  /// microseconds.
  private static let aheadPause: Int64 = 450_000
  /// The limits on entries that are spread over a round trip. The spacing is in microseconds.
  private static let entrySpacingMin: Int64 = 1_000
  private static let entriesPerRoundTripMax: Int64 = 24

  /// Submits writes from local clients. Each is answered exactly once, in these or later effects.
  public mutating func submit(
    _ submissions: [Submission], _ now: Moment, _ effects: inout Effects
  ) {
    for position in submissions.indices {
      guard let outcome = admit(submissions[position], now) else { continue }
      effects.completions.append(Completion(ticket: submissions[position].ticket, outcome: outcome))
    }
  }

  /// Adds a write to the pending table, or returns its outcome if that is already known.
  ///
  /// The deadline is logged unchanged. All copies of a request must share one deadline, or the
  /// rejection of one copy could be forgotten while another can still execute.
  private mutating func admit(_ submission: Submission, _ now: Moment) -> Outcome? {
    let (header, id) = (submission.header, submission.header.requestID)
    let account = machine.account(of: header.key)
    if let row = machine.outcomeRow(of: id) {
      // An unusable state may have recorded the wrong outcome.
      guard !needsState else { return .unknown }
      if machine.marker.stamp > header.deadline, injector.has(.deadlineBeforeDuplicates) {
        return .expired(index: machine.marker.applied.index.value)
      }
      let read = OutcomeRead(ticket: submission.ticket, request: id, row: row)
      return pending.retries.add(read, of: account, since: now.monotonic) ? nil : .unknown
    }
    guard !submission.isLookup else { return .refused("no reply is stored for this request") }
    let isPending = pending.contains(id)
    // If the deadline is older than the outcome retention, an earlier copy may have been executed.
    // Reporting the request as expired would wrongly imply that it was not.
    guard isPending || machine.remembers(deadline: header.deadline) else { return .unknown }
    guard submission.behaviour <= max(machine.behaviourVersion, gate.minimum) else {
      let needed = submission.behaviour
      return .refused(
        "this request needs behaviour version \(needed); run 'exctl settings behaviour \(needed)'")
    }
    // A duplicate of an in-flight request joins it. It must never be rejected as overloaded, which
    // would promise that it was not executed.
    let isRepetition = isPending || queue.isInFlight(id) || machine.exchange.isDeferred(id)
    // A node that has not applied the genesis yet does not know the version.
    let hasVersion = submission.behaviour <= machine.behaviourVersion && !isBelowMinimum
    // The leader validates forwarded writes too (`take`).
    guard isPending || (isSound && hasVersion && submission.isValid) else {
      return isRepetition ? .unknown : holdRejection(of: submission, now)
    }
    let write = WriteThrottle.Write(
      account: account, kind: submission.kind.sent(by: account), weight: submission.weight)
    guard hasCapacity(for: write, isRepetition: isRepetition) else {
      load.shed[write.kind, default: 0] += 1
      return isRepetition ? .unknown : holdRejection(of: submission, now)
    }
    let added = pending.add(submission, of: account, since: now.monotonic)
    if added == .new, let version = submission.raisesTo {
      let raise = BehaviourGate.Raise(request: id, version: version)
      gate.add(own: raise) { pending.contains($0) }
    }
    guard added == .full else { return nil }
    return isRepetition ? .unknown : holdRejection(of: submission, now)
  }

  /// Completes a retry with the result of its `OutcomeRead`, unless it has timed out.
  public mutating func outcomeRead(_ completion: Completion, _ effects: inout Effects) {
    guard pending.retries.remove(completion.ticket) else { return }
    effects.completions.append(
      needsState ? Completion(ticket: completion.ticket, outcome: .unknown) : completion)
  }

  /// Whether the throttle limits the rate of this node's writes.
  public var isPacing: Bool { throttle.admissionRate != nil }

  /// Whether neither a fault nor a shutdown keeps this node from accepting writes.
  var isSound: Bool {
    !health.rejectsWrites && mayServe && machine.agreement.divided == nil
  }

  /// Returns whether the throttle admits a write. A duplicate of an in-flight request
  /// (`isRepetition`) needs no slot in the outcome table.
  ///
  /// Each node throttles only its own clients. The leader does not throttle forwarded writes,
  /// because rejecting one would block all writes queued behind it.
  private mutating func hasCapacity(for write: WriteThrottle.Write, isRepetition: Bool) -> Bool {
    guard throttle.mayQueue(write, pending.backlog(of: write.account)) else { return false }
    return isRepetition
      || throttle.admit(
        write, table: machine.duplicatesUsage, own: machine.duplicates(of: write.account),
        pending: pending.count, lacksSpace: lacksSpace)
  }

  /// Sets the store's debt: how close the state store is to stalling writes, from 0 to 1000. The
  /// higher the debt, the fewer writes are admitted.
  public mutating func setStoreDebt(_ debt: Int) { throttle.storeDebt = debt }

  mutating func updateThrottle(_ now: Moment) {
    guard throttle.isDue(now.monotonic) else { return }
    throttle.update(
      now.monotonic, table: machine.duplicatesUsage, recorded: machine.duplicatesRecorded,
      applied: machine.weightApplied, nodes: consensus.configuration?.members.count ?? 1,
      publisherDebt: applied.debt,
      expiring: { machine.duplicates(expiringIn: $0) })
  }

  // MARK: Flushing

  /// Ends an iteration: applies committed entries, proposes or forwards new writes, requests read
  /// indexes, and emits applied batches and ready reads.
  public mutating func flush(_ now: Moment, _ effects: inout Effects) {
    let end = machine.workApplied + Self.weightPerFlushMax
    applyCommitted(untilWork: end, &effects)
    clock.follow(stamp: machine.marker.stamp, now)
    if mayPropose {
      if propose(bootstrapEntries: now, &effects) {
        enqueuePending(now, &effects)
        enqueueUncrosses(now)
        proposeQueued(now, &effects)
        proposeTick(now, &effects)
      }
    } else {
      forwardPending(now, &effects)
    }
    applyCommitted(untilWork: end, &effects)
    // This must run before any further responses, here or in the next tick.
    watchState(&effects)
    flushReports(now, &effects)
    respondToMemberChanges(&effects)
    flushReads(now, &effects)
    flushRejections(now, &effects)
    pending.retries.release(into: &effects.outcomeReads)
    reportCompaction(&effects)
  }

  /// Whether this node may propose: it is the leader and has applied an entry of its own term, and
  /// therefore all earlier entries.
  var mayPropose: Bool {
    consensus.role == .leader && machine.marker.applied.term == consensus.term && may(.propose)
  }

  /// Adds local pending writes to the proposal queue. After a leader change, all of them are added
  /// again.
  private mutating func enqueuePending(_ now: Moment, _ effects: inout Effects) {
    setLeader(to: RoleChange(role: .leader, term: consensus.term, leader: identity.id))
    guard pending.hasUnsent else { return }
    rejectRaises(&effects)
    var early: [RequestID] = []
    pending.dispatch(now.monotonic) { item in
      if injector.has(.answerBeforeCommit) { early.append(item.id) }
      if item.dispatchedAt != nil, injector.has(.freshRequestIDs) {
        return queue.add(Self.renamed(item.id), Self.renamed(item.bytes))
      }
      return queue.add(item.id, item.bytes)
    }
    for id in early { complete(id, .reply(.done, index: 0, stamp: 0), &effects) }
  }

  /// Records the current leader, and resends all pending writes if it changed.
  private mutating func setLeader(to leadership: RoleChange) {
    if forwarding.setLeader(to: leadership) { resendPending() }
  }

  /// Returns a different request id, for the injected bug `freshRequestIDs`.
  private static func renamed(_ id: RequestID) -> RequestID {
    RequestID(id.words.0, id.words.1, ~id.words.2, id.words.3)
  }

  private static func renamed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    guard var request = Request(encoded: bytes) else { return bytes }
    request.header.requestID = renamed(request.header.requestID)
    return request.encoded[...]
  }

  /// Returns whether the queued requests should be proposed now, rather than wait for more to join them.
  ///
  /// With a distant majority, waiting for a commit would add half a round trip. The leader then spreads further entries
  /// over the round trip, because entries that leave together also commit together.
  private func hasEntryToPropose(_ now: Moment) -> Bool {
    guard queue.count > 0 else { return false }
    let uncommitted = consensus.lastID.index.value - consensus.commit.value
    if uncommitted < settings.eagerEntriesMax || queue.count >= settings.commandsPerEntryMax {
      return true
    }
    let distance = health.probes.distance
    let entries = min(distance / Self.entrySpacingMin, Self.entriesPerRoundTripMax)
    // The factor leaves room for the time on the disks.
    return uncommitted < settings.eagerEntriesMax + 2 * UInt64(entries)
      && now.monotonic - stamps.proposedAt >= distance / entries
  }

  private mutating func proposeQueued(_ now: Moment, _ effects: inout Effects) {
    guard machine.agreement.divided == nil else { return }
    while hasEntryToPropose(now), consensus.canPropose {
      let batch = queue.batch(
        countMax: settings.commandsPerEntryMax, bytesMax: settings.bytesPerEntryMax)
      let stamp = nextStamp(now)
      let payload = EntryPayload.encode(stamp: stamp, slices: batch)
      guard consensus.propose(payload, .command, &output) != nil else { return }
      (stamps.last, stamps.proposedAt) = (stamp, now.monotonic)
      queue.drop(batch.count)
      collect(now, &effects)
    }
  }

  /// Proposes an empty entry to advance the log's time on an idle cluster, if:
  ///   * a depth window must be closed;
  ///   * clients are waiting for candles or tickers;
  ///   * a countdown has expired, a scheduled change of a market is due, or an entry has left work unfinished;
  ///   * recorded outcomes must expire before new writes can be accepted; or
  ///   * a node may learn the time only from entries, because the log is ahead of all clocks or its clock is wrong.
  private mutating func proposeTick(_ now: Moment, _ effects: inout Effects) {
    // Queued requests will advance the time themselves, and an empty entry would make them wait longer.
    guard queue.count == 0 || machine.agreement.divided != nil else { return }
    let windowEnd = machine.marker.windowEnd
    let stamp = nextStamp(now)
    let closesWindow = windowEnd > 0 && stamps.last < windowEnd && stamp >= windowEnd
    let last = max(stamps.last, machine.marker.stamp)
    let moved = stamp - last
    stamps.windowEnd = max(stamps.windowEnd, windowEnd)
    let window = StateMachine.windowLength
    let isSettled = last >= stamps.windowEnd + Self.watchedPause - window
    let pause = isSettled ? Self.watchedPause : window
    let isWatched = health.isTimeWatched && stamp / pause > last / pause
    // If an entry leaves such work unfinished, propose another once it has been applied.
    let isWorkDue =
      stamps.last <= machine.marker.stamp && machine.exchange.nextDeadline ?? .max <= stamp
    let expiresOutcomes = moved >= Self.expiryPause && throttle.needsExpiry(machine.duplicatesUsage)
    let keepsTime =
      moved >= Self.aheadPause && (clock.lead > 0 || clock.isGuessed || health.isPeerClockOff)
    guard closesWindow || expiresOutcomes || keepsTime || isWatched || isWorkDue,
      consensus.canPropose
    else { return }
    let payload = EntryPayload.encode(stamp: stamp, requests: [])
    guard consensus.propose(payload, .command, &output) != nil else { return }
    stamps.last = stamp
    load.ticksProposed += 1
    collect(now, &effects)
  }

  func nextStamp(_ now: Moment) -> Int64 {
    let range = EntryPayload.stamps
    let stamp = max(clock.stamp(now), stamps.last, machine.marker.stamp)
    return min(max(stamp, range.lowerBound), range.upperBound - 1)
  }

  // MARK: Followers

  private mutating func forwardPending(_ now: Moment, _ effects: inout Effects) {
    guard let leader = consensus.leader, leader != identity.id, peers.isConnected(leader) else {
      return
    }
    setLeader(to: RoleChange(role: .follower, term: consensus.term, leader: leader))
    if let oldest = pending.oldestDispatchTime,
      now.monotonic - oldest >= settings.resendAfter + 2 * health.probes.distance
    {
      resendPending()
    }
    if forwarding.needsEpoch { resendPending() }
    while pending.hasUnsent { forwardOnce(to: leader, now, &effects) }
  }

  /// Resends all pending writes to the leader in order, because some may have been lost.
  mutating func resendPending() {
    pending.rewind()
    forwarding.restart()
  }

  private mutating func forwardOnce(
    to leader: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    var requests: [ArraySlice<UInt8>] = []
    var bytes = 0
    let bytesMax = settings.bytesPerEntryMax
    pending.dispatch(now.monotonic) { item in
      guard requests.isEmpty || bytes + item.bytes.count <= bytesMax else { return false }
      requests.append(item.bytes)
      bytes += item.bytes.count
      return true
    }
    guard !requests.isEmpty else { return }
    let forward = forwarding.message(requests)
    effects.send(.forward(forward), to: leader, now)
  }

  /// Queues writes forwarded by a follower. To preserve their order, all writes after a lost
  /// message or a full queue are dropped until the follower resends everything.
  mutating func take(
    _ forward: PeerMessage.Forward, from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    guard consensus.role == .leader, may(.propose),
      forwarding.follows(forward, of: peer)
    else { return }
    enqueue(forward.requests, from: peer, now, &effects)
    while let early = forwarding.takeEarly(of: peer) {
      enqueue(early.requests, from: peer, now, &effects)
    }
  }

  /// Whether the outcome table is far beyond its limits. Followers stop admitting writes at the
  /// limits, so this happens only if one of them is configured with much higher ones.
  private var isTableOverrun: Bool {
    machine.duplicatesCount + queue.inFlightCount >= throttle.slotsMax + settings.queueMax
      || machine.duplicateBytes / 2 >= throttle.bytesMax
  }

  private mutating func enqueue(
    _ requests: [ArraySlice<UInt8>], from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    for bytes in requests {
      guard let request = machine.decode(bytes) else { continue }
      let id = request.header.requestID
      if machine.outcomeRow(of: id) != nil { continue }
      var isDecidable = true
      if case .setBehaviour(let set) = request.command, !queue.isInFlight(id) {
        isDecidable = mayPropose
        let raise = BehaviourGate.Raise(request: id, version: set.version)
        if isDecidable, !agrees(to: raise, from: peer, now, &effects) { continue }
      }
      guard isDecidable, !isTableOverrun, queue.add(id, bytes) else {
        return forwarding.interrupt(peer)
      }
    }
  }
}
