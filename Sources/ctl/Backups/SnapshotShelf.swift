// SnapshotShelf: the snapshots at an address: a node's data directory, one snapshot, or a place for backups.
//
// Invariant: nothing at the address is changed.
// Not here: restoring (RestoreCommand), how files are compared (Storage).

import Dispatch
import Gateway
import Glibc
import Replica
import Storage
import Synchronization
import Wire

/// What there is, the newest first, and what cannot be read.
struct SnapshotShelf {
  struct Item {
    /// The directory, or where it is in an object store or an archive file.
    var name: String
    var manifest: SnapshotManifest
    fileprivate var source: Source
  }

  fileprivate enum Source {
    /// Files of this machine are read where they are.
    case files(SnapshotStore, Snapshot)
    case place(any BackupPlace, folder: String)
  }

  private(set) var items: [Item] = []
  private(set) var ignored: [String] = []

  init(_ address: String) throws(CtlFailure) {
    let place = try openPlace(address)
    do throws(StorageError) {
      if let folder = place as? FolderPlace {
        if try add(directory: folder.address) { return }
      }
    } catch {
      throw CtlFailure(error.description)
    }
    for file in try place.list("") {
      let name = BackupSnapshot.manifestName
      guard file.name == name || file.name.hasSuffix("/\(name)") else { continue }
      add(place, folder: String(file.name.dropLast(name.count)))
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

  /// A node's data directory, or one snapshot; `false`: it is something else.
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

  private mutating func add(_ place: any BackupPlace, folder: String) {
    let name = DiskPath.join(place.address, String(folder.dropLast(folder.isEmpty ? 0 : 1)))
    do throws(StorageError) {
      if place is FolderPlace {
        _ = try add(directory: name)
      } else {
        let manifest = try Self.manifest(place, folder, name)
        items.append(Item(name: name, manifest: manifest, source: .place(place, folder: folder)))
      }
    } catch {
      ignored.append(error.description)
    }
  }

  private static func manifest(
    _ place: any BackupPlace, _ folder: String, _ name: String
  ) throws(StorageError) -> SnapshotManifest {
    var bytes: [UInt8]?
    do throws(CtlFailure) {
      let file = folder + BackupSnapshot.manifestName
      bytes = try place.read(file, bytesMax: SnapshotManifest.bytesMax)
    } catch {
      throw StorageError(name, error.description)
    }
    do throws(WireError) {
      return try SnapshotManifest(decoding: bytes ?? [])
    } catch {
      throw StorageError(name, "its manifest is damaged, so it is ignored (\(error))")
    }
  }
}

// MARK: Checking

extension SnapshotShelf.Item {
  /// What was found in a snapshot.
  struct Finding {
    var damages: [String]
    /// What all accounts have together; empty where something is damaged.
    var totals: [AssetTotal]
    /// The time of the state, in microseconds since 1970.
    var time: Int64 = 0
  }

  /// Compares all files with the manifest, and counts the state anew. What is not on this machine's disk is copied into
  /// a folder below `scratch` for that, and removed afterwards.
  func check(scratch: String) throws(CtlFailure) -> Finding {
    switch source {
    case .files(let store, let snapshot): return Self.check(store, snapshot)
    case .place(let place, let folder):
      let copy = DiskPath.join(scratch, "castle-\(Hex.encode(Random.u64()))")
      let disk = LinuxDisk()
      defer { try? disk.removeTree(copy) }
      do throws(StorageError) {
        try disk.makeDirectory(copy)
        for file in manifest.files { try fetch(file, place, folder, to: copy) }
        let name = BackupSnapshot.manifestName
        try disk.create(DiskPath.join(copy, name)).write(manifest.encoded, at: 0)
        let store = try SnapshotStore.inspect(directory: copy)
        var finding = Finding(damages: [], totals: [])
        for snapshot in store.snapshots { finding = Self.check(store, snapshot) }
        finding.damages = finding.damages.map { $0.replacing(copy, with: self.name) }
        return finding
      } catch {
        throw CtlFailure(error.description.replacing(copy, with: name))
      }
    }
  }

  /// Uses all processors: the state is counted while the files are compared.
  private static func check(_ store: SnapshotStore, _ snapshot: Snapshot) -> Finding {
    let damages = Mutex<[Int: StorageError]>([:])
    let state = Mutex<(objection: StorageError?, totals: [AssetTotal], time: Int64)>((nil, [], 0))
    let files = snapshot.manifest.files.count
    DispatchQueue.concurrentPerform(iterations: 1 + files) { turn in
      if turn == 0 {
        var (totals, time) = ([AssetTotal](), Int64(0))
        let objection = store.objection(snapshot) { path in
          let found = try StateReading.totals(path)
          (totals, time) = (found.totals, found.time)
          return found.contents
        }
        state.withLock { [totals, time] in $0 = (objection, totals, time) }
      } else if let damage = store.damage(snapshot, file: turn - 1) {
        damages.withLock { $0[turn - 1] = damage }
      }
    }
    // What a damaged file does to the state says nothing more.
    var found = damages.withLock { found in (0..<files).compactMap { found[$0] } }
    let (objection, totals, time) = state.withLock { $0 }
    if found.isEmpty, let objection { found = [objection] }
    return Finding(
      damages: found.map(\.description), totals: found.isEmpty ? totals : [], time: time)
  }

  /// What is missing of a file is found by comparing it.
  private func fetch(
    _ file: SnapshotManifest.File, _ place: any BackupPlace, _ folder: String, to copy: String
  ) throws(StorageError) {
    let target = try LinuxDisk().create(DiskPath.join(copy, file.name))
    var offset = 0
    while offset < file.bytes {
      let piece: [UInt8]?
      do throws(CtlFailure) {
        let count = min(BucketPlace.partBytes, file.bytes - offset)
        piece = try place.read(folder + file.name, at: offset, count: count)
      } catch {
        throw StorageError(DiskPath.join(name, file.name), error.description)
      }
      guard let piece, !piece.isEmpty else { return }
      try target.write(piece, at: offset)
      offset += piece.count
    }
  }
}
