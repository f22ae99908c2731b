// RepairSession: the phases of `exbench repair` and its report.
//
// Not here: options (RepairCommand), orders (LoadGenerator).

import Glibc
import NIOCore

/// Runs the phases of the repair benchmark on one cluster.
final class RepairSession {
  /// The longest measurement. `usleep` accepts no more.
  static let loadSecondsMax = Double(UInt32.max / 1_000_000)

  private let cluster: Cluster
  private let spawned: SpawnedCluster
  private let load: LoadSession
  private let rate: Double
  private var parts: [String] = []

  init(cluster: Cluster, rate: Double) throws {
    guard let spawned = cluster.spawned else { throw BenchError("repair requires spawned nodes") }
    self.cluster = cluster
    self.spawned = spawned
    self.rate = rate
    load = try LoadSession(cluster: cluster, seed: 1)
  }

  /// The report as a JSON object.
  var report: String {
    """
    {"command":"repair","rate":\(rate),"fileSystem":"\(fileSystem(of: spawned.folder))",\
    \(parts.joined(separator: ","))}
    """
  }

  // MARK: Steps

  /// Sends orders in a closed loop until the state's files reach the given size or the time runs
  /// out.
  func fill(mebibytes: Int, seconds: Double) throws {
    let start = monotonicSeconds()
    let plan = LoadPlan(transport: .webSocket, connections: 6, inFlight: 768, seconds: seconds)
    var progress = ProgressLine("fill (MiB)", total: mebibytes)
    let result = try underLoad(plan, nodes: [0, 1, 2]) {
      while monotonicSeconds() - start < seconds {
        let size = stateBytes() >> 20
        progress.show(min(size, mebibytes))
        if size >= mebibytes { return }
        usleep(500_000)
      }
    }
    try cluster.waitUntilCaughtUp(seconds: 60)
    parts.append(
      """
      "fill":{"stateMib":\(stateBytes() >> 20),"orders":\(result.total.placed),\
      "seconds":\(rounded(monotonicSeconds() - start))}
      """)
  }

  /// Measures the baseline latency.
  func measureBaseline(seconds: Double) throws {
    let before = pauses()
    let watch = StallDetector()
    let result = try underLoad(steady, nodes: [0, 1, 2]) { usleep(UInt32(seconds * 1e6)) }
    parts.append("\"usual\":{\(latency(result)),\(pauses(since: before)),\(watch.end())}")
  }

  /// Measures latency while the leader takes snapshots.
  func measureSnapshots(_ count: Int) throws {
    let leader = try waitForLeader()
    let before = pauses()
    let watch = StallDetector()
    var made: [String] = []
    let result = try underLoad(steady, nodes: [0, 1, 2]) {
      for _ in 0..<count {
        usleep(2_000_000)
        let start = monotonicSeconds()
        let saved = try cluster.admin(
          at: leader, "POST", "/admin/v1/snapshots", "{}", timeout: .seconds(300))
        let took = monotonicSeconds() - start
        made.append(
          "{\"bytes\":\(saved["bytes"]?.integer ?? 0),\"ms\":\(rounded(took * 1000))}")
      }
      usleep(1_000_000)
    }
    parts.append(
      """
      "snapshots":{"made":[\(made.joined(separator: ","))],\(latency(result)),\
      \(pauses(since: before)),\(watch.end())}
      """)
  }

