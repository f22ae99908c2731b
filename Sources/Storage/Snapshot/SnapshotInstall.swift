// SnapshotInstall: receives a snapshot file by file into a new directory, then switches the node to
// it.
//
// Invariants:
//   * the live store is never modified; a crash before the pointer swap leaves it in use
//   * a file gets its final name only after it is durable and matches the manifest's checksum
//   * the pointer is swapped only after all files and directory entries are durable and the
//     caller's check has passed
//   * once the pointer may refer to the new files, no failure removes them
//   * an install resumes after a crash: complete files are kept and a partial file is continued
//   * space is left for the log and the state store: an install that does not fit is abandoned and
//     its files are removed
// Not here: fetching and throttling chunks (Replica, Node); resetting the log (LogStore.reset, at
// the next start, which finds the new store through the pointer).

import Disk
import Glibc
import Raft
import Wire

/// A snapshot install in progress. Not thread-safe.
public final class SnapshotInstall {
  /// A chunk of a snapshot file to request.
  public struct Chunk: Hashable, Sendable {
    /// The file's index in the manifest.
    public var file: Int
    public var offset: Int
    public var count: Int
  }

  /// The result of receiving a chunk.
  public enum Received: Equatable, Sendable {
    /// The chunk was late, duplicated or otherwise out of order. Nothing changed.
    case ignored
    case taken
    /// The chunk completed its file, and the checksum matches.
    case fileDone
    /// The chunk completed its file, but the checksum is wrong. The file must be fetched again.
    case fileWrong(StorageError)
  }

  /// The maximum size of a chunk.
  public static let chunkBytesMax = 1 << 20

  /// The number of bytes that must remain free on the disk after the install, because a full disk
  /// stops the node.
  static let preallocatedBytes = 64 << 20

  public let manifest: SnapshotManifest
  /// The destination directory, which becomes the state store's directory after the swap.
  public let path: String
  /// Whether the next start will or may use the new store. After that point, the only way to
  /// recover from an error is to restart.
  public private(set) var isSwapped = false
  /// The bytes that did not need fetching because identical local files were reused.
  public private(set) var bytesReused = 0
  private let directory: String
  private let name: String
  private let disk: any Disk
  private var isDone: [Bool]
  private var begun: (file: Int, handle: any DiskFile, bytes: Int)?

  /// Starts installing a snapshot, or resumes an interrupted install of the same snapshot.
  /// Hard-links identical files from the live store, local snapshots and any abandoned download.
  ///
  /// - Throws: `StorageError`. If the remainder does not fit on the disk (`isFull`), the partial
  ///   download is removed.
  /// - Complexity: O(bytes of the local files), except for the large files of an earlier download.
  public init(_ data: DataDirectory, manifest: SnapshotManifest) throws(StorageError) {
    guard manifest.contents.genesisHash == data.genesisHash else {
      throw StorageError(
        data.path,
        "the snapshot belongs to the cluster with genesis \(Hex.encode(manifest.contents.genesisHash)), "
          + "not to the one with genesis \(Hex.encode(data.genesisHash))")
    }
    self.manifest = manifest
    disk = data.disk
    directory = data.path
    isDone = manifest.files.map { _ in false }
    // Ignore a corrupt `incoming` file: the earlier download is needed only as a source of reusable
    // files.
    var earlier: IncomingSnapshot?
    do { earlier = try IncomingSnapshot.read(data.path, data.disk) } catch {
      guard error.isCorruption else { throw error }
    }
    let present = data.statePath
    if let earlier, earlier.manifest == manifest,
      DiskPath.join(data.path, earlier.name) != present
    {
      name = earlier.name
      path = DiskPath.join(data.path, name)
      try disk.makeDirectory(path)
      try keepCompleteFiles()
      try reuse([present] + snapshotDirectories())
    } else {
      name = try StatePointer.unusedName(data.path, data.disk)
      path = DiskPath.join(data.path, name)
      try disk.makeDirectory(path)
      try IncomingSnapshot(name: name, manifest: manifest).write(data.path, disk)
      let old = earlier.map { DiskPath.join(data.path, $0.name) }
      if let earlier, let old, old != present { keepLargeFiles(of: earlier.manifest, in: old) }
      try reuse([present] + snapshotDirectories() + (old.map { [$0] } ?? []))
      if let old, old != present { try disk.removeTree(old, gently: true) }
    }
    let free = try disk.freeBytes(directory)
    guard isComplete || free >= bytesMissing + Self.preallocatedBytes else {
      try? discard()
      throw StorageError(
        path,
        "not enough disk space for the snapshot: \(bytesMissing) bytes are missing, \(free) are free, and "
          + "\(Self.preallocatedBytes) must stay free", code: ENOSPC)
    }
  }

