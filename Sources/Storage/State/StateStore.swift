// StateStore: stores the rows of the replicated state in RocksDB, and history in files beside it.
//
// Invariants:
//   * there is one column family and one WriteBatch per call, so each write is atomic across a
//     crash
//   * there is no write-ahead log: unflushed data is lost on a crash and replayed from the Raft log
//   * a compaction starts only if there is enough disk space; for a flush, the caller checks
//   * no iterator or read outlives the call that created it, or RocksDB would abort on close
// Not here: the meaning of rows, and when to flush (the caller, which compacts the log only after a
// completed flush).
// Why one column family: with several, killing the process leaves them at different batches
// (observed with RocksDB 7.8.3).

import CRocksCheck
import CRocksDB
import Disk
import Glibc
import Synchronization
import Wire

/// Size limits of a `StateStore`. The defaults use at most about 100 MiB of memory, excluding the
/// archive cache and the row buffers of a `StoreBuffer`.
public struct StateStoreOptions: Sendable {
  /// The size of the block cache, which also holds indexes and filters.
  public var cacheBytes = 32 << 20
  /// The size of one memtable. At most `writeBuffers` exist at a time.
  public var writeBufferBytes = 16 << 20
  public var writeBuffers = 2
  /// The maximum number of open table files.
  public var openFilesMax = 256
  /// The free disk space that a compaction requires in addition to the size of its input.
  public var spareBytes = 8 << 20
  /// The size limit of a merged file of history. S3 allows 156 GiB in parts of the size that backups use.
  public var historyFileBytes = 128 << 30
  /// The size above which a merged file bypasses the page cache and has a second level of index blocks.
  var largeFileBytes = 64 << 20
  /// The uncompressed size of an archive block, the unit in which rows are fetched.
  public var archiveBlockBytes = 64 << 10
  /// The approximate size of an archive object, the unit in which rows are uploaded.
  public var archiveObjectBytes = 8 << 20
  /// The size of the cache of fetched archive rows. The default holds about 200 blocks.
  public var archiveCacheBytes = 32 << 20
  /// The memory at which a row buffer is sealed. The default holds about 45,000 requests.
  public var bufferBytes = 32 << 20
  /// The number of segment files that are merged into one.
  var mergeWidth = 8
  /// Called between the steps of commits and merges.
  var reached: @Sendable (SegmentStep) -> Void = { _ in }

  public init() {}
}

/// A key-value store on RocksDB. Thread-safe.
public final class StateStore: RowReader, @unchecked Sendable {  // RocksDB is thread-safe
  public let path: String
  private var database: OpaquePointer?
  private let cache: OpaquePointer
  private let writeOptions: OpaquePointer
  private let readOptions: OpaquePointer
  /// Held while a batch is built and written, and while a checkpoint is created.
  private let writing = Mutex(())
  let segments = SegmentCatalog()
  /// The writer of the newest event file, while commits continue it. Held during a commit, and by other
  /// work that needs that file to keep its size. It is taken before `writing`.
  let eventWriter = Mutex<SegmentWriter?>(nil)
  var options: StateStoreOptions { history.options }
  /// The gate that delays compactions until there is disk space. `nil` for a read-only store.
  private let room: OpaquePointer?
  var isReadOnly: Bool { room == nil }
  /// The files of rows moved out of the store. Reads still include them.
  let history: HistoryFiles
  /// The first corruption outside the files that can be repaired.
  let found = Mutex<StorageError?>(nil)
  /// See `takeSystemFailure`.
  let failed = Mutex<StorageError?>(nil)
  /// The key ranges deleted since the last flush.
  let removed = Mutex<[(from: [UInt8], upTo: [UInt8])]>([])

  private init(
    path: String, database: OpaquePointer, history: HistoryFiles, cache: OpaquePointer,
    room: OpaquePointer? = nil
  ) {
    self.path = path
    self.history = history
    self.room = room
    self.database = database
    self.cache = cache
    writeOptions = rocksdb_writeoptions_create()
    rocksdb_writeoptions_disable_WAL(writeOptions, 1)
    readOptions = rocksdb_readoptions_create()
  }

