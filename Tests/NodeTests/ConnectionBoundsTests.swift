// ConnectionBoundsTests: the output and the subscriptions that one client can make a node hold.

import BinanceAPI
import Gateway
import NIOCore
import NIOEmbedded
import Testing

@testable import exnode

private let responseBytes = 64 << 10

/// Acts like TLS above a full socket: the channel becomes unwritable only when it is flushed.
private final class FullSocket: ChannelOutboundHandler {
  typealias OutboundIn = ByteBuffer
  var isFull = true

  func flush(context: ChannelHandlerContext) {
    (context.channel as? EmbeddedChannel)?.isWritable = !isFull
    context.flush()
  }
}

private final class LargeResponses: HTTPService {
  func handle(_ request: HTTPRequest, _ slot: ResponseSlot, on loop: LoopState, isRetry: Bool) {
    slot.send(Response(body: [UInt8](repeating: 0x20, count: responseBytes)))
  }

  func finish(_ response: Response, address: ClientAddress) -> HTTPResponse {
    HTTPResponse(response)
  }
}

private final class LargeMessages: WebSocketSession {
  let keys: [StreamKey] = []
  let isFull = false
  let isBusy = false
  var users: UserDataStreams { preconditionFailure("these tests revoke no key") }

  func receive(_ text: [UInt8], on connection: WebSocketConnection) {
    connection.send([UInt8](repeating: 0x20, count: responseBytes))
  }

  func begin(on connection: WebSocketConnection) {}
  func receivedControlFrame(on connection: WebSocketConnection) {}
  func respond(_ number: UInt64, _ response: Response, on connection: WebSocketConnection) {}
  func deliver(_ message: StreamMessage, on connection: WebSocketConnection) {}
  func sweep(on connection: WebSocketConnection) {}
  func shutdownNotice(at time: Int64) -> [UInt8] { [] }
}

@Suite struct ConnectionBoundsTests {
  private func withLoop(_ body: (EmbeddedChannel, LoopState) throws -> Void) throws {
    var kept: LoopState?
    try withChannel { channel in
      let loop = LoopState(
        loop: channel.eventLoop, index: 0, metrics: Metrics(), requests: RequestLog(),
        feed: StreamFeed())
      kept = loop
      try body(channel, loop)
    }
    withExtendedLifetime(kept) {}
  }

  private func addWebSocket(_ channel: EmbeddedChannel, _ loop: LoopState) throws
    -> WebSocketConnection
  {
    let accepted = WebSocketUpgrade.Accepted(
      session: LargeMessages(), accept: "", isStale: { false })
    let connection = WebSocketConnection(accepted, loop: loop, address: "192.0.2.1")
    try channel.pipeline.syncOperations.addHandler(connection)
    return connection
  }

  @Test(arguments: [false, true])
  func `requests of one read wait while the client does not read`(isWebSocket: Bool) throws {
    try withLoop { channel, loop in
      let socket = FullSocket()
      try channel.pipeline.syncOperations.addHandler(socket)
      var request = utf8("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
      if isWebSocket {
        _ = try addWebSocket(channel, loop)
        request = [0x81, 0x80, 0, 0, 0, 0]
      } else {
        let options = HTTPServer.Options(service: LargeResponses(), proxies: { TrustedProxies() })
        try HTTPServer.configure(channel, loop, options, nil, nil)
      }
      try channel.receive(Array(repeatElement(request, count: 20).joined()))
      #expect(try channel.sent().count / responseBytes == 4)

      (socket.isFull, channel.isWritable) = (false, true)
      channel.pipeline.fireChannelWritabilityChanged()
      #expect(try channel.sent().count / responseBytes == 16)
    }
  }

  @Test func `a closing WebSocket takes no more subscriptions`() throws {
    try withLoop { channel, loop in
      let connection = try addWebSocket(channel, loop)
      connection.disconnect(CloseCode.tryAgainLater, "Too many subscriptions")
      #expect(!connection.subscribe(StreamKey(name: "btcusdt@trade", unit: .millisecond)))
      #expect(loop.streams.feed.count == 0)
    }
  }
}
