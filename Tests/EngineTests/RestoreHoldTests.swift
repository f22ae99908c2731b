// RestoreHoldTests: a restored exchange moves no funds until the books are compared, and a network has one lease.
//
// Not here: ids (RestoreTests), real connectors and banks (Tests/Cluster/test_restore_holds.py).

import Engine
import Schema
import Testing

@testable import EngineSupport

struct RestoreHoldTests {
  private typealias Venue = ApprovalVenue
  private static let name = FundsTests.network.name

  private let venue: Venue

  init() throws { venue = try Venue(others: 0) }

  static func epoch(_ world: inout World) throws -> UInt32 {
    world.collect()
    let row = try #require(world.rows.row(EngineRows.restoreKey))
    return try EngineRows.decodeRestore(value: row).epoch
  }

  /// Restores the venue, and then restarts it from its rows.
  private func restore(_ venue: Venue, isClosed: Bool = false) throws {
    let mark = RestoreMark(
      lineage: 1, choices: RestoreChoices(isClosed: isClosed), formerVoters: [], foundingID: 0)
    venue.world.beginRestore(at: venue.world.stamp, mark: mark)
    venue.world.stamp += 1_000_000
    venue.world.passTime()
    try reload(venue)
  }

  private func reload(_ venue: Venue) throws {
    let hash = venue.world.collect()
    venue.world.exchange = try Exchange(loading: venue.world.rows)
    #expect(venue.world.collect() == hash && venue.world.rows.hash == hash)
  }

  private func confirm(_ step: ConfirmRestore.Step, _ venue: Venue? = nil) throws -> Command {
    let network = step == .network || step == .deposits ? Self.name : ""
    let epoch = try Self.epoch(&(venue ?? self.venue).world)
    return .funds(
      .custody(.confirmRestore(ConfirmRestore(epoch: epoch, step: step, network: network))))
  }

  private static func lease(
    _ holder: String, _ process: UInt64, _ change: (inout HoldLease) -> Void = { _ in }
  ) -> Command {
    var request = HoldLease(network: name, holder: holder, process: process, seconds: 600)
    change(&request)
    return .funds(.custody(.holdLease(request)))
  }

