// Swarm: the randomised parameters of one seed: cluster size, settings, network conditions and
// fault mix.
//
// This is swarm testing. Enabling every fault at once hides bugs that a few faults alone would
// expose, so each seed omits most of them.
// Invariant: the parameters depend only on the seed and are generated before anything else.
// Not here: the effect of each fault (World+Faults).

import Engine
import Raft
import Replica
import Schema
import Wire

/// The kinds of fault that the simulator can inject.
package enum FaultKind: String, CaseIterable, Sendable {
  // Processes and machines
  case crashPower, crashProcess, crashLeader, crashAll, crashAfterOne, shortReigns, pause
  case pauseLeader, slowNode
  // The network
  case partition, oneWay, bridge, isolateLeader, isolateClients, clog, loss, duplication, reordering
  case slowLink
  // Clocks
  case clockJump, clockDrift, allClocks, clockAtStart
  // Disks
  case slowDisk, hangingDisk, fullDisk, syncError, writeError, bitRot, misdirectedWrite
  case lostDisk, oldDisk, lostStore, wrongState
  // Operators
  case transfer, stepDown, churn, snapshot, longAbsence
  /// A flood of requests. It replaces all other faults (see `OverloadScenario`).
  case overload

  /// The kind's index in `allCases` and in `Tally.faults`.
  var position: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}

/// The parameters of one seed's world.
struct Swarm {
  /// Batch and window sizes for Raft and Replica.
  struct Batching {
    var entriesPerAppend = 64
    var bytesPerAppend = 1 << 20
    var inflightAppends = 64
    var windowBytes = 1 << 20
    /// Random runs draw tiny limits, so that work spans entries.
    var work = WorkLimits()
    var entriesPerBatch = 8
    var commandsPerEntry = 512
    /// The maximum number of applied batches waiting for a node's store.
    var batchesOutstanding = 1024
    /// The capacity of the outcome table, or `nil` for the default.
    var outcomesMax: Int?
  }

  /// The nodes that should lead.
  struct LeaderPreference {
    /// Leader priorities by node position. Empty if all are equal.
    var priorities: [UInt8] = []
    /// The number of election timeouts before a leader transfers leadership to a preferred node.
    var stableTimeouts = 10
  }

  /// Snapshot frequency and transfer settings.
  struct Snapshots {
    var every: UInt64 = 0
    var speed: Int64 = 128 << 20
    var transfers = 1
    /// The percentage of snapshot chunks that are corrupted when read.
    var rotPercent = 0
    var cuts = SnapshotChunking()
    /// The time that a node takes to swap in a received snapshot.
    var swapDelay: Range<Int64> = 500..<50_000
    /// If false, every snapshot install fails.
    var installs = true
    /// Allows an undetectably corrupt state to be sent to a peer. If false, reading its snapshot
    /// fails.
    var spreadsWrong = false
  }

  /// Baseline network conditions, before any fault.
  struct NetworkConditions {
    var delay: Range<Int64> = 100..<1_000
    var lossPercent = 0
    var repeatPercent = 0
    /// Whether each direction of a link delivers messages in order.
    var inOrder = true
    /// Whether messages are encoded and decoded in transit.
    var asBytes = false
  }

  var nodes = 3
  /// The number of spare nodes that may join later.
  var spares = 0
  // Raft and Replica
  var tick = Coordinator.tickInterval
  var heartbeatTicks = 5
  var electionTicks = 40
  var silenceTicks = Int.max
  var trailingBytes: UInt64 = 32 << 10
  /// The bytes of log retained for a responsive follower. A follower that lags further receives a snapshot.
  var retainedBytes: UInt64 = 1 << 30
  /// How long the log is retained for an unresponsive member, in microseconds.
  var floor: Int64 = 600_000_000
  var hashInterval: UInt64 = 64

