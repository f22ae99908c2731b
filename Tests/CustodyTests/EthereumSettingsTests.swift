// EthereumSettingsTests: the Ethereum connector's configuration, amounts and fees.

import Support
import Testing
import Wire

@testable import excustody

@Suite struct EthereumSettingsTests {
  private static let token = "0xdAC17F958D2ee523a2206206994597C13D831ec7"

  static func parse(_ changes: [String: String] = [:]) throws -> EthereumSettings {
    let values = [
      "asset": "eth", "network": "eth", "admin-urls": "http://127.0.0.1:1",
      "admin-token-file": "token",
      "journal": "journal", "chain": "ethereum", "chain-id": "1", "start-block": "7",
      "rpc-url": "http://127.0.0.1:2", "mnemonic-file": "words", "tokens": "USDT:\(token):6",
      "hot-address": "0x9858EfFD232B4033E47d90003D41EC34EcaEda94",
      "collect-min": "ETH:0.5, USDT:20",
    ]
    return try parse(lines: values.merging(changes) { $1 }.map { "\($0) = \($1)" })
  }

  private static func parse(lines: [String]) throws -> EthereumSettings {
    try EthereumSettings(
      SettingLines(PlainText(Array(lines.joined(separator: "\n").utf8)), file: "/etc/eth.conf"))
  }

  @Test(arguments: ["ETH:0.5,USDT:20", "usdt : 20 ; eth: 0.5", "'ETH:0.5 USDT:20'"])
  func `lists are read with any separator, and printed as they are read`(list: String) throws {
    let settings = try Self.parse(["collect-min": list, "hot-min": list])
    #expect(settings.assets.map(\.collectMin) == [500_000_000_000_000_000, 20_000_000])
    #expect(settings.assets.map(\.hotMin) == settings.assets.map(\.collectMin))
    #expect(try Self.parse(lines: settings.effectiveLines).assets == settings.assets)
  }

  @Test(arguments: [
    ("collect-min", "ETH:0,5 USDT:1", "must be a list of ASSET:AMOUNT"),
    ("collect-min", "ETH:1", "an amount above 0 for USDT"),
    ("hot-min", "ETH:1.250 usdt:25.000", "USDT:25.000 has two readings; write 25000 or 25.0000"),
    ("hot-min", "ETH:1 ETH:2", "must be a list"),
    ("hot-min", "BTC:1", "for ETH, USDT"), ("hot-max", "ETH:1", "requires cold-address"),
    ("tokens", "USDT:\(token):19", "at most 18 decimals"),
    ("tokens", "USDT:\(token.replacing("dAC", with: "daC")):6", "valid checksums"),
    ("tokens", "USDT:\(token):6 USDC:\(token):6", "each contract once"),
    ("cold-address", token, "a token's contract"), ("fee-max", "30", "is in ETH"),
    ("hot-wallet", "hot", "does not apply"), ("rpc-url", "", "either rpc-url or"),
    ("rpc-url", "https://host/v3/zoo", "use rpc-url-file"),
    ("rpc-url", "https://host?zoo", "use rpc-url-file"),
    ("second-rpc-url-file", "https://host/zoo", "the path of a file"),
    ("mnemonic-file", String(repeating: "zoo ", count: 12), "the path of a file"),
  ])
  func `a wrong setting is named, without its secret`(key: String, value: String, problem: String) {
    let message = failure { try Self.parse([key: value]) }
    #expect(message.contains(problem) && !message.contains("zoo"), "\(message)")
  }

  @Test func `amounts round in the stated direction, and never overflow`() {
    let ether = EthereumAsset(name: "ETH")
    #expect(ether.units(19_999_999_999) == 1 && ether.units(10_000_000_001, roundingUp: true) == 2)
    #expect(ether.units(10_000_000_000, roundingUp: true) == 1)
    #expect(Wei(bigEndianBytes: [UInt8](repeating: 0xFF, count: 32)) == .limit)
    for decimals in 0...18 {
      let token = EthereumAsset(name: "T", decimals: decimals)
      #expect(
        token.units(token.wei(7 * token.step)) == 7 * token.step
          && token.units(4 * .limit) == Amount.limit)
    }
  }

  @Test func `a replacement satisfies geth, and no offer exceeds the cap`() {
    var (random, replacements) = (SeededRandom(1), 0)
    func price() -> Wei { Wei(random.next() >> (2 + random.next() % 62)) }
    for _ in 0..<300 {
      var market = GasMarket(
        height: 0, baseFee: price(), tip: price(), tipMin: price(), feeMax: 10_000_000_000_000_000)
      var offers = [market.offer(gas: 21_000 + Int64(random.next() % 200_000))]
      while let old = offers.last, let new = market.offer(gas: old.gas, replacing: old) {
        #expect(10 * new.price > 11 * old.price && 10 * new.tip > 11 * old.tip)
        (market.baseFee, market.tip, replacements) = (price(), price(), replacements + 1)
        offers.append(new)
      }
      #expect(offers.allSatisfy { $0.cost <= market.feeMax && $0.tip <= $0.price })
    }
    #expect(replacements > 100)
  }
}
