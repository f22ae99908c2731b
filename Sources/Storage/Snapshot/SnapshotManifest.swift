// SnapshotManifest: describes a snapshot: its log position, and its files with their checksums.
//
// Big-endian: magic u64, version u16, index u64, term u64, state hash u128, genesis hash (u16 and
// bytes), behaviour version u32, configuration (u16 and bytes; empty if none), random id u64
// (version 2, which is written only if there is one), file count u32, then each file's name (u16
// and bytes), size u64 and checksum u128, and a CRC32C of all the above.
//
// Invariants: file names are unique, sorted and have no path; decode(encode(x)) == x; corrupt input
// fails to decode.
// Not here: creating and reading snapshots (SnapshotStore), installing them (SnapshotInstall).

import Disk
import Raft
import Wire

/// The metadata of a snapshot's state. It is read from the finished checkpoint, never from the live
/// store, so it always matches the data.
public struct SnapshotContents: Hashable, Sendable {
  /// The last entry applied in the snapshot's rows.
  public var applied: EntryID
  /// The last applied configuration, if any.
  public var configuration: Configuration?
  /// The hash of all logical rows at `applied`.
  public var stateHash: UInt128
  public var genesisHash: [UInt8]
  /// The replicated behaviour version at `applied`.
  public var behaviour: UInt32
  /// The random id that the cluster got at its bootstrap, or 0 if it has none.
  public var randomID: UInt64

  public init(
    applied: EntryID, configuration: Configuration?, stateHash: UInt128, genesisHash: [UInt8],
    behaviour: UInt32, randomID: UInt64 = 0
  ) {
    self.applied = applied
    self.configuration = configuration
    self.stateHash = stateHash
    self.genesisHash = genesisHash
    self.behaviour = behaviour
    self.randomID = randomID
  }
}

/// The list of a snapshot's files, and the metadata of the state in them.
public struct SnapshotManifest: Hashable, Sendable {
  /// The name, size and checksum of one of the snapshot's files.
  public struct File: Hashable, Sendable {
    public var name: String
    public var bytes: Int
    /// `FileChecksum` of its contents.
    public var checksum: UInt128

    public init(name: String, bytes: Int, checksum: UInt128) {
      self.name = name
      self.bytes = bytes
      self.checksum = checksum
    }

    static let smallBytesMax = 64 << 20

    /// Whether this is a large history or segment file. Together they can take hours to read.
    var isLargeHistory: Bool {
      bytes > Self.smallBytesMax && (HistoryFiles.isName(name) || SegmentFile.isName(name))
    }
  }

  static let magic: UInt64 = 0x4341_5354_4C45_534E  // "CASTLESN"
  static let formatVersion: UInt16 = 2
  /// The maximum number of files in a snapshot.
  public static let filesMax = 1 << 16
  /// The maximum total size of a snapshot's files.
  static let fileBytesMax = 1 << 56
  /// The maximum size of an encoded manifest.
  public static let bytesMax = 16 << 20

  public var contents: SnapshotContents
  public private(set) var files: [File]

  /// Creates a manifest for the given files.
  ///
  /// - Throws: `WireError.invalid` if a file name is invalid or duplicated, or if the total size is
  ///   implausible.
  public init(contents: SnapshotContents, files: [File]) throws(WireError) {
    self.contents = contents
    self.files = files.sorted { $0.name < $1.name }
    guard files.count <= Self.filesMax else {
      throw .tooLong(length: files.count, limit: Self.filesMax)
    }
    var room = Self.fileBytesMax
    for (i, file) in self.files.enumerated() {
      guard Self.isPlain(file.name), (0...room).contains(file.bytes) else {
        throw .invalid("file name or size")
      }
      room -= file.bytes
      guard i == 0 || self.files[i - 1].name != file.name else {
        throw .invalid("duplicate file name")
      }
    }
  }

  /// The total size of all files.
  public var bytes: Int { files.reduce(0) { $0 + $1.bytes } }

  /// A hash of the entire manifest, which identifies the snapshot.
  public var id: UInt128 { FileChecksum.of(encoded) }

