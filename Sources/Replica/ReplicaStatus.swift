// ReplicaStatus: the replica's data for the status page and the metrics.
//
// Not here: formatting it (Admin, Node).

import Raft

/// A point-in-time view of a replica. Indexes are log indexes, and times are in microseconds.
public struct ReplicaStatus: Sendable {
  public var id: NodeID
  public var incarnation: UInt64
  public var role: Role = .follower
  public var term: UInt64 = 0
  public var leader: NodeID?
  public var lastIndex: UInt64 = 0
  public var commitIndex: UInt64 = 0
  public var appliedIndex: UInt64 = 0
  /// The last index whose rows the store has reported as written.
  public var storedIndex: UInt64 = 0
  /// The last index that is durable in the local log.
  public var durableIndex: UInt64 = 0
  /// The last index covered by a completed flush of the store.
  public var flushedIndex: UInt64 = 0
  /// The state hash at `appliedIndex`. All replicas have the same hash at the same index.
  public var stateHash: UInt128 = 0
  /// Whether clients should be sent to the node (see `Coordinator.ready`).
  public var ready = false
  public var lag = Lag()
  /// The cluster's name from the genesis, followed by the lineage if the cluster was restored or
  /// recovered.
  public var clusterID = ""
  /// 16 hex digits that distinguish clusters with the same genesis. Empty while the node has no
  /// configuration.
  public var exchangeID = ""
  public var configuration: Configuration?
  /// The active behaviour version at the applied index.
  public var behaviour: UInt32 = 0
  public var clock = Clock()
  public var load = Load()
  /// The reason why this node's state is unusable, if it is.
  public var fence: String?
  /// The newest index at which a majority of voters agreed on the state hash, and that hash.
  public var lastAgreed: HashSample?
  /// The index at which no hash can reach a majority. Writes are halted while this is set.
  public var dividedAt: UInt64?
  /// This node's hashes at the recent comparison points, in index order.
  public var hashes: [HashSample] = []
  /// The hashes that the voters reported at the recent comparison points.
  public var agreement: [HashAgreement.Point] = []
  /// Whether the log is corrupt and being repaired from peers.
  public var isSuspect = false
  /// The status of each member. Only the leader knows replication progress.
  public var members: [MemberStatus] = []
  public var peers: [Peer] = []
  /// One line for each current fault, with its remedy. Empty if the node is healthy.
  public var faults: [String] = []
  public var faultKinds = FaultKinds()

  /// Classifies `faults` for the metrics and health checks.
  public struct FaultKinds: Sendable {
    /// How many need no operator: they pass by themselves, or are part of a membership change.
    public var passing = 0
    /// Those that concern another copy of the exchange.
    public var conflicts: [String] = []
    /// Whether this node has stopped serving for good, because its cluster has a successor.
    public var isSuperseded = false
  }

  /// How far the node is behind, and why.
  public struct Lag: Sendable {
    /// A reason to keep clients away from a node that could serve them.
    public enum State: Sendable {
      /// The node's data is much older than the majority's.
      case stale
      /// The node is the one voter that is out of service for being much slower than the others.
      case slow
    }

    /// The age of the node's data.
    public var staleness: Int64 = 0
    /// The part of `staleness` that the majority does not share.
    public var behindMajority: Int64 = 0
    public var state: State?
    /// The likely cause of `state`.
    public var cause = LagCause.backlog

    /// Describes the state with its cause and remedy, or is `nil` without a state.
    public var reason: String? {
      state.map {
        ($0 == .stale ? "its data is stale" : "it is much slower than the other voters")
          + ", probably because \(cause.advice)"
      }
    }
  }

  /// Cluster time and its offset from the wall clocks.
  public struct Clock: Sendable {
    public var time: Int64 = 0
    /// The local wall clock minus the quorum's median, or `nil` while no majority of clocks agrees.
    public var offset: Int64?
    /// How far cluster time is ahead of the wall clocks because of the newest entry timestamp, or
    /// 0. Cluster time runs slow until the clocks catch up.
    public var ahead: Int64 = 0
    /// Whether `time` is only the lowest of the clocks, which have disagreed since the node started.
    public var isGuessed = false
    /// The largest difference between the clocks, while no majority of them agrees.
    var disagreement: String?

    public init() {}

    /// Why clients with a correct clock may be rejected, with the remedy.
    public var fault: String? {
      if isGuessed {
        return "no majority of the voters' clocks has agreed since this node started"
          + (disagreement.map { " (\($0))" } ?? "")
          + ", so it uses the lowest clock: fix NTP, or start the missing nodes"
      }
      guard ahead > 0 else { return nil }
      return "the exchange's time is \(Self.text(ahead)) ahead of the nodes' clocks, and clients"
        + " that use their own clocks get error -1021: check the nodes' clocks; if they are right,"
        + " wait \(Self.text(ahead * LogTime.leaderLoss)) or see \"Clock errors\" in the manual"
    }

    /// Rounds a duration to a readable unit.
    static func text(_ duration: Int64) -> String {
      let units: [(seconds: Int64, name: String)] = [(86_400, "days"), (3_600, "h"), (60, "min")]
      let seconds = (duration + 500_000) / 1_000_000
      let unit = units.first { seconds >= 5 * $0.seconds } ?? (1, "s")
      return "\((seconds + unit.seconds / 2) / unit.seconds) \(unit.name)"
    }
  }

  /// Queue lengths and activity counters.
  public struct Load: Sendable {
    public var pendingWrites = 0
    public var pendingReads = 0
    /// The commands that the leader has queued because Raft is not accepting entries.
    public var queuedCommands = 0
    /// The number of outcomes in the outcome table.
    public var duplicates = 0
    /// The writes per second that this node admits, or `nil` while writes are not paced.
    public var admissionRate: Int?
    /// How close storage is to blocking writes, from 0 to 1000.
    public var storageDebt = 0
    /// The number of funds movements ever recorded, and the policy's limit.
    public var movements = 0
    public var movementsMax = 0
    /// The number of log entries applied since startup. The counters below also count from startup.
    public var entriesApplied: UInt64 = 0
    public var commandsApplied: UInt64 = 0
    public var duplicatesServed: UInt64 = 0
    /// The number of writes of each class that were rejected for lack of capacity (load shedding).
    public var shed: [WriteClass: UInt64] = [:]
    /// Empty entries proposed only to advance the log's time.
    public var ticksProposed: UInt64 = 0
    /// Read index requests made by this node. Many reads can share one.
    public var readRounds: UInt64 = 0
  }

  /// The status of a peer.
  public struct Peer: Sendable {
    public var id: NodeID
    /// The highest index known to be durably replicated on the peer. Set only on the leader.
    public var match: UInt64?
    /// The peer's wall clock minus the local one, from recent messages.
    public var clockOffset: Int64?
    /// The health flags that the peer last reported.
    public var health: NodeHealth = []
    /// The round trip to the peer, or `nil` while it does not respond to probes.
    public var roundTrip: Latency?
  }

  public init(id: NodeID, incarnation: UInt64) {
    self.id = id
    self.incarnation = incarnation
  }
}
