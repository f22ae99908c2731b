// The thread that drives the replica: it drains its inbox, steps the replica and dispatches the
// effects. It is the event loop of the peer connections, so consensus never waits behind clients.
//
// Invariants: no other thread touches the Coordinator; batches reach the publisher before the reads
// that depend on them; wake-ups of other threads are batched per iteration.
// Not here: consensus and state (Replica), disk I/O, the peer connections (PeerNetwork).

import CLinux
import Gateway
import Logging
import Market
import NIOCore
import Raft
import Replica
import Schema
import Storage
import Support
import Wire

/// The thread that owns the Coordinator.
final class CoreThread: @unchecked Sendable {  // used by its own thread only, after `init`
  var coordinator: Coordinator
  let queues: NodeQueues
  let shared: NodeShared
  let loops: [LoopState]
  private let feed: StreamFeed
  let peers: PeerNetwork
  private let sealed: SealedBuffers
  /// Completes after `.stop`; `nil` from then on.
  private var running: EventLoopPromise<Void>?
  private var batch: [CoreEvent] = []
  var effects = Effects()
  private var queries: [UInt64: Query] = [:]
  private var submissions: [[Submission]] = []
  private var deliveries: [[Delivery]]
  private var shed = ShedWrites()
  /// Each peer's current inbound connection.
  private var inbound: [NodeID: UInt64] = [:]
  /// The last handshake of each node, even if rejected. Operators can add these nodes as members.
  var lastHandshakes: [NodeID: LastHandshake] = [:]
  /// When read replicas are next checked, in monotonic microseconds.
  var readersDue: Int64 = 0
  var forwardedRequests = ForwardedRequests()
  private var lastFaults: [String] = []
  private var lastLag: String?
  private var lastContacts: Contacts?
  private var lastClock = ReplicaStatus.Clock()
  private var commits = CommitTimer()
  private let steps = StepTimer()
  private var limitsDue: Int64 = 0
  /// When committed entries started waiting to be applied.
  private var applyWaits: Int64?
  /// Measures the stages of orders. Set only while the slow order log or tracing is enabled.
  private var stages: StageClock?
  var catchUp = CatchUp.isBehind
  private let stateCorrupter = Drills.stateCorrupter()

  /// A node's most recent handshake.
  struct LastHandshake {
    var handshake: HandshakeMessage
    var address: NodeAddress
    var at: Int64
  }

  init(
    _ coordinator: consuming Coordinator, queues: NodeQueues, shared: NodeShared,
    loops: [LoopState], feed: StreamFeed, peers: PeerNetwork, sealed: SealedBuffers
  ) {
    self.coordinator = coordinator
    self.queues = queues
    self.shared = shared
    self.loops = loops
    self.feed = feed
    self.peers = peers
    self.sealed = sealed
    deliveries = loops.map { _ in [] }
    if Restart.isDrained.load(ordering: .relaxed) { self.coordinator.rest(true) }
    showStatus(moment())
  }

  /// Starts running on the peers' event loop. The result completes after `.stop`.
  func start() -> EventLoopFuture<Void> {
    let stopped = peers.loop.makePromise(of: Void.self)
    running = stopped
    peers.loop.execute { [self] in
      cl_name_thread("core")
      postTick()
      queues.core.open(on: peers.loop) { [self] in iterate() }
    }
    return stopped.futureResult
  }

  /// Posts a tick and schedules the next. Ticks that a stalled process has missed are dropped, because
  /// they would count as the leader's silence.
  private func postTick(due: NIODeadline = .now()) {
    guard running != nil else { return }
    let interval = Coordinator.tickInterval
    let next = max(due + .microseconds(interval), .now() + .microseconds(interval / 2))
    peers.loop.scheduleTask(deadline: next) { [self] in postTick(due: next) }
    queues.core.post(.tick)
  }

