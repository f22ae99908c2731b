// RelaxedJSON: converts hand-written JSON to strict JSON by removing comments and trailing commas.
//
// Invariant: byte offsets are preserved, so parse errors point to the original text.
// Not here: parsing (JSONValue).

import Support
import Wire

/// Handles line comments (`//` or `#`), trailing commas and unusual whitespace in JSON.
enum RelaxedJSON {
  /// Returns the text with comments, trailing commas and unusual whitespace replaced by spaces.
  /// String contents are unchanged.
  static func removed(from text: PlainText) -> [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(text.bytes.count)
    var isString = false
    var isEscaped = false
    var isComment = false
    /// The offset of a comma that may turn out to be trailing.
    var comma: Int?
    /// Whether an element ends here, so that a comma may follow.
    var isElement = false
    let characters = Array(String(decoding: text.bytes, as: UTF8.self).unicodeScalars)
    for (i, character) in characters.enumerated() {
      let bytes = Array(String(character).utf8)
      let isSlash = character == "/" && i + 1 < characters.count && characters[i + 1] == "/"
      if isString {
        isString = isEscaped || character != "\""
        isEscaped = !isEscaped && character == "\\"
      } else if character == "\n" {
        isComment = false
      } else if isComment || character == "#" || isSlash || PlainText.isBlank(character) {
        isComment = isComment || character == "#" || isSlash
        result += [UInt8](repeating: 0x20, count: bytes.count)
        continue
      } else {
        if character == "]" || character == "}", let comma { result[comma] = 0x20 }
        comma = character == "," && isElement ? result.count : nil
        isElement = character != "," && character != "[" && character != "{"
        isString = character == "\""
      }
      result += bytes
    }
    return result
  }
}
