// SnapshotOptions: selects the snapshot from which a report or a proof is computed.
//
// Invariant: the work runs in exctl at the lowest CPU priority. A node at most takes and sends a
// snapshot, as for a backup.
// Not here: reading the snapshot (LedgerSnapshot).

import ArgumentParser
import Disk
import Glibc
import Storage
import Support
import Wire

/// The options of the commands that read a snapshot.
struct SnapshotOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      """
      Read the newest snapshot in this backup destination, data directory or snapshot directory. \
      Default: download a new snapshot from the cluster.
      """, valueName: "place"))
  var snapshot: String?
  @Option(
    help: ArgumentHelp(
      "A folder for temporary files. Default: $TMPDIR or /var/tmp.", valueName: "folder"))
  var scratch: String?
  @OptionGroup var rateLimit: RateLimitOptions
  @OptionGroup var cluster: ClusterOptions

  static var usualScratch: String { getenv("TMPDIR").map { String(cString: $0) } ?? "/var/tmp" }

  var scratchFolder: String { scratch ?? Self.usualScratch }

  /// Opens the snapshot and passes it to `body`, together with the new file `path`. The file is
  /// kept only if `body` succeeds.
  func read<Value>(
    into path: String, _ body: (LedgerSnapshot, OutputFile) throws -> Value
  ) throws -> Value {
    // A failure is harmless.
    _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 19)
    do {
      let file = try OutputFile(path)
      let value = try withPlace { place in
        let item = try Self.newest(in: place)
        let exchange = BackupSnapshot(of: item.manifest.contents, node: 0, time: "").exchange
        return try item.withDirectory(scratch: scratchFolder) { directory in
          try LedgerSnapshot.open(directory, exchange: exchange) { try body($0, file) }
        }
      }
      try file.finish()
      return value
    } catch let error as StorageError {
      throw CtlFailure(error.description)
    } catch let error as WireError {
      throw CtlFailure("the snapshot cannot be read (\(error)); run 'exctl snapshot verify'")
    }
  }

  /// Returns whether `read` needs no download, or the caller's roles allow one.
  func isPermitted() throws -> Bool {
    guard snapshot == nil else { return true }
    return try cluster.client().send(.get("whoami"))["privileges"]?.texts.contains("operateCluster")
      == true
  }

  private func withPlace<Value>(_ body: (String) throws -> Value) throws -> Value {
    if let snapshot { return try body(snapshot) }
    let client = try cluster.client(defaultTimeout: 3600)
    return try withScratchFolder(in: scratchFolder) { path in
      let folder = FolderDestination(address: path)
      try folder.requireWritable()
      _ = try SnapshotDownload.save(client, to: folder, mibPerSecond: rateLimit.mibPerSecond)
      return try body(path)
    }
  }

  private static func newest(in place: String) throws -> SnapshotCatalog.Item {
    let catalog = try SnapshotCatalog(place)
    guard let item = catalog.items.first else {
      throw CtlFailure("\(place) has no intact snapshot: \(catalog.ignored.first ?? "")")
    }
    let exchanges = Set(
      catalog.items.map { BackupSnapshot(of: $0.manifest.contents, node: 0, time: "").exchange })
    guard exchanges.count == 1 else {
      throw CtlFailure(
        "\(place) holds several exchanges; pass a directory that 'exctl snapshot status' lists")
    }
    return item
  }
}
