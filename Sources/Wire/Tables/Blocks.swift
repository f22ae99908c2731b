// Blocks: many small hash tables in one allocation, one per owner, each sized to its contents.
//
// This implements the sparse (account x asset) table: an account that holds only asset 1,000 needs
// only one record. Most records are in their home slot, so a lookup usually takes one comparison.
// Invariants:
//   * A block's width is 0 or a power of two, and at least its record count.
//   * Collisions are resolved by linear probing. Records are never removed.
//   * An occupied slot stores its record's index; a vacant slot stores -1.
// Not here: the mapping from owners to blocks (each owner stores its `Block`).

/// The location and size of one owner's table.
@frozen
public struct Block {
  @usableFromInline var base: Int32 = 0
  @usableFromInline var width: UInt16 = 0
  /// The number of records.
  @usableFromInline var count: UInt16 = 0

  @inlinable public init() {}

  @inlinable init(base: Int32, width: Int, count: UInt16) {
    self.base = base
    self.width = UInt16(width)
    self.count = count
  }

  // Tables of up to four slots may fill completely. Larger ones keep a quarter of their slots free.
  @inlinable var isFull: Bool { width <= 4 ? count == width : count >= width / 4 * 3 }
}

/// Shared storage for many blocks.
@frozen
public struct Blocks<Record>: ~Copyable {
  @usableFromInline struct Cell {
    @usableFromInline var record: Record
    /// The record's index, or -1 if the cell is vacant.
    @usableFromInline var index: Int32

    @inlinable init(record: Record, index: Int32) {
      self.record = record
      self.index = index
    }
  }

  /// The exclusive upper bound on indexes. A block with this many records still has free slots.
  @inlinable public static var indexMax: Int32 { 24_000 }

  @usableFromInline var cells: UnsafeMutablePointer<Cell>
  @usableFromInline var capacity: Int
  @usableFromInline var count = 0
  /// Free lists of blocks, indexed by log2 of their width.
  @usableFromInline var freed: [[Int32]] = Array(repeating: [], count: 17)
  /// Stored behind a pointer so that the size of `Blocks` does not depend on `Record`. Otherwise
  /// Swift 6.3 skips `deinit`, and leaks, when another module destroys an `Exchange`.
  @usableFromInline let blank: UnsafeMutablePointer<Record>
  @usableFromInline let inPlace = InPlace()

  @inlinable public init(blank: Record, capacity: Int = 256) {
    self.blank = .allocate(capacity: 1)
    self.blank.initialize(to: blank)
    self.capacity = max(8, capacity)
    cells = Memory.allocate(self.capacity)
  }

  @inlinable deinit {
    cells.deinitialize(count: count)
    Memory.deallocate(cells, capacity)
    blank.deinitialize(count: 1)
    blank.deallocate()
  }

  /// Prefetches the home slot of `index` in `block`.
  @inlinable @inline(__always)
  public func prefetch(_ block: Block, _ index: Int32) {
    if block.width == 0 { return }
    let home = Int(block.base) &+ Int(index) & (Int(block.width) &- 1)
    Memory.prefetch(cells + home, bytes: MemoryLayout<Cell>.stride)
  }

  /// Returns the slot of the record with `index` in `block`, or -1 if there is none.
  @inlinable @inline(__always)
  public func find(_ block: Block, _ index: Int32) -> Int {
    if block.width == 0 { return -1 }
    let home = Int(block.base) &+ Int(index) & (Int(block.width) &- 1)
    return cells[home].index == index ? home : search(block, index)
  }

  @inlinable @inline(never)
  func search(_ block: Block, _ index: Int32) -> Int {
    let mask = Int(block.width) - 1
    for step in 0...mask {
      let slot = Int(block.base) + (Int(index) + step) & mask
      if cells[slot].index == index { return slot }
      if cells[slot].index < 0 { return -1 }
    }
    return -1
  }

  /// Returns whether any record in `block` satisfies `isWanted`.
  @inlinable
  public func contains(_ block: Block, _ isWanted: (Record) -> Bool) -> Bool {
    for slot in Int(block.base)..<Int(block.base) + Int(block.width) where cells[slot].index >= 0 {
      if isWanted(cells[slot].record) { return true }
    }
    return false
  }

  /// Returns the slot of the record with `index` in `block`, inserting a blank record if needed.
  @inlinable @inline(__always)
  public mutating func findOrInsert(_ block: inout Block, _ index: Int32) -> Int {
    let slot = find(block, index)
    return slot >= 0 ? slot : insert(&block, index)
  }

  @inlinable @inline(never)
  mutating func insert(_ block: inout Block, _ index: Int32) -> Int {
    precondition(index >= 0 && index < Self.indexMax, "block index out of range")
    if block.isFull { widen(&block) }
    let slot = vacancy(block, index)
    cells[slot].index = index
    block.count += 1
    return slot
  }

  // Returns the first vacant slot for a new record.
  @inlinable func vacancy(_ block: Block, _ index: Int32) -> Int {
    let mask = Int(block.width) - 1
    var step = Int(index) & mask
    while cells[Int(block.base) + step].index >= 0 { step = (step + 1) & mask }
    return Int(block.base) + step
  }

  @inlinable mutating func widen(_ block: inout Block) {
    let width = max(1, Int(block.width) * 2)
    let wider = Block(base: allocateSlots(width: width), width: width, count: block.count)
    for slot in Int(block.base)..<Int(block.base) + Int(block.width)
    where cells[slot].index >= 0 {
      cells[vacancy(wider, cells[slot].index)] = cells[slot]
    }
    if block.width > 0 { freed[block.width.trailingZeroBitCount].append(block.base) }
    block = wider
  }

  // Allocates `width` vacant slots and returns the first one.
  @inlinable mutating func allocateSlots(width: Int) -> Int32 {
    let vacant = Cell(record: blank.pointee, index: -1)
    if let base = freed[width.trailingZeroBitCount].popLast() {
      for slot in Int(base)..<Int(base) + width { cells[slot] = vacant }
      return base
    }
    let base = count
    precondition(base + width < Int(Int32.max), "blocks full")
    if base + width > capacity { grow(to: max(capacity * 2, base + width)) }
    (cells + base).initialize(repeating: vacant, count: width)
    count += width
    return Int32(base)
  }

  @inlinable mutating func grow(to larger: Int) {
    cells = Memory.grow(cells, count: count, from: capacity, to: larger)
    capacity = larger
  }

  /// Accesses the record in a slot returned by `find` or `findOrInsert`.
  @inlinable public subscript(slot: Int) -> Record {
    @inline(__always) unsafeAddress {
      precondition(slot >= 0 && slot < count, "block slot out of range")
      return UnsafePointer(pointer(slot))
    }
    @inline(__always) unsafeMutableAddress {
      precondition(slot >= 0 && slot < count, "block slot out of range")
      return pointer(slot)
    }
  }

  // This accessor relies on `record` being the first field of `Cell`.
  @inlinable @inline(__always)
  func pointer(_ slot: Int) -> UnsafeMutablePointer<Record> {
    UnsafeMutableRawPointer(cells + slot).assumingMemoryBound(to: Record.self)
  }
}
