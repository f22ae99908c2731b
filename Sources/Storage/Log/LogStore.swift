// LogStore: one node's Raft log, stored in checksummed log files. It also serves as the
// write-ahead log (WAL) of the state store. One thread writes; any thread may read.
//
// Invariants:
//   * data is durable when `write` returns; after a write or sync error, all later writes fail
//   * each byte of a zeroed file is written once, and files are never reused
//   * the index contains only durable entries
//   * a suspect log is never written to
// Lock order: writer, spares, index. Only the writer lock is held while log data is synced.
// Not here: the format (LogFormat), interpreting corruption (LogScanner, GroupScan), the meaning of
// entries, how far the log may be compacted (Replica/Snapshots/LogRetention).

import Disk
import Glibc
import Raft
import Synchronization
import Wire

/// A durable, append-only log.
public final class LogStore: Sendable {
  /// The write position and the state needed to append the next group.
  struct Writer {
    var file: (any DiskFile)?
    var logFile: UInt64 = 0
    var fileBlocks = 0
    var nextBlock = 0
    /// Set after a torn tail. Its blocks cannot be rewritten, so writing resumes in a new file.
    var mustRoll = false
    /// The sequence number of the last group written.
    var sequence: UInt64 = 0
    var chain: UInt32 = 0
    var last = EntryID.zero
    /// The latest hard state, and the hard state stored in the last group.
    var hardState = HardState()
    var storedState = HardState()
    /// The data lost to corruption that peers have not yet restored.
    var claim = LogClaim.none
    /// The pending repair of a suspect log, until `repair` is called.
    var repair: Repair?
    var failure: StorageError?
  }

  /// The plan for `repair`: the files to drop and the sequence number to continue from.
  struct Repair {
    /// The file that contains the first corruption.
    var damaged: UInt64
    var aside: [UInt64] = []
    var sequence: UInt64 = 0
    /// The remaining log, if only a corrupt prefix is to be discarded.
    var rest: LogRemainder?
  }

  /// A zeroed file, ready for use.
  struct Spare {
    var number: UInt64
    var file: any DiskFile
    var blocks: Int
  }

  struct Spares {
    var ready: Spare?
    var nextNumber: UInt64 = 1
  }

  struct Index {
    var map = LogMap(base: .zero)
    /// All files with a head, in order.
    var logFiles: [File] = []

    struct File {
      var number: UInt64
      var file: any DiskFile
      /// The number of blocks that belong to the log. Zero for the active file.
      var blocksUsed: Int
      /// The last entry when the file was started. It becomes the log's base once all earlier
      /// files are compacted.
      var begins: EntryID
    }
  }

  let disk: any Disk
  public let directory: String
  public let identity: LogIdentity
  let identityChecksum: UInt32
  let options: LogOptions
  let writer = Mutex(Writer())
  let spares = Mutex(Spares())
  let index = Mutex(Index())
  private let hasSpare = Atomic(false)
  private let stateIndex = Atomic<UInt64>(0)
  private let syncs = Atomic(0)
  private let written = Atomic(0)

  init(disk: any Disk, directory: String, identity: LogIdentity, options: LogOptions) {
    precondition(
      options.fileBytes % LogFormat.blockBytes == 0
        && options.fileBytes >= 4 * LogFormat.blockBytes
        && options.fileBytes <= LogOptions.fileBytesMax, "invalid segment size")
    self.disk = disk
    self.directory = directory
    self.identity = identity
    identityChecksum = LogFormat.checksum(of: identity)
    self.options = options
  }

  /// The number of log data syncs since the log was opened.
  public var syncCount: Int { syncs.load(ordering: .relaxed) }

  /// The bytes written to files since the log was opened, excluding the zeroing of new files.
  public var bytesWritten: Int { written.load(ordering: .relaxed) }

  /// Whether no spare file is ready. If so, call `prepareSpare()` before the next file
  /// switch.
  public var needsSpare: Bool { !hasSpare.load(ordering: .relaxed) }

