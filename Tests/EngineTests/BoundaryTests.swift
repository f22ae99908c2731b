// BoundaryTests: generated names, counters, prices and stored keys at the limits of their types.
// Not here: extreme command fields (ExtremeValueTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

@Suite struct BoundaryTests {
  @Test func `a generated account name stays readable if every shorter one is taken`() throws {
    var world = World()
    let taken = (2...CommandCodec.Limit.name).map { "c1" + String(repeating: "-", count: $0 - 2) }
    world.begin(
      taken.map {
        .createAccount(
          CreateAccount(
            name: $0, permissions: [], limits: .standard, apiKey: $0, sealedSecret: []))
      })
    let account = World.account(taken.count)
    let added = world.run(.users(.addUser(ApprovalVenue.user(1, .newAccount))))
    #expect(added == .user(UserID(1), account))
    let grouped = world.run(.setTradeGroup(SetTradeGroup(account: account, group: TradeGroupID(1))))
    #expect(grouped == .done)

    let event = try #require(world.lastEvents.first)
    var bytes = PackedBytes()
    EventCodec.encode(event, at: 0, into: &bytes)
    var reader = ByteReader(bytes[0..<bytes.count])
    #expect(try EventCodec.decode(&reader, at: 0) == [event])
    let hash = world.collect()
    #expect(try Exchange(loading: world.rows).stateHash == hash)
  }

  @Test func `an order beyond the highest possible rate limit is rejected`() throws {
    var world = World()
    world.begin(World.setUp(limits: OrderLimits(per10Seconds: .max, perDay: .max)))
    world.run(World.limit(0, .buy, 100, at: 10_000, id: "a"))
    world.collect()
    // The row ends with the day's count.
    let key = EngineRows.orderCounts(account: World.account(0))
    let row = try #require(world.rows.row(key))
    world.rows.replace(key, row.dropLast(4) + [0xFF, 0xFF, 0xFF, 0xFE])
    world.exchange = try Exchange(loading: world.rows)
    #expect(world.run(World.limit(0, .buy, 100, at: 10_000, id: "b")).placed?.counts.inDay == .max)
    #expect(
      world.run(World.limit(0, .buy, 100, at: 10_000, id: "c")).rejection == .tooManyOrdersDay)
  }

  @Test func `a stored deposit address that is too long is an error`() {
    let rows = World().rows
    let address = String(repeating: "a", count: 5_000)
    let row = EngineRows.row(
      DepositAddress(account: .operator, network: "BTC", address: address, tag: ""))
    rows.replace(row.key, row.value)
    #expect(throws: WireError.invalid("address row")) { _ = try Exchange(loading: rows) }
  }

  @Test func `a field beyond its 16-bit length fails the round trip`() {
    let text = String(repeating: "é", count: 1 << 15)
    let commands: [Command] = [
      .revokeKey(RevokeKey(apiKey: text)),
      .genesis(GenesisMark(clusterID: "a", hash: Array(text.utf8))),
      .funds(.addAddresses(AddAddresses(network: "BTC", addresses: [text]))),
      .funds(.release(id: "a", note: text)),
      .funds(.custody(.screen(ScreeningItem(.deposit, id: "a"), passes: false, reason: text))),
      .users(.setProfile(UserID(1), profile: Array(text.utf8))),
      .users(
        .setCredentials(
          SetCredentials(
            user: UserID(1), version: 1, change: .name(.none, profile: [], before: Array(text.utf8))
          ))),
    ]
    let header = CommandHeader(
      requestID: RequestID(0, 0, 0, 1), key: .admin, timestamp: 0, deadline: 0)
    for command in commands {
      #expect(!CommandCodec.roundTrips(Request(header: header, command: command)))
    }
  }

  @Test func `a bare book has no depth above its highest price`() {
    var book = BareBook()
    let highest = Int64.max - (1 << 22)
    _ = book.place(1, isBuy: true, price: highest, quantity: 5, rests: true)
    let depths = [highest, highest + 1, .max].map { book.depth(isBuy: true, at: $0) }
    #expect(depths == [5, 0, 0])
    let best = book.best(isBuy: true)
    #expect(best == highest)
  }
}
