// Checks regularly that the state store's files are in place and that its funds are conserved.
//
// Invariant: a finding stays in the node's status until a later check passes.
// Not here: the checks themselves (Storage, Replica), corrupt blocks and the restart after corruption (Scrubber).

import Disk
import Replica
import Storage

/// The results of the latest checks.
struct StoreFindings: Sendable {
  /// Why a file of the store is missing or corrupt.
  var damage: String?
  var auditProblems: [String] = []
  /// When the last funds audit finished, in microseconds since 1970, or 0.
  var auditedAt: Int64 = 0

  /// One line for each fault, with its remedy.
  var faults: [String] {
    (damage.map { ["the state store is damaged (\($0)): check its disk and its free space"] } ?? [])
      + auditProblems.map {
        "the funds audit failed: \($0); halt withdrawals and run `exctl verify`"
      }
  }
}

/// The periodic checks of the live store. Runs on the snapshot thread.
struct StoreChecks {
  /// The interval between steps, in microseconds.
  static let interval = Drills.checkMilliseconds().map { Int64($0) * 1000 } ?? 10_000_000
  /// The number of steps between funds audits.
  private static let stepsPerAudit = 30

  private let state: StateStore
  private let queues: NodeQueues
  private let shared: NodeShared
  private var steps = 0

  init(state: StateStore, queues: NodeQueues, shared: NodeShared) {
    (self.state, self.queues, self.shared) = (state, queues, shared)
  }

  mutating func step() {
    // The error is already in the status and the log.
    try? checkFiles()
    if steps == 0 { audit() }
    steps = (steps + 1) % Self.stepsPerAudit
    // On a quiet exchange, the balances would otherwise stay in the row buffer for hours.
    if steps == 0 { queues.publisher.post(.flush) }
  }

  /// Restores lost files, and throws if one cannot be restored.
  func checkFiles() throws(StorageError) {
    do {
      for path in try state.checkFiles() {
        shared.log.warning("\(path) was deleted or replaced, and has been restored")
      }
    } catch {
      if show(damage: error) { shared.log.error("a file of the state store is lost: \(error)") }
      throw error
    }
    _ = show(damage: state.damage)
  }

  /// Publishes the damage and returns whether it has changed.
  private func show(damage: StorageError?) -> Bool {
    let text = damage?.description
    return shared.findings.withLock { findings in
      defer { findings.damage = text }
      return findings.damage != text
    }
  }

  private func audit() {
    do {
      let problems = try FundsAudit.problems(in: state)
      for problem in problems { shared.log.error("the funds audit failed: \(problem)") }
      let now = SystemClock.wall()
      shared.findings.withLock { ($0.auditProblems, $0.auditedAt) = (problems, now) }
    } catch {
      shared.log.error("cannot audit the funds: \(error)")
    }
  }
}
