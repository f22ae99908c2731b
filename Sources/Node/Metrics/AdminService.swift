// AdminService: handles requests on the admin port, and serves Prometheus metrics and the health checks: the
// liveness probe (`/health/live`) and the readiness probe (`/health/ready`).
//
// Not here: admin commands and their JSON (Admin).

import Admin
import Disk
import Gateway
import Glibc
import NIOHTTP1
import Raft
import Replica
import Schema
import Storage
import Support
import Synchronization

/// Immutable information about the process.
struct NodeInfo: Sendable {
  var settings: NodeSettings
  var clusterID: String
  var genesisHash: [UInt8]
  var clientAddress: String
  var started = SystemClock.monotonic()
  /// The start time in microseconds since 1970.
  var startTime = SystemClock.wall()
}

/// Serves `/admin/v1`, `/metrics` and `/health`.
final class AdminService: HTTPService {
  /// How long the replica's status counts without an update, in microseconds.
  private static let stallLimit: Int64 = 3_000_000

  private let api: Mutex<AdminAPI>
  private let explicitSettings: Mutex<[NodeSetting]>
  let proxies: Mutex<TrustedProxies>
  let proxyWatch: ProxyWatch
  private let secrets: SecretBox
  private let state: StateStore
  let release: ReleaseClock
  let shared: NodeShared
  let queues: NodeQueues
  private let runner: ActionRunner
  let facts: NodeInfo
  let loops: [LoopState]
  let peers: PeerNetwork
  let certificates: NodeCertificates
  private let stopping = Atomic<Bool>(false)
  private let demo = Drills.demo()

  init(
    api: AdminAPI, secrets: SecretBox, files: NodeFiles, shared: NodeShared, queues: NodeQueues,
    facts: NodeInfo, loops: [LoopState], peers: PeerNetwork, certificates: NodeCertificates,
    proxyWatch: ProxyWatch
  ) {
    self.proxyWatch = proxyWatch
    self.api = Mutex(api)
    explicitSettings = Mutex(facts.settings.explicitSettings)
    proxies = Mutex(facts.settings.trustedProxies)
    self.secrets = secrets
    (state, release) = (files.state, files.release)
    self.shared = shared
    self.queues = queues
    runner = ActionRunner(queues: queues, metrics: shared.metrics)
    self.facts = facts
    self.loops = loops
    self.peers = peers
    self.certificates = certificates
  }

  /// Applies reloaded settings: the admin token and the values shown to operators.
  func apply(_ settings: NodeSettings) {
    explicitSettings.withLock { $0 = settings.explicitSettings }
    proxies.withLock { proxies in
      if proxies != settings.trustedProxies { proxyWatch.reset() }
      proxies = settings.trustedProxies
    }
    api.withLock { api in
      guard var new = AdminAPI(token: settings.adminToken) else { return }
      (new.authenticator, new.vault) = (api.authenticator, api.vault)
      api = new
    }
  }

  /// Makes the readiness check fail from now on.
  func beginStopping() { stopping.store(true, ordering: .relaxed) }

  func handle(_ request: HTTPRequest, _ slot: ResponseSlot, on loop: LoopState, isRetry: Bool) {
    switch (request.method, request.path) {
    case ("GET", "/metrics"): slot.send(Self.text(metricsText()))
    case ("GET", "/health/live"): slot.send(Self.text(Array("live\n".utf8)))
    case ("GET", "/health/ready"): slot.send(readiness())
    default:
      let catalog = shared.catalog.withLock { $0 }
      let api = api.withLock { $0 }
      let action = api.handle(
        request, catalog: catalog, secrets: secrets, status: status(), time: shared.clusterTime,
        isRetry: isRetry)
      switch action {
      case .exchange(let action):
        runner.run(action, slot, on: loop) { [self] in
          handle(request, slot, on: loop, isRetry: true)
        }
      case .control(let control): runner.run(control, slot, on: loop)
      case .audited(let note, let control): runner.run(control, after: note, slot, on: loop)
      }
    }
  }

  func upload(_ head: HTTPRequestHead) -> (bytesMax: Int, rejection: Response)? {
    guard head.method == .POST, case let path = HTTPHeadCheck.split(target: head.uri).path else {
      return nil
    }
    var request = HTTPRequest(
      method: "POST", path: path, authorization: head.headers.first(name: "authorization"))
    request.browser = BrowserHeaders(head.headers, path: path)
    let limit = api.withLock { $0 }.uploadLimit(
      of: request, catalog: shared.catalog.withLock { $0 }, secrets: secrets,
      time: shared.clusterTime)
    return limit.map { ($0, AdminAPI.rejection(ofUpload: $0)) }
  }

  /// Returns the error for a request that has come from another machine without TLS, or `nil` if it is served.
  /// The console's pages are rejected too, because their login form would send a password in clear.
  @Sendable func refusal(ofExposed path: String) -> Response? {
    // A node without a state has the first version, and may belong to a new cluster.
    let isUpgrading = (Behaviour.first + 1..<Behaviour.adminTLS).contains(
      shared.catalog.withLock { $0.behaviour })
    return isUpgrading || ["/metrics", "/health/live", "/health/ready"].contains(path)
      ? nil : AdminAPI.needsTLS
  }

  func finish(_ response: Response, address: ClientAddress) -> HTTPResponse {
    HTTPResponse(response)
  }

