// PackedBytes: a growable byte buffer that is written in place and can be reused without
// allocating.
//
// The buffer is copy-on-write.
// Invariant: only the first `count` bytes are valid.
// Not here: the location of values in the buffer (the caller tracks their ranges).

/// A reusable byte buffer.
public struct PackedBytes: @unchecked Sendable {  // Shared memory is never written.
  /// The reference-counted storage.
  @usableFromInline final class Memory {
    @usableFromInline let base: UnsafeMutableRawPointer
    @usableFromInline let capacity: Int

    @usableFromInline init(capacity: Int) {
      base = .allocate(byteCount: capacity, alignment: 16)
      self.capacity = capacity
    }

    deinit { base.deallocate() }
  }

  @usableFromInline var memory: Memory?
  // The start of the buffer, cached from `memory`.
  @usableFromInline var base: UnsafeMutableRawPointer?
  @usableFromInline var capacity = 0
  @usableFromInline var used = 0

  public init() {}

  /// The number of bytes written so far.
  @inlinable public var count: Int { used }

  /// Calls `body` to append at most `capacity` bytes.
  @inlinable @inline(__always)
  public mutating func pack<R>(atMost capacity: Int, _ body: (inout Packer) -> R) -> R {
    var packer = Packer(memory: reserve(capacity) + used, capacity: capacity)
    let result = body(&packer)
    used += packer.count
    return result
  }

  /// Overwrites four bytes at `offset`, to fill in a value that was not known earlier.
  public mutating func patch32(at offset: Int, _ value: UInt32) {
    precondition(offset >= 0 && offset + 4 <= used, "patch32 offset out of bounds")
    reserve(0).storeBytes(of: value.bigEndian, toByteOffset: offset, as: UInt32.self)
  }

  /// Calls `body` with the bytes in `range`, without copying them.
  @inlinable @inline(__always)
  public func withBytes<R>(
    _ range: Range<Int>, _ body: (UnsafeRawBufferPointer) throws -> R
  ) rethrows -> R {
    precondition(range.lowerBound >= 0 && range.upperBound <= used, "range out of bounds")
    guard let base else { return try body(UnsafeRawBufferPointer(start: nil, count: 0)) }
    defer { withExtendedLifetime(self) {} }
    return try body(
      UnsafeRawBufferPointer(start: base + range.lowerBound, count: range.count))
  }

  /// Returns a copy of the bytes in `range`.
  public subscript(range: Range<Int>) -> [UInt8] { withBytes(range) { Array($0) } }

  /// Removes all bytes and keeps the capacity.
  @inlinable public mutating func removeAll() { used = 0 }

  // Returns uniquely referenced storage with space for `count` more bytes.
  @inlinable @inline(__always)
  mutating func reserve(_ count: Int) -> UnsafeMutableRawPointer {
    if let base, used + count <= capacity, isKnownUniquelyReferenced(&memory) { return base }
    return reallocate(count)
  }

  @usableFromInline @inline(never)
  mutating func reallocate(_ count: Int) -> UnsafeMutableRawPointer {
    let larger = Memory(capacity: max(2 * capacity, used + count, 1024))
    if let base { larger.base.copyMemory(from: base, byteCount: used) }
    memory = larger
    base = larger.base
    capacity = larger.capacity
    return larger.base
  }
}
