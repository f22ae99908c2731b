// FundingState+Deposits: assigns deposit addresses and processes the connector's deposit reports.
//
// Invariants: a deposit is credited once, and only with enough confirmations. From
// `Behaviour.custodyChecks` on, this holds however its transaction id is spelled. A credit is never
// taken back. Repeating a report changes nothing.
// Not here: deposits booked manually (FundingState+Movements), reversals (FundingState+Reversals).

import Schema

extension FundingState {
  // MARK: Addresses

  mutating func addAddresses(_ add: AddAddresses, _ shared: inout SharedState) throws(Rejection)
    -> Reply
  {
    guard networks.chain(add.network) != nil else { throw .networkClosed }
    guard !add.addresses.isEmpty,
      add.addresses.allSatisfy({ Names.isPrintable($0, 1...CommandCodec.Limit.address) })
    else { throw .invalidDefinition }
    let count = addresses.unused(add.network) + add.addresses.count
    guard count <= AddAddresses.stockMax else { throw .limitReached }
    for address in add.addresses where addresses.owner(add.network, address) == nil {
      self.add(address: address, add.network, to: .operator, &shared)
    }
    return .stock(UInt32(addresses.unused(add.network)))
  }

  mutating func add(
    address: String, _ network: String, to owner: AccountID, _ shared: inout SharedState
  ) {
    let address = DepositAddress(account: owner, network: network, address: address, tag: "")
    addresses.set(address)
    let row = EngineRows.row(address)
    shared.writer.write(row.key, row.value, replacing: 0)
  }

  mutating func takeAddress(
    _ account: AccountID, _ network: String, _ actor: Actor, _ stamp: Int64,
    _ users: borrowing UserState, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    if actor.acting == .admin {
      guard shared.customer(account) != nil else { throw .accountUnknown }
    } else {
      _ = try ownAccount(account, actor.acting, stamp, users, shared)
    }
    guard let chain = networks.chain(network) else { throw .networkClosed }
    if !chain.sharedAddress.isEmpty {
      return .address(
        DepositAddress(
          account: account, network: network, address: chain.sharedAddress,
          tag: DepositTag.of(account)))
    }
    if let address = addresses.address(of: account, network) { return .address(address) }
    guard networks.all.contains(where: { $0.name == network && $0.takesDeposits }) else {
      throw .networkClosed
    }
    guard let next = addresses.next(network) else { throw .addressesOut }
    let unused = EngineRows.row(
      DepositAddress(account: .operator, network: network, address: next, tag: ""))
    shared.writer.write(unused.key, nil, insteadOf: unused.value)
    add(address: next, network, to: account, &shared)
    let address = DepositAddress(account: account, network: network, address: next, tag: "")
    events.append(.money(.addressTaken(address)))
    return .address(address)
  }

  /// Returns the index of the account that a reported deposit belongs to.
  private func owner(_ report: ReportDeposit, _ shared: borrowing SharedState) throws(Rejection)
    -> Int32
  {
    let owner = addresses.owner(report.network, report.address)
    let account = owner == .custody ? DepositTag.account(of: report.tag) : owner
    guard let account, let index = shared.customer(account) else { throw .addressUnknown }
    return index
  }

  // MARK: Reports

  mutating func reportDeposit(
    _ report: ReportDeposit, _ actor: Actor, _ stamp: Int64, _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let texts = [report.transaction, report.address]
    guard texts.allSatisfy({ Names.isPrintable($0, 1...CommandCodec.Limit.address) }),
      Names.isPrintable(report.tag, 0...CommandCodec.Limit.address)
    else { throw .invalidDefinition }
    guard let network = networks[report.asset, report.network] else { throw .networkClosed }
    let account = try owner(report, shared)
    let id = report.id
    _ = try checkFunds(
      shared.accounts.id(account), report.asset, report.amount, id, symbols, shared)
    var deposit = Deposit(
      id: id, account: shared.accounts.id(account), asset: report.asset, amount: report.amount,
      network: report.network, address: report.address, tag: report.tag,
      transaction: report.transaction, output: report.output, confirmations: report.confirmations,
      needed: UInt32(network.confirmations), state: .pending, seenAt: 0, updatedAt: 0)
    guard shared.isAt(Behaviour.custodyChecks) else {
      return try advance(deposit, network, isGone: report.isGone, stamp, users, &shared, &events)
    }
    let key = DepositIndex.key(report.network, report.transaction, report.output)
    let settled = depositIndex.settled(key)
    let pending = depositIndex.pending(key)
    let reply: Reply
    if let credit = compareWithCredit(deposit, settled, isGone: report.isGone, stamp) {
      try track(credit, actor, stamp, symbols, &shared, &events)
      (deposit.id, deposit.state) = (credit.id, .credited)
      reply = credit.status == .gone || credit.status == .changed ? .done : .deposit(deposit)
    } else {
      deposit.id = settled?.id ?? pending.first { $0 == id } ?? pending.first ?? id
      reply = try advance(deposit, network, isGone: report.isGone, stamp, users, &shared, &events)
    }
    // Earlier behaviour versions kept one pending deposit per spelling of the transaction id. Drop
    // these duplicates, which can never be credited.
    for other in pending where other != deposit.id {
      guard let old = deposits[other] else { continue }
      var dropped = old
      (dropped.state, dropped.updatedAt) = (.gone, stamp)
      finish(dropped, insteadOf: old, old.record, &shared, &events)
    }
    return reply
  }

