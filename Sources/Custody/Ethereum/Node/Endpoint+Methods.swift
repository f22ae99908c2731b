// Endpoint+Methods: the standard JSON-RPC methods that the connector uses.
//
// Invariant: the state of a finalized block is requested by hash (EIP-1898), so a node on another branch fails
// instead of answering for a different block.
// Not here: reading whole blocks (BlockReader).

import Support

/// Identifies a block.
struct BlockID: Equatable {
  var height: Int64
  var hash: String
}

extension BlockID {
  init(_ json: JSONValue) throws {
    try self.init(height: json.count(at: "number"), hash: json.hash(at: "hash"))
  }
}

/// The end of the chain.
struct LatestBlock {
  var height: Int64 = 0
  var baseFee: Int64 = 0
  /// In seconds since 1970.
  var time: Int64 = 0
}

extension Endpoint {
  private static let balanceOf: [UInt8] = [0x70, 0xA0, 0x82, 0x31]
  private static let decimals: [UInt8] = [0x31, 0x3C, 0xE5, 0x67]

  func chainID() throws -> Int64 { try valid(call("eth_chainId").count, "chain id") }
  func finalized() throws -> BlockID {
    try BlockID(call("eth_getBlockByNumber", .string("finalized"), .bool(false)))
  }

  func latest() throws -> LatestBlock {
    let header = try call("eth_getBlockByNumber", .string("latest"), .bool(false))
    return try LatestBlock(
      height: header.count(at: "number"), baseFee: header.count(at: "baseFeePerGas"),
      time: header.count(at: "timestamp"))
  }

  /// Returns seconds since 1970.
  func time(ofBlock height: Int64) throws -> Int64 {
    try call("eth_getBlockByNumber", .quantity(height), .bool(false)).count(at: "timestamp")
  }

  func suggestedTip() throws -> Wei {
    try Wei(valid(call("eth_maxPriorityFeePerGas").count, "priority fee"))
  }

  // MARK: The state at a block, by default the latest

  /// Returns the number of the address's mined transactions, which is its next nonce.
  func nonce(of address: EthereumAddress, at block: BlockID? = nil) throws -> Int64 {
    try valid(call("eth_getTransactionCount", address.json, Self.name(block)).count, "nonce")
  }

  func hasCode(_ address: EthereumAddress, at block: BlockID? = nil) throws -> Bool {
    try !valid(call("eth_getCode", address.json, Self.name(block)).data, "code").isEmpty
  }

  func balance(of address: EthereumAddress, in asset: EthereumAsset, at block: BlockID? = nil)
    throws -> Wei
  {
    guard let contract = asset.contract else {
      return try valid(call("eth_getBalance", address.json, Self.name(block)).quantity, "balance")
    }
    // The result is empty, not 0, at a block before the contract's creation.
    guard
      let word = try simulate(Call(to: contract, input: Self.balanceOf + address.word), at: block),
      word.count >= 32
    else {
      throw CustodyError(
        "the contract of \(asset.name) returns no balance for \(address)", .unpayable)
    }
    return Wei(bigEndianBytes: word[..<32])
  }

  func decimals(of contract: EthereumAddress) throws -> Wei? {
    try simulate(Call(to: contract, input: Self.decimals), at: nil).flatMap {
      $0.count >= 32 ? Wei(bigEndianBytes: $0[..<32]) : nil
    }
  }

  /// Returns whether a token's transfer would neither revert nor return false. USDT returns nothing.
  func allows(_ transfer: Call, from sender: EthereumAddress, at block: BlockID? = nil) throws
    -> Bool
  {
    try simulate(transfer, from: sender, at: block).map { $0.isEmpty || $0.contains { $0 != 0 } }
      ?? false
  }

  /// Returns the gas that a call needs, or `nil` if it reverts.
  func estimate(_ made: Call, from sender: EthereumAddress) throws -> Int64? {
    try unlessReverted {
      let gas = try call("eth_estimateGas", Self.json(made, sender)).count
      return try valid(gas.flatMap { (1..<1 << 32).contains($0) ? $0 : nil }, "gas estimate")
    }
  }

  private func simulate(_ made: Call, from sender: EthereumAddress = .zero, at block: BlockID?)
    throws -> [UInt8]?
  {
    try unlessReverted {
      try valid(call("eth_call", Self.json(made, sender), Self.name(block)).data, "call result")
    }
  }

  /// Returns `nil` if a contract fails.
  func unlessReverted<Value>(_ body: () throws -> Value) throws -> Value? {
    do {
      return try body()
    } catch let error as CustodyError where error.kind == .unpayable {
      return nil
    }
  }

  private func valid<Value>(_ value: Value?, _ name: String) throws -> Value {
    guard let value else { throw CustodyError("\(url) sent an invalid \(name)") }
    return value
  }

  private static func name(_ block: BlockID?) -> JSONValue {
    block.map { .fields(["blockHash": .string($0.hash)]) } ?? .string("latest")
  }

  private static func json(_ call: Call, _ sender: EthereumAddress) -> JSONValue {
    .fields([
      "from": sender.json, "to": call.to.json, "value": .quantity(call.value),
      "data": .data(call.input),
    ])
  }
}
