// Repairs damaged files of history with rows from peers, and supplies the rows that peers need.
//
// Invariants:
//   * a peer's rows are at least as new as the lost ones, and become visible only once the local store is as new
//   * a node whose state is fenced or unusable supplies no rows
//   * a repair never gives up: it asks each peer in turn, and pauses between rounds
// Not here: rewriting a file (Storage's FileRepair), the messages (Replica's RepairMessage).

import Disk
import Market
import Raft
import Replica
import Storage
import Wire

/// Both sides of history repair. Runs in steps on the snapshot thread.
struct HistoryRepairer {
  /// The interval between checks for damaged files, in microseconds.
  private static let idleInterval: Int64 = 500_000
  private static let responseTimeout: Int64 = 3_000_000
  /// The bounds of the pause after every peer has refused, or the repair has failed.
  private static let pauseMin: Int64 = 200_000
  private static let pauseMax: Int64 = 30_000_000

  private struct Job {
    let repair: FileRepair
    /// The index that a peer's store must have reached.
    let atLeast: UInt64
    /// The index that the local store must reach.
    var newestRow: UInt64 = 0
  }

  private let state: StateStore
  private let archive: ArchiveThreads
  private let peers: PeerNetwork
  private let queues: NodeQueues
  private let shared: NodeShared
  private var job: Job?
  /// The number of the last request, and whether its response is still expected.
  private var request = (number: UInt64.random(in: 0..<1 << 63), isPending: false)
  private var incoming = IncomingPage()
  private var outgoing = OutgoingPages()
  /// Counts the refusals and timeouts, and so selects the peer.
  private var refusals = 0
  /// Counts the abandoned repairs, and so selects the file.
  private var failures = 0
  private var pause = HistoryRepairer.pauseMin
  /// When `step` has work to do, on the monotonic clock.
  private(set) var dueAt: Int64 = 0

  init(
    state: StateStore, archive: ArchiveThreads, peers: PeerNetwork, queues: NodeQueues,
    shared: NodeShared
  ) {
    (self.state, self.archive, self.peers) = (state, archive, peers)
    (self.queues, self.shared) = (queues, shared)
  }

  private var storedIndex: UInt64 { shared.storedIndex.load(ordering: .acquiring) }

  // MARK: Repairing

  /// Does a few milliseconds of work. Returns the name of a file whose repair has just finished.
  mutating func step() -> String? {
    guard SystemClock.monotonic() >= dueAt else { return nil }
    outgoing.expire(SystemClock.monotonic())
    if request.isPending {
      refused()
      return nil
    }
    do {
      if job == nil { try start() }
      return try advance()
    } catch {
      fail(error)
      return nil
    }
  }

  private mutating func start() throws(StorageError) {
    let names = state.damagedFiles
    guard !names.isEmpty else { return wait(Self.idleInterval) }
    let repair = try state.repair(names[failures % names.count]) {
      [shared] in shared.hasCapacity(toFlush: $0)
    }
    guard let repair else { return wait(Self.idleInterval) }
    // The file may be from a commit that the publisher has not announced yet.
    let marker = try? AppliedMarker.load(state)
    job = Job(repair: repair, atLeast: marker?.applied.index.value ?? storedIndex)
  }

  private mutating func advance() throws(StorageError) -> String? {
    guard let job else { return nil }
    switch try job.repair.step() {
    case .goOn: break
    case .fetch(let rows): ask(for: rows, job)
    case .finish where storedIndex < job.newestRow:
      queues.publisher.post(.flush)
      wait(Self.idleInterval)
    case .finish:
      try job.repair.finish()
      shared.metrics.damage.fileRepairs.add()
      shared.log.notice(
        "repaired \(job.repair.name) with \(job.repair.rowsFetched) rows from peers")
      (self.job, pause) = (nil, Self.pauseMin)
      return job.repair.name
    }
    return nil
  }

  private var sources: [NodeID] { peers.connected.withLock { $0 }.sorted() }

