// ReadModel+Wallet: queries for deposits, withdrawals and withdrawal limits.
//
// Invariant: open deposits and withdrawals are found without scanning the history.
// Not here: networks (Catalog), completed movements (ReadModel+Movements), reserves
// (ReadModel+Custody), authorisation (Gateway, Admin).

import Schema
import Wire

// Withdrawal limits and addresses.
extension ReadModel {
  /// Returns the asset's 24-hour withdrawal limit for a verification level.
  public func allowance(_ asset: AssetID, level: UInt8) throws -> Int64 {
    let key = EngineRows.allowanceKey(asset, level: level)
    return try rows.row(key).map { try EngineRows.decodeAllowance(key: key, value: $0).amount } ?? 0
  }

  /// Returns the amount counted against the 24-hour limit at `stamp`, including open withdrawals
  /// and fees.
  public func withdrawn(_ account: AccountID, _ asset: AssetID, at stamp: Int64) throws -> Int64 {
    let key = EngineRows.withdrawnKey(account, asset)
    return try rows.row(key).map {
      try EngineRows.decodeWithdrawn(key: key, value: $0).2.total(at: stamp)
    } ?? 0
  }

  /// Returns the account's address book, in id order.
  public func payees(_ account: AccountID) throws -> [Payee] {
    try rows.collect(prefix: EngineRows.payeePrefix(account), EngineRows.decodePayee)
  }

  /// Returns the account's deposit address on a network, or `nil` if none is assigned yet.
  public func depositAddress(_ account: AccountID, network: String) throws -> DepositAddress? {
    let shared = catalog.networks.first { $0.name == network && !$0.sharedAddress.isEmpty }
    if let address = shared?.sharedAddress {
      return DepositAddress(
        account: account, network: network, address: address, tag: DepositTag.of(account))
    }
    return try rows.collect(
      prefix: EngineRows.addressPrefix(account, network), limit: 1, EngineRows.decodeAddress
    ).first
  }

  /// Returns the current and former shared addresses of a network.
  package func sharedAddresses(network: String) throws -> [String] {
    try rows.collect(prefix: EngineRows.addressPrefix(.custody, network), EngineRows.decodeAddress)
      .map(\.address)
  }
}

// Deposits and withdrawals.
extension ReadModel {
  /// Returns the on-chain deposit with this id.
  public func deposit(_ id: String) throws -> Deposit? {
    let key = EngineRows.depositKey(id)
    return try rows.row(key).map { try EngineRows.decodeDeposit(key: key, value: $0) }
  }

  /// Returns whether a deposit with this id was credited, by a connector's report or by hand.
  package func isDepositBooked(_ id: String) throws -> Bool {
    try rows.row(RowKeys.funds(.deposit, id: id)) != nil
  }

  /// Returns whether an operator has booked an immediate withdrawal with this id.
  package func isDebitBooked(_ id: String) throws -> Bool {
    try debit(id) != nil
  }

  package func debit(_ id: String) throws -> FundsRecord? {
    try rows.row(RowKeys.funds(.withdraw, id: id)).map { try FundsRecord(row: $0) }
  }

  /// Returns the account's on-chain deposits first seen before `before`, newest first. A page may
  /// exceed `limit` to keep equal times together, so the last time can serve as the next cursor.
  public func deposits(
    _ account: AccountID, before: Int64? = nil, limit: Int
  ) throws -> [Deposit] {
    try ids(MarketRows.depositPrefix, account, before: before, limit: limit).compactMap {
      try deposit($0)
    }
  }

  /// Returns the account's two-phase withdrawals by request time, paged like `deposits`.
  public func withdrawals(
    _ account: AccountID, before: Int64? = nil, limit: Int
  ) throws -> [Withdrawal] {
    try ids(MarketRows.withdrawalPrefix, account, before: before, limit: limit).compactMap {
      try withdrawal($0)
    }
  }

  /// Returns a page of the withdrawals that await review, or of the other open ones, oldest first, and their number.
  public func withdrawalQueue(
    inReview: Bool, offset: Int, limit: Int
  ) throws -> (page: [Withdrawal], total: Int) {
    let queue = inReview ? withdrawalQueues.inReview : withdrawalQueues.inPayment
    return (
      try queue.page(skipping: offset, limit: limit).compactMap { try withdrawal($0.key.id) },
      queue.count
    )
  }

  /// Returns, for each open state, the number of withdrawals and the earliest time at which one
  /// entered it. Payouts in batches follow the bank's working days, so their time counts only after those.
  public func waitingWithdrawals() -> [WithdrawalState: (count: Int, since: Int64)] {
    withdrawalQueues.queues.reduce(into: [:]) {
      guard var oldest = $1.byUpdate.first?.key.time else { return }
      if $1.kind.state != .requested, $1.kind.connector == .nobody,
        bankAccount(BankName($1.kind.asset, $1.kind.network)) != nil
      {
        oldest += Int64(TransitBooking.graceDays) * User.day
      }
      let (count, since) = $0[$1.kind.state] ?? (0, .max)
      $0[$1.kind.state] = (count + $1.byUpdate.count, min(since, oldest))
    }
  }

  public func openWithdrawalCount(of account: AccountID) -> Int {
    withdrawalQueues.byAccount[account]?.count ?? 0
  }

