// FundsList: an account's deposits or withdrawals, whichever way they came about, the newest first.
//
// A customer's stand in the list from the moment in which they were seen or asked for. Of an account without a person
// it has what was booked. Money that moved between accounts of the venue was neither deposited nor withdrawn.
// Not here: their forms (Binance's in FundsHistory, the page's in People), the rows (Market).

import Market
import Schema

/// One deposit or withdrawal.
struct FundsEntry {
  var id: String
  var asset: AssetInfo
  /// What arrives.
  var amount: Int64
  /// When it was seen or asked for.
  var time: Int64
  /// When it was booked.
  var doneAt: Int64?
  /// `nil` for what an operator booked by hand.
  var deposit: Deposit?
  var withdrawal: Withdrawal?

  var network: String { deposit?.network ?? withdrawal?.network ?? "" }
  var address: String { deposit?.address ?? withdrawal?.address ?? "" }
  var tag: String { deposit?.tag ?? withdrawal?.tag ?? "" }
  /// What was booked by hand is named by its evidence.
  var transaction: String { deposit?.transaction ?? withdrawal?.hashOnChain ?? id }
}

extension FundsEntry {
  init?(_ deposit: Deposit, _ catalog: Catalog) {
    guard let asset = catalog.asset(deposit.asset) else { return nil }
    self.init(
      id: deposit.id, asset: asset, amount: deposit.amount, time: deposit.seenAt,
      doneAt: deposit.state == .credited ? deposit.updatedAt : nil, deposit: deposit)
  }

  init?(_ withdrawal: Withdrawal, _ catalog: Catalog) {
    guard let asset = catalog.asset(withdrawal.asset) else { return nil }
    self.init(
      id: withdrawal.id, asset: asset, amount: withdrawal.amount, time: withdrawal.requestedAt,
      doneAt: withdrawal.state == .confirmed ? withdrawal.updatedAt : nil, withdrawal: withdrawal)
  }
}

struct FundsList {
  /// Rows that one answer looks at.
  private static let looksMax = 10_000
  private static let page = 500

  let model: ReadModel
  let account: AccountID
  let areDeposits: Bool
  /// Only of this asset.
  var asset: AssetID?
  /// Not before and not after.
  var start = Int64.min
  var end = Int64.max
  /// A further condition that entries must meet.
  var filter: (FundsEntry) -> Bool = { _ in true }

  /// At least `limit`, if there are so many: those of one moment come together.
  func entries(limit: Int) throws -> [FundsEntry] {
    let isCustomer = model.catalog.directory.owner(of: account) != nil
    let entries = try booked(limit: limit, byHand: isCustomer)
    guard isCustomer else { return entries }
    let all = (entries + (try listed(limit: limit))).sorted { $0.time > $1.time }
    guard all.count > limit else { return all }
    return Array(all.prefix { $0.time >= all[limit - 1].time })
  }

  /// Returns whether the entry meets all conditions.
  func isWanted(_ entry: FundsEntry) -> Bool {
    entry.time >= start && entry.time <= end && (asset == nil || entry.asset.id == asset)
      && filter(entry)
  }

  /// What moved the balance; `byHand`: only what an operator booked.
  private func booked(limit: Int, byHand: Bool) throws -> [FundsEntry] {
    var entries: [FundsEntry] = []
    for transfer in try model.transfers(account, limit: Self.looksMax).reversed() {
      // Nothing is asked for after it was booked.
      guard transfer.time >= start else { break }
      if entries.count >= limit, transfer.time != entries.last?.doneAt { break }
      guard areDeposits == (transfer.amount > 0), let asset = model.catalog.asset(transfer.asset)
      else { continue }
      var entry = FundsEntry(
        id: transfer.id, asset: asset, amount: abs(transfer.amount), time: transfer.time,
        doneAt: transfer.time)
      switch try model.origin(of: transfer, account) {
      case .outside: break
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

  /// What a chain brought, or was asked for, in whatever state it is.
  private func listed(limit: Int) throws -> [FundsEntry] {
    var entries: [FundsEntry] = []
    var before = end == .max ? nil : end + 1
    var looks = 0
    while entries.count < limit, looks < Self.looksMax {
      let page = try page(before)
      entries += page.filter(isWanted)
      looks += page.count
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
  /// The person whose money is in the account, or in the one above it; `nil` before an invitation was accepted.
  func owner(of id: AccountID) -> Person? {
    if let person = person(owning: id) { return person.state == .invited ? nil : person }
    guard let parent = account(id)?.parent, parent != .operator else { return nil }
    return owner(of: parent)
  }
}
