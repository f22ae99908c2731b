// WebSocketRequest: parses a WebSocket API message, `{"id":...,"method":"...","params":{...}}`.
//
// Invariants: the id is kept as JSON text and echoed as sent; numbers and booleans keep the
// characters that the client signed; a malformed message yields a request that carries its error.
// Not here: methods (MethodTable), parsing values (Parameters), signatures (Auth).

import Gateway
import Support

/// A parsed WebSocket API request.
public struct WebSocketRequest: Sendable {
  /// The maximum size of an id, in bytes.
  private static let idMax = 256

  /// JSON text of the id; `null` if none was sent.
  private(set) var id = Array("null".utf8)
  /// The method without its optional `v3/` prefix. Empty if it could not be parsed.
  public private(set) var method = ""
  /// The error, if the message is malformed.
  private(set) var parseError: APIError?
  /// Names and values, one after another.
  private var text: [UInt8] = []
  private var pairs: [Parameters.Pair] = []

  /// Reads a message, which is UTF-8.
  public init(_ message: [UInt8]) {
    text.reserveCapacity(message.count)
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
      let name = try parser.string()
      try parser.colon()
      switch name {
      case "id": try readID(&parser)
      case "method":
        guard parser.next == UInt8(ascii: "\"") else {
          _ = try parser.value(depth: 8)
          parseError = .invalidJSON("method", "a string")
          continue
        }
        method = try parser.string()
        if method.hasPrefix("v3/") { method.removeFirst(3) }
      case "params": try readParameters(&parser)
      default: _ = try parser.value(depth: 8)
      }
    }
    parser.skipSpace()
    guard parser.next == nil else { throw parser.failure("trailing characters") }
  }

  private mutating func readID(_ parser: inout JSONParser) throws(JSONValue.Failure) {
    let start = parser.offset
    switch try parser.value(depth: 8) {
    case .null, .number, .string:
      guard parser.offset - start <= Self.idMax else { fallthrough }
      id = Array(parser.bytes[start..<parser.offset])
    default: parseError = .invalidJSON("id", "an integer, a short string or null")
    }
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
      let start = text.count
      try parser.string(into: &text)
      let middle = text.count
      try parser.colon()
      guard try readValue(&parser) else {
        text.removeSubrange(start...)
        continue
      }
      let name = start..<middle
      if pairs.contains(where: { text[$0.name].elementsEqual(text[name]) }) {
        parseError = .duplicateParameter
      } else if pairs.count == Parameters.pairsMax || text.count > Parameters.bytesMax {
        parseError = .tooLarge
      } else {
        pairs.append(Parameters.Pair(name: name, value: middle..<text.count))
      }
    }
  }

  /// Appends a string's decoded contents or another value's literal text. Returns `false` for null,
  /// which counts as absent.
  private mutating func readValue(_ parser: inout JSONParser) throws(JSONValue.Failure) -> Bool {
    if parser.next == UInt8(ascii: "\"") {
      try parser.string(into: &text)
      return true
    }
    let start = parser.offset
    if try parser.value(depth: 4) == .null { return false }
    text.append(contentsOf: parser.bytes[start..<parser.offset])
    return true
  }

  /// The request's own API key, if any.
  public var apiKey: String? { text("apiKey") }

  /// Returns a parameter's bytes, or `nil` if absent.
  func value(_ name: StaticString) -> ArraySlice<UInt8>? {
    pairs.first { Parameters.equal(name, text[$0.name]) }.map { text[$0.value] }
  }

  /// Returns the operation's parameters, excluding those that the transport handles.
  func parameters(_ unit: TimeUnit, now: Int64) -> Parameters {
    let own = pairs.filter { pair in
      !Self.transportParameters.contains { Parameters.equal($0, text[pair.name]) }
    }
    return Parameters(text: text, pairs: own, timeUnit: unit, now: now)
  }

  private static let transportParameters: [StaticString] = [
    "apiKey", "returnRateLimits", "timeUnit",
  ]

  /// Returns the signed text: all parameters except `signature` as `name=value`, sorted by name and
  /// joined by `&`.
  func signedText() -> [UInt8] {
    let signed = pairs.filter { !Parameters.equal("signature", text[$0.name]) }
      .sorted { text[$0.name].lexicographicallyPrecedes(text[$1.name]) }
    var bytes: [UInt8] = []
    bytes.reserveCapacity(text.count + 2 * signed.count)
    for pair in signed {
      if !bytes.isEmpty { bytes.append(UInt8(ascii: "&")) }
      bytes.append(contentsOf: text[pair.name])
      bytes.append(UInt8(ascii: "="))
      bytes.append(contentsOf: text[pair.value])
    }
    return bytes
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
