// DataDirectory+Space: frees space for a peer's snapshot on a disk that cannot hold two stores.
//
// Invariant: the log is never touched, so the node keeps its votes and every entry that it has acknowledged.
// Not here: deciding that a peer's state is better (Replica), the download (SnapshotInstall).

import Disk
import Glibc

extension DataDirectory {
  /// Returns whether a snapshot would fit on the disk after `giveUpState`.
  public func wouldFitAlone(_ manifest: SnapshotManifest) throws(StorageError) -> Bool {
    var folders = try disk.list(path).filter { StatePointer.number($0) != nil }
      .map { DiskPath.join(path, $0) }
    if try disk.exists(snapshotsPath) {
      folders += try disk.list(snapshotsPath).map { DiskPath.join(snapshotsPath, $0) }
    }
    // Snapshots share most files with the store.
    var sizes: [ino_t: Int] = [:]
    for folder in folders {
      for name in try disk.list(folder) {
        // A file with links elsewhere is counted too, so the estimate can be too high.
        guard let file = try ImmutableFile.status(DiskPath.join(folder, name)) else { continue }
        sizes[file.st_ino] = file.st_size
      }
    }
    let free = try sizes.values.reduce(disk.freeBytes(path), +)
    return free >= manifest.bytes + SnapshotInstall.preallocatedBytes
  }

  /// Removes the local snapshots and switches to an empty store. The next start removes the old one.
  public func giveUpState() throws(StorageError) {
    try SnapshotStore.open(disk: disk, directory: snapshotsPath).removeOld(keeping: 0)
    try startFreshState()
  }
}
