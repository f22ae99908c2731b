// SecretForms: derives the keys of stored data from the bytes of a cluster secret file.
//
// Invariant: this is a stored format, so the result for a given file never changes. No encoding is rejected, because
// the file may be binary, and saving it again would change its raw form.
// Not here: text files (Disk's PlainText+File), the secret's length (SmallFile).

internal import FoundationEssentials
import Support

/// The forms of a secret under which data may be encrypted.
struct SecretForms {
  /// The first non-blank line as UTF-8, if the file is text. The raw bytes of the first line follow if they differ,
  /// because they encrypt the data of release 0.1. It is empty without a file.
  var all: [[UInt8]] = []
  /// Why the secret may be easy to guess.
  var flaw: String?

  init() {}

  init(file: [UInt8]) {
    let line = file.prefix { $0 != 0x0A && $0 != 0x0D }.drop { $0 == 0x20 || $0 == 0x09 }
    let raw = Array(line.reversed().drop { $0 == 0x20 || $0 == 0x09 }.reversed())
    all = [raw]
    let text = try? Self.text(of: file).map { try PlainText($0) }
    // A comment can be in another encoding than UTF-8, or precede a binary secret.
    let isReadable = raw.count { (0x20..<0x7F).contains($0) } * 5 >= raw.count * 4
    guard let text, !text.firstNonBlankLine.unicodeScalars.contains("\u{FFFD}") else {
      let hasMore = file.split { $0 == 0x0A || $0 == 0x0D }.count > 1
      flaw = isReadable && hasMore ? "has more than one line" : nil
      return
    }
    let words = Array(text.firstNonBlankLine.utf8)
    if words != raw { all = [words, raw] }
    flaw = text.secretFlaw
  }

  /// UTF-16 has a byte-order mark, or a zero in every other byte. Invalid UTF-8 becomes U+FFFD.
  private static func text(of file: [UInt8]) -> String? {
    func hasZeros(from start: Int) -> Bool {
      file.indices.allSatisfy { (file[$0] == 0) == ($0 % 2 == start) }
    }
    let isEven = file.count.isMultiple(of: 2)
    if file.starts(with: [0xFF, 0xFE]) || file.starts(with: [0xFE, 0xFF]) {
      return isEven ? String(bytes: file, encoding: .utf16) : nil
    }
    if isEven, hasZeros(from: 0) { return String(bytes: file, encoding: .utf16BigEndian) }
    if isEven, hasZeros(from: 1) { return String(bytes: file, encoding: .utf16LittleEndian) }
    return String(decoding: file, as: UTF8.self)
  }
}
