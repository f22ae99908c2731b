// DataDirectory+Genesis: stores the cluster's genesis, and switches an empty node to another
// cluster when it discovers that it belongs there.
//
//   DIR/genesis  the cluster's genesis; empty if this node joined an existing cluster, and missing
//                if an older version created the directory
//   DIR/joins    the cluster to switch to at the next start: its genesis hash, followed by the new
//                contents of DIR/genesis
//
// Invariants:
//   * the genesis is durable before the identity that holds its hash, so an initial member can
//     still bootstrap after a crash
//   * a log is discarded only if nothing was ever written to it
// Not here: the meaning of a genesis (Admin/Genesis), deciding to switch clusters (Node).

import Disk
import Raft
import Wire

/// The genesis information stored in a data directory.
public struct StoredGenesis: Equatable, Sendable {
  /// The 32-byte hash that identifies the cluster.
  public var genesisHash: [UInt8]
  /// The encoded genesis. Empty if the node joined an existing cluster, and `nil` if an older
  /// version created the directory.
  public var genesis: [UInt8]?
}

extension DataDirectory {
  /// Returns the node that owns the directory at `path`, or `nil` if the directory is new.
  ///
  /// - Throws: the same errors as `open`.
  public static func node(
    at path: String, disk: any Disk = LinuxDisk()
  ) throws(StorageError) -> NodeID? {
    guard try disk.exists(path) else { return nil }
    return try readIdentity(path, disk)?.identity.node
  }

  static let genesisName = "genesis"
  private static let joinsName = "joins"
  private static let genesisBytesMax = 4 << 20

  /// Completes any pending cluster switch and returns the directory's genesis information, or `nil`
  /// if the directory is new.
  ///
  /// - Throws: the same errors as `open`.
  public static func founding(
    at path: String, disk: any Disk = LinuxDisk()
  ) throws(StorageError) -> StoredGenesis? {
    guard try disk.exists(path), let stored = try readIdentity(path, disk) else { return nil }
    let joins = DiskPath.join(path, joinsName)
    if try disk.exists(joins) {
      let bytes = try disk.open(joins, writable: false).read(at: 0, count: genesisBytesMax)
      try openExisting(path: path, disk: disk).switchCluster(to: bytes)
      return try founding(at: path, disk: disk)
    }
    let file = DiskPath.join(path, genesisName)
    let genesis =
      try disk.exists(file)
      ? try disk.open(file, writable: false).read(at: 0, count: genesisBytesMax) : nil
    return StoredGenesis(genesisHash: stored.identity.genesisHash, genesis: genesis)
  }

  /// Schedules a switch to the cluster with this genesis hash. The switch happens at the next
  /// start, provided that the log is still empty.
  public func join(genesisHash: [UInt8]) throws(StorageError) {
    precondition(
      genesisHash.count == LogIdentity.genesisHashBytes, "a genesis hash must have 32 bytes")
    try disk.replace(DiskPath.join(path, Self.joinsName), with: genesisHash)
  }

  /// Switches clusters. Every step is idempotent: a crash leaves either the old directory or the
  /// new identity with an empty log.
  private func switchCluster(to cluster: [UInt8]) throws(StorageError) {
    let hash = Array(cluster.prefix(LogIdentity.genesisHashBytes))
    if hash.count == LogIdentity.genesisHashBytes, try isLogUnused() {
      let marker = DiskPath.join(path, Self.logMarkerName)
      if try disk.exists(marker) { try disk.remove(marker) }
      try disk.syncDirectory(path)
      // Make the removals durable: a file that reappeared after a power loss would belong to the
      // old cluster.
      if try disk.exists(logPath) {
        for name in try disk.list(logPath) { try disk.remove(DiskPath.join(logPath, name)) }
        try disk.syncDirectory(logPath)
      }
      let genesis = Array(cluster.dropFirst(hash.count))
      try disk.replace(DiskPath.join(path, Self.genesisName), with: genesis)
      let identity = LogIdentity(genesisHash: hash, node: node, incarnation: incarnation)
      try replaceIdentity(identity, epoch: epoch)
    }
    try disk.remove(DiskPath.join(path, Self.joinsName))
    try disk.syncDirectory(path)
  }

  /// Returns whether this node has never voted or stored an entry.
  private func isLogUnused() throws(StorageError) -> Bool {
    guard try disk.exists(DiskPath.join(path, Self.logMarkerName)) else { return true }
    let log = try openLog().1
    return log.last == .zero && log.hardState == HardState() && log.suspect == nil
      && !log.voteUnreadable
  }
}
