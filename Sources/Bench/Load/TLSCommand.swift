// TLSCommand: `exbench tls` measures the cost of TLS. It runs the same load in turn on three
// clusters: without TLS, with TLS between nodes, and with TLS on every port.
//
// Not here: the load (LoadSession), the nodes (SpawnedCluster).

import ArgumentParser
import Glibc
import NIOPosix
import Wire

struct TLSCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tls",
    abstract:
      "Compare the same load without TLS, with TLS among the nodes, and with TLS on every port.")

  @OptionGroup var cluster: TargetOptions

  @Option(help: "Number of keep-alive connections, spread over the nodes.")
  var connections = 64

  @Option(help: "Measured duration of each round, in seconds.")
  var seconds = 5.0

  @Option(help: "Number of closed-loop rounds per cluster, and of rounds at --rate.")
  var rounds = 5

  @Option(help: "Orders per second in the rounds that compare latency.")
  var rate = 500.0

  func validate() throws {
    guard (1...1000).contains(connections), (1...100).contains(rounds), seconds > 0, seconds <= 600,
      rate >= 1, rate <= 100_000
    else {
      throw ValidationError(
        "--connections must be 1 to 1000, --rounds 1 to 100, --seconds above 0 and at most 600, --rate 1 to 100000"
      )
    }
  }

  func run() throws {
    let folder = cluster.makeDataDirectory()
    let (certificate, key) = (folder + "/certificate.pem", folder + "/key.pem")
    try Self.makeCertificate(certificate, key)
    setenv("CASTLE_CA", certificate, 1)
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    var sides: [Side] = []
    defer { for side in sides { side.cluster.spawned?.stop() } }
    for (name, tls) in [
      ("plain", .none), ("peers", .peers), ("all", .all(certificate: certificate, key: key)),
    ] as [(String, SpawnedTLS)] {
      sides.append(try Side(name: name, cluster: cluster.spawnCluster(group, tls: tls)))
    }
    var progress = ProgressLine("tls", total: 2 * rounds * sides.count)
    for number in 0..<2 * rounds {
      // Rotate the order so that no cluster always runs first.
      for at in sides.indices {
        let side = (at + number) % sides.count
        let plan = LoadPlan(
          connections: connections, rate: number < rounds ? nil : rate, seconds: seconds,
          warmUpSeconds: 1)
        try sides[side].round(plan)
        progress.show(number * sides.count + at + 1)
      }
    }
    for side in sides { try side.session.verify() }
    let reports = sides.map { $0.json(against: sides[0]) }.joined(separator: ",")
    print(
      """
      {"command":"tls","connections":\(connections),"rounds":\(rounds),"rate":\(rate),\(reports)}
      """)
  }

  /// Creates a self-signed certificate for 127.0.0.1 with `openssl`.
  private static func makeCertificate(_ certificate: String, _ key: String) throws {
    let maker = SpawnedNode(
      executable: "/usr/bin/openssl",
      arguments: [
        "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days",
        "2",
        "-subj", "/CN=exbench", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out",
        certificate,
      ], logPath: certificate + ".log")
    try maker.start()
    maker.kill(0)
    guard readFile(certificate)?.isEmpty == false, chmod(key, 0o600) == 0 else {
      throw BenchError("openssl did not create a certificate; see \(certificate).log")
    }
  }
}

/// One of the compared clusters and its results.
private struct Side {
  let name: String
  let cluster: Cluster
  let session: LoadSession
  private var speeds: [Double] = []
  private var cpu: [Double] = []
  /// The latencies of the fixed-rate rounds, in milliseconds.
  private var p50s: [Double] = []
  private var p99s: [Double] = []

  init(name: String, cluster: Cluster) throws {
    self.name = name
    self.cluster = cluster
    session = try LoadSession(cluster: cluster, seed: 1)
  }

  mutating func round(_ plan: LoadPlan) throws {
    let round = try session.round(plan)
    guard plan.rate == nil else {
      p50s.append(round.run.latency.milliseconds(50))
      p99s.append(round.run.latency.milliseconds(99))
      return
    }
    speeds.append(round.run.rate)
    cpu += [round.cpuPer1000].compactMap { $0 }
  }

  /// Returns JSON with this cluster's medians and the medians of its per-round ratios to `other`.
  func json(against other: Side) -> String {
    func ratio(_ own: [Double], _ others: [Double]) -> Double {
      rounded(1000 * median(zip(own, others).map { $0 / $1 })) / 1000
    }
    return """
      "\(name)":{"ordersPerSecond":\(rounded(median(speeds))),\
      "cpuSecondsPer1000":\(rounded(median(cpu) * 1000) / 1000),\
      "p50ms":\(median(p50s)),"p99ms":\(median(p99s)),"speedRatio":\(ratio(speeds, other.speeds)),\
      "cpuRatio":\(ratio(cpu, other.cpu)),"p50Ratio":\(ratio(p50s, other.p50s)),"p99Ratio":\(ratio(p99s, other.p99s))}
      """
  }
}
