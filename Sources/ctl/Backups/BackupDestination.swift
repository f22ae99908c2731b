// BackupDestination: the storage for backups: a folder, an S3 bucket or a tar file.
//
//   DESTINATION/EXCHANGE/snapshot-INDEX-TIME-nNODE/   snapshot files; `manifest` is written last
//   DESTINATION/EXCHANGE/log-INDEX                    committed entries from that index on
//   DESTINATION/journals/                             copies of connectors' journals (JournalBackup)
//
// EXCHANGE is the id that `exctl status` shows. A restored exchange reuses log indexes, so each
// exchange has its own folder.
//
// Invariants: a file is either complete or absent, and no writer ever overwrites it.
// Not here: the contents of the files.

import Wire

/// A file in a backup destination.
struct BackupFile: Hashable {
  /// The path relative to the destination, such as `3fa9…/snapshot-…/manifest`.
  var name: String
  var bytes: Int
}

/// Durable storage outside a node's disk. File names consist of letters, digits, `-`, `.` and `_`,
/// with `/` between folders. Every call is safe to retry.
protocol BackupDestination {
  /// The address as the user typed it.
  var address: String { get }

  /// Throws if the destination is known not to be writable. Writes no file.
  func requireWritable() throws(CtlFailure)

  /// Tests the features that backups need, with a temporary file of this name.
  func probe(_ name: String) throws(CtlFailure)

  /// Returns the files whose names begin with `prefix`, sorted by name.
  func list(_ prefix: String) throws(CtlFailure) -> [BackupFile]

  /// Returns up to `count` bytes of a file, fewer only at its end, or `nil` if it does not exist.
  func read(_ name: String, at offset: Int, count: Int) throws(CtlFailure) -> [UInt8]?

  /// Streams a new file from the chunks that `next` returns, until it returns an empty chunk.
  ///
  /// - Returns: `false` if the file already exists. It is left unchanged.
  /// - Throws: also the errors of `next`, in which case no file is created.
  func write(
    _ name: String, _ next: () throws(CtlFailure) -> [UInt8]
  ) throws(CtlFailure) -> Bool

  /// Removes a file, if it exists.
  func remove(_ name: String) throws(CtlFailure)
}

extension BackupDestination {
  /// Every file system has the features.
  func probe(_ name: String) throws(CtlFailure) {}

  /// Writes a new file from memory. Returns `false` if it already exists.
  func write(_ name: String, _ bytes: [UInt8]) throws(CtlFailure) -> Bool {
    var rest = bytes
    return try write(name) { () throws(CtlFailure) in
      defer { rest = [] }
      return rest
    }
  }

  /// Returns a whole file, or `nil` if it does not exist. Throws if it exceeds `bytesMax`.
  func read(_ name: String, bytesMax: Int = 64 << 20) throws(CtlFailure) -> [UInt8]? {
    let bytes = try read(name, at: 0, count: bytesMax + 1)
    guard (bytes?.count ?? 0) <= bytesMax else {
      throw CtlFailure("\(address): \(name) is larger than \(bytesMax) bytes")
    }
    return bytes
  }
}

/// Opens `s3://BUCKET/FOLDER`, a folder, or a `.tar` file that holds one snapshot.
func openDestination(_ address: String) throws(CtlFailure) -> any BackupDestination {
  if address.lowercased().hasPrefix("s3://") { return try BucketDestination(address: address) }
  if let scheme = address.firstRange(of: "://") {
    throw CtlFailure(
      """
      \(address): \(address[..<scheme.lowerBound]) is not supported for backups; use a \
      folder or s3://BUCKET/FOLDER
      """
    )
  }
  return TarDestination.matches(address)
    ? TarDestination(address: address) : FolderDestination(address: address)
}

/// Opens a destination that can hold many backups.
func openFolderOrBucket(_ address: String) throws(CtlFailure) -> any BackupDestination {
  let destination = try openDestination(address)
  guard !(destination is TarDestination) else {
    throw CtlFailure("\(address) is a single file; use a folder or s3://BUCKET/FOLDER")
  }
  return destination
}
