// NaiveFunds: a simple reference implementation of the customer funds rules, used as a test oracle.
//
// It follows the specification, not the engine's code. It keeps the full history and searches it
// linearly. It does not check permissions, so it must receive only authorised commands.
// Not here: users and codes (NaiveUsers) and accounts without an owner (NaiveExchange).

import Schema

struct NaiveFunds {
  struct Rejected: Error { var reason: Rejection }

  struct Customer {
    var user: UserID
    var account: AccountID
    var level: UInt8 = 1
    var levelEnds: Int64 = 0
    var heldUntil: Int64 = 0
    var isWatched = false
    var isLocked = false
    var free: [AssetID: Int64] = [:]
  }

  static let hour: Int64 = 3_600_000_000

  var customers: [Customer]
  var networks: [Network] = []
  var allowances: [Allowance] = []
  var payees: [Payee] = []
  /// Every withdrawal, open or finished.
  var withdrawals: [Withdrawal] = []
  /// Every deposit except those that the chain dropped.
  var deposits: [Deposit] = []
  var addresses: [DepositAddress] = []
  var reversals: [DepositReversal] = []
  var newAddressHours: Int64 = 24
  var depositLevel: UInt8 = 0

  init(_ customers: [Customer]) { self.customers = customers }

  private func check(_ isSo: Bool, or reason: Rejection) throws(Rejected) {
    if !isSo { throw Rejected(reason: reason) }
  }

  private func customer(_ account: AccountID) throws(Rejected) -> Int {
    guard let at = customers.firstIndex(where: { $0.account == account }) else {
      throw Rejected(reason: .accountUnknown)
    }
    return at
  }

  private func network(_ asset: AssetID, _ name: String) throws(Rejected) -> Network {
    guard let found = networks.first(where: { $0.asset == asset && $0.name == name }) else {
      throw Rejected(reason: .networkClosed)
    }
    return found
  }

  /// Applies a command sent by `user` or with the admin token.
  mutating func apply(
    _ command: Command, by user: UserID, _ stamp: Int64, record: UInt64
  ) -> Result<Reply, Rejected> {
    let before = self
    do {
      let reply = try run(command, user, stamp, record)
      try creditDeposits(thatWaitedIn: before, stamp)
      return .success(reply)
    } catch {
      self = before
      return .failure(error)
    }
  }

  private mutating func run(
    _ command: Command, _ user: UserID, _ stamp: Int64, _ record: UInt64
  ) throws(Rejected) -> Reply {
    switch command {
    case .moveWithdrawal(let move): return try self.move(move, user, stamp)
    case .users(.setUser(let set)): return change(set, stamp)
    case .users(.setPolicy(let policy)): depositLevel = policy.identityChecks.depositLevel
    case .funds(.setNetwork(let network)):
      networks.removeAll { $0.asset == network.asset && $0.name == network.name }
      networks.append(network)
    case .funds(.setAllowances(let new)):
      for allowance in new {
        allowances.removeAll { $0.asset == allowance.asset && $0.level == allowance.level }
        allowances.append(allowance)
      }
    case .funds(.addPayee(let add)): return try self.add(add, stamp, record)
    case .funds(.removePayee(let account, let number)):
      let count = payees.count
      payees.removeAll { $0.account == account && $0.number == number }
      try check(payees.count < count, or: .payeeUnknown)
    case .funds(.payOut(let pay)): return try withdraw(pay, stamp)
    case .funds(.claim(let id)): return try claim(id, user, stamp)
    case .funds(.release(let id, _)): return try release(id, stamp)
    case .funds(.addAddresses(let add)):
      for address in add.addresses where !addresses.contains(where: { $0.address == address }) {
        addresses.append(
          DepositAddress(account: .operator, network: add.network, address: address, tag: ""))
      }
      return .stock(UInt32(addresses.count { $0.account == .operator }))
    case .funds(.takeAddress(let account, _)): return try take(account)
    case .funds(.reportDeposit(let report)):
      return try reportAnySpelling(report, stamp)
    case .funds(.clearReversal(let id, _)):
      try check(reversals.contains { $0.id == id }, or: .reversalUnknown)
      for at in reversals.indices where reversals[at].id == id { reversals[at].isCleared = true }
    default: throw Rejected(reason: .permissionMissing)
    }
    return .done
  }

