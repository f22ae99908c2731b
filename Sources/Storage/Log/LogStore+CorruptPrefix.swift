// LogStore+CorruptPrefix: discards a corrupt log prefix that the durable state already covers. The
// log then starts after that prefix, as after a compaction, and needs no claim.
//
// Invariants:
//   * the remainder is a suffix of the original log: intact groups, chained to the end
//   * no readable group anywhere in the log is newer than the remainder's end
//   * the remainder starts after an entry of the durable state and still includes that state's last
//     entry, so the state covers everything discarded
// Not here: corruption beyond the state, which leaves a claim (LogStore.repair, LogClaim).

import Disk
import Raft

/// The part of a log that remains after its corrupt prefix is discarded.
struct LogRemainder: Sendable {
  var found: ScannedLog
  /// The entry after which the log must be rewritten, because its first remaining file is
  /// corrupt. `nil` if all remaining files are intact.
  var applied: EntryID?
}

extension LogStore {
  /// The scratch directory in which `repair` rewrites a log. Safe to delete after a crash.
  static let workName = "rewritten"

  /// Skips the corrupt prefix of a suspect log if the state store covers it. Changes no files: call
  /// `repair` afterwards to remove the prefix.
  ///
  /// - Parameter applied: the last entry that is durable in the state store.
  /// - Returns: the remaining log, with no claim for this corruption. Returns `nil` and changes
  ///   nothing if the log is intact or the corruption extends beyond the state.
  /// - Complexity: O(bytes of the log after the corruption).
  public func discardCorruptPrefix(below applied: EntryID) throws(StorageError) -> RecoveredLog? {
    guard let plan = writer.withLock({ $0.repair }), plan.rest == nil,
      let rest = try rest(after: plan.damaged, applied), rest.found.ends(with: plan.sequence)
    else { return nil }
    try adopt(rest.found)
    writer.withLock { $0.repair = Repair(damaged: plan.damaged, rest: rest) }
    return recovered(tail: .clean)
  }

  /// Returns the intact files after the corruption, if the state covers all entries before them.
  /// Otherwise returns the log starting just after the corruption, within the corrupt file.
  private func rest(after damage: UInt64, _ applied: EntryID) throws(StorageError) -> LogRemainder?
  {
    var damaged = damage
    var next: UInt64? = damage
    while let first = next {
      let found = try scan(from: first)
      guard let damage = found.damage else {
        guard found.holds(applied), let whole = found.beginning(below: applied) else { break }
        return LogRemainder(found: whole == first ? found : try scan(from: whole))
      }
      damaged = number(of: damage, found) ?? first
      next = found.numbers.first { $0 > first && $0 >= damaged }
    }
    let found = try scan(from: damaged, skipsCorruption: true)
    guard found.damage == nil, found.logFiles.first?.number == damaged,
      found.map.base.index <= applied.index, found.holds(applied),
      found.bytes(after: applied) <= LogOptions.fileBytesMax
    else { return nil }
    return LogRemainder(found: found, applied: applied)
  }

  private func scan(from first: UInt64, skipsCorruption: Bool = false) throws(StorageError)
    -> ScannedLog
  {
    try LogScanner.scan(
      disk: disk, directory: directory, from: first, skipsCorruption: skipsCorruption)
  }

  /// Removes the corrupt prefix on disk, so that the next start finds only `rest`.
  func begin(with rest: LogRemainder) throws(StorageError) {
    var found = rest.found
    if let applied = rest.applied {
      let number = try rewrite(found, after: applied)
      found = try scan(from: number)
      try adopt(found)
    }
    guard let first = found.logFiles.first?.number else {
      preconditionFailure("a log must have a segment")
    }
    // Sync after each removal, so that a crash cannot leave a gap.
    for name in try disk.list(directory) {
      guard let number = LogFormat.fileNumber(name), number < first else { continue }
      try disk.remove(path(number))
      try disk.syncDirectory(directory)
    }
    try removeBlankFiles(found)
  }

  /// Rewrites the entries after `applied` into one new file that supersedes all others. The
  /// file is built in a scratch directory and then renamed, which makes the switch atomic.
  private func rewrite(_ found: ScannedLog, after applied: EntryID) throws(StorageError) -> UInt64 {
    var options = LogOptions(fileBytes: found.bytes(after: applied))
    options.reserve = self.options.reserve
    let work = DiskPath.join(directory, Self.workName)
    try disk.removeTree(work)
    try disk.makeDirectory(work)
    let number = spares.withLock { $0.nextNumber }
    let copy = LogStore(disk: disk, directory: work, identity: identity, options: options)
    copy.spares.withLock { $0.nextNumber = number }
    copy.index.withLock { $0.map = LogMap(base: applied) }
    copy.writer.withLock { writer in
      writer.sequence = found.newestSequence
      writer.last = applied
      writer.hardState = found.hardState
    }
    // Keep any earlier claim: the entries that it covers are still missing.
    if found.claim != .none, !disk.injector.has(.claimForgotten) {
      copy.writer.withLock { $0.claim = found.claim }
    }
    try copy.requireSpare()
    try copy.guarded { (writer) throws(StorageError) in try copy.roll(&writer, isRepair: true) }
    var position = applied.index
    while position < found.map.last.index {
      let entries = try read(after: position, bytesMax: 1 << 20).entries
      guard let end = entries.last else { break }
      try copy.write([LogWrite(sequence: 0, entries: entries)])
      position = end.index
    }
    precondition(
      copy.writer.withLock { $0.logFile } == number, "the rewritten log must fit in one segment")
    try disk.rename(copy.path(number), to: path(number))
    try disk.syncDirectory(directory)
    try disk.removeTree(work)
    return number
  }
}

extension ScannedLog {
  fileprivate func holds(_ id: EntryID) -> Bool { map.term(at: id.index) == id.term }

  /// Returns the first file whose base entry is at or before `id` and is still in the log. A
  /// base that was later replaced is unsafe: if the truncation record were corrupted, it would be
  /// mistaken for a committed entry.
  fileprivate func beginning(below id: EntryID) -> UInt64? {
    logFiles.first { $0.header.last.index <= id.index && holds($0.header.last) }?.number
  }

  /// Returns whether the log ends with the newest readable group. A newer group elsewhere is a
  /// misdirected write and may be the very data that was lost. A torn last group is allowed,
  /// because it was never acknowledged.
  fileprivate func ends(with newest: UInt64) -> Bool {
    sequence + (tail == .torn ? 1 : 0) >= newest
  }

  /// Returns a file size that fits all entries after `id`. Rewriting merges groups, so few
  /// blocks are partly filled.
  fileprivate func bytes(after id: EntryID) -> Int {
    let blocks = map.spans.reduce(0) { $0 + ($1.last > id.index ? $1.location.blocks : 0) }
    return (blocks + blocks / 128 + 16) * LogFormat.blockBytes
  }
}
