// ProofDirectory: the layout of a proof of liabilities file. Numbers are big-endian.
//
//   for each asset:
//     leaves      2^depth times: account u64, salt u128, amount i64
//     positions   u32 for each leaf that has an account, ordered by account
//     nodes       hash and sum i64, level by level from level 4 up to the root
//   sub-accounts  parent u64, account u64, in that order
//   checksums     CRC32C of each 4,096 bytes above; absent from the files of release 0.3, which ignores it
//   directory     version u8, the fields of `ProofDirectory`, CRC32C
//   trailer       the directory's offset u64, then "CASTLEPL"
//
// Invariant: a layout change requires a new version.
// Not here: writing the sections (ProofWriter), reading them (ProofFile).

import Wire

/// The table of contents of a proof file.
struct ProofDirectory: Sendable {
  /// The location of one asset's tree.
  struct Tree: Sendable {
    /// Lower levels are recomputed from the leaves, which halves the file.
    static let lowestLevel = 4
    static let depths = 6...32
    /// The most leaves over which one balance is split.
    static let accountSharesMax = 3

    var asset: String
    var scale: Int
    var depth: Int
    /// The number of leaves that have an account.
    var shares: Int
    var offset: Int

    func leafOffset(_ position: Int) -> Int { offset + position * SumLeaf.bytes }
    func positionOffset(_ share: Int) -> Int { leafOffset(1 << depth) + share * 4 }

    func nodeOffset(level: Int, _ position: Int) -> Int {
      let below = (2 << (depth - Self.lowestLevel)) - (2 << (depth - level))
      return positionOffset(shares) + (below + position) * SumNode.bytes
    }
  }

  static let magic = Array("CASTLEPL".utf8)
  static let blockBytes = 4_096
  static let trailerBytes = 16
  static let bytesMax = 4 << 20
  private static let version: UInt8 = 1

  /// The exchange id, as shown by `exctl status`.
  var exchange: String
  /// The log index of the snapshot.
  var index: UInt64
  var trees: [Tree] = []
  var subAccountsOffset = 0
  var subAccounts = 0
  /// The public summary, as JSON.
  var summary: [UInt8] = []

  /// The offset of the checksums, which is also the number of bytes that they cover.
  var checksumsOffset: Int { subAccountsOffset + 16 * subAccounts }

  var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.u8(Self.version)
    writer.text(exchange)
    writer.u64(index)
    writer.u32(UInt32(trees.count))
    for tree in trees {
      writer.text(tree.asset)
      writer.u8(UInt8(tree.scale))
      writer.u8(UInt8(tree.depth))
      writer.u64(UInt64(tree.shares))
      writer.u64(UInt64(tree.offset))
    }
    writer.u64(UInt64(subAccountsOffset))
    writer.u64(UInt64(subAccounts))
    writer.blob32(summary)
    writer.u32(CRC32C.of(writer.bytes))
    return writer.bytes
  }
}

extension ProofDirectory {
  /// Decodes the directory of a file of `fileSize` bytes.
  init(decoding bytes: [UInt8], fileSize: Int) throws(WireError) {
    var reader = ByteReader(bytes)
    // The bound keeps offset arithmetic from overflowing.
    func size() throws(WireError) -> Int {
      let value = try reader.u64()
      guard value <= UInt64(fileSize) else { throw .invalid("offset or count") }
      return Int(value)
    }
    guard try reader.u8() == Self.version else { throw .invalid("format version") }
    self.init(exchange: try reader.text(), index: try reader.u64())
    for _ in 0..<(try reader.u32()) {
      let tree = Tree(
        asset: try reader.text(), scale: Int(try reader.u8()), depth: Int(try reader.u8()),
        shares: try size(), offset: try size())
      guard Tree.depths.contains(tree.depth) else { throw .invalid("tree depth") }
      trees.append(tree)
    }
    subAccountsOffset = try size()
    subAccounts = try size()
    summary = try reader.blob32(limit: Self.bytesMax)
    try reader.finishChecked()
  }
}
