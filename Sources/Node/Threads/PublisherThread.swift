// Stores applied batches, updates market data, executes queries and feeds the streams.
//
// Invariants:
//   * batches and the classes of queries take turns, each of `batchTurn` or `queryTurn` plus one item
//   * a query sees every batch queued before it, and possibly later ones
//   * `storedIndex` covers only rows in the store itself
//   * an entry reaches the store only after it is published, so a recovery can discard one that crashes this thread
//   * while the store has no space, batches wait and queries that need them are rejected
//   * a query that needs an archive block is rerun from the start once the block is fetched
// Not here: query logic (Gateway), market data (Market), the order of queries (QueryBacklog).

import Gateway
import Glibc
import Logging
import Market
import NIOCore
import Replica
import Schema
import Storage
import Synchronization
import Wire

/// The thread that owns the read side.
final class PublisherThread: @unchecked Sendable {  // used by its own thread only, after `init`
  private let model: ReadModel
  private let state: StoreBuffer
  private let queues: NodeQueues
  private let shared: NodeShared
  private let loops: [LoopState]
  private let archive: ArchiveThreads
  private var streams: StreamPublisher
  private var secretCheck: SecretCheck
  /// Pending events, processed in order while there is disk space.
  private var due = CircularBuffer<PublisherEvent>()
  /// Whether processing is paused because the store has no space.
  private var isPaused = false
  private var backlog = QueryBacklog()
  /// The last index of the batches that were added to `due`.
  private var dueIndex: UInt64 = 0
  private let steps = StepTimer()
  /// The read model's rows of the current batch. Kept for its capacity.
  private var marketRows = RowBatch()
  /// The log's time when the read model began to hold back rows; `nil` if it has none.
  private var heldSince: Int64?
  /// The last entry whose held rows have been stored.
  private var collectedIndex: UInt64
  /// The number of commits after which the waiting snapshots can be created.
  private var snapshotAt: Int?
  /// Whether a flush was requested and its buffer is not yet sealed.
  private var wantsFlush = false
  /// The number of commits after which the store is flushed, oldest request first.
  private var flushAt = CircularBuffer<Int>()
  /// The store's compaction debt, and when it was last measured on the monotonic clock.
  private var debt = (value: 0, measuredAt: Int64(0))
  private let rowCorrupter = Drills.rowCorrupter()

  /// The time that a class of queries gets before the next class or batch, in microseconds.
  private static let queryTurn: Int64 = 2000
  private static let batchTurn: Int64 = 10_000
  private static let queryClasses = QueryBacklog.Class.allCases
  /// The polling interval while the disk is full or compaction lags, in microseconds.
  private static let pollInterval: Int64 = 100_000

  init(
    model: ReadModel, state: StoreBuffer, queues: NodeQueues, shared: NodeShared,
    loops: [LoopState], streams: StreamPublisher, archive: ArchiveThreads, secretCheck: SecretCheck
  ) {
    self.model = model
    self.state = state
    self.queues = queues
    self.shared = shared
    self.loops = loops
    self.streams = streams
    self.archive = archive
    self.secretCheck = secretCheck
    collectedIndex = model.appliedIndex
  }

  /// Runs until `.stop`; everything queued before it is stored first.
  func run() {
    let threads = SegmentThreads(state.sealed, queues: queues, shared: shared)
    state.onSeal = threads.wake
    state.heldRows = { [unowned self] rows in collectHeldRows(into: &rows) }
    state.sealed.finishEntries(upTo: model.appliedIndex)
    threads.run(during: serve)
  }

