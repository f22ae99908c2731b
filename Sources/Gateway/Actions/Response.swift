// Response: the result of a request, independent of the transport.
//
// Not here: HTTP headers (HTTPResponse), error codes (APIError).

import Schema
import Support

/// A response that any transport can send.
public struct Response: Sendable {
  /// The HTTP status code. Other transports report it too.
  public var status: Int
  /// The result or error, as JSON unless `type` specifies otherwise.
  public var body: [UInt8]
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

  public init(status: Int = 200, body: [UInt8]) {
    self.status = status
    self.body = body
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
