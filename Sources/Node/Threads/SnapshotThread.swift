// Creates, serves and installs state store snapshots, for operators and lagging nodes.
//
// Invariants: a snapshot's metadata is read from its finished files. A snapshot being sent is kept
// until a newer one has been sent. A fenced state is never snapshotted, and the snapshots of a
// diverged state are removed before it is replaced.
// Not here: file formats (Storage), deciding who needs a snapshot (Replica).

import Admin
import Disk
import Gateway
import Glibc
import Logging
import Raft
import Replica
import Storage
import Wire

/// Work for the snapshot thread.
enum SnapshotEvent: Sendable {
  /// An operator requests a snapshot. Those in `inUse` must be kept.
  case save(ticket: UInt64, inUse: [EntryID])
  /// An operator copies a snapshot.
  case copy(SnapshotCopyStep, ticket: UInt64)
  /// The store now holds everything applied before the snapshot was requested, unless there is a
  /// failure.
  case writtenOut(failure: String?)
  /// An upload to the history archive succeeded or failed.
  case archived(isStored: Bool)
  /// The result of a check of the history archive.
  case inspected(ArchiveInspection.Result)
  /// A read has found that an object of the history archive may be lost.
  case suspected(ArchiveBlock)
  /// A peer's message about the repair of history.
  case repair(RepairMessage, from: NodeID)
  /// An operator compares the nodes' history.
  case digest(HistoryDigestStep, ticket: UInt64)
  case pinned(PinnedHistory)
  /// A request from the replica. Snapshots in `inUse` must be kept.
  case effect(SnapshotEffect, inUse: [EntryID])
  case stop
}

/// A result for the replica.
enum SnapshotResult: Sendable {
  case made(EntryID, manifest: [UInt8])
  case makeFailed
  case read(peer: NodeID, transfer: UInt64, chunk: SnapshotChunk, bytes: [UInt8]?)
  case began(missing: [SnapshotChunk])
  case wrote(SnapshotChunk, again: [SnapshotChunk])
  case installFailed
}

/// The thread for slow snapshot work, off the order path.
final class SnapshotThread: @unchecked Sendable {  // used by its own thread only, after `init`
  private static let retainedCount = 2
  private static let newestBehaviour = Drills.newestBehaviour()

  private let files: NodeFiles
  private let queues: NodeQueues
  private let shared: NodeShared
  private let loops: [LoopState]
  private var store: SnapshotStore?
  private var incoming: IncomingState?
  private var pending: [PendingRequest] = []
  /// The snapshots reported to the replica. An operator's snapshot can have the same index but
  /// different files.
  private var offered: [Snapshot] = []
  /// The latest operator snapshot, kept because copying it elsewhere takes time.
  private var saved: [EntryID] = []
  /// The large files that each peer has requested to their end, in its latest transfer.
  private var sent: [NodeID: (transfer: UInt64, files: Set<UInt32>)] = [:]
  private var copies = SnapshotCopies()
  /// Moves old history to the archive; `nil` without one, or once the store has been replaced.
  private var history: HistoryMover?
  /// Checks the live store; `nil` while the node has none.
  private var checks: StoreChecks?
  private var archiveChecks: ArchiveChecks?
  private var repairer: HistoryRepairer?
  private var digests: HistoryDigests?

  /// A pending request for a snapshot.
  private struct PendingRequest {
    /// The operator's ticket; `nil` for the replica.
    var ticket: UInt64?
    /// The snapshots that peers were fetching at the time of the request.
    var inUse: [EntryID]
  }

