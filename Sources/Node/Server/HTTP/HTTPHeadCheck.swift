// Rejects ambiguous request heads before they are processed.
//
// The decoder (llhttp) is already strict. These checks repeat the rules against request smuggling,
// in case its defaults change (RFC 9112, sections 3.2, 6.1 and 6.3).
// Not here: routing (Gateway).

import NIOCore
import NIOHTTP1
import Wire

/// HTTP size limits and timeouts.
enum HTTPLimits {
  static let headerFieldBytes = 8 << 10
  static let headerBlockBytes = 32 << 10
  static let headerFields = 100
  static let bodyBytes = 64 << 10
  /// The number of pending requests at which a connection stops reading.
  static let pipelined = 64
  /// The output at which a connection flushes before it handles more input. Backpressure does not
  /// count bytes that still wait in the TLS handler or in a WebSocket's own buffer.
  static let unflushedBytes = 256 << 10
  static let connections = 20_000
  /// Additional connections reserved for the admin port.
  static let operatorConnections = 128
  /// The timeout for receiving a complete request.
  static let requestMicroseconds: Int64 = 15_000_000
  /// The time that each byte of an upload adds to that timeout, which allows 100 KB/s.
  static let uploadMicrosecondsPerByte: Int64 = 10
  /// The timeout for an idle connection.
  static let idleMicroseconds: Int64 = 75_000_000
  /// The timeout for a client that does not read its responses.
  static let writeMicroseconds: Int64 = 15_000_000

  static var decoder: NIOHTTPDecoderLimitConfiguration {
    var limits = NIOHTTPDecoderLimitConfiguration()
    limits.maxHeaderFieldSize = headerFieldBytes
    limits.maxHeaderListSize = headerBlockBytes
    limits.maxHeaderFieldCount = headerFields
    return limits
  }
}

/// Validates request heads.
enum HTTPHeadCheck {
  /// Reduces an absolute-form target (RFC 9112, 3.2.2) to its path and query. Returns other targets
  /// unchanged.
  static func originForm(of target: String) -> String {
    let lower = target.prefix(8).lowercased()
    guard let scheme = ["http://", "https://"].first(where: lower.hasPrefix) else { return target }
    let rest = target.dropFirst(scheme.count)
    let end = rest.firstIndex { $0 == "/" || $0 == "?" } ?? rest.endIndex
    guard end > rest.startIndex else { return target }
    return (rest[end...].hasPrefix("/") ? "" : "/") + rest[end...]
  }

  /// Splits a target at its first question mark.
  static func split(target: String) -> (path: String, query: [UInt8]) {
    var target = target
    return target.withUTF8 { text in
      let bytes = UnsafeRawBufferPointer(text)
      let end = bytes.position { $0.equal(ascii: "?") }
      let query = bytes.part(min(end + 1, bytes.count)..<bytes.count)
      return (
        String(decoding: bytes.part(0..<end), as: UTF8.self),
        Packer.bytes(query.count) { $0.raw(query) }
      )
    }
  }

  /// Returns whether NIO's decoder is certain to treat the request as an upgrade and stop.
  static func stopsDecoder(_ head: HTTPRequestHead) -> Bool {
    guard head.headers["upgrade"].contains(where: { $0.contains { $0 != " " && $0 != "\t" } })
    else { return false }
    return head.headers["connection"].contains {
      $0.lowercased().split(separator: ",").contains {
        $0.split(separator: " ") == ["upgrade"]
      }
    }
  }

  /// Returns the status to reject the request with, or `nil` if it is valid.
  static func rejection(of head: HTTPRequestHead, bodyBytes: Int = HTTPLimits.bodyBytes)
    -> HTTPResponseStatus?
  {
    guard head.version == .http1_1 || head.version == .http1_0 else {
      return .httpVersionNotSupported
    }
    // The decoder would stop and expect a tunnel. Services check all other methods.
    if head.method == .CONNECT { return .notImplemented }
    for (name, value) in head.headers {
      guard !name.isEmpty,
        !value.hasByte(where: { $0.below(0x20) & ~$0.equal(0x09) | $0.equal(0x7F) })
      else { return .badRequest }
    }
    let hosts = head.headers["host"].count
    guard hosts == 1 || (hosts == 0 && head.version == .http1_0) else { return .badRequest }
    guard head.uri.hasPrefix("/"), !head.uri.hasByte(where: { $0.below(0x21) | $0.equal(0x7F) })
    else {
      return .badRequest
    }
    return bodyRejection(of: head, bodyBytes)
  }

  private static func bodyRejection(of head: HTTPRequestHead, _ bodyBytes: Int)
    -> HTTPResponseStatus?
  {
    let lengths = head.headers["content-length"]
    let encodings = head.headers["transfer-encoding"]
    if !encodings.isEmpty {
      guard lengths.isEmpty, encodings.count == 1, head.version == .http1_1 else {
        return .badRequest
      }
      guard encodings[0].lowercased() == "chunked" else { return .notImplemented }
      return nil
    }
    guard let length = lengths.first else { return nil }
    guard lengths.count == 1, !length.isEmpty, length.utf8.count <= 18,
      length.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let bytes = Int(length)
    else { return .badRequest }
    return bytes > bodyBytes ? .payloadTooLarge : nil
  }
}

extension String {
  @inline(__always) fileprivate func hasByte(where test: (ByteWord) -> UInt64) -> Bool {
    var text = self
    return text.withUTF8 { UnsafeRawBufferPointer($0).hasByte(where: test) }
  }
}