  private mutating func change(_ set: SetUser, _ stamp: Int64) -> Reply {
    guard let at = customers.firstIndex(where: { $0.user == set.user }) else { return .done }
    switch set.change {
    case .level(let level, let ends):
      (customers[at].level, customers[at].levelEnds) = (level, Int64(ends))
    case .isWatched(let isWatched): customers[at].isWatched = isWatched
    case .heldUntil(let time): customers[at].heldUntil = time
    case .state(let state):
      // Both a lock and an unlock remove recent payees.
      if customers[at].isLocked != (state == .locked) {
        let account = customers[at].account
        payees.removeAll { $0.account == account && $0.usableFrom > stamp - 7 * 24 * Self.hour }
      }
      customers[at].isLocked = state == .locked
      guard state == .locked else { break }
      for place in withdrawals.indices where withdrawals[place].account == customers[at].account {
        if [.requested, .approved].contains(withdrawals[place].state) {
          end(place, .cancelled, stamp)
        }
      }
    default: break
    }
    return .done
  }

  // MARK: Out

  private mutating func add(
    _ add: AddPayee, _ stamp: Int64, _ record: UInt64
  ) throws(Rejected) -> Reply {
    _ = try network(add.asset, add.network)
    let own = payees.filter { $0.account == add.account }
    try check(!own.contains { $0.address == add.address && $0.tag == add.tag }, or: .payeeExists)
    try check(own.count < 50, or: .payeesFull)
    let usable = stamp + newAddressHours * Self.hour
    payees.append(
      Payee(
        account: add.account, number: record, asset: add.asset, network: add.network,
        address: add.address, tag: add.tag, addedAt: stamp, usableFrom: usable, label: add.label))
    return .payee(number: record, usableFrom: usable)
  }

  /// Returns the amount requested in this hour and the previous 23, excluding refunded withdrawals.
  private func dailyTotal(_ pay: PayOut, _ stamp: Int64) -> Int64 {
    withdrawals.reduce(0) { sum, old in
      let isCounted =
        old.account == pay.account && old.asset == pay.asset
        && old.requestedAt / Self.hour > stamp / Self.hour - 24
        && ![.cancelled, .rejected, .failed].contains(old.state)
      return isCounted ? sum + old.amount + old.fee : sum
    }
  }

  private mutating func withdraw(_ pay: PayOut, _ stamp: Int64) throws(Rejected) -> Reply {
    if let old = withdrawals.first(where: { $0.id == pay.id }) {
      try check(
        old.account == pay.account && old.amount + old.fee == pay.amount
          && old.address == pay.address, or: .fundsIDReused)
      return respond(old, isRepeated: true)
    }
    let at = try customer(pay.account)
    let owner = customers[at]
    let terms = try network(pay.asset, pay.network)
    let level = level(of: owner, stamp)
    let allowance = allowances.last { $0.asset == pay.asset && $0.level == level }
    try check(terms.takesWithdrawals && allowance?.amount ?? 0 > 0, or: .networkClosed)
    try check(!owner.isLocked, or: .userStateRefused)
    try check(stamp >= owner.heldUntil, or: .withdrawalsHeld)
    let payee = payees.first {
      $0.account == pay.account && $0.network == pay.network && $0.address == pay.address
        && $0.tag == pay.tag
    }
    try check(payee != nil, or: .payeeUnknown)
    try check(stamp >= payee?.usableFrom ?? .max, or: .payeeTooNew)
    try check(
      pay.amount >= terms.withdrawalMin && pay.amount <= terms.withdrawalMax, or: .withdrawalSize)
    try check(pay.amount % terms.step == 0, or: .withdrawalStep)
    let sum = dailyTotal(pay, stamp) + pay.amount
    try check(sum <= allowance?.amount ?? 0, or: .allowanceExceeded)
    try check(pay.amount <= owner.free[pay.asset] ?? 0, or: .insufficientBalance)
    let own = withdrawals.filter { $0.account == pay.account }
    try check(own.count { $0.state.isOpen } < 10, or: .withdrawalsOpen)

    var new = Withdrawal(
      id: pay.id, account: pay.account, asset: pay.asset, amount: pay.amount - terms.fee,
      fee: terms.fee, network: pay.network, address: pay.address, state: .requested, note: "",
      requestedAt: stamp, updatedAt: stamp)
    new.isCounted = true
    new.needed = sum <= terms.autoApprovalMax ? 0 : sum <= terms.singleApprovalMax ? 1 : 2
    let isFirst = !own.contains { $0.state == .confirmed }
    if owner.isWatched || isFirst || isReversed(pay.account), new.needed == 0 { new.needed = 1 }
    if new.needed == 0 { new.state = .approved }
    withdrawals.append(new)
    customers[at].free[pay.asset, default: 0] -= pay.amount
    return respond(new, isRepeated: false)
  }

