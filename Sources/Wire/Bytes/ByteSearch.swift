// ByteSearch: selects and searches parts of borrowed bytes, eight bytes at a time.
//
// The compiler does not vectorise such loops reliably.

/// Eight consecutive bytes. Each test returns a mask with the highest bit of every byte that passes it.
public struct ByteWord {
  @usableFromInline let bits: UInt64

  @inlinable init(_ bits: UInt64) { self.bits = bits }

  @inlinable static var ones: UInt64 { 0x0101_0101_0101_0101 }
  /// The mask of all bytes.
  @inlinable public static var all: UInt64 { 0x8080_8080_8080_8080 }

  /// Tests for bytes below `limit`, which is at most 128.
  @inlinable @inline(__always) public func below(_ limit: UInt8) -> UInt64 {
    ~((bits & ~Self.all) &+ Self.ones &* UInt64(0x80 - limit) | bits) & Self.all
  }

  @inlinable @inline(__always) public func equal(_ byte: UInt8) -> UInt64 {
    flipping(byte).below(1)
  }

  /// Returns the word with the bits of `mask` inverted in each byte.
  @inlinable @inline(__always) public func flipping(_ mask: UInt8) -> ByteWord {
    ByteWord(bits ^ Self.ones &* UInt64(mask))
  }

  @inlinable @inline(__always) public func equal(ascii character: Unicode.Scalar) -> UInt64 {
    equal(UInt8(ascii: character))
  }

  /// Tests for ASCII letters and digits.
  @inlinable @inline(__always) public var alphanumeric: UInt64 {
    let lower = ByteWord(bits | Self.ones &* 0x20)
    return (lower.below(0x7B) ^ lower.below(0x61)) | (below(0x3A) ^ below(0x30))
  }
}

extension UnsafeRawBufferPointer {
  /// Returns the bytes in `range`, indexed from 0. Unlike a subscript, it checks the bounds in release builds too.
  @inlinable @inline(__always)
  public func part(_ range: Range<Int>) -> UnsafeRawBufferPointer {
    precondition(range.lowerBound >= 0 && range.upperBound <= count, "range out of bounds")
    return UnsafeRawBufferPointer(rebasing: self[range])
  }

  /// Returns the position of the first byte from `start` on that passes a test, or else `count`.
  @inlinable @inline(__always)
  public func position(from start: Int = 0, where test: (ByteWord) -> UInt64) -> Int {
    let count = count
    precondition(start >= 0 && start <= count, "start out of bounds")
    var position = start
    while position &+ 8 <= count {
      let found = test(
        ByteWord(loadUnaligned(fromByteOffset: position, as: UInt64.self).littleEndian))
      if found != 0 { return position &+ found.trailingZeroBitCount &>> 3 }
      position &+= 8
    }
    guard position < count else { return count }
    return Swift.min(
      position &+ test(ByteWord(last(count &- position))).trailingZeroBitCount &>> 3, count)
  }

  /// Returns whether any byte passes a test.
  @inlinable @inline(__always)
  public func hasByte(where test: (ByteWord) -> UInt64) -> Bool { position(where: test) < count }

  /// Returns the last one to seven bytes as a little-endian number.
  @inlinable func last(_ length: Int) -> UInt64 {
    guard count >= 8 else {
      var word: UInt64 = 0
      for back in 1...length { word = word &<< 8 | UInt64(self[count &- back]) }
      return word
    }
    let word = loadUnaligned(fromByteOffset: count &- 8, as: UInt64.self).littleEndian
    return word &>> UInt64(truncatingIfNeeded: 64 &- 8 &* length)
  }
}
