// Consensus+Replication: log replication, on both the leader and the follower.
//
// Invariants:
//   * A leader never overwrites or truncates its own log.
//   * A follower truncates only at an entry whose term conflicts with the leader's, and never at or
//     below its commit index. A delayed append removes nothing.
//   * A follower acknowledges only entries that match the leader's log and are durable.
// Not here: advancing the commit index (Consensus+Commit).

extension Consensus {
  // MARK: Proposals

  /// Whether `propose` would accept a command now.
  public var canPropose: Bool {
    role == .leader && leading.transfer == nil
      && (log.bytes < settings.windowBytesMax || trimmable > log.base.index)
  }

  /// Appends an entry to the leader's log and replicates it.
  ///
  /// The entry is committed when `Output.commit` reaches its index and the entry there still has
  /// the returned id. A configuration payload must equal the effective configuration; use
  /// `changeMembership` to change it.
  ///
  /// - Returns: The entry's id, or `nil` if this node is not the leader, is transferring
  ///   leadership, or has too many entries that are not yet applied and durable.
  /// - Complexity: O(followers), plus copying one message's entry references per follower.
  /// - Precondition: `payload.count <= Entry.payloadBytesMax`.
  public mutating func propose(
    _ payload: [UInt8], _ kind: Entry.Kind = .command, _ out: inout Output
  ) -> EntryID? {
    precondition(payload.count <= Entry.payloadBytesMax, "payload exceeds the size limit")
    guard role == .leader, leading.transfer == nil, makeSpace(for: payload.count) else {
      return nil
    }
    if kind == .configuration {
      guard payload == configurations.effective?.encoded,
        configurations.effectiveIndex <= commit
      else { return nil }
    }
    let entry = append(payload, kind)
    for i in progress.indices { replicate(to: i, &out) }
    finish(&out)
    return entry
  }

  /// Appends an entry of the current term to the log and to the next write.
  @discardableResult
  mutating func append(_ payload: [UInt8], _ kind: Entry.Kind) -> EntryID {
    precondition(role == .leader, "only a leader can create entries")
    let entry = Entry(
      id: EntryID(term: term, index: log.last.index.next), kind: kind, payload: payload)
    take(entry)
    return entry.id
  }

  private mutating func take(_ entry: Entry) {
    join(entry)
    nextWrite.entries.append(entry)
  }

  private mutating func join(_ entry: Entry) {
    log.append(entry)
    let isValid = configurations.appended(entry)
    require(isValid, "quorums of consecutive configurations must overlap")
  }

  /// The highest index that may be dropped from memory, because it is both applied and durable.
  private var trimmable: LogIndex { min(applied, durableIndex) }

  private mutating func makeSpace(for count: Int) -> Bool {
    let limit = settings.windowBytesMax - count - LogWindow.entryOverhead
    log.trim(to: max(limit, 0), upTo: trimmable)
    return log.bytes <= limit || log.count == 0
  }

  /// Reports that entries up to `index` are applied and may be dropped from memory. Up to
  /// `Settings.windowBytesMax` bytes are kept for slow followers.
  ///
  /// A node that does not apply entries must also call this. Otherwise it stops accepting entries
  /// when its window reaches twice that size.
  ///
  /// - Precondition: `index <= commit`.
  public mutating func entriesApplied(upTo index: LogIndex) {
    precondition(index <= commit, "applied index exceeds the commit index")
    applied = max(applied, index)
    log.trim(to: settings.windowBytesMax, upTo: trimmable)
    checkInvariants()
  }

  /// Returns in-memory entries for the caller to apply.
  ///
  /// - Precondition: `after` is at least the applied index, and `upTo <= lastIndex`.
  public func entries(after: LogIndex, upTo: LogIndex) -> [Entry] {
    log.entries(after: after, upTo: upTo, countMax: Int.max / 2, bytesMax: Int.max / 2)
  }

  /// Returns the term of the entry at `index`, or `nil` if the entry is not in memory.
  public func term(at index: LogIndex) -> Term? { log.term(at: index) }

  /// The index of the last entry, which may not be durable yet.
  public var lastIndex: LogIndex { log.last.index }

  /// The id of the last entry, which may not be durable yet.
  public var lastID: EntryID { log.last }

  /// The effective configuration: the latest one in the log, whether or not it is committed.
  @inlinable public var configuration: Configuration? { configurations.effective }

  // MARK: Leader

  @inline(__always) func position(of node: NodeID) -> Int? { progress.firstIndex { $0.id == node } }

