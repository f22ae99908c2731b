// Persists the boot history of this node's data directory and the boots reported by peers. Also saves
// the ReleaseClock.
//
// Invariant: a peer is admitted only after its boot is durable, and the node's own age is announced
// only after it is durable.
// Not here: rollback detection (Replica), the file format (Storage).

import Raft
import Storage

/// Work for the boot thread.
enum BootEvent: Sendable {
  case keep([DirectoryBoot])
  /// A callback that runs once all earlier events are durable.
  case then(@Sendable () -> Void)
  case stop
}

/// The thread that writes the `lives` file, off the order path.
final class BootThread: Sendable {
  /// The interval between updates of the directory's age, in microseconds.
  private static let interval: Int64 = 60_000_000

  private let file: BootFile
  private let release: ReleaseClock
  private let queues: NodeQueues
  private let shared: NodeShared

  init(file: BootFile, release: ReleaseClock, queues: NodeQueues, shared: NodeShared) {
    self.file = file
    self.release = release
    self.queues = queues
    self.shared = shared
  }

  /// Runs until `.stop`.
  func run() {
    var batch: [BootEvent] = []
    var next = SystemClock.monotonic() + Self.interval
    saveRunTime()
    while true {
      queues.boots.take(into: &batch, until: next)
      do {
        for event in batch {
          switch event {
          case .keep(let boots): try file.keep(boots)
          case .then(let completion): completion()
          case .stop: return saveRunTime()
          }
        }
        if SystemClock.monotonic() >= next {
          next += Self.interval
          queues.core.post(.older(try file.grow()))
          saveRunTime()
        }
      } catch {
        Fatal.disk(shared.log, "\(error)")
      }
      batch.removeAll(keepingCapacity: true)
    }
  }

  private func saveRunTime() { release.save(at: shared.catalog.withLock { $0.behaviour }) }
}
