// Impairment: the faults that a node can have, and the duties that each one forbids.
//
// Invariant: all code checks whether the node may perform a duty by calling `may`.
// Not here: ranking nodes that are allowed to lead (Health), and the voting rules for a corrupt log
// (Consensus+Suspect).

import Raft

/// The tasks that a node performs for the cluster.
struct Duties: OptionSet {
  let rawValue: UInt8

  static let vote = Duties(rawValue: 1)
  /// Acknowledging entries to the leader.
  static let acknowledge = Duties(rawValue: 2)
  static let campaign = Duties(rawValue: 4)
  /// Proposing client writes as the leader.
  static let propose = Duties(rawValue: 8)
  static let apply = Duties(rawValue: 16)
  /// Serving reads, accepting writes and sending snapshots.
  static let serve = Duties(rawValue: 32)
  /// Reporting the state hash.
  static let report = Duties(rawValue: 64)
}

/// A fault that restricts a node's duties.
enum Impairment: CaseIterable {
  /// The stored rows are unusable and must be replaced with a peer's.
  case damagedStore
  /// The state differs from the majority's and must be replaced with a peer's.
  case wrongState
  /// Applying has stopped at a log entry that this binary cannot apply.
  case haltedApply
  /// The data directory was rolled back and may have lost acknowledged entries.
  case rolledBackDirectory
  /// This cluster was restored or recovered from another one, which may still be running.
  case olderExchange
  /// An operator has declared a newer copy of the exchange its successor.
  case superseded
  /// This node is not in the effective configuration.
  case outside
  /// The log is corrupt and is being repaired from peers. Raft itself restricts voting and
  /// acknowledging in the meantime.
  case damagedLog

  var forbids: Duties {
    switch self {
    // The log is intact, so the node still votes and acknowledges.
    case .damagedStore, .wrongState: [.campaign, .propose, .apply, .serve, .report]
    case .haltedApply: [.propose, .apply, .serve]
    case .rolledBackDirectory: [.vote, .acknowledge, .campaign, .serve]
    case .olderExchange: [.campaign, .serve]
    case .superseded: [.vote, .acknowledge, .campaign, .propose, .serve]
    case .outside: [.serve]
    case .damagedLog: []
    }
  }
}

extension Coordinator {
  func has(_ impairment: Impairment) -> Bool {
    switch impairment {
    case .damagedStore: storeCorruption != nil && !injector.has(.servesFenced)
    case .wrongState: machine.record.fence != nil && !injector.has(.servesFenced)
    case .haltedApply: fault != nil
    case .rolledBackDirectory: rollbacks.isOwnRolledBack && !injector.has(.takesOldDisks)
    case .olderExchange: origin.standing != .free
    case .superseded: isSuperseded
    case .outside: admission.outside != nil
    case .damagedLog: consensus.isRecovering
    }
  }

  /// Returns whether this node may perform all of `duties`.
  func may(_ duties: Duties) -> Bool {
    Impairment.allCases.allSatisfy { $0.forbids.isDisjoint(with: duties) || !has($0) }
  }

  /// Whether this node is allowed to serve clients once it knows the leader.
  public var mayServe: Bool { may(.serve) }

  /// Whether the local state is unusable and must be replaced with a peer's.
  var needsState: Bool { has(.damagedStore) || has(.wrongState) }

  /// Describes an impairment for the status and the log, or returns `nil` if the node does not have
  /// it.
  func reason(_ impairment: Impairment) -> String? {
    guard has(impairment) else { return nil }
    switch impairment {
    case .damagedStore: return storeCorruption
    case .wrongState: return machine.record.fence?.description
    case .haltedApply: return fault.map { "apply halted at index \($0.index): \($0)" }
    case .rolledBackDirectory:
      return
        "this node's data directory was rolled back and may have lost acknowledged entries:"
        + " \(Advice.afterRollback)"
    case .olderExchange: return reasonNotToServe
    case .superseded: return reasonToStayStopped
    case .outside: return admission.outside
    case .damagedLog:
      return consensus.suspect.map {
        "the log is corrupt (\($0)) and is being repaired from peers"
      }
    }
  }

  /// Stops Raft from campaigning while this node is draining or not allowed to campaign.
  mutating func updateCampaignPermission() {
    consensus.isCampaignSuppressed = health.isDraining || !may(.campaign)
  }
}
