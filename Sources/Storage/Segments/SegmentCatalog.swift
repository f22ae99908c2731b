// SegmentCatalog: the list of a store's segment files, which is itself a row in RocksDB.
//
//   key    FF and "segments", above all other rows
//   value  version u8, next file number u64, then for each file: number u64, series u8, tier u8,
//          timestamp i64, size u64, checksum u128, floor (u16 and bytes); big-endian
//
// From version 2 of the files, a second row has the key FF and "segment version", and as its value
// that version u8 and the timestamp of the first history file with candles i64. The list keeps its
// format, so that an older release gets far enough to report that it is too old.
//
// A third row, FF and "segment starts", has the number u64 and the first timestamp i64 of the history files for which
// it is known. Release 0.4 ignores this row, and never reuses a number.
//
// Invariants:
//   * the catalog changes in the same batch as the state, so both always describe one log index
//   * a file is durable before it is listed, and is removed only after a flush has unlisted it
//   * opening the store removes unlisted files and unlisted ends of files, which a crash left behind
// Not here: choosing the files to write or merge (StateStore+Segments, SegmentMerge).

import Disk
import Glibc
import Synchronization
import Wire

/// A file in the catalog.
struct SegmentEntry: Sendable {
  let file: SegmentFile
  let series: FileSeries
  /// The number of merges that the file's rows have passed through.
  let tier: UInt8
  /// The time of the newest history in the file, in microseconds since 1970.
  let stamp: Int64
  let bytes: Int
  /// The `FileChecksum` of the file.
  let checksum: UInt128
  /// The rows below this key are deleted.
  var floor: [UInt8]
  /// No history in the file is older than this time. It is 0 if that is not known.
  var firstStamp: Int64 = 0

  /// Returns a cursor over the rows in `range` that are not deleted.
  func cursor(_ range: KeyRange, _ cache: SegmentBlockCache?) throws(StorageError) -> SegmentCursor
  {
    let isCut = floor.withUnsafeBytes { compareKeys(range.from, $0) < 0 }
    let own =
      isCut ? KeyRange(from: floor, upTo: Array(range.upTo), reverse: range.isReverse) : range
    return try SegmentCursor(file, own, cache: cache)
  }
}

/// The version of a store's segment files.
struct SegmentVersion: Equatable {
  static let newest: UInt8 = 2

  /// 0 if the store has no catalog yet. It never decreases.
  var number: UInt8 = 0
  /// The files of history with an earlier timestamp have no candles.
  var candlesSince = Int64.max

  var encoded: [UInt8] {
    Packer.bytes(9) {
      $0.u8(number)
      $0.i64(candlesSince)
    }
  }
}

/// The segment files of one store. Thread-safe.
final class SegmentCatalog: Sendable {
  static let key: [UInt8] = [0xFF] + Array("segments".utf8)
  static let versionKey: [UInt8] = [0xFF] + Array("segment version".utf8)
  static let startsKey: [UInt8] = [0xFF] + Array("segment starts".utf8)
  private static let rowVersion: UInt8 = 1

  private struct State {
    /// The listed files. Within a series, they are ordered from oldest to newest.
    var entries: [SegmentEntry] = []
    var nextNumber: UInt64 = 1
    var version = SegmentVersion()
    /// The numbers of the files that a merge or move is reading.
    var claimed: Set<UInt64> = []
    /// For each series, the next file number at the time when `takeGrown` last returned it.
    var examined: [FileSeries: UInt64] = [:]
    /// Unlisted files that the durable catalog may still list, in the order of their unlisting.
    var unlisted: [(file: SegmentFile, bytes: Int)] = []
    /// Unlisted files that only a reader may still need.
    var removable: [SegmentFile] = []
  }

  /// Reserves files for one merge or move, until it is released.
  final class Claim {
    /// The files, oldest first.
    let entries: [SegmentEntry]
    private let catalog: SegmentCatalog

    fileprivate init(_ entries: [SegmentEntry], _ catalog: SegmentCatalog) {
      (self.entries, self.catalog) = (entries, catalog)
    }

