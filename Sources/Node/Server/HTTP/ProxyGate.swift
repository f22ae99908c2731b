// The PROXY protocol (versions 1 and 2): strips the header from a trusted load balancer's
// connection and reports the client address.
//
// Invariant: installed only for trusted proxies; input without a header passes through unchanged.
// Not here: parsing the header and deciding trust (Gateway's ProxyHeader, TrustedProxies).

import Gateway
import NIOCore

/// The first handler of a proxy's connection.
final class ProxyGate: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  /// Receives the client address; returning `false` closes the connection.
  private let onClientAddress: (ClientAddress) -> Bool
  /// Is called if the connection starts without a header; returning `false` closes it.
  private let onAbsent: () -> Bool
  /// Bytes buffered until it is clear whether they start with a header.
  private var first = ByteBuffer()
  private var isHeaderDone = false

  init(
    _ onClientAddress: @escaping (ClientAddress) -> Bool, onAbsent: @escaping () -> Bool = { true }
  ) {
    (self.onClientAddress, self.onAbsent) = (onClientAddress, onAbsent)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isHeaderDone { return context.fireChannelRead(data) }
    var buffer = Self.unwrapInboundIn(data)
    first.writeBuffer(&buffer)
    switch ProxyHeader(Array(first.readableBytesView.prefix(ProxyHeader.bytesMax))) {
    case .incomplete: return
    case .malformed: return context.close(promise: nil)
    case .absent: if !onAbsent() { return context.close(promise: nil) }
    case .present(let length, let source):
      first.moveReaderIndex(forwardBy: length)
      if let source, !onClientAddress(ClientAddress(source)) { return context.close(promise: nil) }
    }
    isHeaderDone = true
    let rest = first
    first = ByteBuffer()
    if rest.readableBytes > 0 { context.fireChannelRead(Self.wrapInboundOut(rest)) }
  }
}