  public var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 256 + 64 * files.count)
    writer.u64(Self.magic)
    writer.u16(contents.randomID == 0 ? 1 : Self.formatVersion)
    writer.u64(contents.applied.index.value)
    writer.u64(contents.applied.term.value)
    writer.u128(contents.stateHash)
    writer.blob16(contents.genesisHash)
    writer.u32(contents.behaviour)
    writer.blob16(contents.configuration?.encoded ?? [])
    if contents.randomID != 0 { writer.u64(contents.randomID) }
    writer.u32(UInt32(files.count))
    for file in files {
      writer.text(file.name)
      writer.u64(UInt64(file.bytes))
      writer.u128(file.checksum)
    }
    writer.u32(CRC32C.of(writer.bytes))
    return writer.bytes
  }

  public init(decoding bytes: [UInt8]) throws(WireError) {
    guard bytes.count > 4, bytes.count <= Self.bytesMax else { throw .invalid("size") }
    var reader = ByteReader(bytes)
    guard try reader.u64() == Self.magic else { throw .invalid("magic") }
    let version = try reader.u16()
    guard (1...Self.formatVersion).contains(version) else { throw .invalid("version") }
    var tail = ByteReader(bytes, in: bytes.count - 4..<bytes.count)
    guard try tail.u32() == CRC32C.of(bytes, in: 0..<bytes.count - 4) else { throw .checksum }
    let index = LogIndex(try reader.u64())
    let applied = EntryID(term: Term(try reader.u64()), index: index)
    guard applied.isInRange else { throw .invalid("term or index") }
    let stateHash = try reader.u128()
    let genesis = try reader.blob16(limit: 64)
    let behaviour = try reader.u32()
    let configuration = try reader.blob16()
    let randomID = version > 1 ? try reader.u64() : 0
    guard version == 1 || randomID != 0 else { throw .invalid("random id") }
    let count = Int(try reader.u32())
    guard count <= Self.filesMax else { throw .tooLong(length: count, limit: Self.filesMax) }
    var files: [File] = []
    for _ in 0..<count {
      let name = try reader.text(limit: 128)
      let size = try reader.u64()
      guard size <= 1 << 48 else { throw .invalid("file size") }
      files.append(File(name: name, bytes: Int(size), checksum: try reader.u128()))
    }
    guard reader.left == 4 else { throw .invalid("size") }
    try self.init(
      contents: SnapshotContents(
        applied: applied,
        configuration: configuration.isEmpty ? nil : try Configuration(decoding: configuration),
        stateHash: stateHash, genesisHash: genesis, behaviour: behaviour, randomID: randomID),
      files: files)
  }

  /// Returns an error if `found`, the contents read from `path`, does not match this manifest.
  func objection(to found: SnapshotContents, _ path: String) -> StorageError? {
    guard found != contents else { return nil }
    func words(_ contents: SnapshotContents) -> String {
      "\(contents.applied) with state hash \(String(contents.stateHash, radix: 16)) and behaviour version "
        + "\(contents.behaviour)"
    }
    return StorageError(
      path, "the snapshot's rows are at \(words(found)), but its manifest says \(words(contents))")
  }

  private static func isPlain(_ name: String) -> Bool {
    !name.isEmpty && name.utf8.count <= 128 && name != "." && name != ".."
      && name.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "/") }
  }
}

/// A 128-bit file checksum, computed over 1 MiB chunks. It detects corruption and identifies files,
/// but is not cryptographically secure.
public struct FileChecksum {
  public static let chunkBytes = 1 << 20
  private var state = RowHash.State()
  /// The size of the chunks that have been added.
  public private(set) var bytes = 0

  public init() {}

  /// Adds the next chunk. Every chunk except the last must be `chunkBytes` long.
  public mutating func mix(_ chunk: [UInt8]) { chunk.withUnsafeBytes { mix($0) } }

  mutating func mix(_ chunk: UnsafeRawBufferPointer) {
    state.mix(chunk)
    bytes += chunk.count
  }

  /// Adds the next chunk of a file that should have `fileBytes`. Returns whether it was the last chunk. A short chunk
  /// is always the last, so a truncated file ends too.
  public mutating func mix(_ chunk: [UInt8], fileBytes: Int) -> Bool {
    if !chunk.isEmpty { mix(chunk) }
    return bytes >= fileBytes || chunk.count < Self.chunkBytes
  }

  public var value: UInt128 { state.finish() }

  /// Returns the checksum of an in-memory buffer.
  public static func of(_ bytes: [UInt8]) -> UInt128 {
    var checksum = FileChecksum()
    var offset = 0
    while offset < bytes.count {
      let end = min(offset + chunkBytes, bytes.count)
      checksum.mix(Array(bytes[offset..<end]))
      offset = end
    }
    return checksum.value
  }

  /// Returns the size and checksum of a file, or of its first `limit` bytes.
  ///
  /// - Complexity: O(n), with one chunk in memory at a time.
  static func of(
    _ file: any DiskFile, limit: Int = .max
  ) throws(StorageError) -> (bytes: Int, checksum: UInt128) {
    var checksum = FileChecksum()
    while true {
      let chunk = try file.read(at: checksum.bytes, count: min(chunkBytes, limit - checksum.bytes))
      if checksum.mix(chunk, fileBytes: limit) { return (checksum.bytes, checksum.value) }
    }
  }
}
