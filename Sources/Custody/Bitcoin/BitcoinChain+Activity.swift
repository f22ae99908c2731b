// BitcoinChain+Activity: reads a wallet's transactions and its balance.
//
// Invariant: an entry that cannot be read is returned as such, and hides no other entry.

import Support

extension BitcoinChain {
  /// Returns the sum of the spendable coins that no transaction in the mempool spends. For the hot wallet, it
  /// includes the change of such transactions.
  /// - Parameter evicted: the wallet's `Activity.evicted`.
  func balance(_ wallet: Wallet, evicted: [Spend]) throws -> Units {
    // Whether a watch-only wallet counts its unconfirmed change depends on the node's version.
    let depth = JSONValue.int(wallet == .hot ? 0 : 1)
    let result = try rpc.call("getbalance", .string("*"), depth, wallet: name(of: wallet))
    guard let units = result.units else { throw CustodyError("getbalance returned no amount") }
    // The wallet counts neither the inputs nor the change of an evicted transaction.
    return try Amount.sum([units] + inputs(of: evicted, wallet).map(\.amount))
  }

  /// Returns the sum of the payments to the hot wallet that it cannot spend yet.
  func incoming() throws -> Units {
    let own = try rpc.call("getbalances", wallet: hot)["mine"] ?? .null
    return try Amount.sum(["untrusted_pending", "immature"].map(own.amount))
  }

  /// Returns the wallet's unspent inputs of evicted transactions, which `coins` omits.
  func inputs(of evicted: [Spend], _ wallet: Wallet) throws -> [Coin] {
    var names: Set<String> = []
    for spend in evicted {
      // Since Bitcoin Core 28, the wallet itself lists the inputs of a transaction that conflicts with the mempool.
      guard let record = try walletRecord(spend.transaction, wallet),
        let bytes = record["hex"]?.text,
        record["mempoolconflicts"]?.elements?.isEmpty ?? true
      else { continue }
      names.formUnion(try decode(bytes).record.transaction.inputs)
    }
    return try names.compactMap { name in
      guard let output = try output(name, withMempool: true),
        try owns(Self.address(of: output), wallet)
      else { return nil }
      return try Coin(name, output: output)
    }
  }

  /// Lists the activity after `cursor`, or all of it. The new cursor is `depth` blocks deep.
  /// A receipt that was double-spent may be omitted.
  func activity(_ wallet: Wallet, since cursor: String?, depth: Int64) throws -> Activity {
    let result = try unless(BitcoinRPC.Code.notFound) {
      try rpc.call("listsinceblock", .string(cursor ?? ""), .int(depth), wallet: name(of: wallet))
    }
    guard let result else {
      throw CustodyError(
        "the chain node does not know block \(cursor ?? "") yet; waiting for it to catch up",
        .paused(.chainSyncing))
    }
    var reader = ActivityReader { try self.mempoolFees(of: $0) != nil }
    for entry in try result.list(at: "transactions") + (result["removed"]?.elements ?? []) {
      try reader.add(entry)
    }
    return reader.finish(cursor: try result.string(at: "lastblock"))
  }
}

/// Turns the entries of `listsinceblock` into an `Activity`.
struct ActivityReader {
  private let isInMempool: (String) throws -> Bool
  private var activity = Activity()
  private var spends: [Spend] = []
  private var indexes: [String: Int] = [:]
  private var receipts: Set<String> = []
  /// Whether each unmined transaction is in the mempool. The wallet shows 0 confirmations for ever if a transaction
  /// expired or its parent was replaced.
  private var waiting: [String: Bool] = [:]

  init(isInMempool: @escaping (String) throws -> Bool) { self.isInMempool = isInMempool }

  mutating func add(_ entry: JSONValue) throws {
    do {
      try read(entry)
    } catch let error as CustodyError where error.kind == .failed {
      activity.unreadable.append((entry["txid"]?.text ?? "unknown", error.description))
    }
  }

  func finish(cursor: String) -> Activity {
    var result = activity
    result.spends = spends.filter { $0.confirmations >= 0 && waiting[$0.transaction] != false }
    result.conflicted = spends.filter { $0.confirmations < 0 }
    result.evicted = spends.filter { waiting[$0.transaction] == false }
    result.cursor = cursor
    return result
  }

  private mutating func read(_ entry: JSONValue) throws {
    let category = try entry.string(at: "category")
    // This announces a peg-out from MWEB. The block's HogEx transaction pays it, and has an entry of its own.
    if category == "receive", entry["mweb_out"]?.text?.allSatisfy({ $0 == "0" }) == true { return }
    let (id, output) = (try entry.string(at: "txid"), try entry.int(at: "vout"))
    let depth = try entry.int(at: "confirmations")
    let transfer = Transfer(
      address: entry["address"]?.text ?? "", amount: abs(try entry.signedAmount(at: "amount")))
    if depth == 0, waiting[id] == nil { waiting[id] = try isInMempool(id) }
    let isAlive = depth > 0 || (depth == 0 && waiting[id] == true)
    switch category {
    case "receive", "generate", "hogex", "immature", "orphan":
      let confirmations: Int64? = isAlive ? category == "immature" ? 0 : depth : nil
      let receipt = Receipt(
        transaction: id, output: output, transfer: transfer, confirmations: confirmations)
      if receipts.insert(receipt.key).inserted { activity.receipts.append(receipt) }
    case "send":
      if let index = indexes[id] {
        spends[index].transfers[output] = transfer
      } else if isAlive || depth < 0 || !entry.isTrue("abandoned") {
        // The sign is wrong if the wallet does not know all inputs.
        let fee = max(0, try -entry.signedAmount(at: "fee"))
        indexes[id] = spends.count
        spends.append(
          Spend(transaction: id, confirmations: depth, fee: fee, transfers: [output: transfer]))
      }
    default: throw CustodyError("the category '\(category)' is unknown")
    }
  }
}
