// RowRequest: identifies rows of history in a way that does not depend on any node's files.
//
// Not here: reading the rows (Storage), sending them (Replica).

/// The rows with `from <= key < upTo` that were written during a period.
public struct RowRequest: Hashable, Sendable {
  public var from: [UInt8]
  public var upTo: [UInt8]
  /// The log time of the writes, in microseconds since 1970. A response may cover a longer period.
  public var times: ClosedRange<Int64>

  public init(from: [UInt8], upTo: [UInt8], times: ClosedRange<Int64> = 0...Int64.max) {
    self.from = from
    self.upTo = upTo
    self.times = times
  }
}

/// The first rows of a `RowRequest`, in key order.
public struct RowPage: Equatable, Sendable {
  /// The size after which a page ends. Its last row can have any size.
  public static let bytesMax = 256 << 10

  public var rows: [RowChange]
  /// Whether the request has no further rows.
  public var isLast: Bool

  public init(rows: [RowChange], isLast: Bool) {
    self.rows = rows
    self.isLast = isLast
  }
}