  /// Compares a report with the earlier credit of the same deposit, and returns that credit with its
  /// new status. Returns `nil` if the deposit was not credited under any spelling of its transaction
  /// id.
  private func compareWithCredit(
    _ deposit: Deposit, _ settled: DepositIndex.Settled?, isGone: Bool, _ stamp: Int64
  ) -> DepositReversal? {
    var credit = DepositReversal(
      id: deposit.id, account: deposit.account, asset: deposit.asset, amount: deposit.amount,
      network: deposit.network, transaction: deposit.transaction, output: deposit.output,
      status: .confirmed, reportedAt: stamp)
    let credited = settled.flatMap { $0.isCredited ? $0 : nil }
    // An operator may have booked a small deposit by hand, under its id.
    let booked = [deposit.id, settled?.id].compactMap { $0 }.first {
      if case .same = movements.find(.deposit, $0, deposit.record) { true } else { false }
    }
    if let booked {
      credit.id = booked
      // Raising the network's requirement does not reverse earlier credits.
      let needed = min(deposit.needed, UInt32(credited?.needed ?? 0))
      if deposit.confirmations < needed { credit.status = .unconfirmed }
    } else if let credited {
      (credit.id, credit.account) = (credited.id, credited.account)
      (credit.asset, credit.amount, credit.status) = (credited.asset, credited.amount, .changed)
    } else {
      return nil
    }
    if isGone { credit.status = .gone }
    return credit
  }

  /// Creates the reported deposit, or advances its state if it already exists.
  private mutating func advance(
    _ reported: Deposit, _ network: Network, isGone: Bool, _ stamp: Int64,
    _ users: borrowing UserState, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var deposit = reported
    let (old, record) = (deposits[deposit.id], deposit.record)
    if let old {
      guard old.isSame(as: deposit) else { throw .depositDiffers }
      // Keep the transaction id as first reported, because the deposit's id is derived from it.
      deposit.transaction = old.transaction
      (deposit.seenAt, deposit.updatedAt) = (old.seenAt, old.updatedAt)
    } else if let state = try finalState(of: deposit.id, record, isGone: isGone) {
      deposit.state = state
      return .deposit(deposit)
    }
    deposit.state = try state(of: deposit, network, isGone: isGone, shared)
    // Ignore an unchanged deposit, and a dropped one that was never recorded.
    if deposit == old || (old == nil && deposit.state == .gone) { return .deposit(deposit) }
    if deposit.state == .credited { try checkCredit(deposit, shared) }
    guard old != nil || deposits.count < Self.depositsMax else { throw .limitReached }
    try checkMovementLimit(users)
    deposit.seenAt = old?.seenAt ?? stamp
    deposit.updatedAt = stamp
    finish(deposit, insteadOf: old, record, &shared, &events)
    return .deposit(deposit)
  }

  /// Returns the final state of a deposit that is not pending, or `nil` if it is new.
  private func finalState(
    of id: String, _ record: FundsRecord, isGone: Bool
  ) throws(Rejection) -> DepositState? {
    switch movements.find(.deposit, id, record) {
    case .same:
      guard !isGone else { throw .depositCredited }
      return .credited
    case .other: throw .depositCredited
    case .new: break
    }
    switch movements.find(.small, id, record) {
    case .same: return .small
    case .other: throw .depositDiffers
    case .new: return nil
    }
  }

  /// Returns the state that a report implies. Deposits stay pending while they are disabled for the
  /// network or the exchange.
  private func state(
    of deposit: Deposit, _ network: Network, isGone: Bool, _ shared: borrowing SharedState
  ) throws(Rejection) -> DepositState {
    if isGone { return .gone }
    if deposit.amount < network.depositMin { return .small }
    let isOpen =
      network.takesDeposits && shared.settings.disabledFeatures.isDisjoint(with: .deposits)
    let isConfirmed = deposit.confirmations >= deposit.needed && isOpen
    return isConfirmed ? .credited : .pending
  }

  private func checkCredit(_ deposit: Deposit, _ shared: borrowing SharedState) throws(Rejection) {
    let issued = -shared.ledger.free(AccountTable.custody, deposit.asset)
    guard deposit.amount <= Amounts.amountMax - issued else { throw .amountInvalid }
  }

  private mutating func finish(
    _ deposit: Deposit, insteadOf old: Deposit?, _ record: FundsRecord, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    updateIndexes(deposit)
    shared.writer.write(
      EngineRows.depositKey(deposit.id), deposit.state == .gone ? nil : EngineRows.row(deposit),
      insteadOf: old.map { EngineRows.row($0) })
    events.append(.money(.depositChanged(deposit)))
    if deposit.state == .small { movements.add(.small, deposit.id, record) }
    guard deposit.state == .credited, let account = shared.accounts.index(of: deposit.account)
    else {
      return
    }
    if !shared.injector.has(.creditTwice) { movements.add(.deposit, deposit.id, record) }
    shared.ledger.transfer(
      deposit.asset, from: AccountTable.custody, to: account, amount: deposit.amount)
    events.append(
      .fundsMoved(
        FundsMoved(
          account: deposit.account, asset: deposit.asset, amount: deposit.amount, id: deposit.id,
          stamp: deposit.updatedAt)))
    shared.reportBalances(&events)
  }
}

extension Deposit {
  fileprivate var record: FundsRecord {
    FundsRecord(account: account, asset: asset, amount: amount)
  }

  /// Returns whether both reports have the same account, asset, amount and destination.
  fileprivate func isSame(as other: Deposit) -> Bool {
    account == other.account && asset == other.asset && amount == other.amount
      && address == other.address && tag == other.tag
  }
}
