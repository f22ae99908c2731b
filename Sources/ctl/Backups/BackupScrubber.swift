// BackupScrubber: finds the lost and corrupt files of an exchange's backup.
//
// A survey compares the listing with the manifests. Between surveys, the files are read at a limited rate: first those
// that were never read, newest first, and then each one again once a day.
// Invariant: the backup is not changed.
// Not here: the response to damage (BackupScheduler), a trial restore (BackupVerification).

import Glibc
import Remote
import Storage
import Wire

/// The background check of one exchange's backup.
struct BackupScrubber {
  /// A file that is missing or corrupt.
  struct Damage: Equatable {
    var problem: String
    /// The snapshot that the file belongs to.
    var snapshot: BackupSnapshot?
    /// The last index of the log that the file can hold.
    var logEnd: UInt64 = 0
  }

  private struct Item {
    var name: String
    /// The log index by which the newest files come first.
    var index: UInt64
    /// The manifest's entry, or `nil` for a file of the log.
    var listed: SnapshotManifest.File?
    var snapshot: BackupSnapshot?
    var logEnd: UInt64 = 0
  }

  /// The minimum interval between two reads of an intact file, and of a damaged one, which may have been restored.
  private static let intactSeconds = BackupDrill.seconds ?? 86_400
  private static let damagedSeconds = BackupDrill.seconds ?? 3600
  /// The most that one step reads, because log archiving waits meanwhile.
  private static let stepBytesMax = 16 << 20
  /// The least that a request counts towards the rate.
  private static let requestBytes = 16 << 10

  private let archive: LogArchive
  private var destination: any BackupDestination { archive.destination }
  private let bytesPerSecond: Int
  private var allowance = (bytes: FileChecksum.chunkBytes, since: HTTPClientRequest.now())
  private var manifests: [BackupSnapshot: (files: [SnapshotManifest.File], readAt: Int)] = [:]
  /// When each file that has been read is due again.
  private var dueAt: [String: Int] = [:]
  /// The files that are due, as a stack.
  private var queue: [Item] = []
  /// The snapshot's file that is being read, and the checksum of the part that has been read.
  private var partial: (item: Item, checksum: FileChecksum)?
  private var mayReadSnapshots = true
  /// The findings of the last survey, and of reading, by file name.
  private var surveyed: [String: Damage] = [:]
  private var corrupt: [String: Damage] = [:]

  /// - Parameter bytesPerSecond: 0 leaves only the surveys.
  init(_ archive: LogArchive, bytesPerSecond: Int) {
    (self.archive, self.bytesPerSecond) = (archive, bytesPerSecond)
  }

  /// The known damage, sorted by file name.
  var damages: [Damage] {
    corrupt.merging(surveyed) { _, survey in survey }.sorted { $0.key < $1.key }.map(\.value)
  }

  /// Checks that the snapshots' files exist with their sizes, and finds the files that are due to be read.
  mutating func survey(_ snapshots: [BackupSnapshot], log: [LogArchive.File]) throws(CtlFailure) {
    let sizes = try sizes(below: "\(archive.exchange)/snapshot-")
    var (items, found): ([Item], [String: Damage]) = ([], [:])
    manifests = manifests.filter { snapshots.contains($0.key) }
    for snapshot in snapshots {
      for file in try files(of: snapshot, noting: &found) {
        let name = "\(snapshot.folder)/\(file.name)"
        if sizes[name] == file.bytes {
          items.append(Item(name: name, index: snapshot.index, listed: file, snapshot: snapshot))
        } else if !found.values.contains(where: { $0.snapshot == snapshot }) {
          found[name] = try confirmLoss(of: file, in: snapshot)
        }
      }
    }
    for (place, file) in log.enumerated() {
      let end = file.last ?? log.dropFirst(place + 1).first.map { $0.first - 1 } ?? .max
      items.append(Item(name: file.name, index: file.first, logEnd: end))
      corrupt[file.name]?.logEnd = end
    }
    let (names, now) = (Set(items.map(\.name)), time(nil))
    surveyed = found
    corrupt = corrupt.filter { names.contains($0.key) }
    dueAt = dueAt.filter { names.contains($0.key) }
    if let name = partial?.item.name, !names.contains(name) { partial = nil }
    queue = items.filter { dueAt[$0.name] ?? 0 <= now && $0.name != partial?.item.name }
      .map { (item: $0, due: dueAt[$0.name] ?? 0) }
      .sorted { ($1.due, $0.item.index) < ($0.due, $1.item.index) }.map(\.item)
  }

