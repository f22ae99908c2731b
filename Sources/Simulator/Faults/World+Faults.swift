// World+Faults: fault injection. Schedules, injects and heals process, network, clock and disk faults.
//
// Invariants:
//   * every lasting fault registers an action that ends it, and healing runs all of them
//   * the fault budget: at most a minority of the voters has corrupt or unrepaired storage, so a
//     copy of all committed data survives and every run can heal
// Not here: faults that wait for a specific moment (TargetedFault).

import Raft

extension World {
  /// Calls `body` after `pause`, or when healing starts if that is sooner.
  func later(_ pause: Int64, _ body: @escaping () -> Void) {
    nextEnding += 1
    endings[nextEnding] = body
    queue.add(time + pause, .end, nextEnding)
  }

  func beginFaults() { queue.add(time + 2_000_000, .fault) }

  /// Injects one fault from the seed's mix and schedules the next.
  func nextFault() {
    guard phase == .active else { return }
    retireGone()
    discardDivergedStates(disputed: true)
    if chance.chance(swarm.trialPercent) {
      if let pause = beginTrial() { return queue.add(time + pause, .fault) }
      // Try again later, when the cluster may be healthy.
      return queue.add(time + 2_000_000, .fault)
    }
    let kind = nextKind()
    if strike(kind) {
      trace("fault: \(kind.rawValue)")
      tally.faults[kind.position] += 1
    }
    // If the run is overdue and has too few acknowledged writes, space out the faults so that
    // clients can make progress. Do not do so if the run only needs more kinds of fault.
    let isIdle = tally.acknowledged < Simulation.acknowledgedMin + 20
    let calm: Int64 = time > swarm.active && isIdle ? 6 * (time / swarm.active) : 1
    queue.add(time + calm * chance.among(swarm.faultPause), .fault)
  }

  /// Picks a fault from the seed's mix. Prefers unused kinds if the run is overdue and has seen too
  /// few.
  private func nextKind() -> FaultKind {
    var kinds = swarm.faults
    if time > swarm.active, tally.kinds < Simulation.kindsMin {
      kinds.removeAll { tally.faults[$0.position] > 0 }
    }
    return chance.pick(kinds.isEmpty ? swarm.faults : kinds)
  }

  /// Ends all faults and restarts all stopped nodes.
  func heal() {
    phase = .healing
    healedAt = time
    targetedFault = TargetedFault()
    for key in endings.keys.sorted() { endings.removeValue(forKey: key)?() }
    swarm.network.lossPercent = 0
    swarm.network.repeatPercent = 0
    upgradeBinaries()
    for node in nodes {
      node.machine.diskHangsUntil = min(node.machine.diskHangsUntil, time)
      node.disk.isFull = false
      if node.boot == nil, node.standing == .running { restart(node, after: 1_000) }
    }
    ask = nil
    queue.add(time + 500_000, .sample)
    trace("healing")
  }

  // MARK: Targets

  var leader: SimNode? {
    var best: SimNode?
    for node in nodes where node.boot?.coordinator.role == .leader {
      if (node.boot?.coordinator.term ?? 0) > (best?.boot?.coordinator.term ?? 0) { best = node }
    }
    return best
  }

  private var alive: [SimNode] { nodes.filter { $0.boot != nil } }

  private func randomLiveNode() -> SimNode? {
    let alive = alive
    return alive.isEmpty ? nil : chance.pick(alive)
  }

  // MARK: Faults

  private func strike(_ kind: FaultKind) -> Bool {
    switch kind {
    case .overload: preconditionFailure("overload runs as a scenario of its own")
    case .crashPower, .crashProcess, .crashLeader, .crashAll, .crashAfterOne, .shortReigns,
      .pause, .pauseLeader, .transfer, .stepDown, .longAbsence, .churn, .snapshot, .wrongState:
      return strikeProcess(kind)
    case .partition, .oneWay, .bridge, .isolateLeader, .isolateClients, .clog, .loss,
      .duplication, .reordering:
      return strikeNetwork(kind)
    case .clockJump, .clockDrift:
      guard let node = randomLiveNode() else { return false }
      return strikeClock(kind, node)
    case .allClocks: return strikeAllClocks()
    case .clockAtStart: return strikeClockAtStart()
    case .slowNode, .slowLink:
      guard let node = chance.chance(50) ? leader : randomLiveNode() else { return false }
      return slowDown(node, kind, for: chance.among(2_000_000..<12_000_000))
    default:
      guard let node = randomLiveNode() else { return false }
      return strikeDisk(kind, node)
    }
  }

