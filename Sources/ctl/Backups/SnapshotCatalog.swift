// SnapshotCatalog: finds and checks the snapshots in a data directory, a snapshot directory or a
// backup destination.
//
// Invariant: nothing at the address is modified.
// Not here: restoring (RestoreCommand), file checksums (Storage).

import Disk
import Dispatch
import Glibc
import Replica
import Storage
import Support
import Synchronization
import Wire

/// The snapshots at an address, newest first, and the errors of those that cannot be read.
struct SnapshotCatalog {
  struct Item {
    /// The snapshot's directory, or its path in a bucket or tar file.
    var name: String
    var manifest: SnapshotManifest
    fileprivate var source: Source
  }

  fileprivate enum Source {
    /// Local files, which are read in place.
    case files(SnapshotStore, Snapshot)
    case destination(any BackupDestination, folder: String)
  }

  private(set) var items: [Item] = []
  private(set) var ignored: [String] = []

  init(_ address: String) throws(CtlFailure) {
    let destination = try openDestination(address)
    do throws(StorageError) {
      if let folder = destination as? FolderDestination {
        if try add(directory: folder.address) { return }
      }
    } catch {
      throw CtlFailure(error.description)
    }
    for file in try destination.list("") {
      let name = BackupSnapshot.manifestName
      guard file.name == name || file.name.hasSuffix("/\(name)") else { continue }
      add(destination, folder: String(file.name.dropLast(name.count)))
    }
    items.sort { $0.manifest.contents.applied.index > $1.manifest.contents.applied.index }
    guard !items.isEmpty || !ignored.isEmpty else {
      throw CtlFailure(
        """
        \(address) holds no snapshot; specify a node's data directory, a snapshot \
        directory or a backup destination
        """)
    }
  }

  /// Adds the snapshots of a data directory or a snapshot directory. Returns `false` if it is
  /// neither.
  private mutating func add(directory: String) throws(StorageError) -> Bool {
    let disk = LinuxDisk()
    let isNode = try disk.exists(DiskPath.join(directory, "identity"))
    if !isNode {
      let manifest = DiskPath.join(directory, BackupSnapshot.manifestName)
      guard try disk.exists(manifest) else { return false }
    }
    let path = isNode ? DiskPath.join(directory, "snapshots") : directory
    let store = try SnapshotStore.inspect(directory: path)
    items += store.snapshots.map {
      Item(name: $0.directory, manifest: $0.manifest, source: .files(store, $0))
    }
    ignored += store.ignored.map(\.description)
    return true
  }

  private mutating func add(_ destination: any BackupDestination, folder: String) {
    let name = DiskPath.join(destination.address, String(folder.dropLast(folder.isEmpty ? 0 : 1)))
    do throws(StorageError) {
      if destination is FolderDestination {
        _ = try add(directory: name)
      } else {
        let manifest = try Self.manifest(destination, folder, name)
        items.append(
          Item(name: name, manifest: manifest, source: .destination(destination, folder: folder)))
      }
    } catch {
      ignored.append(error.description)
    }
  }

  private static func manifest(
    _ destination: any BackupDestination, _ folder: String, _ name: String
  ) throws(StorageError) -> SnapshotManifest {
    var bytes: [UInt8]?
    do throws(CtlFailure) {
      let file = folder + BackupSnapshot.manifestName
      bytes = try destination.read(file, bytesMax: SnapshotManifest.bytesMax)
    } catch {
      throw StorageError(name, error.description)
    }
    do throws(WireError) {
      return try SnapshotManifest(decoding: bytes ?? [])
    } catch {
      throw StorageError(name, "ignored because its manifest is corrupt (\(error))")
    }
  }
}

// MARK: Checking

extension SnapshotCatalog.Item {
  /// The result of checking a snapshot.
  struct Finding {
    var corruptions: [String]
    /// The sum of all balances per asset. Empty if the snapshot is corrupt.
    var totals: [AssetTotal]
    /// The time of the state, in microseconds since 1970.
    var time: Int64 = 0
  }

