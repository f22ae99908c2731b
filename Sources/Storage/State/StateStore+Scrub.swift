// StateStore+Scrub: verifies the live store a little at a time, and keeps the position across restarts.
//
//   key    FF and "scrub", above all other rows
//   value  version u8, layer u8, file number u64, last file number u64, next key; big-endian
//
// Invariant: a pass reads every file from the device, never from the page cache or a block cache.
// Not here: recording corruption (StateStore+Damage), the rate of the scrub (Node).

import Disk
import Wire

/// The position of a state store scrub, owned by the caller. A new cursor starts at the beginning.
public struct StateScrubCursor {
  fileprivate enum Layer: UInt8 {
    case tables, segments, history
  }

  /// The part of the cursor that is saved.
  struct Position: Equatable {
    fileprivate var layer = Layer.tables
    /// The number of the next file, or of its move for a history file. A higher one follows if it is gone.
    fileprivate var number: UInt64 = 0
    /// The highest file number when the pass reached the layer. Newer files wait for the next pass, because a busy
    /// node writes them faster than they are scrubbed.
    fileprivate var last: UInt64 = 0
    /// The key at which a segment file is continued.
    fileprivate var next: [UInt8] = []
  }

  fileprivate(set) var position = Position()
  /// The history file that is being read, and the checksum of the part that has been read.
  fileprivate var partial: (file: ImmutableFile, checksum: FileChecksum)?
  /// The bytes that earlier steps have read beyond their share. Some files can only be verified whole.
  fileprivate var excess = 0
  /// Whether the last step has found a fault in the manifest, which RocksDB may just have been replacing.
  fileprivate var doubtsManifest = false
  /// The number of completed passes.
  public fileprivate(set) var rounds = 0

  public init() {}

  fileprivate var isAtStart: Bool { position == Position() }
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
    cursor.position = .init(
      layer: .init(rawValue: layer) ?? .tables, number: number, last: last, next: next)
    // Only a complete pass may clear the marker of an earlier corruption.
    let isSuspect = (try? LinuxDisk().exists(DiskPath.join(path, Self.misreadName))) ?? true
    return isSuspect ? StateScrubCursor() : cursor
  }

  /// Saves a position. It is durable after the next flush.
  public func save(_ cursor: StateScrubCursor) throws(StorageError) {
    var writer = ByteWriter()
    writer.u8(1)
    writer.u8(cursor.position.layer.rawValue)
    writer.u64(cursor.position.number)
    writer.u64(cursor.position.last)
    writer.raw(cursor.position.next)
    try writeBatch { $0.put(Self.scrubKey, writer.bytes) }
  }

  /// The size of all files that a pass reads.
  public var scrubbedBytes: Int {
    segments.entries.reduce(fileBytes + history.bytes) { $0 + $1.bytes }
  }

  /// Reads and verifies about `bytes` more of the files, skipping `damagedFiles`. Any corruption is recorded in
  /// `damage`. Thread-safe.
  public func scrub(_ cursor: inout StateScrubCursor, bytes: Int) throws(StorageError) {
    precondition(bytes > 0, "a scrub step must read at least one byte")
    var left = bytes - cursor.excess
    defer { cursor.excess = max(0, -left) }
    let rounds = cursor.rounds
    while left > 0, cursor.rounds == rounds {
      let share = left
      left -= try recordingCorruption { () throws(StorageError) in
        switch cursor.position.layer {
        case .tables: try scrubTables(&cursor, bytes: share)
        case .segments: try scrubSegments(&cursor.position, bytes: share)
        case .history: try scrubHistory(&cursor)
        }
      }
    }
    guard cursor.rounds > rounds else { return }
    // Failing to remove the marker only makes the next transient error count as corruption.
    found.withLock { found in
      if found == nil { try? Self.forgetCorruption(path, LinuxDisk()) }
    }
  }

  /// Verifies RocksDB's manifest at the start of a pass, and then one table. Returns the bytes read.
  private func scrubTables(_ cursor: inout StateScrubCursor, bytes: Int) throws(StorageError) -> Int
  {
    let tables = liveTables
    if cursor.isAtStart {
      let manifest = try RocksManifest(of: self)
      do { try manifest.verify() } catch {
        if cursor.doubtsManifest { throw error }
        cursor.doubtsManifest = true
        return bytes
      }
      cursor.doubtsManifest = false
      cursor.position = .init(number: 1, last: tables.map(\.number).max() ?? 0)
      return manifest.bytes
    }
    let position = cursor.position
    let later = tables.filter { $0.number >= position.number && $0.number <= position.last }
    guard let table = later.min(by: { $0.number < $1.number }) else {
      cursor.position = .init(
        layer: .segments, last: segments.entries.map(\.file.number).max() ?? 0)
      return 0
    }
    cursor.position.number = table.number + 1
    do { try Self.checkTable(table.path) } catch {
      // A compaction may have removed the table since it was listed.
      if liveTables.contains(where: { $0 == table }) { throw error }
    }
    return table.bytes
  }

  /// Verifies the next blocks of a segment file, whose checksums cover every byte. Returns the bytes read.
  private func scrubSegments(_ position: inout StateScrubCursor.Position, bytes: Int)
    throws(StorageError) -> Int
  {
    let later = segments.entries.filter {
      $0.file.number >= position.number && $0.file.number <= position.last
        && $0.file.contents.damage == nil
    }
    guard let entry = later.min(by: { $0.file.number < $1.file.number }) else {
      position = .init(layer: .history)
      return 0
    }
    let start = entry.file.number == position.number ? position.next : []
    // If eviction fails, the next pass tries again.
    if start.isEmpty { try? entry.file.contents.handle.evictFromCache() }
    let next = try entry.file.verify(from: start, limit: bytes)
    (position.number, position.next) = (entry.file.number + (next == nil ? 1 : 0), next ?? [])
    return min(entry.bytes, bytes)
  }

  /// Reads the next chunk of a history file, and compares the file's checksum after the last one. The checksums of its
  /// blocks do not cover every byte. Returns the bytes read.
  private func scrubHistory(_ cursor: inout StateScrubCursor) throws(StorageError) -> Int {
    // `checkFiles` verifies a file whose checksum is not known yet.
    let next = history.inUse.first {
      $0.moves.upperBound >= cursor.position.number && $0.contents.damage == nil
        && $0.listedChecksum != nil
    }
    guard let file = next else {
      (cursor.position, cursor.partial) = (.init(), nil)
      cursor.rounds += 1
      return 0
    }
    var checksum = FileChecksum()
    if let partial = cursor.partial, partial.file === file.contents { checksum = partial.checksum }
    let count = min(FileChecksum.chunkBytes, file.bytes - checksum.bytes)
    let chunk = try file.contents.readFromDevice(at: checksum.bytes, count: count)
    let hasEnded = checksum.mix(chunk, fileBytes: file.bytes)
    cursor.partial = hasEnded ? nil : (file.contents, checksum)
    guard hasEnded else { return count }
    cursor.position.number = UInt64(file.moves.upperBound) + 1
    guard checksum.value == file.listedChecksum else { throw file.contents.wrongChecksum }
    return count
  }
}
