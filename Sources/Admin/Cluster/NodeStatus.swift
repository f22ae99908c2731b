// NodeStatus: a point-in-time view of a node's status, and its JSON form.
//
// Invariant: the node fills in all fields at once, so they are consistent.
// Not here: computing the values (Replica, Node), metrics (Node).

import Raft
import Replica
import Schema
import Support
import Wire

/// One setting of a node.
public struct NodeSetting: Sendable {
  /// The name used in configuration files.
  public var name: String
  public var value: String
  /// The source of the value: a flag, an environment variable or a line in a file.
  public var origin: String

  public init(name: String, value: String, origin: String) {
    self.name = name
    self.value = value
    self.origin = origin
  }
}

/// The problems that a node can have while it is ready. Each line includes its remedy.
public struct NodeProblems: Sendable {
  /// The damage that the node has found in its data directory, its archive or its funds.
  public var storeFaults: [String] = []
  /// The causes that lock customers out.
  public var clientFaults: [String] = []
  /// The causes that could let a stranger pass as a node or a customer.
  public var accessFaults: [String] = []
  /// The problems that affect neither the latest data nor trading.
  public var warnings: [String] = []
  /// The number of archive objects that are known to be missing or corrupt.
  public var lostArchiveObjects = 0

  public init() {}

  fileprivate func write(to w: inout JSONWriter) {
    let lists: KeyValuePairs<StaticString, [String]> = [
      "storeFaults": storeFaults, "clientFaults": clientFaults, "accessFaults": accessFaults,
      "warnings": warnings,
    ]
    for (name, lines) in lists {
      w.key(name)
      w.array { w in for line in lines { w.string(line) } }
    }
    w.field("lostArchiveObjects", lostArchiveObjects)
  }
}

/// The state of one node. Served at `GET /admin/v1/status`.
public struct NodeStatus: Sendable {
  /// The age from which a status report shows that its node is absent, in microseconds.
  public static let reportAgeMax: Int64 = 5_000_000

  public var replica: ReplicaStatus
  /// The cluster id from this node's genesis. Used only if the replica reports none.
  public var clusterID = ""
  /// SHA-256 of the genesis: 32 bytes, printed as 64 hexadecimal digits.
  public var genesisHash: [UInt8] = []
  /// The release version, for example "0.1.0".
  public var version = ""
  /// The highest behaviour version that the node supports.
  public var newestBehaviour = Behaviour.newest
  /// True if the node serves clients: it knows a leader, has caught up, and is neither stale nor slow.
  public var ready = false
  /// A short reason why the node is not ready; empty if it is ready.
  public var reason = ""
  public var problems = NodeProblems()
  /// The cluster's time in microseconds since 1970.
  public var clusterTime: Int64 = 0
  /// Seconds since the process started.
  public var uptimeSeconds: Int64 = 0
  /// Resident memory of the process, in bytes.
  public var residentBytes: UInt64 = 0
  public var processID: Int32 = 0
  /// The host and port of the client listener.
  public var clientAddress = ""
  public var adminAddress = ""
  /// The leadership priority. The healthy member with the highest value leads.
  public var priority = 100
  /// The node's failure domain; empty if not configured.
  public var zone = ""
  /// Free space on the data directory's disk, in bytes.
  public var freeBytes: UInt64 = 0
  /// Whether new orders are rejected because disk space is low.
  public var spaceIsLow = false
  /// The last known peer address (host and port) of each node, including this one.
  public var addresses: [NodeID: String] = [:]
  /// The peers that are connected and have completed the handshake.
  public var connected: Set<NodeID> = []
  /// The latest status report of each member, including this one, with its arrival time on this
  /// node's clock.
  public var statusReport: [NodeID: (statusReport: NodeStatusReport, time: Int64)] = [:]
  /// Metric samples of the last 15 minutes, oldest first.
  public var metricsSamples: [MetricsSample] = []
  /// This node's wall clock, microseconds since 1970.
  public var time: Int64 = 0
  /// The node's configuration, excluding the contents of files that it refers to.
  public var settings: [NodeSetting] = []
  /// Returns the node's latest log lines, oldest first.
  public var lines: @Sendable () -> [String] = { [] }
  /// Records an authenticated request of a backup or connector.
  public var noteTool: @Sendable (CallingTool) -> Void = { _ in }
  /// Set only in demo mode.
  public var demo: Demo?

  /// The number and hash of the latest audit record; `nil` if there is none.
  public var auditHead: AuditLogHead?

  public init(_ replica: ReplicaStatus) { self.replica = replica }

