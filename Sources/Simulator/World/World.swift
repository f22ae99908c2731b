// World: holds the nodes, network, clients and virtual time, and turns events into calls to the
// production code.
//
// Invariants:
//   * nothing depends on real time, memory addresses or hash order, so a seed always produces the
//     same history
//   * each node runs the same loop as Node: inputs, one flush, then the Effects in their documented
//     order
// Not here: faults (World+Faults), disk I/O (World+Boots), invariant checks (Checker), clients
// (World+Clients).

import Disk
import Raft
import Replica
import Schema
import Storage
import Wire

/// The state of one simulation.
package final class World {
  let seed: UInt64
  let options: SimOptions
  var swarm: Swarm
  var time: Int64 = 0
  var queue = EventQueue()
  var nodes: [SimNode] = []
  let checker = Checker()
  /// The bugs injected into this world. They do not affect other worlds.
  let injector:
    (raft: BugInjector<RaftBug>, replica: BugInjector<ReplicaBug>, storage: BugInjector<StorageBug>)
  var clients: [SimClient] = []
  var tickets: [UInt64: Ticket] = [:]
  var nextTicket: UInt64 = 0
  var operations: [SimOperation] = []
  var ask: PendingMemberRequest?
  var memberResponses: [MemberResponse] = []
  /// The nodes that have installed a peer's snapshot, in order.
  var installs: [NodeID] = []
  var tally = Tally()

  // Separate random streams, so that one extra message does not change every later fault.
  var chance: SeededRandom
  var diskRandom: SeededRandom
  var clientRandom: SeededRandom

  var network: SimNetwork

  // Faults.
  var endings: [Int: () -> Void] = [:]
  var nextEnding = 0
  var targetedFault = TargetedFault()
  /// The latest time at which a client fetched an exchange time that was then rejected as ahead of
  /// the log.
  var aheadOfLog: Int64 = 0
  /// The time at which the latest availability trial ends.
  var trialEnds: Int64 = 0
  var phase = Phase.active
  var digest: UInt64 = 0xCBF2_9CE4_8422_2325
  var events: UInt64 = 0

  enum Phase { case active, healing }
  /// The time at which healing started.
  var healedAt: Int64 = 0
  /// The last time an operator discarded a diverged state.
  var judgedAt: Int64 = 0

  /// Creates a world with parameters generated from the seed.
  package convenience init(seed: UInt64, options: SimOptions) {
    var random = SeededRandom(world: seed)
    var swarm = Swarm.draw(&random)
    options.adjust(&swarm)
    self.init(seed: seed, swarm, options, &random)
  }

  /// Creates a world with explicit parameters. `random` drives the events in it.
  init(seed: UInt64, _ swarm: Swarm, _ options: SimOptions, _ random: inout SeededRandom) {
    self.seed = seed
    self.swarm = swarm
    self.options = options
    injector = (
      BugInjector(options.raftBug), BugInjector(options.replicaBug), BugInjector(options.storageBug)
    )
    chance = random.fork()
    let machines = swarm.nodes + swarm.spares
    network = SimNetwork(machines: machines, chance: random.fork())
    diskRandom = random.fork()
    clientRandom = random.fork()
    let initialMembers = (1...UInt64(swarm.nodes)).map { NodeID($0) }
    for position in 0..<machines {
      let node = SimNode(position: position)
      node.incarnation += seed % 1000
      node.machine.wallOffset = position < swarm.nodes ? swarm.wallOffsets[position] : 0
      node.standing = position < swarm.nodes ? .running : .spare
      node.peers = initialMembers
      if swarm.oldBinaries.contains(position) {
        (node.newestBehaviour, node.firstNewestBehaviour) = (Behaviour.minimum, Behaviour.minimum)
      }
      nodes.append(node)
    }
    checker.world = self
  }

  // MARK: Time

  /// Handles the next event. Returns `false` if there is none.
  func step() -> Bool {
    guard let event = queue.pop() else { return false }
    precondition(event.at >= time, "virtual time must not go backwards")
    time = event.at
    events += 1
    mix(
      UInt64(bitPattern: time) ^ UInt64(event.kind.rawValue) << 56
        ^ UInt64(UInt32(bitPattern: event.a)))
    switch event.kind {
    case .tick, .turn, .deliver, .diskDone, .stored, .lost, .connect, .made, .renew:
      machineEvent(event)
    case .client: wake(clients[Int(event.a)])
    case .fault: nextFault()
    case .end: endings.removeValue(forKey: Int(event.a))?()
    case .start: if nodes[Int(event.a)].machine.restartAt <= time { start(nodes[Int(event.a)]) }
    case .sample: assistHealing()
    }
    return true
  }

  private func machineEvent(_ event: SimEvent) {
    let (from, to) =
      event.kind == .deliver
      ? Int(event.b).quotientAndRemainder(dividingBy: nodes.count) : (0, Int(event.a))
    let node = nodes[to]
    if let (stopped, period) = node.machine.starvation, time % period < stopped {
      node.machine.pausedUntil = max(node.machine.pausedUntil, time - time % period + stopped)
    }
    if node.machine.pausedUntil > time, node.boot != nil {
      // After a pause, connections are read in any order, but each keeps its own message order.
      let lag = event.kind == .deliver ? node.machine.wakeLag[from] : 0
      queue.add(node.machine.pausedUntil + lag, event.kind, Int(event.a), Int(event.b))
      return
    }
    switch event.kind {
    case .tick: tick(node, Int(event.b))
    case .turn: if let boot = node.boot, node.boots == event.b { turn(node, boot) }
    case .deliver: deliver(Int(event.a))
    case .diskDone: if let boot = node.boot, node.boots == event.b { finishWrite(node, boot) }
    case .made: if let boot = node.boot, node.boots == event.b { finishSnapshot(node, boot) }
    case .renew: if node.boot != nil, node.boots == event.b { renew(node) }
    case .stored: if let boot = node.boot, node.boots == event.b { finishStoring(node, boot) }
    case .lost:
      guard let boot = node.boot else { return }
      boot.coordinator.peerLost(NodeID(UInt64(event.b + 1)), node.now(time), &boot.effects)
      scheduleIteration(node, boot)
    default: connect(node, nodes[Int(event.b)])
    }
  }

  /// Runs until `condition` holds or `limit` of virtual time has passed. Returns whether it holds.
  func run(upTo limit: Int64, until condition: () -> Bool) -> Bool {
    let end = time + limit
    while queue.nextTime <= end {
      if condition() { return true }
      if checker.isBroken, !options.continuesAfterFailure { return false }
      guard step() else { break }
    }
    time = max(time, end)
    return condition()
  }

  @inline(__always) func mix(_ value: UInt64) { digest = (digest ^ value) &* 0x0000_0100_0000_01B3 }

  /// Emits a trace line if tracing is enabled.
  func trace(_ text: @autoclosure () -> String) {
    guard let sink = options.trace else { return }
    sink(line(text()))
  }

  func line(_ text: String) -> String {
    var seconds = String(time / 1_000)
    while seconds.count < 8 { seconds = " " + seconds }
    let columns = nodes.map { node -> String in
      guard let boot = node.boot else { return node.refusal == nil ? "----" : "XXXX" }
      let role =
        switch boot.coordinator.role {
        case .leader: "L"
        case .candidate: "C"
        case .preCandidate: "c"
        case .follower: "."
        }
      let paused = node.machine.pausedUntil > time ? "z" : ""
      return "\(role)\(paused)\(boot.coordinator.term)/\(boot.coordinator.commitIndex)"
    }
    return "\(seconds)ms [\(columns.joined(separator: " "))] \(text)"
  }

  // MARK: The node's event loop

  private func tick(_ node: SimNode, _ boots: Int) {
    guard let boot = node.boot, node.boots == boots else { return }
    let interval = swarm.tick - swarm.tick / 1_000 * node.machine.drift / 1_000
    queue.add(time + interval, .tick, node.position, boots)
    boot.coordinator.tick(node.now(time), &boot.effects)
    followContacts(node, boot)
    if events & 15 == 0 { checker.bounds(node, boot) }
    perform(node, boot)
  }

  /// Schedules an iteration of the node's loop, as if input had arrived in its inbox.
  func scheduleIteration(_ node: SimNode, _ boot: Boot) {
    guard boot.turnAt == .max else { return }
    boot.turnAt = time + 20
    queue.add(boot.turnAt, .turn, node.position, node.boots)
  }

  private func turn(_ node: SimNode, _ boot: Boot) {
    boot.turnAt = .max
    boot.coordinator.flush(node.now(time), &boot.effects)
    perform(node, boot)
  }

  /// Performs the coordinator's effects in the order that `Effects` documents.
  func perform(_ node: SimNode, _ boot: Boot) {
    checker.observe(node, boot)
    if boot.coordinator.needsFlush { scheduleIteration(node, boot) }
    guard !boot.effects.isEmpty else { return }
    // Move the effects out in one step. Reading them field by field would copy each time.
    var effects = Effects()
    swap(&effects, &boot.effects)
    if !effects.writes.isEmpty {
      checker.see(writes: effects.writes, node, boot)
      boot.queued.append(contentsOf: effects.writes)
      beginWrite(node, boot)
    }
    for outgoing in effects.messages { send(node, outgoing.to, outgoing.message) }
    for run in effects.applied {
      checker.see(run, node, boot)
      boot.published = run.lastIndex
      boot.storing.append(run)
    }
    if let index = effects.commitUpTo {
      checker.see(commitUpTo: index, node)
      node.store.commitLimit = index
    }
    boot.outcomeReads.append(contentsOf: effects.outcomeReads)
    beginStoring(node, boot)
    for completion in effects.completions { take(completion, node) }
    for read in effects.readsReady { take(read: read.ticket, read.index.value, node, boot) }
    for ticket in effects.readsFailed { take(failedRead: ticket) }
    for completion in effects.memberResponses { take(completion, node) }
    if let reason = effects.rebuild { fenced(node, reason) }
    if let boots = effects.boots { node.peerBoots = boots }
    for fetch in effects.fetches { serve(fetch, node, boot) }
    if !effects.snapshots.isEmpty { perform(effects.snapshots, node, boot) }
    if effects.suspectCleared { clearSuspect(node, boot) }
    if let index = effects.compactUpTo { self.compact(upTo: index, node, boot) }
    guard boot.effects.isEmpty else { return }
    effects.removeAll()
    swap(&effects, &boot.effects)
  }
}
