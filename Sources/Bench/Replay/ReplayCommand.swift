// ReplayCommand: `exbench replay FILE...` replays recorded Binance data through a cluster and
// checks every node.
//
// Not here: the steps (Player), the comparisons (ReplayChecks), the files (Recording).

import ArgumentParser
import Glibc
import NIOCore
import Support

struct ReplayCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "replay",
    abstract:
      "Replay recorded Binance data on a cluster and verify its books, tickers and fills.")

  @OptionGroup var cluster: TargetOptions

  @Argument(help: "Recordings (.jsonl or .jsonl.gz).")
  var files: [String] = []

  @Option(help: "Generate a recording with this many diffs instead of reading a file.")
  var generate: Int?

  @Option(help: "Seed of a generated recording.")
  var seed: UInt64 = 1

  @Option(help: "Replay only this many seconds of each recording (0: all).")
  var seconds = 0

  @Option(help: "Kill the leader at this interval, for example 30s. Requires --spawn.")
  var killLeaderEvery: String?

  @Option(
    help: ArgumentHelp("Inject a bug into the replay to test its checks.", visibility: .hidden))
  var plant: String = "none"

  @OptionGroup var format: OutputOptions

  func validate() throws { try require("generate", generate ?? 1, in: 1...100_000_000) }

  func run() throws {
    guard let fault = InjectedBug(rawValue: plant) else {
      throw ValidationError("--plant must be one of \(InjectedBug.allCases.map(\.rawValue))")
    }
    let interval = try killInterval()
    guard !files.isEmpty || generate != nil else {
      throw ValidationError("specify a FILE or --generate N")
    }
    let cluster = try self.cluster.open()
    defer { cluster.spawned?.stop() }
    if interval != nil, cluster.spawned == nil {
      throw ValidationError(
        "--kill-leader-every needs --spawn, because exbench kills only nodes that it started")
    }
    var results: [String] = []
    for recording in try recordings() {
      let replay = ReplayRun(cluster: cluster, killEvery: interval, fault: fault)
      results.append(try replay.play(recording))
    }
    print(
      """
      {"command":"replay","spawned":\(cluster.spawned != nil),\
      "raised":"\(cluster.spawned == nil ? "by the operator" : SpawnedCluster.raised)",\
      "recordings":[\(results.joined(separator: ","))]}
      """)
  }

  private func recordings() throws -> [Recording] {
    if let generate {
      var generator = RecordingGenerator(seed: seed)
      let path = "/tmp/castle-recording-\(getpid()).jsonl"
      try writeText(path, generator.text(diffs: generate))
      defer { unlink(path) }
      return [try Recording(path: path)]
    }
    return try files.map { try Recording(path: $0, secondsMax: seconds) }
  }

  private func killInterval() throws -> Double? {
    guard let text = killLeaderEvery else { return nil }
    let digits = text.hasSuffix("s") ? String(text.dropLast()) : text
    guard let seconds = Double(digits), seconds > 0 else {
      throw ValidationError("--kill-leader-every takes seconds, for example 30s")
    }
    return seconds
  }
}

/// The replay of one recording on one cluster.
struct ReplayRun {
  let cluster: Cluster
  let killEvery: Double?
  let fault: InjectedBug

  /// Replays and checks a recording, and returns the result as JSON. Throws on the first mismatch.
  func play(_ recording: Recording) throws(BenchError) -> String {
    let symbol = "R" + recording.symbol
    let player = try prepare(symbol)
    let loop = cluster.group.any()
    let nodes = cluster.clients.enumerated().map { i, address in
      WatchedNode(name: "node \(i + 1)", address: address, symbol: symbol, on: loop)
    }
    for node in nodes { try node.connect() }
    var checks = ReplayChecks()
    var progress = ProgressLine("replay \(symbol)", total: recording.steps.count)
    var killer = LeaderKiller(cluster: cluster, every: killEvery)
    let started = monotonicSeconds()
    var diffs = 0
    for (number, step) in recording.steps.enumerated() {
      progress.show(number + 1)
      try killer.poll()
      switch step {
      case .trade(let price, let quantity, let buyerIsMaker):
        try player.trade(price: price, quantity: quantity, buyerIsMaker: buyerIsMaker)
      case .diff(let update, let bids, let asks):
        try player.diff(bids: bids, asks: asks)
        checks.name(bids: bids, asks: asks)
        diffs += 1
        let alive = killer.alive(nodes)
        try checks.compareTop(recording, update: update, index: player.lastIndex, on: alive)
        if diffs % 100 == 0 {
          try checks.compareBook(player.target, index: player.lastIndex, on: alive)
        }
      }
    }
    try killer.finish()
    if case .diff? = recording.steps.last {
      try checks.compareBook(player.target, index: player.lastIndex, on: nodes)
    }
    try cluster.checkStateHashes()
    for node in nodes { node.disconnect() }
    return report(
      recording, symbol, player, checks, diffs: diffs, kills: killer.kills,
      seconds: monotonicSeconds() - started, messages: nodes.map(\.messages))
  }