  private func respond(_ withdrawal: Withdrawal, isRepeated: Bool) -> Reply {
    guard withdrawal.state.isOpen else {
      return .withdrawal(
        WithdrawalResult(
          state: withdrawal.state, amount: 0, fee: 0, agreed: 0, needed: 0, isRepeated: isRepeated))
    }
    return .withdrawal(
      WithdrawalResult(
        state: withdrawal.state, amount: withdrawal.amount, fee: withdrawal.fee,
        agreed: UInt8(withdrawal.approvers.count), needed: withdrawal.needed,
        isRepeated: isRepeated))
  }

  private mutating func end(_ place: Int, _ state: WithdrawalState, _ stamp: Int64) {
    withdrawals[place].state = state
    withdrawals[place].updatedAt = stamp
    let old = withdrawals[place]
    guard state != .confirmed, let at = customers.firstIndex(where: { $0.account == old.account })
    else { return }
    customers[at].free[old.asset, default: 0] += old.amount + old.fee
  }

  private func place(_ id: String) throws(Rejected) -> Int {
    guard let place = withdrawals.firstIndex(where: { $0.id == id }) else {
      throw Rejected(reason: .withdrawalUnknown)
    }
    return place
  }

  /// Changes a withdrawal's state. Users 1 to 3 are reviewers, and 4 and 5 are connectors.
  private mutating func move(
    _ move: MoveWithdrawal, _ user: UserID, _ stamp: Int64
  ) throws(Rejected) -> Reply {
    let place = try place(move.id)
    let old = withdrawals[place]
    let isOwner = move.account != .operator
    if !old.state.isOpen {
      try check(old.state == move.state && !isOwner, or: .withdrawalUnknown)
      return respond(old, isRepeated: true)
    }
    try check(!isOwner || old.account == move.account, or: .withdrawalUnknown)
    if old.state == move.state {
      guard move.state == .sent, move.note != "", move.note != old.transaction else {
        return respond(old, isRepeated: true)
      }
      if user == UserID(4) || user == UserID(5) {
        try check(old.connector != .nobody, or: .withdrawalStateRefused)
        try check(old.connector == user, or: .claimedByOther)
      }
      try check(old.transaction == "", or: .fundsIDReused)
      (withdrawals[place].note, withdrawals[place].transaction) = (move.note, move.note)
      withdrawals[place].updatedAt = stamp
      return .done
    }
    let ways: [WithdrawalState: [WithdrawalState]] = [
      .requested: [.approved, .cancelled, .rejected],
      .approved: [.sent, .failed, .cancelled, .rejected],
      .sending: [.sent, .failed], .sent: [.confirmed, .failed],
    ]
    try check(ways[old.state, default: []].contains(move.state), or: .withdrawalStateRefused)
    if user == UserID(4) || user == UserID(5) {
      try check(old.connector != .nobody, or: .withdrawalStateRefused)
      try check(old.connector == user, or: .claimedByOther)
      try check(old.state == .sending || move.state == .confirmed, or: .withdrawalStateRefused)
    } else if old.state == .sending, move.state == .sent {
      // An operator settles a connector's claim only by naming its transaction.
      try check(move.note != "", or: .claimedByOther)
    } else if old.state == .sent, move.state == .failed {
      try check(old.connector == .nobody, or: .contradictsConnector)
    }
    if move.note != "" || move.state == .sent {
      withdrawals[place].note = move.note
    }
    if move.state == .sent { withdrawals[place].transaction = move.note }
    if move.state == .approved, user != .nobody {
      if old.approvers.contains(user) { return respond(old, isRepeated: true) }
      withdrawals[place].approvers.append(user)
      withdrawals[place].updatedAt = stamp
      if withdrawals[place].approvers.count < Int(old.needed) {
        return respond(withdrawals[place], isRepeated: false)
      }
    }
    if move.state.isOpen {
      withdrawals[place].state = move.state
      withdrawals[place].updatedAt = stamp
    } else {
      end(place, move.state, stamp)
    }
    return .done
  }

