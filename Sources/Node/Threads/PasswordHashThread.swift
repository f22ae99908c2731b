// Hashes passwords. Each hash takes about 40 ms of CPU time and 19 MiB of memory.
//
// Invariant: a single low-priority thread does the work, so logins cannot delay trading.
// Not here: the hashing itself (Gateway's Password), the concurrency limit (Gateway's LoginConcurrencyLimit).

import Glibc

/// The thread that hashes passwords.
final class PasswordHashThread: Sendable {
  private static let niceness: Int32 = 10

  private let queues: NodeQueues
  private let loops: [LoopState]
  private let metrics: Metrics

  init(queues: NodeQueues, loops: [LoopState], metrics: Metrics) {
    self.metrics = metrics
    self.queues = queues
    self.loops = loops
  }

  /// Runs until `.stop`.
  func run() {
    // On Linux this affects only the calling thread. A failure is harmless.
    _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, Self.niceness)
    var batch: [PasswordHashEvent] = []
    while true {
      queues.vault.take(into: &batch, until: nil)
      for event in batch {
        guard case .hash(let job, let ticket) = event else { return }
        let hash = job.run()
        metrics.passwordsHashed.add()
        loops[LoopState.index(of: ticket)].deliver([.hashed(ticket, hash)])
      }
      batch.removeAll(keepingCapacity: true)
    }
  }
}
