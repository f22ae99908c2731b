// RowBuffer: the row changes of consecutive log entries, sorted in memory.
//
// Each kind of row has a two-level tree of pointers to records. Records and nodes come from large
// slabs, so adding a row allocates nothing.
// Invariants: a key has one record, with its latest change; no leaf is empty; a sealed buffer
// never changes, so any thread may read it.
// Not here: when a buffer is sealed (StoreBuffer), committing it (StateStore+Segments).

import Glibc
import Wire

/// A sorted set of row changes that are committed together.
final class RowBuffer: @unchecked Sendable {  // changed only before it is shared
  fileprivate struct Leaf {
    /// The lower bound of the leaf's keys. It is not used for a tree's first leaf.
    var first: RowRecord
    var records: UnsafeMutablePointer<RowRecord>
    var count: Int
  }

  fileprivate struct Tree {
    var leaves: UnsafeMutablePointer<Leaf>
    var count = 0
    var capacity = 0

    /// Returns the position of the first record that is not less than `key`. The slot may be the
    /// end of its leaf. The tree must not be empty. The search is fastest close to `hint`.
    @inline(__always) func find(_ key: RawBytes, near hint: Hint? = nil) -> (leaf: Int, slot: Int) {
      let index =
        partitionPoint(1..<count, near: hint.map { Int($0.leaf) + 1 }) {
          compareKeys(leaves[$0].first.key, key) <= 0
        } - 1
      let leaf = leaves[index]
      let slot = partitionPoint(0..<leaf.count, near: hint.map { Int($0.slot) }) {
        compareKeys(leaf.records[$0].key, key) < 0
      }
      return (index, slot)
    }
  }

  /// The position of the last change to a series, such as one account's orders on one symbol.
  ///
  /// A series changes at its end, so a search from there reads a few records instead of twenty, most
  /// of which would be cache misses. Later insertions shift the position, which only costs time.
  fileprivate struct Hint {
    var series: UInt16 = 0
    var slot: UInt16 = 0
    var leaf: UInt32 = 0
  }

  private static var hintBits: UInt64 { 13 }
  private static var leafRecords: Int { 64 }

  /// One tree for each first byte of a key.
  fileprivate let trees = UnsafeMutablePointer<Tree>.allocate(capacity: 256)
  private let hints = UnsafeMutablePointer<Hint>.allocate(capacity: 1 << Int(hintBits))
  private var slabs: [UnsafeMutableRawPointer] = []
  /// The allocations that were too large for a slab.
  private var blocks: [UnsafeMutableRawPointer] = []
  private var free = UnsafeMutableRawBufferPointer(start: nil, count: 0)

  /// Space for the leaves' bounds. Every search reads them, so they are kept together, where they stay
  /// in the CPU's cache.
  private var freeBounds = UnsafeMutableRawBufferPointer(start: nil, count: 0)

  /// The memory in use.
  private(set) var bytes = 0
  /// The last log index whose changes the buffer holds.
  var index: UInt64 = 0
  /// The timestamp of the last entry that changed history, in microseconds since 1970.
  private(set) var stamp: Int64 = 0
  /// Whether history, events and outcomes are committed to segment files.
  var writesFiles = false
  /// The key ranges to delete after the changes.
  var removed: [(from: [UInt8], upTo: [UInt8])] = []

  init() {
    let none = UnsafeMutableRawPointer(trees).assumingMemoryBound(to: Leaf.self)
    trees.initialize(repeating: Tree(leaves: none), count: 256)
    hints.initialize(repeating: Hint(), count: 1 << Int(Self.hintBits))
  }

  deinit {
    trees.deallocate()
    hints.deallocate()
    SlabPool.give(slabs)
    for block in blocks { block.deallocate() }
  }

  var isEmpty: Bool { bytes == 0 && removed.isEmpty }

  /// Adds a batch of changes whose last entry has the timestamp `stamp`.
  ///
  /// - Complexity: O(log n) per change.
  func add(_ rows: RowBatch, at stamp: Int64) {
    var hasHistory = false
    for position in 0..<rows.count {
      rows.withChange(at: position) { key, value in
        let kind = key.first ?? 0
        if !hasHistory { hasHistory = FileSeries.history.overlaps(kind, kind) }
        put(key, value, trees + Int(kind))
      }
    }
    if hasHistory { self.stamp = stamp }
  }

