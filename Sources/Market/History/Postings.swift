// Postings: derives the ledger's double-entry postings from the stored history.
//
// Invariants: the postings of each entry sum to zero per asset; an account's postings sum to its
// balance change. Locking funds for an order or a withdrawal is not a posting.
// Not here: one account's statement (Statement), ordering and formatting (exctl).

import Schema
import Wire

/// A change in one account's balance of one asset.
public struct Posting: Hashable, Sendable {
  /// The cause of a posting. Postings of one entry are listed in this order.
  public enum Kind: UInt8, Sendable, CaseIterable {
    case trade, commission, deposit, withdrawal, withdrawalFee, transfer, reversal, networkFee
    case unassigned, debt
  }

  /// Identifies the postings that were booked together.
  public struct Entry: Hashable, Sendable {
    /// The kind of history row that records an entry.
    public enum Source: UInt8, Sendable { case movement, trade, prevented }

    public var source: Source
    /// The log index of a movement, or the symbol of a trade or a prevented match.
    public var major: UInt64
    /// The event ordinal of a movement, or the id of a trade or a prevented match.
    public var minor: UInt64
  }

  public var time: Int64
  public var entry: Entry
  public var kind: Kind
  public var account: AccountID
  public var asset: AssetID
  /// Positive for credits and negative for debits; never 0.
  public var amount: Int64
  /// Set for on-chain deposits, withdrawals, reversals and network fees.
  public var network = ""
  public var transaction = ""
  /// The id of the funds movement, or of the account's order.
  public var reference: String
  /// The record that a correction refers to; empty for other postings.
  public var corrects = ""
}

/// Reads all accounts' postings from a given time on, in chunks and in no particular order.
///
/// The state may advance between calls. Postings that were booked after the first call may then be incomplete.
public struct PostingReader: Sendable {
  private typealias Row = (account: AccountID, record: HistoryRecord)

  private static let chunkMax = 500
  /// The kinds of rows, in the order of reading.
  private static let prefixes = [
    MarketRows.preventedPrefix, MarketRows.accountTradePrefix, MarketRows.transferPrefix,
  ]

  private let start: Int64
  /// The number of rows per call. It halves when a call throws, so that the archive blocks that the
  /// repeated call needs fit in the cache.
  private var chunk = chunkMax
  /// The accounts in which the makers of prevented matches were found.
  private var makers: [AccountID] = []
  package private(set) var rowsRead = 0
  /// The key below which reading continues. It is a kind of row alone at that kind's start, and empty at the end.
  public private(set) var cursor = [prefixes[0]]

  /// - Parameter start: microseconds since 1970.
  public init(since start: Int64) { self.start = start }

  /// Creates a reader of the funds movements alone.
  package init(movementsSince start: Int64) {
    (self.start, cursor) = (start, [MarketRows.transferPrefix])
  }

  /// Continues at another reader's `cursor`. Returns `nil` if it is invalid.
  public init?(since start: Int64, cursor: [UInt8]) {
    guard let kind = cursor.first, Self.prefixes.contains(kind),
      cursor.count == 1 || cursor.starts(with: RowKey.start(kind).bytes)
    else { return nil }
    (self.start, self.cursor) = (start, cursor)
  }

  /// Returns the next postings, which may be none, or `nil` at the end. A call that throws can be
  /// repeated.
  ///
  /// - Complexity: over all calls, O(rows since `start`), plus one seek for each account and symbol
  ///   that has older rows.
  public mutating func read(_ model: ReadModel) throws -> [Posting]? {
    guard let prefix = cursor.first else { return nil }
    let limit = chunk
    chunk = max(1, limit / 2)
    let (rows, next) = try scan(prefix, limit: limit, model)
    var postings: [Posting] = []
    for (account, record) in rows {
      switch record {
      case .movement(let movement): postings += try Self.postings(movement, account, model)
      case .trade(let trade): postings += try Self.postings(trade, account, model.catalog)
      case .prevented(let match): postings += try self.postings(match, account, model)
      }
    }
    cursor = next ?? Array(Self.prefixes.drop { $0 != prefix }.dropFirst().prefix(1))
    (chunk, rowsRead) = (min(Self.chunkMax, 2 * limit), rowsRead + rows.count)
    return postings.filter { $0.amount != 0 }
  }

  /// Reads rows backwards. At the first row before `start`, it skips the rest of that row's series.
  private func scan(
    _ prefix: UInt8, limit: Int, _ model: ReadModel
  ) throws -> ([Row], next: [UInt8]?) {
    let first = RowKey.start(prefix).bytes
    var (rows, next, failure): ([Row], [UInt8]?, WireError?) = ([], nil, nil)
    let end = cursor.count > 1 ? cursor : RowKey.after(first)
    try model.rows.scan(from: first, upTo: end, reverse: true) {
      key, value in
      do throws(WireError) {
        let row = try Self.decode(key, value)
        if row.record.time < start {
          next = HistoryRecord.series(of: key)
        } else {
          rows.append(row)
          if rows.count == limit { next = key }
        }
      } catch {
        failure = error
      }
      return next == nil && failure == nil
    }
    if let failure { throw failure }
    return (rows, next)
  }

  private static func decode(_ key: [UInt8], _ value: [UInt8]) throws(WireError) -> Row {
    let account = AccountID(UInt64(bitPattern: try MarketRows.number(key, at: 3)))
    return (account, try HistoryRecord(key: key, value: value))
  }

  // MARK: Postings

