// HTTPResponse: a response with its HTTP headers. The network layer adds Content-Length and
// Connection.
//
// Not here: the response contents (Actions/Response).

/// An HTTP response.
public struct HTTPResponse: Sendable {
  /// The status code, for example 200.
  public var status: Int
  /// Headers besides Content-Length and Connection.
  public var headers: [(String, String)]
  public var body: [UInt8]

  public init(status: Int, headers: [(String, String)], body: [UInt8]) {
    self.status = status
    self.headers = headers
    self.body = body
  }

  /// Wraps an API response. Every response forbids caching and MIME sniffing, so that no private route is left
  /// unprotected.
  public init(_ response: Response) {
    status = response.status
    body = response.body
    headers = []
    // Enough for an order response, to avoid reallocation.
    headers.reserveCapacity(8)
    headers.append(("Content-Type", response.type))
    headers.append(("Cache-Control", "no-store"))
    headers.append(("X-Content-Type-Options", "nosniff"))
    if let seconds = response.retryAfter { headers.append(("Retry-After", String(seconds))) }
    if let counts = response.counts {
      headers.append(("X-MBX-ORDER-COUNT-10S", String(counts.in10Seconds)))
      headers.append(("X-MBX-ORDER-COUNT-1D", String(counts.inDay)))
    }
    if let index = response.index { headers.append(("X-Castle-Index", String(index))) }
    headers += response.headers
  }

  /// The value of the header called `name` (compared as written), or `nil`.
  public func header(_ name: String) -> String? { headers.first { $0.0 == name }?.1 }
}
