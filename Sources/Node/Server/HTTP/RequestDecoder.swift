// Wraps NIO's request decoder so that decoding continues after an ignored upgrade offer.
//
// NIO's decoder stops permanently after such a request. Some clients offer HTTP/2 (`Upgrade: h2c`)
// in their first request and continue with HTTP/1.1 if the server ignores it.
// Not here: WebSocket upgrades (HTTPServer).

import NIOCore
import NIOHTTP1

/// Decodes the requests of one connection.
final class RequestDecoder: ByteToMessageDecoder {
  typealias InboundOut = HTTPServerRequestPart

  private var inner = RequestDecoder.make()
  /// Returns `true` once after a request whose upgrade offer was ignored.
  private let hasStopped: () -> Bool

  init(hasStopped: @escaping () -> Bool) { self.hasStopped = hasStopped }

  private static func make() -> HTTPRequestDecoder {
    HTTPRequestDecoder(
      leftOverBytesStrategy: .forwardBytes, limitConfiguration: HTTPLimits.decoder)
  }

  func decoderAdded(context: ChannelHandlerContext) { inner.decoderAdded(context: context) }

  func decoderRemoved(context: ChannelHandlerContext) { inner.decoderRemoved(context: context) }

  func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
    while true {
      let state = try inner.decode(context: context, buffer: &buffer)
      guard hasStopped() else { return state }
      inner.decoderRemoved(context: context)
      inner = Self.make()
      inner.decoderAdded(context: context)
      if buffer.readableBytes == 0 { return state }
    }
  }

  func decodeLast(
    context: ChannelHandlerContext, buffer: inout ByteBuffer, seenEOF: Bool
  ) throws -> DecodingState {
    if buffer.readableBytes > 0 { _ = try decode(context: context, buffer: &buffer) }
    return try inner.decodeLast(context: context, buffer: &buffer, seenEOF: seenEOF)
  }
}
