// ArchiveWriter: converts old history into archive objects and a local index that replaces its
// files.
//
// Invariants:
//   * the index becomes visible only after the caller has stored every object; until then the files
//     are unchanged
//   * the same files always produce the same objects, so a retry leaves no orphans
//   * a block holds rows of one series, and the row that follows it stays in the index, so the last
//     row of each series is always local
// Not here: the formats (ArchiveBlock), storing objects (Node), the definition of a series
// (Market).

import Disk
import Wire

/// An object to store permanently in the archive.
public struct ArchiveObject: Sendable {
  /// The SHA-256 of the bytes, in hexadecimal.
  public let name: String
  public let bytes: [UInt8]
}

/// Archives some files incrementally.
public final class ArchiveWriter {
  /// The caller's next action.
  public enum Step {
    case goOn
    /// Store this object durably in the archive before the next step.
    case store(ArchiveObject)
    case done
  }

  private static let rowsPerStep = 2000

  /// The size of the files.
  public let fileBytes: Int
  /// The number of rows so far.
  public private(set) var rowCount = 0
  private let store: StateStore
  private var files: HistoryFiles { store.history }
  private let moves: ClosedRange<UInt32>
  private var rows: MergedRows
  private let release: () throws(StorageError) -> Void
  private let seriesOf: (HistoryRow) -> RowSeries?
  private let index: TableWriter
  private var isRead = false
  /// The rows collected for the next block.
  private var run: (series: RowSeries?, rows: [HistoryRow], bytes: Int) = (nil, [], 0)
  private var object: [UInt8] = []
  /// The index entries that are waiting for the object's hash, and their total size.
  private var waiting: (entries: [IndexEntry], bytes: Int) = ([], 0)

  /// - Parameters:
  ///   - cursors: the rows, newest first.
  ///   - release: removes the source of the rows. Called once the index is visible and listed.
  init(
    _ cursors: [RowCursor], bytes: Int, moves: ClosedRange<UInt32>, of store: StateStore,
    series: @escaping (HistoryRow) -> RowSeries?,
    release: @escaping () throws(StorageError) -> Void = {}
  ) throws(StorageError) {
    index = try TableWriter(store.history.temporary(moves), cache: store.history.cache)
    (self.store, fileBytes, self.moves, seriesOf) = (store, bytes, moves, series)
    rows = MergedRows(newestFirst: cursors)
    self.release = release
  }

  /// Archives the next rows, which takes a few milliseconds, and returns the caller's next action.
  public func step() throws(StorageError) -> Step {
    if isRead {
      try index.finish()
      // If a crash left the store older than its index, it would mistake old trades for the latest ones.
      try store.flush()
      _ = try files.take(index.path, moves: moves, isArchived: true)
      store.options.reached(.indexRenamed)
      try store.listHistory()
      try release()
      return .done
    }
    let rows = try store.recordingCorruption { () throws(StorageError) in
      try self.rows.copyRows(Self.rowsPerStep)
    }
    for row in rows { add(row) }
    rowCount += rows.count
    isRead = rows.isEmpty
    if isRead { endRun() }
    guard isRead || object.count + waiting.bytes >= files.options.archiveObjectBytes else {
      return .goOn
    }
    return try endObject().map(Step.store) ?? .goOn
  }

  /// Runs to the end, or until `limit` objects exist, and returns the objects by name instead of storing them.
  /// For benchmarks and tests, which keep the archive in memory.
  package func run(limit: Int = .max) throws(StorageError) -> [String: [UInt8]] {
    var objects: [String: [UInt8]] = [:]
    while objects.count < limit {
      switch try step() {
      case .goOn: break
      case .store(let object): objects[object.name] = object.bytes
      case .done: return objects
      }
    }
    return objects
  }

  private func add(_ row: HistoryRow) {
    let series = seriesOf(row)
    if series != run.series || run.bytes >= files.options.archiveBlockBytes { endRun() }
    run.series = series
    run.rows.append(row)
    run.bytes += row.key.count + row.value.count
  }

  private func endRun() {
    let (series, rows, bytes) = run
    run = (nil, [], 0)
    // Keep a short run in the index: archiving it would save little space and cost a request.
    guard let series, let last = rows.last, rows.count > 1,
      bytes >= files.options.archiveBlockBytes / 64
    else {
      waiting.entries += rows.map { IndexEntry(row: $0) }
      waiting.bytes += bytes
      return
    }
    let packed = ArchiveBlock.bytes(of: rows.dropLast())
    let block = ArchiveBlock(
      hash: [], offset: object.count, length: packed.count, checksum: CRC32C.of(packed))
    let names = series.isByName ? rows.dropLast().map { CRC32C.of($0.key) } : []
    let gap = IndexEntry.Gap(block: block, first: rows[0].key, names: names)
    waiting.entries.append(IndexEntry(row: last, gap: gap))
    waiting.bytes += last.key.count + last.value.count + 4 * names.count
    object += packed
  }

  /// Writes the waiting entries to the index. Returns their object, or `nil` if they have no
  /// blocks.
  private func endObject() throws(StorageError) -> ArchiveObject? {
    let (hash, bytes, entries) = (SHA256.of(object), object, waiting.entries)
    (object, waiting) = ([], ([], 0))
    for var entry in entries {
      entry.gap?.block.hash = hash
      try index.put(RowChange(key: entry.row.key, value: entry.encoded))
    }
    return bytes.isEmpty ? nil : ArchiveObject(name: Hex.encode(hash), bytes: bytes)
  }
}