  /// Returns the amount per asset locked by the account's open withdrawals, including fees. It is
  /// part of `BalanceChange.locked`.
  public func withdrawing(_ account: AccountID) -> [AssetID: Int64] {
    withdrawalQueues.byAccount[account]?.locked ?? [:]
  }

  /// Returns a page of the pending deposits that are held, or of the others, oldest first, and their total number.
  public func depositQueue(held: Bool, offset: Int, limit: Int) -> (page: [Deposit], total: Int) {
    let queue = held ? depositQueues.held : depositQueues.others
    return (queue.page(skipping: offset, limit: limit).map(\.value), queue.count)
  }

  /// Returns up to `limit` pending deposits, newest first.
  package func pendingDeposits(onlyHeld: Bool, before: QueuePlace?, limit: Int) -> ListPage<
    Deposit, QueuePlace
  > {
    let queues = onlyHeld ? [depositQueues.held] : [depositQueues.held, depositQueues.others]
    let found = queues.flatMap { $0.page(before: before, limit: limit) }.sorted { $0.key > $1.key }
      .prefix(limit)
    return ListPage(items: found.map(\.value), next: found.count == limit ? found.last?.key : nil)
  }

  /// Indexes existing withdrawals when the cluster reaches `Behaviour.users`.
  func listWithdrawals(
    _ settings: ExchangeSettings, after unstored: some Sequence<Event>, into batch: inout RowBatch
  ) {
    guard settings.behaviour >= Behaviour.users else { return }
    do {
      guard try self.settings().behaviour < Behaviour.users else { return }
      let history = HistoryRows()
      try rows.each(EngineRows.withdrawalPrefix, EngineRows.decodeWithdrawal) {
        history.changed($0, into: &batch)
        withdrawalQueues.note($0)
      }
      for case .withdrawalChanged(let newer) in unstored { withdrawalQueues.note(newer) }
    } catch {
      preconditionFailure("the stored withdrawals cannot be read: \(error)")
    }
  }

  private func ids(
    _ prefix: UInt8, _ account: AccountID, before: Int64?, limit: Int
  ) throws -> [String] {
    let all = MarketRows.key(prefix, account).bytes
    let end =
      before.map { MarketRows.accountFundsKey(prefix, account, $0, "") } ?? RowKey.after(all)
    var found: [String] = []
    var last: Int64 = 0
    var failure: WireError?
    try rows.scan(from: all, upTo: end, reverse: true) { key, _ in
      do throws(WireError) {
        let time = try MarketRows.number(key, at: MarketRows.afterAccount)
        guard found.count < limit || time == last else { return false }
        last = time
        found.append(try MarketRows.id(key, at: MarketRows.afterAccountAndTime))
        return true
      } catch {
        failure = error
        return false
      }
    }
    if let failure { throw failure }
    return found
  }

}

// Custody.
extension ReadModel {
  /// Returns up to `limit` matching withdrawals in the given open states, oldest first. The cursor is a request
  /// time and an id, so a withdrawal keeps its place when its state changes.
  package func payments(
    in states: [WithdrawalState], after: [UInt8]? = nil, limit: Int,
    where isWanted: (PaymentClass) -> Bool
  ) throws -> ListPage<Withdrawal, String> {
    let start = after.map { cursor in
      let time = cursor.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
      return QueuePlace(
        time: Int64(clamping: time), id: String(decoding: cursor.dropFirst(8), as: UTF8.self))
    }
    let places = withdrawalQueues.places(after: start, limit: limit) {
      states.contains($0.state) && isWanted($0)
    }
    let last = places.count == limit ? places.last : nil
    return ListPage(
      items: try places.compactMap { try withdrawal($0.id) },
      next: last.map { Hex.encode(UInt64(bitPattern: $0.time)) + Hex.encode($0.id.utf8) })
  }

  /// Returns the ids of all matching withdrawals in an open state, oldest first.
  package func paymentIDs(in state: WithdrawalState, where isWanted: (PaymentClass) -> Bool)
    -> [String]
  {
    withdrawalQueues.places(after: nil, limit: .max) { $0.state == state && isWanted($0) }.map(\.id)
  }

  /// Returns the reversal of a deposit, open or cleared.
  public func reversal(_ id: String) throws -> DepositReversal? {
    let key = EngineRows.reversalKey(id)
    return try rows.row(key).map { try EngineRows.decodeReversal(key: key, value: $0) }
  }

  /// Returns a page of the deposit reversals that no operator has cleared, oldest first.
  package func openReversals(after: QueuePlace?, skipping: Int, limit: Int) -> ListPage<
    DepositReversal, QueuePlace
  > {
    let found = indexes.reversals.page(after: after, skipping: skipping, limit: limit)
    return ListPage(items: found.map(\.value), next: found.count == limit ? found.last?.key : nil)
  }

  package var openReversalCount: Int { indexes.reversals.count }

  /// Returns whether the account's main account or one of its sub-accounts has an open reversal.
  package func hasOpenReversal(_ account: AccountID) -> Bool {
    indexes.reversalCounts[catalog.mainAccount(of: account)] ?? 0 > 0
  }

  /// Returns the number of unassigned addresses per network, in name order. Omits networks with
  /// none.
  public func unusedAddresses() -> [(network: String, unused: Int)] {
    Set(catalog.networks.map(\.name)).sorted().map { ($0, indexes.stock[$0]?.count ?? 0) }.filter {
      $0.unused > 0
    }
  }
}
