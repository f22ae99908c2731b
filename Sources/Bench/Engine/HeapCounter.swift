// HeapCounter: reads this process's allocation and retain/release counts. It works only when
// scripts/allocations.sh has preloaded the counting library.
// Not here: the counting itself (scripts/heapcounter.c).

import Glibc

enum HeapCounter {
  struct Counts {
    var allocations: UInt64
    var references: UInt64
  }

  private typealias Reader = @convention(c) (UnsafeMutablePointer<UInt64>) -> Void

  private static let reader: Reader? = {
    guard let symbol = dlsym(nil, "castle_heap_counts") else { return nil }
    return unsafeBitCast(symbol, to: Reader.self)
  }()

  /// Returns the counts so far, or `nil` if the library is not loaded.
  static func read() -> Counts? {
    guard let reader else { return nil }
    var counts: (UInt64, UInt64) = (0, 0)
    withUnsafeMutablePointer(to: &counts) {
      $0.withMemoryRebound(to: UInt64.self, capacity: 2) { reader($0) }
    }
    return Counts(allocations: counts.0, references: counts.1)
  }
}