  private func prepare(_ symbol: String) throws(BenchError) -> Player {
    let known = try cluster.admin("GET", "/admin/v1/symbols")
    let names = (known["symbols"] ?? known).elements?.compactMap { $0["name"]?.text } ?? []
    let client = Client(cluster.clients[0], on: cluster.group.any())
    if names.contains(symbol) {
      let request = publicRequest("/api/v3/depth?symbol=\(symbol)")
      guard case .success(let response) = client.call(request),
        let json = try? JSONValue.parse(response.body),
        json["bids"]?.elements?.isEmpty == true, json["asks"]?.elements?.isEmpty == true
      else { throw BenchError("the book of \(symbol) is not empty: replay needs an empty one") }
    } else {
      try cluster.addSymbol(symbol, base: "BTC", quote: "USDT", tick: "0.01", step: "0.00000001")
    }
    let stamp = wallMilliseconds()
    let funds = [("BTC", "10000000"), ("USDT", "3000000000")]
    let maker = try cluster.openAccount("replay-maker-\(stamp)", funds: funds)
    let taker = try cluster.openAccount("replay-taker-\(stamp)", funds: funds)
    try cluster.waitUntilCaughtUp(seconds: 30)
    return Player(
      symbol: symbol, maker: maker, taker: taker,
      clients: cluster.clients.map { Client($0, on: cluster.group.any(), width: 16) }, fault: fault)
  }

  private func report(
    _ recording: Recording, _ symbol: String, _ player: Player, _ checks: ReplayChecks, diffs: Int,
    kills: Int, seconds: Double, messages: [Int]
  ) -> String {
    let counts = player.counts
    return """
      {"symbol":"\(symbol)","diffs":\(diffs),"topsEqual":\(checks.topsCompared),\
      "topsLeftOut":\(checks.topsSkipped),"booksEqual":\(checks.booksCompared),\
      "fills":\(counts.fills),"volume":"\(Decimal.text(counts.volume, scale: 8))",\
      "exact":\(counts.exact),"better":\(counts.better),"partial":\(counts.partial),\
      "none":\(counts.none),"requests":\(player.requestsSent),"openOrders":\(player.openOrders),\
      "leaderKills":\(kills),"streamMessages":\(messages),"seconds":\((seconds * 10).rounded() / 10),\
      "differences":0}
      """
  }
}

/// Periodically kills the leader and restarts it shortly afterwards.
struct LeaderKiller {
  private let cluster: Cluster
  private let every: Double?
  private(set) var kills = 0
  private var next: Double
  private var down: (node: Int, since: Double)?

  init(cluster: Cluster, every: Double?) {
    self.cluster = cluster
    self.every = every
    next = monotonicSeconds() + (every ?? 0)
  }

  /// Kills the leader or restarts the killed node, if either is due.
  mutating func poll() throws(BenchError) {
    guard let every, let spawned = cluster.spawned else { return }
    let now = monotonicSeconds()
    if let down {
      if now - down.since > 1.5 {
        try spawned.nodes[down.node].start()
        self.down = nil
        // On a slow machine, the restart could otherwise take the whole interval, and the replay would hardly advance.
        try cluster.waitUntilCaughtUp(seconds: 60)
        next = monotonicSeconds() + every
      }
    } else if now >= next, let leader = cluster.leader() {
      spawned.nodes[leader].kill(SIGKILL)
      kills += 1
      down = (leader, now)
    }
  }

  /// Returns the nodes that are currently running.
  func alive(_ nodes: [WatchedNode]) -> [WatchedNode] {
    nodes.enumerated().filter { $0.offset != down?.node }.map(\.element)
  }

  /// Restarts the killed node, if any, and waits until all nodes have caught up.
  mutating func finish() throws(BenchError) {
    if let down, let spawned = cluster.spawned { try spawned.nodes[down.node].start() }
    down = nil
    if every != nil { try cluster.waitUntilCaughtUp(seconds: 60) }
  }
}
