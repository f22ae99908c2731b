// OverloadScenario: floods a healthy cluster for twice the retention of an outcome, while a quiet
// customer trades at a low rate.
//
// The flood sends orders and cancels to all nodes at several times the rate that the outcome table can
// sustain, and ignores rejections. In addition to the usual checks:
//   * some of the flood's orders are executed in every second
//   * no request of the quiet customer is rejected or takes longer than 500 ms
// Not here: the admission policy (Replica's WriteThrottle), and faults (World+Faults).

import Replica
import Schema
import Wire

/// One run of the overload scenario.
struct OverloadScenario {
  /// The capacity of the outcome table and the number of flooding accounts. They keep an account's fair share several
  /// times above the quiet customer's rate; an account near its share can have orders shed.
  private static let outcomesMax = 16_000
  private static let floodingAccounts = 3
  private static let seconds = 140
  private static let waitMax: Int64 = 500_000
  private static let stepsPerSecond = 50

  let world: World
  /// The number of requests that the flood sends in each step.
  private let intensity: Int
  /// The quiet customer's latest operation, and the number of operations that it has started.
  private var quiet: (operation: Int, count: Int)?
  /// The quiet customer's first failure. It is reported last, so that it cannot hide a freeze.
  private var quietFailure: String?
  /// The flood's orders that are waiting for a response.
  private var orders: [Int] = []

  init(seed: UInt64, options: SimOptions) {
    var random = SeededRandom(world: seed)
    var swarm = Swarm()
    swarm.batching.outcomesMax = Self.outcomesMax
    swarm.faults = [.overload]
    swarm.hashInterval = 256
    swarm.network.delay = random.pick([100..<500, 200..<2_000, 500..<10_000])
    swarm.wallOffsets = (0..<swarm.nodes).map { _ in random.among(-150_000..<150_000) }
    intensity = random.pick([10, 12, 16])
    world = World(seed: seed, swarm, options, &random)
    world.clients = Venue.accounts.enumerated().map { SimClient(position: $0, customer: $1) }
  }

  /// Runs the scenario. The world's checker holds the result.
  mutating func run() {
    defer { world.checker.finish() }
    world.startAll()
    let isReady = world.run(upTo: 20_000_000) { [world] in
      world.nodes.allSatisfy { $0.boot?.coordinator.ready == true }
    }
    guard isReady else { return world.checker.fail("liveness", "the cluster did not start") }
    world.tally.faults[FaultKind.overload.position] += 1
    for second in 0..<Self.seconds where !world.checker.isBroken { flood(second) }
    guard !world.checker.isBroken else { return }
    if let quietFailure { return world.checker.fail("overload-quiet", quietFailure) }
    _ = world.run(upTo: 3_000_000) { false }
    // The final check compares the states, and an idle leader still appends entries.
    let isLevel = world.run(upTo: 3_000_000) { [world] in
      let applied = world.nodes.map { $0.boot?.coordinator.appliedIndex }
      return applied.allSatisfy { $0 == applied[0] }
    }
    guard isLevel else { return world.checker.fail("liveness", world.checker.stuck()) }
    if world.count(of: .overloaded) == 0 { world.checker.fail("evidence", "no write was shed") }
    // The flood does not retry, so its rejected requests have no outcome.
    for number in world.operations.indices where world.operations[number].isOpen {
      world.operations[number].outcome = .unknown
    }
  }

  /// Runs one second of the flood.
  private mutating func flood(_ second: Int) {
    var executed = 0
    sendQuietRequest()
    for _ in 0..<Self.stepsPerSecond {
      for _ in 0..<intensity {
        let position = 1 + world.clientRandom.below(Self.floodingAccounts)
        let command = world.command(position, world.clients[position].customer)
        let number = send(command, of: position, to: world.anyNode())
        if case .placeOrder = command { orders.append(number) }
      }
      _ = world.run(upTo: 1_000_000 / Int64(Self.stepsPerSecond)) { false }
      executed += orders.count { world.operations[$0].index > 0 }
      orders.removeAll { [world] in !world.operations[$0].completions.isEmpty }
      checkQuietRequest()
    }
    if executed == 0 {
      world.checker.fail("overload-freeze", "no order was executed in second \(second) of a flood")
    }
  }

  /// Places an order far from the market, or cancels the previous one.
  private mutating func sendQuietRequest() {
    let count = quiet?.count ?? 0
    let account = world.clients[0].customer.account
    let name = ShortText("quiet-\(count / 2)") ?? .empty
    let command: Command =
      count % 2 == 0
      ? .placeOrder(
        PlaceOrder(
          account: account, symbol: Venue.symbol, side: .sell, type: .limit, timeInForce: .gtc,
          quantity: 100, quoteOrderQuantity: 0, price: 1000, clientOrderID: name))
      : .cancelOrder(
        CancelOrder(
          account: account, symbol: Venue.symbol, orderID: nil, originalClientOrderID: name,
          cancelClientOrderID: name, restriction: .none))
    quiet = (send(command, of: 0, to: Int(world.seed % UInt64(world.nodes.count))), count + 1)
  }

  private mutating func checkQuietRequest() {
    guard let quiet, quietFailure == nil else { return }
    let operation = world.operations[quiet.operation]
    let name = "the quiet customer's \(quiet.count % 2 == 0 ? "cancel" : "order")"
    guard operation.index == 0 else { return }
    if let completion = operation.completions.first {
      quietFailure = "\(name) was not executed: \(completion.outcome)"
    } else if world.time - operation.since >= Self.waitMax {
      quietFailure = "\(name) waited for more than 500 ms"
    }
  }

  /// Submits a command once, with the default receive window. Returns its operation's number.
  private func send(_ command: Command, of position: Int, to node: Int) -> Int {
    var request = world.request(command, of: position)
    request.header.deadline = request.header.timestamp + 5_000_000
    var operation = SimOperation(
      client: position, request: request, since: world.time, floor: world.checker.responded)
    operation.attempts = 1
    world.operations.append(operation)
    world.ask(world.operations.count - 1, world.nodes[node])
    return world.operations.count - 1
  }
}
