// DepositSweepTests: waiting deposits are credited once, in bounded steps, whatever happens between the steps.
//
// Not here: the result of an undisturbed sweep (FundsOracleTests), the end of a restore's hold (RestoreHoldTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

struct DepositSweepTests {
  private typealias Venue = ApprovalVenue
  private static let owners = [Venue.customer, Venue.invited]
  private static let accounts = [World.account(0), World.account(2)]

  private func venue(entry: Int) throws -> Venue {
    let venue = try Venue(others: 0)
    venue.world.run(.funds(.takeAddress(Self.accounts[1], network: FundsTests.network.name)))
    venue.world.run(IdentityCheckTests.require(deposits: 2))
    venue.world.exchange.workLimits.entry = entry
    return venue
  }

  private func report(_ number: Int, to owner: Int = 0, seen: UInt32 = 3) -> Command {
    .funds(.reportDeposit(FundsTests.report("t\(number)", 10, at: "stock\(owner + 1)", seen: seen)))
  }

  /// Applies an entry, and returns the transactions that it has credited.
  @discardableResult
  private func entry(_ venue: Venue, _ commands: Command...) -> [String] {
    venue.world.stamp += 1
    for (command, reply) in venue.world.entry(commands) {
      #expect(reply.rejection == nil, "\(command)")
    }
    return venue.world.lastEvents.compactMap {
      guard case .funds(.depositChanged(let deposit)) = $0, deposit.state == .credited else {
        return nil
      }
      return deposit.transaction
    }
  }

  @Test(arguments: [false, true])
  func `an entry credits 32 deposits, oldest first`(isByPolicy: Bool) throws {
    let venue = try venue(entry: WorkLimits().entry)
    for number in 0..<140 { entry(venue, report(number)) }
    let change =
      isByPolicy
      ? IdentityCheckTests.require(deposits: 0) : Venue.set(Venue.customer, .level(2, ends: 0))
    var credited = [entry(venue, change)]
    while venue.world.exchange.nextDeadline != nil, credited.count < 10 {
      credited.append(entry(venue))
    }
    #expect(credited.map(\.count) == (isByPolicy ? [] : [0]) + [32, 32, 32, 32, 12])
    #expect(Array(credited.joined()) == (0..<140).map { "t\($0)" })
  }

  @Test func `deposits that stay pending use up the share too`() throws {
    let venue = try venue(entry: 20)
    for number in 0..<400 { entry(venue, report(number, seen: 1)) }
    entry(venue, report(400))
    var credited = [entry(venue, IdentityCheckTests.require(deposits: 0))]
    while venue.world.exchange.nextDeadline != nil, credited.count < 20 {
      credited.append(entry(venue))
    }
    #expect(credited == Array(repeating: [], count: 10) + [["t400"]])
  }

  @Test func `the sweep pauses while deposits are disabled`() throws {
    let venue = try venue(entry: 20)
    for number in 0..<30 { entry(venue, report(number)) }
    var credited = entry(venue, IdentityCheckTests.require(deposits: 0))
    credited += entry(venue, .setFeatures(.deposits))
    #expect(entry(venue).isEmpty && venue.world.lastEvents.isEmpty)
    #expect(credited.count == 20 && venue.world.exchange.nextDeadline == nil)
    entry(venue, .setFeatures([]))
    #expect(venue.world.exchange.nextDeadline == 0)
    #expect(credited + entry(venue) == (0..<30).map { "t\($0)" })
  }

