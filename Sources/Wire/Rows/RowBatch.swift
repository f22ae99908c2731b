// RowBatch: a set of row changes that are stored atomically.
//
// Keys and values share one flat buffer, and a `Mark` locates each change in it. Reusing a batch
// therefore needs no allocation.
// Invariant: every mark points inside the buffer.
// Not here: the layout and ownership of keys (Rows), and writing to disk (Storage).

/// Row changes that are stored atomically. If a key changes twice, the later change wins.
public struct RowBatch: Sendable {
  /// The location of a change's key, which is followed by its value. A `valueCount` of -1 means
  /// deletion.
  @usableFromInline struct Mark: Sendable {
    @usableFromInline let start: Int
    @usableFromInline let keyCount: Int32
    @usableFromInline let valueCount: Int32

    @inlinable init(start: Int, keyCount: Int, valueCount: Int) {
      self.start = start
      self.keyCount = Int32(keyCount)
      self.valueCount = Int32(valueCount)
    }
  }

  @usableFromInline var packed = PackedBytes()
  @usableFromInline var marks: [Mark] = []

  public init() {}

  /// The number of changes.
  @inlinable public var count: Int { marks.count }
  @inlinable public var isEmpty: Bool { marks.isEmpty }
  /// The total size of all keys and values.
  @inlinable public var byteCount: Int { packed.count }

  /// The changes, in order. Each access copies the key and value, so use `withChange` on hot paths.
  public var changes: Changes { Changes(batch: self) }

  public mutating func put(_ key: [UInt8], _ value: [UInt8]) {
    add(
      atMost: key.count + value.count, key: { p in key.withUnsafeBytes { p.raw($0) } },
      value: { p in value.withUnsafeBytes { p.raw($0) } })
  }

  public mutating func delete(_ key: [UInt8]) {
    delete(atMost: key.count) { p in key.withUnsafeBytes { p.raw($0) } }
  }

  /// Adds a row that is encoded in place in at most `capacity` bytes.
  @inlinable @inline(__always)
  public mutating func add(
    atMost capacity: Int, key: (inout Packer) -> Void, value: (inout Packer) -> Void
  ) {
    encode(atMost: capacity, key, value) { _, _ in }
  }

  /// Like `add`, and returns the row's hash.
  @inlinable @inline(__always)
  @discardableResult
  public mutating func put(
    atMost capacity: Int, key: (inout Packer) -> Void, value: (inout Packer) -> Void
  ) -> UInt128 {
    encode(atMost: capacity, key, value) { packer, keyCount in
      RowHash.of(row: packer.memory, keyCount: keyCount, valueCount: packer.count - keyCount)
    }
  }

  @inlinable @inline(__always)
  mutating func encode<Result>(
    atMost capacity: Int, _ key: (inout Packer) -> Void, _ value: (inout Packer) -> Void,
    then: (Packer, _ keyCount: Int) -> Result
  ) -> Result {
    let start = packed.count
    var keyCount = 0
    let result = packed.pack(atMost: capacity) { packer in
      key(&packer)
      keyCount = packer.count
      value(&packer)
      return then(packer, keyCount)
    }
    marks.append(
      Mark(start: start, keyCount: keyCount, valueCount: packed.count - start - keyCount))
    return result
  }

  /// Adds a deletion whose key is encoded in place.
  @inlinable @inline(__always)
  public mutating func delete(atMost capacity: Int, key: (inout Packer) -> Void) {
    let start = packed.count
    packed.pack(atMost: capacity) { key(&$0) }
    marks.append(Mark(start: start, keyCount: packed.count - start, valueCount: -1))
  }

  /// Moves all changes from `other` into this batch, leaving `other` empty. Swaps the buffers
  /// instead of copying if this batch is empty.
  public mutating func take(_ other: inout RowBatch) {
    if isEmpty {
      swap(&self, &other)
    } else {
      append(other)
    }
    other.removeAll()
  }

  public mutating func append(_ other: RowBatch) {
    let shift = packed.count
    other.packed.withBytes(0..<other.packed.count) { bytes in
      packed.pack(atMost: bytes.count) { $0.raw(bytes) }
    }
    marks.reserveCapacity(marks.count + other.marks.count)
    for mark in other.marks {
      marks.append(
        Mark(
          start: mark.start + shift, keyCount: Int(mark.keyCount),
          valueCount: Int(mark.valueCount)))
    }
  }

  /// Appends the change at `position` in `other`.
  public mutating func append(_ position: Int, of other: RowBatch) {
    let mark = other.marks[position]
    let start = packed.count
    let count = Int(mark.keyCount) + Int(max(0, mark.valueCount))
    other.packed.withBytes(mark.start..<mark.start + count) { bytes in
      packed.pack(atMost: count) { $0.raw(bytes) }
    }
    marks.append(
      Mark(start: start, keyCount: Int(mark.keyCount), valueCount: Int(mark.valueCount)))
  }

  /// Removes all changes and keeps the capacity.
  public mutating func removeAll() {
    packed.removeAll()
    marks.removeAll(keepingCapacity: true)
  }

  /// Calls `body` with the key and value of the change at `position`. The value is `nil` for a
  /// deletion.
  @inlinable @inline(__always)
  public func withChange<R>(
    at position: Int, _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer?) throws -> R
  ) rethrows -> R {
    let mark = marks[position]
    let keyCount = Int(mark.keyCount)
    let count = keyCount + Int(max(0, mark.valueCount))
    return try packed.withBytes(mark.start..<mark.start + count) { bytes in
      let key = UnsafeRawBufferPointer(rebasing: bytes[..<keyCount])
      let value = UnsafeRawBufferPointer(rebasing: bytes[keyCount...])
      return try body(key, mark.valueCount < 0 ? nil : value)
    }
  }

  /// Calls `body` with each change in order, like `withChange`.
  @inlinable @inline(__always)
  public func forEachChange(_ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer?) -> Void) {
    packed.withBytes(0..<packed.count) { bytes in
      guard let base = bytes.baseAddress else { return }
      for mark in marks {
        let (key, keyCount, valueCount) = (
          base + mark.start, Int(mark.keyCount), Int(mark.valueCount)
        )
        precondition(
          mark.start + keyCount + max(0, valueCount) <= bytes.count, "mark out of bounds")
        body(
          UnsafeRawBufferPointer(start: key, count: keyCount),
          valueCount < 0 ? nil : UnsafeRawBufferPointer(start: key + keyCount, count: valueCount))
      }
    }
  }

  /// A collection view of a batch's changes.
  public struct Changes: RandomAccessCollection, Sendable {
    fileprivate let batch: RowBatch

    public var startIndex: Int { 0 }
    public var endIndex: Int { batch.count }

    public subscript(position: Int) -> RowChange {
      batch.withChange(at: position) { key, value in
        RowChange(key: Array(key), value: value.map { Array($0) })
      }
    }
  }
}