  var secretNames: [SecretName] { api.withLock { $0.vault?.secrets.names } ?? [] }

  private static func text(_ body: [UInt8], status: Int = 200) -> Response {
    var response = Response(status: status, body: body)
    response.type = "text/plain; version=0.0.4; charset=utf-8"
    return response
  }

  private func readiness() -> Response {
    let status = status()
    guard !status.ready else { return Self.text(Array("ready\n".utf8)) }
    return Self.text(Array("not ready: \(status.reason)\n".utf8), status: 503)
  }

  // MARK: Status

  /// Returns the node's current status.
  func status() -> NodeStatus {
    let problems = problems
    let replica = replicaStatus(with: problems)
    var status = NodeStatus(replica)
    status.clusterID = facts.clusterID
    status.genesisHash = facts.genesisHash
    status.version = ProductVersion.current
    status.newestBehaviour = Drills.newestBehaviour()
    status.ready = isReady(replica)
    status.reason = obstacle ?? Self.reason(replica, status.ready)
    status.problems = problems
    status.clusterTime = shared.clusterTime
    status.uptimeSeconds = (SystemClock.monotonic() - facts.started) / 1_000_000
    status.residentBytes = Self.residentBytes()
    status.processID = getpid()
    status.clientAddress = facts.clientAddress
    status.adminAddress = facts.settings.adminListen.description
    status.priority = Int(facts.settings.election.priority)
    status.zone = facts.settings.zone
    status.freeBytes = shared.freeBytes.load(ordering: .relaxed)
    status.spaceIsLow = shared.spaceIsLow.load(ordering: .relaxed)
    status.addresses = peers.addresses.withLock { $0 }.mapValues(\.description)
    status.addresses[replica.id] = facts.settings.ownPeerAddress.description
    status.connected = peers.connected.withLock { $0 }
    status.demo = demo
    status.settings = explicitSettings.withLock { $0 }
    status.lines = { LogLine.recent }
    (status.statusReport, status.metricsSamples) = shared.watch.present
    status.time = SystemClock.wall()
    status.noteTool = release.note
    if let warning = PendingRaise(status)?.warning { status.problems.warnings.append(warning) }
    return status
  }

  /// Returns the replica's status, with the faults that the node detects outside the replica.
  func replicaStatus(with problems: NodeProblems) -> ReplicaStatus {
    var replica = shared.status.withLock { $0 }
    replica.lag.staleness += shared.contact.statusAge
    if let fault = shared.secretFault.withLock({ $0 }) { replica.faults.append(fault.description) }
    replica.faults += problems.storeFaults + problems.clientFaults + problems.accessFaults
    return replica
  }

  var storeFindings: StoreFindings { shared.findings.withLock { $0 }.including(state) }

  /// The faults and warnings that the threads outside the replica have found.
  var problems: NodeProblems {
    var problems = NodeProblems()
    let findings = storeFindings
    (problems.storeFaults, problems.lostArchiveObjects) = (findings.faults, findings.lostObjects)
    let clock = shared.status.withLock { $0.clock }
    problems.clientFaults =
      [shared.bans.fault(at: shared.clusterTime), clock.fault].compactMap { $0 }
    problems.accessFaults = [facts.settings.secretFault, proxyWatch.fault].compactMap { $0 }
    problems.warnings =
      [shared.bans.warning, shared.backup.withLock { $0.damage }].compactMap { $0 }
      + facts.settings.web.branding.ignoredErrors + peers.nameWarnings
    problems.warnings += certificates.all.flatMap(\.warnings)
    problems.warnings += shared.stateMetrics.funds.withLock { $0.warnings }
    if shared.catalog.withLock({ $0.isClosed }) {
      problems.warnings.append("the exchange is closed to customers: see 'exctl restore status'")
    }
    return problems
  }

  /// Returns whether the node can serve clients with current market data.
  func isReady(_ replica: ReplicaStatus) -> Bool {
    // The order matters: the publisher sets a secret fault before it starts serving market data.
    replica.ready && shared.servesMarketData.load(ordering: .acquiring) && obstacle == nil
  }

  /// The reason why the node is not ready even if its replica is healthy.
  private var obstacle: String? {
    if stopping.load(ordering: .relaxed) { return "this node is shutting down" }
    if shared.lacksSpace { return "the disk is full: free some space" }
    if shared.contact.statusAge >= Self.stallLimit {
      return "its core thread has stalled: check the disk, the CPU quota and swap"
    }
    if let fault = shared.secretFault.withLock({ $0 }), fault.preventsServing {
      return fault.description
    }
    return Restart.isDrained.load(ordering: .relaxed) ? "drained by an operator" : nil
  }

  private static func reason(_ status: ReplicaStatus, _ isReady: Bool) -> String {
    if let fault = status.faults.first { return fault }
    if let fence = status.fence { return fence }
    if isReady { return "" }
    if let reason = status.lag.reason { return reason }
    return status.leader == nil ? "no leader is known" : "catching up"
  }

  /// Resident memory from /proc, 0 if it cannot be read.
  static func residentBytes() -> UInt64 {
    let fields =
      (try? FileContents("/proc/self/statm", bytesMax: 4096))?.text.split(separator: " ") ?? []
    guard fields.count > 1, let pages = UInt64(fields[1]) else { return 0 }
    return pages * UInt64(sysconf(Int32(_SC_PAGESIZE)))
  }
}
