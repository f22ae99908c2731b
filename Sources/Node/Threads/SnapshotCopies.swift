// Serves snapshots in chunks to operators who copy them to a backup destination.
//
// Invariant: a snapshot is kept while its copy makes progress.
// Not here: creating and removing snapshots (SnapshotThread), authorisation (Admin).

import Admin
import Disk
import Raft
import Storage

/// The reason why a copy step was rejected.
struct CopyRejection: Error {
  var reason: String
}

/// The copies in progress. Confined to the snapshot thread.
struct SnapshotCopies {
  /// The idle timeout of a copy, in microseconds.
  private static let idleTimeout: Int64 = 600_000_000

  private var active: [(snapshot: Snapshot, readAt: Int64)] = []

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
      active.append((snapshot, time))
      return snapshot.manifest.encoded
    case .chunk(let number, let file, let offset):
      guard let store, let index = active.firstIndex(where: { $0.snapshot.number == number }) else {
        throw CopyRejection(reason: "request the manifest of snapshot \(number) first")
      }
      active[index].readAt = time
      do throws(StorageError) {
        return try store.read(
          active[index].snapshot, file: file, at: offset, count: SnapshotCopyStep.chunkBytes)
      } catch {
        throw CopyRejection(reason: error.description)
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
