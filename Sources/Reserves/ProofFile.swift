// ProofFile: finds an account's leaves and Merkle paths in a proof of liabilities file.
//
// Invariants: it returns only leaves of the requested account; every path is checked against the
// stored root first; a corrupt file causes an error, never a trap. Only the checksums reveal damage that hides a leaf,
// because the remaining paths are still valid.
// Not here: the layout (ProofDirectory), who may read which account (BinanceAPI), I/O (Node).

import Schema
import Wire

/// An open proof file.
public struct ProofFile {
  private typealias Tree = ProofDirectory.Tree

  /// A leaf, with the siblings of its ancestors from the bottom up.
  package struct Path {
    package var position: Int
    package var leaf: SumLeaf
    package var siblings: [SumNode]
  }

  /// An account's leaves in one asset's tree.
  package struct Inclusion {
    package var asset: String
    package var scale: Int
    package var paths: [Path]
  }

  private let directory: ProofDirectory
  private let source: (_ offset: Int, _ count: Int) throws -> [UInt8]
  private let hasChecksums: Bool

  /// - Parameter read: returns `count` bytes at `offset`, or fewer at the end of the file.
  package init(size: Int, read: @escaping (_ offset: Int, _ count: Int) throws -> [UInt8]) throws {
    let end = size - ProofDirectory.trailerBytes
    var trailer = ByteReader(end < 0 ? [] : try read(end, ProofDirectory.trailerBytes))
    guard let start = try? trailer.u64(), (try? trailer.raw(8)) == ProofDirectory.magic,
      start <= UInt64(end), end - Int(start) <= ProofDirectory.bytesMax
    else { throw WireError.invalid("end of file: it is incomplete or not a proof") }
    directory = try ProofDirectory(decoding: read(Int(start), end - Int(start)), fileSize: size)
    source = read
    hasChecksums = Int(start) != directory.checksumsOffset
  }

  /// The id of the exchange whose accounts the proof covers.
  package var exchange: String { directory.exchange }
  /// The log index of the snapshot.
  package var index: UInt64 { directory.index }
  /// The public summary, as JSON.
  package var summary: [UInt8] { directory.summary }

  /// Returns the account's paths for every asset that it held.
  ///
  /// - Complexity: O(assets × log accounts) small reads.
  package func inclusions(of account: AccountID) throws -> [Inclusion] {
    try directory.trees.compactMap { tree in
      var share = try Self.first(of: tree.shares) { try leaf(tree, share: $0).1 >= account.value }
      var paths: [Path] = []
      while share < tree.shares {
        let (position, owner) = try leaf(tree, share: share)
        guard owner == account.value else { break }
        guard paths.count < Tree.accountSharesMax else { throw WireError.invalid("leaf position") }
        paths.append(try path(tree, position))
        share += 1
      }
      return paths.isEmpty ? nil : Inclusion(asset: tree.asset, scale: tree.scale, paths: paths)
    }
  }

  /// Returns up to `limit` accounts that were sub-accounts of `parent` in the snapshot.
  package func subAccounts(of parent: AccountID, limit: Int) throws -> [AccountID] {
    let start = try Self.first(of: directory.subAccounts) {
      var reader = try read(directory.subAccountsOffset + 16 * $0, 8)
      return try reader.u64() >= parent.value
    }
    let count = min(limit, directory.subAccounts - start)
    var reader = try read(directory.subAccountsOffset + 16 * start, 16 * count)
    var found: [AccountID] = []
    while reader.left > 0, try reader.u64() == parent.value {
      found.append(AccountID(try reader.u64()))
    }
    return found
  }

  /// Returns the position and the account of a leaf, given its rank in account order.
  private func leaf(_ tree: Tree, share: Int) throws -> (Int, UInt64) {
    var reader = try read(tree.positionOffset(share), 4)
    let position = Int(try reader.u32())
    guard position < 1 << tree.depth else { throw WireError.invalid("leaf position") }
    reader = try read(tree.leafOffset(position), 8)
    return (position, try reader.u64())
  }

  private func path(_ tree: Tree, _ position: Int) throws -> Path {
    let groupSize = 1 << Tree.lowestLevel
    var reader = try read(
      tree.leafOffset(position - position % groupSize), groupSize * SumLeaf.bytes)
    let leaves = try (0..<groupSize).map { _ in
      SumLeaf(account: try reader.u64(), salt: try reader.u128(), amount: try reader.i64())
    }
    var path = Path(position: position, leaf: leaves[position % groupSize], siblings: [])
    var group = leaves.map(LeafHasher(index: index, asset: tree.asset).node)
    for level in 0..<Tree.lowestLevel {
      path.siblings.append(group[((position % groupSize) >> level) ^ 1])
      group = SumNode.parents(group)
    }
    var top = group[0]
    for level in Tree.lowestLevel..<tree.depth {
      let sibling = try node(tree, level: level, (position >> level) ^ 1)
      path.siblings.append(sibling)
      top = (position >> level) & 1 == 0 ? .parent(top, sibling) : .parent(sibling, top)
    }
    guard try top == node(tree, level: tree.depth, 0) else { throw WireError.checksum }
    return path
  }

  private func node(_ tree: Tree, level: Int, _ position: Int) throws -> SumNode {
    var reader = try read(tree.nodeOffset(level: level, position), SumNode.bytes)
    return SumNode(hash: try reader.raw(32), sum: try reader.i64())
  }

  private func read(_ offset: Int, _ count: Int) throws -> ByteReader {
    guard hasChecksums, count > 0 else { return ByteReader(try unchecked(offset, count)) }
    let (size, end) = (ProofDirectory.blockBytes, directory.checksumsOffset)
    guard offset + count <= end else { throw WireError.invalid("offset or count") }
    var bytes: [UInt8] = []
    for block in offset / size...(offset + count - 1) / size {
      let contents = try unchecked(block * size, min(size, end - block * size))
      var stored = ByteReader(try unchecked(end + 4 * block, 4))
      guard try stored.u32() == CRC32C.of(contents) else { throw WireError.checksum }
      bytes += contents
    }
    return ByteReader(Array(bytes[(offset % size)...].prefix(count)))
  }

  private func unchecked(_ offset: Int, _ count: Int) throws -> [UInt8] {
    let bytes = try source(offset, count)
    guard bytes.count == count else { throw WireError.truncated(needed: count, left: bytes.count) }
    return bytes
  }

  /// Returns the first number below `count` for which `isReached` holds, or `count`.
  private static func first(of count: Int, _ isReached: (Int) throws -> Bool) rethrows -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if try isReached(middle) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
