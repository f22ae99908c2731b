// SimDisk: a fast in-memory disk that models data loss on power failure.
//
// It models the worst case of Linux file systems, like FaultDisk in the tests, but uses undo lists
// so that a sync is free:
//   * a 512-byte sector is durable after its file is synced; a name, after its directory is synced
//   * on power loss, each unsynced sector and name change independently survives or is lost
//   * after a failed sync the data is only in the cache: a later sync does not save it, and
//     dropping the cache reveals what is on the device
// Not here: latency (SimNode).

import Disk
import Glibc
import Storage
import Wire

/// One node's disk. Not thread-safe.
final class SimDisk: Disk, @unchecked Sendable {  // a simulation is single-threaded
  static let sectorBytes = 512

  private enum NameChange {
    case link(String, SimFileContent)
    case unlink(String)
    case rename(String, String)
  }

  var injector = BugInjector<StorageBug>()
  private(set) var names: [String: SimFileContent] = [:]
  private var durableNames: [String: SimFileContent] = [:]
  private var pending: [NameChange] = []
  private var directories: Set<String> = []

  /// The number of mutating calls that succeed before the power fails.
  var stopAfter: Int?
  private(set) var isStopped = false
  var failsNextSync = false
  var failsNextWrite = false
  /// If set, creating a file fails with ENOSPC.
  var isFull = false
  /// If set, the next write lands on the wrong block of its file.
  var misdirects: SeededRandom?

  /// Whether a fault is pending for the next write or sync.
  var isArmed: Bool { failsNextSync || failsNextWrite || misdirects != nil }

  init() {}

  // MARK: Faults

  /// Simulates a power loss. Each unsynced sector survives or is lost at random.
  func losePower(_ random: inout SeededRandom) {
    names = durableNames
    for change in pending where random.chance(50) { Self.apply(change, to: &names) }
    durableNames = names
    pending.removeAll()
    for name in names.keys.sorted() { names[name]?.revert(&random) }
    repair()
  }

  /// Simulates a process crash. The page cache survives.
  func loseProcess() { repair() }

  private func repair() {
    stopAfter = nil
    isStopped = false
    failsNextSync = false
    failsNextWrite = false
    misdirects = nil
  }

  /// Returns an independent copy of the durable contents.
  func copy() -> SimDisk {
    let other = SimDisk()
    for (name, content) in durableNames { other.names[name] = content.durableCopy() }
    other.durableNames = other.names
    other.directories = directories
    return other
  }

  /// Returns the sorted paths that end in `suffix`.
  func paths(_ suffix: String) -> [String] { names.keys.filter { $0.hasSuffix(suffix) }.sorted() }

  /// Flips one bit in a used log block. Returns its location, or `nil` if no used block was found.
  func rot(_ random: inout SeededRandom) -> String? {
    let files = paths(".segment")
    guard !files.isEmpty else { return nil }
    for _ in 0..<8 {
      let path = random.pick(files)
      guard let content = names[path], content.bytes.count >= 4096 else { continue }
      let block = random.below(content.bytes.count / 4096)
      guard content.bytes[block * 4096] != 0 else { continue }
      let byte = block * 4096 + random.below(4096)
      content.flip(byte, 1 << UInt8(random.below(8)))
      return "\(path) block \(block) byte \(byte)"
    }
    return nil
  }

  // MARK: Calls

  func change(_ path: String) throws(StorageError) {
    if isStopped { throw StorageError(path, "the machine is off", code: EIO) }
    if let left = stopAfter {
      if left == 0 {
        isStopped = true
        throw StorageError(path, "the power failed", code: EIO)
      }
      stopAfter = left - 1
    }
  }

  func makeDirectory(_ path: String) throws(StorageError) { directories.insert(path) }