  /// Checks every file against the manifest and recomputes the state hash. A snapshot in a bucket
  /// or tar file is first copied to a temporary folder under `scratch`.
  func check(scratch: String) throws(CtlFailure) -> Finding {
    try StateReading.requireSupported(manifest.contents.behaviour, of: name)
    switch source {
    case .files(let store, let snapshot): return Self.check(store, snapshot)
    case .destination(let destination, let folder):
      return try withScratchFolder(in: scratch) { copy throws(CtlFailure) in
        try check(destination, folder, in: copy)
      }
    }
  }

  private func check(
    _ destination: any BackupDestination, _ folder: String, in copy: String
  ) throws(CtlFailure) -> Finding {
    let disk = LinuxDisk()
    do throws(StorageError) {
      try disk.makeDirectory(copy)
      for file in manifest.files { try fetch(file, destination, folder, to: copy) }
      let name = BackupSnapshot.manifestName
      try disk.create(DiskPath.join(copy, name)).write(manifest.encoded, at: 0)
      let store = try SnapshotStore.inspect(directory: copy)
      var finding = Finding(corruptions: [], totals: [])
      for snapshot in store.snapshots { finding = Self.check(store, snapshot) }
      finding.corruptions = finding.corruptions.map { $0.replacing(copy, with: self.name) }
      return finding
    } catch {
      throw CtlFailure(error.description.replacing(copy, with: name))
    }
  }

  /// Passes the snapshot's directory to `body`. A snapshot in a bucket or tar file is first copied
  /// to a temporary folder under `scratch`.
  func withDirectory<Value>(scratch: String, _ body: (String) throws -> Value) throws -> Value {
    try StateReading.requireSupported(manifest.contents.behaviour, of: name)
    guard case .destination(let destination, let folder) = source else { return try body(name) }
    return try withScratchFolder(in: scratch) { copy in
      try LinuxDisk().makeDirectory(copy)
      for file in manifest.files { try fetch(file, destination, folder, to: copy) }
      return try body(copy)
    }
  }

  /// Recomputes the state hash and checks the files in parallel.
  private static func check(_ store: SnapshotStore, _ snapshot: Snapshot) -> Finding {
    let corruptions = Mutex<[Int: StorageError]>([:])
    let state = Mutex<(objection: StorageError?, totals: [AssetTotal], time: Int64)>((nil, [], 0))
    let files = snapshot.manifest.files.count
    DispatchQueue.concurrentPerform(iterations: 1 + files) { task in
      if task == 0 {
        var (totals, time) = ([AssetTotal](), Int64(0))
        let objection = store.objection(snapshot) { path in
          let found = try StateReading.totals(path)
          (totals, time) = (found.totals, found.time)
          return found.contents
        }
        state.withLock { [totals, time] in $0 = (objection, totals, time) }
      } else if let damage = store.damage(snapshot, file: task - 1) {
        corruptions.withLock { $0[task - 1] = damage }
      }
    }
    // A corrupt file also breaks the state, so report the state only if all files are intact.
    var found = corruptions.withLock { found in (0..<files).compactMap { found[$0] } }
    let (objection, totals, time) = state.withLock { $0 }
    if found.isEmpty, let objection { found = [objection] }
    return Finding(
      corruptions: found.map(\.description), totals: found.isEmpty ? totals : [], time: time)
  }

  /// Copies a file. A short copy is not an error here, because the later check detects it.
  private func fetch(
    _ file: SnapshotManifest.File, _ destination: any BackupDestination, _ folder: String,
    to copy: String
  ) throws(StorageError) {
    let target = try LinuxDisk().create(DiskPath.join(copy, file.name))
    var offset = 0
    while offset < file.bytes {
      let chunk: [UInt8]?
      do throws(CtlFailure) {
        let count = min(BucketDestination.partBytes, file.bytes - offset)
        chunk = try destination.read(folder + file.name, at: offset, count: count)
      } catch {
        throw StorageError(DiskPath.join(name, file.name), error.description)
      }
      guard let chunk, !chunk.isEmpty else { return }
      try target.write(chunk, at: offset)
      offset += chunk.count
    }
  }
}
