// SlabPool: the memory of buffers, in huge pages that are reused.
//
// A commit reads records all over its buffer. With ordinary pages, most of those reads miss
// the TLB, and every new buffer pays for its page faults again.
// Invariant: the pool never shrinks. Its size is the most that buffers have used at one time, which
// StoreBuffer limits.
// Not here: the contents of a slab (RowBuffer).

import Synchronization
import Wire

/// The process's free slabs. Thread-safe.
enum SlabPool {
  static var slabBytes: Int { 64 << 10 }
  private static var hugePageBytes: Int { 2 << 20 }
  /// The addresses of the free slabs.
  private static let free = Mutex<[UInt]>([])

  /// Returns an uninitialised slab.
  static func take() -> UnsafeMutableRawPointer {
    let address = free.withLock { free in
      if free.isEmpty {
        let page: UnsafeMutablePointer<UInt8> = Memory.allocate(hugePageBytes)
        free = stride(from: 0, to: hugePageBytes, by: slabBytes).map { UInt(bitPattern: page + $0) }
      }
      return free.removeLast()
    }
    guard let slab = UnsafeMutableRawPointer(bitPattern: address) else {
      preconditionFailure("a slab has an address")
    }
    return slab
  }

  /// Returns slabs to the pool.
  static func give(_ slabs: [UnsafeMutableRawPointer]) {
    free.withLock { $0 += slabs.map { UInt(bitPattern: $0) } }
  }
}
