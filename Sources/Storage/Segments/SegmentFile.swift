// SegmentFile: an immutable file of sorted row changes.
//
//   file    data and index blocks, the root block, the root's handle, magic u64
//   block   records (RowRecord), compressed with LZ4 unless both lengths in its handle are equal
//   handle  offset u64, stored length u32, plain length u32, CRC32C of the stored bytes u32
//
// The root lists the index blocks, which list the data blocks. A listing record has the block's last
// key as its key, and the block's handle and first key as its value. Numbers are little-endian.
//
// Version 2 adds two things. A large file has upper index blocks between the root and the index
// blocks, whose handles have the highest bit of the plain length set. And a file can be continued
// after its magic. Each later root is then followed by a handle for the bytes from the previous root
// to its magic, so that checksums still cover every byte.
// Invariants: only the root stays in memory; every block is verified before it is used.
// Not here: writing files (SegmentWriter), reading rows (SegmentCursor), the set of files (SegmentCatalog).

import CRocksDB
import Disk
import Glibc
import Synchronization
import Wire

/// The location and checksum of a block.
struct BlockHandle {
  static var size: Int { 20 }

  var offset: Int
  var stored: Int
  var plain: Int
  var checksum: UInt32
  /// Whether the block is an upper index block.
  var listsIndexes = false
}

/// A block, with its first and last key.
typealias ListedBlock = (handle: BlockHandle, first: RawBytes, last: RawBytes)

extension RowRecord {
  /// The block that a record of a root or index block lists.
  var listedBlock: ListedBlock {
    guard let value else { preconditionFailure("an index has no deletions") }
    return (BlockHandle(value), RawBytes(rebasing: value[BlockHandle.size...]), key)
  }
}

extension BlockHandle {
  init(_ bytes: RawBytes) {
    func word(_ at: Int) -> UInt32 {
      UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: at, as: UInt32.self))
    }
    self.init(
      offset: Int(word(0)) | Int(word(4)) << 32, stored: Int(word(8)),
      plain: Int(word(12) & 0x7FFF_FFFF),
      checksum: word(16), listsIndexes: word(12) >> 31 == 1)
  }

  var encoded: [UInt8] {
    Packer.bytes(Self.size) {
      $0.u64(UInt64(offset).byteSwapped)
      $0.u32(UInt32(stored).byteSwapped)
      $0.u32((UInt32(plain) | (listsIndexes ? 1 << 31 : 0)).byteSwapped)
      $0.u32(checksum.byteSwapped)
    }
  }
}

/// A decoded block. It has at least one record.
final class SegmentBlock: @unchecked Sendable {  // immutable after `init`
  private let memory: UnsafeMutableRawPointer
  private let starts: [UInt32]

  /// Decodes verified bytes. Returns `nil` if they are not a block.
  init?(_ stored: [UInt8], plain: Int) {
    guard plain > 0, plain <= 256 * stored.count, plain < Int32.max else { return nil }
    let memory = UnsafeMutableRawPointer.allocate(byteCount: plain, alignment: 8)
    let count = stored.withUnsafeBytes { bytes -> Int in
      guard bytes.count != plain else {
        UnsafeMutableRawBufferPointer(start: memory, count: plain).copyMemory(from: bytes)
        return plain
      }
      return Int(
        LZ4_decompress_safe(
          bytes.baseAddress?.assumingMemoryBound(to: CChar.self),
          memory.assumingMemoryBound(to: CChar.self), Int32(clamping: bytes.count), Int32(plain)))
    }
    var (starts, offset): ([UInt32], Int) = ([], 0)
    starts.reserveCapacity(256)
    while count == plain, offset + RowRecord.headerBytes <= plain {
      starts.append(UInt32(offset))
      offset += RowRecord(base: memory + offset).size
    }
    guard offset == plain else {
      memory.deallocate()
      return nil
    }
    (self.memory, self.starts) = (memory, starts)
  }

  deinit { memory.deallocate() }

  var count: Int { starts.count }

  @inline(__always) subscript(position: Int) -> RowRecord {
    RowRecord(base: memory + Int(starts[position]))
  }

  /// Returns the position of the first record whose key is not less than `key`.
  func find(_ key: RawBytes) -> Int {
    (0..<count).partitionPoint { compareKeys(self[$0].key, key) < 0 }
  }

  /// Returns the listed block at which a read of `range` starts. It may be out of bounds.
  func start(of range: KeyRange) -> Int {
    guard range.isReverse else { return find(range.from) }
    let position = find(range.upTo)
    return position < count && compareKeys(self[position].listedBlock.first, range.upTo) < 0
      ? position : position - 1
  }
}

/// A fixed number of recently read blocks, about 16 MiB in all. Thread-safe.
final class SegmentBlockCache: Sendable {
  private static let slotCount = 2048
  /// Larger blocks hold a single large row and are not cached.
  private static let blockBytesMax = 2 * SegmentWriter.blockBytes

  private let slots = Mutex(
    [(file: UInt64, offset: Int, block: SegmentBlock)?](repeating: nil, count: slotCount))

  fileprivate func block(
    _ file: UInt64, _ handle: BlockHandle, _ read: () throws(StorageError) -> SegmentBlock
  ) throws(StorageError) -> SegmentBlock {
    guard handle.plain <= Self.blockBytesMax else { return try read() }
    let slot = Int(handle.checksum) % Self.slotCount
    if let kept = slots.withLock({ $0[slot] }), kept.file == file, kept.offset == handle.offset {
      return kept.block
    }
    let block = try read()
    slots.withLock { $0[slot] = (file, handle.offset, block) }
    return block
  }
}

