// FundsState+Deposits: assigns deposit addresses and processes the connector's deposit reports.
//
// Invariants: a deposit is credited once, and only with enough confirmations. From
// `Behaviour.custodyChecks` on, this holds however its transaction id is spelled. A credit is never
// taken back. Repeating a report changes nothing.
// Not here: deposits booked manually (FundsState+Movements), reversals (FundsState+Reversals),
// holds and screening (FundsState+Reviews).

import Schema

extension FundsState {
  // MARK: Addresses

  mutating func addAddresses(_ add: AddAddresses, _ shared: inout SharedState) throws(Rejection)
    -> Reply
  {
    guard networks.chain(add.network) != nil else { throw .networkClosed }
    guard !add.addresses.isEmpty,
      add.addresses.allSatisfy({ Names.isPrintable($0, 1...CommandCodec.Limit.address) })
    else { throw .invalidDefinition }
    let count = addresses.unused(add.network) + add.addresses.count
    guard count <= AddAddresses.stockMax else { throw shared.reached(.unusedAddresses) }
    for address in add.addresses
    where addresses.owner(add.network, storedSpelling(address, on: add.network, shared)) == nil {
      self.add(address: address, add.network, to: .operator, &shared)
    }
    return .stock(UInt32(addresses.unused(add.network)))
  }

  /// Returns a deposit address as it is stored, which can differ in case on an Ethereum network.
  func storedSpelling(_ address: String, on network: String, _ shared: borrowing SharedState)
    -> String
  {
    networks.ignoresCase(network, shared)
      ? addresses.spelling(network, address) ?? address : address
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
    return try assignAddress(to: account, network, &shared, &events)
  }

  /// Returns the account's address on a network, and assigns an unused one if it has none.
  mutating func assignAddress(
    to account: AccountID, _ network: String, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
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
    move(unused: next, network, to: account, &shared)
    let address = DepositAddress(account: account, network: network, address: next, tag: "")
    events.append(.funds(.addressTaken(address)))
    return .address(address)
  }

  mutating func move(
    unused address: String, _ network: String, to owner: AccountID, _ shared: inout SharedState
  ) {
    let unused = EngineRows.row(
      DepositAddress(account: .operator, network: network, address: address, tag: ""))
    shared.writer.write(unused.key, nil, insteadOf: unused.value)
    add(address: address, network, to: owner, &shared)
  }

  /// Returns the index of the account that a reported deposit belongs to.
  private func owner(_ report: ReportDeposit, _ shared: borrowing SharedState) -> AccountIndex? {
    let owner = addresses.owner(report.network, report.address)
    return index(
      ofDepositor: owner == .custody ? DepositTag.account(of: report.tag) : owner, shared)
  }

  private func index(ofDepositor account: AccountID?, _ shared: borrowing SharedState)
    -> AccountIndex?
  {
    guard let account else { return nil }
    return account == .fees && shared.isAt(Behaviour.chainCustody)
      ? AccountTable.fees : shared.customer(account)
  }

  /// Returns the account to which an operator has assigned a deposit without an owner, and gives the report that
  /// booking's destination.
  private func assignee(
    _ report: inout ReportDeposit, _ network: Network, _ shared: borrowing SharedState
  )
    -> AccountIndex?
  {
    guard shared.isAt(Behaviour.checkedOperators) else { return nil }
    var probe = Deposit(
      transaction: report.transaction, output: report.output, on: network.name,
      FundsRecord(account: .operator, asset: report.asset, amount: report.amount))
    probe.hasExactID = network.isBank
    let key = DepositIndex.key(of: probe)
    guard let old = depositIndex.pending(key).first.flatMap({ deposits[$0] }) else {
      return index(ofDepositor: depositIndex.settled(key)?.account, shared)
    }
    (report.address, report.tag) = (old.address, old.tag)
    return index(ofDepositor: old.account, shared)
  }

  // MARK: Reports

