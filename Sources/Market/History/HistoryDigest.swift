// HistoryDigest: hashes the rows that the state hash does not cover, so that nodes can compare them.
//
// Invariant: nodes with equal logs have equal digests at equal indexes, wherever their rows are stored. Rows that
// depend on a node's retention, or on when it was upgraded, are left out.
// Not here: reading the rows at one index (Storage, Node).

import Schema
import Wire

/// The number and the hash of the rows in each part of history.
public struct HistoryDigest: Hashable, Sendable {
  /// The rows of one subject.
  public struct Part: Hashable, Sendable {
    public let name: String
    public var rows: UInt64 = 0
    public var hash: UInt128 = 0
  }

  /// The keys of all rows that a digest covers.
  public static let range = RowRange(from: [MarketRows.statePrefix], upTo: [0x80])

  private static let subjects: [(name: String, kinds: [UInt8])] = [
    (
      "orders",
      [
        MarketRows.orderPrefix, MarketRows.clientIDPrefix, MarketRows.amendmentPrefix,
        MarketRows.preventedPrefix, MarketRows.orderPreventedPrefix, MarketRows.orderOwnerPrefix,
      ]
    ),
    ("orderLists", [MarketRows.listPrefix, MarketRows.listNamePrefix, MarketRows.openListPrefix]),
    (
      "trades",
      [
        MarketRows.tradePrefix, MarketRows.aggregatePrefix, MarketRows.accountTradePrefix,
        MarketRows.orderTradePrefix, MarketRows.tradeOwnerPrefix,
      ]
    ),
    ("marketData", [MarketRows.levelPrefix, MarketRows.candlePrefix]),
    (
      "funds",
      [
        MarketRows.transferPrefix, MarketRows.depositPrefix, MarketRows.withdrawalPrefix,
        MarketRows.openWithdrawalPrefix, MarketRows.pendingDepositPrefix,
      ]
    ),
    ("fees", [MarketRows.feePrefix, MarketRows.marketFeePrefix]),
    ("auditLog", [MarketRows.recordPrefix]),
    ("events", [MarketRows.eventPrefix]),
  ]
  /// For each first byte of a key, its position in `subjects`.
  private static let positions = (UInt8.min...UInt8.max).map { kind in
    subjects.firstIndex { $0.kinds.contains(kind) }
  }

  public private(set) var parts = HistoryDigest.subjects.map { Part(name: $0.name) }
  /// The first log index whose events are included.
  public var eventsFrom: UInt64
  /// The number of the first audit record that has not expired.
  private let firstRecord: UInt64

  /// Creates an empty digest for the rows of `model`.
  public init(for model: ReadModel) {
    eventsFrom = model.oldestEvent
    firstRecord = model.firstRecord
  }

  /// Adds a row, unless it is left out.
  public mutating func add(key: [UInt8], value: [UInt8]) {
    guard let kind = key.first, let position = Self.positions[Int(kind)] else { return }
    if kind == MarketRows.eventPrefix || kind == MarketRows.recordPrefix {
      let first =
        kind == MarketRows.eventPrefix
        ? MarketRows.eventKey(eventsFrom) : MarketRows.recordKey(firstRecord)
      if key.lexicographicallyPrecedes(first) { return }
    }
    parts[position].rows += 1
    parts[position].hash &+= RowHash.of(key: key, value: value)
  }
}
