// PlainText+File: decodes the contents of a text file.
//
// Not here: reading the file (FileContents).

import CLinux
internal import FoundationEssentials
import Glibc
import Support

extension PlainText {
  /// Decodes UTF-8, or UTF-16 with a byte-order mark.
  public init(file bytes: [UInt8]) throws(Undecodable) {
    // The library would take these for UTF-32, and can trap on them.
    guard !bytes.starts(with: [0, 0]), !bytes.starts(with: [0xFF, 0xFE, 0, 0]) else { throw .nul }
    // The library decodes only a regular file that it opens itself, and the original may be a pipe or have changed.
    let copy = cl_memory_file()
    defer { close(copy) }
    guard copy >= 0, write(copy, bytes, bytes.count) == bytes.count else {
      throw Undecodable("cannot be copied into memory: \(String(cString: strerror(errno)))")
    }
    let text: String
    do {
      var encoding = String.Encoding.utf8
      text = try String(contentsOfFile: "/proc/self/fd/\(copy)", usedEncoding: &encoding)
    } catch let error as CocoaError where error.code == .fileReadCorruptFile {
      throw .encoding
    } catch {
      throw Undecodable("cannot be opened through /proc/self/fd; check that /proc is mounted")
    }
    try self.init(text)
  }
}
