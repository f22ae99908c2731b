// BitcoinChain+Refill: moves coins from the cold to the hot wallet through a PSBT (BIP 174).
//
// Invariant: a refill pays only change addresses of the hot wallet. Castle never assigns those to
// a customer, so a refill cannot be credited as a deposit.

import Support
import Wire

extension BitcoinChain {
  /// Returns an unsigned transaction that pays `amounts` from the cold to the hot wallet.
  func prepareRefill(_ amounts: [Units], feeRate: Int64, change: String) throws -> Refill {
    let transfers = try amounts.map { Transfer(address: try newChangeAddress(), amount: $0) }
    var parameters: [JSONValue.Field] = [
      .init(name: "inputs", value: .array([])),
      .init(
        name: "outputs", value: .array(transfers.map { .fields([$0.address: .amount($0.amount)]) })),
      .init(
        name: "options",
        value: .fields(["changeAddress": .string(change), "fee_rate": .int(feeRate)])),
    ]
    // Bitcoin Core 32 defaults to version 2, which many signers cannot read. Earlier nodes reject the parameter.
    if try text(rpc.call("help", .string("walletcreatefundedpsbt"))).contains("psbt_version") {
      parameters.append(.init(name: "psbt_version", value: .int(0)))
    }
    let funded: JSONValue
    do {
      funded = try rpc.call(
        "walletcreatefundedpsbt", parameters: .object(parameters), wallet: name(of: .cold))
    } catch let error as CustodyError where error.kind == .node(code: BitcoinRPC.Code.walletError) {
      throw CustodyError(
        "the cold wallet, which has \(Amount.text(try balance(.cold, evicted: []))), cannot pay "
          + "\(Amount.text(amounts.reduce(0, +))) and the fee: \(error)")
    }
    return Refill(
      text: try funded.string(at: "psbt"), transfers: transfers, fee: try funded.amount(at: "fee"))
  }

  /// Broadcasts a signed refill, and returns its id. Throws unless it pays only the cold wallet and the hot wallet's
  /// change addresses.
  func sendRefill(_ psbt: String) throws -> String {
    let final = try unless(BitcoinRPC.Code.undecodable) {
      try rpc.call("finalizepsbt", .string(psbt))
    }
    guard let final else {
      throw CustodyError("the file is not a complete PSBT; save it again from the signer")
    }
    guard final.isTrue("complete") else {
      throw CustodyError("the PSBT is not fully signed; sign it with the cold wallet's keys")
    }
    let bytes = JSONValue.string(try final.string(at: "hex"))
    let decoded = try rpc.call("decoderawtransaction", bytes)
    for address in try decoded.list(at: "vout").map(Self.address) where try !owns(address, .cold) {
      try checkIsChange(address)
    }
    let sent = try unless(BitcoinRPC.Code.alreadyMined) {
      try rpc.call("sendrawtransaction", bytes)
    }
    if sent == nil { Log.warning("this refill is already mined, so no more coins were sent") }
    return try decoded.string(at: "txid")
  }

  private func checkIsChange(_ address: String) throws {
    guard try owns(address, .hot) else {
      throw CustodyError(
        "the PSBT pays '\(address)', which is in neither the hot nor the cold wallet")
    }
    guard try isChange(address) else {
      throw CustodyError(
        "the PSBT pays '\(address)', which may be a customer's deposit address; use 'excustody refill prepare'"
      )
    }
  }
}
