// DataDirectory: one node's files on disk: its lock, identity, log and state store.
//
//   DIR/lock         held by the running process (flock)
//   DIR/identity     version, node id, incarnation, genesis hash, checksum; written once
//   DIR/log-created  marks that a log was created, so that a missing log is detected
//   DIR/log/         LogStore; DIR/log-<epoch>/ after recovery as a new cluster
//   DIR/discarded-<epoch>/  the entries that a recovery has discarded (ClusterRecovery+Discard)
//   DIR/state/       the StateStore created at first boot; DIR/state-<number>/ for later ones
//   DIR/CURRENT      names the store in use (StatePointer); DIR/state if missing
//   DIR/incoming     describes the snapshot being fetched, if any
//   DIR/snapshots/   SnapshotStore
//   DIR/reserve      SpaceReserve
//   DIR/lives        BootFile
//   DIR/archived     ArchivePoint
//   DIR/genesis      the cluster's genesis (DataDirectory+Genesis)
//
// Invariants:
//   * startup removes state stores that neither CURRENT nor incoming refers to, unless CURRENT is
//     unusable
//   * only one process uses the directory at a time
//   * a directory never changes its node, incarnation or genesis
//   * a non-empty directory without a readable identity is rejected, never reused
// Not here: the formats of the log and the state store.

import Disk
import Glibc
import Raft
import Wire

/// An open, locked data directory. The lock is held while any copy of this value exists.
public struct DataDirectory: Sendable {
  /// The version of the identity file.
  public static let formatVersion: UInt16 = 2
  static let magic: UInt64 = 0x4341_5354_4C45_4944  // "CASTLEID"
  static let identityBytes = 66
  static let identityBytesOfVersion1 = 62

  public let path: String
  public let node: NodeID
  /// A random number generated with the directory. It distinguishes a node that lost its disk from
  /// one that kept it.
  public let incarnation: UInt64
  public let genesisHash: [UInt8]
  /// The number of times a new cluster was recovered from this directory (`ClusterRecovery`).
  public let epoch: UInt32
  /// Whether `open` created the directory.
  public let isNew: Bool
  /// The directory of the state store.
  public let statePath: String
  /// The last entry of the snapshot from which the state store was installed, or zero if there was
  /// none. If the log ends before this entry, it is reset to the store (`LogStore.reset`).
  public let installed: EntryID
  /// Set if the current state store is missing or cannot be identified. `statePath` is then
  /// meaningless, but the log is unaffected.
  public let stateCorruption: StorageError?
  /// Non-fatal corruption found while opening the directory.
  public let notes: [StorageError]
  static let snapshotsName = "snapshots"
  static let logMarkerName = "log-created"
  let disk: any Disk
  private let lock: any DiskLock

  /// The directory of the log.
  public var logPath: String { DiskPath.join(path, Self.logName(epoch)) }

  static func logName(_ epoch: UInt32) -> String { epoch == 0 ? "log" : "log-\(epoch)" }
  /// The directory of the snapshots.
  public var snapshotsPath: String { DiskPath.join(path, Self.snapshotsName) }
  /// The identity that binds the log to this directory.
  public var logIdentity: LogIdentity {
    LogIdentity(genesisHash: genesisHash, node: node, incarnation: incarnation)
  }

  /// Opens the data directory of `node`, creating it if necessary.
  ///
  /// - Parameters:
  ///   - genesisHash: the 32-byte hash that identifies the cluster.
  ///   - randomIncarnation: the incarnation to use if the directory is new.
  ///   - genesis: the genesis to store if the directory is new. Empty if this node joins an
  ///     existing cluster.
  /// - Throws: `StorageError` if the directory is unreadable, in use or corrupt, or belongs to
  ///   another node or cluster.
  public static func open(
    path: String, node: NodeID, genesisHash: [UInt8], randomIncarnation: UInt64,
    genesis: [UInt8]? = nil, disk: any Disk = LinuxDisk()
  ) throws(StorageError) -> DataDirectory {
    precondition(
      genesisHash.count == LogIdentity.genesisHashBytes, "a genesis hash must have 32 bytes")
    try adoptOwner(of: path, disk: disk)
    try disk.makeDirectory(path)
    let lock = try take(path, disk)
    let wanted = LogIdentity(
      genesisHash: genesisHash, node: node, incarnation: randomIncarnation)
    let stored = try readIdentity(path, disk)
    if let stored {
      try check(path, stored.identity, wanted)
    } else {
      if let genesis { try disk.replace(DiskPath.join(path, genesisName), with: genesis) }
      try writeIdentity(path, wanted, epoch: 0, disk)
    }
    let (pointer, damage) = try findState(path, disk)
    // If the sync after renaming the pointer failed, the new pointer is only in the page cache.
    // Make it durable before removing the old store.
    try disk.syncDirectory(path)
    let directory = DataDirectory(
      path: path, identity: stored ?? (wanted, 0), isNew: stored == nil, pointer: pointer,
      stateCorruption: damage, notes: damage == nil ? try removeUnused(path, pointer, disk) : [],
      disk: disk, lock: lock)
    try disk.makeDirectory(directory.logPath)
    if pointer == .initial, damage == nil { try disk.makeDirectory(directory.statePath) }
    try disk.syncDirectory(path)
    return directory
  }

