// PublisherThread: stores batches, folds them into market data, answers all queries and feeds the streams.
//
// Invariants: batches go first: no query keeps them waiting for longer than it takes itself and `answering`; a query is
// answered after every batch that was queued before it, and perhaps after later ones, from rows
// that hold that batch (the buffer writes out before it is read); `storedIndex` is what the store
// itself covers; while that has no space, batches wait, and queries for what they hold are refused; a query
// that misses a block of the archive is put aside, and asked again from its start when that is fetched.
// Not here: what a query asks (Gateway), what market data is (Market).

import Gateway
import Glibc
import Logging
import Market
import NIOCore
import Replica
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
  /// What is to be done in this order, as soon as there is space.
  private var due = CircularBuffer<PublisherEvent>()
  /// The store has no space: nothing of `due` is done.
  private var standsStill = false
  /// Queries that wait, oldest first.
  private var backlog = CircularBuffer<Query>()
  private let wrongRow = Drills.wrongRow()

  /// How long queries are answered before new batches are looked for, in microseconds.
  private static let answering: Int64 = 5000
  private static let backlogMax = 16_384
  /// How often a full disk is tried again, in microseconds.
  private static let fullPause: Int64 = 100_000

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
  }

  /// Runs until `.stop`; everything queued before it is stored first.
  func run() {
    var batch: [PublisherEvent] = []
    var outgoing = Outgoing(loops: loops)
    while true {
      // What is left to answer is not waited for, only looked past.
      let retryAt = standsStill ? SystemClock.monotonic() + Self.fullPause : nil
      queues.publisher.take(into: &batch, until: backlog.isEmpty ? retryAt : 0)
      var stopping = false
      for event in batch {
        switch event {
        case .query(let query): queue(query, &outgoing)
        case .stop: stopping = true
        case .makeSpace: makeSpace()
        default: due.append(event)
        }
      }
      batch.removeAll(keepingCapacity: true)
      let stored = goOn(&outgoing.updates, stopping: stopping)
      try? wrongRow?.strike(state)
      shared.storedIndex.store(state.writtenIndex, ordering: .releasing)
      if let stored { queues.core.post(.stored(stored)) }
      if stored != nil, shared.showsMarket.load(ordering: .relaxed) { checkSecret() }
      outgoing.publish(&streams, model)
      let end = stopping ? Int64.max : SystemClock.monotonic() + Self.answering
      answer(until: end, &outgoing)
      // A query may have been the first to find the disk full.
      if !stopping { lookForSpace() }
      outgoing.deliver()
      if stopping { return }
    }
  }

  /// Does what is due, as far as there is space. A node that stops waits for none: what the store does not take then
  /// ends it, and the log has it.
  ///
  /// - Returns: the last index that was stored.
  private func goOn(_ updates: inout [MarketUpdate], stopping: Bool) -> UInt64? {
    var stored: UInt64?
    lookForSpace()
    while stopping || !standsStill, let event = due.popFirst() {
      switch event {
      case .applied(let applied):
        store(applied, &updates)
        stored = applied.lastIndex
      case .show(let isShown): show(isShown, &updates)
      case .writeOut:
        writeOut()
        if state.isFull, !stopping {
          due.prepend(event)
        } else {
          queues.snapshots.post(.writtenOut)
        }
      case .forget(let rows): forget(rows)
      case .query, .makeSpace, .stop: preconditionFailure("it is not kept")
      }
      lookForSpace()
    }
    guard stopping else { return stored }
    do {
      try state.writeOut()
    } catch {
      Fatal.store(shared.log, error)
    }
    return stored
  }

  /// Begins or ends to show the market. What happened before a beginning is no news.
  private func show(_ isShown: Bool, _ updates: inout [MarketUpdate]) {
    updates.removeAll(keepingCapacity: true)
    if isShown { checkSecret() }
    shared.showsMarket.store(isShown, ordering: .releasing)
    if !isShown { for loop in loops { loop.endStreams() } }
  }

  /// Runs only once the node has caught up, because earlier entries may use a secret that has since been replaced.
  private func checkSecret() {
    let fault: SecretCheck.Fault?
    do {
      fault = try secretCheck.update(model)
    } catch {
      if let failure = state.failure { Fatal.store(shared.log, failure) }
      return
    }
    guard fault != shared.secretFault.withLock({ $0 }) else { return }
    shared.secretFault.withLock { $0 = fault }
    if let fault { shared.log.error("\(fault.description)") }
  }

  /// Remembers a query until the batches that came with it are stored. A full backlog refuses, as a full inbox does.
  private func queue(_ query: Query, _ outgoing: inout Outgoing) {
    guard backlog.count >= Self.backlogMax else { return backlog.append(query) }
    outgoing.add(.response(query.ticket, ServiceReply.overloaded))
  }

  /// Answers the oldest queries until `end` on the monotonic clock, one at least.
  private func answer(until end: Int64, _ outgoing: inout Outgoing) {
    var now = SystemClock.monotonic()
    while let query = backlog.popFirst() {
      // Its loop has told the client already that it takes too long.
      if query.until < now { continue }
      if let delivery = answer(query) { outgoing.add(delivery) }
      now = SystemClock.monotonic()
      if now >= end { return }
    }
  }

  /// What leaves for the event loops, in the order in which it came about: streams never run ahead of an answer given
  /// before them, and an answer never ahead of the streams that lead up to it.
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

  /// Looks whether the store takes more: not while the disk refuses its rows, nor while it would soon begin a flush for
  /// which there is no room.
  private func lookForSpace() {
    if state.isFull { writeOut() }
    let buffer = StateStoreOptions().writeBufferBytes
    let isFull =
      state.isFull
      || !shared.hasRoom(toFlush: buffer) && state.unflushedBytes > buffer / 2
    guard isFull != standsStill else { return }
    standsStill = isFull
    shared.storeWaits.store(isFull, ordering: .relaxed)
    if isFull {
      shared.log.error("no space for the state store; this node stands still until there is")
    } else {
      shared.log.notice("there is space for the state store again; this node goes on")
    }
  }

  private func store(_ applied: AppliedBatch, _ updates: inout [MarketUpdate]) {
    var rows = applied.rows
    let changed = model.fold(applied.events, into: &rows, updates: &updates)
    write(rows, upTo: applied.lastIndex)
    streams.publish(applied.events, model.catalog)
    shared.metrics.batches.add()
    shared.metrics.rowsStored.add(UInt64(rows.count))
    if changed {
      let catalog = model.catalog
      shared.catalog.withLock { $0 = catalog }
    }
  }

  private func write(_ rows: RowBatch, upTo index: UInt64) {
    unlessFull { () throws(StorageError) in
      try state.write(rows, upTo: index)
      // Where the disk is full they stay until the next day's are removed.
      for range in model.takeExpiredRows() { try state.remove(from: range.from, upTo: range.upTo) }
    }
  }

  /// Gives up the oldest day of events. Its files go with the next flush.
  private func makeSpace() {
    var rows = RowBatch()
    guard !state.isFull, model.forgetOldestEvents(into: &rows) else { return }
    shared.log.warning(
      "disk space is getting low: events before \(model.oldestEvent)-0 are no longer kept")
    write(rows, upTo: state.waitingIndex)
    _ = queues.helper.offer(.flush)
  }

  /// Deletes rows that were moved out of the store. One that cannot be read stays, and is moved again.
  private func forget(_ moved: [RowChange]) {
    var rows = RowBatch()
    for row in moved {
      if let value = try? state.row(row.key), value == row.value { rows.delete(row.key) }
    }
    write(rows, upTo: state.waitingIndex)
    queues.snapshots.post(.forgotten)
  }

  private func writeOut() { unlessFull { () throws(StorageError) in try state.writeOut() } }

  /// What finds no space stays in the buffer.
  private func unlessFull(_ write: () throws(StorageError) -> Void) {
    do throws(StorageError) {
      try write()
    } catch {
      guard error.passesWithSpace else { Fatal.store(shared.log, error) }
    }
  }

  /// `nil`: it waits for the archive.
  private func answer(_ query: Query) -> Delivery? {
    // What it is to read may stand in an applied batch that waits.
    if query.isLinearizable, !due.isEmpty { return .response(query.ticket, ServiceReply.diskFull) }
    let delivery: Delivery
    state.missing = nil
    switch query.answer {
    case .passage: return .barrier(query.ticket)
    case .response(let answer): delivery = .response(query.ticket, answer(model))
    case .next(let then): delivery = .next(query.ticket, then(model))
    }
    if let block = state.missing {
      archive.fetch(block, for: query)
      return nil
    }
    shared.metrics.reads.add()
    // The rows that it wanted were to be stored first, and an answer only says that there is none.
    if let failure = state.failure { Fatal.store(shared.log, failure) }
    guard state.isFull, case .response(_, let response) = delivery, response.status >= 500 else {
      return delivery
    }
    return .response(query.ticket, ServiceReply.diskFull)
  }
}
