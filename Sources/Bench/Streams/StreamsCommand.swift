// StreamsCommand: `exbench streams` measures how one node serves thousands of subscribers to a
// changing order book.
//
// It also checks that every subscriber received every diff, up to the book's last change.
// Not here: the subscribers (SubscriberPool), the orders (LoadSession).

import ArgumentParser
import Glibc
import Support

struct StreamsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "streams",
    abstract:
      "Measure latency and memory with thousands of depth subscribers. Starts its own nodes."
  )

  @OptionGroup var cluster: TargetOptions

  @Option(help: "Number of subscribers to <symbol>@depth.")
  var subscribers = 10_000

  @Option(help: "Number of subscribers to <symbol>@depth@100ms.")
  var fastSubscribers = 1000

  @Option(help: "Order book changes per second.")
  var rate = 100.0

  @Option(help: "Duration of the measurement, in seconds.")
  var seconds = 20.0

  @OptionGroup var format: OutputOptions

  func validate() throws {
    // All clients connect from one address, which has about 28,000 ephemeral ports.
    guard subscribers > 0, fastSubscribers > 0, subscribers <= 25_000, fastSubscribers <= 25_000,
      subscribers + fastSubscribers <= 25_000
    else {
      throw ValidationError(
        "--subscribers and --fast-subscribers must be positive and total at most 25000")
    }
    guard rate >= 1, rate <= 10_000, seconds >= 1, seconds <= 600 else {
      throw ValidationError("--rate must be 1 to 10000, --seconds 1 to 600")
    }
  }

  func run() throws {
    var options = cluster
    options.spawn = true
    let cluster = try options.open()
    defer { cluster.spawned?.stop() }
    let session = try LoadSession(cluster: cluster, seed: 1)
    guard let leader = cluster.leader(), let process = cluster.spawned?.nodes[leader] else {
      throw BenchError("the cluster has no leader")
    }
    let node = cluster.clients[leader]
    func memory() -> Int { SpawnedNode.residentBytes(of: process.pid) ?? 0 }

    // Warm up first, so that the orders' memory is not attributed to subscribers. The last diff is
    // sent within a second.
    try session.round(plan(seconds: 5), on: [node])
    usleep(1_000_000)
    let before = memory()
    let clients = SubscriberPool(of: node)
    let stream = session.traders.symbols[0].lowercased() + "@depth"
    try clients.open(subscribers, of: stream)
    try clients.open(fastSubscribers, of: stream + "@100ms")
    printStatus("\(clients.count) clients are connected")
    let connected = memory()

    let run = session.prepare(plan(seconds: seconds))
    let done = run.begin(on: [node])
    try clients.read(seconds: seconds + 2)
    try done.wait()
    let after = memory()
    try run.total.requireNoFailures()
    let last = try lastUpdate(Client(node, on: cluster.group.any()), session.traders.symbols[0])
    let perClient = { (bytes: Int) in max(0, bytes - before) / (subscribers + fastSubscribers) }
    print(
      """
      {"command":"streams","rate":\(rate),"seconds":\(seconds),\
      "streams":[\(clients.tallies.map(json).joined(separator: ","))],\
      "complete":\(clients.isComplete(upTo: last)),\
      "bytesPerClient":\(perClient(after)),"bytesPerClientBeforeOrders":\(perClient(connected)),\
      "raised":"\(SpawnedCluster.raised)"}
      """)
    guard clients.isComplete(upTo: last) else {
      throw BenchError("some clients did not receive every diff")
    }
  }

  /// Returns the plan for a round of orders. It uses twice the requested rate, because the load is
  /// spread over two symbols and the clients subscribe to only one.
  private func plan(seconds: Double) -> LoadPlan {
    LoadPlan(connections: 16, rate: 2 * rate, seconds: seconds)
  }

  private func lastUpdate(_ client: Client, _ symbol: String) throws -> Int64 {
    let response = try client.call(publicRequest("/api/v3/depth?symbol=\(symbol)&limit=5")).get()
    guard let last = try JSONValue.parse(response.body)["lastUpdateId"]?.integer else {
      throw BenchError("the node returned no order book")
    }
    return last
  }

  private func json(_ tally: StreamTally) -> String {
    """
    {"name":"\(tally.name)","messages":\(tally.messages),"gaps":\(tally.gaps),"closed":\(tally.closed),\
    \(tally.delays.percentileFields)}
    """
  }
}
