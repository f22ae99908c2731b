// Options: the options, counters and report of a simulation.
//
// Invariant: the same options and seed produce the same history; `trace` does not affect it.
// Not here: the command line (exsim/Arguments).

import Disk
import Raft
import Replica
import Storage

/// Options for running a seed.
package struct SimOptions {
  /// The kinds of fault to inject instead of the seed's own mix, or `nil` to keep that mix.
  package var faults: [FaultKind]?
  /// Faults to add to the seed's mix.
  package var focus: [FaultKind] = []
  /// Allows faults that the cluster cannot survive. It must then halt rather than return wrong
  /// results.
  package var unsurvivable = false
  /// Ends the run after the active phase, however few writes were acknowledged.
  package var isShort = false
  /// Continues the run after a violation.
  package var continuesAfterFailure = false
  package var raftBug: RaftBug?
  package var replicaBug: ReplicaBug?
  package var storageBug: StorageBug?
  /// Receives each line of the trace.
  package var trace: ((String) -> Void)?

  package init() {}

  /// Whether the seed runs with its own faults and without an injected bug.
  var isStandard: Bool {
    faults == nil && focus.isEmpty && !unsurvivable && !isShort && raftBug == nil
      && replicaBug == nil && storageBug == nil
  }

  func adjust(_ swarm: inout Swarm) {
    if let faults { swarm.faults = faults }
    swarm.faults += focus.filter { !swarm.faults.contains($0) }
  }
}

/// The counters of one run.
package struct Tally: Sendable {
  package var acknowledged = 0
  package var rejected = 0
  package var reads = 0
  package var expired = 0
  package var unknown = 0
  package var repetitions = 0
  package var leaders = 0
  package var committed = 0
  package var delivered = 0
  package var dropped = 0
  package var repeated = 0
  package var storageErrors = 0
  /// The number of injected faults of each kind.
  package var faults: [Int] = Array(repeating: 0, count: FaultKind.allCases.count)

  /// The number of hits for each coverage mark.
  package var marks: [Int] = Array(repeating: 0, count: Marks.names.count)
  /// The number of times an injected bug's code ran.
  package var injector = 0

  package var kinds: Int { faults.count { $0 > 0 } }
}

/// The result of running one seed.
package struct SeedReport: Sendable {
  package var seed: UInt64
  /// The first violation, or `nil` if the seed passed.
  package var failure: Failure?
  package var simulated: Int64
  package var events: UInt64
  package var digest: UInt64
  package var tally: Tally
  package var world: String

  package struct Failure: Sendable {
    /// The name of the failed check.
    package var check: String
    package var text: String
    /// The trace line at the moment of failure.
    package var at: String
  }
}

extension SeedReport {
  /// Returns the report for a seed whose worker process crashed.
  package static func trap(seed: UInt64, _ text: String) -> SeedReport {
    SeedReport(
      seed: seed,
      failure: Failure(
        check: "trap", text: text, at: "use a debug build to see which precondition failed"),
      simulated: 0, events: 0, digest: 0, tally: Tally(), world: "")
  }
}
