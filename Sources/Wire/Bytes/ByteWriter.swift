// ByteWriter: appends fixed-width big-endian values to a byte array.
//
// Invariant: all values are big-endian, so encoded row keys sort in the order of their values.
// Not here: message layouts, and length limits (the reader enforces them).

/// Appends values to a growing byte array. Call `removeAll()` to reuse its capacity.
public struct ByteWriter: Sendable {
  /// The bytes written so far.
  public private(set) var bytes: [UInt8]

  public init(capacity: Int = 64) {
    bytes = []
    bytes.reserveCapacity(capacity)
  }

  public var count: Int { bytes.count }

  /// Removes all bytes and keeps the capacity.
  public mutating func removeAll() { bytes.removeAll(keepingCapacity: true) }

  public mutating func u8(_ value: UInt8) { bytes.append(value) }
  public mutating func bool(_ value: Bool) { bytes.append(value ? 1 : 0) }
  public mutating func u16(_ value: UInt16) { append(value) }
  public mutating func u32(_ value: UInt32) { append(value) }
  public mutating func u64(_ value: UInt64) { append(value) }
  public mutating func i64(_ value: Int64) { append(UInt64(bitPattern: value)) }
  public mutating func u128(_ value: UInt128) { append(value) }

  /// Appends bytes without a length prefix.
  public mutating func raw(_ value: some Sequence<UInt8>) { bytes.append(contentsOf: value) }

  /// Appends bytes with a 16-bit length prefix. Traps above 65,535 bytes, so the caller must limit
  /// the size of its fields.
  public mutating func blob16(_ value: [UInt8]) { short(value) }

  /// Appends bytes with a 32-bit length prefix.
  public mutating func blob32(_ value: [UInt8]) {
    precondition(value.count <= Int(UInt32.max), "blob32 exceeds 4 GiB")
    u32(UInt32(value.count))
    bytes.append(contentsOf: value)
  }

  /// Appends a UTF-8 string with a 16-bit length prefix.
  public mutating func text(_ value: String) {
    var value = value
    value.withUTF8 { short($0) }
  }

  /// Overwrites four bytes at `offset`. Use it to fill in a length or checksum after writing the
  /// data.
  public mutating func patch32(at offset: Int, _ value: UInt32) {
    precondition(offset >= 0 && offset + 4 <= bytes.count, "patch32 offset out of bounds")
    for i in 0..<4 { bytes[offset + i] = UInt8(truncatingIfNeeded: value >> UInt32(24 - 8 * i)) }
  }

  @inline(__always) private mutating func short(_ value: some Collection<UInt8>) {
    precondition(value.count <= Int(UInt16.max), "blob16 exceeds 65,535 bytes")
    u16(UInt16(value.count))
    bytes.append(contentsOf: value)
  }

  @inline(__always) private mutating func append(_ value: some FixedWidthInteger) {
    withUnsafeBytes(of: value.bigEndian) { bytes.append(contentsOf: $0) }
  }
}
