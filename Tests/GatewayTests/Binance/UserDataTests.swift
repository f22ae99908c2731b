// UserDataTests: order and balance events on the user data stream, both live and replayed.

import Schema
import Support
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct UserDataTests {
  private static let permit = UserDataPermit(.signature, key: KeyID(1))
  private static let place = "symbol=BTCUSDT&quantity=1&price=60000&timeInForce=GTC&type=LIMIT"

  /// Returns the live events that the account received after the first `skipped` entries.
  private static func received(
    _ venue: Venue, _ account: UInt64, skipped: Int
  ) throws -> [JSONValue] {
    var followers = UserDataFollowers()
    let key = StreamKey(account: AccountID(account), unit: .millisecond)
    followers.change(key, by: 1)
    var reported: [[UInt8]] = []
    for run in venue.runs.dropFirst(skipped) {
      followers.render(run, venue.model.catalog) { message in
        #expect(message.key == key)
        reported.append(message.payload)
      }
    }
    return try reported.map { try JSONValue.parse($0) }
  }

  private static func fields(_ events: [JSONValue], _ names: String...) -> [String] {
    events.map { event in
      names.map { name in
        switch event[name] {
        case .string(let text)?, .number(let text)?: text
        case .bool(let flag)?: "\(flag)"
        case .null?: "null"
        default: "-"
        }
      }.joined(separator: " ")
    }
  }

  @Test func `a MARKET order is NEW, trades, expires, and one position follows`() throws {
    let venue = try Venue()
    #expect(venue.send("POST", "/api/v3/order", Self.place + "&side=SELL").status == 200)
    venue.quote(.buy, at: 59_000)
    let skipped = venue.runs.count
    let taken = venue.send(
      "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=2&newClientOrderId=m",
      key: Venue.bobKey)
    #expect(taken.status == 200)
    let bob = try Self.received(venue, 1002, skipped: skipped)
    #expect(
      Self.fields(bob, "e", "x", "X", "c", "C", "l", "z", "m", "w") == [
        "executionReport NEW NEW m  0.00000000 0.00000000 false true",
        "executionReport TRADE PARTIALLY_FILLED m  1.00000000 1.00000000 false false",
        "executionReport EXPIRED EXPIRED m  0.00000000 1.00000000 false false",
        "outboundAccountPosition - - - - - - - -",
      ])
    #expect(Self.fields(bob, "n", "N", "t")[0] == "0 null -1")
    #expect(
      Self.fields(bob, "N", "t", "L", "Y", "M")[1] == "BTC 1 60000.00000000 60000.00000000 true")
    let balances = try #require(bob.last?["B"]?.elements)
    #expect(Self.fields(balances, "a").sorted() == ["BTC", "USDT"])
    let alice = try Self.received(venue, 1001, skipped: skipped)
    #expect(
      Self.fields(alice, "e", "x", "X", "m") == [
        "executionReport TRADE FILLED true", "outboundAccountPosition - - -",
      ])
  }

  @Test func `a cancel has its own id in c and the order's in C, and an amendment has the old id`()
    throws
  {
    let venue = try Venue()
    let order = Self.place + "&side=BUY&newClientOrderId=mine"
    #expect(venue.send("POST", "/api/v3/order", order).status == 200)
    let skipped = venue.runs.count
    let amended = venue.send(
      "PUT", "/api/v3/order/amend/keepPriority",
      "symbol=BTCUSDT&origClientOrderId=mine&newClientOrderId=less&newQty=0.5")
    #expect(amended.status == 200)
    let cancelled = venue.send(
      "DELETE", "/api/v3/order",
      "symbol=BTCUSDT&origClientOrderId=less&newClientOrderId=gone")
    #expect(cancelled.status == 200)
    let reported = try Self.received(venue, 1001, skipped: skipped)
    let reports = reported.filter { $0["e"]?.text == "executionReport" }
    #expect(
      Self.fields(reports, "x", "X", "c", "C", "q") == [
        "REPLACED NEW less mine 0.50000000", "CANCELED CANCELED gone less 0.50000000",
      ])
  }

  /// A stream can resume among the events of an earlier version.
  @Test(arguments: [
    (UInt32(6), ["0.00000000", "1.00000000", "1.50000000"]),
    (Behaviour.newest, ["1.50000000", "1.50000000", "1.50000000"]),
  ])
  func `q of an order by quote quantity is constant from version 7`(
    version: UInt32, quantities: [String]
  ) throws {
    let venue = try Venue(version: version)
    for _ in 0..<2 { _ = venue.send("POST", "/api/v3/order", Self.place + "&side=SELL") }
    venue.quote(.buy, at: 59_000)
    let skipped = venue.runs.count
    _ = venue.send(
      "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quoteOrderQty=90000",
      key: Venue.bobKey)
    let reports = try Self.received(venue, 1002, skipped: skipped).filter { $0["x"] != nil }
    #expect(Self.fields(reports, "q") == quantities)
  }

  @Test(arguments: [
    ("type=LIMIT_MAKER&price=60000&quantity=1", "WOULD_MATCH_IMMEDIATELY"),
    ("type=LIMIT_MAKER&price=50000&quantity=100", "INSUFFICIENT_BALANCES"),
    ("type=STOP_LOSS&stopPrice=50000&quantity=0.1", "STOP_PRICE_WOULD_TRIGGER_IMMEDIATELY"),
    ("type=LIMIT_MAKER&pegPriceType=PRIMARY_PEG&quantity=0.1", "OTHER"),
  ])
  func `a cancel-replace reports its rejected new order`(
    order: String, reason: String
  ) throws {
    let venue = try Venue()
    _ = venue.send("POST", "/api/v3/order", Self.place + "&side=SELL", key: Venue.bobKey)
    _ = venue.send(
      "POST", "/api/v3/order",
      "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=IOC&price=60000&quantity=0.1")
    _ = venue.send(
      "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=LIMIT_MAKER&price=50000&quantity=1")
    let skipped = venue.runs.count
    let response = venue.send(
      "POST", "/api/v3/order/cancelReplace",
      "symbol=BTCUSDT&side=BUY&cancelReplaceMode=STOP_ON_FAILURE&cancelOrderId=3"
        + "&cancelNewClientOrderId=gone&newClientOrderId=next&" + order)
    #expect(response.status == 409, "\(response.text)")
    let reports = try Self.received(venue, 1001, skipped: skipped).filter { $0["x"] != nil }
    #expect(
      Self.fields(reports, "x", "X", "r", "c", "i", "w")
        == ["CANCELED CANCELED NONE gone 3 false", "REJECTED REJECTED \(reason) next -1 false"])
  }

  @Test(arguments: [
    ("EXPIRE_TAKER", "3", ["3.00000000 1.00000000 60000.00000000"]),
    ("EXPIRE_MAKER", "0.5", ["1.00000000 0.50000000 30000.00000000"]),
    (
      "EXPIRE_BOTH", "3",
      ["3.00000000 1.00000000 60000.00000000", "1.00000000 1.00000000 60000.00000000"]
    ),
  ])
  func `pl and pY describe the prevented trade, B the expired quantity`(
    mode: String, quantity: String, expected: [String]
  ) throws {
    let venue = try Venue()
    _ = venue.send("POST", "/api/v3/order", Self.place + "&side=SELL")
    venue.quote(.buy, at: 59_000)
    let response = venue.send(
      "POST", "/api/v3/order",
      "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=\(quantity)&selfTradePreventionMode=\(mode)")
    #expect(response.status == 200, "\(response.text)")
    let reports = try Self.received(venue, 1001, skipped: 0)
      .filter { $0["x"]?.text == "TRADE_PREVENTION" }
    #expect(Self.fields(reports, "B", "pl", "pY") == expected)
  }

  @Test func `deposits report their change, and lists report their status before their orders`()
    throws
  {
    let venue = try Venue()
    let start = try Self.received(venue, 1001, skipped: 0)
    #expect(
      Self.fields(start, "e", "a", "d") == [
        "balanceUpdate BTC 10.00000000", "outboundAccountPosition - -",
        "balanceUpdate USDT 1000000.00000000", "outboundAccountPosition - -",
      ])
    let skipped = venue.runs.count
    let list = venue.send(
      "POST", "/api/v3/orderList/oco",
      "symbol=BTCUSDT&side=SELL&quantity=1&aboveType=LIMIT_MAKER&abovePrice=70000"
        + "&belowType=STOP_LOSS&belowStopPrice=50000&listClientOrderId=pair")
    #expect(list.status == 200)
    let reported = try Self.received(venue, 1001, skipped: skipped)
    #expect(
      Self.fields(reported, "e", "c").first == "listStatus OCO"
        && reported.first?["O"]?.elements?.count == 2 && reported.first?["C"]?.text == "pair")
    #expect(reported.count(where: { $0["x"]?.text == "NEW" }) == 2)
  }

  @Test func `balanceUpdate follows the free balance through a withdrawal`() throws {
    let bank = try FundsHistoryTests.Bank()
    let skipped = bank.venue.runs.count
    try bank.withdraw("paid", [(.approved, ""), (.sent, ""), (.confirmed, "")])
    try bank.withdraw("failed", [(.approved, ""), (.failed, "")])
    try bank.run(
      .withdraw(ManualMovement(account: bank.alice, asset: bank.btc, amount: 1, id: "paid")))
    let reported = try Self.received(bank.venue, 1001, skipped: skipped)
    let position = "outboundAccountPosition -"
    let lock = ["externalLockUpdate 3.00050000", "balanceUpdate -3.00050000", position]
    let unlock = "externalLockUpdate -3.00050000"
    let expected = [
      lock, [unlock, position], lock, [unlock, "balanceUpdate 3.00050000", position],
      ["balanceUpdate -0.00000001", position],
    ]
    #expect(Self.fields(reported, "e", "d") == expected.flatMap { $0 })
    let numbers = Self.fields(reported, "sequence").compactMap { EventMark($0)?.number }
    #expect(numbers.count == reported.count && numbers == Set(numbers).sorted())
  }

  @Test func `replayed events match the live ones, with increasing numbers`() throws {
    let venue = try Venue()
    for side in ["SELL", "BUY"] {
      // The second order matches the first, so one account is on both sides of the trade.
      let order = Self.place + "&side=\(side)&selfTradePreventionMode=NONE"
      #expect(venue.send("POST", "/api/v3/order", order).status == 200)
    }
    let live = try Self.received(venue, 1001, skipped: 0)
    var again: [UserDataMessage] = []
    var renderer = UserDataRenderer(
      venue.model.catalog, units: { $0 == AccountID(1001) ? [.millisecond] : [] },
      deliver: { again.append($0) })
    for entry in try venue.model.events(from: 0, of: AccountID(1001), limit: 1000) {
      renderer.render(index: entry.index, stamp: entry.stamp, entry.events.map(\.event))
    }
    #expect(try again.map { try JSONValue.parse($0.json) } == live)
    let numbers = again.map(\.number)
    #expect(numbers == Set(numbers).sorted())
    let marks = Self.fields(live, "sequence").compactMap { EventMark($0) }
    #expect(marks.map(\.number) == numbers && marks.allSatisfy { $0.time != nil })
    #expect(live.count(where: { $0["x"]?.text == "TRADE" }) == 2)
  }

  @Test func `a stream resumes anywhere within an entry that has several rows`() throws {
    let venue = try Venue()
    for number in 0..<150 {
      venue.time += 200_000
      let order =
        "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=GTC&price=20000&quantity=0.01&icebergQty=0.001"
      try #require(
        venue.send("POST", "/api/v3/order", order + "&newClientOrderId=c\(number)").status == 200)
    }
    venue.quote(.buy, at: 19_000)
    let skipped = venue.runs.count
    _ = venue.send(
      "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1.5", key: Venue.bobKey
    )
    let live = Self.fields(try Self.received(venue, 1001, skipped: skipped), "sequence")
    try #require(live.count == 1_501)
    for position in [0, 700, 1_499, 1_500] {
      var subscription = UserDataSubscription(
        account: AccountID(1001), permit: Self.permit, unit: .millisecond,
        after: EventMark(live[position]))
      var (replayed, bytesMax) = ([JSONValue](), 16 << 10)
      while subscription.isBehind {
        let page = try subscription.take(subscription.nextPage(venue.model))
        #expect(page.count < 1_000 && page.dropLast().joined().count < bytesMax)
        bytesMax *= 2
        replayed += try page.map { try JSONValue.parse(Array($0)) }
      }
      #expect(Self.fields(replayed, "sequence").elementsEqual(live.dropFirst(position + 1)))
    }
  }

  @Test func `resuming after an event returns the rest in pages, then live events`() throws {
    let venue = try Venue()
    for number in 0..<300 {
      let order = Self.place + "&side=SELL&newClientOrderId=c\(number)"
      #expect(venue.send("POST", "/api/v3/order", order).status == 200)
      let cancel = "symbol=BTCUSDT&origClientOrderId=c\(number)"
      #expect(venue.send("DELETE", "/api/v3/order", cancel).status == 200)
      venue.time += 200_000
    }
    let live = try Self.received(venue, 1001, skipped: 0)
    let numbers = Self.fields(live, "sequence").compactMap { EventMark($0) }
    for skipped in [1, 2, live.count - 1, live.count] {
      var subscription = UserDataSubscription(
        account: AccountID(1001), permit: Self.permit, unit: .millisecond,
        after: numbers[skipped - 1])
      var reported: [JSONValue] = []
      while subscription.isBehind {
        let isTaken = subscription.accepts(EventNumber(index: 1 << 40, ordinal: 0))
        #expect(!isTaken)
        let page = subscription.nextPage(venue.model)
        reported += try subscription.take(page).map { try JSONValue.parse(Array($0)) }
      }
      #expect(reported == Array(live[skipped...]))
      let isRepeated = subscription.accepts(numbers[live.count - 1].number)
      let isNew = subscription.accepts(EventNumber(index: 1 << 40, ordinal: 0))
      #expect(!isRepeated && isNew)
    }
    var late = UserDataSubscription(
      account: AccountID(1001), permit: Self.permit, unit: .millisecond,
      after: EventMark(EventNumber(index: 0, ordinal: 0)))
    let page = late.nextPage(venue.model)
    #expect(page.status == 410)
    #expect(throws: UserDataSubscription.PageFailure.self) { try late.take(page) }
    // Resume from an event beyond the end of the log, as after the exchange was rolled back.
    let early = UserDataSubscription(
      account: AccountID(1001), permit: Self.permit, unit: .millisecond,
      after: EventMark(EventNumber(index: UInt64(venue.runs.count) + 1, ordinal: 0)))
    #expect(early.nextPage(venue.model).status == 400)
    // The same applies once the log reaches that event number again.
    var other = numbers[5]
    other.time? -= 1
    var replaced = UserDataSubscription(
      account: AccountID(1001), permit: Self.permit, unit: .millisecond, after: other)
    let rejection = replaced.nextPage(venue.model)
    #expect(rejection.status == 400 && field(rejection, "code") == "-1130")
    #expect(throws: UserDataSubscription.PageFailure.self) { try replaced.take(rejection) }
    #expect(replaced.isClaimed)
  }

  @Test func `a subscriber that misses live events from one that it has had reads the later ones`()
    throws
  {
    let venue = try Venue()
    for side in ["SELL", "BUY"] {
      #expect(venue.send("POST", "/api/v3/order", Self.place + "&side=\(side)").status == 200)
    }
    let live = try Self.received(venue, 1001, skipped: 0)
    let numbers = Self.fields(live, "sequence").compactMap { EventMark($0)?.number }
    var subscription = UserDataSubscription(
      account: AccountID(1001), permit: Self.permit, unit: .millisecond)
    _ = subscription.accepts(numbers[1])
    subscription.fallBehind(at: numbers[0])
    #expect(subscription.isBehind)
    let page = try subscription.take(subscription.nextPage(venue.model))
    #expect(try page.map { try JSONValue.parse(Array($0)) } == Array(live[2...]))
  }

  @Test func `a slow subscriber switches to pages at the first event that did not fit`()
    throws
  {
    let venue = try Venue()
    for side in ["SELL", "BUY"] {
      #expect(venue.send("POST", "/api/v3/order", Self.place + "&side=\(side)").status == 200)
    }
    let live = try Self.received(venue, 1001, skipped: 0)
    let numbers = Self.fields(live, "sequence").compactMap { EventMark($0)?.number }
    for room in live.indices {
      var subscription = UserDataSubscription(
        account: AccountID(1001), permit: Self.permit, unit: .millisecond)
      var reported: [JSONValue] = []
      for (at, number) in numbers.enumerated() {
        if subscription.accepts(number, hasCapacity: at != room) { reported.append(live[at]) }
      }
      #expect(subscription.isBehind)
      while subscription.isBehind {
        let page = subscription.nextPage(venue.model)
        reported += try subscription.take(page).map { try JSONValue.parse(Array($0)) }
      }
      #expect(reported == live)
    }
  }

  @Test func `the cost of a batch depends on its events, not on the number of subscribers`() throws
  {
    let venue = try Venue()
    let run = try #require(venue.runs.last)
    var followers = UserDataFollowers()
    for account: UInt64 in 5000..<25_000 {
      followers.change(StreamKey(account: AccountID(account), unit: .millisecond), by: 1)
    }
    let time = ContinuousClock().measure {
      for _ in 0..<500 { followers.render(run, venue.model.catalog) { _ in } }
    }
    #expect(time < .seconds(1))
  }

  @Test func `a subscription lasts while one of its permits is valid, and reports each expiry`()
    throws
  {
    let venue = try Venue()
    let catalog = venue.model.catalog
    let key = try #require(catalog.directory.key(named: RESTFixture.apiKey)?.id)
    let end = ListenKey.life + 5
    var subscription = UserDataSubscription(
      account: AccountID(1001), permit: UserDataPermit(.listenKey("a"), key: key, end: end),
      unit: .millisecond)
    subscription.add(UserDataPermit(.listenKey("b"), key: key, end: end + 2))
    #expect(subscription.revoke { !$0.isValid(catalog, at: end - 1) }.isEmpty)
    #expect(
      subscription.revoke { !$0.isValid(catalog, at: end) }.map(\.origin) == [.listenKey("a")])
    #expect(subscription.permits.map(\.origin) == [.listenKey("b")])
    let unknown = UserDataPermit(.logon, key: KeyID(99))
    #expect(!unknown.isValid(catalog, at: 4))
    let texts = [UserDataPermit.Origin.listenKey("a"), .logon].map {
      String(decoding: $0.terminationEvent(at: 9000, .millisecond), as: UTF8.self)
    }
    #expect(
      texts == [
        "{\"e\":\"listenKeyExpired\",\"E\":9,\"listenKey\":\"a\"}",
        "{\"e\":\"eventStreamTerminated\",\"E\":9}",
      ])
  }

  @Test func `the page that reaches the newest event is the last one`() throws {
    let venue = try Venue()
    let skipped = venue.model.appliedIndex
    #expect(venue.send("POST", "/api/v3/order", Self.place + "&side=SELL").status == 200)
    var subscription = UserDataSubscription(
      account: AccountID(1001), permit: Self.permit, unit: .millisecond,
      after: EventMark(EventNumber(index: skipped, ordinal: .max)))
    #expect(try !subscription.take(subscription.nextPage(venue.model)).isEmpty)
    #expect(!subscription.isBehind)
  }

  @Test func `only a genuine listen key identifies its owner, on every node`() {
    let secrets = SecretBox(clusterKey: Array("a cluster key of the tests".utf8))
    let key = ListenKey(key: KeyID(7), end: 9)
    let text = key.text(secrets)
    #expect(ListenKey(text, secrets) == key)
    #expect(
      ListenKey(text, SecretBox(clusterKey: Array("another cluster's secret key".utf8))) == nil)
    #expect(ListenKey("btcusdt@trade", secrets) == nil)
    #expect(ListenKey(String(text.dropLast()) + (text.last == "0" ? "1" : "0"), secrets) == nil)
  }

  @Test func `the legacy routes issue listen keys and accept only the caller's own`() throws {
    let venue = try Venue()
    for path in ["/api/v3/userDataStream", "/api/v1/userDataStream"] {
      let made = venue.keyed("POST", path)
      let key = try #require(field(made, "listenKey"))
      #expect(venue.keyed("PUT", path, "listenKey=\(key)").status == 200)
      #expect(venue.keyed("PUT", path, "listenKey=\(key)", key: Venue.bobKey).status == 400)
      #expect(field(venue.keyed("PUT", path, "listenKey=abc"), "code") == "-1125")
      #expect(field(venue.keyed("PUT", path), "code") == "-1102")
      #expect(field(venue.keyed("POST", path, key: "x"), "code") == "-2014")
      // A keepalive promises another hour, so it fails in the key's last hour.
      venue.time += ListenKey.life - 3_600_000_000
      #expect(field(venue.keyed("PUT", path, "listenKey=\(key)"), "code") == "-1125")
      #expect(venue.keyed("DELETE", path, "listenKey=\(key)").status == 200)
      venue.time += 3_600_000_000
      #expect(venue.keyed("DELETE", path, "listenKey=\(key)").status == 400)
    }
  }

  @Test func `closing a listen key ends its streams and older listen keys of its API key`()
    throws
  {
    let venue = try Venue()
    let path = "/api/v3/userDataStream"
    func make(_ key: String = RESTFixture.apiKey) throws -> String {
      venue.time += 1000
      return try #require(field(venue.keyed("POST", path, key: key), "listenKey"))
    }
    func permits(_ name: String) throws -> Bool {
      let key = try #require(ListenKey(name, venue.secrets))
      return UserDataPermit(.listenKey(name), key: key.key, end: key.end)
        .isValid(venue.model.catalog, at: venue.time)
    }
    let keys = [try make(), try make(), try make(), try make(Venue.bobKey)]
    #expect(venue.keyed("DELETE", path, "listenKey=\(keys[1])").status == 200)
    #expect(try keys.map(permits) == [false, false, true, true])
    for method in ["PUT", "DELETE"] {
      #expect(field(venue.keyed(method, path, "listenKey=\(keys[1])"), "code") == "-1125")
    }
    #expect(venue.keyed("PUT", path, "listenKey=\(keys[2])").status == 200)
    #expect(UserDataPermit(.logon, key: KeyID(1)).isValid(venue.model.catalog, at: venue.time))
  }
}
