// BitcoinChain+Payments: the hot wallet's coins, and the broadcasting and state of its transactions.
//
// Not here: signing (BitcoinChain+Signing), when to broadcast (BitcoinConnector+Payments).

import Support

extension BitcoinChain {
  /// Publishes a transaction. Repeating the call is harmless.
  func broadcast(_ transaction: SignedTransaction) throws {
    _ = try unless(BitcoinRPC.Code.alreadyMined) {
      try rpc.call("sendrawtransaction", .string(transaction.bytes))
    }
  }

  /// Returns the confirmations of a transaction, or `nil` if the hot wallet has never seen it. A
  /// negative number is the depth of a conflicting transaction.
  func confirmations(of transaction: String) throws -> Int64? {
    try walletRecord(transaction, .hot)?.int(at: "confirmations")
  }

  /// Returns whether the cold wallet has a transaction that is mined or can still be mined.
  func isInColdWallet(_ transaction: String) throws -> Bool {
    try walletRecord(transaction, .cold)?.int(at: "confirmations") ?? -1 >= 0
  }

  /// Returns the fees of a transaction and its descendants in the mempool, or `nil` if it is not there.
  func mempoolFees(of transaction: String) throws -> Units? {
    try unless(BitcoinRPC.Code.notFound) { try rpc.call("getmempoolentry", .string(transaction)) }
      .map { $0["fees"]?["descendant"]?.units ?? 0 }
  }

  /// Returns a transaction that spends the hot wallet's coins, or `nil` if the wallet has none with this id.
  func recorded(_ transaction: String) throws -> RecordedTransaction? {
    guard let entry = try walletRecord(transaction, .hot), let change = entry["fee"]?.signedUnits
    else {
      return nil
    }
    var (record, size) = try decode(entry.string(at: "hex"))
    record.transaction.fee = max(0, -change)
    record.transaction.feeRate = Int64(clamping: record.transaction.fee + Units(size - 1)) / size
    return record
  }

  /// Lets the hot wallet spend the inputs of a transaction that is neither mined nor in the mempool.
  func abandon(_ transaction: String) throws {
    // The node uses this code both for an unknown transaction and for one that needs no abandoning.
    _ = try unless(BitcoinRPC.Code.notFound) {
      try rpc.call("abandontransaction", .string(transaction), wallet: hot)
    }
  }

  func walletRecord(_ id: String, _ wallet: Wallet) throws -> JSONValue? {
    // Operators can enter any text as a withdrawal's transaction id.
    guard id.utf8.count == 64, id.allSatisfy(\.isHexDigit) else { return nil }
    return try unless(BitcoinRPC.Code.notFound) {
      try rpc.call("gettransaction", .string(id), wallet: name(of: wallet))
    }
  }

  /// Returns the transaction in `bytes`, without its fee, and its size in vbytes. MWEB inputs and outputs are omitted.
  func decode(_ bytes: String) throws -> (record: RecordedTransaction, size: Int64) {
    let decoded = try rpc.call("decoderawtransaction", .string(bytes))
    func plain(_ name: String) throws -> [JSONValue] {
      try decoded.list(at: name).filter { !$0.isTrue("ismweb") }
    }
    let transaction = SignedTransaction(
      id: try decoded.string(at: "txid"), bytes: bytes, inputs: try plain("vin").map(coinName),
      outputs: [:],
      fee: 0, feeRate: 0)
    let outputs = try plain("vout").map {
      (script: $0["scriptPubKey"]?["hex"]?.text ?? "", amount: try $0.amount(at: "value"))
    }
    return (
      RecordedTransaction(transaction: transaction, outputs: outputs),
      max(1, try decoded.smallCount(at: "vsize"))
    )
  }

  // MARK: Coins

  /// Returns the hot wallet's unreserved coins: the mined ones, and the change in the mempool.
  func coins() throws -> [Coin] {
    try unspent().filter { $0["spendable"] != .bool(false) && $0["safe"] != .bool(false) }.map {
      try Coin(
        name: coinName($0), amount: $0.amount(at: "amount"),
        confirmations: $0.int(at: "confirmations"))
    }
  }

  /// Returns a coin if it is unspent, in the blocks alone or also counting the mempool.
  func coin(_ name: String, withMempool: Bool) throws -> Coin? {
    try output(name, withMempool: withMempool).map { try Coin(name, output: $0) }
  }

  func output(_ coin: String, withMempool: Bool) throws -> JSONValue? {
    let (id, index) = Self.outpoint(coin)
    let output = try rpc.call("gettxout", .string(id), .int(index), .bool(withMempool))
    return output == .null ? nil : output
  }

  /// Keeps other users of the hot wallet from spending these inputs.
  /// The node forgets its locks when it restarts.
  func reserve(_ inputs: Set<String>) throws {
    guard !inputs.isEmpty else { return }
    try setLocks(unlock: false, unspent().map(coinName).filter(inputs.contains))
  }

  func release(_ inputs: Set<String>) throws {
    guard !inputs.isEmpty else { return }
    // The node refuses to unlock a spent coin, which needs no unlocking either.
    for input in try reserved().intersection(inputs) {
      _ = try unless(BitcoinRPC.Code.invalidParameter) {
        try setLocks(unlock: true, [input])
        return .null
      }
    }
  }

  /// Returns the hot wallet's reserved inputs, including those that other programs have reserved.
  func reserved() throws -> Set<String> {
    Set(
      (try rpc.call("listlockunspent", wallet: hot).elements ?? []).compactMap { try? coinName($0) }
    )
  }

  private func setLocks(unlock: Bool, _ coins: [String]) throws {
    guard !coins.isEmpty else { return }
    let outpoints = coins.map(Self.outpoint).map {
      JSONValue.fields(["txid": .string($0.id), "vout": .int($0.index)])
    }
    _ = try rpc.call("lockunspent", .bool(unlock), .array(outpoints), wallet: hot)
  }

  /// Lists the coins that are neither locked, spent nor inside MWEB.
  private func unspent() throws -> [JSONValue] {
    try (rpc.call("listunspent", .int(0), wallet: hot).elements ?? []).filter { $0["vout"] != nil }
  }

  private func coinName(_ entry: JSONValue) throws -> String {
    "\(try entry.string(at: "txid")):\(try entry.int(at: "vout"))"
  }

  static func outpoint(_ coin: String) -> (id: String, index: Int64) {
    let id = coin.coinTransaction
    return (id, Int64(coin.dropFirst(id.count + 1)) ?? -1)
  }
}

extension Coin {
  /// Reads the result of `gettxout`.
  init(_ name: String, output: JSONValue) throws {
    try self.init(
      name: name, amount: output.amount(at: "value"), confirmations: output.int(at: "confirmations")
    )
  }
}