  func create(_ path: String) throws(StorageError) -> any DiskFile {
    try change(path)
    if isFull { throw StorageError(path, "cannot create", code: ENOSPC) }
    guard names[path] == nil else { throw StorageError(path, "cannot create", code: EEXIST) }
    let content = SimFileContent()
    names[path] = content
    pending.append(.link(path, content))
    return SimFile(path, content, self)
  }

  func open(_ path: String, writable: Bool) throws(StorageError) -> any DiskFile {
    guard let content = names[path] else { throw StorageError(path, "cannot open", code: ENOENT) }
    return SimFile(path, content, self)
  }

  func exists(_ path: String) throws(StorageError) -> Bool {
    names[path] != nil || directories.contains(path)
  }

  func list(_ directory: String) throws(StorageError) -> [String] {
    let prefix = directory.hasSuffix("/") ? directory : directory + "/"
    return names.keys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
      .filter { !$0.contains("/") }.sorted()
  }

  func remove(_ path: String) throws(StorageError) {
    try change(path)
    guard names.removeValue(forKey: path) != nil else {
      throw StorageError(path, "cannot remove", code: ENOENT)
    }
    pending.append(.unlink(path))
  }

  func rename(_ path: String, to target: String) throws(StorageError) {
    try change(path)
    guard let content = names.removeValue(forKey: path) else {
      throw StorageError(path, "cannot rename", code: ENOENT)
    }
    names[target] = content
    pending.append(.rename(path, target))
  }

  func syncDirectory(_ path: String) throws(StorageError) {
    try change(path)
    for change in pending { Self.apply(change, to: &durableNames) }
    pending.removeAll(keepingCapacity: true)
  }

  func freeBytes(_ directory: String) throws(StorageError) -> Int { isFull ? 0 : .max }

  func lock(_ path: String) throws(StorageError) -> (any DiskLock)? { SimLock() }

  private static func apply(_ change: NameChange, to names: inout [String: SimFileContent]) {
    switch change {
    case .link(let path, let content): names[path] = content
    case .unlink(let path): names[path] = nil
    case .rename(let path, let target):
      if let content = names.removeValue(forKey: path) { names[target] = content }
    }
  }
}

final class SimLock: DiskLock, Sendable {}

/// A file's bytes, with undo records for its unsynced writes.
final class SimFileContent {
  struct Undo {
    var offset: Int
    var old: [UInt8]
    var end: Int
    var size: Int
  }

  private(set) var bytes: [UInt8] = []
  /// All bytes from this offset are zero, as in a new file, so undo records need not store them.
  private var used = 0
  private var undo: [Undo] = []
  /// The writes abandoned by a failed sync.
  private var lost: [Undo] = []

  func write(_ new: [UInt8], at offset: Int) {
    let end = offset + new.count
    let size = bytes.count
    let known = min(used, size)
    let old = offset < known ? Array(bytes[offset..<min(end, known)]) : []
    undo.append(Undo(offset: offset, old: old, end: end, size: size))
    used = max(used, end)
    if offset == size {
      bytes.append(contentsOf: new)
      return
    }
    if end > size { bytes.append(contentsOf: repeatElement(0, count: end - size)) }
    bytes.withUnsafeMutableBytes { target in
      new.withUnsafeBytes { source in
        guard let to = target.baseAddress, let from = source.baseAddress else { return }
        memcpy(to + offset, from, source.count)
      }
    }
  }

  /// Silently corrupts a byte on the device.
  func flip(_ byte: Int, _ bits: UInt8) {
    bytes[byte] ^= bits
    used = max(used, byte + 1)
  }

  /// Extends the file with zeros.
  func extend(to count: Int) {
    let size = bytes.count
    guard count > size else { return }
    undo.append(Undo(offset: size, old: [], end: count, size: size))
    if size == 0 {
      bytes = [UInt8](repeating: 0, count: count)
    } else {
      bytes.append(contentsOf: repeatElement(0, count: count - size))
    }
  }

  func sync() { undo.removeAll(keepingCapacity: true) }

  func failSync() {
    lost.append(contentsOf: undo)
    undo.removeAll()
  }

