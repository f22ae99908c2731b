// Statement: lists an account's balance changes in a period, with opening and closing balances.
//
// It works backwards from the current balances, so any period is exact without stored daily
// balances.
// Invariants: each asset's amounts sum to zero over all pages, with the closing balance counted as
// an outflow; lines with equal times share a page.
// Not here: formatting (CustomerAPI, Admin).

import Schema
import Wire

/// One page of an account statement.
public struct Statement: Sendable {
  /// The cause of a balance change, or an opening or closing balance.
  public enum Kind: Int, Sendable {
    case opening, deposit, withdrawal, transfer, trade, fee, closing
  }

  /// A change in the balance of one asset.
  public struct Line: Sendable {
    public var time: Int64
    public var kind: Kind
    public var asset: AssetID
    /// Positive for credits and negative for debits. A closing balance is negated.
    public var amount: Int64
    /// Set for trades and their commissions.
    public var trade: AccountTrade?
    /// Set for on-chain deposits, and for withdrawals and their fees.
    public var network = ""
    public var address = ""
    public var transaction = ""
    /// The id of the deposit, withdrawal or transfer, or of the order in a prevented match.
    public var reference = ""
    /// The fee of a withdrawal, which also has a line of its own.
    public var withdrawalFee: Int64 = 0
    /// The sort key for lines with equal times.
    fileprivate var rank = 0
  }

  /// The lines in time order, with opening balances first and closing balances last.
  public fileprivate(set) var lines: [Line] = []
  /// The start of the next page, in microseconds; `nil` on the last page.
  public fileprivate(set) var next: Int64?
}

/// Reads a statement page in chunks, so that other queries can run in between.
public struct StatementReader: Sendable {
  /// A cursor that reads one range of rows backwards.
  private struct Cursor {
    /// The symbol whose trades or prevented matches are read; `nil` for funds movements.
    var symbol: SymbolInfo?
    var prefix: [UInt8]
    var end: [UInt8]
  }

  /// The maximum number of lines per page. Lines with equal times, and opening and closing
  /// balances, may exceed it.
  public static let linesMax = 5_000
  /// The maximum number of trades and funds movements scanned per chunk.
  static let scanMax = 2_000

  private let account: AccountID
  private let (from, to): (Int64, Int64)
  private let start: Int64
  private var cursors: [Cursor] = []
  /// The balances at the time the reader was created.
  private var balances: [AssetID: Int64] = [:]
  /// The net changes since `start` and since `to`, respectively.
  private var changes: [AssetID: Int64] = [:]
  private var later: [AssetID: Int64] = [:]
  /// The accounts in which the makers of prevented matches were found.
  private var makers: [AccountID] = []
  private var rank = 0
  private var page = Statement()

  /// Prepares a page of the period `from..<to`, in microseconds. `start` is `from` for the first
  /// page, and the previous page's `Statement.next` after that.
  public init(
    of account: AccountID, from: Int64, to: Int64, start: Int64, _ model: ReadModel
  ) throws {
    self.account = account
    (self.from, self.to) = (from, to)
    self.start = start
    for balance in try model.balances(account) {
      balances[balance.asset] = balance.free + balance.locked
    }
    try add(MarketRows.transferPrefix(account).bytes, nil, model)
    for symbol in model.catalog.symbols {
      for kind in [MarketRows.accountTradePrefix, MarketRows.preventedPrefix] {
        try add(MarketRows.key(kind, account, symbol.id).bytes, symbol, model)
      }
    }
  }

  /// Adds a cursor at the current last row. Later rows are not reflected in `balances`.
  private mutating func add(
    _ prefix: [UInt8], _ symbol: SymbolInfo?, _ model: ReadModel
  ) throws {
    try model.rows.scan(from: prefix, upTo: RowKey.after(prefix), reverse: true) { key, _ in
      cursors.append(Cursor(symbol: symbol, prefix: prefix, end: key + [0]))
      return false
    }
  }

  /// Reads the next chunk. Returns the page once it is complete, or `nil` if another call is
  /// needed.
  ///
  /// - Complexity: O(rows since `start`) over all calls.
  public mutating func read(_ model: ReadModel) throws -> Statement? {
    var left = Self.scanMax
    while !cursors.isEmpty {
      guard try readCursor(&left, model) else { return nil }
      cursors.removeLast()
    }
    cut()
    finish(model.catalog)
    return page
  }

  /// Reads rows from the last cursor in the list, going back in time towards `start`. Returns false
  /// if the chunk limit was reached.
  private mutating func readCursor(_ left: inout Int, _ model: ReadModel) throws -> Bool {
    let cursor = cursors[cursors.count - 1]
    var (trades, movements, failure): ([AccountTrade], [Transfer], WireError?) = ([], [], nil)
    var (end, rest, matches) = (cursor.end, left, [AccountPreventedMatch]())
    try model.rows.scan(from: cursor.prefix, upTo: cursor.end, reverse: true) { key, value in
      guard rest > 0 else { return false }
      do throws(WireError) {
        if let symbol = cursor.symbol, cursor.prefix[0] == MarketRows.preventedPrefix {
          let match = try AccountPreventedMatch(symbol: symbol.id, key: key, value: value)
          guard match.time >= start else { return false }
          if match.mayTransfer { matches.append(match) }
        } else if let symbol = cursor.symbol {
          let trade = try AccountTrade(symbol: symbol.id, key: key, value: value)
          guard trade.time >= start else { return false }
          trades.append(trade)
        } else {
          let movement = try Transfer(key: key, value: value)
          guard movement.time >= start else { return false }
          movements.append(movement)
        }
      } catch {
        failure = error
        return false
      }
      (end, rest) = (key, rest - 1)
      return true
    }
    if let failure { throw failure }
    if let symbol = cursor.symbol { for trade in trades { add(trade, symbol) } }
    for movement in movements { try add(movement, model) }
    for match in matches { try add(match, model) }
    cursors[cursors.count - 1].end = end
    left = rest
    return rest > 0
  }

