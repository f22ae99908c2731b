// Serves snapshots in chunks to operators who copy them to a backup destination.
//
// Invariants: a snapshot is kept while its copy makes progress; the last chunk of a corrupt file is never served.
// Not here: creating and removing snapshots (SnapshotThread), authorisation (Admin).

import Admin
import Disk
import Raft
import Storage

/// The reason why a copy step was rejected.
struct CopyRejection: Error {
  var reason: String
  /// The error of a file that is corrupt or unreadable.
  var damage: StorageError?
}

/// The copies in progress. Confined to the snapshot thread.
struct SnapshotCopies {
  /// The idle timeout of a copy, in microseconds.
  private static let idleTimeout: Int64 = 600_000_000

  private struct Copy {
    let snapshot: Snapshot
    var readAt: Int64
    /// The file that is being read from its start, and the checksum of the part that has been read.
    var progress = (file: 0, checksum: FileChecksum())

    /// Reads a chunk. Throws if it ends a file that does not match the manifest.
    mutating func read(_ file: Int, at offset: Int, from store: SnapshotStore) throws(StorageError)
      -> [UInt8]
    {
      let chunk = try store.read(
        snapshot, file: file, at: offset, count: SnapshotCopyStep.chunkBytes)
      if offset == 0 { progress = (file, FileChecksum()) }
      // A client repeats a request whose response was lost.
      guard (file, offset) == (progress.file, progress.checksum.bytes) else { return chunk }
      let listed = snapshot.manifest.files[file]
      let isLast = progress.checksum.mix(chunk, fileBytes: listed.bytes)
      guard isLast, progress.checksum.value != listed.checksum else { return chunk }
      throw snapshot.wrongChecksum(file: file)
    }
  }

  private var active: [Copy] = []

  /// Returns the snapshots that must not be removed.
  func inUse(at time: Int64) -> [EntryID] {
    active.filter { time - $0.readAt < Self.idleTimeout }.map { $0.snapshot.applied }
  }

  /// Executes a copy step and returns the requested bytes.
  mutating func perform(
    _ step: SnapshotCopyStep, of store: SnapshotStore?, at time: Int64
  ) throws(CopyRejection) -> [UInt8] {
    active.removeAll { time - $0.readAt >= Self.idleTimeout }
    switch step {
    case .manifest(let number):
      guard let store, let snapshot = store.snapshots.first(where: { $0.number == number }) else {
        throw CopyRejection(reason: "this node has no snapshot \(number)")
      }
      active.removeAll { $0.snapshot == snapshot }
      active.append(Copy(snapshot: snapshot, readAt: time))
      return snapshot.manifest.encoded
    case .chunk(let number, let file, let offset):
      guard let store, let index = active.firstIndex(where: { $0.snapshot.number == number }) else {
        throw CopyRejection(reason: "request the manifest of snapshot \(number) first")
      }
      active[index].readAt = time
      do throws(StorageError) {
        return try active[index].read(file, at: offset, from: store)
      } catch {
        throw CopyRejection(reason: error.description, damage: error)
      }
    case .done(let number):
      guard active.contains(where: { $0.snapshot.number == number }) else {
        throw CopyRejection(reason: "no copy of snapshot \(number) is in progress")
      }
      active.removeAll { $0.snapshot.number == number }
      return []
    }
  }
}
