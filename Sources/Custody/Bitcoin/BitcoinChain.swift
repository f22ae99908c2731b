// BitcoinChain: reads the state of a Bitcoin-family node and its wallets.
//
// Invariant: every call and parameter exists in both current Bitcoin Core and Litecoin Core 0.21.
// Not here: building and broadcasting transactions (BitcoinChain+Payments, BitcoinChain+Refill).

import Support

/// A node that is derived from Bitcoin Core. Its wallet holds the keys and signs.
final class BitcoinChain: Chain {
  let rpc: BitcoinRPC
  let hot: String
  private let cold: String?
  private let name: String

  init(_ settings: Settings) {
    rpc = BitcoinRPC(url: settings.rpcURL, cookieFile: settings.rpcCookieFile)
    (hot, cold, name) = (settings.hotWallet, settings.cold?.wallet, settings.chain)
  }

  /// Returns the node's name for a wallet.
  func name(of wallet: Wallet) throws -> String {
    guard let name = wallet == .hot ? hot : cold else {
      throw CustodyError("there is no cold wallet; set cold-wallet in the configuration file")
    }
    return name
  }

  func genesis() throws -> String { try text(rpc.call("getblockhash", .int(0))) }

  func tip() throws -> ChainTip {
    let info = try rpc.call("getblockchaininfo")
    let (chain, height) = (try info.string(at: "chain"), try info.int(at: "blocks"))
    guard chain == name else {
      throw CustodyError(
        "the chain node is on the chain '\(chain)', but the configuration says '\(name)'",
        .paused(.wrongChain))
    }
    // A new block's header arrives shortly before the block.
    let headers = try info.int(at: "headers")
    guard !info.isTrue("initialblockdownload"), headers <= height + 1 else {
      throw CustodyError("the chain node is still syncing", .paused(.chainSyncing))
    }
    for wallet in [hot, cold].compactMap({ $0 }) {
      guard case .object = try rpc.call("getwalletinfo", wallet: wallet)["scanning"] else {
        continue
      }
      throw CustodyError("the wallet '\(wallet)' is rescanning the chain", .paused(.chainSyncing))
    }
    return ChainTip(
      hash: try info.string(at: "bestblockhash"), height: height,
      work: try info.string(at: "chainwork"))
  }

  func newDepositAddress() throws -> String { try text(rpc.call("getnewaddress", wallet: hot)) }

  func owns(_ address: String, _ wallet: Wallet) throws -> Bool {
    let info = try unless(BitcoinRPC.Code.notFound) {
      try rpc.call("getaddressinfo", .string(address), wallet: name(of: wallet))
    }
    // Descriptor wallets report watched addresses as `ismine`, and older wallets as `iswatchonly`.
    return info?.isTrue("ismine") == true
      || (wallet == .cold && info?.isTrue("iswatchonly") == true)
  }

  func balance(_ wallet: Wallet) throws -> Int64 {
    // Whether a watch-only wallet counts its unconfirmed change depends on the node's version.
    let depth = JSONValue.int(wallet == .hot ? 0 : 1)
    let result = try rpc.call("getbalance", .string("*"), depth, wallet: name(of: wallet))
    guard let units = result.units else { throw CustodyError("getbalance returned no amount") }
    return units
  }

  func activity(_ wallet: Wallet, since cursor: String?, depth: Int64) throws -> Activity {
    let result = try unless(BitcoinRPC.Code.notFound) {
      try rpc.call("listsinceblock", .string(cursor ?? ""), .int(depth), wallet: name(of: wallet))
    }
    guard let result else {
      throw CustodyError(
        "the chain node does not know block \(cursor ?? "") yet; waiting for it to catch up",
        .paused(.chainSyncing))
    }
    var activity = Activity(cursor: try result.string(at: "lastblock"))
    var (spends, indexes): ([Spend], [String: Int]) = ([], [:])
    var seen: Set<String> = []
    var waiting: [String: Bool] = [:]
    for entry in try result.list(at: "transactions") + (result["removed"]?.elements ?? []) {
      // The other categories are coinbase outputs, which a reorganisation destroys.
      let category = try entry.string(at: "category")
      guard category == "receive" || category == "send" else { continue }
      let (id, output) = (try entry.string(at: "txid"), try entry.int(at: "vout"))
      guard seen.insert("\(category) \(id):\(output)").inserted else { continue }
      let depth = try entry.int(at: "confirmations")
      if depth == 0, waiting[id] == nil { waiting[id] = try isInMempool(id) }
      let isAlive = depth > 0 || (depth == 0 && waiting[id] == true)
      let transfer = Transfer(
        address: entry["address"]?.text ?? "", amount: abs(try entry.amount(at: "amount")))
      if category == "receive" {
        activity.receipts.append(
          Receipt(
            transaction: id, output: output, transfer: transfer,
            confirmations: isAlive ? depth : nil))
      } else if let index = indexes[id] {
        spends[index].transfers.append(transfer)
      } else if isAlive || (depth == 0 && !entry.isTrue("abandoned")) {
        indexes[id] = spends.count
        let fee = abs(try entry.amount(at: "fee"))
        spends.append(Spend(transaction: id, confirmations: depth, fee: fee, transfers: [transfer]))
      }
    }
    activity.spends = spends.filter { waiting[$0.transaction] != false }
    activity.evicted = spends.filter { waiting[$0.transaction] == false }
    return activity
  }

  /// The wallet shows 0 confirmations for ever if a transaction expired or its parent was replaced.
  private func isInMempool(_ id: String) throws -> Bool {
    try unless(BitcoinRPC.Code.notFound) { try rpc.call("getmempoolentry", .string(id)) } != nil
  }

  func confirmations(of transaction: String) throws -> Int64? {
    try walletRecord(transaction)?.int(at: "confirmations")
  }

  func walletRecord(_ id: String) throws -> JSONValue? {
    // Operators can enter any text as a withdrawal's transaction id.
    guard id.utf8.count == 64, id.allSatisfy(\.isHexDigit) else { return nil }
    return try unless(BitcoinRPC.Code.notFound) {
      try rpc.call("gettransaction", .string(id), wallet: hot)
    }
  }

  func feeRate(blocks: Int64) throws -> Int64 {
    // A node without fee history returns no `feerate`.
    let estimate = try rpc.call("estimatesmartfee", .int(blocks))["feerate"]?.units ?? 0
    let floor = try rpc.call("getmempoolinfo").amount(at: "mempoolminfee")
    return (max(estimate, floor) + 999) / 1_000
  }

  func text(_ result: JSONValue) throws -> String {
    guard let text = result.text else { throw CustodyError("the chain node returned no text") }
    return text
  }
}
