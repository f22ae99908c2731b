// OrderTransport: the transport that carries benchmark orders to a node: an HTTP or WebSocket API
// connection.
//
// Not here: generating the load (LoadRun).

import NIOCore
import Support

/// A node's response to an order, over either transport.
struct OrderResponse {
  var status: Int
  var json: JSONValue

  /// A short description of an error response.
  var summary: String {
    "status \(status), \(json["code"]?.integer ?? 0): \(json["msg"]?.text ?? "no message")"
  }
}

/// A connection that can send orders. Use it only on its event loop.
protocol OrderTransport: AnyObject {
  var isOpen: Bool { get }
  /// Places (`POST`) or cancels (`DELETE`) an order for an account. Calls `completion` once.
  func order(
    _ method: String, _ parameters: String, by signer: Signer,
    _ completion: @escaping (Result<OrderResponse, HTTPFailure>) -> Void)
  /// Closes the connection if a response has timed out. Call this from a timer.
  func expire(now: NIODeadline)
  func close()
}

extension Connection: OrderTransport {
  func order(
    _ method: String, _ parameters: String, by signer: Signer,
    _ completion: @escaping (Result<OrderResponse, HTTPFailure>) -> Void
  ) {
    let request = signer.request(method, "/api/v3/order", parameters)
    send(request, timeout: .seconds(12)) { outcome in
      completion(
        outcome.flatMap { reply in
          guard let json = try? JSONValue.parse(reply.body) else { return .failure(.malformed) }
          return .success(OrderResponse(status: reply.status, json: json))
        })
    }
  }
}
