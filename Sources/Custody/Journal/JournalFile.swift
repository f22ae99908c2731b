// JournalFile: a file of checksummed JSON records, used by one process at a time.
//
// Invariants: a record is durable when `append` returns; only the last line can be torn by a crash,
// so damage elsewhere is an error; a crash during `rewrite` leaves the old or the new file.
// Not here: the format of a line (ChecksummedLine), the meaning of records (Journal).

import Disk
import Support
import Wire

/// The open, locked file.
final class JournalFile {
  /// The size of a run of lines.
  struct Span: Equatable {
    var bytes = 0
    var lines = 0
  }

  private static let chunkBytes = 1 << 20
  private static let newline: UInt8 = 0x0A

  private let disk: any Disk
  private let path: String
  private let lock: any DiskLock
  private var file: any DiskFile
  private(set) var size: Int

  /// Opens or creates the file, and passes each record and its end to `each`, which returns the lines to skip.
  init(_ path: String, on disk: any Disk, each: (JSONValue, _ end: Int) throws -> Span) throws {
    try disk.adoptOwner(of: path)
    if let folder = DiskPath.parent(of: path) { try disk.makeDirectory(folder) }
    guard let lock = try disk.lock(path + ".lock") else {
      throw CustodyError(
        "another excustody process is using the journal \(path); stop it first", .journalInUse)
    }
    (self.disk, self.path, self.lock) = (disk, path, lock)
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
    size = end
  }

  func append(_ record: JSONValue) throws {
    let line = Self.line(record)
    do {
      try file.write(line, at: size)
      try file.sync()
    } catch {
      throw CustodyError("cannot write the journal: \(error)", .journal)
    }
    size += line.count
  }

  static func line(_ record: JSONValue) -> [UInt8] {
    ChecksummedLine.encode(record.encoded) + [newline]
  }

  /// Replaces the file with the lines that `body` passes to its argument.
  func rewrite(_ body: (([UInt8]) throws -> Void) throws -> Void) throws {
    let temporary = path + ".tmp"
    var (written, buffer) = (0, [UInt8]())
    do {
      if try disk.exists(temporary) { try disk.remove(temporary) }
      let new = try disk.create(temporary)
      try body { bytes in
        buffer += bytes
        guard buffer.count >= Self.chunkBytes else { return }
        try new.write(buffer, at: written)
        (written, buffer) = (written + buffer.count, [])
      }
      try new.write(buffer, at: written)
      try new.sync()
    } catch {
      // The partial copy may have filled the disk.
      try? disk.remove(temporary)
      throw CustodyError("cannot compact the journal: \(error)")
    }
    do {
      try disk.rename(temporary, to: path)
      try disk.syncDirectory(DiskPath.parent(of: path) ?? ".")
      (file, size) = (try disk.open(path, writable: true), written + buffer.count)
    } catch {
      throw CustodyError("cannot write the journal: \(error)", .journal)
    }
  }

  /// Checks the lines that follow the file's second one at `start`, and passes them to `write`.
  func copy(from start: Int, _ span: Span, to write: ([UInt8]) throws -> Void) throws {
    var lines = Lines(file: file, offset: start)
    for number in 0..<span.lines {
      guard let line = try lines.next(), ChecksummedLine.decode(line[...]) != nil else {
        throw Self.damaged(file, number + 3)
      }
      try write(line + [Self.newline])
    }
  }

  // MARK: Reading

  /// Reads complete lines in chunks.
  private struct Lines {
    let file: any DiskFile
    /// The offset of `rest`.
    var offset: Int
    var rest = [UInt8]()[...]

    mutating func next() throws -> [UInt8]? {
      while true {
        if let stop = rest.firstIndex(of: JournalFile.newline) {
          let line = Array(rest[..<stop])
          (rest, offset) = (rest[(stop + 1)...], offset + line.count + 1)
          return line
        }
        let more = try file.read(at: offset + rest.count, count: JournalFile.chunkBytes)
        if more.isEmpty { return nil }
        rest = (Array(rest) + more)[...]
      }
    }
  }

  /// Passes each record to `each`, and returns the offset after the last intact one.
  private static func read(_ file: any DiskFile, _ each: (JSONValue, Int) throws -> Span) throws
    -> Int
  {
    let size = try file.size()
    var (lines, number) = (Lines(file: file, offset: 0), 0)
    while let line = try lines.next() {
      number += 1
      guard let json = ChecksummedLine.decode(line[...]),
        let record = try? JSONValue.parse(json, bytesMax: json.count)
      else {
        // A torn write leaves a record short or with a hole of zeros. Anything else is damage.
        if lines.offset == size, line.contains(0) { return size - line.count - 1 }
        throw damaged(file, number)
      }
      let skipped: Span
      do {
        skipped = try each(record, lines.offset)
      } catch {
        throw CustodyError("the journal \(file.path), line \(number): \(error)")
      }
      guard skipped.bytes > 0 else { continue }
      guard skipped.bytes <= size - lines.offset else { throw damaged(file, number + 1) }
      (lines, number) = (
        Lines(file: file, offset: lines.offset + skipped.bytes), number + skipped.lines
      )
    }
    // Never truncate a foreign file that the configuration names by mistake.
    let isTorn =
      lines.rest.contains(0)
      || lines.rest.prefix(9).enumerated().allSatisfy { $0 < 8 ? Hex.value($1) != nil : $1 == 0x20 }
    guard lines.offset > 0 || (isTorn && size < 512) else { throw damaged(file, 1) }
    return lines.offset
  }

  /// Verifies the checksums of a file that another process may be using, and passes each record to `each`.
  static func check(_ path: String, on disk: any Disk, each: (JSONValue) throws -> Void) throws {
    _ = try read(disk.open(path, writable: false)) { json, _ in
      try each(json)
      return Span()
    }
  }

  private static func damaged(_ file: any DiskFile, _ line: Int) -> CustodyError {
    CustodyError(
      "the journal \(file.path) is damaged in line \(line); restore it from a backup or move it "
        + "away, then run 'excustody reconcile'")
  }
}
