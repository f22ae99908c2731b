// Coordinator+SnapshotTransfer: transfers a snapshot from a source node to a member that needs it.
//
//   1. The member learns from the leader that the entries it needs are compacted (`needed`), or
//      finds that its own state is unusable or its store is damaged. It asks one peer at a time for a manifest.
//   2. The source creates a snapshot if it has no recent enough one (`SnapshotEffect.make`), and
//      asks the voters to compare their states (`compare`). Meanwhile it responds with `preparing`.
//   3. The member starts the install (`begin`) and requests the missing chunks.
//   4. The source reads each chunk (`read`) and sends it, subject to a rate limit.
//   5. The member writes each chunk (`write`). After the last one, the driver verifies the
//      snapshot, swaps it in for the store (`finish`) and restarts the node.
//
// The driver executes each `SnapshotEffect` and reports the result through the method named in the
// effect's documentation.
// Invariants:
//   * A fetched snapshot is never older than the start of the local log, so the log remains usable.
//   * A fetch stops once the local log has overtaken it.
//   * A node whose state is unusable serves no snapshots.
// Not here: files (Node, Storage), each side's bookkeeping (SnapshotClient, SnapshotServer), and
// which states may be sent (Coordinator+SnapshotTrust).

import Raft

extension Coordinator {
  // MARK: 1. A member needs a snapshot

  /// Tells each member whose missing entries have been compacted that it must fetch a snapshot.
  mutating func sendSnapshotNotices(_ now: Moment, _ effects: inout Effects) {
    for need in output.snapshotsNeeded {
      effects.send(.snapshot(.needed(atLeast: need.base.index.value)), to: need.to, now)
    }
  }

  /// Fetches a peer's snapshot to replace a damaged store. The node keeps serving until it has arrived.
  public mutating func replaceStore() { client.isReplacingStore = true }

  /// Whether this node needs a peer's snapshot, however far it has applied the log.
  private var needsStore: Bool { needsState || client.isReplacingStore }

  /// The index that a fetched snapshot must have reached, because the log may start there.
  private var oldestUsableSnapshot: LogIndex {
    max(retention.base.index, retention.compactionIndex)
  }

  mutating func tickSnapshots(_ now: Moment, _ effects: inout Effects) {
    tickFetch(now, &effects)
    endContradicted()
    server.agreed(at: agreedIndex, now.monotonic)
    if !server.isIdle { server.tick(now.monotonic, &effects.snapshots) }
    requestComparison(now, &effects)
    if mayServe { server.makeIfDue(now.monotonic, &effects.snapshots) }
  }

  private mutating func tickFetch(_ now: Moment, _ effects: inout Effects) {
    if client.isWaiting, needsStore || client.isActive {
      let atLeast = needsStore ? oldestUsableSnapshot.value : client.atLeast
      client.want(atLeast: atLeast, from: sources, now.monotonic)
    }
    endNeedlessFetch(now, &effects)
    guard client.isActive else { return }
    client.recentIndex = retention.index(keeping: settings.replayBytesMax)
    let roundTrip = client.source.map { health.probes.peers.roundTrip(to: $0, now.monotonic).best }
    if let roundTrip, roundTrip != Latency.never { client.roundTrip = roundTrip }
    client.tick(now, &effects)
    guard let transfer = client.keepalive(now.monotonic) else { return }
    for peer in Set([client.source, consensus.leader].compactMap { $0 }).sorted() {
      effects.send(.snapshot(.keepalive(transfer: transfer)), to: peer, now)
    }
  }

  /// The peers to fetch from: connected and healthy, with the leader last because it is the
  /// busiest. Non-members are included, because all members of a lagging node's configuration may
  /// have left.
  private var sources: [NodeID] {
    let fit = peers.connected.sorted().filter {
      health.of($0).isDisjoint(with: [.fenced, .draining])
    }
    return fit.filter { $0 != consensus.leader } + fit.filter { $0 == consensus.leader }
  }