  private func iterate() {
    guard let stopped = running else { return }
    queues.core.take(into: &batch)
    followPublisher()
    let now = moment()
    if (shared.requests.slowMicroseconds > 0 || shared.tracer != nil) != (stages != nil) {
      stages = stages == nil ? StageClock() : nil
    }
    var (stopping, isTick) = (false, false)
    for event in batch {
      switch event {
      case .stop: stopping = true
      case .tick: isTick = true
      default: handle(event, now)
      }
    }
    batch.removeAll(keepingCapacity: true)
    submitCollected(now)
    if isTick { tick(now) }
    flush(now)
    let changed = effects.roleChange != nil
    for ticket in shed.take(at: stopping ? .max : now.monotonic) {
      deliver(.completion(Completion(ticket: ticket, outcome: .overloaded)))
    }
    dispatch(now)
    if isTick || changed {
      resetCatchUpIfUnsound()
      showStatus(now)
    }
    // Read the index after setting the flag, so that no wake-up is lost.
    queues.coreWaits.store(coordinator.isBacklogFull, ordering: .sequentiallyConsistent)
    followPublisher()
    steps.endStep(shared.usage.steps.core)
    if stopping {
      running = nil
      queues.core.close()
      stopped.succeed()
    } else if coordinator.needsFlush {
      // Do not wait for a tick while committed entries remain to be applied, as in a long replay.
      queues.core.post(.resume)
    }
  }

  private func followPublisher() {
    coordinator.stored(upTo: queues.publishedIndex.load(ordering: .sequentiallyConsistent))
  }

  private func tick(_ now: Moment) {
    if stateCorrupter?.consumeTrigger() == true { coordinator.corruptState() }
    coordinator.watchTime(feed.isTimed)
    coordinator.setStoreDebt(shared.compactionDebt.load(ordering: .relaxed))
    for peer in peers.takeBulkSenders() { coordinator.bulkArrived(from: peer, now) }
    let faster = coordinator.fasterVoter
    coordinator.tick(now, &effects)
    if faster == nil, let voter = coordinator.fasterVoter {
      shared.log.warning("handing over leadership, because node \(voter) would be much faster")
    }
    updateReadReplicas(now)
    guard now.monotonic >= limitsDue else { return }
    limitsDue = now.monotonic + 1_000_000
    let usage = coordinator.limitUsage
    shared.usage.limits.withLock { $0 = usage }
  }

  /// Ends the replica's iteration and measures its progress.
  private func flush(_ now: Moment) {
    let applied = coordinator.appliedIndex
    requestCatchUp(now)
    coordinator.flush(now, &effects)
    if shared.lacksSpace { coordinator.failHeldReads(&effects) }
    if coordinator.appliedIndex > applied { shared.metrics.applyTimes.add(since: now.monotonic) }
    timeApply()
    timeCommits(now)
    stages?.record(
      last: coordinator.lastID.index.value, durable: coordinator.durableIndex,
      committed: coordinator.commitIndex)
  }

  /// Measures how long committed entries wait when one iteration cannot apply them all.
  private func timeApply() {
    if coordinator.appliedIndex < coordinator.commitIndex {
      applyWaits = applyWaits ?? SystemClock.monotonic()
    } else if let since = applyWaits {
      applyWaits = nil
      shared.metrics.applyPauses.add(since: since)
    }
  }

  private func timeCommits(_ now: Moment) {
    guard coordinator.role == .leader else { return commits.reset() }
    commits.record(effects.writes, at: now.monotonic)
    commits.measure(committed: coordinator.commitIndex, into: shared.metrics.commitTimes)
  }

  private func moment() -> Moment {
    Moment(monotonic: SystemClock.monotonic(), wall: SystemClock.wall())
  }

  private func handle(_ event: CoreEvent, _ now: Moment) {
    switch event {
    case .submit(let writes):
      if stages != nil {
        for write in writes {
          stages?.begin(write, at: now.monotonic, isLeader: coordinator.role == .leader)
        }
      }
      submissions.append(writes)
    case .read(let query):
      queries[query.ticket] = query
      coordinator.read(query.ticket, now, &effects)
    case .message(let message, let node, let connection):
      guard inbound[node] == connection else { return }
      switch message.body {
      case .adminRequest(let adminMessage): take(adminMessage, from: node, now)
      case .adminResponse(let adminMessage): take(adminMessage)
      // The sender retries a dropped message.
      case .repair(let repair): _ = queues.snapshots.offer(.repair(repair, from: node))
      default: coordinator.receive(message, from: node, now, &effects)
      }
    case .greet(let arrival): greet(arrival, now)
    case .refused(let handshake): coordinator.noteExchange(of: handshake, now, &effects)
    case .lost(let node, let connection):
      guard inbound[node] == connection else { return }
      inbound[node] = nil
      coordinator.peerLost(node, now, &effects)
    case .persisted(let sequence, let messages):
      peers.send(messages)
      coordinator.logPersisted(sequence, now, &effects)
    case .fetched(let fetched): coordinator.logFetched(fetched, now, &effects)
    case .outcomeRead(let completion): coordinator.outcomeRead(completion, &effects)
    case .flushed(let index): coordinator.flushed(upTo: index, &effects)
    case .space(let isLow): note(spaceIsLow: isLow)
    case .older(let age):
      coordinator.grow(to: age, now, &effects)
      showHandshake()
    case .control(let request, let ticket): control(request, ticket, now)
    case .snapshot(let result): note(result, now)
    case .raiseBehaviour(let version): coordinator.raiseBehaviour(to: version, now)
    case .replaceStore: coordinator.replaceStore()
    case .compacted(let base): coordinator.logCompacted(to: base)
    case .drain: coordinator.drain()
    case .rejectWrites: coordinator.rejectWrites()
    case .resume, .tick, .stop: break
    }
  }