  private func serve() {
    var batch: [PublisherEvent] = []
    var outgoing = Outgoing(loops: loops)
    while true {
      // Poll without blocking while work is pending.
      let isPolling = isPaused || wantsFlush || debt.value > 0
      let retryAt = isPolling ? SystemClock.monotonic() + Self.pollInterval : nil
      queues.publisher.take(
        into: &batch, until: backlog.isEmpty && (due.isEmpty || isPaused) ? retryAt : 0)
      var stopping = false
      for event in batch {
        switch event {
        case .query(let query): queue(query, &outgoing)
        case .stop: stopping = true
        case .makeSpace: makeSpace()
        case .flush: wantsFlush = true
        case .committed: break
        case .applied(let applied):
          dueIndex = applied.lastIndex
          due.append(event)
        default: due.append(event)
        }
      }
      batch.removeAll(keepingCapacity: true)
      let published = model.appliedIndex
      let stored = goOn(&outgoing.updates, stopping: stopping)
      if let stored {
        CrashContext.applying(from: published + 1, through: stored)
        report(stored: stored)
      }
      followCommits()
      if stored != nil, shared.servesMarketData.load(ordering: .relaxed) { checkSecret() }
      addHeldRowsIfNeeded()
      outgoing.publish(&streams, model)
      CrashContext.clear()
      state.sealed.finishEntries(upTo: model.appliedIndex)
      try? rowCorrupter?.corruptIfTriggered(state)
      steps.endStep(shared.usage.steps.publisher)
      for kind in Self.queryClasses where !backlog.isEmpty {
        execute(kind, until: stopping ? .max : SystemClock.monotonic() + Self.queryTurn, &outgoing)
        outgoing.deliver()
        steps.endStep(shared.usage.steps.publisher)
      }
      outgoing.deliver()
      if stopping { return writeOut() }
      measureDebt()
    }
  }

  /// Stores the read model's changing rows before they can be read: by a query, or by the streams after a second has
  /// ended.
  private func addHeldRowsIfNeeded() {
    guard let since = heldSince, !backlog.isEmpty || model.stamp / 1_000_000 != since / 1_000_000
    else { return }
    heldSince = nil
    state.addHeldRows()
  }

  private func collectHeldRows(into rows: inout RowBatch) {
    let first = min(collectedIndex + 1, model.appliedIndex)
    CrashContext.applying(from: first, through: model.appliedIndex) {
      model.collectChangingRows(into: &rows)
    }
    collectedIndex = model.appliedIndex
    shared.metrics.rowsStored.add(UInt64(rows.count))
  }

  private func report(stored index: UInt64) {
    queues.publishedIndex.store(index, ordering: .sequentiallyConsistent)
    if queues.coreWaits.load(ordering: .sequentiallyConsistent) { queues.core.post(.resume) }
  }

  /// Publishes the compaction debt, at most once per `pollInterval`. The core thread slows admission
  /// accordingly, before the store blocks this thread.
  private func measureDebt() {
    let now = SystemClock.monotonic()
    guard now - debt.measuredAt >= Self.pollInterval else { return }
    debt = (state.compactionDebt, now)
    shared.compactionDebt.store(debt.value, ordering: .relaxed)
  }

  /// Processes pending events for one turn, while there is space. During shutdown it processes all of them.
  ///
  /// - Returns: the last index stored.
  private func goOn(_ updates: inout [MarketUpdate], stopping: Bool) -> UInt64? {
    var stored: UInt64?
    let end = due.count > 1 && !stopping ? SystemClock.monotonic() + Self.batchTurn : .max
    checkSpace()
    while stopping || !isPaused, let event = due.popFirst() {
      switch event {
      case .applied(let applied):
        store(applied, &updates)
        stored = applied.lastIndex
      case .show(let isShown): show(isShown, &updates)
      case .writeOut: sealForSnapshot()
      case .query, .makeSpace, .flush, .committed, .stop:
        preconditionFailure("this event is never queued")
      }
      checkSpace()
      if !due.isEmpty, SystemClock.monotonic() >= end { break }
    }
    return stored
  }

  /// Commits the remaining rows at shutdown. A failed write exits the process, and the log still has the data.
  private func writeOut() {
    do { try state.writeOut() } catch { Fatal.store(shared.log, error) }
  }

  /// Ends the current buffer, because a snapshot must contain it.
  private func sealForSnapshot() {
    guard shared.hasCapacity(toFlush: state.unflushedBytes) else {
      return queues.snapshots.post(.writtenOut(failure: "the disk is full"))
    }
    snapshotAt = state.seal()
  }

