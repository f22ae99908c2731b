// SnapshotServer: serves this node's snapshots to peers, limits the transfer rate, and decides when
// to create a snapshot.
//
// Invariants:
//   * At most `transfersMax` transfers run at once. A transfer ends after `silenceMax` without a
//     message from its client.
//   * A token bucket limits the send rate. Chunks wait for it in a bounded FIFO queue.
//   * Only one snapshot is created at a time.
//   * A snapshot is sent only after a majority confirms the state at its index or later. The
//     exception is when peers have been requesting a snapshot for `compareMax` and no majority has
//     agreed on any newer state in that time.
//   * No part of an unconfirmed snapshot is sent if at least as many voters dispute it as confirm
//     it.
// Not here: files (Node, Storage), which members need a snapshot (Consensus), and counting hash
// reports (HashAgreement).

import Raft

/// The sending side of snapshot transfers. Times are in monotonic microseconds.
struct SnapshotServer: Sendable {
  static let silenceMax: Int64 = 10_000_000
  static let makingMax: Int64 = 600_000_000
  /// How long to wait for the voters to confirm a requested snapshot.
  static let compareMax: Int64 = 5_000_000
  /// The maximum number of chunks per transfer that can wait for the rate limiter.
  static let waitingMax = 16

  /// A completed local snapshot.
  struct Offered: Sendable {
    var id: EntryID
    var manifest: [UInt8]
  }

  private struct Transfer: Sendable {
    var peer: NodeID
    var number: UInt64
    var snapshot: EntryID
    var heard: Int64
    /// Whether a majority has confirmed the snapshot's state.
    var isAgreed: Bool
    var waiting: [SnapshotChunk] = []
  }

  let transfersMax: Int
  let bytesPerSecond: Int64
  private(set) var latest: Offered?
  private(set) var makingSince: Int64?
  /// Whether the last snapshot attempt failed and no client has been told yet.
  private var hasFailed = false
  /// When the wait for the voters' confirmation started, and when a snapshot was last requested.
  /// The wait spans snapshots: if the log is compacted quickly, each one would be obsolete before
  /// its own timeout expired.
  private var uncompared: (since: Int64, last: Int64)?
  /// The newest index at which a majority agreed on the state.
  private var agreed: UInt64 = 0
  private var transfers: [Transfer] = []
  private var tokens: Int64
  private var filledAt: Int64 = 0
  /// The number of log bytes to apply between automatic snapshots. If 0, snapshots are created only
  /// on demand.
  private let makeEvery: UInt64
  private var appliedSince: UInt64 = 0

  init(transfersMax: Int, bytesPerSecond: Int64, makeEvery: UInt64 = 0) {
    precondition(
      transfersMax > 0 && bytesPerSecond > 0, "snapshot transfer limits must be positive")
    self.transfersMax = transfersMax
    self.bytesPerSecond = bytesPerSecond
    self.makeEvery = makeEvery
    tokens = Int64(SnapshotMessage.chunkBytesMax)
  }

  /// The snapshots that are being transferred and must not be deleted.
  var inUse: [EntryID] { transfers.map(\.snapshot) }
  var isIdle: Bool { transfers.isEmpty && makingSince == nil && uncompared == nil }
  var transferCount: Int { transfers.count }
  /// The minimum index of the state comparison that a client is waiting for, if any.
  var wantsComparison: UInt64? { uncompared == nil ? nil : latest?.id.index.value }

  /// Returns whether a majority has confirmed the snapshot being sent to `peer`, or `nil` if there
  /// is no transfer.
  func isAgreed(for peer: NodeID) -> Bool? { transfers.first { $0.peer == peer }?.isAgreed }

  /// Returns the snapshot being sent to `peer`, if any.
  func sent(to peer: NodeID) -> EntryID? { transfers.first { $0.peer == peer }?.snapshot }