  /// Admits a peer once this node has durably recorded the peer's boot. The handshake is evaluated a second time at
  /// that point, so that messages for the peer find the connection open.
  private func greet(_ arrival: Arrival, _ now: Moment) {
    let (handshake, peer) = (arrival.handshake, arrival.peer)
    guard handshake.node == peer.id else {
      return arrival.verdict(
        "it connected as node \(peer.id), but its handshake names node \(handshake.node)")
    }
    lastHandshakes[peer.id] = LastHandshake(
      handshake: handshake, address: peer.address, at: now.monotonic)
    switch coordinator.greet(handshake, now, &effects) {
    case .refuse(let reason): arrival.verdict(reason)
    case .accept where arrival.isRemembered:
      if let connection = arrival.connection { inbound[peer.id] = connection }
      showHandshake()
      arrival.verdict(nil)
    case .accept:
      keepBoots()
      var again = arrival
      again.isRemembered = true
      queues.boots.post(.then { [queues, again] in queues.core.post(.greet(again)) })
    }
  }

  private func keepBoots() {
    guard let boots = effects.boots else { return }
    effects.boots = nil
    queues.boots.post(.keep(boots))
  }

  private func submitCollected(_ now: Moment) {
    for writes in submissions { coordinator.submit(writes, now, &effects) }
    submissions.clear()
  }

  // MARK: Effects

  private func dispatch(_ now: Moment) {
    // An admin request can complete in an iteration that has no other effects.
    guard !effects.isEmpty || deliveries.contains(where: { !$0.isEmpty }) else { return }
    if !effects.writes.isEmpty { queues.disk.post(contentsOf: effects.writes.map { .write($0) }) }
    // A waiting client goes before the commit notices.
    let hasReplies = !effects.completions.isEmpty
    if !hasReplies { peers.send(effects.messages) }
    if let index = effects.commitUpTo { sealed.allowCommits(upTo: index) }
    if let index = effects.compactUpTo { queues.compactor.post(.compact(upTo: index)) }
    if effects.suspectCleared { queues.disk.post(.clearSuspect) }
    keepBoots()
    if let reason = effects.rebuild {
      shared.log.error("this node's state must be replaced by a peer's: \(reason)")
    }
    for effect in effects.snapshots {
      queues.snapshots.post(.effect(effect, inUse: coordinator.snapshotsInUse))
    }
    for completion in effects.memberResponses { conclude(completion.ticket, completion.outcome) }
    for completion in effects.completions { deliver(completion, now) }
    for ticket in effects.readsFailed {
      if ticket == CatchUp.ticket {
        catchUp = .isBehind
        continue
      }
      queries[ticket] = nil
      shared.metrics.readsFailed.add()
      deliver(
        shared.lacksSpace ? .response(ticket, ServiceResponse.diskFull) : .readFailed(ticket))
    }
    queues.publisher.post(contentsOf: effects.applied.map { .applied($0) })
    queues.publisher.post(
      contentsOf: effects.readsReady.compactMap { ready in
        queries.removeValue(forKey: ready.ticket).map { .query($0) }
      })
    queues.publisher.post(contentsOf: effects.outcomeReads.map { .query(query(for: $0, now)) })
    if effects.readsReady.contains(where: { $0.ticket == CatchUp.ticket }) { finishCatchUp() }
    for fetch in effects.fetches where !queues.helper.offer(.fetch(fetch)) {
      shared.log.warning(
        "the helper thread is busy; node \(fetch.follower) must repeat its request")
    }
    if let change = effects.roleChange { note(change) }
    for (index, loop) in loops.enumerated() where !deliveries[index].isEmpty {
      loop.deliver(deliveries[index])
      deliveries[index].removeAll(keepingCapacity: true)
    }
    if hasReplies { peers.send(effects.messages) }
    effects.removeAll()
  }

