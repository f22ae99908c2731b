// StoreBuffer: collects row changes in memory segments and commits them to the state store.
//
// Most state rows (balances, counters, candles) change many times per second, and only the latest
// value has to reach the store. History is written once, sorted, in large files.
//
// Invariants:
//   * a read sees every change, and never causes a commit
//   * each segment contains all changes up to one log index, and segments are committed in order,
//     so the store is always consistent
//   * sealed segments hold at most `sealedMax` times `segmentBytes`, plus one applied batch each;
//     beyond that the writer commits them itself
//   * if the disk is full, segments stay in memory and the next commit retries
//   * after a permanent write error all later commits fail
// The buffer needs no log of its own: after a crash, the rows are rebuilt from the Raft log.
// Not here: when the store is flushed to disk (Node), the meaning of rows.

import Disk
import Synchronization
import Wire

/// The segments that wait to be committed. Thread-safe.
public final class SealedSegments: Sendable {
  fileprivate struct State {
    /// Newest first.
    var segments: [MemorySegment] = []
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

  fileprivate init(_ store: StateStore, index: UInt64) {
    self.store = store
    state = Mutex(State(index: index))
  }

  /// The log index up to which everything has been committed.
  public var writtenIndex: UInt64 { state.withLock { $0.index } }

  /// The number of segments that have been committed.
  public var commits: Int { state.withLock { $0.commits } }

  /// The error of the last commit, if it failed.
  public var error: StorageError? { state.withLock { $0.error } }

  /// Commits the oldest segment. Returns `false` if there is none.
  @discardableResult public func commitNext() throws(StorageError) -> Bool {
    try committing.withLock { _ throws(StorageError) in
      if let error, !error.resumesWithFreeSpace { throw error }
      guard let segment = state.withLock({ $0.segments.last }) else { return false }
      do throws(StorageError) {
        if !segment.isEmpty { try store.commit(segment) }
      } catch {
        state.withLock { $0.error = error }
        throw error
      }
      state.withLock { state in
        state.segments.removeLast()
        state.bytes -= segment.bytes
        state.commits += 1
        (state.index, state.error) = (segment.index, nil)
      }
      return true
    }
  }
}

/// A write-behind buffer in front of a `StateStore`. Used by one thread.
public final class StoreBuffer: RowReader {
  /// The limit on sealed segments, in units of `StateStoreOptions.segmentBytes`.
  static let sealedMax = 4

  private let store: StateStore
  private var active = MemorySegment()
  private var seals = 0
  /// The log index of the last sealed segment.
  private var sealedIndex: UInt64

  public let sealed: SealedSegments
  /// Tells another thread to commit `sealed` and to maintain the segment files. If it is `nil`,
  /// `write` does both.
  public var onSeal: (() -> Void)?
  /// Whether history, events and outcomes go to segment files, which releases before behaviour
  /// version 8 cannot read. A store that has such files ignores this and always writes them.
  public var writesFiles = false
  /// The log index up to which changes have been accepted.
  public private(set) var waitingIndex: UInt64
  /// The archive block that a failed read needed. It is kept here because the read's caller does
  /// not see the cause. The code that fetches the block resets this property.
  public var missing: ArchiveBlock?

  /// Creates an empty buffer in front of `store`, which holds the rows up to log index `index`.
  public init(_ store: StateStore, writtenUpTo index: UInt64) {
    self.store = store
    sealed = SealedSegments(store, index: index)
    (waitingIndex, sealedIndex) = (index, index)
  }

  /// The log index up to which everything has been written to the store.
  public var writtenIndex: UInt64 { sealed.writtenIndex }

  /// The memory that segments use.
  public var bytes: Int { active.bytes + sealed.state.withLock { $0.bytes } }

  /// An upper estimate of the bytes that committing and flushing everything would write.
  public var unflushedBytes: Int { bytes + store.memory.memtables }

  /// How close `write` is to blocking, from 0 to 1000. It is 0 while one segment is committed and
  /// the next one fills, and grows with every batch after that.
  public var compactionDebt: Int {
    let unit = store.options.segmentBytes
    let uncommitted = (bytes - 2 * unit) * 1000 / ((Self.sealedMax - 2) * unit)
    return min(max(uncommitted, store.mergeDebt, store.compactionDebt), 1000)
  }

  /// Buffers the changes of the log entries up to `index`, whose timestamp is `stamp`. If the disk
  /// is full this may throw, but the changes stay buffered.
  public func write(_ rows: RowBatch, upTo index: UInt64, at stamp: Int64 = 0) throws(StorageError)
  {
    precondition(index >= waitingIndex, "batches must be stored in order")
    active.add(rows, at: stamp)
    waitingIndex = index
    // Without files, a segment is a single RocksDB batch, which must be well below a memtable's size.
    let limit = store.options.segmentBytes
    guard active.bytes >= (writesFiles ? limit : limit / 8) else { return }
    seal()
    guard onSeal != nil else {
      try writeOut()
      return try store.maintainSegments()
    }
    while bytes > Self.sealedMax * limit, try sealed.commitNext() {}
  }

  /// Ends the current segment without waiting for its commit.
  ///
  /// - Returns: the value of `sealed.commits` at which all changes so far are in the store.
  @discardableResult public func seal() -> Int {
    guard !active.isEmpty || waitingIndex > sealedIndex else { return seals }
    let segment = active
    (segment.index, segment.writesFiles) = (waitingIndex, writesFiles)
    sealed.state.withLock { state in
      state.segments.insert(segment, at: 0)
      state.bytes += segment.bytes
    }
    (active, sealedIndex, seals) = (MemorySegment(), waitingIndex, seals + 1)
    onSeal?()
    return seals
  }

  /// Commits all changes, and blocks until they are in the store.
  public func writeOut() throws(StorageError) {
    seal()
    while try sealed.commitNext() {}
  }

  /// Ends the current segment with a deletion of the rows with `from <= key < upTo`. The rows stay
  /// visible until the segment is committed.
  public func remove(_ ranges: [(from: [UInt8], upTo: [UInt8])]) {
    guard !ranges.isEmpty else { return }
    active.removed = ranges.filter { $0.from.lexicographicallyPrecedes($0.upTo) }
    seal()
  }

  public func row(_ key: [UInt8]) throws -> [UInt8]? {
    for segment in segments {
      defer { withExtendedLifetime(segment) {} }
      if let record = key.withUnsafeBytes(segment.record) { return record.value.map { Array($0) } }
    }
    return try read { () throws(StorageError) in try store.row(key) }
  }

  public func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try read { () throws(StorageError) in
      try store.scan(segments, from: from, upTo: upTo, reverse: reverse, isLocal: false, body)
    }
  }

  public func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try read { () throws(StorageError) in
      try store.scan(segments, from: from, upTo: upTo, reverse: reverse, isLocal: true, body)
    }
  }

  /// The uncommitted segments, newest first.
  private var segments: [MemorySegment] { [active] + sealed.state.withLock { $0.segments } }

  private func read<Value>(_ read: () throws(StorageError) -> Value) throws -> Value {
    do throws(StorageError) { return try read() } catch {
      missing = missing ?? error.missing
      throw error
    }
  }
}