  // MARK: Lines

  private mutating func add(_ line: Statement.Line) {
    // The sum over one symbol can exceed 64 bits, but the sum over all cannot.
    changes[line.asset, default: 0] &+= line.amount
    guard line.time < to else {
      later[line.asset, default: 0] &+= line.amount
      return
    }
    guard line.time < page.next ?? .max else { return }
    var line = line
    // Rows are read newest first.
    rank -= 1
    line.rank = rank
    page.lines.append(line)
    if page.lines.count >= 2 * Self.linesMax { cut() }
  }

  /// Sorts the lines and defers any excess to the next page.
  private mutating func cut() {
    page.lines.sort { ($0.time, $0.rank) < ($1.time, $1.rank) }
    guard page.lines.count > Self.linesMax else { return }
    let end = page.lines[Self.linesMax].time
    let next = page.lines[0].time < end ? end : end + 1
    guard next < to else { return }
    page.next = next
    page.lines.removeAll { $0.time >= next }
  }

  private mutating func finish(_ catalog: Catalog) {
    let isFirst = start == from
    var (openings, closings): ([Statement.Line], [Statement.Line]) = ([], [])
    for asset in catalog.assets.map(\.id) {
      let now = balances[asset] ?? 0
      let opening = now &- (changes[asset] ?? 0)
      let closing = now &- (later[asset] ?? 0)
      guard opening != 0 || closing != 0 || changes[asset] != nil else { continue }
      openings.append(Statement.Line(time: from, kind: .opening, asset: asset, amount: opening))
      closings.append(Statement.Line(time: to, kind: .closing, asset: asset, amount: 0 &- closing))
    }
    if isFirst { page.lines = openings + page.lines }
    if page.next == nil { page.lines += closings }
  }

  private mutating func add(_ trade: AccountTrade, _ symbol: SymbolInfo) {
    func line(_ kind: Statement.Kind, _ asset: AssetID, _ amount: Int64) -> Statement.Line {
      Statement.Line(time: trade.time, kind: kind, asset: asset, amount: amount, trade: trade)
    }
    let sign: Int64 = trade.isBuyer ? 1 : -1
    if trade.commission != 0 {
      add(line(.fee, trade.commissionAsset, 0 - trade.commission))
    }
    add(line(.trade, symbol.quote, 0 - sign * trade.quoteQuantity))
    add(line(.trade, symbol.base, sign * trade.quantity))
  }

  /// Adds the funds that a self-trade prevention of mode TRANSFER moved.
  private mutating func add(_ match: AccountPreventedMatch, _ model: ReadModel) throws {
    guard let maker = try maker(of: match, model) else { return }
    let isMaker = maker.account == account
    for (asset, amount) in match.makerGains(maker, model.catalog).reversed() where amount != 0 {
      add(
        Statement.Line(
          time: match.time, kind: .transfer, asset: asset, amount: isMaker ? amount : 0 - amount,
          reference: String((isMaker ? match.maker : match.taker).value)))
    }
  }

  /// The row of a prevented match does not name the other account, which may also have left the trade group.
  ///
  /// - Complexity: O(accounts) for each new counterparty whose order is too old for `OrderOwners`.
  private mutating func maker(of match: AccountPreventedMatch, _ model: ReadModel) throws
    -> OrderView?
  {
    func find(in accounts: [AccountID]) throws -> OrderView? {
      for account in accounts {
        if let order = try model.order(account, match.symbol, id: match.maker) { return order }
      }
      return nil
    }
    let owner = try model.account(ofOrder: match.maker, match.symbol)
    if let order = try find(in: owner.map { [$0] } ?? [account] + makers) { return order }
    var (members, others): ([AccountID], [AccountID]) = ([], [])
    try model.eachAccount {
      if $0.tradeGroup == match.group { members.append($0.id) } else { others.append($0.id) }
    }
    let order = try find(in: members + others)
    if let order { makers.append(order.account) }
    return order
  }

  private mutating func add(_ movement: Transfer, _ model: ReadModel) throws {
    var line = Statement.Line(
      time: movement.time, kind: movement.amount < 0 ? .withdrawal : .deposit,
      asset: movement.asset, amount: movement.amount, reference: movement.id)
    switch try model.origin(of: movement, account) {
    case .manual: break
    case .account: line.kind = .transfer
    case .deposit(let deposit):
      (line.network, line.address, line.transaction) =
        (deposit.network, deposit.address, deposit.transaction)
    case .withdrawal(let withdrawal):
      (line.network, line.address, line.transaction) =
        (withdrawal.network, withdrawal.address, withdrawal.hashOnChain)
      var fee = line
      (fee.kind, fee.amount, line.amount) = (.fee, 0 - withdrawal.fee, 0 - withdrawal.amount)
      line.withdrawalFee = withdrawal.fee
      // Lines are added newest first, so the fee follows its withdrawal.
      if fee.amount != 0 { add(fee) }
    }
    add(line)
  }
}
