// SnapshotClient: fetches a snapshot, trying one peer after another until a transfer completes.
//
// Invariants:
//   * One transfer runs at a time, and a process never reuses a transfer number.
//   * At most `windowMax` chunks are requested but not yet written. A lost chunk is retried a few
//     times.
//   * A request times out only while no bytes arrive, because a chunk can take long on a slow link.
//   * The client moves on to the next source after a timeout, a rejection or invalid data. A source
//     that had delivered chunks is retried once first, because its chunks are useless for another
//     source's snapshot.
//   * After trying all sources, the client backs off exponentially, up to a limit.
//   * During a transfer, the client sends a keepalive once a second.
//   * Written chunks are kept. After a change of source, only missing chunks are requested
//     (`begin`).
//   * The driver's steps have no timeout, because they take hours on a large store. The driver
//     reports the result of each.
//   * A snapshot that has become old during its transfer is replaced by a newer one of the same
//     source, with which it shares most files.
//   * The fetch can be cancelled until the driver is told to swap stores (`finish`).
// Not here: finding missing or corrupt files (Storage), and deciding that a snapshot is needed
// (Coordinator).

import Raft

/// The receiving side of a snapshot transfer. Times are in monotonic microseconds.
struct SnapshotClient: Sendable {
  static let windowMax = 4
  static let responseMax: Int64 = 1_000_000
  static let attemptsMax = 5
  /// The keepalive interval.
  static let keepaliveInterval: Int64 = 1_000_000
  /// The polling interval while the source prepares its snapshot.
  static let preparePause: Int64 = 200_000
  static let pauseMin: Int64 = 500_000
  static let pauseMax: Int64 = 30_000_000
  /// How long a source may take to prepare its snapshot.
  static let prepareMax: Int64 = 120_000_000
  /// How often a fetch continues with a newer snapshot. The log may grow faster than a transfer.
  static let refreshesMax = 3

  /// The stage of the fetch.
  enum Stage: Equatable, Sendable {
    case idle
    /// Waiting before trying the next source.
    case pausing(until: Int64)
    /// Waiting for a source's manifest.
    case asking(since: Int64, at: Int64)
    /// Waiting for the driver to list the missing chunks.
    case beginning
    case fetching
    /// Waiting for the driver to verify the snapshot and swap it in.
    case finishing
  }

  private struct Asked: Sendable {
    var chunk: SnapshotChunk
    var at: Int64
    var attempts = 1
    var isHere = false
  }

  /// Whether the store is damaged, so that a peer's must replace it, although the state in memory is intact.
  var isReplacingStore = false
  /// A snapshot before this index leaves too much of the local log to replay.
  var recentIndex: UInt64 = 0
  /// The round trip to the source.
  var roundTrip: Int64 = 0
  /// When bytes last arrived from the source, even if they did not complete a message.
  var heardAt = Int64.min / 2
  private var refreshes = 0
  /// The attempts left to get a newer snapshot from the source whose files have all arrived.
  private var refreshAttempts = 0
  private(set) var stage = Stage.idle
  private(set) var atLeast: UInt64 = 0
  private(set) var source: NodeID?
  private(set) var snapshot: EntryID?
  private var sources: [NodeID] = []
  private var nextSource = 0
  private var pause = SnapshotClient.pauseMin
  private var transfer: UInt64
  private var manifest: [UInt8] = []
  private var missing: [SnapshotChunk] = []
  private var next = 0
  private var asked: [Asked] = []
  private var preparesSince: Int64?
  /// Whether the current source has delivered any chunks in this attempt.
  private var hasReceivedChunks = false
  private var keepaliveAt = Int64.min / 2

  /// Creates an idle client. The random `seed` keeps transfer numbers distinct across processes.
  init(seed: UInt64) { transfer = seed >> 1 }

  var isActive: Bool { stage != .idle }

  /// Whether a manifest has been received and the install has started.
  var hasBegun: Bool {
    switch stage {
    case .idle, .pausing, .asking: false
    case .beginning, .fetching, .finishing: true
    }
  }

  /// Whether the client is idle or between sources.
  var isWaiting: Bool {
    if case .pausing = stage { return true }
    return stage == .idle
  }