  @Test func `a verdict during a pause holds the deposit, which its connector no longer reports`()
    throws
  {
    let venue = try venue(entry: 20)
    var screened = FundsTests.network
    screened.isScreened = true
    guard case .deposit(let deposit) = venue.world.run(report(0)) else {
      Issue.record("the report was rejected")
      return
    }
    entry(venue, .funds(.setNetwork(screened)), IdentityCheckTests.require(deposits: 0))
    entry(venue, .setFeatures(.deposits))
    let item = ScreeningItem(.deposit, id: deposit.id)
    #expect(
      venue.world.run(.funds(.custody(.screen(item, passes: true, reason: ""))), key: .edge)
        == .done)
    #expect(venue.records.contains { $0.note.details.hasSuffix("reason=notCreditable") })
  }

  @Test func `a deposit that has not waited for a level is left to its connector`() throws {
    let venue = try venue(entry: 20)
    var closed = FundsTests.network
    closed.takesDeposits = false
    entry(
      venue, Venue.set(Venue.customer, .level(2, ends: 0)), .funds(.setNetwork(closed)), report(0))
    entry(venue, IdentityCheckTests.require(deposits: 0))
    #expect(entry(venue, .funds(.setNetwork(FundsTests.network)), report(0)) == ["t0"])
  }

  @Test(arguments: seeds(1...20))
  func `a deposit is credited once, and only while nothing holds it`(seed: UInt64) throws {
    // The share is 10 deposits, and a customer with more than one goes through the sweep.
    let (venue, twin) = (try venue(entry: 20), try venue(entry: 20))
    var random = SeededRandom(test: seed)
    var (required, levels, isRestored) = (UInt8(2), [UInt8(0), 0], false)
    var (waiting, reports, credits) = ([String: Int](), 0, 0)
    let before = Self.accounts.reduce(0) { $0 + venue.world.balance(of: $1, World.base).free }
    func run(_ command: Command? = nil) throws {
      var credited: [String] = []
      for venue in [twin, venue] {
        credited = command.map { entry(venue, $0) } ?? entry(venue)
      }
      try #require(credited.count <= 21 && venue.world.lastEvents == twin.world.lastEvents)
      // An entry continues the sweep before its command runs.
      let was = (required, levels, isRestored)
      switch command {
      case .users(.setPolicy(let policy)): required = policy.identityChecks.depositLevel
      case .users(.setUser(let set)):
        if case .level(let new, _) = set.change { levels[set.user == Venue.customer ? 0 : 1] = new }
      case .funds(.custody(.confirmRestore)): isRestored = false
      default: break
      }
      for id in credited {
        let removed = waiting.removeValue(forKey: id)
        let owner = try #require(removed, "\(id) was credited twice")
        try #require(levels[owner] >= required && !isRestored || was.1[owner] >= was.0 && !was.2)
      }
      credits += credited.count
      if venue.world.exchange.nextDeadline == nil, !isRestored {
        try #require(
          waiting.values.allSatisfy { levels[$0] < required }, "a deposit was left behind")
      }
    }
    for _ in 0..<80 {
      let owner = Int(random.pick(0...1))
      switch random.pick(0...19) {
      case 0...4:
        for _ in 0..<(levels[owner] < required ? random.pick(1...30) : 1) {
          reports += 1
          waiting["t\(reports)"] = owner
          try run(report(reports, to: owner))
        }
      case 5...9: try run(IdentityCheckTests.require(deposits: UInt8(random.pick(0...3))))
      case 10...14:
        try run(Venue.set(Self.owners[owner], .level(UInt8(random.pick(0...3)), ends: 0)))
      case 15...17:
        // Only one of the two nodes restarts.
        let hash = venue.world.collect()
        venue.world.exchange = try Exchange(loading: venue.world.rows)
        venue.world.exchange.workLimits.entry = 20
        try #require(venue.world.collect() == hash && twin.world.collect() == hash)
      case _ where isRestored: try run(confirmation(venue))
      default:
        for venue in [twin, venue] { venue.world.beginRestore(at: venue.world.stamp) }
        isRestored = true
        try run()
      }
    }
    if isRestored { try run(confirmation(venue)) }
    try run(IdentityCheckTests.require(deposits: 0))
    for _ in 0..<reports where venue.world.exchange.nextDeadline != nil { try run() }
    let after = Self.accounts.reduce(0) { $0 + venue.world.balance(of: $1, World.base).free }
    #expect(credits == reports && after - before == 10 * Int64(reports))
    #expect(venue.world.rows.row(EngineRows.depositSweepKey) == nil)
  }

  private func confirmation(_ venue: Venue) throws -> Command {
    venue.world.collect()
    let restore = try EngineRows.decodeRestore(
      value: venue.world.rows.row(EngineRows.restoreKey) ?? [])
    let confirm = ConfirmRestore(
      epoch: restore.epoch, step: .deposits, network: FundsTests.network.name)
    return .funds(.custody(.confirmRestore(confirm)))
  }
}
