// Strips comments and indentation from scripts and style sheets, saving a quarter of their size.
//
// Invariant: only whole-line comments are removed. This requires that no multi-line comment starts
// after code and no string spans lines (checked in Tests/Web/unit).
// Not here: compression (WebFile).

/// The minifier for the embedded JavaScript and CSS files.
enum Minifier {
  /// Returns the source without comment lines, blank lines and indentation.
  static func of(_ source: [UInt8]) -> [UInt8] {
    var output: [UInt8] = []
    output.reserveCapacity(source.count)
    var isInComment = false
    for whole in source.split(separator: UInt8(ascii: "\n")) {
      var line = whole.drop(while: isBlank)
      if isInComment {
        guard let rest = textAfterComment(line) else { continue }
        isInComment = false
        line = rest
      }
      if line.isEmpty || line.starts(with: "//".utf8) { continue }
      if line.starts(with: "/*".utf8) {
        let rest = textAfterComment(line.dropFirst(2))
        isInComment = rest == nil
        guard rest?.isEmpty == false else { continue }
      }
      output += line
      output.append(UInt8(ascii: "\n"))
    }
    return output
  }

  /// Returns the text after the first `*/`, without leading blanks; `nil` if there is no `*/`.
  private static func textAfterComment(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    line.indices.dropLast()
      .first { line[$0] == UInt8(ascii: "*") && line[$0 + 1] == UInt8(ascii: "/") }
      .map { line[($0 + 2)...].drop(while: isBlank) }
  }

  private static func isBlank(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\r")
  }
}
