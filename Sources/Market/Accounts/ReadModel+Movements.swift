// ReadModel+Movements: queries for completed funds movements and for withdrawals.
//
// A movement's row holds its amount, time and id. Its origin is looked up in the engine's rows.
// Not here: choosing what customers see (Gateway).

import Schema
import Wire

/// The cause of a `Transfer`.
public enum TransferOrigin: Hashable, Sendable {
  /// A deposit or withdrawal that an operator booked by hand.
  case manual
  /// An on-chain deposit.
  case deposit(Deposit)
  /// A confirmed two-phase withdrawal.
  case withdrawal(Withdrawal)
  /// A transfer to or from another account.
  case account(AccountID)
  /// One side of a correction.
  case correction(Correction)
}

extension Withdrawal {
  /// The transaction id shown to customers; empty until there is one. Older withdrawals store it in
  /// their note.
  public var hashOnChain: String {
    transaction.isEmpty && !isCounted && state == .confirmed ? note : transaction
  }
}

extension ReadModel {
  /// Returns the cursor before which the account's funds movements are no later than `time`.
  package func movementCursor(_ account: AccountID, through time: Int64) throws -> HistoryPosition?
  {
    guard time < stamp else { return nil }
    let prefix = MarketRows.transferPrefix(account).bytes
    let window = HistoryWindow(
      rows: rows, prefix: prefix, decode: Transfer.init(key:value:), time: { $0.time })
    return HistoryPosition(
      time: time,
      row: Array(window.key(try window.first(atOrAfter: time + 1)).dropFirst(prefix.count)))
  }

  /// Returns a page of the account's funds movements whose cause `isWanted`, newest first. The page may be short.
  public func movements(
    _ account: AccountID, before: HistoryPosition?, limit: Int,
    where isWanted: (TransferOrigin) -> Bool = { _ in true }
  ) throws -> HistoryPage<(transfer: Transfer, origin: TransferOrigin)> {
    let prefix = MarketRows.transferPrefix(account).bytes
    var page = HistoryPage<(transfer: Transfer, origin: TransferOrigin)>()
    var (left, last) = (max(limit, Self.movementScanMin), before)
    try rows.visit(
      from: prefix, upTo: before.map { prefix + $0.row } ?? RowKey.after(prefix), reverse: true
    ) { key, value in
      let transfer = try Transfer(key: key, value: value)
      let origin = try origin(of: transfer, account)
      // One more row shows whether there is another page.
      guard left > 0, page.entries.count < limit || !isWanted(origin) else {
        page.next = last
        return false
      }
      if isWanted(origin) { page.entries.append((transfer, origin)) }
      (left, last) = (
        left - 1, HistoryPosition(time: transfer.time, row: Array(key.dropFirst(prefix.count)))
      )
      return true
    }
    return page
  }

  /// The number of rows that a page of movements examines, unless its limit is higher.
  private static let movementScanMin = 1_000

  /// Returns the cause of one of the account's transfers.
  ///
  /// - Complexity: reads three or four rows.
  public func origin(of transfer: Transfer, _ account: AccountID) throws -> TransferOrigin {
    if let other = try otherAccount(transfer, account) { return .account(other) }
    let moved = FundsMoved(
      account: account, asset: transfer.asset, amount: transfer.amount, id: transfer.id,
      stamp: transfer.time)
    if let correction = try correction(causing: moved) { return .correction(correction) }
    if transfer.amount > 0 {
      guard let deposit = try deposit(transfer.id), deposit.state == .credited,
        (deposit.account, deposit.asset, deposit.amount) == (
          account, transfer.asset, transfer.amount
        )
      else { return .manual }
      return .deposit(deposit)
    }
    // Immediate and two-phase withdrawals have separate id spaces, so the id alone is ambiguous.
    guard let withdrawal = try withdrawal(transfer.id),
      withdrawal.state == .confirmed, withdrawal.account == account,
      withdrawal.updatedAt == transfer.time, withdrawal.asset == transfer.asset,
      withdrawal.amount &+ withdrawal.fee == 0 &- transfer.amount
    else { return .manual }
    return .withdrawal(withdrawal)
  }

  /// Returns the counterparty of a transfer between accounts. Such a transfer has two adjacent
  /// events, the payer's first, which distinguishes it from a deposit with the same id.
  private func otherAccount(_ transfer: Transfer, _ account: AccountID) throws -> AccountID? {
    guard let value = try rows.row(EngineRows.transferKey(transfer.id)) else { return nil }
    let known = try EngineRows.decodeTransfer(id: transfer.id, value: value)
    let isPayer = transfer.amount < 0
    guard account == (isPayer ? known.from : known.to) else { return nil }
    let other = isPayer ? known.to : known.from
    let ordinal = isPayer ? transfer.ordinal &+ 1 : transfer.ordinal &- 1
    let key = MarketRows.transferKey(other, transfer.index, ordinal)
    guard let row = try rows.row(key) else { return nil }
    let neighbour = try Transfer(key: key, value: row)
    return neighbour.id == transfer.id && neighbour.amount == 0 &- transfer.amount ? other : nil
  }
}

// Two-phase withdrawals.
extension ReadModel {

  /// Returns the withdrawal with this id, in any state.
  public func withdrawal(_ id: String) throws -> Withdrawal? {
    let key = EngineRows.withdrawalKey(id)
    return try rows.row(key).map { try EngineRows.decodeWithdrawal(key: key, value: $0) }
  }

}
