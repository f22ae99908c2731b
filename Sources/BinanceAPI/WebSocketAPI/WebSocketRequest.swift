// WebSocketRequest: parses a WebSocket API message, `{"id":...,"method":"...","params":{...}}`.
//
// Invariants: the id is kept as JSON text and echoed as sent; numbers and booleans keep the
// characters that the client signed; a malformed message yields a request that carries its error.
// Not here: methods (MethodTable), parsing values (Parameters), signatures (Auth).

import Gateway
import Support
import Wire

/// A parsed WebSocket API request.
public struct WebSocketRequest: Sendable {
  /// The maximum size of an id, in bytes.
  private static let idMax = 256
  private static let noID = Array("null".utf8)

  /// JSON text of the id; `null` if none was sent.
  private(set) var id = Self.noID
  /// The method without its optional `v3/` prefix. Empty if it could not be parsed.
  public private(set) var method = ""
  /// The error, if the message is malformed.
  private(set) var parseError: APIError?
  /// The message, followed by the decoded form of any names and values that contain escapes.
  private var text: [UInt8]
  private var pairs: [Parameters.Pair] = []
  /// The combined size of the decoded names and values.
  private var size = 0

  /// Reads a message, which is UTF-8.
  public init(_ message: [UInt8]) {
    text = message
    pairs.reserveCapacity(16)
    var parser = JSONParser(bytes: message)
    do throws(JSONValue.Failure) {
      try read(&parser)
    } catch {
      parseError = .invalidJSON
    }
    if parseError == nil, method.isEmpty { parseError = .invalidJSON("method", "a string") }
  }

  private mutating func read(_ parser: inout JSONParser) throws(JSONValue.Failure) {
    parser.skipSpace()
    guard parser.next == UInt8(ascii: "{") else { throw parser.failure("expected an object") }
    var isFirst = true
    while try parser.member(first: isFirst) {
      isFirst = false
      let range = try readString(&parser)
      let name = Parameters.Pair(name: range, value: range, in: text)
      try parser.colon()
      if name.isNamed("id", in: text) {
        try readID(&parser)
      } else if name.isNamed("method", in: text) {
        try readMethod(&parser)
      } else if name.isNamed("params", in: text) {
        try readParameters(&parser)
      } else {
        _ = try parser.value(depth: 8)
      }
    }
    parser.skipSpace()
    guard parser.next == nil else { throw parser.failure("trailing characters") }
  }

  private mutating func readMethod(_ parser: inout JSONParser) throws(JSONValue.Failure) {
    guard parser.next == UInt8(ascii: "\"") else {
      _ = try parser.value(depth: 8)
      parseError = .invalidJSON("method", "a string")
      return
    }
    method = string(try readString(&parser))
    if method.utf8.first == UInt8(ascii: "v"), method.hasPrefix("v3/") { method.removeFirst(3) }
  }

  private func string(_ range: Range<Int>) -> String {
    text[range].withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) }
  }

  private mutating func readID(_ parser: inout JSONParser) throws(JSONValue.Failure) {
    let start = parser.offset
    try parser.skipValue(depth: 8)
    guard !"{[tf".utf8.contains(text[start]), parser.offset - start <= Self.idMax else {
      parseError = .invalidJSON("id", "an integer, a short string or null")
      return
    }
    id = Array(text[start..<parser.offset])
  }

  // MARK: Parameters

  private mutating func readParameters(_ parser: inout JSONParser) throws(JSONValue.Failure) {
    guard parser.next == UInt8(ascii: "{") else {
      if try parser.value(depth: 8) != .null { parseError = .invalidJSON("params", "an object") }
      return
    }
    var isFirst = true
    while try parser.member(first: isFirst) {
      isFirst = false
      let name = try readString(&parser)
      try parser.colon()
      guard let value = try readValue(&parser) else { continue }
      let pair = Parameters.Pair(name: name, value: value, in: text)
      size += name.count + value.count
      if pairs.contains(where: { $0.hasSameName(as: pair, in: text) }) {
        parseError = .duplicateParameter
      } else if pairs.count == Parameters.pairsMax || size > Parameters.bytesMax {
        parseError = .tooLarge
      } else {
        pairs.append(pair)
      }
    }
  }

  /// Returns the position in `text` of a string's decoded contents or another value's literal text.
  /// Returns `nil` for null, which counts as absent.
  private mutating func readValue(
    _ parser: inout JSONParser
  ) throws(JSONValue.Failure) -> Range<Int>? {
    if parser.next == UInt8(ascii: "\"") { return try readString(&parser) }
    let start = parser.offset
    try parser.skipValue(depth: 4)
    return text[start] == UInt8(ascii: "n") ? nil : start..<parser.offset
  }

  private mutating func readString(
    _ parser: inout JSONParser
  ) throws(JSONValue.Failure) -> Range<Int> {
    if let plain = parser.plainString() { return plain }
    let start = text.count
    try parser.string(into: &text)
    return start..<text.count
  }

  /// The request's own API key, if any.
  public var apiKey: String? { text("apiKey") }

  /// Returns a parameter's bytes, or `nil` if absent.
  func value(_ name: StaticString) -> ArraySlice<UInt8>? {
    pairs.first { $0.isNamed(name, in: text) }.map { text[$0.value] }
  }

  /// Returns a parameter as text.
  func text(_ name: StaticString) -> String? {
    pairs.first { $0.isNamed(name, in: text) }.map { string($0.value) }
  }

  /// Returns the operation's parameters, excluding those that the transport handles.
  func parameters(_ unit: TimeUnit, now: Int64) -> Parameters {
    var own = pairs
    own.removeAll {
      $0.isNamed("apiKey", in: text) || $0.isNamed("returnRateLimits", in: text)
        || $0.isNamed("timeUnit", in: text)
    }
    return Parameters(text: text, pairs: own, timeUnit: unit, now: now)
  }

  /// Returns the signed text: all parameters except `signature` as `name=value`, sorted by name and
  /// joined by `&`.
  func signedText() -> [UInt8] {
    text.withUnsafeBytes { bytes in
      func precedes(_ a: Parameters.Pair, _ b: Parameters.Pair) -> Bool {
        UnsafeRawBufferPointer(rebasing: bytes[a.name]).lexicographicallyPrecedes(
          UnsafeRawBufferPointer(rebasing: bytes[b.name]))
      }
      // Most clients send the parameters in the order in which they have signed them, with the signature last.
      var signed = pairs[...]
      if signed.last?.isNamed("signature", in: text) == true { signed = signed.dropLast() }
      if zip(signed.dropFirst(), signed).contains(where: precedes) { signed.sort(by: precedes) }
      return Packer.bytes(size + 2 * pairs.count) { packer in
        for pair in signed where !pair.isNamed("signature", in: text) {
          if packer.count > 0 { packer.u8(UInt8(ascii: "&")) }
          packer.raw(UnsafeRawBufferPointer(rebasing: bytes[pair.name]))
          packer.u8(UInt8(ascii: "="))
          packer.raw(UnsafeRawBufferPointer(rebasing: bytes[pair.value]))
        }
      }
    }
  }
}

extension APIError {
  static let logonNeedsEd25519 = APIError(
    400, -1020, "session.logon requires an Ed25519 key; with other keys, sign each request.")
  static let invalidJSON = APIError(400, -1135, "Invalid JSON Request")

  static func invalidJSON(_ field: StaticString, _ expected: StaticString) -> APIError {
    APIError(400, -1135, "Invalid '\(field)' in JSON request; expected \(expected).")
  }
}
