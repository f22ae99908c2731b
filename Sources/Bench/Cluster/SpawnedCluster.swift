// SpawnedCluster: a loopback cluster that exbench starts itself, in its own directory.
//
// The nodes run with raised rate limits, because verification makes many reads. The report lists
// the raised limits.
// Not here: sending requests to the nodes (Cluster).

import Glibc
import Support
import Wire

/// The connections of a spawned cluster that use TLS.
enum SpawnedTLS {
  /// No TLS and no cluster secret.
  case none
  case peers
  /// TLS on the peer, client and admin ports, with this certificate and key for the last two.
  case all(certificate: String, key: String)
}

/// A cluster whose processes exbench owns, so that it can kill and restart them.
final class SpawnedCluster {
  let folder: String
  private(set) var nodes: [SpawnedNode] = []
  private let executable: String
  private let peers: [String]
  private let addedSyncMicroseconds: Int
  private let tls: SpawnedTLS
  let clients: [NodeURL]
  let admins: [NodeURL]
  let token: String
  /// The limits raised above their defaults, for the report.
  static let raised = """
    request weight 1000000000/min, raw requests 1000000000/5 min, stream messages 100000/s, \
    WebSockets per address 1000000
    """

  /// Writes the secrets and starts the nodes. `addedSyncMicroseconds` delays every log sync.
  init(
    executable: String, folder: String, nodeCount: Int, addedSyncMicroseconds: Int,
    tls: SpawnedTLS = .peers
  ) throws {
    try rejectMemoryFileSystem(folder)
    let token = Self.randomHex()
    try writeText(folder + "/admin.token", token)
    try writeText(folder + "/cluster.secret", Self.randomHex())
    let ports = try freePorts(3 * nodeCount)
    var isSecure = false
    if case .all = tls { isSecure = true }
    func url(_ port: Int) -> NodeURL { NodeURL(host: "127.0.0.1", port: port, isSecure: isSecure) }
    clients = ports[..<nodeCount].map(url)
    admins = ports[nodeCount..<2 * nodeCount].map(url)
    self.tls = tls
    peers = (0..<nodeCount).map { "\($0 + 1)=127.0.0.1:\(ports[2 * nodeCount + $0])" }
    self.executable = executable
    self.addedSyncMicroseconds = addedSyncMicroseconds
    self.folder = folder
    self.token = token
    for i in 0..<nodeCount {
      nodes.append(
        node(i + 1, [ports[i], ports[nodeCount + i], ports[2 * nodeCount + i]], peers))
    }
    for node in nodes { try node.start() }
  }

  /// Starts an extra node with an empty data directory. It is not yet a member, but `stop` includes
  /// it.
  func addNode() throws -> (process: SpawnedNode, client: NodeURL, admin: NodeURL) {
    let ports = try freePorts(3)
    let id = nodes.count + 1
    let added = node(id, ports, peers + ["\(id)=127.0.0.1:\(ports[2])"])
    nodes.append(added)
    try added.start()
    return (
      added, NodeURL(host: "127.0.0.1", port: ports[0]), NodeURL(host: "127.0.0.1", port: ports[1])
    )
  }

  /// Returns the process for node `id`, not yet started. `ports` holds its client, admin and peer
  /// ports.
  private func node(_ id: Int, _ ports: [Int], _ peers: [String]) -> SpawnedNode {
    var arguments = [
      "--id", "\(id)", "--data-dir", "\(folder)/node\(id)",
      "--client-listen", "127.0.0.1:\(ports[0])",
      "--admin-listen", "127.0.0.1:\(ports[1])",
      "--peer-listen", "127.0.0.1:\(ports[2])",
      "--peers", peers.joined(separator: ","),
      "--admin-token-file", folder + "/admin.token",
      "--request-weight-per-minute", "1000000000",
      "--raw-requests-per-5-minutes", "1000000000",
      "--stream-messages-per-second", "100000",
      "--websocket-connections-per-address", "1000000",
      "--websocket-attempts-per-5-minutes", "1000000000",
    ]
    switch tls {
    case .none: break
    case .all(let certificate, let key):
      arguments += ["--tls-certificate", certificate, "--tls-key", key]
      fallthrough
    case .peers: arguments += ["--cluster-secret-file", folder + "/cluster.secret"]
    }
    if addedSyncMicroseconds > 0 {
      arguments += ["--added-sync-delay-us", "\(addedSyncMicroseconds)"]
    }
    return SpawnedNode(
      executable: executable, arguments: arguments, logPath: "\(folder)/node\(id).log")
  }

