// StateStore+Removal: reclaims the disk space of deleted key ranges.
//
// RocksDB 7.8 is slow to compact a deleted range, and compactions wait for free space, so a full
// disk would stay full. Files that lie entirely within the range are therefore deleted directly.
// Invariant: a file is deleted only after the range deletion is flushed; otherwise a crash would
// bring back part of the range.
// Not here: deleting rows (StateStore.remove).

import CRocksDB
import Disk

extension StateStore {
  /// Deletes the table files that lie entirely within the given, durably deleted ranges.
  func dropFiles(_ ranges: [(from: [UInt8], upTo: [UInt8])]) throws(StorageError) {
    for range in ranges {
      // RocksDB treats the upper bound as inclusive.
      let last = Self.key(below: range.upTo)
      if range.from.lexicographicallyPrecedes(last) {
        try call("cannot delete files") { failure in
          range.from.withRocksBytes { low, lowCount in
            last.withRocksBytes { high, highCount in
              rocksdb_delete_file_in_range(opened, low, lowCount, high, highCount, &failure)
            }
          }
        }
      }
      removed.withLock { all in all.removeAll { $0 == range } }
    }
  }

  /// Returns a key just below `key`.
  private static func key(below key: [UInt8]) -> [UInt8] {
    guard let last = key.last else { return [] }
    let start = key.dropLast()
    return last == 0 ? Array(start) : start + [last - 1] + [UInt8](repeating: 0xFF, count: 32)
  }
}
