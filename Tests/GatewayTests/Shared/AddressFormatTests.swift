// AddressFormatTests: address checksums, with well-known addresses and the examples in BIP 173, BIP 350 and EIP-55.

import Schema
import Support
import Testing
import Wire

@testable import Gateway

@Suite struct AddressFormatTests {
  private static let bitcoin = "segwit:bc,base58check:0,base58check:0x05"
  private static let version0 = "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4"
  private static let taproot = "bc1p0xlxvlhemja6c4dqv22uapctqupfhlxm9h8z3k2e72q4k9hcz7vqzk5jj0"
  private static let ethereum = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"

  private func accepts(_ format: String, _ address: String) -> Bool {
    var network = Network(asset: AssetID(1), name: "N")
    network.addressFormat = format
    return network.hasFormat(address)
  }

  @Test(arguments: [
    (bitcoin, version0), (bitcoin, version0.uppercased()), (bitcoin, taproot),
    (bitcoin, "1A1zP1eP5QGefi2DMPTfTL5SLmv7DivfNa"),
    (bitcoin, "3J98t1WpEZ73CNmQviecrnyiWrnqRhWNLy"),
    ("bech32", version0), ("bech32m:bc", taproot), ("eip55", ethereum),
    ("base58check", "TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t"),
    ("eip55", "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359"),
    ("iban", "DE89370400440532013000"), ("iban", "NO9386011117947"),
    ("iban", "GB29NWBK60161331926819"),
  ])
  func `accepts a valid address, and none with one wrong character`(format: String, address: String)
  {
    #expect(accepts(format, address))
    for index in address.indices {
      var typo = address
      typo.replaceSubrange(index...index, with: address[index] == "7" ? "8" : "7")
      #expect(!accepts(format, typo), "\(typo)")
    }
    #expect(!accepts(format, String(address.dropLast())) && !accepts(format, address + "q"))
  }

  @Test(arguments: [
    (bitcoin, "hello"), (bitcoin, ""), (bitcoin, "1"), (bitcoin, "bc1"), (bitcoin, "bc1gmk9yu"),
    (bitcoin, "bc1Qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4"),
    // Witness version 0 with the checksum of later versions.
    (bitcoin, "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kemeawh"),
    (bitcoin, "TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t"), ("segwit:ltc", version0), ("bech32", taproot),
    ("bech32m", version0), ("eip55", String(ethereum.dropFirst(2))),
  ])
  func `rejects another chain's address and malformed text`(format: String, address: String) {
    #expect(!accepts(format, address))
  }

  @Test func `an Ethereum address in one case has no checksum`() {
    #expect(accepts("eip55", Self.ethereum.lowercased()))
    #expect(Hex.encode(Keccak256.of([])).hasPrefix("c5d2460186f7233c927e7db2dcc703c0"))
  }

  @Test(arguments: ["segwit", "bech32:", "base58check:256", "base58check:0x1", "eip55:1", "hex"])
  func `rejects an invalid declaration`(format: String) {
    #expect(AddressFormat.list(format) == nil)
  }

  @Test func `a format applies to every address`() {
    var network = Network(asset: AssetID(1), name: "N")
    network.addressFormat = Self.bitcoin
    #expect(throws: FundsRejection.self) {
      try network.check(address: "hello", tag: "")
    }
    #expect(throws: Never.self) { try network.check(address: FundsFixture.address, tag: "") }
  }

  @Test func `the zero address is rejected only on an eip55 network`() throws {
    var network = Network(asset: AssetID(1), name: "ETH")
    let zero = "0x" + String(repeating: "0", count: 40)
    try network.check(address: zero, tag: "")
    network.addressFormat = "eip55"
    #expect(throws: FundsRejection.self) {
      try network.check(address: zero, tag: "")
    }
  }

  @Test(arguments: [
    "de89 3704 0044 0532 0130 00", "IBAN: DE89-3704-0044-0532-0130-00",
    "DE89\u{A0}37040044\u{200B}0532013000\n",
  ])
  func `an IBAN is read as banks print it`(typed: String) {
    #expect(IBAN.normalised(typed) == "DE89370400440532013000")
  }

  @Test func `a creditor reference is no IBAN`() {
    #expect(!IBAN.isValid(IBAN.normalised("RF18 5390 0754 7034")))
  }

  @Test func `correct check digits do not excuse a wrong length`() {
    // A leading zero in the account number does not change the remainder.
    #expect(!accepts("iban", "DE890370400440532013000") && !accepts("iban", ""))
  }
}