  deinit {
    close()
    rocksdb_readoptions_destroy(readOptions)
    rocksdb_writeoptions_destroy(writeOptions)
    rocksdb_cache_destroy(cache)
    if let room { cr_room_destroy(room) }
  }

  /// Opens a store, creating an empty one if necessary. A condemned store is verified first.
  ///
  /// - Throws: `StorageError` if the store cannot be opened or is corrupt.
  public static func open(
    path: String, options: StateStoreOptions = StateStoreOptions()
  ) throws(StorageError) -> StateStore {
    try requireSpace(path)
    try requireIntact(path)
    let history = HistoryFiles(path, options: options)
    let cache = RocksSettings.makeCache(bytes: options.cacheBytes)
    let settings = RocksSettings.make(options, cache: cache)
    defer { rocksdb_options_destroy(settings) }
    cr_free_gradually(
      UnsafeMutableRawPointer(settings), UInt64(RemovedFile.bytesPerStep),
      Int64(RemovedFile.bytesPerSecond))
    let room = cr_room_create(
      UnsafeMutableRawPointer(settings), path, UInt64(options.spareBytes))
    var failure: UnsafeMutablePointer<CChar>?
    let database = rocksdb_open(settings, path, &failure)
    guard failure == nil, let database else {
      rocksdb_cache_destroy(cache)
      cr_room_destroy(room)
      throw error(path, "cannot open the state store", failure)
    }
    removeInfoLogs(path)
    let store = StateStore(
      path: path, database: database, history: history, cache: cache, room: room)
    try store.loadCatalogs()
    return store
  }

  /// Returns whether a file is one of the store's table, segment or history files, which are
  /// immutable.
  static func isTable(_ name: String) -> Bool {
    name.hasSuffix(".sst") || name.hasSuffix(".idx") || SegmentFile.isName(name)
  }

  /// Removes the RocksDB info logs that earlier releases left in the directory.
  private static func removeInfoLogs(_ path: String) {
    let disk = LinuxDisk()
    for name in (try? disk.list(path)) ?? [] where name.hasPrefix("LOG") {
      try? disk.remove(DiskPath.join(path, name))
    }
  }

  /// Opens a store that has no writer, such as a checkpoint, without modifying it. Verifies every
  /// block before calling `body`, so success shows that the store is intact even if it was marked
  /// corrupt.
  ///
  /// - Parameter isCompared: skips the verification, because the caller checks the files'
  ///   checksums.
  /// - Complexity: O(bytes of the store).
  public static func withReadOnly<T>(
    path: String, isCompared: Bool = false, _ body: (any RowReader) throws -> T
  ) throws -> T {
    try withReadOnly(
      path: path, checksTables: !isCompared, historyBytesMax: isCompared ? 0 : .max, body)
  }

  /// Like `withReadOnly(path:isCompared:_:)`, but verifies RocksDB's tables and the other files
  /// separately. Of the latter, it skips those above `historyBytesMax`.
  static func withReadOnly<T>(
    path: String, checksTables: Bool, historyBytesMax: Int, _ body: (any RowReader) throws -> T
  ) throws -> T {
    var options = StateStoreOptions()
    options.cacheBytes = 8 << 20
    // The page cache may still hold the bad data.
    if try LinuxDisk().exists(DiskPath.join(path, damageName)) { evictFromCache(path) }
    if checksTables { try checkTables(path) }
    let history = HistoryFiles(path)
    let cache = RocksSettings.makeCache(bytes: options.cacheBytes)
    let settings = RocksSettings.make(options, cache: cache)
    defer { rocksdb_options_destroy(settings) }
    var failure: UnsafeMutablePointer<CChar>?
    let database = rocksdb_open_for_read_only(settings, path, 0, &failure)
    guard failure == nil, let database else {
      rocksdb_cache_destroy(cache)
      throw error(path, "cannot read this checkpoint", failure)
    }
    let store = StateStore(path: path, database: database, history: history, cache: cache)
    defer { store.close() }
    try store.loadCatalogs()
    for file in history.inUse where file.bytes <= historyBytesMax { try file.check() }
    for entry in store.segments.entries where entry.bytes <= historyBytesMax {
      _ = try entry.file.verify()
    }
    do { return try body(store) } catch { throw store.takeSystemFailure() ?? error }
  }

