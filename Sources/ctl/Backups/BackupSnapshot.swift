// BackupSnapshot: the name and location of a snapshot in a backup destination.
//
// Invariant: a folder counts as a snapshot only once it has a `manifest`, which is written last.
// Not here: saving (SnapshotDownload), verification (BackupVerification).

import Glibc
import Raft
import Replica
import Storage
import Wire

/// A snapshot in a backup destination.
struct BackupSnapshot: Hashable {
  /// The exchange id, as shown by `exctl status`.
  var exchange: String
  /// The index of the last log entry that the snapshot includes.
  var index: UInt64
  /// The time of saving, formatted as `20260131T235959Z`.
  var time: String
  /// The node that took the snapshot.
  var node: UInt64

  static let manifestName = "manifest"

  /// The folder that holds the snapshot's files.
  var folder: String {
    let digits = String(index)
    let zeros = String(repeating: "0", count: max(0, 20 - digits.count))
    return "\(exchange)/snapshot-\(zeros)\(digits)-\(time)-n\(node)"
  }

  init(of contents: SnapshotContents, node: UInt64, time: String) {
    exchange = ExchangeID.text(
      lineage: contents.configuration?.lineage ?? 0, randomID: contents.randomID,
      genesisHash: contents.genesisHash)
    index = contents.applied.index.value
    self.time = time
    self.node = node
  }

  /// Parses a `folder` name. Returns `nil` for any other name.
  init?(folder name: some StringProtocol) {
    let name = String(name)
    let parts = name.split(separator: "/", omittingEmptySubsequences: false)
    let words = (parts.last ?? "").split(separator: "-", omittingEmptySubsequences: false)
    guard parts.count == 2, words.count == 4, words[0] == "snapshot", words[3].first == "n",
      let index = UInt64(words[1]), index <= Int64.max, let node = UInt64(words[3].dropFirst())
    else { return nil }
    exchange = String(parts[0])
    self.index = index
    time = String(words[2])
    self.node = node
    guard folder == name else { return nil }
  }

  /// Returns the complete snapshots in a destination, sorted by exchange and index.
  static func list(in destination: any BackupDestination) throws(CtlFailure) -> [BackupSnapshot] {
    complete(try destination.list(""))
  }

  /// Returns the snapshots whose manifest is among `files`.
  static func complete(_ files: [BackupFile]) -> [BackupSnapshot] {
    files.compactMap { file in
      guard file.name.hasSuffix("/" + manifestName) else { return nil }
      return BackupSnapshot(folder: file.name.dropLast(manifestName.count + 1))
    }
  }

  /// `time` in seconds since 1970.
  var seconds: Int { Self.seconds(of: time) }

  /// Converts a time such as `20260131T235959Z` to seconds since 1970. Returns 0 if it is invalid.
  static func seconds(of time: some StringProtocol) -> Int {
    let digits = String(time).filter(\.isNumber)
    guard digits.count == 14, let day = Int32(digits.prefix(8)), let clock = Int32(digits.suffix(6))
    else { return 0 }
    var parts = tm()
    (parts.tm_year, parts.tm_mon, parts.tm_mday) = (
      day / 10_000 - 1900, day / 100 % 100 - 1, day % 100
    )
    (parts.tm_hour, parts.tm_min, parts.tm_sec) = (clock / 10_000, clock / 100 % 100, clock % 100)
    return timegm(&parts)
  }

  func manifest(in destination: any BackupDestination) throws(CtlFailure) -> SnapshotManifest {
    guard let manifest = try manifestIfPresent(in: destination) else {
      throw CtlFailure("\(destination.address): \(folder)/\(Self.manifestName) is missing")
    }
    return manifest
  }

  func manifestIfPresent(in destination: any BackupDestination) throws(CtlFailure)
    -> SnapshotManifest?
  {
    let name = "\(folder)/\(Self.manifestName)"
    guard let bytes = try manifestBytes(in: destination) else { return nil }
    do throws(WireError) {
      return try SnapshotManifest(decoding: bytes)
    } catch {
      throw CtlFailure(
        "\(destination.address): \(name) is corrupt (\(error))", errorCode: CtlFailure.corruptCode)
    }
  }

  /// Reads the encoded manifest, or returns `nil` if it is missing.
  func manifestBytes(in destination: any BackupDestination) throws(CtlFailure) -> [UInt8]? {
    try destination.read("\(folder)/\(Self.manifestName)", bytesMax: SnapshotManifest.bytesMax)
  }
}
