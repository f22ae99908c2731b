// BlockReader: extracts the transfers and fees of the watched addresses from a block and its receipts.
//
// Invariants: a block counts only with one receipt for each transaction; a token moves only by a `Transfer` event of
// its own contract, including in an inner call; failed transactions and zero amounts move nothing.

import Support
import Wire

/// The part of one block that concerns the watched addresses.
struct BlockDigest: Equatable {
  var id: BlockID
  var parent: String
  var entries: [ChainEntry] = []
  /// The addresses whose balances may have changed without a transfer that the block shows.
  var mentioned: Set<EthereumAddress> = []
}

/// Reads blocks for a set of addresses.
struct BlockReader {
  private static let transferTopic = Keccak256.of(Array("Transfer(address,address,uint256)".utf8))

  /// ETH, followed by the tokens.
  let assets: [EthereumAsset]
  let isWatched: (EthereumAddress) -> Bool
  /// Whether an address with these first three bytes is worth looking for in a call's input or an event.
  let isPrefix: (Int) -> Bool

  func read(_ height: Int64, from endpoint: Endpoint) throws -> BlockDigest {
    let block = try endpoint.call("eth_getBlockByNumber", .quantity(height), .bool(true))
    do {
      guard try BlockID(block).height == height else { throw CustodyError("it has another number") }
      // Some nodes return null as the receipts of an empty block.
      let receipts =
        try block.list(at: "transactions").isEmpty
        ? [] : endpoint.call("eth_getBlockReceipts", .string(block.hash(at: "hash"))).elements
      return try digest(block, receipts ?? [])
    } catch let error as CustodyError where error.kind == .failed {
      throw CustodyError(
        "cannot read block \(height) from \(endpoint.url): \(error)", .paused(.chainDown))
    }
  }

  func digest(_ block: JSONValue, _ receipts: [JSONValue]) throws -> BlockDigest {
    var digest = try BlockDigest(id: BlockID(block), parent: block.hash(at: "parentHash"))
    let transactions = try block.list(at: "transactions")
    guard transactions.count == receipts.count,
      try block.count(at: "gasUsed") == 0 || !transactions.isEmpty
    else {
      throw CustodyError(
        "it is incomplete, with \(transactions.count) transactions and \(receipts.count) receipts")
    }
    for (transaction, receipt) in zip(transactions, receipts) {
      guard try receipt.hash(at: "transactionHash") == transaction.hash(at: "hash"),
        try receipt.hash(at: "blockHash") == digest.id.hash
      else { throw CustodyError("a receipt belongs to another transaction or block") }
      try add(transaction, receipt, to: &digest)
    }
    let rewarded =
      try (block["withdrawals"]?.elements ?? []).map { try $0.address(at: "address") } + [
        block.address(at: "miner")
      ]
    digest.mentioned.formUnion(rewarded.filter(isWatched))
    return digest
  }

  private func add(_ transaction: JSONValue, _ receipt: JSONValue, to digest: inout BlockDigest)
    throws
  {
    var entry = try ChainEntry(id: transaction.hash(at: "hash"), height: digest.id.height)
    let sender = try transaction.address(at: "from")
    // The creation of a contract has no recipient.
    let call = try Call(
      to: transaction["to"]?.text == nil ? .zero : transaction.address(at: "to"),
      value: transaction.quantity(at: "value"), input: transaction.data(at: "input"))
    let hasSucceeded = try receipt.count(at: "status") == 1
    if hasSucceeded {
      entry.movements = [
        Movement(asset: assets[0].name, output: 0, from: sender, to: call.to, amount: call.value)
      ]
      entry.movements += try tokenMovements(receipt, &digest.mentioned)
      entry.movements.removeAll { $0.amount == 0 || !(isWatched($0.from) || isWatched($0.to)) }
      findAddresses(in: call.input, &digest.mentioned)
    }
    if isWatched(sender) {
      let isEmpty = call.to == sender && call.value == 0
      entry.origin = try Origin(
        sender: sender, nonce: transaction.count(at: "nonce"), fee: Self.fee(receipt),
        hasSucceeded: hasSucceeded,
        intent: assets.lazy.compactMap { $0.intent(of: call) }.first,
        memo: isEmpty ? Array(call.input.prefix(32)) : nil)
    }
    if entry.origin != nil || !entry.movements.isEmpty { digest.entries.append(entry) }
  }

  private func tokenMovements(_ receipt: JSONValue, _ mentioned: inout Set<EthereumAddress>) throws
    -> [Movement]
  {
    try receipt.list(at: "logs").enumerated().compactMap { index, log in
      let contract = try log.address(at: "address")
      let topics = try log.list(at: "topics").map {
        try log.require($0.data.flatMap { $0.count == 32 ? $0 : nil }, "topics")
      }
      let data = try log.data(at: "data")
      guard let token = assets.first(where: { $0.contract == contract }), topics.count == 3,
        topics[0] == Self.transferTopic, data.count == 32
      else {
        // Other events announce a freeze, or a payment by a contract.
        findAddresses(in: topics.joined() + data, &mentioned)
        return nil
      }
      return Movement(
        asset: token.name, output: Int64(index + 1), from: EthereumAddress(last20: topics[1]),
        to: EthereumAddress(last20: topics[2]), amount: Wei(bigEndianBytes: data))
    }
  }

  /// Finds watched addresses at any offset, because contract wallets pack their arguments.
  private func findAddresses(in bytes: [UInt8], _ found: inout Set<EthereumAddress>) {
    for start in stride(from: 0, through: bytes.count - 20, by: 1)
    where isPrefix(Int(bytes[start]) << 16 | Int(bytes[start + 1]) << 8 | Int(bytes[start + 2])) {
      let address = EthereumAddress(last20: bytes[start..<start + 20])
      if isWatched(address) { found.insert(address) }
    }
  }

  private static func fee(_ receipt: JSONValue) throws -> Wei {
    let blobs = Wei(receipt["blobGasUsed"]?.count ?? 0) * Wei(receipt["blobGasPrice"]?.count ?? 0)
    return try min(
      .limit,
      Wei(receipt.count(at: "gasUsed")) * Wei(receipt.count(at: "effectiveGasPrice")) + blobs)
  }
}
