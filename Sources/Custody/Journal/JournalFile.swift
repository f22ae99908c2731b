// JournalFile: an append-only file of checksummed JSON records, used by one process at a time.
//
// Each line is the CRC32C of a record in 8 hexadecimal digits, a space, and the record.
// Invariants: a record is durable when `append` returns; only the last line can be torn by a crash,
// so damage elsewhere is an error.
// Not here: the meaning of records (Journal).

import Disk
import Support
import Wire

/// The open, locked file.
final class JournalFile {
  private static let chunkBytes = 1 << 20
  private static let newline: UInt8 = 0x0A

  private let lock: any DiskLock
  private let file: any DiskFile
  private var end: Int

  /// Opens or creates the file, and passes each record to `each`.
  init(_ path: String, on disk: any Disk, each: (JSONValue) throws -> Void) throws {
    if let folder = DiskPath.parent(of: path) { try disk.makeDirectory(folder) }
    guard let lock = try disk.lock(path + ".lock") else {
      throw CustodyError("another excustody process is using the journal \(path); stop it first")
    }
    self.lock = lock
    if try !disk.exists(path) { try disk.replace(path, with: []) }
    let found = try disk.open(path, writable: true)
    // A killed process may have written records that are not durable yet.
    try found.sync()
    let end = try Self.read(found, each)
    if try end < found.size() {
      Log.warning("discarding the incomplete last record of the journal \(path)")
      try disk.replace(path, with: found.read(at: 0, count: end))
    }
    file = try disk.open(path, writable: true)
    self.end = end
  }

  func append(_ record: JSONValue) throws {
    let json = record.encoded
    let line = Self.prefix(for: json) + json + [Self.newline]
    do {
      try file.write(line, at: end)
      try file.sync()
    } catch {
      throw CustodyError("cannot write the journal: \(error)", .journal)
    }
    end += line.count
  }

  private static func prefix(for json: [UInt8]) -> [UInt8] {
    let digits = String(CRC32C.of(json), radix: 16)
    return Array((String(repeating: "0", count: 8 - digits.count) + digits + " ").utf8)
  }

  /// Passes each record to `each`, and returns the offset after the last intact one.
  private static func read(_ file: any DiskFile, _ each: (JSONValue) throws -> Void) throws -> Int {
    let size = try file.size()
    var (end, number, rest) = (0, 0, [UInt8]()[...])
    for offset in stride(from: 0, to: size, by: chunkBytes) {
      rest = (Array(rest) + (try file.read(at: offset, count: chunkBytes)))[...]
      while let stop = rest.firstIndex(of: newline) {
        let line = rest[..<stop]
        rest = rest[(stop + 1)...]
        number += 1
        let json = Array(line.dropFirst(9))
        guard line.starts(with: prefix(for: json)),
          let record = try? JSONValue.parse(json, bytesMax: json.count)
        else {
          // A torn write leaves a record short or with a hole of zeros. Anything else is damage.
          if end + line.count + 1 == size, line.contains(0) { return end }
          throw damaged(file, number)
        }
        do {
          try each(record)
        } catch {
          throw CustodyError("the journal \(file.path), line \(number): \(error)")
        }
        end += line.count + 1
      }
    }
    // Never truncate a foreign file that the configuration names by mistake.
    let isTorn = rest.contains(0) || rest.prefix(8).allSatisfy { Hex.value($0) != nil }
    guard end > 0 || (isTorn && size < 512) else { throw damaged(file, 1) }
    return end
  }

  private static func damaged(_ file: any DiskFile, _ line: Int) -> CustodyError {
    CustodyError(
      "the journal \(file.path) is damaged in line \(line); restore it from a backup or move it "
        + "away, then run 'excustody reconcile'")
  }
}
