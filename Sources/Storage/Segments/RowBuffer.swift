// RowBuffer: the row changes of consecutive log entries, appended in memory.
//
// Adding a row copies it to the end of its kind's list. Rows are sorted only when they are needed:
// all at once by a commit, and a few at a time by the reads that come before it.
// Invariants: of several records with one key, the last one holds the latest change; the records of
// a sealed buffer never change, so any thread may call `sorted`.
// Not here: when a buffer is sealed (StoreBuffer), committing it (StateStore+Segments).

import Wire

/// A set of row changes that are committed together.
final class RowBuffer: @unchecked Sendable {  // only `runs` changes after it is shared
  /// The rows whose keys have one first byte.
  private struct Kind {
    var records: [RowRecord] = []
    /// The rest of the kind's current slab. With slabs of its own, a sort reads memory in order.
    var free = UnsafeMutableRawBufferPointer(start: nil, count: 0)
    /// Whether rows often change again soon, as balances and open orders do.
    var isRewritten = true
    var isHistory = false
  }

  /// The position of the last record of a recently changed key.
  private struct Recent {
    var tag: UInt32 = 0
    var position = UInt32.max
    /// The size of the record's memory.
    var capacity: UInt32 = 0
    var kind: UInt8?
  }

  private static var recentBits: UInt64 { 14 }

  private let kinds = UnsafeMutablePointer<Kind>.allocate(capacity: 256)
  /// A cache by the hash of a key, so that a change can overwrite the previous one. A miss only costs memory.
  private let recent = UnsafeMutablePointer<Recent>.allocate(capacity: 1 << Int(recentBits))
  private var slabs: [(start: UnsafeMutableRawPointer, pool: SlabPool)] = []
  /// The rest of the current slab for large records.
  private var largeFree = UnsafeMutableRawBufferPointer(start: nil, count: 0)
  /// The allocations that were too large for a slab.
  private var blocks: [UnsafeMutableRawPointer] = []
  /// The sorted records of each kind that has been read. Only the writer's thread uses them.
  private var runs: [UInt8: SortedRuns] = [:]

  /// The memory in use, without the unused ends of slabs.
  private(set) var bytes = 0
  /// The last log index whose changes the buffer holds.
  var index: UInt64 = 0
  /// The timestamp of the last entry that changed history, in microseconds since 1970.
  private(set) var stamp: Int64 = 0
  /// No entry before this time has changed history. It is 0 if that is not known.
  private(set) var firstStamp: Int64 = 0
  /// The version of the segment files to commit to; 0 commits everything to RocksDB.
  var segmentVersion: UInt8 = 0
  /// The key ranges to delete after the changes.
  var removed: [(from: [UInt8], upTo: [UInt8])] = []

  init() {
    kinds.initialize(repeating: Kind(), count: 256)
    for kind in FileSeries.writtenOnce { kinds[Int(kind)].isRewritten = false }
    for kind in FileSeries.history.kinds { kinds[Int(kind)].isHistory = true }
    recent.initialize(repeating: Recent(), count: 1 << Int(Self.recentBits))
  }

  deinit {
    kinds.deinitialize(count: 256).deallocate()
    recent.deallocate()
    for slab in slabs { slab.pool.give(slab.start) }
    for block in blocks { block.deallocate() }
  }

  var isEmpty: Bool { bytes == 0 && removed.isEmpty }

  func has(kind: UInt8) -> Bool { !kinds[Int(kind)].records.isEmpty }

  /// Adds a batch of changes whose entries have timestamps from `since` to `stamp`.
  ///
  /// - Complexity: O(1) per change.
  func add(_ rows: RowBatch, since: Int64 = 0, at stamp: Int64) {
    var (hasHistory, added) = (false, 0)
    rows.forEachChange { key, value in
      let kind = kinds + Int(key.first ?? 0)
      hasHistory = hasHistory || kind.pointee.isHistory
      added += put(key, value, kind)
    }
    bytes += added
    guard hasHistory else { return }
    if self.stamp == 0 { firstStamp = since }
    self.stamp = stamp
  }