  /// Sends follower `i` as many appends as its in-flight window allows, or one while probing.
  /// Returns whether anything was sent.
  @discardableResult
  mutating func replicate(to i: Int, _ out: inout Output) -> Bool {
    var sent = false
    while true {
      let state = progress[i].state
      if state == .snapshot { return sent }
      let after = progress[i].next.previous
      if state == .probe ? progress[i].probeSent : progress[i].inflights.isFull { return sent }
      if state == .replicate, after == log.last.index { return sent }
      guard let previous = log.term(at: after) else {
        fetch(for: i, after: after, &out)
        return sent
      }
      sendAppend(to: i, EntryID(term: previous, index: after), entriesToSend(after), &out)
      sent = true
    }
  }

  /// Returns the entries for one append message. In the common case of a single new entry, the disk
  /// write and all messages share one array.
  @inline(__always) private func entriesToSend(_ after: LogIndex) -> [Entry] {
    if nextWrite.entries.count == 1, nextWrite.entries[0].index == after.next,
      after.next == log.last.index
    {
      return nextWrite.entries
    }
    return log.entries(
      after: after, upTo: log.last.index, countMax: settings.entriesPerAppendMax,
      bytesMax: settings.bytesPerAppendMax)
  }

  private mutating func sendAppend(
    to i: Int, _ previous: EntryID, _ entries: [Entry], _ out: inout Output
  ) {
    let append = Message.Append(
      previous: previous, entries: entries, commit: commit, compactable: compactable)
    send(.append(append), to: progress[i].id, &out)
    progress[i].sentCommit = commit
    if progress[i].state == .probe {
      progress[i].probeSent = true
    } else if let last = entries.last {
      progress[i].next = last.index.next
      progress[i].inflights.add(last.index)
    }
  }

  /// Sends an empty append after the last entry sent. It carries the commit index and reveals
  /// whether the earlier appends arrived.
  mutating func sendTail(to i: Int, _ out: inout Output) {
    let after = progress[i].next.previous
    if let previous = log.term(at: after) {
      return sendAppend(to: i, EntryID(term: previous, index: after), [], &out)
    }
    // The entry is no longer in memory, so its term is unknown. Resend if the match index has not
    // moved since the previous heartbeat response.
    if progress[i].stalledMatch == progress[i].match {
      progress[i].becomeProbe(next: progress[i].match.next)
      replicate(to: i, &out)
    } else {
      progress[i].stalledMatch = progress[i].match
    }
  }

  /// Asks the caller to read entries that are no longer in memory from disk.
  private mutating func fetch(for i: Int, after: LogIndex, _ out: inout Output) {
    if after < logBase.index { return needSnapshot(i, &out) }
    if let since = progress[i].fetchSince, now - since < UInt64(settings.electionTicks) { return }
    progress[i].fetchSince = now
    hit(.fetchAsked)
    out.fetches.append(
      LogFetch(follower: progress[i].id, after: after, bytesMax: settings.bytesPerAppendMax))
  }

  /// Delivers the result of a `LogFetch`. A stale result is dropped, and an empty one allows the
  /// fetch to be retried.
  public mutating func logFetched(_ fetched: LogFetched, _ out: inout Output) {
    guard role == .leader, let i = position(of: fetched.follower), progress[i].fetchSince != nil
    else { return }
    progress[i].fetchSince = nil
    if let base = fetched.compactedTo {
      logCompacted(to: base)
      if progress[i].next.previous < logBase.index { needSnapshot(i, &out) }
      return finish(&out)
    }
    let isWanted =
      fetched.after.index.next == progress[i].next && !fetched.entries.isEmpty
      && Message.Append.isValid(fetched.entries, after: fetched.after, term: term)
      && fetched.after.index < log.base.index
      && !(progress[i].state == .probe && progress[i].probeSent)
      && !progress[i].inflights.isFull
    guard isWanted else { return hit(.fetchDropped) }
    // Entries before the window are committed, so the result of an earlier fetch is still valid.
    let below = log.base.index - fetched.after.index
    let count = min(fetched.entries.count, settings.entriesPerAppendMax, below)
    let entries =
      count == fetched.entries.count ? fetched.entries : Array(fetched.entries[0..<count])
    sendAppend(to: i, fetched.after, entries, &out)
    replicate(to: i, &out)
    finish(&out)
  }

