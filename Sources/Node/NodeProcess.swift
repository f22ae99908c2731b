// Assembles a node, starts it and performs its graceful shutdown.
//
//   start:  files -> replica -> ports -> threads -> peers
//   stop:   transfer leadership -> stop accepting -> drain -> core -> disk -> publisher -> flush
//
// Not here: the components themselves.

import CLinux
import Gateway
import Glibc
import Logging
import Market
import NIOCore
import NIOPosix
import Raft
import Replica
import Storage
import Synchronization
import Wire

/// A running node.
final class NodeProcess: Sendable {
  /// The number of event loops: one per CPU core, within limits. Client connections are spread across them.
  private static let loopCount = min(max(2, System.coreCount), LoopState.loopsMax)
  /// The timeout for the leadership transfer, in microseconds.
  private static let transferTimeout: Int64 = 2_000_000
  /// How long idle connections stay open for a final request, in microseconds.
  private static let idleGracePeriod: Int64 = 500_000
  /// How long the last spans may take to reach the collector, in microseconds.
  private static let exportGracePeriod: Int64 = 250_000

  let log: Logger
  let shared: NodeShared
  private let queues: NodeQueues
  private let group: MultiThreadedEventLoopGroup
  private let loops: [LoopState]
  let ports: NodePorts
  private let files: NodeFiles
  private let threads: NodeThreads
  private let traceThread: WorkerThread?
  private let screening: (thread: WorkerThread, work: ScreeningThread)
  let certificates: NodeCertificates
  /// The most recently loaded settings.
  let settings: Mutex<NodeSettings>

  /// Opens the files and ports and starts serving.
  ///
  /// - Throws: an error with a one-line message for the operator.
  init(_ settings: NodeSettings, log: Logger) throws {
    self.log = log
    self.settings = Mutex(settings)
    if let problem = StartupCheck(settings).problems.first { throw problem }
    // Threads inherit the owner, so this precedes all that create files.
    try DataDirectory.adoptOwner(of: settings.dataDirectory)
    for warning in settings.warnings { log.warning("\(warning)") }
    let accessFile = try settings.logs.accessLog.map { try AccessFile($0) }
    let connections = FileLimit.raise()
    let genesis = try ClusterGenesis.find(settings, log: log)
    var files = try NodeFiles.open(settings, genesis: genesis, log: log)
    certificates = try NodeCertificates(settings, log: log)
    if let system = UnsuitableFileSystem(at: settings.dataDirectory) {
      log.warning("the data directory is on \(system); use ext4 or XFS")
    }
    let queues = NodeQueues()
    self.queues = queues
    genesis.logUnusedFile(files, log)
    let loaded = try files.load(settings, genesis: genesis, log: log)
    self.files = files
    let applied = files.marker.applied.index.value
    let shared = NodeShared(
      catalog: loaded.model.catalog,
      status: ReplicaStatus(id: settings.id, incarnation: files.directory.incarnation),
      storedIndex: applied, unarchived: UnarchivedLog(files.directory, settings, log: log),
      tracer: settings.tracing.map { Tracer($0) }, log: log)
    self.shared = shared

    group = MultiThreadedEventLoopGroup(
      numberOfThreads: Self.loopCount,
      metricsDelegate: EventLoopSteps(shared.usage.steps.eventLoops))
    for loop in group.makeIterator() { loop.execute { cl_register_thread("event loop") } }
    let (feed, budget) = (StreamFeed(), OutputBudget())
    let loops = group.makeIterator().enumerated().map { index, loop in
      LoopState(
        loop: loop, index: index, metrics: shared.metrics, requests: shared.requests, feed: feed,
        budget: budget, tracer: shared.tracer)
    }
    self.loops = loops
    shared.requests.configure(accessFile, slowMilliseconds: settings.logs.slowMilliseconds)
    let archive = try ArchiveThreads(
      settings.history, cache: files.state.archiveCache, queues: queues, shared: shared,
      loops: loops)
    ports = try NodePorts.open(
      settings, genesis: genesis, files: files, group: group, loops: loops, shared: shared,
      queues: queues, connections: connections, certificates: certificates)
    // A start that fails, as with a retired cluster secret, must leave the saved pair as it is.
    try certificates.save(settings)
    // Record the boot only now, so that repeated failures to bind do not fill the boot history. No
    // peer has heard from this node yet.
    try files.boots.begin()
    threads = NodeThreads.start(
      loaded, files: files, peers: ports.peers, queues: queues,
      shared: shared, loops: loops, feed: feed,
      watch: DiskSpaceMonitor(reserve: files.reserve, queues: queues, shared: shared),
      certificates: certificates.all, mail: (settings.mail, ports.composer),
      history: (settings.history, archive), secretCheck: ports.secretCheck)
    traceThread = TraceThread.start(node: settings.id, shared: shared)
    let screener = ScreeningThread(
      settings.services.screening, queues: queues, shared: shared, loop: loops[0])
    screening = (.start("screening") { screener.run() }, screener)
    queues.helper.post(.prepareSpare)
    for loop in loops { loop.startSweeping() }
    ports.admin.startStatusReports()
    ports.peers.start()
    let name =
      [files.marker.clusterID, genesis.contents.clusterID].first { !$0.isEmpty }
      ?? "a cluster not yet joined"
    log.notice("node \(settings.id) of \(name) serves clients at \(settings.clientListen)")
  }

