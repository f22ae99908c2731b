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
  /// The least that a step reads, of the log and of the store each.
  private static let bytes = 256 << 10
  /// The steps after which a pass over a store of any size ends: one week.
  private static let stepsPerPass = 7 * 86_400
  private static let stepsPerSave = 60

  private let log: LogStore
  private let state: StateStore
  private let queues: NodeQueues
  private let shared: NodeShared
  private var logFiles = LogScrubCursor()
  private var rows: StateScrubCursor
  private var steps = 0
  /// Whether a restart has been requested, which ends scrubbing.
  private var isFinished = false
  /// Whether a peer's store has been requested.
  private var isReplacing = false

  init(log: LogStore, state: StateStore, queues: NodeQueues, shared: NodeShared) {
    self.queues = queues
    self.log = log
    self.state = state
    self.shared = shared
    rows = state.savedScrubCursor
  }

  /// Returns how much of a store of this size one step reads.
  static func stepBytes(storeBytes: Int) -> Int { max(bytes, storeBytes / stepsPerPass + 1) }

  /// Saves the position, so that the next start continues from it.
  func savePosition() {
    // A failed write is reported by the next commit.
    if steps > 0 { try? state.save(rows) }
  }

  /// Checks the next portion of the log and the store.
  mutating func step() {
    guard !isFinished else { return }
    let bytes = Self.stepBytes(storeBytes: state.scrubbedBytes)
    shared.metrics.damage.scrubbedBytes.add(UInt64(bytes))
    steps += 1
    if steps % Self.stepsPerSave == 0 { savePosition() }
    let position = logFiles
    if let damage = log.scrub(&logFiles, bytes: Self.bytes).first {
      shared.log.error("the log is damaged (\(damage)); restarting to repair it")
      return restart()
    }
    report(logFiles.failure)
    // The next step reads the same blocks, so that the finding lasts exactly as long as the error.
    if logFiles.failure != nil { logFiles = position }
    do {
      if state.stateDamage == nil { try state.scrub(&rows, bytes: bytes) }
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

  /// Publishes the result of reading the log, and logs a new failure.
  private func report(_ failure: StorageError?) {
    let fault = failure.map { "the log cannot be read: \($0)" }
    let before = shared.findings.withLock { exchange(&$0.logFault, with: fault) }
    if let fault, fault != before { shared.log.error("\(fault)") }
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