    deinit { catalog.state.withLock { $0.claimed.subtract(entries.map(\.file.number)) } }
  }

  let cache = SegmentBlockCache()
  private let state = Mutex(State())

  /// Opens the files that the stored rows list. Removes all others unless `isReadOnly` is set.
  func load(
    _ row: [UInt8]?, version: [UInt8]?, starts: [UInt8]?, from directory: String, isReadOnly: Bool
  ) throws(StorageError) {
    var loaded = State()
    do {
      if let row { loaded = try Self.decode(row, version, directory) }
      var reader = ByteReader(starts ?? [])
      while reader.left > 0 {
        let (number, stamp) = (try reader.u64(), try reader.i64())
        guard let place = loaded.entries.firstIndex(where: { $0.file.number == number }) else {
          continue
        }
        loaded.entries[place].firstStamp = stamp
      }
    } catch let error as WireError where error.isUnknownVersion {
      throw .newerFormat(directory, "the list of segment files")
    } catch {
      throw error as? StorageError
        ?? StorageError(
          directory, "the list of segment files cannot be read (\(error))", isCorruption: true)
    }
    let (found, disk) = (loaded, LinuxDisk())
    state.withLock { $0 = found }
    guard !isReadOnly else { return }
    for entry in found.entries where try entry.file.contents.handle.size() > entry.bytes {
      guard truncate(entry.file.path, entry.bytes) == 0 else {
        throw StorageError(entry.file.path, "cannot remove an unfinished commit", code: errno)
      }
    }
    let listed = Set(found.entries.map { SegmentFile.name($0.file.number) })
    for name in try disk.list(directory) where SegmentFile.isName(name) && !listed.contains(name) {
      try disk.remove(DiskPath.join(directory, name))
    }
  }

  var entries: [SegmentEntry] { state.withLock { $0.entries } }

  /// Every commit must write segment files of at least this version.
  var version: SegmentVersion { state.withLock { $0.version } }

  /// The size of the files that the next flush makes removable.
  var unlistedBytes: Int { state.withLock { $0.unlisted.reduce(0) { $0 + $1.bytes } } }

  func takeNumber() -> UInt64 {
    state.withLock {
      $0.nextNumber += 1
      return $0.nextNumber - 1
    }
  }

  /// Returns cursors over the files that can have rows in `range`, newest first.
  func cursors(_ range: KeyRange) throws(StorageError) -> [RowCursor] {
    let (low, high) = range.kinds
    guard FileSeries.anyOverlaps(low, high) else { return [] }
    var cursors: [RowCursor] = []
    for entry in entries.reversed() where entry.series.overlaps(low, high) {
      cursors.append(try entry.cursor(range, cache))
    }
    return cursors
  }

  /// Looks a key up. Returns `nil` if no file has it, and `.some(nil)` if it is deleted.
  func row(_ key: [UInt8]) throws(StorageError) -> [UInt8]?? {
    guard let kind = key.first, FileSeries.anyOverlaps(kind, kind) else { return .none }
    let range = KeyRange(from: key, upTo: key + [0])
    for entry in entries.reversed() where entry.series.overlaps(kind, kind) {
      let cursor = try entry.cursor(range, cache)
      defer { withExtendedLifetime(cursor) {} }
      if cursor.current.state == .bound { try cursor.advance() }
      if cursor.current.state == .row { return .some(cursor.current.value.map { Array($0) }) }
    }
    return .none
  }

  /// Returns the files of a series if `count` of them are new since it last did.
  func takeGrown(_ series: FileSeries, by count: Int) -> [SegmentEntry]? {
    state.withLock { state in
      let (files, first) = (
        state.entries.filter { $0.series == series }, state.examined[series] ?? 0
      )
      guard files.count(where: { $0.file.number >= first }) >= count else { return nil }
      state.examined[series] = state.nextNumber
      return files
    }
  }

