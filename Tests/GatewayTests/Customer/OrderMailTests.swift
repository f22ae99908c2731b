// OrderMailTests: which changes of orders are emailed, how they are combined, and how a new leader continues.

import Schema
import Testing

@testable import Gateway
@testable import Market

/// A leader's `OrderMails`, whose steps run on a venue.
private final class Leader {
  private let venue: Venue
  private var mails: OrderMails

  init(_ fixture: CustomerFixture, customersMax: Int = 1000) {
    venue = fixture.venue
    let composer = MailComposer(
      venue: "Castle", site: CustomerFixture.site, vault: fixture.vault, translations: .builtIn)
    mails = OrderMails(composer, customersMax: customersMax)
  }

  /// Lets time pass, and returns the emails until no step is due or there are `limit` of them.
  func run(after time: Int64 = OrderMails.delay, limit: Int = .max) throws -> [Mail] {
    venue.time += time
    var sent: [Mail] = []
    while sent.count < limit, let step = mails.step(at: venue.time, hasUnsent: false) {
      var result = OrderMails.Result.recorded
      switch step {
      case .read(let read): result = try read(venue.model)
      case .record(let note): try venue.administer(.users(.note(note)))
      }
      let batch = mails.receive(result, at: venue.time)
      #expect(batch.count <= OrderMails.mailsPerStep)
      sent += batch
    }
    return sent
  }
}

struct OrderMailTests {
  private static let coin: Int64 = 100_000_000

  private let fixture: CustomerFixture
  /// The API key of the other side of each trade.
  private let maker = Venue.bobKey
  private var venue: Venue { fixture.venue }

  init() throws {
    fixture = try CustomerFixture(mails: true)
    try trade(at: 80)
  }

  /// Creates a customer with 20 BTC, and returns their API key.
  private func trader(_ login: String) throws -> String {
    let id = "n\(venue.model.appliedIndex)"
    let apiKey = id + String(repeating: "K", count: 64 - id.count)
    let create = CreateAccount(
      name: id, permissions: [.trade], limits: .standard, apiKey: apiKey,
      sealedSecret: venue.secrets.seal(Array(RESTFixture.secret.utf8)))
    try venue.administer(.createAccount(create))
    let account = try #require(fixture.directory.account(named: id)).id
    let asset = try #require(venue.model.catalog.asset(named: "BTC")).id
    try venue.administer(
      .deposit(ManualMovement(account: account, asset: asset, amount: 20 * Self.coin, id: id)))
    let name = try #require(LoginName(login))
    let (seal, key) = PersonalDataCipher.generate(fixture.vault)
    let add = AddUser(
      owner: .account(account), state: .active, roles: [], level: 0,
      name: fixture.vault.hash(of: name), secrets: UserSecrets(key: key),
      profile: seal.seal(Profile(login: name.text)))
    try venue.administer(.users(.addUser(add)))
    return apiKey
  }

  private func send(_ key: String, _ method: String, _ path: String, _ query: String) throws {
    venue.time += 1
    let action = venue.action(method, "/api/v3/" + path, "symbol=BTCUSDT&" + query, key: key)
    let response = venue.finish(action)
    try #require(response.status == 200, "\(response.text)")
  }

  private func place(
    _ key: String, _ side: Side, at price: Int, stop: Int? = nil, _ rest: String = "timeInForce=GTC"
  ) throws {
    let type = stop.map { "STOP_LOSS_LIMIT&stopPrice=\($0)" } ?? "LIMIT"
    try send(
      key, "POST", "order", "side=\(side.text)&type=\(type)&price=\(price)&quantity=1&\(rest)")
  }

  private func trade(at price: Int) throws {
    try place(maker, .buy, at: price)
    try place(maker, .sell, at: price, "timeInForce=GTC&selfTradePreventionMode=NONE")
  }

  private func delist() throws {
    venue.time += 1
    let symbol = try #require(venue.model.catalog.symbol(named: "BTCUSDT")).id
    try venue.administer(.delistSymbol(DelistSymbol(symbol: symbol, time: 0)))
  }

