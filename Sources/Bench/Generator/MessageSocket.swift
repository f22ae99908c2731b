// MessageSocket: an HTTP, WebSocket or FIX connection that passes on messages without copying them,
// and can reconnect.
//
// Invariant: it is used only on its event loop, and has at most one channel at a time.
// Not here: the messages (LoadConnection).

import NIOCore
import Support
import Wire

final class MessageSocket: ChannelInboundHandler, @unchecked Sendable {  // confined to its loop
  typealias InboundIn = ByteBuffer

  /// The protocol that divides the stream into messages.
  enum Framing {
    case http, fix
    case webSocket(path: String)

    static let webSocketAPI = webSocket(path: "/ws-api/v3?returnRateLimits=false")
  }

  private enum State { case closed, connecting, upgrading, open, closing }

  /// Receives each WebSocket text message or FIX message, or each HTTP response with its head.
  var onMessage: (UnsafeRawBufferPointer) -> Void = { _ in }
  /// Called after the messages that arrived together.
  var onPause: () -> Void = {}
  var onOpen: () -> Void = {}
  var onClose: () -> Void = {}

  private let address: NodeURL
  private let framing: Framing
  private let loop: any EventLoop
  private var state = State.closed
  private var channel: (any Channel)?
  private var received = ByteBuffer()
  private var unsent: [UInt8] = []

  init(_ address: NodeURL, _ framing: Framing, on loop: any EventLoop) {
    (self.address, self.framing, self.loop) = (address, framing, loop)
  }

  var isOpen: Bool { state == .open }

  /// Starts to connect, unless a connection exists or is being made.
  func connect() {
    guard state == .closed else { return }
    state = .connecting
    dial(address, on: loop) { try $0.pipeline.syncOperations.addHandler(self) }
      .whenFailure { _ in
        if self.state == .connecting { self.state = .closed }
      }
  }

  func close() {
    guard let channel, state != .closing else { return }
    state = .closing
    channel.close(promise: nil)
  }

  /// Closes the connection for good, and releases the callbacks, which usually retain the socket's owner.
  func retire() {
    (onMessage, onPause, onOpen, onClose) = ({ _ in }, {}, {}, {})
    close()
  }

  /// Queues a message until the next `flush`.
  func send(_ message: [UInt8]) {
    if case .webSocket = framing { appendFrameHeader(0x81, length: message.count) }
    unsent += message
  }

  func flush() {
    guard !unsent.isEmpty else { return }
    let buffer = ByteBuffer(bytes: unsent)
    unsent.removeAll(keepingCapacity: true)
    channel?.writeAndFlush(buffer, promise: nil)
  }

  /// The mask is all zeros, which leaves the payload unchanged.
  private func appendFrameHeader(_ first: UInt8, length: Int) {
    precondition(length < 1 << 16, "a request must fit a 16-bit frame length")
    unsent.append(first)
    unsent.append(0x80 | UInt8(min(length, 126)))
    if length >= 126 {
      unsent.append(UInt8(length >> 8))
      unsent.append(UInt8(length & 0xFF))
    }
    unsent.append(contentsOf: repeatElement(0, count: 4))
  }

  // MARK: Channel events

  func channelActive(context: ChannelHandlerContext) {
    guard channel == nil else { return context.close(promise: nil) }
    channel = context.channel
    received.clear()
    if case .webSocket(let path) = framing {
      (unsent, state) = (upgradeRequest(path), .upgrading)
    } else {
      (unsent, state) = ([], .open)
      onOpen()
    }
    flush()
  }

  func channelInactive(context: ChannelHandlerContext) {
    guard channel === context.channel else { return }
    channel = nil
    state = .closed
    onClose()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    received.writeImmutableBuffer(unwrapInboundIn(data))
    let used = received.withUnsafeReadableBytes { bytes in
      var used = 0
      while let length = consume(UnsafeRawBufferPointer(rebasing: bytes[used...])) {
        used += length
      }
      return used
    }
    received.moveReaderIndex(forwardBy: used)
    received.discardReadBytes()
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    onPause()
    flush()
  }

  /// Handles the first message and returns its length, or `nil` if it is incomplete.
  private func consume(_ bytes: UnsafeRawBufferPointer) -> Int? {
    switch (state, framing) {
    case (.upgrading, _): consumeUpgrade(bytes)
    case (.open, .http): consumeResponse(bytes)
    case (.open, .webSocket): consumeFrame(bytes)
    case (.open, .fix): consumeFIX(bytes)
    case (.closed, _), (.connecting, _), (.closing, _): nil
    }
  }

  private func consumeUpgrade(_ bytes: UnsafeRawBufferPointer) -> Int? {
    var scanner = ByteScanner(bytes)
    let isAccepted = scanner.isAt("HTTP/1.1 101")
    guard scanner.skip(past: "\r\n\r\n") else { return nil }
    if isAccepted {
      state = .open
      onOpen()
    } else {
      close()
    }
    return scanner.position
  }

  private func consumeResponse(_ bytes: UnsafeRawBufferPointer) -> Int? {
    var scanner = ByteScanner(bytes)
    guard scanner.skip(past: "\r\n\r\n") else { return nil }
    var head = ByteScanner(UnsafeRawBufferPointer(rebasing: bytes[..<scanner.position]))
    let body = head.number(after: "Length: ") ?? head.number(after: "length: ") ?? 0
    let end = scanner.position + min(max(0, body), bytes.count)
    guard end <= bytes.count else { return nil }
    onMessage(UnsafeRawBufferPointer(rebasing: bytes[..<end]))
    return end
  }

  private func consumeFIX(_ bytes: UnsafeRawBufferPointer) -> Int? {
    var scanner = ByteScanner(bytes)
    guard let length = scanner.number(after: "\u{1}9="), scanner.isAt("\u{1}") else { return nil }
    // BodyLength excludes its own separator and the seven bytes of the checksum field.
    let end = scanner.position + 1 + min(max(0, length), bytes.count) + 7
    guard end <= bytes.count else { return nil }
    onMessage(UnsafeRawBufferPointer(rebasing: bytes[..<end]))
    return end
  }

  private func consumeFrame(_ bytes: UnsafeRawBufferPointer) -> Int? {
    guard bytes.count >= 2 else { return nil }
    let short = Int(bytes[1] & 0x7F)
    let start = short < 126 ? 2 : short == 126 ? 4 : 10
    guard bytes.count >= start else { return nil }
    let length = short < 126 ? short : bytes[2..<start].reduce(0) { $0 << 8 | Int($1) }
    guard length >= 0, bytes.count - start >= length else { return nil }
    let payload = UnsafeRawBufferPointer(rebasing: bytes[start..<start + length])
    switch bytes[0] {
    case 0x81: onMessage(payload)
    case 0x88: close()
    case 0x89 where short < 126:
      appendFrameHeader(0x8A, length: length)
      unsent += payload
    default: break
    }
    return start + length
  }
}
