// NumberPacker: a variable-length integer encoding that stores the lengths separately, four bits
// each.
//
// This saves space because orders make up most stored data and their fields are usually far below
// 2^64.
// Invariants:
//   * Each number has one encoding: its last byte is non-zero, and zero takes no bytes.
//   * Decoding is bounds-checked and never traps.
// Not here: the order of fields, which each layout defines.

/// Writes a sequence of variable-length integers, least significant byte first.
public struct NumberPacker {
  @usableFromInline let memory: UnsafeMutableRawPointer
  /// The offset at which the next number will be written.
  @inlinable public var end: Int { position }
  @usableFromInline var position: Int
  /// The byte lengths of up to 16 numbers, four bits each, starting at the lowest bits.
  @inlinable public var lengths: UInt64 { packedLengths }
  @usableFromInline var packedLengths: UInt64 = 0
  @usableFromInline var shift: UInt64 = 0

  /// Creates a packer that writes to `memory` from `offset`. Every write touches eight bytes, even
  /// for a shorter number, so the buffer must have space for them.
  @inlinable @inline(__always)
  public init(_ memory: UnsafeMutableRawPointer, at offset: Int) {
    self.memory = memory
    position = offset
  }

  /// Appends a number.
  @inlinable @inline(__always)
  public mutating func put(_ value: UInt64) {
    memory.storeBytes(of: value.littleEndian, toByteOffset: position, as: UInt64.self)
    // Compute the byte count without branching. The shift moves the highest set bit up by one
    // (unless it is already bit 63). For zero only bit 0 is set, which gives a count of 0.
    let marked = (value &<< 1 | 1) | value
    let count = (70 &- marked.leadingZeroBitCount) &>> 3
    packedLengths |= UInt64(truncatingIfNeeded: count) &<< shift
    shift &+= 4
    position &+= count
  }

  /// Appends `count` zero values.
  @inlinable @inline(__always)
  public mutating func skip(_ count: UInt64) { shift &+= 4 &* count }

  /// Appends a signed number. Negative values take eight bytes, so they should be rare.
  @inlinable @inline(__always)
  public mutating func put(_ value: Int64) { put(UInt64(bitPattern: value)) }
}

/// Decodes the numbers written by `NumberPacker`, given their packed lengths.
public struct NumberLengths {
  @usableFromInline var lengths: UInt64

  /// Creates a decoder from `NumberPacker.lengths`.
  @inlinable public init(_ lengths: UInt64) { self.lengths = lengths }

  /// Reads the next number.
  @inlinable @inline(__always)
  public mutating func next(_ reader: inout RawReader) throws(WireError) -> UInt64 {
    defer { lengths &>>= 4 }
    return try reader.number(Int(truncatingIfNeeded: lengths & 15))
  }

  /// Reads the next number as a signed value.
  @inlinable @inline(__always)
  public mutating func signed(_ reader: inout RawReader) throws(WireError) -> Int64 {
    Int64(bitPattern: try next(&reader))
  }

  /// Reads the next number, which must be below 2^32.
  @inlinable @inline(__always)
  public mutating func short(_ reader: inout RawReader) throws(WireError) -> UInt32 {
    guard let value = UInt32(exactly: try next(&reader)) else { throw .invalid("short number") }
    return value
  }

  /// Throws if any non-zero lengths remain unread.
  @inlinable public func finish() throws(WireError) {
    guard lengths == 0 else { throw .invalid("unused number lengths") }
  }
}

extension RawReader {
  /// Reads a `count`-byte number written by `NumberPacker`.
  @inlinable @inline(__always)
  public mutating func number(_ count: Int) throws(WireError) -> UInt64 {
    if count == 0 { return 0 }
    guard count <= 8 else { throw .invalid("number longer than eight bytes") }
    let hasWord = left >= 8
    let start = try take(count)
    var value: UInt64 = 0
    if hasWord {
      value = start.loadUnaligned(as: UInt64.self).littleEndian
      value &= ~0 &>> UInt64(64 - 8 * count)
    } else {
      for i in 0..<count { value |= UInt64(start.big(UInt8.self, i)) &<< UInt64(8 * i) }
    }
    guard value &>> UInt64(8 * count - 8) != 0 else {
      throw .invalid("number with a leading zero byte")
    }
    return value
  }
}
