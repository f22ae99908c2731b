// FileRepair: rewrites a damaged file of history from its readable rows and a peer's rows for the rest.
//
// Nodes divide history into files differently, so a gap is described by its keys. A segment file's index gives the
// gap of a data block. Other gaps are found by probing with cursors, which works for any file format.
// Invariants:
//   * the damaged file stays in use until its replacement is complete
//   * a peer's row may be newer than the lost one, so the caller finishes only after the store has caught up with it
// Not here: the file formats (FileRewrite), choosing a peer (Node).

import Disk
import Wire

/// A repair in progress. It is abandoned when it is released. Use it on the thread that takes snapshots.
public final class FileRepair {
  /// The caller's next action.
  public enum Step: Equatable {
    case goOn
    /// Pass a page of these rows from a peer to `supply`.
    case fetch(RowRequest)
    case finish
  }

  private static let rowsPerStep = 2000
  private static let bytesPerStep = 4 << 20
  /// The length of the keys that locate a gap. No key of history is longer.
  private static let probeBytes = 64
  /// A key above all rows.
  private static let end: [UInt8] = [0xFF]

  private let file: any FileRewrite
  private let hasCapacity: (_ bytes: Int) -> Bool
  /// The rows below this key have been written.
  private var position: [UInt8]
  /// The key at which the file is readable again, while rows before it are missing.
  private var gapEnd: [UInt8]?
  /// The number of rows that peers have supplied.
  public private(set) var rowsFetched = 0
  /// The uncompressed size of the peers' rows that were written.
  private var bytesAdded = 0
  private var hasArchive = true

  /// - Throws: unless the disk has space for `bytes`, the size of the damaged file.
  init(
    _ file: any FileRewrite, bytes: Int, _ hasCapacity: @escaping (_ bytes: Int) -> Bool
  ) throws(StorageError) {
    (self.file, self.hasCapacity) = (file, hasCapacity)
    position = file.start
    try requireSpace(bytes)
  }

  /// The name of the damaged file.
  public var name: String { file.name }

  /// Does a few milliseconds of work and returns the caller's next action.
  public func step() throws(StorageError) -> Step {
    // The replacement can be larger than the damaged file, and must leave space for the log.
    try requireSpace(bytesAdded)
    if let request { return .fetch(request) }
    (position, gapEnd) = (gapEnd ?? position, nil)
    let (rows, error) = readRows()
    for row in rows { try file.copy(row) }
    if let last = rows.last { position = last.key + [0] }
    guard let error else { return rows.isEmpty ? .finish : .goOn }
    guard error.isCorruption else { throw error }
    gapEnd = nextBlockEnd() ?? findGapEnd()
    return .goOn
  }

  /// Writes a peer's response to the request that `step` returned.
  ///
  /// - Parameter fetch: adds an archive block to the cache, and returns whether that succeeded. It is needed only to
  ///   leave out the rows that are already archived, so after one failure the repair continues without it.
  public func supply(_ page: RowPage, fetch: (ArchiveBlock) -> Bool = { _ in false })
    throws(StorageError)
  {
    guard let request else { preconditionFailure("no rows were requested") }
    guard page.isLast || !page.rows.isEmpty else {
      throw StorageError(name, "a peer sent an empty page before the end of the rows")
    }
    for row in page.rows {
      guard let value = row.value, !row.key.lexicographicallyPrecedes(max(position, request.from)),
        row.key.lexicographicallyPrecedes(request.upTo)
      else { throw StorageError(name, "a peer sent a row that was not requested") }
      if otherValue(of: row.key, fetch) != value {
        try file.insert((row.key, value))
        bytesAdded += row.key.count + value.count
      }
      position = row.key + [0]
    }
    rowsFetched += page.rows.count
    if page.isLast { position = request.upTo }
  }

  /// Replaces the damaged file. The store must hold every log entry that the supplied rows reflect.
  public func finish() throws(StorageError) { try file.finish() }

