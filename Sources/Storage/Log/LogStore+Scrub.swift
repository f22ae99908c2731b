// LogStore+Scrub: rereads the log incrementally, to find corruption while peers can still
// supply the data.
//
// Invariant: scrubbing never writes, and it ignores blocks past a file's used length.
// Not here: scheduling the scrub and handling corruption (Node).

import Disk
import Raft

/// The position of a log scrub, owned by the caller. A new cursor starts at the beginning.
public struct LogScrubCursor: Sendable {
  var logFile: UInt64 = 0
  var block = 0
  /// Where the log ended when the pass began. A pass that followed a growing log would never end.
  var end: (logFile: UInt64, block: Int)?
  /// The number of completed passes over the log.
  public internal(set) var rounds = 0
  /// The error that made the last step skip its blocks, without showing that they are damaged.
  public internal(set) var failure: StorageError?

  public init() {}
}

extension LogStore {
  /// Reads the next `bytes` of the log from the device and verifies each block.
  /// Thread-safe.
  ///
  /// - Returns: the corrupt blocks. A file is never repaired in place: compact the log past it,
  ///   or restart the node so that it repairs the log from its peers.
  public func scrub(_ cursor: inout LogScrubCursor, bytes: Int) -> [LogCorruption] {
    precondition(bytes > 0, "a scrub step must read at least one byte")
    cursor.failure = nil
    let wanted = max(1, bytes / LogFormat.blockBytes)
    let next = index.withLock { index in
      var files = index.logFiles
      // The active file is read up to its last durable entry.
      if let last = index.map.spans.last?.location, last.logFile == files.last?.number {
        files[files.count - 1].blocksUsed = last.block + last.blocks
      }
      let end = cursor.end ?? (files.last?.number ?? 0, files.last?.blocksUsed ?? 0)
      cursor.end = end
      files.removeAll { $0.number > end.logFile }
      if let last = files.last, last.number == end.logFile {
        files[files.count - 1].blocksUsed = min(last.blocksUsed, end.block)
      }
      return files.first {
        $0.blocksUsed > 0
          && ($0.number == cursor.logFile && cursor.block < $0.blocksUsed
            || $0.number > cursor.logFile)
      }
    }
    guard let next else {
      (cursor.logFile, cursor.block, cursor.end) = (0, 0, nil)
      cursor.rounds += 1
      return []
    }
    if next.number != cursor.logFile {
      cursor.logFile = next.number
      cursor.block = 0
    }
    let blocks = cursor.block..<min(cursor.block + wanted, next.blocksUsed)
    cursor.block = blocks.upperBound
    var corruptions: [LogCorruption] = []
    do { corruptions = try check(next.file, next.number, blocks) } catch { cursor.failure = error }
    // A file that was compacted meanwhile has shrunk.
    return index.withLock { $0.logFiles.contains { $0.number == next.number } } ? corruptions : []
  }

  private func check(
    _ file: any DiskFile, _ number: UInt64, _ blocks: Range<Int>
  ) throws(StorageError) -> [LogCorruption] {
    var corruptions: [LogCorruption] = []
    func damaged(_ block: Int, _ reason: String) {
      corruptions.append(
        LogCorruption(file: file.path, offset: block * LogFormat.blockBytes, reason: reason))
    }
    // If that fails, this pass reads cached data and the next pass tries again.
    let (device, size) = ((try? file.onDevice()) ?? file, LogFormat.blockBytes)
    var all: [UInt8] = []
    do { all = try device.read(at: blocks.lowerBound * size, count: blocks.count * size) } catch {
      guard error.isCorruption else { throw error }
    }
    var before: BlockHeader?
    for block in blocks {
      let bytes = Array(all.dropFirst((block - blocks.lowerBound) * size).prefix(size))
      guard bytes.count == size else {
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
