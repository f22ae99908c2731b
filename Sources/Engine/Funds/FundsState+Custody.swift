// FundsState+Custody: runs and audits `CustodyCommand`: network fees, wallet holdings, connector
// bindings, leases and the address stock.
//
// Invariants: a network fee is booked once per transaction, even if the fee account is empty. Any
// unpaid amount is kept as arrears and collected when the account has funds. A connector acts only on
// the networks that its binding allows, and books no more fees than the network's limit.
// Not here: payments (FundsState+Payments), held deposits and screening (FundsState+Reviews).

import Schema

extension FundsState {
  mutating func apply(
    custody command: CustodyCommand, _ actor: Actor, _ stamp: Int64, _ users: inout UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard shared.isAt(command.behaviour) else { throw .behaviourRefused }
    switch command {
    case .reportPayment(let payment):
      return try reportPayment(payment, actor, stamp, &users, &shared, &events)
    case .bookFee(let fee):
      try checkBinding(actor, fee.network, users)
      return try bookFee(fee, actor, stamp, users, symbols, &shared, &events)
    case .takeFeeAddress(let network):
      return try assignAddress(to: .fees, network, &shared, &events)
    case .reportWallet(let holding):
      try checkBinding(actor, holding.network, users)
      return try reportWallet(holding, stamp, &shared, &events)
    case .removeWallet(let asset, let network, let wallet):
      let key = EngineRows.walletKey(asset, network, wallet)
      guard custody.hasWallet(key) else { throw .walletUnknown }
      custody.set(wallet: nil, key, &shared.writer)
      return .done
    case .retireAddresses(let stock):
      try checkBinding(actor, stock.network, users)
      return try retireAddresses(stock, &shared)
    case .bind(let binding): return try bind(binding, users, &shared)
    case .reviewDeposit(let review):
      return try reviewDeposit(review, actor, stamp, users, symbols, &shared, &events)
    case .screen(let item, let passes, let reason):
      guard Names.isPrintable(reason, 0...CommandCodec.Limit.address) else {
        throw .invalidDefinition
      }
      let review = passes ? Review(.passed) : Review(.held, reason: reason)
      switch item.kind {
      case .deposit:
        try screen(deposit: item.id, review, actor, stamp, users, symbols, &shared, &events)
      case .withdrawal: try screen(withdrawal: item.id, review, stamp, &shared, &events)
      }
      return .done
    case .reportFinding(let finding):
      try checkBinding(actor, finding.network, users)
      return try reportFinding(finding, stamp, &shared)
    case .removeFinding(let network, let id):
      try checkBinding(actor, network, users)
      custody.set(finding: nil, network, id, &shared.writer)
      return .done
    case .dismissFinding(let network, let id, let note):
      return try dismissFinding(network, id, note: note, &shared)
    case .confirmRestore(let confirm):
      return try confirmRestore(confirm, actor, stamp, users, symbols, &shared, &events)
    case .holdLease(let request):
      try checkBinding(actor, request.network, users)
      return try holdLease(request, actor, stamp, &shared)
    }
  }

  /// Returns the audit action, or `nil` if there is nothing to record. `CommandFields` supplies the details.
  func auditAction(_ command: CustodyCommand, _ reply: Reply) -> String? {
    if case .funds(_, let isRepeated) = reply, isRepeated { return nil }
    if case .deposit(let deposit) = reply, deposit.seenAt == 0 { return nil }
    return switch command {
    case .reportPayment(let payment):
      payment.isConfirmed
        ? "withdrawal.confirmed"
        : payment.replaces.isEmpty ? "withdrawal.sent" : "withdrawal.replace"
    case .bookFee: "fee.book"
    case .takeFeeAddress: "fee.address"
    case .reportWallet, .reportFinding, .removeFinding, .holdLease: nil
    case .confirmRestore(let confirm): confirm.step == .open ? "restore.open" : "restore.confirm"
    case .dismissFinding: "finding.dismiss"
    case .removeWallet: "holding.remove"
    case .retireAddresses: "address.retire"
    case .bind: "connector.bind"
    case .reviewDeposit(let review): "deposit.\(review.action)"
    case .screen(let item, let passes, _): passes ? "screening.pass" : "\(item.kind).hold"
    }
  }

