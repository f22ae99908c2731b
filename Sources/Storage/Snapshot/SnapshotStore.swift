// SnapshotStore: manages a node's snapshots. Each is a directory of checkpoint files with a
// manifest.
//
//   DIR/snapshots/<number, 16 hexadecimal digits>/   checkpoint files and `manifest`, written last
//
// Invariants:
//   * a directory without a manifest is unfinished: it is never listed, and is removed when the
//     store is opened. The same applies to `<number>.tmp`, where RocksDB builds a checkpoint
//   * once a manifest is durable, so are all the files that it lists
//   * a snapshot with an unreadable manifest is not listed, and `ignored` gives the reason
// Not here: snapshot scheduling and retention (Replica, Node); interpreting rows (the caller's
// closures).

import Disk
import Raft
import Synchronization
import Wire

/// A finished snapshot.
public struct Snapshot: Hashable, Sendable {
  /// The directory that contains the snapshot's files.
  public let directory: String
  /// Identifies the snapshot on this node.
  public let number: UInt64
  public let manifest: SnapshotManifest

  /// The last entry applied to the snapshot's state.
  public var applied: EntryID { manifest.contents.applied }

  /// Returns the error for a file that does not have the checksum in the manifest.
  public func wrongChecksum(file: Int) -> StorageError {
    StorageError(
      DiskPath.join(directory, manifest.files[file].name), "is damaged (checksum)",
      isCorruption: true)
  }
}

/// The snapshots in one directory. Thread-safe, but only one snapshot can be created at a time.
public final class SnapshotStore: Sendable {
  static let manifestName = "manifest"

  struct State {
    var snapshots: [Snapshot] = []
    var ignored: [StorageError] = []
    var nextNumber: UInt64 = 1
    var isMaking = false
    /// The snapshot and file that the background verification (`scrub`) has reached.
    var scrubbed: (number: UInt64, file: Int) = (0, 0)
  }

  private let disk: any Disk
  public let directory: String
  let state = Mutex(State())

  init(disk: any Disk, directory: String) {
    self.disk = disk
    self.directory = directory
  }

  /// Opens the snapshot directory, creating it if necessary, and removes unfinished snapshots.
  ///
  /// - Throws: `StorageError` if the directory is unusable. A corrupt manifest is reported in
  ///   `ignored` instead.
  public static func open(
    disk: any Disk = LinuxDisk(), directory: String
  ) throws(StorageError) -> SnapshotStore {
    let store = SnapshotStore(disk: disk, directory: directory)
    try disk.makeDirectory(directory)
    try store.load(removingUnfinished: true)
    return store
  }

  /// Opens a directory of snapshots, or a single snapshot's directory, without modifying anything.
  public static func inspect(
    disk: any Disk = LinuxDisk(), directory: String
  ) throws(StorageError) -> SnapshotStore {
    let store = SnapshotStore(disk: disk, directory: directory)
    let manifest = DiskPath.join(directory, manifestName)
    if try disk.exists(manifest) {
      let found = Snapshot(
        directory: directory, number: 0, manifest: try readManifest(manifest, disk))
      store.state.withLock { $0.snapshots = [found] }
    } else if try disk.exists(directory) {
      try store.load(removingUnfinished: false)
    }
    return store
  }

  /// All snapshots, newest first.
  public var snapshots: [Snapshot] { state.withLock { $0.snapshots } }

  public var latest: Snapshot? { state.withLock { $0.snapshots.first } }

  /// One error for each snapshot that is not listed, with the offending file.
  public var ignored: [StorageError] { state.withLock { $0.ignored } }

  /// Takes a snapshot of a live store: creates a hard-linked checkpoint, verifies it, describes it
  /// and checksums its files. Writes to the store can continue. Call this from a background thread.
  ///
  /// Only RocksDB's files are read. The checksums of the other files are known, and the scrubber
  /// verifies them, so the cost does not grow with history.
  ///
  /// - Throws: `StorageError`, also if the store is known to be damaged. The files are shared with the store, so any
  ///   corruption is also recorded in `StateStore.damage`.
  public func make(
    of store: StateStore, describe: (any RowReader) throws -> SnapshotContents
  ) throws(StorageError) -> Snapshot {
    if let damage = store.damage { throw damage }
    do throws(StorageError) {
      return try make(
        linking: { (path) throws(StorageError) in try store.checkpoint(to: path) },
        describe: {
          try StateStore.withReadOnly(path: $0, checksTables: true, historyBytesMax: 0, describe)
        })
    } catch {
      store.note(error)
      throw error
    }
  }

