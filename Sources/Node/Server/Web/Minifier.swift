// Strips comments and white space from scripts and style sheets, saving a third of their compressed size.
//
// Invariant: a script keeps its syntax tree. This requires a semicolon after every statement, and no regular expression
// directly after `)` or `}`. Tests/Web compares the trees of all served scripts with those of their sources.
// Not here: compression (WebFile).

/// The minifier for the embedded JavaScript and CSS files.
struct Minifier {
  private var rest: ArraySlice<UInt8>
  private var output: [UInt8] = []

  static func script(_ source: [UInt8]) -> [UInt8] {
    var minifier = Minifier(rest: source[...])
    minifier.copyCode()
    return minifier.output
  }

  static func styleSheet(_ source: [UInt8]) -> [UInt8] {
    var minifier = Minifier(rest: source[...])
    minifier.copyRules()
    return minifier.output
  }

  /// Copies code up to and including the `}` that closes a template's `${`, or to the end.
  private mutating func copyCode() {
    var depth = 0
    while true {
      let hadSpace = skipSpace(hasLineComments: true)
      guard let byte = rest.popFirst() else { return }
      let last = output.last ?? 0x20
      if hadSpace, Self.isWord(last) && Self.isWord(byte) || last == byte && byte.isOne(of: "+-/") {
        output.append(0x20)
      }
      if byte == UInt8(ascii: "}") && last.isOne(of: ";,")
        || byte == UInt8(ascii: ")") && last.isOne(of: ",")
      {
        output.removeLast()
      }
      let isPattern =
        byte == UInt8(ascii: "/")
        && (!Self.isWord(last) && !last.isOne(of: ")]}'\"`")
          || output.suffix(6).elementsEqual("return".utf8))
      output.append(byte)
      if isPattern || byte.isOne(of: "'\"`") { copyLiteral(until: byte) }
      if byte == UInt8(ascii: "{") { depth += 1 }
      if byte == UInt8(ascii: "}") { depth -= 1 }
      if depth < 0 { return }
    }
  }

  private mutating func copyRules() {
    while true {
      let hadSpace = skipSpace(hasLineComments: false)
      guard let byte = rest.popFirst() else { return }
      let last = output.last ?? UInt8(ascii: "}")
      // A space before a colon or a parenthesis is a combinator or separates two values.
      if hadSpace, !last.isOne(of: "{};:,>("), !byte.isOne(of: "{};,>)") { output.append(0x20) }
      if byte == UInt8(ascii: "}"), last == UInt8(ascii: ";") { output.removeLast() }
      output.append(byte)
      if byte.isOne(of: "'\"") { copyLiteral(until: byte) }
    }
  }

  /// Copies the rest of a string, a template or a regular expression.
  private mutating func copyLiteral(until end: UInt8) {
    var isInClass = false
    while let byte = rest.popFirst() {
      output.append(byte)
      if byte == UInt8(ascii: "\\"), let escaped = rest.popFirst() {
        output.append(escaped)
      } else if end == UInt8(ascii: "/"), byte.isOne(of: "[]") {
        isInClass = byte == UInt8(ascii: "[")
      } else if end == UInt8(ascii: "`"), byte == UInt8(ascii: "$"), rest.first == UInt8(ascii: "{")
      {
        output.append(rest.removeFirst())
        copyCode()
      } else if byte == end, !isInClass {
        return
      }
    }
  }

  /// Skips white space and comments, and returns whether there were any.
  private mutating func skipSpace(hasLineComments: Bool) -> Bool {
    let start = rest.startIndex
    while let byte = rest.first {
      if byte <= 0x20 {
        rest.removeFirst()
      } else if byte != UInt8(ascii: "/") {
        break
      } else if hasLineComments, rest.starts(with: "//".utf8) {
        rest = rest.drop { $0 != UInt8(ascii: "\n") }
      } else if rest.starts(with: "/*".utf8) {
        rest = rest.dropFirst(2)
        while !rest.isEmpty, !rest.starts(with: "*/".utf8) { rest.removeFirst() }
        rest = rest.dropFirst(2)
      } else {
        break
      }
    }
    return rest.startIndex != start
  }

  private static func isWord(_ byte: UInt8) -> Bool {
    byte >= 0x80 || (0x61...0x7A).contains(byte | 0x20) || (0x30...0x39).contains(byte)
      || byte.isOne(of: "_$")
  }
}

extension UInt8 {
  fileprivate func isOne(of characters: StaticString) -> Bool {
    characters.withUTF8Buffer { $0.contains(self) }
  }
}
