// ReadModel+Corrections: queries for corrections, and for the records that they refer to.
//
// Not here: choosing a correction's accounts (Admin).

import Schema
import Wire

/// The record that a correction refers to. Its text is `Correction.original`.
public enum CorrectedRecord: Hashable, Sendable, CustomStringConvertible {
  case deposit(String)
  case correction(String)
  case trade(symbol: String, id: Int64)

  /// Parses the text of a reference. The kind and the symbol may have any case.
  public init?(_ text: String) {
    let parts = text.split(separator: "-", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { return nil }
    switch parts[0].lowercased() {
    case "deposit": self = .deposit(parts[1])
    case "correction": self = .correction(parts[1])
    case "trade":
      guard let dash = parts[1].lastIndex(of: "-"), let id = Int64(parts[1][dash...].dropFirst())
      else { return nil }
      self = .trade(symbol: parts[1][..<dash].uppercased(), id: id)
    default: return nil
    }
  }

  public var description: String {
    switch self {
    case .deposit(let id): TransitBooking.Origin.deposit.id(id)
    case .correction(let id): TransitBooking.Origin.correction.id(id)
    case .trade(let symbol, let id): "trade-\(symbol)-\(id)"
    }
  }
}

extension ReadModel {
  public func correction(_ id: String) throws -> Correction? {
    let key = EngineRows.correctionKey(id)
    return try rows.row(key).map { try EngineRows.decodeCorrection(key: key, value: $0) }
  }

  /// Returns the correction of which a movement is one side. Another kind of movement can have the same id.
  public func correction(causing moved: FundsMoved) throws -> Correction? {
    guard let found = try correction(moved.id), found.bookedAt == moved.stamp,
      (found.asset, found.amount) == (moved.asset, abs(moved.amount)),
      moved.account == (moved.amount < 0 ? found.from : found.to)
    else { return nil }
    return found
  }

  /// Returns the most that a correction with this original, asset and accounts may still move.
  package func amountLeft(for correction: Correction) throws -> Int64 {
    let sums = try rows.row(EngineRows.correctedSumsKey(correction)).map {
      try EngineRows.decodeCorrectedSums(value: $0)
    }
    var total = sums ?? CorrectedSums()
    // A manual withdrawal with a deposit's id has taken that deposit back.
    if case .deposit(let id) = CorrectedRecord(correction.original),
      let debit = try rows.row(RowKeys.funds(.withdraw, id: id)).map({ try FundsRecord(row: $0) }),
      debit.asset == correction.asset
    {
      var recall = correction
      (recall.from, recall.to, recall.amount) = (debit.account, .custody, debit.amount)
      total.add(recall)
    }
    return total.left(for: correction)
  }

  /// Returns the credit of a manual or reported deposit, or `nil` if it has moved no funds.
  package func credit(ofDeposit id: String) throws -> FundsRecord? {
    if let row = try rows.row(RowKeys.funds(.deposit, id: id)) { return try FundsRecord(row: row) }
    guard let deposit = try deposit(id), deposit.state == .credited else { return nil }
    // Only the account's history tells a released deposit from a merged one.
    if deposit.review.state == .released {
      let cursor = try movementCursor(deposit.account, through: deposit.updatedAt)
      let page = try movements(deposit.account, before: cursor, limit: 1_000)
      guard page.entries.contains(where: { $0.origin == .deposit(deposit) }) else { return nil }
    }
    return FundsRecord(account: deposit.account, asset: deposit.asset, amount: deposit.amount)
  }

  /// Returns the account's sides of a trade: none, one, or both for a self-trade.
  package func sides(ofTrade id: TradeID, _ symbol: SymbolID, of account: AccountID) throws
    -> [AccountTrade]
  {
    guard (0..<Int64.max).contains(id.value) else { return [] }
    return try accountTrades(account, symbol, before: TradeID(id.value + 1), limit: 1).filter {
      $0.id == id
    }
  }
}