  private func crash(_ node: SimNode?, _ death: CrashKind) -> Bool {
    guard let node, node.boot != nil else { return false }
    kill(node, death, why: "fault")
    restart(node, after: chance.among(chance.pick([1_000..<100_000, 100_000..<3_000_000])))
    return true
  }

  private func strikeProcess(_ kind: FaultKind) -> Bool {
    switch kind {
    case .crashPower: return crash(randomLiveNode(), .power)
    case .crashProcess: return crash(randomLiveNode(), .process)
    case .crashLeader: return crash(leader, chance.chance(50) ? .power : .process)
    case .longAbsence:
      // Stay down long enough for the other nodes to compact their logs.
      guard let node = randomLiveNode() else { return false }
      kill(node, chance.chance(50) ? .power : .process, why: "long absence")
      restart(node, after: chance.among(4_000_000..<25_000_000))
      return true
    case .churn: return churn()
    case .snapshot:
      guard let node = randomLiveNode(), let boot = node.boot, node.machine.pausedUntil <= time
      else {
        return false
      }
      boot.coordinator.makeSnapshot(node.now(time), &boot.effects)
      scheduleIteration(node, boot)
      return true
    case .wrongState:
      guard let node = chance.chance(40) ? leader : randomLiveNode(), let boot = node.boot,
        !node.injected.hasDiverged,
        boot.coordinator.ready, mayDamage(node),
        node.store.flushedIndex >= node.injected.divergedUntil
      else { return false }
      corrupt(node, boot, lasting: boot.coordinator.appliedIndex % 4 != 3)
      return true
    case .crashAll:
      let death: CrashKind = chance.chance(70) ? .power : .process
      for node in alive { _ = crash(node, death) }
      return true
    case .crashAfterOne:
      guard let leader, nodes.count > 2 else { return false }
      let others = nodes.filter { $0.position != leader.position }
      targetedFault.mode = .afterOne(favored: chance.pick(others).position)
      targetedFault.until = time + 1_500_000
      return true
    case .shortReigns:
      targetedFault.mode = .shortReigns
      targetedFault.until = time + chance.among(2_000_000..<8_000_000)
      return true
    case .pause, .pauseLeader:
      guard let node = kind == .pause ? randomLiveNode() : leader else { return false }
      pause(node, for: chance.among(chance.pick([20_000..<400_000, 400_000..<4_000_000])))
      return true
    case .transfer:
      guard let node = leader, let boot = node.boot, node.machine.pausedUntil <= time else {
        return false
      }
      boot.coordinator.transferLeadership(node.now(time), &boot.effects)
      scheduleIteration(node, boot)
      return true
    default:
      guard let node = leader, let boot = node.boot, node.machine.pausedUntil <= time else {
        return false
      }
      boot.coordinator.stepDown(node.now(time), &boot.effects)
      scheduleIteration(node, boot)
      return true
    }
  }

  /// Silently corrupts a replica's state.
  func corrupt(_ node: SimNode, _ boot: Boot, lasting: Bool) {
    (node.injected.hasDiverged, node.injected.isWrongForGood) = (true, lasting)
    (node.injected.divergedAfter, node.injected.wrongSince) = (boot.coordinator.appliedIndex, time)
    boot.coordinator.corruptState(lasting: lasting)
    let length = lasting ? "permanently" : "temporarily"
    trace("\(node.id) has a wrong state after \(node.injected.divergedAfter), \(length)")
  }

  func pause(_ node: SimNode, for length: Int64) {
    guard node.machine.pausedUntil <= time else { return }
    node.machine.pausedUntil = time + length
    for position in node.machine.wakeLag.indices {
      node.machine.wakeLag[position] = chance.pick([0, 0, 500, 5_000])
    }
  }

  /// Starves a node's CPU, or gives its link a delay or packet loss. The node still responds within its timeouts.
  func slowDown(_ node: SimNode, _ kind: FaultKind, for length: Int64) -> Bool {
    let link = node.machine.link
    guard node.machine.starvation == nil, link.delay == 0, link.lossPercent == 0 else {
      return false
    }
    if kind == .slowNode {
      node.machine.starvation = (120_000, 170_000)
    } else if chance.chance(50) {
      node.machine.link.delay = 75_000
    } else {
      node.machine.link.lossPercent = 5
    }
    later(length) { (node.machine.starvation, node.machine.link) = (nil, SimNode.Link()) }
    return true
  }

  private var faultLength: Int64 {
    chance.among(chance.pick([100_000..<800_000, 500_000..<5_000_000]))
  }

