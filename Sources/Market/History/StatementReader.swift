// StatementReader: reads one page of an account's statement in bounded steps.
//
// It merges the account's series of rows forwards. Opening and closing balances are the current ones less the later
// changes, so only the first and the last page read beyond their own lines.
// Invariants: each asset's amounts sum to zero over all pages, with the closing balance counted as an outflow; lines
// with equal times share a page.
// Not here: the lines of a row (Statement), formatting (Gateway).

import Schema
import Wire

/// Where each series continues on the next page of a statement, which saves a binary search per symbol.
struct StatementBookmark {
  static let countMax = 16

  let account: AccountID
  let start: Int64
  /// The next key by series prefix.
  let keys: [[UInt8]: [UInt8]]
}

/// Reads a statement page in steps, so that other queries can run in between.
public struct StatementReader: Sendable {
  private typealias Row = (key: [UInt8], record: HistoryRecord)

  /// The account's funds movements, or its trades or prevented matches on one symbol.
  private struct Series {
    let prefix: [UInt8]
    /// The key after the last row that `balances` reflects.
    let end: [UInt8]
    /// The first keys that are not yet added to `changes` and to `ahead`, respectively.
    var unsummed: [UInt8] = []
    var unread: [UInt8] = []
    var ahead: ArraySlice<Row> = []
    var readAhead = 8
  }

  private enum Phase {
    case finding, seeking, opening, listing, closing, done
  }

  /// A page ends at the first change of time after this many lines.
  public static let linesMax = 5_000
  /// The work of rendering a line, in the units of `StepCost`.
  private static let lineCost = 4

  private let (from, to): (Int64, Int64)
  private let start: Int64
  private var converter: StatementLines
  private var phase = Phase.finding
  /// The last entry that `balances` reflects.
  private let snapshot: (index: UInt64, stamp: Int64)
  /// The ranges of keys that may have further series, the next one last.
  private var unfound: [(from: [UInt8], upTo: [UInt8])]
  private var series: [Series] = []
  /// The numbers of series that are positioned, and that are summed.
  private var (positioned, summed) = (0, 0)
  /// The time of the next row of each series that has one, earliest last.
  private var heads: [(time: Int64, series: Int)] = []
  private var listed: (count: Int, time: Int64) = (0, 0)
  /// The balances at the time the reader was created.
  private var balances: [AssetID: Int64] = [:]
  /// The net changes since `start` and since `to`, respectively.
  private var changes: [AssetID: Int64] = [:]
  private var later: [AssetID: Int64] = [:]
  private var budget = 0
  /// Whether the statement has opening and closing balances. Set it before the first read.
  public var hasBalances = true
  /// The start of the next page in microseconds, once this one is read; `nil` on the last page.
  public private(set) var next: Int64?

  public var isDone: Bool { phase == .done }

  /// Prepares a page of the period `from..<to`, in microseconds. `start` is `from` for the first page, and the previous
  /// page's `next` after that.
  public init(of account: AccountID, from: Int64, to: Int64, start: Int64, _ model: ReadModel)
    throws
  {
    (self.from, self.to) = (from, to)
    self.start = start
    converter = StatementLines(account: account)
    snapshot = (model.appliedIndex, model.stamp)
    unfound = [
      MarketRows.transferPrefix, MarketRows.accountTradePrefix, MarketRows.preventedPrefix,
    ].map {
      let all = MarketRows.key($0, account).bytes
      return (all, RowKey.after(all))
    }
    for balance in try model.balances(account) {
      balances[balance.asset] = balance.free + balance.locked
    }
    budget = StepCost.step / 2
    try find(model)
  }

  /// Returns the next lines in time order, which may be none. Call it until `isDone`. After an error, repeat the call
  /// on an earlier copy of the reader.
  public mutating func read(_ model: ReadModel) throws -> [Statement.Line] {
    var lines: [Statement.Line] = []
    budget = StepCost.step
    while budget > 0 {
      switch phase {
      case .finding: try find(model)
      case .seeking where positioned < series.count: try seek(model)
      case .seeking: phase = hasBalances && start == from ? .opening : .listing
      case .opening where summed < series.count, .closing where summed < series.count:
        try sum(model)
      case .opening, .closing:
        lines += balanceLines(model.catalog)
        phase = phase == .opening ? .listing : .done
      case .listing: try list(model, into: &lines)
      case .done: return lines
      }
    }
    return lines
  }

