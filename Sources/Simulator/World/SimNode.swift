// SimNode: one simulated machine: its durable state, its running process and the checker's model of
// its disk.
//
// Invariant: `shadow` matches the disk's durable contents exactly.
// Not here: scheduling (World), invariant checks (Checker).

import Raft
import Replica
import Schema
import Storage
import Wire

/// One boot of a node's process.
final class Boot {
  var coordinator: Coordinator
  var effects = Effects()
  let log: LogStore
  /// The writes waiting for the disk, and the writes in progress.
  var queued: [LogWrite] = []
  var writing: [LogWrite] = []
  /// The configuration as of the last step.
  var configuration: Configuration?
  /// The peers to dial, and the contacts read from the log at the last tick. Node IDs serve as
  /// addresses.
  var book: PeerDirectory<NodeID>
  var contacts: Contacts?
  /// Applied batches waiting to be stored.
  var storing: [AppliedBatch] = []
  /// The reads of first replies, which wait for the batches in `storing`.
  var outcomeReads: [OutcomeRead] = []
  var isStoring = false
  var batchesSinceFlush = 0
  /// The last index passed to the publisher, which is the state that readers see.
  var published: UInt64
  /// The virtual time and monotonic clock reading when the clock's drift last changed.
  var start: Int64
  var monotonicStart: Int64
  var turnAt: Int64 = .max
  /// Whether the process started without a usable state store.
  var lacksStore = false
  // The last observed values, used to detect changes.
  var role = Role.follower
  var term: UInt64 = 0
  var commit: UInt64 = 0
  var applied: UInt64 = 0
  var behaviour = Behaviour.first

  init(
    _ coordinator: consuming Coordinator, log: LogStore, book: PeerDirectory<NodeID>,
    published: UInt64,
    start: Int64, monotonicStart: Int64
  ) {
    self.coordinator = coordinator
    self.log = log
    self.book = book
    self.published = published
    self.start = start
    self.monotonicStart = monotonicStart
  }
}

/// The checker's model of a log: the term and checksum of every entry from index 1, including
/// compacted ones.
struct ShadowLog: Equatable {
  struct Item: Equatable {
    var term: UInt64
    var sum: UInt32
  }

  var items: [Item] = []
  var hardState = HardState()

  var last: EntryID {
    EntryID(term: Term(items.last?.term ?? 0), index: LogIndex(UInt64(items.count)))
  }

  func item(_ index: UInt64) -> Item? {
    index >= 1 && index <= items.count ? items[Int(index) - 1] : nil
  }

  func holds(_ id: EntryID) -> Bool { item(id.index.value)?.term == id.term.value }
}

/// A simulated machine.
final class SimNode {
  /// The machine's lifecycle state.
  enum Standing {
    /// The machine has not been started yet, and may join the cluster later.
    case spare
    case running
    /// Permanently shut down.
    case retired
  }

  /// The faults injected into the node's disk and state.
  struct InjectedFaults {
    /// Whether corruption was injected into the storage, in which case the node may report lost
    /// data.
    var isDamaged = false
    /// The number of corruptions that no startup has detected yet.
    var latentCorruptions = 0
    /// Whether the storage was ever corrupted, so that the log may be suspect.
    var wasDamaged = false
    /// Whether the state has injected corruption that has not yet been repaired.
    var hasDiverged = false
    /// Whether the state corruption is permanent rather than transient.
    var isWrongForGood = false
    /// The time at which the state was corrupted.
    var wrongSince: Int64 = 0
    /// The applied index when the state was corrupted. States up to this index are correct.
    var divergedAfter: UInt64 = 0
    /// The index at which transient corruption ended. A store that reverts to an earlier index is
    /// corrupt again.
    var divergedUntil: UInt64 = 0
    /// The node's state hashes in this boot since the corruption.
    var wrongHashes: [UInt64: UInt128] = [:]
    /// Whether the disk was lost. The node must then stay out of the cluster until it is replaced.
    var isLost = false
    /// Whether the disk was rolled back to `backup`.
    var isRolledBack = false
    /// The peers that have seen a later state of this node's disk than it now has.
    var outdatedFor: Set<Int> = []
  }

  /// The faults of the machine's link, which delay messages as TCP does instead of dropping them.
  struct Link {
    /// The extra delay in each direction.
    var delay: Int64 = 0
    /// The percentage of messages that wait for a retransmission.
    var lossPercent = 0
    /// The limit on outgoing bytes per second, and the time until which the link is busy.
    var bandwidth: Int64?
    var busyUntil: Int64 = 0
  }

