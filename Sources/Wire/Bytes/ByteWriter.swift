// ByteWriter: appends fixed-width big-endian values to a byte array.
//
// Invariant: all values are big-endian, so encoded row keys sort in the order of their values.
// Not here: message layouts, and length limits (the reader enforces them).

/// Appends values to a growing byte array. Call `removeAll()` to reuse its capacity.
public struct ByteWriter: Sendable {
  /// The bytes written so far.
  @inlinable public var bytes: [UInt8] { storage }
  @usableFromInline var storage: [UInt8] = []

  public init(capacity: Int = 64) { storage.reserveCapacity(capacity) }

  public var count: Int { storage.count }

  /// Removes all bytes and keeps the capacity.
  public mutating func removeAll() { storage.removeAll(keepingCapacity: true) }

  /// Removes the bytes after the first `count`.
  package mutating func truncate(to count: Int) { storage.removeSubrange(count...) }

  public mutating func u8(_ value: UInt8) { storage.append(value) }
  public mutating func bool(_ value: Bool) { storage.append(value ? 1 : 0) }
  public mutating func u16(_ value: UInt16) { storage.pack(atMost: 2) { $0.u16(value) } }
  public mutating func u32(_ value: UInt32) { storage.pack(atMost: 4) { $0.u32(value) } }
  public mutating func u64(_ value: UInt64) { storage.pack(atMost: 8) { $0.u64(value) } }
  public mutating func i64(_ value: Int64) { u64(UInt64(bitPattern: value)) }
  public mutating func u128(_ value: UInt128) { storage.pack(atMost: 16) { $0.u128(value) } }

  /// Calls `body` to append at most `capacity` bytes, which is faster than appending each field.
  @inlinable @inline(__always)
  public mutating func pack(atMost capacity: Int, _ body: (inout Packer) -> Void) {
    storage.pack(atMost: capacity, body)
  }

  /// Appends bytes without a length prefix.
  public mutating func raw(_ value: some Sequence<UInt8>) { storage.append(contentsOf: value) }

  /// Like `raw`, without the cost of a generic call from another module.
  public mutating func raw(slice: ArraySlice<UInt8>) {
    slice.withUnsafeBytes { bytes in storage.pack(atMost: bytes.count) { $0.raw(bytes) } }
  }

  /// Appends bytes with a 16-bit length prefix. Traps above 65,535 bytes, so the caller must limit
  /// the size of its fields.
  public mutating func blob16(_ value: [UInt8]) { short(value) }

  /// Appends bytes with a 32-bit length prefix.
  public mutating func blob32(_ value: [UInt8]) {
    precondition(value.count <= Int(UInt32.max), "blob32 exceeds 4 GiB")
    u32(UInt32(value.count))
    storage.append(contentsOf: value)
  }

  /// Appends a UTF-8 string with a 16-bit length prefix.
  public mutating func text(_ value: String) {
    var value = value
    value.withUTF8 { short($0) }
  }

  /// Overwrites four bytes at `offset`. Use it to fill in a length or checksum after writing the
  /// data.
  public mutating func patch32(at offset: Int, _ value: UInt32) {
    precondition(offset >= 0 && offset + 4 <= storage.count, "patch32 offset out of bounds")
    storage.withUnsafeMutableBytes {
      $0.storeBytes(of: value.bigEndian, toByteOffset: offset, as: UInt32.self)
    }
  }

  @inline(__always) private mutating func short(_ value: some Collection<UInt8>) {
    precondition(value.count <= Int(UInt16.max), "blob16 exceeds 65,535 bytes")
    u16(UInt16(value.count))
    storage.append(contentsOf: value)
  }
}
