// SocketsCommand: `exbench sockets` compares orders over one pipelined WebSocket with orders over
// REST, and measures the latency of user data events.
//
// Both transports use the same node and the same concurrency, in alternating rounds.
// Not here: the rounds (LoadSession), the events (UserDataRun).

import ArgumentParser
import Glibc
import NIOCore

struct SocketsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "sockets",
    abstract:
      "Compare WebSocket and REST orders, and measure user data latency. Starts its own nodes."
  )

  @OptionGroup var cluster: TargetOptions

  @Option(help: "Number of REST connections, and of concurrent orders on the WebSocket.")
  var connections = 64

  @Option(help: "Measured duration of each round, in seconds.")
  var seconds = 10.0

  @Option(help: "Number of rounds per transport. The medians are compared.")
  var rounds = 3

  @Option(help: "Orders per second while user data latency is measured.")
  var rate = 500.0

  @OptionGroup var format: OutputOptions

  func validate() throws {
    // A node allows 1024 concurrent requests per WebSocket and 1024 connections per address.
    guard (1...1000).contains(connections), (1...100).contains(rounds),
      seconds > 0, seconds <= 600, rate >= 1, rate <= 100_000
    else {
      throw ValidationError(
        "--connections must be 1 to 1000, --rounds 1 to 100, --seconds above 0 and at most 600, --rate 1 to 100000"
      )
    }
  }

  func run() throws {
    var options = cluster
    options.spawn = true
    let cluster = try options.open()
    defer { cluster.spawned?.stop() }
    let session = try LoadSession(cluster: cluster, seed: 1)
    guard let leader = cluster.leader() else { throw BenchError("the cluster has no leader") }
    let node = cluster.clients[leader]
    var rest = TransportResults()
    var socket = TransportResults()
    var progress = ProgressLine("sockets", total: 2 * rounds + 1)
    let restPlan = LoadPlan(connections: connections, seconds: seconds, warmUpSeconds: 1)
    let socketPlan = LoadPlan(
      transport: .webSocket, connections: 1, inFlight: connections, seconds: seconds,
      warmUpSeconds: 1)
    for round in 0..<rounds {
      rest.add(try session.round(restPlan, on: [node]))
      socket.add(try session.round(socketPlan, on: [node]))
      progress.show(2 * round + 2)
    }
    let plan = LoadPlan(connections: 64, rate: rate, seconds: seconds, warmUpSeconds: 1)
    let events = try UserDataRun(session.traders, of: node, on: cluster.group.any())
    let orders = try session.round(plan, on: [node]).orders
    let delays = try events.end(orders)
    progress.show(2 * rounds + 1)
    try session.verify()
    print(
      """
      {"command":"sockets","connections":\(connections),"rest":\(rest.json),"webSocket":\(socket.json),\
      "speedRatio":\(rounded(100 * median(socket.speeds) / median(rest.speeds)) / 100),\
      "cpuRatio":\(rounded(100 * median(socket.cpu) / median(rest.cpu)) / 100),\
      "userData":{"rate":\(rate),"orders":\(orders.count),\(delays)},\
      "raised":"\(SpawnedCluster.raised)"}
      """)
  }
}

/// The results for one transport.
private struct TransportResults {
  var speeds: [Double] = []
  /// Server CPU seconds per 1,000 orders, summed over all nodes.
  var cpu: [Double] = []

  mutating func add(_ round: LoadRound) {
    speeds.append(round.run.rate)
    cpu += [round.cpuPer1000].compactMap { $0 }
  }

  var json: String {
    let rates = speeds.map { "\(rounded($0))" }.joined(separator: ",")
    let costs = cpu.map { "\(rounded($0 * 1000) / 1000)" }.joined(separator: ",")
    return """
      {"ordersPerSecond":\(rounded(median(speeds))),"cpuSecondsPer1000":\(rounded(median(cpu) * 1000) / 1000),\
      "rounds":[\(rates)],"cpuRounds":[\(costs)]}
      """
  }
}