  /// The machine's clock and latency faults.
  struct Machine {
    var wallOffset: Int64 = 0 { didSet { wallOffsetMax = max(wallOffsetMax, wallOffset) } }
    /// The furthest that the wall clock has been ahead of true time.
    private(set) var wallOffsetMax: Int64 = 0
    /// How much faster than true time the monotonic clock runs, in parts per million.
    var drift: Int64 = 0
    var pausedUntil: Int64 = 0
    /// The delay after a pause before input from each peer is processed. The last element is for
    /// clients.
    var wakeLag: [Int64] = Array(repeating: 0, count: 17)
    /// The process stands still for the first `stopped` microseconds of each period, as under a CPU quota.
    var starvation: (stopped: Int64, period: Int64)?
    var link = Link()
    var diskSlowness: Int64 = 1
    var diskHangsUntil: Int64 = 0
    /// While set, the state store accepts no writes.
    var storeHangs = false
    /// The scheduled restart time of a stopped process.
    var restartAt: Int64 = .max
  }

  let position: Int
  let id: NodeID
  var incarnation: UInt64
  // State that survives a crash.
  var disk = SimDisk()
  var store = SimStore()
  /// The latest finished snapshot, the snapshot being fetched, and the snapshot that the store was
  /// installed from.
  var snapshot: BlobSnapshot?
  var install: BlobInstall?
  var installed = EntryID.zero
  /// The reason the state store is unreadable, if it is.
  var storeCorruption: String?
  /// The disk's boot history, and the latest boots reported by peers.
  var history = DirectoryHistory()
  var peerBoots: [DirectoryBoot] = []
  /// An earlier copy of the entire disk.
  var backup: DiskCopy?
  /// A fully received snapshot that is about to be swapped in.
  var fetched: (store: MemoryStore, id: EntryID)?
  /// The node IDs listed in this node's own settings.
  var peers: [NodeID] = []
  var standing = Standing.running
  /// Whether any committed configuration has included this node.
  var wasMember = false
  /// The configuration known to the previous boot.
  var configuration: Configuration?
  /// The highest behaviour version supported by the current binary and by the original one.
  var newestBehaviour = Behaviour.newest
  var firstNewestBehaviour = Behaviour.newest
  // The process.
  var boot: Boot?
  var boots = 0
  /// The reason the node failed to start. Such a node stays down.
  var refusal: String?
  /// Whether the operator allows this node to bootstrap the cluster.
  var mayBootstrap = true
  /// The node's log before each unrepaired loss. Acknowledgements of those entries may still count.
  var lost: [(shadow: ShadowLog, incarnation: UInt64)] = []
  // The checker's records.
  /// The writes that were in progress at the last crash.
  var inFlight: [LogWrite] = []
  var shadow = ShadowLog()
  /// Every vote that the disk ever held, by term.
  var votes: [UInt64: NodeID] = [:]
  var highestTerm: UInt64 = 0
  // Injected faults.
  var injected = InjectedFaults()
  var machine = Machine()

  init(position: Int) {
    self.position = position
    id = NodeID(UInt64(position + 1))
    incarnation = UInt64(position + 1) * 1000
  }

  /// Whether the node counts against the fault budget (World+Faults).
  var isUnhealthy: Bool {
    injected.isDamaged || injected.isLost || injected.hasDiverged || storeCorruption != nil
      || refusal != nil
  }

  /// Returns whether an entry is on the node's disk, or was there before the data was lost.
  func held(_ entry: EntryID, as incarnation: UInt64) -> Bool {
    if self.incarnation == incarnation, shadow.holds(entry) { return true }
    return lost.contains { $0.incarnation == incarnation && $0.shadow.holds(entry) }
  }

  /// Changes the rate of the monotonic clock without making it jump.
  func setDrift(_ partsPerMillion: Int64, _ time: Int64) {
    if let boot {
      boot.monotonicStart = now(time).monotonic
      boot.start = time
    }
    machine.drift = partsPerMillion
  }

  static let wallStart: Int64 = 1_800_000_000_000_000

  func now(_ time: Int64) -> Moment {
    guard let boot else {
      return Moment(monotonic: 0, wall: Self.wallStart + time + machine.wallOffset)
    }
    let lived = time - boot.start
    return Moment(
      monotonic: boot.monotonicStart + lived + lived / 1_000 * machine.drift / 1_000,
      wall: Self.wallStart + time + machine.wallOffset)
  }
}
