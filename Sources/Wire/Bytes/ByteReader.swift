// ByteReader: decodes the output of ByteWriter, with bounds checks and length limits.
//
// Invariant: 0 <= offset <= end <= bytes.count.
// Not here: message layouts.

/// A bounds-checked cursor over a byte array. Each read either returns a complete value and
/// advances the cursor, or throws.
public struct ByteReader: Sendable {
  @usableFromInline let bytes: [UInt8]
  /// The offset of the next byte from the start of the array.
  @inlinable public var offset: Int { position }
  @usableFromInline var position: Int
  @usableFromInline let end: Int

  @inlinable public init(_ bytes: [UInt8]) {
    self.bytes = bytes
    position = 0
    end = bytes.count
  }

  /// Creates a reader that is restricted to `range` of the array.
  @inlinable public init(_ bytes: [UInt8], in range: Range<Int>) {
    precondition(range.lowerBound >= 0 && range.upperBound <= bytes.count, "range out of bounds")
    self.bytes = bytes
    position = range.lowerBound
    end = range.upperBound
  }

  /// The number of unread bytes.
  @inlinable public var left: Int { end - position }

  @inlinable @inline(__always)
  public mutating func u8() throws(WireError) -> UInt8 { try integer(UInt8.self) }
  @inlinable @inline(__always)
  public mutating func u16() throws(WireError) -> UInt16 { try integer(UInt16.self) }
  @inlinable @inline(__always)
  public mutating func u32() throws(WireError) -> UInt32 { try integer(UInt32.self) }
  @inlinable @inline(__always)
  public mutating func u64() throws(WireError) -> UInt64 { try integer(UInt64.self) }
  @inlinable @inline(__always)
  public mutating func i64() throws(WireError) -> Int64 { Int64(bitPattern: try u64()) }
  @inlinable public mutating func u128() throws(WireError) -> UInt128 { try integer(UInt128.self) }

  /// Reads one byte, which must be 0 or 1.
  @inlinable public mutating func bool() throws(WireError) -> Bool {
    switch try u8() {
    case 0: return false
    case 1: return true
    default: throw .invalid("bool")
    }
  }

  /// Reads the next `count` bytes.
  public mutating func raw(_ count: Int) throws(WireError) -> [UInt8] {
    Array(try slice(count))
  }

  /// Like `raw`, but the result shares the reader's memory.
  public mutating func slice(_ count: Int) throws(WireError) -> ArraySlice<UInt8> {
    guard count >= 0, count <= left else { throw .truncated(needed: count, left: left) }
    defer { position += count }
    return bytes[position..<position + count]
  }

  /// Reads bytes with a 16-bit length prefix. Throws if the length exceeds `limit`.
  public mutating func blob16(limit: Int = Int(UInt16.max)) throws(WireError) -> [UInt8] {
    let count = Int(try u16())
    guard count <= limit else { throw .tooLong(length: count, limit: limit) }
    return try raw(count)
  }

  /// Reads bytes with a 32-bit length prefix. Throws if the length exceeds `limit`.
  public mutating func blob32(limit: Int) throws(WireError) -> [UInt8] {
    let count = Int(try u32())
    guard count <= limit else { throw .tooLong(length: count, limit: limit) }
    return try raw(count)
  }

  /// Reads a string with a 16-bit length prefix. Throws if it is not valid UTF-8.
  public mutating func text(limit: Int = 1024) throws(WireError) -> String {
    let utf8 = try blob16(limit: limit)
    guard let text = utf8.withUnsafeBufferPointer({ String(validUTF8: $0) }) else {
      throw .invalid("text")
    }
    return text
  }

  /// Throws if any bytes remain unread.
  @inlinable public func finish() throws(WireError) {
    guard left == 0 else { throw .trailingBytes(count: left) }
  }

  /// Reads and verifies a checksum of all preceding bytes. Throws if any bytes follow it.
  public mutating func finishChecked() throws(WireError) {
    let checked = 0..<position
    guard try u32() == CRC32C.of(bytes, in: checked) else { throw .checksum }
    try finish()
  }

  @inlinable @inline(__always)
  mutating func integer<T: FixedWidthInteger>(_: T.Type) throws(WireError) -> T {
    let size = MemoryLayout<T>.size
    guard size <= left else { throw .truncated(needed: size, left: left) }
    let value = bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: position, as: T.self) }
    position += size
    return T(bigEndian: value)
  }
}
