// Keeps each member's latest status report and 15 minutes of cluster statistics in memory.
//
// Every node sends its report to all peers once a second, so any node can show the whole cluster,
// including members that are down.
// Not here: JSON (Admin), failure detection (Raft has its own heartbeats).

import Admin
import Gateway
import NIOCore
import Raft
import Replica
import Synchronization

/// The status reports and statistics. Thread-safe.
final class ClusterStatistics: Sendable {
  /// Seconds between samples.
  static let step = 5
  private static let figuresMax = 180

  private struct Memory {
    var statusReport: [NodeID: (statusReport: NodeStatusReport, time: Int64)] = [:]
    var figures: [MetricsSample] = []
  }
  private let memory = Mutex(Memory())

  var present:
    (
      statusReport: [NodeID: (statusReport: NodeStatusReport, time: Int64)],
      figures: [MetricsSample]
    )
  {
    memory.withLock { ($0.statusReport, $0.figures) }
  }

  func record(_ statusReport: NodeStatusReport, from node: NodeID) {
    let now = SystemClock.wall()
    // A peer can report any numbers, and these two are used in arithmetic.
    var statusReport = statusReport
    statusReport.connections = min(statusReport.connections, UInt64(UInt32.max))
    statusReport.restorableTime = max(statusReport.restorableTime, 0)
    memory.withLock { $0.statusReport[node] = (statusReport, now) }
  }

  /// Adds a sample computed from the current reports.
  func addSample(commands: UInt64) {
    let now = SystemClock.wall()
    memory.withLock { memory in
      let said = memory.statusReport.values.filter { now - $0.time < NodeStatus.reportAgeMax }.map(
        \.statusReport)
      var figures = MetricsSample()
      figures.time = now
      figures.commands = commands
      figures.commitTime = said.map(\.commitTime).max() ?? 0
      figures.syncTime = said.map(\.syncTime).max() ?? 0
      figures.slowestLag = said.map(\.slowestLag).max() ?? 0
      figures.connections = said.reduce(0) { $0 + $1.connections }
      memory.figures.append(figures)
      memory.figures.removeFirst(max(0, memory.figures.count - Self.figuresMax))
    }
  }
}

/// Counter values at the previous sample. Confined to one event loop.
private final class Reading {
  var turns = 0
  var commands: UInt64 = 0
  var syncs: [UInt64] = []
  var commits: [UInt64] = []
  var syncTime: UInt64 = 0
  var commitTime: UInt64 = 0
}

extension AdminService {
  /// Starts sending a status report to the peers every second. A leader then also raises the behaviour version if the
  /// reports allow it.
  func startStatusReports() {
    let loop = loops[0].loop
    loop.execute { [self] in
      let reading = NIOLoopBound(Reading(), eventLoop: loop)
      loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [self] _ in
        sendStatusReport(reading.value)
      }
    }
  }

  private func sendStatusReport(_ reading: Reading) {
    let status = status()
    let load = status.replica.load.commandsApplied
    let isDue = reading.turns % ClusterStatistics.step == 0
    if isDue {
      reading.syncTime = shared.metrics.syncTimes.percentile99(since: reading.syncs)
      reading.commitTime = shared.metrics.commitTimes.percentile99(since: reading.commits)
      reading.syncs = shared.metrics.syncTimes.counts
      reading.commits = shared.metrics.commitTimes.counts
    }
    let statusReport = statusReport(status, reading)
    shared.watch.record(statusReport, from: status.replica.id)
    if isDue, reading.turns > 0 {
      let step = UInt64(ClusterStatistics.step)
      shared.watch.addSample(commands: (load - min(load, reading.commands) + step / 2) / step)
    }
    if isDue {
      reading.commands = load
      refreshStateMetrics()
    }
    reading.turns += 1
    if statusReport.isLeader, let raise = PendingRaise(status), raise.isDue {
      queues.core.post(.raiseBehaviour(to: raise.version))
    }
    let message = PeerMessage(wall: SystemClock.wall(), .statusReport(statusReport))
    peers.send(status.connected.map { Outgoing(to: $0, message: message) })
  }

  private func has(_ gap: NodeStatusReport.Gap) -> Bool {
    let settings = facts.settings
    return switch gap {
    case .plainHTTP: settings.clientLogin == .refused
    case .plainAdmin: settings.lacksAdminTLS
    case .loopbackOnly: settings.clientLogin == .loopback
    case .certificateExpired: certificates.end.map { $0 < SystemClock.wall() / 1_000_000 } ?? false
    case .certificateRefused: certificates.isRefused
    case .certificateExpiring: certificates.all.contains(where: \.expiresSoon)
    case .noTrustedProxy:
      settings.clientLogin == .secure && settings.tls == nil && proxies.withLock { $0.isEmpty }
    case .untrustedProxy: shared.bans.warning != nil
    case .allProxiesTrusted: proxies.withLock { $0.includesEveryone }
    case .flawedProxy: proxyWatch.fault != nil
    case .unstatedProxyProtocol: proxyWatch.hasUnstatedProtocol
    case .weakSecret: settings.secretFlaw != nil
    case .noScreening: settings.services.screening == nil
    case .noMail: settings.mail == nil
    case .mailFailing: shared.isMailFailing.load(ordering: .relaxed)
    case .mailDeferred: shared.metrics.mails.queue.withLock { $0.deferred > 0 }
    case .mailQuotaExhausted: shared.metrics.mails.queue.withLock { !$0.exhaustedShares.isEmpty }
    case .backupDamaged: shared.backup.withLock { $0.damage != nil }
    }
  }

  private func statusReport(_ status: NodeStatus, _ reading: Reading) -> NodeStatusReport {
    let replica = status.replica
    var statusReport = NodeStatusReport()
    statusReport.isLeader = replica.role == .leader
    statusReport.isReady = status.ready
    statusReport.reason = status.reason
    statusReport.version = status.version
    statusReport.newestBehaviour = status.newestBehaviour
    statusReport.clientAddress = status.clientAddress
    statusReport.adminAddress = status.adminAddress
    statusReport.zone = status.zone
    statusReport.commitIndex = replica.commitIndex
    statusReport.appliedIndex = replica.appliedIndex
    statusReport.clockOffset = replica.clock.offset ?? 0
    statusReport.freeBytes = status.freeBytes
    statusReport.residentBytes = status.residentBytes
    statusReport.uptimeSeconds = status.uptimeSeconds
    statusReport.connections = UInt64(loops.reduce(0) { $0 + $1.openConnections })
    statusReport.syncTime = reading.syncTime
    statusReport.secrets = secretNames
    statusReport.gaps = Set(NodeStatusReport.Gap.allCases.filter(has))
    statusReport.restorableTime = shared.unarchived.point?.time ?? 0
    statusReport.release = release.record
    guard statusReport.isLeader else { return statusReport }
    statusReport.commitTime = reading.commitTime
    // A peer's match index is 0 until it first responds to this leader, whatever its log holds.
    let slowest = replica.peers.compactMap(\.match).filter { $0 > 0 }.min() ?? replica.lastIndex
    statusReport.slowestLag = replica.lastIndex - min(replica.lastIndex, slowest)
    return statusReport
  }
}