  /// - Parameter bookedFor: the account that an operator has named, if the report is not a connector's.
  mutating func reportDeposit(
    _ report: ReportDeposit, bookedFor: AccountID? = nil, _ actor: Actor, _ stamp: Int64,
    _ users: inout UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let isOwnBooking = bookedFor != nil
    let isNamed = isOwnBooking && shared.isAt(Behaviour.checkedOperators)
    guard Names.isPrintable(report.transaction, 1...CommandCodec.Limit.address),
      Names.isPrintable(report.address, (isNamed ? 0 : 1)...CommandCodec.Limit.address),
      Names.isPrintable(report.tag, 0...CommandCodec.Limit.address)
    else { throw .invalidDefinition }
    guard let network = networks[report.asset, report.network] else { throw .networkClosed }
    var report = report
    report.address = storedSpelling(report.address, on: report.network, shared)
    var found = isNamed ? index(ofDepositor: bookedFor, shared) : owner(report, shared)
    if found == nil, !isOwnBooking { found = assignee(&report, network, shared) }
    guard let account = found else { throw .addressUnknown }
    let id = depositID(of: report, shared)
    _ = try checkFunds(
      shared.accounts.id(account), report.asset, report.amount, id, symbols, shared)
    var deposit = Deposit(
      id: id, account: shared.accounts.id(account), asset: report.asset, amount: report.amount,
      network: report.network, address: report.address, tag: report.tag,
      transaction: report.transaction, output: report.output, confirmations: report.confirmations,
      needed: UInt32(network.confirmations), state: .pending, seenAt: 0, updatedAt: 0)
    guard shared.isAt(Behaviour.custodyChecks) else {
      return try advance(
        deposit, network, isGone: report.isGone, actor, stamp, users, symbols, &shared, &events)
    }
    identify(&deposit, network, isGone: report.isGone, isOwnBooking: isOwnBooking, shared)
    let key = DepositIndex.key(of: deposit)
    let settled = depositIndex.settled(key)
    let pending = depositIndex.pending(key)
    let reply: Reply
    if let credit = compareWithCredit(deposit, settled, isGone: report.isGone, stamp) {
      try track(credit, actor, stamp, &users, symbols, &shared, &events)
      deposit.id = credit.id
      deposit.state = movements.contains(.returned, credit.id) ? .returned : .credited
      reply = credit.status == .gone || credit.status == .changed ? .done : deposit.reply
    } else {
      let id = deposit.id
      deposit.id = settled?.id ?? pending.first { $0 == id } ?? pending.first ?? id
      let reversal = try compareWithReturn(deposit, isGone: report.isGone, stamp, shared)
      reply = try advance(
        deposit, network, isGone: report.isGone, isOwnBooking: isOwnBooking, actor, stamp, users,
        symbols, &shared, &events)
      if let reversal { try track(reversal, actor, stamp, &users, symbols, &shared, &events) }
    }
    // Earlier behaviour versions kept one pending deposit per spelling of the transaction id. Drop
    // these duplicates, which can never be credited.
    for other in pending where other != deposit.id {
      guard let old = deposits[other] else { continue }
      var dropped = old
      (dropped.state, dropped.updatedAt) = (.gone, stamp)
      store(dropped, insteadOf: old, &shared, &events)
    }
    return reply
  }

  /// Returns the report's own id, unless an operator has assigned the same output to an account. That booking uses
  /// the id of the normalised transaction id.
  private func depositID(of report: ReportDeposit, _ shared: borrowing SharedState) -> String {
    var plain = report
    plain.transaction = TransactionID.normalised(report.transaction)
    let key = DepositIndex.key(report.network, report.transaction, report.output)
    let isAssigned =
      shared.isAt(Behaviour.chainCustody) && depositIndex.settled(key) == nil
      && movements.contains(.deposit, plain.id)
    return isAssigned ? plain.id : report.id
  }

