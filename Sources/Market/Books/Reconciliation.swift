// Reconciliation: compares the books of a bank account with the closing balance of its newest statement.
//
// Not here: whether the wallets cover what is owed (Reserve).

import Schema

/// The comparison for one bank account.
package struct Reconciliation: Hashable, Sendable {
  package let account: BankAccount
  /// The sum of the bookings in transit that a later statement may still show.
  package var inTransit: Int64 = 0
  /// The sum and the number of the bookings that the newest statement should have shown.
  package var overdue: Int64 = 0
  package var overdueCount = 0
  /// The amount by which the closing balance exceeds the books for no listed reason.
  package var unexplained: Int64 = 0
  package var isImporting = false

  /// The closing balance less the books, without the bookings that are still in transit.
  package var difference: Int64 { Int64(clamping: Int128(unexplained) - Int128(overdue)) }

  package var isReconciled: Bool { overdueCount == 0 && unexplained == 0 && !isImporting }

  /// The name of the wallet that stands for a statement in the reserves.
  package static let wallet = "statement"

  /// The money in the bank account now, as far as the books know.
  var holding: WalletHolding {
    let amount = Int64(clamping: Int128(account.closing) + Int128(inTransit))
    var holding = WalletHolding(
      asset: account.name.asset, network: account.name.network, wallet: Self.wallet, amount: amount,
      inFlight: 0)
    holding.reportedAt = account.importedAt
    return holding
  }
}

extension ReadModel {
  /// Returns the comparison of each bank account that has statements.
  package func reconciliations() throws -> [Reconciliation] { try reserves().flatMap(\.banks) }

  /// Returns whether the newest statements should have shown a booking.
  package func isOverdue(_ booking: TransitBooking) -> Bool {
    isOverdue(booking, bankAccounts.filter { $0.name.asset == booking.bank.asset })
  }

  private func isOverdue(_ booking: TransitBooking, _ accounts: [BankAccount]) -> Bool {
    accounts.allSatisfy {
      booking.dueDay <= $0.lastDay || !booking.bank.network.isEmpty && $0.name != booking.bank
    }
  }

  /// Returns the sum of an asset's bookings in transit, including overdue ones.
  package func totalInTransit(_ asset: AssetID) -> Int128 {
    let names = catalog.networks.filter { $0.asset == asset }.map(\.name) + [""]
    return names.reduce(0) { $0 + (indexes.books.transitSums[BankName(asset, $1)] ?? 0) }
  }

  /// Compares an asset's accounts. Bookings without a network, and any unexplained amount, count for the first.
  ///
  /// - Complexity: O(overdue bookings).
  func reconciliations(_ accounts: [BankAccount], _ reserve: Reserve) -> [Reconciliation] {
    guard let first = accounts.first?.name else { return [] }
    var overdue: [BankName: (sum: Int128, count: Int)] = [:]
    let lastDay = accounts.map(\.lastDay).max() ?? 0
    indexes.books.transit.each(from: TransitPlace(asset: first.asset, dueDay: 0, id: "")) {
      place, booking in
      guard place.asset == first.asset, place.dueDay <= lastDay else { return false }
      guard isOverdue(booking, accounts) else { return true }
      let name = booking.bank.network.isEmpty ? first : booking.bank
      let old = overdue[name] ?? (0, 0)
      overdue[name] = (old.sum + Int128(booking.amount), old.count + 1)
      return true
    }
    var all = accounts.map { account in
      let names = account.name == first ? [first, BankName(first.asset, "")] : [account.name]
      let total = names.reduce(Int128(0)) { $0 + (indexes.books.transitSums[$1] ?? 0) }
      let (late, count) = overdue[account.name] ?? (0, 0)
      let job = bankJob(account.name)
      return Reconciliation(
        account: account, inTransit: Int64(clamping: total - late), overdue: Int64(clamping: late),
        overdueCount: count, isImporting: job?.isRunning == true && job?.job.kind == .statement)
    }
    // The ledger does not say on which network an asset is held.
    if accounts.count == catalog.networks.count(where: { $0.asset == first.asset }),
      !all.contains(where: \.isImporting)
    {
      let outside = accounts.reduce(totalInTransit(first.asset)) { $0 + Int128($1.closing) }
      all[0].unexplained = Int64(clamping: outside - reserve.inBooks)
    }
    return all
  }
}
