// RestoreTests: the ids that a restored exchange issues, and its rows.
//
// Not here: holds (RestoreHoldTests), market data (MarketTests), real nodes (Tests/Cluster/test_restore_ids.py).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

extension World {
  /// Continues from a copy of `backup`, as a cluster that resumes at `time`.
  init(restoring backup: RowTable, at time: Int64) throws {
    self.init(horizon: .short)
    for (key, value) in backup.rows { rows.replace(key, value) }
    exchange = try Exchange(loading: rows, horizon: .short)
    beginRestore(at: World.start)
    stamp = time
    passTime()
  }

  /// Applies the first entry of a new cluster.
  mutating func beginRestore(lastIndex: UInt64 = 7, at time: Int64, mark: RestoreMark? = nil) {
    var events = EventBatch()
    events.begin(index: lastIndex + 1, stamp: time)
    exchange.applyRestore(lastIndex: lastIndex, stamp: time, mark: mark, &events)
  }
}

@Suite struct RestoreTests {
  /// The start of 2030.
  private static let later: Int64 = 1_893_456_000_000_000

  private static func backup() -> RowTable {
    var world = World(horizon: .short)
    let tier = FeeTier(volume: 0, maker: 1, taker: 2)
    world.begin(
      World.setUp() + [
        .setFeeSchedule(FeeSchedule(asset: World.quote, tiers: [tier])),
        .users(UserTests.add(ShortHash(bits: 1), .newAccount)),
        World.limit(0, .sell, 1_000_000, at: 10_000, id: "kept"),
        World.limit(1, .buy, 100, at: 10_000, id: "filled"),
      ])
    return world.rows
  }

  /// Makes a new customer trade on two days, and returns the ids that this issues, each with its kind.
  private static func issue(_ world: inout World) throws -> Set<String> {
    var (ids, account, key) = (Set<String>(), AccountID.operator, KeyID.admin)
    func run(_ command: Command, key: KeyID? = nil) -> Reply {
      let reply = world.run(command, key: key)
      #expect(reply.rejection == nil, "\(command)")
      for event in world.lastEvents {
        for (kind, id) in issued(by: event) {
          #expect(id < 1 << 53)
          ids.insert("\(kind) \(id)")
        }
      }
      return reply
    }
    let create = CreateAccount(
      name: "new\(world.stamp)", permissions: .trade, limits: .standard, apiKey: "k\(world.stamp)",
      sealedSecret: [1])
    if case .account(let id, let own) = run(.createAccount(create)) { (account, key) = (id, own) }
    _ = run(.users(UserTests.add(ShortHash(bits: UInt128(world.stamp)), .account(account))))
    _ = run(
      .deposit(
        ManualMovement(account: account, asset: World.quote, amount: 1 << 30, id: "\(world.stamp)"))
    )
    for (day, price) in [(0, 10_000), (1, 10_000), (0, 9_000)] as [(Int64, Int64)] {
      world.stamp += day * 86_400_000_000 + 1
      let order = PlaceOrder(
        account: account, symbol: World.first, side: .buy, type: .limit, timeInForce: .gtc,
        quantity: 1_000, quoteOrderQuantity: 0, price: price,
        clientOrderID: World.text("o\(world.stamp)"))
      #expect(run(.placeOrder(order), key: key).placed?.order.account == account)
    }
    return ids
  }

  private static func issued(by event: Event) -> [(String, UInt64)] {
    switch event {
    case .accountChanged(let account): [("account", account.id.value)]
    case .keyChanged(let key): [("key", key.id.value)]
    case .users(.userChanged(let user)): [("user", user.id.value)]
    case .users(.recorded(let record)): [("record", record.number)]
    case .orderAccepted(let order): [("order", UInt64(order.id.value))]
    case .trade(let trade): [("trade", UInt64(trade.id.value))]
    case .levelChanged(let change): [("depth", UInt64(change.updateID))]
    default: []
    }
  }

  @Test func `no id is issued twice in any sequence of restores`() throws {
    var backups = [Self.backup()]
    var original = World(horizon: .short)
    original.exchange = try Exchange(loading: backups[0], horizon: .short)
    var seen = try Self.issue(&original)
    #expect(Set(seen.map { $0.prefix { $0 != " " } }).count == 7)
    var random = SeededRandom(test: 1)
    for round in 0..<12 as Range<Int64> {
      let source = backups[Int(random.pick(0...Int64(backups.count - 1)))]
      var world = try World(restoring: source, at: Self.later + round * 2 * 86_400_000_000)
      // Some clusters are restored again before they have issued an id.
      let ids = random.chance(25) ? [] : try Self.issue(&world)
      #expect(seen.isDisjoint(with: ids), "round \(round)")
      seen.formUnion(ids)
      let hash = world.collect()
      let loaded = try Exchange(loading: world.rows, horizon: .short)
      #expect(loaded.stateHash == hash && world.rows.hash == hash, "round \(round)")
      #expect(loaded.checkInvariants() == [] && world.exchange.checkInvariants() == [])
      #expect(loaded.nextAccount == world.exchange.nextAccount)
      backups.append(world.rows)
    }
  }