  var preference = LeaderPreference()
  var batching = Batching()
  var snapshots = Snapshots()
  var network = NetworkConditions()
  // Disks and stores
  var diskDelay: Range<Int64> = 200..<2_000
  var storeDelay: Range<Int64> = 500..<5_000
  var batchesPerFlush = 40
  var fileBytes = 128 << 10
  // Clocks
  var wallOffsets: [Int64] = []
  // Clients
  var clients = 4
  var think: Range<Int64> = 100_000..<500_000
  var readPercent = 15
  // Behaviour versions
  /// The cluster's initial behaviour version.
  var genesisBehaviour = Behaviour.newest
  /// When the operator starts raising the version, or `nil` for never.
  var raiseAfter: Int64?
  /// The positions of the nodes that start with the previous release.
  var oldBinaries: [Int] = []
  /// Whether operators replace the nodes one by one, oldest first, until no initial member is left.
  var replacesAllNodes = false
  // Faults
  var faults: [FaultKind] = []
  var faultPause: Range<Int64> = 500_000..<3_000_000
  /// The percentage of faults that are replaced by an availability trial.
  var trialPercent = 0
  var active: Int64 = 60_000_000

  static func draw(_ random: inout SeededRandom) -> Swarm {
    var swarm = Swarm()
    swarm.nodes = random.chance(75) ? 3 : 5
    swarm.drawTimes(&random)
    swarm.batching.entriesPerAppend = random.pick([1, 1, 2, 8, 64])
    swarm.batching.bytesPerAppend = swarm.batching.entriesPerAppend < 8 ? 2 << 10 : 1 << 20
    swarm.batching.inflightAppends = random.pick([1, 2, 16, 64])
    swarm.batching.windowBytes = random.pick([8 << 10, 64 << 10, 1 << 20])
    swarm.batching.entriesPerBatch = random.pick([1, 4, 64])
    swarm.batching.commandsPerEntry = random.pick([1, 16, 512])
    swarm.network.lossPercent = random.pick([0, 0, 0, 1, 5])
    swarm.network.repeatPercent = random.pick([0, 0, 0, 2, 10])
    swarm.network.inOrder = random.chance(60)
    swarm.network.asBytes = random.oneIn(8)
    swarm.batchesPerFlush = random.pick([5, 40, 200])
    swarm.fileBytes = random.pick([32 << 10, 64 << 10, 128 << 10])
    swarm.drawSnapshots(&random)
    swarm.wallOffsets = (0..<swarm.nodes).map { _ in random.among(-150_000..<150_000) }
    swarm.clients = 3 + random.below(4)
    swarm.think = random.pick([200_000..<600_000, 300_000..<800_000])
    swarm.readPercent = random.pick([5, 15, 40])
    swarm.trialPercent = random.pick([0, 0, 10, 25])
    swarm.active = random.among(65_000_000..<95_000_000)
    swarm.drawFaults(&random)
    // Use a separate stream, so that these choices do not shift any other random values.
    var apart = random
    apart = SeededRandom(world: ~apart.next())
    swarm.drawPriorities(&apart)
    swarm.drawBehaviours(&apart)
    return swarm
  }

  private mutating func drawBehaviours(_ random: inout SeededRandom) {
    guard random.chance(60) else { return }
    let isOld = random.chance(50)
    // The cluster may be bootstrapped by mixed binaries, or before newer ones existed.
    genesisBehaviour = random.pick([1, 18, Behaviour.minimum, Behaviour.minimum, Behaviour.newest])
    raiseAfter = random.among(2_000_000..<40_000_000)
    guard isOld else { return }
    oldBinaries = (0..<nodes + spares).filter { _ in random.chance(40) }
  }

  private mutating func drawSnapshots(_ random: inout SeededRandom) {
    trailingBytes = random.pick([0, 0, 8 << 10, 32 << 10])
    retainedBytes = random.pick([16 << 10, 64 << 10, 1 << 30])
    floor = random.pick([1_000_000, 4_000_000, 600_000_000])
    hashInterval = random.pick([16, 32, 64, 256])
    (batching.work.entry, batching.work.matches) = (Int(hashInterval) / 8, 3)
    snapshots.every = random.pick([0, 0, 16 << 10, 64 << 10])
    snapshots.speed = random.pick([64 << 10, 1 << 20, 128 << 20])
    snapshots.transfers = random.pick([1, 1, 3])
  }

  private mutating func drawPriorities(_ random: inout SeededRandom) {
    guard random.chance(20) else { return }
    preference.priorities = (0..<nodes + spares).map { _ in
      random.pick([0, 50, 100, 100, 200, 255])
    }
    preference.stableTimeouts = random.pick([2, 5, 10])
  }

