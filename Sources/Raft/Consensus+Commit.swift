// Consensus+Commit: tracks durability, advances the commit index, and runs heartbeats and
// check-quorum.
//
// Invariants:
//   * A node counts towards a quorum only for entries that are durable on it. This includes the
//     leader.
//   * Only entries of the leader's current term are committed by counting replicas. Earlier entries
//     commit with them (Raft paper, section 5.4.2 and figure 8).
//   * A leader steps down and stops sending if, for an election timeout, it has not heard from a
//     quorum or its disk has hung.
// Not here: applying entries (Replica).

extension Consensus {
  /// Reports that all `LogWrite`s up to and including `sequence` are durable.
  ///
  /// - Precondition: The write with this sequence number was emitted in `Output.writes`.
  public mutating func logPersisted(_ sequence: UInt64, _ out: inout Output) {
    precondition(sequence <= emitted.lastSequence, "an unknown write was reported durable")
    guard sequence > emitted.persistedSequence else { return }
    emitted.persistedSequence = sequence
    var done = 0
    while done < emitted.pendingWrites.count, emitted.pendingWrites[done].sequence <= sequence {
      durableIndex = max(durableIndex, emitted.pendingWrites[done].last)
      emitted.syncTicks = Int(now - emitted.pendingWrites[done].tick)
      done += 1
    }
    emitted.pendingWrites.removeFirst(done)
    if suspect != nil { clearSuspectIfRepaired() }
    countOwnVote(&out)
    sendDeferredAck(&out)
    if role == .leader {
      advanceCommit(&out)
      advanceCompactable()
      log.trim(to: settings.windowBytesMax, upTo: min(applied, durableIndex))
    }
    finish(&out)
  }

  /// Returns the highest index known to be durably replicated on `node`, or `nil` if this node is
  /// not the leader.
  public func matchIndex(of node: NodeID) -> LogIndex? {
    guard role == .leader else { return nil }
    if node == id { return durableIndex }
    return position(of: node).map { progress[$0].match }
  }

  @inline(__always) func match(_ node: NodeID) -> LogIndex {
    if node == id { return durableIndex }
    return position(of: node).map { progress[$0].match } ?? .zero
  }

  /// Returns the highest index that is durable on a quorum.
  private func reachedByQuorum(_ configuration: Configuration) -> LogIndex {
    let last = log.last.index.value
    if durableIndex.value < last, has(.countSelfBeforeDurable) {
      return LogIndex(Quorum.reached(configuration) { $0 == id ? last : match($0).value })
    }
    if has(.countSentAsMatched) {
      return LogIndex(
        Quorum.reached(configuration) { node in
          position(of: node).map { progress[$0].next.value - 1 } ?? match(node).value
        })
    }
    if configuration.isJoint, has(.ignoreOutgoingHalf) {
      return LogIndex(Quorum.reached(of: configuration.voters) { match($0).value })
    }
    if !configuration.isVoter(id), has(.countRemovedLeader) {
      let own = configuration.voters + [Member(id: id, incarnation: 1)]
      return LogIndex(Quorum.reached(of: Array(own.suffix(7))) { match($0).value })
    }
    return LogIndex(Quorum.reached(configuration) { match($0).value })
  }

  /// Commits the entries that a quorum has stored and notifies the followers. Returns whether the
  /// commit index advanced.
  @discardableResult
  mutating func advanceCommit(_ out: inout Output) -> Bool {
    guard let configuration = configurations.effective else { return false }
    let reached = reachedByQuorum(configuration)
    guard reached > commit else { return false }
    if log.term(at: reached) != term, !has(.commitOldTermByCounting) {
      hit(.oldTermNotCommitted)
      return false
    }
    require(
      Quorum.holds(configuration) { match($0) >= reached }, "commit index has no quorum")
    commit = reached
    advanceCompactable()
    startReadRound(&out)
    for i in progress.indices where !replicate(to: i, &out) {
      if progress[i].state == .replicate, progress[i].sentCommit < commit { sendTail(to: i, &out) }
    }
    advanceMembershipChange(&out)
    return true
  }

  /// Advances the index up to which logs may be compacted. Entries are retained for every recently
  /// active member, including learners. For a member that is fetching a snapshot, the entries after
  /// the snapshot's base are retained for a limited time.
  mutating func advanceCompactable() {
    guard role == .leader else { return }
    var floor = min(commit, durableIndex)
    let retention = UInt64(settings.logRetentionTicks)
    for i in progress.indices {
      if progress[i].state == .snapshot {
        guard retainsLog(for: progress[i]) else { continue }
        floor = min(floor, max(progress[i].snapshotBase.index, progress[i].match))
      } else if now - progress[i].contact <= retention {
        floor = min(floor, progress[i].match)
      }
    }
    compactable = max(compactable, floor)
  }

  /// Returns whether to retain the log for a member that is fetching a snapshot. Retention ends
  /// `logRetentionTicks` after its last progress report, or after `snapshotFloors * logRetentionTicks` in total.
  private func retainsLog(for member: Progress) -> Bool {
    let retention = UInt64(settings.logRetentionTicks)
    return now - member.snapshotHeard <= retention
      && now - member.snapshotSince <= Self.snapshotFloors * retention
  }

