// One WebSocket connection: framing, pings, backpressure and closing.
//
// Invariants: stream data is written only while the socket takes it; a slower client catches up from the Fanout or, for
// user data, from the store, and is disconnected rather than sent a gap. Reading pauses while the client is not reading
// or its session is full. TCP closes right after the closing handshake.
// Not here: frame parsing (Gateway's FrameReader), message handling (sessions).

import BinanceAPI
import Gateway
import NIOCore
import Schema
import Wire

/// Limits of WebSocket connections. Times in microseconds.
enum WebSocketLimits {
  /// The unsent output at which a connection stops reading requests.
  static let bufferedBytes = 512 << 10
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
final class WebSocketConnection: ChannelDuplexHandler, ResponseSink, StreamSink, MeteredConnection {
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
  let meter: OutputMeter
  let subscriber = Subscriber()
  /// The stream messages that the metrics do not include yet.
  private var uncountedMessages: UInt64 = 0
  /// Created with the first user data subscription.
  private var seatHolder: AccountSeats.Holder?
  private var accounts: Set<AccountID> = []
  /// The time of the oldest unanswered ping, or `Int64.max`.
  private var silentSince = Int64.max {
    didSet { seatHolder?.silentSince.store(silentSince, ordering: .relaxed) }
  }

  init(_ accepted: WebSocketUpgrade.Accepted, loop: LoopState, address: String) {
    session = accepted.session
    isStale = accepted.isStale
    self.loop = loop
    self.address = address
    meter = OutputMeter(loop)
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
      low: WebSocketLimits.bufferedBytes / 2, high: WebSocketLimits.bufferedBytes)
    try? context.channel.syncOptions?.setOption(.writeBufferWaterMark, value: mark)
    meter.attach(context.channel, owner: self)
    subscriber.sink = self
    loop.streams.add(self)
    for key in session.keys where !subscribe(key) { return }
    session.begin(on: self)
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    end()
    meter.detach()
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
    state = .closing
    presence.end()
    loop.streams.remove(self)
    meter.retainedBytes = 0
    for account in accounts { releaseSeat(account) }
    seatHolder = nil
  }

  /// Sends pings, and closes the connection after a pong timeout or 24 hours, or if it is stale.
  func sweep(now: Int64) {
    guard !isClosing else { return }
    meter.sweep()
    loop.fanout.checkLag(of: subscriber, at: now)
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
      silentSince = min(silentSince, now)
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
    case .open:
      session.isFull || context?.channel.isWritable == false
        || meter.retainedBytes >= WebSocketLimits.bufferedBytes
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
      if payload == pingPayload { (lastPong, silentSince) = (SystemClock.monotonic(), .max) }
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
    processMessages()
    context.fireChannelWritabilityChanged()
  }

  // MARK: Outbound

  /// Passes a response to the session.
  func respond(_ number: UInt64, _ response: Response) {
    guard !isClosing else { return }
    // A page cannot wait: its subscription would not notice the live events that are given up meanwhile.
    guard subscriber.isWaiting, number < UserDataStreams.firstPage, !loop.fanout.catchUp(subscriber)
    else {
      return pass(number, response)
    }
    // The events that the response may reflect go first.
    let bytes = response.content.expectedBytes
    meter.retainedBytes += bytes
    loop.fanout.hold(for: subscriber, bytes: bytes) { [self] in
      meter.retainedBytes -= bytes
      pass(number, response)
    }
  }

