// Moves old orders, trades and candles to the archive once a day. Queries can still read them.
//
// Invariant: rows leave their files only after the archive and the local index are durable. Rows that a
// crash leaves in both places are moved again.
// Not here: which rows stay local (Market), file formats (Storage), uploads (ArchiveThreads).

import Market
import Storage

/// Moves old history to the archive. Runs in steps on the snapshot thread, interleaved with snapshot work.
struct HistoryMover {
  private static let day: Int64 = 86_400_000_000
  /// Disk space to leave free, in bytes.
  private static let spareBytes = 1 << 30

  private let state: StateStore
  private let archive: ArchiveThreads
  /// The least history that is archived at a time.
  private let archivedBytesMin: Int
  private let queues: NodeQueues
  private let shared: NodeShared
  /// The retention of rows on the local disk, in full periods; 0 keeps them forever.
  private let periods: Int64
  /// The length of a period in microseconds. Rows move at the end of each.
  private let period: Int64
  /// The period seen by the last check; `nil` until the first check after start-up.
  private var lastPeriod: Int64?
  /// The time before which history is old, in microseconds since 1970.
  private var cutoff: Int64 = 0
  private var writer: ArchiveWriter?
  /// Whether an upload is in progress on another thread.
  private var isWaiting = false

  /// Returns `nil` if the node has no archive.
  init?(
    _ settings: HistorySettings, state: StateStore, archive: ArchiveThreads, queues: NodeQueues,
    shared: NodeShared
  ) {
    guard settings.archive != nil else { return nil }
    (self.state, self.archive, self.queues, self.shared) = (state, archive, queues, shared)
    archivedBytesMin = settings.archivedBytesMin
    (periods, period) = Self.age(settings)
  }

  /// Returns the age at which rows are archived, as a number of periods and the length of a period in microseconds.
  /// Zero periods means that rows are never archived.
  static func age(_ settings: HistorySettings) -> (periods: Int64, period: Int64) {
    Drills.historyMilliseconds().map { (1, Int64($0) * 1000) } ?? (Int64(settings.days), day)
  }

  /// Whether `step` has work to do now.
  var isBusy: Bool { writer != nil && !isWaiting }

  /// Starts moving old rows if a new period has begun.
  mutating func startIfDue() {
    // Stagger the nodes, so that the others serve clients undisturbed.
    let id = shared.status.withLock { $0.id }
    let now = (shared.clusterTime - period / 12 * Int64(id.value % 12)) / period
    guard periods > 0, writer == nil, now != lastPeriod else { return }
    defer { lastPeriod = now }
    // On a quiet exchange, history would otherwise stay in memory beyond its period.
    queues.publisher.post(.flush)
    // Skip the first period, so that nodes started together do not move rows together.
    if lastPeriod == nil { return }
    cutoff = (now - periods) * period
    attempt { try $0.startNext() }
  }

  /// Does a few milliseconds of work.
  mutating func step() {
    guard isBusy, let writer else { return }
    attempt { try $0.advance(writer) }
  }

  /// Called when an upload finishes. A failed one is retried in the next period.
  mutating func archived(_ isStored: Bool) {
    isWaiting = false
    if !isStored { writer = nil }
  }

  private mutating func startNext() throws {
    writer = nil
    writer = try state.archiveHistory(
      before: cutoff, bytesMin: archivedBytesMin, series: ArchivableRows.series,
      staysLocal: ArchivableRows.isOpen)
  }

  private mutating func advance(_ writer: ArchiveWriter) throws {
    // With many small accounts the index is a large part of the history.
    guard shared.hasCapacity(toFlush: Self.spareBytes) else {
      self.writer = nil
      return shared.log.warning("not enough disk space to index old history for archiving")
    }
    switch try writer.step() {
    case .goOn: break
    case .store(let object):
      isWaiting = true
      archive.store(object)
    case .done:
      shared.log.notice("\(writer.fileBytes) bytes of old history were archived")
      try startNext()
    }
  }

  /// Runs `body`. After a failure the work is retried in the next period.
  private mutating func attempt(_ body: (inout HistoryMover) throws -> Void) {
    do { try body(&self) } catch {
      writer = nil
      shared.log.error("cannot move old history to the archive: \(error)")
    }
  }
}
