// RowRecord: the encoding of one row change, which is the same in memory and in segment files.
//
//   key length u16, value length u32 (all ones for a deletion), key, value; little-endian
//
// Not here: the memory that holds records (RowBuffer, SegmentBlock).

import Glibc

typealias RawBytes = UnsafeRawBufferPointer

/// A view of an encoded row change. It is valid as long as the memory that it points to.
struct RowRecord {
  static var headerBytes: Int { 6 }

  let base: UnsafeRawPointer

  /// Returns the encoded size of a change.
  @inline(__always) static func size(_ key: RawBytes, _ value: RawBytes?) -> Int {
    headerBytes + key.count + (value?.count ?? 0)
  }

  /// Encodes a change into `memory`, which must have space for `size(key, value)` bytes.
  @discardableResult @inline(__always)
  static func encode(
    _ key: RawBytes, _ value: RawBytes?, into memory: UnsafeMutableRawPointer
  ) -> RowRecord {
    memory.storeBytes(of: UInt16(key.count).littleEndian, as: UInt16.self)
    let count = value.map { UInt32($0.count) } ?? .max
    memory.storeBytes(of: count.littleEndian, toByteOffset: 2, as: UInt32.self)
    // In a batch or a block, the value follows its key.
    if let start = key.baseAddress, let value, value.baseAddress == start + key.count {
      memcpy(memory + headerBytes, start, key.count + value.count)
      return RowRecord(base: memory)
    }
    if let start = key.baseAddress { memcpy(memory + headerBytes, start, key.count) }
    if let value, let start = value.baseAddress {
      memcpy(memory + headerBytes + key.count, start, value.count)
    }
    return RowRecord(base: memory)
  }

  @inline(__always) var key: RawBytes {
    let count = UInt16(littleEndian: base.loadUnaligned(as: UInt16.self))
    return RawBytes(start: base + Self.headerBytes, count: Int(count))
  }

  /// The value, or `nil` for a deletion.
  @inline(__always) var value: RawBytes? {
    let count = UInt32(littleEndian: base.loadUnaligned(fromByteOffset: 2, as: UInt32.self))
    guard count != .max else { return nil }
    return RawBytes(start: base + Self.headerBytes + key.count, count: Int(count))
  }

  @inline(__always) var size: Int { Self.size(key, value) }
}

extension RawBytes {
  /// Returns the eight bytes at `offset` as a big-endian number. Bytes beyond the end are zeros.
  @inline(__always) func word(at offset: Int) -> UInt64 {
    let left = count &- offset
    guard left > 0, let start = baseAddress else { return 0 }
    if left >= 8 { return start.loadUnaligned(fromByteOffset: offset, as: UInt64.self).bigEndian }
    let last =
      count >= 8
      ? start.loadUnaligned(fromByteOffset: count &- 8, as: UInt64.self).bigEndian
      : reduce(0) { $0 << 8 | UInt64($1) }
    return last &<< UInt64(truncatingIfNeeded: 64 &- 8 &* left)
  }
}

/// Compares two keys like `memcmp`. Keys are short, so comparing words inline beats a call.
@inline(__always) func compareKeys(_ one: RawBytes, _ other: RawBytes) -> Int {
  guard let a = one.baseAddress, let b = other.baseAddress else { return one.count &- other.count }
  let common = min(one.count, other.count)
  guard common >= 8 else {
    let order = Int(memcmp(a, b, common))
    return order != 0 ? order : one.count &- other.count
  }
  let last = common &- 8
  var offset = 0
  while true {
    let x = a.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
    let y = b.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
    if x != y { return x.bigEndian < y.bigEndian ? -1 : 1 }
    if offset == last { return one.count &- other.count }
    // The last word may overlap the previous one.
    offset = min(offset &+ 8, last)
  }
}

/// A growable byte buffer whose address stays valid between changes.
struct RawBuffer: ~Copyable {
  private(set) var base: UnsafeMutableRawPointer
  private var capacity: Int
  private(set) var count = 0

  init(capacity: Int = 64) {
    self.capacity = capacity
    base = .allocate(byteCount: max(1, capacity), alignment: 8)
  }

  init(_ bytes: [UInt8]) {
    self.init(capacity: bytes.count)
    bytes.withUnsafeBytes { replace(with: $0) }
  }

  deinit { base.deallocate() }

  var bytes: RawBytes { RawBytes(start: base, count: count) }

  /// Appends `more` uninitialised bytes and returns their address.
  @inline(__always) mutating func extend(_ more: Int) -> UnsafeMutableRawPointer {
    if count + more > capacity { grow(to: 2 * (count + more)) }
    count += more
    return base + (count - more)
  }

  mutating func removeAll() { count = 0 }

  @inline(__always) mutating func replace(with bytes: RawBytes) {
    count = 0
    if let start = bytes.baseAddress { memcpy(extend(bytes.count), start, bytes.count) }
  }

  private mutating func grow(to size: Int) {
    let larger = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 8)
    memcpy(larger, base, count)
    base.deallocate()
    (base, capacity) = (larger, size)
  }
}
