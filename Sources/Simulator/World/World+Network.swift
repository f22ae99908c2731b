// World+Network: carries messages between nodes, with loss, duplication, delay, reordering and
// stalls.
//
// Invariant: a message is delivered only to the boot that it was sent to.
// Not here: scheduling network faults (World+Faults).

import Raft
import Replica
import Wire

extension World {
  func pair(_ from: Int, _ to: Int) -> Int { from * nodes.count + to }

  func isBlocked(_ a: SimNode, _ b: SimNode) -> Bool {
    network.blocked[pair(a.position, b.position)] > 0
      || network.blocked[pair(b.position, a.position)] > 0
  }

  /// Sends a message, subject to the current network faults.
  func send(_ node: SimNode, _ to: NodeID, _ message: PeerMessage) {
    let position = Int(to.value) - 1
    guard position >= 0, position < nodes.count else { return }
    checker.see(message, from: node)
    if case .forward(let forward) = message.body, forward.number == 0 { mark(.forwardRepeated) }
    let peer = nodes[position]
    let way = pair(node.position, position)
    guard peer.boot != nil, network.linked[way] else { return }
    if network.blocked[way] > 0 {
      tally.dropped += 1
      return
    }
    if targetedFault.isOn, targetedFaultDrops(message, node, peer) {
      tally.dropped += 1
      return
    }
    if network.chance.chance(swarm.network.lossPercent + network.extraLoss) {
      tally.dropped += 1
      return
    }
    transmit(node, peer, way, message)
    if network.chance.chance(swarm.network.repeatPercent + network.extraRepeat) {
      tally.repeated += 1
      transmit(node, peer, way, message)
    }
  }

  private func transmit(_ node: SimNode, _ peer: SimNode, _ way: Int, _ message: PeerMessage) {
    var at = time + network.chance.among(swarm.network.delay) + linkDelay(node, peer, message)
    if network.extraDelay > 0 { at += network.chance.among(0..<network.extraDelay) }
    if network.clogged[way] > time {
      at = max(at, network.clogged[way] + network.chance.among(swarm.network.delay))
    }
    if swarm.network.inOrder && !network.scattered {
      at = max(at, network.lastArrival[way])
      network.lastArrival[way] = at
    }
    let flight = InFlightMessage(
      from: node.position, to: peer.position, boot: peer.boots, message: message)
    let slot: Int
    if let free = network.freeFlights.popLast() {
      slot = free
      network.flights[slot] = flight
    } else {
      slot = network.flights.count
      network.flights.append(flight)
    }
    queue.add(at, .deliver, slot, way)
  }

  /// Returns the delay that the two machines' links and the distance between them add to a message.
  private func linkDelay(_ node: SimNode, _ peer: SimNode, _ message: PeerMessage) -> Int64 {
    let (near, far) = (node.machine.link, peer.machine.link)
    var delay = near.delay + far.delay + network.distances[pair(node.position, peer.position)]
    let loss = near.lossPercent + far.lossPercent
    if loss > 0, network.chance.chance(loss) { delay += Self.retransmissionTimeout }
    guard let bandwidth = near.bandwidth else { return delay }
    var writer = ByteWriter()
    PeerCodec.encode(message, into: &writer)
    let sent = max(time, near.busyUntil) + Int64(writer.count) * 1_000_000 / bandwidth
    node.machine.link.busyUntil = sent
    return delay + sent - time
  }

  private static let retransmissionTimeout: Int64 = 200_000

  func deliver(_ slot: Int) {
    guard let flight = network.flights[slot].take() else { return }
    network.freeFlights.append(slot)
    let node = nodes[flight.to]
    guard let boot = node.boot, node.boots == flight.boot,
      network.blocked[pair(flight.from, flight.to)] == 0
    else { return }
    let from = nodes[flight.from]
    tally.delivered += 1
    let message = swarm.network.asBytes ? recoded(flight.message) : flight.message
    trace("\(from.id)>\(node.id) \(Self.short(message))")
    boot.coordinator.receive(message, from: from.id, node.now(time), &boot.effects)
    noteDelivery(message, from, node)
    scheduleIteration(node, boot)
  }

  /// Encodes and decodes a message, as a real connection would.
  private func recoded(_ message: PeerMessage) -> PeerMessage {
    var writer = ByteWriter()
    PeerCodec.encode(message, into: &writer)
    var reader = ByteReader(writer.bytes)
    do {
      return try PeerCodec.decode(&reader)
    } catch {
      checker.fail("codec", "a message cannot be read back: \(error)")
      return message
    }
  }

  /// Performs the handshake between two running, mutually reachable nodes if either dials the
  /// other.
  func connect(_ a: SimNode, _ b: SimNode) {
    guard let one = a.boot, let two = b.boot, !isBlocked(a, b), a.position != b.position,
      one.book.isDialled(b.id) || two.book.isDialled(a.id)
    else { return }
    let (mine, theirs) = (one.coordinator.handshake, two.coordinator.handshake)
    let first = one.coordinator.greet(theirs, a.now(time), &one.effects)
    let second = two.coordinator.greet(mine, b.now(time), &two.effects)
    // Peer boots must be durable before any further message is sent.
    if let boots = one.effects.boots { a.peerBoots = boots }
    if let boots = two.effects.boots { b.peerBoots = boots }
    if first == .accept, second == .accept {
      checker.accepted(a, b)
      let (ours, others) = (one.book.dialled, two.book.dialled)
      one.book.hear(from: .init(id: b.id, address: b.id), of: others)
      two.book.hear(from: .init(id: a.id, address: a.id), of: ours)
      network.linked[pair(a.position, b.position)] = one.book.isDialled(b.id)
      network.linked[pair(b.position, a.position)] = two.book.isDialled(a.id)
    } else {
      trace("\(a.id) and \(b.id) reject each other: \(first) \(second)")
      checker.refused(a, first, b, second)
      refused(a, one, b, two)
    }
    updateLinks(a, one)
    updateLinks(b, two)
    scheduleIteration(a, one)
    scheduleIteration(b, two)
  }

