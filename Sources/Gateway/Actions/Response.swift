// Response: the result of a request, independent of the transport.
//
// Not here: HTTP headers (HTTPResponse), error codes (APIError).

import Schema
import Support
import Wire

/// The body of a response.
public enum ResponseBody: Sendable {
  case bytes([UInt8])
  /// An order, which is rendered only when it is written.
  case order(OrderBody)

  /// The size of the body, or the usual size of an order.
  public var expectedBytes: Int { if case .bytes(let bytes) = self { bytes.count } else { 500 } }

  /// The space that `write` needs.
  public var bytesMax: Int {
    switch self {
    case .bytes(let bytes): bytes.count
    case .order(let order): order.bytesMax
    }
  }

  public var bytes: [UInt8] {
    if case .bytes(let bytes) = self { bytes } else { Packer.bytes(bytesMax, write) }
  }

  public func write(to packer: inout Packer) {
    switch self {
    case .bytes(let bytes): bytes.withUnsafeBytes { packer.raw($0) }
    case .order(let order): order.write(to: &packer)
    }
  }
}

/// A response that any transport can send.
public struct Response: Sendable {
  /// The HTTP status code. Other transports report it too.
  public var status: Int
  /// The result or error, as JSON unless `type` specifies otherwise.
  public var content: ResponseBody
  /// The media type of `body`. Errors always have the JSON type, because binance-sdk does not parse them otherwise.
  public var type = "application/json;charset=UTF-8"
  /// The account's order counts, included in responses to new orders.
  public var counts: OrderCounts?
  /// The account's order rate limits, against which `counts` is measured.
  public var limits = OrderLimits.standard
  /// The log index that the response reflects.
  public var index: UInt64?
  /// Seconds after which the same request may succeed.
  public var retryAfter: Int64?
  /// Request weight still to be charged to the client's address.
  public var weight = 0
  /// Additional HTTP headers, such as those on the admin port's errors.
  public var headers: [(String, String)] = []
  private var failure: Failure?

  /// Keeps the error on the heap, because every response is copied several times.
  private indirect enum Failure: Sendable { case error(APIError) }

  /// The error that `body` describes, if the response was made by `error(_:)`.
  public var error: APIError? {
    guard case .error(let error) = failure else { return nil }
    return error
  }

  /// The rendered `content`.
  public var body: [UInt8] {
    get { content.bytes }
    set { content = .bytes(newValue) }
  }

  public init(status: Int = 200, body: [UInt8]) {
    self.status = status
    content = .bytes(body)
  }

  init(order: OrderBody) {
    status = 200
    content = .order(order)
    counts = order.counts
  }

  /// Returns a response with the JSON body that `write` produces.
  @inlinable
  public static func json(
    status: Int = 200, capacity: Int = 512, _ write: (inout JSONWriter) -> Void
  ) -> Response {
    var writer = JSONWriter(capacity: capacity)
    write(&writer)
    return Response(status: status, body: writer.bytes)
  }

  /// Binance's error body, `{"code":...,"msg":"..."}`.
  public static func error(_ error: APIError) -> Response {
    var response = Response.json(status: error.status, capacity: 160) {
      $0.object {
        $0.field("code", error.code)
        $0.field("msg", error.message)
      }
    }
    response.retryAfter = error.retryAfter
    response.failure = .error(error)
    return response
  }
}
