// SimRandom: random number helpers. A seeded generator is a simulation's only source of randomness.
//
// Not here: how the numbers are used.

import Wire

extension SeededRandom {
  /// Creates a world's generator. Adjacent seeds produce unrelated sequences.
  init(world seed: UInt64) {
    self.init(seed &* 0x9E37_79B9_7F4A_7C15 ^ 0xD1B5_4A32_D192_ED03)
  }

  /// Returns a random number in `0..<bound`.
  mutating func below(_ bound: Int) -> Int {
    precondition(bound > 0, "the bound must be positive")
    return Int((next() >> 1) % UInt64(bound))
  }

  /// Returns a random number in `range`.
  mutating func among(_ range: Range<Int64>) -> Int64 {
    range.lowerBound + Int64((next() >> 1) % UInt64(range.upperBound - range.lowerBound))
  }

  /// Returns `true` with a probability of `percent` in 100.
  mutating func chance(_ percent: Int) -> Bool { percent > 0 && below(100) < percent }

  /// Returns `true` with a probability of 1 in `count`.
  mutating func oneIn(_ count: Int) -> Bool { below(count) == 0 }

  mutating func pick<T>(_ list: [T]) -> T { list[below(list.count)] }

  /// Returns a new generator that is independent of later calls to this one.
  mutating func fork() -> SeededRandom { SeededRandom(world: next()) }
}