  /// Returns one side of a trade. The other side comes from the other account's row.
  private static func postings(
    _ trade: AccountTrade, _ account: AccountID, _ catalog: Catalog
  ) throws(WireError) -> [Posting] {
    guard let symbol = catalog.symbol(trade.symbol) else { throw .invalid("symbol of a trade") }
    let sign: Int64 = trade.isBuyer ? 1 : -1
    let base = Posting(
      time: trade.time, entry: Posting.Entry(.trade, symbol.id, trade.id.value), kind: .trade,
      account: account, asset: symbol.base, amount: sign * trade.quantity,
      reference: String(trade.order.value))
    var (quote, commission) = (base, base)
    (quote.asset, quote.amount) = (symbol.quote, 0 - sign * trade.quoteQuantity)
    (commission.kind, commission.asset) = (.commission, trade.commissionAsset)
    commission.amount = 0 - trade.commission
    return [base, quote] + commission.against(.fees)
  }

  private static func postings(
    _ movement: Transfer, _ account: AccountID, _ model: ReadModel
  ) throws -> [Posting] {
    var posting = Posting(
      time: movement.time,
      entry: .init(source: .movement, major: movement.index, minor: UInt64(movement.ordinal)),
      kind: movement.amount < 0 ? .withdrawal : .deposit, account: account, asset: movement.asset,
      amount: movement.amount, reference: movement.id)
    if account == .unassigned {
      posting.kind = .unassigned
      return posting.against(.custody)
    }
    switch try model.origin(of: movement, account) {
    case .correction(let correction) where correction.original == Debt.reference:
      posting.kind = .debt
      // An advance, or a repayment to the fee account, whose payer's row yields both postings.
      return correction.from == .custody
        ? posting.against(.debts) : movement.amount < 0 ? posting.against(.fees) : []
    case .account(let other):
      posting.kind = .transfer
      // The payer's row yields both postings.
      return movement.amount < 0 ? posting.against(other) : []
    case .correction(let correction):
      posting.corrects = correction.original
      if correction.from != .custody, correction.to != .custody {
        posting.kind = .transfer
        return movement.amount < 0 ? posting.against(correction.to) : []
      }
      if movement.amount < 0 { posting.kind = .reversal }
      if case .deposit(let id) = CorrectedRecord(correction.original),
        let deposit = try model.deposit(id)
      {
        (posting.network, posting.transaction) = (deposit.network, deposit.transaction)
      }
    case .deposit(let deposit):
      (posting.network, posting.transaction) = (deposit.network, deposit.transaction)
    case .withdrawal(let withdrawal):
      (posting.network, posting.transaction) = (withdrawal.network, withdrawal.hashOnChain)
      var fee = posting
      (fee.kind, fee.amount) = (.withdrawalFee, 0 - withdrawal.fee)
      posting.amount = 0 - withdrawal.amount
      return posting.against(.custody) + fee.against(.fees)
    case .manual:
      guard movement.amount < 0 else { break }
      if account == .fees, movement.id.hasPrefix(Debt.coverPrefix),
        try !model.isDebitBooked(movement.id)
      {
        posting.kind = .debt
        return posting.against(.debts)
      }
      if account == .fees, movement.id.hasPrefix(NetworkFee.idPrefix) {
        posting.kind = .networkFee
        // A payment of arrears can cover several transactions, and names none.
        if let fee = try model.networkFee(movement.id) {
          (posting.network, posting.transaction) = (fee.network, fee.transaction)
        }
      } else if let reversal = try model.reversal(movement.id), reversal.asset == movement.asset {
        posting.kind = .reversal
        (posting.network, posting.transaction) = (reversal.network, reversal.transaction)
      }
    }
    return posting.against(.custody)
  }

  /// Returns the postings of a self-trade prevention of mode TRANSFER. The taker's row yields those of both accounts.
  private mutating func postings(
    _ match: AccountPreventedMatch, _ taker: AccountID, _ model: ReadModel
  ) throws -> [Posting] {
    var finder = StatementLines(account: taker, makers: makers)
    guard match.mayTransfer, let maker = try finder.maker(of: match, model), maker.account != taker
    else { return [] }
    makers = finder.makers
    let entry = Posting.Entry(.prevented, match.symbol, match.id.value)
    return match.makerGains(maker, model.catalog).flatMap { asset, amount in
      Posting(
        time: match.time, entry: entry, kind: .transfer, account: maker.account, asset: asset,
        amount: amount,
        reference: String(maker.id.value)
      ).against(taker)
    }
  }
}

extension AccountPreventedMatch {
  /// Whether the taker's self-trade prevention mode was TRANSFER and the maker is another account in its trade group.
  /// Funds moved only if the maker's mode was TRANSFER too.
  var mayTransfer: Bool { mode == .transfer && group != .none }

  /// Returns the changes in the maker's balances. The taker's are the opposite.
  func makerGains(_ maker: OrderView, _ catalog: Catalog) -> [(asset: AssetID, amount: Int64)] {
    guard maker.selfTradePrevention == .transfer, let symbol = catalog.symbol(symbol),
      let quoteQuantity = Amounts.scaled(
        price, times: makerQuantity, over: Amounts.unit(scale: UInt8(catalog.baseScale(symbol))))
    else { return [] }
    let sign: Int64 = maker.side == .buy ? 1 : -1
    return [(symbol.base, sign * makerQuantity), (symbol.quote, 0 - sign * quoteQuantity)]
  }
}

extension Posting.Entry {
  fileprivate init(_ source: Source, _ symbol: SymbolID, _ id: Int64) {
    self.init(source: source, major: UInt64(symbol.value), minor: UInt64(bitPattern: id))
  }
}

extension Posting {
  /// Returns this posting and its counterpart on `other`.
  fileprivate func against(_ other: AccountID) -> [Posting] {
    var counterpart = self
    (counterpart.account, counterpart.amount) = (other, 0 - amount)
    return [self, counterpart]
  }
}