  private func block(_ ways: [(Int, Int)], for length: Int64) {
    for way in ways {
      setBlocked(way.0, way.1, 1)
      // Some connections detect the failure and close.
      if chance.chance(30) { breakLink(way.0, way.1) }
    }
    later(length) { [unowned self] in
      for way in ways { setBlocked(way.0, way.1, -1) }
    }
  }

  /// Closes a connection and notifies both ends.
  private func breakLink(_ a: Int, _ b: Int) {
    guard network.linked[pair(a, b)] else { return }
    network.linked[pair(a, b)] = false
    network.linked[pair(b, a)] = false
    queue.add(time + chance.among(50..<500_000), .lost, a, b)
    queue.add(time + chance.among(50..<500_000), .lost, b, a)
  }

  func isolate(_ node: SimNode, both: Bool, for length: Int64) {
    var ways: [(Int, Int)] = []
    let deaf = chance.chance(50)
    for peer in nodes where peer.position != node.position {
      if both || deaf { ways.append((peer.position, node.position)) }
      if both || !deaf { ways.append((node.position, peer.position)) }
    }
    block(ways, for: length)
  }

  /// Isolates the leader without its knowledge. Its peers notice at once and elect another, while
  /// clients keep sending it reads.
  private func depose(_ leader: SimNode, for length: Int64) -> Bool {
    isolate(leader, both: true, for: length)
    for peer in nodes where peer.position != leader.position {
      queue.add(time + chance.among(50..<5_000), .lost, peer.position, leader.position)
    }
    network.lure = (leader.position, time + length)
    return true
  }

  private func strikeNetwork(_ kind: FaultKind) -> Bool {
    let length = faultLength
    switch kind {
    case .partition, .bridge:
      let side = nodes.map { _ in chance.chance(50) }
      let middle = kind == .bridge ? chance.below(nodes.count) : -1
      var ways: [(Int, Int)] = []
      for a in 0..<nodes.count {
        for b in 0..<nodes.count where a != b && a != middle && b != middle && side[a] != side[b] {
          ways.append((a, b))
        }
      }
      guard !ways.isEmpty else { return false }
      block(ways, for: length)
    case .oneWay: isolate(chance.pick(nodes), both: false, for: length)
    case .isolateLeader:
      guard let leader else { return false }
      if chance.chance(40) { return depose(leader, for: length) }
      isolate(leader, both: chance.chance(60), for: length)
      if chance.chance(30) {
        network.unreachable[leader.position] += 1
        later(length) { [unowned self] in network.unreachable[leader.position] -= 1 }
      }
    case .isolateClients:
      let position = chance.below(nodes.count)
      network.unreachable[position] += 1
      later(length) { [unowned self] in network.unreachable[position] -= 1 }
    case .clog:
      let from = chance.below(nodes.count)
      for to in 0..<nodes.count where chance.chance(70) {
        network.clogged[pair(from, to)] = time + length
      }
    case .loss:
      let percent = chance.pick([5, 20, 50])
      network.extraLoss += percent
      later(length) { [unowned self] in network.extraLoss -= percent }
    case .duplication:
      network.extraRepeat += 20
      later(length) { [unowned self] in network.extraRepeat -= 20 }
    default:
      let spread = chance.pick([5_000, 50_000, 200_000]) as Int64
      network.extraDelay += spread
      network.scattered = true
      later(length) { [unowned self] in
        network.extraDelay -= spread
        network.scattered = network.extraDelay > 0
      }
    }
    return true
  }

  private func strikeClock(_ kind: FaultKind, _ node: SimNode) -> Bool {
    if kind == .clockJump {
      let jump = chance.pick([10_000, 300_000, 2_000_000, 3_600_000_000] as [Int64])
      let signed = chance.chance(50) ? jump : -jump
      node.machine.wallOffset += signed
      later(chance.among(1_000_000..<8_000_000)) { node.machine.wallOffset -= signed }
    } else {
      node.setDrift(chance.among(-100_000..<100_000), time)
      later(chance.among(1_000_000..<20_000_000)) { [unowned self] in node.setDrift(0, time) }
    }
    return true
  }