  /// Returns the latest change of each key of one kind, in key order.
  ///
  /// - Complexity: O(n).
  func sorted(kind: UInt8) -> [RowRecord] { RecordSort.latest(kinds[Int(kind)].records[...]) }

  /// Returns the changes of one kind as a few sorted lists, oldest first. Call this only from the writer's thread.
  ///
  /// - Complexity: amortised O(log n) for each change since the last call.
  func runs(kind: UInt8) -> [[RowRecord]] {
    guard has(kind: kind) else { return [] }
    return runs[kind, default: SortedRuns()].update(with: kinds[Int(kind)].records)
  }

  /// Returns the change of `key`, if there is one. Call this only from the writer's thread.
  func record(_ key: RawBytes) -> RowRecord? {
    for run in runs(kind: key.first ?? 0).reversed() {
      let position = run.find(key)
      if position < run.count, compareKeys(run[position].key, key) == 0 { return run[position] }
    }
    return nil
  }

  /// Stores a change and returns the memory that it has added.
  @inline(__always)
  private func put(_ key: RawBytes, _ value: RawBytes?, _ kind: UnsafeMutablePointer<Kind>) -> Int {
    let (size, count) = (RowRecord.size(key, value), kind.pointee.records.count)
    var capacity = size
    if kind.pointee.isRewritten {
      let hash = Self.hash(key)
      let (slot, tag) = (
        recent + Int(hash >> (64 - Self.recentBits)), UInt32(hash >> 16 & 0xFFFF_FFFF)
      )
      if slot.pointee.tag == tag, slot.pointee.position < count {
        let old = kind.pointee.records[Int(slot.pointee.position)]
        if compareKeys(old.key, key) == 0, slot.pointee.kind == key.first {
          if size <= slot.pointee.capacity {
            RowRecord.encode(key, value, into: UnsafeMutableRawPointer(mutating: old.base))
            return 0
          }
          // Some rows grow with every change.
          capacity += size / 2
        }
      }
      slot.pointee = Recent(
        tag: tag, position: UInt32(count), capacity: UInt32(capacity), kind: key.first)
    }
    kind.pointee.records.append(
      RowRecord.encode(key, value, into: allocate(capacity, &kind.pointee.free)))
    return capacity + MemoryLayout<RowRecord>.stride
  }

  @inline(__always) private static func hash(_ key: RawBytes) -> UInt64 {
    var hash = UInt64(key.count)
    for offset in stride(from: 0, to: key.count, by: 8) {
      let product = (hash ^ key.word(at: offset)).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
      hash = product.high ^ product.low
    }
    return hash &* 0xD6E8_FEB8_6659_FD93
  }

  @inline(__always)
  private func allocate(_ size: Int, _ free: inout UnsafeMutableRawBufferPointer)
    -> UnsafeMutableRawPointer
  {
    // A large record would waste the rest of a small slab.
    guard size > free.count, size > SlabPool.small.slabBytes / 16 else {
      return cut(size, from: &free, .small)
    }
    guard size > SlabPool.large.slabBytes / 8 else { return cut(size, from: &largeFree, .large) }
    let block = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 8)
    blocks.append(block)
    return block
  }

  /// Takes the start of `free`, after replacing it with a new slab if it is too short.
  @inline(__always) private func cut(
    _ size: Int, from free: inout UnsafeMutableRawBufferPointer, _ pool: @autoclosure () -> SlabPool
  ) -> UnsafeMutableRawPointer {
    if size > free.count {
      let pool = pool()
      let slab = pool.take()
      slabs.append((slab, pool))
      free = UnsafeMutableRawBufferPointer(start: slab, count: pool.slabBytes)
    }
    guard let start = free.baseAddress else { preconditionFailure("a slab has an address") }
    free = UnsafeMutableRawBufferPointer(start: start + size, count: free.count - size)
    return start
  }
}