  func stop() {
    for node in nodes { node.kill(SIGTERM) }
  }

  private static func randomHex() -> String {
    var generator = SystemRandomNumberGenerator()
    return (0..<4).map { _ in
      let word = String(generator.next(), radix: 16)
      return String(repeating: "0", count: 16 - word.count) + word
    }.joined()
  }
}

/// Returns the type of the file system that contains `path`, using the longest match in
/// /proc/mounts.
func fileSystem(of path: String) -> String {
  guard let resolved = realpath(path, nil) else { return "unknown" }
  defer { free(resolved) }
  let full = String(cString: resolved) + "/"
  var best = (length: 0, type: "unknown")
  for line in (readText("/proc/mounts") ?? "").split(separator: "\n") {
    let fields = line.split(separator: " ")
    guard fields.count > 2 else { continue }
    let mount = fields[1] == "/" ? "/" : String(fields[1]) + "/"
    if full.hasPrefix(mount), mount.utf8.count >= best.length {
      best = (mount.utf8.count, String(fields[2]))
    }
  }
  return best.type
}

/// Creates the directory and throws if it is on a memory file system, where syncs are free and the
/// results would be meaningless.
func rejectMemoryFileSystem(_ folder: String) throws(BenchError) {
  guard mkdir(folder, 0o700) == 0 || errno == EEXIST else {
    throw BenchError("cannot create \(folder): \(String(cString: strerror(errno)))")
  }
  let name = fileSystem(of: folder)
  guard name != "tmpfs", name != "ramfs" else {
    throw BenchError(
      "\(folder) is on \(name), which never syncs to a disk; choose a directory on a disk")
  }
}

/// Returns distinct free TCP ports on loopback. They are below Linux's ephemeral range, where an
/// outgoing connection could take a port before the node listens on it.
func freePorts(_ count: Int) throws(BenchError) -> [Int] {
  var sockets: [Int32] = []
  var ports: [Int] = []
  defer { for descriptor in sockets { close(descriptor) } }
  for _ in 0..<1_000 where ports.count < count {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    sockets.append(descriptor)
    let port = UInt16.random(in: 12_000..<32_768)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = port.bigEndian
    address.sin_addr.s_addr = inet_addr("127.0.0.1")
    let bound = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { generic in
        bind(descriptor, generic, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
      }
    }
    if bound { ports.append(Int(port)) }
  }
  guard ports.count == count else {
    throw BenchError("no free port: \(String(cString: strerror(errno)))")
  }
  return ports
}

/// Returns the directory that contains this executable.
func executableDirectory() -> String {
  var buffer = [CChar](repeating: 0, count: 4096)
  let count = readlink("/proc/self/exe", &buffer, buffer.count - 1)
  guard count > 0 else { return "." }
  let path = String(decoding: buffer[..<count].map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  return path.split(separator: "/", omittingEmptySubsequences: false).dropLast()
    .joined(separator: "/")
}

/// Returns the monotonic clock in seconds.
func monotonicSeconds() -> Double {
  var time = timespec()
  clock_gettime(CLOCK_MONOTONIC, &time)
  return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
}

/// Returns the Unix time in milliseconds.
func wallMilliseconds() -> Int64 {
  var time = timespec()
  clock_gettime(CLOCK_REALTIME, &time)
  return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
}
