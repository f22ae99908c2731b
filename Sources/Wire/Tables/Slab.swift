// Slab: a pool of records in one growable allocation, addressed by Int32 slots. Freed slots are
// reused in LIFO order.
//
// Invariants:
//   * Every slot below `count` is initialised.
//   * Every access is bounds-checked, even in release builds; the check has no measurable cost.
//   * Records contain no references, so access needs no reference counting.
// Not here: the meaning of the records, and which slots are in use (the caller tracks that).

/// A growable pool of plain records with stable slots.
@frozen
public struct Slab<Record>: ~Copyable {
  @usableFromInline var base: UnsafeMutablePointer<Record>
  @usableFromInline var capacity: Int32
  @usableFromInline var bound: Int32 = 0
  @usableFromInline var free = List<Int32>()
  @usableFromInline let inPlace = InPlace()

  /// The number of slots ever allocated, including freed ones.
  @inlinable public var count: Int32 { bound }

  @inlinable public init(capacity: Int32 = 64) {
    self.capacity = max(1, capacity)
    base = Memory.allocate(Int(self.capacity))
  }

  @inlinable deinit {
    base.deinitialize(count: Int(bound))
    Memory.deallocate(base, Int(capacity))
  }

  /// The number of slots in use.
  @inlinable public var used: Int { Int(bound) - free.count }

  /// Stores a record in a free slot and returns the slot. Takes amortised O(1) time.
  @inlinable @inline(__always)
  public mutating func allocate(_ record: Record) -> Int32 {
    if let slot = free.popLast() {
      base[Int(slot)] = record
      return slot
    }
    if bound == capacity { grow() }
    let slot = bound
    (base + Int(slot)).initialize(to: record)
    bound += 1
    return slot
  }

  /// Stores a record and returns its slot. If the slot is reused, `keeping` can copy fields from
  /// its previous record.
  @inlinable @inline(__always)
  public mutating func allocate(_ record: Record, keeping: (inout Record, Record) -> Void) -> Int32
  {
    guard let slot = free.popLast() else { return allocate(record) }
    var record = record
    keeping(&record, base[Int(slot)])
    base[Int(slot)] = record
    return slot
  }

  /// Makes a slot that another slab allocated available in this slab too, so that both use the same
  /// slot numbers. The caller must initialise the record, which must contain no references.
  /// Mirrored slots are never released in this slab.
  @inlinable @inline(__always)
  public mutating func mirror(_ slot: Int32) {
    if slot < bound { return }
    precondition(slot == bound, "slots must be mirrored in order")
    if bound == capacity { grow() }
    bound += 1
  }

  /// Frees a slot. Its record remains readable until the slot is reused.
  @inlinable public mutating func release(_ slot: Int32) {
    precondition(UInt32(bitPattern: slot) < UInt32(bitPattern: bound), "released slot out of range")
    free.append(slot)
  }

  /// Discards the free list. Used only by an injected bug.
  @inlinable public mutating func discardFreeList() { free.removeAll() }

  /// Prefetches the record in `slot`, if it exists.
  @inlinable @inline(__always)
  public func prefetch(_ slot: Int32) {
    if UInt32(bitPattern: slot) < UInt32(bitPattern: bound) {
      Memory.prefetch(base + Int(slot), bytes: MemoryLayout<Record>.stride)
    }
  }

  @inlinable public subscript(slot: Int32) -> Record {
    @inline(__always) unsafeAddress { UnsafePointer(address(of: slot)) }
    @inline(__always) unsafeMutableAddress { address(of: slot) }
  }

  @inlinable @inline(__always)
  func address(of slot: Int32) -> UnsafeMutablePointer<Record> {
    precondition(UInt32(bitPattern: slot) < UInt32(bitPattern: bound), "slab slot out of range")
    return base + Int(slot)
  }

  @usableFromInline @inline(never)
  mutating func grow() {
    precondition(capacity < Int32.max / 2, "slab full")
    base = Memory.grow(
      base, count: Int(bound), from: Int(capacity), to: Int(capacity) * 2)
    capacity *= 2
  }
}
