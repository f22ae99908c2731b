// DailyReserveTests: the daily order limit also bounds the commands that are not orders.
//
// Not here: which commands count (counted-writes.txt).

import Engine
import Schema
import Testing

struct DailyReserveTests {
  @Test func `other commands stop 10,000 above the daily limit, unless they secure the account`()
    throws
  {
    let (venue, account) = (try ApprovalVenue(others: 0), World.account(0))
    func amend(to quantity: Int64) -> Command {
      .amendOrder(
        AmendOrder(
          account: account, symbol: World.first, orderID: OrderID(1), originalClientOrderID: .empty,
          quantity: quantity, clientOrderID: World.text("a")))
    }
    func rejection(_ command: Command) -> Rejection? {
      venue.world.run(command, key: World.key(of: account)).rejection
    }
    let limits = OrderLimits(per10Seconds: 1, perDay: 1)
    venue.world.run(.setOrderLimits(SetOrderLimits(account: account, limits: limits)))
    #expect(rejection(World.limit(0, .sell, 500, at: 25_000, id: "a")) == nil)
    let accepted = (1...10_010).count { rejection(.endListening(EndListening(until: $0))) == nil }
    #expect(accepted == 10_000)

    #expect([499, 498, 497].map { rejection(amend(to: $0)) } == [nil, nil, .tooManyOrdersDay])
    let discount = Command.setAccountDiscount(SetAccountDiscount(account: account, isUsed: true))
    let transfer = Command.transfer(
      InternalTransfer(from: account, to: World.account(1), asset: World.base, amount: 1, id: "t"))
    #expect([discount, transfer].map(rejection) == [.tooManyOrdersDay, .tooManyOrdersDay])
    let customer = ApprovalVenue.customer
    let profile = Command.users(.setProfile(customer, profile: [1]))
    #expect(try venue.send(profile, as: customer, withCode: false).rejection == .limitReached)

    #expect(rejection(World.cancel(0, id: "a")) == nil)
    for command in [
      .revokeKey(RevokeKey(apiKey: "key0")),
      .users(.endSessions(EndSessions(user: customer, which: .all))),
    ] as [Command] {
      #expect(try venue.send(command, as: customer, withCode: false) == .done)
      #expect(
        venue.world.lastEvents.contains { if case .users(.recorded) = $0 { true } else { false } })
    }
    #expect([discount, transfer].map { venue.world.run($0, key: .admin).rejection } == [nil, nil])
    venue.world.stamp += User.day
    #expect(try venue.send(profile, as: customer, withCode: false) == .done)
  }
}
