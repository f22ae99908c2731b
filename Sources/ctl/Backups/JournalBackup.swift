// JournalBackup: keeps copies of a connector's journal in a backup destination.
//
//   DESTINATION/journals/NAME/TIME-CHECKSUM   the journal's complete lines at TIME, with their CRC32C
//
// Invariants: only an intact journal is saved; no copy is overwritten, because a new, empty journal may replace a lost
// one; the newest copy is always kept.
// Not here: the meaning of the records (Custody).

import Disk
import Glibc
import Remote
import Support
import Wire

/// The copies of one journal.
struct JournalBackup {
  /// A file in the destination.
  struct Copy {
    let file: BackupFile
    /// The time of saving, in seconds since 1970.
    let seconds: Int
    let checksum: UInt32
  }

  private static let chunkBytes = 1 << 20

  private let destination: any BackupDestination
  private let prefix: String

  init(destination: any BackupDestination, name: String) {
    (self.destination, prefix) = (destination, "journals/\(name)/")
  }

  /// Returns the copies, oldest first.
  func copies() throws(CtlFailure) -> [Copy] {
    try destination.list(prefix).compactMap { file in
      let parts = file.name.dropFirst(prefix.count).split(separator: "-")
      guard parts.count == 2, let checksum = UInt32(parts[1], radix: 16) else { return nil }
      return Copy(file: file, seconds: BackupSnapshot.seconds(of: parts[0]), checksum: checksum)
    }
  }

  /// Saves a journal that may be in use, unless the newest copy equals it. Returns the copy.
  func save(_ path: String) throws -> BackupFile {
    // A compaction replaces the file, so both passes must use one handle.
    let file = try LinuxDisk().open(path, writable: false)
    let (bytes, checksum) = try Self.verify(file)
    if let newest = try copies().last, (newest.file.bytes, newest.checksum) == (bytes, checksum) {
      return newest.file
    }
    let name = "\(prefix)\(S3Bucket.now())-\(Hex.encode(checksum))"
    var offset = 0
    // If the name exists, another run has saved the same contents.
    _ = try destination.write(name) { () throws(CtlFailure) in
      let chunk = try destination.storage { () throws(StorageError) in
        try file.read(at: offset, count: min(Self.chunkBytes, bytes - offset))
      }
      offset += chunk.count
      return chunk
    }
    return BackupFile(name: name, bytes: bytes)
  }

  /// Removes the copies that were replaced by a newer one more than `seconds` before `now`.
  func removeExpired(after seconds: Int, now: Int) throws(CtlFailure) {
    let all = try copies()
    for (copy, next) in zip(all, all.dropFirst()) where now - next.seconds > seconds {
      try destination.remove(copy.file.name)
    }
  }

  /// Writes a copy to a file.
  func restore(_ copy: Copy, to path: String) throws {
    let output = try OutputFile(path)
    var checksum: UInt32 = 0
    for offset in stride(from: 0, to: copy.file.bytes, by: BucketDestination.partBytes) {
      let chunk =
        try destination.read(copy.file.name, at: offset, count: BucketDestination.partBytes) ?? []
      if chunk.isEmpty { break }
      checksum = chunk.withUnsafeBytes { CRC32C.of($0, seed: checksum) }
      try output.append(chunk)
    }
    guard checksum == copy.checksum else {
      throw CtlFailure(
        "\(destination.address): \(copy.file.name) is corrupt; choose an older copy with --before")
    }
    try output.finish()
  }

  /// Returns the size and checksum of a journal's complete lines. The connector may be appending the next one.
  private static func verify(_ file: any DiskFile) throws -> (bytes: Int, checksum: UInt32) {
    var (bytes, checksum, number, rest): (Int, UInt32, Int, [UInt8]) = (0, 0, 0, [])
    while case let chunk = try file.read(at: bytes + rest.count, count: chunkBytes), !chunk.isEmpty
    {
      let lines = (rest + chunk).split(separator: 0x0A, omittingEmptySubsequences: false)
      for line in lines.dropLast() {
        number += 1
        guard ChecksummedLine.decode(line) != nil else {
          throw CtlFailure(
            "\(file.path) is not a journal, or is damaged in line \(number); nothing was saved")
        }
        checksum = (line + [0x0A]).withUnsafeBytes { CRC32C.of($0, seed: checksum) }
        bytes += line.count + 1
      }
      rest = Array(lines.last ?? [])
    }
    guard bytes > 0 else { throw CtlFailure("\(file.path) has no records; nothing was saved") }
    return (bytes, checksum)
  }
}
