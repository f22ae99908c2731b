// Exchange+Destinations: books a transfer of a bank or a chain, for a statement line or an unassigned item.
//
// Invariants: a transfer that is rejected changes nothing. One that is booked changes the books by exactly its amount,
// and adds no booking in transit.
// Not here: choosing the destination (Admin/Books).

import Schema

extension Exchange {
  /// Books an item, or a part of it. `isListed` is false for a statement line.
  mutating func book(
    _ item: UnassignedItem, to destination: Destination, isListed: Bool, _ actor: Actor,
    _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) {
    var transfer = item.transfer
    guard let network = funds.networks[transfer.asset, transfer.network] else {
      throw .networkClosed
    }
    let (isReported, isIncoming) = (item.reason == .reported, transfer.amount > 0)
    // The statement has the same transfer.
    if isReported, destination != .dismissed, funds.books.account(network.bankName) != nil {
      throw .destinationRefused
    }
    if isIncoming, !isReported { transfer = withUnusedID(transfer, isListed: isListed) }
    switch destination {
    case .account(let account) where isIncoming:
      try credit(transfer, to: account, network, actor, stamp, &events)
    case .account(let account): try debit(transfer, from: account, stamp, &events)
    case .withdrawals(let ids) where !isIncoming: try confirm(ids, by: transfer, stamp, &events)
    case .recall(let id, let account, let amount) where !isIncoming:
      let record = FundsRecord(account: account, asset: transfer.asset, amount: amount)
      try recall(id, record, by: transfer, stamp, &events)
    case .booking(let id) where !isReported:
      try replace(booking: id, by: transfer, network, actor, stamp, &events)
    case .item(let id): try offset(id, by: item, stamp, &events)
    case .charge where !isIncoming:
      let fee = NetworkFee(
        network: network.name,
        transaction: "\(transfer.transaction.prefix(60)):\(transfer.id):\(funds.movements.count)",
        asset: transfer.asset, amount: -transfer.amount)
      _ = try funds.bookFee(
        fee, isOnStatement: true, .node, stamp, users, symbols, &shared, &events)
    case .sender(let address, let tag, let holder) where isIncoming:
      var review = ReviewDeposit(id: transfer.id, action: .return)
      (review.address, review.tag) = (address, tag)
      try payBack(transfer, review, holder: holder, network, stamp, &events)
    case .dismissed where isReported: break
    default: throw .destinationRefused
    }
    shared.reportBalances(&events)
  }

  /// Changes a bank's id until the transfer has an id of its own. Each part of an item needs one, and so does a line
  /// that has the day, position and reference of a line in another currency.
  func withUnusedID(_ transfer: OutsideTransfer, isListed: Bool) -> OutsideTransfer {
    var (result, number) = (transfer, 1)
    while transfer.amount > 0 && funds.isDeposit(result)
      || !isListed && funds.books.item(result.id) != nil
    {
      number += 1
      result.transaction = "\(transfer.transaction.prefix(100))+\(number)"
    }
    return result
  }

  // MARK: Incoming transfers

  private func deposit(
    _ transfer: OutsideTransfer, for account: AccountID, _ network: Network, _ stamp: Int64
  ) -> Deposit {
    let isReported = !transfer.address.isEmpty
    var deposit = Deposit(
      id: transfer.id, account: account, asset: transfer.asset, amount: transfer.amount,
      network: network.name, address: isReported ? transfer.address : network.sharedAddress,
      tag: isReported ? transfer.tag : DepositTag.of(account), transaction: transfer.transaction,
      output: transfer.output, confirmations: UInt32(network.confirmations),
      needed: UInt32(network.confirmations), state: .pending, seenAt: stamp, updatedAt: stamp)
    deposit.hasExactID = network.isBank
    return deposit
  }

  private func checkRoom(forDepositOn network: Network) throws(Rejection) {
    guard funds.pendingDeposits(countedFor: network.name, shared) < funds.depositsMax else {
      throw shared.reached(.pendingDeposits)
    }
    try funds.checkMovementLimit(users, shared)
  }

