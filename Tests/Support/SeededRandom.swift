// SeededRandom: random values for tests. A test can be reproduced from its printed seed.
//
// Not here: choosing the seed.

import Wire

extension SeededRandom {
  /// Returns `true` with probability 1/`n`.
  public mutating func oneIn(_ n: Int) -> Bool { Int.random(in: 0..<n, using: &self) == 0 }

  /// Returns `count` random bytes.
  public mutating func bytes(_ count: Int) -> [UInt8] {
    (0..<count).map { _ in UInt8.random(in: 0...255, using: &self) }
  }
}
