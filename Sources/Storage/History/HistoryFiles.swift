// HistoryFiles: manages the indexes of archived history, and the history files of earlier releases. Both
// are RocksDB table files. Reads of the store include them.
//
//   history-<first>-<last>.idx   the index of the rows of moves <first> to <last> (8 hexadecimal digits each)
//   history-<first>-<last>.sst   all rows of those moves. Releases 0.2 and 0.3 wrote and merged these files
//
// Invariants:
//   * a row leaves the store only after its file is durable. While several copies exist, the
//     store's copy wins, then the newest file's. A crash therefore never loses or duplicates a row
//   * only rows that are never deleted are moved, because a deleted row would reappear
//   * files are archived oldest first
//   * move numbers are contiguous, and each file in the catalog exists or is superseded
//   * a replaced file is kept until its last reader has finished
// Not here: writing files (ArchiveWriter), when to archive rows (Node).

import CRocksDB
import Disk
import Synchronization
import Wire

/// The history files of one store. Any thread may read them, but only one may change them.
final class HistoryFiles: @unchecked Sendable {  // the cache is thread-safe
  private struct Files {
    /// The current history files, from oldest to newest.
    var inUse: [HistoryFile] = []
    /// Superseded files that may still have readers.
    var replaced: [HistoryFile] = []
  }

  /// A separate block cache, so that history queries do not evict the live store's blocks.
  let cache = RocksSettings.makeCache(bytes: 8 << 20)
  let archive: ArchiveCache
  let options: StateStoreOptions
  private let directory: String
  private let files = Mutex(Files())
  private let disk = LinuxDisk()

  init(_ directory: String, options: StateStoreOptions = StateStoreOptions()) {
    self.directory = directory
    self.options = options
    archive = ArchiveCache(bytesMax: options.archiveCacheBytes)
  }

  /// Opens the history files, and then removes leftover files unless `isReadOnly` is set.
  ///
  /// - Throws: if a file that the catalog lists is missing or has another size.
  func load(_ listed: [HistoryCatalog.Entry], isReadOnly: Bool) throws(StorageError) {
    let names = try disk.list(directory).filter(Self.isName)
    let named = names.compactMap { Name($0) }
    // A crash after merging or archiving can leave the source files behind.
    let current = named.filter { name in !named.contains { $0.replaces(name) } }
    for entry in listed {
      guard let name = Name(entry.name),
        current.contains(where: { $0.text == entry.name || $0.replaces(name) })
      else {
        throw StorageError(DiskPath.join(directory, entry.name), "is missing", isCorruption: true)
      }
    }
    var found: [HistoryFile] = []
    for name in current.sorted(by: { $0.moves.lowerBound < $1.moves.lowerBound }) {
      let next = (found.last?.moves.upperBound ?? 0) + 1
      guard name.moves.lowerBound == next else {
        throw StorageError(
          directory, "the history file that starts at move \(next) is missing", isCorruption: true)
      }
      found.append(
        try HistoryFile(
          path: DiskPath.join(directory, name.text), moves: name.moves, isArchived: name.isArchived,
          listed: listed.first { $0.name == name.text }, cache: cache))
    }
    let opened = found
    files.withLock { $0.inUse = opened }
    guard !isReadOnly else { return }
    let kept = Set(current.map(\.text))
    for name in names where !kept.contains(name) { try disk.remove(DiskPath.join(directory, name)) }
  }

  deinit { rocksdb_cache_destroy(cache) }

  // MARK: Reading

  /// The current files, from oldest to newest.
  var inUse: [HistoryFile] { files.withLock { $0.inUse } }

  /// The current files as the catalog lists them.
  var listing: [HistoryCatalog.Entry] { inUse.map(\.catalogEntry) }

  /// Returns cursors over the included files that can have rows in `range`, newest first. `isLocal` skips archived
  /// rows.
  func cursors(
    _ range: KeyRange, isLocal: Bool = false,
    where isIncluded: (HistoryFile) -> Bool = { _ in true }
  ) throws(StorageError) -> [RowCursor] {
    let (low, high) = range.kinds
    var cursors: [RowCursor] = []
    for file in files.withLock({ $0.inUse }).reversed()
    where !file.prefixes.isDisjoint(with: low...max(low, high)) && isIncluded(file) {
      cursors.append(try file.cursor(range, archive: isLocal ? nil : archive))
    }
    return cursors
  }

