// APISocket: a connection to a node's WebSocket API that pipelines signed requests and receives
// user data events.
//
// Invariant: requests sent in one event loop iteration are flushed together.
// Not here: signing (Signer).

import NIOCore
import NIOWebSocket
import Support
import Wire

/// A client of `/ws-api/v3`. Use it only on its event loop.
final class APISocket: ChannelInboundHandler, OrderTransport {
  typealias InboundIn = WebSocketFrame
  typealias OutboundOut = WebSocketFrame
  typealias Completion = (Result<OrderResponse, HTTPFailure>) -> Void

  private static let timeout = TimeAmount.seconds(12)

  private(set) var isOpen = true
  /// Receives the events of subscribed accounts.
  var onEvent: (JSONValue) -> Void = { _ in }
  private var context: ChannelHandlerContext?
  private var waiting: [Int64: Completion] = [:]
  private var nextID: Int64 = 1
  /// The deadline for the next response, if any request is outstanding.
  private var deadline = NIODeadline.distantFuture
  private var needsFlush = false

  static func open(
    _ address: NodeURL, on loop: any EventLoop
  ) -> EventLoopFuture<NIOLoopBound<APISocket>> {
    openWebSocket(address, path: "/ws-api/v3", on: loop) { APISocket() }
      .flatMapThrowing { channel in
        NIOLoopBound(
          try channel.pipeline.syncOperations.handler(type: APISocket.self),
          eventLoop: channel.eventLoop)
      }
  }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

  func channelInactive(context: ChannelHandlerContext) { fail(.closed) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(.malformed) }

  // MARK: Requests

  func order(
    _ method: String, _ parameters: String, by signer: Signer, _ completion: @escaping Completion
  ) {
    call(method == "POST" ? "order.place" : "order.cancel", parameters, by: signer, completion)
  }

  /// Sends a request. `parameters` is a possibly empty query string without timestamp or signature.
  func call(
    _ method: String, _ parameters: String, by signer: Signer, _ completion: @escaping Completion
  ) {
    guard isOpen, let context else { return completion(.failure(.closed)) }
    if waiting.isEmpty { deadline = .now() + Self.timeout }
    waiting[nextID] = completion
    var text = ByteBuffer(string: "{\"id\":\(nextID),\"method\":\"\(method)\",\"params\":")
    text.writeBytes(signer.parameters(parameters))
    text.writeString("}")
    nextID += 1
    write(.text, text, context)
  }

  private func write(
    _ opcode: WebSocketOpcode, _ data: ByteBuffer, _ context: ChannelHandlerContext
  ) {
    let frame = WebSocketFrame(fin: true, opcode: opcode, maskKey: .random(), data: data)
    context.write(wrapOutboundOut(frame), promise: nil)
    guard !needsFlush else { return }
    needsFlush = true
    context.eventLoop.assumeIsolated().execute {
      self.needsFlush = false
      self.context?.flush()
    }
  }

  func expire(now: NIODeadline) {
    if !waiting.isEmpty, deadline <= now { fail(.timedOut) }
  }

  func close() { fail(.closed) }

  private func fail(_ failure: HTTPFailure) {
    guard isOpen else { return }
    isOpen = false
    let left = waiting
    waiting = [:]
    context?.close(promise: nil)
    for id in left.keys.sorted() { left[id]?(.failure(failure)) }
  }

  // MARK: Responses and events

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let frame = unwrapInboundIn(data)
    switch frame.opcode {
    case .text: receive(Array(frame.data.readableBytesView))
    case .ping: write(.pong, frame.data, context)
    case .connectionClose: fail(.closed)
    default: break
    }
  }

  private func receive(_ bytes: [UInt8]) {
    guard let json = try? JSONValue.parse(bytes) else { return fail(.malformed) }
    if let event = json["event"] { return onEvent(event) }
    guard let id = json["id"]?.integer, let completion = waiting.removeValue(forKey: id),
      let status = json["status"]?.integer, let result = json["result"] ?? json["error"]
    else { return fail(.malformed) }
    deadline = .now() + Self.timeout
    completion(.success(OrderResponse(status: Int(status), json: result)))
  }
}
