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
  /// The parameters that the transport handles.
  private static let ownParameters = ParameterSet([.apiKey, .returnRateLimits, .timeUnit])

  private let idRange: Range<Int>
  private let methodRange: Range<Int>
  private let table: ParameterTable
  /// The method's operation, if it is known.
  let operation: Operation?
  /// The error, if the message is malformed.
  let parseError: APIError?

  /// Reads a message, which is UTF-8.
  public init(_ message: [UInt8]) {
    var reader = RequestReader(parser: JSONParser(bytes: message), table: .init(text: message))
    do throws(JSONValue.Failure) {
      try reader.read()
    } catch {
      reader.parseError = .invalidJSON
    }
    if reader.parseError == nil, reader.methodRange.isEmpty {
      reader.parseError = .invalidJSON("method", "a string")
    }
    (idRange, methodRange, table) = (reader.idRange, reader.methodRange, reader.table.take())
    (operation, parseError) = (reader.operation, reader.parseError)
  }

  /// JSON text of the id; empty if none was sent.
  var id: ArraySlice<UInt8> { table.text[idRange] }

  /// The method without its optional `v3/` prefix. Empty if it could not be parsed.
  public var method: String {
    String(decoding: table.text[methodRange], as: UTF8.self).boundingMarks()
  }

  /// The request's own API key, if any.
  public var apiKey: String? { text(.apiKey) }

  /// Returns a parameter's bytes, or `nil` if absent.
  func value(_ name: ParameterName) -> ArraySlice<UInt8>? { table[name] }

  /// Returns a parameter as text.
  func text(_ name: ParameterName) -> String? {
    table[name].map { String(decoding: $0, as: UTF8.self).boundingMarks() }
  }

  /// Returns the operation's parameters, excluding those that the transport handles.
  func parameters(_ unit: TimeUnit, now: Int64) -> Parameters {
    Parameters(table.removing(Self.ownParameters), timeUnit: unit, now: now)
  }

  /// Returns the signed text: all parameters except `signature` as `name=value`, sorted by name and
  /// joined by `&`.
  package func signedText() -> [UInt8] { table.sortedText(omitting: .signature) }
}

/// The state of parsing one message. Of several errors, the last one wins.
private struct RequestReader {
  /// The maximum size of an id, in bytes.
  private static let idMax = 256
  private static let members = NameIndex(["id", "method", "params"])

  var parser: JSONParser
  var table: ParameterTable.Builder
  /// The positions in the text of the id, and of the method without its optional `v3/` prefix.
  var idRange = 0..<0
  var methodRange = 0..<0
  var operation: Operation?
  var parseError: APIError?
  /// The combined size of the decoded names and values.
  var size = 0

  mutating func read() throws(JSONValue.Failure) {
    parser.skipSpace()
    guard parser.next == UInt8(ascii: "{") else { throw parser.failure("expected an object") }
    var isFirst = true
    while try parser.member(first: isFirst) {
      isFirst = false
      let name = try parser.string(in: &table.text)
      try parser.colon()
      switch table.text.withUnsafeBytes({ Self.members.position(of: $0.part(name)) }) {
      case 0: try readID()
      case 1: try readMethod()
      case 2: try readParameters()
      default: _ = try parser.value(depth: 8)
      }
    }
    parser.skipSpace()
    guard parser.next == nil else { throw parser.failure("trailing characters") }
  }

  private mutating func readMethod() throws(JSONValue.Failure) {
    guard parser.next == UInt8(ascii: "\"") else {
      _ = try parser.value(depth: 8)
      parseError = .invalidJSON("method", "a string")
      return
    }
    let range = try parser.string(in: &table.text)
    (methodRange, operation) = table.text.withUnsafeBytes { text in
      let name = text.part(range).starts(with: "v3/".utf8) ? range.dropFirst(3) : range
      return (name, MethodTable.standard[text.part(name)])
    }
  }

  private mutating func readID() throws(JSONValue.Failure) {
    let start = parser.offset
    try parser.skipValue(depth: 8)
    switch table.text[start] {
    case UInt8(ascii: "{"), UInt8(ascii: "["), UInt8(ascii: "t"), UInt8(ascii: "f"): break
    case _ where parser.offset - start <= Self.idMax:
      idRange = start..<parser.offset
      return
    default: break
    }
    parseError = .invalidJSON("id", "an integer, a short string or null")
  }

  private mutating func readParameters() throws(JSONValue.Failure) {
    guard parser.next == UInt8(ascii: "{") else {
      if try parser.value(depth: 8) != .null { parseError = .invalidJSON("params", "an object") }
      return
    }
    var isFirst = true
    while try parser.member(first: isFirst) {
      isFirst = false
      let name = try parser.string(in: &table.text)
      try parser.colon()
      guard let value = try readValue() else { continue }
      size += name.count + value.count
      switch table.insert(name: name, value: value, isFull: size > Parameters.bytesMax) {
      case .added: break
      case .duplicate: parseError = .duplicateParameter
      case .full: parseError = .tooLarge
      }
    }
  }

  /// Returns the position in the text of a string's decoded contents or another value's literal text.
  /// Returns `nil` for null, which counts as absent.
  private mutating func readValue() throws(JSONValue.Failure) -> Range<Int>? {
    if parser.next == UInt8(ascii: "\"") { return try parser.string(in: &table.text) }
    let start = parser.offset
    try parser.skipValue(depth: 4)
    return table.text[start] == UInt8(ascii: "n") ? nil : start..<parser.offset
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