  /// Opens an existing directory for offline tools. Creates and modifies nothing but the lock file.
  public static func openExisting(
    path: String, disk: any Disk = LinuxDisk()
  ) throws(StorageError) -> DataDirectory {
    guard try disk.exists(DiskPath.join(path, "identity")) else {
      throw StorageError(path, "is not a data directory of a node (it has no file 'identity')")
    }
    try adoptOwner(of: path, disk: disk)
    let lock = try take(path, disk)
    guard let stored = try readIdentity(path, disk) else {
      throw StorageError(path, "is not a data directory of a node (it has no file 'identity')")
    }
    let (pointer, damage) = try findState(path, disk)
    return DataDirectory(
      path: path, identity: stored, isNew: false, pointer: pointer, stateCorruption: damage,
      notes: [],
      disk: disk, lock: lock)
  }

  /// Makes the files that root creates from now on belong to the node's user. The identity shows who that is, even on
  /// a volume that belongs to root.
  public static func adoptOwner(of path: String, disk: any Disk = LinuxDisk()) throws(StorageError)
  {
    try disk.adoptOwner(of: DiskPath.join(path, "identity"))
  }

  /// Returns this directory's space reserve. Pass it in the log's options and check it
  /// periodically.
  public func spaceReserve(bytes: Int = 64 << 20, lowBytes: Int = 256 << 20) -> SpaceReserve {
    SpaceReserve(
      disk: disk, path: DiskPath.join(path, "reserve"), bytes: bytes, lowBytes: lowBytes)
  }

  /// Switches to a new, empty state store because the current one is corrupt or has diverged. The
  /// switch takes effect at the next start, which must fetch a snapshot unless the log goes back to
  /// the first entry.
  public func startFreshState() throws(StorageError) {
    let name = try StatePointer.unusedName(path, disk)
    try disk.makeDirectory(DiskPath.join(path, name))
    try disk.syncDirectory(path)
    try StatePointer(name: name, installed: .zero).write(path, disk)
  }

  /// Opens the log. If a log once existed and is now missing, throws instead of creating an empty
  /// one: a node that has forgotten its votes must not vote.
  public func openLog(
    options: LogOptions = LogOptions()
  ) throws(StorageError) -> (LogStore, RecoveredLog) {
    let marker = DiskPath.join(path, Self.logMarkerName)
    let wasMade = try disk.exists(marker)
    if wasMade, try LogStore.isMissing(disk: disk, directory: logPath) {
      throw StorageError(
        logPath,
        "the log of this node is missing; a node without its log must be replaced, not restarted")
    }
    let opened = try LogStore.open(
      disk: disk, directory: logPath, identity: logIdentity, options: options)
    if !wasMade {
      _ = try disk.create(marker)
      try disk.syncDirectory(path)
    }
    return opened
  }

  private init(
    path: String, identity stored: (identity: LogIdentity, epoch: UInt32), isNew: Bool,
    pointer: StatePointer, stateCorruption: StorageError?, notes: [StorageError], disk: any Disk,
    lock: any DiskLock
  ) {
    self.path = path
    node = stored.identity.node
    incarnation = stored.identity.incarnation
    genesisHash = stored.identity.genesisHash
    epoch = stored.epoch
    self.isNew = isNew
    statePath = DiskPath.join(path, pointer.name)
    installed = pointer.installed
    self.stateCorruption = stateCorruption
    self.notes = notes
    self.disk = disk
    self.lock = lock
  }

  /// Returns the current state store, or the reason it is unusable. Without a pointer file the
  /// initial store is current. If that store is missing but a later one exists, the pointer was
  /// lost.
  ///
  /// - Throws: any error that does not prove damage.
  private static func findState(
    _ path: String, _ disk: any Disk
  ) throws(StorageError) -> (StatePointer, damage: StorageError?) {
    do throws(StorageError) {
      let pointer = try StatePointer.read(path, disk)
      if try disk.exists(DiskPath.join(path, pointer.name)) { return (pointer, nil) }
      let names = try disk.list(path)
      guard !names.contains(pointer.name) else {
        throw StorageError(
          DiskPath.join(path, pointer.name), "is a link to a missing directory; mount its volume")
      }
      guard pointer == .initial else {
        throw StorageError(
          DiskPath.join(path, pointer.name), "the state store that CURRENT refers to is missing",
          isCorruption: true)
      }
      for name in names where StatePointer.number(name) ?? 0 > 0 {
        throw StorageError(
          DiskPath.join(path, StatePointer.fileName),
          "is missing, so the current state store is unknown (found '\(name)')", isCorruption: true)
      }
      return (pointer, nil)
    } catch {
      guard error.isCorruption else { throw error }
      return (.initial, error)
    }
  }

