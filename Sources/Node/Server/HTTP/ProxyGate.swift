// The PROXY protocol (versions 1 and 2): strips the header from a trusted load balancer's
// connection and reports the client address.
//
// Invariant: installed only for trusted proxies; input without a header passes through unchanged.
// Not here: parsing the header and deciding trust (Gateway's TrustedProxies).

import Gateway
import NIOCore

/// The first handler of a proxy's connection.
final class ProxyGate: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  /// Receives the client address; returning `false` closes the connection.
  private let onClientAddress: (ClientAddress) -> Bool
  /// Bytes buffered until it is clear whether they start with a header.
  private var first = ByteBuffer()
  private var isHeaderDone = false

  init(_ onClientAddress: @escaping (ClientAddress) -> Bool) {
    self.onClientAddress = onClientAddress
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isHeaderDone { return context.fireChannelRead(data) }
    var buffer = Self.unwrapInboundIn(data)
    first.writeBuffer(&buffer)
    switch ProxyHeader(Array(first.readableBytesView.prefix(ProxyHeader.bytesMax))) {
    case .incomplete: return
    case .malformed: return context.close(promise: nil)
    case .absent: break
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
