// StreamRequest: parses control messages on a market stream connection.
//
// Invariant: `id` is kept as JSON text, so that it is echoed exactly as sent.
// Not here: executing the methods (StreamSession).

import Support

/// The error for a control message, as JSON: `{"error":{"code":2,"msg":"..."},"id":1}`.
struct StreamRejection: Error {
  let json: [UInt8]

  init(_ code: Int, _ message: String, id: [UInt8]) {
    var writer = JSONWriter(capacity: 128)
    writer.object {
      $0.key("error")
      $0.object {
        $0.field("code", code)
        $0.field("msg", message)
      }
      $0.key("id")
      $0.raw(id)
    }
    json = writer.bytes
  }
}

/// A parsed control message.
struct StreamRequest {
  enum Method: String, CaseIterable {
    case subscribe = "SUBSCRIBE"
    case unsubscribe = "UNSUBSCRIBE"
    case listSubscriptions = "LIST_SUBSCRIPTIONS"
    case setProperty = "SET_PROPERTY"
    case getProperty = "GET_PROPERTY"
  }

  let method: Method
  /// JSON text of the id; `null` if none was sent.
  let id: [UInt8]
  /// The elements of `params`; `nil` if it was not sent.
  private let sent: [JSONValue]?
  private let bytes: Int

  var parameters: [JSONValue] { sent ?? [] }

  init(_ text: [UInt8]) throws(StreamRejection) {
    let null = Array("null".utf8)
    let value: JSONValue
    do {
      value = try JSONValue.parse(text, depthMax: 8, bytesMax: StreamSession.messageBytesMax)
    } catch {
      let (line, column) = Self.position(error.offset, in: text)
      throw StreamRejection(
        3, "Invalid JSON: expected value at line \(line) column \(column)", id: null)
    }
    guard case .object = value else {
      throw StreamRejection(2, "Invalid request: expected a JSON object", id: null)
    }
    guard let id = Self.id(value["id"]) else {
      throw StreamRejection(
        2, "Invalid request: request ID must be an unsigned integer", id: null)
    }
    self.id = id
    bytes = text.count
    method = try Self.method(value["method"], text, id: id)
    switch value["params"] {
    case nil, .null?: sent = nil
    case .array(let elements)?: sent = elements
    default: throw StreamRejection(2, "Invalid request: params must be an array", id: id)
    }
  }

  func rejection(_ code: Int, _ message: String) -> StreamRejection {
    StreamRejection(code, message, id: id)
  }

  /// The stream names in `params`.
  func names() throws(StreamRejection) -> [String] {
    guard let sent else {
      throw rejection(2, "Invalid request: missing field `params` at line 1 column \(bytes)")
    }
    var names: [String] = []
    for value in sent {
      guard let name = value.text, StreamName.isWellFormed(name) else {
        throw rejection(2, "Invalid request: invalid stream")
      }
      names.append(name)
    }
    return names
  }

  /// Checks that the first parameter is `combined`, the only property.
  func checkProperty(parameters count: Int) throws(StreamRejection) {
    guard let first = parameters.first else {
      throw rejection(2, "Invalid request: missing field `params` at line 1 column \(bytes)")
    }
    guard let name = first.text else {
      throw rejection(2, "Invalid request: property name must be a string")
    }
    guard parameters.count <= count else {
      throw rejection(2, "Invalid request: too many parameters")
    }
    guard name == "combined" else { throw rejection(0, "Unknown property") }
  }

  // MARK: Parts

  /// Returns the JSON text of a valid id: a 64-bit integer, a string of up to 36 characters, or
  /// null.
  private static func id(_ value: JSONValue?) -> [UInt8]? {
    switch value {
    case nil, .null?: return Array("null".utf8)
    case .number(let text)?: return Int64(text) == nil ? nil : Array(text.utf8)
    case .string(let text)? where text.count <= 36:
      var json = JSONWriter(capacity: 48)
      json.string(text)
      return json.bytes
    default: return nil
    }
  }

  private static func method(
    _ value: JSONValue?, _ text: [UInt8], id: [UInt8]
  ) throws(StreamRejection) -> Method {
    guard let value else {
      throw StreamRejection(
        2, "Invalid request: missing field `method` at line 1 column \(text.count)", id: id)
    }
    guard let name = value.text else {
      throw StreamRejection(2, "Invalid request: method must be a string", id: id)
    }
    if let method = Method(rawValue: name) { return method }
    let all = Method.allCases.map { "`\($0.rawValue)`" }.joined(separator: ", ")
    let (line, column) = position(end(of: name, in: text), in: text)
    throw StreamRejection(
      2,
      "Invalid request: unknown variant `\(name.prefix(64))`, expected one of \(all) "
        + "at line \(line) column \(column)", id: id)
  }

  /// Returns the offset of the closing quote of the string `name` in `text`.
  private static func end(of name: String, in text: [UInt8]) -> Int {
    let quoted = Array("\"\(name)\"".utf8)
    // The search is quadratic, and no mistyped method is this long.
    guard quoted.count <= min(text.count, 256) else { return text.count }
    for start in 0...(text.count - quoted.count)
    where text[start..<start + quoted.count].elementsEqual(quoted) {
      return start + quoted.count - 1
    }
    return text.count
  }

  /// Line and column (both from 1) of an offset.
  private static func position(_ offset: Int, in text: [UInt8]) -> (line: Int, column: Int) {
    let before = text.prefix(offset)
    let newline = UInt8(ascii: "\n")
    let line = before.count(where: { $0 == newline }) + 1
    let column = offset - (before.lastIndex(of: newline).map { $0 + 1 } ?? 0) + 1
    return (line, column)
  }
}
