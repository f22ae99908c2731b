// EventCodecTests: every kind of event round-trips, and corrupt bytes are rejected.

import Schema
import Testing
import Wire

@Suite struct EventCodecTests {
  private static let stamp: Int64 = 1_795_237_445_123_456

  private static func order(_ id: Int64, plain: Bool = true) -> OrderView {
    var order = OrderView(
      symbol: SymbolID(1), id: OrderID(id), account: AccountID(1001),
      clientOrderID: ShortText("own-\(id)") ?? .empty, side: .sell, type: .limit, timeInForce: .gtc,
      status: .partiallyFilled, price: 60_000_00000000, quantity: 5, executed: 2, executedQuote: 9,
      createdAt: stamp - 77, updatedAt: stamp, workingAt: stamp - 77, makerRate: 1, takerRate: 2)
    if !plain {
      order.workingAt = -1
      order.extras.list = OrderListID(7)
      order.extras.terms.stopPrice = 3
    }
    return order
  }

  private static let orders: [Event] = [
    .orderAccepted(order(1)),
    .orderClosed(order(2), cancelClientOrderID: ShortText("cancel") ?? .empty),
    .orderClosed(order(3, plain: false), cancelClientOrderID: .empty),
    .orderTriggered(order(4, plain: false)),
    .trade(
      Trade(
        symbol: SymbolID(1), id: TradeID(8), price: 3, quantity: 4, quoteQuantity: 5,
        maker: order(5), taker: order(6, plain: false), makerFee: 6, takerFee: 7,
        makerFeeAsset: AssetID(1), takerFeeAsset: AssetID(2), stamp: stamp)),
    .matchPrevented(
      PreventedMatch(
        symbol: SymbolID(1), id: PreventedMatchID(1), price: 2, mode: .decrement,
        group: TradeGroupID(3), maker: order(7), taker: order(8), makerQuantity: 4,
        takerQuantity: 5, stamp: stamp)),
    .orderAmended(
      Amendment(
        order: order(9), originalClientOrderID: ShortText("was") ?? .empty, originalQuantity: 10,
        execution: ExecutionID(11), stamp: stamp)),
    .orderRejected(order(-1, plain: false), reason: .insufficientBalance),
    .listChanged(
      OrderListView(
        id: OrderListID(1), account: AccountID(1001), symbol: SymbolID(1), kind: .oco,
        statusType: .execStarted, status: .executing, clientListID: ShortText("list") ?? .empty,
        createdAt: 1, updatedAt: 2,
        legs: [ListLeg(order: OrderID(1), clientOrderID: ShortText("leg") ?? .empty)])),
  ]

  private static var settings: ExchangeSettings {
    var settings = ExchangeSettings()
    settings.behaviour = 3
    settings.disabledFeatures = [.icebergs, .deposits]
    settings.limits.maxOrders = 4
    settings.discount = DiscountSettings(asset: AssetID(3), factor: 5)
    return settings
  }

  private static let others: [Event] = [
    .balanceChanged(
      BalanceChange(account: AccountID(1), asset: AssetID(2), free: -(1 << 61), locked: 0)),
    .fundsMoved(
      FundsMoved(
        account: AccountID(1001), asset: AssetID(2), amount: -3, id: "é", stamp: stamp)),
    .withdrawalChanged(
      Withdrawal(
        id: "w", account: AccountID(1001), asset: AssetID(1), amount: 2, fee: 1, network: "ETH",
        address: "0x1", state: .sent, note: "hash", requestedAt: 4, updatedAt: 5)),
    .withdrawalChanged(FundsTests.fullWithdrawal),
    .commissionChanged(
      AccountCommission(account: .operator, symbol: SymbolID(1), commission: .ended)),
    .discountChanged(DiscountSettings(asset: AssetID(3), factor: 75_000_000)),
    .settingsChanged(settings),
    .assetAdded(AssetInfo(id: AssetID(1), name: "BTC", scale: 8, orderMax: 9)),
    .symbolChanged(
      SymbolInfo(
        id: SymbolID(1), name: "BTCUSDT", base: AssetID(1), quote: AssetID(2), status: .halt,
        filters: SymbolFilters(
          minPrice: 1, maxPrice: 2, tickSize: 3, minQuantity: 4, maxQuantity: 5, stepSize: 6),
        makerRate: 7, takerRate: 8, offersDiscount: true)),
    .accountChanged(
      AccountInfo(
        id: AccountID(1001), name: "ada", permissions: .trade, limits: .standard, createdAt: 4,
        tradeGroup: TradeGroupID(1), parent: AccountID(1002), usesDiscount: true)),
    .keyChanged(
      KeyInfo(
        id: KeyID(1), account: AccountID(1001), apiKey: "k", sealedSecret: [], permissions: .trade,
        revoked: true, createdAt: 2)),
    .keyChanged(
      KeyInfo(
        id: KeyID(1), account: AccountID(1001), apiKey: "k", sealedSecret: [], permissions: .trade,
        revoked: true, createdAt: 2, terms: KeyTermsTests.fullTerms)),
  ]