  private func pass(_ number: UInt64, _ response: Response) {
    session.respond(number, response, on: self)
    // A buffer that grows to many responses takes much more memory than the budget counts.
    if outgoing.readableBytes >= HTTPLimits.unflushedBytes { flushIfNeeded() }
    if case .leaving(let reason) = state, !session.isBusy {
      return closeAfterMessages(CloseCode.goingAway, reason)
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

  /// Sends an event, which other connections may share.
  func send(_ event: ArraySlice<UInt8>, in envelope: Envelope) {
    write { buffer in
      buffer.pack(atMost: ServerFrame.headBytesMax + event.count + envelope.bytesMax) {
        $0.prefixed(
          expectedBytes: event.count, prefix: { ServerFrame.writeHead(.text, $0, to: &$1) },
          body: { envelope.write(event, to: &$0) })
      }
    }
  }

  var unflushedBytes: Int { outgoing.readableBytes }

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

  func flushIfNeeded() {
    guard needsFlush, let context else { return }
    needsFlush = false
    if uncountedMessages > 0 {
      loop.metrics.streams.messages.add(exchange(&uncountedMessages, with: 0))
    }
    guard outgoing.readableBytes > 0 else { return }
    lastWriteBytes = outgoing.readableBytes
    meter.wrote(lastWriteBytes)
    context.writeAndFlush(
      Self.wrapOutboundOut(exchange(&outgoing, with: ByteBuffer())), promise: nil)
    meter.flushed()
  }

  func outputDrained() {
    loop.fanout.wake(subscriber)
    session.users.requestPages(on: self)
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

  /// Runs an action once the client has been sent its earlier messages.
  func afterMessages(_ action: @escaping () -> Void) {
    loop.fanout.afterMessages(of: subscriber, action)
  }

  func take(_ message: Broadcast) {
    switch message.content {
    case .stream(let message):
      uncountedMessages += 1
      session.deliver(message, on: self)
    case .revocation(let revocation): session.users.revoke(revocation, on: self)
    case .update: preconditionFailure("only FIX sessions subscribe to updates")
    }
  }

  func miss(from message: Broadcast) {
    guard case .stream(let message) = message.content else { return }
    session.users.fallBehind(at: message, on: self)
  }

  /// Whether a page of stored events may be read for the client now.
  var takesPages: Bool { !isClosing && !meter.isBlocked && !loop.budget.isScarce }

  /// Counts a user data subscription. Returns `false` if its account has too many.
  func takeSeat(_ account: AccountID) -> Bool {
    guard !isClosing else { return false }
    let holder = seatHolder ?? makeSeatHolder()
    guard loop.streams.feed.seats.take(account, for: holder, at: SystemClock.monotonic())
    else { return false }
    accounts.insert(account)
    return true
  }

  private func makeSeatHolder() -> AccountSeats.Holder {
    let (events, bound) = (loop.loop, NIOLoopBound(self, eventLoop: loop.loop))
    let holder = AccountSeats.Holder {
      events.execute { bound.value.disconnect(CloseCode.policy, "Pong timeout") }
    }
    seatHolder = holder
    return holder
  }

  func releaseSeat(_ account: AccountID) {
    guard accounts.remove(account) != nil, let seatHolder else { return }
    loop.streams.feed.seats.release(account, of: seatHolder)
  }

  // MARK: Closing

  /// Closes the connection after a policy violation.
  func disconnect(_ code: UInt16, _ reason: String) {
    guard !isClosing else { return }
    loop.metrics.streams.cutPolicy.add()
    close(code, reason)
  }

  /// Closes the connection of a client whose missed messages cannot be replayed.
  func closeAfterGap(isSlow: Bool) {
    guard !isClosing else { return }
    loop.metrics.streams.cutSlow.add()
    guard isSlow else { return close(CloseCode.tryAgainLater, "This server is overloaded") }
    close(CloseCode.policy, "Client is reading too slowly")
  }

  func willBeReset() {
    if !isClosing { loop.metrics.streams.cutSlow.add() }
    end()
  }

  /// Closes the connection because the node has no leader, and therefore receives no changes.
  func closeForLostLeader() {
    closeAfterMessages(CloseCode.tryAgainLater, "This server lost contact with its cluster")
  }

  /// Stops accepting requests and closes the connection once the pending ones complete.
  func closeWhenIdle(reason: String) {
    guard isOpen else { return }
    state = .leaving(reason: reason)
    if !session.isBusy { closeAfterMessages(CloseCode.goingAway, reason) }
  }

  private func closeAfterMessages(_ code: UInt16, _ reason: String) {
    loop.fanout.afterPublished(to: subscriber) { [self] in close(code, reason) }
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
    meter.wrote(outgoing.readableBytes)
    context.writeAndFlush(Self.wrapOutboundOut(outgoing)).whenComplete { _ in next(channel) }
    outgoing = ByteBuffer()
    meter.flushed()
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