  /// Throws if the disk is too full to open the store. Opening writes a few small files, and
  /// RocksDB 7.8.3 aborts the process if the disk is full.
  private static func requireSpace(_ path: String) throws(StorageError) {
    let disk = LinuxDisk()
    let isThere = try disk.exists(path)
    // If this lookup fails, opening will fail too, and RocksDB will report the cause.
    guard let free = try? disk.freeBytes(isThere ? path : DiskPath.parent(of: path) ?? ".") else {
      return
    }
    guard free >= 1 << 20 else {
      throw StorageError(path, "cannot open the state store", code: ENOSPC)
    }
  }

  /// Writes a batch to RocksDB atomically. It is visible on return and durable after the next flush.
  /// Rows that belong in segment files must be written through a `StoreBuffer`.
  ///
  /// - Throws: `StorageError` if RocksDB rejects the write, for example after a failed background
  ///   flush.
  public func write(_ rows: RowBatch) throws(StorageError) {
    guard !rows.isEmpty else { return }
    try writeBatch { batch in
      for position in 0..<rows.count { rows.withChange(at: position) { batch.add($0, $1) } }
    }
  }

  /// Deletes RocksDB's rows with `from <= key < upTo`.
  ///
  /// - Complexity: O(1). The next flush deletes the files that lie entirely within the range, and
  ///   compactions reclaim the rest.
  public func remove(from: [UInt8], upTo: [UInt8]) throws(StorageError) {
    try writeBatch { $0.remove(from: from, upTo: upTo) }
  }

  /// Builds and writes a batch, and calls `done` if that succeeds. No other write or checkpoint
  /// happens in between.
  func writeBatch(
    _ build: (inout RocksBatch) -> Void, then done: () -> Void = {}
  ) throws(StorageError) {
    try writing.withLock { _ throws(StorageError) in
      var batch = RocksBatch()
      build(&batch)
      let (handle, ranges) = (batch.handle, batch.removed)
      try write("cannot write") { rocksdb_write(opened, writeOptions, handle, &$0) }
      _ = consume batch
      removed.withLock { $0 += ranges }
      done()
    }
  }

  /// Reads a row from RocksDB alone.
  func ownRow(_ key: [UInt8]) throws(StorageError) -> [UInt8]? {
    var value: [UInt8]?
    try call("cannot read") { failure in
      key.withRocksBytes { bytes, count in
        let pinned = rocksdb_get_pinned(opened, readOptions, bytes, count, &failure)
        guard let pinned else { return }
        defer { rocksdb_pinnableslice_destroy(pinned) }
        var length = 0
        let start = rocksdb_pinnableslice_value(pinned, &length)
        value = [UInt8](UnsafeRawBufferPointer(start: start, count: length))
      }
    }
    return value
  }

  /// Blocks until all earlier writes are durable.
  public func flush() throws(StorageError) {
    let gone = removed.withLock { $0 }
    let options: OpaquePointer = rocksdb_flushoptions_create()
    defer { rocksdb_flushoptions_destroy(options) }
    rocksdb_flushoptions_set_wait(options, 1)
    try segments.flushing { () throws(StorageError) in
      try write("cannot flush") { rocksdb_flush(opened, options, &$0) }
    }
    self.options.reached(.flushed)
    try dropFiles(gone)
  }

  /// Creates a durable, hard-linked copy of the current state in a new directory. The parent
  /// directory must exist.
  ///
  /// - Returns: the segment and history files, whose checksums are already known.
  @discardableResult
  public func checkpoint(to directory: String) throws(StorageError) -> [SnapshotManifest.File] {
    var maker: OpaquePointer?
    try call("cannot create a checkpoint") {
      maker = rocksdb_checkpoint_object_create(opened, &$0)
    }
    guard let maker else { return [] }
    defer { rocksdb_checkpoint_object_destroy(maker) }
    let entries = try eventWriter.withLock { open throws(StorageError) in
      // The snapshot shares the file, so it must not grow any more.
      open = nil
      return try writing.withLock { _ throws(StorageError) in
        try call("cannot create a checkpoint in \(directory)") {
          rocksdb_checkpoint_create(maker, directory, 0, &$0)
        }
        // A file is not removed while it is referenced.
        return segments.entries
      }
    }
    var files: [SnapshotManifest.File] = []
    for entry in entries {
      let name = SegmentFile.name(entry.file.number)
      try LinuxDisk().link(entry.file.path, to: DiskPath.join(directory, name))
      files.append(SnapshotManifest.File(name: name, bytes: entry.bytes, checksum: entry.checksum))
    }
    // The history files hold the rows that were moved out before the checkpoint.
    return files + (try history.link(to: directory))
  }