  /// Whether a write has failed. The log then rejects all writes until the node restarts.
  public var hasFailed: Bool { writer.withLock { $0.failure != nil } }

  /// The preallocated bytes that can be written even if the disk fills up: the rest of the active
  /// file, plus the spare if it is ready.
  public var preallocatedBytes: Int {
    let rest = writer.withLock { $0.mustRoll ? 0 : max(0, $0.fileBlocks - $0.nextBlock) }
    let ready = spares.withLock { $0.ready.map { $0.blocks - LogFormat.headBlocks } ?? 0 }
    return (rest + ready) * LogFormat.blockBytes
  }

  /// Records that the state store is durable up to `position`, which `compact` never goes beyond.
  /// Pass the applied index from before a completed flush, or from a finished checkpoint.
  /// Thread-safe.
  public func stateIsDurable(upTo position: LogIndex) {
    stateIndex.max(position.value, ordering: .acquiringAndReleasing)
  }

  /// The ids of the entry that precedes the log's first entry (`base`) and of its last entry.
  public var bounds: (base: EntryID, last: EntryID) {
    index.withLock { ($0.map.base, $0.map.last) }
  }

  /// The size of the log's finished files, in bytes.
  public var finishedBytes: Int {
    index.withLock { $0.logFiles.reduce(0) { $0 + $1.blocksUsed } } * LogFormat.blockBytes
  }

  /// Returns the term of an entry from the base to the last entry, or `nil` outside that range.
  public func term(at position: LogIndex) -> Term? { index.withLock { $0.map.term(at: position) } }

  /// Reads durable entries after `position` until their size reaches `bytesMax`. Returns at least
  /// one entry if any exists. Thread-safe.
  ///
  /// - Returns: the ID of the entry at `position`, and the entries that follow it.
  /// - Throws: `StorageError` if `position` was compacted or is past the end, or if the files are
  ///   corrupt or unreadable.
  public func read(
    after position: LogIndex, bytesMax: Int
  ) throws(StorageError) -> (after: EntryID, entries: [Entry]) {
    var entries: [Entry] = []
    var bytes = 0
    var after: EntryID?
    var next = position.next
    while true {
      let wanted: Wanted = try index.withLock { (index) throws(StorageError) in
        try locate(next, index)
      }
      if after == nil { after = wanted.previous }
      guard let span = wanted.span, let file = wanted.file else { break }
      for entry in try load(span, file) where entry.index >= next {
        guard entries.isEmpty || bytes < bytesMax else { break }
        bytes += entry.payload.count + LogFormat.entryRecordBytes
        entries.append(entry)
        next = entry.index.next
      }
      if bytes >= bytesMax { break }
    }
    return (after ?? .zero, entries)
  }

  /// Removes old files whose entries are all at or below `position`, covered by the durable
  /// state (`stateIsDurable`) and outside the trailing window. Keeps the active file, and
  /// ensures that the new base is an entry of the durable state.
  ///
  /// Call this from one thread at a time. Writes continue meanwhile. A concurrent read of a removed file can fail,
  /// but only after `bounds` shows the new base. Thousands of files can be due after a follower's long absence, so
  /// remove only a few per call.
  ///
  /// - Returns: whether more files can be removed.
  @discardableResult
  public func compact(
    upTo position: LogIndex, filesMax: Int = .max
  ) throws(StorageError) -> Bool {
    precondition(filesMax > 0, "filesMax must be positive")
    var removable: (numbers: [UInt64], isMore: Bool) = ([], false)
    try guarded { writer in
      let durable = LogIndex(stateIndex.load(ordering: .acquiring))
      index.withLock { index in
        let position = min(position, durable, windowStart(index.map))
        removable = removableFiles(index, upTo: position, writer, filesMax)
        guard let last = removable.numbers.last else { return }
        index.map.removeFiles(below: last + 1)
        index.logFiles.removeAll { $0.number <= last }
      }
    }
    do throws(StorageError) {
      // Sync after each removal, so that a crash cannot leave a gap.
      for number in removable.numbers { try disk.removeDurably(path(number)) }
    } catch {
      writer.withLock { $0.failure = $0.failure ?? error }
      throw error
    }
    return removable.isMore
  }