  /// Takes a snapshot. `checkpoint` creates the files in a new directory, and `describe` reads
  /// their contents.
  ///
  /// - Throws: `StorageError`. The next `open` removes any leftover files.
  public func make(
    checkpoint: (String) throws(StorageError) -> Void,
    describe: (String) throws -> SnapshotContents
  ) throws(StorageError) -> Snapshot {
    try make(
      linking: { (path) throws(StorageError) in
        try checkpoint(path)
        return []
      }, describe: describe)
  }

  /// Takes a snapshot. `checkpoint` returns the files that are durable and need not be read.
  private func make(
    linking checkpoint: (String) throws(StorageError) -> [SnapshotManifest.File],
    describe: (String) throws -> SnapshotContents
  ) throws(StorageError) -> Snapshot {
    let number = try begin()
    let path = DiskPath.join(directory, Self.name(number))
    defer { state.withLock { $0.isMaking = false } }
    do throws(StorageError) {
      let known = try checkpoint(path)
      let contents = try described(path, describe)
      let files = try known + survey(path, except: Set(known.map(\.name)))
      let manifest = try manifest(contents, files, path)
      try disk.syncDirectory(path)
      try disk.syncDirectory(directory)
      try disk.replace(DiskPath.join(path, Self.manifestName), with: manifest.encoded)
      let snapshot = Snapshot(directory: path, number: number, manifest: manifest)
      state.withLock { $0.insert(snapshot) }
      return snapshot
    } catch {
      try? disk.removeTree(path)
      throw error
    }
  }

  /// Removes corrupt snapshots, and all others except the newest `count` and those `inUse`. A
  /// `count` of 0 also removes snapshots that could not be read because of a system error. Reads
  /// from a removed snapshot fail.
  public func removeOld(keeping count: Int, inUse: [EntryID] = []) throws(StorageError) {
    precondition(count >= 0, "the count must not be negative")
    let removed = state.withLock { state -> [String] in
      let old = state.snapshots.dropFirst(count).filter { !inUse.contains($0.applied) }
      // A snapshot that was unreadable because of a system error or its format may still be intact.
      let damaged = state.ignored.filter { count == 0 || $0.isCorruption && $0.code == 0 }
      let ignored = damaged.compactMap { DiskPath.parent(of: $0.path) }
      state.snapshots.removeAll { old.contains($0) }
      state.ignored.removeAll { damaged.contains($0) }
      return old.map(\.directory) + ignored
    }
    try remove(removed)
  }

  /// Removes the snapshots that have a damaged file with this name, and returns their number. Snapshots in use are
  /// removed too, because no transfer of them can succeed.
  public func removeAll(containing name: String) throws(StorageError) -> Int {
    let removed = state.withLock { state in
      let found = state.snapshots.filter { $0.manifest.files.contains { $0.name == name } }
      state.snapshots.removeAll(where: found.contains)
      return found
    }
    try remove(removed.map(\.directory))
    return removed.count
  }

  private func remove(_ paths: [String]) throws(StorageError) {
    for path in paths { try removeFiles(path) }
    if !paths.isEmpty { try disk.syncDirectory(directory) }
  }

  /// Reads a chunk of a snapshot file for transfer. Returns fewer than `count` bytes only at the
  /// end.
  public func read(
    _ snapshot: Snapshot, file: Int, at offset: Int, count: Int
  ) throws(StorageError) -> [UInt8] {
    guard snapshot.manifest.files.indices.contains(file) else {
      throw StorageError(snapshot.directory, "this snapshot has no file number \(file)")
    }
    let path = DiskPath.join(snapshot.directory, snapshot.manifest.files[file].name)
    return try disk.open(path, writable: false).read(at: offset, count: count)
  }