  /// Claims the files of a series that `choose` returns. It gets `nil` in place of a claimed or damaged file.
  func claim(_ series: FileSeries, _ choose: ([SegmentEntry?]) -> [SegmentEntry]) -> Claim? {
    let chosen = state.withLock { state in
      let claimed = state.claimed
      let chosen = choose(
        state.entries.filter { $0.series == series }
          .map { claimed.contains($0.file.number) || $0.file.contents.damage != nil ? nil : $0 })
      state.claimed.formUnion(chosen.map(\.file.number))
      return chosen
    }
    return chosen.isEmpty ? nil : Claim(chosen, self)
  }

  /// Returns whether a merge or a move is reading a file.
  func isClaimed(_ file: SegmentFile) -> Bool {
    state.withLock { $0.claimed.contains(file.number) }
  }

  // MARK: Changing

  /// Returns the row that lists `entries`.
  func encode(_ entries: [SegmentEntry]) -> [UInt8] {
    var writer = ByteWriter(capacity: 16 + 64 * entries.count)
    writer.u8(Self.rowVersion)
    writer.u64(state.withLock { $0.nextNumber })
    for entry in entries {
      writer.u64(entry.file.number)
      writer.u8(entry.series.rawValue)
      writer.u8(entry.tier)
      writer.i64(entry.stamp)
      writer.u64(UInt64(entry.bytes))
      writer.u128(entry.checksum)
      writer.blob16(entry.floor)
    }
    return writer.bytes
  }

  /// Returns the row with the first timestamps of `entries`.
  static func starts(of entries: [SegmentEntry]) -> [UInt8] {
    var writer = ByteWriter()
    for entry in entries where entry.series == .history && entry.firstStamp > 0 {
      writer.u64(entry.file.number)
      writer.i64(entry.firstStamp)
    }
    return writer.bytes
  }

  /// Shows `entries` to readers. Call it after their row has been written.
  func publish(_ entries: [SegmentEntry], _ version: SegmentVersion) {
    let listed = Set(entries.map(\.file.number))
    state.withLock { state in
      state.unlisted += state.entries.filter { !listed.contains($0.file.number) }
        .map { ($0.file, $0.bytes) }
      (state.entries, state.version) = (entries, version)
    }
  }

  /// Runs a flush of the store, after which the files that were unlisted before it are removable.
  func flushing(_ flush: () throws(StorageError) -> Void) throws(StorageError) {
    let covered = Set(state.withLock { $0.unlisted.map(\.file.number) })
    try flush()
    state.withLock { state in
      state.removable += state.unlisted.map(\.file).filter { covered.contains($0.number) }
      state.unlisted.removeAll { covered.contains($0.file.number) }
    }
  }

  /// Returns the path of a removable file that has no readers, and forgets the file.
  func takeRemovable() -> String? {
    state.withLock { state in
      for position in state.removable.indices
      where isKnownUniquelyReferenced(&state.removable[position]) {
        return state.removable.remove(at: position).path
      }
      return nil
    }
  }

  private static func decode(_ row: [UInt8], _ version: [UInt8]?, _ directory: String) throws
    -> State
  {
    var reader = ByteReader(row)
    guard try reader.u8() == rowVersion else { throw WireError.invalid("version") }
    var state = State(nextNumber: try reader.u64(), version: SegmentVersion(number: 1))
    if var fields = version.map({ ByteReader($0) }) {
      state.version = SegmentVersion(number: try fields.u8(), candlesSince: try fields.i64())
    }
    guard state.version.number <= SegmentVersion.newest else { throw WireError.invalid("version") }
    while reader.left > 0 {
      let number = try reader.u64()
      guard let series = FileSeries(rawValue: try reader.u8()) else {
        throw WireError.invalid("series")
      }
      let (tier, stamp) = (try reader.u8(), try reader.i64())
      let bytes = Int(clamping: try reader.u64())
      let mayBeLonger = series == .events && state.version.number >= 2
      state.entries.append(
        SegmentEntry(
          file: try SegmentFile(directory, number: number, bytes: bytes, mayBeLonger: mayBeLonger),
          series: series,
          tier: tier, stamp: stamp, bytes: bytes, checksum: try reader.u128(),
          floor: try reader.blob16()))
    }
    return state
  }
}
