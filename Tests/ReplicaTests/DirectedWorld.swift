// DirectedWorld: a simulator world scripted by the test, with only the clients and faults that the
// test requests.
//
// Invariant: the simulator's checker always runs, and `violations` returns its findings.
// Not here: machines, disks, the network and the invariants (Simulator).

import Raft
import Schema
import Testing
import Wire

@testable import Replica
@testable import Simulator

extension Swarm {
  /// Three machines that compare state hashes and compact logs often enough for short tests.
  static var calm: Swarm {
    var swarm = Swarm()
    swarm.hashInterval = 32
    swarm.batching.windowBytes = 64 << 20
    swarm.trailingBytes = 0
    swarm.fileBytes = 32 << 10
    (swarm.snapshots.cuts.fileBytes, swarm.snapshots.cuts.chunkBytes) = (24_000, 3_000)
    return swarm
  }
}

extension Venue {
  /// A genesis at the newest behaviour version, without customers.
  static var bareGenesis: [Request] { definitions + genesis(at: Behaviour.newest).suffix(1) }
}

extension World {
  /// Returns a world that has not started.
  static func directed(_ seed: UInt64, _ swarm: Swarm = .calm, _ bug: ReplicaBug? = nil) -> World {
    var swarm = swarm
    if swarm.wallOffsets.isEmpty {
      swarm.wallOffsets = (0..<swarm.nodes).map { [0, 120_000, -90_000][$0 % 3] }
    }
    var options = SimOptions()
    options.replicaBug = bug
    options.continuesAfterFailure = true
    var random = SeededRandom(world: seed)
    let world = World(seed: seed, swarm, options, &random)
    world.clients = Venue.accounts.enumerated().map { SimClient(position: $0, customer: $1) }
    return world
  }

  /// Returns a world in which all nodes are serving.
  static func serving(_ seed: UInt64, _ swarm: Swarm = .calm, _ bug: ReplicaBug? = nil) throws
    -> World
  {
    let world = directed(seed, swarm, bug)
    world.startAll()
    try #require(world.run(upTo: 20_000_000) { world.isServing })
    return world
  }

  var isServing: Bool {
    nodes.allSatisfy { $0.standing != .running || $0.boot?.coordinator.ready == true }
  }

  func run(_ duration: Int64) { _ = run(upTo: duration) { false } }

  // MARK: Machines

  func crash(_ node: SimNode) { kill(node, .process, why: "the test ends it") }

