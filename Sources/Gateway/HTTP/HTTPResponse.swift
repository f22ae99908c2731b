// HTTPResponse: a response with its HTTP headers, which it writes directly into the connection's buffer.
//
// Invariant: no header value can end its line.
// Not here: the response contents (Actions/Response); the status line, Date, Content-Length and Connection (Node).

import Support
import Wire

/// An HTTP response.
public struct HTTPResponse: Sendable {
  private var response: Response
  /// Whether the response gets the headers of the APIs.
  private let isAPI: Bool
  /// The address's request weight in this minute, for the Binance API.
  private let usedWeight: Int?

  /// Creates a response with only the given headers.
  public init(status: Int, headers: [(String, String)], body: [UInt8]) {
    response = Response(status: status, body: body)
    response.headers = headers
    (isAPI, usedWeight) = (false, nil)
  }

  /// Wraps an API response. Every response forbids caching and MIME sniffing, so that no private route is left
  /// unprotected. With `usedWeight`, it also reports that and the identity of its error.
  public init(_ response: Response, usedWeight: Int? = nil) {
    (self.response, isAPI, self.usedWeight) = (response, true, usedWeight)
    guard usedWeight != nil, let identity = response.error?.identity else { return }
    self.response.headers.append(identity.header)
  }

  /// The status code, for example 200.
  public var status: Int { response.status }

  /// The headers besides those of the APIs.
  public var headers: [(String, String)] {
    get { response.headers }
    set { response.headers = newValue }
  }

  public var content: ResponseBody {
    get { response.content }
    set { response.content = newValue }
  }

  /// The space that `writeHeaders` needs.
  public var headerBytesMax: Int {
    response.headers.reduce(384 + response.type.utf8.count) {
      $0 + $1.0.utf8.count + $1.1.utf8.count + 4
    }
  }

  /// Writes each header after a line break.
  public func writeHeaders(to packer: inout Packer) {
    if isAPI {
      packer.literal("\r\nContent-Type: ")
      packer.headerText(response.type)
      packer.literal("\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff")
      if let seconds = response.retryAfter { packer.header("\r\nRetry-After: ", seconds) }
      if let counts = response.counts {
        packer.header("\r\nX-MBX-ORDER-COUNT-10S: ", Int64(counts.in10Seconds))
        packer.header("\r\nX-MBX-ORDER-COUNT-1D: ", Int64(counts.inDay))
      }
      if let index = response.index {
        packer.literal("\r\nX-Castle-Index: ")
        packer.digits(index)
      }
    }
    for (name, value) in response.headers {
      packer.literal("\r\n")
      packer.headerText(name)
      packer.literal(": ")
      packer.headerText(value)
    }
    guard let usedWeight else { return }
    // Send both Binance's old header and its current one, because clients may read either.
    packer.header("\r\nX-MBX-USED-WEIGHT: ", Int64(usedWeight))
    packer.header("\r\nX-MBX-USED-WEIGHT-1M: ", Int64(usedWeight))
  }
}

extension Packer {
  @inline(__always) fileprivate mutating func header(_ start: StaticString, _ value: Int64) {
    literal(start)
    number(value)
  }

  /// Writes text, with a space in place of each control character.
  package mutating func headerText(_ text: String) {
    var text = text
    text.withUTF8 { text in
      let bytes = UnsafeRawBufferPointer(text)
      guard bytes.hasByte(where: { $0.below(0x20) }) else { return raw(bytes) }
      for byte in bytes { u8(max(byte, 0x20)) }
    }
  }
}