  // MARK: Stop

  /// Stops the node within about five seconds without causing client errors.
  ///
  /// Leadership is transferred first, while writes wait and are forwarded to the new leader. Then
  /// each response closes its connection, and only after that are writes rejected. A hung disk
  /// blocks this method; Shutdown enforces the timeout.
  ///
  /// - Returns: whether all threads have exited. If not, the caller must use `_exit`. A snapshot in
  ///   progress can take minutes and is abandoned as in a crash; archive threads are not joined.
  func stop() -> Bool {
    let end = SystemClock.monotonic() + 4_500_000
    log.notice("stopping")
    ports.admin.beginStopping()
    screening.work.stop()
    // FIX clients reconnect as soon as they are notified, and must not reach this node again.
    for server in ports.fixServers { server.stop() }
    for loop in loops { loop.announceShutdown() }
    queues.core.post(.drain)
    waitForLeadershipTransfer()
    for server in ports.clientServers { server.stop() }
    for loop in loops { loop.isDraining = true }
    wait(until: min(end, SystemClock.monotonic() + Self.idleGracePeriod)) { [self] in
      loops.allSatisfy { $0.openConnections == 0 && $0.fix.count == 0 }
    }
    for loop in loops { loop.closeIdle() }
    queues.core.post(.rejectWrites)
    wait(until: end) { [self] in
      loops.allSatisfy { $0.pendingRequests == 0 && $0.fix.count == 0 && $0.streams.count == 0 }
    }
    ports.adminServer.stop()
    for loop in loops { loop.failPendingRequests() }
    shared.tracer?.queue.post(.stop)
    let exportEnd = SystemClock.monotonic() + Self.exportGracePeriod
    let isDone = threads.stop(
      queues, shared, snapshotsUntil: max(end, SystemClock.monotonic() + 500_000))
    ports.peers.stop()
    do {
      try files.state.flush()
    } catch {
      Fatal.store(log, error)
    }
    if isDone { files.state.close() }
    log.notice(isDone ? "stopped" : "stopped; an unfinished snapshot was abandoned")
    let areWorkersDone = threads.workers.allSatisfy { $0.join(until: exportEnd) }
    let isExported = traceThread?.join(until: exportEnd) ?? true
    let isScreened = screening.thread.join(until: exportEnd)
    let areAllJoined = areWorkersDone && isExported && isScreened
    return isDone && areAllJoined && settings.withLock { $0.history.archive == nil }
  }

  /// Waits until another node is leader. Returns immediately if no peer is connected.
  private func waitForLeadershipTransfer() {
    let end = SystemClock.monotonic() + Self.transferTimeout
    while SystemClock.monotonic() < end {
      let (role, leader) = shared.status.withLock { ($0.role, $0.leader) }
      let isAlone = ports.peers.connected.withLock { $0.isEmpty }
      if isAlone || (role != .leader && leader != nil) { return }
      usleep(2000)
    }
    log.warning("the leadership transfer timed out")
  }

  private func wait(until end: Int64, _ done: () -> Bool) {
    while SystemClock.monotonic() < end, !done() { usleep(5000) }
  }
}