  /// The number of bytes still to fetch.
  public var bytesMissing: Int {
    manifest.files.indices.filter { !isDone[$0] }
      .reduce(0) { $0 + manifest.files[$1].bytes - ((try? bytesReceived($1)) ?? 0) }
  }

  /// Whether every file has been received and verified.
  public var isComplete: Bool { isDone.allSatisfy { $0 } }

  /// Returns the next chunks to request, or none if the snapshot is complete. Requesting several at
  /// once hides the round-trip latency, but they must be received in this order.
  public func wanted(chunks: Int = 1, bytes: Int = chunkBytesMax) throws(StorageError) -> [Chunk] {
    precondition(bytes > 0 && bytes <= Self.chunkBytesMax, "invalid chunk size")
    var result: [Chunk] = []
    for file in manifest.files.indices where !isDone[file] {
      let size = manifest.files[file].bytes
      var offset = try bytesReceived(file)
      repeat {
        guard result.count < chunks else { return result }
        let count = min(bytes, size - offset)
        result.append(Chunk(file: file, offset: offset, count: count))
        offset += count
      } while offset < size
    }
    return result
  }

  /// Writes a chunk. Ignores it unless it is the next chunk of its file.
  ///
  /// - Throws: `StorageError` if the write fails. The install cannot continue, but the live store
  ///   is unaffected. On a full disk the partial download is removed, because the node needs the
  ///   space.
  public func receive(
    file: Int, offset: Int, bytes: [UInt8]
  ) throws(StorageError) -> Received {
    do throws(StorageError) {
      return try take(file: file, offset: offset, bytes: bytes)
    } catch {
      if error.isFull { try? discard() }
      throw error
    }
  }

  private func take(
    file: Int, offset: Int, bytes: [UInt8]
  ) throws(StorageError) -> Received {
    guard manifest.files.indices.contains(file), !isDone[file] else { return .ignored }
    if begun?.file != file { try begin(file) }
    guard var current = begun, offset == current.bytes,
      offset + bytes.count <= manifest.files[file].bytes,
      !bytes.isEmpty || manifest.files[file].bytes == 0
    else { return .ignored }
    try current.handle.write(bytes, at: offset)
    current.handle.beginWriteOut(at: offset, count: bytes.count)
    current.bytes += bytes.count
    begun = current
    guard current.bytes == manifest.files[file].bytes else { return .taken }
    begun = nil
    return try complete(file, current.handle)
  }

  /// Verifies the snapshot and swaps the state pointer to it. `read` must describe the files and
  /// recompute the state hash. The current store stays in use until the next start.
  ///
  /// - Throws: `StorageError` without swapping if files are missing or the contents do not match
  ///   the manifest. After a disk error, check `isSwapped`.
  public func finishFiles(_ read: (String) throws -> SnapshotContents) throws(StorageError) {
    guard isComplete else {
      throw StorageError(path, "the snapshot is not complete: \(bytesMissing) bytes are missing")
    }
    if disk.injector.has(.pointerBeforeFiles) { try swap() }
    let contents: SnapshotContents
    do {
      contents = try read(path)
    } catch let error as StorageError {
      throw error
    } catch {
      throw StorageError(path, "the snapshot cannot be read: \(error)", cause: error)
    }
    if let objection = manifest.objection(to: contents, path) { throw objection }
    let names = Set(manifest.files.map(\.name))
    for found in try disk.list(path) where !names.contains(found) {
      try disk.remove(DiskPath.join(path, found))
    }
    try disk.syncDirectory(path)
    try disk.syncDirectory(directory)
    if disk.injector.bug != .pointerBeforeFiles { try swap() }
    try disk.remove(DiskPath.join(directory, IncomingSnapshot.fileName))
    try disk.syncDirectory(directory)
  }

  /// Calls `finishFiles` for a RocksDB store, passing `read` a read-only view of the new store. The
  /// blocks of large files are not read again: a file that has its writer's checksum is intact.
  public func finish(
    reading read: (any RowReader) throws -> SnapshotContents
  ) throws(StorageError) {
    try finishFiles { path in
      try StateStore.withReadOnly(
        path: path, checksTables: true, historyBytesMax: SnapshotManifest.File.smallBytesMax, read)
    }
  }

  /// Abandons the install and removes the downloaded files.
  ///
  /// - Throws: `StorageError` on a disk error, or if `isSwapped` is set.
  public func discard() throws(StorageError) {
    guard !isSwapped else {
      throw StorageError(path, "cannot be discarded because it is now this node's state store")
    }
    begun = nil
    let note = DiskPath.join(directory, IncomingSnapshot.fileName)
    if try disk.exists(note) { try disk.remove(note) }
    try disk.removeTree(path, gently: true)
    try disk.syncDirectory(directory)
  }

