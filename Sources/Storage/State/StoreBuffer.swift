// StoreBuffer: collects row changes in row buffers and commits them to the state store.
//
// Most state rows (balances, counters, candles) change many times per second, and only the latest
// value has to reach the store. History is written once, sorted, in large files.
//
// Invariants:
//   * a read sees every change except the `heldRows`, and never causes a commit
//   * each buffer contains all changes up to one log index, and buffers are committed in order,
//     so the store is always consistent
//   * a buffer is committed only once the Raft log is durable up to its index (`allowCommits`), and
//     the writer has finished with its entries (`finishEntries`)
//   * sealed buffers hold at most `sealedMax` times `bufferBytes`, plus one applied batch each;
//     beyond that the writer commits them itself. The caller limits the batches that wait
//   * if the disk is full, buffers stay in memory and the next commit retries
//   * after a permanent write error all later commits fail
// The buffer needs no log of its own: after a crash, the rows are rebuilt from the Raft log.
// Not here: when the store is flushed to disk (Node), the meaning of rows.

import Disk
import Synchronization
import Wire

/// The buffers that wait to be committed. Thread-safe.
public final class SealedBuffers: Sendable {
  fileprivate struct State {
    /// Newest first.
    var buffers: [RowBuffer] = []
    var bytes = 0
    var index: UInt64
    var commits = 0
    /// The error of the last commit.
    var error: StorageError?
  }

  public let store: StateStore
  fileprivate let state: Mutex<State>
  /// Held during a commit.
  private let committing = Mutex(())
  private let commitLimit = Atomic(UInt64.max)
  private let finishedIndex = Atomic(UInt64.max)

  fileprivate init(_ store: StateStore, index: UInt64) {
    self.store = store
    state = Mutex(State(index: index))
  }

  /// The log index up to which everything has been committed.
  public var writtenIndex: UInt64 { state.withLock { $0.index } }

  /// The number of buffers that have been committed.
  public var commits: Int { state.withLock { $0.commits } }

  /// The error of the last commit, if it failed.
  public var error: StorageError? { state.withLock { $0.error } }

  /// Whether there are buffers to commit, now or after a call to `allowCommits`.
  public var isPending: Bool { state.withLock { !$0.buffers.isEmpty } }

  /// Keeps the changes after a log index in memory. There is no limit until the first call.
  public func allowCommits(upTo index: UInt64) { commitLimit.store(index, ordering: .releasing) }

  /// Like `allowCommits`, but for the last entry that can no longer crash the writer. A recovery must be able to
  /// discard any later one.
  public func finishEntries(upTo index: UInt64) { finishedIndex.store(index, ordering: .releasing) }

  /// Commits the oldest buffer. Returns `false` if there is none, or if it waits for the log or the writer.
  @discardableResult public func commitNext() throws(StorageError) -> Bool {
    try committing.withLock { _ throws(StorageError) in
      if let error, !error.resumesWithFreeSpace { throw error }
      guard let buffer = state.withLock({ $0.buffers.last }),
        buffer.index <= commitLimit.load(ordering: .acquiring),
        buffer.index <= finishedIndex.load(ordering: .acquiring)
      else { return false }
      let first = min(writtenIndex + 1, buffer.index)
      do throws(StorageError) {
        try CrashContext.applying(from: first, through: buffer.index) { () throws(StorageError) in
          if !buffer.isEmpty { try store.commit(buffer) }
        }
      } catch {
        store.condemn(error)
        state.withLock { $0.error = error }
        throw error
      }
      state.withLock { state in
        state.buffers.removeLast()
        state.bytes -= buffer.bytes
        state.commits += 1
        (state.index, state.error) = (buffer.index, nil)
      }
      return true
    }
  }
}

/// A write-behind buffer in front of a `StateStore`. Used by one thread.
public final class StoreBuffer: RowReader {
  /// The limit on sealed buffers, in units of `StateStoreOptions.bufferBytes`.
  static let sealedMax = 4

  private let store: StateStore
  private var active = RowBuffer()
  private var seals = 0
  /// The log index of the last sealed buffer.
  private var sealedIndex: UInt64

  public let sealed: SealedBuffers
  /// Tells another thread to commit `sealed` and to maintain the segment files. If it is `nil`,
  /// `write` does both.
  public var onSeal: (() -> Void)?
  /// Appends the changes up to `waitingIndex` that the writer has held back, because later ones may replace them. It
  /// must not use this buffer.
  public var heldRows: ((inout RowBatch) -> Void)?
  /// The version of the segment files that every node of the cluster can read, or 0 if some cannot
  /// read any. A store never returns to an earlier version.
  public var segmentVersion: UInt8 = 0
  /// The log index up to which changes have been accepted.
  public private(set) var waitingIndex: UInt64
  /// The archive blocks that failed reads needed. They are kept here because a read's caller does
  /// not see the cause. The code that fetches the blocks resets this property.
  public var missing: [ArchiveBlock] = []

  /// Creates an empty buffer in front of `store`, which holds the rows up to log index `index`.
  public init(_ store: StateStore, writtenUpTo index: UInt64) {
    self.store = store
    sealed = SealedBuffers(store, index: index)
    (waitingIndex, sealedIndex) = (index, index)
  }

