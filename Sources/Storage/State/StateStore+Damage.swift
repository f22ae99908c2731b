// StateStore+Damage: detects and records corrupt blocks in the state store's files.
//
// A block is verified only when it is read, and old history may go unread for years. Copies are
// therefore verified in full before use, and the live store is scrubbed incrementally.
//
// Invariants:
//   * corruption that a read finds fails only that read, and does not stop the store from opening
//   * a condemned store is reopened only if it passes a full verification; otherwise the state is
//     rebuilt from a peer or from the log
//   * if it passes, but is condemned again before a running node completes a scrub, it is not
//     reopened again: a fault that verification misses would otherwise crash the node at every
//     start
// Not here: the node's response to corruption (Node), scrubbing (StateStore+Scrub), repairing a file (FileRepair),
// snapshot files (SnapshotStore.scrub).

import CRocksCheck
import Disk
import Glibc

extension StateStore {
  /// The marker file in the store's directory that describes the corruption found.
  static let damageName = "damaged"
  /// The marker's name after the store passes a full verification. It is removed once a running
  /// node completes a scrub.
  static let misreadName = "misread"

  /// A corruption that was found since the store was opened and has not been repaired.
  public var damage: StorageError? {
    stateDamage ?? repairableFiles.lazy.compactMap(\.damage).first
  }

  /// The first corruption outside the files of history and events. Only another store removes it.
  public var stateDamage: StorageError? { found.withLock { $0 } }

  /// The names of the damaged files that `repair` can rewrite.
  public var damagedFiles: [String] { repairableFiles.filter { $0.damage != nil }.map(\.name) }

  /// The files of history and events. Outcomes are part of the state.
  private var repairableFiles: [ImmutableFile] {
    segments.entries.filter { !$0.series.isShortLived }.map(\.file.contents)
      + history.inUse.map(\.contents)
  }

  /// Returns the first error since the last call that proves no damage. Check it before blaming the rows for a failure
  /// to load them, because their readers do not preserve the kind of an error.
  public func takeSystemFailure() -> StorageError? { failed.withLock { $0.take() } }

  /// Records an error in `damage`, or for `takeSystemFailure`.
  func note(_ error: StorageError) {
    if !error.provesDamage, error.missing == nil { failed.withLock { $0 = $0 ?? error } }
    guard !isReadOnly, error.isCorruption else { return }
    // The path may be a snapshot's link to the file.
    let name = DiskPath.name(of: error.path)
    if let file = repairableFiles.first(where: { $0.name == name }) { return file.note(error) }
    let isOutcomes = segments.entries.contains { $0.file.contents.name == name }
    let hasLeftStore = !isOutcomes && (SegmentFile.isName(name) || HistoryFiles.isName(name))
    if !hasLeftStore { found.withLock { $0 = $0 ?? error } }
  }

  /// Makes the next `open` verify the entire store, and fail unless it is intact. Ignores errors other than corruption.
  public func condemn(_ error: StorageError) {
    guard !isReadOnly, error.isCorruption else { return }
    found.withLock { found in
      found = found ?? error
      // If the disk is too full for the marker, the corruption will simply be detected again.
      try? LinuxDisk().replace(
        DiskPath.join(path, Self.damageName), with: Array(error.description.utf8))
    }
  }

  /// Throws if the store is marked corrupt, unless verification shows that the error was transient.
  /// The store is verified instead of discarded because it may be the only copy.
  ///
  /// - Complexity: O(bytes of the store) if it is marked corrupt, otherwise O(1).
  static func requireIntact(_ path: String) throws(StorageError) {
    let disk = LinuxDisk()
    let note = DiskPath.join(path, damageName)
    guard try disk.exists(note) else { return }
    let misread = DiskPath.join(path, misreadName)
    guard try !disk.exists(misread), try passesVerification(path) else {
      let text = try disk.open(note, writable: false).read(at: 0, count: 4096)
      throw StorageError(
        path, "was found damaged (\(String(decoding: text, as: UTF8.self)))", isCorruption: true)
    }
    try disk.rename(note, to: misread)
    try disk.syncDirectory(path)
  }

  /// - Throws: if the store cannot be verified, which does not confirm the damage.
  private static func passesVerification(_ path: String) throws(StorageError) -> Bool {
    do {
      try withReadOnly(path: path) { try ($0 as? StateStore)?.compareChecksums(bytesMax: .max) }
      return true
    } catch let error as StorageError where !error.provesDamage {
      throw error
    } catch {
      return false
    }
  }

  /// Removes the corruption markers from a store that has since been fully verified
  /// (`withReadOnly`).
  static func forgetCorruption(_ path: String, _ disk: any Disk) throws(StorageError) {
    for name in [damageName, misreadName] {
      let note = DiskPath.join(path, name)
      guard try disk.exists(note) else { continue }
      try disk.remove(note)
      try disk.syncDirectory(path)
    }
  }

  /// Records the corruption of a snapshot's file in `damage`, if the store still shares that file.
  public func noteIfShared(_ error: StorageError) {
    let own = DiskPath.join(path, DiskPath.name(of: error.path))
    guard error.isCorruption, ImmutableFile.isSameFile(own, error.path) else {
      return
    }
    note(StorageError(own, error.message, code: error.code, isCorruption: true))
  }

  /// Verifies every block of one of RocksDB's tables on the device.
  static func checkTable(_ path: String) throws(StorageError) {
    try LinuxDisk().open(path, writable: false).evictFromCache()
    if let trouble = cr_check_table(path) {
      defer { free(trouble) }
      throw StorageError(path, "failed verification", rocksDB: String(cString: trouble))
    }
  }

  /// Verifies every block of RocksDB's tables in a store that has no writer.
  static func checkTables(_ path: String) throws(StorageError) {
    if let trouble = cr_check(path) {
      defer { free(trouble) }
      throw StorageError(path, "failed verification", rocksDB: String(cString: trouble))
    }
  }

  /// Evicts the table files from the page cache, so that the next reads come from the device. If
  /// eviction fails, a later pass tries again.
  static func evictFromCache(_ path: String) {
    let disk = LinuxDisk()
    for name in (try? disk.list(path)) ?? [] where isTable(name) {
      // The store can delete files at any time.
      try? disk.open(DiskPath.join(path, name), writable: false).evictFromCache()
    }
  }
}
