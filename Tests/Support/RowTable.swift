// RowTable: rows in memory, for the engine's tests.
//
// It is in this module, which is optimised, because its scans would otherwise take a third of those tests' time.

import Wire

/// Rows in a dictionary, sorted when they are scanned.
public final class RowTable: RowReader {
  public private(set) var rows: [[UInt8]: [UInt8]]

  public init(_ rows: [[UInt8]: [UInt8]] = [:]) { self.rows = rows }

  public func write(_ batch: RowBatch) {
    for change in batch.changes { rows[change.key] = change.value }
  }

  public func replace(_ key: [UInt8], _ value: [UInt8]) { rows[key] = value }

  public func row(_ key: [UInt8]) -> [UInt8]? { rows[key] }

  public func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: ([UInt8], [UInt8]) -> Bool
  ) {
    let keys = rows.keys.filter { !Self.less($0, from) && Self.less($0, upTo) }.sorted(
      by: Self.less)
    for key in reverse ? keys.reversed() : keys where !body(key, rows[key] ?? []) { return }
  }

  public static func less(_ a: [UInt8], _ b: [UInt8]) -> Bool { a.lexicographicallyPrecedes(b) }

  /// The state hash, computed directly from the rows.
  public var hash: UInt128 {
    rows.reduce(0) { $0 &+ RowHash.of(key: $1.key, value: $1.value) }
  }
}