  /// Returns about `filesMax` of the oldest removable files, and whether more remain.
  private func removableFiles(
    _ index: Index, upTo position: LogIndex, _ writer: Writer, _ filesMax: Int
  ) -> (numbers: [UInt64], isMore: Bool) {
    var numbers: [UInt64] = []
    var sound = 0
    var newer = index.logFiles.reduce(0) { $0 + $1.blocksUsed } + writer.nextBlock
    for (i, logFile) in index.logFiles.enumerated() where logFile.number < writer.logFile {
      newer -= logFile.blocksUsed
      guard newer * LogFormat.blockBytes >= options.trailingBytes else { break }
      let last = index.map.spans.last { $0.location.logFile == logFile.number }?.last
      if let last, last > position { break }
      if sound >= filesMax { return (Array(numbers.prefix(sound)), true) }
      numbers.append(logFile.number)
      if isSafeBase(index.logFiles[i + 1].begins, index, position) { sound = numbers.count }
    }
    return (Array(numbers.prefix(sound)), false)
  }

  /// Returns whether an entry is safe to use as the log's base. An entry that was or may yet be
  /// replaced is not: if the truncation record were corrupted, it would be mistaken for a committed
  /// entry.
  private func isSafeBase(_ id: EntryID, _ index: Index, _ position: LogIndex) -> Bool {
    id.index <= position && index.map.term(at: id.index) == id.term
  }

  /// Returns the last index before the trailing window, the recent entries that compaction retains
  /// for lagging followers.
  private func windowStart(_ map: LogMap) -> LogIndex {
    let last = map.last.index.value
    return LogIndex(last - min(last, UInt64(options.trailingEntries)))
  }

  /// Preallocates the next file unless one is ready. May be called from a background thread. A
  /// full disk is not fatal: the log continues in the active file, and the next call retries.
  public func prepareSpare() throws(StorageError) {
    do {
      try spares.withLock { (spares) throws(StorageError) in
        if spares.ready == nil { spares.ready = try makeFile(&spares) }
        // Set the flag under the lock. Otherwise the disk thread could take the spare first, and
        // the flag would then be stale.
        hasSpare.store(true, ordering: .relaxed)
      }
    } catch {
      if !error.isFull { writer.withLock { $0.failure = $0.failure ?? error } }
      throw error
    }
  }

  // MARK: For the extensions in LogStore+Writing and LogStore+Opening

  /// Runs a mutation under the writer lock. After one error, all later mutations fail.
  func guarded(
    _ body: (inout Writer) throws(StorageError) -> Void
  ) throws(StorageError) {
    try writer.withLock { (writer) throws(StorageError) in
      if let failure = writer.failure { throw failure }
      do throws(StorageError) {
        try body(&writer)
      } catch {
        writer.failure = error
        throw error
      }
    }
  }

  /// Returns the spare file, creating one if none is ready.
  func takeSpare() throws(StorageError) -> Spare {
    try spares.withLock { (spares) throws(StorageError) in
      hasSpare.store(false, ordering: .relaxed)
      guard let ready = spares.ready else { return try makeFile(&spares) }
      spares.ready = nil
      return ready
    }
  }

  /// Reuses a blank file from an earlier run as the spare. Returns `false` if there already is
  /// one.
  func keepSpare(_ spare: Spare) -> Bool {
    spares.withLock { spares in
      guard spares.ready == nil else { return false }
      spares.ready = spare
      hasSpare.store(true, ordering: .relaxed)
      return true
    }
  }