  /// Returns the change of `key`, if there is one.
  func record(_ key: RawBytes) -> RowRecord? {
    let tree = trees[Int(key.first ?? 0)]
    guard tree.count > 0 else { return nil }
    let (index, slot) = tree.find(key)
    let leaf = tree.leaves[index]
    return slot < leaf.count && compareKeys(leaf.records[slot].key, key) == 0
      ? leaf.records[slot] : nil
  }

  func has(kind: UInt8) -> Bool { trees[Int(kind)].count > 0 }

  /// Calls `body` for each change of one kind, in key order.
  @inline(__always) func forEach<Failure>(
    kind: UInt8, _ body: (RowRecord) throws(Failure) -> Void
  ) throws(Failure) {
    let tree = trees[Int(kind)]
    for index in 0..<tree.count {
      let leaf = tree.leaves[index]
      for slot in 0..<leaf.count { try body(leaf.records[slot]) }
    }
  }

  @inline(__always)
  private func put(_ key: RawBytes, _ value: RawBytes?, _ tree: UnsafeMutablePointer<Tree>) {
    let size = RowRecord.size(key, value)
    guard tree.pointee.count > 0 else {
      return addLeaf(RowRecord.encode(key, value, into: allocate(size)), at: 0, tree)
    }
    // Many kinds of rows are written in key order, so try the end first.
    var index = tree.pointee.count - 1
    var leaf = tree.pointee.leaves + index
    var slot = leaf.pointee.count
    if compareKeys(leaf.pointee.records[slot - 1].key, key) >= 0 {
      let hash = Self.seriesHash(key)
      let (hint, series) = (hints + Int(hash >> (64 - Self.hintBits)), UInt16(hash >> 32 & 0xFFFF))
      (index, slot) = tree.pointee.find(
        key, near: hint.pointee.series == series ? hint.pointee : nil)
      hint.pointee = Hint(series: series, slot: UInt16(slot), leaf: UInt32(index))
      leaf = tree.pointee.leaves + index
      if slot < leaf.pointee.count, compareKeys(leaf.pointee.records[slot].key, key) == 0 {
        let old = leaf.pointee.records[slot]
        let memory = size <= old.size ? UnsafeMutableRawPointer(mutating: old.base) : allocate(size)
        leaf.pointee.records[slot] = RowRecord.encode(key, value, into: memory)
        return
      }
    }
    let record = RowRecord.encode(key, value, into: allocate(size))
    if leaf.pointee.count == Self.leafRecords {
      if slot == Self.leafRecords { return addLeaf(record, at: index + 1, tree) }
      let half = Self.leafRecords / 2
      let upper = leaf.pointee.records + half
      leaf.pointee.count = half
      addLeaf(upper.pointee, at: index + 1, tree)
      leaf = tree.pointee.leaves + index
      leaf[1].records.update(from: upper, count: half)
      leaf[1].count = half
      if slot > half { (leaf, slot) = (leaf + 1, slot - half) }
    }
    let place = leaf.pointee.records + slot
    memmove(place + 1, place, (leaf.pointee.count - slot) * MemoryLayout<RowRecord>.stride)
    place.initialize(to: record)
    leaf.pointee.count += 1
  }

  /// Hashes the start of a key, which holds its kind, account and symbol. The last byte is left out,
  /// so that consecutive ids in short keys form a series too.
  @inline(__always) private static func seriesHash(_ key: RawBytes) -> UInt64 {
    guard key.count > 8 else { return UInt64(key.first ?? 0) &* 0x9E37_79B9_7F4A_7C15 }
    let first = key.loadUnaligned(as: UInt64.self)
    let last = key.loadUnaligned(fromByteOffset: min(15, key.count - 1) - 8, as: UInt64.self)
    return (first &* 0xD6E8_FEB8_6659_FD93 ^ last.bigEndian) &* 0x9E37_79B9_7F4A_7C15
  }

