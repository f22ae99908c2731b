// LogFormat: the on-disk format of the log, version 2. Version 1 logs can be read and appended to.
//
// A log is a directory of files named `<number, 16 hexadecimal digits>.segment`. A file
// is a sequence of 4 KiB blocks, initially all zeros. Groups of blocks are appended with one sync
// per group, and no byte is written twice.
//
//   block   = header (84 bytes) body (3922 bytes, in parts) trailer (a copy of the header)
//   body    = the rest of the first 512-byte sector, then sectors 1 to 6 without their first byte
//             (a non-zero marker), then the last sector up to the trailer. No sector of a written
//             block is all zeros, which distinguishes an unwritten sector from a corrupt one.
//   group   = 1 or more blocks whose headers differ only in block number and checksums; the bodies,
//             concatenated, hold `payloadBytes` of records followed by zeros
//   records = truncation: kind u8 = 1, term u64, index u64 of the new last entry
//             entry:      kind u8 = 2, entry kind u8, term u64, index u64, length u32, payload
//             head:       kind u8 = 3, file u64, blocks in the file u32, previous file u64
//                         (0: none), blocks used in it u32, genesis hash 32 bytes, node u64,
//                         incarnation u64; only in a head group
//             reset:      kind u8 = 4, term u64, index u64; empties the log, which then starts
//                         after this entry (version 2)
//             claim:      kind u8 = 5, flags u8 (1 vote unreadable, 2 up to an entry, 4 unknown
//                         end), term u64, index u64; describes data lost to corruption. Written
//                         when it changes, and in every head group while it is active (version 2)
//             repair:     kind u8 = 6; only in a head group. Excludes from the log any files
//                         between the previous one and this one, anything after the previous
//                         file's used blocks, and entries after this group's `last` (version 2)
//   chain   = CRC32C of a group's header checksums; the next group stores it as `previous`
//
// Every file starts with a two-block head group, which is synced before the next group. Every
// block carries the term, vote and commit index. A group that changes the term or vote has at least
// two blocks. All integers are big-endian.
//
// Any change to this format needs a new version. `LogFormatTests` compares the layout with a golden
// file.
// Not here: reading files, interpreting corruption (LogScanner).

import Raft
import Wire

enum LogFormat {
  static let version: UInt16 = 2
  static let readableVersions: ClosedRange<UInt16> = 1...2
  static let magic: UInt32 = 0x4353_4C47  // "CSLG"
  static let blockBytes = 4096
  static let sectorBytes = 512
  static let headerBytes = 84
  /// The first byte of sectors 1 to 6. It has several bits set, so one bit flip cannot zero it.
  static let sectorMark: UInt8 = 0xA7
  static let headBlocks = 2
  /// The maximum blocks in a group (4 MiB), which bounds the buffers of `LogStore`.
  static let groupBlocksMax = 1024
  /// The size of an entry record, excluding its payload.
  static let entryRecordBytes = 22

  /// The byte ranges of a block that make up its body, in order.
  static let bodyRanges: [Range<Int>] = (0..<blockBytes / sectorBytes).map { sector in
    let start = sector * sectorBytes
    let end = start + sectorBytes
    if sector == 0 { return headerBytes..<end }
    if end == blockBytes { return start..<end - headerBytes }
    return start + 1..<end
  }
  static let bodyBytes = bodyRanges.reduce(0) { $0 + $1.count }

  /// The fields of a block header, in order, with their sizes in bytes.
  static let headerFields: [(name: String, bytes: Int)] = [
    ("magic", 4), ("version", 2), ("kind", 1), ("flags", 1), ("sequence", 8), ("number", 4),
    ("count", 4), ("payloadBytes", 4), ("identity", 4), ("last.term", 8), ("last.index", 8),
    ("hardState.term", 8), ("hardState.vote", 8), ("hardState.commit", 8), ("previous", 4),
    ("bodyChecksum", 4), ("headerChecksum", 4),
  ]

  static func fileName(_ number: UInt64) -> String {
    Hex.encode(number) + ".segment"
  }

  /// Parses the number from a log file name. Returns `nil` for other names.
  static func fileNumber(_ name: String) -> UInt64? {
    name.hasSuffix(".segment") ? FileNumber.parse(name.dropLast(8)) : nil
  }

