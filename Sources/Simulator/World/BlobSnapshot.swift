// BlobSnapshot: in-memory snapshots. A store's rows are serialised into one blob, which is split
// into files and chunks.
//
// This models SnapshotStore and SnapshotInstall, whose own tests crash them after every disk
// operation. The simulator and ReplicaTests use it.
// Invariant: a new store is accepted only when all chunks have arrived and the checksum and state
// hash match.
// Not here: when snapshots are taken, and which data survives a crash (World+Snapshots).

import Raft
import Replica
import Storage
import Wire

/// The file and chunk sizes into which a blob is split.
package struct SnapshotChunking: Sendable {
  package var fileBytes = 64 << 10
  package var chunkBytes = 16 << 10

  package init() {}
}

/// A snapshot that holds all of a store's rows in one blob.
package struct BlobSnapshot {
  package let id: EntryID
  package let stateHash: UInt128
  private let behaviour: UInt32
  package let blob: [UInt8]
  /// Whether the snapshot was taken from a deliberately corrupted state.
  package var hasDiverged = false
  private let cuts: SnapshotChunking

  /// Takes a snapshot of `store`. Returns `nil` if the store has not applied its first entry.
  package init?(of store: MemoryStore, cuts: SnapshotChunking = SnapshotChunking()) throws {
    guard let marker = try AppliedMarker.load(store), !marker.genesisHash.isEmpty else {
      return nil
    }
    self.cuts = cuts
    id = marker.applied
    stateHash = marker.stateHash
    behaviour = try StateSummary(of: store).behaviourVersion
    var writer = ByteWriter(capacity: 64 << 10)
    store.scan(from: [], upTo: [UInt8](repeating: 0xFF, count: 64), reverse: false) { key, value in
      writer.blob32(key)
      writer.blob32(value)
      return true
    }
    blob = writer.bytes
  }

  package var manifest: [UInt8] {
    var writer = ByteWriter()
    writer.u64(UInt64(blob.count))
    writer.u32(CRC32C.of(blob))
    writer.u32(behaviour)
    return writer.bytes
  }

  package func read(_ chunk: SnapshotChunk) -> [UInt8]? {
    let start = Int(chunk.file) * cuts.fileBytes + Int(chunk.offset)
    guard start + Int(chunk.count) <= blob.count else { return nil }
    return Array(blob[start..<start + Int(chunk.count)])
  }
}

/// A partly received snapshot.
package struct BlobInstall {
  package let id: EntryID
  package let manifest: [UInt8]
  /// The behaviour version at which the snapshot was taken.
  package let behaviour: UInt32
  private let cuts: SnapshotChunking
  private let checksum: UInt32
  private var blob: [UInt8]
  private var missingChunks: Set<SnapshotChunk> = []

  package init(
    _ id: EntryID, _ manifest: [UInt8], cuts: SnapshotChunking = SnapshotChunking()
  ) throws {
    self.cuts = cuts
    self.id = id
    self.manifest = manifest
    var reader = ByteReader(manifest)
    let count = Int(try reader.u64())
    checksum = try reader.u32()
    behaviour = try reader.u32()
    blob = [UInt8](repeating: 0, count: count)
    var at = 0
    while at < count {
      let file = at / cuts.fileBytes
      let end = min(count, (file + 1) * cuts.fileBytes, at + cuts.chunkBytes)
      missingChunks.insert(
        SnapshotChunk(
          file: UInt32(file), offset: UInt64(at - file * cuts.fileBytes),
          count: UInt32(end - at)))
      at = end
    }
  }

  package var missing: [SnapshotChunk] {
    missingChunks.sorted { ($0.file, $0.offset) < ($1.file, $1.offset) }
  }

  package mutating func write(_ chunk: SnapshotChunk, _ bytes: [UInt8]) {
    let start = Int(chunk.file) * cuts.fileBytes + Int(chunk.offset)
    guard missingChunks.remove(chunk) != nil else { return }
    blob.replaceSubrange(start..<start + bytes.count, with: bytes)
  }

  /// Returns the installed store, or `nil` if the snapshot is incomplete or fails verification.
  package func finish() throws -> MemoryStore? {
    guard missingChunks.isEmpty, CRC32C.of(blob) == checksum else { return nil }
    var batch = RowBatch()
    var reader = ByteReader(blob)
    while reader.left > 0 {
      let key = try reader.blob32(limit: 1 << 20)
      batch.put(key, try reader.blob32(limit: 1 << 24))
    }
    let store = MemoryStore()
    store.write(batch)
    // Throws if the rows do not match their recorded state hash.
    guard try StateMachine(loading: store).marker.applied == id else { return nil }
    return store
  }
}
