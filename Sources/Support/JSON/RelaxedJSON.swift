// RelaxedJSON: converts hand-written JSON to strict JSON by removing comments and trailing commas.
//
// Invariant: byte offsets are preserved, so parse errors point to the original text.
// Not here: parsing (JSONValue).

import Wire

/// Handles line comments (`//` or `#`), trailing commas and unusual whitespace in JSON.
public enum RelaxedJSON {
  /// Returns the reason why `strict` holds no JSON at all, or `nil`. The parser would only name the first byte.
  public static func problem(in strict: [UInt8]) -> String? {
    let start = strict.drop { $0 <= 0x20 }
    if start.isEmpty { return "the file is empty" }
    return start.starts(with: "```".utf8)
      ? "the JSON is inside a Markdown code fence; remove the lines that start with ```" : nil
  }

  /// Returns the text with comments, trailing commas and unusual whitespace replaced by spaces.
  /// String contents are unchanged.
  public static func removed(from text: PlainText) -> [UInt8] {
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
