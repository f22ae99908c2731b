// SnapshotRestore: restores a snapshot into a new data directory, as a single-node cluster with a
// new lineage. This is disaster recovery from a backup.
//
// Invariant: until the identity is replaced in the last step, a starting node finds a directory
// with no state, never a partial state.
// Not here: creating the snapshot.

import Disk
import Raft

/// Creates a data directory from a snapshot. Do not use it on a directory that is still a cluster
/// member.
public enum SnapshotRestore {
  /// Copies a snapshot into a new data directory, verifying every file, and starts a log after it
  /// with `node` as the only voter.
  ///
  /// - Parameters:
  ///   - drawn: a random number from which the new incarnation and lineage are derived.
  ///   - describe: reads the copied files and recomputes the state hash.
  /// - Returns: the snapshot's contents and the lineage of the new exchange.
  /// - Throws: `StorageError` if the snapshot is missing or corrupt, its rows do not match the
  ///   state hash, or the directory is in use.
  @discardableResult
  public static func restore(
    from snapshot: String, to path: String, node: NodeID, incarnation drawn: UInt64,
    disk: any Disk = LinuxDisk(), options: LogOptions = LogOptions(),
    advance: (String, SnapshotContents) throws -> SnapshotContents = { $1 },
    marks: (String, UInt64) throws -> [[UInt8]] = { _, _ in [] },
    describe: (String) throws -> SnapshotContents
  ) throws(StorageError) -> (contents: SnapshotContents, lineage: UInt64) {
    let manifestPath = DiskPath.join(snapshot, SnapshotStore.manifestName)
    guard try disk.exists(manifestPath) else {
      throw StorageError(
        snapshot,
        "is not a snapshot (it has no file 'manifest'); pass a directory that `exctl snapshot status` lists, or a copy of one"
      )
    }
    return try restore(
      try SnapshotStore.readManifest(manifestPath, disk), to: path, node: node, incarnation: drawn,
      disk: disk, options: options, advance: advance, marks: marks, describe: describe
    ) { (file, offset, count) throws(StorageError) in
      try disk.open(DiskPath.join(snapshot, file), writable: false).read(at: offset, count: count)
    }
  }

  /// Restores a snapshot whose files come from an arbitrary source.
  ///
  /// - Parameters:
  ///   - advance: rolls the restored state forward and returns its new contents.
  ///   - marks: returns the payloads of the command entries that start the new cluster, given the state's path and
  ///     the new lineage.
  ///   - remedy: the end of the error message for a corrupt file.
  ///   - read: returns bytes of the named file, starting at an offset.
  @discardableResult
  public static func restore(
    _ manifest: SnapshotManifest, to path: String, node: NodeID, incarnation drawn: UInt64,
    disk: any Disk = LinuxDisk(), options: LogOptions = LogOptions(),
    advance: (String, SnapshotContents) throws -> SnapshotContents = { $1 },
    marks: (String, UInt64) throws -> [[UInt8]] = { _, _ in [] },
    describe: (String) throws -> SnapshotContents,
    remedy: String = "restore another snapshot into a new directory",
    read: (_ file: String, _ offset: Int, _ count: Int) throws(StorageError) -> [UInt8]
  ) throws(StorageError) -> (contents: SnapshotContents, lineage: UInt64) {
    guard node.value > 0, !node.isReader else {
      throw StorageError(
        path, "node \(node) cannot be a voter; use an id from 1 to \(NodeID.readers.lowerBound - 1)"
      )
    }
    let hashBytes = manifest.contents.genesisHash.count
    guard hashBytes == LogIdentity.genesisHashBytes else {
      throw StorageError(
        SnapshotStore.manifestName, "is damaged (a genesis hash of \(hashBytes) bytes): \(remedy)")
    }
    let incarnation = NewLog.lineage(after: manifest.contents.configuration, drawn)
    let data = try DataDirectory.open(
      path: path, node: node, genesisHash: manifest.contents.genesisHash,
      randomIncarnation: incarnation &+ 1, disk: disk)
    guard data.epoch == 0, try !disk.exists(DiskPath.join(path, "log-created")) else {
      throw StorageError(path, "is already in use by a node; restore into a new directory")
    }
    let install = try SnapshotInstall(data, manifest: manifest)
    // An earlier attempt may have left a corrupt partial file, so retry each file once from the
    // start.
    var wrong: Set<Int> = []
    while let chunk = try install.wanted().first {
      let file = manifest.files[chunk.file].name
      let bytes = try read(file, chunk.offset, chunk.count)
      switch try install.receive(file: chunk.file, offset: chunk.offset, bytes: bytes) {
      case .taken, .fileDone: continue
      case .fileWrong where wrong.insert(chunk.file).inserted: continue
      case .ignored, .fileWrong:
        throw StorageError(file, "is damaged (checksum): \(remedy)")
      }
    }
    // Matching checksums are not enough: the node that took the snapshot may have had a wrong
    // state.
    try install.finishFiles(describe)
    var (contents, payloads) = (manifest.contents, [[UInt8]]())
    do {
      contents = try advance(install.path, contents)
      payloads = try marks(install.path, incarnation)
    } catch let error as StorageError {
      throw error
    } catch {
      throw StorageError(path, "\(error)", cause: error)
    }
    _ = try disk.create(DiskPath.join(path, "log-created"))
    let applied = contents.applied
    try NewLog.write(
      data, member: Member(id: node, incarnation: incarnation),
      term: Term(applied.term.value + ClusterRecovery.termStep),
      base: applied, from: nil, upTo: applied.index, marks: payloads, options: options)
    return (contents, incarnation)
  }
}
