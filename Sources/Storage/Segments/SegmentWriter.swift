// SegmentWriter: writes a segment file from sorted row changes and from blocks of other files.
//
// Invariants: the file's checksum is computed as it is written, so snapshots need not read it; the
// file is removed unless the catalog has adopted it.
// Not here: the format (SegmentFile).

import CRocksDB
import Disk
import Wire

/// A segment file that is being written.
struct SegmentWriter: ~Copyable {
  /// The size at which a block ends, before compression.
  static var blockBytes: Int { 8 << 10 }

  /// The records of an unfinished block.
  private struct Pending: ~Copyable {
    var records = RawBuffer(capacity: 2 * SegmentWriter.blockBytes)
    /// The offset of the last record.
    var last = 0

    @inline(__always) mutating func add(_ key: RawBytes, _ value: RawBytes?) {
      last = records.count
      RowRecord.encode(key, value, into: records.extend(RowRecord.size(key, value)))
    }

    mutating func list(_ handle: BlockHandle, first: RawBytes, last: RawBytes) {
      (handle.encoded + first).withUnsafeBytes { add(last, $0) }
    }

    var firstRecord: RowRecord { RowRecord(base: records.base) }
    var lastKey: RawBytes { RowRecord(base: records.base + last).key }
  }

  private let directory: String
  private let number: UInt64
  private let series: FileSeries
  private let file: any DiskFile
  private let reached: @Sendable (SegmentStep) -> Void
  private var data = Pending()
  private var index = Pending()
  private var root = Pending()
  private var compressed = RawBuffer()
  /// The bytes that follow the `written` bytes of the file.
  private var chunk: [UInt8] = []
  private var written = 0
  private var checksum = FileChecksum()
  private var isFinished = false

  init(
    _ directory: String, number: UInt64, series: FileSeries, options: StateStoreOptions
  ) throws(StorageError) {
    file = try LinuxDisk().create(DiskPath.join(directory, SegmentFile.name(number)))
    self.directory = directory
    self.number = number
    self.series = series
    reached = options.reached
    reached(.fileCreated)
  }

  deinit { if !isFinished { try? LinuxDisk().remove(file.path) } }

  /// The size of the blocks so far.
  var bytes: Int { written + chunk.count }

  /// Adds a change whose key follows all earlier ones.
  @inline(__always) mutating func add(_ key: RawBytes, _ value: RawBytes?) throws(StorageError) {
    data.add(key, value)
    if data.records.count >= Self.blockBytes { try endData() }
  }

  /// Adds a data block of another file unchanged. Its keys must follow all earlier ones.
  mutating func add(
    _ stored: [UInt8], _ block: (handle: BlockHandle, first: RawBytes, last: RawBytes)
  ) throws(StorageError) {
    try endData()
    var handle = block.handle
    handle.offset = bytes
    try append(stored)
    try list(handle, first: block.first, last: block.last)
  }

  /// Makes the file's contents durable. The caller must sync the directory, and remove the file if
  /// it does not use it. Returns `nil` if nothing was added.
  mutating func finish(tier: UInt8, stamp: Int64) throws(StorageError) -> SegmentEntry? {
    try endData()
    try endIndex()
    guard root.records.count > 0 else { return nil }
    try append(try put(root.records.bytes, compresses: true).encoded + SegmentFile.magic)
    if !chunk.isEmpty { try writeChunk() }
    reached(.fileWritten)
    try file.sync()
    reached(.fileSynced)
    let entry = SegmentEntry(
      file: try SegmentFile(directory, number: number, bytes: written), series: series, tier: tier,
      stamp: stamp, bytes: written, checksum: checksum.value, floor: [])
    isFinished = true
    return entry
  }

  private mutating func endData() throws(StorageError) {
    guard data.records.count > 0 else { return }
    let handle = try put(data.records.bytes, compresses: !series.isShortLived)
    try list(handle, first: data.firstRecord.key, last: data.lastKey)
    data.records.removeAll()
  }

  private mutating func list(
    _ handle: BlockHandle, first: RawBytes, last: RawBytes
  ) throws(StorageError) {
    index.list(handle, first: first, last: last)
    if index.records.count >= Self.blockBytes { try endIndex() }
  }

  private mutating func endIndex() throws(StorageError) {
    guard index.records.count > 0, let listed = index.firstRecord.value else { return }
    let handle = try put(index.records.bytes, compresses: true)
    root.list(handle, first: RawBytes(rebasing: listed[BlockHandle.size...]), last: index.lastKey)
    index.records.removeAll()
  }

  /// Appends a block, compressed if that makes it smaller.
  private mutating func put(_ plain: RawBytes, compresses: Bool) throws(StorageError) -> BlockHandle
  {
    var stored = plain
    if compresses {
      compressed.removeAll()
      let capacity = LZ4_compressBound(Int32(plain.count))
      let target = compressed.extend(Int(capacity))
      let count = LZ4_compress_default(
        plain.baseAddress?.assumingMemoryBound(to: CChar.self),
        target.assumingMemoryBound(to: CChar.self), Int32(plain.count), capacity)
      if count > 0, count < plain.count { stored = RawBytes(start: target, count: Int(count)) }
    }
    let handle = BlockHandle(
      offset: bytes, stored: stored.count, plain: plain.count, checksum: CRC32C.of(stored))
    try append(raw: stored)
    return handle
  }

  private mutating func append(_ bytes: [UInt8]) throws(StorageError) {
    try bytes.withUnsafeBytes { bytes in
      Result { () throws(StorageError) in try append(raw: bytes) }
    }.get()
  }

  private mutating func append(raw bytes: RawBytes) throws(StorageError) {
    var rest = bytes
    while !rest.isEmpty {
      let count = min(rest.count, FileChecksum.chunkBytes - chunk.count)
      chunk.append(contentsOf: RawBytes(rebasing: rest[..<count]))
      rest = RawBytes(rebasing: rest[count...])
      if chunk.count == FileChecksum.chunkBytes { try writeChunk() }
    }
  }

  private mutating func writeChunk() throws(StorageError) {
    try file.write(chunk, at: written)
    // Otherwise the whole file would reach the device at the sync, and delay the log's syncs.
    file.beginWriteOut(at: written, count: chunk.count)
    checksum.mix(chunk)
    written += chunk.count
    chunk.removeAll(keepingCapacity: true)
  }
}
