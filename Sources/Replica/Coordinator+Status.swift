// Coordinator+Status: reports the replica's status.
//
// Not here: formatting it for the admin API and metrics (Admin, Node).

import Raft
import Schema
import Wire

extension Coordinator {
  public var role: Role { consensus.role }
  public var term: UInt64 { consensus.term.value }
  public var leader: NodeID? { consensus.leader }
  public var commitIndex: UInt64 { consensus.commit.value }
  public var appliedIndex: UInt64 { machine.marker.applied.index.value }
  /// The last log index whose rows the state store has written, as reported to `stored(upTo:)`.
  public var storedIndex: UInt64 { applied.stored }
  /// The state hash at the applied index.
  public var stateHash: UInt128 { machine.marker.stateHash }
  /// The cluster membership that Raft currently uses, or `nil` if this node has none yet.
  public var configuration: Configuration? { consensus.configuration }

  /// Whether this node can serve clients: it knows the leader, has applied the genesis and an entry
  /// of the current term, has the minimum behaviour version, and has no fault that forbids serving.
  public var canServe: Bool {
    consensus.leader != nil && machine.marker.applied.term == consensus.term
      && !machine.marker.genesisHash.isEmpty && !isBelowMinimum && mayServe
  }

  /// Whether clients should be sent to this node: it can serve them, and is neither stale nor slow.
  public var ready: Bool { canServe && !isStale && !isSlow }

  /// Returns the cluster time in microseconds since 1970. It is never before the last applied
  /// timestamp. Every node uses it for /time and to validate request timestamps.
  public func clusterTime(_ now: Moment) -> Int64 { max(clock.time(now), machine.marker.stamp) }

  /// Returns the data for the status page and the metrics.
  ///
  /// - Complexity: O(peers).
  public func status(_ now: Moment) -> ReplicaStatus {
    let marker = machine.marker
    var status = ReplicaStatus(id: identity.id, incarnation: identity.incarnation)
    status.role = consensus.role
    status.term = consensus.term.value
    status.leader = consensus.leader
    status.lastIndex = consensus.lastIndex.value
    status.commitIndex = consensus.commit.value
    status.appliedIndex = marker.applied.index.value
    status.storedIndex = applied.stored
    status.durableIndex = consensus.durableIndex.value
    status.flushedIndex = retention.flushed
    status.stateHash = marker.stateHash
    status.ready = ready
    status.lag = lagStatus
    status.clusterID = clusterName(consensus.configuration)
    status.exchangeID = exchangeID
    status.configuration = consensus.configuration
    status.behaviour = machine.behaviourVersion
    status.clock.time = clusterTime(now)
    status.clock.offset = clock.offset
    status.clock.ahead = clock.lead
    status.clock.isGuessed = clock.isGuessed
    status.clock.disagreement = clockDisagreement(now)
    status.load = presentLoad
    let known = consensus.configuration?.members.map(\.id) ?? admission.voters
    status.peers = known.filter { $0 != identity.id }.map { peer in
      let roundTrip = health.probes.peers.roundTrip(to: peer, now.monotonic)
      return ReplicaStatus.Peer(
        id: peer,
        match: consensus.matchIndex(of: peer)?.value, clockOffset: clock.offset(of: peer, now),
        health: health.of(peer), roundTrip: roundTrip == .unknown ? nil : roundTrip)
    }
    fillSafety(&status)
    let passing = passingFaults
    let conflicts = conflicts(now)
    status.faultKinds = .init(
      passing: passing.count, conflicts: conflicts, isSuperseded: has(.superseded))
    status.faults = conflicts + lastingFaults(now).filter { !conflicts.contains($0) } + passing
    return status
  }

  private var presentLoad: ReplicaStatus.Load {
    var load = load
    load.pendingWrites = pending.tickets
    load.pendingReads = reads.count
    load.queuedCommands = queue.count
    load.duplicates = machine.duplicatesCount
    load.admissionRate = throttle.admissionRate
    load.storageDebt = throttle.debt
    (load.movements, load.movementsMax) = machine.movements
    load.commandsApplied = machine.commandsApplied
    load.duplicatesServed = machine.duplicatesServed
    return load
  }

