// Rows: the key-value model in which all state is stored, and the interface for reading it.
//
// Key layout (big-endian): prefix byte, shard u16 (always 0), then the row's key fields. RowPrefix
// assigns the prefixes to modules.
// Not here: storing rows (Storage), and their contents (Engine, Replica, Market).

/// Assigns the first byte of row keys to modules. A prefix is never reused for another purpose. Storage's own
/// keys start with 0xFF.
public enum RowPrefix {
  /// Rows owned by Replica: 0x01 applied marker, 0x02 request outcomes, 0x03 hash agreement, 0x04
  /// local hash samples.
  public static let replica: ClosedRange<UInt8> = 0x01...0x0F
  /// Rows owned by Engine.
  public static let engine: ClosedRange<UInt8> = 0x10...0x3F
  /// Rows owned by Market. `HistoryDigest` hashes this whole range.
  public static let market: ClosedRange<UInt8> = 0x40...0x7F
  /// Further rows owned by Engine, whose first range is full. A node may store one only from the behaviour version
  /// that introduces it. Segment files cannot hold them.
  public static let engineExtension: ClosedRange<UInt8> = 0x80...0xBF
}

/// A change to one row. A `nil` value deletes the row.
public struct RowChange: Equatable, Sendable {
  public var key: [UInt8]
  public var value: [UInt8]?

  public init(key: [UInt8], value: [UInt8]?) {
    self.key = key
    self.value = value
  }
}

/// Blocking read access to stored rows. Used at startup and by the thread that owns the store.
public protocol RowReader: AnyObject {
  /// Returns the value for `key`, or `nil` if there is no such row.
  func row(_ key: [UInt8]) throws -> [UInt8]?

  /// Calls `body` for each row with `from <= key < upTo` until it returns `false`. Rows are visited
  /// in key order, or in descending order if `reverse` is set.
  func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws

  /// Like `scan`, but skips rows that would have to be fetched from an archive. The last row of
  /// each `RowSeries` is always local.
  func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws
}

/// Historical rows with a common key prefix, which are read and archived together.
public struct RowSeries: Equatable, Sendable {
  public var prefix: ArraySlice<UInt8>
  /// Whether the prefix is followed by a name instead of an increasing number. If so, a key range
  /// cannot show whether the series contains a given key.
  public var isByName: Bool

  public init(prefix: ArraySlice<UInt8>, isByName: Bool = false) {
    self.prefix = prefix
    self.isByName = isByName
  }
}

extension RowReader {
  /// Calls `scan`. This default implementation is for stores without an archive, in which all rows
  /// are local.
  public func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) throws {
    try scan(from: from, upTo: upTo, reverse: reverse, body)
  }

  /// Calls `body` for each row whose key starts with `prefix`, in key order, until it returns
  /// `false`.
  public func scan(prefix: [UInt8], _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool) throws {
    try scan(from: prefix, upTo: RowKey.after(prefix), reverse: false, body)
  }
}

/// Builds row keys.
public enum RowKey {
  /// Returns a writer that holds the start of a key: the prefix and the shard (always 0).
  public static func start(_ prefix: UInt8) -> ByteWriter {
    var writer = ByteWriter(capacity: 32)
    writer.u8(prefix)
    writer.u16(0)
    return writer
  }

  /// Returns the smallest key that sorts after all keys starting with `prefix`.
  public static func after(_ prefix: [UInt8]) -> [UInt8] {
    var key = prefix
    while let last = key.popLast() {
      if last < 0xFF {
        key.append(last + 1)
        return key
      }
    }
    return [UInt8](repeating: 0xFF, count: prefix.count + 1)
  }
}
