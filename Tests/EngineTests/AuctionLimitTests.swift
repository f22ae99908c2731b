// The limits of a call, delistings that take several entries, and who may end a call.

import Engine
import Schema
import Testing

@testable import EngineSupport

@Suite struct AuctionLimitTests {
  private static let call = Command.startAuction(
    StartAuction(symbol: World.first, period: CallPeriod(duration: 1_000_000)))
  private static let uncross = Command.uncross(
    Uncross(symbol: World.first, ends: World.start + 1_000_000))

  private func world(accounts: Int = 3) -> World {
    var world = World()
    world.begin(World.setUp(accounts: accounts))
    return world
  }

  @Test
  func `an account shares its part of a call with its sub-accounts, and a cancel frees a place`()
    throws
  {
    var world = world()
    let child = CreateAccount(
      name: "child", permissions: .trade, limits: .standard, apiKey: "child", sealedSecret: [],
      parent: World.account(0))
    let funds = ManualMovement(
      account: World.account(3), asset: World.quote, amount: 1_000, id: "child")
    world.begin([.createAccount(child), .deposit(funds), Self.call])
    world.begin(
      (0..<CallAuction.ordersPerAccountMax).map {
        World.limit(0, .buy, 100, at: 1_000, id: "o\($0)")
      })
    world.exchange = try Exchange(loading: world.rows)
    for account in [0, 3] {
      #expect(
        world.run(World.limit(account, .buy, 100, at: 1_000, id: "more")).rejection == .auctionFull)
    }
    world.begin([
      World.limit(1, .buy, 100, at: 1_000, id: "other"), World.cancel(0, order: 1),
      World.limit(3, .buy, 100, at: 1_000, id: "more"),
    ])
  }

  @Test func `one command executes all of a full call`() {
    var world = world(accounts: 50)
    world.begin([Self.call])
    world.begin(
      (0..<CallAuction.ordersMax).map {
        World.limit($0 % 50, $0 % 2 == 0 ? .buy : .sell, 100, at: 1_000, id: "o\($0)")
      })
    world.stamp += 1_000_000
    #expect(world.run(Self.uncross) == .done)
    #expect(world.exchange.openOrders == 0)
    #expect(world.exchange.checkInvariants() == [])
  }

  @Test func `a full call keeps a few places for every account`() {
    var world = world(accounts: 51)
    world.begin([Self.call])
    world.begin(
      (0..<CallAuction.ordersMax).map { World.limit($0 % 50, .buy, 100, at: 1_000, id: "o\($0)") })
    let rejections = (0..<6).map {
      world.run(World.limit(50, .buy, 100, at: 1_000, id: "late\($0)")).rejection
    }
    #expect(rejections == [nil, nil, nil, nil, nil, .auctionFull])
  }

  @Test func `a price level cannot overflow when the call joins the book`() {
    var world = world()
    let funds = ManualMovement(
      account: World.account(0), asset: World.quote, amount: 1 << 60, id: "rich")
    world.begin([
      .deposit(funds), World.limit(0, .buy, 1 << 60, at: 1, id: "book"), Self.call,
      World.limit(0, .buy, 1 << 60, at: 1, id: "call"),
    ])
    #expect(
      world.run(World.limit(0, .buy, 10_000, at: 1, id: "more")).rejection == .quantityTooLarge)
  }

  @Test func `only a node ends a call, once, and not before its time`() {
    var world = world()
    world.begin([Self.call])
    world.stamp += 999_999
    #expect(world.run(Self.uncross).rejection == .marketStateRefused)
    world.stamp += 1
    for key in [KeyID.admin, KeyID(1)] {
      #expect(world.run(Self.uncross, key: key).rejection == .permissionMissing)
    }
    world.begin([Self.uncross, Self.call])
    world.stamp += 5_000_000
    #expect(world.run(Self.uncross).rejection == .marketStateRefused)
  }

  @Test
  func `a long delisting continues in later entries, also after a restart, and blocks reopening`()
    throws
  {
    var hashes: [[UInt128]] = []
    for restarts in [false, true] {
      var world = world()
      world.begin(
        (0..<8).map { World.limit(2 - $0 % 3, .buy, 100, at: 1_000 + Int64($0), id: "o\($0)") })
      world.exchange.countdownCancelsMax = 2
      #expect(
        world.run(.delistSymbol(DelistSymbol(symbol: World.first, time: 0))) == .delisted(orders: 8)
      )
      for command in [
        Self.call, .setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .trading)),
        .delistSymbol(DelistSymbol(symbol: World.first, time: nil)),
      ] {
        #expect(world.run(command).rejection == .delistingUnfinished)
      }
      world.begin([World.cancel(2, order: 4)])
      var (expired, seen): ([[Int64]], [UInt128]) = ([], [])
      while world.exchange.nextDeadline != nil, expired.count < 5 {
        if restarts { world.exchange = try Exchange(loading: world.rows) }
        world.exchange.countdownCancelsMax = 2
        world.passTime()
        expired.append(
          world.lastEvents.compactMap {
            if case .orderClosed(let one, _) = $0 { one.id.value } else { nil }
          })
        seen.append(world.collect())
      }
      #expect(expired == [[3, 5], [6, 7], [8]])
      #expect(world.run(Self.call) == .done)
      hashes.append(seen)
    }
    #expect(hashes[0] == hashes[1])
  }
}
