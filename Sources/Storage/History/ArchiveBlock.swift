// ArchiveBlock: the format of archived rows, and of the index entries that stay on local disk.
//
//   object  concatenated blocks; named after its SHA-256
//   block   gzip of: version u8, then each row's key (u16 and bytes) and value (u32 and bytes)
//   entry   a row of the index file, under its original key. Either 0 and the row's value, or:
//           1, the block that holds the preceding rows (object, offset u32, length u32, CRC32C
//           u32), their first key (u16 and bytes), the CRC32C of each key if the rows are looked
//           up by name (count u32, then u32 each), and the row's value
//
// Invariant: a fetched block is accepted only if it matches the checksum in the index.
// Not here: grouping rows into blocks (ArchiveWriter), where objects are stored (Node).

import Support
import Wire

/// The location of a block of rows in the archive.
public struct ArchiveBlock: Hashable, Sendable {
  private static let version: UInt8 = 1
  /// The limit on a block's uncompressed size, far above any real block.
  private static let bytesMax = 16 << 20

  /// The SHA-256 of the object.
  public internal(set) var hash: [UInt8]
  /// The block's byte offset within the object.
  public let offset: Int
  public let length: Int
  let checksum: UInt32

  /// The name of the object.
  public var object: String { Hex.encode(hash) }

  static func bytes(of rows: some Sequence<HistoryRow>) -> [UInt8] {
    var writer = ByteWriter(capacity: 64 << 10)
    writer.u8(version)
    for row in rows {
      writer.blob16(row.key)
      writer.blob32(row.value)
    }
    return Gzip.compress(writer.bytes, effort: 6)
  }

  /// Verifies and decodes the fetched bytes of this block.
  func rows(in bytes: [UInt8]) throws(WireError) -> [HistoryRow] {
    guard bytes.count == length, CRC32C.of(bytes) == checksum,
      let plain = Gzip.expand(bytes, bytesMax: Self.bytesMax)
    else { throw .invalid("checksum") }
    var reader = ByteReader(plain)
    guard try reader.u8() == Self.version else { throw .invalid("version of a block") }
    var rows: [HistoryRow] = []
    while reader.left > 0 {
      rows.append((try reader.blob16(), try reader.blob32(limit: Self.bytesMax)))
    }
    return rows
  }
}

extension ArchiveBlock {
  init(from reader: inout ByteReader) throws(WireError) {
    self.init(
      hash: try reader.raw(32), offset: Int(try reader.u32()), length: Int(try reader.u32()),
      checksum: try reader.u32())
  }

  func write(to writer: inout ByteWriter) {
    writer.raw(hash)
    writer.u32(UInt32(offset))
    writer.u32(UInt32(length))
    writer.u32(checksum)
  }
}

/// A row kept on local disk, with a reference to the archived rows that precede it.
struct IndexEntry {
  /// The archived rows, whose keys run from `first` up to the entry's key.
  struct Gap {
    var block: ArchiveBlock
    var first: [UInt8]
    /// The CRC32C of each key. Empty unless the rows are looked up by name.
    var names: [UInt32]
  }

  var row: HistoryRow
  var gap: Gap?

  /// The value stored in the index under the row's key.
  var encoded: [UInt8] {
    var writer = ByteWriter(capacity: row.value.count + 1)
    writer.bool(gap != nil)
    if let gap {
      gap.block.write(to: &writer)
      writer.blob16(gap.first)
      writer.u32(UInt32(gap.names.count))
      for name in gap.names { writer.u32(name) }
    }
    writer.raw(row.value)
    return writer.bytes
  }
}

extension IndexEntry {
  init(key: [UInt8], encoded: [UInt8]) throws(WireError) {
    var reader = ByteReader(encoded)
    var gap: Gap?
    if try reader.bool() {
      let block = try ArchiveBlock(from: &reader)
      let first = try reader.blob16()
      var names: [UInt32] = []
      for _ in 0..<(try reader.u32()) { names.append(try reader.u32()) }
      gap = Gap(block: block, first: first, names: names)
    }
    self.init(row: (key, try reader.raw(reader.left)), gap: gap)
  }
}