  /// The log index up to which everything has been written to the store.
  public var writtenIndex: UInt64 { sealed.writtenIndex }

  /// The memory that buffers use.
  public var bytes: Int { active.bytes + sealed.state.withLock { $0.bytes } }

  /// An upper estimate of the bytes that committing and flushing everything would write.
  public var unflushedBytes: Int { bytes + store.memory.memtables }

  /// How close `write` is to blocking, from 0 to 1000. It is 0 while one buffer is committed and
  /// the next one fills, and grows with every batch after that.
  public var compactionDebt: Int {
    let unit = store.options.bufferBytes
    let uncommitted = (bytes - 2 * unit) * 1000 / ((Self.sealedMax - 2) * unit)
    return min(max(uncommitted, store.mergeDebt, store.compactionDebt), 1000)
  }

  /// Buffers the changes of the log entries up to `index`, whose timestamp is `stamp`. If the disk
  /// is full this may throw, but the changes stay buffered.
  ///
  /// - Parameters:
  ///   - more: further changes of the same entries.
  ///   - since: the timestamp of the first of the entries, or 0 if it is not known.
  public func write(
    _ rows: RowBatch, and more: RowBatch = RowBatch(), upTo index: UInt64, since: Int64 = 0,
    at stamp: Int64 = 0
  ) throws(StorageError) {
    precondition(index >= waitingIndex, "batches must be stored in order")
    active.add(rows, since: since, at: stamp)
    active.add(more, since: since, at: stamp)
    waitingIndex = index
    // Without files, a buffer is a single RocksDB batch, which must be well below a memtable's size.
    let limit = store.options.bufferBytes
    guard active.bytes >= (segmentVersion > 0 ? limit : limit / 8) else { return }
    seal()
    guard onSeal != nil else {
      try writeOut()
      return try store.maintainSegments()
    }
    while bytes > Self.sealedMax * limit, try sealed.commitNext() {}
  }

  /// Buffers some of the changes that the next call of `write` completes. The buffer must not end in between.
  public func add(part rows: RowBatch, since: Int64, at stamp: Int64) {
    active.add(rows, since: since, at: stamp)
  }

  /// Makes the `heldRows` readable. Ending a buffer does this too.
  public func addHeldRows() {
    var rows = RowBatch()
    heldRows?(&rows)
    active.add(rows, since: active.firstStamp, at: active.stamp)
  }

  /// Ends the current buffer without waiting for its commit.
  ///
  /// - Returns: the value of `sealed.commits` at which all changes so far are in the store.
  @discardableResult public func seal() -> Int {
    addHeldRows()
    guard !active.isEmpty || waitingIndex > sealedIndex else { return seals }
    let buffer = active
    (buffer.index, buffer.segmentVersion) = (waitingIndex, segmentVersion)
    sealed.state.withLock { state in
      state.buffers.insert(buffer, at: 0)
      state.bytes += buffer.bytes
    }
    (active, sealedIndex, seals) = (RowBuffer(), waitingIndex, seals + 1)
    onSeal?()
    return seals
  }

  /// Commits all changes that do not wait for the log, and blocks until they are in the store.
  public func writeOut() throws(StorageError) {
    seal()
    while try sealed.commitNext() {}
  }

  /// Ends the current buffer with a deletion of the rows with `from <= key < upTo`. The rows stay
  /// visible until the buffer is committed.
  public func remove(_ ranges: [(from: [UInt8], upTo: [UInt8])]) {
    guard !ranges.isEmpty else { return }
    active.removed = ranges.filter { $0.from.lexicographicallyPrecedes($0.upTo) }
    seal()
  }

  /// Ends the current buffer, and returns the rows with `from <= key < upTo` as they are now.
  public func pin(from: [UInt8], upTo: [UInt8]) throws(StorageError) -> PinnedRows {
    seal()
    return try PinnedRows(
      store, sealed.state.withLock { $0.buffers }, KeyRange(from: from, upTo: upTo))
  }

  public func row(_ key: [UInt8]) throws -> [UInt8]? {
    for buffer in buffers {
      defer { withExtendedLifetime(buffer) {} }
      if let record = key.withUnsafeBytes(buffer.record) { return record.value.map { Array($0) } }
    }
    return try read { () throws(StorageError) in try store.row(key) }
  }

  public func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try read { () throws(StorageError) in
      try store.scan(buffers, from: from, upTo: upTo, reverse: reverse, isLocal: false, body)
    }
  }

  public func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try read { () throws(StorageError) in
      try store.scan(buffers, from: from, upTo: upTo, reverse: reverse, isLocal: true, body)
    }
  }

  /// The uncommitted buffers, newest first.
  private var buffers: [RowBuffer] { [active] + sealed.state.withLock { $0.buffers } }

  private func read<Value>(_ read: () throws(StorageError) -> Value) throws -> Value {
    do throws(StorageError) { return try read() } catch {
      if let block = error.missing, !missing.contains(block) { missing.append(block) }
      throw error
    }
  }
}