  /// Publishes the committed index, and starts the flushes and snapshots that waited for it.
  private func followCommits() {
    if wantsFlush, shared.hasCapacity(toFlush: state.unflushedBytes) {
      wantsFlush = false
      flushAt.append(state.seal())
    }
    // Read the count first, so that the flush covers the index of those commits.
    let commits = state.sealed.commits
    shared.storedIndex.store(state.writtenIndex, ordering: .releasing)
    while let first = flushAt.first, first <= commits {
      flushAt.removeFirst()
      _ = queues.helper.offer(.flush)
    }
    guard let needed = snapshotAt else { return }
    let failure = needed <= commits ? nil : state.sealed.error?.description
    guard needed <= commits || failure != nil else { return }
    snapshotAt = nil
    // Pause before the failure is reported, so that the node's status agrees with it.
    checkSpace()
    queues.snapshots.post(.writtenOut(failure: failure))
  }

  /// Starts or stops serving market data. Updates from before the change are not published.
  private func show(_ isShown: Bool, _ updates: inout [MarketUpdate]) {
    updates.removeAll(keepingCapacity: true)
    if isShown { checkSecret() }
    shared.servesMarketData.store(isShown, ordering: .releasing)
    if !isShown { for loop in loops { loop.endStreams() } }
  }

  /// Checks that this node has the cluster secret that the state needs. Runs only once the node has caught up, because
  /// earlier entries may use a secret that has since been replaced.
  private func checkSecret() {
    let fault: SecretCheck.Fault?
    do { fault = try secretCheck.update(model) } catch { return }
    guard fault != shared.secretFault.withLock({ $0 }) else { return }
    shared.secretFault.withLock { $0 = fault }
    if let fault { shared.log.error("\(fault.description)") }
  }

  /// Queues a query until the preceding batches are stored, or rejects it if the backlog has no room for it.
  private func queue(_ query: Query, _ outgoing: inout Outgoing) {
    var query = query
    query.index = dueIndex
    if backlog.add(query) { return }
    shared.stateMetrics.queries.shed.add()
    outgoing.add(.response(query.ticket, ServiceResponse.overloaded))
  }

  /// Executes queries of a class, at least one, until `end` on the monotonic clock.
  private func execute(_ kind: QueryBacklog.Class, until end: Int64, _ outgoing: inout Outgoing) {
    let (index, delayed) = (isPaused ? .max : model.appliedIndex, backlog.delayed)
    var now = SystemClock.monotonic()
    var hasRun: Bool
    repeat {
      hasRun = backlog.run(kind, upTo: index) { query in
        // After the deadline, the event loop has already reported the timeout to the client.
        if query.until >= now, let delivery = execute(query) { outgoing.add(delivery) }
        let start = exchange(&now, with: SystemClock.monotonic())
        return now - start
      }
    } while hasRun && now < end
    if backlog.delayed > delayed {
      shared.stateMetrics.queries.delayed.add(backlog.delayed - delayed)
    }
  }

  /// Output for the event loops. Stream messages and responses are sent in the order in which they
  /// were produced.
  private struct Outgoing {
    let loops: [LoopState]
    var updates: [MarketUpdate] = []
    private var deliveries: [[Delivery]]
    private var hasDeliveries = false

    init(loops: [LoopState]) {
      self.loops = loops
      deliveries = loops.map { _ in [] }
    }

    mutating func add(_ delivery: Delivery) {
      deliveries[LoopState.index(of: delivery.ticket)].append(delivery)
      hasDeliveries = true
    }

    mutating func deliver() {
      guard hasDeliveries else { return }
      hasDeliveries = false
      for (index, loop) in loops.enumerated() {
        loop.deliver(deliveries[index])
        deliveries[index].removeAll(keepingCapacity: true)
      }
    }

    mutating func publish(_ streams: inout StreamPublisher, _ model: ReadModel) {
      guard !updates.isEmpty else { return }
      streams.publish(updates, model: model)
      updates.removeAll(keepingCapacity: true)
    }
  }

  // MARK: Space

  /// Pauses or resumes processing. It pauses while commits fail for lack of space, or an imminent
  /// flush would not fit.
  private func checkSpace() {
    let error = state.sealed.error
    if let error, !error.resumesWithFreeSpace { Fatal.store(shared.log, error) }
    let isFull = error != nil || lacksSpaceToFlush
    guard isFull != isPaused else { return }
    isPaused = isFull
    shared.storeWaits.store(isFull, ordering: .relaxed)
    if isFull {
      shared.log.error("no space for the state store; this node is paused until space is freed")
    } else {
      shared.log.notice("there is space for the state store again; resuming")
    }
  }