/// An open segment file. Thread-safe.
final class SegmentFile: Sendable {
  static let magic = Array("CASTLSG1".utf8)

  /// Identifies the file within its store.
  let number: UInt64
  let root: SegmentBlock
  /// The number of blocks on the way to a data block, including the root.
  let depth: Int
  let contents: ImmutableFile
  private var file: any DiskFile { contents.handle }
  private var bytes: Int { contents.bytes }

  static func name(_ number: UInt64) -> String { "segment-\(Hex.encode(number)).seg" }

  static func isName(_ name: String) -> Bool { name.hasPrefix("segment-") }

  /// Opens a file that must have the size `bytes`.
  ///
  /// - Parameter mayBeLonger: ignores any bytes after those, which a commit has appended without listing them.
  init(_ directory: String, number: UInt64, bytes: Int, mayBeLonger: Bool = false)
    throws(StorageError)
  {
    let contents = try ImmutableFile(
      DiskPath.join(directory, Self.name(number)), bytes: bytes, mayBeLonger: mayBeLonger)
    root = try Self.readRoot(contents.handle, bytes)
    depth = root[0].listedBlock.handle.listsIndexes ? 3 : 2
    (self.number, self.contents) = (number, contents)
  }

  var path: String { file.path }

  var firstKey: [UInt8] { withExtendedLifetime(root) { Array(root[0].listedBlock.first) } }

  var lastKey: [UInt8] { withExtendedLifetime(root) { Array(root[root.count - 1].key) } }

  /// Reads and verifies a block without decoding it.
  func stored(_ handle: BlockHandle) throws(StorageError) -> [UInt8] {
    try Self.stored(handle, file, bytes)
  }

  func block(_ handle: BlockHandle, _ cache: SegmentBlockCache?) throws(StorageError)
    -> SegmentBlock
  {
    guard let cache else { return try Self.block(handle, file, bytes) }
    return try cache.block(number, handle) { () throws(StorageError) in
      try Self.block(handle, file, bytes)
    }
  }

  /// Verifies the blocks from `key` on, until about `limit` bytes have been read.
  ///
  /// - Returns: the key to resume from, or `nil` at the end of the file.
  func verify(from key: [UInt8] = [], limit: Int = .max) throws(StorageError) -> [UInt8]? {
    // Reads use the root in memory, but the next start needs the one on disk.
    if key.isEmpty { try verifyRoots() }
    let cursor = try SegmentCursor(self, KeyRange(from: key), cache: nil)
    defer { withExtendedLifetime(cursor) {} }
    var left = limit
    while let block = cursor.unreadBlock {
      if left <= 0 { return Array(block.first) }
      left -= try stored(block.handle).count
      try cursor.skipBlock()
    }
    return nil
  }

  /// Verifies the root, and the earlier ones of a file that was continued.
  private func verifyRoots() throws(StorageError) {
    var end = bytes
    while true {
      let root = try Self.rootHandle(file, end)
      if end == bytes { _ = try Self.block(root, file, bytes) }
      let link = root.offset + root.stored
      guard end - link > BlockHandle.size + Self.magic.count else { return }
      let encoded = try file.read(at: link, count: BlockHandle.size)
      guard encoded.count == BlockHandle.size else {
        throw Self.corruption(file, "ends at byte \(link)")
      }
      let previous = encoded.withUnsafeBytes { BlockHandle($0) }
      _ = try Self.stored(previous, file, root.offset)
      guard previous.plain == previous.stored, !previous.listsIndexes else {
        throw Self.corruption(file, "has an invalid handle at byte \(link)")
      }
      end = previous.offset + previous.stored
    }
  }

  private static func readRoot(_ file: any DiskFile, _ bytes: Int) throws(StorageError)
    -> SegmentBlock
  {
    try block(try rootHandle(file, bytes), file, bytes)
  }

  /// Reads the trailer that ends at `bytes`.
  private static func rootHandle(_ file: any DiskFile, _ bytes: Int) throws(StorageError)
    -> BlockHandle
  {
    let count = BlockHandle.size + magic.count
    let trailer = try file.read(at: max(0, bytes - count), count: count)
    guard trailer.count == count, trailer.suffix(magic.count).elementsEqual(magic),
      case let handle = trailer.withUnsafeBytes({ BlockHandle($0) }), !handle.listsIndexes
    else {
      throw corruption(file, "does not end with a trailer at byte \(bytes)")
    }
    return handle
  }

  private static func stored(
    _ handle: BlockHandle, _ file: any DiskFile, _ bytes: Int
  ) throws(StorageError) -> [UInt8] {
    guard handle.offset >= 0, handle.offset <= bytes - handle.stored else {
      throw corruption(file, "lists a block beyond its end")
    }
    let stored: [UInt8]
    do throws(StorageError) {
      stored = try file.read(at: handle.offset, count: handle.stored)
    } catch {
      throw error.isCorruption ? corruption(file, "is unreadable at byte \(handle.offset)") : error
    }
    guard stored.count == handle.stored, CRC32C.of(stored) == handle.checksum else {
      throw corruption(file, "has a wrong checksum in the block at byte \(handle.offset)")
    }
    return stored
  }

  private static func block(
    _ handle: BlockHandle, _ file: any DiskFile, _ bytes: Int
  ) throws(StorageError) -> SegmentBlock {
    guard let block = SegmentBlock(try stored(handle, file, bytes), plain: handle.plain) else {
      throw corruption(file, "has an invalid block at byte \(handle.offset)")
    }
    return block
  }

  private static func corruption(_ file: any DiskFile, _ problem: String) -> StorageError {
    StorageError(file.path, "Corruption: the file \(problem)", isCorruption: true)
  }
}
