// Checks regularly that the node's files are in place and that its funds are conserved.
//
// Invariant: a finding stays in the node's status until a later check passes.
// Not here: the checks themselves (Storage, Replica), corrupt blocks (Scrubber, HistoryRepairer).

import Disk
import Replica
import Storage

/// The results of the latest checks.
struct StoreFindings: Sendable {
  /// Why a file of the store is missing or corrupt.
  var damage: StorageError?
  /// Whether the node started without its store. The replica reports that fault itself.
  var isStoreUnusable = false
  /// Why the scrubber cannot read the log, although it is not known to be damaged.
  var logFault: String?
  /// Why archived history cannot be read, with the remedy.
  var archiveFault: String?
  /// The number of archive objects that are known to be missing or corrupt.
  var lostObjects = 0
  var auditProblems: [String] = []
  /// When the last funds audit finished, in microseconds since 1970, or 0.
  var auditedAt: Int64 = 0

  /// Returns the findings with the corruption that any reader of the store has found up to now.
  func including(_ state: StateStore) -> StoreFindings {
    var findings = self
    findings.damage = state.damage ?? damage
    return findings
  }

  /// One line for each fault, with its remedy.
  var faults: [String] {
    let store = damage.map {
      $0.isSystemFailure
        ? "the state store cannot be accessed: \($0)"
        : "the state store is damaged (\($0)): check its disk, its free space and its peers"
    }
    return [store, logFault, archiveFault].compactMap { $0 }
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

  private let directory: DataDirectory
  private let state: StateStore
  private let queues: NodeQueues
  private let shared: NodeShared
  private var steps = 0
  private var loggedDamage: String?

  init(files: NodeFiles, queues: NodeQueues, shared: NodeShared) {
    (directory, state, self.queues, self.shared) = (files.directory, files.state, queues, shared)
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
  mutating func checkFiles() throws(StorageError) {
    var lostFile: StorageError?
    defer {
      // Reads that keep failing must fail the health check, although they repair nothing.
      let failure = state.takeSystemFailure().flatMap { $0.isSystemFailure ? $0 : nil }
      shared.findings.withLock { $0.damage = lostFile ?? failure }
      logDamage()
    }
    do {
      for path in try state.checkFiles() {
        shared.log.warning("\(path) was deleted or replaced, and has been restored")
        shared.metrics.damage.fileRepairs.add()
      }
      for path in try directory.repairFiles() {
        shared.log.warning("\(path) was damaged, and has been rewritten")
        shared.metrics.damage.fileRepairs.add()
      }
    } catch {
      // The store itself keeps track of corruption.
      if !error.isCorruption { lostFile = error }
      throw error
    }
  }

  /// Logs the store's damage if it is new.
  mutating func logDamage() {
    let text = shared.findings.withLock { $0 }.including(state).damage.map {
      "the state store \($0.isSystemFailure ? "cannot be accessed" : "is damaged"): \($0)"
    }
    if let text, text != loggedDamage { shared.log.error("\(text)") }
    loggedDamage = text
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
