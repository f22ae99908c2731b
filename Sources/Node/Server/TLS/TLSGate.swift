// Detects whether a connection starts with TLS. Other connections are rejected with a plaintext
// error or passed through.
//
// Invariant: unless `allowsPlaintext` is set, later handlers never see unencrypted input.
// Not here: certificates (CertificateReloader), the preceding PROXY header (ProxyGate).

import NIOCore
import NIOSSL

/// Waits for the first byte and replaces itself with a TLS handler.
final class TLSGate: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// The first byte of a TLS connection: the handshake record type.
  static let handshake: UInt8 = 22

  private let allowsPlaintext: Bool
  private let context: () -> NIOSSLContext
  private let refusal: (() -> [UInt8])?
  private var isRejected = false
  /// Called before a connection without TLS is passed on.
  var onPlaintext: () -> Void = {}

  /// - Parameters:
  ///   - allowsPlaintext: whether connections without TLS are allowed.
  ///   - refusal: returns the answer to a client without TLS, if the port does not speak HTTP.
  ///   - context: called when the client starts TLS, which may be long after it connects.
  init(
    allowsPlaintext: Bool = false, refusal: (() -> [UInt8])? = nil,
    _ context: @escaping () -> NIOSSLContext
  ) {
    self.refusal = refusal
    self.allowsPlaintext = allowsPlaintext
    self.context = context
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let buffer = Self.unwrapInboundIn(data)
    guard !isRejected, let first = buffer.readableBytesView.first else { return }
    guard first == Self.handshake || allowsPlaintext else { return reject(context) }
    let pipeline = context.pipeline.syncOperations
    if first == Self.handshake {
      do {
        try pipeline.addHandlers(
          [NIOSSLServerHandler(context: self.context()), UncleanShutdownFilter()],
          position: .after(self))
      } catch {
        return context.close(promise: nil)
      }
    } else {
      onPlaintext()
    }
    context.fireChannelRead(data)
    pipeline.removeHandler(self, promise: nil)
  }

  /// Sends an unencrypted error and closes the connection.
  private func reject(_ context: ChannelHandlerContext) {
    isRejected = true
    let body = #"{"code":-1000,"msg":"This port requires TLS: use https:// or wss://."}"#
    let text =
      "HTTP/1.1 400 Bad Request\r\nContent-Type: application/json\r\n"
      + "Content-Length: \(body.utf8.count)\r\nConnection: close\r\n\r\n\(body)"
    let channel = context.channel
    let response = ByteBuffer(bytes: refusal?() ?? Array(text.utf8))
    context.writeAndFlush(Self.wrapOutboundOut(response)).whenComplete { _ in
      LingeringClose.close(channel)
    }
  }
}

/// Suppresses the error for a missing TLS close_notify. HTTP, WebSocket, FIX and peer framing
/// detect truncation themselves.
final class UncleanShutdownFilter: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if case NIOSSLError.uncleanShutdown = error { return }
    context.fireErrorCaught(error)
  }
}
