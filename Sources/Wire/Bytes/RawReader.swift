// RawReader: a bounds-checked cursor over borrowed bytes, for decoding on the hot path.
//
// It avoids reference counting, and can check all fields of a fixed layout at once.
// Invariant: 0 <= offset <= bytes.count.
// Not here: ownership of the bytes (the caller keeps them alive), and message layouts.

/// A bounds-checked cursor over borrowed bytes. Each read either returns a complete value and
/// advances the cursor, or throws.
public struct RawReader {
  @usableFromInline let bytes: UnsafeRawBufferPointer
  /// The offset of the next byte.
  @inlinable public var offset: Int { position }
  @usableFromInline var position = 0

  /// Creates a reader over `bytes`, which must outlive the reader.
  @inlinable public init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  /// The number of unread bytes.
  @inlinable public var left: Int { bytes.count - position }

  /// Consumes the next `count` bytes and returns a pointer to them.
  @inlinable @inline(__always)
  public mutating func take(_ count: Int) throws(WireError) -> UnsafeRawPointer {
    guard count >= 0, count <= left, let base = bytes.baseAddress else {
      throw .truncated(needed: count, left: left)
    }
    let start = base + position
    position += count
    return start
  }

  @inlinable @inline(__always)
  public mutating func u8() throws(WireError) -> UInt8 { try take(1).big(UInt8.self, 0) }
  @inlinable @inline(__always)
  public mutating func u16() throws(WireError) -> UInt16 { try take(2).big(UInt16.self, 0) }
  @inlinable @inline(__always)
  public mutating func u32() throws(WireError) -> UInt32 { try take(4).big(UInt32.self, 0) }
  @inlinable @inline(__always)
  public mutating func u64() throws(WireError) -> UInt64 { try take(8).big(UInt64.self, 0) }
  @inlinable @inline(__always)
  public mutating func i64() throws(WireError) -> Int64 { try take(8).big(Int64.self, 0) }

  /// Reads one byte, which must be 0 or 1.
  @inlinable @inline(__always)
  public mutating func bool() throws(WireError) -> Bool {
    switch try u8() {
    case 0: return false
    case 1: return true
    default: throw .invalid("bool")
    }
  }

  /// Reads and copies the next `count` bytes.
  public mutating func raw(_ count: Int) throws(WireError) -> [UInt8] {
    Array(UnsafeRawBufferPointer(start: try take(count), count: count))
  }
}

extension ByteReader {
  /// Calls `body` with a `RawReader` over the unread bytes, then advances past those it consumed.
  @inlinable
  public mutating func borrowing<R>(
    _ body: (inout RawReader) throws(WireError) -> R
  ) throws(WireError) -> R {
    let (start, end) = (position, self.end)
    let result: Result<(R, Int), WireError> = bytes.withUnsafeBytes { all in
      var reader = RawReader(UnsafeRawBufferPointer(rebasing: all[start..<end]))
      do throws(WireError) {
        return .success((try body(&reader), reader.offset))
      } catch {
        return .failure(error)
      }
    }
    let (value, count) = try result.get()
    position += count
    return value
  }
}

extension UnsafeRawPointer {
  /// Loads the big-endian integer at `offset`.
  @inlinable @inline(__always)
  public func big<T: FixedWidthInteger & BitwiseCopyable>(_: T.Type, _ offset: Int) -> T {
    T(bigEndian: loadUnaligned(fromByteOffset: offset, as: T.self))
  }
}