  private var lacksSpaceToFlush: Bool {
    let buffer = StateStoreOptions().writeBufferBytes
    return !shared.hasCapacity(toFlush: max(buffer, state.bytes))
      && state.unflushedBytes > buffer / 2
  }

  private func store(_ applied: AppliedBatch, _ updates: inout [MarketUpdate]) {
    marketRows.removeAll()
    heldSince = heldSince ?? model.stamp
    let since = applied.events.entries.first?.stamp ?? 0
    let changed = model.foldHistory(applied.events, into: &marketRows, updates: &updates) { rows in
      state.add(part: rows, since: since, at: applied.events.entries.last?.stamp ?? since)
      shared.metrics.rowsStored.add(UInt64(rows.count))
      rows.removeAll()
    }
    model.index(engineRows: applied.rows)
    state.segmentVersion = Behaviour.segmentVersion(at: model.catalog.behaviour)
    write(applied.rows, upTo: applied.lastIndex, since: since)
    if applied.isComparisonPoint { pinHistory(at: applied.lastIndex) }
    publish(applied.events, changesCatalog: changed)
    shared.metrics.batches.add()
    shared.metrics.rowsStored.add(UInt64(applied.rows.count + marketRows.count))
  }

  private func publish(_ events: EventBatch, changesCatalog: Bool) {
    let catalog = model.catalog
    guard changesCatalog else { return streams.publish(events, catalog) }
    // A subscription that begins too late for a revocation in these events must find it in the catalog.
    streams.feed.isCatalogAhead.store(true, ordering: .sequentiallyConsistent)
    let old = shared.catalog.withLock { exchange(&$0, with: catalog) }
    streams.publish(events, catalog)
    streams.feed.isCatalogAhead.store(false, ordering: .sequentiallyConsistent)
    streams.publishStatuses(since: old, model)
  }

  /// Hands the current rows to the snapshot thread, if an operator is comparing history.
  private func pinHistory(at index: UInt64) {
    guard SystemClock.monotonic() < shared.pinsHistoryUntil.load(ordering: .relaxed) else { return }
    do {
      let rows = try state.pin(from: HistoryDigest.range.from, upTo: HistoryDigest.range.upTo)
      queues.snapshots.post(
        .pinned(PinnedHistory(index: index, rows: rows, digest: HistoryDigest(for: model))))
    } catch {
      shared.log.error("cannot read the history at index \(index): \(error)")
    }
  }

  /// Stores rows of the replica together with `marketRows`.
  private func write(_ rows: RowBatch, upTo index: UInt64, since: Int64 = 0) {
    // After an error the rows stay in the buffer, and `checkSpace` handles the error.
    try? state.write(rows, and: marketRows, upTo: index, since: since, at: model.stamp)
    state.remove(model.takeExpiredRows().map { ($0.from, $0.upTo) })
  }

  /// Discards the oldest day of events. The next flush frees the space.
  private func makeSpace() {
    marketRows.removeAll()
    // A commit can wait for the log, and frees nothing until then.
    guard state.sealed.error == nil, flushAt.isEmpty, model.expireOldestEvents(into: &marketRows)
    else { return }
    shared.log.warning(
      "disk space is getting low: events before \(model.oldestEvent)-0 are no longer kept")
    write(RowBatch(), upTo: state.waitingIndex)
    flushAt.append(state.seal())
  }

  /// Executes a query. Returns `nil` if it must wait for the archive.
  private func execute(_ query: Query) -> Delivery? {
    if query.client?.isGone == true { return .readFailed(query.ticket) }
    // The query may depend on a batch that is waiting for disk space.
    if query.isLinearizable, isPaused, !due.isEmpty {
      return .response(query.ticket, ServiceResponse.diskFull)
    }
    let delivery: Delivery
    state.missing = []
    switch query.kind {
    case .passage: return .barrier(query.ticket)
    case .response(let render): delivery = .response(query.ticket, render(model))
    case .next(let then): delivery = .next(query.ticket, then(model))
    }
    guard state.missing.isEmpty else {
      archive.fetch(state.missing, for: query)
      return nil
    }
    shared.metrics.reads.add()
    return delivery
  }
}
