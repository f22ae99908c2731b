// AdminGenesisTests: a genesis file is either read completely or rejected with a one-line error.

import Schema
import Testing
import Wire

@testable import Admin
@testable import Gateway

@Suite struct AdminGenesisTests {
  private func reason(_ json: String) -> String? {
    do {
      _ = try Genesis.read(Array(json.utf8))
      return nil
    } catch {
      return error.description
    }
  }

  @Test func `a null scale stops a new cluster`() throws {
    let genesis = try Genesis.read(
      Array(#"{"clusterId":"x","assets":[{"name":"A"},{"name":"B","scale":null}]}"#.utf8))
    #expect(genesis.likelyMistake?.description.contains("assets[1].scale is null") == true)
  }

  @Test func `a fee above 1 percent needs a confirmation that does not change the hash`() throws {
    func read(fee: String, _ extra: String = "") throws -> Genesis.Contents {
      let json = """
        {\(extra)"clusterId":"x","assets":[{"name":"A"},{"name":"B"}],
        "symbols":[{"base":"A","quote":"B","tickSize":"1","stepSize":"1","takerFee":"\(fee)"}]}
        """
      return try Genesis.read(Array(json.utf8))
    }
    #expect(try read(fee: "0.01").likelyMistake == nil)
    let high = try read(fee: "0.1")
    let message = try #require(high.likelyMistake).description
    #expect(message.contains("takerFee of AB is a commission of 10 %"))
    let confirmed = try read(fee: "0.1", #""allowHighFees":true,"#)
    #expect(confirmed.likelyMistake == nil)
    #expect(confirmed.hash == high.hash && confirmed.text == high.text)
  }

  @Test func `the standard genesis describes the demo exchange`() throws {
    let genesis = try Genesis.read(Genesis.standard)
    #expect(genesis.clusterID == "castle-demo")
    #expect(genesis.hash == SHA256.of(Genesis.standard))
    #expect(
      genesis.commands.first
        == .genesis(GenesisMark(clusterID: "castle-demo", hash: genesis.hash)))
    let symbols = genesis.commands.compactMap { command -> AddSymbol? in
      if case .addSymbol(let symbol) = command { symbol } else { nil }
    }
    #expect(genesis.commands.count == 7)
    #expect(symbols.map(\.name) == ["BTCUSDT", "ETHUSDT"])
    #expect(symbols.map(\.filters.tickSize) == [1_000_000, 1_000_000])
    #expect(symbols.map(\.filters.stepSize) == [1000, 10_000])
    #expect(symbols.map(\.filters.minNotional) == [500_000_000, 500_000_000])
    #expect(symbols.map(\.takerRate) == [100_000, 100_000])
  }

  @Test(arguments: [
    ("\n \n", "the file is empty"), (#"{"assets":[]}"#, "clusterId is missing"),
    (#"{"clusterId":"a b"}"#, "clusterId must be"),
    (#"{"clusterId":"a","fees":1}"#, "unknown field fees"),
    (
      #"{"clusterId":"a","assets":[{"name":"B","scale":9}]}"#,
      "assets[0].scale must be an integer from 0 to 8, not '9'"
    ),
    (#"{"clusterId":"a","assets":[{"name":"b c"}]}"#, "A-Z and 0-9, not 'b c'"),
    (#"{"clusterId":"a","assets":[{"name":"B"},{"name":"B"}]}"#, "assets[1].name is duplicated"),
    (
      #"{"clusterId":"a","symbols":[{"base":"B","quote":"C"}]}"#,
      "symbols[0].base is not a known asset"
    ),
    (#"{"clusterId":"a","symbols":[7]}"#, "symbols[0] must be a JSON object"),
    (
      #"{"clusterId":"a","assets":[{"name":"B"},{"name":"C"}],"symbols":[{"base":"B","quote":"C","tickSize":"1","stepSize":"1","lotSize":"1"}]}"#,
      "unknown field symbols[0].lotSize"
    ),
    (
      #"{"clusterId":"a","assets":[{"name":"B"},{"name":"C"}],"symbols":[{"base":"B","quote":"C","tickSize":"1","stepSize":"1","protect":{"price":"1"}}]}"#,
      "unknown field symbols[0].protect"
    ),
    (
      #"{"clusterId":"a","assets":[{"name":"B"},{"name":"C"}],"symbols":[{"base":"B","quote":"C","tickSize":"1","stepSize":"1","minPrice":"3","maxPrice":"2"}]}"#,
      "symbols[0].name has filters that contradict each other"
    ),
    (
      #"{"clusterId":"a","assets":[{"name":"B"},{"name":"C"}],"symbols":[{"base":"B","quote":"C","tickSize":"1","stepSize":"2","marketStepSize":"3"}]}"#,
      "symbols[0].name has filters that contradict each other"
    ),
    (
      #"{"clusterId":"a","discount":{"asset":"BNB","factor":"1"}}"#,
      "discount.asset is not a known asset: BNB"
    ),
    (
      #"{"clusterId":"a","assets":[{"name":"B"}],"discount":{"asset":"B","factor":"1.01"}}"#,
      "discount.factor must be 0 to 1"
    ),
    (
      #"{"clusterId":"a","assets":[{"name":"B"}],"discount":{"asset":"B"}}"#,
      "discount.factor is missing"
    ),
    (
      #"{"clusterId":"a","assets":[{"name":"B"}],"discount":{"asset":"B","factor":"1","rate":1}}"#,
      "unknown field discount.rate"
    ),
    (#"{"clusterId":"a","discount":"BNB"}"#, "discount must be a JSON object"),
    (
      #"{"clusterId":"a","assets":[{"name":"B"},{"name":"C"}],"symbols":[{"base":"B","quote":"C","tickSize":"1","stepSize":"1","discount":true}]}"#,
      "symbols[0].discount is true, but the genesis names no discount asset"
    ),
  ])
  func `rejects an invalid genesis with the location of the error`(json: String, expected: String)
    throws
  {
    let line = try #require(reason(json))
    #expect(line.hasPrefix("genesis: ") && line.contains(expected), "\(line)")
  }

  @Test func `a genesis names the discount asset, its factor, and the symbols that offer it`()
    throws
  {
    let genesis = try Genesis.read(
      Array(
        #"""
        {"clusterId":"a","discount":{"asset":"BNB","factor":"0.75"},
         "assets":[{"name":"BTC"},{"name":"USDT"},{"name":"BNB"}],
         "symbols":[{"base":"BTC","quote":"USDT","tickSize":"1","stepSize":"1","discount":false},
          {"base":"BNB","quote":"USDT","tickSize":"1","stepSize":"1"},
          {"base":"BTC","quote":"BNB","tickSize":"1","stepSize":"1","discount":true}]}
        """#.utf8))
    let venue = try Venue(genesis.commands)
    let catalog = venue.model.catalog
    #expect(catalog.asset(catalog.discount.asset)?.name == "BNB")
    #expect(catalog.discount.factor == 75_000_000)
    #expect(catalog.symbols.map(\.name) == ["BTCUSDT", "BNBUSDT", "BTCBNB"])
    #expect(catalog.symbols.map(\.offersDiscount) == [false, false, true])
  }

  @Test func `accepts a genesis without symbols`() {
    #expect(reason(#"{"clusterId":"bare"}"#) == nil)
  }

  // MARK: Equivalent files

  private static let baseline = """
    {
      "clusterId": "other",
      "assets": [
        {"name": "BTC", "scale": 8},
        {"name": "007", "scale": 6}
      ],
      "symbols": [
        {
          "name": "BTC007", "base": "BTC", "quote": "007",
          "tickSize": "0.01", "stepSize": "0.00001", "makerFee": "0.001",
          "discount": true, "maxOpenOrders": "100", "percentPrice": {"down": "0.5", "up": "2"}
        }
      ],
      "discount": {"asset": "BTC", "factor": "0.75"}
    }

    """

  private static let equivalentFiles: [(name: String, text: String)] = [
    ("the unchanged baseline", baseline),
    ("a byte-order mark", "\u{FEFF}" + baseline),
    ("CRLF line endings", baseline.split(separator: "\n").joined(separator: "\r\n")),
    (
      "references to assets in another case",
      baseline.replacing(#""base": "BTC""#, with: #""base": " btc""#)
        .replacing(#""asset": "BTC""#, with: #""asset": "Btc ""#)
    ),
    ("trailing blank lines", baseline + "\n\n  \n"),
    ("no-break spaces", baseline.split(separator: " ").joined(separator: "\u{A0}")),
    (
      "comments and trailing commas",
      """
      // The genesis of our exchange, "other"
      { # a comment
        "clusterId": "other", // permanent
        "assets": [{"name": "BTC", "scale": 8,}, {"name": "007", "scale": 6}, ],
        "symbols": [{"name": "BTC007", "base": "BTC", "quote": "007", "tickSize": "0.01", "stepSize": "0.00001",
          "makerFee": "0.001", "discount": true, "maxOpenOrders": "100", "percentPrice": {"down": "0.5", "up": "2",}},],
        "discount": {"asset": "BTC", "factor": "0.75"},
      }
      """
    ),
    (
      "reordered fields and other spellings of the numbers",
      """
      {"discount":{"factor":0.750,"asset":"BTC"},"symbols":[{"percentPrice":{"up":2.0,"down":"00.5"},"maxOpenOrders":100,
      "discount":true,"makerFee":"0.0010","stepSize":"0.00001000","tickSize":0.01,"quote":"007","base":"BTC",
      "name":"BTC007","takerFee":null}],"assets":[{"scale":"8","name":"BTC"},{"scale":6,"name":"007"}],"clusterId":"other"}
      """
    ),
  ]

  @Test(arguments: equivalentFiles.indices)
  func `the genesis hash does not depend on formatting`(form: Int) throws {
    let (name, text) = Self.equivalentFiles[form]
    let genesis = try Genesis.read(Array(text.utf8))
    #expect(String(decoding: genesis.text, as: UTF8.self) == Self.baseline, "\(name)")
    // The hash must match that of earlier versions, which hash the raw bytes of the file.
    #expect(genesis.hash == SHA256.of(Self.baseline.utf8))
    #expect(genesis.commands == (try Genesis.read(Array(Self.baseline.utf8))).commands)
  }

  @Test(arguments: [
    ("\"other\"", "\"another\""), ("\"007\", \"scale\": 6", "\"007\", \"scale\": 7"),
    ("\"0.001\"", "\"0.002\""), ("true", "false"), ("\"0.75\"", "\"0.5\""),
    ("\"up\": \"2\"", "\"up\": \"3\""),
  ])
  func `a genesis with different contents has a different hash`(old: String, new: String) throws {
    let changed = Self.baseline.replacing(old, with: new)
    #expect(changed != Self.baseline)
    #expect(try Genesis.read(Array(changed.utf8)).hash != SHA256.of(Self.baseline.utf8))
  }

  @Test(arguments: [
    (
      "{\r\n  \"clusterId\": \"a\"\r\n  \"assets\": []\r\n}",
      "genesis: line 3: not JSON: expected `,` or `}`"
    ),
    ("// a\n/ b\n{\"clusterId\": \"a\"}", "genesis: line 2: not JSON: expected value"),
    ("{\"clusterId\": \"a\",,}", "genesis: line 1: not JSON: key must be a string"),
    ("{\"clusterId\": \"a\", \"assets\": [,]}", "genesis: line 1: not JSON: expected value"),
    ("```json\n{}\n```", "genesis: the JSON is inside a Markdown code fence"),
    ("{\"clusterId\": \"a//b\"}", "genesis: clusterId must be"),
    ("{\"clusterId\": \"a\\\"#b\"}", "genesis: clusterId must be"),
    ("{\n\u{0}}", "genesis: the text contains NUL characters"),
  ])
  func `rejects a malformed genesis with the line number`(text: String, expected: String) throws {
    let line = try #require(reason(text))
    #expect(line.hasPrefix(expected), "\(line)")
  }
}