  /// Makes a transfer an ordinary deposit. The fee account needs no review.
  private mutating func credit(
    _ transfer: OutsideTransfer, to account: AccountID, _ network: Network, _ actor: Actor,
    _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) {
    _ = try funds.checkFunds(account, transfer.asset, transfer.amount, transfer.id, symbols, shared)
    try checkRoom(forDepositOn: network)
    var deposit = deposit(transfer, for: account, network, stamp)
    if account == .fees {
      try funds.checkCredit(deposit, shared)
      (deposit.state, deposit.review) = (.credited, Review(.released))
    } else {
      deposit.state = try funds.state(of: deposit, network, isGone: false, shared)
      guard deposit.state != .small else { throw .amountInvalid }
      if deposit.state == .pending {
        // No report follows when deposits are switched on. A release skips the screening, so that comes first.
        deposit.review =
          network.isScreened ? Review(.screening) : Review(.held, reason: "notCreditable")
      } else {
        funds.applyReview(to: &deposit, network, isOwnBooking: true, stamp, users, shared)
      }
    }
    funds.finish(deposit, insteadOf: nil, &shared, &events)
    funds.recordHold(deposit, was: nil, actor, symbols, &shared, &events)
    funds.recordCredit(deposit, users, symbols, &shared, &events)
  }

  /// Returns a transfer like a held deposit. If that payment fails, it stays held as the fee account's.
  private mutating func payBack(
    _ transfer: OutsideTransfer, _ review: ReviewDeposit, holder: [UInt8], _ network: Network,
    _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) {
    guard Names.isPrintable(review.address, 1...CommandCodec.Limit.address),
      Names.isPrintable(review.tag, 0...CommandCodec.Limit.address)
    else { throw .invalidDefinition }
    try checkRoom(forDepositOn: network)
    var deposit = deposit(transfer, for: .fees, network, stamp)
    try funds.startReturn(&deposit, nil, review, holder: holder, users, &shared, &events)
  }

  // MARK: Outgoing transfers

  private mutating func debit(
    _ transfer: OutsideTransfer, from account: AccountID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) {
    let record = FundsRecord(account: account, asset: transfer.asset, amount: -transfer.amount)
    let id = funds.unusedID(.withdraw, transfer.id)
    let index = try funds.checkFunds(account, record.asset, record.amount, id, symbols, shared)
    try funds.checkCover(record.amount, record.asset, for: index, shared)
    try funds.checkMovementLimit(users, shared)
    funds.cover(record.amount, record.asset, for: index, cause: id, stamp, &shared, &events)
    funds.debit(id, record, from: index, stamp, &shared, &events)
    let note = AuditNote(
      subject: users.owner(of: account, shared), action: "withdrawal.book",
      details: funds.movementText(account, record.asset, record.amount, id, symbols))
    shared.audit.record(note, .node, stamp, &shared.writer, &events)
  }

  /// Confirms withdrawals in any open state, because a restore can have lost their approval and their export.
  private mutating func confirm(
    _ ids: [String], by transfer: OutsideTransfer, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) {
    let open = ids.compactMap { funds.withdrawals.index(of: $0) }.map { funds.withdrawals.all[$0] }
    guard open.count == ids.count, Set(ids).count == ids.count,
      open.allSatisfy({ $0.asset == transfer.asset && [transfer.network, ""].contains($0.network) }
      ),
      open.reduce(Int128(transfer.amount), { $0 + Int128($1.amount) }) == 0
    else { throw .destinationRefused }
    for var withdrawal in open {
      guard let index = funds.withdrawals.index(of: withdrawal.id) else { continue }
      let move = Command.moveWithdrawal(
        MoveWithdrawal(account: .operator, id: withdrawal.id, state: .confirmed, note: ""))
      let note = note(of: move, .done, subject: subject(of: move), auditFields(of: move))
      if withdrawal.transaction.isEmpty { withdrawal.transaction = transfer.transaction }
      (withdrawal.state, withdrawal.note) = (.confirmed, transfer.transaction)
      funds.complete(index, withdrawal, isOnStatement: true, stamp, &users, &shared, &events)
      if let note { shared.audit.record(note, .node, stamp, &shared.writer, &events) }
    }
  }

