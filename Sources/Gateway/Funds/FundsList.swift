// FundsList: an account's deposits or withdrawals from all sources, newest first.
//
// A customer's entries appear as soon as they are detected or requested. For an account that no user owns, only booked
// entries are listed. Internal transfers are excluded.
// Not here: response formats (FundsHistory, CustomerAPI), storage (Market).

import Market
import Schema

/// One deposit or withdrawal.
package struct FundsEntry: Sendable {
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
  /// The record that a correction refers to.
  package var corrects: String?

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

/// A list that is read in several steps.
package struct FundsList: Sendable {
  /// The rows that come next.
  private enum Source {
    case unstarted
    /// On-chain deposits or requested withdrawals, in any state.
    case listed(before: Int64?)
    /// The movements that changed the balance.
    case booked(before: HistoryPosition?)
    case finished
  }

  /// The number of rows of each source after which a query ends, and the number after which a step does.
  package static let scannedMax = 10_000
  private static let rowsPerStep = 1_000

  private let account: AccountID
  private let areDeposits: Bool
  private let limit: Int
  /// The inclusive time range.
  package var start = Int64.min
  package var end = Int64.max
  /// A further condition that entries must meet.
  package var filter: @Sendable (FundsEntry) -> Bool = { _ in true }

  private var source = Source.unstarted
  private var isCustomer = false
  private var scanned = 0
  private var (listed, booked) = ([FundsEntry](), [FundsEntry]())

  package init(account: AccountID, areDeposits: Bool, limit: Int) {
    (self.account, self.areDeposits, self.limit) = (account, areDeposits, limit)
  }

  /// Returns up to `limit` entries, plus any with the same timestamp as the last, or `nil` if another call must follow.
  package mutating func read(_ model: ReadModel) throws -> [FundsEntry]? {
    var budget = Self.rowsPerStep
    while budget > 0 {
      // The pages double, so that a short list reads few rows.
      let size = min(limit + scanned, Self.rowsPerStep / 2)
      switch source {
      case .unstarted:
        isCustomer = model.catalog.directory.owner(of: account) != nil
        if isCustomer {
          source = .listed(before: end == .max ? nil : end + 1)
        } else {
          try startBooked(model)
        }
      case .listed(let before): budget -= try readListed(before, size, model)
      case .booked(let before): budget -= try readBooked(before, size, model)
      case .finished:
        guard isCustomer else { return booked }
        let all = (booked + listed).sorted { $0.time > $1.time }
        return all.count > limit ? Array(all.prefix { $0.time >= all[limit - 1].time }) : all
      }
    }
    return nil
  }

  /// Returns whether the entry meets all conditions.
  package func isWanted(_ entry: FundsEntry) -> Bool {
    entry.time >= start && entry.time <= end && filter(entry)
  }

  /// Reads a page, and returns its size.
  private mutating func readListed(_ before: Int64?, _ size: Int, _ model: ReadModel) throws -> Int
  {
    let page =
      areDeposits
      ? try model.deposits(account, before: before, limit: size).compactMap {
        FundsEntry($0, model.catalog)
      }
      : try model.withdrawals(account, before: before, limit: size).compactMap {
        FundsEntry($0, model.catalog)
      }
    listed += page.filter { isWanted($0) && $0.deposit?.isDuplicate != true }
    scanned += page.count
    if listed.count < limit, scanned < Self.scannedMax, page.count >= size, let last = page.last,
      last.time >= start
    {
      source = .listed(before: last.time)
    } else {
      try startBooked(model)
    }
    return page.count
  }

  private mutating func startBooked(_ model: ReadModel) throws {
    if listed.count >= limit { start = listed[limit - 1].time }
    // A withdrawal that was requested before the end may have been booked at any later time.
    let last = isCustomer || areDeposits ? end : .max
    (source, scanned) = (.booked(before: try model.movementCursor(account, through: last)), 0)
  }

  /// Reads a page, and returns its size.
  private mutating func readBooked(_ before: HistoryPosition?, _ size: Int, _ model: ReadModel)
    throws -> Int
  {
    let page = try model.movements(account, before: before, limit: size)
    scanned += page.entries.count
    source = page.next == nil || scanned >= Self.scannedMax ? .finished : .booked(before: page.next)
    for (transfer, origin) in page.entries {
      // A request always precedes its booking, so older transfers cannot match.
      guard transfer.time >= start, booked.count < limit || transfer.time == booked.last?.doneAt
      else {
        source = .finished
        break
      }
      if let entry = entry(transfer, origin, model.catalog), isWanted(entry) {
        booked.append(entry)
      }
    }
    return page.entries.count
  }

  /// Returns the entry of a movement, unless it is of another kind or already listed.
  private func entry(_ transfer: Transfer, _ origin: TransferOrigin, _ catalog: Catalog)
    -> FundsEntry?
  {
    guard areDeposits == (transfer.amount > 0), let asset = catalog.asset(transfer.asset) else {
      return nil
    }
    var entry = FundsEntry(
      id: transfer.id, asset: asset, amount: abs(transfer.amount), time: transfer.time,
      doneAt: transfer.time)
    switch origin {
    case .manual: break
    case .account: return nil
    case .correction(let correction): entry.corrects = correction.original
    case .deposit where isCustomer, .withdrawal where isCustomer: return nil
    case .deposit(let deposit): entry.deposit = deposit
    case .withdrawal(let withdrawal): return FundsEntry(withdrawal, catalog)
    }
    return entry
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
