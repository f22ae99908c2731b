// HTTPRequest: the parts of an HTTP request that the gateway needs.
//
// Invariant: the query and body are the raw bytes as sent, because signatures cover them.
// Not here: sockets and HTTP parsing (Node), parameters (Parameters).

/// An HTTP request received from the network layer.
public struct HTTPRequest: Sendable {
  /// The prefix of Castle's own routes. Most belong to the customer API, and a few to the REST API.
  public static let castlePrefix = "/castle/v1/"

  /// Upper case, for example "POST".
  public var method: String
  /// The path as sent, without the query, not percent-decoded.
  public var path: String
  /// The raw bytes after `?`, empty if there is none.
  public var query: [UInt8]
  /// The raw body. Its Content-Type is ignored, because hummingbot labels form data as JSON.
  public var body: [UInt8]
  /// Header `X-MBX-APIKEY`.
  public var apiKey: String?
  /// Header `X-MBX-TIME-UNIT`.
  public var timeUnit: String?
  /// Header `Accept`.
  public var accept: String?
  /// Header `Authorization` (the admin port).
  public var authorization: String?
  public var address: ClientAddress
  /// Whether another machine has sent the request to the admin port without TLS.
  public var isExposed = false
  /// Set for requests that have a cookie or a path under `/castle/`.
  public var browser: BrowserHeaders?

  public init(
    method: String, path: String, query: [UInt8] = [], body: [UInt8] = [], apiKey: String? = nil,
    timeUnit: String? = nil, authorization: String? = nil,
    address: ClientAddress = ClientAddress("")
  ) {
    self.method = method
    self.path = path
    self.query = query
    self.body = body
    self.apiKey = apiKey
    self.timeUnit = timeUnit
    self.authorization = authorization
    self.address = address
  }
}
