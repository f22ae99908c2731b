// The gauges of `/metrics` for this node's place in the cluster: its peers, its links and its lag.

import Replica
import Support
import Synchronization

extension AdminService {
  /// Returns the labelled gauges. Only the leader knows the peers' replication progress.
  func peerLines(_ status: ReplicaStatus) -> String {
    let connected = peers.connected.withLock { $0 }
    let states = status.members.compactMap { member in
      member.replication.map { ("peer=\"\(member.member.id)\",state=\"\($0.rawValue)\"", "1") }
    }
    let lags = status.peers.compactMap { peer in
      peer.match.map {
        ("peer=\"\(peer.id)\"", "\(status.lastIndex > $0 ? status.lastIndex - $0 : 0)")
      }
    }
    let gauges: [(name: String, help: String, values: [(String, String)])] = [
      (
        "build_info", "Always 1; the label is the binary's version.",
        [("version=\"\(ProductVersion.current)\"", "1")]
      ),
      (
        "role", "Always 1; the label is the node's Raft role.",
        [("role=\"\(status.role.rawValue)\"", "1")]
      ),
      (
        "peer_connected", "1 if this node can send to the peer.",
        status.peers.map { ("peer=\"\($0.id)\"", connected.contains($0.id) ? "1" : "0") }
      ),
      ("peer_state", "Always 1; the label is the peer's replication state.", states),
      ("peer_match_lag", "Entries by which the peer's log lags the leader's.", lags),
    ]
    return gauges.map { Metrics.gauge($0.name, $0.help, $0.values) }.joined()
  }

  /// Returns the gauges that show a stale or slow node, and the link behind it.
  func lagLines(_ status: ReplicaStatus) -> String {
    func seconds(_ time: Int64) -> String { "\(Double(time) / 1e6)" }
    func causes(of state: ReplicaStatus.Lag.State) -> [(String, String)] {
      LagCause.allCases.map {
        (
          "cause=\"\($0.rawValue)\"",
          status.lag.state == state && status.lag.cause == $0 ? "1" : "0"
        )
      }
    }
    func roundTrips(_ part: (Latency) -> Int64) -> [(String, String)] {
      status.peers.compactMap { peer in
        peer.roundTrip.map { ("peer=\"\(peer.id)\"", seconds(part($0))) }
      }
    }
    let unresolved = peers.unresolved.withLock { $0 }
    let gauges: [(name: String, help: String, values: [(String, String)])] = [
      ("voters", "Voters in the cluster.", [("", "\(status.configuration?.voters.count ?? 0)")]),
      ("staleness_seconds", "Age of this node's data.", [("", seconds(status.lag.staleness))]),
      (
        "stale", "1 for the likely cause while this node is behind the majority.",
        causes(of: .stale)
      ),
      (
        "slow", "1 for the likely cause while this voter is out of service as slow.",
        causes(of: .slow)
      ),
      (
        "peer_round_trip_seconds", "Shortest round trip to the peer in the last 4 seconds.",
        roundTrips { $0.best }
      ),
      (
        "peer_round_trip_tail_seconds",
        "Round trip to the peer reached in 4 of the last 20 seconds.",
        roundTrips { $0.tail }
      ),
      (
        "peer_name_unresolved", "1 if the last lookup of the peer's name failed or hangs.",
        status.peers.map { ("peer=\"\($0.id)\"", unresolved[$0.id] == nil ? "0" : "1") }
      ),
    ]
    return gauges.map { Metrics.gauge($0.name, $0.help, $0.values) }.joined()
  }
}
