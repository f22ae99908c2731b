// ShortHash: a truncated keyed hash that represents login names, tokens and rate limit keys in the
// replicated state.
//
// 128 bits suffice, because computing a hash requires the key or the token.
// Not here: the keys (Gateway).

import Wire

/// A hash truncated to 16 bytes.
public struct ShortHash: Hashable, Comparable, Sendable {
  // The hash is stored as two 64-bit words, because the alignment of `UInt128` would add padding to
  // every user.
  private let high: UInt64
  private let low: UInt64

  public static let byteCount = 16
  /// The absence of a hash.
  public static let none = ShortHash(bits: 0)

  public init(bits: UInt128) {
    high = UInt64(truncatingIfNeeded: bits >> 64)
    low = UInt64(truncatingIfNeeded: bits)
  }

  /// Creates a hash from the first 16 bytes of a SHA-256 or HMAC. Traps if there are fewer.
  public init(_ hash: [UInt8]) {
    precondition(hash.count >= Self.byteCount, "the hash must have at least 16 bytes")
    self.init(bits: hash[..<Self.byteCount].reduce(0) { $0 << 8 | UInt128($1) })
  }

  public var bits: UInt128 { UInt128(high) << 64 | UInt128(low) }

  /// The rate limit key for operator logins with this login name hash.
  ///
  /// Attempts on the public client port count under the name hash itself, so they cannot lock out
  /// an operator. Applying this twice returns the original hash.
  public var ofOperator: ShortHash { ShortHash(bits: ~bits) }

  /// The key of the attempt table entry that records when this login name was released by a rename or erasure.
  public var released: ShortHash {
    ShortHash(SHA256.of("castle released \(high) \(low)".utf8))
  }

  /// 64 bits of the hash, for use as a hash table key.
  package var word: UInt64 { low }

  public static func < (a: Self, b: Self) -> Bool { (a.high, a.low) < (b.high, b.low) }
}

extension ShortHash: BinaryCodable {
  func encode(into w: inout ByteWriter) { w.u128(bits) }
  static func decode(_ r: inout ByteReader) throws(WireError) -> Self { Self(bits: try r.u128()) }
}
