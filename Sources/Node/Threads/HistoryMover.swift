// Moves old orders, trades and candles to history files once a day, and those files to the archive.
// Queries can still read them. Old segment files are converted whole; rows in RocksDB (candles, and
// history from before behaviour version 8) are copied and then deleted one by one.
//
// Invariant: rows leave their source only after their file is durable. Rows that a crash leaves in
// both places are moved again.
// Not here: selecting old rows (Market), file formats (Storage).

import Market
import Schema
import Storage

/// Moves old history out of the state store. Runs in steps on the snapshot thread, interleaved with snapshot work.
struct HistoryMover {
  /// Rows deleted per batch.
  private static let rowsMax = 1024
  private static let day: Int64 = 86_400_000_000
  /// The number of deleted rows that triggers a compaction.
  private static let compactedRows = 200_000
  /// Disk space to leave free, in bytes.
  private static let spareBytes = 1 << 30

  private enum Work {
    case move(HistoryFileWriter)
    case delete(HistoryFileWriter)
    /// Converting old segment files; `nil` until the next ones are chosen.
    case convert(HistoryFileWriter?)
    /// Merging history files; `nil` until the next merge is chosen.
    case merge(HistoryFileWriter?)
    case archive(ArchiveWriter)
  }

  private let state: StateStore
  private let archive: ArchiveThreads
  /// The size at which files are archived; `nil` without an archive.
  private let archivedBytesMin: Int?
  private let queues: NodeQueues
  private let shared: NodeShared
  /// The retention of rows in the store, in full periods; 0 keeps them forever.
  private let periods: Int64
  /// The length of a period in microseconds. Rows move at the end of each.
  private let period: Int64
  /// The period seen by the last check; `nil` until the first check after start-up.
  private var lastPeriod: Int64?
  /// The time before which history is old, in microseconds since 1970.
  private var cutoff: Int64 = 0
  private var archivable = ArchivableRows(before: 0)
  private var work: Work?
  /// When the current move began.
  private var since: Int64 = 0
  /// Whether an upload is in progress on another thread.
  private var isWaiting = false
  /// The rows deleted since the last compaction.
  private var deleted: (count: Int, from: [UInt8], upTo: [UInt8]) = (0, [], [])

  init(
    _ settings: HistorySettings, state: StateStore, archive: ArchiveThreads, queues: NodeQueues,
    shared: NodeShared
  ) {
    (self.state, self.archive, self.queues, self.shared) = (state, archive, queues, shared)
    archivedBytesMin = settings.archive.map { _ in settings.archivedBytesMin }
    let drill = Drills.historyMilliseconds().map { Int64($0) * 1000 }
    (periods, period) = drill.map { (1, $0) } ?? (Int64(settings.days), Self.day)
    shared.historyBytes.store(state.historyBytes, ordering: .relaxed)
  }

  /// Whether `step` has work to do now.
  var isBusy: Bool { work != nil && !isWaiting }

  /// Starts moving old rows if a new period has begun.
  mutating func startIfDue() {
    // Stagger the nodes, so that the others serve clients undisturbed.
    let (id, behaviour) = shared.status.withLock { ($0.id, $0.behaviour) }
    let now = (shared.clusterTime - period / 12 * Int64(id.value % 12)) / period
    // Older versions do not include history files in snapshots.
    guard periods > 0, work == nil, now != lastPeriod,
      behaviour >= Behaviour.users
    else { return }
    defer { lastPeriod = now }
    // On a quiet exchange, history would otherwise stay in memory beyond its period.
    queues.publisher.post(.flush)
    // Skip the first period, so that nodes started together do not move rows together.
    if lastPeriod == nil { return }
    cutoff = (now - periods) * period
    archivable = ArchivableRows(before: cutoff)
    attempt { try $0.move() }
  }

  /// Does a few milliseconds of work.
  mutating func step() {
    guard isBusy, let work else { return }
    attempt { try $0.advance(work) }
  }

  /// Called when an upload finishes. A failed file is retried in the next period.
  mutating func archived(_ isStored: Bool) {
    isWaiting = false
    if !isStored { work = nil }
  }

  private mutating func advance(_ now: Work) throws {
    switch now {
    case .move(let copy):
      if try copy.step() { return }
      report(copy)
      work = .delete(copy)
    case .delete(let copy):
      let rows = try copy.take(Self.rowsMax)
      if deleted.count >= Self.compactedRows || rows.isEmpty { compact() }
      if let first = rows.first, let last = rows.last {
        if deleted.count == 0 { deleted.from = first.key }
        deleted.count += rows.count
        deleted.upTo = last.key
        try state.forget(rows)
      } else if copy.isFull {
        try move()
      } else {
        work = .convert(nil)
      }
    case .convert(let copy?):
      if try copy.step() { return }
      report(copy)
      work = .convert(nil)
    case .convert(nil):
      since = SystemClock.monotonic()
      let copy = try state.moveSegmentsToHistory(before: cutoff, hasCapacity)
      work = copy.map { .convert($0) } ?? .merge(nil)
    case .merge(let copy?):
      if try !copy.step() { work = .merge(nil) }
    case .merge(nil):
      shared.historyBytes.store(state.historyBytes, ordering: .relaxed)
      work = try state.mergeHistory(hasCapacity).map { .merge($0) }
      guard work == nil, let bytesMin = archivedBytesMin else { return }
      work = try state.archiveHistory(
        bytesMin: bytesMin, series: ArchivableRows.series, staysLocal: ArchivableRows.isOpen
      )
      .map { .archive($0) }
    case .archive(let writer): try advance(writer)
    }
  }

  private mutating func advance(_ writer: ArchiveWriter) throws {
    // With many small accounts the index is a large part of the file.
    guard shared.hasCapacity(toFlush: Self.spareBytes) else {
      work = nil
      return shared.log.warning(
        "not enough disk space to index a history file for archiving")
    }
    switch try writer.step() {
    case .goOn: break
    case .store(let object):
      isWaiting = true
      archive.store(object)
    case .done:
      shared.log.notice("a history file of \(writer.fileBytes) bytes was archived")
      work = .merge(nil)
    }
  }

  private func hasCapacity(_ bytes: Int) -> Bool {
    shared.hasCapacity(toFlush: bytes + Self.spareBytes)
  }

  private func report(_ copy: HistoryFileWriter) {
    guard copy.count > 0 else { return }
    let took = (SystemClock.monotonic() - since) / 1000
    shared.log.notice(
      "\(copy.count) rows of old history were copied out of the state store in \(took) ms")
  }

  private mutating func compact() {
    if deleted.count > 0 { state.compact(from: deleted.from, upTo: deleted.upTo) }
    deleted.count = 0
  }

  /// Starts moving the remaining old rows.
  private mutating func move() throws {
    // Without space to move rows, still try archiving, which needs less space and frees some.
    work = .merge(nil)
    let bytes = min(state.fileBytes, StateStoreOptions().historyFileBytes)
    guard shared.hasCapacity(toFlush: bytes + Self.spareBytes) else {
      return shared.log.warning("not enough disk space to move old history out of the state store")
    }
    since = SystemClock.monotonic()
    let archivable = archivable
    work = .move(try state.moveToHistory { try archivable.next(in: $0) })
  }

  /// Runs `body`. After a failure the work is retried in the next period.
  private mutating func attempt(_ body: (inout HistoryMover) throws -> Void) {
    do { try body(&self) } catch {
      work = nil
      shared.log.error("cannot move old history out of the state store: \(error)")
    }
  }
}
