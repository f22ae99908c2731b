// LogStore+Writing: batches log writes into groups and makes each group durable with one sync
// (group commit).
//
// Invariants:
//   * a group is published in the index only after its sync
//   * hard state is durable no later than the entries written with or after it
// Not here: opening (LogStore+Opening), layout (LogGroup).

import Disk
import Raft
import Wire

/// A group under construction.
private struct PendingGroup {
  var payload = ByteWriter(capacity: 512)
  var changes: [Change] = []
  /// The entries in this group that have not been truncated, in order.
  var entries: [EntryID] = []
  var last: EntryID

  enum Change {
    case truncate(EntryID)
    case append(EntryID)
    case reset(EntryID)
    case claim
  }

  init(after last: EntryID) { self.last = last }

  mutating func truncate(after id: EntryID) {
    LogRecord.truncate(id).encode(into: &payload)
    changes.append(.truncate(id))
    while let entry = entries.last, entry.index > id.index { entries.removeLast() }
    last = id
  }

  mutating func reset(to id: EntryID) {
    LogRecord.reset(id).encode(into: &payload)
    changes.append(.reset(id))
    entries = []
    last = id
  }

  mutating func note(_ claim: LogClaim) {
    LogRecord.claim(claim).encode(into: &payload)
    changes.append(.claim)
  }

  mutating func append(_ entry: Entry) {
    LogRecord.entry(entry).encode(into: &payload)
    changes.append(.append(entry.id))
    entries.append(entry.id)
    last = entry.id
  }
}

extension LogStore {
  /// Durably appends the writes, in order, as one group with one sync. Uses several groups if they
  /// exceed 4 MiB or a file. The caller handles `afterDurable`. A change to the commit index
  /// alone is only a hint and is deferred to the next group.
  ///
  /// - Precondition: the entries continue the log.
  /// - Throws: `StorageError`. None of the writes then count as durable, and all later writes fail.
  ///   The exception is a full disk (`isFull`) with `hasFailed` false: nothing was written, and the
  ///   same writes can be retried.
  public func write(_ writes: [LogWrite]) throws(StorageError) {
    try requireSpace(for: writes)
    try guarded { (writer) throws(StorageError) in
      var group = PendingGroup(after: writer.last)
      for write in writes {
        if let state = write.hardState {
          precondition(state.term >= writer.hardState.term, "the term must not decrease")
          writer.hardState = state
        }
        if let position = write.truncateAfter, position < group.last.index {
          try makeSpace(for: LogFormat.entryRecordBytes, &group, &writer)
          group.truncate(after: id(at: position, group))
        }
        for entry in write.entries {
          precondition(
            entry.index == group.last.index.next && entry.term >= group.last.term,
            "entries must continue the log")
          precondition(
            entry.payload.count <= Entry.payloadBytesMax, "the payload exceeds the limit")
          try makeSpace(for: entry.payload.count + LogFormat.entryRecordBytes, &group, &writer)
          group.append(entry)
        }
      }
      try store(&group, &writer)
    }
  }

  /// Aligns the log with a state store whose last entry is `base`. If the log contains that entry
  /// it is unchanged; otherwise it is emptied and starts after `base`. The term and vote are kept
  /// unless `base` has a higher term. Call this at startup after a snapshot install, before any
  /// other write.
  ///
  /// - Returns: the resulting log.
  /// - Throws: `StorageError` if the log starts after `base`, which would leave a gap.
  @discardableResult
  public func reset(to base: EntryID) throws(StorageError) -> RecoveredLog {
    let (first, isHeld) = index.withLock {
      ($0.map.base, $0.map.term(at: base.index) == base.term)
    }
    if isHeld { return recovered(tail: .clean) }
    guard base.index >= first.index else {
      throw StorageError(
        directory,
        "the state store ends at \(base), and this log begins after \(first): the "
          + "entries between are missing, so a snapshot must be fetched")
    }
    try requireSpace(for: [])
    try guarded { (writer) throws(StorageError) in
      if base.term > writer.hardState.term {
        writer.hardState.term = base.term
        writer.hardState.vote = nil
      }
      writer.hardState.commit = max(writer.hardState.commit, base.index)
      var group = PendingGroup(after: writer.last)
      group.reset(to: base)
      try store(&group, &writer)
    }
    // Roll to a new file so that the old ones can be compacted. On a full disk this can wait.
    do throws(StorageError) {
      try prepareSpare()
      try guarded { (writer) throws(StorageError) in try roll(&writer) }
    } catch {
      guard error.isFull, !hasFailed else { throw error }
    }
    return recovered(tail: .clean)
  }