  private mutating func drawTimes(_ random: inout SeededRandom) {
    (tick, heartbeatTicks, electionTicks) = random.pick([
      (10_000, 5, 40), (20_000, 3, 20), (25_000, 3, 16), (50_000, 2, 10),
    ])
    network.delay = random.pick([100..<500, 200..<2_000, 500..<10_000, 1_000..<40_000])
    // An operator sets the timeout above the network's delays.
    let delayTicks = Int(network.delay.upperBound / tick)
    if random.chance(70) { silenceTicks = max(electionTicks * 3 / 8, 3 * delayTicks + 4) }
    diskDelay = random.pick([100..<1_000, 300..<3_000, 1_000..<15_000])
    storeDelay = random.pick([500..<5_000, 500..<50_000])
  }

  private mutating func drawFaults(_ random: inout SeededRandom) {
    let count = 3 + random.below(5)
    let corruptions: [FaultKind] = [
      .bitRot, .misdirectedWrite, .lostDisk, .lostStore, .wrongState, .oldDisk,
    ]
    var left = FaultKind.allCases.filter { !corruptions.contains($0) && $0 != .overload }
    // Always include one fault that kills a process or deposes a leader.
    let first: [FaultKind] = [
      .crashPower, .crashLeader, .crashAfterOne, .shortReigns, .partition, .isolateLeader,
    ]
    faults = [random.pick(first)]
    left.removeAll { faults.contains($0) }
    while faults.count < count { faults.append(left.remove(at: random.below(left.count))) }
    if random.chance(35) { faults.append(random.pick(corruptions)) }
    if !faults.contains(.churn), random.chance(20) { faults.append(.churn) }
    if faults.contains(.churn) {
      replacesAllNodes = random.chance(40)
      spares = replacesAllNodes ? nodes + 1 : 4
    }
    snapshots.rotPercent = faults.contains { corruptions.contains($0) } && random.chance(30) ? 2 : 0
    faultPause = random.pick([200_000..<1_500_000, 500_000..<3_000_000, 1_000_000..<8_000_000])
  }

  private func consensus(_ position: Int) -> Settings {
    Settings(
      heartbeatTicks: heartbeatTicks, electionTicks: electionTicks, silenceTicks: silenceTicks,
      entriesPerAppendMax: batching.entriesPerAppend, bytesPerAppendMax: batching.bytesPerAppend,
      inflightAppendsMax: batching.inflightAppends, windowBytesMax: batching.windowBytes,
      priority: position < preference.priorities.count ? preference.priorities[position] : 100,
      logRetentionTicks: Int(floor / tick),
      stableTicks: preference.stableTimeouts * electionTicks)
  }

  /// Returns the settings of the node at `position`.
  func replica(_ position: Int) -> ReplicaSettings {
    var settings = ReplicaSettings(consensus: consensus(position))
    settings.entriesPerBatchMax = batching.entriesPerBatch
    settings.commandsPerEntryMax = batching.commandsPerEntry
    settings.batchesOutstandingMax = batching.batchesOutstanding
    settings.duplicatesMax = batching.outcomesMax
    settings.trailingBytes = trailingBytes
    settings.retainedBytesMax = max(retainedBytes, trailingBytes)
    settings.hashInterval = hashInterval
    settings.work = batching.work
    settings.snapshotEveryBytes = snapshots.every
    settings.snapshotBytesPerSecond = snapshots.speed
    settings.snapshotTransfersMax = snapshots.transfers
    return settings
  }

  /// A one-line, human-readable summary.
  var description: String {
    "nodes=\(nodes) tick=\(tick) append=\(batching.entriesPerAppend)x\(batching.inflightAppends)"
      + " delay=\(network.delay) disk=\(diskDelay) loss=\(network.lossPercent)% repeat=\(network.repeatPercent)%"
      + " hashes=\(hashInterval) trailing=\(trailingBytes) retained=\(retainedBytes) floor=\(floor)"
      + (raiseAfter == nil ? "" : " version=\(genesisBehaviour) old=\(oldBinaries)")
      + (replacesAllNodes ? " renews" : "")
      + (preference.priorities.isEmpty
        ? "" : " priorities=\(preference.priorities)/\(preference.stableTimeouts)")
      + " inOrder=\(network.inOrder) bytes=\(network.asBytes) flush=\(batchesPerFlush) clients=\(clients)"
      + " faults=\(faults.map(\.rawValue).joined(separator: ","))"
  }
}
