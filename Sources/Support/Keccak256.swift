// Keccak256: the hash function of Ethereum.
//
// It differs from SHA3-256 (FIPS 202) only in its padding. OpenSSL has it only from version 3.2.
// Not here: the address checksum (EIP55).

/// Computes Keccak-256.
package enum Keccak256 {
  /// The bytes absorbed per permutation.
  private static let rate = 136

  package static func of(_ message: [UInt8]) -> [UInt8] {
    var padded = message + [UInt8](repeating: 0, count: rate - message.count % rate)
    padded[message.count] = 0x01
    padded[padded.count - 1] |= 0x80
    var lanes = [UInt64](repeating: 0, count: 25)
    for start in stride(from: 0, to: padded.count, by: rate) {
      for i in 0..<rate { lanes[i / 8] ^= UInt64(padded[start + i]) << UInt64(i % 8 * 8) }
      permute(&lanes)
    }
    return (0..<32).map { (i: Int) in UInt8(truncatingIfNeeded: lanes[i / 8] >> UInt64(i % 8 * 8)) }
  }

  /// Applies Keccak-f[1600]. The offsets and round constants are generated as in FIPS 202, section 3.2.
  private static func permute(_ a: inout [UInt64]) {
    var register: UInt8 = 1
    for _ in 0..<24 {
      var parity = [UInt64](repeating: 0, count: 5)
      for i in 0..<25 { parity[i % 5] ^= a[i] }
      for i in 0..<25 { a[i] ^= parity[(i + 4) % 5] ^ rotated(parity[(i + 1) % 5], 1) }
      var (x, y, carried) = (1, 0, a[1])
      for step in 0..<24 {
        (x, y) = (y, (2 * x + 3 * y) % 5)
        let moved = rotated(carried, (step + 1) * (step + 2) / 2 % 64)
        carried = a[x + 5 * y]
        a[x + 5 * y] = moved
      }
      let before = a
      for i in 0..<25 {
        let row = i - i % 5
        a[i] ^= ~before[row + (i + 1) % 5] & before[row + (i + 2) % 5]
      }
      for bit in 0..<7 {
        let position: Int = (1 << bit) - 1
        if register & 1 == 1 { a[0] ^= UInt64(1) << position }
        register = register & 0x80 == 0 ? register << 1 : (register << 1) ^ 0x71
      }
    }
  }

  private static func rotated(_ lane: UInt64, _ count: Int) -> UInt64 {
    lane << count | lane >> (64 - count)
  }
}
