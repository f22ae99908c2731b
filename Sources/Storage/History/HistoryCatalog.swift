// HistoryCatalog: the list of a store's history files, which is itself a row in RocksDB.
//
//   key    FF and "history", above all other rows
//   value  version u8, then for each file: name (u16 and bytes), size u64, checksum u128, and the distinct first bytes
//          of its keys (u16 and bytes); big-endian
//
// The checksum is 0 until it is known, because files from release 0.3 are listed without being read.
// Invariant: a file is listed before its rows leave the store. The directory may be ahead of the list, after a crash
// or a rollback to release 0.3, which ignores this row.
// Not here: comparing the list with the directory (HistoryFiles).

import Disk
import Wire

/// The format of the row that lists the history files.
enum HistoryCatalog {
  /// One file.
  struct Entry: Equatable {
    var name: String
    var bytes: Int
    var checksum: UInt128
    /// Listed so that opening the file reads no data block, which could be corrupt.
    var kinds: [UInt8]
  }

  static let key: [UInt8] = [0xFF] + Array("history".utf8)
  private static let version: UInt8 = 1

  static func encode(_ files: [Entry]) -> [UInt8] {
    var writer = ByteWriter(capacity: 1 + 64 * files.count)
    writer.u8(version)
    for file in files {
      writer.text(file.name)
      writer.u64(UInt64(file.bytes))
      writer.u128(file.checksum)
      writer.blob16(file.kinds)
    }
    return writer.bytes
  }

  /// Returns the files that the row lists, or none if the store has no such row.
  static func decode(_ row: [UInt8]?, of directory: String) throws(StorageError) -> [Entry] {
    guard let row else { return [] }
    var reader = ByteReader(row)
    var files: [Entry] = []
    do throws(WireError) {
      guard try reader.u8() == version else { throw .invalid("version") }
      while reader.left > 0 {
        files.append(
          Entry(
            name: try reader.text(limit: 128), bytes: Int(clamping: try reader.u64()),
            checksum: try reader.u128(), kinds: try reader.blob16(limit: 256)))
      }
    } catch {
      if error.isUnknownVersion { throw .newerFormat(directory, "the list of history files") }
      throw StorageError(
        directory, "the list of history files cannot be read (\(error))", isCorruption: true)
    }
    return files
  }
}
