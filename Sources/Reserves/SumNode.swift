// SumNode: the hashing rules of the Merkle sum tree behind the proof of liabilities.
//
// Invariant: a node's hash covers the sums of both children. With only their total, an exchange
// could show each customer a different split and understate its debt (IACR ePrint 2018/1139).
// The verifiers in web/ repeat these rules, and docs/reference/proof-format.md specifies them.
// Not here: building the tree (ProofWriter), reading it (ProofFile).

import Wire

/// A leaf or an inner node of a Merkle sum tree.
package struct SumNode: Equatable, Sendable {
  /// The stored size: the hash, then the sum.
  static let bytes = 40

  package let hash: [UInt8]
  /// The total of all leaves below, in the asset's smallest unit.
  package let sum: Int64

  private static let innerStart = {
    var hash = SHA256()
    hash.update([1])
    return hash
  }()

  /// Returns the parent of two nodes. The sum wraps if corrupt input overflows it.
  static func parent(_ left: SumNode, _ right: SumNode) -> SumNode {
    var hash = innerStart
    hash.update(left.hash[...])
    hash.update(UInt64(bitPattern: left.sum))
    hash.update(right.hash[...])
    hash.update(UInt64(bitPattern: right.sum))
    return SumNode(hash: hash.finish(), sum: left.sum &+ right.sum)
  }

  /// Returns the next level up. `level` must have an even number of nodes.
  static func parents(_ level: [SumNode]) -> [SumNode] {
    (0..<level.count / 2).map { parent(level[2 * $0], level[2 * $0 + 1]) }
  }
}

/// A share of one account's balance. Padding leaves have account 0 and amount 0.
package struct SumLeaf: Equatable, Sendable {
  /// The stored size: the account, the salt and the amount.
  static let bytes = 32

  package var account: UInt64
  /// A secret that keeps other customers from guessing the account behind the leaf's hash.
  package var salt: UInt128
  package var amount: Int64
}

/// Hashes the leaves of one asset in one snapshot.
struct LeafHasher {
  private var start = SHA256()

  init(index: UInt64, asset: String) {
    start.update([0])
    start.update(index)
    start.update(SHA256.of(asset.utf8))
  }

  func node(_ leaf: SumLeaf) -> SumNode {
    var hash = start
    hash.update(leaf.account)
    hash.update(UInt64(leaf.salt >> 64))
    hash.update(UInt64(truncatingIfNeeded: leaf.salt))
    hash.update(UInt64(bitPattern: leaf.amount))
    return SumNode(hash: hash.finish(), sum: leaf.amount)
  }
}
