// LogPage: the format in which committed log entries are exported from a node and archived.
//
// Version 1, big-endian: magic u64, version u16, genesis hash (32 bytes), exchange u64, the
// preceding entry (term u64, index u64), the entries as log records (LogGroup), and a u128 checksum
// of all the above.
//
// Invariants: entries are contiguous; decode(encode(x)) == x; corrupt input fails to decode.
// Not here: which entries are committed (Replica), where pages are stored (exctl).

import Raft
import Wire

/// A contiguous range of entries from an exchange's log.
public struct LogPage: Hashable, Sendable {
  /// Identifies the cluster (`LogIdentity.genesisHash`).
  public var genesisHash: [UInt8]
  /// The lineage (`Configuration.lineage`). Exchanges that share a genesis each have their own log.
  public var exchange: UInt64
  /// The id of the entry that precedes the page's first entry.
  public var after: EntryID
  public var entries: [Entry]

  private static let magic: UInt64 = 0x6361_7374_6C65_6C67
  private static let formatVersion: UInt16 = 1
  private static let checksumBytes = 16
  /// The maximum size of an encoded page. It allows for a `LogStore.read` of `payloadBytes` plus
  /// one more entry.
  public static let bytesMax = 16 << 20
  /// The target payload size of a page.
  public static let payloadBytes = 4 << 20

  /// Creates a page of log entries.
  ///
  /// - Precondition: `entries` are contiguous and start immediately after the entry `after`.
  public init(genesisHash: [UInt8], exchange: UInt64, after: EntryID, entries: [Entry]) {
    precondition(Self.follow(after, entries), "the entries must be contiguous")
    precondition(
      genesisHash.count == LogIdentity.genesisHashBytes, "a genesis hash must have 32 bytes")
    self.genesisHash = genesisHash
    self.exchange = exchange
    self.after = after
    self.entries = entries
  }

  /// The last entry, or `after` if the page is empty.
  public var last: EntryID { entries.last?.id ?? after }

  private static func follow(_ after: EntryID, _ entries: [Entry]) -> Bool {
    var last = after
    for entry in entries {
      guard entry.index == last.index.next, entry.term >= last.term else { return false }
      last = entry.id
    }
    return true
  }

  public var encoded: [UInt8] {
    let bytes = entries.reduce(128) { $0 + $1.payload.count + 32 }
    var writer = ByteWriter(capacity: bytes)
    writer.u64(Self.magic)
    writer.u16(Self.formatVersion)
    writer.raw(genesisHash)
    writer.u64(exchange)
    writer.u64(after.term.value)
    writer.u64(after.index.value)
    for entry in entries { LogRecord.entry(entry).encode(into: &writer) }
    writer.u128(FileChecksum.of(writer.bytes))
    return writer.bytes
  }

  public init(decoding bytes: [UInt8]) throws(WireError) {
    let end = bytes.count - Self.checksumBytes
    guard end > 0, bytes.count <= Self.bytesMax else { throw .invalid("size") }
    var reader = ByteReader(bytes, in: 0..<end)
    guard try reader.u64() == Self.magic else { throw .invalid("magic") }
    guard try reader.u16() == Self.formatVersion else { throw .invalid("version") }
    var tail = ByteReader(bytes, in: end..<bytes.count)
    guard try tail.u128() == FileChecksum.of(Array(bytes[..<end])) else { throw .checksum }
    genesisHash = try reader.raw(LogIdentity.genesisHashBytes)
    exchange = try reader.u64()
    let term = Term(try reader.u64())
    after = EntryID(term: term, index: LogIndex(try reader.u64()))
    entries = []
    for record in try LogRecord.decodeAll(try reader.raw(reader.left)) {
      guard case .entry(let entry) = record else { throw .invalid("record kind") }
      entries.append(entry)
    }
    guard after.isInRange, last.isInRange else { throw .invalid("term or index") }
    guard Self.follow(after, entries) else { throw .invalid("order of entries") }
  }
}
