// SlabPool: the memory of buffers, in huge pages that are reused.
//
// A commit reads records all over its buffer. With ordinary pages, most of those reads miss
// the TLB, and every new buffer pays for its page faults again.
// Invariant: the pool never shrinks. Its size is the most that buffers have used at one time, which
// StoreBuffer limits.
// Not here: the contents of a slab (RowBuffer).

import Synchronization
import Wire

/// The process's free slabs of one size. Thread-safe.
final class SlabPool: Sendable {
  /// For rows of one kind.
  static let small = SlabPool(slabBytes: 64 << 10)
  /// For large rows, such as the events of an entry.
  static let large = SlabPool(slabBytes: hugePageBytes)
  private static var hugePageBytes: Int { 2 << 20 }

  let slabBytes: Int
  /// The addresses of the free slabs.
  private let free = Mutex<[UInt]>([])

  private init(slabBytes: Int) { self.slabBytes = slabBytes }

  /// Returns an uninitialised slab.
  func take() -> UnsafeMutableRawPointer {
    let address = free.withLock { free in
      if free.isEmpty {
        let page: UnsafeMutablePointer<UInt8> = Memory.allocate(Self.hugePageBytes)
        free = stride(from: 0, to: Self.hugePageBytes, by: slabBytes).map {
          UInt(bitPattern: page + $0)
        }
      }
      return free.removeLast()
    }
    guard let slab = UnsafeMutableRawPointer(bitPattern: address) else {
      preconditionFailure("a slab has an address")
    }
    return slab
  }

  /// Returns a slab to the pool.
  func give(_ slab: UnsafeMutableRawPointer) { free.withLock { $0.append(UInt(bitPattern: slab)) } }
}