  /// Takes a deposit back. One that is not credited yet counts as returned.
  private mutating func recall(
    _ id: String, _ record: FundsRecord, by transfer: OutsideTransfer, _ stamp: Int64,
    _ events: inout EventBatch
  ) throws(Rejection) {
    guard let old = funds.deposits[id] else {
      guard case .same = funds.movements.find(.deposit, id, record) else {
        throw .destinationRefused
      }
      let correction = Correction(
        id: funds.unusedID(.correction, transfer.id),
        original: TransitBooking.Origin.deposit.id(id),
        originalAmount: record.amount, from: record.account, to: .custody, asset: record.asset,
        amount: -transfer.amount)
      _ = try funds.correct(
        correction, isOnStatement: true, stamp, users, symbols, &shared, &events)
      return
    }
    guard old.record == record, old.amount == -transfer.amount, old.isConfirmed,
      old.review.state != .returning
    else { throw .destinationRefused }
    var deposit = old
    (deposit.state, deposit.review, deposit.updatedAt) = (.returned, .unreviewed, stamp)
    funds.movements.add(.returned, id, record)
    funds.store(deposit, insteadOf: old, &shared, &events)
  }

  // MARK: Either direction

  /// Ends a booking in transit, and books the difference between it and the transfer, whose amount may be 0.
  mutating func replace(
    booking id: String, by transfer: OutsideTransfer, _ network: Network, _ actor: Actor,
    _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) {
    guard var booking = funds.books.booking(transfer.asset, id) else { throw .notInBooks }
    guard transfer.amount.signum() != -booking.amount.signum() else { throw .destinationRefused }
    var difference = transfer
    difference.amount -= booking.amount
    let depositID = TransitBooking.Origin.deposit.record(in: id) ?? ""
    let pending = funds.deposits[depositID]
    // Neither a returned deposit nor its return has touched the customer's balance.
    let isReturned = booking.account == .custody || funds.movements.contains(.returned, depositID)
    let account = isReturned ? .fees : booking.account
    if difference.amount > 0 {
      var network = network
      network.depositMin = 0
      try credit(
        withUnusedID(difference, isListed: true), to: account, network, actor, stamp, &events)
    } else if difference.amount < 0 {
      // The account has not received a deposit that is still pending, so that must be discarded instead.
      guard pending == nil else { throw .reviewRefused }
      try debit(difference, from: account, stamp, &events)
    }
    booking.amount = 0
    funds.books.set(booking, &shared.writer)
  }

  private mutating func offset(
    _ id: String, by item: UnassignedItem, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) {
    guard let other = funds.books.item(id) else { throw .notInBooks }
    guard other.transfer.asset == item.transfer.asset,
      (other.reason == .reported) == (item.reason == .reported)
    else { throw .destinationRefused }
    try check(part: -item.transfer.amount, of: other)
    reduce(other, by: -item.transfer.amount, stamp, &events)
  }

  // MARK: Items

  mutating func settle(
    _ settlement: Settlement, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    try shared.check(note: settlement.note)
    guard let item = funds.books.item(settlement.item) else { throw .notInBooks }
    guard item.transfer.amount == settlement.listed else { throw .booksChanged }
    try check(part: settlement.amount, of: item)
    var part = item
    part.transfer.amount = settlement.amount
    try book(part, to: settlement.destination, isListed: true, actor, stamp, &events)
    // A connector's item that has become a deposit is already gone.
    if funds.books.item(item.id) != nil { reduce(item, by: settlement.amount, stamp, &events) }
    return .done
  }

  private func check(part: Int64, of item: UnassignedItem) throws(Rejection) {
    let whole = item.transfer.amount
    // A connector keeps reporting a deposit with its whole amount.
    let isDivisible = item.reason != .reported || whole < 0
    guard item.isConfirmed, part.signum() == whole.signum(),
      isDivisible ? part.magnitude <= whole.magnitude : part == whole
    else { throw .destinationRefused }
  }

  private mutating func reduce(
    _ item: UnassignedItem, by amount: Int64, _ stamp: Int64, _ events: inout EventBatch
  ) {
    var rest = item
    rest.transfer.amount -= amount
    let isSettled = rest.transfer.amount == 0
    funds.store(item: isSettled ? nil : rest, item.id, stamp, &shared, &events)
    guard isSettled, item.reason == .reported else { return }
    (rest.transfer, rest.listedAt) = (item.transfer, stamp)
    funds.books.close(rest, &shared.writer)
  }
}
