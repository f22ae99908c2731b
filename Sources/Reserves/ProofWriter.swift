// ProofWriter: builds one Merkle sum tree per asset and streams the proof file.
//
// Invariants: every balance is split at random over two or three leaves; leaves are shuffled and
// padded with zero leaves, so a path reveals neither another customer's balance nor the exact
// number of customers.
// Not here: the layout (ProofDirectory), reading balances and writing to disk (exctl).

import Schema
import Wire

/// Writes a proof file from start to end.
package struct ProofWriter<Generator: RandomNumberGenerator> {
  package typealias Balance = (account: AccountID, amount: Int64)
  private typealias Tree = ProofDirectory.Tree

  private var directory: ProofDirectory
  private var random: Generator
  private let output: ([UInt8]) throws -> Void
  private var buffer = ByteWriter()
  private var written = 0
  private var checksums = ByteWriter()

  /// - Parameters:
  ///   - random: must be unpredictable, because it generates the salts.
  ///   - output: appends bytes to the file.
  package init(
    exchange: String, index: UInt64, random: Generator, output: @escaping ([UInt8]) throws -> Void
  ) {
    directory = ProofDirectory(exchange: exchange, index: index)
    self.random = random
    self.output = output
  }

  private var offset: Int { written + buffer.count }

  /// Writes an asset's tree. `balances` must be positive and ordered by account.
  ///
  /// - Complexity: O(balances) time, and at most 110 bytes of memory per balance.
  package mutating func add(
    _ asset: AssetInfo, _ balances: [Balance]
  ) throws -> (root: SumNode, depth: Int) {
    var depth = Tree.depths.lowerBound
    while 1 << depth < 2 * balances.count { depth += 1 }
    let (leaves, positions) = scatter(balances, over: 1 << depth)
    directory.trees.append(
      Tree(
        asset: asset.name, scale: Int(asset.scale), depth: depth, shares: positions.count,
        offset: offset))
    var level = try write(leaves, LeafHasher(index: directory.index, asset: asset.name))
    for position in positions {
      buffer.u32(position)
      try flushIfFull()
    }
    while true {
      for node in level {
        buffer.raw(node.hash)
        buffer.i64(node.sum)
        try flushIfFull()
      }
      if level.count == 1 { return (level[0], depth) }
      level = SumNode.parents(level)
    }
  }

  /// Returns the leaves, and the positions of those that have an account, ordered by account.
  private mutating func scatter(_ balances: [Balance], over count: Int) -> ([Balance], [UInt32]) {
    var positions = (0..<count).map { UInt32($0) }
    var leaves = [Balance](repeating: (.operator, 0), count: count)
    var used = 0
    // Half of the spare leaves become third shares, and the others stay padding.
    var thirds = UInt64(count - 2 * balances.count) / 2
    for (number, balance) in balances.enumerated() {
      precondition(balance.amount > 0, "a balance in the proof must be positive")
      let hasThird = draw(below: UInt64(balances.count - number)) < thirds
      if hasThird { thirds -= 1 }
      var rest = balance.amount
      for sharesLeft in (1...(hasThird ? Tree.accountSharesMax : 2)).reversed() {
        let share = sharesLeft == 1 ? rest : Int64(draw(below: UInt64(rest) + 1))
        rest -= share
        // One step of a Fisher-Yates shuffle.
        positions.swapAt(used, used + Int(draw(below: UInt64(count - used))))
        leaves[Int(positions[used])] = (balance.account, share)
        used += 1
      }
    }
    positions.removeLast(count - used)
    return (leaves, positions)
  }

  private mutating func draw(below bound: UInt64) -> UInt64 { random.next(upperBound: bound) }

  /// Salts and writes the leaves, and returns the lowest stored level.
  private mutating func write(_ leaves: [Balance], _ hasher: LeafHasher) throws -> [SumNode] {
    let groupSize = 1 << Tree.lowestLevel
    var level: [SumNode] = []
    level.reserveCapacity(leaves.count / groupSize)
    for first in stride(from: 0, to: leaves.count, by: groupSize) {
      var group: [SumNode] = []
      group.reserveCapacity(groupSize)
      for (account, amount) in leaves[first..<first + groupSize] {
        let (high, low): (UInt64, UInt64) = (random.next(), random.next())
        let salt = UInt128(high) << 64 | UInt128(low)
        buffer.u64(account.value)
        buffer.u128(salt)
        buffer.i64(amount)
        group.append(hasher.node(SumLeaf(account: account.value, salt: salt, amount: amount)))
      }
      while group.count > 1 { group = SumNode.parents(group) }
      level.append(group[0])
      try flushIfFull()
    }
    return level
  }

  /// Completes the file.
  ///
  /// - Parameter summary: the JSON that `GET /castle/v1/reserves` returns.
  package mutating func finish(
    subAccounts: [(parent: AccountID, account: AccountID)], summary: [UInt8]
  ) throws {
    directory.subAccountsOffset = offset
    directory.subAccounts = subAccounts.count
    for (parent, account) in subAccounts.sorted(by: <) {
      buffer.u64(parent.value)
      buffer.u64(account.value)
      try flushIfFull()
    }
    try flush(buffer.count)
    buffer.raw(checksums.bytes)
    directory.summary = summary
    let (start, encoded) = (offset, directory.encoded)
    guard encoded.count <= ProofDirectory.bytesMax else {
      throw WireError.tooLong(length: encoded.count, limit: ProofDirectory.bytesMax)
    }
    buffer.raw(encoded)
    buffer.u64(UInt64(start))
    buffer.raw(ProofDirectory.magic)
    try output(buffer.bytes)
  }

  private mutating func flushIfFull() throws {
    guard buffer.count >= 1 << 20 else { return }
    try flush(buffer.count - buffer.count % ProofDirectory.blockBytes)
  }

  /// Writes the first `count` bytes of the buffer, and records their checksums.
  private mutating func flush(_ count: Int) throws {
    let (head, rest) = (Array(buffer.bytes.prefix(count)), Array(buffer.bytes.dropFirst(count)))
    for start in stride(from: 0, to: count, by: ProofDirectory.blockBytes) {
      checksums.u32(CRC32C.of(Array(head[start...].prefix(ProofDirectory.blockBytes))))
    }
    try output(head)
    written += count
    buffer.removeAll()
    buffer.raw(rest)
  }
}
