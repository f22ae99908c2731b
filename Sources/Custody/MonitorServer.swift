// MonitorServer: serves /metrics and /health on a thread of its own.

import NIOCore
import NIOHTTP1
import NIOPosix
import Support

/// Responds to one request, and closes the connection.
final class MonitorServer: ChannelInboundHandler, Sendable {
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundOut = HTTPServerResponsePart

  private let monitor: Monitor

  private init(_ monitor: Monitor) { self.monitor = monitor }

  /// Listens until the process ends.
  static func start(at address: NodeAddress, _ monitor: Monitor) throws {
    let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup(numberOfThreads: 1))
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          channel.eventLoop.scheduleTask(in: .seconds(10)) { channel.close(promise: nil) }
          try channel.pipeline.syncOperations.configureHTTPServerPipeline()
          try channel.pipeline.syncOperations.addHandler(MonitorServer(monitor))
        }
      }
    do {
      _ = try bootstrap.bind(host: address.host, port: address.port).wait()
    } catch {
      throw CustodyError("cannot listen on metrics-listen \(address): \(error)")
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard case .head(let request) = unwrapInboundIn(data) else { return }
    let (status, text) = response(to: request.uri.prefix { $0 != "?" })
    let headers: HTTPHeaders = [
      "Content-Type": "text/plain; version=0.0.4; charset=utf-8", "Connection": "close",
      "Content-Length": String(text.utf8.count), "X-Content-Type-Options": "nosniff",
    ]
    let head = HTTPResponseHead(version: .http1_1, status: status, headers: headers)
    context.write(wrapOutboundOut(.head(head)), promise: nil)
    if request.method != .HEAD {
      context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
    }
    let channel = context.channel
    context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in
      channel.close(promise: nil)
    }
  }

  private func response(to path: Substring) -> (HTTPResponseStatus, String) {
    switch path {
    case "/metrics": return (.ok, monitor.metrics)
    case "/health":
      let problems = monitor.problems
      return problems.isEmpty
        ? (.ok, "ok\n") : (.serviceUnavailable, problems.map { $0 + "\n" }.joined())
    default: return (.notFound, "not found; use /metrics or /health\n")
    }
  }
}
