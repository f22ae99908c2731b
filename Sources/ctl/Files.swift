// Files: reads input files and writes output, with errors that name the file.

import Disk
import Glibc
import Support

/// Reads a file. Throws if it is larger than `bytesMax`.
func smallFile(_ path: String, what: String, bytesMax: Int) throws(CtlFailure) -> [UInt8] {
  do throws(FileContents.Failure) {
    return try FileContents(path, bytesMax: bytesMax).bytes
  } catch {
    switch error {
    case .tooLarge: throw CtlFailure("\(what) \(path): longer than \(bytesMax) bytes")
    case .unreadable(let reason): throw CtlFailure("\(what) \(path): \(reason)")
    }
  }
}

/// Reads and decodes a text file. Throws if it is larger than `bytesMax`.
func smallText(_ path: String, what: String, bytesMax: Int) throws(CtlFailure) -> PlainText {
  try decoded(smallFile(path, what: what, bytesMax: bytesMax), path, what: what)
}

/// Decodes the contents of a text file.
func decoded(_ bytes: [UInt8], _ path: String, what: String) throws(CtlFailure) -> PlainText {
  do { return try PlainText(file: bytes) } catch { throw CtlFailure("\(what) \(path) \(error)") }
}

/// Returns the trimmed lines of a text file of up to 4 KiB, without the blank ones.
func nonBlankLines(of path: String, what: String) throws(CtlFailure) -> [String] {
  try smallText(path, what: what, bytesMax: 4096).lines.map { PlainText.trimmed($0) }
    .filter { !$0.isEmpty }
}

/// Makes the files that root creates from now on belong to the service that uses the file `path`.
func adoptOwner(of path: String) throws(CtlFailure) {
  do { try LinuxDisk().adoptOwner(of: path) } catch { throw CtlFailure(error.description) }
}

/// Does the same for a file with a secret, which only the package's users may get.
func adoptOwner(ofSecret path: String) throws(CtlFailure) {
  do { try LinuxDisk().adoptOwner(ofSecret: path) } catch { throw CtlFailure(error.description) }
}

/// Replaces a file atomically and durably.
func replaceFile(_ path: String, with bytes: some Sequence<UInt8>) throws(CtlFailure) {
  try adoptOwner(of: path)
  do { try LinuxDisk().replace(path, with: Array(bytes)) } catch {
    throw CtlFailure(error.description)
  }
}

/// Writes all bytes, continuing after a partial write.
func writeAll(_ bytes: [UInt8], to descriptor: Int32, _ name: String) throws(CtlFailure) {
  var written = 0
  while written < bytes.count {
    let count = bytes.withUnsafeBytes { p in
      p.baseAddress.map { write(descriptor, $0 + written, p.count - written) } ?? 0
    }
    if count < 0, errno == EINTR { continue }
    guard count > 0 else { throw CtlFailure(errnoAt: name) }
    written += count
  }
}

/// Reads a UTF-8 file of any size line by line. Unlike `getline`, it limits a line's length, and accepts CR as its end.
enum Lines {
  private static let lineMax = 1 << 20

  /// Passes each non-empty line to `body`, with its line number.
  static func each(of path: String, _ body: ([UInt8], Int) throws -> Void) throws {
    guard let file = fopen(path, "r") else { throw CtlFailure(errnoAt: path) }
    defer { fclose(file) }
    var (line, number, previous): ([UInt8], Int, UInt8) = ([], 1, 0)
    func endLine() throws {
      let text: PlainText
      do { text = try PlainText(line) } catch {
        throw CtlFailure("\(path), line \(number), \(error)")
      }
      if !text.bytes.isEmpty { try body(text.bytes, number) }
      line.removeAll(keepingCapacity: true)
      number += 1
    }
    while let byte = UInt8(exactly: getc_unlocked(file)) {
      defer { previous = byte }
      if byte == 0x0A, previous == 0x0D { continue }
      if byte == 0x0A || byte == 0x0D {
        try endLine()
      } else if line.count < lineMax {
        line.append(byte)
      } else {
        throw CtlFailure("\(path): line \(number) is longer than \(lineMax) bytes")
      }
    }
    guard ferror(file) == 0 else { throw CtlFailure(errnoAt: path) }
    try endLine()
  }
}
