// ArchiveCache: caches recently fetched archive blocks. Reads use this cache and never wait for the
// archive.
//
// Invariant: it holds complete blocks up to a byte limit, and evicts the least recently used first.
// Not here: fetching (Node), the block format (ArchiveBlock).

import Disk
import Synchronization
import Wire

/// An in-memory LRU cache of archived rows. Thread-safe.
public final class ArchiveCache: Sendable {
  private struct Kept {
    let rows: [HistoryRow]
    let bytes: Int
    /// The value of the read counter at the block's last use.
    var used: Int
  }

  private struct State {
    var blocks: [ArchiveBlock: Kept] = [:]
    var bytes = 0
    var reads = 0
  }

  /// The memory overhead of a row's two arrays.
  private static let rowBytes = 96

  private let bytesMax: Int
  private let state = Mutex(State())

  init(bytesMax: Int) { self.bytesMax = bytesMax }

  /// Returns whether the block is cached.
  public func has(_ block: ArchiveBlock) -> Bool { rows(of: block) != nil }

  /// Verifies a fetched block and adds it to the cache.
  ///
  /// - Throws: `StorageError` if the bytes are corrupt.
  public func keep(_ block: ArchiveBlock, _ fetched: [UInt8]) throws(StorageError) {
    let rows: [HistoryRow]
    do throws(WireError) { rows = try block.rows(in: fetched) } catch {
      throw StorageError(block.object, "is damaged at byte \(block.offset) (\(error))")
    }
    let bytes = rows.reduce(0) { $0 + $1.key.count + $1.value.count + Self.rowBytes }
    state.withLock { state in
      guard state.blocks[block] == nil else { return }
      if state.bytes + bytes > bytesMax { Self.shrink(&state, to: bytesMax * 3 / 4 - bytes) }
      state.reads += 1
      state.blocks[block] = Kept(rows: rows, bytes: bytes, used: state.reads)
      state.bytes += bytes
    }
  }

  func rows(of block: ArchiveBlock) -> [HistoryRow]? {
    state.withLock { state in
      state.reads += 1
      let now = state.reads
      state.blocks[block]?.used = now
      return state.blocks[block]?.rows
    }
  }

  private static func shrink(_ state: inout State, to bytes: Int) {
    for (block, kept) in state.blocks.sorted(by: { $0.value.used < $1.value.used }) {
      guard state.bytes > bytes else { return }
      state.blocks[block] = nil
      state.bytes -= kept.bytes
    }
  }
}
