// LogStore+Opening: opens a log, or verifies one offline.
//
// Invariant: on opening, data is trusted only after it has been synced and reread from the device.
// After a process is killed, the page cache can hold unsynced bytes. After a failed sync, it can
// hold bytes that will never reach the device.
// Not here: reading files (LogScanner).

import Disk
import Raft
import Wire

extension LogStore {
  /// Opens the log in `directory`, creating an empty one if necessary. Only one process may open
  /// it; `DataDirectory` holds the lock.
  ///
  /// If the tail is `.suspect`, no file is changed and the store rejects writes. Log the reason,
  /// then call `repair`.
  ///
  /// - Throws: `StorageError` if the directory is unusable or the log has another identity.
  public static func open(
    disk: any Disk, directory: String, identity: LogIdentity, options: LogOptions = LogOptions()
  ) throws(StorageError) -> (LogStore, RecoveredLog) {
    let store = LogStore(disk: disk, directory: directory, identity: identity, options: options)
    try disk.makeDirectory(directory)
    try store.settle()
    let found = try LogScanner.scan(disk: disk, directory: directory)
    try store.checkOwner(found)
    try store.adopt(found)
    if found.damage == nil {
      try store.removeBlankFiles(found)
      if found.logFiles.isEmpty {
        try store.guarded { (writer) throws(StorageError) in try store.roll(&writer) }
      }
    }
    return (store, store.recovered(tail: found.tail))
  }

  /// Verifies the entire log of a stopped node without modifying it.
  ///
  /// - Throws: `StorageError` if the directory or a file cannot be opened. Corruption is listed in
  ///   the report.
  public static func verify(
    disk: any Disk, directory: String
  ) throws(StorageError) -> LogReport {
    let found = try LogScanner.scan(disk: disk, directory: directory)
    var corruptions: [LogCorruption] = []
    if let damage = found.damage {
      corruptions = [damage]
      for damage in try sweep(disk, directory, found)
      where !corruptions.contains(where: {
        $0.file == damage.file && $0.offset == damage.offset
      }) {
        corruptions.append(damage)
      }
    }
    return LogReport(
      identity: found.logFiles.first?.head.identity, logFiles: found.logFiles.map(\.report),
      first: found.map.base.index.next, last: found.map.last, hardState: found.hardState,
      tail: found.tail, corruptions: corruptions)
  }

  /// Returns whether the directory is missing or has only blank files.
  static func isMissing(disk: any Disk, directory: String) throws(StorageError) -> Bool {
    guard try disk.exists(directory) else { return true }
    for name in try disk.list(directory) {
      guard let number = LogFormat.fileNumber(name) else { continue }
      let image = try LogFileImage.load(
        disk, directory: directory, number: number, limit: LogFormat.headBlocks)
      if !image.isBlank(from: 0) { return false }
    }
    return true
  }

  /// Returns every corrupt block in every file, ignoring blocks past a file's recorded end.
  private static func sweep(
    _ disk: any Disk, _ directory: String, _ found: ScannedLog
  ) throws(StorageError) -> [LogCorruption] {
    var corruptions: [LogCorruption] = []
    for name in try disk.list(directory) {
      guard let number = LogFormat.fileNumber(name) else { continue }
      let image = try LogFileImage.load(disk, directory: directory, number: number)
      let next = found.logFiles.first { $0.head.previousFile == number }
      let limit = next.map { Int($0.head.previousBlocks) } ?? image.blocks
      for block in 0..<min(limit, image.blocks) {
        guard case .damaged(let reason) = image.state(block) else { continue }
        corruptions.append(
          LogCorruption(file: image.path, offset: block * LogFormat.blockBytes, reason: reason))
      }
    }
    return corruptions
  }

  /// Removes temporary files, syncs every file and evicts it from the page cache.
  private func settle() throws(StorageError) {
    try disk.removeTree(DiskPath.join(directory, Self.workName))
    for name in try disk.list(directory) {
      let path = DiskPath.join(directory, name)
      if name.hasSuffix(".segment.tmp") { try disk.remove(path) }
      guard LogFormat.fileNumber(name) != nil else { continue }
      let file = try disk.open(path, writable: true)
      try file.sync()
      try file.evictFromCache()
    }
    try disk.syncDirectory(directory)
  }