  /// The snapshots that are being sent without a majority's confirmation.
  var unconfirmed: [EntryID] { transfers.filter { !$0.isAgreed }.map(\.snapshot) }

  /// Records that a majority agreed on the state at `index`. A new agreement shows that the voters
  /// are responsive, so it restarts the comparison timeout.
  mutating func agreed(at index: UInt64, _ now: Int64) {
    guard index > agreed else { return }
    agreed = index
    uncompared?.since = now
  }

  /// Aborts the unconfirmed transfers of a snapshot that the voters dispute.
  mutating func contradicted(_ snapshot: EntryID) {
    transfers.removeAll { $0.snapshot == snapshot && !$0.isAgreed }
  }

  mutating func made(_ offered: Offered) {
    makingSince = nil
    hasFailed = false
    appliedSince = 0
    if latest.map({ $0.id.index <= offered.id.index }) ?? true { latest = offered }
  }

  mutating func failed() {
    makingSince = nil
    hasFailed = true
  }

  /// Requests a new snapshot, unless one is already being created.
  mutating func make(_ now: Int64, _ effects: inout [SnapshotEffect]) {
    guard makingSince == nil else { return }
    makingSince = now
    effects.append(.make)
  }

  /// Counts the size of an applied entry towards the next automatic snapshot.
  mutating func applied(_ bytes: Int) { appliedSince += UInt64(bytes) }

  /// Requests a snapshot once `makeEvery` bytes have been applied. It waits while a client is
  /// fetching a snapshot or awaiting a comparison, because a newer snapshot would need another
  /// comparison and delay the client.
  mutating func makeIfDue(_ now: Int64, _ effects: inout [SnapshotEffect]) {
    guard makeEvery > 0, appliedSince >= makeEvery, wantsComparison == nil, transfers.isEmpty
    else { return }
    appliedSince = 0
    make(now, &effects)
  }

  // MARK: Messages

  /// Handles a client's message and returns the response, if any.
  ///
  /// - Parameters:
  ///   - stored: The local store's index, or `nil` if the state is unusable.
  ///   - trust: Whether the voters confirm or dispute `latest` or, for a chunk request, the
  ///     snapshot being sent.
  mutating func receive(
    _ message: SnapshotMessage, from peer: NodeID, stored: UInt64?, _ trust: StateTrust,
    _ now: Int64, _ effects: inout [SnapshotEffect]
  ) -> SnapshotMessage? {
    switch message {
    case .manifestRequest(let number, let atLeast, let offset):
      return begin(number, peer, atLeast, offset, stored, trust, now, &effects)
    case .chunkRequest(let number, let chunk):
      // Abort all transfers if the local state has become unusable.
      if stored == nil { transfers.removeAll() }
      guard let i = position(peer, number), transfers[i].waiting.count < Self.waitingMax else {
        return .refused(transfer: number, .gone)
      }
      if trust == .agreed { transfers[i].isAgreed = true }
      if trust == .disputed, !transfers[i].isAgreed {
        transfers.remove(at: i)
        return .refused(transfer: number, .unable)
      }
      transfers[i].heard = now
      if !transfers[i].waiting.contains(chunk) { transfers[i].waiting.append(chunk) }
      release(now, &effects)
      return nil
    case .done(let number):
      if let i = position(peer, number) { transfers.remove(at: i) }
      return nil
    case .keepalive(let number):
      if let i = position(peer, number) { transfers[i].heard = now }
      return nil
    case .needed, .manifest, .chunk, .refused, .compare:
      return nil
    }
  }

  private func position(_ peer: NodeID, _ number: UInt64) -> Int? {
    transfers.firstIndex { $0.peer == peer && $0.number == number }
  }

