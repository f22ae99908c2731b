// BitcoinChain+Refill: moves coins from the cold to the hot wallet through a PSBT (BIP 174).
//
// Invariant: a refill pays only change addresses of the hot wallet. Castle never assigns those to
// a customer, so a refill cannot be credited as a deposit.

import Support
import Wire

extension BitcoinChain {
  func prepareRefill(_ amounts: [Int64], feeRate: Int64, change: String) throws -> Refill {
    let transfers = try amounts.map {
      Transfer(address: try text(rpc.call("getrawchangeaddress", wallet: hot)), amount: $0)
    }
    let outputs = JSONValue.array(transfers.map { .fields([$0.address: .amount($0.amount)]) })
    let options = JSONValue.fields([
      "changeAddress": .string(change), "fee_rate": .int(feeRate), "replaceable": .bool(true),
    ])
    let funded = try rpc.call(
      "walletcreatefundedpsbt", .array([]), outputs, .int(0), options, wallet: name(of: .cold))
    return Refill(
      text: try funded.string(at: "psbt"), transfers: transfers, fee: try funded.amount(at: "fee"))
  }

  func sendRefill(_ signed: [UInt8]) throws -> String {
    // Hardware wallets save the binary form, and the node expects base64.
    let isBinary = signed.starts(with: Array("psbt".utf8) + [0xFF])
    let text = isBinary ? nil : try? PlainText(signed).lines.map { PlainText.trimmed($0) }.joined()
    let final = try rpc.call("finalizepsbt", .string(text ?? Base64.encode(signed)))
    guard final.isTrue("complete") else {
      throw CustodyError("the PSBT is not fully signed; sign it with the cold wallet's keys")
    }
    let bytes = JSONValue.string(try final.string(at: "hex"))
    let decoded = try rpc.call("decoderawtransaction", bytes)
    for output in try decoded.list(at: "vout") {
      // Bitcoin Core 22 replaced `addresses` with `address`.
      let script = output["scriptPubKey"]
      let address = (script?["address"] ?? script?["addresses"]?.elements?.first)?.text ?? ""
      guard try owns(address, .hot) || owns(address, .cold) else {
        throw CustodyError(
          "the PSBT pays '\(address)', which is in neither the hot nor the cold wallet")
      }
    }
    _ = try unless(BitcoinRPC.Code.alreadyMined) { try rpc.call("sendrawtransaction", bytes) }
    return try decoded.string(at: "txid")
  }
}
