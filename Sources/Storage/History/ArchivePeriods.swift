// ArchivePeriods: the time at which the history of each archive index ends, which is itself a row in RocksDB.
//
//   key    FF and "archive periods", above all other rows
//   value  for each move: its number u32 and the timestamp of its newest history i64; big-endian
//
// A repair uses it to leave out the indexes that cannot have its rows. Moves by release 0.4 are not listed, and may
// have rows of any time before the next listed one.
// Not here: the repair (FileRewrite, StateStore+Repair).

import Disk
import Wire

/// The ends of the periods of a store's archive indexes.
struct ArchivePeriods {
  private static let key: [UInt8] = [0xFF] + Array("archive periods".utf8)

  /// Oldest first.
  private(set) var ends: [(move: UInt32, stamp: Int64)] = []

  init(of store: StateStore) throws(StorageError) {
    var reader = ByteReader(try store.ownRow(Self.key) ?? [])
    while let move = try? reader.u32(), let stamp = try? reader.i64() { ends.append((move, stamp)) }
  }

  /// Writes the row with one more move.
  func add(move: UInt32, endingAt stamp: Int64, to batch: inout RocksBatch) {
    var writer = ByteWriter()
    for end in ends + [(move, stamp)] {
      writer.u32(end.move)
      writer.i64(end.stamp)
    }
    batch.put(Self.key, writer.bytes)
  }
}
