// Routes a response back to its request, over HTTP or WebSocket.
//
// Not here: connections (HTTPConnection, WebSocketConnection), pending requests (LoopState).

import Gateway
import Schema
import Synchronization

/// A connection that accepts asynchronous responses. Confined to its event loop.
protocol ResponseSink: AnyObject {
  /// Accepts the response to request `number`.
  func respond(_ number: UInt64, _ response: Response)
  /// Sends what was written since the last flush.
  func flushIfNeeded()
  /// Records the id of the write submitted for request `number`, for the access log.
  func setRequestID(_ number: UInt64, _ request: RequestID)
  /// Returns the client's presence, if request `number` needs no further work once the client is gone.
  func presence(for number: UInt64) -> ClientPresence?
  /// Returns the client that sent request `number`, or `nil` for an operator or the node itself.
  func sender(of number: UInt64) -> QuerySender?
}

extension ResponseSink {
  func setRequestID(_ number: UInt64, _ request: RequestID) {}
  func presence(for number: UInt64) -> ClientPresence? { nil }
  func sender(of number: UInt64) -> QuerySender? { nil }
}

/// Tells other threads that a connection has closed.
final class ClientPresence: Sendable {
  private let gone = Atomic(false)

  var isGone: Bool { gone.load(ordering: .relaxed) }

  func end() { gone.store(true, ordering: .relaxed) }
}

/// A handle through which the response to one pending request is sent.
struct ResponseSlot {
  let connection: any ResponseSink
  let number: UInt64
  /// The histogram that records the request's latency, if any.
  var times: Histogram?
  /// The request's trace context. Set only if tracing is on and the request may be a write.
  var trace: TraceSource?
  let start = SystemClock.monotonic()

  init(connection: any ResponseSink, number: UInt64, times: Histogram? = nil) {
    self.connection = connection
    self.number = number
    self.times = times
  }

  /// Sends the response. Must be called once, on the connection's event loop.
  func send(_ response: Response) {
    times?.add(since: start)
    connection.respond(number, response)
  }
}