  /// Removes unreferenced state stores, and the `incoming` file of an already installed snapshot.
  private static func removeUnused(
    _ path: String, _ pointer: StatePointer, _ disk: any Disk
  ) throws(StorageError) -> [StorageError] {
    var notes: [StorageError] = []
    var incoming: IncomingSnapshot?
    do throws(StorageError) {
      incoming = try IncomingSnapshot.read(path, disk)
    } catch {
      guard error.isCorruption else { throw error }
      notes.append(error)
    }
    let isNoteUsed = incoming.map { $0.name != pointer.name } ?? false
    let note = DiskPath.join(path, IncomingSnapshot.fileName)
    if !isNoteUsed, try disk.exists(note) { try disk.remove(note) }
    for name in try disk.list(path) where StatePointer.number(name) != nil {
      guard name != pointer.name, !isNoteUsed || name != incoming?.name else { continue }
      try disk.removeTree(DiskPath.join(path, name))
    }
    return notes
  }

  private static func take(_ path: String, _ disk: any Disk) throws(StorageError) -> any DiskLock {
    guard let lock = try disk.lock(DiskPath.join(path, "lock")) else {
      throw StorageError(path, "this data directory is in use by another process")
    }
    return lock
  }

  private static func check(
    _ path: String, _ stored: LogIdentity, _ wanted: LogIdentity
  ) throws(StorageError) {
    guard stored.node == wanted.node else {
      throw StorageError(
        path, "this data directory belongs to node \(stored.node), not to node \(wanted.node)")
    }
    guard stored.genesisHash == wanted.genesisHash else {
      throw StorageError(
        path,
        "this data directory belongs to the cluster with genesis \(Hex.encode(stored.genesisHash)), "
          + "not to the one with genesis \(Hex.encode(wanted.genesisHash))")
    }
  }

  static func readIdentity(
    _ path: String, _ disk: any Disk
  ) throws(StorageError) -> (identity: LogIdentity, epoch: UInt32)? {
    let names = try disk.list(path)
    guard names.contains("identity") else {
      // A crash before the identity was written can leave these files, and a new volume has `lost+found`.
      let own = ["lock", "identity.tmp", genesisName, genesisName + ".tmp", DiskPath.lostAndFound]
      let foreign = names.filter { !own.contains($0) }
      guard foreign.isEmpty else {
        throw StorageError(
          path, "is not empty and not a data directory of a node (it contains '\(foreign[0])')")
      }
      return nil
    }
    let file = DiskPath.join(path, "identity")
    let bytes = try disk.open(file, writable: false).read(at: 0, count: identityBytes + 1)
    do {
      return try decode(bytes)
    } catch {
      throw .undecodable(file, bytes, error, "the identity of this data directory is damaged")
    }
  }

  private static func writeIdentity(
    _ path: String, _ identity: LogIdentity, epoch: UInt32, _ disk: any Disk
  ) throws(StorageError) {
    try disk.replace(DiskPath.join(path, "identity"), with: encode(identity, epoch: epoch))
  }

  /// Writes a new identity and log epoch to disk. Does not update this value.
  func replaceIdentity(_ identity: LogIdentity, epoch: UInt32) throws(StorageError) {
    try Self.writeIdentity(path, identity, epoch: epoch, disk)
  }

  static func encode(_ identity: LogIdentity, epoch: UInt32) -> [UInt8] {
    var writer = ByteWriter(capacity: identityBytes)
    writer.u64(magic)
    writer.u16(formatVersion)
    writer.u64(identity.node.value)
    writer.u64(identity.incarnation)
    writer.raw(identity.genesisHash)
    writer.u32(epoch)
    writer.u32(CRC32C.of(writer.bytes))
    return writer.bytes
  }

  /// Decodes an identity file. Version 1 has no epoch, which then defaults to 0.
  static func decode(
    _ bytes: [UInt8]
  ) throws(WireError) -> (identity: LogIdentity, epoch: UInt32) {
    var reader = ByteReader(bytes)
    guard try reader.u64() == magic else { throw .invalid("magic") }
    let version = try reader.u16()
    guard (1...formatVersion).contains(version) else { throw .invalid("version") }
    let count = version == 1 ? identityBytesOfVersion1 : identityBytes
    guard bytes.count == count else { throw .invalid("size") }
    let node = NodeID(try reader.u64())
    let incarnation = try reader.u64()
    let genesis = try reader.raw(LogIdentity.genesisHashBytes)
    let epoch = version == 1 ? 0 : try reader.u32()
    try reader.finishChecked()
    return (LogIdentity(genesisHash: genesis, node: node, incarnation: incarnation), epoch)
  }
}
