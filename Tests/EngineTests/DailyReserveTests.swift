// DailyReserveTests: the daily limits on the commands that are not orders.
//
// Not here: which commands count (counted-writes.txt).

import Engine
import Schema
import Testing

@testable import EngineSupport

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
    let discount = Command.setAccountDiscount(SetAccountDiscount(account: account, isUsed: true))
    #expect((1...10_010).count { _ in rejection(discount) == nil } == 10_000)

    #expect([499, 498, 497].map { rejection(amend(to: $0)) } == [nil, nil, .tooManyOrdersDay])
    let transfer = Command.transfer(
      InternalTransfer(from: account, to: World.account(1), asset: World.base, amount: 1, id: "t"))
    #expect([discount, transfer].map(rejection) == [.tooManyOrdersDay, .tooManyOrdersDay])
    let customer = ApprovalVenue.customer
    let profile = Command.users(.setProfile(customer, profile: [1]))
    #expect(try venue.send(profile, as: customer, withCode: false).rejection == .limitReached)

    #expect(rejection(World.cancel(0, id: "a")) == nil)
    #expect(rejection(.endListening(EndListening(until: 1))) == nil)
    let pay = Command.funds(.payOut(FundsTests.pay(account, 10, "w")))
    #expect(try venue.send(pay, as: customer).rejection == nil)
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

  @Test func `requests that need no permission to trade or transfer leave the counts alone`() throws
  {
    let (venue, account) = (try ApprovalVenue(others: 0), World.account(1))
    let key = World.key(of: account)
    for command in [
      .endListening(EndListening(until: 1)), Self.request("w"), Self.cancel("w"),
    ] as [Command] {
      #expect(venue.world.run(command, key: key).rejection == nil)
    }
    let placed = venue.world.run(World.limit(1, .sell, 500, at: 25_000, id: "a")).placed
    #expect(placed?.counts == OrderCounts(in10Seconds: 1, inDay: 1))
  }

  @Test func `a repeated transfer is neither counted, audited nor rejected`() throws {
    let (venue, account) = (try ApprovalVenue(others: 0), World.account(1))
    let (key, limits) = (World.key(of: account), OrderLimits(per10Seconds: 1, perDay: 1))
    var desk = CreateAccount(
      name: "desk", permissions: .trade, limits: limits, apiKey: "desk", sealedSecret: [9])
    desk.parent = account
    let to = venue.world.exchange.nextAccount
    try #require(venue.world.run(.createAccount(desk)).rejection == nil)
    venue.world.run(.setOrderLimits(SetOrderLimits(account: account, limits: limits)))
    func transfer(_ id: String) -> Rejection? {
      let transfer = InternalTransfer(from: account, to: to, asset: World.base, amount: 1, id: id)
      return venue.world.run(.transfer(transfer), key: key).rejection
    }
    #expect(["t", "t", "t"].map(transfer) == [nil, nil, nil] && venue.world.lastEvents.isEmpty)
    let discount = Command.setAccountDiscount(SetAccountDiscount(account: account, isUsed: true))
    #expect((1...10_010).count { _ in venue.world.run(discount, key: key) == .done } == 10_000)
    #expect(["t", "u"].map(transfer) == [nil, .tooManyOrdersDay])
  }

  @Test(arguments: [Behaviour.countedWrites - 1, Behaviour.countedWrites])
  func `100 cancelled withdrawals end the day's requests, also after a restart`(version: UInt32)
    throws
  {
    let venue = try ApprovalVenue(version: version, others: 0)
    let (owned, key) = (World.account(0), World.key(of: World.account(1)))
    let limit: Rejection? = version < Behaviour.countedWrites ? nil : .withdrawalsOpen
    func rejection(_ command: Command) -> Rejection? {
      venue.world.run(command, key: key).rejection
    }
    func pay(_ id: String) throws -> Rejection? {
      try venue.send(.funds(.payOut(FundsTests.pay(owned, 10, id))), as: ApprovalVenue.customer)
        .rejection
    }
    // The rows of the second day sort before those of the first.
    for day in ["b", "a"] {
      venue.world.stamp = (venue.world.stamp / User.day + 1) * User.day
      #expect(rejection(Self.request(day)) == nil)
      for id in (0..<100).map({ "\(day)\($0)" }) {
        try #require([Self.request(id), Self.cancel(id)].map(rejection) == [nil, nil])
      }
      #expect(rejection(Self.request("\(day)x")) == limit)
      venue.world.collect()
      venue.world.exchange = try Exchange(loading: venue.world.rows)
      #expect(rejection(Self.request("\(day)y")) == limit)
      #expect([Self.request(day), Self.cancel(day)].map(rejection) == [nil, nil])
      #expect(venue.world.run(Self.request("\(day)z"), key: .admin).rejection == nil)
    }
    for id in (0..<100).map({ "p\($0)" }) {
      try #require(try pay(id) == nil)
      try #require(venue.world.run(ApprovalVenue.move(id, .cancelled), key: .admin) == .done)
    }
    #expect(try pay("q") == limit)
  }

  private static func request(_ id: String) -> Command {
    .requestWithdrawal(
      RequestWithdrawal(
        account: World.account(1), asset: World.base, amount: 50, fee: 1,
        network: FundsTests.network.name, address: "home", id: id))
  }

  private static func cancel(_ id: String) -> Command {
    .moveWithdrawal(MoveWithdrawal(account: World.account(1), id: id, state: .cancelled))
  }
}