  private mutating func claim(
    _ id: String, _ user: UserID, _ stamp: Int64
  ) throws(Rejected) -> Reply {
    let place = try place(id)
    let old = withdrawals[place]
    if old.state == .sending || old.state == .sent {
      try check(old.connector == user, or: .claimedByOther)
      return respond(old, isRepeated: true)
    }
    try check(old.state == .approved, or: .withdrawalStateRefused)
    try check(try network(old.asset, old.network).takesWithdrawals, or: .networkClosed)
    withdrawals[place].state = .sending
    withdrawals[place].connector = user
    withdrawals[place].updatedAt = stamp
    return respond(withdrawals[place], isRepeated: false)
  }

  private mutating func release(_ id: String, _ stamp: Int64) throws(Rejected) -> Reply {
    let place = try place(id)
    if withdrawals[place].state == .approved {
      return respond(withdrawals[place], isRepeated: true)
    }
    try check(withdrawals[place].state == .sending, or: .withdrawalStateRefused)
    withdrawals[place].connector = .nobody
    withdrawals[place].state = .approved
    withdrawals[place].updatedAt = stamp
    if customers[try customer(withdrawals[place].account)].isLocked {
      end(place, .cancelled, stamp)
    } else if isReversed(withdrawals[place].account) {
      review(place, stamp)
    }
    return respond(withdrawals[place], isRepeated: false)
  }

  private func isReversed(_ account: AccountID) -> Bool {
    reversals.contains { $0.account == account && !$0.isCleared }
  }

  private mutating func review(_ place: Int, _ stamp: Int64) {
    withdrawals[place].state = .requested
    withdrawals[place].approvers = []
    withdrawals[place].needed = max(1, withdrawals[place].needed)
    withdrawals[place].updatedAt = stamp
  }

  // MARK: In

  private mutating func take(_ account: AccountID) throws(Rejected) -> Reply {
    if let own = addresses.first(where: { $0.account == account }) { return .address(own) }
    try check(networks.contains { $0.takesDeposits }, or: .networkClosed)
    let unused = addresses.filter { $0.account == .operator }.map(\.address)
    guard let next = unused.min(), let at = addresses.firstIndex(where: { $0.address == next })
    else { throw Rejected(reason: .addressesOut) }
    addresses[at].account = account
    return .address(addresses[at])
  }

  private mutating func report(_ report: ReportDeposit, _ stamp: Int64) throws(Rejected) -> Reply {
    let terms = try network(report.asset, report.network)
    guard let owner = addresses.first(where: { $0.address == report.address })?.account,
      owner != .operator
    else { throw Rejected(reason: .addressUnknown) }
    var new = Deposit(
      id: report.id, account: owner, asset: report.asset, amount: report.amount,
      network: report.network, address: report.address, tag: report.tag,
      transaction: report.transaction, output: report.output, confirmations: report.confirmations,
      needed: UInt32(terms.confirmations), state: .pending, seenAt: 0, updatedAt: 0)
    if let at = deposits.firstIndex(where: { $0.id == report.id }) {
      let old = deposits[at]
      let isSame = old.amount == new.amount && old.account == new.account
      if old.state != .pending {
        let reason: Rejection = old.state == .credited ? .depositCredited : .depositDiffers
        try check(isSame && (!report.isGone || old.state == .small), or: reason)
        new.state = old.state
        return .deposit(new)
      }
      try check(isSame && old.address == new.address, or: .depositDiffers)
      new.seenAt = old.seenAt
      new.updatedAt = old.updatedAt
      deposits.remove(at: at)
      if old == new, !report.isGone, !isCredited(new, terms, stamp) {
        deposits.append(old)
        return .deposit(old)
      }
    } else if report.isGone {
      new.state = .gone
      return .deposit(new)
    } else {
      new.seenAt = stamp
    }
    new.updatedAt = stamp
    new.state =
      report.isGone
      ? .gone
      : new.amount < terms.depositMin
        ? .small : isCredited(new, terms, stamp) ? .credited : .pending
    if new.state != .gone { deposits.append(new) }
    if new.state == .credited {
      customers[try customer(owner)].free[new.asset, default: 0] += new.amount
    }
    return .deposit(new)
  }

