// StreamsPayloadTests: every market stream's payload, byte by byte.

import Market
import Schema
import Support
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct StreamsPayloadTests {
  private func scene() -> MarketScene { MarketScene(MarketScene.history) }

  @Test func `trade has Binance's fields`() throws {
    let lines = try scene().rendered(["btcusdt@trade"])
    #expect(lines.count == 3)
    let first: String =
      "btcusdt@trade {\"e\":\"trade\",\"E\":1499827321600,\"s\":\"BTCUSDT\",\"t\":1,"
      + "\"p\":\"60000.00000000\",\"q\":\"1.50000000\",\"T\":1499827321600,\"m\":false,\"M\":true}"
    #expect(lines.first == first)
  }

  @Test func `aggTrade merges the fills of one order at one price`() throws {
    let lines = try scene().rendered(["btcusdt@aggTrade"])
    let expected: [String] = [
      "btcusdt@aggTrade {\"e\":\"aggTrade\",\"E\":1499827321600,\"s\":\"BTCUSDT\",\"a\":1,"
        + "\"p\":\"60000.00000000\",\"q\":\"2.00000000\",\"f\":1,\"l\":2,\"T\":1499827321600,"
        + "\"m\":false,\"M\":true}",
      "btcusdt@aggTrade {\"e\":\"aggTrade\",\"E\":1499827321600,\"s\":\"BTCUSDT\",\"a\":2,"
        + "\"p\":\"60010.00000000\",\"q\":\"0.50000000\",\"f\":3,\"l\":3,\"T\":1499827321600,"
        + "\"m\":false,\"M\":true}",
    ]
    #expect(lines == expected)
  }

  @Test func `bookTicker has neither an event type nor a time`() throws {
    let lines = try scene().rendered(["btcusdt@bookTicker"])
    let expected: [String] = [
      "btcusdt@bookTicker {\"u\":3,\"s\":\"BTCUSDT\",\"b\":\"59990.00000000\",\"B\":\"1.50000000\","
        + "\"a\":\"60000.00000000\",\"A\":\"2.00000000\"}",
      "btcusdt@bookTicker {\"u\":5,\"s\":\"BTCUSDT\",\"b\":\"59990.00000000\",\"B\":\"1.50000000\","
        + "\"a\":\"60010.00000000\",\"A\":\"0.50000000\"}",
    ]
    #expect(lines == expected)
  }

  @Test func `depth is contiguous, and prints a removed level as 0.00000000`() throws {
    let ends = [
      "btcusdt@depth@100ms": ("1499827320700", "1499827321700"),
      "btcusdt@depth": ("1499827321000", "1499827322000"),
      "btcusdt@depth@1000ms": ("1499827321000", "1499827322000"),
    ]
    for (name, end) in ends {
      let lines = try scene().rendered([name])
      let expected: [String] = [
        "\(name) {\"e\":\"depthUpdate\",\"E\":\(end.0),\"s\":\"BTCUSDT\",\"U\":1,\"u\":3,"
          + "\"b\":[[\"59990.00000000\",\"1.50000000\"]],"
          + "\"a\":[[\"60000.00000000\",\"2.00000000\"],[\"60010.00000000\",\"1.00000000\"]]}",
        "\(name) {\"e\":\"depthUpdate\",\"E\":\(end.1),\"s\":\"BTCUSDT\",\"U\":4,\"u\":5,"
          + "\"b\":[],"
          + "\"a\":[[\"60000.00000000\",\"0.00000000\"],[\"60010.00000000\",\"0.50000000\"]]}",
      ]
      #expect(lines == expected)
    }
  }

  @Test func `partial depth names no symbol`() throws {
    for name in ["btcusdt@depth5@100ms", "btcusdt@depth5"] {
      let last: String =
        "\(name) {\"lastUpdateId\":5,"
        + "\"bids\":[[\"59990.00000000\",\"1.50000000\"]],"
        + "\"asks\":[[\"60010.00000000\",\"0.50000000\"]]}"
      #expect(try scene().rendered([name]).last == last)
    }
  }

  @Test func `kline closes on time and updates every two seconds`() throws {
    let lines = try scene().rendered(["btcusdt@kline_1s", "btcusdt@kline_1m"])
    let body =
      "\"o\":\"60000.00000000\",\"c\":\"60010.00000000\",\"h\":\"60010.00000000\","
      + "\"l\":\"60000.00000000\",\"v\":\"2.50000000\",\"n\":3,\"x\":"
    let tail =
      ",\"q\":\"150005.00000000\",\"V\":\"2.50000000\",\"Q\":\"150005.00000000\",\"B\":\"0\"}}"
    let expected: [String] = [
      "btcusdt@kline_1s {\"e\":\"kline\",\"E\":1499827322600,\"s\":\"BTCUSDT\","
        + "\"k\":{\"t\":1499827321000,\"T\":1499827321999,\"s\":\"BTCUSDT\",\"i\":\"1s\",\"f\":1,"
        + "\"L\":3," + body + "true" + tail,
      "btcusdt@kline_1m {\"e\":\"kline\",\"E\":1499827322600,\"s\":\"BTCUSDT\","
        + "\"k\":{\"t\":1499827320000,\"T\":1499827379999,\"s\":\"BTCUSDT\",\"i\":\"1m\",\"f\":1,"
        + "\"L\":3," + body + "false" + tail,
    ]
    #expect(lines == expected)
  }

  /// Open times of the closed candles, and whether they are flat.
  private func closed(_ lines: [String]) throws -> [(openTime: Int64, isFlat: Bool)] {
    try lines.compactMap { line in
      let json = try JSONValue.parse(Array(line.drop { $0 != "{" }.utf8))
      let candle = try #require(json["k"])
      guard candle["x"] == .bool(true) else { return nil }
      let isFlat = candle["n"]?.integer == 0
      if isFlat {
        #expect(candle["f"]?.integer == -1 && candle["L"]?.integer == -1)
        #expect(["o", "h", "l", "c"].allSatisfy { candle[$0]?.text == "60010.00000000" })
        #expect(["v", "q", "V", "Q"].allSatisfy { candle[$0]?.text == "0.00000000" })
      }
      return (try #require(candle["t"]?.integer) * 1000, isFlat)
    }
  }

  @Test(arguments: Interval.allCases, [0, 28_800_000_000 as Int64])
  func `publishes each closed candle once, even without trades`(interval: Interval, offset: Int64)
    throws
  {
    let length = interval.length ?? 31 * 86_400_000_000
    let pause = max(1_000_000, length / 4)
    let history = Array(MarketScene.history.prefix(2)) + [[Event]](repeating: [], count: 40)
    let name = "btcusdt@kline_\(interval.name)" + (offset == 0 ? "" : "@+08:00")
    let reported = try closed(MarketScene(history, pause: pause).rendered([name]))
    var openTime = interval.start(of: RESTFixture.start + 2 * pause, offset: offset)
    var expected: [Int64] = []
    while interval.end(of: openTime, offset: offset) <= RESTFixture.start + 42 * pause {
      expected.append(openTime)
      openTime = interval.end(of: openTime, offset: offset)
    }
    #expect(reported.map(\.openTime) == expected)
    #expect(reported.map(\.isFlat) == expected.indices.map { $0 > 0 })
  }

  @Test func `publishes only the latest candles after a gap`() throws {
    let history = Array(MarketScene.history.prefix(2)) + [[]]
    let reported = try closed(
      MarketScene(history, pause: 3_600_000_000).rendered(["btcusdt@kline_1s"]))
    let end = (RESTFixture.start + 3 * 3_600_000_000) / 1_000_000 * 1_000_000
    let latest = stride(from: end - 10_000_000, to: end, by: 1_000_000)
    #expect(reported.map(\.openTime).suffix(10) == ArraySlice(latest))
    #expect(reported.count <= 20)
  }

  @Test func `miniTicker and ticker cover the rolling day and update every second`() throws {
    let scene = scene()
    let mini =
      "\"s\":\"BTCUSDT\",\"c\":\"60010.00000000\",\"o\":\"60000.00000000\","
      + "\"h\":\"60010.00000000\",\"l\":\"60000.00000000\",\"v\":\"2.50000000\","
      + "\"q\":\"150005.00000000\"}"
    func head(_ time: Int) -> String { "{\"e\":\"24hrMiniTicker\",\"E\":\(time)," }
    let lines = try scene.rendered(["btcusdt@miniTicker"])
    #expect(lines.count == 4)
    #expect(lines.last == "btcusdt@miniTicker \(head(1_499_827_322_600))\(mini)")
    for name in ["!miniTicker@arr", "!miniTicker@arr@1000ms", "!miniTicker@arr@3000ms"] {
      #expect(try scene.rendered([name]) == ["\(name) [\(head(1_499_827_321_600))\(mini)]"])
    }
    let full: String =
      "btcusdt@ticker {\"e\":\"24hrTicker\",\"E\":1499827322600,\"s\":\"BTCUSDT\",\"p\":\"10.00000000\","
      + "\"P\":\"0.017\",\"w\":\"60002.00000000\",\"x\":\"0.00000000\",\"c\":\"60010.00000000\","
      + "\"Q\":\"0.50000000\",\"b\":\"59990.00000000\",\"B\":\"1.50000000\","
      + "\"a\":\"60010.00000000\",\"A\":\"0.50000000\",\"o\":\"60000.00000000\","
      + "\"h\":\"60010.00000000\",\"l\":\"60000.00000000\",\"v\":\"2.50000000\","
      + "\"q\":\"150005.00000000\",\"O\":1499740920000,\"C\":1499827322600,\"F\":1,\"L\":3,\"n\":3}"
    #expect(try scene.rendered(["btcusdt@ticker"]).last == full)
  }

  @Test func `the all-market streams reflect every trade of a busy second once`() throws {
    let busy = Array(MarketScene.history.prefix(2)) + [[Event]](repeating: [], count: 20)
    let scene = MarketScene(busy, pause: 100_000)
    for name in ["!miniTicker@arr", "!ticker_1h@arr"] {
      let lines = try scene.rendered([name])
      #expect(lines.count == 1)
      #expect(lines.first?.contains("\"E\":1499827320000,\"s\":\"BTCUSDT\"") == true)
    }
  }

  @Test(arguments: [
    ("1h", 1_499_823_720_000), ("4h", 1_499_812_920_000), ("1d", 1_499_740_920_000),
  ])
  func `window tickers have Binance's fields`(window: String, openTime: Int) throws {
    let expected: String =
      "{\"e\":\"\(window)Ticker\",\"E\":1499827321600,\"s\":\"BTCUSDT\",\"p\":\"10.00000000\","
      + "\"P\":\"0.017\",\"o\":\"60000.00000000\",\"h\":\"60010.00000000\",\"l\":\"60000.00000000\","
      + "\"c\":\"60010.00000000\",\"w\":\"60002.00000000\",\"v\":\"2.50000000\","
      + "\"q\":\"150005.00000000\",\"O\":\(openTime),\"C\":1499827321600,\"F\":1,\"L\":3,\"n\":3}"
    let name = "btcusdt@ticker_\(window)"
    #expect(try scene().rendered([name]).contains("\(name) \(expected)"))
    #expect(
      try scene().rendered(["!ticker_\(window)@arr"]) == ["!ticker_\(window)@arr [\(expected)]"])
  }

  @Test func `avgPrice has Binance's fields`() throws {
    let lines = try scene().rendered(["btcusdt@avgPrice"])
    let expected = [1_499_827_321_600, 1_499_827_322_600].map {
      "btcusdt@avgPrice {\"e\":\"avgPrice\",\"E\":\($0),\"s\":\"BTCUSDT\",\"i\":\"5m\","
        + "\"w\":\"60002.00000000\",\"T\":1499827321600}"
    }
    #expect(lines == expected)
  }

  @Test func `times are in microseconds if the connection requested them`() throws {
    let lines = try scene().rendered(["btcusdt@trade", "btcusdt@kline_1s"], unit: .microsecond)
    #expect(lines.first?.contains("\"E\":1499827321600000,") == true)
    #expect(lines.last?.contains("\"t\":1499827321000000,\"T\":1499827321999999,") == true)
  }

  @Test func `a combined message carries the stream's name`() {
    let message = StreamMessage(
      key: StreamKey(name: "btcusdt@trade", unit: .millisecond), payload: Array("{\"a\":1}".utf8))
    #expect(
      String(decoding: message.combined(), as: UTF8.self)
        == "{\"stream\":\"btcusdt@trade\",\"data\":{\"a\":1}}")
  }

  @Test func `renders nothing without subscribers`() throws {
    let scene = scene()
    #expect(try scene.rendered([]).isEmpty)
    #expect(try scene.rendered(["ltcbtc@trade", "btcusdt@nothing", "0", "BTCUSDT@trade"]).isEmpty)
  }

  @Test func `interest counts subscriptions`() {
    var interest = StreamInterest()
    let key = StreamKey(name: "btcusdt@trade", unit: .millisecond)
    let micro = StreamKey(name: "btcusdt@trade", unit: .microsecond)
    interest.add(key)
    interest.add(key)
    interest.add(micro)
    interest.add(StreamKey(name: "0", unit: .millisecond))
    #expect(interest.wanted("btcusdt").map(\.key) == [key, micro])
    interest.remove(key)
    #expect(interest.count(key) == 1)
    interest.remove(key)
    interest.remove(key)
    #expect(interest.wanted("btcusdt").map(\.key) == [micro])
    interest.remove(micro)
    #expect(interest.isEmpty)
  }
}