  /// Returns whether a file is a history or segment file over 64 MiB, which takes too long to verify while a
  /// caller waits. The live store shares the file and scrubs it incrementally.
  public func isLarge(_ snapshot: Snapshot, file: Int) -> Bool {
    snapshot.manifest.files[file].isLargeHistory
  }

  /// Verifies one file against the manifest. Returns `nil` if it is intact.
  public func damage(_ snapshot: Snapshot, file: Int) -> StorageError? {
    do throws(StorageError) {
      return try difference(snapshot, file: file)
    } catch {
      return error
    }
  }

  /// Returns how a file differs from the manifest, or `nil` if it matches.
  ///
  /// - Throws: `StorageError` if the file cannot be read, which may be temporary.
  private func difference(
    _ snapshot: Snapshot, file: Int
  ) throws(StorageError) -> StorageError? {
    let expected = snapshot.manifest.files[file]
    let path = DiskPath.join(snapshot.directory, expected.name)
    let opened = try disk.open(path, writable: false)
    let found = try FileChecksum.of(try opened.onDevice())
    guard found.bytes == expected.bytes else {
      return StorageError(
        path, "has \(found.bytes) bytes instead of \(expected.bytes)", isCorruption: true)
    }
    return found.checksum == expected.checksum ? nil : snapshot.wrongChecksum(file: file)
  }

  /// Returns an error if a snapshot's manifest has changed on the device.
  private func manifestDifference(_ snapshot: Snapshot) throws(StorageError) -> StorageError? {
    let path = DiskPath.join(snapshot.directory, Self.manifestName)
    let file = try disk.open(path, writable: false).onDevice()
    let bytes = try file.read(at: 0, count: min(try file.size(), SnapshotManifest.bytesMax + 1))
    return (try? SnapshotManifest(decoding: bytes)) == snapshot.manifest
      ? nil : StorageError(path, "is damaged", isCorruption: true)
  }

  /// Verifies the next snapshot file in round-robin order, skipping large files, and the manifest with
  /// the first one. A snapshot with a corrupt file is unlisted and reported in `ignored`.
  ///
  /// - Returns: the corruption, if any.
  /// - Throws: `StorageError` if the file cannot be read. The snapshot stays listed, and the next
  ///   pass retries.
  /// - Complexity: O(bytes of one file).
  public func scrub() throws(StorageError) -> StorageError? {
    let next = state.withLock { state -> (Snapshot, Int)? in
      let all = state.snapshots.sorted { $0.number < $1.number }
      let (number, file) = state.scrubbed
      let found =
        all.first { $0.number == number && file < $0.manifest.files.count || $0.number > number }
        ?? all.first
      guard let found, !found.manifest.files.isEmpty else { return nil }
      let isSame = found.number == number && file < found.manifest.files.count
      let position = isSame ? file : 0
      state.scrubbed = (found.number, position + 1)
      return (found, position)
    }
    guard let (snapshot, file) = next else { return nil }
    var found = file == 0 ? try manifestDifference(snapshot) : nil
    if found == nil, !isLarge(snapshot, file: file) { found = try difference(snapshot, file: file) }
    guard let damage = found else { return nil }
    return state.withLock { state in
      // The snapshot may have been removed during the read.
      guard state.snapshots.contains(snapshot) else { return nil }
      state.snapshots.removeAll { $0 == snapshot }
      state.ignored.append(damage)
      return damage
    }
  }

  /// Returns an error for each corrupt file in a snapshot.
  ///
  /// - Complexity: O(bytes of the snapshot).
  public func verify(_ snapshot: Snapshot) -> [StorageError] {
    snapshot.manifest.files.indices.compactMap { damage(snapshot, file: $0) }
  }

  /// Returns an error if a snapshot's rows do not match its manifest.
  ///
  /// - Parameter describe: reads the files in a directory and recomputes the state hash.
  public func objection(
    _ snapshot: Snapshot, describe: (String) throws -> SnapshotContents
  ) -> StorageError? {
    do throws(StorageError) {
      let found = try described(snapshot.directory, describe)
      return snapshot.manifest.objection(to: found, snapshot.directory)
    } catch {
      return error
    }
  }

  static func name(_ number: UInt64) -> String { Hex.encode(number) }

