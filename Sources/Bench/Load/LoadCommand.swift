// LoadCommand: `exbench load` measures the latency and throughput of signed orders, in an open loop
// (fixed rate) or a closed loop (fixed concurrency).
//
// Not here: the rounds and their verification (LoadSession).

import ArgumentParser
import Glibc
import Schema

struct LoadCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "load",
    abstract:
      "Send signed orders from 32 accounts on 2 symbols to all nodes; print latencies and rates.")

  @OptionGroup var cluster: TargetOptions

  @Option(help: "Orders per second, for an open loop. Default: a closed loop.")
  var rate: Double?

  @Option(help: "Number of keep-alive connections, spread over the nodes.")
  var connections = 64

  @Option(
    help: """
      Send batches of this many orders and cancels (1 to 20), pipelined over one WebSocket API \
      connection per node. --connections is then the number of batches in flight.
      """)
  var batch: Int?

  @Option(help: "Measured duration of each round, in seconds.")
  var seconds = 10.0

  @Option(help: "Warm-up time before each measurement, in seconds.")
  var warmUp = 1.0

  @Option(help: "Number of rounds. Results are reported per round and as medians.")
  var rounds = 1

  @Option(help: "Seed of the order flow.")
  var seed: UInt64 = 1

  @OptionGroup var format: OutputOptions

  func validate() throws {
    guard rate.map({ $0 > 0 && $0 <= 100_000 }) ?? true else {
      throw ValidationError("--rate must be above 0 and at most 100000")
    }
    guard (1...BatchOrders.itemsMax).contains(batch ?? 1) else {
      throw ValidationError("--batch must be 1 to \(BatchOrders.itemsMax)")
    }
    guard (1...10_000).contains(connections), (1...100).contains(rounds), seconds > 0, warmUp >= 0
    else {
      throw ValidationError(
        "--connections must be 1 to 10000, --rounds 1 to 100, --seconds above 0")
    }
  }

  func run() throws {
    let cluster = try self.cluster.open()
    defer { cluster.spawned?.stop() }
    let session = try LoadSession(cluster: cluster, seed: seed)
    var plan = LoadPlan(
      connections: connections, rate: rate.map { $0 / Double(batch ?? 1) }, seconds: seconds,
      warmUpSeconds: warmUp, batchSize: batch)
    if batch != nil {
      plan.transport = .webSocket
      (plan.connections, plan.inFlight) = (min(connections, cluster.clients.count), connections)
    }
    var progress = ProgressLine("load", total: rounds)
    let results = try (1...rounds).map { number in
      defer { progress.show(number) }
      return try session.round(plan)
    }
    print(report(results, executedShare: try session.verify(), cluster))
  }

  private func report(_ results: [LoadRound], executedShare: Double, _ cluster: Cluster) -> String {
    func json(_ value: Double?) -> String { value.map { "\(rounded($0 * 1000) / 1000)" } ?? "null" }
    func middle(_ values: [Double]) -> Double? { values.isEmpty ? nil : median(values) }
    let perRound = results.map { round in
      let (latency, total) = (round.run.latency, round.run.total)
      return """
        {"ordersPerSecond":\(rounded(round.run.rate)),\(latency.percentileFields),\
        "p90ms":\(latency.milliseconds(90)),\
        "placed":\(total.placed),"fills":\(total.fills),\
        "cancelled":\(total.cancelled),"cancelledTooLate":\(total.cancelledTooLate),\
        "cpuSecondsPer1000":\(json(round.cpuPer1000)),"syncsPer1000":\(json(round.syncsPer1000))}
        """
    }
    let folder = cluster.spawned?.folder
    return """
      {"command":"load","loop":"\(rate == nil ? "closed" : "open")","rate":\(json(rate)),\
      "connections":\(connections),"batch":\(batch.map { "\($0)" } ?? "null"),"nodes":\(cluster.clients.count),\
      "fileSystem":\(folder.map { "\"\(fileSystem(of: $0))\"" } ?? "null"),\
      "raised":"order limits of the bench accounts\(folder == nil ? "" : "; " + SpawnedCluster.raised)",\
      "executedShare":\(json(executedShare)),"failures":0,\
      "medianOrdersPerSecond":\(rounded(median(results.map(\.run.rate)))),\
      "medianP99ms":\(median(results.map { $0.run.latency.milliseconds(99) })),\
      "medianCpuSecondsPer1000":\(json(middle(results.compactMap(\.cpuPer1000)))),\
      "medianSyncsPer1000":\(json(middle(results.compactMap(\.syncsPer1000)).map(rounded))),\
      "rounds":[\(perRound.joined(separator: ","))]}
      """
  }
}

/// Returns the median (the lower one for an even count), or 0 if there are no values.
func median(_ values: [Double]) -> Double {
  let sorted = values.sorted()
  return sorted.isEmpty ? 0 : sorted[(sorted.count - 1) / 2]
}

func rounded(_ value: Double) -> Double { value.rounded() }