  mutating func receive(
    _ response: Message.AppendResponse, _ from: NodeID, _ out: inout Output
  ) {
    guard role == .leader, let i = position(of: from) else { return }
    progress[i].contact = now
    switch response {
    case .accepted(let match):
      guard match >= progress[i].match else { return }
      progress[i].accept(match)
      if !advanceCommit(&out) { replicate(to: i, &out) }
      continueTransfer(&out)
    case .conflict(let previous, let hint):
      backOff(i, previous, hint)
      replicate(to: i, &out)
    }
  }

  /// Reports that the on-disk log now starts after `base`. Members that need earlier entries must
  /// fetch a snapshot.
  public mutating func logCompacted(to base: EntryID) {
    if base.index > logBase.index { logBase = base }
  }

  /// Requests a snapshot for a member that needs compacted entries.
  private mutating func needSnapshot(_ i: Int, _ out: inout Output) {
    hit(.snapshotAsked)
    progress[i].becomeSnapshot(logBase, now: now)
    out.snapshotsNeeded.append(SnapshotNeed(to: progress[i].id, base: logBase))
  }

  /// Periodically repeats snapshot requests, in case an earlier attempt failed.
  mutating func repeatSnapshotNeeds(_ out: inout Output) {
    for i in progress.indices
    where progress[i].state == .snapshot
      && now - progress[i].snapshotAsked >= UInt64(4 * settings.electionTicks)
      && now - progress[i].contact <= UInt64(settings.electionTicks)
    {
      hit(.snapshotRepeated)
      progress[i].becomeSnapshot(logBase, now: now)
      out.snapshotsNeeded.append(SnapshotNeed(to: progress[i].id, base: logBase))
    }
  }

  /// Handles a rejected append by probing again at the last entry that the two logs may share. This
  /// takes at most one round trip per conflicting term.
  private mutating func backOff(_ i: Int, _ previous: LogIndex, _ hint: EntryID) {
    // A follower with a suspect log may have lost or replaced entries that it acknowledged. If it
    // recovered before this leader heard of the corruption, the loss appears here as a rejection at
    // the match index.
    if progress[i].isSuspect || previous == progress[i].match { progress[i].match = .zero }
    let isStale =
      progress[i].state == .snapshot || previous <= progress[i].match
      || previous >= progress[i].next
      || (progress[i].state == .probe && previous.next != progress[i].next)
    if isStale { return }
    hit(.conflictRepaired)
    let common = log.lastEntry(atMost: min(hint.index, previous.previous), termAtMost: hint.term)
    // The terms of entries before the window are unknown, so use the follower's hint.
    let guess = common == log.base ? min(hint.index, log.base.index) : common.index
    progress[i].becomeProbe(next: min(guess, previous.previous).next)
  }

  // MARK: Follower

  /// Handles an append from the leader (AppendEntries in figure 2 of the Raft paper).
  mutating func receive(_ append: Message.Append, _ from: NodeID, _ out: inout Output) {
    guard Message.Append.isValid(append.entries, after: append.previous, term: term) else { return }
    follow(from, &out)
    // Apply back-pressure by dropping the append. The leader retries after its next heartbeat.
    if log.bytes > 2 * settings.windowBytesMax, applied < commit {
      return hit(.appendRefusedForRoom)
    }
    guard matches(append.previous) else {
      let below = min(append.previous.index.previous, log.last.index)
      let hint = log.lastEntry(atMost: below, termAtMost: append.previous.term)
      let body = Message.Body.appendResponse(
        .conflict(previous: append.previous.index, hint: hint))
      return send(body, to: from, &out)
    }
    if append.previous.index < log.last.index, append.previous.index >= log.base.index,
      has(.truncateOnAnyAppend)
    {
      truncate(after: append.previous.index)
    }
    appendMissing(append.entries)
    let before = (verified: following.verified, commit: commit)
    following.verified = max(following.verified, append.previous.index + append.entries.count)
    advanceFollower(to: append.commit, compactable: append.compactable)
    // A commit notice needs no response, because these entries were acknowledged before. If that acknowledgement was
    // lost, the leader repeats the empty append, which then does not advance the commit index.
    if append.entries.isEmpty, following.verified == before.verified, commit > before.commit {
      return
    }
    acknowledge(following.verified, to: from, &out)
  }

