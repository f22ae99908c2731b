// Rejects connections over the limit with 429 and Retry-After, then closes them.
//
// Invariants: the response follows the first bytes of the request, as HTTP requires. Only a few
// connections are rejected this way at a time; the rest are closed immediately.
// Not here: enforcing the limits (AddressConnections, HTTPServer).

import Gateway
import NIOCore
import Support
import Synchronization

/// Tracks the connections being rejected on one port.
final class OverLimitResponder: Sendable {
  private let clientsMax: Int
  private let clients = Atomic<Int>(0)

  /// - Parameter connections: the port's limit. Rejected connections also use file descriptors.
  init(connections: Int) { clientsMax = FileLimit.unadmittedMax(connections: connections) }

  /// Responds to the channel's first bytes with 429.
  ///
  /// - Throws: if too many rejections are in progress, which closes the channel.
  func reject(_ channel: any Channel) throws {
    guard clients.add(1, ordering: .relaxed).newValue <= clientsMax else {
      clients.subtract(1, ordering: .relaxed)
      throw ChannelError.eof
    }
    channel.closeFuture.whenComplete { [self] _ in clients.subtract(1, ordering: .relaxed) }
    try channel.pipeline.syncOperations.addHandler(RejectionHandler())
  }

  private final class RejectionHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let timeout = TimeAmount.seconds(5)
    private var hasResponded = false

    func channelActive(context: ChannelHandlerContext) {
      let channel = context.channel
      context.eventLoop.scheduleTask(in: Self.timeout) { channel.close(promise: nil) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
      if event as? ChannelEvent == .inputClosed, !hasResponded { context.close(promise: nil) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      guard !hasResponded else { return }
      hasResponded = true
      let response = HTTPResponse(ServiceResponse.tooManyConnections)
      let bytes = response.encoded(date: CivilTime.header(SystemClock.wall()), keepAlive: false)
      let channel = context.channel
      context.writeAndFlush(wrapOutboundOut(bytes))
        .whenComplete { _ in LingeringClose.close(channel) }
    }
  }
}