  init(
    files: NodeFiles, peers: PeerNetwork, queues: NodeQueues, shared: NodeShared,
    loops: [LoopState],
    history: (settings: HistorySettings, archive: ArchiveThreads)
  ) {
    self.files = files
    self.queues = queues
    self.shared = shared
    self.loops = loops
    shared.findings.withLock { $0.isStoreUnusable = files.storeCorruption != nil }
    if files.storeCorruption == nil {
      checks = StoreChecks(files: files, queues: queues, shared: shared)
      archiveChecks = ArchiveChecks(state: files.state, archive: history.archive, shared: shared)
      repairer = HistoryRepairer(
        state: files.state, archive: history.archive, peers: peers, queues: queues, shared: shared)
      digests = HistoryDigests(archive: history.archive, shared: shared)
      self.history = HistoryMover(
        history.settings, state: files.state, archive: history.archive, queues: queues,
        shared: shared)
    }
  }

  /// Runs until `.stop`.
  func run() {
    // Lower this thread's priority: verification can take seconds and must not delay clients.
    setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
    var batch: [SnapshotEvent] = []
    var scrubAt = SystemClock.monotonic() + StoreChecks.interval
    while true {
      let isBusy = history?.isBusy == true || digests?.isBusy == true
      let dueAt = min(scrubAt, repairer?.dueAt ?? .max, archiveChecks?.dueAt ?? .max)
      queues.snapshots.take(into: &batch, until: isBusy ? 0 : dueAt)
      for event in batch {
        switch event {
        case .save(let ticket, let inUse): enqueue(PendingRequest(ticket: ticket, inUse: inUse))
        case .copy(let step, let ticket): copy(step, ticket)
        case .writtenOut(let failure): makeForPendingRequests(failure)
        case .archived(let isStored): history?.archived(isStored)
        case .inspected(let result): archiveChecks?.receive(result)
        case .suspected(let block): archiveChecks?.suspect(block)
        case .effect(let effect, let inUse): execute(effect, inUse)
        case .repair(let message, let peer): repairer?.receive(message, from: peer)
        case .digest(let step, let ticket):
          respond(
            ticket, digests?.perform(step) ?? .ended(.refused("this node has no usable store")))
        case .pinned(let pinned): digests?.add(pinned)
        case .stop:
          // Both hold cursors, which must be released before the store is closed.
          (digests, history) = (nil, nil)
          return
        }
      }
      batch.removeAll(keepingCapacity: true)
      history?.step()
      digests?.step()
      archiveChecks?.step()
      if let name = repairer?.step() { removeSnapshots(containing: name) }
      checks?.logDamage()
      if SystemClock.monotonic() >= scrubAt {
        scrub()
        checks?.step()
        if archiveChecks?.isSound == true { history?.startIfDue() }
        scrubAt = SystemClock.monotonic() + StoreChecks.interval
      }
    }
  }

  /// Verifies one snapshot file, and removes the snapshot if it is corrupt.
  private func scrub() {
    do {
      let snapshots = try opened()
      guard let damage = try snapshots.scrub() else { return }
      files.state.noteIfShared(damage)
      try snapshots.removeOld(keeping: snapshots.snapshots.count)
      shared.log.error("a snapshot was damaged (\(damage)) and has been removed")
    } catch {
      // The error may be transient, so keep the snapshots.
      shared.log.error("cannot verify a snapshot: \(error)")
    }
  }

  /// Removes the snapshots that still have the damaged version of a repaired file.
  private func removeSnapshots(containing name: String) {
    do {
      let count = try opened().removeAll(containing: name)
      if count > 0 { shared.log.warning("removed \(count) snapshots with the damaged \(name)") }
    } catch {
      shared.log.error("cannot remove the snapshots with the damaged \(name): \(error)")
    }
  }

  private func execute(_ effect: SnapshotEffect, _ inUse: [EntryID]) {
    switch effect {
    case .make: enqueue(PendingRequest(inUse: inUse))
    case .read(let peer, let transfer, let snapshot, let chunk):
      if sent[peer]?.transfer != transfer { sent[peer] = (transfer, []) }
      let bytes = read(snapshot, chunk, for: peer)
      shared.metrics.snapshots.bytesSent.add(UInt64(bytes?.count ?? 0))
      report(.read(peer: peer, transfer: transfer, chunk: chunk, bytes: bytes))
    case .begin(let source, let snapshot, let manifest): begin(source, snapshot, manifest)
    case .write(let chunk, let bytes): write(chunk, bytes)
    case .finish: finish()
    case .discard:
      if let incoming { discard(incoming.install) }
      incoming = nil
    }
  }

