// Statement: the lines of an account statement, and the history rows that they come from.
//
// Not here: ordering and paging (StatementReader), formatting (Gateway).

import Schema
import Wire

/// The contents of an account statement.
public enum Statement {
  /// The cause of a balance change, or an opening or closing balance.
  public enum Kind: String, Sendable {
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
  }
}

/// Converts an account's history rows to statement lines.
struct StatementLines: Sendable {
  let account: AccountID
  /// The accounts in which the makers of prevented matches were found.
  var makers: [AccountID] = []

  mutating func each(of record: HistoryRecord, _ model: ReadModel, _ add: (Statement.Line) -> Void)
    throws
  {
    switch record {
    case .trade(let trade): try each(of: trade, model.catalog, add)
    case .movement(let movement): try each(of: movement, model, add)
    case .prevented(let match): try each(of: match, model, add)
    }
  }

  private func each(of trade: AccountTrade, _ catalog: Catalog, _ add: (Statement.Line) -> Void)
    throws
  {
    func line(_ kind: Statement.Kind, _ asset: AssetID, _ amount: Int64) -> Statement.Line {
      Statement.Line(time: trade.time, kind: kind, asset: asset, amount: amount, trade: trade)
    }
    guard let symbol = catalog.symbol(trade.symbol) else {
      throw WireError.invalid("symbol of a trade")
    }
    let sign: Int64 = trade.isBuyer ? 1 : -1
    add(line(.trade, symbol.base, sign * trade.quantity))
    add(line(.trade, symbol.quote, 0 - sign * trade.quoteQuantity))
    if trade.commission != 0 { add(line(.fee, trade.commissionAsset, 0 - trade.commission)) }
  }

  /// Adds the funds that a self-trade prevention of mode TRANSFER moved.
  private mutating func each(
    of match: AccountPreventedMatch, _ model: ReadModel, _ add: (Statement.Line) -> Void
  ) throws {
    guard match.mayTransfer, let maker = try maker(of: match, model) else { return }
    let isMaker = maker.account == account
    for (asset, amount) in match.makerGains(maker, model.catalog) where amount != 0 {
      add(
        Statement.Line(
          time: match.time, kind: .transfer, asset: asset, amount: isMaker ? amount : 0 - amount,
          reference: String((isMaker ? match.maker : match.taker).value)))
    }
  }

  /// The row of a prevented match does not name the other account, which may also have left the trade group.
  ///
  /// - Complexity: O(accounts) for each new counterparty whose order is too old for `OrderOwners`.
  mutating func maker(of match: AccountPreventedMatch, _ model: ReadModel) throws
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

  private func each(of movement: Transfer, _ model: ReadModel, _ add: (Statement.Line) -> Void)
    throws
  {
    var line = Statement.Line(
      time: movement.time, kind: movement.amount < 0 ? .withdrawal : .deposit,
      asset: movement.asset, amount: movement.amount, reference: movement.id)
    switch try model.origin(of: movement, account) {
    case .manual: break
    case .account: line.kind = .transfer
    case .correction(let correction):
      if correction.from != .custody, correction.to != .custody { line.kind = .transfer }
      line.reference += " (correction of \(correction.original))"
    case .deposit(let deposit):
      (line.network, line.address, line.transaction) =
        (deposit.network, deposit.address, deposit.transaction)
    case .withdrawal(let withdrawal):
      (line.network, line.address, line.transaction) =
        (withdrawal.network, withdrawal.address, withdrawal.hashOnChain)
      var fee = line
      (fee.kind, fee.amount, line.amount) = (.fee, 0 - withdrawal.fee, 0 - withdrawal.amount)
      add(line)
      if fee.amount != 0 { add(fee) }
      return
    }
    add(line)
  }
}
