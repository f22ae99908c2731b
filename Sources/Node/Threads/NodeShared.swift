// Values shared between the node's threads, each behind its own lock or atomic.
//
// Invariant: locks are held only to copy or swap a value.
// Not here: queues between threads (Inbox).

import Disk
import Gateway
import Glibc
import Logging
import Market
import Raft
import Replica
import Storage
import Synchronization

/// State that any thread may read.
final class NodeShared: Sendable {
  /// Names and ids, replaced by the publisher when an applied batch changed them.
  let catalog: Mutex<Catalog>
  /// The replica's status, which the core thread replaces every tick.
  let status: Mutex<ReplicaStatus>
  /// This node's encoded `HandshakeMessage`, replaced by the core.
  let handshake = Mutex<[UInt8]>([])
  /// Log bytes that were made durable since start.
  let logBytes = Atomic<Int>(0)
  /// The last index whose rows are in the state store.
  let storedIndex: Atomic<UInt64>
  /// Whether the node has caught up and serves market data. The publisher sets it after publishing.
  let servesMarketData = Atomic<Bool>(false)
  /// Set by the publisher while the state needs a cluster secret that this node lacks.
  let secretFault = Mutex<SecretCheck.Fault?>(nil)
  let contact = ClusterContact()
  /// Free disk space; `UInt64.max` before the first check.
  let freeBytes = Atomic<UInt64>(.max)
  let spaceIsLow = Atomic<Bool>(false)
  /// Files and connections that the process has open, counted every ten seconds.
  let openFiles = Atomic<Int>(0)
  /// The log is waiting for disk space, so the node acknowledges no entries.
  let logWaits = Atomic<Bool>(false)
  /// The state store is waiting for disk space, so the node serves only data it already has.
  let storeWaits = Atomic<Bool>(false)
  /// How close the store is to delaying writes, from 0 to 1000. Set by the publisher.
  let compactionDebt = Atomic<Int>(0)
  /// The size of the history on the local disk.
  let historyBytes = Atomic<Int>(0)
  /// The number of queued emails.
  let mailsWaiting = Atomic<Int>(0)
  /// Whether the mail server was unavailable for the last email.
  let isMailFailing = Atomic(false)
  let metrics = Metrics()
  let usage = NodeUsage()
  /// The access log and slow order log.
  let requests = RequestLog()
  /// Samples writes for tracing; `nil` if tracing is off.
  let tracer: Tracer?
  /// The members' status reports.
  let watch = ClusterStatistics()
  /// The metrics of funds and markets, which the publisher replaces every few seconds.
  let stateMetrics = StateMetrics()
  /// The results of the periodic checks of the state store.
  let findings = Mutex(StoreFindings())
  /// Until when the publisher pins the rows of comparison points, on the monotonic clock.
  let pinsHistoryUntil = Atomic<Int64>(0)
  let unarchived: UnarchivedLog
  let backup = Mutex(BackupState())
  let bans: BanWatch
  let log: Logger
  private let clusterOffset: Atomic<Int64>

  init(
    catalog: Catalog, status: ReplicaStatus, storedIndex: UInt64, unarchived: UnarchivedLog,
    tracer: Tracer?, log: Logger
  ) {
    self.unarchived = unarchived
    self.tracer = tracer
    self.catalog = Mutex(catalog)
    self.status = Mutex(status)
    self.storedIndex = Atomic(storedIndex)
    self.log = log
    bans = BanWatch(log: log)
    clusterOffset = Atomic(SystemClock.wall() - SystemClock.monotonic())
  }

  /// Whether the node has stalled because its disk is full.
  var lacksSpace: Bool {
    logWaits.load(ordering: .relaxed) || storeWaits.load(ordering: .relaxed)
  }

  /// Returns whether a flush of `bytes` fits on the disk, with a margin. RocksDB rejects all writes
  /// after a flush runs out of space.
  func hasCapacity(toFlush bytes: Int) -> Bool {
    freeBytes.load(ordering: .relaxed) >= UInt64(bytes + (8 << 20))
  }

  /// Returns whether the client port rejects all requests, because of a restore.
  func keepsClientsOut(_ catalog: Catalog) -> Bool { catalog.isClosed || contact.isSuperseded }

  /// The cluster's time, microseconds since 1970.
  var clusterTime: Int64 { SystemClock.monotonic() + clusterOffset.load(ordering: .relaxed) }

  /// Records the core thread's latest reading of cluster time.
  func setClusterTime(_ time: Int64, at monotonic: Int64) {
    clusterOffset.store(time - monotonic, ordering: .relaxed)
  }
}

/// Handles fatal errors.
enum Fatal {
  /// Logs a disk failure and exits with EX_IOERR. A disk that has failed once cannot be trusted.
  static func disk(_ log: Logger, _ what: String) -> Never {
    log.critical("\(what); this node stops")
    _exit(74)
  }

  /// Handles a state store failure. After corruption the node restarts itself and fetches a peer's
  /// state, without waiting for a supervisor. A full disk does not cancel a requested restart,
  /// because the log still has the data. A node that was asked to stop never restarts.
  static func store(_ log: Logger, _ error: any Error) -> Never {
    let error = error as? StorageError ?? StorageError("the state store", "\(error)")
    let wanted = Shutdown.wanted
    guard wanted != .stop, error.isCorruption || error.isFull && wanted == .restart else {
      disk(log, "\(error)")
    }
    log.critical("\(error); restarting\(error.isCorruption ? " without it" : "")")
    Restart.now()
  }

  /// Logs an inconsistent state and exits with EX_SOFTWARE.
  static func state(_ log: Logger, _ what: String) -> Never {
    log.critical("\(what); this node stops")
    _exit(70)
  }
}