  /// Starts fetching a snapshot at log index `atLeast` or later. If a fetch is already running, a
  /// higher `atLeast` takes effect when the client moves to the next source.
  mutating func want(atLeast: UInt64, from sources: [NodeID], _ now: Int64) {
    self.atLeast = max(self.atLeast, atLeast)
    if !sources.isEmpty { self.sources = sources }
    guard stage == .idle else { return }
    (nextSource, refreshes, refreshAttempts) = (0, 0, 0)
    pause = Self.pauseMin
    stage = .pausing(until: now)
  }

  /// The snapshot that the driver may swap in at any moment, if any.
  var installing: EntryID? {
    if case .finishing = stage { return snapshot }
    return nil
  }

  /// Returns the transfer number if a keepalive is due.
  mutating func keepalive(_ now: Int64) -> UInt64? {
    guard hasBegun, now - keepaliveAt >= Self.keepaliveInterval else { return nil }
    keepaliveAt = now
    return transfer
  }

  /// Cancels the fetch. Does nothing once the driver has started the swap, which cannot be undone.
  mutating func cancel(_ now: Moment, _ effects: inout Effects) {
    if case .finishing = stage { return }
    if let source { effects.send(.snapshot(.done(transfer: transfer)), to: source, now) }
    effects.snapshots.append(.discard)
    clear()
    stage = .idle
    atLeast = 0
  }

  private mutating func clear() {
    source = nil
    snapshot = nil
    manifest = []
    missing = []
    asked = []
    next = 0
    preparesSince = nil
  }

  // MARK: Messages

  mutating func receive(
    _ message: SnapshotMessage, from peer: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    guard peer == source else { return }
    switch message {
    case .manifest(transfer, let id, let total, let offset, let bytes):
      take(id, Int(total), Int(offset), bytes, now, &effects)
    case .chunk(transfer, let chunk, let bytes): take(chunk, bytes, now, &effects)
    case .refused(transfer, .preparing):
      guard case .asking(_, _) = stage else { return }
      let since = preparesSince ?? now.monotonic
      preparesSince = since
      if now.monotonic - since > Self.prepareMax { return leave(now.monotonic) }
      stage = .asking(since: now.monotonic, at: now.monotonic + Self.preparePause)
    case .refused(transfer, _): leave(now.monotonic)
    default: break
    }
  }

  private mutating func take(
    _ id: EntryID, _ total: Int, _ offset: Int, _ bytes: [UInt8], _ now: Moment,
    _ effects: inout Effects
  ) {
    guard case .asking = stage, let source, offset == manifest.count,
      snapshot == nil || snapshot == id, total <= SnapshotMessage.manifestBytesMax,
      !bytes.isEmpty, offset + bytes.count <= total, id.index.value >= atLeast
    else { return leave(now.monotonic) }
    snapshot = id
    manifest += bytes
    guard manifest.count == total else {
      stage = .asking(since: now.monotonic, at: .max)
      effects.send(.snapshot(request), to: source, now)
      return
    }
    (stage, refreshAttempts) = (.beginning, 0)
    effects.snapshots.append(.begin(source: source, snapshot: id, manifest: manifest))
    manifest = []
  }

  private var request: SnapshotMessage {
    .manifestRequest(transfer: transfer, atLeast: atLeast, offset: UInt32(manifest.count))
  }

  private mutating func take(
    _ chunk: SnapshotChunk, _ bytes: [UInt8], _ now: Moment, _ effects: inout Effects
  ) {
    guard stage == .fetching, let i = asked.firstIndex(where: { $0.chunk == chunk }),
      !asked[i].isHere
    else { return }
    guard bytes.count == Int(chunk.count) else { return leave(now.monotonic) }
    asked[i].isHere = true
    effects.snapshots.append(.write(chunk: chunk, bytes: bytes))
  }

  // MARK: Driver callbacks

  /// Starts fetching the chunks that the driver reported missing, if any.
  mutating func began(_ chunks: [SnapshotChunk], _ now: Moment, _ effects: inout Effects) {
    guard case .beginning = stage else { return }
    stage = .fetching
    missing = chunks
    next = 0
    ask(now, &effects)
  }

