// LogStore+Scrub: rereads closed files incrementally, to find corruption while peers can still
// supply the data.
//
// Invariant: scrubbing never writes, and it ignores blocks past a file's used length.
// Not here: scheduling the scrub and handling corruption (Node).

import Disk
import Raft

/// The position of a log scrub, owned by the caller. A new cursor starts at the beginning.
public struct LogScrubCursor: Equatable, Sendable {
  var logFile: UInt64 = 0
  var block = 0
  /// The number of completed passes over the log.
  public internal(set) var rounds = 0

  public init() {}
}

extension LogStore {
  /// Reads the next `bytes` of the closed files from the device and verifies each block.
  /// Thread-safe.
  ///
  /// - Returns: the corrupt blocks. A file is never repaired in place: compact the log past it,
  ///   or restart the node so that it repairs the log from its peers.
  public func scrub(_ cursor: inout LogScrubCursor, bytes: Int) -> [LogCorruption] {
    precondition(bytes > 0, "a scrub step must read at least one byte")
    let wanted = max(1, bytes / LogFormat.blockBytes)
    let next = index.withLock { index in
      index.logFiles.dropLast().first {
        $0.number == cursor.logFile && cursor.block < $0.blocksUsed || $0.number > cursor.logFile
      }
    }
    guard let next else {
      cursor.logFile = 0
      cursor.block = 0
      cursor.rounds += 1
      return []
    }
    if next.number != cursor.logFile {
      cursor.logFile = next.number
      cursor.block = 0
    }
    let blocks = cursor.block..<min(cursor.block + wanted, next.blocksUsed)
    cursor.block = blocks.upperBound
    return check(next.file, next.number, blocks)
  }

  private func check(
    _ file: any DiskFile, _ number: UInt64, _ blocks: Range<Int>
  ) -> [LogCorruption] {
    var corruptions: [LogCorruption] = []
    func damaged(_ block: Int, _ reason: String) {
      corruptions.append(
        LogCorruption(file: file.path, offset: block * LogFormat.blockBytes, reason: reason))
    }
    // If eviction fails, this pass reads cached data and the next pass tries again.
    try? file.evictFromCache()
    var before: BlockHeader?
    for block in blocks {
      guard
        let bytes = try? file.read(
          at: block * LogFormat.blockBytes, count: LogFormat.blockBytes),
        bytes.count == LogFormat.blockBytes
      else {
        damaged(block, "the block cannot be read")
        before = nil
        continue
      }
      switch LogFileImage(number: number, path: file.path, bytes: bytes).state(0) {
      case .blank: damaged(block, "the block is all zero")
      case .damaged(let reason): damaged(block, reason)
      case .whole(let header):
        if let reason = positionError(header, before) { damaged(block, reason) }
        before = header
      }
    }
    return corruptions
  }

  /// Returns the reason an intact block does not belong at this position, or `nil` if it does.
  private func positionError(_ header: BlockHeader, _ before: BlockHeader?) -> String? {
    guard header.identity == identityChecksum else {
      return "the block belongs to another node or cluster"
    }
    guard let before else { return nil }
    if header.sequence == before.sequence {
      return header.number == before.number + 1 ? nil : "the block is out of order"
    }
    let follows =
      header.number == 0 && before.number == before.count - 1
      && header.sequence == before.sequence + 1
    return follows ? nil : "the block does not follow the one before it"
  }
}
