// Lets a node with an empty data directory adopt the cluster of the peers that reject its genesis
// hash.
//
// Invariants:
//   * a node switches at most once, and only while it has no configuration and an empty log; it
//     then restarts, so that start-up is the only code path
//   * it trusts only peers that proved they know the cluster secret
// Not here: updating the directory (DataDirectory), admitting nodes (Replica).

import Admin
import Disk
import Logging
import Raft
import Replica
import Storage
import Synchronization

/// Finds the cluster to join by inspecting the handshake rejections that peers send.
final class ClusterSearch: Sendable {
  private let directory: DataDirectory
  private let shared: NodeShared
  private let isFinished: Atomic<Bool>

  init(_ files: NodeFiles, _ genesis: ClusterGenesis, _ shared: NodeShared) {
    directory = files.directory
    self.shared = shared
    let hasJoined = genesis.storedText == [] && files.directory.genesisHash != ClusterGenesis.noHash
    isFinished = Atomic(
      hasJoined || files.recovered.last != .zero || files.marker.configuration != nil)
  }

  /// Handles a peer's rejection of this node. `handshake` is the peer's, and is authenticated.
  func rejected(by peer: NodeID, _ handshake: HandshakeMessage) {
    let isAlone = shared.status.withLock { $0.configuration == nil && $0.lastIndex == 0 }
    guard !isFinished.load(ordering: .relaxed), isAlone, handshake.configuration != nil,
      handshake.genesisHash != directory.genesisHash,
      handshake.genesisHash.count == LogIdentity.genesisHashBytes
    else { return }
    join(handshake.genesisHash, of: peer)
  }

  private func join(_ hash: [UInt8], of peer: NodeID) {
    guard !isFinished.exchange(true, ordering: .relaxed) else { return }
    let log = shared.log
    do throws(StorageError) {
      try directory.join(genesisHash: hash)
    } catch {
      return log.error("cannot switch to the cluster of node \(peer): \(error)")
    }
    log.notice(
      "node \(peer) belongs to the cluster with genesis \(Genesis.hex(hash)): this node has no data yet and is restarting to join it"
    )
    Restart.request()
  }
}
