// IdentityCheckTests: the verification levels that deposits and trading need, and what services may do.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

struct IdentityCheckTests {
  private typealias Venue = ApprovalVenue

  static func require(deposits: UInt8 = 0, trading: UInt8 = 0) -> Command {
    var policy = UserPolicy.standard
    policy.identityChecks = IdentityChecks(depositLevel: deposits, tradeLevel: trading)
    return .users(.setPolicy(policy))
  }

  private func level(_ level: UInt8, ends: UInt16 = 0) -> Command {
    Venue.set(Venue.customer, .level(level, ends: ends))
  }

  private func report(_ id: String, _ amount: Int64, seen: UInt32 = 3, _ venue: Venue) throws
    -> Deposit
  {
    let reply = venue.world.run(
      .funds(.reportDeposit(FundsTests.report(id, amount, at: "stock1", seen: seen))))
    let deposit: Deposit? = if case .deposit(let deposit) = reply { deposit } else { nil }
    return try #require(deposit, "\(reply)")
  }

  private func review(_ id: String, _ action: ReviewDeposit.Action) -> Command {
    .funds(.custody(.reviewDeposit(ReviewDeposit(id: id, action: action))))
  }

  @Test func `a customer below the level can only cancel, also after it expires`() throws {
    let venue = try Venue(others: 0)
    func order(_ account: Int, _ id: String) -> Rejection? {
      venue.world.run(World.limit(account, .sell, 500, at: 25_000, id: id)).rejection
    }
    #expect(order(0, "a") == nil)
    #expect(venue.world.run(Self.require(trading: 2)) == .done)
    venue.world.run(level(1))
    #expect([0, 1, 2].map { order($0, "b") } == [.verificationMissing, nil, nil])
    #expect(venue.world.run(World.cancel(0, id: "a")).cancelled != nil)
    venue.world.run(level(2, ends: UInt16(venue.world.stamp / User.day + 2)))
    #expect(order(0, "c") == nil)
    venue.world.stamp += 2 * User.day
    #expect(order(0, "d") == .verificationMissing)
  }

  @Test(arguments: 1...20)
  func `a deposit is credited once, as soon as nothing holds it`(seed: UInt64) throws {
    let venue = try Venue(others: 0)
    var (random, network) = (SeededRandom(test: seed), FundsTests.network)
    network.isScreened = seed % 2 == 0
    venue.world.run(.funds(.setNetwork(network)))
    var (needed, reached, balance) = (UInt8(0), UInt8(0), venue.world.balance(0, World.base).free)
    var pending: [(deposit: Deposit, isScreened: Bool, isHeld: Bool)] = []
    for step in 0..<150 {
      let at = Int(random.pick(0...Int64(max(0, pending.count - 1))))
      switch random.pick(0...(pending.isEmpty ? 3 : 7)) {
      case 0:
        pending.append(
          (
            try report("t\(step)", random.pick(5...500), seen: random.chance(50) ? 3 : 1, venue),
            !network.isScreened, false
          ))
      case 1:
        needed = UInt8(random.pick(0...3))
        #expect(venue.world.run(Self.require(deposits: needed)) == .done)
      case 2:
        reached = UInt8(random.pick(0...2))
        #expect(venue.world.run(level(reached)).rejection == nil)
      case 3:
        venue.world.collect()
        venue.world.exchange = try Exchange(loading: venue.world.rows)
      case 4:
        pending[at].deposit = try report(
          pending[at].deposit.transaction, pending[at].deposit.amount, venue)
      // Holding an unconfirmed deposit would also hold the others, as its possible replacements.
      case 5 where pending[at].isScreened && pending[at].deposit.confirmations == 3:
        pending[at].isHeld.toggle()
        #expect(
          venue.world.run(review(pending[at].deposit.id, pending[at].isHeld ? .hold : .release))
            .rejection == nil)
      case _ where !pending[at].isScreened && pending[at].deposit.confirmations == 3:
        (pending[at].isScreened, pending[at].isHeld) = (true, random.chance(30))
        let item = ScreeningItem(.deposit, id: pending[at].deposit.id)
        #expect(
          venue.world.run(
            .funds(.custody(.screen(item, passes: !pending[at].isHeld, reason: ""))), key: .edge)
            == .done)
      default: break
      }
      pending.removeAll {
        let isFree =
          reached >= needed && $0.deposit.confirmations == 3 && $0.isScreened && !$0.isHeld
        if isFree { balance += $0.deposit.amount }
        return isFree
      }
      let actual = venue.world.balance(0, World.base).free
      try #require(actual == balance, "step \(step)")
    }
  }

  @Test func `deposits that have waited count towards creditMax, oldest first`() throws {
    let venue = try Venue(others: 0)
    var network = FundsTests.network
    network.creditMax = 100
    venue.world.run(.funds(.setNetwork(network)))
    venue.world.run(Self.require(deposits: 1))
    let before = venue.world.balance(0, World.base).free
    #expect(try report("a", 60, venue).state == .pending)
    venue.world.stamp += 1
    #expect(try report("b", 70, venue).state == .pending)
    #expect(try report("a", 60, seen: 4, venue).state == .pending)
    venue.world.run(level(1))
    #expect(venue.world.balance(0, World.base).free == before + 60)
    venue.world.run(review(try report("b", 70, venue).id, .release))
    #expect(venue.world.balance(0, World.base).free == before + 130)
  }

  @Test(arguments: [false, true], [false, true])
  func `a deposit that cannot be credited after its wait is screened and held`(
    isOff: Bool, isScreened: Bool
  ) throws {
    let venue = try Venue(others: 0)
    venue.world.run(Self.require(deposits: 1))
    let (id, before) = (try report("a", 60, venue).id, venue.world.balance(0, World.base).free)
    var network = FundsTests.network
    (network.takesDeposits, network.depositMin, network.isScreened) = (
      !isOff, isOff ? 0 : 61, isScreened
    )
    venue.world.run(.funds(.setNetwork(network)))
    venue.world.run(level(1))
    if isScreened {
      venue.world.run(
        .funds(.custody(.screen(ScreeningItem(.deposit, id: id), passes: true, reason: ""))),
        key: .edge)
    }
    #expect(venue.records.contains { $0.note.details.hasSuffix("reason=notCreditable") })
    venue.world.run(.funds(.setNetwork(FundsTests.network)))
    venue.world.run(review(id, .release))
    #expect(venue.world.balance(0, World.base).free == before + 60)
  }

  @Test func `an identity service approves and locks customers, and never unlocks`() throws {
    let venue = try Venue(others: 0, insider: .identity)
    let new = UserID(8)
    var policy = UserPolicy.standard
    policy.signUp = .approval
    venue.world.run(.users(.setPolicy(policy)))
    func set(_ user: UserID, _ state: User.State) throws -> Bool {
      try venue.send(Venue.set(user, .state(state)), as: Venue.insider, withCode: false)
      return try venue.user(user).state == state
    }
    #expect(
      venue.world.run(.users(.addUser(Venue.user(9, .newAccount, [], .pending))), key: .edge)
        .rejection == nil)
    #expect(try set(new, .active) && set(new, .locked))
    for (user, state) in [
      (new, User.State.active), (new, .pending), (new, .closed), (Venue.invited, .active),
      (Venue.support, .locked), (Venue.connector, .locked),
    ] {
      #expect(try !set(user, state), "\(user) \(state)")
    }
  }
}
