// BitcoinChain+Signing: builds and signs the hot wallet's transactions.
//
// The node's `createrawtransaction` rejects two payments to one address, and `fundrawtransaction` uses up a change key
// in every attempt, so the unsigned transaction is written here.
// Invariant: a signed transaction is decoded and compared with the draft before it is returned.
// Not here: when to sign (BitcoinConnector+Withdrawals, +Payments, +Sweeps).

import Support
import Wire

extension BitcoinChain {
  private typealias Output = (script: String, amount: Units)

  /// The start and the length in bytes of P2PKH, P2SH, P2WPKH, P2WSH and P2TR. Anyone can spend an output of a later
  /// witness version, and Litecoin reserves versions 8 and 9 for MWEB.
  private static let payableScripts = [
    ("76a914", 25), ("a914", 23), ("0014", 22), ("0020", 34), ("5120", 34),
  ]

  /// Signs a transaction without broadcasting it. Throws if the node would reject it.
  func sign(_ draft: Draft) throws -> SignedTransaction {
    let fixed = draft.orders.filter { !$0.takesRest }
    var outputs = try fixed.map(\.transfer).map {
      (script: $0 == .marker ? Self.markerScript : try payable($0.address), amount: $0.amount)
    }
    let rest = Amount.sum(draft.inputs.map(\.amount) + outputs.map { -$0.amount })
    let change = draft.orders.first(where: \.takesRest)?.transfer.address ?? draft.change
    let place = Int(Random.u64() % UInt64(outputs.count + 1))
    outputs.insert((try payable(change), max(0, rest)), at: place)
    // A second signature can be one byte longer than the first.
    let size = try sign(draft.inputs, outputs).size + Int64(draft.inputs.count)
    var fee = try Self.fee(draft, size: size)
    let hasChange = rest >= fee + Coin.amountMin
    guard hasChange || (rest >= fee && fixed.total > 0) else {
      throw CustodyError("the hot wallet has too few confirmed coins")
    }
    if hasChange {
      outputs[place].amount = rest - fee
    } else {
      outputs.remove(at: place)
      fee = rest
    }
    guard fee <= draft.feeMax else { throw Self.capError(draft) }
    var transaction = try sign(draft.inputs, outputs).record.transaction
    (transaction.fee, transaction.feeRate, transaction.change) = (
      fee, (Int64(fee) + size - 1) / size, change
    )
    for order in draft.orders {
      let index = fixed.firstIndex(of: order).map { hasChange && $0 >= place ? $0 + 1 : $0 }
      transaction.outputs[order.id] = Int64(index ?? place)
    }
    try checkAcceptance(transaction)
    return transaction
  }

  private static func fee(_ draft: Draft, size: Int64) throws -> Units {
    // A replacement pays for the transactions that it displaces, and for its own size at 1 sat/vB.
    let least = Amount.sum([draft.displacedFee, Units(size)])
    guard least <= draft.feeMax else { throw capError(draft) }
    return min(max(Units(draft.feeRate * size), least), draft.feeMax)
  }

  private static func capError(_ draft: Draft) -> CustodyError {
    CustodyError(
      "the fee would exceed fee-max, which is \(Amount.text(draft.feeMax)); wait, or raise it")
  }

  private func payable(_ address: String) throws -> String {
    guard let script = try script(of: address) else {
      throw CustodyError("the address is not valid on this chain", .unpayable)
    }
    guard
      Self.payableScripts.contains(where: { script.hasPrefix($0) && script.utf8.count == 2 * $1 })
    else {
      throw CustodyError("the address has a witness version that cannot be paid safely", .unpayable)
    }
    return script
  }

  private func sign(_ inputs: [Coin], _ outputs: [Output]) throws -> (
    record: RecordedTransaction, size: Int64
  ) {
    let signed = try rpc.call(
      "signrawtransactionwithwallet", .string(Self.unsigned(inputs, outputs)), wallet: hot)
    guard signed.isTrue("complete") else {
      let reason = signed["errors"]?.elements?.first?["error"]?.text ?? "a key is missing"
      throw CustodyError("the wallet '\(hot)' cannot sign the transaction: \(reason)")
    }
    let decoded = try decode(signed.string(at: "hex"))
    guard decoded.record.transaction.inputs == inputs.map(\.name),
      decoded.record.outputs.elementsEqual(outputs, by: ==)
    else { throw CustodyError("the node signed a transaction that differs from the request") }
    return decoded
  }

  /// Once Castle knows a transaction, only an operator can fail its withdrawals, so it is tested first.
  private func checkAcceptance(_ transaction: SignedTransaction) throws {
    let verdict = try rpc.call("testmempoolaccept", .strings([transaction.bytes])).elements?.first
    if verdict?.isTrue("allowed") == true { return }
    switch verdict?["reject-reason"]?.text ?? "no reason given" {
    case "dust": throw CustodyError("the amount is below the chain's dust limit", .unpayable)
    case "txn-mempool-conflict":
      throw CustodyError(
        "the chain node rejects a replacement with a higher fee (txn-mempool-conflict); wait for a block"
      )
    case let reason: throw CustodyError("the chain node would reject the transaction: \(reason)")
    }
  }

  /// Returns a transaction of version 2 in hexadecimal. Its inputs allow a replacement (BIP 125).
  private static func unsigned(_ inputs: [Coin], _ outputs: [Output]) -> String {
    func little(_ value: some BinaryInteger, bytes: Int) -> String {
      Hex.encode((0..<bytes).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) })
    }
    func count(_ value: Int) -> String {
      value < 0xFD ? little(value, bytes: 1) : "fd" + little(value, bytes: 2)
    }
    var text = "02000000" + count(inputs.count)
    for (id, index) in inputs.map({ outpoint($0.name) }) {
      text +=
        Hex.encode((Hex.decode(id.utf8) ?? []).reversed()) + little(index, bytes: 4) + "00fdffffff"
    }
    text += count(outputs.count)
    for (script, amount) in outputs {
      text += little(amount, bytes: 8) + count(script.utf8.count / 2) + script
    }
    return text + "00000000"
  }
}