  /// One week by default, which is enough to transfer 20 TiB.
  private static let snapshotFloors: UInt64 = 1008

  /// Whether the leader is retaining its log for a member that is fetching a snapshot, or the entries after it.
  public var keepsLogForSnapshot: Bool {
    progress.contains { ($0.state == .snapshot || $0.followsSnapshot) && retainsLog(for: $0) }
  }

  /// Reports that a member is still fetching its snapshot, which extends log retention for it.
  public mutating func reportSnapshotProgress(to node: NodeID) {
    guard role == .leader, let i = position(of: node) else { return }
    // If retention had already lapsed, treat this as a new attempt.
    if now - progress[i].snapshotHeard > UInt64(settings.logRetentionTicks) {
      progress[i].snapshotSince = now
    }
    progress[i].snapshotHeard = now
  }

  // MARK: Leader ticks

  mutating func tickLeader(_ out: inout Output) {
    if isDiskHanging, !has(.ignoreHangingDisk) {
      hit(.diskHung)
      return becomeFollower(term, leader: nil, &out)
    }
    if silence > UInt64(settings.electionTicks + election.roundTrip), !has(.ignoreLostQuorum) {
      hit(.quorumLost)
      return becomeFollower(term, leader: nil, &out)
    }
    if leading.transfer != nil { expireTransfer() }
    leading.heartbeatElapsed += 1
    if leading.heartbeatElapsed >= settings.beatTicks { sendHeartbeats(&out) }
    guard now % UInt64(settings.heartbeatTicks) == 0 else { return }
    measureIntervals()
    repeatSnapshotNeeds(&out)
    advanceMembershipChange(&out)
    transferIfOutranked(&out)
  }

  /// The number of ticks since a quorum, including this node, was last heard from.
  @inline(__always) var silence: UInt64 {
    guard let configuration = configurations.effective else { return UInt64.max }
    let heard = Quorum.reached(configuration) { node in
      node == id ? now : position(of: node).map { progress[$0].contact } ?? 0
    }
    return now - heard
  }

  /// Starts a new round by sending a heartbeat to every member. Responses from a quorum prove that
  /// this node was the leader when the round started.
  mutating func sendHeartbeats(_ out: inout Output) {
    leading.heartbeatElapsed = 0
    leading.round += 1
    advanceCompactable()
    for i in progress.indices {
      let match = progress[i].match
      if progress[i].regressCheck == nil { progress[i].regressCheck = (leading.round, match) }
      let known = min(commit, match)
      let heartbeat = Message.Heartbeat(
        commit: EntryID(term: log.term(at: known) ?? .zero, index: known),
        compactable: min(compactable, match), round: leading.round)
      send(.heartbeat(heartbeat), to: progress[i].id, &out)
    }
  }

  mutating func receive(
    _ response: Message.HeartbeatResponse, _ from: NodeID, _ out: inout Output
  ) {
    guard role == .leader, let i = position(of: from) else { return }
    progress[i].contact = now
    progress[i].ackedRound = max(progress[i].ackedRound, response.round)
    detectLostEntries(i, response)
    if progress[i].followsSnapshot {
      progress[i].snapshotHeard = now
      progress[i].followsSnapshot = progress[i].state != .snapshot && progress[i].match < commit
    }
    switch progress[i].state {
    case .snapshot:
      guard response.commit >= progress[i].snapshotBase.index else { break }
      hit(.snapshotDone)
      (progress[i].followsSnapshot, progress[i].snapshotHeard) = (true, now)
      progress[i].becomeProbe(next: min(response.commit, log.last.index).next)
      replicate(to: i, &out)
    case .probe:
      progress[i].probeSent = false
      replicate(to: i, &out)
    case .replicate:
      // If appends are unacknowledged, send an empty one after them to detect a lost message.
      let isUnanswered = progress[i].match.next < progress[i].next
      if !replicate(to: i, &out), isUnanswered { sendTail(to: i, &out) }
    }
    confirmReads(&out)
    continueTransfer(&out)
  }

  /// Detects a follower that lost entries, and lowers its match index so that they are resent.
  ///
  /// A follower has lost entries if its log is shorter than the index it acknowledged before the
  /// heartbeat was sent. If it reports a suspect log, its match index is reset to zero at once,
  /// because the surviving log may end in entries that were later overwritten.
  private mutating func detectLostEntries(_ i: Int, _ response: Message.HeartbeatResponse) {
    let isNew = response.isSuspect && !progress[i].isSuspect
    progress[i].isSuspect = response.isSuspect
    if isNew || response.isSuspect && response.last < progress[i].match {
      progress[i].match = .zero
    } else {
      guard let check = progress[i].regressCheck, response.round >= check.round else { return }
      progress[i].regressCheck = nil
      guard response.last < check.match else { return }
    }
    hit(.regressed)
    progress[i].match = min(progress[i].match, response.last)
    if progress[i].state == .snapshot {
      progress[i].next = progress[i].match.next
    } else {
      progress[i].becomeProbe(next: min(response.last, log.last.index).next)
    }
  }

  /// Fails pending reads and discards the leader's state.
  mutating func abandonLeadership(_ out: inout Output) {
    precondition(role == .leader)
    failReads(&out)
    progress.removeAll(keepingCapacity: true)
    leading.transfer = nil
  }
}