  private mutating func ask(for rows: RowRequest, _ job: Job) {
    let sources = sources
    guard !sources.isEmpty else { return wait(Self.idleInterval) }
    request = (request.number + 1, true)
    send(
      .request(number: request.number, rows, atLeast: job.atLeast),
      to: sources[refusals % sources.count])
    waitForResponse()
  }

  /// Starts the timeout. It grows with each failed round, because a peer can take long to read a large row.
  private mutating func waitForResponse() { wait(Self.responseTimeout + pause) }

  mutating func receive(_ message: RepairMessage, from peer: NodeID) {
    switch message {
    case .request(let number, let rows, let atLeast):
      let response = read(rows, atLeast: atLeast).map {
        outgoing.start($0.page, index: $0.index, number: number, for: peer, SystemClock.monotonic())
      }
      send(response ?? .refused(number: number), to: peer)
    case .chunkRequest(let number, let offset):
      let response = outgoing.chunk(at: offset, number: number, for: peer, SystemClock.monotonic())
      send(response, to: peer)
    case .page(request.number, let page, let index) where request.isPending: supply(page, index)
    case .chunk(request.number, let chunk) where request.isPending: add(chunk, from: peer)
    case .refused(request.number) where request.isPending: refused()
    case .page, .chunk, .refused: break
    }
  }

  private mutating func add(_ chunk: RepairMessage.Chunk, from peer: NodeID) {
    do {
      if let (page, index) = try incoming.add(chunk) { return supply(page, index) }
      send(.chunkRequest(number: request.number, offset: incoming.nextOffset), to: peer)
      waitForResponse()
    } catch {
      shared.log.warning("node \(peer) sent unusable rows for a repair: \(error)")
      refused()
    }
  }

  private mutating func supply(_ page: RowPage, _ index: UInt64) {
    (request.isPending, pause, dueAt) = (false, Self.pauseMin, 0)
    if index > job?.newestRow ?? 0 { job?.newestRow = index }
    do throws(StorageError) {
      try job?.repair.supply(page) { [archive] in (try? archive.load($0)) != nil }
    } catch {
      fail(error)
    }
  }

  /// Moves on to the next peer. Once none can help for long, another damaged file gets its turn.
  private mutating func refused() {
    (request.isPending, dueAt, incoming) = (false, 0, IncomingPage())
    refusals += 1
    guard refusals.isMultiple(of: max(1, sources.count)) else { return }
    guard pause == Self.pauseMax, state.damagedFiles != [job?.repair.name] else { return backOff() }
    (job, failures, pause) = (nil, failures + 1, Self.pauseMin)
  }

  private mutating func fail(_ error: StorageError) {
    shared.log.error("cannot repair a file of the state store: \(error)")
    (job, failures) = (nil, failures + 1)
    backOff()
  }

  private mutating func backOff() {
    wait(pause)
    pause = min(2 * pause, Self.pauseMax)
  }

  private mutating func wait(_ microseconds: Int64) {
    dueAt = SystemClock.monotonic() + microseconds
  }

  private func send(_ message: RepairMessage, to peer: NodeID) {
    peers.send([
      Outgoing(to: peer, message: PeerMessage(wall: SystemClock.wall(), .repair(message)))
    ])
  }

  // MARK: Supplying rows

  /// Returns the first rows of a peer's request and an index that covers them, or `nil` if they cannot be supplied now.
  private func read(_ rows: RowRequest, atLeast: UInt64) -> (page: RowPage, index: UInt64)? {
    guard shared.status.withLock({ $0.fence == nil }) else { return nil }
    guard storedIndex >= atLeast else {
      queues.publisher.post(.flush)
      return nil
    }
    do {
      let page = try archive.fetchingBlocks { () throws(StorageError) in try state.page(of: rows) }
      // Both are read after the rows, so they account for any commit in between.
      guard try !rows.includesExpiredEvents(of: state), let marker = try AppliedMarker.load(state)
      else { return nil }
      return (page, marker.applied.index.value)
    } catch {
      shared.log.warning("cannot read the rows that a peer needs for a repair: \(error)")
      return nil
    }
  }
}
