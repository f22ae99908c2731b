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

/// Returns the trimmed lines of a text file of up to 4 KiB, without the blank ones.
func nonBlankLines(of path: String, what: String) throws(CtlFailure) -> [String] {
  let bytes = try smallFile(path, what: what, bytesMax: 4096)
  do throws(PlainText.Failure) {
    return try PlainText(bytes).lines.map { PlainText.trimmed($0) }.filter { !$0.isEmpty }
  } catch {
    throw CtlFailure("\(what) \(path), \(error)")
  }
}

/// Replaces a file atomically and durably.
func replaceFile(_ path: String, with bytes: some Sequence<UInt8>) throws(CtlFailure) {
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

/// Reads a file of any size line by line. It accepts the encodings and line endings that `PlainText` does.
enum Lines {
  private static let lineMax = 1 << 20

  /// Passes each non-empty line to `body` as UTF-8, with its line number.
  static func each(of path: String, _ body: ([UInt8], Int) throws -> Void) throws {
    guard let file = fopen(path, "r") else { throw CtlFailure(errnoAt: path) }
    defer { fclose(file) }
    var units = CodeUnits(file)
    var (line, number, previous): ([UInt16], Int, UInt16) = ([], 1, 0)
    while let unit = units.next() {
      defer { previous = unit }
      if unit == 0x0A, previous == 0x0D { continue }
      if unit == 0x0A || unit == 0x0D {
        if !line.isEmpty { try body(units.utf8(line), number) }
        line.removeAll(keepingCapacity: true)
        number += 1
      } else if line.count < lineMax {
        line.append(unit)
      } else {
        throw CtlFailure("\(path): line \(number) is longer than \(lineMax) bytes")
      }
    }
    guard ferror(file) == 0 else { throw CtlFailure(errnoAt: path) }
    if !line.isEmpty { try body(units.utf8(line), number) }
  }
}

/// The bytes of a UTF-8 file or the code units of a UTF-16 file, without any byte-order mark.
private struct CodeUnits {
  private let file: UnsafeMutablePointer<FILE>
  /// The bytes that were read to detect the encoding.
  private var start: ArraySlice<UInt8>
  /// The position of the high byte in a code unit, or `nil` for UTF-8.
  private let high: Int?

  init(_ file: UnsafeMutablePointer<FILE>) {
    self.file = file
    let bytes = (0..<4).compactMap { _ in UInt8(exactly: fgetc(file)) }
    let encoding = PlainText.encoding(of: bytes)
    (start, high) = (bytes.dropFirst(encoding.markBytes), encoding.high)
  }

  /// Returns the next unit. A truncated last one becomes U+FFFD.
  mutating func next() -> UInt16? {
    guard let first = byte() else { return nil }
    guard let high else { return first }
    return byte().map { high == 0 ? first << 8 | $0 : $0 << 8 | first } ?? 0xFFFD
  }

  func utf8(_ units: [UInt16]) -> [UInt8] {
    high == nil ? units.map { UInt8($0) } : Array(String(decoding: units, as: UTF16.self).utf8)
  }

  private mutating func byte() -> UInt16? {
    start.popFirst().map { UInt16($0) } ?? UInt16(exactly: getc_unlocked(file))
  }
}