  /// Returns `nil` if no other file has the row, or if that cannot be determined.
  private func otherValue(of key: [UInt8], _ fetch: (ArchiveBlock) -> Bool) -> [UInt8]? {
    while true {
      do throws(StorageError) { return try file.otherValue(of: key) } catch {
        guard let block = error.missing else { return nil }
        hasArchive = hasArchive && fetch(block)
        guard hasArchive else { return nil }
      }
    }
  }

  private func requireSpace(_ bytes: Int) throws(StorageError) {
    guard !hasCapacity(bytes) else { return }
    throw StorageError(name, "its repair needs \(bytes) bytes of free space above the reserve")
  }

  /// The missing rows of the first kind that has any. A gap can span kinds that the file never holds.
  private var request: RowRequest? {
    guard let gapEnd else { return nil }
    for kind in file.kinds {
      let (from, upTo) = (max(position, [kind]), min(gapEnd, [kind + 1]))
      if from.lexicographicallyPrecedes(upTo) {
        return RowRequest(from: from, upTo: upTo, times: file.times)
      }
    }
    return nil
  }

  /// Returns the file's next rows, and the error that ended them early.
  private func readRows() -> (rows: [HistoryRow], error: StorageError?) {
    var (rows, bytes) = ([HistoryRow](), 0)
    guard position.lexicographicallyPrecedes(Self.end) else { return (rows, nil) }
    do throws(StorageError) {
      var merged = MergedRows(newestFirst: [try file.cursor(from: position)])
      while rows.count < Self.rowsPerStep, bytes < Self.bytesPerStep, let row = try merged.next() {
        guard let value = row.value else { continue }
        rows.append((Array(row.key), Array(value)))
        bytes += value.count
      }
    } catch {
      return (rows, error)
    }
    return (rows, nil)
  }

  /// Returns the end of the data block at `position`, if the index of a segment file lists it.
  private func nextBlockEnd() -> [UInt8]? {
    guard let cursor = try? file.cursor(from: position) as? SegmentCursor else { return nil }
    defer { withExtendedLifetime(cursor) {} }
    return cursor.unreadBlock.map { Array($0.last) + [0] }
  }

  /// Returns the end of the gap that starts at `position`, by a binary search over keys.
  ///
  /// In a history file, the gap includes the first readable row, because an entry of an archive index also stands for
  /// the rows before it. In a segment file, the probes read no data block, which can be large.
  private func findGapEnd() -> [UInt8] {
    var unreadable = Array(
      (position + repeatElement(0, count: Self.probeBytes)).prefix(Self.probeBytes))
    while true {
      for bit in 0..<8 * Self.probeBytes {
        let key = Self.adding(bit: bit, to: unreadable)
        let probe = try? file.cursor(from: key)
        defer { withExtendedLifetime(probe) {} }
        if probe == nil, key.lexicographicallyPrecedes(Self.end) {
          unreadable = key
        } else if bit == 8 * Self.probeBytes - 1 {
          guard let first = probe?.current, first.state == .row else { return key }
          return Array(first.key) + [0]
        }
      }
    }
  }

  /// Treats a key as a big-endian number and adds one bit, counted from the highest. Returns `end` on overflow.
  private static func adding(bit: Int, to key: [UInt8]) -> [UInt8] {
    var (key, carry) = (key, 0x80 >> (bit % 8))
    for place in (0...bit / 8).reversed() {
      carry += Int(key[place])
      key[place] = UInt8(truncatingIfNeeded: carry)
      carry >>= 8
    }
    return carry == 0 ? key : end
  }
}

private func max(_ a: [UInt8], _ b: [UInt8]) -> [UInt8] { a.lexicographicallyPrecedes(b) ? b : a }

private func min(_ a: [UInt8], _ b: [UInt8]) -> [UInt8] { a.lexicographicallyPrecedes(b) ? a : b }
