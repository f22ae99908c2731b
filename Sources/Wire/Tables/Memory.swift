// Memory: the allocator for tables.
//
// Small tables use the heap. Large tables get their own mappings, which use huge pages and grow
// without copying. Without this, page faults and copying took a third of the time on a growing
// exchange, and TLB misses most of the rest.
// Invariant: callers pass the exact allocated capacity when they grow or free a table.
// Not here: the contents of the tables.

import CLinux

/// Allocates, grows and frees memory for tables of records.
public enum Memory {
  /// Tables smaller than this many bytes use the heap.
  private static let largeMin = 1 << 20
  private static let unit = 2 << 20

  /// Allocates uninitialised memory for `capacity` records.
  public static func allocate<Record>(_ capacity: Int) -> UnsafeMutablePointer<Record> {
    let bytes = capacity * MemoryLayout<Record>.stride
    if bytes < largeMin { return .allocate(capacity: capacity) }
    return block(cm_take(rounded(bytes)))
  }

  /// Allocates `capacity` zeros. The kernel clears the pages of a large table when they are first used.
  static func allocateZeros(_ capacity: Int) -> UnsafeMutablePointer<UInt64> {
    let words: UnsafeMutablePointer<UInt64> = allocate(capacity)
    if capacity * 8 < largeMin { words.initialize(repeating: 0, count: capacity) }
    return words
  }

  /// Grows a table whose first `count` records are initialised. Large tables are not copied.
  public static func grow<Record>(
    _ base: UnsafeMutablePointer<Record>, count: Int, from capacity: Int, to larger: Int
  ) -> UnsafeMutablePointer<Record> {
    precondition(count <= capacity && capacity <= larger, "a table cannot shrink")
    let stride = MemoryLayout<Record>.stride
    if capacity * stride >= largeMin {
      let (old, new) = (rounded(capacity * stride), rounded(larger * stride))
      return old == new ? base : block(cm_grow(base, old, new))
    }
    let moved: UnsafeMutablePointer<Record> = allocate(larger)
    moved.moveInitialize(from: base, count: count)
    base.deallocate()
    return moved
  }

  /// Frees a table. Its records must already be deinitialised.
  public static func deallocate<Record>(_ base: UnsafeMutablePointer<Record>, _ capacity: Int) {
    let bytes = capacity * MemoryLayout<Record>.stride
    if bytes < largeMin { base.deallocate() } else { cm_give(base, rounded(bytes)) }
  }

  /// Prefetches the cache line at `address`. This is only a hint and never faults.
  @inlinable @inline(__always)
  public static func prefetch(_ address: UnsafeRawPointer) { cm_fetch(address) }

  /// Prefetches all cache lines of a record.
  @inlinable @inline(__always)
  public static func prefetch(_ address: UnsafeRawPointer, bytes: Int) {
    for offset in stride(from: 0, to: bytes, by: 64) { cm_fetch(address + offset) }
  }

  private static func rounded(_ bytes: Int) -> Int { (bytes + unit - 1) / unit * unit }

  private static func block<Record>(_ start: UnsafeMutableRawPointer?) -> UnsafeMutablePointer<
    Record
  > {
    guard let start else { fatalError("out of memory") }
    return start.assumingMemoryBound(to: Record.self)
  }
}
