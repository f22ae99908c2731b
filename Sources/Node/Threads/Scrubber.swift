// Background scrubbing: slowly rereads old log files and the state store, to find corruption
// while other nodes can still repair it.
//
// Invariant: it requests at most one restart. Start-up then repairs the log or fetches a peer's
// state.
// Not here: checksums (Storage), snapshot files (SnapshotThread).

import Disk
import Raft
import Storage

/// The background scrubber. Runs on the helper thread.
struct Scrubber {
  /// The interval between steps, in microseconds.
  static let interval: Int64 = 1_000_000
  private static let bytes = 256 << 10

  private let log: LogStore
  private let state: StateStore
  private let shared: NodeShared
  private var logFiles = LogScrubCursor()
  private var rows = StateScrubCursor()
  /// Whether corruption has been reported, which ends scrubbing.
  private var isFinished = false

  init(log: LogStore, state: StateStore, shared: NodeShared) {
    self.log = log
    self.state = state
    self.shared = shared
  }

  /// Checks the next portion of the log and the store.
  mutating func step() {
    guard !isFinished else { return }
    shared.metrics.scrubbedBytes.add(UInt64(Self.bytes))
    if let damage = log.scrub(&logFiles, bytes: Self.bytes).first {
      shared.log.error("the log is damaged (\(damage)); restarting to repair it")
      return restart()
    }
    do {
      try state.scrub(&rows, bytes: Self.bytes)
    } catch {
      // A persistent error recurs in the next pass.
      if state.damage == nil { shared.log.error("the state store cannot be read: \(error)") }
      rows = StateScrubCursor()
    }
    // Any reader of the store may have found the corruption.
    if let damage = state.damage { replaceState(damage) }
  }

  /// Restarts the node if it can recover by fetching a peer's state or replaying the whole log.
  private mutating func replaceState(_ damage: StorageError) {
    let status = shared.status.withLock { $0 }
    let hasPeers = status.configuration?.members.contains { $0.id != status.id } ?? false
    if hasPeers || log.bounds.base == .zero {
      shared.log.error("the state store is damaged (\(damage)); restarting without it")
      return restart()
    }
    isFinished = true
    shared.log.error(
      """
      the state store is damaged (\(damage)), and no other node has a copy: after a stop, this node needs \
      `exctl snapshot restore` to start again, unless the start-up check finds the store intact
      """)
  }

  private mutating func restart() {
    isFinished = true
    Restart.request()
  }
}
