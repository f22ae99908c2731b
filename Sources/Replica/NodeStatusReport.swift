// NodeStatusReport: the status report that each node sends its peers every second, so that any node
// can show the whole cluster's status.
//
// Invariants: no safety rule depends on a report. Decoding is bounded, never traps, and ignores fields
// added by later versions.
// Not here: sending and storing reports (Node's ClusterStatistics), and their JSON form (Admin's
// NodeHandlers).

import Raft
import Schema
import Wire

/// A node's status report. Indexes are log indexes, and times are in microseconds.
public struct NodeStatusReport: Hashable, Sendable {
  public var isLeader = false
  /// Whether the node is serving clients.
  public var isReady = false
  /// A short reason why the node is not ready.
  public var reason = ""
  public var version = ""
  /// The host and port on which the node serves clients.
  public var clientAddress = ""
  /// The node's failure domain, or empty if none is configured.
  public var zone = ""
  public var commitIndex: UInt64 = 0
  public var appliedIndex: UInt64 = 0
  /// The node's wall clock minus the quorum's median.
  public var clockOffset: Int64 = 0
  public var freeBytes: UInt64 = 0
  public var residentBytes: UInt64 = 0
  public var uptimeSeconds: Int64 = 0
  /// The number of open client and stream connections.
  public var connections: UInt64 = 0
  /// The recent p99 latency of log syncs, or 0 if there were none.
  public var syncTime: UInt64 = 0
  /// The recent p99 commit latency. Followers report 0.
  public var commitTime: UInt64 = 0
  /// The replication lag of the slowest member, in entries. Followers report 0.
  public var slowestLag: UInt64 = 0
  /// The names of the cluster secrets that the node has, up to `secretsMax`.
  public var secrets: [SecretName] = []
  /// The newest behaviour version that the node supports.
  public var newestBehaviour: UInt32 = 0
  /// The listen address of the admin port.
  public var adminAddress = ""
  /// The gaps in the node's configuration.
  public var gaps: Set<Gap> = []
  /// The last time at which the backup held every committed entry, or 0.
  public var restorableTime: Int64 = 0
  public var release = ReleaseRecord()

  /// A finding for the go-live checklist. Raw values are bit positions in the report: never renumber them.
  public enum Gap: UInt32, CaseIterable, Sendable {
    case plainHTTP = 0
    case loopbackOnly, certificateExpired, noTrustedProxy, untrustedProxy, allProxiesTrusted
    case noMail, mailFailing, backupDamaged, noScreening, mailDeferred, mailQuotaExhausted
    case certificateRefused, certificateExpiring, weakSecret, flawedProxy, unstatedProxyProtocol
    case plainAdmin
  }

  public init() {}
}

extension NodeStatusReport {
  static let bytesMax = 4096
  private static let textMax = 200
  private static let secretsMax = 8

  var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 256)
    writer.bool(isLeader)
    writer.bool(isReady)
    for text in [reason, version, clientAddress] {
      writer.blob16(Array(text.utf8.prefix(Self.textMax)))
    }
    for number in [
      commitIndex, appliedIndex, UInt64(bitPattern: clockOffset), freeBytes, residentBytes,
      UInt64(bitPattern: uptimeSeconds), connections, syncTime, commitTime, slowestLag,
    ] { writer.u64(number) }
    writer.blob16(Array(zone.utf8.prefix(Self.textMax)))
    writer.u8(UInt8(min(secrets.count, Self.secretsMax)))
    for secret in secrets.prefix(Self.secretsMax) { writer.u32(secret.value) }
    writer.u32(newestBehaviour)
    writer.blob16(Array(adminAddress.utf8.prefix(Self.textMax)))
    writer.u32(Gap.allCases.filter(gaps.contains).reduce(0) { $0 | 1 << $1.rawValue })
    writer.i64(restorableTime)
    release.encode(into: &writer)
    return writer.bytes
  }

  init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    isLeader = try reader.bool()
    isReady = try reader.bool()
    func text() throws(WireError) -> String {
      String(decoding: try reader.blob16(limit: Self.textMax), as: UTF8.self)
    }
    reason = try text()
    version = try text()
    clientAddress = try text()
    commitIndex = try reader.u64()
    appliedIndex = try reader.u64()
    clockOffset = try reader.i64()
    freeBytes = try reader.u64()
    residentBytes = try reader.u64()
    uptimeSeconds = try reader.i64()
    connections = try reader.u64()
    syncTime = try reader.u64()
    commitTime = try reader.u64()
    slowestLag = try reader.u64()
    zone = try text()
    for _ in 0..<min(Int(try reader.u8()), Self.secretsMax) {
      secrets.append(SecretName(try reader.u32()))
    }
    newestBehaviour = try reader.u32()
    adminAddress = try text()
    let bits = try reader.u32()
    gaps = Set(Gap.allCases.filter { bits >> $0.rawValue & 1 == 1 })
    restorableTime = try reader.i64()
    // The reports of release 0.6 end here.
    if reader.left > 0 { release = try ReleaseRecord(decoding: &reader) }
  }
}