  func row(
    _ key: [UInt8], where isIncluded: (HistoryFile) -> Bool = { _ in true }
  ) throws(StorageError) -> [UInt8]? {
    if files.withLock({ $0.inUse.isEmpty }) { return nil }
    let range = KeyRange(from: key, upTo: key + [0])
    var rows = MergedRows(newestFirst: try cursors(range, where: isIncluded))
    return try rows.copyRows(1).first?.value
  }

  /// The total size of the files on disk.
  var bytes: Int { files.withLock { $0.inUse.reduce(0) { $0 + $1.bytes } } }

  /// Hard-links every file into another directory and returns the links. No file may be archived
  /// concurrently.
  func link(to directory: String) throws(StorageError) -> [SnapshotManifest.File] {
    var links: [SnapshotManifest.File] = []
    for file in files.withLock({ $0.inUse }) {
      let name = Name(file.moves, isArchived: file.isArchived).text
      try disk.link(file.path, to: DiskPath.join(directory, name))
      links.append(
        SnapshotManifest.File(name: name, bytes: file.bytes, checksum: try file.checksum()))
    }
    return links
  }

  // MARK: Changing

  /// The sequence number for the next move of rows out of the state store.
  var nextMove: UInt32 { (files.withLock { $0.inUse.last?.moves.upperBound } ?? 0) + 1 }

  /// Opens a restored file again, because RocksDB still reads the deleted one.
  func reopen(_ old: HistoryFile) throws(StorageError) {
    let file = try HistoryFile(
      path: old.path, moves: old.moves, isArchived: old.isArchived, listed: old.catalogEntry,
      cache: cache)
    files.withLock { files in
      if let place = files.inUse.firstIndex(where: { $0 === old }) { files.inUse[place] = file }
    }
  }

  /// Renames a finished file to its final name and publishes it in place of the files it
  /// supersedes. The caller must then call `StateStore.listHistory`.
  func take(
    _ temporary: String, moves: ClosedRange<UInt32>, isArchived: Bool = false
  ) throws(StorageError) -> HistoryFile {
    let path = DiskPath.join(directory, Name(moves, isArchived: isArchived).text)
    try disk.rename(temporary, to: path)
    try disk.syncDirectory(directory)
    let file = try HistoryFile(path: path, moves: moves, isArchived: isArchived, cache: cache)
    _ = try file.checksum()
    files.withLock { files in
      // A repaired file has taken over its predecessor's path.
      files.replaced += files.inUse.filter { moves.contains($0.moves) && $0.path != path }
      files.inUse.removeAll { moves.contains($0.moves) }
      let place = files.inUse.partitionPoint { $0.moves.lowerBound < moves.lowerBound }
      files.inUse.insert(file, at: place)
    }
    return file
  }

  /// Removes superseded files that have no readers left.
  func removeReplaced() throws(StorageError) {
    let unread = files.withLock { files in
      var paths: [String] = []
      for position in files.replaced.indices.reversed()
      where isKnownUniquelyReferenced(&files.replaced[position]) {
        paths.append(files.replaced.remove(at: position).path)
      }
      return paths
    }
    for path in unread where try disk.exists(path) { try disk.removeGradually(path) }
  }

  func temporary(_ moves: ClosedRange<UInt32>) -> String {
    DiskPath.join(directory, Name(moves).text) + ".tmp"
  }

  // MARK: Names

  private static let prefix = "history-"

  static func isName(_ name: String) -> Bool { name.hasPrefix(prefix) }

  private struct Name {
    let moves: ClosedRange<UInt32>
    let isArchived: Bool
    let text: String

    init(_ moves: ClosedRange<UInt32>, isArchived: Bool = false) {
      (self.moves, self.isArchived) = (moves, isArchived)
      text =
        "\(HistoryFiles.prefix)\(Hex.encode(moves.lowerBound))-\(Hex.encode(moves.upperBound))"
        + (isArchived ? ".idx" : ".sst")
    }

    init?(_ text: String) {
      let parts = text.dropFirst(HistoryFiles.prefix.count).dropLast(4).split(separator: "-")
      guard parts.count == 2, let first = UInt32(parts[0], radix: 16),
        let last = UInt32(parts[1], radix: 16), first <= last
      else { return nil }
      self.init(first...last, isArchived: text.hasSuffix(".idx"))
      guard self.text == text else { return nil }
    }

    /// Returns whether this file supersedes `other`.
    func replaces(_ other: Name) -> Bool {
      moves == other.moves ? isArchived && !other.isArchived : moves.contains(other.moves)
    }
  }
}
