// Coordinator: connects Raft to the state machine. It holds a node's replication logic, without
// clocks, disks or sockets.
//
// In each iteration of its loop, the caller (the driver) passes in any number of inputs, calls
// `flush`, and executes the resulting Effects. `flush` applies committed entries, proposes or
// forwards new writes as one batch, and emits the results.
//
// Invariants:
//   * Each write is answered exactly once. The outcome either comes from this node's own apply (a
//     recorded reply, or an applied timestamp past the deadline), is unknown, or is a rejection
//     before the write was logged.
//   * A leader proposes only after applying an entry of its own term, so timestamps never decrease
//     along the log.
//   * Rows may be written to disk only when the local log is durable up to their index.
// Not here: threads, sockets and files (Node), consensus (Raft), and trading rules (Engine).

import Raft
import Schema
import Wire

/// The times from which a leader decides whether the log needs an empty entry.
struct ProposedStamps {
  /// The timestamp of the last entry that this node proposed in its current term as leader.
  var last: Int64 = 0
  /// The end of the latest market data depth window. An order book change opens a window.
  var windowEnd: Int64 = 0
  /// When the last entry with requests was proposed, on the monotonic clock.
  var proposedAt: Int64 = 0
}

/// The replication logic of one node.
public struct Coordinator: ~Copyable {
  let identity: Member
  let settings: ReplicaSettings
  var clock: ClusterClock
  var consensus: Consensus
  var output = Output()

  // Replicated state.
  var machine: StateMachine
  /// The reason why the stored rows were unusable at startup, if they were.
  let storeCorruption: String?
  /// The error that halted `apply`, if any.
  var fault: ApplyFault?
  var applied: AppliedQueue
  var retention: LogRetention

  // Client requests.
  var reads: ReadTable
  var rejections: HeldRejections
  var throttle: WriteThrottle
  var pending: PendingTable
  var queue: ProposalQueue
  var forwarding: Forwarding
  var gate: BehaviourGate
  var stamps = ProposedStamps()

  // Membership.
  var bootstrap: BootstrapEntries
  var admission: Admission
  var origin: Origin
  var rollbacks: RollbackDetector
  var peers = Peers()
  var health = Health()
  var memberChanges: [MemberChange] = []

  // State comparison and snapshot transfer.
  var reports: StateReports
  var server: SnapshotServer
  var client: SnapshotClient

  /// The activity counters for the status report. `status` fills in the remaining fields.
  var load = ReplicaStatus.Load()
  var injector = BugInjector<ReplicaBug>()

  /// Creates a replica from its log and stored rows.
  ///
  /// - Parameters:
  ///   - identity: This node's id and the incarnation of its data directory.
  ///   - voters: The ids of the initial voters, including this node.
  ///   - genesis: The commands of the genesis entry. Their headers are replaced with deterministic
  ///     ones.
  ///   - genesisHash: The 32-byte SHA-256 of the genesis.
  ///   - restored: The log's contents after the marker returned by `AppliedMarker.load(rows)`.
  ///   - rows: The stored rows. They are read once and not retained.
  ///   - seed: A random value that differs between nodes and processes. Clients must not learn it.
  ///   - accounts: An empty register, in which the replica maintains the accounts and keys for
  ///     other components to look up.
  /// - Throws: `StateCorruption` if the rows are unusable, in which case retry with
  ///   `RestoredReplica.storeCorruption` set. `BinaryTooOld` if their behaviour version is newer than
  ///   the settings allow. `ReplicaError` if the arguments are inconsistent.
  public init(
    identity: Member, voters: [NodeID], genesis: [Request], genesisHash: [UInt8],
    settings: ReplicaSettings, restored: RestoredReplica, rows: any RowReader, seed: UInt64,
    accounts: AccountRegister = AccountRegister()
  ) throws {
    guard voters.contains(identity.id),
      voters.count(where: { !$0.isReader }) <= Configuration.votersMax,
      Set(voters).count == voters.count
    else {
      throw ReplicaError(
        "the voters \(voters) must include node \(identity.id), have no duplicates and number"
          + " at most \(Configuration.votersMax)")
    }
    let bootstrap = try BootstrapEntries(genesis, hash: genesisHash)
    var machine = try Self.machine(restored, rows, settings, accounts, seed: seed)
    machine.keep(by: identity)
    machine.setWorkLimits(settings.work)
    let marker = machine.marker
    try Self.check(marker, restored, genesisHash)
    self.machine = machine
    self.bootstrap = bootstrap
    storeCorruption = restored.storeCorruption
    server = SnapshotServer(
      transfersMax: settings.snapshotTransfersMax,
      bytesPerSecond: settings.snapshotBytesPerSecond, makeEvery: settings.snapshotEveryBytes)
    client = SnapshotClient(seed: seed)
    retention = LogRetention(
      base: restored.logBase, flushed: marker.applied.index.value,
      trailingBytes: settings.trailingBytes, retainedBytes: settings.retainedBytesMax)
    retention.appended(restored.entries)
    forwarding = Forwarding(boot: seed)
    reports = StateReports(own: identity)
    gate = BehaviourGate(
      node: identity.id, minimum: settings.minimumBehaviour, newest: settings.newestBehaviour)
    rollbacks = RollbackDetector(
      own: identity, history: restored.history, heard: restored.boots)
    admission = Admission(
      own: identity, voters: voters.sorted(), mayBootstrap: settings.mayBootstrap)
    self.identity = identity
    self.settings = settings
    consensus = Consensus(
      id: identity.id, settings: settings.consensus,
      restored: Restored(
        hardState: restored.hardState,
        configuration: marker.configuration,
        base: restored.storeCorruption == nil ? marker.applied : restored.logBase,
        entries: restored.entries, logBase: restored.logBase, suspect: restored.suspect,
        voteUnreadable: restored.voteUnreadable), seed: seed)
    origin = Origin(consensus.configuration, last: restored.entries.last, of: identity)
    origin.successor = SuccessorClaim.successor(of: consensus.configuration, in: restored.boots)
    clock = ClusterClock(voters: voters.count)
    throttle = WriteThrottle(settings)
    pending = PendingTable(
      limit: settings.pendingMax, accountShare: settings.accountShare, seed: seed)
    queue = ProposalQueue(countMax: settings.queueMax, bytesMax: settings.queueBytesMax, seed: seed)
    applied = AppliedQueue(
      limit: settings.batchesOutstandingMax, weightMax: settings.changesOutstandingMax,
      stored: marker.applied.index.value)
    reads = ReadTable(
      limit: settings.readsMax, seed: seed, roundTimeMin: settings.resendAfter)
    rejections = HeldRejections(seed: seed, roundTimeMin: settings.resendAfter)
    configurationChanged()
    updateCampaignPermission()
  }