  /// Appends the entries that the log lacks. A conflicting entry is removed, along with all later
  /// ones.
  private mutating func appendMissing(_ entries: [Entry]) {
    if let first = entries.first, first.index == log.last.index.next, nextWrite.entries.isEmpty {
      for entry in entries { join(entry) }
      nextWrite.entries = entries  // Share the message's buffer instead of copying it.
      return
    }
    for entry in entries where entry.index > log.base.index {
      if let present = log.term(at: entry.index) {
        if present == entry.term { continue }
        truncate(after: entry.index.previous)
      }
      take(entry)
    }
  }

  /// Returns whether the log contains `previous`. Committed entries always match.
  func matches(_ previous: EntryID) -> Bool {
    previous.index <= commit || log.term(at: previous.index) == previous.term
  }

  private mutating func truncate(after index: LogIndex) {
    require(index >= commit, "a committed entry must never be truncated")
    hit(.truncated)
    log.truncate(after: index)
    if configurations.effectiveIndex > index {
      hit(.configurationTruncated)
      if !has(.keepTruncatedConfiguration) { configurations.truncated(after: index) }
    }
    nextWrite.truncateAfter = min(nextWrite.truncateAfter ?? index, index)
    durableIndex = min(durableIndex, index)
    // Pending writes must not mark the truncated indexes as durable when they complete.
    for i in emitted.pendingWrites.indices
    where emitted.pendingWrites[i].last > index && !has(.staleCompletion) {
      emitted.pendingWrites[i].last = index
    }
  }

  /// Acknowledges `match` as soon as it is durable: after this call's write, immediately, or after
  /// earlier writes complete.
  private mutating func acknowledge(_ match: LogIndex, to leader: NodeID, _ out: inout Output) {
    let accepted = Message.Body.appendResponse(.accepted(match: match))
    if has(.ackBeforeDurable) {
      send(accepted, to: leader, &out)
    } else if nextWrite.hasHardState || !nextWrite.entries.isEmpty {
      nextWrite.afterDurable.append(message(accepted, to: leader))
    } else if match <= durableIndex, isHardStateDurable {
      send(accepted, to: leader, &out)
    } else {
      hit(.ackOwed)
      following.deferredAck = (leader, max(match, following.deferredAck?.match ?? .zero))
    }
  }

  /// Sends a deferred acknowledgement once the writes that it waited for are durable.
  mutating func sendDeferredAck(_ out: inout Output) {
    guard let owed = following.deferredAck, role == .follower, owed.match <= durableIndex,
      isHardStateDurable
    else { return }
    following.deferredAck = nil
    send(.appendResponse(.accepted(match: owed.match)), to: owed.leader, &out)
  }

  /// Accepts the sender as the leader of the current term and resets the election timer.
  private mutating func follow(_ from: NodeID, _ out: inout Output) {
    if role != .follower || leader != from { becomeFollower(term, leader: from, &out) }
    election.elapsed = 0
    election.timeoutsWithoutLeader = 0
    if election.fastAttempts > 0 {
      election.fastAttempts = 0
      resetElectionTimer()
    }
  }

  mutating func receive(_ heartbeat: Message.Heartbeat, _ from: NodeID, _ out: inout Output) {
    follow(from, &out)
    // If this node lost its log tail, the leader's commit entry may be missing here or have a
    // different term. Trust it only if it matches; the response reveals the loss to the leader.
    let said = heartbeat.commit
    var isHeld = log.term(at: said.index) == said.term
    if !isHeld, said.index > commit, has(.heartbeatByIndex) { isHeld = true }
    advanceFollower(
      to: said.index, compactable: heartbeat.compactable, known: isHeld ? said.index : .zero)
    let response = Message.HeartbeatResponse(
      round: heartbeat.round, last: log.last.index, commit: commit, isSuspect: suspect != nil)
    send(.heartbeatResponse(response), to: from, &out)
  }

  private mutating func advanceFollower(
    to leaderCommit: LogIndex, compactable leaderCompactable: LogIndex, known: LogIndex = .zero
  ) {
    var compared = max(following.verified, known)
    if leaderCommit > compared, has(.commitUnverified) { compared = leaderCommit }
    commit = max(commit, min(leaderCommit, compared, log.last.index))
    compactable = max(compactable, min(leaderCompactable, commit))
  }
}

extension Message.Append {
  /// Returns whether `entries` follow `previous` consecutively, with terms from 1 to `term` that
  /// never decrease.
  static func isValid(_ entries: [Entry], after previous: EntryID, term: Term) -> Bool {
    var last = previous
    for entry in entries {
      guard entry.index == last.index.next, entry.term >= last.term, entry.term > .zero else {
        return false
      }
      last = entry.id
    }
    return last.term <= term
  }
}