  /// Returns the checksum that binds a block to its node and cluster.
  static func checksum(of identity: LogIdentity) -> UInt32 {
    var writer = ByteWriter(capacity: 48)
    writer.raw(identity.genesisHash)
    writer.u64(identity.node.value)
    writer.u64(identity.incarnation)
    return CRC32C.of(writer.bytes)
  }

  /// Returns the number of blocks that a payload needs.
  static func blocks(for payloadBytes: Int) -> Int {
    max(1, (payloadBytes + bodyBytes - 1) / bodyBytes)
  }
}

/// The header at the start of every block, repeated as its trailer.
struct BlockHeader: Equatable, Sendable {
  enum Kind: UInt8, Sendable {
    case head = 1
    case group = 2
  }

  /// Set in `flags` if the group changes term or vote.
  static let changesVote: UInt8 = 1
  /// Set in `flags` while a claim is active, so the claim is detected even if its record is
  /// unreadable.
  static let holdsClaim: UInt8 = 2

  var kind: Kind
  var flags: UInt8
  /// The group's sequence number, starting at 1. Head groups count too.
  var sequence: UInt64
  /// The block's zero-based position in its group, and the number of blocks in the group.
  var number: UInt32
  var count: UInt32
  /// The total size of the group's records.
  var payloadBytes: UInt32
  var identity: UInt32
  /// The last entry of the log after this group.
  var last: EntryID
  var hardState: HardState
  /// The chain value of the previous group, or 0 for the first group.
  var previous: UInt32
  var bodyChecksum: UInt32
  var version = LogFormat.version

  func encoded() -> [UInt8] {
    var writer = ByteWriter(capacity: LogFormat.headerBytes)
    writer.u32(LogFormat.magic)
    writer.u16(version)
    writer.u8(kind.rawValue)
    writer.u8(flags)
    writer.u64(sequence)
    writer.u32(number)
    writer.u32(count)
    writer.u32(payloadBytes)
    writer.u32(identity)
    writer.u64(last.term.value)
    writer.u64(last.index.value)
    writer.u64(hardState.term.value)
    writer.u64(hardState.vote?.value ?? 0)
    writer.u64(hardState.commit.value)
    writer.u32(previous)
    writer.u32(bodyChecksum)
    writer.u32(CRC32C.of(writer.bytes))
    return writer.bytes
  }

  /// Decodes a header and verifies its checksum.
  static func decode(_ bytes: [UInt8], at offset: Int) throws(WireError) -> BlockHeader {
    let end = offset + LogFormat.headerBytes
    var reader = ByteReader(bytes, in: offset..<end)
    guard try reader.u32() == LogFormat.magic else { throw .invalid("magic") }
    let version = try reader.u16()
    let kind = try reader.u8()
    let flags = try reader.u8()
    let sequence = try reader.u64()
    let number = try reader.u32()
    let count = try reader.u32()
    let payloadBytes = try reader.u32()
    let identity = try reader.u32()
    let lastTerm = Term(try reader.u64())
    let last = EntryID(term: lastTerm, index: LogIndex(try reader.u64()))
    let term = Term(try reader.u64())
    let vote = try reader.u64()
    let commit = LogIndex(try reader.u64())
    let previous = try reader.u32()
    let bodyChecksum = try reader.u32()
    guard try reader.u32() == CRC32C.of(bytes, in: offset..<end - 4) else { throw .checksum }
    guard LogFormat.readableVersions.contains(version) else { throw .invalid("version") }
    guard let kind = Kind(rawValue: kind) else { throw .invalid("kind") }
    guard number < count else { throw .invalid("block number") }
    return BlockHeader(
      kind: kind, flags: flags, sequence: sequence, number: number, count: count,
      payloadBytes: payloadBytes, identity: identity, last: last,
      hardState: HardState(term: term, vote: vote == 0 ? nil : NodeID(vote), commit: commit),
      previous: previous, bodyChecksum: bodyChecksum, version: version)
  }

  /// The header with its per-block fields cleared. It is equal for all blocks of a group.
  var ofGroup: BlockHeader {
    var copy = self
    copy.number = 0
    copy.bodyChecksum = 0
    return copy
  }
}