  // MARK: Connectors

  /// Returns whether the actor may act on the network. Only connectors are restricted.
  func isAllowed(_ actor: Actor, on network: String, _ users: borrowing UserState) -> Bool {
    !Self.isConnector(actor, users) || custody.bindings.allow(actor.userID, on: network)
  }

  static func isConnector(_ actor: Actor, _ users: borrowing UserState) -> Bool {
    actor.user >= 0 && users.table[actor.user].roles.contains(.custody)
  }

  func checkBinding(_ actor: Actor, _ network: String, _ users: borrowing UserState)
    throws(Rejection)
  {
    guard isAllowed(actor, on: network, users) else { throw .networkForbidden }
  }

  /// Checks a report that names no network: the actor needs one of the asset's networks. Only unbound connectors
  /// may report an asset that has none.
  func checkBinding(_ actor: Actor, asset: AssetID, _ users: borrowing UserState) throws(Rejection)
  {
    let names = networks.all.filter { $0.asset == asset }.map(\.name)
    for name in names.isEmpty ? [""] : names where isAllowed(actor, on: name, users) { return }
    throw .networkForbidden
  }

  private mutating func bind(
    _ binding: ConnectorBinding, _ users: borrowing UserState, _ shared: inout SharedState
  ) throws(Rejection) -> Reply {
    guard let index = users.table.index(of: binding.user) else { throw .userUnknown }
    if !binding.networks.isEmpty {
      guard users.table[index].roles.contains(.custody) else { throw .userStateRefused }
      guard binding.networks.allSatisfy({ networks.chain($0) != nil }) else { throw .networkClosed }
      let others = custody.bindings.count { $0.user != binding.user }
      guard others < ConnectorBinding.countMax else { throw shared.reached(.connectors) }
    }
    custody.set(binding, &shared.writer)
    return .done
  }

  private mutating func holdLease(
    _ request: HoldLease, _ actor: Actor, _ stamp: Int64, _ shared: inout SharedState
  ) throws(Rejection) -> Reply {
    guard networks.chain(request.network) != nil else { throw .networkClosed }
    // A lease lets its holder end a restore's hold, which for a bank needs an operator.
    guard !networks.all.hasBank(named: request.network) else {
      throw .networkForbidden
    }
    guard Names.isPrintable(request.holder, 1...CommandCodec.Limit.address),
      HoldLease.secondsRange.contains(request.seconds)
    else { throw .invalidDefinition }
    let old = custody.lease(request.network)
    guard let lease = ConnectorLease.granting(request, to: actor.userID, after: old, at: stamp)
    else { throw .leaseHeld }
    custody.set(lease, &shared.writer)
    return .done
  }

  // MARK: Wallets and addresses

  private mutating func reportWallet(
    _ reported: WalletHolding, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var holding = reported
    guard networks[holding.asset, holding.network] != nil else { throw .networkClosed }
    guard Names.isPrintable(holding.wallet, 1...WalletHolding.nameMax),
      Names.isPrintable(holding.address, 0...CommandCodec.Limit.address)
    else { throw .invalidDefinition }
    let amountMax = shared.isAt(Behaviour.capacityHolds) ? .max : Amounts.amountMax
    guard [holding.amount, holding.inFlight ?? 0].allSatisfy((0...amountMax).contains)
    else { throw .amountInvalid }
    let key = EngineRows.walletKey(holding.asset, holding.network, holding.wallet)
    if !custody.hasWallet(key) {
      guard custody.walletCount < WalletHolding.countMax else { throw shared.reached(.wallets) }
      // The asset's single figure may already include this wallet, which would then count twice.
      let single = networks.removeHolding(holding.asset)
      shared.writer.write(
        EngineRows.holdingKey(holding.asset), nil, insteadOf: single.map { EngineRows.row($0) })
    }
    holding.reportedAt = stamp
    custody.set(wallet: holding, key, &shared.writer)
    collectArrears(holding.asset, stamp, &shared, &events)
    shared.reportBalances(&events)
    return .done
  }

