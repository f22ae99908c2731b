// One WebSocket connection: framing, pings, backpressure and closing.
//
// Invariants: stream data is buffered up to `WebSocketLimits.bufferedBytes`; a slower client catches up
// from the StreamBacklog or, for user data, from the store, and is disconnected rather than sent a gap. Reading
// pauses while the client is not reading or its session is full. TCP closes right after the closing
// handshake.
// Not here: frame parsing (Gateway's FrameReader), message handling (sessions).

import BinanceAPI
import Gateway
import NIOCore
import Schema
import Wire

/// Limits of WebSocket connections. Times in microseconds.
enum WebSocketLimits {
  static let bufferedBytes = 1 << 20
  static let pingInterval: Int64 = 20_000_000
  static let pongTimeout: Int64 = 60_000_000
  static let lifetime: Int64 = 24 * 3_600_000_000
  static let connectionsPerLoop = 8192
  /// Subscription limits per node and per address.
  static let subscriptions = 200_000
  static let subscriptionsPerAddress = 50_000
}

/// The close codes that the server sends (RFC 6455, section 7.4, and the IANA registry).
enum CloseCode {
  static let normal: UInt16 = 1000
  static let goingAway: UInt16 = 1001
  static let policy: UInt16 = 1008
  static let tryAgainLater: UInt16 = 1013
}

/// The only handler of a WebSocket pipeline.
final class WebSocketConnection: ChannelDuplexHandler, ResponseSink {
  /// The input is normally bytes. Declaring it as `Any` avoids a trap if the HTTP decoder did not recognise the upgrade
  /// and still emits request parts.
  typealias InboundIn = Any
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private enum State {
    case open
    /// Closing once all pending requests complete.
    case leaving(reason: String)
    /// The close frame has been sent; only the client's close frame is processed.
    case closing
  }

  let session: any WebSocketSession
  unowned let loop: LoopState
  /// The address group used for the client's limits.
  let address: String
  private let isStale: () -> Bool
  private var context: ChannelHandlerContext?
  private var state = State.open
  private var reader = FrameReader()
  private var isProcessing = false
  private var isReadPending = false
  /// Whether a pause has held back a message or a read.
  private var isStalled = false
  private let opened = SystemClock.monotonic()
  private var lastPing: Int64
  private var lastPong: Int64
  private var pingPayload: [UInt8] = []
  /// Frames written in this event loop iteration.
  private var outgoing = ByteBuffer()
  /// The size of the last write, which the next one probably has too.
  private var lastWriteBytes = 0
  private var needsFlush = false
  private let presence = ClientPresence()
  /// The next message in the event loop's `StreamBacklog`, or `nil` if the client is not behind.
  var backlogPosition: Int?

  init(_ accepted: WebSocketUpgrade.Accepted, loop: LoopState, address: String) {
    session = accepted.session
    isStale = accepted.isStale
    self.loop = loop
    self.address = address
    lastPing = opened
    lastPong = opened
  }

  private var isOpen: Bool {
    if case .open = state { true } else { false }
  }

  private var isClosing: Bool {
    if case .closing = state { true } else { false }
  }