  /// Aligns a repaired log with a state store whose last entry is `applied`. If the log does not
  /// contain that entry, it is reset to start after it: the state covers the lost entries, and the
  /// surviving ones may be stale. A log that lost no entries is unchanged.
  ///
  /// - Returns: the resulting log.
  /// - Throws: the same errors as `reset`.
  public func fit(to applied: EntryID) throws(StorageError) -> RecoveredLog {
    let log = recovered(tail: .clean)
    guard log.suspect != nil, log.term(at: applied.index) != applied.term else { return log }
    return try reset(to: applied)
  }

  /// Makes the intact part of a suspect log writable, and durably records a claim for the lost
  /// part. Does nothing if the log is not suspect.
  ///
  /// Nothing is overwritten. The corrupt data stays after its file's used blocks, and later
  /// files are kept as `.damaged` files until `clearSuspect`. After `discardCorruptPrefix`, this
  /// method instead removes the corrupt prefix and records no claim.
  ///
  /// - Returns: the resulting log. Its `claim` stays active until `clearSuspect`.
  /// - Throws: `StorageError`, after which the log must be reopened. On a full disk, a repair
  ///   without `discardCorruptPrefix` may need less space.
  @discardableResult
  public func repair() throws(StorageError) -> RecoveredLog {
    if writer.withLock({ $0.repair != nil && $0.repair?.rest == nil }) { try requireSpare() }
    let plan = writer.withLock { writer -> Repair? in
      guard let plan = writer.repair else { return nil }
      writer.repair = nil
      writer.failure = nil
      return plan
    }
    guard let plan else { return recovered(tail: .clean) }
    if let rest = plan.rest {
      do throws(StorageError) {
        try begin(with: rest)
      } catch {
        writer.withLock { $0.failure = error }
        throw error
      }
      return recovered(tail: .clean)
    }
    try guarded { (writer) throws(StorageError) in
      writer.sequence = plan.sequence
      // Syncing the new head atomically switches from the corrupt log to the repaired one.
      try roll(&writer, isRepair: true)
      try quarantine(plan.aside)
    }
    return recovered(tail: .clean)
  }

  /// Durably clears the claim and deletes the `.damaged` files. Call this once the lost entries are
  /// restored or the claim is void (`Output.suspectCleared`).
  public func clearSuspect() throws(StorageError) {
    if writer.withLock({ $0.claim != .none }) { try requireSpace(for: []) }
    try guarded { (writer) throws(StorageError) in
      guard writer.claim != .none else { return }
      writer.claim = .none
      var group = PendingGroup(after: writer.last)
      group.note(.none)
      try store(&group, &writer)
      try removeQuarantined()
    }
  }

  /// Returns a view of the log's current contents.
  func recovered(tail: Tail) -> RecoveredLog {
    let (state, claim) = writer.withLock { ($0.hardState, $0.claim) }
    let (base, last) = bounds
    return RecoveredLog(
      hardState: state, base: base, last: last, tail: tail, claim: claim, store: self)
  }

  /// Creates the next file in advance if the writes may need it, so that a full disk never
  /// leaves a partial group. Releases the space reserve if necessary.
  private func requireSpace(for writes: [LogWrite]) throws(StorageError) {
    var bytes = LogFormat.bodyBytes
    for write in writes {
      bytes += LogFormat.entryRecordBytes
      for entry in write.entries { bytes += entry.payload.count + LogFormat.entryRecordBytes }
    }
    // Each group (at most 4 MiB) can end in a partly filled block.
    let blocks = LogFormat.blocks(for: bytes) + bytes / (1 << 20) + 2
    let isThere = writer.withLock { writer in
      writer.failure != nil || !writer.mustRoll && writer.nextBlock + blocks <= writer.fileBlocks
    }
    guard !isThere else { return }
    try requireSpare()
  }

  /// Creates the spare file if there is none, releasing the space reserve if the disk is full.
  func requireSpare() throws(StorageError) {
    guard needsSpare else { return }
    do {
      try prepareSpare()
    } catch {
      guard error.isFull, let reserve = options.reserve, reserve.release() else { throw error }
      try prepareSpare()
    }
  }

  /// Returns the ID of the entry at `position`, which a truncation is about to make the last entry.
  private func id(at position: LogIndex, _ group: PendingGroup) -> EntryID {
    if let entry = group.entries.last(where: { $0.index == position }) { return entry }
    guard let term = term(at: position) else {
      preconditionFailure("truncation to an entry that is not in the log")
    }
    return EntryID(term: term, index: position)
  }

