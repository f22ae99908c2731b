// WebSocketUpgrade: connects to a node and upgrades the connection to a WebSocket.
//
// Not here: the messages on it (StreamReader).

import NIOCore
import NIOWebSocket
import Support
import Wire

/// Opens a WebSocket. The future succeeds once the node has switched protocols, and `handler` then
/// receives the frames.
func openWebSocket(
  _ address: NodeURL, path: String, on loop: any EventLoop,
  handler: @escaping @Sendable () -> any ChannelHandler
) -> EventLoopFuture<any Channel> {
  let upgraded = loop.makePromise(of: Void.self)
  return dial(address, on: loop) {
    try $0.pipeline.syncOperations.addHandler(
      UpgradeHandler(path: path, done: upgraded, handler: handler))
  }
  .flatMapErrorThrowing { error in
    upgraded.fail(error)
    throw error
  }
  .flatMap { channel in upgraded.futureResult.map { channel } }
}

/// Builds the WebSocket upgrade request for `path`.
func upgradeRequest(_ path: String) -> [UInt8] {
  Array(
    """
    GET \(path) HTTP/1.1\r
    Host: castle\r
    Upgrade: websocket\r
    Connection: Upgrade\r
    Sec-WebSocket-Version: 13\r
    Sec-WebSocket-Key: Y2FzdGxlLWV4YmVuY2gtMQ==\r
    \r\n
    """.utf8)
}

/// Sends the upgrade request and, on status 101, replaces itself with the WebSocket handlers.
private final class UpgradeHandler: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private let path: String
  private let done: EventLoopPromise<Void>
  private let handler: @Sendable () -> any ChannelHandler
  private var received = ByteBuffer()

  init(
    path: String, done: EventLoopPromise<Void>,
    handler: @escaping @Sendable () -> any ChannelHandler
  ) {
    self.path = path
    self.done = done
    self.handler = handler
  }

  func channelActive(context: ChannelHandlerContext) {
    context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: upgradeRequest(path))), promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) { done.fail(HTTPFailure.closed) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var buffer = unwrapInboundIn(data)
    received.writeBuffer(&buffer)
    let text = String(decoding: received.readableBytesView, as: UTF8.self)
    guard let end = text.firstRange(of: "\r\n\r\n") else { return }
    guard text.hasPrefix("HTTP/1.1 101") else {
      done.fail(BenchError("WebSocket upgrade failed: \(text.prefix { $0 != "\r\n" })"))
      context.close(promise: nil)
      return
    }
    received.moveReaderIndex(forwardBy: text[..<end.upperBound].utf8.count)
    let pipeline = context.pipeline.syncOperations
    do {
      try pipeline.addHandler(ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: 1 << 24)))
      try pipeline.addHandler(WebSocketFrameEncoder())
      try pipeline.addHandler(handler())
    } catch {
      done.fail(error)
      context.close(promise: nil)
      return
    }
    if received.readableBytes > 0 { context.fireChannelRead(NIOAny(received)) }
    context.pipeline.syncOperations.removeHandler(self, promise: nil)
    done.succeed()
  }
}
