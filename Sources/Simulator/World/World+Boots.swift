// World+Boots: starts and kills node processes, and simulates their log and store I/O.
//
// Invariants:
//   * messages that depend on a write are sent only after the real LogStore has made it durable
//   * a write in progress during a power failure may end up complete, torn or absent
// Not here: when nodes crash (World+Faults).

import Disk
import Raft
import Replica
import Schema
import Storage
import Wire

extension World {
  static let directory = "/log"

  // MARK: Start

  func startAll() {
    for node in nodes where node.standing == .running { start(node) }
  }

  func start(_ node: SimNode) {
    guard node.boot == nil, node.refusal == nil, node.standing == .running else { return }
    node.machine.restartAt = .max
    node.boots += 1
    node.history.start(nonce: UInt64(node.boots))
    node.injected.wrongHashes = [:]
    do {
      try launch(node)
    } catch let error as StorageError where error.isFull {
      // Simulate a supervisor that keeps restarting the process until there is space.
      trace("\(node.id) cannot start yet: \(error)")
      restart(node, after: chance.among(500_000..<2_000_000))
      return
    } catch {
      node.refusal = "\(error)"
      trace("\(node.id) cannot start: \(error)")
      if !node.injected.isDamaged {
        checker.fail("start", "node \(node.id) cannot start: \(error)")
      }
      return
    }
    guard let boot = node.boot else { return }
    boot.coordinator.plant(injector.replica)
    checker.started(node, boot)
    queue.add(time + chance.among(0..<swarm.tick), .tick, node.position, node.boots)
    reconnect(node)
    trace("\(node.id) starts, log \(node.shadow.last), store \(node.store.flushedIndex)")
  }

  private func launch(_ node: SimNode) throws {
    node.disk.injector = injector.storage
    let identity = LogIdentity(
      genesisHash: Venue.genesisHash, node: node.id, incarnation: node.incarnation)
    let (log, found) = try LogStore.open(
      disk: node.disk, directory: Self.directory, identity: identity,
      options: logOptions)
    var recovered = found
    let applied = try AppliedMarker.load(node.store.flushed)?.applied ?? .zero
    if recovered.tail == .torn { mark(.tornTail) }
    if case .suspect(let reason) = recovered.tail, node.storeCorruption == nil,
      let rest = try log.discardCorruptPrefix(below: applied)
    {
      mark(.damageForgiven)
      trace("\(node.id) begins its log after \(rest.base), past its damage: \(reason)")
      recovered = try log.repair()
      checker.discardedPrefix(node, recovered)
    } else if case .suspect(let reason) = recovered.tail {
      mark(.suspectLog)
      trace("\(node.id) repairs its log, claim \(recovered.claim): \(reason)")
      recovered = try log.repair()
      checker.repaired(node, recovered)
      checker.reset(node, to: recovered)
    } else {
      checker.recovered(node, recovered)
    }
    if node.installed.index > recovered.base.index {
      recovered = try log.reset(to: node.installed)
      checker.rebased(node, to: node.installed)
    }
    var damage = node.storeCorruption
    if damage == nil, applied.index < recovered.base.index {
      damage = "the state store ends at \(applied), and the log begins after it"
    }
    if damage == nil {
      recovered = try log.fit(to: applied)
      if applied > .zero, recovered.base == applied { checker.rebased(node, to: applied) }
      log.stateIsDurable(upTo: applied.index)
    }
    try begin(node, log, recovered, damage)
  }

  /// Creates the node's process state from its recovered log and store.
  private func begin(
    _ node: SimNode, _ log: LogStore, _ recovered: RecoveredLog, _ damage: String?
  ) throws {
    let rows = damage == nil ? node.store.flushed : MemoryStore()
    let applied = try AppliedMarker.load(rows)?.applied ?? .zero
    let base = damage == nil ? applied.index : recovered.base.index
    let entries = try recovered.entries(after: base)
    checker.recovered(node, entries)
    if !entries.isEmpty { mark(.replayAtStart) }
    if damage != nil { mark(.storeUnusable) }
    var coordinator = try Coordinator(
      identity: Member(id: node.id, incarnation: node.incarnation), voters: node.peers,
      genesis: Venue.genesis(at: swarm.genesisBehaviour), genesisHash: Venue.genesisHash,
      settings: settings(of: node),
      restored: RestoredReplica(
        hardState: recovered.hardState, last: recovered.last, entries: entries,
        logBase: recovered.base, suspect: recovered.suspect,
        voteUnreadable: recovered.voteUnreadable, storeCorruption: damage,
        history: node.history, boots: node.peerBoots),
      rows: rows, seed: chance.next())
    if let snapshot = node.snapshot {
      coordinator.snapshotMade(snapshot.id, manifest: snapshot.manifest)
    }
    if damage == nil, applied.index.value <= node.injected.divergedAfter {
      // The store reverted to a state from before the injected corruption.
      node.injected.hasDiverged = false
    } else if damage == nil,
      node.injected.hasDiverged || applied.index.value < node.injected.divergedUntil
    {
      node.injected.hasDiverged = checker.hashes[applied.index.value] != coordinator.stateHash
    }
    let boot = Boot(
      coordinator, log: log,
      book: PeerDirectory(own: node.id, configured: node.peers.map { .init(id: $0, address: $0) }),
      published: applied.index.value, start: time,
      monotonicStart: chance.among(0..<1_000_000_000))
    boot.lacksStore = damage != nil
    node.boot = boot
  }

