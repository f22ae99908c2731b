// CodecTests: round trips, corrupt input and random input.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct CodecTests {
  static func request(_ command: Command, _ random: inout SeededRandom) -> Request {
    Request(
      header: CommandHeader(
        requestID: RequestID(random.next(), random.next(), random.next(), random.next()),
        key: KeyID(random.next()), timestamp: Int64(bitPattern: random.next()),
        deadline: Int64(bitPattern: random.next())), command: command)
  }

  static func everyCommand() -> [Command] {
    World.setUp(accounts: 1) + [
      World.limit(0, .buy, 1, at: 2, id: "x", .fok), World.market(1, .sell, 3, id: "y"),
      World.market(1, .buy, 0, quote: 9, id: String(repeating: "z", count: 36)),
      World.cancel(0, order: 7), World.cancel(0, id: "abcdefgh", .onlyNew),
      .cancelAllOrders(
        CancelAllOrders(
          account: World.account(3), symbol: World.second, cancelClientOrderID: .empty)),
      .createKey(
        CreateKey(
          account: World.account(0), permissions: [.trade, .withdraw], apiKey: "k",
          sealedSecret: [UInt8](repeating: 255, count: 256))),
      .createKey(KeyTermsTests.create(KeyTermsTests.fullTerms)),
      .createKey(KeyTermsTests.create(KeyTerms(label: "x"))),
      .revokeKey(RevokeKey(apiKey: "k")), .endListening(EndListening(until: .max)),
      .setOrderLimits(SetOrderLimits(account: World.account(0), limits: .standard)),
      .withdraw(
        ManualMovement(account: World.account(0), asset: World.base, amount: .max, id: "w")),
      .setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .endOfDay)),
      .startAuction(StartAuction(symbol: World.first, period: CallPeriod(duration: 1_000_000))),
      .uncross(Uncross(symbol: World.first, ends: 1)),
      .delistSymbol(DelistSymbol(symbol: World.second, time: MarketSchedule.timeMax)),
      .protectSymbol(
        ProtectSymbol(
          symbol: World.second,
          protection: MarketProtection(
            anchor: 100, volatilityBand: 500, selfTrade: .expireMaker, maxAlgoOrders: 25,
            maxIcebergOrders: 10, maxOrderLists: 25))),
      ForfeitTests.close(givingUp: []), IdentityCheckTests.require(deposits: 1, trading: 2),
      BankTransferTests.book("T", 50), BankTransferTests.save(holder: [7]),
      .setDiscount(DiscountSettings(asset: World.other, factor: 75_000_000)),
      .setDiscount(.none),
      .setSymbolDiscount(SetSymbolDiscount(symbol: World.second, isOffered: true)),
      .setAccountDiscount(SetAccountDiscount(account: World.account(2), isUsed: true)),
      ApprovalVenue.service(1), .setFeeSchedule(.none),
      .setFeeSchedule(
        FeeSchedule(asset: World.quote, tiers: [FeeTier(volume: 0, maker: -1_000, taker: 80_000)])),
    ] + orderCommands() + userCommands() + identityCommands().map { .users(.identity($0)) }
  }

  private static func identityCommands() -> [IdentityCommand] {
    let customer = UserID(4)
    let proof = IdentityProof(identity: ShortHash(bits: 77), startedAt: World.start)
    let new = NewIdentity(proof: proof, sealed: [1, 2])
    let open = OpenSession(
      user: customer, proof: UserTests.code(World.start), scope: .customer,
      token: ShortHash(bits: 7), device: [8], subject: ShortHash(bits: 9))
    return [
      .signUp(ApprovalVenue.user(5_000, .newAccount), new), .logIn(open, proof),
      .link(customer, new), .unlink(customer),
      .reseal([IdentityRehash(old: proof.identity, new: ShortHash(bits: 78))]),
    ]
  }

  private static func userCommands() -> [Command] {
    let create = Command.createKey(KeyTermsTests.create(KeyTermsTests.fullTerms))
    let proven = [
      ProvenCommand(
        proof: Proof(version: 3, factor: .step(.max)), command: create, device: [1, 2]),
      ProvenCommand(proof: Proof(version: 3, factor: .password), command: .users(.useSession)),
    ]
    return UserTests.everyCommand.map { Command.users($0) }
      + [Command.funds(.clearReversal(id: "d", note: "why"))]
      + [
        CorrectionTests.correct("c", 1, from: World.account(0), to: World.account(3)),
        RecoveryTests.recover(version: 1),
      ]
      + CustodyOracleTests.everyCommand.map { Command.funds($0) }
      + FundsTests.everyCommand.map { Command.funds($0) } + proven.map { Command.proven($0) }
  }

  static func orderCommands() -> [Command] {
    let cancel = CancelOrder(
      account: World.account(0), symbol: World.first, orderID: OrderID(7),
      originalClientOrderID: World.text("a"), cancelClientOrderID: World.text("b"),
      restriction: .onlyNew)
    let longest = World.text(String(repeating: "i", count: ShortText.countMax))
    let order = PlaceOrder(
      account: World.account(0), symbol: World.first, side: .buy, type: .stopLossLimit,
      timeInForce: .gtc, quantity: 5, quoteOrderQuantity: 0, price: 6, clientOrderID: longest,
      selfTradePrevention: .transfer, strategyID: 1, strategyType: 2,
      conditional: ConditionalTerms(
        stopPrice: 7, trailingDelta: 100, icebergQuantity: 2, peg: .market, pegLevels: 3))
    return [
      .placeOrder(order),
      .cancelReplace(
        CancelReplace(cancel: cancel, order: order, mode: .allowFailure, overLimit: .cancelOnly)),
      .amendOrder(
        AmendOrder(
          account: World.account(1), symbol: World.second, orderID: nil,
          originalClientOrderID: World.text("x"), quantity: 8, clientOrderID: World.text("y"))),
      .placeOrderList(
        PlaceOrderList(
          account: World.account(1), symbol: World.second, kind: .opoco, clientListID: longest,
          legs: [order, order, order])),
      .cancelOrderList(
        CancelOrderList(
          account: World.account(1), symbol: World.second, list: OrderListID(4),
          clientListID: .empty, cancelClientOrderID: World.text("c"))),
      .batchOrders(
        BatchOrders(
          account: World.account(0), symbol: World.first, cancels: [cancel], orders: [order, order])
      ),
      World.countdown(1, 5_000_000), World.countdown(0, .max, World.second),
      .setTradeGroup(SetTradeGroup(account: World.account(1), group: TradeGroupID(5))),
      .setSelfTradeRules(
        SetSelfTradeRules(
          symbol: World.second,
          rules: SelfTradeRules(allowing: [.expireMaker, .none], standard: .expireMaker))),
    ]
  }

  @Test func `a new order in the first layout decodes correctly`() throws {
    var writer = ByteWriter()
    writer.u64(1001)
    writer.u32(1)
    for byte: UInt8 in [1, 1, 1] { writer.u8(byte) }
    for value: Int64 in [10, 0, 20] { writer.i64(value) }
    writer.u8(0)
    writer.u8(2)
    writer.i64(3)
    writer.i64(4)
    let body = writer.bytes
    var frame = ByteWriter()
    frame.u16(1)
    frame.u16(1)
    frame.u32(UInt32(body.count + 56))
    frame.raw([UInt8](repeating: 0, count: 56))
    frame.raw(body)
    var reader = ByteReader(frame.bytes)
    guard case .placeOrder(let order) = try CommandCodec.decode(&reader).command else {
      Issue.record("not an order")
      return
    }
    #expect(order.selfTradePrevention == .expireMaker)
    #expect(order.price == 20 && order.strategyID == 3 && order.strategyType == 4)
    #expect(order.conditional == .none)
  }

  @Test func `every command round-trips`() throws {
    var random = SeededRandom(test: 1)
    var writer = ByteWriter()
    var requests: [Request] = []
    for command in Self.everyCommand() {
      let request = Self.request(command, &random)
      requests.append(request)
      CommandCodec.encode(request, into: &writer)
    }
    var reader = ByteReader(writer.bytes)
    for request in requests {
      let decoded = try CommandCodec.decode(&reader)
      #expect(decoded == request)
    }
    #expect(reader.left == 0)
  }

  @Test func `an overlong text in a request is detected before it is encoded for the log`() {
    var random = SeededRandom(test: 3)
    for command in Self.everyCommand() {
      #expect(CommandCodec.roundTrips(Self.request(command, &random)))
    }
    let long = String(repeating: "k", count: CommandCodec.Limit.apiKey + 1)
    #expect(!CommandCodec.roundTrips(Self.request(.revokeKey(RevokeKey(apiKey: long)), &random)))
    let asset = AddAsset(name: String(repeating: "A", count: 21), scale: 8)
    #expect(!CommandCodec.roundTrips(Self.request(.addAsset(asset), &random)))
  }

  @Test func `random orders round-trip`() throws {
    var random = SeededRandom(test: 2)
    for _ in 0..<2_000 {
      let view = Self.view(&random)
      var writer = ByteWriter()
      OrderViewCodec.encode(view, into: &writer)
      #expect(writer.count <= OrderViewCodec.bytesMax)
      var reader = ByteReader(writer.bytes)
      #expect(try OrderViewCodec.decode(&reader) == view)
      #expect(reader.left == 0)
    }
  }

  @Test func `every reply round-trips`() throws {
    var random = SeededRandom(test: 3)
    for reply in Self.everyReply(&random) {
      #expect(try ReplyCodec.decode(ReplyCodec.encode(reply, at: 9), at: 9) == reply)
    }
    for reason in Rejection.allCases {
      #expect(
        try ReplyCodec.decode(ReplyCodec.encode(.rejected(reason), at: 9), at: 9)
          == .rejected(reason))
    }
  }

  /// A stored reply that cannot be decoded would prevent every node from restarting.
  @Test func `the longest replies fit the size limit for stored replies`() {
    var random = SeededRandom(test: 6)
    var view = Self.view(&random)
    view.clientOrderID = World.text(String(repeating: "i", count: ShortText.countMax))
    let cancelled = Cancelled(order: view, cancelClientOrderID: view.clientOrderID)
    let leg = ListLeg(order: view.id, clientOrderID: view.clientOrderID)
    let list = OrderListView(
      id: OrderListID(1), account: view.account, symbol: view.symbol, kind: .oco,
      statusType: .allDone, status: .allDone, clientListID: view.clientOrderID, createdAt: 0,
      updatedAt: 0, legs: [leg, leg])
    let two = ReplyCodec.encode(.cancelledAll([cancelled, cancelled], lists: [list]), at: 0).count
    #expect(two * Int(SymbolFilters.openOrdersMax) / 2 <= ReplyCodec.bytesMax)
    let fill = Fill(
      price: 1, quantity: 2, commission: 3, commissionAsset: World.base, trade: TradeID(4))
    let counts = OrderCounts(in10Seconds: 1, inDay: 2)
    let placed = ReplyCodec.encode(
      .placed(Placed(order: view, fills: [fill], counts: counts)), at: 0)
    #expect(placed.count * Exchange.fillsPerReplyMax <= ReplyCodec.bytesMax)
  }

  @Test func `a truncated command or a wrong length is rejected`() {
    var random = SeededRandom(test: 4)
    for command in Self.everyCommand() {
      var writer = ByteWriter()
      CommandCodec.encode(Self.request(command, &random), into: &writer)
      for count in 0..<writer.count {
        #expect(throws: WireError.self) {
          var reader = ByteReader(Array(writer.bytes.prefix(count)))
          _ = try CommandCodec.decode(&reader)
        }
      }
      writer.patch32(at: 4, UInt32(writer.count - 8 + 1))
      writer.u8(0)
      #expect(throws: WireError.self) {
        var reader = ByteReader(writer.bytes)
        _ = try CommandCodec.decode(&reader)
      }
    }
  }

  @Test func `random and corrupt bytes never trap`() {
    var random = SeededRandom(test: 5)
    let replies = Self.everyReply(&random).map { ReplyCodec.encode($0, at: 5) }
    for round in 0..<rounds(30_000) {
      var bytes = (0..<random.pick(0...300)).map { _ in UInt8(random.pick(0...255)) }
      if round % 2 == 0 {
        var writer = ByteWriter()
        let all = Self.everyCommand()
        let command = all[round / 2 % all.count]
        CommandCodec.encode(Self.request(command, &random), into: &writer)
        bytes = writer.bytes
        for _ in 0..<random.pick(1...4) {
          bytes[Int(random.pick(0...Int64(bytes.count - 1)))] = UInt8(random.pick(0...255))
        }
      }
      var reader = ByteReader(bytes)
      _ = try? CommandCodec.decode(&reader)
      reader = ByteReader(bytes)
      _ = try? OrderViewCodec.decode(&reader)
      var reply = replies[round % replies.count]
      reply[Int(random.pick(0...Int64(reply.count - 1)))] = UInt8(random.pick(0...255))
      _ = try? ReplyCodec.decode(reply, at: 5)
      _ = try? ReplyCodec.decode(bytes, at: 5)
      _ = try? EngineRows.decodeBalance(key: bytes, value: bytes)
      _ = try? EngineRows.decodeOpenOrder(key: bytes, value: bytes)
      _ = try? EngineRows.decodeSymbol(key: bytes, value: bytes)
      _ = try? EngineRows.decodeKey(key: bytes, value: bytes)
    }
  }

  static func everyReply(_ random: inout SeededRandom) -> [Reply] {
    let fill = Fill(
      price: 1, quantity: 2, commission: 3, commissionAsset: World.base, trade: TradeID(4))
    let cancelled = Cancelled(order: view(&random), cancelClientOrderID: World.text("c"))
    return [
      .placed(
        Placed(
          order: view(&random), fills: [fill, fill],
          counts: OrderCounts(in10Seconds: 1, inDay: 2))),
      .cancelled(cancelled), .cancelledAll([cancelled, cancelled]), .cancelledAll([]),
      .account(World.account(1), KeyID(9)), .key(KeyID(3)), .asset(World.base),
      .symbol(World.first), .funds(free: -1, repeated: true), .done,
    ] + FundsTests.everyReply + orderReplies(&random)
  }

  private static func orderReplies(_ random: inout SeededRandom) -> [Reply] {
    let cancelled = Cancelled(order: view(&random), cancelClientOrderID: World.text("c"))
    let counts = OrderCounts(in10Seconds: 1, inDay: 2)
    let list = OrderListView(
      id: OrderListID(3), account: World.account(2), symbol: World.first, kind: .otoco,
      statusType: .execStarted, status: .executing, clientListID: World.text("list"),
      createdAt: 5, updatedAt: 6,
      legs: [ListLeg(order: OrderID(1), clientOrderID: World.text("leg"))])
    let ended = ListCancelled(list: list, orders: [cancelled, cancelled])
    let placed = Placed(
      order: view(&random), fills: [], counts: counts,
      preventions: [
        Prevention(
          id: PreventedMatchID(1), maker: OrderID(2), price: 3, makerQuantity: 4, takerQuantity: 5)
      ])
    let amendment = Amendment(
      order: view(&random), originalClientOrderID: World.text("o"), originalQuantity: 9,
      execution: ExecutionID(8), stamp: 7)
    return [
      .placed(placed), .cancelledAll([cancelled], lists: [list]), .cancelledList(ended),
      .listPlaced(
        ListPlaced(
          list: list, orders: [view(&random), view(&random)], fills: [], counts: counts)),
      .amended(Amended(amendment: amendment, list: nil)),
      .amended(Amended(amendment: amendment, list: list)),
      .replaced(Replaced(cancel: .cancelled(cancelled), order: .placed(placed))),
      .replaced(Replaced(cancel: .cancelledList(ended), order: .failed(.filterPrice))),
      .replaced(Replaced(cancel: .failed(.orderUnknown), order: .notAttempted)),
      .batch(cancels: [.cancelledList(ended)], orders: [.placed(placed), .rejected(.filterPrice)]),
    ]
  }

  private static func extras(_ random: inout SeededRandom) -> OrderExtras {
    func any() -> Int64 { Int64(bitPattern: random.next()) }
    var discount = DiscountTerms.none
    if random.chance(50) {
      discount = DiscountTerms(
        maker: UInt32(random.pick(0...10_000_000)), taker: UInt32(truncatingIfNeeded: any()))
    }
    guard random.chance(50) else { return OrderExtras(discount: discount) }
    return OrderExtras(
      terms: ConditionalTerms(
        stopPrice: any(), trailingDelta: UInt32(truncatingIfNeeded: any()),
        icebergQuantity: any(), peg: PegPrice.allCases[Int(random.pick(0...2))],
        pegLevels: random.chance(50) ? UInt8(random.pick(0...255)) : nil), sentPrice: any(),
      trailingSince: any(), prevented: any(), preventedMatch: PreventedMatchID(any()),
      list: OrderListID(any()), amendments: UInt16(truncatingIfNeeded: any()), discount: discount)
  }

  static func view(_ random: inout SeededRandom) -> OrderView {
    func any() -> Int64 { Int64(bitPattern: random.next()) }
    let text = (0..<random.pick(0...36)).map { _ in UInt8(random.pick(0x21...0x7E)) }
    return OrderView(
      symbol: SymbolID(UInt32(truncatingIfNeeded: any())), id: OrderID(any()),
      account: AccountID(UInt64(bitPattern: any())), clientOrderID: ShortText(text) ?? .empty,
      side: random.chance(50) ? .buy : .sell, type: OrderType.allCases[Int(random.pick(0...6))],
      timeInForce: TimeInForce.allCases[Int(random.pick(0...2))],
      selfTradePrevention: SelfTradePrevention.allCases[Int(random.pick(0...5))],
      status: OrderStatus.allCases[Int(random.pick(0...7))],
      expiryReason: ExpiryReason.allCases[Int(random.pick(0...8))], price: any(), quantity: any(),
      quoteOrderQuantity: any(), executed: any(), executedQuote: any(), createdAt: any(),
      updatedAt: any(), workingAt: any(), makerRate: any(), takerRate: any(), strategyID: any(),
      strategyType: any(), extras: extras(&random))
  }
}
