// Strips comments and indentation from scripts and style sheets, saving a quarter of their size.
//
// Invariant: only whole-line comments are removed. This requires that no multi-line comment starts
// after code and no string spans lines (checked in Tests/Web/unit).
// Not here: compression (WebFile).

/// The minifier for the embedded JavaScript and CSS files.
enum Minifier {
  /// Returns the source without comment lines, blank lines and indentation.
  static func of(_ source: [UInt8]) -> [UInt8] {
    var lean: [UInt8] = []
    lean.reserveCapacity(source.count)
    var isComment = false
    for whole in source.split(separator: UInt8(ascii: "\n")) {
      let line = whole.drop { $0 == UInt8(ascii: " ") }
      if isComment {
        isComment = !ends(line)
        continue
      }
      if line.isEmpty || line.starts(with: "//".utf8) { continue }
      if line.starts(with: "/*".utf8) {
        if ends(line) { continue }
        isComment = !contains(line)
        if isComment { continue }
      }
      lean += line
      lean.append(UInt8(ascii: "\n"))
    }
    return lean
  }

  private static func ends(_ line: ArraySlice<UInt8>) -> Bool {
    line.suffix(2).elementsEqual("*/".utf8)
  }

  private static func contains(_ line: ArraySlice<UInt8>) -> Bool {
    zip(line, line.dropFirst()).contains { $0 == UInt8(ascii: "*") && $1 == UInt8(ascii: "/") }
  }
}
