// SeededRandom: the deterministic SplitMix64 generator (Steele, Lea and Flood, 2014).
//
// Invariant: a seed yields the same sequence on every machine and in every release, because saved
// seeds reproduce past bugs.
// Not here: cryptographic randomness (Support's Random), and how the numbers are used.

/// A small deterministic random number generator. Not suitable for secrets.
public struct SeededRandom: RandomNumberGenerator, Sendable {
  @usableFromInline var state: UInt64

  @inlinable public init(_ seed: UInt64) { state = seed }

  @inlinable public mutating func next() -> UInt64 {
    state &+= 0x9E37_79B9_7F4A_7C15
    var z = state
    z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
    z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
    return z ^ (z >> 31)
  }
}