  private var logOptions: LogOptions {
    LogOptions(fileBytes: swarm.fileBytes)
  }

  private func settings(of node: SimNode) -> ReplicaSettings {
    var settings = swarm.replica(node.position)
    settings.mayBootstrap = node.mayBootstrap
    settings.newestBehaviour = node.newestBehaviour
    // The previous release serves at any version.
    if node.newestBehaviour < Behaviour.newest { settings.minimumBehaviour = Behaviour.first }
    settings.consensus.injector = injector.raft
    return settings
  }

  // MARK: Crashes

  enum CrashKind { case process, power }

  /// Kills a node's process, which loses its memory and client connections.
  func kill(_ node: SimNode, _ death: CrashKind, why: String) {
    guard let boot = node.boot else { return }
    trace("\(node.id) dies (\(death), \(why))")
    if !boot.writing.isEmpty, diskRandom.chance(60) {
      node.disk.stopAfter = diskRandom.below(3)
      do {
        try boot.log.write(boot.writing)
      } catch {}
    }
    if death == .power { node.disk.losePower(&diskRandom) } else { node.disk.loseProcess() }
    if node.store.unflushedCount > 0 { mark(.storeFellBack) }
    node.store.crash(&diskRandom)
    if death == .power, diskRandom.chance(50) { node.install = nil }
    node.fetched = nil
    node.configuration = boot.coordinator.configuration ?? node.configuration
    checker.died(node, inFlight: boot.writing)
    count(boot)
    node.boot = nil
    node.machine.pausedUntil = 0
    disconnect(node)
    let present = nodes.count { $0.standing == .running }
    let down = nodes.count { $0.standing == .running && $0.boot == nil }
    if down == present {
      mark(.allDown)
    } else if down * 2 > present {
      mark(.halfQuorumDown)
    }
    lostTickets(of: node)
  }

  func restart(_ node: SimNode, after pause: Int64) {
    guard node.boot == nil else { return }
    node.machine.restartAt = time + pause
    queue.add(node.machine.restartAt, .start, node.position)
  }

  // MARK: The log

  func beginWrite(_ node: SimNode, _ boot: Boot) {
    guard boot.writing.isEmpty, !boot.queued.isEmpty else { return }
    swap(&boot.writing, &boot.queued)
    var done = time + diskRandom.among(swarm.diskDelay) * node.machine.diskSlowness
    if node.machine.diskHangsUntil > time { done = max(done, node.machine.diskHangsUntil) }
    queue.add(done, .diskDone, node.position, node.boots)
  }

  func finishWrite(_ node: SimNode, _ boot: Boot) {
    if node.machine.diskHangsUntil > time {
      queue.add(node.machine.diskHangsUntil, .diskDone, node.position, node.boots)
      return
    }
    do {
      try boot.log.write(boot.writing)
    } catch {
      // As in Node, a write error stops the process before anything is acknowledged.
      tally.storageErrors += 1
      kill(node, .process, why: "\(error)")
      restart(node, after: chance.among(200_000..<2_000_000))
      return
    }
    let written = boot.writing
    boot.writing.removeAll(keepingCapacity: true)
    for write in written {
      checker.durable(write, node)
      for message in write.afterDurable {
        send(node, message.to, PeerMessage(wall: node.now(time).wall, .raft(message)))
      }
    }
    if let last = written.last {
      boot.coordinator.logPersisted(last.sequence, node.now(time), &boot.effects)
    }
    if boot.log.needsSpare { mark(.segmentRoll) }
    if boot.log.needsSpare, diskRandom.chance(30) { prepareSpare(node, boot) }
    scheduleIteration(node, boot)
    beginWrite(node, boot)
  }

