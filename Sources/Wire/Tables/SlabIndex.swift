// SlabIndex: a slot number that carries the type of its record, so that the compiler rejects an index of another table.
//
// Not here: the records (Slab).

/// The slot of a record in a `Slab<Record>`.
@frozen
public struct SlabIndex<Record>: Hashable, Strideable, Sendable, CustomStringConvertible {
  public let value: Int32

  @inlinable public init(_ value: Int32) { self.value = value }

  /// Refers to no record, and sorts first. Unlike an optional, it takes no extra space.
  @inlinable public static var absent: Self { Self(-1) }

  public var description: String { String(value) }

  @inlinable public static func == (a: Self, b: Self) -> Bool { a.value == b.value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
  @inlinable public func hash(into hasher: inout Hasher) { hasher.combine(value) }
  @inlinable public func advanced(by count: Int) -> Self { Self(value + Int32(count)) }
  @inlinable public func distance(to other: Self) -> Int { Int(other.value) - Int(value) }
}

extension Int {
  /// Converts an index, for an array that has one element per record.
  @inlinable public init<Record>(_ index: SlabIndex<Record>) { self.init(index.value) }
}

extension Slab {
  /// The slots ever allocated, including freed ones.
  @inlinable public var indices: Range<SlabIndex<Record>> { SlabIndex(0)..<SlabIndex(bound) }

  @inlinable public subscript(index: SlabIndex<Record>) -> Record {
    @inline(__always) unsafeAddress { UnsafePointer(address(of: index.value)) }
    @inline(__always) unsafeMutableAddress { address(of: index.value) }
  }
}