  /// Abandons a fetch if the target index was applied from the log, or the log now starts after the
  /// snapshot. Installing an outdated snapshot would corrupt the node.
  private mutating func endNeedlessFetch(_ now: Moment, _ effects: inout Effects) {
    guard client.isActive, client.installing == nil else { return }
    if !needsStore, machine.marker.applied.index.value >= client.atLeast {
      if client.hasBegun, injector.has(.installsOlder) { return }
      client.cancel(now, &effects)
    } else if let snapshot = client.snapshot, snapshot.index < oldestUsableSnapshot {
      client.failed(now.monotonic)
    }
  }

  // MARK: Message handling

  mutating func take(
    _ message: SnapshotMessage, from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    switch message {
    case .needed(let atLeast):
      // Ignore a late notice for an index that is already applied.
      guard peer == consensus.leader, atLeast > machine.marker.applied.index.value else { return }
      client.want(atLeast: atLeast, from: sources, now.monotonic)
    case .compare(let atLeast):
      guard atLeast <= consensus.lastIndex.value else { return }
      compare(now, &effects)
    case .manifestRequest, .chunkRequest, .done, .keepalive: serve(message, to: peer, now, &effects)
    case .manifest, .chunk, .refused: client.receive(message, from: peer, now, &effects)
    }
  }

  private mutating func serve(
    _ message: SnapshotMessage, to peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    if case .keepalive = message { consensus.reportSnapshotProgress(to: peer) }
    server.agreed(at: agreedIndex, now.monotonic)
    var subject = server.latest?.id
    if case .chunkRequest = message { subject = server.sent(to: peer) }
    let response = server.receive(
      message, from: peer, stored: mayServe ? applied.stored : nil, trustToSend(subject),
      now.monotonic, &effects.snapshots)
    if let response { effects.send(.snapshot(response), to: peer, now) }
  }

  // MARK: 2. The source creates a snapshot

  /// Requests a snapshot now, for example for an operator. Emits `SnapshotEffect.make` unless one
  /// is already being created.
  public mutating func makeSnapshot(_ now: Moment, _ effects: inout Effects) {
    server.make(now.monotonic, &effects.snapshots)
  }

  /// Reports a completed snapshot, with its last applied entry and its manifest.
  public mutating func snapshotMade(_ id: EntryID, manifest: [UInt8]) {
    precondition(
      !manifest.isEmpty && manifest.count <= SnapshotMessage.manifestBytesMax,
      "a manifest must have 1 to \(SnapshotMessage.manifestBytesMax) bytes")
    server.made(.init(id: id, manifest: manifest))
  }

  public mutating func snapshotFailed() { server.failed() }

  /// The local snapshots that peers are fetching. Their files must not be deleted.
  public var snapshotsInUse: [EntryID] { server.inUse }

  // MARK: 3. The member starts the install

  /// Reports the chunks, if any, that are missing after `SnapshotEffect.begin`.
  public mutating func installBegan(
    missing: [SnapshotChunk], _ now: Moment, _ effects: inout Effects
  ) {
    endNeedlessFetch(now, &effects)
    client.began(missing, now, &effects)
  }

  // MARK: 4. The source sends chunks

  /// Delivers the result of `SnapshotEffect.read`. Pass `nil` if the chunk is unreadable or
  /// corrupt.
  public mutating func snapshotRead(
    peer: NodeID, transfer: UInt64, chunk: SnapshotChunk, bytes: [UInt8]?, _ now: Moment,
    _ effects: inout Effects
  ) {
    endContradicted()
    guard let response = server.read(peer, transfer, chunk, bytes, now.monotonic) else { return }
    effects.send(.snapshot(response), to: peer, now)
  }

  // MARK: 5. The member writes chunks

  /// Reports that bytes of a bulk message (`PeerMessage.isBulk`) have arrived from a peer.
  public mutating func bulkArrived(from peer: NodeID, _ now: Moment) {
    if peer == client.source { client.heardAt = now.monotonic }
  }

  /// Reports that a chunk is written. `again` lists chunks to refetch because their file failed its
  /// checksum.
  public mutating func installWrote(
    _ chunk: SnapshotChunk, again: [SnapshotChunk] = [], _ now: Moment, _ effects: inout Effects
  ) {
    endNeedlessFetch(now, &effects)
    client.wrote(chunk, again: again, now, &effects)
  }

  /// Reports a failed install, such as a full disk or a state hash mismatch. The node then tries
  /// another source.
  public mutating func installFailed(_ now: Moment) { client.failed(now.monotonic) }
}