  /// Handles a rejected handshake. The dialling node learns its peer's contacts and retries
  /// periodically while both run.
  private func refused(_ a: SimNode, _ one: Boot, _ b: SimNode, _ two: Boot) {
    let ways = [pair(a.position, b.position), pair(b.position, a.position)]
    for way in ways { network.linked[way] = false }
    let (ours, others) = (one.book.dialled, two.book.dialled)
    if one.book.isDialled(b.id) { one.book.hear(of: others) }
    if two.book.isDialled(a.id) { two.book.hear(of: ours) }
    guard ways.allSatisfy({ network.retryAt[$0] <= time }) else { return }
    let again = time + network.chance.among(300_000..<1_500_000)
    for way in ways { network.retryAt[way] = again }
    queue.add(again, .connect, a.position, b.position)
  }

  /// Updates the peer directory from the log's current members, as Node does on every tick.
  func followContacts(_ node: SimNode, _ boot: Boot) {
    guard let contacts = boot.coordinator.contacts, contacts != boot.contacts else { return }
    boot.contacts = contacts
    // The initial configuration has no addresses.
    boot.book.follow(contacts) { $0.address.isEmpty ? nil : $0.id }
    updateLinks(node, boot)
  }

  /// Dials the peers in the node's peer directory and disconnects all others, which then try to
  /// reconnect.
  private func updateLinks(_ node: SimNode, _ boot: Boot) {
    for peer in nodes where peer.position != node.position {
      let (way, back) = (pair(node.position, peer.position), pair(peer.position, node.position))
      let isDialled = boot.book.isDialled(peer.id)
      if isDialled, !network.linked[way], network.retryAt[way] <= time {
        queue.add(time + network.chance.among(100..<20_000), .connect, node.position, peer.position)
      } else if !isDialled, network.linked[way] {
        for (end, other) in [(node, peer), (peer, node)]
        where network.linked[pair(other.position, end.position)] {
          queue.add(time + network.chance.among(50..<2_000), .lost, end.position, other.position)
        }
        (network.linked[way], network.linked[back]) = (false, false)
        queue.add(
          time + network.chance.among(20_000..<200_000), .connect, peer.position, node.position)
      }
    }
  }

  /// Drops all of a node's connections. Reachable peers notice shortly afterwards.
  func disconnect(_ node: SimNode) {
    for peer in nodes where peer.position != node.position {
      let wasLinked = network.linked[pair(peer.position, node.position)]
      network.linked[pair(peer.position, node.position)] = false
      network.linked[pair(node.position, peer.position)] = false
      guard wasLinked, peer.boot != nil, !isBlocked(node, peer) else { continue }
      queue.add(time + network.chance.among(50..<2_000), .lost, peer.position, node.position)
    }
  }

  func reconnect(_ node: SimNode) {
    for peer in nodes where peer.position != node.position {
      queue.add(time + network.chance.among(100..<20_000), .connect, node.position, peer.position)
    }
  }

  func setBlocked(_ from: Int, _ to: Int, _ change: Int) {
    network.blocked[pair(from, to)] += change
    if change < 0, network.blocked[pair(from, to)] == 0 {
      queue.add(time + network.chance.among(100..<20_000), .connect, from, to)
    }
  }

  /// Returns a short description of a message for the trace.
  static func short(_ message: PeerMessage) -> String {
    switch message.body {
    case .raft(let raft):
      let text =
        switch raft.body {
        case .preVoteRequest(let last): "prevote? \(last)"
        case .preVoteResponse(let granted): granted ? "prevote yes" : "prevote no"
        case .voteRequest(let last, let transfer): "vote? \(last)\(transfer ? " transfer" : "")"
        case .voteResponse(let granted): granted ? "vote yes" : "vote no"
        case .append(let append):
          "append \(append.previous) +\(append.entries.count) c\(append.commit)"
        case .appendResponse(.accepted(let match)): "ack \(match)"
        case .appendResponse(.conflict(let previous, let hint)): "conflict \(previous) hint \(hint)"
        case .heartbeat(let beat): "heartbeat r\(beat.round) c\(beat.commit.index)"
        case .heartbeatResponse(let beat): "alive r\(beat.round) last \(beat.last)"
        case .timeoutNow: "timeout now"
        default: "\(raft.body)".prefix(60).description
        }
      return "t\(raft.term) \(text)"
    case .forward(let forward): return "forward \(forward.requests.count)"
    case .handshake: return "hello"
    case .report(let report): return "hash of \(report.index)"
    case .health(let health): return "health \(health.rawValue)"
    case .snapshot: return "snapshot"
    case .refusal: return "refusal"
    case .age(let age): return "age \(age)"
    case .adminRequest: return "adminRequest"
    case .adminResponse: return "adminResponse"
    case .statusReport: return "news"
    case .repair: return "repair"
    case .probe: return "probe"
    }
  }
}
