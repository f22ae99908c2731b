// ShortText: up to 36 ASCII bytes stored inline, so that an order's client id needs no allocation.
//
// Invariants: bytes past `count` are zero, and all others are printable ASCII (0x21 to 0x7E).
// Not here: the characters allowed in a particular field (Gateway checks Binance's ranges).

import Wire

/// An immutable inline text of at most 36 printable ASCII characters.
public struct ShortText: Hashable, Sendable {
  /// The maximum length in bytes, equal to Binance's limit for client order ids.
  public static let countMax = 36

  @usableFromInline let w0: UInt64
  @usableFromInline let w1: UInt64
  @usableFromInline let w2: UInt64
  @usableFromInline let w3: UInt64
  @usableFromInline let w4: UInt32
  /// The number of bytes.
  public let count: UInt8

  /// The empty text.
  @inlinable public static var empty: ShortText {
    ShortText(words: (0, 0, 0, 0, 0), count: 0)
  }

  /// Creates a text, or returns `nil` if the input is too long or not printable ASCII.
  @inlinable public init?(_ text: some Collection<UInt8>) {
    let direct = text.withContiguousStorageIfAvailable { ShortText(bytes: $0) }
    guard let text = direct ?? Array(text).withUnsafeBufferPointer({ ShortText(bytes: $0) }) else {
      return nil
    }
    self = text
  }

  /// A non-generic `init(_:)`. The generic version costs 3 microseconds per call across modules.
  @usableFromInline init?(bytes: UnsafeBufferPointer<UInt8>) {
    guard bytes.count <= Self.countMax,
      !UnsafeRawBufferPointer(bytes).hasByte(where: {
        $0.below(0x21) | (ByteWord.all ^ $0.below(0x7F))
      })
    else {
      return nil
    }
    self.init(unchecked: bytes)
  }

  /// Creates a text, or returns `nil` if the input is too long or not printable ASCII.
  public init?(_ text: String) { self.init(Array(text.utf8)) }

  private init(unchecked text: UnsafeBufferPointer<UInt8>) {
    var words: (UInt64, UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0, 0)
    withUnsafeMutableBytes(of: &words) { $0.copyMemory(from: UnsafeRawBufferPointer(text)) }
    w0 = words.0.bigEndian
    w1 = words.1.bigEndian
    w2 = words.2.bigEndian
    w3 = words.3.bigEndian
    w4 = UInt32(truncatingIfNeeded: words.4.bigEndian >> 32)
    count = UInt8(text.count)
  }

  @inlinable public var isEmpty: Bool { count == 0 }

  /// The bytes of the text.
  public var bytes: [UInt8] { withBytes { Array($0) } }

  /// Calls `body` with the bytes of the text, without allocating.
  @inlinable @inline(__always)
  package func withBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    let words = (
      w0.bigEndian, w1.bigEndian, w2.bigEndian, w3.bigEndian, (UInt64(w4) << 32).bigEndian
    )
    return withUnsafeBytes(of: words) { body(UnsafeRawBufferPointer(rebasing: $0[..<Int(count)])) }
  }

  /// The text as a `String`. This allocates above 15 bytes, so avoid it on the matching path.
  public var string: String { String(decoding: bytes, as: UTF8.self) }

  /// A 64-bit fingerprint that is the same on every node and in every run (unlike `hashValue`).
  public var fingerprint: UInt64 {
    var h: UInt64 = 0x9E37_79B9_7F4A_7C15 ^ UInt64(count)
    for w in [w0, w1, w2, w3, UInt64(w4)] {
      let p = (h ^ w).multipliedFullWidth(by: 0xD6E8_FEB8_6659_FD93)
      h = p.high ^ p.low
    }
    return h
  }

  /// Returns a 64-bit fingerprint of an account, symbol and client order id. It is the same on
  /// every node.
  public static func fingerprint(_ account: AccountID, _ symbol: SymbolID, _ text: ShortText)
    -> UInt64
  {
    let owner = account.value &* 0x9E37_79B9_7F4A_7C15 ^ UInt64(symbol.value) << 32
    let mixed = (text.fingerprint ^ owner).multipliedFullWidth(by: 0xA076_1D64_78BD_642F)
    return mixed.high ^ mixed.low ^ owner
  }
}
