// ArchiveWalk: lists the archive objects that a store's indexes refer to, a few at a time. Its position and the objects
// that were found lost are a row in RocksDB, so that a restart forgets neither.
//
//   key    FF and "archive walk", above all other rows
//   value  version u8, move u32, next key (u16 and bytes), then for each lost object: hash, offset u32, length u32 and
//          CRC32C u32 of one of its blocks, and 1 if it is corrupt or 0 if it is missing; big-endian
//
// Not here: checking the objects (Node).

import Disk
import Wire

/// A repeated pass over the objects of the archive. One block stands for each object.
public struct ArchiveWalk: Equatable, Sendable {
  /// An object that cannot be used.
  public struct Loss: Equatable, Sendable {
    public let block: ArchiveBlock
    /// Whether the object exists with other contents.
    public let isCorrupt: Bool

    public init(_ block: ArchiveBlock, isCorrupt: Bool) {
      (self.block, self.isCorrupt) = (block, isCorrupt)
    }
  }

  private static let key: [UInt8] = [0xFF] + Array("archive walk".utf8)
  private static let version: UInt8 = 1

  /// The move of the index that is being read, and the key at which it is continued.
  private var move: UInt32 = 0
  private var next: [UInt8] = []
  /// The objects that are known to be missing or corrupt.
  public var lost: [Loss] = []

  /// Resumes the walk that was last saved in a store, or starts one.
  public init(of store: StateStore) {
    var reader = ByteReader((try? store.ownRow(Self.key)) ?? [])
    guard (try? reader.u8()) == Self.version, let move = try? reader.u32(),
      let next = try? reader.blob16()
    else { return }
    (self.move, self.next) = (move, next)
    while let block = try? ArchiveBlock(from: &reader), let isCorrupt = try? reader.bool() {
      lost.append(Loss(block, isCorrupt: isCorrupt))
    }
  }

  /// Saves the walk. It is durable after the next flush.
  public func save(in store: StateStore) throws(StorageError) {
    var writer = ByteWriter()
    writer.u8(Self.version)
    writer.u32(move)
    writer.blob16(next)
    for loss in lost {
      loss.block.write(to: &writer)
      writer.bool(loss.isCorrupt)
    }
    try store.writeBatch { $0.put(Self.key, writer.bytes) }
  }

  /// Whether the last step has ended a pass.
  public var isAtStart: Bool { move == 0 && next.isEmpty }

  /// Reads about `bytes` more of the indexes, up to the end of the pass. Skips damaged indexes.
  ///
  /// - Returns: the last block that was read of each object. An object can be returned by two consecutive steps.
  public mutating func step(in store: StateStore, bytes: Int) throws(StorageError) -> [ArchiveBlock]
  {
    var (blocks, left) = ([ArchiveBlock](), bytes)
    for file in store.history.inUse
    where file.isArchived && file.moves.upperBound >= move && file.contents.damage == nil {
      if file.moves.upperBound > move { (move, next) = (file.moves.upperBound, []) }
      let start = next
      let rest = try store.recordingCorruption { () throws(StorageError) in
        try Self.read(file, from: start, &left, into: &blocks)
      }
      guard let rest else { continue }
      next = rest
      return blocks
    }
    (move, next) = (0, [])
    return blocks
  }

  /// Returns the key at which to continue, or `nil` at the end of the file.
  private static func read(
    _ file: HistoryFile, from start: [UInt8], _ left: inout Int, into blocks: inout [ArchiveBlock]
  ) throws(StorageError) -> [UInt8]? {
    let cursor = try HistoryCursor(file, KeyRange(from: start))
    while let entry = try cursor.indexEntry() {
      if left <= 0 { return entry.row.key }
      left -= entry.row.key.count + (cursor.current.value?.count ?? 0)
      if let block = entry.gap?.block {
        if blocks.last?.hash == block.hash { blocks.removeLast() }
        blocks.append(block)
      }
      try cursor.advance()
    }
    return nil
  }
}
