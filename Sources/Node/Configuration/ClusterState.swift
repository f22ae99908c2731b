// Whether a node bootstraps a cluster, joins one as a member, or joins one as a read replica.
//
// Not here: admitting nodes (Replica's Membership).

import Disk
import Raft
import Storage
import Support
import Wire

/// The values of --cluster-state.
enum ClusterState: String {
  case new
  case existing
  /// A read replica: a learner that generates its own id, joins its peers' cluster, and is removed
  /// when it stays unreachable.
  case reader

  init(_ sources: SettingSources) throws(SettingError) {
    guard let value = sources[.clusterState] else {
      self = .new
      return
    }
    guard let state = ClusterState(rawValue: value.text.lowercased()) else {
      throw value.invalid(
        "'\(value.text)' is not a cluster state (new, existing, reader)")
    }
    self = state
  }
}

extension NodeSettings {
  /// Returns the id stored in the data directory, or generates one.
  static func readReplicaID(
    _ directory: String, _ sources: SettingSources
  ) throws(SettingError) -> NodeID {
    if let value = sources[.id] {
      throw value.invalid(
        "a read replica generates its own id; remove this setting")
    }
    let known: NodeID?
    do throws(StorageError) {
      known = try DataDirectory.node(at: directory)
    } catch {
      throw SettingError("\(error)", in: .dataDirectory)
    }
    guard let known else {
      return NodeID(
        NodeID.readers.lowerBound + Random.u64() % UInt64(NodeID.readers.count))
    }
    guard known.isReader else {
      throw SettingError(
        "\(directory) belongs to node \(known), which is not a read replica: start it with --id \(known)",
        in: .dataDirectory, related: [.id]
      )
    }
    return known
  }

  /// Returns a read replica's own peer entry. Its listen address must be reachable by other nodes.
  static func readReplicaEntry(_ id: NodeID, at own: NodeAddress) throws(SettingError)
    -> PeerAddress
  {
    guard !["0.0.0.0", "::"].contains(own.host) else {
      throw SettingError(
        "--peer-listen \(own): a read replica advertises this address to its peers, so it cannot be a wildcard",
        in: .peerListen
      )
    }
    return PeerAddress(id: id, address: own)
  }
}