  private func report(_ result: SnapshotResult) { queues.core.post(.snapshot(result)) }

  // MARK: Creating and serving

  /// Queues a request and has the publisher write its buffered rows to the store first.
  private func enqueue(_ request: PendingRequest) {
    pending.append(request)
    queues.publisher.post(.writeOut)
  }

  /// Creates one snapshot for all pending requests, or reports the store's failure to them.
  private func makeForPendingRequests(_ failure: String?) {
    guard !pending.isEmpty else { return }
    let made: Result<Snapshot, any Error> = Result {
      if let failure { throw SettingError(failure) }
      return try make(pending.flatMap(\.inUse))
    }
    if case .failure(let error) = made { shared.log.error("cannot create a snapshot: \(error)") }
    for request in pending {
      switch (request.ticket, made) {
      case (let ticket?, .success(let snapshot)):
        saved = [snapshot.applied]
        shared.metrics.snapshotSaved.store(SystemClock.wall(), ordering: .relaxed)
        respond(
          ticket,
          .saved(
            SavedSnapshot(
              directory: snapshot.directory, number: snapshot.number, node: files.directory.node,
              index: snapshot.applied.index.value, bytes: UInt64(snapshot.manifest.bytes))))
      case (let ticket?, .failure(let error)):
        respond(ticket, .ended(.refused("cannot create a snapshot: \(error)")))
      case (nil, .success(let snapshot)):
        offered.removeAll { !(store?.snapshots.contains($0) ?? false) }
        offered.append(snapshot)
        report(.made(snapshot.applied, manifest: snapshot.manifest.encoded))
      case (nil, .failure): report(.makeFailed)
      }
    }
    pending.removeAll()
  }

  private func respond(_ ticket: UInt64, _ outcome: ControlResult) {
    loops[LoopState.index(of: ticket)].deliver([.control(ticket, outcome)])
  }

  private func copy(_ step: SnapshotCopyStep, _ ticket: UInt64) {
    do throws(CopyRejection) {
      let bytes = try copies.perform(step, of: store, at: SystemClock.monotonic())
      if case .done = step {
        shared.metrics.backupSaved.store(SystemClock.wall(), ordering: .relaxed)
      }
      var response = Response(body: bytes)
      response.type = "application/octet-stream"
      loops[LoopState.index(of: ticket)].deliver([.response(ticket, response)])
    } catch {
      if let damage = error.damage { files.state.noteIfShared(damage) }
      respond(ticket, .ended(.refused(error.reason)))
    }
  }

  private func read(_ id: EntryID, _ chunk: SnapshotChunk, for peer: NodeID) -> [UInt8]? {
    do throws(StorageError) {
      guard let snapshots = store, let found = offered.last(where: { $0.applied == id })
      else { return nil }
      let bytes = try snapshots.read(
        found, file: Int(chunk.file), at: Int(chunk.offset), count: Int(chunk.count))
      let file = Int(chunk.file)
      if chunk.offset == 0 {
        let isRepeated = sent[peer]?.files.remove(chunk.file) != nil
        // The receiver would refetch a corrupt file forever. A large one is verified only when it has arrived
        // damaged, because the receiver may time out.
        if isRepeated || !snapshots.isLarge(found, file: file),
          let damage = snapshots.damage(found, file: file)
        {
          throw damage
        }
      } else if Int(chunk.offset) + bytes.count == found.manifest.files[file].bytes {
        sent[peer]?.files.insert(chunk.file)
      }
      return bytes
    } catch {
      files.state.noteIfShared(error)
      shared.log.error("cannot read a snapshot: \(error)")
      return nil
    }
  }

