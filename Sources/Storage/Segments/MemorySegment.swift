// MemorySegment: the row changes of consecutive log entries, sorted in memory.
//
// Each kind of row has a two-level tree of pointers to records. Records and nodes come from large
// slabs, so adding a row allocates nothing.
// Invariants: a key has one record, with its latest change; no leaf is empty; a sealed segment
// never changes, so any thread may read it.
// Not here: when a segment is sealed (StoreBuffer), committing it (StateStore+Segments).

import Glibc
import Wire

/// A sorted set of row changes that are committed together.
final class MemorySegment: @unchecked Sendable {  // changed only before it is shared
  fileprivate struct Leaf {
    /// The lower bound of the leaf's keys. It is not used for a tree's first leaf.
    var first: RowRecord
    var records: UnsafeMutablePointer<RowRecord>
    var count: Int
    /// The slot after the last insertion. Ids grow, so the next one often goes there.
    var hint = 0

    /// Returns the slot of the first record that is not less than `key`, or else `count`.
    @inline(__always) func find(_ key: RawBytes) -> Int {
      if hint > 0, hint <= count, compareKeys(records[hint - 1].key, key) < 0,
        hint == count || compareKeys(records[hint].key, key) >= 0
      {
        return hint
      }
      return lowerBound(key, count: count) { records[$0].key }
    }
  }

  fileprivate struct Tree {
    var leaves: UnsafeMutablePointer<Leaf>
    var count = 0
    var capacity = 0

    /// Returns the position of the first record that is not less than `key`. The slot may be the
    /// end of its leaf. The tree must not be empty.
    @inline(__always) func find(_ key: RawBytes) -> (leaf: Int, slot: Int) {
      var (low, high) = (0, count)
      while high &- low > 1 {
        let middle = (low &+ high) >> 1
        if compareKeys(leaves[middle].first.key, key) <= 0 { low = middle } else { high = middle }
      }
      return (low, leaves[low].find(key))
    }
  }

  private static var leafRecords: Int { 64 }
  private static var slabBytes: Int { 64 << 10 }

  /// One tree for each first byte of a key.
  fileprivate let trees = UnsafeMutablePointer<Tree>.allocate(capacity: 256)
  private var slabs: [UnsafeMutableRawPointer] = []
  private var free = UnsafeMutableRawBufferPointer(start: nil, count: 0)

  /// Space for the leaves' bounds. Every search reads them, so they are kept together, where they stay
  /// in the CPU's cache.
  private var freeBounds = UnsafeMutableRawBufferPointer(start: nil, count: 0)

  /// The memory in use.
  private(set) var bytes = 0
  /// The last log index whose changes the segment holds.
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
  }

  deinit {
    trees.deallocate()
    for slab in slabs { slab.deallocate() }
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
      (index, slot) = tree.pointee.find(key)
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
    leaf.pointee.hint = slot + 1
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
    place.initialize(to: Leaf(first: bound(record.key), records: records, count: 1, hint: 1))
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
    // A large record gets its own slab, so that the rest of the current one is not wasted.
    let count = size > Self.slabBytes / 16 ? size : Self.slabBytes
    let slab = UnsafeMutableRawPointer.allocate(byteCount: count, alignment: 8)
    slabs.append(slab)
    bytes += count
    if count > size {
      free = UnsafeMutableRawBufferPointer(start: slab + size, count: count - size)
    }
    return slab
  }
}

/// A cursor over one kind of row in a segment. The segment must not change while it is in use.
final class MemoryCursor: RowCursor {
  private let segment: MemorySegment
  private let tree: MemorySegment.Tree
  private var position: (leaf: Int, slot: Int)

  /// Creates a cursor. The segment must have rows of this kind.
  init(_ segment: MemorySegment, kind: UInt8, _ range: KeyRange) {
    self.segment = segment
    tree = segment.trees[Int(kind)]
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