  /// Flushes and closes. Later calls trap; a second `close()` does nothing.
  public func close() {
    guard let database else { return }
    if let room {
      // Cancel any compaction that is waiting for disk space, because closing would wait for it.
      rocksdb_cancel_all_background_work(database, 0)
      cr_room_end(room)
    }
    eventWriter.withLock { $0 = nil }
    rocksdb_close(database)
    self.database = nil
    while let path = segments.takeRemovable() { try? LinuxDisk().remove(path) }
  }

  /// RocksDB's memory use by component, in bytes.
  public var memory: (cache: Int, memtables: Int, tableReaders: Int) {
    (
      rocksdb_cache_get_usage(cache), property("rocksdb.cur-size-all-mem-tables"),
      property("rocksdb.estimate-table-readers-mem")
    )
  }

  /// RocksDB's total memory use, in bytes.
  public var memoryBytes: Int { memory.cache + memory.memtables + memory.tableReaders }

  /// An estimate of the number of rows.
  public var estimatedRows: Int { property("rocksdb.estimate-num-keys") }

  /// The total size of the live table files.
  public var fileBytes: Int { property("rocksdb.live-sst-files-size") }

  /// How close RocksDB is to delaying writes because compaction lags, from 0 to 1000.
  public var compactionDebt: Int {
    RocksSettings.compactionDebt(
      levelZeroFiles: textProperty("rocksdb.num-files-at-level0"),
      pendingBytes: property("rocksdb.estimate-pending-compaction-bytes"))
  }

  var opened: OpaquePointer {
    guard let database else { preconditionFailure("the state store is closed") }
    return database
  }

  /// Reads a number that RocksDB reports only as text.
  private func textProperty(_ name: String) -> Int {
    guard let text = rocksdb_property_value(opened, name) else { return 0 }
    defer { rocksdb_free(text) }
    return Int(String(cString: text)) ?? 0
  }

  private func property(_ name: String) -> Int {
    var value: UInt64 = 0
    guard rocksdb_property_int(opened, name, &value) == 0 else { return 0 }
    return Int(clamping: value)
  }

  func call(
    _ message: String, _ body: (inout UnsafeMutablePointer<CChar>?) -> Void
  ) throws(StorageError) {
    var failure: UnsafeMutablePointer<CChar>?
    body(&failure)
    guard failure != nil else { return }
    let error = Self.error(path, message, failure)
    note(error)
    throw error
  }

  /// Like `call`. RocksDB rejects all writes once a compaction has met corruption, so the store is then condemned.
  private func write(
    _ message: String, _ body: (inout UnsafeMutablePointer<CChar>?) -> Void
  ) throws(StorageError) {
    do { try call(message, body) } catch {
      condemn(error)
      throw error
    }
  }

  private static func error(
    _ path: String, _ message: String, _ failure: UnsafeMutablePointer<CChar>?
  ) -> StorageError {
    guard let failure else { return StorageError(path, message) }
    defer { rocksdb_free(failure) }
    return StorageError(path, message, rocksDB: String(cString: failure))
  }
}

extension [UInt8] {
  /// Calls `body` with a pointer and length for RocksDB's C API. The pointer is never null.
  func withRocksBytes<R>(
    _ body: (UnsafePointer<CChar>, Int) throws -> R
  ) rethrows -> R {
    let count = self.count
    return try (isEmpty ? [0] : self).withUnsafeBufferPointer { buffer in
      try buffer.withMemoryRebound(to: CChar.self) { bytes in
        guard let start = bytes.baseAddress else {
          preconditionFailure("a non-empty array must have storage")
        }
        return try body(start, count)
      }
    }
  }
}