  /// Compares a report with the earlier credit of the same deposit, and returns that credit with its
  /// new status. A completed return counts as a credit. Returns `nil` if the deposit was not credited
  /// under any spelling of its transaction id.
  private func compareWithCredit(
    _ deposit: Deposit, _ settled: DepositIndex.Settled?, isGone: Bool, _ stamp: Int64
  ) -> DepositReversal? {
    var credit = deposit.reversal(.confirmed, at: stamp)
    let isReturned = settled.map { movements.contains(.returned, $0.id) } ?? false
    let credited = settled.flatMap { $0.isCredited || isReturned ? $0 : nil }
    let kind: FundsKind = isReturned ? .returned : .deposit
    // An operator may have booked a small deposit by hand, under its id.
    let booked = [deposit.id, settled?.id].compactMap { $0 }.first {
      if case .same = movements.find(kind, $0, deposit.record) { true } else { false }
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

  /// Returns the new reversal status of a pending deposit that was dropped after its return was sent, or `nil` for
  /// any other deposit.
  private func compareWithReturn(
    _ deposit: Deposit, isGone: Bool, _ stamp: Int64, _ shared: borrowing SharedState
  ) throws(Rejection) -> DepositReversal? {
    guard shared.isAt(Behaviour.chainCustody), let old = deposits[deposit.id] else { return nil }
    if reversals.all[old.id] == nil {
      guard isGone, isReturnSent(old) else { return nil }
      // `track` runs after the deposit has changed, when it must no longer fail.
      guard reversals.all.count < ReversalTable.countMax else { throw shared.reached(.reversals) }
    }
    return old.reversal(isGone ? .gone : deposit.isConfirmed ? .confirmed : .unconfirmed, at: stamp)
  }

  /// Creates the reported deposit, or advances its state if it already exists.
  private mutating func advance(
    _ reported: Deposit, _ network: Network, isGone: Bool, isOwnBooking: Bool = false,
    _ actor: Actor, _ stamp: Int64,
    _ users: borrowing UserState, _ symbols: borrowing SymbolTable, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var deposit = reported
    let (old, record) = (deposits[deposit.id], deposit.record)
    if let old {
      guard old.isSame(as: deposit) else { throw .depositDiffers }
      // Keep the transaction id as first reported, because the deposit's id is derived from it.
      deposit.transaction = old.transaction
      (deposit.seenAt, deposit.updatedAt) = (old.seenAt, old.updatedAt)
      (deposit.review, deposit.hasExactID) = (old.review, old.hasExactID)
    } else if let state = try finalState(of: deposit.id, record, isGone: isGone) {
      deposit.state = state
      return deposit.reply
    }
    deposit.state = try state(of: deposit, network, isGone: isGone, shared)
    if old == nil, let hold = holdForSimilarID(deposit, isOwnBooking: isOwnBooking) {
      deposit.review = hold
    }
    if shared.isAt(Behaviour.chainCustody) {
      applyReview(to: &deposit, network, isOwnBooking: isOwnBooking, stamp, users, shared)
    }
    // A held deposit is kept when it is dropped, but the connector may stop reporting it.
    var reported = deposit
    if isGone { reported.state = .gone }
    // Ignore an unchanged deposit, and a dropped one that was never recorded.
    if deposit == old { return isGone ? reported.unchanged : reported.reply }
    if old == nil, deposit.state == .gone { return reported.reply }
    if deposit.state == .credited { try checkCredit(deposit, shared) }
    guard old != nil || pendingDeposits(countedFor: deposit.network, shared) < depositsMax else {
      throw shared.reached(.pendingDeposits)
    }
    try checkMovementLimit(users, shared)
    deposit.seenAt = old?.seenAt ?? stamp
    deposit.updatedAt = stamp
    if old == nil, deposit.isInBooks { expect(deposit, enters: true, &shared) }
    finish(deposit, insteadOf: old, &shared, &events)
    recordHold(deposit, was: old?.review, actor, symbols, &shared, &events)
    cancelUnconfirmedReturn(of: deposit, &shared, &events)
    (reported.seenAt, reported.updatedAt) = (deposit.seenAt, stamp)
    return reported.reply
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
  func state(
    of deposit: Deposit, _ network: Network, isGone: Bool, _ shared: borrowing SharedState
  ) throws(Rejection) -> DepositState {
    if isGone { return .gone }
    if deposit.amount < network.depositMin { return .small }
    let isOpen =
      network.takesDeposits && shared.settings.disabledFeatures.isDisjoint(with: .deposits)
    let isConfirmed = deposit.confirmations >= deposit.needed && isOpen
    return isConfirmed ? .credited : .pending
  }

  func checkCredit(_ deposit: Deposit, _ shared: borrowing SharedState) throws(Rejection) {
    guard shared.hasCapacity(for: deposit.amount, of: deposit.asset) else { throw .amountInvalid }
  }

  /// Writes a deposit's row and emits its event, without moving funds.
  mutating func store(
    _ deposit: Deposit, insteadOf old: Deposit?, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    if old == nil { unlist(deposit, &shared, &events) }
    if let old, old.isInBooks != deposit.isInBooks {
      expect(deposit, enters: deposit.isInBooks, &shared)
    }
    updateIndexes(deposit, shared)
    updateQueue(
      ScreeningItem(.deposit, id: deposit.id), from: old?.review, to: deposit.review, &shared)
    shared.writer.write(
      EngineRows.depositKey(deposit.id), deposit.state == .gone ? nil : EngineRows.row(deposit),
      insteadOf: old.map { EngineRows.row($0) })
    events.append(.funds(.depositChanged(deposit)))
  }

  /// Stores a deposit, and credits the account if the deposit's state says so.
  mutating func finish(
    _ deposit: Deposit, insteadOf old: Deposit?, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    store(deposit, insteadOf: old, &shared, &events)
    let record = deposit.record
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
    if let network = networks[deposit.asset, deposit.network], network.creditMax > 0,
      deposit.review.state != .released
    {
      let key = EngineRows.creditedKey(network.asset, network.name)
      custody.add(deposit.amount, toTotal: key, at: deposit.updatedAt, &shared.writer)
    }
    noteCredit(to: account, shared)
    if deposit.account == .fees {
      collectArrears(deposit.asset, deposit.updatedAt, &shared, &events)
    }
    shared.reportBalances(&events)
  }
}

extension Deposit {
  var record: FundsRecord {
    FundsRecord(account: account, asset: asset, amount: amount)
  }

  fileprivate func reversal(_ status: DepositReversal.Status, at stamp: Int64) -> DepositReversal {
    DepositReversal(
      id: id, account: account, asset: asset, amount: amount, network: network,
      transaction: transaction, output: output, status: status, reportedAt: stamp)
  }

  /// Returns whether both reports have the same account, asset, amount and destination. Assignments can lack that.
  fileprivate func isSame(as other: Deposit) -> Bool {
    account == other.account && asset == other.asset && amount == other.amount
      && (address.isEmpty || address == other.address) && tag == other.tag
  }
}
