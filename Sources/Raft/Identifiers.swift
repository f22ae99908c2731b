// Identifiers: node ids, terms, log indexes and entry ids.
//
// Invariant: EntryID orders by term and then by index, which is the "up-to-date" comparison in
// section 5.4.1 of the Raft paper.

/// A node's id. It is greater than 0 and never reused for another machine. Operators assign the ids
/// of nodes that may vote. Read replicas, which are added and removed with load, pick a random id
/// from `readers`.
public struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The id range for read replicas. It is large enough to make random collisions negligible.
  public static let readers = UInt64(1) << 40..<UInt64(1) << 41

  public let value: UInt64
  @inlinable public init(_ value: UInt64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
  public var description: String { "\(value)" }
  /// Whether the id belongs to a read replica: a learner that never votes, joins automatically, and
  /// is removed when it stops responding.
  @inlinable public var isReader: Bool { Self.readers.contains(value) }
}

/// A Raft term (Raft paper, section 5.1). It is 0 before the first election.
public struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let value: UInt64
  @inlinable public init(_ value: UInt64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
  @inlinable public var next: Term { Term(value + 1) }
  public static let zero = Term(0)
  public var description: String { "\(value)" }
}

/// The position of an entry in the log. The first entry has index 1.
public struct LogIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let value: UInt64
  @inlinable public init(_ value: UInt64) { self.value = value }
  @inlinable public static func < (a: Self, b: Self) -> Bool { a.value < b.value }
  @inlinable public var next: LogIndex { LogIndex(value + 1) }
  /// The preceding index. Traps for index 0.
  @inlinable public var previous: LogIndex { LogIndex(value - 1) }
  @inlinable public static func + (a: Self, count: Int) -> LogIndex {
    LogIndex(a.value + UInt64(count))
  }
  /// Returns the number of entries after `b`, up to and including `a`. Traps if `b > a`.
  @inlinable public static func - (a: Self, b: Self) -> Int { Int(a.value - b.value) }
  public static let zero = LogIndex(0)
  public var description: String { "\(value)" }
}

/// The term and index of an entry. Two logs that contain the same id are identical up to that entry
/// (the Log Matching property; Raft paper, section 5.3).
public struct EntryID: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let term: Term
  public let index: LogIndex
  @inlinable public init(term: Term, index: LogIndex) {
    self.term = term
    self.index = index
  }
  @inlinable public static func < (a: Self, b: Self) -> Bool {
    a.term != b.term ? a.term < b.term : a.index < b.index
  }
  /// Whether a message can carry this id. Arithmetic on a higher term or index could overflow.
  package var isInRange: Bool { max(term.value, index.value) < MessageCodec.numberMax }

  /// The position before the first entry.
  public static let zero = EntryID(term: .zero, index: .zero)
  public var description: String { "\(term).\(index)" }
}