  /// Creates a snapshot of the current state.
  private func make(_ inUse: [EntryID]) throws -> Snapshot {
    if let fenceReason {
      throw SettingError("the state of this node must not be used: \(fenceReason)")
    }
    // A snapshot starts with a flush.
    guard shared.hasCapacity(toFlush: files.state.memory.memtables) else {
      throw SettingError("the disk is full")
    }
    let start = SystemClock.monotonic()
    try checks?.checkFiles()
    let snapshots = try opened()
    let snapshot = try snapshots.make(of: files.state) { rows in
      let summary = try StateSummary(of: rows)
      guard !summary.marker.genesisHash.isEmpty else {
        throw SettingError("the state store is still empty")
      }
      return SnapshotContents(summary)
    }
    try snapshots.removeOld(
      keeping: Self.retainedCount, inUse: inUse + saved + copies.inUse(at: start))
    let took = SystemClock.monotonic() - start
    shared.metrics.snapshots.made.add()
    shared.metrics.snapshots.bytes.add(UInt64(snapshot.manifest.bytes))
    shared.metrics.snapshots.microseconds.add(UInt64(took))
    shared.log.notice(
      "created a snapshot at index \(snapshot.applied.index): \(snapshot.manifest.bytes) bytes, \(took / 1000) ms"
    )
    return snapshot
  }

  // MARK: Installing

  /// A snapshot being received.
  private struct IncomingState {
    var install: SnapshotInstall
    /// Chunks that arrived out of order. The replica requests only a few at a time.
    var early: [SnapshotChunk: [UInt8]] = [:]
    var since = SystemClock.monotonic()
  }

  private func begin(_ source: NodeID, _ snapshot: EntryID, _ bytes: [UInt8]) {
    do {
      let manifest = try SnapshotManifest(decoding: bytes)
      guard manifest.contents.applied == snapshot else {
        throw SettingError("node \(source) announced a snapshot that does not match its manifest")
      }
      guard manifest.contents.behaviour <= Self.newestBehaviour else {
        throw SettingError(
          "the snapshot of node \(source) has behaviour version \(manifest.contents.behaviour), but this binary"
            + " supports only versions up to \(Self.newestBehaviour): upgrade this node")
      }
      incoming = nil
      guard let install = try makeInstall(manifest) else { return }
      // Empty files have no chunks to wait for.
      for chunk in try install.wanted(chunks: .max) where chunk.count == 0 {
        _ = try install.receive(file: chunk.file, offset: 0, bytes: [])
      }
      incoming = IncomingState(install: install)
      let missing = try install.wanted(chunks: .max).map(Self.chunk)
      shared.log.notice(
        "fetching a snapshot of index \(snapshot.index) from node \(source): \(install.bytesMissing) of \(manifest.bytes) bytes are missing"
      )
      report(.began(missing: missing))
    } catch {
      failInstall("\(error)")
    }
  }

  /// Starts an install. If the snapshot fits on the disk only without the current store, gives that store up, restarts
  /// the node and returns `nil`.
  private func makeInstall(_ manifest: SnapshotManifest) throws(StorageError) -> SnapshotInstall? {
    do {
      return try SnapshotInstall(files.directory, manifest: manifest)
    } catch {
      guard error.isFull, try files.directory.wouldFitAlone(manifest) else { throw error }
      shared.log.warning("\(error); removing this node's state store and snapshots, and restarting")
      store = nil
      try files.directory.giveUpState()
      restart()
      return nil
    }
  }

  /// Restarts the node to load another store.
  private func restart() {
    (history, checks, archiveChecks, repairer) = (nil, nil, nil, nil)
    Restart.request()
  }

  private static func chunk(_ chunk: SnapshotInstall.Chunk) -> SnapshotChunk {
    SnapshotChunk(
      file: UInt32(chunk.file), offset: UInt64(chunk.offset), count: UInt32(chunk.count))
  }

