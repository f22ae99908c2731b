// Accept backpressure: a port stops accepting while too many of its sockets wait for an event loop.
//
// One loop accepts, and each socket's own loop applies the connection limits. While that loop is
// busy, its waiting sockets count towards no limit, and could take every file descriptor.
// Not here: the connection limits (HTTPServer, FIXServer).

import NIOCore

/// The first handler of a listening socket's pipeline.
final class AcceptGate: ChannelDuplexHandler {
  typealias InboundIn = any Channel
  typealias OutboundIn = Never

  private let waitingMax: Int
  /// The accepted sockets that are neither active nor closed.
  private var waiting = 0
  private var isReadDeferred = false

  /// - Parameter connections: the file descriptors available for clients.
  private init(connections: Int) {
    waitingMax = max(1, FileLimit.unadmittedMax(connections: connections))
  }

  /// Adds a gate to a listening socket.
  static func add(to listener: any Channel, connections: Int) -> EventLoopFuture<Void> {
    listener.eventLoop.makeCompletedFuture {
      try listener.pipeline.syncOperations.addHandler(AcceptGate(connections: connections))
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    waiting += 1
    let settled = context.eventLoop.makePromise(of: Void.self)
    settled.futureResult.assumeIsolated().whenComplete { _ in
      self.waiting -= 1
      if self.isReadDeferred { self.read(context: context) }
    }
    let accepted = Self.unwrapInboundIn(data)
    accepted.pipeline.addHandler(ActivationWatch(settled: settled)).cascadeFailure(to: settled)
    context.fireChannelRead(data)
  }

  func read(context: ChannelHandlerContext) {
    isReadDeferred = waiting >= waitingMax
    if !isReadDeferred { context.read() }
  }

  /// Completes a promise once its channel is active or closed, and leaves the pipeline.
  private final class ActivationWatch: ChannelInboundHandler, RemovableChannelHandler, Sendable {
    typealias InboundIn = NIOAny

    private let settled: EventLoopPromise<Void>

    init(settled: EventLoopPromise<Void>) { self.settled = settled }

    func channelActive(context: ChannelHandlerContext) {
      context.fireChannelActive()
      context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    func handlerRemoved(context: ChannelHandlerContext) { settled.succeed() }
  }
}
