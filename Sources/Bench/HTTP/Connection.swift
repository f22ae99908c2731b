// Connection: one keep-alive HTTP/1.1 connection for the load generator.
//
// Invariants: responses arrive in request order; each request's completion is called exactly once,
// on the connection's event loop. Responses must have a Content-Length, which nodes always send.
// Not here: signing (Signer), retries (the callers).

import NIOCore
import Support
import Wire

/// An HTTP response.
struct ClientResponse: Sendable {
  var status: Int
  /// The `X-Castle-Index` header.
  var index: UInt64?
  var retryAfterSeconds: Int?
  /// Whether the server closes the connection after this response.
  var closes = false
  var body: [UInt8]
}

/// The reason a request got no response.
enum HTTPFailure: Error, CustomStringConvertible {
  case closed
  case timedOut
  case malformed

  var description: String {
    switch self {
    case .closed: "connection closed"
    case .timedOut: "request timed out"
    case .malformed: "malformed response"
    }
  }
}

/// Sends raw requests and matches responses to them. Use it only on its event loop.
final class Connection: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer
  typealias Completion = (Result<ClientResponse, HTTPFailure>) -> Void

  private var channel: (any Channel)?
  private var waiting: [(completion: Completion, deadline: NIODeadline)] = []
  private var head = 0
  private var received = ByteBuffer()
  private(set) var isOpen = false

  /// Connects; the connection is usable once the future succeeds.
  static func open(
    _ address: NodeURL, on loop: any EventLoop
  ) -> EventLoopFuture<NIOLoopBound<Connection>> {
    dial(address, on: loop) { try $0.pipeline.syncOperations.addHandler(Connection()) }
      .flatMapThrowing { channel in
        let connection = try channel.pipeline.syncOperations.handler(type: Connection.self)
        // The future may succeed before `channelActive` is called.
        connection.isOpen = channel.isActive
        return NIOLoopBound(connection, eventLoop: channel.eventLoop)
      }
  }

  func handlerAdded(context: ChannelHandlerContext) { channel = context.channel }

  func channelActive(context: ChannelHandlerContext) { isOpen = true }

  func channelInactive(context: ChannelHandlerContext) { fail(.closed) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }

  /// The number of requests waiting for a response.
  var outstanding: Int { waiting.count - head }

  /// Sends an encoded request. `completion` is called once, on the event loop.
  func send(_ request: [UInt8], timeout: TimeAmount, _ completion: @escaping Completion) {
    guard let channel, isOpen else { return completion(.failure(.closed)) }
    let deadline = NIODeadline.now() + timeout
    waiting.append((completion, deadline))
    channel.writeAndFlush(ByteBuffer(bytes: request), promise: nil)
  }

  /// Closes the connection if its oldest request has timed out. Call this from a timer.
  func expire(now: NIODeadline) {
    guard head < waiting.count, waiting[head].deadline <= now else { return }
    fail(.timedOut)
  }

  func close() { fail(.closed) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var buffer = unwrapInboundIn(data)
    received.writeBuffer(&buffer)
    while head < waiting.count {
      guard let length = responseLength() else { return }
      guard length.head >= 0 else { return fail(.malformed) }
      guard received.readableBytes - length.head >= length.body else { return }
      finish(length)
    }
    received.discardReadBytes()
  }

  private func finish(_ length: (head: Int, body: Int, response: ClientResponse)) {
    var response = length.response
    received.moveReaderIndex(forwardBy: length.head)
    response.body = received.readBytes(length: length.body) ?? []
    if response.closes { isOpen = false }
    let completion = waiting[head].completion
    head += 1
    if head == waiting.count {
      waiting.removeAll(keepingCapacity: true)
      head = 0
    }
    completion(.success(response))
  }

  /// Parses the response head and returns the head and body lengths. Returns `nil` if the head is
  /// incomplete, and a negative head length if it is malformed.
  private func responseLength() -> (head: Int, body: Int, response: ClientResponse)? {
    let view = received.readableBytesView
    var end: Int?
    var i = view.startIndex
    while i + 3 < view.endIndex {
      if view[i] == 13, view[i + 1] == 10, view[i + 2] == 13, view[i + 3] == 10 {
        end = i + 4
        break
      }
      i += 1
    }
    guard let end else { return nil }
    let lines = view[view.startIndex..<end - 4].split(separator: 10)
    var response = ClientResponse(status: 0, index: nil, retryAfterSeconds: nil, body: [])
    var bodyLength = 0
    for (number, raw) in lines.enumerated() {
      let line = String(decoding: raw.last == 13 ? raw.dropLast() : raw, as: UTF8.self)
      if number == 0 {
        response.status = Int(line.dropFirst(9).prefix(3)) ?? 0
        continue
      }
      guard let colon = line.firstIndex(of: ":") else { continue }
      let value = line[line.index(after: colon)...].drop { $0 == " " }
      switch line[..<colon].lowercased() {
      case "content-length": bodyLength = Int(value) ?? -1
      case "x-castle-index": response.index = UInt64(value)
      case "retry-after": response.retryAfterSeconds = Int(value)
      case "connection": response.closes = value.lowercased() == "close"
      default: break
      }
    }
    let valid = response.status >= 200 && bodyLength >= 0
    return (valid ? end - view.startIndex : -1, bodyLength, response)
  }

  private func fail(_ failure: HTTPFailure) {
    isOpen = false
    let left = waiting[head...]
    waiting.removeAll()
    head = 0
    channel?.close(promise: nil)
    for (completion, _) in left { completion(.failure(failure)) }
  }
}