  private func prepareSpare(_ node: SimNode, _ boot: Boot) {
    do {
      try boot.log.prepareSpare()
    } catch {
      guard !error.isFull else { return }
      kill(node, .process, why: "\(error)")
      restart(node, after: chance.among(200_000..<2_000_000))
    }
  }

  func serve(_ fetch: LogFetch, _ node: SimNode, _ boot: Boot) {
    mark(.logFetch)
    do {
      let found = try boot.log.read(after: fetch.after, bytesMax: fetch.bytesMax)
      boot.coordinator.logFetched(
        LogFetched(follower: fetch.follower, after: found.after, entries: found.entries),
        node.now(time), &boot.effects)
    } catch {
      let base = boot.log.bounds.base
      guard fetch.after < base.index else {
        trace("\(node.id) cannot read its log after \(fetch.after): \(error)")
        if !node.injected.isDamaged {
          checker.fail("log-read", "node \(node.id) cannot read its log: \(error)")
        }
        // As in Node, restart the process so that it repairs the log.
        kill(node, .process, why: "\(error)")
        restart(node, after: chance.among(200_000..<2_000_000))
        return
      }
      mark(.fetchOfCompacted)
      boot.coordinator.logFetched(
        LogFetched(follower: fetch.follower, after: base, entries: [], compactedTo: base),
        node.now(time), &boot.effects)
    }
    scheduleIteration(node, boot)
  }

  func compact(upTo index: LogIndex, _ node: SimNode, _ boot: Boot) {
    checker.compacts(node, upTo: index)
    let before = boot.log.bounds.base
    do {
      try boot.log.compact(upTo: index)
    } catch {
      kill(node, .process, why: "\(error)")
      restart(node, after: chance.among(200_000..<2_000_000))
      return
    }
    let base = boot.log.bounds.base
    guard base.index > before.index else { return }
    checker.compacts(node, upTo: base.index)
    mark(.logCompacted)
    if nodes.contains(where: {
      isMember($0) && !$0.injected.isLost && $0.shadow.items.count < base.index.value
    }) {
      mark(.compactedPastMember)
    }
    boot.coordinator.logCompacted(to: base)
  }

  /// Marks a node's log as no longer suspect, once its lost entries have been restored.
  func clearSuspect(_ node: SimNode, _ boot: Boot) {
    mark(.suspectCleared)
    trace("\(node.id) has restored its lost entries")
    do {
      try boot.log.clearSuspect()
    } catch {
      kill(node, .process, why: "\(error)")
      restart(node, after: chance.among(200_000..<2_000_000))
      return
    }
    guard !node.injected.isLost else { return }
    // All lost entries are back. Any later corruption is measured against the current log.
    node.lost.removeAll()
    if node.injected.latentCorruptions == 0 { node.injected.isDamaged = false }
  }

  // MARK: The store

  func beginStoring(_ node: SimNode, _ boot: Boot) {
    guard !boot.isStoring, !boot.storing.isEmpty || !boot.outcomeReads.isEmpty else { return }
    boot.isStoring = true
    queue.add(time + diskRandom.among(swarm.storeDelay), .stored, node.position, node.boots)
  }

  /// Answers the waiting retries from the stored rows.
  private func readOutcomes(_ node: SimNode, _ boot: Boot) {
    for read in boot.outcomeReads {
      let completion = read.completion(reading: node.store.row)
      mark(read.index <= node.installed.index.value ? .retryFromSnapshot : .retryFromStore)
      if completion.outcome == .unknown, let ticket = tickets[read.ticket],
        !isForgotten(operations[ticket.operation], by: node)
      {
        checker.fail("retry", "node \(node.id) cannot read a reply from index \(read.index)")
      }
      boot.coordinator.outcomeRead(completion, &boot.effects)
    }
    boot.outcomeReads.removeAll()
  }

  func finishStoring(_ node: SimNode, _ boot: Boot) {
    if node.machine.storeHangs {
      return queue.add(time + 10_000, .stored, node.position, node.boots)
    }
    boot.isStoring = false
    var index: UInt64 = 0
    for run in boot.storing {
      node.store.write(run.rows, upTo: run.lastIndex)
      index = run.lastIndex
      boot.batchesSinceFlush += 1
    }
    boot.storing.removeAll(keepingCapacity: true)
    boot.coordinator.stored(upTo: index)
    readOutcomes(node, boot)
    if boot.batchesSinceFlush >= swarm.batchesPerFlush {
      boot.batchesSinceFlush = 0
      let index = node.store.flush()
      boot.log.stateIsDurable(upTo: LogIndex(index))
      boot.coordinator.flushed(upTo: index, &boot.effects)
    }
    scheduleIteration(node, boot)
  }
}