/// The threads of a node besides its event loops.
struct NodeThreads {
  /// Completes when the core thread has stopped.
  private let core: EventLoopFuture<Void>
  private let sealed: SealedBuffers
  private let disk: WorkerThread
  private let publisher: WorkerThread
  private let helper: WorkerThread
  private let compactor: WorkerThread
  private let watch: WorkerThread
  private let snapshots: WorkerThread
  private let boots: WorkerThread
  /// The threads of the worker pools. They write no files, so `stop` does not wait for them.
  let workers: [WorkerThread]
  private let mail: (thread: WorkerThread, sender: MailThread)
  private let log: WorkerThread
  private let requests: RequestLog
  private let certificates: [(thread: WorkerThread, watch: CertificateReloader)]

  static func start(
    _ loaded: consuming LoadedState, files: NodeFiles,
    peers: PeerNetwork,
    queues: NodeQueues, shared: NodeShared, loops: [LoopState], feed: StreamFeed,
    watch: DiskSpaceMonitor,
    certificates: [CertificateReloader], mail: (settings: MailSettings?, composer: MailComposer?),
    history: (settings: HistorySettings, archive: ArchiveThreads), secretCheck: SecretCheck
  ) -> NodeThreads {
    let (model, buffer) = (loaded.model, loaded.buffer)
    let core = CoreThread(
      loaded.coordinator, queues: queues, shared: shared, loops: loops, feed: feed, peers: peers,
      sealed: buffer.sealed)
    let disk = DiskThread(store: files.log, queues: queues, shared: shared)
    let publisher = PublisherThread(
      model: model, state: buffer, queues: queues, shared: shared, loops: loops,
      streams: StreamPublisher(feed: feed, loops: loops), archive: history.archive,
      secretCheck: secretCheck)
    let helper = HelperThread(
      store: files.log, state: files.state, queues: queues, shared: shared, loops: loops)
    let compactor = LogCompactor(store: files.log, queues: queues, shared: shared)
    let snapshots = SnapshotThread(
      files: files, peers: peers, queues: queues, shared: shared, loops: loops, history: history)
    let boots = BootThread(
      file: files.boots, release: files.release, queues: queues, shared: shared)
    let mail = MailThread(
      mail.settings, composer: mail.composer, queues: queues, shared: shared, loops: loops)
    let log = LogThread(shared: shared)
    history.archive.start()
    return NodeThreads(
      core: core.start(), sealed: buffer.sealed, disk: .start("disk") { disk.run() },
      publisher: .start("publisher") { publisher.run() },
      helper: .start("helper") { helper.run() }, compactor: .start("compactor") { compactor.run() },
      watch: .start("watch") { watch.run() },
      snapshots: .start("snapshots") { snapshots.run() }, boots: .start("boots") { boots.run() },
      workers: queues.workers.start(shared.metrics),
      mail: (.start("mail") { mail.run() }, mail), log: .start("log") { log.run() },
      requests: shared.requests,
      certificates: certificates.map { watch in (.start("certificate") { watch.run() }, watch) })
  }

  /// Stops the threads in pipeline order, so that each finishes the previous one's output. The
  /// snapshot thread gets only until `end`.
  ///
  /// - Returns: whether the snapshot thread has exited.
  func stop(_ queues: NodeQueues, _ shared: NodeShared, snapshotsUntil end: Int64) -> Bool {
    queues.watch.post(.stop)
    watch.join()
    for (thread, watch) in certificates {
      watch.stop()
      thread.join()
    }
    queues.workers.stop()
    queues.mail.post(.stop)
    mail.sender.cancel()
    mail.thread.join()
    queues.snapshots.post(.stop)
    let isDone = snapshots.join(until: end)
    queues.core.post(.stop)
    try? core.wait()
    queues.boots.post(.stop)
    queues.disk.post(.stop)
    boots.join()
    disk.join()
    // The log now has every applied entry, unless the disk is full.
    if !shared.logWaits.load(ordering: .relaxed) { sealed.allowCommits(upTo: .max) }
    queues.helper.post(.stop)
    helper.join()
    queues.compactor.post(.stop)
    compactor.join()
    queues.publisher.post(.stop)
    publisher.join()
    // Pinned rows must be released before the store is closed.
    var unread: [SnapshotEvent] = []
    if isDone { queues.snapshots.take(into: &unread, until: 0) }
    // The log thread may be blocked on a pipe with no reader.
    requests.queue.post(.stop)
    _ = log.join(until: SystemClock.monotonic() + 500_000)
    return isDone
  }
}
