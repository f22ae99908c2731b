// One HTTP/1.1 connection. Handles keep-alive and pipelining, and responds in request order.
//
// Invariants: `slots` holds the pending requests, oldest first, at most `HTTPLimits.pipelined` plus
// one rejection. A response is sent only after all earlier ones. Parts decoded while the connection
// is full wait in `parked`, and the gate then forwards no more bytes. Input after a rejection is
// ignored.
// Not here: request handling (services).

import Gateway
import NIOCore
import NIOHTTP1
import Schema
import Support

/// Handles the requests of a port.
protocol HTTPService: AnyObject, Sendable {
  /// Responds through `slot`, possibly later. Runs on the connection's event loop.
  func handle(_ request: HTTPRequest, _ slot: ResponseSlot, on loop: LoopState, isRetry: Bool)
  /// Converts a result to its HTTP response just before it is sent.
  func finish(_ response: Response, address: ClientAddress) -> HTTPResponse
  /// Returns the size limit of a request that uploads a file, and the response if it is exceeded.
  func upload(_ head: HTTPRequestHead) -> (bytesMax: Int, rejection: Response)?
}

extension HTTPService {
  func upload(_ head: HTTPRequestHead) -> (bytesMax: Int, rejection: Response)? { nil }
}

/// The last handler of an HTTP pipeline.
final class HTTPConnection: ChannelDuplexHandler, RemovableChannelHandler, ResponseSink,
  MeteredConnection
{
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private enum Reading {
    case idle
    case body(HTTPRequestHead, [UInt8])
    /// The connection is closing; further input is ignored.
    case rejected
  }

  /// The decoder's output.
  private enum Input {
    case part(HTTPServerRequestPart)
    case rejection(Int)
  }

  private struct Slot {
    var keepAlive: Bool
    var omitBody: Bool
    /// The headers of a GET request, used to negotiate compression.
    var headers: HTTPHeaders?
    /// The client's address.
    var sender: ClientAddress
    /// The request's access log record; `nil` if the access log is off.
    var record: AccessRecord?
  }

  private let service: any HTTPService
  /// The web pages of the port.
  private let site: WebSite?
  private unowned let loop: LoopState
  /// Controls the flow of bytes to the decoder.
  var gate: BackpressureGate?
  /// Enables WebSocket upgrades; `nil` allows only HTTP.
  var upgradeContext: HTTPServer.UpgradeContext?
  /// The current request offers an upgrade, so the decoder will stop after it.
  private var offersUpgrade = false
  private var hasStopped = false
  /// The client has half-closed the connection.
  private var isInputClosed = false
  private let presence = ClientPresence()
  private var context: ChannelHandlerContext?
  private var reading = Reading.idle
  /// Set while the current request uploads a file.
  private var upload: (bytesMax: Int, rejection: Response)?
  private var slots = CircularBuffer<Slot>()
  private var firstSlot: UInt64 = 0
  /// The responses that wait for an earlier one, by request number.
  private var early: [UInt64: HTTPResponse] = [:]
  private var parked = CircularBuffer<Input>()
  /// Counts this connection towards its address's limit; `nil` on the admin port.
  private let permit: ConnectionPermit?
  var peer = ConnectionPeer()
  private var mayBeProxy = true
  private var unflushedBytes = 0
  private var isReadPending = false
  private var isReading = false
  private var isResuming = false
  /// Whether backpressure has paused the current request since its timer started.
  private var wasPaused = false

  /// When the first byte of the current request arrived; `nil` between requests.
  private var requestStart: Int64?
  /// The time of the last read or write.
  private var lastActive: Int64
  let meter: OutputMeter

  init(service: any HTTPService, site: WebSite?, loop: LoopState, permit: ConnectionPermit?) {
    self.site = site
    self.permit = permit
    self.service = service
    self.loop = loop
    meter = OutputMeter(loop)
    lastActive = SystemClock.monotonic()
  }

  // MARK: Lifecycle

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    peer.address = ClientAddress(context.remoteAddress?.ipAddress ?? "")
    meter.attach(context.channel, owner: self)
    loop.add(self)
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    self.context = nil
    // Break the reference cycles.
    gate = nil
    upgradeContext = nil
    early.removeAll()
    meter.detach()
    loop.remove(self)
  }

  func channelInactive(context: ChannelHandlerContext) {
    stopReading()
    presence.end()
    context.fireChannelInactive()
  }

  /// Closes the connection without a response.
  func close() { context?.close(promise: nil) }

  /// Enforces the timeouts. Called once a second.
  func sweep(now: Int64) {
    meter.sweep()
    if meter.isBlocked {
      if meter.stallTime(at: now) > HTTPLimits.writeMicroseconds { close() }
    } else if let requestStart, !isPaused, now - requestStart > HTTPLimits.requestMicroseconds {
      close()
    } else if !isBusy, now - lastActive > HTTPLimits.idleMicroseconds {
      close()
    }
  }

  func outputDrained() { lastActive = SystemClock.monotonic() }

  func willBeReset() { stopReading() }

  /// Whether any request is pending.
  var isBusy: Bool { !slots.isEmpty || !parked.isEmpty }

  /// Whether too many requests are pending or the client is not reading its responses.
  private var isFull: Bool {
    slots.count >= HTTPLimits.pipelined || context?.channel.isWritable == false
  }

  /// Whether decoding is paused.
  var isPaused: Bool { !parked.isEmpty || isFull }

  /// Whether further input is ignored.
  var isRejected: Bool {
    if case .rejected = reading { true } else { false }
  }

  /// Ignores all further input.
  private func stopReading() {
    reading = .rejected
    requestStart = nil
    parked.removeAll()
  }

  /// Updates the timers when bytes arrive.
  func bytesArrived() {
    lastActive = SystemClock.monotonic()
    if requestStart == nil { requestStart = lastActive }
  }

  // MARK: Requests

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    isReading = true
    var part = Self.unwrapInboundIn(data)
    switch part {
    case .head(var head):
      if head.headers.contains(where: { $0.value.mayHaveLongRun }) {
        head.headers = HTTPHeaders(head.headers.map { ($0.name, $0.value.boundingMarks()) })
        part = .head(head)
      }
      offersUpgrade = HTTPHeadCheck.stopsDecoder(head)
    case .end: hasStopped = offersUpgrade
    case .body: break
    }
    receive(.part(part))
  }

  /// Returns `true` once after the decoder has stopped at an upgrade offer that was not accepted.
  func consumeDecoderStop() -> Bool {
    defer { hasStopped = false }
    return hasStopped && context != nil
  }

  private func receive(_ input: Input) {
    if isRejected { return }
    if isPaused { return parked.append(input) }
    process(input)
  }

  private func process(_ input: Input) {
    switch input {
    case .rejection(let status): reject(status)
    case .part(let part): process(part)
    }
  }

  private func process(_ part: HTTPServerRequestPart) {
    switch part {
    case .head(let head): begin(head)
    case .body(let buffer): add(buffer)
    case .end: dispatch()
    }
  }

  private func begin(_ head: HTTPRequestHead) {
    if isRejected { return }
    var head = head
    if !head.uri.hasPrefix("/") { head.uri = HTTPHeadCheck.originForm(of: head.uri) }
    upload = permit == nil ? service.upload(head) : nil
    if let status = HTTPHeadCheck.rejection(of: head, bodyBytes: bodyBytes) {
      return reject(Int(status.code))
    }
    if head.headers.contains(name: "expect") {
      guard head.headers["expect"].map({ $0.lowercased() }) == ["100-continue"] else {
        return reject(417)
      }
      if slots.isEmpty, let context {
        let response = ByteBuffer(string: "HTTP/1.1 100 Continue\r\n\r\n")
        context.writeAndFlush(Self.wrapOutboundOut(response), promise: nil)
      }
    }
    reading = .body(head, [])
  }

  /// Returns a request's client address, which a trusted proxy may have forwarded.
  private func sender(_ headers: HTTPHeaders, path: String) -> ClientAddress {
    if let client = peer.client(headers, path: path) { return client }
    guard let permit else { return peer.address }
    // A proxy adds the header to every request, so other connections are spared the search after their first.
    mayBeProxy = mayBeProxy && headers.contains(name: "x-forwarded-for")
    if mayBeProxy { permit.noteUntrustedForward() }
    return peer.address
  }

  private var bodyBytes: Int { max(HTTPLimits.bodyBytes, upload?.bytesMax ?? 0) }

  private func add(_ buffer: ByteBuffer) {
    guard case .body(let head, var bytes) = reading else { return }
    reading = .idle
    guard bytes.count + buffer.readableBytes <= bodyBytes else { return reject(413) }
    if upload != nil {
      requestStart? += Int64(buffer.readableBytes) * HTTPLimits.uploadMicrosecondsPerByte
    }
    bytes.append(contentsOf: buffer.readableBytesView)
    reading = .body(head, bytes)
  }

  private func dispatch() {
    guard case .body(let head, let body) = reading else { return }
    reading = .idle
    requestStart = nil
    let headers = head.headers
    let (path, query) = HTTPHeadCheck.split(target: head.uri)
    let sender = sender(headers, path: path)
    let isExposed = peer.isExposed
    var rejection = isExposed ? peer.options?.refusal?(path) : nil
    // Any request may be an upgrade, because clients reuse idle connections for WebSockets.
    if headers.contains(name: "upgrade"), slots.isEmpty, let upgradeContext, let permit {
      switch upgradeContext.upgrade.evaluate(
        head, path: path, query: query, from: sender, permit, on: loop)
      {
      case .accepted(let accepted):
        if let record = accessRecord(head, path, sender) { loop.requests.record(record, 101) }
        return becomeWebSocket(accepted, upgradeContext, of: permit.address)
      case .rejected(let response): rejection = response
      case nil: break
      }
    } else if upgradeContext != nil, !headers.contains(name: "upgrade") {
      rejection = WebSocketUpgrade.missingUpgrade(path: path)
    }
    // After a non-standard upgrade offer the decoder's state is unknown, so close the connection.
    let isDecoderUsable = !headers.contains(name: "upgrade") || HTTPHeadCheck.stopsDecoder(head)
    let page = rejection == nil ? site?.response(to: head, path: path) : nil
    // Close after a missing page, so that a retry can reach another node that may have it.
    let keepAlive = head.isKeepAlive && rejection == nil && isDecoderUsable && page?.status != 404
    let number = firstSlot + UInt64(slots.count)
    slots.append(
      Slot(
        keepAlive: keepAlive, omitBody: head.method == .HEAD,
        headers: head.method == .GET ? headers : nil, sender: sender,
        record: accessRecord(head, path, sender)))
    if !keepAlive { stopReading() }
    if let rejection { return respond(number, rejection) }
    if let page { return complete(number, page) }
    var request = HTTPRequest(
      method: head.method == .HEAD ? "GET" : head.method.rawValue, path: path, query: query,
      body: body, apiKey: headers.first(name: "x-mbx-apikey"),
      timeUnit: headers.first(name: "x-mbx-time-unit"),
      authorization: headers.first(name: "authorization"), address: sender)
    request.browser = BrowserHeaders(headers, path: path)
    request.accept = headers.first(name: "accept")
    request.isExposed = isExposed
    // Admin requests can take minutes and are left out of the latency histogram.
    let times = permit == nil ? nil : loop.metrics.requestTimes
    var slot = ResponseSlot(connection: self, number: number, times: times)
    if loop.tracer != nil, permit != nil, head.method != .GET {
      slot.trace = TraceSource(method: request.method, path: path, parent: TraceParent(headers))
    }
    service.handle(request, slot, on: loop, isRetry: false)
  }

  /// Creates an access log record. Returns `nil` if the log is off, and on the admin port, which
  /// has the audit log.
  private func accessRecord(
    _ head: HTTPRequestHead, _ path: String, _ sender: ClientAddress
  ) -> AccessRecord? {
    guard loop.requests.isOn, permit != nil else { return nil }
    return AccessRecord(
      method: head.method.rawValue, path: path, address: sender,
      apiKey: head.headers.first(name: "x-mbx-apikey"))
  }

  private func isPending(_ number: UInt64) -> Bool {
    number >= firstSlot && number - firstSlot < UInt64(slots.count)
  }

  /// Only a GET request can be dropped, because others may be half done.
  func presence(for number: UInt64) -> ClientPresence? {
    guard isPending(number) else { return nil }
    return slots[offset: Int(number - firstSlot)].headers == nil ? nil : presence
  }

  func sender(of number: UInt64) -> QuerySender? {
    guard permit != nil else { return nil }
    let client = isPending(number) ? slots[offset: Int(number - firstSlot)].sender : peer.address
    return QuerySender(address: client.group)
  }

  func setRequestID(_ number: UInt64, _ request: RequestID) {
    guard isPending(number) else { return }
    slots[offset: Int(number - firstSlot)].record?.request = request
  }

  /// Responds with 101 and switches the pipeline to WebSocket, passing on any undecoded bytes.
  private func becomeWebSocket(
    _ accepted: WebSocketUpgrade.Accepted, _ upgradeContext: HTTPServer.UpgradeContext,
    of address: String
  ) {
    guard let context, let gate else { return }
    let head =
      "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
      + "Sec-WebSocket-Accept: \(accepted.accept)\r\n\r\n"
    context.writeAndFlush(Self.wrapOutboundOut(ByteBuffer(string: head)), promise: nil)
    let pipeline = context.pipeline.syncOperations
    let socket = WebSocketConnection(accepted, loop: loop, address: address)
    do {
      try pipeline.addHandler(socket, position: .after(self))
    } catch {
      return context.close(promise: nil)
    }
    _ = pipeline.removeHandler(gate)
    _ = pipeline.removeHandler(upgradeContext.decoder)
    _ = pipeline.removeHandler(self)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    switch error {
    case HTTPParserError.headerOverflow: receive(.rejection(431))
    case is HTTPParserError: receive(.rejection(400))
    default: context.close(promise: nil)
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else {
      return context.fireUserInboundEventTriggered(event)
    }
    isInputClosed = true
    // A program may half-close and still read, but a browser has given up its request.
    let isAbandoned =
      slots.count == 1 && slots.first?.headers?.contains(name: "sec-fetch-mode") == true
    if isAbandoned { return close() }
    guard !isBusy, !isRejected else { return }
    // The last responses may still wait for the socket.
    let channel = context.channel
    context.writeAndFlush(Self.wrapOutboundOut(ByteBuffer())).whenComplete { _ in
      channel.close(promise: nil)
    }
  }

  /// Sends an error after the pending responses, then closes the connection.
  private func reject(_ status: Int) {
    if isRejected { return }
    stopReading()
    loop.metrics.refusedRequests.add()
    let number = firstSlot + UInt64(slots.count)
    // A malformed request has no method or path.
    let record =
      loop.requests.isOn && permit != nil
      ? AccessRecord(method: "-", path: "-", address: peer.announced ?? peer.address, apiKey: nil)
      : nil
    slots.append(Slot(keepAlive: false, omitBody: false, sender: peer.address, record: record))
    complete(
      number,
      HTTPResponse((status == 413 ? upload?.rejection : nil) ?? ServiceResponse.rejection(status)))
    flushIfNeeded()
  }

  // MARK: Responses

  /// Accepts the service's response to request `number`.
  func respond(_ number: UInt64, _ response: Response) {
    guard isPending(number) else { return }
    let offset = Int(number - firstSlot)
    let response = service.finish(response, address: slots[offset: offset].sender)
    guard let headers = slots[offset: offset].headers,
      let compressed = Compression.compress(response, for: headers, on: loop.loop)
    else { return complete(number, response) }
    compressed.assumeIsolated().whenComplete { [self] in
      complete(number, (try? $0.get()) ?? response)
    }
  }

  /// Stores a response and sends it once all earlier ones have been sent.
  private func complete(_ number: UInt64, _ response: HTTPResponse) {
    guard isPending(number) else { return }
    guard number == firstSlot else {
      guard context != nil else { return }
      early[number] = response
      meter.retainedBytes += response.content.expectedBytes
      return
    }
    var keepsAlive = writeFirst(response)
    while keepsAlive, !early.isEmpty, let next = early.removeValue(forKey: firstSlot) {
      meter.retainedBytes -= next.content.expectedBytes
      keepsAlive = writeFirst(next)
    }
    if unflushedBytes >= HTTPLimits.unflushedBytes { flushIfNeeded() }
    if !isReading { loop.flushLater(self) }
    resume()
  }

  /// Writes the response to the oldest request. Returns whether the connection stays open.
  private func writeFirst(_ response: HTTPResponse) -> Bool {
    let slot = slots.removeFirst()
    firstSlot += 1
    guard let context else { return slot.keepAlive }
    lastActive = SystemClock.monotonic()
    loop.metrics.count(status: response.status)
    if let record = slot.record { loop.requests.record(record, response.status) }
    // During shutdown or after a half-close, close the connection with its last response.
    let keepAlive = slot.keepAlive && (isBusy || !loop.isDraining && !isInputClosed)
    let bytes = response.encoded(
      date: loop.clock.header, keepAlive: keepAlive, omitBody: slot.omitBody)
    unflushedBytes += bytes.readableBytes
    meter.wrote(bytes.readableBytes)
    guard keepAlive else {
      stopReading()
      slots.removeAll()
      early.removeAll()
      meter.retainedBytes = 0
      let channel = context.channel
      context.writeAndFlush(Self.wrapOutboundOut(bytes)).whenComplete { _ in
        LingeringClose.close(channel)
      }
      meter.flushed()
      return false
    }
    context.write(Self.wrapOutboundOut(bytes), promise: nil)
    return true
  }

  /// Sends what was written since the last flush.
  func flushIfNeeded() {
    guard unflushedBytes > 0 else { return }
    unflushedBytes = 0
    context?.flush()
    meter.flushed()
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    isReading = false
    flushIfNeeded()
    resume()
    context.fireChannelReadComplete()
  }

  // MARK: Backpressure

  /// Reads from the socket only while more requests can be accepted.
  func read(context: ChannelHandlerContext) {
    if isPaused || gate?.isEmpty == false {
      isReadPending = true
    } else {
      context.read()
    }
  }

  /// Processes buffered input in order until the connection is full again.
  private func resume() {
    guard !isReading, !isResuming, context != nil else { return }
    isResuming = true
    var moved = true
    while moved {
      while !isFull, let next = parked.popFirst() { process(next) }
      moved = !isPaused && gate?.forward() == true
    }
    isResuming = false
    // Restart the request timer only after backpressure, which is not the client's fault.
    if isPaused {
      wasPaused = true
    } else if wasPaused {
      wasPaused = false
      if requestStart != nil { requestStart = SystemClock.monotonic() }
    }
    if unflushedBytes > 0 { loop.flushLater(self) }
    guard isReadPending, !isPaused, gate?.isEmpty != false, let context else { return }
    isReadPending = false
    context.read()
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    resume()
    context.fireChannelWritabilityChanged()
  }
}
