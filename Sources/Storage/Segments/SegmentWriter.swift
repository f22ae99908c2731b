// SegmentWriter: writes a segment file from sorted row changes and from blocks of other files.
//
// Invariants: the file's checksum is computed as it is written, so snapshots need not read it; the
// bytes after the last `finish` are removed, and a file that was never finished is removed entirely.
// Not here: the format (SegmentFile).

import CRocksDB
import Disk
import Wire

/// A segment file that is being written.
struct SegmentWriter: ~Copyable, @unchecked Sendable {  // its buffers have no other references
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

    @inline(__always) mutating func add(encoded record: RawBytes) {
      last = records.count
      UnsafeMutableRawBufferPointer(start: records.extend(record.count), count: record.count)
        .copyMemory(from: record)
    }

    mutating func list(_ block: ListedBlock) {
      (block.handle.encoded + block.first).withUnsafeBytes { add(block.last, $0) }
    }

    var isFull: Bool { records.count >= SegmentWriter.blockBytes }
    var lastKey: RawBytes { RowRecord(base: records.base + last).key }

    /// Returns the listing of these records, which must list other blocks themselves.
    func listing(at handle: BlockHandle) -> ListedBlock {
      (handle, RowRecord(base: records.base).listedBlock.first, lastKey)
    }
  }

  let number: UInt64
  private let directory: String
  private let series: FileSeries
  /// Whether the file has a second level of index blocks.
  private let isDeep: Bool
  private let file: AppendingFile
  private let reached: @Sendable (SegmentStep) -> Void
  private var data = Pending()
  private var index = Pending()
  private var upper = Pending()
  private var root = Pending()
  private var compressed = RawBuffer()
  private var checksum = FileChecksum()
  /// The bytes from the last root to the end of its trailer.
  private var lastEnd: BlockHandle?
  /// The number of calls to `finish` that have succeeded.
  private(set) var finishCount = 0

  /// - Parameter isCold: whether the file bypasses the page cache.
  init(
    _ directory: String, number: UInt64, series: FileSeries, isCold: Bool, isDeep: Bool,
    options: StateStoreOptions
  ) throws(StorageError) {
    file = try AppendingFile(
      creating: DiskPath.join(directory, SegmentFile.name(number)),
      chunkBytes: FileChecksum.chunkBytes, isDirect: isCold)
    self.directory = directory
    self.number = number
    self.series = series
    self.isDeep = isDeep
    reached = options.reached
    reached(.fileCreated)
  }

  deinit {
    guard let lastEnd else {
      try? LinuxDisk().remove(file.path)
      return
    }
    let finished = lastEnd.offset + lastEnd.stored
    if file.count > finished { file.truncate(to: finished) }
  }

  /// The size of the blocks so far.
  var bytes: Int { file.count }

  /// Whether the file is as this writer has left it, and nothing else links to it.
  var isUnchanged: Bool { file.isUnchanged }

  /// Adds a change whose key follows all earlier ones.
  @inline(__always) mutating func add(_ key: RawBytes, _ value: RawBytes?) throws(StorageError) {
    data.add(key, value)
    if data.isFull { try endData() }
  }

  /// Adds sorted changes whose keys follow all earlier ones.
  mutating func add(_ records: [RowRecord]) throws(StorageError) {
    for position in records.indices {
      // The records are scattered over their buffer.
      if position + 8 < records.count { Memory.prefetch(records[position + 8].base, bytes: 128) }
      let record = records[position]
      let bytes = RawBytes(start: record.base, count: record.size)
      guard bytes.count >= Self.blockBytes else {
        data.add(encoded: bytes)
        if data.isFull { try endData() }
        continue
      }
      // A large record is a block of its own, so it need not be copied first.
      try endData()
      try list((try put(bytes, compresses: !series.isShortLived), record.key, record.key))
    }
  }

  /// Adds a data block of another file unchanged. Its keys must follow all earlier ones.
  mutating func add(_ stored: [UInt8], _ block: ListedBlock) throws(StorageError) {
    try endData()
    var moved = block
    moved.handle.offset = bytes
    try append(stored)
    try list(moved)
  }

  /// Makes the file complete and durable. Rows that are added afterwards need another call. The caller
  /// must sync the directory, and remove the file if it does not use it. Returns `nil` if nothing was added.
  mutating func finish(tier: UInt8, since: Int64 = 0, stamp: Int64) throws(StorageError)
    -> SegmentEntry?
  {
    try endData()
    try endIndex()
    try endUpper()
    guard root.records.count > 0 else { return nil }
    let stored = Array(compress(root.records.bytes))
    let handle = BlockHandle(
      offset: bytes, stored: stored.count, plain: root.records.count, checksum: CRC32C.of(stored))
    let end = stored + (lastEnd?.encoded ?? []) + handle.encoded + SegmentFile.magic
    try append(end)
    try file.flush()
    reached(.fileWritten)
    try file.sync()
    reached(.fileSynced)
    var whole = checksum
    file.withLastChunk { if !$0.isEmpty { whole.mix($0) } }
    let entry = SegmentEntry(
      file: try SegmentFile(directory, number: number, bytes: bytes), series: series, tier: tier,
      stamp: stamp, bytes: bytes, checksum: whole.value, floor: [], firstStamp: since)
    lastEnd = BlockHandle(
      offset: handle.offset, stored: end.count, plain: end.count, checksum: CRC32C.of(end))
    finishCount += 1
    return entry
  }

  private mutating func endData() throws(StorageError) {
    guard data.records.count > 0 else { return }
    let handle = try put(data.records.bytes, compresses: !series.isShortLived)
    try list((handle, RowRecord(base: data.records.base).key, data.lastKey))
    data.records.removeAll()
  }

  private mutating func list(_ block: ListedBlock) throws(StorageError) {
    index.list(block)
    if index.isFull { try endIndex() }
  }

  private mutating func endIndex() throws(StorageError) {
    guard index.records.count > 0 else { return }
    let handle = try put(index.records.bytes, compresses: true)
    if isDeep {
      upper.list(index.listing(at: handle))
    } else {
      root.list(index.listing(at: handle))
    }
    index.records.removeAll()
    if upper.isFull { try endUpper() }
  }

  private mutating func endUpper() throws(StorageError) {
    guard upper.records.count > 0 else { return }
    var handle = try put(upper.records.bytes, compresses: true)
    handle.listsIndexes = true
    root.list(upper.listing(at: handle))
    upper.records.removeAll()
  }

  /// Appends a block.
  private mutating func put(_ plain: RawBytes, compresses: Bool) throws(StorageError) -> BlockHandle
  {
    let stored = compresses ? compress(plain) : plain
    let handle = BlockHandle(
      offset: bytes, stored: stored.count, plain: plain.count, checksum: CRC32C.of(stored))
    try append(raw: stored)
    return handle
  }

  /// Returns the compressed bytes if they are fewer. They are valid until the next call.
  private mutating func compress(_ plain: RawBytes) -> RawBytes {
    compressed.removeAll()
    let capacity = LZ4_compressBound(Int32(plain.count))
    let target = compressed.extend(Int(capacity))
    let count = LZ4_compress_fast(
      plain.baseAddress?.assumingMemoryBound(to: CChar.self),
      target.assumingMemoryBound(to: CChar.self), Int32(plain.count), capacity, series.acceleration)
    return count > 0 && count < plain.count ? RawBytes(start: target, count: Int(count)) : plain
  }

  private mutating func append(_ bytes: [UInt8]) throws(StorageError) {
    try bytes.withUnsafeBytes { bytes in
      Result { () throws(StorageError) in try append(raw: bytes) }
    }.get()
  }

  private mutating func append(raw bytes: RawBytes) throws(StorageError) {
    let file = file
    try file.append(bytes) { checksum.mix($0) }
  }
}
