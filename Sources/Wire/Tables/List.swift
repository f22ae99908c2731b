// List: a growable, uniquely owned array without reference counting.
//
// Unlike Array, it needs no retain when iterated and no uniqueness check when modified.
// Invariants: the first `count` records are initialised. Indexes are bounds-checked, even in
// release builds.
// Not here: stable slots (Slab).

/// A growable list of plain records.
@frozen
public struct List<Record>: ~Copyable {
  @usableFromInline var base: UnsafeMutablePointer<Record>
  @usableFromInline var capacity: Int
  @usableFromInline var used = 0

  @inlinable public var count: Int { used }

  @inlinable public init(capacity: Int = 16) {
    self.capacity = max(1, capacity)
    base = Memory.allocate(self.capacity)
  }

  /// Creates a list of `count` copies of `record`.
  @inlinable public init(repeating record: Record, count: Int) {
    self.init(capacity: count)
    base.initialize(repeating: record, count: count)
    used = count
  }

  /// Creates a copy of another list.
  @inlinable public init(copying other: borrowing List) {
    self.init(capacity: other.count)
    base.initialize(from: other.base, count: other.count)
    used = other.count
  }

  @inlinable deinit {
    base.deinitialize(count: used)
    Memory.deallocate(base, capacity)
  }

  @inlinable public var isEmpty: Bool { used == 0 }

  /// Appends a record in amortised O(1) time.
  @inlinable @inline(__always)
  public mutating func append(_ record: Record) {
    if used == capacity { grow() }
    (base + used).initialize(to: record)
    used += 1
  }

  /// Appends a record passed by reference, so that a large record is copied only once.
  @inlinable @inline(__always)
  public mutating func append(copying record: inout Record) {
    if used == capacity { grow() }
    (base + used).initialize(to: record)
    used += 1
  }

  /// A copy of the records as an array. Avoid it on hot paths.
  @inlinable public var array: [Record] { (0..<count).map { self[$0] } }

  /// Removes and returns the last record, or returns `nil` if the list is empty.
  @inlinable @inline(__always)
  public mutating func popLast() -> Record? {
    guard used > 0 else { return nil }
    used -= 1
    return (base + used).move()
  }

  /// Removes all records and keeps the capacity.
  @inlinable @inline(__always)
  public mutating func removeAll() {
    base.deinitialize(count: used)
    used = 0
  }

  @inlinable public subscript(index: Int) -> Record {
    @inline(__always) unsafeAddress {
      precondition(index >= 0 && index < used, "list index out of range")
      return UnsafePointer(base + index)
    }
    @inline(__always) unsafeMutableAddress {
      precondition(index >= 0 && index < used, "list index out of range")
      return base + index
    }
  }

  /// Prefetches the record at `index`, if it exists.
  @inlinable @inline(__always)
  public func prefetch(_ index: Int) {
    if index >= 0, index < used {
      Memory.prefetch(base + index, bytes: MemoryLayout<Record>.stride)
    }
  }

  @usableFromInline @inline(never)
  mutating func grow() {
    base = Memory.grow(base, count: used, from: capacity, to: capacity * 2)
    capacity *= 2
  }
}
