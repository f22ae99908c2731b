// ReferenceWebSocketRequest: a plain parser of WebSocket API messages, with which fuzzing compares the product's.
//
// It reads one character at a time and copies every name and value.

import Support

@testable import BinanceAPI
@testable import Gateway

struct ReferenceWebSocketRequest {
  private(set) var id = Array("null".utf8)
  private(set) var method = ""
  /// The last error wins, as in release 0.3.
  private(set) var error: APIError?
  private(set) var pairs: [(name: [UInt8], value: [UInt8])] = []
  private var size = 0

  init(_ message: [UInt8]) {
    var parser = JSONParser(bytes: message)
    do { try read(&parser) } catch { self.error = .invalidJSON }
    if error == nil, method.isEmpty { error = .invalidJSON("method", "a string") }
  }

  var signedText: [UInt8] {
    let signed = pairs.filter { $0.name != Array("signature".utf8) }.sorted {
      $0.name.lexicographicallyPrecedes($1.name)
    }
    return Array(
      signed.map { $0.name + [UInt8(ascii: "=")] + $0.value }.joined(separator: [UInt8(ascii: "&")])
    )
  }

  func value(_ name: String) -> [UInt8]? { pairs.first { $0.name == Array(name.utf8) }?.value }

  private mutating func read(_ parser: inout JSONParser) throws {
    parser.skipSpace()
    guard parser.next == UInt8(ascii: "{") else { throw parser.failure("expected an object") }
    var isFirst = true
    while try parser.member(first: exchange(&isFirst, with: false)) {
      let name = try parser.string()
      try parser.colon()
      let start = parser.offset
      switch (name, parser.next) {
      case ("id", _):
        try parser.skipValue(depth: 8)
        if "{[tf".utf8.contains(parser.bytes[start]) || parser.offset - start > 256 {
          error = .invalidJSON("id", "an integer, a short string or null")
        } else {
          id = Array(parser.bytes[start..<parser.offset])
        }
      case ("method", UInt8(ascii: "\"")):
        method = try parser.string()
        if method.hasPrefix("v3/") { method.removeFirst(3) }
      case ("params", UInt8(ascii: "{")): try readParameters(&parser)
      default:
        let value = try parser.value(depth: 8)
        if name == "method" { error = .invalidJSON("method", "a string") }
        if name == "params", value != .null { error = .invalidJSON("params", "an object") }
      }
    }
    parser.skipSpace()
    guard parser.next == nil else { throw parser.failure("trailing characters") }
  }

  private mutating func readParameters(_ parser: inout JSONParser) throws {
    var isFirst = true
    while try parser.member(first: exchange(&isFirst, with: false)) {
      let name = Array(try parser.string().utf8)
      try parser.colon()
      let start = parser.offset
      let value: [UInt8]
      if parser.next == UInt8(ascii: "\"") {
        value = Array(try parser.string().utf8)
      } else {
        try parser.skipValue(depth: 4)
        value = Array(parser.bytes[start..<parser.offset])
        if value == Array("null".utf8) { continue }
      }
      size += name.count + value.count
      if pairs.contains(where: { $0.name == name }) {
        error = .duplicateParameter
      } else if pairs.count == Parameters.pairsMax || size > Parameters.bytesMax {
        error = .tooLarge
      } else {
        pairs.append((name, value))
      }
    }
  }
}