  /// The random commands spell a hexadecimal id with `0x`, `0X` or neither, and start every other id with `t` or `T`.
  private static func plain(_ id: String) -> String {
    id.lowercased().hasPrefix("t") ? id : String(id.lowercased().trimmingPrefix("0x"))
  }

  private mutating func reportAnySpelling(
    _ report: ReportDeposit, _ stamp: Int64
  ) throws(Rejected) -> Reply {
    let same = deposits.filter { Self.plain($0.transaction) == Self.plain(report.transaction) }
      .sorted { $0.id < $1.id }
    let owner = addresses.first { $0.address == report.address }?.account
    let credited = same.filter { $0.state == .credited }
    let matches = { (old: Deposit) in old.amount == report.amount && old.account == owner }
    var ranked = credited.filter { $0.id == report.id && matches($0) }
    ranked += credited
    ranked += same.filter { $0.state == .small }
    ranked += same.filter { $0.id == report.id }
    guard let known = ranked.first ?? same.first else { return try self.report(report, stamp) }
    var original = report
    original.transaction = known.transaction
    if known.state == .credited { (original.amount, original.isGone) = (known.amount, false) }
    guard case .deposit(var deposit) = try self.report(original, stamp) else { return .done }
    deposits.removeAll { $0.state == .pending && $0.id != known.id && same.contains($0) }
    if known.state != .pending { deposit.transaction = report.transaction }
    guard known.state == .credited else { return .deposit(deposit) }
    let isLow = report.confirmations < min(deposit.needed, credited[0].needed)
    let status: DepositReversal.Status =
      report.isGone ? .gone : !matches(known) ? .changed : isLow ? .unconfirmed : .confirmed
    reverse(known, status, as: report.transaction, stamp)
    return status == .gone || status == .changed ? .done : .deposit(deposit)
  }

  private mutating func reverse(
    _ deposit: Deposit, _ status: DepositReversal.Status, as transaction: String, _ stamp: Int64
  ) {
    if status != .confirmed, !reversals.contains(where: { $0.id == deposit.id }) {
      reversals.append(
        DepositReversal(
          id: deposit.id, account: deposit.account, asset: deposit.asset, amount: deposit.amount,
          network: deposit.network, transaction: transaction, output: deposit.output,
          status: .confirmed, reportedAt: stamp))
    }
    guard let at = reversals.firstIndex(where: { $0.id == deposit.id && $0.status != status })
    else { return }
    (reversals[at].status, reversals[at].reportedAt) = (status, stamp)
    if status == .confirmed { return }
    reversals[at].isCleared = false
    for (place, old) in withdrawals.enumerated() where old.account == deposit.account {
      if old.state == .approved || (old.state == .requested && old.approvers != []) {
        review(place, stamp)
      }
    }
    guard status != .unconfirmed else { return }
    for at in networks.indices { networks[at].takesWithdrawals = false }
    for owner in customers where owner.account == deposit.account && !owner.isLocked {
      _ = change(SetUser(user: owner.user, change: .state(.locked)), stamp)
    }
  }

  private func isCredited(_ deposit: Deposit, _ terms: Network, _ stamp: Int64) -> Bool {
    deposit.confirmations >= deposit.needed && terms.takesDeposits && hasLevel(deposit, stamp)
  }

  private func hasLevel(_ deposit: Deposit, _ stamp: Int64) -> Bool {
    customers.contains { $0.account == deposit.account && level(of: $0, stamp) >= depositLevel }
  }

  private func level(of owner: Customer, _ stamp: Int64) -> UInt8 {
    let isOver = owner.levelEnds > 0 && stamp >= owner.levelEnds * 24 * Self.hour
    return isOver ? max(1, owner.level) - 1 : owner.level
  }

  /// Credits all confirmed deposits whose wait for a level has ended. The network must take deposits.
  private mutating func creditDeposits(thatWaitedIn before: Self, _ stamp: Int64) throws(Rejected) {
    for (at, old) in deposits.enumerated()
    where old.state == .pending && old.confirmations >= old.needed && hasLevel(old, stamp)
      && !before.hasLevel(old, stamp)
    {
      (deposits[at].state, deposits[at].updatedAt) = (.credited, stamp)
      customers[try customer(old.account)].free[old.asset, default: 0] += old.amount
    }
  }
}
