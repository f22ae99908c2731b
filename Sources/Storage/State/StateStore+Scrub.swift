// StateStore+Scrub: verifies the live store a little at a time, and keeps the position across restarts.
//
//   key    FF and "scrub", above all other rows
//   value  version u8, layer u8, segment number u64, last segment number u64, next key; big-endian
//
// Not here: recording corruption (StateStore+Damage), the rate of the scrub (Node).

import CRocksDB
import Disk
import Wire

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
  private static let scrubKey: [UInt8] = [0xFF] + Array("scrub".utf8)

  /// The position that was last saved, or the beginning. A pass over a large store takes days.
  public var savedScrubCursor: StateScrubCursor {
    guard var reader = (try? ownRow(Self.scrubKey)).map({ ByteReader($0) }),
      (try? reader.u8()) == 1,
      let layer = try? reader.u8(), let number = try? reader.u64(), let last = try? reader.u64(),
      let next = try? reader.raw(reader.left)
    else { return StateScrubCursor() }
    var cursor = StateScrubCursor()
    cursor.layer = layer == 0 ? .tables : layer == 1 ? .segment(number) : .history
    (cursor.lastSegment, cursor.next) = (last, next)
    // Only a complete pass may clear the marker of an earlier corruption.
    let isSuspect = (try? LinuxDisk().exists(DiskPath.join(path, Self.misreadName))) ?? true
    return isSuspect ? StateScrubCursor() : cursor
  }

  /// Saves a position. It is durable after the next flush.
  public func save(_ cursor: StateScrubCursor) throws(StorageError) {
    let (layer, number): (UInt8, UInt64) =
      switch cursor.layer {
      case .tables: (0, 0)
      case .segment(let number): (1, number)
      case .history: (2, 0)
      }
    var writer = ByteWriter()
    writer.u8(1)
    writer.u8(layer)
    writer.u64(number)
    writer.u64(cursor.lastSegment)
    writer.raw(cursor.next)
    try writeBatch { $0.put(Self.scrubKey, writer.bytes) }
  }

  /// The size of all files that a pass reads.
  public var scrubbedBytes: Int {
    segments.entries.reduce(fileBytes + history.bytes) { $0 + $1.bytes }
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
}