  /// Returns whether a file holds state. The manifest does not, nor do the lock and log files that
  /// RocksDB creates on opening.
  static func isState(_ name: String) -> Bool {
    name != "LOCK" && name != manifestName && name != manifestName + ".tmp"
      && !name.hasPrefix("LOG")
  }

  private func begin() throws(StorageError) -> UInt64 {
    let number = state.withLock { state -> UInt64? in
      if state.isMaking { return nil }
      state.isMaking = true
      state.nextNumber += 1
      return state.nextNumber - 1
    }
    guard let number else { throw StorageError(directory, "a snapshot is already in progress") }
    return number
  }

  private func described(
    _ path: String, _ describe: (String) throws -> SnapshotContents
  ) throws(StorageError) -> SnapshotContents {
    do {
      return try describe(path)
    } catch let error as StorageError {
      throw error
    } catch {
      throw StorageError(path, "the checkpoint cannot be read: \(error)", cause: error)
    }
  }

  /// Syncs and checksums every state file, and removes all other files.
  private func survey(_ path: String, except known: Set<String>) throws(StorageError)
    -> [SnapshotManifest.File]
  {
    var files: [SnapshotManifest.File] = []
    for name in try disk.list(path) where !known.contains(name) {
      let target = DiskPath.join(path, name)
      guard Self.isState(name) else {
        try disk.remove(target)
        continue
      }
      let file = try disk.open(target, writable: true)
      if !disk.injector.has(.snapshotNotSynced) { try file.sync() }
      let found = try FileChecksum.of(file)
      files.append(
        SnapshotManifest.File(name: name, bytes: found.bytes, checksum: found.checksum))
    }
    return files
  }

  private func manifest(
    _ contents: SnapshotContents, _ files: [SnapshotManifest.File], _ path: String
  ) throws(StorageError) -> SnapshotManifest {
    do throws(WireError) {
      return try SnapshotManifest(contents: contents, files: files)
    } catch {
      throw StorageError(path, "the checkpoint's files cannot be listed (\(error))")
    }
  }

  private func load(removingUnfinished: Bool) throws(StorageError) {
    var loaded = State()
    for name in try disk.list(directory) {
      let stem = name.hasSuffix(".tmp") ? String(name.dropLast(4)) : name
      guard let number = FileNumber.parse(stem) else { continue }
      loaded.nextNumber = max(loaded.nextNumber, number + 1)
      let path = DiskPath.join(directory, name)
      let manifestPath = DiskPath.join(path, Self.manifestName)
      guard try disk.exists(manifestPath) else {
        if removingUnfinished {
          try disk.removeTree(path)
          try disk.syncDirectory(directory)
        }
        continue
      }
      do throws(StorageError) {
        let manifest = try Self.readManifest(manifestPath, disk)
        loaded.insert(Snapshot(directory: path, number: number, manifest: manifest))
      } catch {
        loaded.ignored.append(error)
      }
    }
    let found = loaded
    state.withLock { $0 = found }
  }

  /// Reads a manifest from a file.
  ///
  /// - Throws: `StorageError` with the file's path if it is unreadable or corrupt.
  public static func readManifest(
    _ path: String, _ disk: any Disk = LinuxDisk()
  ) throws(StorageError) -> SnapshotManifest {
    let file = try disk.open(path, writable: false)
    let bytes = try file.read(at: 0, count: SnapshotManifest.bytesMax + 1)
    do throws(WireError) {
      return try SnapshotManifest(decoding: bytes)
    } catch {
      throw .undecodable(path, bytes, error, "this manifest is damaged, so its snapshot is ignored")
    }
  }

  /// Removes a snapshot's directory. The manifest is durably removed first, so that a partly
  /// removed snapshot is never listed.
  private func removeFiles(_ path: String) throws(StorageError) {
    let manifest = DiskPath.join(path, Self.manifestName)
    if try disk.exists(manifest) {
      try disk.remove(manifest)
      try disk.syncDirectory(path)
    }
    try disk.removeTree(path, gently: true)
  }
}

extension SnapshotStore.State {
  fileprivate mutating func insert(_ snapshot: Snapshot) {
    snapshots.append(snapshot)
    snapshots.sort { ($0.applied.index, $0.number) > ($1.applied.index, $1.number) }
  }
}