  @Test func `an exchange rebuilt from rows issues the same ids as the restored one`() throws {
    var world = try World(restoring: Self.backup(), at: Self.later)
    _ = try Self.issue(&world)
    world.collect()
    var twin = World(horizon: .short)
    twin.exchange = try Exchange(loading: world.rows, horizon: .short)
    twin.stamp = world.stamp
    let (ids, same) = (try Self.issue(&world), try Self.issue(&twin))
    let (hash, sameHash) = (world.collect(), twin.collect())
    #expect(ids == same && hash == sameHash)
  }

  @Test func `a lost id is rejected although its ordinal is in use again`() throws {
    let backup = Self.backup()
    let lost = try Exchange(loading: backup, horizon: .short).nextAccount
    var world = try World(restoring: backup, at: Self.later)
    let next = world.exchange.nextAccount
    _ = try Self.issue(&world)
    #expect(SerialID.ordinal(of: next.value) == lost.value)
    let deposit = ManualMovement(account: lost, asset: World.quote, amount: 1, id: "lost")
    #expect(world.run(.deposit(deposit)) == .rejected(.accountUnknown))
    #expect(world.run(.users(.eraseUser(UserID(2)))) == .rejected(.userUnknown))
    #expect(world.exchange.account(of: KeyID(4)) == nil)
    #expect(world.exchange.account(of: KeyID(3)) == World.account(2))
  }

  @Test func `a market that is added again does not repeat its order ids`() throws {
    var world = try World(restoring: Self.backup(), at: Self.later)
    world.begin(World.bridge(accounts: 1, funds: 1_000))
    let order = world.run(World.limit(0, .sell, 100, at: 100, id: "a", symbol: World.third))
    #expect(try #require(order.placed).order.id.value > 1 << 40)
  }

  @Test func `a link for a lost version of a user's credentials stays invalid`() throws {
    let link = Command.users(.issueLink(IssueLink(user: UserID(1), version: 1, details: "")))
    var versions: Set<UInt32> = [1, 2]
    for second in 0..<2 as Range<Int64> {
      var world = try World(restoring: Self.backup(), at: Self.later + second * 1_000_000)
      #expect(world.run(link) == .done)
      for case .users(.userChanged(let user)) in world.lastEvents {
        versions.insert(user.version)
      }
    }
    #expect(versions.count == 4)
  }

  @Test func `the skipped trade ids do not move an anchor`() throws {
    var anchors: [[UInt8]?] = []
    for isRestored in [false, true] {
      var world = World(horizon: .short, version: 23)
      world.stamp = Self.later
      world.begin(
        World.setUp() + [
          World.limit(0, .sell, 100, at: 10_000, id: "a"),
          World.limit(1, .buy, 100, at: 10_000, id: "b"), World.protect(at: 20_000, band: 500),
        ])
      if isRestored { world.beginRestore(at: world.stamp) }
      world.stamp += 120_000_000
      world.passTime()
      world.collect()
      anchors.append(world.rows.row(EngineRows.anchorKey(World.first)))
    }
    let prices = try anchors.map { try EngineRows.decodeAnchor(value: try #require($0)).price }
    #expect(prices == [20_000, 20_000])
  }

  @Test func `unused addresses are retired, and an erasure's refund waits for its network`()
    throws
  {
    var world = World()
    world.begin()
    _ = UserTests.users(&world)
    FundsTests.createRows(&world)
    var erasure = EventBatch()
    erasure.begin(index: 8, stamp: world.stamp)
    world.beginRestore(at: world.stamp)
    let isErased = world.exchange.erase(again: UserID(5), stamp: world.stamp, &erasure)
    world.passTime()
    func cancels(_ events: some Sequence<Event>) -> Bool {
      events.contains {
        if case .withdrawalChanged(let one) = $0 { one.state == .cancelled } else { false }
      }
    }
    #expect(isErased && !cancels(erasure.events) && !cancels(world.lastEvents))
    let epoch = try RestoreHoldTests.epoch(&world)
    let confirm = ConfirmRestore(epoch: epoch, step: .network, network: FundsTests.network.name)
    #expect(world.run(.funds(.custody(.confirmRestore(confirm)))) == .done)
    #expect(cancels(world.lastEvents))
    let take = FundsCommand.takeAddress(World.account(1), network: FundsTests.network.name)
    #expect(world.run(.funds(take)) == .rejected(.addressesOut))
  }

  @Test func `the first entry reports the first index that was recorded, once`() throws {
    var world = World(horizon: .short)
    world.exchange = try Exchange(loading: Self.backup(), horizon: .short)
    #expect(world.exchange.nextDeadline == nil)
    world.beginRestore(lastIndex: 7, at: 8)
    world.beginRestore(lastIndex: 9, at: 8)
    #expect(world.exchange.nextDeadline == 0)
    world.passTime()
    guard case .restored(let restore)? = world.lastEvents.first else {
      Issue.record("the first event is not the restore: \(world.lastEvents)")
      return
    }
    #expect(restore.lastIndex == 7 && restore.lastTime == 8)
    world.passTime()
    #expect(world.lastEvents.isEmpty && world.exchange.nextDeadline == nil)
  }

  @Test(arguments: [0, 1 << 56 - 1 - 2 * 86_400_000_000] as [Int64])
  func `ids stay valid whatever the clock shows`(time: Int64) throws {
    var world = try World(restoring: Self.backup(), at: max(time, World.start))
    #expect(try !Self.issue(&world).contains("user 2"))
    #expect(world.collect() == (try Exchange(loading: world.rows).stateHash))
  }
}
