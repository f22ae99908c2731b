// Files: reads input files and writes output, with errors that name the file.

import Disk
import Glibc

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

/// Reads a file of any size line by line.
enum Lines {
  private static let lineMax = 1 << 20

  /// Passes each non-empty line to `body`, with its line number.
  static func each(of path: String, _ body: ([UInt8], Int) throws -> Void) throws {
    guard let file = fopen(path, "r") else {
      throw CtlFailure(errnoAt: path)
    }
    defer { fclose(file) }
    var line: UnsafeMutablePointer<CChar>?
    var (size, number) = (0, 0)
    defer { free(line) }
    while case let count = getline(&line, &size, file), count > 0 {
      guard count <= lineMax, let line else {
        throw CtlFailure("\(path): a line is longer than \(lineMax) bytes")
      }
      var bytes = UnsafeBufferPointer(start: line, count: count).map { UInt8(bitPattern: $0) }
      while let last = bytes.last, last == 0x0A || last == 0x0D { bytes.removeLast() }
      number += 1
      if !bytes.isEmpty { try body(bytes, number) }
    }
    guard ferror(file) == 0 else { throw CtlFailure(errnoAt: path) }
  }
}
