// NodeShared: the few values that threads of the node show each other, each behind its own lock or atomic.
//
// Invariant: no work is done under a lock here but copying or swapping a value.
// Not here: queues between threads (Inbox).

import Gateway
import Glibc
import Logging
import Market
import Raft
import Replica
import Storage
import Synchronization

/// Snapshots that any thread may read.
final class NodeShared: Sendable {
  /// Names and ids, replaced by the publisher when an applied batch changed them.
  let catalog: Mutex<Catalog>
  /// Replaced by the core every tick.
  let status: Mutex<ReplicaStatus>
  /// This node's encoded `PeerHello`, replaced by the core.
  let hello = Mutex<[UInt8]>([])
  /// Log bytes that were made durable since start.
  let logBytes = Atomic<Int>(0)
  /// The last index whose rows are in the state store.
  let storedIndex: Atomic<UInt64>
  /// This node has caught up: it shows the market. The publisher's, set after what it publishes.
  let showsMarket = Atomic<Bool>(false)
  /// Set by the publisher while the state needs a cluster secret that this node lacks.
  let secretFault = Mutex<SecretCheck.Fault?>(nil)
  /// When this node last knew a leader, on the monotonic clock.
  let leaderKnownAt = Atomic<Int64>(SystemClock.monotonic())
  /// What the disk can still take; all ones before the first look.
  let freeBytes = Atomic<UInt64>(.max)
  let spaceIsLow = Atomic<Bool>(false)
  /// Files and connections that the process has open, counted every ten seconds.
  let openFiles = Atomic<Int>(0)
  /// The log waits for space: this node acknowledges nothing.
  let logWaits = Atomic<Bool>(false)
  /// The store waits for space: this node answers only what it knows already.
  let storeWaits = Atomic<Bool>(false)
  /// What old orders and trades take outside of the store.
  let historyBytes = Atomic<Int>(0)
  /// Mails of this node that are not sent yet.
  let mailsWaiting = Atomic<Int>(0)
  let metrics = Metrics()
  /// Lines about single requests.
  let requests = RequestLog()
  /// How all members are.
  let watch = NodeWatch()
  /// Replaced by the publisher every few seconds.
  let money = Mutex(MoneyFigures())
  let log: Logger
  private let clusterOffset: Atomic<Int64>

  init(catalog: Catalog, status: ReplicaStatus, storedIndex: UInt64, log: Logger) {
    self.catalog = Mutex(catalog)
    self.status = Mutex(status)
    self.storedIndex = Atomic(storedIndex)
    self.log = log
    clusterOffset = Atomic(SystemClock.wall() - SystemClock.monotonic())
  }

  /// Whether this node waits for space, and lacks what came since.
  var lacksSpace: Bool {
    logWaits.load(ordering: .relaxed) || storeWaits.load(ordering: .relaxed)
  }

  /// Whether the disk can take a flush of so many bytes of the state store, with a little to spare. After one that
  /// finds it full RocksDB takes nothing more.
  func hasRoom(toFlush bytes: Int) -> Bool {
    freeBytes.load(ordering: .relaxed) >= UInt64(bytes + (8 << 20))
  }

  /// The cluster's time, microseconds since 1970.
  var clusterTime: Int64 { SystemClock.monotonic() + clusterOffset.load(ordering: .relaxed) }

  /// The core's last reading of cluster time.
  func setClusterTime(_ time: Int64, at monotonic: Int64) {
    clusterOffset.store(time - monotonic, ordering: .relaxed)
  }
}

/// The end of a node that must not go on.
enum Fatal {
  /// A disk that failed once is not trusted again: one line, and the process ends (sysexits: EX_IOERR).
  static func disk(_ log: Logger, _ what: String) -> Never {
    log.critical("\(what); this node stops")
    _exit(74)
  }

  /// The state store failed. If damage was found in it, the next start knows that, and takes a peer's: nobody has to
  /// wait for whoever supervises the process. What a full disk did not take is in the log: a node that was to begin
  /// anew does. One that was asked to stop never begins anew.
  static func store(_ log: Logger, _ error: any Error) -> Never {
    let error = error as? StorageError ?? StorageError("the state store", "\(error)")
    let wanted = NodeEnd.wanted
    guard wanted != .stop, error.isDamage || error.isFull && wanted == .anew else {
      disk(log, "\(error)")
    }
    log.critical("\(error); this node begins anew\(error.isDamage ? " without it" : "")")
    Restart.now()
  }

  /// The node found its own state broken (sysexits: EX_SOFTWARE).
  static func state(_ log: Logger, _ what: String) -> Never {
    log.critical("\(what); this node stops")
    _exit(70)
  }
}
