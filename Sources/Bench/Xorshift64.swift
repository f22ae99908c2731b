// Xorshift64: a seeded xorshift64* generator (Vigna, 2014), which makes runs reproducible.

/// A seeded pseudo-random number generator.
struct Xorshift64: RandomNumberGenerator {
  private var state: UInt64

  /// Creates a generator. A seed of 0 is replaced with a constant, because it would produce only
  /// zeros.
  init(seed: UInt64) { state = seed == 0 ? 0x9E37_79B9_7F4A_7C15 : seed }

  mutating func next() -> UInt64 {
    state ^= state >> 12
    state ^= state << 25
    state ^= state >> 27
    return state &* 2_685_821_657_736_338_717
  }

  /// Returns a random number in `0..<bound`.
  mutating func below(_ bound: Int) -> Int {
    precondition(bound > 0, "the bound must be positive")
    return Int((next() >> 33) % UInt64(bound))
  }
}
