// LoadSession: runs several rounds of load with the same traders, and verifies their orders on every node.
//
// Not here: sending requests (LoadGenerator), reading the orders back (Verification).

import NIOCore
import Support

/// A finished round of load.
struct LoadRound {
  let run: LoadGenerator
  /// The round's acknowledged orders, with the monotonic times of their responses.
  let orders: [(order: FlowOrder, respondedAt: Double)]
  /// The CPU seconds of all nodes per 1,000 requests, if exbench started them.
  let cpuPer1000: Double?
  let syncsPer1000: Double?
}

/// The traders and rounds of one load test: 32 accounts on 2 symbols.
final class LoadSession {
  let traders: Traders
  private let cluster: Cluster
  private var seed: UInt64
  private var previous: LoadGenerator?
  private var acknowledged: [AcknowledgedOrder] = []
  private var fills = 0

  init(cluster: Cluster, seed: UInt64) throws(BenchError) {
    (self.cluster, self.seed) = (cluster, seed)
    traders = try Traders.create(on: cluster, accounts: 32, symbols: 2)
  }

  /// Creates a round without starting it. The previous round must have finished. `verify` fails after a round that
  /// was run this way, because its orders are not kept.
  func prepare(_ plan: LoadPlan) -> LoadGenerator {
    let run = LoadGenerator(
      plan, traders: traders, seed: seed, after: previous?.flow.lastNumber ?? 0,
      on: cluster.group.any())
    (seed, previous) = (seed &+ 1, run)
    return run
  }

  /// Runs one round against `nodes`, or all nodes by default. Throws if any request failed.
  @discardableResult func round(_ plan: LoadPlan, on nodes: [NodeURL]? = nil) throws -> LoadRound {
    let run = prepare(plan)
    var orders: [(order: FlowOrder, respondedAt: Double)] = []
    run.onAcknowledged = { if !$0.isCancelled { orders.append(($0, $1)) } }
    let before = usage()
    try run.begin(on: nodes ?? cluster.clients).wait()
    let after = usage()
    try run.total.requireNoFailures()
    func per1000(_ first: Double?, _ last: Double?) -> Double? {
      guard let first, let last else { return nil }
      return (last - first) / Double(max(1, run.total.executed)) * 1000
    }
    acknowledged += orders.map { order, _ in
      AcknowledgedOrder(account: Int(order.account), symbol: Int(order.symbol), id: Int64(order.id))
    }
    fills += run.total.fills
    return LoadRound(
      run: run, orders: orders, cpuPer1000: per1000(before.cpu, after.cpu),
      syncsPer1000: per1000(before.syncs, after.syncs))
  }

  /// Verifies the acknowledged orders and fills on every node.
  ///
  /// - Returns: the share of the orders that traded.
  @discardableResult func verify() throws(BenchError) -> Double {
    try cluster.waitUntilCaughtUp(seconds: 30)
    let verification = Verification(
      signers: traders.accounts.map(\.signer), symbols: traders.symbols)
    var executedShare = 0.0
    for address in cluster.clients {
      let client = Client(address, on: cluster.group.any())
      let counts = try verification.check(client, acknowledged: acknowledged, fills: fills)
      executedShare = Double(counts.executed) / Double(max(1, counts.orders))
    }
    guard executedShare >= 0.5 else {
      throw BenchError(
        "only \(Int(executedShare * 100)) % of the orders traded; at least half must")
    }
    try cluster.checkStateHashes()
    return executedShare
  }

  /// Returns the CPU seconds of all spawned nodes, and the log syncs of all nodes.
  private func usage() -> (cpu: Double?, syncs: Double?) {
    let cpu = cluster.spawned?.nodes.compactMap { SpawnedNode.cpuSeconds(of: $0.pid) }.reduce(0, +)
    return (cpu, cluster.metric("castle_log_syncs_total"))
  }
}