  private static func encoded(_ events: [Event]) -> [UInt8] {
    var bytes = PackedBytes()
    for event in events { EventCodec.encode(event, at: stamp, into: &bytes) }
    return bytes[0..<bytes.count]
  }

  @Test func `events of every kind round-trip in order`() throws {
    let all = Self.orders + Self.others
    var reader = ByteReader(Self.encoded(all))
    #expect(try EventCodec.decode(&reader, at: Self.stamp) == all)
  }

  @Test func `an API key's secret is not encoded`() throws {
    var key = KeyInfo(
      id: KeyID(1), account: AccountID(1001), apiKey: "k", sealedSecret: [1, 2, 3],
      permissions: .trade, revoked: false, createdAt: 2)
    var reader = ByteReader(Self.encoded([.keyChanged(key)]))
    key.sealedSecret = []
    #expect(try EventCodec.decode(&reader, at: Self.stamp) == [.keyChanged(key)])
  }

  @Test func `a truncated event or an unknown kind is rejected`() {
    for event in Self.orders + Self.others {
      let bytes = Self.encoded([event])
      for count in 1..<bytes.count {
        var reader = ByteReader(Array(bytes[..<count]))
        #expect(throws: WireError.self) { try EventCodec.decode(&reader, at: Self.stamp) }
      }
      var reader = ByteReader([0] + bytes)
      #expect(throws: WireError.self) { try EventCodec.decode(&reader, at: Self.stamp) }
    }
  }

  @Test
  func `all events except level changes are numbered, twice if they concern two orders`() {
    let level = LevelChange(symbol: SymbolID(1), side: .buy, price: 1, quantity: 2, updateID: 3)
    let entry = EntryEvents(
      index: 5, stamp: 6, [.levelChanged(level), Self.orders[4], Self.orders[0], Self.orders[5]])
    #expect(entry.events.map(\.ordinal) == [0, 2, 3])
  }

  @Test func `an event number parses, also with surrounding spaces or without its ordinal`() {
    let number = EventNumber(index: 12, ordinal: 3)
    #expect(EventNumber(number.description) == number)
    #expect(EventNumber(" 12-3 ") == number)
    #expect(EventNumber("12") == EventNumber(index: 12, ordinal: 0))
    for text in [
      "", "-", "12-", "-3", "1-2-3", "+1", "1.5", "99999999999999999999", "1-4294967296",
      "18446744073709551615-4294967295",
    ] {
      #expect(EventNumber(text) == nil, "\(text)")
    }
  }

  @Test func `a reader's position parses, and a bare number has no timestamp`() {
    let number = EventNumber(index: 12, ordinal: 3)
    let mark = EventMark(number, time: 1_766_434_798_123_456)
    #expect(mark.description == "12-3-1766434798123456")
    #expect(EventMark(mark.description) == mark)
    #expect(EventMark(" 12-3-1766434798123456 ") == mark)
    #expect(EventMark("12-3") == EventMark(number))
    #expect(EventMark("12") == EventMark(EventNumber(index: 12, ordinal: 0)))
    for text in ["", "12-3-", "12-3-4-5", "12-3-x", "12-3--4", "-3-4"] {
      #expect(EventMark(text) == nil, "\(text)")
    }
  }
}