  private func write(_ chunk: SnapshotChunk, _ bytes: [UInt8]) {
    guard incoming != nil else { return report(.installFailed) }
    incoming?.early[chunk] = bytes
    do {
      while let next = try writeNext() { report(next) }
    } catch {
      failInstall("\(error)")
    }
  }

  /// Writes the next chunk if it has arrived.
  private func writeNext() throws -> SnapshotResult? {
    guard let state = incoming else { return nil }
    for (chunk, bytes) in state.early.sorted(by: { $0.key.offset < $1.key.offset }) {
      let received = try state.install.receive(
        file: Int(chunk.file), offset: Int(chunk.offset), bytes: bytes)
      switch received {
      case .ignored: continue
      case .taken, .fileDone:
        incoming?.early[chunk] = nil
        shared.metrics.snapshots.bytesReceived.add(UInt64(bytes.count))
        return .wrote(chunk, again: [])
      case .fileWrong(let reason):
        incoming?.early[chunk] = nil
        shared.log.warning("\(reason)")
        let again = try state.install.wanted(chunks: .max).filter { $0.file == Int(chunk.file) }
        return .wrote(chunk, again: again.map(Self.chunk))
      }
    }
    return nil
  }

  /// Verifies the snapshot, makes it the current state, and restarts the node.
  private func finish() {
    guard let state = incoming else { return report(.installFailed) }
    do {
      try removeDivergedSnapshots()
      try state.install.finish { SnapshotContents(try StateSummary(recounting: $0)) }
    } catch {
      if state.install.isSwapped { Fatal.disk(shared.log, "\(error)") }
      // The next attempt reuses the files, if only the system failed to read them.
      if (error as? StorageError)?.isSystemFailure != true { discard(state.install) }
      return failInstall("\(error)")
    }
    let took = (SystemClock.monotonic() - state.since) / 1000
    shared.log.notice("installed the snapshot in \(took) ms; restarting to load it")
    incoming = nil
    restart()
  }

  /// Removes the snapshots of a diverged state, which have valid checksums but may hold wrong
  /// balances. Snapshots of a corrupt store are detected by their checksums instead.
  private func removeDivergedSnapshots() throws {
    guard files.storeCorruption == nil, let fenceReason else { return }
    let snapshots = try opened()
    let count = snapshots.snapshots.count
    guard count > 0 else { return }
    try snapshots.removeOld(keeping: 0)
    shared.log.warning(
      "removed \(count) snapshots that may contain the diverged state: \(fenceReason)")
  }

  /// Removes the files of an abandoned install.
  private func discard(_ install: SnapshotInstall) {
    do { try install.discard() } catch {
      shared.log.warning("cannot remove an abandoned snapshot download: \(error)")
    }
  }

  private func failInstall(_ reason: String) {
    shared.log.error("cannot install the snapshot: \(reason)")
    incoming = nil
    report(.installFailed)
  }

  // MARK: Helpers

  /// The reason why the state is fenced, from the replica's latest status.
  private var fenceReason: String? { shared.status.withLock { $0.fence } }

  private func opened() throws -> SnapshotStore {
    if let store { return store }
    let opened = try SnapshotStore.open(
      disk: LinuxDisk(freesInBackground: true), directory: files.directory.snapshotsPath)
    for note in opened.ignored { shared.log.warning("\(note)") }
    store = opened
    return opened
  }
}

extension SnapshotContents {
  /// Creates the metadata from a summary of the snapshot's rows.
  fileprivate init(_ summary: StateSummary) {
    let marker = summary.marker
    self.init(
      applied: marker.applied, configuration: marker.configuration, stateHash: marker.stateHash,
      genesisHash: marker.genesisHash, behaviour: summary.behaviourVersion,
      randomID: marker.randomID)
  }
}