  private static func sent(_ id: String, _ transaction: String) -> Command {
    .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: .sent, note: transaction))
  }

  private static func report(_ transaction: String) -> Command {
    .funds(.reportDeposit(FundsTests.report(transaction, 50, at: "stock1", seen: 3)))
  }

  private func connect(_ command: Command) throws -> Rejection? {
    try venue.send(command, as: Venue.connector, withCode: false).rejection
  }

  private func withdrawal(_ id: String) throws -> Withdrawal {
    venue.world.collect()
    let key = EngineRows.withdrawalKey(id)
    return try EngineRows.decodeWithdrawal(key: key, value: venue.world.rows.row(key) ?? [])
  }

  private var free: Int64 { venue.world.balance(0, World.base).free }

  // MARK: Withdrawals

  @Test func `a withdrawal is neither paid nor refunded until its network is confirmed`() throws {
    try restore(venue)
    let steps: [Command] = [
      Venue.move("requested", .rejected), Venue.move("large", .cancelled),
      Venue.move("sent", .failed), .funds(.claim(id: "approved")), Self.sent("approved", "aa"),
    ]
    for confirmed in [ConfirmRestore.Step.deposits, .manual, .access] {
      #expect(venue.world.run(try confirm(confirmed)) == .done)
      for step in steps.dropLast() + [Self.sent("approved", "")] {
        #expect(venue.world.run(step).rejection == .restoreUnconfirmed, "\(step)")
      }
      #expect(try connect(Self.sent("sending", "aa")) == .restoreUnconfirmed)
    }
    #expect(venue.world.run(try confirm(.network)) == .done)
    for step in steps { #expect(venue.world.run(step).rejection == nil, "\(step)") }
  }

  @Test func `an operator records a held withdrawal's payment`() throws {
    try restore(venue)
    for step in [Self.sent("approved", "aa"), Venue.move("approved", .confirmed)] {
      #expect(try venue.send(step, as: Venue.treasurer) == .done)
    }
  }

  @Test func `a connector claims and confirms only while it reconciles`() throws {
    try restore(venue)
    let steps = [
      .funds(.claim(id: "approved")), Self.sent("approved", "aa"), try confirm(.network),
    ]
    #expect(try connect(Self.lease("a", 1)) == nil)
    #expect(try steps.map(connect) == [.restoreUnconfirmed, .restoreUnconfirmed, .roleMissing])
    #expect(try connect(Self.lease("a", 1) { $0.isReconciling = true }) == nil)
    #expect(try connect(confirm(.manual)) == .roleMissing && connect(confirm(.access)) != nil)
    #expect(try steps.map(connect) == [nil, nil, nil])
  }

  @Test(arguments: [false, true])
  func `a lock cancels a held withdrawal when the hold ends, unless it was paid`(isPaid: Bool)
    throws
  {
    try restore(venue)
    let before = free
    #expect(venue.world.run(Venue.set(Venue.customer, .state(.locked))).rejection == nil)
    try reload(venue)
    #expect(try withdrawal("large").state == .requested && free == before)
    if isPaid {
      #expect(venue.world.run(Venue.move("large", .approved)) == .done)
      #expect(venue.world.run(Self.sent("large", "aa")) == .done)
    }
    #expect(venue.world.run(try confirm(.network)) == .done)
    #expect(try withdrawal("large").state == (isPaid ? .sent : .cancelled))
    #expect(isPaid == (free == before))
  }

  @Test func `a confirmation needs its approvals, and is valid for one restore`() throws {
    let strict = try Venue()
    try restore(strict)
    let first = try confirm(.network, strict)
    #expect(try strict.send(first, as: Venue.support).rejection == .roleMissing)
    try strict.send(first, as: Venue.treasurer)
    let claim = Command.funds(.claim(id: "approved"))
    #expect(try strict.send(claim, as: Venue.connector).rejection == .restoreUnconfirmed)

    try restore(venue)
    let outdated = try confirm(.network)
    try restore(venue)
    #expect(venue.world.run(outdated).rejection == .proposalOutdated)
  }

  // MARK: Deposits

  @Test func `a reported deposit waits, and an operator's booking does not`() throws {
    try restore(venue)
    let before = free
    #expect(try connect(Self.report("t")) == nil && free == before)
    let manual = ManualMovement(account: World.account(0), asset: World.base, amount: 7, id: "m")
    #expect(venue.world.run(.deposit(manual)).rejection == nil && free == before + 7)
    #expect(venue.world.run(try confirm(.deposits)) == .done && free == before + 57)
    #expect(try connect(Self.report("t")) == nil && free == before + 57)
    #expect(try connect(Self.report("u")) == nil && free == before + 107)
  }

  @Test
  func `a deposit is held for an operator if its network is confirmed while deposits are off`()
    throws
  {
    try restore(venue)
    let before = free
    var network = FundsTests.network
    network.takesDeposits = false
    for command in [Self.report("t"), .funds(.setNetwork(network)), try confirm(.network)] {
      #expect(venue.world.run(command).rejection == nil && free == before)
    }
    #expect(venue.records.contains { $0.note.details.hasSuffix("reason=notCreditable") })
    #expect(venue.world.run(.funds(.setNetwork(FundsTests.network))) == .done && free == before)
    let release = BankTransferTests.review("t", output: 1, on: network.name, .release)
    #expect(venue.world.run(release).rejection == nil && free == before + 50)
  }

  @Test(arguments: [false, true])
  func `an entry credits a share of the released deposits`(isUpgrading: Bool) throws {
    let venue = isUpgrading ? try Venue(version: Behaviour.sweptDeposits - 1, others: 0) : venue
    var free: Int64 { venue.world.balance(0, World.base).free }
    try restore(venue)
    let before = free
    for number in 0..<1_100 {
      #expect(venue.world.run(Self.report("t\(number)")).rejection == nil)
    }
    venue.world.exchange.workLimits = WorkLimits()
    venue.world.run(try confirm(.network, venue))
    var credited = [(free - before) / 50]
    venue.world.run(World.upgrade)
    try reload(venue)
    venue.world.exchange.workLimits = WorkLimits()
    while venue.world.exchange.nextDeadline != nil, credited.count < 50 {
      venue.world.passTime()
      credited.append((free - before) / 50)
    }
    #expect(credited == Array(stride(from: isUpgrading ? 1_000 : 32, to: 1_100, by: 32)) + [1_100])
  }

  // MARK: Closing

  @Test func `a closed exchange opens only after the access review`() throws {
    try restore(venue, isClosed: true)
    func keptOut() -> [Bool] { [KeyID(1), .admin].map { venue.world.exchange.keepsOut($0) } }
    #expect(keptOut() == [true, false])
    #expect(venue.world.run(try confirm(.open)).rejection == .restoreUnconfirmed)
    // A second restore without the option does not open it.
    try restore(venue)
    #expect(venue.world.run(try confirm(.access)) == .done && keptOut() == [true, false])
    #expect(venue.world.run(try confirm(.open)) == .done && keptOut() == [false, false])
  }

  @Test(arguments: [false, true])
  func `an older state is held only if the restore raises its version`(isClosed: Bool) throws {
    let old = try Venue(version: Behaviour.recordedRestores - 1, others: 0)
    try restore(old, isClosed: isClosed)
    let rejection = old.world.run(Venue.move("approved", .cancelled)).rejection
    #expect(rejection == (isClosed ? .restoreUnconfirmed : nil))
  }

  // MARK: Leases

  @Test func `a bank network has no lease`() throws {
    var network = FundsTests.network
    (network.name, network.addressFormat, network.sharedAddress) = ("SEPA", "iban", "own")
    network.isDefault = false
    #expect(venue.world.run(.funds(.setNetwork(network))) == .done)
    #expect(try connect(Self.lease("a", 1) { $0.network = "SEPA" }) == .networkForbidden)
  }

  @Test func `a lease passes on only after it has expired`() throws {
    func isBehind() throws -> Bool {
      try reload(venue)
      let key = EngineRows.leaseKey(Self.name)
      return try EngineRows.decodeLease(key: key, value: venue.world.rows.row(key) ?? []).isBehind
    }
    #expect(venue.world.run(Self.lease("a", 1)) == .done)
    for other in [Self.lease("b", 2) { $0.isStarting = true }, Self.lease("a", 2)] {
      #expect(venue.world.run(other).rejection == .leaseHeld)
    }
    // A restart with the same journal does not wait.
    #expect(
      try venue.world.run(Self.lease("a", 3) { $0.isStarting = true }) == .done && !isBehind())
    venue.world.stamp += 600_000_000
    #expect(try venue.world.run(Self.lease("b", 2)) == .done && isBehind())
    #expect(venue.world.run(Self.lease("a", 3)).rejection == .leaseHeld)
    #expect(try venue.world.run(Self.lease("b", 2)) == .done && isBehind())
    #expect(
      try venue.world.run(Self.lease("b", 2) { $0.hasCaughtUp = true }) == .done && !isBehind())
    try restore(venue)
    #expect(venue.world.run(Self.lease("a", 3)) == .done)
  }
}
