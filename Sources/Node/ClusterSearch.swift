// Lets a node with an empty data directory adopt the cluster of the peers that reject its genesis
// hash.
//
// Invariants:
//   * a node switches at most once, and only while it has no configuration and an empty log; it
//     then restarts, so that start-up is the only code path
//   * it trusts only peers that proved they know the cluster secret; older versions send no proof
//     with a rejection, so from them it accepts only the hash of its own genesis file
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
  private let file: (contents: Genesis.Contents, hash: [UInt8])?
  private let shared: NodeShared
  private let isFinished: Atomic<Bool>
  private let hasWarned = Atomic(false)

  init(_ files: NodeFiles, _ genesis: ClusterGenesis, _ shared: NodeShared) {
    directory = files.directory
    file = genesis.file.map { ($0.contents, $0.hash) }
    self.shared = shared
    let hasJoined = genesis.storedText == [] && files.directory.genesisHash != ClusterGenesis.noHash
    isFinished = Atomic(
      hasJoined || files.recovered.last != .zero || files.marker.configuration != nil)
  }

  /// Handles a failed connection to a peer. `handshake` is the peer's authenticated handshake, if it
  /// rejected this node.
  func rejected(by peer: NodeID, _ reason: String, _ handshake: [UInt8]?) {
    let isAlone = shared.status.withLock { $0.configuration == nil && $0.lastIndex == 0 }
    guard !isFinished.load(ordering: .relaxed), isAlone else { return }
    if let handshake = handshake.flatMap({ try? HandshakeMessage(decoding: $0) }) {
      guard handshake.configuration != nil, handshake.genesisHash != directory.genesisHash,
        handshake.genesisHash.count == LogIdentity.genesisHashBytes
      else { return }
      return join(handshake.genesisHash, of: peer)
    }
    if let file, file.hash != directory.genesisHash,
      reason.contains(Genesis.hex(file.hash))
    {
      return join(file.hash, of: peer, storing: file.contents.text)
    }
    guard reason.contains("genesis"), !hasWarned.exchange(true, ordering: .relaxed) else {
      return
    }
    shared.log.warning(
      """
      node \(peer) runs an older version, which identifies its cluster by the bytes of the genesis file: to join that \
      cluster, start this node with an identical file; to bootstrap a new one, give node \(peer) the file \
      \(directory.path)/genesis
      """)
  }

  private func join(_ hash: [UInt8], of peer: NodeID, storing genesis: [UInt8] = []) {
    guard !isFinished.exchange(true, ordering: .relaxed) else { return }
    let log = shared.log
    do throws(StorageError) {
      try directory.join(genesisHash: hash, genesis: genesis)
    } catch {
      return log.error("cannot switch to the cluster of node \(peer): \(error)")
    }
    log.notice(
      "node \(peer) belongs to the cluster with genesis \(Genesis.hex(hash)): this node has no data yet and is restarting to join it"
    )
    Restart.request()
  }
}
