// HTTP backpressure: feeds the decoder in slices, and only while the connection can accept more
// requests.
//
// A 64 KiB read can hold thousands of requests, which are much larger once decoded. Buffering raw
// bytes is cheap, and bounded because the socket is not read while any are buffered.
// Not here: handling decoded requests (HTTPConnection).

import NIOCore

/// The first handler of an HTTP pipeline.
final class BackpressureGate: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  private static let slice = 4096

  private let connection: HTTPConnection
  private var context: ChannelHandlerContext?
  private var waiting = CircularBuffer<ByteBuffer>()
  /// The client has half-closed. The event is forwarded after the last buffered byte.
  private var isEndOfInputPending = false

  init(_ connection: HTTPConnection) { self.connection = connection }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) {
    self.context = nil
    waiting.removeAll()
  }

  /// Whether no bytes are buffered.
  var isEmpty: Bool { waiting.isEmpty }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    connection.bytesArrived()
    waiting.append(Self.unwrapInboundIn(data))
    while !connection.isPaused, let slice = next() {
      context.fireChannelRead(Self.wrapInboundOut(slice))
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else {
      return context.fireUserInboundEventTriggered(event)
    }
    isEndOfInputPending = true
    forwardEndOfInput()
  }

  private func forwardEndOfInput() {
    guard isEndOfInputPending, waiting.isEmpty, let context else { return }
    isEndOfInputPending = false
    context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
  }

  /// Forwards one slice as a separate read. Returns `false` if nothing is buffered.
  func forward() -> Bool {
    guard let context, let slice = next() else { return false }
    context.fireChannelRead(Self.wrapInboundOut(slice))
    context.fireChannelReadComplete()
    forwardEndOfInput()
    return true
  }

  private func next() -> ByteBuffer? {
    if connection.isRejected { waiting.removeAll() }
    while !waiting.isEmpty {
      let first = waiting.startIndex
      let length = min(Self.slice, waiting[first].readableBytes)
      if let slice = waiting[first].readSlice(length: length), length > 0 {
        if waiting[first].readableBytes == 0 { waiting.removeFirst() }
        return slice
      }
      waiting.removeFirst()
    }
    return nil
  }

  /// Passes the buffered bytes to the handler that takes over the connection.
  func removeHandler(
    context: ChannelHandlerContext, removalToken: ChannelHandlerContext.RemovalToken
  ) {
    while let slice = next() { context.fireChannelRead(Self.wrapInboundOut(slice)) }
    forwardEndOfInput()
    context.leavePipeline(removalToken: removalToken)
  }
}

/// Closes a connection after a delay. Closing with unread input would send a TCP reset, which can
/// discard the last response.
enum LingeringClose {
  static func close(_ channel: any Channel) {
    channel.close(mode: .output).whenComplete { _ in
      channel.eventLoop.scheduleTask(in: .milliseconds(500)) { channel.close(promise: nil) }
    }
  }
}