  private mutating func retireAddresses(_ stock: AddAddresses, _ shared: inout SharedState)
    throws(Rejection) -> Reply
  {
    guard networks.chain(stock.network) != nil else { throw .networkClosed }
    let named = stock.addresses.map { storedSpelling($0, on: stock.network, shared) }
    for address in named {
      let owner = addresses.owner(stock.network, address)
      guard owner == .operator || owner == .retired else { throw .addressNotUnused }
    }
    for address in named where addresses.owner(stock.network, address) == .operator {
      move(unused: address, stock.network, to: .retired, &shared)
    }
    if stock.addresses.isEmpty { retireUnusedAddresses(stock.network, &shared) }
    return .stock(UInt32(addresses.unused(stock.network)))
  }

  mutating func retireUnusedAddresses(_ network: String, _ shared: inout SharedState) {
    while let address = addresses.next(network) {
      move(unused: address, network, to: .retired, &shared)
    }
  }

  // MARK: Network fees

  mutating func bookFee(
    _ reported: NetworkFee, isOnStatement: Bool = false, _ actor: Actor, _ stamp: Int64,
    _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var fee = reported
    guard Names.isPrintable(fee.transaction, 1...CommandCodec.Limit.address) else {
      throw .invalidDefinition
    }
    let id = fee.id
    let account = try checkFunds(.fees, fee.asset, fee.amount, id, symbols, shared)
    guard let network = networks[fee.asset, fee.network] else { throw .networkClosed }
    if let reply = try repeated(.networkFee, id, fee.record, account, shared) { return reply }
    guard fee.amount <= Amounts.amountMax - custody.arrears(fee.asset) else { throw .amountInvalid }
    try checkMovementLimit(users, shared)
    if network.networkFeeMax > 0 || shared.isAt(Behaviour.requiredLimits),
      Self.isConnector(actor, users)
    {
      let key = EngineRows.bookedFeesKey(fee.asset, fee.network)
      guard fee.amount <= network.networkFeeMax - custody.total(key, at: stamp) else {
        throw .allowanceExceeded
      }
      custody.add(fee.amount, toTotal: key, at: stamp, &shared.writer)
    }
    fee.bookedAt = stamp
    movements.add(.networkFee, id, fee.record)
    shared.writer.write(EngineRows.networkFeeKey(id), EngineRows.row(fee), replacing: 0)
    if !isOnStatement {
      let record = FundsRecord(account: .fees, asset: fee.asset, amount: -fee.amount)
      expect(id, record, on: fee.network, transaction: fee.transaction, stamp, &shared)
    }
    collectArrears(fee.asset, stamp, &shared, &events)
    let unpaid = charge(fee.amount, fee.asset, id: id, stamp, &shared, &events)
    custody.set(arrears: custody.arrears(fee.asset) + unpaid, fee.asset, &shared.writer)
    shared.reportBalances(&events)
    return .funds(free: shared.ledger.free(account, fee.asset), repeated: false)
  }

  /// Pays as much of the arrears and debts as the fee account can. The caller reports the changed balances.
  mutating func collectArrears(
    _ asset: AssetID, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    bearDebts(asset, stamp, &shared, &events)
    let arrears = custody.arrears(asset)
    guard arrears > 0 else { return }
    let id = "\(NetworkFee.idPrefix)arrears-\(stamp)"
    let unpaid = charge(arrears, asset, id: id, stamp, &shared, &events)
    custody.set(arrears: unpaid, asset, &shared.writer)
  }

  /// Debits up to `amount` from the fee account, and returns the part that it could not pay.
  func charge(
    _ amount: Int64, _ asset: AssetID, id: String, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) -> Int64 {
    let paid = min(amount, shared.ledger.free(AccountTable.fees, asset))
    guard paid > 0 else { return amount }
    shared.ledger.transfer(asset, from: AccountTable.fees, to: AccountTable.custody, amount: paid)
    events.append(
      .fundsMoved(FundsMoved(account: .fees, asset: asset, amount: -paid, id: id, stamp: stamp)))
    return amount - paid
  }
}

extension NetworkFee {
  /// The fields that a repeated report must match.
  var record: FundsRecord { FundsRecord(account: .fees, asset: asset, amount: amount) }
}
