// Background scrubbing: slowly rereads old log files and the state store, to find corruption
// while other nodes can still repair it.
//
// Invariant: the node keeps its store until a better one is available, from a peer or from a
// complete log.
// Not here: checksums (Storage), snapshot files (SnapshotThread), repairing history (HistoryRepairer).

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
  private let queues: NodeQueues
  private let shared: NodeShared
  private var logFiles = LogScrubCursor()
  private var rows = StateScrubCursor()
  /// Whether a restart has been requested, which ends scrubbing.
  private var isFinished = false
  /// Whether a peer's store has been requested.
  private var isReplacing = false

  init(log: LogStore, state: StateStore, queues: NodeQueues, shared: NodeShared) {
    self.queues = queues
    self.log = log
    self.state = state
    self.shared = shared
  }

  /// Checks the next portion of the log and the store.
  mutating func step() {
    guard !isFinished else { return }
    shared.metrics.damage.scrubbedBytes.add(UInt64(Self.bytes))
    if let damage = log.scrub(&logFiles, bytes: Self.bytes).first {
      shared.log.error("the log is damaged (\(damage)); restarting to repair it")
      return restart()
    }
    do {
      if state.stateDamage == nil { try state.scrub(&rows, bytes: Self.bytes) }
    } catch {
      // A damaged file is skipped from now on. Any other persistent error recurs in the next pass.
      if !error.isCorruption {
        shared.log.error("the state store cannot be read: \(error)")
        rows = StateScrubCursor()
      }
    }
    // Any reader of the store may have found the corruption.
    if let damage = state.damage { replaceStore(damage) }
  }

  /// Replaces the store with a peer's, unless only its history needs a repair. A single node replays its whole log.
  private mutating func replaceStore(_ damage: StorageError) {
    let status = shared.status.withLock { $0 }
    guard let members = status.configuration?.members else { return }
    if members.contains(where: { $0.id != status.id }) {
      guard let damage = state.stateDamage, !isReplacing else { return }
      isReplacing = true
      shared.log.error("the state store is damaged (\(damage)); fetching a peer's to replace it")
      queues.core.post(.replaceStore)
    } else if log.bounds.base == .zero {
      shared.log.error("the state store is damaged (\(damage)); restarting to rebuild it")
      state.condemn(damage)
      restart()
    }
  }

  private mutating func restart() {
    isFinished = true
    Restart.request()
  }
}