  private func sizes(below prefix: String) throws(CtlFailure) -> [String: Int] {
    Dictionary(try destination.list(prefix).map { ($0.name, $0.bytes) }) { first, _ in first }
  }

  /// Returns the files in a snapshot's manifest, or none if it cannot be read.
  private mutating func files(of snapshot: BackupSnapshot, noting found: inout [String: Damage])
    throws(CtlFailure) -> [SnapshotManifest.File]
  {
    if let known = manifests[snapshot], time(nil) < known.readAt + Self.intactSeconds {
      return known.files
    }
    var files: [SnapshotManifest.File] = []
    do throws(CtlFailure) {
      // Another run may have removed the snapshot since the listing.
      files = try snapshot.manifestIfPresent(in: destination)?.files ?? []
    } catch {
      if error.isTransient { throw error }
      if error.errorCode == CtlFailure.corruptCode {
        found[snapshot.folder] = Damage(problem: error.description, snapshot: snapshot)
        return []
      }
    }
    manifests[snapshot] = (files, time(nil))
    return files
  }

  /// Lists a snapshot again, because another run may have been saving or removing it during the first listing.
  private func confirmLoss(of file: SnapshotManifest.File, in snapshot: BackupSnapshot)
    throws(CtlFailure) -> Damage?
  {
    let name = "\(snapshot.folder)/\(file.name)"
    let bytes = try sizes(below: name)[name]
    // The manifest is written last and removed first.
    guard bytes != file.bytes,
      try !sizes(below: "\(snapshot.folder)/\(BackupSnapshot.manifestName)").isEmpty
    else { return nil }
    let problem = bytes.map { "has \($0) bytes instead of \(file.bytes)" } ?? "is missing"
    return Damage(problem: "\(destination.address): \(name) \(problem)", snapshot: snapshot)
  }

  /// Reads as much as the rate allows.
  mutating func step() {
    guard bytesPerSecond > 0 else { return }
    let now = HTTPClientRequest.now()
    let earned = Int((now - allowance.since) * Double(bytesPerSecond))
    allowance = (min(allowance.bytes + earned, Self.stepBytesMax), now)
    while allowance.bytes > 0, let item = partial?.item ?? queue.popLast() {
      if item.listed != nil, !mayReadSnapshots { continue }
      do throws(CtlFailure) {
        guard try read(item) else { continue }
        (corrupt[item.name], dueAt[item.name]) = (nil, time(nil) + Self.intactSeconds)
      } catch {
        partial = nil
        // The next survey queues the file again, if it still exists.
        if error.isTransient { return }
        note(error, reading: item)
      }
    }
  }

  private mutating func note(_ error: CtlFailure, reading item: Item) {
    dueAt[item.name] = time(nil) + Self.damagedSeconds
    if error.errorCode == CtlFailure.corruptCode {
      corrupt[item.name] = Damage(
        problem: error.description, snapshot: item.snapshot, logEnd: item.logEnd)
    } else if error.errorCode == CtlFailure.deniedCode, item.listed != nil {
      mayReadSnapshots = false
      printError(
        "exctl: these credentials cannot read snapshots, so only the sizes of their files are checked\n"
      )
    } else {
      printError("exctl: warning: cannot check a file of the backup: \(error)\n")
    }
  }

  /// Reads a file of the log, or the next chunk of a snapshot's file. Returns whether the file has ended.
  private mutating func read(_ item: Item) throws(CtlFailure) -> Bool {
    allowance.bytes -= Self.requestBytes
    guard let listed = item.listed else {
      allowance.bytes -= try archive.verify(item.name)
      return true
    }
    var checksum = partial.take()?.checksum ?? FileChecksum()
    let count = min(FileChecksum.chunkBytes, listed.bytes - checksum.bytes)
    guard let chunk = try destination.read(item.name, at: checksum.bytes, count: count) else {
      throw CtlFailure("\(destination.address): \(item.name) no longer exists", isTransient: true)
    }
    allowance.bytes -= count
    guard checksum.mix(chunk, fileBytes: listed.bytes) else {
      partial = (item, checksum)
      return false
    }
    guard checksum.value == listed.checksum else {
      throw CtlFailure(
        "\(destination.address): \(item.name) is corrupt", errorCode: CtlFailure.corruptCode)
    }
    return true
  }
}
