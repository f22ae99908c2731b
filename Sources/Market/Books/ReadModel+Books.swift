// ReadModel+Books: queries for bank accounts, bookings in transit, batches, unassigned items and debts.
//
// Not here: comparing the books with the banks (Reconciliation).

import Schema
import Wire

// Bank accounts.
extension ReadModel {
  package var bankAccounts: [BankAccount] { indexes.books.accounts.page(limit: .max).map(\.value) }

  package func bankAccount(_ name: BankName) -> BankAccount? {
    bankAccounts.first { $0.name == name }
  }

  package func bankJob(_ name: BankName) -> JobProgress? { indexes.books.jobs[name] }

  /// Returns the balance at the end of a day, which must not precede the account's first.
  package func balance(of account: BankAccount, atEndOf day: UInt32) throws -> Int64 {
    let last = try rows.collect(
      from: BookRow.linePrefix(account.name, day: 0),
      upTo: BookRow.linePrefix(account.name, day: day + 1), reverse: true, limit: 1, BookRow.init)
    if case .line(_, let line) = last.first { return line.balance }
    return account.opening
  }

  /// Returns the imported lines of a day, from a position.
  package func statementLines(_ name: BankName, day: UInt32, from position: Int, limit: Int) throws
    -> [StatementLine]
  {
    let first = StatementLine(
      day: day, position: UInt32(position), amount: 0, balance: 0, named: .operator)
    return try rows.collect(
      from: BookRow.line(name, first).key, upTo: BookRow.linePrefix(name, day: day + 1),
      reverse: false, limit: limit, BookRow.init
    ).compactMap { if case .line(_, let line) = $0 { line } else { nil } }
  }

  /// Returns a page of an asset's bookings in transit, the most overdue first.
  package func transitBookings(
    _ asset: AssetID, after: TransitPlace?, skipping: Int = 0, limit: Int
  )
    -> ListPage<TransitBooking, TransitPlace>
  {
    let start = after ?? TransitPlace(asset: asset, dueDay: 0, id: "")
    let found = indexes.books.transit.page(after: start, skipping: skipping, limit: limit)
      .filter { $0.key.asset == asset }
    return ListPage(items: found.map(\.value), next: found.count == limit ? found.last?.key : nil)
  }

  package func transitBooking(_ asset: AssetID, _ id: String) -> TransitBooking? {
    let probe = TransitBooking(
      id: id, bank: BankName(asset, ""), account: .operator, amount: 0, bookedAt: 0)
    if case .transit(let found) = indexes.books.rows[BookRow.transit(probe).key] { return found }
    return nil
  }
}

extension Withdrawal {
  /// The time after which a payout that no statement has confirmed is listed, in microseconds.
  static let lateAfter = 5 * User.day

  package func isLate(at time: Int64) -> Bool {
    state == .sent && time - updatedAt >= Self.lateAfter
  }
}

// Batches.
extension ReadModel {
  /// Returns the number of a bank account's payouts that are late, or 1,000 if there are more.
  package func latePayouts(of bank: BankName, at time: Int64) -> Int {
    let sent = withdrawalQueues.queues.filter {
      $0.kind.state == .sent && BankName($0.kind.asset, $0.kind.network) == bank
    }
    let oldest = sent.flatMap { $0.byUpdate.page(limit: 1_000) }
    return min(1_000, oldest.count { time - $0.key.time >= Withdrawal.lateAfter })
  }

  /// Returns the batches before a number, newest first.
  package func payoutBatches(before: UInt64 = .max, limit: Int) throws -> [PayoutBatch] {
    try rows.collect(
      from: BookRow.batchKey(0), upTo: BookRow.batchKey(before), reverse: true, limit: limit,
      BookRow.init
    ).compactMap { if case .batch(let batch) = $0 { batch } else { nil } }
  }

