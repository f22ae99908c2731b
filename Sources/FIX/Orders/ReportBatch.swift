// ReportBatch: the reports of a run of log entries, rendered once for all sessions of an account.
//
// Invariants: every report has its own event number, even if two come from one trade; key
// revocations keep their place among the reports.
// Not here: report fields (FIXWriter+Reports), deciding what a session sends (FIXSession+Reports).

import BinanceAPI
import Market
import Schema

/// Rendered reports in log order.
public struct ReportBatch: Sendable {
  /// A report or a revocation.
  public struct Item: Sendable {
    public let account: AccountID
    let content: Content
  }

  enum Content {
    /// `line` is the position of the message in `writer`, without its terminator.
    case report(EventMark, line: Range<Int>)
    case revoked(KeyID)
  }

  public private(set) var items: [Item] = []
  /// The log index of the last entry that was rendered.
  private(set) var lastIndex: UInt64 = 0
  private(set) var writer = FIXWriter()
  /// The last symbol looked up. Consecutive reports usually share it.
  private var symbol: Instrument?
  /// The `firstExecution` of the entry that is being rendered.
  private var firstExecution: Int64 = 0

  /// The size of the rendered messages in bytes.
  public var size: Int { writer.count }

  /// Renders the reports of the accounts for which `isWanted` is true. O(events).
  public init(_ events: EventBatch, _ catalog: Catalog, isWanted: (AccountID) -> Bool) {
    for position in events.entries.indices {
      let entry = events.entries[position]
      (lastIndex, firstExecution) = (entry.index, entry.firstExecution)
      var mark = EventMark(EventNumber(index: entry.index, ordinal: 0), time: entry.stamp)
      for event in events.events(of: position) {
        add(event, mark, catalog, isWanted)
        mark.number.ordinal += event.numbers
      }
    }
  }

  private init() {}

  /// Returns an account's stored reports after `last`, one per line, with their event numbers if
  /// `isNumbered`.
  static func page(
    _ entries: [EntryEvents], of account: AccountID, after last: EventNumber, isNumbered: Bool,
    _ catalog: Catalog
  ) -> [UInt8] {
    var batch = ReportBatch()
    for entry in entries {
      batch.firstExecution = entry.firstExecution
      for (ordinal, event) in entry.events {
        let mark = EventMark(EventNumber(index: entry.index, ordinal: ordinal), time: entry.stamp)
        batch.add(event, mark, catalog) { $0 == account }
      }
    }
    var lines = FIXWriter()
    for item in batch.items {
      guard case .report(let mark, let line) = item.content, mark.number > last else { continue }
      batch.writer.buffer.withBytes(line) { lines.report($0, isNumbered ? mark : nil) }
    }
    return lines.bytes
  }

  private mutating func add(
    _ event: Event, _ mark: EventMark, _ catalog: Catalog, _ isWanted: (AccountID) -> Bool
  ) {
    switch event {
    // The rejected half of a cancel-replace is a refusal, which only its sender receives.
    case .levelChanged, .balanceChanged, .orderRejected: return
    case .keyChanged(let key):
      guard key.revoked, isWanted(key.account) else { return }
      items.append(Item(account: key.account, content: .revoked(key.id)))
    case .listChanged(let list):
      guard isWanted(list.account), let symbol = instrument(list.symbol, catalog) else { return }
      add("N", list.account, mark) { $0.listStatus(list, symbol) }
    default:
      var isAnyWanted = false
      event.forEachAccount { isAnyWanted = isAnyWanted || isWanted($0) }
      guard isAnyWanted else { return }
      ExecutionReport.forEach(in: event, mark.number) { report, number in
        guard isWanted(report.order.account), let symbol = instrument(report.order.symbol, catalog)
        else { return }
        let id = ExecutionNumber(number, first: firstExecution)
        add("8", report.order.account, EventMark(number, time: mark.time)) {
          $0.execution(report, id, symbol, catalog)
        }
      }
    }
  }

  private mutating func add(
    _ type: StaticString, _ account: AccountID, _ mark: EventMark,
    _ fields: (inout FIXWriter) -> Void
  ) {
    let start = writer.count
    writer.message(type, fields)
    items.append(Item(account: account, content: .report(mark, line: start..<writer.count - 1)))
  }

  private mutating func instrument(_ id: SymbolID, _ catalog: Catalog) -> Instrument? {
    if symbol?.id != id { symbol = catalog.symbol(id).map { Instrument($0, catalog) } }
    return symbol
  }
}
