// BitcoinTerms: decides whether a network's terms in Castle are safe for a Bitcoin-family chain.
//
// Not here: the terms that every network needs (Admin's NetworkHandlers).

import Support

/// The terms of the connector's network.
struct BitcoinTerms {
  private static let bitcoinGenesis =
    "000000000019d6689c085ae165831e934ff763ae46a2a6c172b3f1b60a8ce26f"
  private static let litecoinGenesis =
    "12a765e31ffd4059bada1e25190f6e98c99d9714d334efa41a195a7e7e04bfe2"

  /// The confirmations after which a transaction is final.
  let confirmations: Int64
  private let formats: [Substring]

  init(_ json: JSONValue) throws {
    confirmations = try json.smallCount(at: "confirmations")
    formats = (json["addressFormat"]?.text ?? "").split(separator: ",")
  }

  /// Returns the settings that must replace the unsafe ones. The coins of a test chain have no value to protect.
  func corrections(chain: String, genesis: String?) -> [String] {
    guard chain == "main" else { return [] }
    // Single blocks are replaced on every chain, and a chain with less work than Bitcoin's loses more.
    let (least, usual): (Int64, Int64) = genesis == Self.bitcoinGenesis ? (2, 6) : (6, 24)
    // A node can accept the addresses of another chain, as Litecoin Core does Bitcoin's P2SH addresses.
    let isSpecific =
      !formats.isEmpty && formats.allSatisfy { $0.contains(":") }
      && !(genesis == Self.litecoinGenesis
        && formats.contains { $0 == "base58check:5" || $0 == "base58check:0x05" })
    let format =
      switch genesis {
      case Self.bitcoinGenesis: "segwit:bc,base58check:0,base58check:5"
      case Self.litecoinGenesis: "segwit:ltc,base58check:48,base58check:50"
      default: "segwit:PREFIX,base58check:VERSION"
      }
    return (confirmations < least ? ["confirmations=\(usual)"] : [])
      + (isSpecific ? [] : ["addressFormat=\(format)"])
  }
}

extension BitcoinSettings {
  /// Returns the network's terms. Throws a pause if they are unsafe for the chain with this first block.
  func safeTerms(_ castle: CastleClient, genesis: String?) throws -> BitcoinTerms {
    let terms = try BitcoinTerms(castle.terms())
    let wrong = terms.corrections(chain: common.chain, genesis: genesis).joined(separator: " ")
    guard wrong.isEmpty else {
      throw CustodyError(
        "the network's terms are unsafe for this chain; run 'exctl network set \(common.asset) \(common.network) \(wrong)'",
        .paused(.castle))
    }
    return terms
  }
}
