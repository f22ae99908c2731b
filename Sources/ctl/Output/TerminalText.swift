// TerminalText: escapes the characters with which a user's text could control the operator's terminal.
//
// They are written as JSON escapes (`\u009b`), so JSON output keeps its meaning.

import Glibc

extension String {
  /// Escapes control characters, line separators and bidirectional controls, except those in `kept`.
  func escapingControls(except kept: String = "") -> String {
    var result = UnicodeScalarView()
    for scalar in unicodeScalars {
      guard scalar.isTerminalControl, !kept.unicodeScalars.contains(scalar) else {
        result.append(scalar)
        continue
      }
      let digits = String(0x10000 + scalar.value, radix: 16).dropFirst()
      result.append(contentsOf: "\\u\(digits)".unicodeScalars)
    }
    return String(result)
  }

  /// The text with no control characters but line feeds and tabs.
  var printable: String { escapingControls(except: "\n\t") }
}

extension Unicode.Scalar {
  fileprivate var isTerminalControl: Bool {
    switch value {
    case 0..<0x20, 0x7F...0x9F, 0x2028, 0x2029: true
    default: !isASCII && properties.isBidiControl
    }
  }
}

/// Writes lines of JSON, CSV or text to standard output. Escapes control characters other than CR, LF and tab.
func writeLines(_ bytes: [UInt8]) throws(CtlFailure) {
  var bytes = bytes
  if bytes.contains(where: { $0 >= 0x7F || $0 < 0x20 && $0 != 0x0A }) {
    bytes = Array(String(decoding: bytes, as: UTF8.self).escapingControls(except: "\r\n\t").utf8)
  }
  try writeAll(bytes, to: STDOUT_FILENO, "standard output")
}
