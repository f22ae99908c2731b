// BitcoinTermsTests: the terms under which the connector serves a main chain.

import Support
import Testing

@testable import excustody

@Suite struct BitcoinTermsTests {
  static let bitcoin = "000000000019d6689c085ae165831e934ff763ae46a2a6c172b3f1b60a8ce26f"
  static let litecoin = "12a765e31ffd4059bada1e25190f6e98c99d9714d334efa41a195a7e7e04bfe2"
  static let format = "segwit:ltc,base58check:48,base58check:50"

  private func corrections(
    _ count: Int, _ format: String, chain: String = "main", _ genesis: String = litecoin
  ) throws -> [String] {
    let json = #"{"confirmations": \#(count), "addressFormat": "\#(format)"}"#
    return try BitcoinTerms(JSONValue.parse(Array(json.utf8))).corrections(
      chain: chain, genesis: genesis)
  }

  @Test func `a main chain needs enough confirmations`() throws {
    #expect(try corrections(5, Self.format) == ["confirmations=24"])
    #expect(try corrections(6, Self.format) == [])
    #expect(try corrections(1, "segwit:bc,base58check:5", Self.bitcoin) == ["confirmations=6"])
    #expect(try corrections(2, "segwit:bc,base58check:5", Self.bitcoin) == [])
    #expect(try corrections(1, "", chain: "regtest") == [])
  }

  @Test(arguments: ["", "segwit:ltc,base58check", "segwit:ltc,base58check:5"])
  func `a format must exclude the addresses of other chains`(format: String) throws {
    #expect(try corrections(24, format) == ["addressFormat=\(Self.format)"])
  }
}