  private func fillSafety(_ status: inout ReplicaStatus) {
    status.fence = reason(.damagedStore) ?? reason(.wrongState)
    status.lastAgreed = machine.agreement.lastAgreed
    status.dividedAt = machine.agreement.divided
    status.hashes = machine.record.samples
    status.agreement = machine.agreement.points
    status.isSuspect = has(.damagedLog)
    status.members = consensus.members
  }

  /// The faults that need an operator if they last.
  private func lastingFaults(_ now: Moment) -> [String] {
    let impairments: [Impairment] = [
      .damagedStore, .wrongState, .olderExchange, .rolledBackDirectory,
    ]
    var faults = impairments.compactMap { reason($0) } + outdatedMembers.map { reasonOutdated($0) }
    if let index = machine.agreement.divided {
      faults.append(
        "no majority of voters agrees on the state at index \(index), so writes are halted:"
          + " run `exctl verify` and replace the diverged nodes")
    }
    if let dispute {
      let voices = dispute.votes.map { "node \($0.node) has \(Hex.encode($0.hash))" }
      faults.append(
        "the states at index \(dispute.index) differ, and too few voters have reported to"
          + " decide which is correct (\(voices.joined(separator: ", "))); snapshots of these"
          + " states are not sent")
    }
    // A leader's term outlasts the replacement of the sender, which must clear the fault.
    if let rejected = consensus.rejected, rejected.term == consensus.term,
      consensus.role != .leader || configuration?.member(rejected.sender) != nil
    {
      faults.append(
        "a message was rejected, because \(rejected): run `exctl verify` and replace the diverged node"
      )
    }
    if health.isSpaceLow {
      faults.append("low disk space: new orders are rejected until space is freed")
    } else if lacksSpace {
      faults.append("low disk space on the leader: new orders are rejected until space is freed")
    }
    if let disagreement = clockDisagreement(now), !clock.isGuessed {
      faults.append(
        "no majority of the voters' clocks agrees (\(disagreement)), so cluster time continues from"
          + " the last agreed time: fix NTP or start the missing nodes, and restart no other")
    }
    if storeStalls { faults.append("the state store has stalled: check its disk") }
    if let halt = reason(.haltedApply) { faults.append(halt) }
    if diskHangs(now) {
      faults.append(
        "a log write has been pending for longer than an election timeout: check the disk, and"
          + " replace this node if its disk has failed")
    }
    return faults
  }

  /// Describes the largest difference between the clocks, while no majority of them agrees.
  private func clockDisagreement(_ now: Moment) -> String? {
    guard clock.isDisputed, let (node, offset) = clock.furthestPeer(now) else { return nil }
    return "the clock of node \(node) is \(ReplicaStatus.Clock.text(abs(offset)))"
      + " \(offset > 0 ? "ahead of" : "behind") that of node \(identity.id)"
  }

  /// The faults that need no operator.
  private var passingFaults: [String] {
    var faults = [reason(.damagedLog), reasonBelowMinimum].compactMap { $0 }
    if client.isActive {
      let source = client.source.map { "node \($0)" } ?? "the next available peer"
      faults.append("fetching a snapshot of at least index \(client.atLeast) from \(source)")
    }
    if let outside = reason(.outside) { faults.append(outside) }
    if !consensus.isActive, !has(.outside) {
      let missing = admission.voters.filter { peer in
        peer != identity.id && peers.handshake(of: peer) == nil
      }
      faults.append("this node has no configuration yet: waiting to hear from nodes \(missing)")
    }
    if clock.isOff {
      // Round to whole seconds, because every change of the text is logged.
      let seconds = (clock.offset ?? 0) / 1_000_000
      faults.append("the wall clock is off by \(seconds) s from the majority: fix NTP")
    }
    if !applied.hasCapacity {
      faults.append("applying entries is paused until the state store catches up")
    }
    return faults
  }
}