  /// Writes and syncs. All log data reaches the disk through this function.
  func persist(_ bytes: [UInt8], _ file: any DiskFile, at block: Int) throws(StorageError) {
    try file.write(bytes, at: block * LogFormat.blockBytes)
    if !disk.injector.has(.ackBeforeSync) { try file.sync() }
    if options.addedSyncMicroseconds > 0 { usleep(UInt32(options.addedSyncMicroseconds)) }
    syncs.add(1, ordering: .relaxed)
    written.add(bytes.count, ordering: .relaxed)
  }

  func path(_ number: UInt64) -> String {
    DiskPath.join(directory, LogFormat.fileName(number))
  }

  /// Creates a zero-filled file under a temporary name and then renames it.
  private func makeFile(_ spares: inout Spares) throws(StorageError) -> Spare {
    let number = spares.nextNumber
    let target = path(number)
    let temporary = target + ".tmp"
    if try disk.exists(temporary) { try disk.remove(temporary) }
    // Check the free space first. An attempt that cannot succeed would temporarily use up the space
    // that the state store needs.
    guard try disk.freeBytes(directory) >= options.fileBytes else {
      throw StorageError(target, "cannot create the next log segment", code: ENOSPC)
    }
    do throws(StorageError) {
      let file = try disk.createZeroed(temporary, count: options.fileBytes)
      if number > 1, disk.injector.has(.spareNotZeroed) {
        let old = try disk.open(path(number - 1), writable: false)
        try file.write(try old.read(at: 0, count: options.fileBytes), at: 0)
      }
    } catch {
      try? disk.remove(temporary)
      throw error
    }
    try disk.rename(temporary, to: target)
    try disk.syncDirectory(directory)
    spares.nextNumber += 1
    return Spare(
      number: number, file: try disk.open(target, writable: true),
      blocks: options.fileBytes / LogFormat.blockBytes)
  }

  private struct Wanted {
    var previous: EntryID
    var span: LogMap.Span?
    var file: (any DiskFile)?
  }

  private func locate(_ next: LogIndex, _ index: Index) throws(StorageError) -> Wanted {
    let previous = next.previous
    guard let term = index.map.term(at: previous) else {
      throw StorageError(
        directory,
        "entry \(previous) is not in this log, which holds \(index.map.base) "
          + "to \(index.map.last)")
    }
    var wanted = Wanted(previous: EntryID(term: term, index: previous))
    if let position = index.map.span(holding: next) {
      let span = index.map.spans[position]
      wanted.span = span
      wanted.file = index.logFiles.first { $0.number == span.location.logFile }?.file
    }
    return wanted
  }

  /// Reads and verifies the entries of a span.
  private func load(
    _ span: LogMap.Span, _ file: any DiskFile
  ) throws(StorageError) -> [Entry] {
    let offset = span.location.block * LogFormat.blockBytes
    let bytes = try file.read(at: offset, count: span.location.blocks * LogFormat.blockBytes)
    guard bytes.count == span.location.blocks * LogFormat.blockBytes else {
      throw StorageError(file.path, "offset \(offset): the group here is truncated")
    }
    let image = LogFileImage(number: span.location.logFile, path: file.path, bytes: bytes)
    let expected = GroupExpectation(kind: .group, identity: identityChecksum)
    let scan = GroupScan.next(image, at: 0, limit: image.blocks, expected)
    guard case .group(let group) = scan, group.blocks.count == span.location.blocks else {
      throw StorageError(file.path, "offset \(offset): the group here is damaged")
    }
    // Within a group, a later entry replaces an earlier one with the same index.
    var entries: [Entry] = []
    for case .entry(let entry) in group.records {
      while let last = entries.last, last.index >= entry.index { entries.removeLast() }
      entries.append(entry)
    }
    entries.removeAll { $0.index < span.first || $0.index > span.last }
    // A misdirected write can leave a valid group of this log here that holds other entries.
    guard entries.first?.index == span.first, entries.last?.index == span.last else {
      throw StorageError(file.path, "offset \(offset): found a different group than expected")
    }
    return entries
  }
}
