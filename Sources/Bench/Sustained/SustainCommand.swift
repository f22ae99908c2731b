// SustainCommand: `exbench sustain` generates load for minutes or hours, at little cost in CPU.
//
// Not here: sending requests (LoadGenerator), checking the orders afterwards (CheckOrdersCommand).

import ArgumentParser
import NIOCore
import Support

/// The shape of a sustained load.
struct SustainOptions: ParsableArguments {
  @Option(help: "Duration of the load, in seconds.")
  var seconds = 600

  @Option(help: "Requests per second. Default: as many as the connections allow.")
  var rate: Double?

  @Flag(help: "Use REST instead of the WebSocket API.")
  var rest = false

  @Option(
    help: """
      Use FIX instead of the WebSocket API, at these order entry addresses (HOST:PORT, comma \
      separated). Uses TLS if the client URLs do. Implies --pin-accounts.
      """)
  var fix: String?

  @Flag(help: "With --fix, request acknowledgements only, instead of every execution report.")
  var fixAcks = false

  @Flag(help: "Give each connection one account of its own, as FIX does. Overrides --accounts.")
  var pinAccounts = false

  @Option(help: "Number of connections, spread over the nodes.")
  var connections = 6

  @Option(help: "Maximum number of outstanding requests per connection.")
  var window = 256

  @Option(help: "Number of accounts.")
  var accounts = 32

  @Option(help: "Number of symbols.")
  var symbols = 2

  @Option(help: "Percentage of requests that are signed reads.")
  var readPercent = 0

  @Option(help: "Seconds between bursts, during which --rate does not apply. Default: no bursts.")
  var burstEvery: Double?

  @Option(help: "Maximum duration of a burst, in seconds.")
  var burstSeconds = 5.0

  @Option(help: "Number of admitted requests that ends a burst early.")
  var burstRequests = 100_000

  @Option(
    help: """
      Number of market stream clients that check for gaps, spread over the nodes. With any, each \
      WebSocket API connection also receives one account's user data.
      """)
  var watchers = 0

  @Flag(help: "Print one JSON line per second before the result.")
  var samples = false

  @Option(help: "The samples' latency covers intervals of this many seconds.")
  var interval = 60

  @Option(help: "Seed of the order flow.")
  var seed: UInt64 = 1

  var isPinned: Bool { pinAccounts || fix != nil }
  var accountCount: Int { isPinned ? connections : accounts }

  var plan: LoadPlan {
    var plan = LoadPlan(
      transport: rest ? .rest : .webSocket, connections: connections,
      inFlight: connections * window,
      rate: rate, seconds: Double(seconds), pinsAccounts: isPinned, readPercent: readPercent,
      dropsOverdue: true, watchers: watchers, sampleInterval: samples ? interval : nil)
    if let addresses = fix.flatMap(NodeURL.list) {
      plan.transport = .fix(addresses, acknowledgementsOnly: fixAcks)
    }
    plan.bursts = burstEvery.map {
      LoadPlan.Bursts(period: $0, seconds: burstSeconds, requests: burstRequests)
    }
    return plan
  }

  func validate() throws {
    let limits: [(flag: String, value: Int, range: ClosedRange<Int>)] = [
      ("seconds", seconds, 1...604_800), ("connections", connections, 1...1000),
      ("window", window, 1...1024), ("accounts", accounts, 2...10_000),
      ("symbols", symbols, 1...100), ("read-percent", readPercent, 0...90),
      ("burst-requests", burstRequests, 1...1_000_000_000), ("watchers", watchers, 0...1000),
      ("interval", interval, 1...604_800),
    ]
    for (flag, value, range) in limits { try require(flag, value, in: range) }
    guard (1...1_000_000).contains(rate ?? 1) else {
      throw ValidationError("--rate must be 1 to 1000000")
    }
    guard burstEvery.map({ rate != nil && $0 >= 1 && $0 > burstSeconds }) ?? true else {
      throw ValidationError("--burst-every needs --rate, and must exceed 1 and --burst-seconds")
    }
    guard !isPinned || (connections >= 2 && readPercent == 0) else {
      throw ValidationError("--fix and --pin-accounts need 2 or more connections and no reads")
    }
    guard fix == nil ? !fixAcks : !rest else {
      throw ValidationError("--fix-acks needs --fix, and --fix cannot be combined with --rest")
    }
    if let fix, NodeURL.list(fix) == nil {
      throw ValidationError("invalid --fix '\(fix)'; expected HOST:PORT, comma separated")
    }
  }
}

struct SustainCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "sustain",
    abstract: "Send pipelined orders and cancels for a long time, through overload and failover.")

  @OptionGroup var cluster: TargetOptions
  @OptionGroup var load: SustainOptions

  @Option(help: "Number of depth subscribers on the first node, whose delay is measured. No TLS.")
  var subscribers = 0

  @Option(help: "Directory in which to record acknowledged orders, for 'exbench check-orders'.")
  var journal: String?

  @Flag(help: "Exit with 0 even if requests failed or streams had gaps. Shedding is no failure.")
  var allowFailures = false

  @OptionGroup var format: OutputOptions

  func validate() throws {
    guard (0...25_000).contains(subscribers) else {
      throw ValidationError("--subscribers must be 0 to 25000")
    }
    guard load.fix == nil || !cluster.spawn else {
      throw ValidationError("spawned nodes have no FIX port; use --fix with --urls")
    }
  }

  func run() throws {
    let cluster = try self.cluster.open()
    defer { cluster.spawned?.stop() }
    var traders = try Traders.create(
      on: cluster, accounts: load.accountCount, symbols: load.symbols)
    if load.fix != nil { try traders.addFIXKeys(on: cluster) }
    let pool = SubscriberPool(of: cluster.clients[0])
    if subscribers > 0 {
      try pool.open(subscribers, of: traders.symbols[0].lowercased() + "@depth@100ms")
    }
    let journal = try journal.map { try OrderJournal(directory: $0, traders: traders) }
    let run = LoadGenerator(load.plan, traders: traders, seed: load.seed, on: cluster.group.any())
    if let journal {
      run.onAcknowledged = { order, _ in journal.record(order) }
      run.onSecond = journal.flush
    }
    let done = run.begin(on: cluster.clients)
    if subscribers > 0 { try pool.read(seconds: Double(load.seconds)) }
    try done.wait()
    let depth = pool.tallies.first
    print(report(run, depth: depth))
    let total = run.total
    let gaps = total.streamGaps + (depth.map { $0.gaps + $0.closed } ?? 0)
    guard allowFailures || total.failed + total.unanswered + gaps == 0 else {
      throw BenchError(
        "\(total.failed) requests failed, \(total.unanswered) had no response, and streams had "
          + "\(gaps) gaps; first error: \(total.firstError ?? "none")")
    }
  }

  private func report(_ run: LoadGenerator, depth: StreamTally?) -> String {
    var json = JSONWriter()
    json.object { json in
      json.field("command", "sustain")
      json.field("seconds", load.seconds)
      json.field("emptySeconds", run.emptySeconds)
      run.total.write(to: &json)
      json.percentiles(of: run.latency)
      json.key("place")
      json.object { $0.percentiles(of: run.orderLatency) }
      guard let depth else { return }
      json.key("depth")
      json.object { json in
        json.field("messages", depth.messages)
        json.field("gaps", depth.gaps)
        json.field("closed", depth.closed)
        json.percentiles(of: depth.delays)
      }
    }
    return String(decoding: json.bytes, as: UTF8.self)
  }
}
