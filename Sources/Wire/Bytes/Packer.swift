// Packer: writes big-endian fields directly into a fixed-size buffer.
//
// The hot path uses it to encode rows and replies without allocations or per-byte calls.
// Invariant: every write is checked against the capacity.
// Not here: decoding (ByteReader), and layouts (defined by the modules that own them).

/// Appends fields to a fixed-size buffer.
public struct Packer {
  @usableFromInline let memory: UnsafeMutableRawPointer
  @usableFromInline let capacity: Int
  /// The number of bytes written so far.
  public internal(set) var count: Int {
    @inlinable get { written }
    @inlinable set { written = newValue }
  }
  @usableFromInline var written = 0

  /// Creates a packer over `capacity` bytes of `memory`, which must outlive the packer.
  @inlinable public init(memory: UnsafeMutableRawPointer, capacity: Int) {
    self.memory = memory
    self.capacity = capacity
  }

  /// Returns an array of the bytes that `body` writes, which must not exceed `capacity`.
  @inlinable
  public static func bytes(_ capacity: Int, _ body: (inout Packer) -> Void) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.pack(atMost: capacity, body)
    return bytes
  }

  @inlinable public mutating func u8(_ value: UInt8) { store(value) }
  @inlinable public mutating func u16(_ value: UInt16) { store(value.bigEndian) }
  @inlinable public mutating func u32(_ value: UInt32) { store(value.bigEndian) }
  @inlinable public mutating func u64(_ value: UInt64) { store(value.bigEndian) }

  @inlinable public mutating func i64(_ value: Int64) {
    store(UInt64(bitPattern: value).bigEndian)
  }

  @inlinable public mutating func u128(_ value: UInt128) {
    u64(UInt64(truncatingIfNeeded: value >> 64))
    u64(UInt64(truncatingIfNeeded: value))
  }

  /// Appends bytes without a length prefix.
  @inlinable public mutating func raw(_ bytes: UnsafeRawBufferPointer) {
    precondition(written + bytes.count <= capacity, "packer capacity exceeded")
    guard let start = bytes.baseAddress else { return }
    (memory + written).copyMemory(from: start, byteCount: bytes.count)
    written += bytes.count
  }

  /// Appends a constant. Inlining reduces the copy to a few stores.
  @inlinable @inline(__always)
  public mutating func literal(_ text: StaticString) {
    let count = text.utf8CodeUnitCount
    precondition(written + count <= capacity, "packer capacity exceeded")
    (memory + written).copyMemory(from: text.utf8Start, byteCount: count)
    written &+= count
  }

  /// Appends the bytes that `body` writes, after a prefix that depends on their number, such as a length.
  ///
  /// The prefix is first written for `expectedBytes`, and must not exceed 64 bytes. The body is moved only if the real
  /// prefix has another size.
  @inlinable @inline(__always)
  public mutating func prefixed(
    expectedBytes: Int, prefix: (_ bodyBytes: Int, inout Packer) -> Void,
    body: (inout Packer) -> Void
  ) {
    let start = written
    prefix(expectedBytes, &self)
    let bodyStart = written
    body(&self)
    let count = written - bodyStart
    guard count != expectedBytes else { return }
    withUnsafeTemporaryAllocation(byteCount: 64, alignment: 8) { buffer in
      guard let scratch = buffer.baseAddress else { return }
      var head = Packer(memory: scratch, capacity: buffer.count)
      prefix(count, &head)
      written = start + head.written + count
      precondition(written <= capacity, "packer capacity exceeded")
      if start + head.written != bodyStart {
        (memory + start + head.written).copyMemory(from: memory + bodyStart, byteCount: count)
      }
      (memory + start).copyMemory(from: scratch, byteCount: head.written)
    }
  }

  /// Lets `body` write up to `limit` bytes directly, with a single bounds check. `body` returns the
  /// number of bytes it wrote.
  @inlinable @inline(__always)
  public mutating func block(atMost limit: Int, _ body: (UnsafeMutableRawPointer) -> Int) {
    precondition(written + limit <= capacity, "packer capacity exceeded")
    let count = body(memory + written)
    precondition(count >= 0 && count <= limit, "block size exceeds its limit")
    written += count
  }

  /// Overwrites four bytes at `offset`, to fill in a value that was not known earlier.
  @inlinable public mutating func patch32(at offset: Int, _ value: UInt32) {
    precondition(offset >= 0 && offset + 4 <= written, "patch32 offset out of bounds")
    memory.storeBytes(of: value.bigEndian, toByteOffset: offset, as: UInt32.self)
  }

  @inlinable @inline(__always)
  mutating func store<T: BitwiseCopyable>(_ value: T) {
    precondition(written + MemoryLayout<T>.size <= capacity, "packer capacity exceeded")
    memory.storeBytes(of: value, toByteOffset: written, as: T.self)
    written += MemoryLayout<T>.size
  }
}

extension [UInt8] {
  /// Calls `body` to append at most `capacity` bytes.
  @inlinable @inline(__always)
  public mutating func pack(atMost capacity: Int, _ body: (inout Packer) -> Void) {
    append(addingCapacity: capacity) { space in
      space.withUnsafeMutableBufferPointer { buffer, count in
        guard let start = UnsafeMutableRawPointer(buffer.baseAddress) else { return }
        var packer = Packer(memory: start, capacity: capacity)
        body(&packer)
        count = packer.written
      }
    }
  }
}