  // MARK: Inputs

  /// The time between two calls of `tick`, in microseconds.
  public static let tickInterval: Int64 = 10_000

  /// Advances timers and then flushes. Call it every `tickInterval`.
  public mutating func tick(_ now: Moment, _ effects: inout Effects) {
    clock.advance(now, leading: consensus.role == .leader)
    startAdmission(now, &effects)
    watchOrigin(now, &effects)
    consensus.tick(&output)
    collect(now, &effects)
    tickProbes(now, &effects)
    watchLeadership(now, &effects)
    announceHealth(now, &effects)
    tickSnapshots(now, &effects)
    expireRequests(now, &effects)
    updateThrottle(now)
    raiseToMinimum(now)
    flush(now, &effects)
  }

  /// Handles a message from a peer whose handshake was accepted.
  public mutating func receive(
    _ message: PeerMessage, from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    guard peer != identity.id else { return }
    peers.connect(peer)
    sampleClock(message, of: peer, now)
    receive(message.body, from: peer, now, &effects)
  }

  /// Samples a peer's clock if it is a voter. The majority is defined over voters, and learners
  /// could be numerous and share the same clock error.
  private mutating func sampleClock(
    _ message: PeerMessage, of peer: NodeID, _ now: Moment
  ) {
    guard consensus.configuration?.isVoter(peer) ?? false else { return }
    clock.sample(peer, wall: message.wall, now)
  }

  private mutating func receive(
    _ body: PeerMessage.Body, from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    switch body {
    case .raft(let body):
      guard body.from == peer, may([.vote, .acknowledge]) else { return }
      consensus.step(body, &output)
      collect(now, &effects)
    case .forward(let forward):
      take(forward, from: peer, now, &effects)
    case .report(let report):
      take(report, from: peer)
    case .health(let health):
      note(health, of: peer, now)
    case .probe(let probe):
      take(probe, from: peer, now, &effects)
    case .snapshot(let message):
      take(message, from: peer, now, &effects)
    case .refusal(let refusal):
      take(refusal, from: peer, now, &effects)
    case .age(let age): note(age: age, of: peer, &effects)
    // Node handles these messages itself.
    case .adminRequest, .adminResponse, .statusReport, .repair: break
    case .handshake(let handshake):
      guard handshake.node == peer else { return }
      _ = greet(handshake, now, &effects)
    }
  }

  // MARK: Raft output

  /// Moves Raft's pending output into `effects`.
  mutating func collect(_ now: Moment, _ effects: inout Effects) {
    for write in output.writes {
      health.disk.began(write: write.sequence, now.monotonic)
      retention.appended(write.entries)
      let changes =
        write.truncateAfter != nil || write.entries.contains { $0.kind == .configuration }
      if changes { configurationChanged() }
      effects.writes.append(write)
    }
    for message in output.messages {
      effects.send(.raft(message), to: message.to, now)
    }
    for read in output.readsReady {
      reads.confirm(read.ticket, index: read.index.value, now.monotonic)
      rejections.reads.confirm(read.ticket, index: read.index.value, now.monotonic)
    }
    for read in output.readsFailed {
      reads.fail(read, now.monotonic, pause: 20_000)
      rejections.reads.fail(read, now.monotonic, pause: 20_000)
    }
    effects.fetches.append(contentsOf: output.fetches)
    if !output.snapshotsNeeded.isEmpty { sendSnapshotNotices(now, &effects) }
    if output.suspectCleared { effects.suspectCleared = true }
    if let change = output.roleChange {
      effects.roleChange = change
      leadershipChanged()
    }
    output.removeAll()
  }

  private mutating func leadershipChanged() {
    guard consensus.role != .leader || consensus.term != forwarding.sentTo?.term else { return }
    queue.removeAll()
    forwarding.forgetAll()
    reports.leadershipChanged()
    gate.leadershipChanged()
    stamps.last = 0
  }
}
