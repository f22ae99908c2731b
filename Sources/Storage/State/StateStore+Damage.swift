// StateStore+Damage: detects and records corrupt blocks in the state store's files.
//
// A block is verified only when it is read, and old history may go unread for years. Copies are
// therefore verified in full before use, and the live store is scrubbed incrementally.
//
// Invariants:
//   * corruption that a read finds fails only that read, and does not stop the store from opening
//   * a condemned store is reopened only if it passes a full verification; otherwise the state is
//     rebuilt from a peer or from the log
//   * if it passes, but is condemned again before a running node completes a scrub, it is not
//     reopened again: a fault that verification misses would otherwise crash the node at every
//     start
// Not here: the node's response to corruption (Node), repairing a file (FileRepair), snapshot files
// (SnapshotStore.scrub).

import CRocksCheck
import CRocksDB
import Disk
import Glibc

/// The position of a state store scrub, owned by the caller. A new cursor starts at the beginning.
public struct StateScrubCursor: Equatable, Sendable {
  fileprivate enum Layer: Equatable {
    case tables
    /// The segment file with this number, or the next higher one.
    case segment(UInt64)
    case history
  }

  fileprivate var layer = Layer.tables
  fileprivate var next: [UInt8] = []
  /// The highest file number when the pass reached the segment files. Newer files wait for the next
  /// pass, because a busy node writes them faster than they are scrubbed.
  fileprivate var lastSegment: UInt64 = 0
  /// The number of completed passes.
  public fileprivate(set) var rounds = 0

  public init() {}

  fileprivate var isAtStart: Bool { next.isEmpty && layer == .tables }

  /// Resumes from `next`, or from the start of `following` if it is `nil`.
  fileprivate mutating func move(to next: [UInt8]?, orElse following: Layer) {
    self.next = next ?? []
    if next == nil { layer = following }
  }
}

extension StateStore {
  /// The marker file in the store's directory that describes the corruption found.
  static let damageName = "damaged"
  /// The marker's name after the store passes a full verification. It is removed once a running
  /// node completes a scrub.
  static let misreadName = "misread"

  /// A corruption that was found since the store was opened and has not been repaired.
  public var damage: StorageError? {
    stateDamage ?? repairableFiles.lazy.compactMap(\.damage).first
  }

  /// The first corruption outside the files of history and events. Only another store removes it.
  public var stateDamage: StorageError? { found.withLock { $0 } }

  /// The names of the damaged files that `repair` can rewrite.
  public var damagedFiles: [String] { repairableFiles.filter { $0.damage != nil }.map(\.name) }

  /// The files of history and events. Outcomes are part of the state.
  private var repairableFiles: [ImmutableFile] {
    segments.entries.filter { !$0.series.isShortLived }.map(\.file.contents)
      + history.inUse.map(\.contents)
  }

  /// Records a corruption error. Ignores other errors.
  func note(_ error: StorageError) {
    guard !isReadOnly, error.isCorruption else { return }
    // The path may be a snapshot's link to the file.
    let name = DiskPath.name(of: error.path)
    if let file = repairableFiles.first(where: { $0.name == name }) { return file.note(error) }
    let isOutcomes = segments.entries.contains { $0.file.contents.name == name }
    let hasLeftStore = !isOutcomes && (SegmentFile.isName(name) || HistoryFiles.isName(name))
    if !hasLeftStore { found.withLock { $0 = $0 ?? error } }
  }

  /// Makes the next `open` verify the entire store, and fail unless it is intact. Ignores errors other than corruption.
  public func condemn(_ error: StorageError) {
    guard !isReadOnly, error.isCorruption else { return }
    found.withLock { found in
      found = found ?? error
      // If the disk is too full for the marker, the corruption will simply be detected again.
      try? LinuxDisk().replace(
        DiskPath.join(path, Self.damageName), with: Array(error.description.utf8))
    }
  }

  /// Throws if the store is marked corrupt, unless verification shows that the error was transient.
  /// The store is verified instead of discarded because it may be the only copy.
  ///
  /// - Complexity: O(bytes of the store) if it is marked corrupt, otherwise O(1).
  static func requireIntact(_ path: String) throws(StorageError) {
    let disk = LinuxDisk()
    let note = DiskPath.join(path, damageName)
    guard try disk.exists(note) else { return }
    let misread = DiskPath.join(path, misreadName)
    let verify = {
      try withReadOnly(path: path) { try ($0 as? StateStore)?.compareChecksums(bytesMax: .max) }
      return true
    }
    let mayServe = try !disk.exists(misread) && (try? verify()) == true
    guard mayServe else {
      let text = try disk.open(note, writable: false).read(at: 0, count: 4096)
      throw StorageError(
        path, "was found damaged (\(String(decoding: text, as: UTF8.self)))", isCorruption: true)
    }
    try disk.rename(note, to: misread)
    try disk.syncDirectory(path)
  }

