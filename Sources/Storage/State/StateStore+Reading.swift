// StateStore+Reading: reads that combine all layers of the store.
//
// From newest to oldest, the layers are row buffers, segment files, RocksDB and history files.
// Invariant: rows only move to older layers, and appear there before they leave the newer one. A
// read opens the layers from newest to oldest, so it never misses a row that is moving.
// Not here: moving rows (StateStore+Segments, StateStore+History).

import Disk
import Wire

extension StateStore {
  public func row(_ key: [UInt8]) throws(StorageError) -> [UInt8]? {
    try recordingCorruption { () throws(StorageError) in
      if let change = try segments.row(key) { return change }
      if let value = try ownRow(key) { return value }
      return try history.row(key)
    }
  }

  public func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try scan([], from: from, upTo: upTo, reverse: reverse, isLocal: false, body)
  }

  public func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try scan([], from: from, upTo: upTo, reverse: reverse, isLocal: true, body)
  }

  /// Scans the store as if the row buffers, newest first, had been committed. `isLocal` skips
  /// archived rows.
  func scan(
    _ memory: [RowBuffer], from: [UInt8], upTo: [UInt8], reverse: Bool, isLocal: Bool,
    _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws(StorageError) {
    guard from.lexicographicallyPrecedes(upTo) else { return }
    let range = KeyRange(from: from, upTo: upTo, reverse: reverse)
    var cursors = RowBufferCursor.all(in: memory, range) { $0.runs(kind: $1) }
    try recordingCorruption { () throws(StorageError) in
      cursors += try segments.cursors(range)
      cursors.append(try RocksCursor(self, range))
      cursors += try history.cursors(range, isLocal: isLocal)
      try Self.scan(cursors, reverse: reverse, body)
    }
  }

  /// Scans the rows of cursors that are given newest first.
  static func scan(
    _ cursors: [RowCursor], reverse: Bool,
    _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws(StorageError) {
    var rows = MergedRows(newestFirst: cursors, reverse: reverse)
    // These buffers are reused for the next row unless `body` retained them.
    var (key, value): ([UInt8], [UInt8]) = ([], [])
    while let row = try rows.next() {
      guard let bytes = row.value else { continue }
      key.refill(row.key)
      value.refill(bytes)
      guard body(key, value) else { return }
    }
  }
}

extension [UInt8] {
  /// Replaces the contents, reusing the storage if it is unshared and large enough.
  fileprivate mutating func refill(_ bytes: UnsafeRawBufferPointer) {
    // Fast path: most rows of one kind have the same length.
    if count == bytes.count { return withUnsafeMutableBytes { $0.copyMemory(from: bytes) } }
    removeAll(keepingCapacity: true)
    append(contentsOf: bytes)
  }
}