  /// Inserts a leaf that holds one record.
  private func addLeaf(_ record: RowRecord, at index: Int, _ tree: UnsafeMutablePointer<Tree>) {
    let count = tree.pointee.count
    if count == tree.pointee.capacity {
      tree.pointee.capacity = max(4, 2 * count)
      let larger = allocate(Leaf.self, tree.pointee.capacity)
      larger.initialize(from: tree.pointee.leaves, count: count)
      tree.pointee.leaves = larger
    }
    let records = allocate(RowRecord.self, Self.leafRecords)
    records.initialize(repeating: record, count: Self.leafRecords)
    let place = tree.pointee.leaves + index
    memmove(place + 1, place, (count - index) * MemoryLayout<Leaf>.stride)
    place.initialize(to: Leaf(first: bound(record.key), records: records, count: 1))
    tree.pointee.count += 1
  }

  private func bound(_ key: RawBytes) -> RowRecord {
    let size = RowRecord.size(key, nil)
    if freeBounds.count < size {
      let count = max(size, 4096)
      freeBounds = UnsafeMutableRawBufferPointer(start: allocate(count), count: count)
    }
    guard let start = freeBounds.baseAddress else { preconditionFailure("space was just added") }
    freeBounds = UnsafeMutableRawBufferPointer(rebasing: freeBounds[size...])
    return RowRecord.encode(key, nil, into: start)
  }

  private func allocate<Node>(_ type: Node.Type, _ count: Int) -> UnsafeMutablePointer<Node> {
    allocate(count * MemoryLayout<Node>.stride + 7).alignedUp(for: type)
      .bindMemory(to: type, capacity: count)
  }

  @inline(__always) private func allocate(_ size: Int) -> UnsafeMutableRawPointer {
    let rest = free
    guard size <= rest.count, let start = rest.baseAddress else { return allocateSlab(for: size) }
    free = UnsafeMutableRawBufferPointer(start: start + size, count: rest.count - size)
    return start
  }

  private func allocateSlab(for size: Int) -> UnsafeMutableRawPointer {
    // A large record gets its own block, so that the rest of the current slab is not wasted.
    if size > SlabPool.slabBytes / 16 {
      let block = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 8)
      blocks.append(block)
      bytes += size
      return block
    }
    let slab = SlabPool.take()
    slabs.append(slab)
    bytes += SlabPool.slabBytes
    free = UnsafeMutableRawBufferPointer(start: slab + size, count: SlabPool.slabBytes - size)
    return slab
  }
}

/// Returns the first position in `range` that is not before the target, or else the range's end. With
/// a `guess`, the search takes O(log d) steps for a target at distance d.
@inline(__always)
private func partitionPoint(_ range: Range<Int>, near guess: Int?, isBefore: (Int) -> Bool) -> Int {
  var (low, high) = (range.lowerBound, range.upperBound)
  if let guess, low < high {
    var (probe, step) = (min(max(guess, low), high - 1), 1)
    // The probes move away from the guess until they pass the target and leave the remaining range.
    while low <= probe, probe < high {
      if isBefore(probe) {
        (low, probe) = (probe + 1, probe + step)
      } else {
        (high, probe) = (probe, probe - step)
      }
      step *= 2
    }
  }
  return (low..<high).partitionPoint(isBefore)
}

/// A cursor over one kind of row in a buffer. The buffer must not change while it is in use.
final class RowBufferCursor: RowCursor {
  private let buffer: RowBuffer
  private let tree: RowBuffer.Tree
  private var position: (leaf: Int, slot: Int)

  /// Creates a cursor. The buffer must have rows of this kind.
  init(_ buffer: RowBuffer, kind: UInt8, _ range: KeyRange) {
    self.buffer = buffer
    tree = buffer.trees[Int(kind)]
    position = tree.find(range.isReverse ? range.upTo : range.from)
    super.init(range)
    move(by: range.isReverse ? -1 : 0)
  }

  override func advance() { move(by: range.isReverse ? -1 : 1) }

  private func move(by step: Int) {
    var (leaf, slot) = (position.leaf, position.slot + step)
    if slot < 0 {
      guard leaf > 0 else { return end() }
      (leaf, slot) = (leaf - 1, tree.leaves[leaf - 1].count - 1)
    } else if slot == tree.leaves[leaf].count {
      guard leaf + 1 < tree.count else { return end() }
      (leaf, slot) = (leaf + 1, 0)
    }
    position = (leaf, slot)
    let record = tree.leaves[leaf].records[slot]
    show(record.key, record.value)
  }
}