  func corrupt(_ node: SimNode, lasting: Bool = true) throws {
    corrupt(node, try #require(node.boot), lasting: lasting)
  }

  func status(_ node: SimNode) throws -> ReplicaStatus {
    try #require(node.boot).coordinator.status(node.now(time))
  }

  func setBlocked(_ a: SimNode, _ b: SimNode, _ value: Bool) {
    guard isBlocked(a, b) != value else { return }
    setBlocked(a.position, b.position, value ? 1 : -1)
    setBlocked(b.position, a.position, value ? 1 : -1)
  }

  /// Drops the messages in flight from one machine to another and returns their count.
  @discardableResult
  func lose(from: SimNode, to: SimNode) -> Int {
    let lost = network.flights.indices.filter { slot in
      network.flights[slot].map { $0.from == from.position && $0.to == to.position } ?? false
    }
    for slot in lost { network.flights[slot] = nil }
    return lost.count
  }

  /// Starts a non-member machine with an empty disk.
  func startSpare() throws -> SimNode {
    let node = try #require(nodes.first { $0.standing == .spare })
    node.standing = .running
    node.peers.append(node.id)
    start(node)
    return node
  }

  // MARK: Clients

  /// Registers a customer or operator request and returns its number.
  func register(
    _ command: Command = .revokeKey(RevokeKey(apiKey: "none")),
    by key: KeyID = Venue.accounts[0].key, within window: Int64 = 5_000_000
  ) -> Int {
    let now = SimNode.wallStart + time
    let header = CommandHeader(
      requestID: RequestID(seed, 0, 7, UInt64(operations.count)), key: key,
      timestamp: key == .admin ? 0 : now, deadline: now + window)
    var operation = SimOperation(client: 0, request: nil, since: time, floor: checker.responded)
    operation.request = Request(header: header, command: command)
    if operation.behaviour != nil { checker.raises.insert(header.requestID) }
    operations.append(operation)
    return operations.count - 1
  }

  /// Submits or resubmits a request to a node.
  func submit(_ number: Int, at node: SimNode) {
    guard node.boot != nil else { return }
    if operations[number].attempts > 0 { operations[number].floor = 0 }
    operations[number].attempts += 1
    ask(number, node)
  }

  @discardableResult
  func ask(
    _ command: Command = .revokeKey(RevokeKey(apiKey: "none")),
    by key: KeyID = Venue.accounts[0].key, within window: Int64 = 5_000_000, at node: SimNode
  ) -> Int {
    let number = register(command, by: key, within: window)
    submit(number, at: node)
    return number
  }

  /// Issues a read that must reflect every entry that any node has applied.
  func read(at node: SimNode) -> Int {
    let floor = nodes.compactMap { $0.boot?.coordinator.appliedIndex }.max() ?? 0
    operations.append(SimOperation(client: 0, request: nil, since: time, floor: floor))
    submit(operations.count - 1, at: node)
    return operations.count - 1
  }

  /// Submits orders and cancels for all customers across the running nodes.
  func trade(_ rounds: Int = 1, every pause: Int64 = 2_000) {
    for _ in 0..<rounds {
      let client = clientRandom.pick(clients)
      let node = clientRandom.pick(nodes)
      if node.boot != nil {
        ask(command(client.position, client.customer), by: client.customer.key, at: node)
      }
      run(pause)
    }
  }

  /// Returns whether the request still awaits a response from a node.
  func waits(_ number: Int) -> Bool { tickets.values.contains { $0.operation == number } }

  var unanswered: Int { tickets.count }

  func outcomes(_ number: Int) -> [Outcome] { operations[number].completions.map(\.outcome) }

  /// The write outcomes that are not engine replies.
  var failures: [Outcome] {
    operations.flatMap(\.completions).map(\.outcome).filter {
      if case .reply = $0 { false } else { true }
    }
  }

  // MARK: Violations

  /// The checker's first violation, if any.
  var violations: [String] { checker.failure.map { ["\($0.check): \($0.text)"] } ?? [] }

  /// Waits for all responses, then compares every node with a replay of the log.
  func settle() {
    if !run(upTo: 20_000_000, until: { unanswered == 0 }) {
      checker.fail("liveness", "\(unanswered) answers never come")
    }
    run(3_000_000)
    finish()
  }

  /// Compares every node with a replay of the log. The nodes must be idle.
  func finish() {
    // Requests are not retried here, so an unknown outcome stays unknown.
    for number in operations.indices where operations[number].isOpen && !waits(number) {
      operations[number].outcome = .unknown
    }
    checker.finish()
    for node in nodes where node.standing == .running {
      guard let boot = node.boot else {
        checker.fail("rest", "node \(node.id) is down at the end")
        return
      }
      if boot.coordinator.appliedIndex != checker.canonical.count {
        checker.fail("rest", "node \(node.id) applied only \(boot.coordinator.appliedIndex)")
      }
      for fault in boot.coordinator.status(node.now(time)).faults {
        checker.fail("rest", "node \(node.id): \(fault)")
      }
      if boot.coordinator.machine.marker.windowEnd != 0 {
        checker.fail("rest", "a depth window stays open")
      }
    }
  }
}

extension SimNode {
  /// The last entry on the node's disk.
  var last: EntryID { shadow.last }

  /// The entry just before the start of the node's log.
  var base: EntryID { boot?.log.bounds.base ?? .zero }

  /// Returns whether the node has received some, but not all, chunks of a snapshot.
  func fetches(_ world: World) -> Bool {
    guard let install, !install.missing.isEmpty else { return false }
    return install.missing.count + 2 < snapshotPieces(world)
  }

  /// Returns the number of chunks in the other nodes' snapshots.
  func snapshotPieces(_ world: World) -> Int {
    let blobs = world.nodes.compactMap { $0.snapshot?.blob.count }
    return (blobs.max() ?? 0) / world.swarm.snapshots.cuts.chunkBytes
  }
}