  @Test func `says why a stop rests and why an order ended`() throws {
    let (ada, leader) = (try trader("ada@example.com"), Leader(fixture))
    try place(ada, .sell, at: 72, stop: 79)
    try trade(at: 60)
    try place(ada, .sell, at: 65)
    try place(maker, .buy, at: 65)
    try place(ada, .sell, at: 61)
    try place(ada, .buy, at: 61, "timeInForce=IOC&selfTradePreventionMode=EXPIRE_MAKER")
    #expect(try leader.run(after: 0).isEmpty)
    let mail = try #require(try leader.run().first)
    let paragraphs = mail.text.split(separator: "\n\n").map { $0.split(separator: "\nWhen")[0] }
    #expect(
      paragraphs == [
        "Some of your orders were not filled as placed.",
        """
        Order 3: Sell 1 BTC/USDT, of which 0 filled
        The stop triggered, but could not fill completely at 72 USDT or better. The rest stays open at \
        that price until it fills or you cancel it.
        """,
        """
        Order 8: Sell 1 BTC/USDT, of which 0 filled
        It expired because it would have traded with one of your own orders.
        """, "See the current state of your orders here:", "https://castle.example/#orders",
      ])
    #expect(mail.to == "ada@example.com" && mail.kind == .announcement && mail.record == nil)
  }

  @Test func `is silent about what the customer expects`() throws {
    let ada = try trader("ada@example.com")
    try place(ada, .sell, at: 90, "timeInForce=IOC")
    try send(
      ada, "POST", "orderList/oco",
      "side=SELL&quantity=1&aboveType=LIMIT_MAKER&abovePrice=90"
        + "&belowType=STOP_LOSS_LIMIT&belowStopPrice=79&belowPrice=70&belowTimeInForce=GTC")
    try place(maker, .buy, at: 74)
    try trade(at: 75)
    #expect(try venue.model.openOrderPage(nil, nil, from: [], limit: 9).orders.isEmpty)
    #expect(try Leader(fixture).run().isEmpty)
    #expect(try venue.model.records(of: .orderMails, before: nil, limit: 1).isEmpty)
  }

  @Test func `tells a reduction for lack of funds from the owner's amendment`() throws {
    let ada = try trader("ada@example.com")
    try send(
      ada, "POST", "orderList/oto",
      "workingType=LIMIT&workingSide=SELL&workingPrice=81&workingQuantity=1&workingTimeInForce=GTC"
        + "&pendingType=STOP_LOSS_LIMIT&pendingSide=BUY&pendingStopPrice=90&pendingPrice=99"
        + "&pendingQuantity=2&pendingTimeInForce=GTC&pendingClientOrderId=exit")
    try send(
      ada, "PUT", "order/amend/keepPriority",
      "origClientOrderId=exit&newClientOrderId=exit&newQty=1")
    try place(maker, .buy, at: 81)
    let text = try #require(try Leader(fixture).run().first).text
    #expect(text.ranges(of: "reduced to what your balance covered").count == 1)
    #expect(text.contains("Order 4: Buy 0.81"), "\(text)")
  }

  @Test func `sends one email per period, whichever node leads`() throws {
    let (ada, leader) = (try trader("ada@example.com"), Leader(fixture))
    for _ in 0..<12 { try place(ada, .sell, at: 72, stop: 79) }
    try trade(at: 60)
    let first = try leader.run()
    #expect(first.count == 1 && first[0].text.contains("not listed here: 2"))
    try delist()
    let successor = Leader(fixture)
    #expect(
      try leader.run(after: OrderMails.period - 10).isEmpty && successor.run(after: 0).isEmpty)
    let second = try successor.run()
    #expect(second.count == 1 && second[0].digestName != first[0].digestName)
    #expect(second[0].text.contains("delisted") && !second[0].text.contains("triggered"))
    #expect(try Leader(fixture).run(after: OrderMails.period).isEmpty)
  }

  @Test(arguments: [1000, 50]) func `a new leader finishes a crash`(customersMax: Int) throws {
    let names = (0..<150).map { "t\($0)@example.com" }
    let keys = try (names + ["no-address"]).map(trader)
    // Their triggers take several pages of events.
    for _ in 0..<9 { for key in keys { try place(key, .sell, at: 72, stop: 79) } }
    try trade(at: 60)
    let first = try Leader(fixture, customersMax: customersMax).run(limit: 120)
    let successor = Leader(fixture, customersMax: customersMax)
    let rest = try successor.run()
    #expect(first.count == 120 && rest.count == 50 && rest.prefix(20) == first.suffix(20))
    #expect(Set((first + rest).map(\.to)) == Set(names))
    let later = try successor.run(after: OrderMails.period)
    #expect(later.isEmpty == (customersMax == 1000))
    let all = Set(first + rest + later)
    #expect(
      all.map { $0.text.ranges(of: "The stop triggered").count }.reduce(0, +) == 9 * names.count)
  }

  @Test func `an email whose notices are too old has expired, so that it is counted`() throws {
    let (ada, leader) = (try trader("ada@example.com"), Leader(fixture))
    try place(ada, .sell, at: 72, stop: 79)
    try trade(at: 60)
    #expect(try leader.run().map(\.end) == [venue.time + OrderMails.life])
    try delist()
    #expect(try leader.run(after: OrderMails.life).map(\.end) == [venue.time])
  }

  @Test func `every cause has a message`() {
    let causes =
      ExpiryReason.allCases.map(OrderNotice.Cause.ended) + [.selfTrade, .rests, .reduced]
    let messages = Translations.builtIn.messages(in: "en")
    #expect(causes.map(MailComposer.key).filter { messages[$0] == nil }.isEmpty)
  }

  @Test func `the index of entries is bounded, and omits none`() {
    var entries = NoticeEntries(unknownUpTo: 5)
    let indexes = (1...3 * UInt64(NoticeEntries.rangesMax)).map { 10 * $0 }
    for index in indexes { entries.insert(index) }
    #expect((indexes + [0, 5]).allSatisfy { entries.first(from: $0) == $0 })
    let last = indexes[indexes.count - 1]
    #expect(entries.first(from: last - 9) == last && entries.first(from: last + 1) == nil)
    #expect(entries.first(from: 11) == 11, "old ranges are merged")
  }
}