  /// Flushes the group if adding `bytes` would exceed its size limit.
  private func makeSpace(
    for bytes: Int, _ group: inout PendingGroup, _ writer: inout Writer
  ) throws(StorageError) {
    let fileBlocks = options.fileBytes / LogFormat.blockBytes - LogFormat.headBlocks
    let limit = min(LogFormat.groupBlocksMax, fileBlocks) * LogFormat.bodyBytes
    guard bytes <= limit else {
      throw StorageError(directory, "an entry of \(bytes) bytes does not fit into a segment")
    }
    if group.payload.count + bytes > limit { try store(&group, &writer) }
  }

  private func store(
    _ group: inout PendingGroup, _ writer: inout Writer
  ) throws(StorageError) {
    let state = writer.hardState
    let changesVote =
      state.term != writer.storedState.term || state.vote != writer.storedState.vote
    guard !group.changes.isEmpty || changesVote else { return }
    let blocksMin = changesVote ? 2 : 1
    let blocks = max(blocksMin, LogFormat.blocks(for: group.payload.count))
    if writer.mustRoll || writer.nextBlock + blocks > writer.fileBlocks { try roll(&writer) }
    guard let file = writer.file else { preconditionFailure("no segment is open") }

    writer.last = group.last
    let header = header(.group, writer, flags: changesVote ? BlockHeader.changesVote : 0)
    let encoded = LogGroup.encode(group.payload.bytes, header: header, blocksMin: blocksMin)
    try persist(encoded.bytes, file, at: writer.nextBlock)
    let location = GroupLocation(logFile: writer.logFile, block: writer.nextBlock, blocks: blocks)
    writer.nextBlock += blocks
    advance(&writer, header, encoded.chain)
    publish(group, location)
    group = PendingGroup(after: group.last)
  }

  /// Switches to a new file.
  func roll(_ writer: inout Writer, isRepair: Bool = false) throws(StorageError) {
    let spare = try takeSpare()
    precondition(spare.number > writer.logFile, "segment numbers must increase")
    let blocksUsed = writer.nextBlock
    let head = LogFileHead(
      logFile: spare.number, blocks: UInt32(spare.blocks), previousFile: writer.logFile,
      previousBlocks: UInt32(writer.nextBlock), identity: identity)
    var payload = ByteWriter(capacity: 128)
    LogRecord.head(head).encode(into: &payload)
    if isRepair { LogRecord.repair.encode(into: &payload) }
    if writer.claim != .none {
      if isRepair, disk.injector.has(.claimForgotten) { writer.claim = .none }
      LogRecord.claim(writer.claim).encode(into: &payload)
    }
    let header = header(.head, writer, flags: 0)
    let encoded = LogGroup.encode(
      payload.bytes, header: header, blocksMin: LogFormat.headBlocks)
    // Sync the head separately, so that recovery can distinguish a torn head from a torn group.
    let file = spare.file.forDurableWrites()
    try persist(encoded.bytes, file, at: 0)
    writer.file = file
    writer.logFile = spare.number
    writer.fileBlocks = spare.blocks
    writer.nextBlock = LogFormat.headBlocks
    writer.mustRoll = false
    advance(&writer, header, encoded.chain)
    index.withLock { index in
      if let last = index.logFiles.indices.last { index.logFiles[last].blocksUsed = blocksUsed }
      index.logFiles.append(
        Index.File(
          number: spare.number, file: spare.file, blocksUsed: 0, begins: header.last))
    }
  }

  private func header(
    _ kind: BlockHeader.Kind, _ writer: Writer, flags: UInt8
  ) -> BlockHeader {
    // The stored commit index must never exceed the last durable entry.
    var state = writer.hardState
    if state.commit > writer.last.index { state.commit = writer.last.index }
    if kind == .group, disk.injector.has(.hardStateNotInGroup) { state = writer.storedState }
    let claims = writer.claim == .none ? 0 : BlockHeader.holdsClaim
    return BlockHeader(
      kind: kind, flags: flags | claims, sequence: writer.sequence + 1, number: 0, count: 0,
      payloadBytes: 0, identity: identityChecksum, last: writer.last, hardState: state,
      previous: writer.chain, bodyChecksum: 0)
  }

  private func advance(_ writer: inout Writer, _ header: BlockHeader, _ chain: UInt32) {
    writer.sequence = header.sequence
    writer.chain = chain
    writer.storedState = header.hardState
  }

  private func publish(_ group: PendingGroup, _ location: GroupLocation) {
    index.withLock { index in
      for change in group.changes {
        switch change {
        case .truncate(let id): index.map.truncate(after: id)
        case .reset(let id): index.map = LogMap(base: id)
        case .claim: break
        case .append(let id):
          precondition(index.map.append(id, at: location), "the entry does not continue the index")
        }
      }
    }
  }
}
