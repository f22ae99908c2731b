// ShortHash: the first half of a keyed hash, by which the replicated state knows login names, tokens and whose tries
// count together.
//
// 128 bits are enough, because only who has the key, or the token, can make one.
// Not here: the keys (Gateway).

import Wire

/// 16 bytes of a hash.
public struct ShortHash: Hashable, Comparable, Sendable {
  // Two words: a `UInt128` would cost padding in each of a million persons.
  private let high: UInt64
  private let low: UInt64

  public static let byteCount = 16
  /// What stands where there is none.
  public static let none = ShortHash(bits: 0)

  public init(bits: UInt128) {
    high = UInt64(truncatingIfNeeded: bits >> 64)
    low = UInt64(truncatingIfNeeded: bits)
  }

  /// Takes the first 16 bytes of a SHA-256 or an HMAC. Traps if there are fewer.
  public init(_ hash: [UInt8]) {
    precondition(hash.count >= Self.byteCount, "a hash has 16 bytes at least")
    self.init(bits: hash[..<Self.byteCount].reduce(0) { $0 << 8 | UInt128($1) })
  }

  public var bits: UInt128 { UInt128(high) << 64 | UInt128(low) }

  /// Of a login name's hash: under what tries at an operator's login count. Those at the customers' port, which anybody
  /// reaches, count under the name itself, so they keep no operator out. Twice it is the name again.
  public var ofOperator: ShortHash { ShortHash(bits: ~bits) }

  /// Of a login name's hash: the attempt subject that records when the name was given up, by renaming or erasure.
  public var released: ShortHash {
    ShortHash(SHA256.of("castle released \(high) \(low)".utf8))
  }

  /// For tables.
  package var word: UInt64 { low }

  public static func < (a: Self, b: Self) -> Bool { (a.high, a.low) < (b.high, b.low) }
}
