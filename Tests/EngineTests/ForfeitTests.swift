// ForfeitTests: a customer gives up the remaining balances to close an account.
//
// Not here: which balances are small enough (Tests/Cluster/test_accounts.py).

import Engine
import Schema
import Testing

@testable import EngineSupport

struct ForfeitTests {
  private static let user = UserID(8)
  private let venue: ApprovalVenue
  private let remainders: [Remainder]

  /// Adds a customer with a balance in the main account and one in a sub-account.
  init() throws {
    venue = try ApprovalVenue(others: 0)
    venue.world.run(.users(.addUser(ApprovalVenue.user(1, .newAccount, [], .active))))
    let main = try venue.user(Self.user).account
    venue.world.run(
      .createAccount(
        CreateAccount(
          name: "sub", permissions: .trade, limits: .standard, apiKey: "sub", sealedSecret: [1],
          parent: main)))
    remainders = [
      Remainder(account: main, asset: World.base, amount: 3),
      Remainder(account: AccountID(main.value + 1), asset: World.quote, amount: 4),
    ]
    for one in remainders { deposit(one, id: "d\(one.amount)") }
  }

  private func deposit(_ one: Remainder, id: String) {
    let reply = venue.world.run(
      .deposit(ManualMovement(account: one.account, asset: one.asset, amount: one.amount, id: id)))
    #expect(reply.rejection == nil)
  }

  static func close(givingUp remainders: [Remainder]) -> Command {
    var set = SetUser(user: user, change: .state(.closed))
    set.forfeited = Remainder.hash(of: remainders)
    return .users(.setUser(set))
  }

  private func balances(of account: AccountID? = nil) -> [Int64] {
    venue.world.collect()
    return remainders.map { one in
      let key = EngineRows.balanceKey(account: account ?? one.account, asset: one.asset)
      return venue.world.rows.row(key).flatMap {
        try? EngineRows.decodeBalance(key: key, value: $0).free
      } ?? 0
    }
  }

  @Test func `the balances go to the fee account, and the account closes`() throws {
    #expect(try venue.send(Self.close(givingUp: remainders), as: Self.user) == .done)
    #expect(balances() == [0, 0] && balances(of: .fees) == [3, 4])
    #expect(try venue.user(Self.user).state == .closed)
    #expect(venue.world.exchange.checkInvariants() == [])
  }

  @Test func `a deposit that the customer has not seen prevents the closure`() throws {
    deposit(remainders[1], id: "late")
    #expect(
      try venue.send(Self.close(givingUp: remainders), as: Self.user)
        == .rejected(.userStateRefused))
    #expect(try venue.user(Self.user).state == .active && balances() == [3, 8])
  }

  @Test func `only the customer can give up balances, and only with a password`() throws {
    let close = Self.close(givingUp: remainders)
    #expect(venue.world.run(close) == .rejected(.roleMissing))
    for other in [ApprovalVenue.admin, ApprovalVenue.customer] {
      #expect(try venue.send(close, as: other) == .rejected(.roleMissing))
    }
    #expect(try venue.send(close, as: Self.user, withCode: false) == .rejected(.proofMissing))
    #expect(balances() == [3, 4])
  }
}