  package func payoutBatch(_ number: UInt64) throws -> PayoutBatch? {
    let key = BookRow.batchKey(number)
    guard case .batch(let batch) = try rows.row(key).map({ try BookRow(key: key, value: $0) })
    else { return nil }
    return batch
  }

  /// Returns a page of a batch's withdrawals, in their current state. The cursor is a position.
  package func payouts(of batch: PayoutBatch, from position: UInt32?, limit: Int) throws
    -> ListPage<Withdrawal, UInt32>
  {
    let found = try rows.collect(
      from: BookRow.payoutKey(batch.number, position ?? 0),
      upTo: BookRow.payoutKey(batch.number, .max), reverse: false, limit: limit, BookRow.init)
    let next = (position ?? 0) + UInt32(found.count)
    return ListPage(
      items: try found.compactMap {
        if case .payout(_, _, let id) = $0 { try withdrawal(id) } else { nil }
      },
      next: next < batch.count && !found.isEmpty ? next : nil)
  }
}

// Unassigned items and debts.
extension ReadModel {
  package var unassignedCount: Int { indexes.books.items.count }

  /// Returns a page of the open items, oldest first.
  package func unassignedItems(after: QueuePlace? = nil, skipping: Int = 0, limit: Int)
    -> ListPage<UnassignedItem, QueuePlace>
  {
    let found = indexes.books.items.page(after: after, skipping: skipping, limit: limit)
    return ListPage(items: found.map(\.value), next: found.count == limit ? found.last?.key : nil)
  }

  package func unassignedItem(_ id: String) -> UnassignedItem? {
    if case .item(let item) = indexes.books.rows[BookRow.Kind.item.prefix + id.utf8] {
      item
    } else {
      nil
    }
  }

  /// Returns the sum of the confirmed deposits that a network's connector has listed.
  package func ownerlessDeposits(on network: Network) -> Int128 {
    indexes.books.ownerless[network.bankName] ?? 0
  }

  /// Returns whether operators have settled a connector's item without making it a deposit.
  package func isItemClosed(_ id: String) throws -> Bool { try closedItem(id) != nil }

  /// Returns such an item. Its `listedAt` is the time of the settlement.
  package func closedItem(_ id: String) throws -> UnassignedItem? {
    let key = BookRow.closedItemKey(id)
    guard case .closedItem(let item) = try rows.row(key).map({ try BookRow(key: key, value: $0) })
    else { return nil }
    return item
  }

  package var debtCount: Int { indexes.books.debts.count }

  /// Returns a page of the debts, ordered by account and asset.
  package func debts(skipping: Int, limit: Int) -> [Debt] {
    indexes.books.debts.page(skipping: skipping, limit: limit).map(\.value)
  }

  /// Returns the debts of an account's customer.
  package func debts(of account: AccountID) -> [Debt] {
    guard debtCount > 0 else { return [] }
    let main = catalog.mainAccount(of: account)
    var found: [Debt] = []
    let first = BookRow.debt(Debt(account: main, asset: AssetID(0), since: 0))
    indexes.books.debts.each(from: Hex.encode(first.key)) { _, debt in
      if debt.account == main { found.append(debt) }
      return debt.account == main
    }
    return found
  }

  /// Returns the balances that the journal adds to the ledger's: those of the unassigned items and the debts, and their
  /// counterpart in custody. They sum to zero.
  package var balancesOutsideLedger: [(account: AccountID, asset: AssetID, amount: Int64)] {
    catalog.assets.map(\.id).flatMap { asset -> [(AccountID, AssetID, Int64)] in
      let sums = indexes.books.itemSums[asset] ?? BookIndex.ItemSums()
      let items = Int64(truncatingIfNeeded: sums.incoming - sums.outgoing)
      let debts = -(indexes.books.unborne[asset] ?? 0)
      return [
        (.custody, asset, 0 &- items &- debts), (.unassigned, asset, items), (.debts, asset, debts),
      ]
      .filter { $0.2 != 0 }
    }
  }
}