  /// Finds further series, and where each ended at the snapshot.
  private mutating func find(_ model: ReadModel) throws {
    if model.appliedIndex > snapshot.index,
      try model.events(from: snapshot.index + 1, of: converter.account, limit: 1).first?.stamp
        == snapshot.stamp
    {
      // Times cannot separate that entry's rows from those of the snapshot, so take a new one.
      let hadBalances = hasBalances
      self = try Self(of: converter.account, from: from, to: to, start: start, model)
      (hasBalances, budget) = (hadBalances, 0)
      return
    }
    while budget > 0, let range = unfound.popLast() {
      budget -= StepCost.seek
      guard
        let last = try model.rows.collect(
          from: range.from, upTo: range.upTo, reverse: true, limit: 1,
          { key, value in (key: key, value: value) }
        ).first
      else { continue }
      let prefix = HistoryRecord.series(of: last.key)
      if prefix != range.from { unfound.append((range.from, prefix)) }
      var end = last.key + [0]
      if model.stamp > snapshot.stamp,
        try HistoryRecord(key: last.key, value: last.value).time > snapshot.stamp
      {
        end = try firstKey(in: prefix, atOrAfter: snapshot.stamp + 1, model)
      }
      series.append(Series(prefix: prefix, end: end))
    }
    guard unfound.isEmpty else { return }
    series.reverse()
    phase = .seeking
  }

  private mutating func firstKey(in prefix: [UInt8], atOrAfter time: Int64, _ model: ReadModel)
    throws -> [UInt8]
  {
    budget -= StepCost.search
    let window = HistoryWindow(
      rows: model.rows, prefix: prefix, decode: HistoryRecord.init, time: { $0.time })
    return window.key(try window.first(atOrAfter: time))
  }

  /// Finds the page's first row in the next series.
  private mutating func seek(_ model: ReadModel) throws {
    let prefix = series[positioned].prefix
    let known = model.bookmarks.last { $0.account == converter.account && $0.start == start }?.keys[
      prefix]
    let first = try known ?? firstKey(in: prefix, atOrAfter: start, model)
    (series[positioned].unsummed, series[positioned].unread) = (first, first)
    try addHead(of: positioned, model)
    positioned += 1
  }

  private mutating func addHead(of position: Int, _ model: ReadModel) throws {
    if series[position].ahead.isEmpty {
      let own = series[position]
      let rows = try rows(from: own.unread, upTo: own.end, limit: own.readAhead, model)
      series[position].ahead = rows[...]
      series[position].unread = rows.last.map { $0.key + [0] } ?? own.end
      series[position].readAhead = min(2 * own.readAhead, 128)
    }
    guard let time = series[position].ahead.first?.record.time, time < to else { return }
    heads.insert((time, position), at: heads.partitionPoint { $0 > (time, position) })
  }

  private mutating func rows(from: [UInt8], upTo: [UInt8], limit: Int, _ model: ReadModel) throws
    -> [Row]
  {
    guard from.lexicographicallyPrecedes(upTo) else { return [] }
    let rows = try model.rows.collect(from: from, upTo: upTo, reverse: false, limit: limit) {
      key, value throws(WireError) in
      Row(key, try HistoryRecord(key: key, value: value))
    }
    // The other kinds of rows each need further lookups.
    budget -=
      StepCost.seek + rows.count
      * (from[0] == MarketRows.accountTradePrefix ? 1 : StepCost.seek)
    return rows
  }

  /// Adds the next rows to `changes` and `later`.
  private mutating func sum(_ model: ReadModel) throws {
    let rows = try rows(from: series[summed].unsummed, upTo: series[summed].end, limit: 256, model)
    for row in rows {
      try converter.each(of: row.record, model) { [to] in
        // The sum over one symbol can exceed 64 bits, but the sum over all cannot.
        changes[$0.asset, default: 0] &+= $0.amount
        if $0.time >= to { later[$0.asset, default: 0] &+= $0.amount }
      }
    }
    if let last = rows.last { series[summed].unsummed = last.key + [0] } else { summed += 1 }
  }

  /// Adds the lines of the earliest row, or ends the page.
  private mutating func list(_ model: ReadModel, into lines: inout [Statement.Line]) throws {
    guard let head = heads.popLast() else {
      phase = hasBalances ? .closing : .done
      return
    }
    guard listed.count < Self.linesMax || head.time == listed.time else {
      let keys = Dictionary(series.map { ($0.prefix, $0.ahead.first?.key ?? $0.end) }) { $1 }
      model.bookmarks =
        model.bookmarks.suffix(StatementBookmark.countMax - 1) + [
          StatementBookmark(account: converter.account, start: head.time, keys: keys)
        ]
      (next, phase) = (head.time, .done)
      return
    }
    let (record, before) = (series[head.series].ahead.removeFirst().record, lines.count)
    try converter.each(of: record, model) { lines.append($0) }
    listed = (listed.count + lines.count - before, head.time)
    budget -= Self.lineCost * (lines.count - before)
    try addHead(of: head.series, model)
  }

  private func balanceLines(_ catalog: Catalog) -> [Statement.Line] {
    catalog.assets.map(\.id).compactMap { asset in
      let now = balances[asset] ?? 0
      guard now != 0 || changes[asset] != nil else { return nil }
      if phase == .opening {
        return Statement.Line(
          time: from, kind: .opening, asset: asset, amount: now &- (changes[asset] ?? 0))
      }
      return Statement.Line(
        time: to, kind: .closing, asset: asset, amount: (later[asset] ?? 0) &- now)
    }
  }
}