  /// Kills a follower permanently and measures its replacement, from the start of the new, empty
  /// node.
  ///
  /// In production each node has its own machine, but here they share one. To compensate, the old
  /// node is killed before the measurement, so that releasing its memory has no effect, and the new
  /// node runs at the lowest CPU priority.
  func measureReplacement() throws {
    let leader = try waitForLeader()
    let victim = (leader + 1) % 3
    let staying = [leader, (leader + 2) % 3]
    var times = (voter: 0.0, ready: 0.0)
    var added: Cluster?
    spawned.nodes[victim].kill(SIGKILL)
    usleep(5_000_000)
    let watch = StallDetector()
    let result = try underLoad(steady, nodes: staying) {
      let start = monotonicSeconds()
      let node = try spawned.addNode()
      node.process.lowerPriority()
      let id = spawned.nodes.count
      var rejection = ""
      // On a busy machine, a process with the lowest priority can take minutes to start.
      try eventually("the leader did not accept the replacement: \(rejection)", seconds: 180) {
        do {
          let body = "{\"id\":\(victim + 1),\"with\":\(id)}"
          _ = try cluster.admin(at: leader, "POST", "/admin/v1/members/replace", body)
          return true
        } catch {
          rejection = "\(error)"
          return false
        }
      }
      try eventually("the new node did not become a voter", seconds: 600) {
        let members = try? cluster.admin(at: leader, "GET", "/admin/v1/members").elements
        let ids = members?.filter { $0["standing"]?.text == "voter" }
          .map { $0["id"]?.integer ?? 0 }
        return ids?.sorted() == (staying.map { Int64($0 + 1) } + [Int64(id)]).sorted()
      }
      times.voter = monotonicSeconds() - start
      let present = Cluster(
        clients: staying.map { cluster.clients[$0] } + [node.client],
        admins: staying.map { cluster.admins[$0] } + [node.admin], token: cluster.token,
        spawned: nil, group: cluster.group)
      try eventually("the new node did not become ready", seconds: 60) {
        present.state(2)?.ready ?? false
      }
      times.ready = monotonicSeconds() - start
      added = present
    }
    // The new node still has the lowest priority.
    try added?.waitUntilCaughtUp(seconds: 180)
    try added?.checkStateHashes()
    let log = readText("\(spawned.folder)/node\(spawned.nodes.count).log") ?? ""
    parts.append(
      """
      "replacement":{"voterAfterSeconds":\(hundredths(times.voter)),\
      "readyAfterSeconds":\(hundredths(times.ready)),\
      "bySnapshot":\(log.contains("fetching a snapshot")),\(latency(result)),\
      \(watch.end())}
      """)
  }

  // MARK: Helpers

  private var steady: LoadPlan {
    LoadPlan(connections: 32, rate: rate, seconds: Self.loadSecondsMax)
  }

  /// Runs `body` while some of the nodes are under load. Throws if any request fails.
  private func underLoad(_ plan: LoadPlan, nodes: [Int], _ body: () throws -> Void) throws
    -> LoadGenerator
  {
    let run = load.prepare(plan)
    let done = run.begin(on: nodes.map { cluster.clients[$0] })
    let outcome = Result { try body() }
    run.end()
    try done.wait()
    try outcome.get()
    try run.total.requireNoFailures()
    return run
  }

  private func latency(_ run: LoadGenerator) -> String {
    """
    "seconds":\(hundredths(run.measuredSeconds)),"orders":\(run.latency.totalCount),\(run.latency.percentileFields)
    """
  }

  /// Returns each node's count of apply pauses and of apply iterations longer than 10 ms.
  private func pauses() -> [(waits: Double, turns: Double)] {
    (0..<3).map { i in (slowCount(i, "apply_pause_seconds"), slowCount(i, "apply_seconds")) }
  }

  private func slowCount(_ node: Int, _ name: String) -> Double {
    let all = cluster.metric("castle_\(name)_count", of: node) ?? 0
    return all - (cluster.metric("castle_\(name)_bucket{le=\"0.01\"}", of: node) ?? all)
  }

  private func pauses(since before: [(waits: Double, turns: Double)]) -> String {
    let now = pauses()
    let waits = zip(now, before).map { "\(Int($0.waits - $1.waits))" }
    let turns = zip(now, before).map { "\(Int($0.turns - $1.turns))" }
    return """
      "applyPausesAbove10ms":[\(waits.joined(separator: ","))],\
      "applyTurnsAbove10ms":[\(turns.joined(separator: ","))]
      """
  }

  private func waitForLeader() throws -> Int {
    var found: Int?
    try eventually("no leader", seconds: 30) {
      found = cluster.leader()
      return found != nil
    }
    return found ?? 0
  }

  private func eventually(
    _ complaint: @autoclosure () -> String, seconds: Double, _ check: () throws -> Bool
  ) throws {
    let end = monotonicSeconds() + seconds
    while try !check() {
      guard monotonicSeconds() < end else { throw BenchError(complaint()) }
      usleep(20_000)
    }
  }

  /// Returns the total size of the first node's table files.
  private func stateBytes() -> Int {
    let path = "\(spawned.folder)/node1/state"
    guard let directory = opendir(path) else { return 0 }
    defer { closedir(directory) }
    var sum = 0
    while let entry = readdir(directory) {
      let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
        pointer.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      var facts = stat()
      if name.hasSuffix(".sst") || name.hasSuffix(".seg"), stat("\(path)/\(name)", &facts) == 0 {
        sum += Int(facts.st_size)
      }
    }
    return sum
  }
}

private func hundredths(_ value: Double) -> Double { (value * 100).rounded() / 100 }