  /// Removes the corruption markers from a store that has since been fully verified
  /// (`withReadOnly`).
  static func forgetCorruption(_ path: String, _ disk: any Disk) throws(StorageError) {
    for name in [damageName, misreadName] {
      let note = DiskPath.join(path, name)
      guard try disk.exists(note) else { continue }
      try disk.remove(note)
      try disk.syncDirectory(path)
    }
  }

  /// Reads and verifies about `bytes` more of the rows from the device, skipping `damagedFiles`. Any
  /// corruption is recorded in `damage`. Thread-safe.
  public func scrub(_ cursor: inout StateScrubCursor, bytes: Int) throws(StorageError) {
    precondition(bytes > 0, "a scrub step must read at least one byte")
    if cursor.isAtStart { Self.evictFromCache(path) }
    try recordingCorruption { () throws(StorageError) in try scrubLayer(&cursor, bytes: bytes) }
    // Failing to remove the marker only makes the next transient error count as corruption.
    guard cursor.isAtStart else { return }
    found.withLock { found in
      if found == nil { try? Self.forgetCorruption(path, LinuxDisk()) }
    }
  }

  private func scrubLayer(_ cursor: inout StateScrubCursor, bytes: Int) throws(StorageError) {
    var left = bytes
    while case .segment(let number) = cursor.layer {
      let later = segments.entries.filter {
        $0.file.number >= number && $0.file.number <= cursor.lastSegment
          && $0.file.contents.damage == nil
      }
      guard let entry = later.min(by: { $0.file.number < $1.file.number }) else {
        cursor.move(to: nil, orElse: .history)
        break
      }
      let file = entry.file
      let next = try file.verify(from: file.number == number ? cursor.next : [], limit: left)
      cursor.layer = .segment(file.number)
      cursor.move(to: next, orElse: .segment(file.number + 1))
      // One step covers several small files.
      left -= entry.bytes
      if next != nil || left <= 0 { return }
    }
    guard cursor.layer == .history else {
      cursor.lastSegment = segments.entries.map(\.file.number).max() ?? 0
      return cursor.move(to: try readBlocks(from: cursor.next, bytes: bytes), orElse: .segment(0))
    }
    cursor.move(to: try history.read(from: cursor.next, bytes: bytes), orElse: .tables)
    if cursor.isAtStart { cursor.rounds += 1 }
  }

  /// Verifies the segment or history file with this name, if the store has one. Any corruption is
  /// recorded in `damage`.
  public func verify(file name: String) throws(StorageError) {
    let path = DiskPath.join(path, name)
    try recordingCorruption { () throws(StorageError) in
      _ = try segments.entries.first { $0.file.path == path }?.file.verify()
      try history.check(path)
    }
  }

  /// Verifies every block of RocksDB's tables in a store that has no writer.
  static func checkTables(_ path: String) throws(StorageError) {
    if let trouble = cr_check(path) {
      defer { free(trouble) }
      throw StorageError(path, "failed verification", rocksDB: String(cString: trouble))
    }
  }

  /// Reads about `bytes` of rows from `start`, which verifies their blocks.
  ///
  /// - Returns: the key to resume from, or `nil` at the end.
  private func readBlocks(from start: [UInt8], bytes: Int) throws(StorageError) -> [UInt8]? {
    let options: OpaquePointer = rocksdb_readoptions_create()
    defer { rocksdb_readoptions_destroy(options) }
    rocksdb_readoptions_set_fill_cache(options, 0)
    let iterator: OpaquePointer = rocksdb_create_iterator(opened, options)
    defer { rocksdb_iter_destroy(iterator) }
    start.withRocksBytes { rocksdb_iter_seek(iterator, $0, $1) }
    var left = bytes
    while rocksdb_iter_valid(iterator) != 0 {
      var count = 0
      _ = rocksdb_iter_value(iterator, &count)
      left -= count
      let key = rocksdb_iter_key(iterator, &count)
      left -= count
      // Appending a zero byte gives the smallest key after this one.
      if left <= 0 { return [UInt8](UnsafeRawBufferPointer(start: key, count: count)) + [0] }
      rocksdb_iter_next(iterator)
    }
    try call("cannot read all rows") { rocksdb_iter_get_error(iterator, &$0) }
    return nil
  }

  /// Evicts the table files from the page cache, so that the next reads come from the device. If
  /// eviction fails, a later pass tries again.
  static func evictFromCache(_ path: String) {
    let disk = LinuxDisk()
    for name in (try? disk.list(path)) ?? [] where isTable(name) {
      // The store can delete files at any time.
      try? disk.open(DiskPath.join(path, name), writable: false).evictFromCache()
    }
  }
}