  private func swap() throws(StorageError) {
    do throws(StorageError) {
      try StatePointer(name: name, installed: manifest.contents.applied).write(directory, disk)
      isSwapped = true
    } catch {
      // The rename may have succeeded and only the following sync failed.
      let named = try? StatePointer.read(directory, disk).name
      isSwapped = named == nil || named == name
      throw error
    }
  }

  private func finalPath(_ file: Int) -> String { DiskPath.join(path, manifest.files[file].name) }

  private func part(_ file: Int) -> String { finalPath(file) + ".part" }

  private func bytesReceived(_ file: Int) throws(StorageError) -> Int {
    if let begun, begun.file == file { return begun.bytes }
    guard try disk.exists(part(file)) else { return 0 }
    let size = try disk.open(part(file), writable: false).size()
    return size < manifest.files[file].bytes ? size : 0
  }

  /// Opens or resumes a partial file. A crash may have corrupted it; the final checksum detects
  /// that.
  private func begin(_ file: Int) throws(StorageError) {
    let kept = try bytesReceived(file)
    if kept > 0 {
      begun = (file, try disk.open(part(file), writable: true), kept)
    } else {
      if try disk.exists(part(file)) { try disk.remove(part(file)) }
      begun = (file, try disk.create(part(file)), 0)
    }
  }

  private func complete(
    _ file: Int, _ handle: any DiskFile
  ) throws(StorageError) -> Received {
    try handle.sync()
    let found = try FileChecksum.of(try handle.onDevice())
    let expected = manifest.files[file]
    let isSame = found == (expected.bytes, expected.checksum)
    guard isSame || disk.injector.has(.checksumNotChecked) else {
      try disk.remove(part(file))
      return .fileWrong(
        StorageError(finalPath(file), "arrived damaged (checksum) and will be fetched again"))
    }
    try disk.rename(part(file), to: finalPath(file))
    isDone[file] = true
    return .fileDone
  }

  /// Keeps the complete files of an earlier attempt. Each is verified again, because a file name
  /// can survive a crash without all of its data. Large ones are left to the scrubber.
  private func keepCompleteFiles() throws(StorageError) {
    for (i, file) in manifest.files.enumerated() where try disk.exists(finalPath(i)) {
      let handle = try disk.open(finalPath(i), writable: true)
      try handle.sync()
      let found =
        file.isLargeHistory
        ? (try handle.size(), file.checksum) : try FileChecksum.of(try handle.onDevice())
      if found == (file.bytes, file.checksum) {
        isDone[i] = true
      } else {
        try disk.remove(finalPath(i))
      }
    }
  }

  /// Hard-links the large files that the download of another snapshot has completed, and therefore verified.
  private func keepLargeFiles(of earlier: SnapshotManifest, in directory: String) {
    let shared = Set(earlier.files.filter(\.isLargeHistory))
    for (i, file) in manifest.files.enumerated() where shared.contains(file) {
      let source = DiskPath.join(directory, file.name)
      guard (try? disk.open(source, writable: false).size()) == file.bytes,
        (try? disk.link(source, to: finalPath(i))) != nil
      else { continue }
      isDone[i] = true
      bytesReused += file.bytes
    }
  }

  private func snapshotDirectories() throws(StorageError) -> [String] {
    let snapshots = DiskPath.join(directory, DataDirectory.snapshotsName)
    return try SnapshotStore.inspect(disk: disk, directory: snapshots).snapshots.map(\.directory)
  }

  /// Hard-links local table files that match the manifest. Table files are immutable, so the same
  /// size and checksum mean the same file.
  private func reuse(_ sources: [String]) throws(StorageError) {
    var candidates: [Int: [String]] = [:]
    for source in sources where try disk.exists(source) {
      for name in try disk.list(source) where StateStore.isTable(name) {
        let candidate = DiskPath.join(source, name)
        // The live store can delete files at any time, so skip any that have disappeared.
        guard let size = try? disk.open(candidate, writable: false).size() else { continue }
        candidates[size, default: []].append(candidate)
      }
    }
    // Small segment files often have equal sizes, so cache each candidate's checksum.
    var checksums: [String: UInt128] = [:]
    for (i, file) in manifest.files.enumerated()
    where !isDone[i] && StateStore.isTable(file.name) {
      for candidate in candidates[file.bytes] ?? [] {
        if let known = checksums[candidate], known != file.checksum { continue }
        guard let handle = try? disk.open(candidate, writable: true) else { continue }
        // Verify on the device: the page cache may still hold data that the device has lost.
        try handle.sync()
        guard let found = try? FileChecksum.of(try handle.onDevice()) else { continue }
        checksums[candidate] = found.checksum
        guard found == (file.bytes, file.checksum) else { continue }
        guard (try? disk.link(candidate, to: finalPath(i))) != nil else { continue }
        isDone[i] = true
        bytesReused += file.bytes
        break
      }
    }
  }
}
