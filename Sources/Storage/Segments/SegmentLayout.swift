// SegmentLayout: assigns kinds of rows to series of segment files. All other rows are in RocksDB.
//
// Invariant: a kind never leaves its series, because segment files take precedence over RocksDB.
// Not here: the meaning of rows (Replica, Market). `RowTests` checks the prefixes against Market's.

/// A sequence of segment files that hold the same kinds of rows. The raw values are stored.
enum FileSeries: UInt8, CaseIterable {
  /// Orders, trades and their indexes, and from version 2 candles. They are never deleted.
  case history = 1
  /// The event log. It is deleted from its start, by range.
  case events = 2
  /// Request outcomes. They are deleted one by one, roughly in key order.
  case outcomes = 3

  /// The first bytes of the series' keys, in ascending order.
  var kinds: [UInt8] {
    switch self {
    case .history: [0x42, 0x43, 0x44, 0x45, 0x46, 0x47, 0x48, 0x4A, 0x4B, 0x4D, 0x4E, 0x4F]
    case .events: [0x50]
    case .outcomes: [0x02]
    }
  }

  /// The kind that version 1 keeps in RocksDB.
  static var candleKind: UInt8 { 0x44 }

  /// The kinds whose rows rarely change: all but candles and orders.
  static let writtenOnce = allCases.flatMap(\.kinds).filter { $0 != candleKind && $0 != 0x45 }

  /// Returns the kinds that a store with segment files of this version writes to the series.
  func kinds(version: UInt8) -> [UInt8] {
    version == 0 ? [] : kinds.filter { $0 != Self.candleKind || version >= 2 }
  }

  /// Whether the rows live for only about a minute, so that compressing them is not worthwhile.
  var isShortLived: Bool { self == .outcomes }

  /// LZ4's trade of size for speed. Events are kept for days, but history for years.
  var acceleration: Int32 { self == .events ? 4 : 1 }

  /// Returns whether the series can have keys from `low` to `high`, given as first bytes.
  func overlaps(_ low: UInt8, _ high: UInt8) -> Bool {
    guard low < 128 else { return false }
    let range = UInt128.max << UInt128(low) & UInt128.max >> UInt128(127 - min(high, 127))
    return Self.masks[Int(rawValue) - 1] & range != 0
  }

  /// Returns whether any series can have keys from `low` to `high`.
  static func anyOverlaps(_ low: UInt8, _ high: UInt8) -> Bool {
    all.contains { $0.overlaps(low, high) }
  }

  private static let all = allCases
  private static let masks = allCases.map { $0.kinds.reduce(UInt128(0)) { $0 | 1 << UInt128($1) } }
}

/// A point between two steps of a commit, a merge or a move to the archive. Tests kill the process at each one.
enum SegmentStep: String, CaseIterable, Sendable {
  case fileCreated, fileReopened, fileWritten, fileSynced, directorySynced, catalogWritten, flushed,
    fileRemoved
  case indexRenamed
}