  /// Drops the cache, which reveals the writes lost to a failed sync.
  func evictFromCache(_ random: inout SeededRandom) {
    for change in lost.reversed() { take(back: change, &random) }
    lost.removeAll()
  }

  func revert(_ random: inout SeededRandom) {
    for change in undo.reversed() { take(back: change, &random) }
    undo.removeAll()
    evictFromCache(&random)
  }

  func durableCopy() -> SimFileContent {
    let other = SimFileContent()
    other.bytes = bytes
    other.used = used
    for change in undo.reversed() { other.take(back: change, keep: 0) }
    return other
  }

  private func take(back change: Undo, _ random: inout SeededRandom) {
    // Make all three outcomes common: the write is kept, lost or torn.
    take(back: change, keep: random.pick([0, 0, 50, 90, 100]), &random)
  }

  private func take(back change: Undo, keep: Int) {
    var random = SeededRandom(world: 0)
    take(back: change, keep: keep, &random)
  }

  private func take(back change: Undo, keep: Int, _ random: inout SeededRandom) {
    var sector = change.offset / SimDisk.sectorBytes
    while sector * SimDisk.sectorBytes < change.end {
      let start = max(sector * SimDisk.sectorBytes, change.offset)
      let end = min((sector + 1) * SimDisk.sectorBytes, change.end)
      sector += 1
      if random.chance(keep) { continue }
      for byte in start..<min(end, bytes.count) {
        let position = byte - change.offset
        bytes[byte] = position < change.old.count ? change.old[position] : 0
      }
    }
    if keep == 0, bytes.count > change.size { bytes.removeLast(bytes.count - change.size) }
  }
}

/// An open file of a `SimDisk`.
final class SimFile: DiskFile, @unchecked Sendable {  // a simulation is single-threaded
  let path: String
  private let content: SimFileContent
  private let disk: SimDisk

  init(_ path: String, _ content: SimFileContent, _ disk: SimDisk) {
    self.path = path
    self.content = content
    self.disk = disk
  }

  func size() throws(StorageError) -> Int { content.bytes.count }

  func read(at offset: Int, count: Int) throws(StorageError) -> [UInt8] {
    let size = content.bytes.count
    guard offset < size else { return [] }
    if offset == 0, count >= size { return content.bytes }
    return Array(content.bytes[offset..<min(offset + count, size)])
  }

  func write(_ bytes: [UInt8], at offset: Int) throws(StorageError) {
    try begin(offset) { content.write(Array(bytes[..<(bytes.count / 2)]), at: offset) }
    if var random = disk.misdirects, content.bytes.count >= 8192, bytes.count <= 8192 {
      disk.misdirects = nil
      let blocks = (content.bytes.count - bytes.count) / 4096
      content.write(bytes, at: random.below(max(1, blocks)) * 4096)
      return
    }
    content.write(bytes, at: offset)
  }

  func allocate(_ count: Int) throws(StorageError) {
    let size = content.bytes.count
    guard count > size else { return }
    try begin(size) { content.extend(to: size + (count - size) / 2) }
    content.extend(to: count)
  }

  /// Applies any pending write fault. If the power fails mid-write, calls `half` to put half of the
  /// data in the cache.
  private func begin(_ offset: Int, half: () -> Void) throws(StorageError) {
    if disk.stopAfter == 0, !disk.isStopped { half() }
    try disk.change(path)
    if disk.failsNextWrite {
      disk.failsNextWrite = false
      throw StorageError(path, "cannot write at offset \(offset)", code: EIO)
    }
  }

  func sync() throws(StorageError) {
    try disk.change(path)
    if disk.failsNextSync {
      disk.failsNextSync = false
      content.failSync()
      throw StorageError(path, "cannot sync", code: EIO)
    }
    content.sync()
  }

  func evictFromCache() throws(StorageError) {
    var random = SeededRandom(world: UInt64(content.bytes.count))
    content.evictFromCache(&random)
  }
}