  private func checkOwner(_ found: ScannedLog) throws(StorageError) {
    guard let owner = found.logFiles.first?.head.identity, owner != identity else { return }
    throw StorageError(
      directory,
      "this log belongs to node \(owner.node), incarnation \(owner.incarnation), genesis "
        + "\(Hex.encode(owner.genesisHash)), not to node \(identity.node), incarnation "
        + "\(identity.incarnation), genesis \(Hex.encode(identity.genesisHash))")
  }

  /// Initialises the index and the writer from a scan.
  func adopt(_ found: ScannedLog) throws(StorageError) {
    var logFiles: [Index.File] = []
    let intact = found.logFiles.prefix(found.intact)
    for logFile in intact {
      logFiles.append(
        Index.File(
          number: logFile.number,
          file: try disk.open(logFile.report.file, writable: found.damage == nil),
          blocksUsed: logFile.report.bytesUsed / LogFormat.blockBytes,
          begins: logFile.header.last))
    }
    if let last = logFiles.indices.last { logFiles[last].blocksUsed = 0 }
    let kept = logFiles
    index.withLock {
      $0.map = found.map
      $0.logFiles = kept
    }
    writer.withLock { writer in
      if let last = intact.last {
        writer.file = found.damage == nil ? kept.last?.file.forDurableWrites() : nil
        writer.logFile = last.number
        writer.fileBlocks = Int(last.head.blocks)
      }
      writer.nextBlock = found.nextBlock
      writer.mustRoll = found.tail == .torn
      writer.sequence = found.sequence
      writer.chain = found.chain
      writer.last = found.map.last
      writer.hardState = found.hardState
      writer.storedState = found.storedState
      writer.claim = found.claim
      if let damage = found.damage {
        writer.failure = StorageError(damage.file, "offset \(damage.offset): \(damage.reason)")
        writer.repair = Repair(
          damaged: number(of: damage, found) ?? 0, aside: filesToDrop(found, damage),
          sequence: found.newestSequence)
      }
    }
    spares.withLock { $0.nextNumber = (found.numbers.last ?? 0) + 1 }
  }

  /// Returns the number of the file that contains `damage`.
  func number(of damage: LogCorruption, _ found: ScannedLog) -> UInt64? {
    found.numbers.first { path($0) == damage.file }
  }

  /// Returns the files that a repair drops from the log: those after the corruption, and any
  /// file that is entirely unusable.
  private func filesToDrop(_ found: ScannedLog, _ damage: LogCorruption) -> [UInt64] {
    let kept = found.logFiles.prefix(found.intact).map(\.number)
    return found.numbers.filter { number in
      guard !kept.contains(number) else { return false }
      return path(number) == damage.file
        || number > kept.last ?? 0 && !found.blank.contains(number)
    }
  }

  private static let quarantineSuffix = ".damaged"

  /// Durably renames dropped files to `.damaged` files. Skips any that no longer exist.
  func quarantine(_ numbers: [UInt64]) throws(StorageError) {
    var isChanged = false
    for number in numbers where try disk.exists(path(number)) {
      try disk.rename(
        path(number), to: DiskPath.join(directory, Hex.encode(number) + Self.quarantineSuffix))
      isChanged = true
    }
    if isChanged { try disk.syncDirectory(directory) }
  }

  /// Deletes the `.damaged` files. They are not needed once the claim is cleared.
  func removeQuarantined() throws(StorageError) {
    let names = try disk.list(directory).filter { $0.hasSuffix(Self.quarantineSuffix) }
    for name in names { try disk.remove(DiskPath.join(directory, name)) }
    if !names.isEmpty { try disk.syncDirectory(directory) }
  }

  /// Keeps one blank file as the spare, and removes other blank files and any with a torn
  /// head.
  func removeBlankFiles(_ found: ScannedLog) throws(StorageError) {
    try quarantine(found.superseded)
    if found.claim == .none { try removeQuarantined() }
    var removed = found.torn
    for number in found.blank {
      let file = try disk.open(path(number), writable: true)
      let isUsable =
        try file.size() == options.fileBytes && number > found.logFiles.last?.number ?? 0
      let spare = Spare(
        number: number, file: file, blocks: options.fileBytes / LogFormat.blockBytes)
      if !isUsable || !keepSpare(spare) { removed.append(number) }
    }
    for number in removed { try disk.remove(path(number)) }
    if !removed.isEmpty { try disk.syncDirectory(directory) }
  }
}