  /// Restarts a node with a clock that is hours wrong while another node is away, and sometimes
  /// restarts the others too. It is the same node throughout a run, so that a majority stays right.
  private func strikeClockAtStart() -> Bool {
    let node = nodes[Int(swarm.active) % swarm.nodes]
    let others = alive.filter { $0 !== node }
    guard node.boot != nil, node.machine.wallOffset.magnitude < 400_000, !others.isEmpty else {
      return false
    }
    let error: Int64 = chance.pick([8, 8, -8]) * 3_600_000_000
    let absence: Int64 = chance.among(3_000_000..<10_000_000)
    let absent = chance.pick(others)
    kill(absent, .power, why: "away during a start with a wrong clock")
    restart(absent, after: absence)
    for other in chance.chance(60) ? alive : [node] { _ = crash(other, .power) }
    node.machine.wallOffset += error
    later(chance.among(absence / 2..<absence * 2)) { node.machine.wallOffset -= error }
    return true
  }

  /// Moves all clocks forward together and then corrects them one by one, sometimes restarting all
  /// nodes as well.
  private func strikeAllClocks() -> Bool {
    let jump = chance.pick([2_000_000, 60_000_000, 3_600_000_000] as [Int64])
    let length = chance.among(2_000_000..<10_000_000)
    for node in nodes {
      node.machine.wallOffset += jump
      later(length + chance.among(0..<1_000_000)) { node.machine.wallOffset -= jump }
    }
    guard chance.chance(40) else { return true }
    later(length) { [unowned self] in
      if phase == .active { for node in alive { _ = crash(node, .process) } }
    }
    return true
  }

  private func strikeDisk(_ kind: FaultKind, _ node: SimNode) -> Bool {
    switch kind {
    case .slowDisk:
      let factor = chance.pick([10, 50, 200] as [Int64])
      guard node.machine.diskSlowness == 1 else { return false }
      node.machine.diskSlowness = factor
      later(faultLength) { node.machine.diskSlowness = 1 }
    case .hangingDisk:
      node.machine.diskHangsUntil = max(node.machine.diskHangsUntil, time + faultLength)
    case .fullDisk:
      node.disk.isFull = true
      later(faultLength) { node.disk.isFull = false }
    case .syncError: node.disk.failsNextSync = true
    case .writeError: node.disk.failsNextWrite = true
    case .bitRot, .misdirectedWrite:
      guard mayDamage(node), node.refusal == nil else { return false }
      if kind == .misdirectedWrite {
        node.disk.misdirects = diskRandom.fork()
      } else {
        guard let position = node.disk.rot(&diskRandom) else { return false }
        trace("\(node.id) bit rot: \(position)")
      }
      node.injected.isDamaged = true
      node.injected.wasDamaged = true
      node.injected.latentCorruptions += 1
      if chance.chance(60) { return crash(node, .process) }
    case .lostDisk:
      // Never lose a disk while two voters' state hashes differ and no third voter can decide
      // between them. The cluster would halt for an operator rather than spread a state that may be
      // wrong.
      guard mayDamage(node), !checker.canonical.isEmpty, !node.injected.hasDiverged,
        nodes.allSatisfy({ $0.boot?.coordinator.dispute == nil })
      else { return false }
      lose(node)
    case .oldDisk: return keepCopy(of: node)
    case .lostStore:
      guard mayDamage(node), node.refusal == nil, checker.canonical.count > 10 else { return false }
      kill(node, chance.chance(50) ? .power : .process, why: "its store is damaged")
      node.storeCorruption = "a block of the store cannot be read"
      restart(node, after: chance.among(1_000..<2_000_000))
    default: return false
    }
    return true
  }

  /// Restarts a node with an empty disk under its old ID. The cluster must not let it participate.
  private func lose(_ node: SimNode) {
    kill(node, .power, why: "its disk is lost")
    node.disk = SimDisk()
    node.store = SimStore()
    (node.snapshot, node.install, node.storeCorruption) = (nil, nil, nil)
    node.installed = .zero
    (node.history, node.peerBoots, node.backup) = (DirectoryHistory(), [], nil)
    (node.injected.isRolledBack, node.injected.outdatedFor) = (false, [])
    for other in nodes { other.injected.outdatedFor.remove(node.position) }
    (node.injected.hasDiverged, node.injected.divergedUntil) = (false, 0)
    node.configuration = nil
    node.lost.append((node.shadow, node.incarnation))
    node.shadow = ShadowLog()
    node.votes.removeAll()
    node.highestTerm = 0
    node.inFlight = []
    node.incarnation += 1_000_000
    node.refusal = nil
    node.injected.isDamaged = true
    node.injected.isLost = true
    // An operator who wipes the last initial member must disable bootstrapping. Otherwise the wiped
    // nodes, which may reach only each other, would form a new cluster.
    if chance.chance(30) || nodes[..<swarm.nodes].allSatisfy(\.injected.isLost) {
      node.mayBootstrap = false
    }
    restart(node, after: chance.among(1_000..<2_000_000))
  }
}
