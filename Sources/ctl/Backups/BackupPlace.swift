// BackupPlace: where backups are kept: a folder, a bucket of an object store, or one file.
//
//   PLACE/EXCHANGE/snapshot-INDEX-TIME-nNODE/   a snapshot's files, and `manifest`, which is written last
//   PLACE/EXCHANGE/log-INDEX                    committed entries from that index on
//
// EXCHANGE is the number that `exctl status` shows: an exchange that was begun anew gives out indexes again.
//
// Invariants: a file is there whole or not at all, and is never overwritten, whoever writes it.
// Not here: what the files hold.

import Wire

/// A file in a place for backups.
struct PlaceFile: Hashable {
  /// Below the place, with slashes: `3fa9…/snapshot-…/manifest`.
  var name: String
  var bytes: Int
}

/// Keeps files for longer than a node's disk. Names are made of letters, digits, `-`, `.`, `_` and, between folders,
/// `/`. Every call may be repeated.
protocol BackupPlace {
  /// As the user gave it.
  var address: String { get }

  /// Throws if nothing new can be written here, as far as that shows without writing a file.
  func requireWritable() throws(CtlFailure)

  /// The files whose names begin with `prefix`, sorted by name.
  func list(_ prefix: String) throws(CtlFailure) -> [PlaceFile]

  /// Up to `count` bytes of a file, fewer only at its end; `nil`: there is no such file.
  func read(_ name: String, at offset: Int, count: Int) throws(CtlFailure) -> [UInt8]?

  /// Writes a new file from the pieces that `next` gives, until it gives an empty one. Holds few of them at a time.
  ///
  /// - Returns: `false` if there is a file of that name, which stays as it is.
  /// - Throws: also what `next` throws; there is no such file then.
  func write(
    _ name: String, _ next: () throws(CtlFailure) -> [UInt8]
  ) throws(CtlFailure) -> Bool

  /// Removes a file. One that is not there is fine.
  func remove(_ name: String) throws(CtlFailure)
}

extension BackupPlace {
  /// Writes a new file from memory; `false` if there is one of that name.
  func write(_ name: String, _ bytes: [UInt8]) throws(CtlFailure) -> Bool {
    var rest = bytes
    return try write(name) { () throws(CtlFailure) in
      defer { rest = [] }
      return rest
    }
  }

  /// A whole file of at most `bytesMax`; `nil`: there is none.
  func read(_ name: String, bytesMax: Int = 64 << 20) throws(CtlFailure) -> [UInt8]? {
    let bytes = try read(name, at: 0, count: bytesMax + 1)
    guard (bytes?.count ?? 0) <= bytesMax else {
      throw CtlFailure("\(address): \(name) is larger than \(bytesMax) bytes")
    }
    return bytes
  }
}

/// The place at an address: `s3://BUCKET/FOLDER`, a folder, or a file with one snapshot, which ends in `.tar`.
func openPlace(_ address: String) throws(CtlFailure) -> any BackupPlace {
  if address.lowercased().hasPrefix("s3://") { return try BucketPlace(address: address) }
  if let scheme = address.firstRange(of: "://") {
    throw CtlFailure(
      """
      \(address): \(address[..<scheme.lowerBound]) is not supported for backups; use a \
      folder or s3://BUCKET/FOLDER
      """
    )
  }
  return TarPlace.isMeant(by: address) ? TarPlace(address: address) : FolderPlace(address: address)
}