  /// The status as a JSON object.
  func json() -> [UInt8] {
    var writer = JSONWriter(capacity: 1024)
    writer.object { w in
      writeReplica(to: &w)
      w.field("ready", ready)
      w.field("reason", reason)
      problems.write(to: &w)
      w.key("raise")
      if let raise = PendingRaise(self) { raise.write(to: &w) } else { w.null() }
      w.key("conflicts")
      w.array { w in for line in replica.faultKinds.conflicts { w.string(line) } }
      w.field("clusterTime", clusterTime)
      w.field("timeAhead", replica.clock.ahead)
      w.field("staleness", replica.lag.staleness)
      w.field("uptimeSeconds", uptimeSeconds)
      w.field("residentBytes", residentBytes)
      w.field("pid", processID)
      w.field("clientAddress", clientAddress)
      w.key("peers")
      w.array { w in for peer in replica.peers { write(peer, to: &w) } }
      w.field("priority", priority)
      w.field("zone", zone)
      w.field("freeBytes", freeBytes)
      w.field("spaceIsLow", spaceIsLow)
      w.key("agreement")
      writeAgreement(to: &w)
      w.key("hashes")
      w.array { w in
        for sample in replica.hashes {
          w.object {
            $0.field("index", sample.index)
            $0.field("stateHash", Hex.encode(sample.hash))
          }
        }
      }
      w.key("trail")
      if let auditHead {
        w.object {
          $0.field("number", auditHead.number)
          $0.field("hash", Hex.encode(auditHead.hash))
        }
      } else {
        w.null()
      }
      w.field("fenced", replica.fence != nil)
      w.field("highestId", replica.configuration?.highestID.value ?? 0)
      w.key("members")
      writeMembers(to: &w)
    }
    return writer.bytes
  }

  /// The members as a JSON array.
  func membersJSON() -> [UInt8] {
    var writer = JSONWriter(capacity: 1024)
    writeMembers(to: &writer)
    return writer.bytes
  }

  private func writeReplica(to w: inout JSONWriter) {
    w.field("id", replica.id.value)
    w.field("clusterId", replica.clusterID.isEmpty ? clusterID : replica.clusterID)
    w.key("exchangeId")
    if replica.exchangeID.isEmpty { w.null() } else { w.string(replica.exchangeID) }
    w.field("genesisHash", Hex.encode(genesisHash))
    w.field("version", version)
    w.field("level", replica.behaviour)
    w.field("newestLevel", newestBehaviour)
    w.field("role", replica.role.rawValue)
    w.field("term", replica.term)
    w.key("leader")
    Self.write(replica.leader, to: &w)
    w.field("lastIndex", replica.lastIndex)
    w.field("durableIndex", replica.durableIndex)
    w.field("commitIndex", replica.commitIndex)
    w.field("appliedIndex", replica.appliedIndex)
    w.field("storedIndex", replica.storedIndex)
    w.field("stateHash", Hex.encode(replica.stateHash))
    w.field("stateHashIndex", replica.appliedIndex)
  }

  static func write(_ node: NodeID?, to w: inout JSONWriter) {
    if let node { w.int(node.value) } else { w.null() }
  }

  private func write(_ peer: ReplicaStatus.Peer, to writer: inout JSONWriter) {
    writer.object { w in
      w.field("id", peer.id.value)
      w.field("address", addresses[peer.id] ?? "")
      w.field("connected", connected.contains(peer.id))
      w.field("matchIndex", peer.match ?? 0)
      w.key("roundTrip")
      if let roundTrip = peer.roundTrip { w.int(roundTrip.best) } else { w.null() }
    }
  }

  /// Writes the latest point at which a majority agreed on a state hash.
  func writeAgreement(to writer: inout JSONWriter) {
    guard let point = replica.agreement.last(where: { $0.agreed != nil }), let hash = point.agreed
    else { return writer.null() }
    writer.object { w in
      w.field("index", point.index)
      w.field("stateHash", Hex.encode(hash))
      w.key("equal")
      w.array { w in for vote in point.votes where vote.hash == hash { w.int(vote.node.value) } }
      w.key("different")
      w.array { w in for node in point.dissenters { w.int(node.value) } }
    }
  }

  private func writeMembers(to writer: inout JSONWriter) {
    writer.array { w in
      for seen in replica.members.sorted(by: { $0.member.id < $1.member.id }) {
        write(seen, to: &w)
      }
    }
  }

  private func write(_ seen: MemberStatus, to writer: inout JSONWriter) {
    let id = seen.member.id
    writer.object { w in
      w.field("id", id.value)
      w.field("standing", seen.standing.rawValue)
      w.field("address", addresses[id] ?? seen.member.address)
      w.field("incarnation", String(seen.member.incarnation, radix: 16))
      w.field("priority", seen.priority)
      w.field("promoting", seen.isPromoted)
      w.key("replacing")
      Self.write(seen.replacing, to: &w)
      w.field("replication", seen.replication?.rawValue ?? "")
      w.field("matchIndex", seen.match?.value ?? 0)
      w.field("suspect", seen.isSuspect || (id == replica.id && replica.isSuspect))
    }
  }
}