  /// Records a written chunk. `again` lists chunks to refetch because their file is corrupt.
  mutating func wrote(
    _ chunk: SnapshotChunk, again: [SnapshotChunk], _ now: Moment, _ effects: inout Effects
  ) {
    guard stage == .fetching, let i = asked.firstIndex(where: { $0.chunk == chunk }) else { return }
    asked.remove(at: i)
    hasReceivedChunks = true
    missing += again
    ask(now, &effects)
  }

  /// Abandons the current source after a failed install.
  mutating func failed(_ now: Int64) {
    guard stage != .idle else { return }
    leave(now)
  }

  private mutating func ask(_ now: Moment, _ effects: inout Effects) {
    guard let source else { return }
    while asked.count < Self.windowMax, next < missing.count {
      asked.append(Asked(chunk: missing[next], at: now.monotonic))
      effects.send(
        .snapshot(.chunkRequest(transfer: transfer, chunk: missing[next])), to: source, now)
      next += 1
    }
    guard asked.isEmpty else { return }
    effects.send(.snapshot(.done(transfer: transfer)), to: source, now)
    if let snapshot, snapshot.index.value < recentIndex, refreshes < Self.refreshesMax {
      (atLeast, refreshes) = (max(atLeast, recentIndex), refreshes + 1)
      refreshAttempts = Self.attemptsMax
      clear()
      return open(source, now, &effects)
    }
    stage = .finishing
    effects.snapshots.append(.finish)
  }

  // MARK: Timers

  mutating func tick(_ now: Moment, _ effects: inout Effects) {
    switch stage {
    case .idle: break
    case .pausing(let until):
      if now.monotonic >= until { tryNext(now, &effects) }
    case .asking(let since, let at):
      if let source, now.monotonic >= at {
        stage = .asking(since: now.monotonic, at: .max)
        effects.send(.snapshot(request), to: source, now)
      } else if hasTimedOut(since, now), at == .max {
        leave(now.monotonic)
      }
    case .beginning, .finishing: break
    case .fetching: repeatLost(now, &effects)
    }
  }

  /// Returns whether to give up on a request. The first response needs several round trips to open a connection.
  private func hasTimedOut(_ sentAt: Int64, _ now: Moment) -> Bool {
    now.monotonic - max(sentAt, heardAt) > Self.responseMax + 6 * roundTrip
  }

  private mutating func repeatLost(_ now: Moment, _ effects: inout Effects) {
    guard let source else { return }
    for i in asked.indices where !asked[i].isHere && hasTimedOut(asked[i].at, now) {
      guard asked[i].attempts < Self.attemptsMax else { return leave(now.monotonic) }
      asked[i].attempts += 1
      asked[i].at = now.monotonic
      effects.send(
        .snapshot(.chunkRequest(transfer: transfer, chunk: asked[i].chunk)), to: source, now)
    }
  }

  private mutating func tryNext(_ now: Moment, _ effects: inout Effects) {
    guard !sources.isEmpty else {
      stage = .pausing(until: now.monotonic + pause)
      return
    }
    let chosen = sources[nextSource % sources.count]
    nextSource += 1
    open(chosen, now, &effects)
  }

  /// Starts a transfer by requesting a manifest.
  private mutating func open(_ chosen: NodeID, _ now: Moment, _ effects: inout Effects) {
    transfer += 1
    source = chosen
    stage = .asking(since: now.monotonic, at: .max)
    effects.send(.snapshot(request), to: chosen, now)
  }

  /// Abandons the current source and schedules the next attempt.
  private mutating func leave(_ now: Int64) {
    let isInterrupted = hasReceivedChunks && stage == .fetching || refreshAttempts > 0
    refreshAttempts = max(0, refreshAttempts - 1)
    hasReceivedChunks = false
    clear()
    if isInterrupted, nextSource > 0 {
      nextSource -= 1
      stage = .pausing(until: now + Self.pauseMin)
      return
    }
    if nextSource >= sources.count {
      nextSource = 0
      stage = .pausing(until: now + pause)
      pause = min(2 * pause, Self.pauseMax)
    } else {
      stage = .pausing(until: now)
    }
  }
}