  func deliver(_ delivery: Delivery) {
    deliveries[LoopState.index(of: delivery.ticket)].append(delivery)
  }

  private func deliver(_ completion: Completion, _ now: Moment) {
    var delivery = Delivery.completion(completion)
    let decided = completion.decidedOutcome
    count(decided)
    let timings = stages?.end(completion)
    if case .overloaded? = decided {
      if coordinator.lacksSpace {
        delivery = .response(completion.ticket, ServiceResponse.lowSpace)
      } else if coordinator.isPacing, shed.hold(completion.ticket, at: now.monotonic) {
        return
      }
    }
    if let timings { deliver(.stages(completion.ticket, timings)) }
    deliver(delivery)
  }

  /// Returns the query that reads the first reply to a retry.
  ///
  /// The query has no client ticket, because the publisher's own rejections would tell the client
  /// that its write was not executed. If the query is dropped, the retry times out as unknown.
  private func query(for read: OutcomeRead, _ now: Moment) -> Query {
    Query(
      ticket: 0,
      kind: .response { [queues] model in
        queues.core.post(.outcomeRead(read.completion(reading: model.rows.row)))
        return Response(body: [])
      }, isLinearizable: false, until: now.monotonic + LoopState.requestTimeout)
  }

  /// Counts an outcome. `nil` stands for a reply.
  private func count(_ outcome: Outcome?) {
    switch outcome {
    case nil, .reply, .refused: shared.metrics.outcomes.reply.add()
    case .expired: shared.metrics.outcomes.expired.add()
    case .unknown: shared.metrics.outcomes.unknown.add()
    case .overloaded: shared.metrics.outcomes.overloaded.add()
    }
  }

  private func note(_ change: RoleChange) {
    shared.metrics.roleChanges.add()
    let leader = change.leader.map { "node \($0)" } ?? "none"
    shared.log.notice("role \(change.role.rawValue), term \(change.term), leader \(leader)")
  }

  private func note(spaceIsLow isLow: Bool) {
    coordinator.setSpace(isLow: isLow)
    shared.spaceIsLow.store(isLow, ordering: .relaxed)
    let free = shared.freeBytes.load(ordering: .relaxed) >> 20
    if isLow {
      shared.log.error(
        "low disk space: \(free) MiB are free; rejecting new orders until space is freed")
    } else {
      shared.log.notice("disk space: \(free) MiB are free again; accepting writes")
    }
  }

  /// Logs when this node leaves the balancer as stale or slow, and when it returns.
  private func note(_ lag: ReplicaStatus.Lag) {
    let reason = lag.reason
    guard reason != lastLag else { return }
    lastLag = reason
    if let reason {
      shared.log.warning("this node is not ready: \(reason)")
    } else {
      shared.log.notice("this node is no longer stale or slow")
    }
  }

  /// Logs the start and the end of a fault of cluster time.
  private func note(_ clock: ReplicaStatus.Clock) {
    defer { lastClock = clock }
    guard clock.isGuessed != lastClock.isGuessed || (clock.ahead > 0) != (lastClock.ahead > 0)
    else { return }
    if let fault = clock.fault {
      shared.log.warning("\(fault)")
    } else if lastClock.isGuessed {
      shared.log.notice("a majority of the voters' clocks agrees")
    } else {
      shared.log.notice("the nodes' clocks have caught up with the exchange's time")
    }
  }

  private func showStatus(_ now: Moment) {
    let status = coordinator.status(now)
    shared.setClusterTime(status.clock.time, at: now.monotonic)
    shared.contact.update(status, at: now.monotonic)
    note(status.lag)
    if status.faults != lastFaults {
      for fault in status.faults where !lastFaults.contains(fault) {
        shared.log.warning("\(fault)")
      }
      lastFaults = status.faults
    }
    note(status.clock)
    let contacts = coordinator.contacts
    if let contacts, contacts != lastContacts {
      lastContacts = contacts
      peers.setContacts(contacts)
    }
    let former = shared.status.withLock { exchange(&$0, with: status).behaviour }
    if former != 0, former != status.behaviour, status.behaviour >= Behaviour.minimum {
      shared.log.notice("the behaviour version is now \(status.behaviour)")
    }
    showHandshake()
  }

  private func showHandshake() {
    let encoded = coordinator.handshake.encoded
    shared.handshake.withLock { $0 = encoded }
  }
}
