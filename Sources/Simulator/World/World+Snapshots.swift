// World+Snapshots: simulates creating, sending and installing snapshots.
//
// Invariants:
//   * a snapshot contains flushed state and survives every crash
//   * a fetched chunk always survives a process crash, and sometimes a power failure
//   * a process restarts to switch to a newly installed store
// Not here: snapshot contents (BlobSnapshot); choosing when and where to fetch (Replica).

import Raft
import Replica

extension World {
  func perform(_ effects: [SnapshotEffect], _ node: SimNode, _ boot: Boot) {
    for effect in effects {
      do {
        try perform(effect, node, boot)
      } catch {
        checker.fail("snapshot", "node \(node.id): \(effect.short): \(error)")
      }
    }
    scheduleIteration(node, boot)
  }

  private func perform(_ effect: SnapshotEffect, _ node: SimNode, _ boot: Boot) throws {
    switch effect {
    case .make:
      queue.add(time + diskRandom.among(1_000..<300_000), .made, node.position, node.boots)
    case .read(let peer, let transfer, let id, let chunk):
      var bytes = node.snapshot.flatMap { $0.id == id ? $0.read(chunk) : nil }
      if bytes != nil, node.snapshot?.hasDiverged == true, !maySendCorruptState(node, boot, peer) {
        bytes = nil
      }
      if diskRandom.chance(swarm.snapshots.rotPercent) {
        bytes?[0] ^= 4
        mark(.snapshotRotten)
      }
      boot.coordinator.snapshotRead(
        peer: peer, transfer: transfer, chunk: chunk, bytes: bytes, node.now(time), &boot.effects)
    case .begin where !swarm.snapshots.installs: boot.coordinator.installFailed(node.now(time))
    case .begin(let source, let id, let manifest):
      trace("\(node.id) fetches the snapshot \(id) of \(source)")
      // Resume an earlier attempt if the manifest is the same.
      if node.install?.manifest == manifest, node.install?.id == id {
        mark(.installResumed)
      } else {
        node.install = try BlobInstall(id, manifest, cuts: swarm.snapshots.cuts)
      }
      if let behaviour = node.install?.behaviour, behaviour > node.newestBehaviour {
        // Reject a snapshot from a newer version, as SnapshotThread does.
        node.install = nil
        return boot.coordinator.installFailed(node.now(time))
      }
      boot.coordinator.installBegan(
        missing: node.install?.missing ?? [], node.now(time), &boot.effects)
    case .write(let chunk, let bytes):
      node.install?.write(chunk, bytes)
      boot.coordinator.installWrote(chunk, node.now(time), &boot.effects)
    case .finish:
      guard let store = try node.install?.finish(), let id = node.install?.id else {
        node.install = nil
        mark(.installRefused)
        return boot.coordinator.installFailed(node.now(time))
      }
      node.fetched = (store, id)
      queue.add(
        time + diskRandom.among(swarm.snapshots.swapDelay), .renew, node.position, node.boots)
    case .discard: node.install = nil
    }
  }

  /// Decides whether a node may send a snapshot of its corrupt state. Doing so is a violation once
  /// the voters have compared states with it or one of them contradicts it.
  ///
  /// Sending is legal if the voters stayed silent too long, or if transient corruption ended before
  /// the comparison. But two corrupt nodes of three would form an undetectable majority, so the
  /// fault budget makes the snapshot's files unreadable instead.
  private func maySendCorruptState(_ node: SimNode, _ boot: Boot, _ peer: NodeID) -> Bool {
    // The transfer is ending anyway.
    guard let isAgreed = boot.coordinator.sendsAgreed(to: peer) else { return false }
    if isAgreed, node.injected.isWrongForGood {
      checker.fail(
        "snapshot", "node \(node.id) sends \(peer) a wrong state that was never compared")
      return true
    }
    if !isAgreed, node.injected.hasDiverged, let voice = checker.contradiction(of: node) {
      checker.fail(
        "snapshot",
        "node \(node.id) sends \(peer) a wrong state: node \(voice.by) contradicts it"
          + " at \(voice.at)")
      return true
    }
    guard !swarm.snapshots.spreadsWrong else { return true }
    mark(.wrongHeldBack)
    trace("\(node.id) would send \(peer) a wrong state: its files cannot be read")
    return false
  }

  /// Completes a requested snapshot by flushing the store and capturing its durable rows.
  func finishSnapshot(_ node: SimNode, _ boot: Boot) {
    guard node.storeCorruption == nil else { return boot.coordinator.snapshotFailed() }
    do {
      let index = node.store.flush()
      boot.log.stateIsDurable(upTo: LogIndex(index))
      guard var made = try BlobSnapshot(of: node.store.flushed, cuts: swarm.snapshots.cuts)
      else {
        return boot.coordinator.snapshotFailed()
      }
      made.hasDiverged = node.injected.hasDiverged && index > node.injected.divergedAfter
      if made.hasDiverged { mark(.wrongSnapshotMade) }
      checker.made(made, node)
      mark(.snapshotMade)
      trace("\(node.id) made the snapshot \(made.id), \(made.blob.count) bytes")
      node.snapshot = made
      boot.coordinator.snapshotMade(made.id, manifest: made.manifest)
    } catch {
      checker.fail("snapshot", "node \(node.id) cannot take a snapshot: \(error)")
    }
    scheduleIteration(node, boot)
  }

  /// Durably switches to the fetched store and restarts the process.
  func renew(_ node: SimNode) {
    guard let (store, id) = node.fetched else { return }
    if let start = node.boot?.coordinator.logStart, node.storeCorruption == nil,
      start.index > id.index
    {
      checker.fail(
        "snapshot",
        "node \(node.id) installs snapshot \(id), but its log starts after \(start)")
    }
    mark(
      node.storeCorruption != nil
        ? .storeReplaced : node.injected.hasDiverged ? .wrongReplaced : .lagReplaced)
    installs.append(node.id)
    kill(node, .process, why: "the snapshot \(id) is installed")
    node.store = SimStore(store, upTo: id.index.value)
    node.installed = id
    // Drop the old store's snapshots, which may be newer than the new store.
    node.snapshot = nil
    node.install = nil
    node.storeCorruption = nil
    (node.injected.hasDiverged, node.injected.divergedUntil) = (false, 0)
    restart(node, after: chance.among(1_000..<100_000))
  }
}

extension SnapshotEffect {
  var short: String {
    switch self {
    case .make: "make"
    case .read: "read"
    case .begin: "begin"
    case .write: "write"
    case .finish: "finish"
    case .discard: "discard"
    }
  }
}
