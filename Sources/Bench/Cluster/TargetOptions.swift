// TargetOptions: the flags that tell an exbench command which nodes to use or start.

import ArgumentParser
import Disk
import Glibc
import NIOPosix
import Support
import Wire

/// The target nodes. Without `--spawn`, they come from the flags or `CASTLE_*` environment
/// variables.
struct TargetOptions: ParsableArguments {
  @Flag(help: "Start three nodes in a new directory and stop them at the end.")
  var spawn = false

  @Option(help: "Directory for the spawned nodes' data. Must be on a disk, not tmpfs.")
  var dataDir: String = "data/bench"

  @Option(help: "Path of the exnode binary to spawn. Default: next to exbench.")
  var exnode: String?

  @Option(help: "Delay that spawned nodes add to each log sync, in microseconds.")
  var addedSyncUs = 0

  @Option(help: "Client URLs of the nodes, comma separated. Default: $CASTLE_URLS.")
  var urls: String?

  @Option(help: "Admin URLs of the nodes, comma separated. Default: $CASTLE_ADMIN_URLS.")
  var adminUrls: String?

  @Option(help: "File with the admin token. Default: $CASTLE_ADMIN_TOKEN_FILE.")
  var adminTokenFile: String?

  @Option(
    help: "Trusted CA certificates (PEM) for https URLs. Default: $CASTLE_CA, or the system's."
  )
  var ca: String?

  /// Connects to or starts the cluster, and waits until it is ready.
  func open() throws -> Cluster {
    if let ca { setenv("CASTLE_CA", ca, 1) }
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    if spawn { return try spawnCluster(group) }
    guard let clients = (urls ?? environment("CASTLE_URLS")).flatMap({ NodeURL.list($0) }) else {
      throw BenchError("no nodes specified; pass --urls, set CASTLE_URLS, or use --spawn")
    }
    guard let admins = (adminUrls ?? environment("CASTLE_ADMIN_URLS")).flatMap({ NodeURL.list($0) })
    else { throw BenchError("no admin URLs specified; pass --admin-urls or set CASTLE_ADMIN_URLS") }
    if let plain = admins.first(where: { !$0.isSecure && !$0.isLoopback }) {
      throw BenchError("\(plain) would carry the admin token in clear; use an https URL")
    }
    guard admins.count >= clients.count else {
      throw BenchError(
        "--urls has \(clients.count) nodes, but --admin-urls has \(admins.count); list the same nodes in both"
      )
    }
    guard let file = adminTokenFile ?? environment("CASTLE_ADMIN_TOKEN_FILE"),
      let bytes = readFile(file)
    else { throw BenchError("no readable admin token file; pass --admin-token-file") }
    let token: String
    do { token = try PlainText(file: bytes).firstNonBlankLine } catch {
      throw BenchError("the admin token file \(file) \(error)")
    }
    let cluster = Cluster(
      clients: clients, admins: admins, token: token, spawned: nil, group: group)
    try cluster.waitUntilCaughtUp(seconds: 30)
    return cluster
  }

  /// Creates `dataDir` and its parents, and returns its path.
  func makeDataDirectory() -> String {
    var path = ""
    for part in dataDir.split(separator: "/", omittingEmptySubsequences: false) {
      path += path.isEmpty && !dataDir.hasPrefix("/") ? String(part) : "/" + part
      _ = mkdir(path, 0o700)
    }
    return dataDir
  }

  /// Starts three nodes and waits until they are ready.
  func spawnCluster(
    _ group: MultiThreadedEventLoopGroup, tls: SpawnedTLS = .peers
  ) throws -> Cluster {
    let folder = "\(makeDataDirectory())/\(wallMilliseconds())"
    let spawned = try SpawnedCluster(
      executable: exnode ?? executableDirectory() + "/exnode", folder: folder, nodeCount: 3,
      addedSyncMicroseconds: addedSyncUs, tls: tls)
    let cluster = Cluster(
      clients: spawned.clients, admins: spawned.admins, token: spawned.token, spawned: spawned,
      group: group)
    do {
      try cluster.waitUntilCaughtUp(seconds: 30)
    } catch {
      spawned.stop()
      throw BenchError("\(error); see \(folder)/node1.log")
    }
    return cluster
  }

  private func environment(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
}
