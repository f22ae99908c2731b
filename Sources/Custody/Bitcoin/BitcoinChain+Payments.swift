// BitcoinChain+Payments: builds, signs and broadcasts the hot wallet's transactions.
//
// Invariants: a signed transaction is decoded and compared with the transfer before it is returned;
// a replacement spends every input of the transaction that it replaces.
// Not here: when to sign and broadcast (Connector+Withdrawals).

import Support

extension BitcoinChain {
  func sign(_ transfer: Transfer, from coins: CoinSelection, replacing replaced: SignedTransaction?)
    throws
    -> SignedTransaction
  {
    guard let script = try script(of: transfer.address) else {
      throw CustodyError("the address is not valid on this chain", .unpayable)
    }
    let kept = try (replaced?.inputs ?? []).map { Coin(name: $0, amount: try amount(of: $0)) }
    // The size allowance is generous, so the kept coins may be enough even if no other is free.
    let added = coins.select(transfer.amount, keeping: kept)
    guard added != nil || replaced != nil else {
      throw CustodyError("the hot wallet has too few confirmed coins")
    }
    let inputs = (kept + (added ?? [])).map(\.name)
    let funded = try fund(transfer, from: inputs, feeRate: coins.feeRate)
    let signed = try rpc.call(
      "signrawtransactionwithwallet", .string(funded.string(at: "hex")), wallet: hot)
    guard signed.isTrue("complete") else {
      throw CustodyError("the wallet '\(hot)' lacks a key for signing the transaction")
    }
    let (bytes, fee) = (try signed.string(at: "hex"), try funded.amount(at: "fee"))
    guard let transaction = try decode(bytes, fee: fee, script: script, amount: transfer.amount),
      Set(transaction.inputs) == Set(inputs)
    else { throw CustodyError("the node signed a transaction that differs from the request") }
    // Once Castle knows the transaction, only an operator can fail the withdrawal.
    let verdict = try rpc.call("testmempoolaccept", .strings([bytes])).elements?.first
    guard verdict?.isTrue("allowed") == true else {
      let reason = verdict?["reject-reason"]?.text ?? "no reason given"
      throw CustodyError(
        "the chain node would reject the transaction: \(reason)",
        reason == "dust" || reason == "scriptpubkey" ? .unpayable : .failed)
    }
    return transaction
  }

  private func fund(_ transfer: Transfer, from inputs: [String], feeRate: Int64) throws -> JSONValue
  {
    let outputs = JSONValue.array([.fields([transfer.address: .amount(transfer.amount)])])
    let raw = try rpc.call("createrawtransaction", outpoints(inputs), outputs, .int(0), .bool(true))
    let options = JSONValue.fields([
      "add_inputs": .bool(false), "fee_rate": .int(feeRate), "replaceable": .bool(true),
    ])
    do {
      return try rpc.call("fundrawtransaction", raw, options, wallet: hot)
    } catch let error as CustodyError where error.description.contains("amount too small") {
      throw CustodyError("the amount is below the chain's dust limit", .unpayable)
    }
  }

  func broadcast(_ transaction: SignedTransaction) throws {
    _ = try unless(BitcoinRPC.Code.alreadyMined) {
      try rpc.call("sendrawtransaction", .string(transaction.bytes))
    }
  }

  func recorded(_ transaction: String, paying transfer: Transfer) throws -> SignedTransaction? {
    guard let record = try walletRecord(transaction), let fee = record["fee"]?.units,
      let script = try script(of: transfer.address)
    else { return nil }
    return try decode(record.string(at: "hex"), fee: -fee, script: script, amount: transfer.amount)
  }

  // MARK: Coin locks

  /// The node forgets its locks when it restarts. `listunspent` omits locked and spent coins.
  func reserve(_ inputs: Set<String>) throws {
    guard !inputs.isEmpty else { return }
    try setLocks(unlock: false, inputs, among: rpc.call("listunspent", wallet: hot))
  }

  func release(_ inputs: Set<String>) throws {
    let locked = try rpc.call("listlockunspent", wallet: hot)
    // The node refuses to unlock a spent coin, which needs no unlocking either.
    for input in inputs {
      _ = try unless(BitcoinRPC.Code.invalidParameter) {
        try setLocks(unlock: true, [input], among: locked)
        return .null
      }
    }
  }

  private func setLocks(unlock: Bool, _ inputs: Set<String>, among coins: JSONValue) throws {
    let names = try (coins.elements ?? []).map(coinName).filter(inputs.contains)
    guard !names.isEmpty else { return }
    _ = try rpc.call("lockunspent", .bool(unlock), outpoints(names), wallet: hot)
  }

  // MARK: Coins and scripts

  func coins(_ criteria: CoinCriteria) throws -> CoinSelection {
    var coins: [Coin] = []
    for entry in try rpc.call("listunspent", .int(1), wallet: hot).elements ?? [] {
      let name = try coinName(entry)
      let isSettled =
        try entry.int(at: "confirmations") >= criteria.confirmations
        || criteria.isOwn(entry.string(at: "txid"))
      guard isSettled, entry["spendable"] != .bool(false), !criteria.reserved.contains(name) else {
        continue
      }
      coins.append(Coin(name: name, amount: try entry.amount(at: "amount")))
    }
    return CoinSelection(coins, feeRate: criteria.feeRate)
  }

  /// Returns the amount of a coin that no mined transaction has spent.
  private func amount(of coin: String) throws -> Int64 {
    let (id, index) = outpoint(coin)
    guard let amount = try rpc.call("gettxout", id, index, .bool(false))["value"]?.units else {
      throw CustodyError("the input \(coin) is already spent")
    }
    return amount
  }

  private func script(of address: String) throws -> String? {
    let info = try rpc.call("validateaddress", .string(address))
    // Litecoin's MWEB addresses are valid, but have no script.
    guard info.isTrue("isvalid"), let script = info["scriptPubKey"]?.text else { return nil }
    return script.isEmpty ? nil : script
  }

  /// Returns the transaction in `bytes`, or `nil` if it does not pay `amount` to `script`.
  private func decode(_ bytes: String, fee: Int64, script: String, amount: Int64) throws
    -> SignedTransaction?
  {
    let decoded = try rpc.call("decoderawtransaction", .string(bytes))
    let output = try decoded.list(at: "vout").first {
      $0["scriptPubKey"]?["hex"]?.text == script && $0["value"]?.units == amount
    }
    guard let output else { return nil }
    let size = max(1, try decoded.int(at: "vsize"))
    return SignedTransaction(
      id: try decoded.string(at: "txid"), bytes: bytes,
      inputs: try decoded.list(at: "vin").map(coinName), output: try output.int(at: "n"), fee: fee,
      feeRate: (fee + size - 1) / size)
  }

  private func coinName(_ entry: JSONValue) throws -> String {
    "\(try entry.string(at: "txid")):\(try entry.int(at: "vout"))"
  }

  private func outpoint(_ coin: String) -> (id: JSONValue, index: JSONValue) {
    let id = coin.prefix { $0 != ":" }
    return (.string(String(id)), .int(Int64(coin.dropFirst(id.count + 1)) ?? -1))
  }

  private func outpoints(_ coins: [String]) -> JSONValue {
    .array(coins.map(outpoint).map { .fields(["txid": $0.id, "vout": $0.index]) })
  }
}
