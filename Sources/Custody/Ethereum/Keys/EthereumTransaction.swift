// EthereumTransaction: encodes and signs a transaction of EIP-1559.

import Support
import Wire

/// A transaction to sign.
struct EthereumTransaction {
  var chainID: Int64
  var nonce: Int64
  var call: Call
  var offer: GasOffer

  func signed(with key: ExtendedKey) -> RawTransaction {
    let numbers = [Wei(chainID), Wei(nonce), offer.tip, offer.price, Wei(offer.gas)]
    let fields =
      numbers.map { RLP.number($0.word) }
      + [
        RLP.string(call.to.bytes), RLP.number(call.value.word), RLP.string(call.input),
        RLP.list([]),
      ]
    let (parity, r, s) = key.sign(Keccak256.of([2] + RLP.list(fields)))
    return RawTransaction(bytes: [2] + RLP.list(fields + [Wei(parity).word, r, s].map(RLP.number)))
  }
}

/// A signed transaction.
struct RawTransaction {
  let bytes: [UInt8]

  var hash: String { "0x" + Hex.encode(Keccak256.of(bytes)) }
}

/// Ethereum's recursive length prefix encoding.
enum RLP {
  static func number(_ bigEndian: [UInt8]) -> [UInt8] { string(Array(bigEndian.drop { $0 == 0 })) }

  static func string(_ bytes: [UInt8]) -> [UInt8] {
    bytes.count == 1 && bytes[0] < 0x80 ? bytes : prefixed(bytes, 0x80)
  }

  static func list(_ encoded: [[UInt8]]) -> [UInt8] { prefixed(Array(encoded.joined()), 0xC0) }

  private static func prefixed(_ body: [UInt8], _ base: UInt8) -> [UInt8] {
    if body.count <= 55 { return [base + UInt8(body.count)] + body }
    let length = Array(Wei(body.count).word.drop { $0 == 0 })
    return [base + 55 + UInt8(length.count)] + length + body
  }
}
