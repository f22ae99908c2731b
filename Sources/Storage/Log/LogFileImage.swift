// LogFileImage: an in-memory copy of a log file, with per-block validation.
//
// Invariant: an unreadable block never counts as blank or intact.
// Not here: interpreting a missing or corrupt group (LogScanner).

import Disk
import Glibc
import Raft
import Wire

/// The condition of a single block, regardless of its neighbours.
enum BlockState: Equatable {
  case blank
  case whole(BlockHeader)
  case damaged(String)
}

/// A file's bytes.
struct LogFileImage {
  let number: UInt64
  let path: String
  /// The file's contents, zero-padded to a multiple of the block size.
  let bytes: [UInt8]
  private let unreadable: Set<Int>
  /// The size of the file, even if only part of it was read.
  let fileBytes: Int

  /// Wraps blocks that have already been read.
  init(number: UInt64, path: String, bytes: [UInt8], unreadable: Set<Int> = [], fileBytes: Int = 0)
  {
    precondition(
      bytes.count % LogFormat.blockBytes == 0, "the size must be a multiple of the block size")
    self.number = number
    self.path = path
    self.bytes = bytes
    self.unreadable = unreadable
    self.fileBytes = fileBytes
  }

  var blocks: Int { bytes.count / LogFormat.blockBytes }

  /// Reads a file, or its first `limit` blocks. Marks the blocks that the device cannot read.
  ///
  /// - Throws: after any other error, and if a newer release wrote a block. A repair would discard intact entries.
  static func load(
    _ disk: any Disk, directory: String, number: UInt64, limit: Int = Int.max
  ) throws(StorageError) -> LogFileImage {
    let path = DiskPath.join(directory, LogFormat.fileName(number))
    let file = try disk.open(path, writable: false)
    let size = try file.size()
    let wanted = min((size + LogFormat.blockBytes - 1) / LogFormat.blockBytes, limit)
    var unreadable: Set<Int> = []
    var bytes: [UInt8]
    do {
      bytes = try file.read(at: 0, count: wanted * LogFormat.blockBytes)
    } catch {
      guard error.isCorruption else { throw error }
      bytes = []
      bytes.reserveCapacity(wanted * LogFormat.blockBytes)
      for block in 0..<wanted {
        let offset = block * LogFormat.blockBytes
        do throws(StorageError) {
          bytes.append(contentsOf: try file.read(at: offset, count: LogFormat.blockBytes))
        } catch {
          guard error.isCorruption else { throw error }
          unreadable.insert(block)
        }
        pad(&bytes, to: offset + LogFormat.blockBytes)
      }
    }
    pad(&bytes, to: wanted * LogFormat.blockBytes)
    for start in stride(from: 0, to: bytes.count, by: LogFormat.blockBytes) {
      // The header's checksum is verified before its version.
      do throws(WireError) { _ = try BlockHeader.decode(bytes, at: start) } catch {
        if error.isUnknownVersion { throw .newerFormat(path) }
      }
    }
    return LogFileImage(
      number: number, path: path, bytes: bytes, unreadable: unreadable, fileBytes: size)
  }

  /// Classifies a block as blank, intact or corrupt.
  func state(_ block: Int) -> BlockState {
    if unreadable.contains(block) { return .damaged("the block cannot be read") }
    let start = block * LogFormat.blockBytes
    let header: BlockHeader
    do {
      header = try BlockHeader.decode(bytes, at: start)
    } catch {
      if isBlank(start..<start + LogFormat.blockBytes) { return .blank }
      return .damaged("the block header is damaged (\(error))")
    }
    let end = start + LogFormat.blockBytes
    let isRepeated = bytes.withUnsafeBytes { all in
      guard let base = all.baseAddress else { return false }
      let trailer = base + end - LogFormat.headerBytes
      return memcmp(base + start, trailer, LogFormat.headerBytes) == 0
    }
    guard isRepeated else {
      return .damaged("the block trailer differs from the header")
    }
    guard LogGroup.bodyChecksum(bytes, block: block) == header.bodyChecksum else {
      return .damaged("the block body is damaged (checksum)")
    }
    return .whole(header)
  }

  /// Returns whichever of a block's header and trailer can be decoded, even if its body is corrupt.
  func headers(_ block: Int) -> [BlockHeader] {
    guard !unreadable.contains(block) else { return [] }
    let start = block * LogFormat.blockBytes
    let trailer = start + LogFormat.blockBytes - LogFormat.headerBytes
    return [start, trailer].compactMap { try? BlockHeader.decode(bytes, at: $0) }
  }

  /// Returns whether all blocks from `block` onwards are blank. An unreadable block counts as
  /// written.
  func isBlank(from block: Int) -> Bool {
    unreadable.allSatisfy { $0 < block } && isBlank(block * LogFormat.blockBytes..<bytes.count)
  }

  /// Returns the first non-blank block at or after `block`.
  func firstWritten(from block: Int) -> Int? {
    (block..<max(block, blocks)).first { state($0) != .blank }
  }

  /// Returns whether these blocks contain an all-zero sector, which a completed write never leaves.
  func hasBlankSector(_ range: Range<Int>) -> Bool {
    let sectors = LogFormat.blockBytes / LogFormat.sectorBytes
    return (range.lowerBound * sectors..<range.upperBound * sectors).contains { sector in
      let start = sector * LogFormat.sectorBytes
      return isBlank(start..<start + LogFormat.sectorBytes)
    }
  }

  /// Whether the file is shorter than the size recorded in its head, or ends in a partial block.
  var isShort: Bool {
    if fileBytes % LogFormat.blockBytes != 0 { return true }
    guard blocks > 0, case .whole(let header) = state(0), header.kind == .head,
      let records = try? LogRecord.decodeAll(
        LogGroup.payload(bytes, blocks: 0..<1, payloadBytes: Int(header.payloadBytes))),
      case .head(let head) = records.first
    else { return false }
    return fileBytes < Int(head.blocks) * LogFormat.blockBytes
  }

  /// Returns the first unreadable block at or after `block`.
  func firstUnreadable(from block: Int) -> Int? {
    unreadable.filter { $0 >= block }.min()
  }

  private func isBlank(_ range: Range<Int>) -> Bool {
    guard !range.isEmpty else { return true }
    return bytes.withUnsafeBytes { all in
      guard let base = all.baseAddress else { return true }
      let start = base + range.lowerBound
      // All bytes are zero if the first is and each equals the one before it.
      return all[range.lowerBound] == 0 && memcmp(start, start + 1, range.count - 1) == 0
    }
  }

  private static func pad(_ bytes: inout [UInt8], to count: Int) {
    if bytes.count < count {
      bytes.append(contentsOf: [UInt8](repeating: 0, count: count - bytes.count))
    }
  }
}