  private mutating func begin(
    _ number: UInt64, _ peer: NodeID, _ atLeast: UInt64, _ offset: UInt32, _ stored: UInt64?,
    _ trust: StateTrust, _ now: Int64, _ effects: inout [SnapshotEffect]
  ) -> SnapshotMessage? {
    guard let stored, stored >= atLeast else { return .refused(transfer: number, .unable) }
    if position(peer, number) == nil {
      // A client runs one transfer at a time, so a new one replaces the old one.
      transfers.removeAll { $0.peer == peer }
      guard transfers.count < transfersMax else { return .refused(transfer: number, .busy) }
      guard let latest, latest.id.index.value >= atLeast else {
        // After a failed attempt, reject the client once so that it moves to another source. Retry
        // the snapshot anyway, since it may succeed.
        let failed = hasFailed
        hasFailed = false
        make(now, &effects)
        return .refused(transfer: number, failed ? .unable : .preparing)
      }
      if let refusal = refusal(trust, now) { return .refused(transfer: number, refusal) }
      transfers.append(
        Transfer(
          peer: peer, number: number, snapshot: latest.id, heard: now,
          isAgreed: trust == .agreed))
    }
    guard let i = position(peer, number), let latest, latest.id == transfers[i].snapshot,
      offset < latest.manifest.count
    else { return .refused(transfer: number, .gone) }
    transfers[i].heard = now
    let end = min(latest.manifest.count, Int(offset) + SnapshotMessage.chunkBytesMax)
    return .manifest(
      transfer: number, id: latest.id, total: UInt32(latest.manifest.count), offset: offset,
      bytes: Array(latest.manifest[Int(offset)..<end]))
  }

  /// Returns the reason why `latest` cannot be sent now, or `nil` if it can.
  private mutating func refusal(_ trust: StateTrust, _ now: Int64) -> SnapshotMessage.Refusal? {
    if trust == .agreed {
      uncompared = nil
      return nil
    }
    let since = uncompared?.since ?? now
    uncompared = (since, now)
    if trust == .disputed { return .unable }
    return now - since < Self.compareMax ? .preparing : nil
  }

  /// Returns the message to send to the client after reading a chunk.
  mutating func read(
    _ peer: NodeID, _ number: UInt64, _ chunk: SnapshotChunk, _ bytes: [UInt8]?, _ now: Int64
  ) -> SnapshotMessage? {
    guard let i = position(peer, number) else { return nil }
    guard let bytes, bytes.count == Int(chunk.count) else {
      // The snapshot's files are missing or corrupt, so stop offering it.
      if latest?.id == transfers[i].snapshot { latest = nil }
      transfers.remove(at: i)
      return .refused(transfer: number, .gone)
    }
    transfers[i].heard = now
    return .chunk(transfer: number, chunk: chunk, bytes: bytes)
  }

  // MARK: Timers

  /// Expires idle transfers, refills the token bucket and releases waiting chunks.
  mutating func tick(_ now: Int64, _ effects: inout [SnapshotEffect]) {
    if let since = makingSince, now - since > Self.makingMax { makingSince = nil }
    if let last = uncompared?.last, now - last > Self.silenceMax { uncompared = nil }
    guard !transfers.isEmpty else { return }
    transfers.removeAll { now - $0.heard > Self.silenceMax }
    release(now, &effects)
  }

  private mutating func release(_ now: Int64, _ effects: inout [SnapshotEffect]) {
    let elapsed = min(max(0, now - filledAt), 1_000_000)
    let burst = max(Int64(SnapshotMessage.chunkBytesMax), bytesPerSecond / 20)
    tokens = min(burst, tokens + elapsed * bytesPerSecond / 1_000_000)
    filledAt = now
    for i in transfers.indices {
      while let chunk = transfers[i].waiting.first, tokens >= Int64(chunk.count) {
        tokens -= Int64(chunk.count)
        transfers[i].waiting.removeFirst()
        effects.append(
          .read(
            peer: transfers[i].peer, transfer: transfers[i].number,
            snapshot: transfers[i].snapshot, chunk: chunk))
      }
    }
  }
}
