// FundsList: an account's deposits or withdrawals from all sources, newest first.
//
// A customer's entries appear as soon as they are detected or requested. For an account that no user owns, only booked
// entries are listed. Internal transfers are excluded.
// Not here: response formats (FundsHistory, CustomerAPI), storage (Market).

import Market
import Schema

/// One deposit or withdrawal.
package struct FundsEntry {
  package var id: String
  package var asset: AssetInfo
  /// The amount received, excluding fees.
  package var amount: Int64
  /// The time at which it was detected or requested.
  package var time: Int64
  /// When it was booked.
  package var doneAt: Int64?
  /// The on-chain deposit; `nil` for a withdrawal, or if an operator booked the entry manually.
  package var deposit: Deposit?
  package var withdrawal: Withdrawal?

  package var network: String { deposit?.network ?? withdrawal?.network ?? "" }
  package var address: String { deposit?.address ?? withdrawal?.address ?? "" }
  package var tag: String { deposit?.tag ?? withdrawal?.tag ?? "" }
  /// The transaction id, or the evidence reference for a manual booking.
  package var transaction: String { deposit?.transaction ?? withdrawal?.hashOnChain ?? id }
}

extension FundsEntry {
  package init?(_ deposit: Deposit, _ catalog: Catalog) {
    guard let asset = catalog.asset(deposit.asset) else { return nil }
    self.init(
      id: deposit.id, asset: asset, amount: deposit.amount, time: deposit.seenAt,
      doneAt: deposit.state == .credited ? deposit.updatedAt : nil, deposit: deposit)
  }

  package init?(_ withdrawal: Withdrawal, _ catalog: Catalog) {
    guard let asset = catalog.asset(withdrawal.asset) else { return nil }
    self.init(
      id: withdrawal.id, asset: asset, amount: withdrawal.amount, time: withdrawal.requestedAt,
      doneAt: withdrawal.state == .confirmed ? withdrawal.updatedAt : nil, withdrawal: withdrawal)
  }
}

package struct FundsList {
  /// The maximum number of rows scanned per query.
  private static let scannedMax = 10_000
  private static let page = 500

  package let model: ReadModel
  package let account: AccountID
  let areDeposits: Bool
  /// An optional asset filter.
  package var asset: AssetID?
  /// The inclusive time range.
  package var start = Int64.min
  package var end = Int64.max

  package init(model: ReadModel, account: AccountID, areDeposits: Bool) {
    self.model = model
    self.account = account
    self.areDeposits = areDeposits
  }
  /// A further condition that entries must meet.
  package var filter: (FundsEntry) -> Bool = { _ in true }

  /// Returns up to `limit` entries, plus any with the same timestamp as the last.
  package func entries(limit: Int) throws -> [FundsEntry] {
    let isCustomer = model.catalog.directory.owner(of: account) != nil
    let entries = try booked(limit: limit, byHand: isCustomer)
    guard isCustomer else { return entries }
    let all = (entries + (try listed(limit: limit))).sorted { $0.time > $1.time }
    guard all.count > limit else { return all }
    return Array(all.prefix { $0.time >= all[limit - 1].time })
  }

  /// Returns whether the entry meets all conditions.
  package func isWanted(_ entry: FundsEntry) -> Bool {
    entry.time >= start && entry.time <= end && (asset == nil || entry.asset.id == asset)
      && filter(entry)
  }

  /// Returns the entries that changed the balance; only manual bookings if `byHand`.
  private func booked(limit: Int, byHand: Bool) throws -> [FundsEntry] {
    var entries: [FundsEntry] = []
    for transfer in try model.transfers(account, limit: Self.scannedMax).reversed() {
      // A request always precedes its booking, so older transfers cannot match.
      guard transfer.time >= start else { break }
      if entries.count >= limit, transfer.time != entries.last?.doneAt { break }
      guard areDeposits == (transfer.amount > 0), let asset = model.catalog.asset(transfer.asset)
      else { continue }
      var entry = FundsEntry(
        id: transfer.id, asset: asset, amount: abs(transfer.amount), time: transfer.time,
        doneAt: transfer.time)
      switch try model.origin(of: transfer, account) {
      case .manual: break
      case .account: continue
      case .deposit where byHand, .withdrawal where byHand: continue
      case .deposit(let deposit): entry.deposit = deposit
      case .withdrawal(let withdrawal):
        guard let whole = FundsEntry(withdrawal, model.catalog) else { continue }
        entry = whole
      }
      if isWanted(entry) { entries.append(entry) }
    }
    return entries
  }

  /// Returns on-chain deposits or requested withdrawals, in any state.
  private func listed(limit: Int) throws -> [FundsEntry] {
    var entries: [FundsEntry] = []
    var before = end == .max ? nil : end + 1
    var scanned = 0
    while entries.count < limit, scanned < Self.scannedMax {
      let page = try page(before)
      entries += page.filter(isWanted)
      scanned += page.count
      guard page.count >= Self.page, let last = page.last, last.time >= start else { break }
      before = last.time
    }
    return entries
  }

  private func page(_ before: Int64?) throws -> [FundsEntry] {
    let catalog = model.catalog
    return areDeposits
      ? try model.deposits(account, before: before, limit: Self.page).compactMap {
        FundsEntry($0, catalog)
      }
      : try model.withdrawals(account, before: before, limit: Self.page).compactMap {
        FundsEntry($0, catalog)
      }
  }
}

extension Directory {
  /// Returns whether the state of the account's owner keeps it from trading and moving funds.
  package func isLocked(_ account: AccountID) -> Bool {
    owner(of: account)?.state.isLocked ?? false
  }

  /// Returns the verification level that the account's deposits wait for, or `nil` if its owner has that level.
  package func missingDepositLevel(_ id: AccountID, at time: Int64) -> UInt8? {
    let checks = policy.identityChecks
    guard checks.depositLevel > 0, let owner = ownerOrInvitee(of: id) else { return nil }
    return checks.blocksDeposits(of: owner, at: time) ? checks.depositLevel : nil
  }

  package func missingLevel(of deposit: Deposit, at time: Int64) -> UInt8? {
    deposit.state == .pending ? missingDepositLevel(deposit.account, at: time) : nil
  }

  package func lacksTradeLevel(_ account: AccountID, at time: Int64) -> Bool {
    owner(of: account).map { policy.identityChecks.blocksTrading(of: $0, at: time) } ?? false
  }

  /// Returns the user who owns the account or its parent; `nil` until the invitation is accepted.
  package func owner(of id: AccountID) -> User? {
    ownerOrInvitee(of: id).flatMap { $0.state == .invited ? nil : $0 }
  }

  private func ownerOrInvitee(of id: AccountID) -> User? {
    if let user = user(owning: id) { return user }
    guard let parent = account(id)?.parent, parent != .operator else { return nil }
    return user(owning: parent)
  }
}