  // MARK: Lifecycle

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    let mark = ChannelOptions.Types.WriteBufferWaterMark(
      low: WebSocketLimits.bufferedBytes / 4, high: WebSocketLimits.bufferedBytes / 2)
    try? context.channel.syncOptions?.setOption(.writeBufferWaterMark, value: mark)
    loop.streams.add(self)
    for key in session.keys where !subscribe(key) { return }
    session.begin(on: self)
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    end()
    self.context = nil
  }

  /// Marks the connection closed, so that buffered messages cannot create subscriptions that would
  /// leak.
  func channelInactive(context: ChannelHandlerContext) {
    end()
    context.fireChannelInactive()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    // The client half-closed without a close frame.
    if case ChannelEvent.inputClosed? = event as? ChannelEvent { context.close(promise: nil) }
    context.fireUserInboundEventTriggered(event)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    loop.metrics.streams.cutPolicy.add()
    end()
    context.close(promise: nil)
  }

  private func end() {
    (state, backlogPosition) = (.closing, nil)
    presence.end()
    loop.streams.remove(self, keys: session.keys)
  }

  /// Sends pings, and closes the connection after a pong timeout or 24 hours, or if it is stale.
  func sweep(now: Int64) {
    loop.streams.catchUp(self)
    guard !isClosing else { return }
    guard !isStale() else { return closeForLostLeader() }
    if now - opened > WebSocketLimits.lifetime {
      return closeWhenIdle(reason: "Connection reached the 24-hour limit")
    }
    session.sweep(on: self)
    if lastPing > lastPong, now - lastPong > WebSocketLimits.pongTimeout {
      return disconnect(CloseCode.policy, "Pong timeout")
    }
    if now - lastPing >= WebSocketLimits.pingInterval {
      lastPing = now
      pingPayload = Array(String(SystemClock.wall() / 1000).utf8)
      write(.ping, pingPayload)
    }
  }

  // MARK: Inbound

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard case .byteBuffer(let bytes)? = Self.unwrapInboundIn(data) as? IOData else {
      return context.close(promise: nil)
    }
    bytes.withUnsafeReadableBytes { reader.append($0) }
    processMessages()
  }

  /// Whether reading is paused.
  private var isPaused: Bool {
    switch state {
    case .open: session.isFull || context?.channel.isWritable == false
    case .leaving: true
    case .closing: false
    }
  }

  private func processMessages() {
    guard !isProcessing else { return }
    isProcessing = true
    while !isPaused, let message = reader.next() {
      if isClosing { closed(message) } else { process(message) }
      if outgoing.readableBytes >= HTTPLimits.unflushedBytes { flushIfNeeded() }
    }
    isProcessing = false
    isStalled = isPaused
    guard isReadPending, !isStalled, let context else { return }
    isReadPending = false
    context.read()
  }

  private func process(_ message: FrameReader.Message) {
    switch message {
    case .text(let text): session.receive(text, on: self)
    case .ping(let payload):
      session.receivedControlFrame(on: self)
      write(.pong, payload)
    case .pong(let payload):
      if payload == pingPayload { lastPong = SystemClock.monotonic() }
      session.receivedControlFrame(on: self)
    case .close(let code):
      end()
      let echo = code.map { ServerFrame.closing($0, "") } ?? []
      finish(echo) { $0.close(promise: nil) }
    case .failure(let code, let reason):
      loop.metrics.streams.cutPolicy.add()
      end()
      // Linger, so that further input does not cause a reset that discards the close frame.
      finish(ServerFrame.closing(code, reason), LingeringClose.close)
    }
  }

  /// Handles a message received after the server's close frame.
  private func closed(_ message: FrameReader.Message) {
    switch message {
    case .close, .failure: context?.close(promise: nil)
    default: break
    }
  }

  /// Reads from the socket only while reading is not paused.
  func read(context: ChannelHandlerContext) {
    if isPaused { (isReadPending, isStalled) = (true, true) } else { context.read() }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    if isWritable, backlogPosition != nil {
      // This can be called from a flush within `catchUp`, which must not nest.
      context.eventLoop.assumeIsolated().execute { [self] in loop.streams.catchUp(self) }
    }
    processMessages()
    if isWritable, !isClosing { session.sweep(on: self) }
    context.fireChannelWritabilityChanged()
  }

  // MARK: Outbound

  /// Passes a response to the session.
  func respond(_ number: UInt64, _ response: Response) {
    guard !isClosing else { return }
    session.respond(number, response, on: self)
    if case .leaving(let reason) = state, !session.isBusy {
      return close(CloseCode.goingAway, reason)
    }
    if isStalled { processMessages() }
  }

  func setRequestID(_ number: UInt64, _ request: RequestID) {
    session.setRequestID(number, request)
  }

  /// No write over a WebSocket depends on a query.
  func presence(for number: UInt64) -> ClientPresence? { presence }
  func sender(of number: UInt64) -> QuerySender? { QuerySender(address: address) }

  /// Sends a text message.
  func send(_ text: [UInt8]) { write(.text, text) }

  /// Renders a response into the outgoing buffer.
  func send(_ response: WebSocketResponse) {
    write { buffer in
      buffer.pack(atMost: ServerFrame.headBytesMax + response.bytesMax) {
        $0.prefixed(
          expectedBytes: response.expectedBytes,
          prefix: { ServerFrame.writeHead(.text, $0, to: &$1) }, body: response.write)
      }
    }
  }

  /// Returns whether no more stream data may be buffered.
  func isFull() -> Bool {
    if hasCapacity { return false }
    // Flush first: unflushed data does not show that the client is slow.
    flushIfNeeded()
    return !hasCapacity
  }

  /// Sends a stream message, whose frame is shared with other connections.
  func deliver(_ frames: StreamFrames) {
    guard !isClosing, let context, let frame = session.frame(of: frames, on: self) else { return }
    writeOutgoing(context)
    context.write(Self.wrapOutboundOut(frame), promise: nil)
    flushLater()
  }

  /// Whether the client keeps up with the data sent to it.
  var isWritable: Bool { context?.channel.isWritable ?? false }

  /// Whether more stream data may be buffered for the client.
  var hasCapacity: Bool { isWritable || waitingBytes <= WebSocketLimits.bufferedBytes }

  private var waitingBytes: Int {
    (try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
  }

  private func write(_ kind: ServerFrame.Kind, _ payload: [UInt8]) {
    write { $0.writeFrame(kind, payload) }
  }

  @inline(__always) private func write(_ frame: (inout ByteBuffer) -> Void) {
    guard !isClosing else { return }
    if outgoing.capacity == 0 { outgoing.reserveCapacity(min(lastWriteBytes, 64 << 10)) }
    frame(&outgoing)
    flushLater()
  }

  private func flushLater() {
    guard !needsFlush else { return }
    needsFlush = true
    loop.flushLater(self)
  }

  private func writeOutgoing(_ context: ChannelHandlerContext) {
    guard outgoing.readableBytes > 0 else { return }
    lastWriteBytes = outgoing.readableBytes
    context.write(Self.wrapOutboundOut(outgoing), promise: nil)
    outgoing = ByteBuffer()
  }

  func flushIfNeeded() {
    guard needsFlush, let context else { return }
    needsFlush = false
    writeOutgoing(context)
    context.flush()
  }

  // MARK: Streams

  /// Subscribes to a stream. At the subscription limit, closes the connection and returns `false`.
  @discardableResult func subscribe(_ key: StreamKey) -> Bool {
    // The hub has already removed a closing connection, so it would never release the subscription.
    guard !isClosing else { return false }
    if loop.streams.subscribe(self, key) { return true }
    disconnect(CloseCode.tryAgainLater, "Too many subscriptions")
    return false
  }

  func unsubscribe(_ key: StreamKey) { loop.streams.unsubscribe(self, key) }

  // MARK: Closing

  /// Closes the connection after a policy violation.
  func disconnect(_ code: UInt16, _ reason: String) {
    loop.metrics.streams.cutPolicy.add()
    close(code, reason)
  }

  /// Closes the connection of a slow client whose missed messages cannot be replayed.
  func disconnectSlowClient() {
    loop.metrics.streams.cutSlow.add()
    close(CloseCode.policy, "Client is reading too slowly")
  }

  /// Closes the connection because the node is overloaded and dropped messages for it.
  func disconnectForOverload() {
    loop.metrics.streams.cutSlow.add()
    close(CloseCode.tryAgainLater, "This server is overloaded")
  }

  /// Closes the connection because the node has no leader, and therefore receives no changes.
  func closeForLostLeader() {
    close(CloseCode.tryAgainLater, "This server lost contact with its cluster")
  }

  /// Stops accepting requests and closes the connection once the pending ones complete.
  func closeWhenIdle(reason: String) {
    guard isOpen else { return }
    guard session.isBusy else { return close(CloseCode.goingAway, reason) }
    state = .leaving(reason: reason)
  }

  /// Sends a close frame, and closes TCP when the client responds.
  func close(_ code: UInt16, _ reason: String) {
    guard !isClosing else { return }
    end()
    finish(ServerFrame.closing(code, reason)) { _ in }
    processMessages()
  }

  private func finish(_ payload: [UInt8], _ next: @escaping @Sendable (any Channel) -> Void) {
    guard let context else { return }
    outgoing.writeFrame(.close, payload)
    let channel = context.channel
    context.writeAndFlush(Self.wrapOutboundOut(outgoing)).whenComplete { _ in next(channel) }
    outgoing = ByteBuffer()
    // Close anyway if the client does not read or respond.
    context.eventLoop.scheduleTask(in: .seconds(1)) { channel.close(promise: nil) }
  }
}

extension ByteBuffer {
  mutating func writeFrame(_ kind: ServerFrame.Kind, _ payload: [UInt8]) {
    pack(atMost: ServerFrame.headBytesMax + payload.count) { packer in
      ServerFrame.writeHead(kind, payload.count, to: &packer)
      payload.withUnsafeBytes { packer.raw($0) }
    }
  }
}
