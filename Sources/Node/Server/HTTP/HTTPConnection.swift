// One HTTP/1.1 connection. Assembles requests and sends the responses in request order.
//
// Invariants: `slots` holds the pending requests, oldest first, at most `HTTPLimits.pipelined` plus
// one rejection. A response is sent only after all earlier ones. Parts decoded while the connection
// is full wait in `parked`, and the gate then forwards no more bytes. Input after a rejection is
// ignored.
// Not here: request handling (services), timeouts (LoopState).

import Gateway
import NIOCore
import NIOHTTP1
import Schema

/// Handles the requests of a port.
protocol HTTPService: AnyObject, Sendable {
  /// Responds through `reply`, possibly later. Runs on the connection's event loop.
  func handle(_ request: HTTPRequest, _ reply: ReplySlot, on loop: LoopState, isRetry: Bool)
  /// Converts a result to its HTTP response just before it is sent.
  func finish(_ answer: Response, address: ClientAddress) -> HTTPResponse
}

/// The last handler of an HTTP pipeline.
final class HTTPConnection: ChannelDuplexHandler, RemovableChannelHandler, ResponseSink {
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundIn = HTTPServerResponsePart
  typealias OutboundOut = HTTPServerResponsePart

  private enum Reading {
    case idle
    case body(HTTPRequestHead, [UInt8])
    /// The connection is closing; further input is ignored.
    case refused
  }

  /// The decoder's output.
  private enum Arrival {
    case part(HTTPServerRequestPart)
    case refusal(Int)
  }

  private struct Slot {
    var keepAlive: Bool
    var omitBody: Bool
    /// The headers of a GET request, used to negotiate compression.
    var headers: HTTPHeaders?
    /// The client's address.
    var sender: ClientAddress
    var response: HTTPResponse?
    /// Set if the access log is enabled.
    var note: AccessRecord?
  }

  private let service: any HTTPService
  /// The web pages of the port.
  private let site: WebSite?
  private unowned let loop: LoopState
  /// Controls the flow of bytes to the decoder.
  var gate: ArrivalGate?
  /// Enables WebSocket upgrades; `nil` allows only HTTP.
  var door: HTTPServer.Door?
  /// The current request offers an upgrade, so the decoder will stop after it.
  private var isOffer = false
  private var hasStopped = false
  /// The client has half-closed the connection.
  private var isLast = false
  private var context: ChannelHandlerContext?
  private var reading = Reading.idle
  private var slots = CircularBuffer<Slot>()
  private var firstSlot: UInt64 = 0
  private var parked = CircularBuffer<Arrival>()
  /// Set on the client port only.
  private let permit: ConnectionPermit?
  /// The client's address.
  var address = ClientAddress("")
  private var needsFlush = false
  private var readHeld = false
  private var isReading = false
  private var isResuming = false
  /// Whether back-pressure has paused the current request since its timer started.
  private var wasHolding = false

  /// When the first byte of the current request arrived; `nil` between requests.
  private(set) var requestStart: Int64?
  /// The time of the last read or write.
  private(set) var lastActive: Int64
  /// When the client stopped reading responses.
  private(set) var blockedSince: Int64?

  init(service: any HTTPService, site: WebSite?, loop: LoopState, permit: ConnectionPermit?) {
    self.site = site
    self.permit = permit
    self.service = service
    self.loop = loop
    lastActive = SystemClock.monotonic()
  }

  // MARK: Lifecycle

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    address = ClientAddress(context.remoteAddress?.ipAddress ?? "")
    loop.add(self)
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    self.context = nil
    // Break the reference cycles.
    gate = nil
    door = nil
    loop.remove(self)
  }

  func channelInactive(context: ChannelHandlerContext) {
    stopReading()
    context.fireChannelInactive()
  }

  /// Closes the connection without a response.
  func close() { context?.close(promise: nil) }

  /// Whether any request is pending.
  var isBusy: Bool { !slots.isEmpty || !parked.isEmpty }

  /// Whether too many requests are pending or the client is not reading its responses.
  private var isFull: Bool {
    slots.count >= HTTPLimits.pipelined || context?.channel.isWritable == false
  }

  /// Whether decoding is paused.
  var isHolding: Bool { !parked.isEmpty || isFull }

  /// Whether further input is ignored.
  var isRefused: Bool {
    if case .refused = reading { true } else { false }
  }

  /// Ignores all further input.
  private func stopReading() {
    reading = .refused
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
    let part = Self.unwrapInboundIn(data)
    switch part {
    case .head(let head): isOffer = HTTPHeadCheck.stopsDecoder(head)
    case .end: hasStopped = isOffer
    case .body: break
    }
    arrive(.part(part))
  }

  /// Returns `true` once after the decoder has stopped at an upgrade offer that was not accepted.
  func takeStop() -> Bool {
    defer { hasStopped = false }
    return hasStopped && context != nil
  }

  private func arrive(_ arrival: Arrival) {
    if isRefused { return }
    if isHolding { return parked.append(arrival) }
    take(arrival)
  }

  private func take(_ arrival: Arrival) {
    switch arrival {
    case .refusal(let status): refuse(status)
    case .part(let part): take(part)
    }
  }

  private func take(_ part: HTTPServerRequestPart) {
    switch part {
    case .head(let head): begin(head)
    case .body(let buffer): add(buffer)
    case .end: dispatch()
    }
  }

  private func begin(_ head: HTTPRequestHead) {
    if isRefused { return }
    var head = head
    if !head.uri.hasPrefix("/") { head.uri = HTTPHeadCheck.originForm(of: head.uri) }
    if let status = HTTPHeadCheck.refusal(of: head) { return refuse(Int(status.code)) }
    if head.headers.contains(name: "expect") {
      guard head.headers["expect"].map({ $0.lowercased() }) == ["100-continue"] else {
        return refuse(417)
      }
      if slots.isEmpty, let context {
        let response = HTTPResponseHead(version: .http1_1, status: .continue)
        context.writeAndFlush(Self.wrapOutboundOut(.head(response)), promise: nil)
      }
    }
    reading = .body(head, [])
  }

  /// Returns a request's client address, honouring X-Forwarded-For from trusted proxies.
  private func sender(_ headers: HTTPHeaders) -> ClientAddress {
    guard let permit, permit.isOfProxy else { return address }
    return permit.sender(forwarded: headers["x-forwarded-for"])
  }

  private func add(_ buffer: ByteBuffer) {
    guard case .body(let head, var bytes) = reading else { return }
    reading = .idle
    guard bytes.count + buffer.readableBytes <= HTTPLimits.bodyBytes else { return refuse(413) }
    bytes.append(contentsOf: buffer.readableBytesView)
    reading = .body(head, bytes)
  }

  private func dispatch() {
    guard case .body(let head, let body) = reading else { return }
    reading = .idle
    requestStart = nil
    let headers = head.headers
    let question = head.uri.utf8.firstIndex(of: UInt8(ascii: "?"))
    let path = question.map { String(head.uri[..<$0]) } ?? head.uri
    let query = question.map { Array(head.uri.utf8[$0...].dropFirst()) } ?? []
    let sender = sender(headers)
    var refusal: Response?
    // Any request may be an upgrade, because clients reuse idle connections for WebSockets.
    if headers.contains(name: "upgrade"), slots.isEmpty, let door, let permit {
      switch door.upgrade.judge(
        head, path: path, query: query, from: sender, permit, on: loop)
      {
      case .accepted(let session, let accept):
        if let note = note(head, path, sender) { loop.requests.end(note, 101) }
        return becomeWebSocket(session, accept, door, of: permit.address)
      case .refused(let answer): refusal = answer
      case nil: break
      }
    }
    // After a non-standard upgrade offer the decoder's state is unknown, so close the connection.
    let isClear = !headers.contains(name: "upgrade") || HTTPHeadCheck.stopsDecoder(head)
    let page = refusal == nil ? site?.answer(head, path: path) : nil
    // Close after a missing page, so that a retry can reach another node that may have it.
    let keepAlive = head.isKeepAlive && refusal == nil && isClear && page?.status != 404
    let number = firstSlot + UInt64(slots.count)
    slots.append(
      Slot(
        keepAlive: keepAlive, omitBody: head.method == .HEAD,
        headers: head.method == .GET ? headers : nil, sender: sender,
        note: note(head, path, sender)))
    if !keepAlive { stopReading() }
    if let refusal { return answer(number, refusal) }
    if let page { return complete(number, page) }
    var request = HTTPRequest(
      method: head.method == .HEAD ? "GET" : head.method.rawValue, path: path, query: query,
      body: body, apiKey: headers.first(name: "x-mbx-apikey"),
      timeUnit: headers.first(name: "x-mbx-time-unit"),
      authorization: headers.first(name: "authorization"), address: sender)
    request.browser = BrowserHeaders(headers, path: path)
    // Admin requests can take minutes and are left out of the latency histogram.
    let times = permit == nil ? nil : loop.metrics.requestTimes
    let reply = ReplySlot(connection: self, number: number, times: times)
    service.handle(request, reply, on: loop, isRetry: false)
  }

  /// Creates an access log record. Returns `nil` if the log is off, and on the admin port, which
  /// has the audit log.
  private func note(
    _ head: HTTPRequestHead, _ path: String, _ sender: ClientAddress
  ) -> AccessRecord? {
    guard loop.requests.isOn, permit != nil else { return nil }
    return AccessRecord(
      method: head.method.rawValue, path: path, address: sender,
      apiKey: head.headers.first(name: "x-mbx-apikey"))
  }

  func name(_ number: UInt64, _ request: RequestID) {
    guard number >= firstSlot, number - firstSlot < UInt64(slots.count) else { return }
    slots[offset: Int(number - firstSlot)].note?.request = request
  }

  /// Responds with 101 and switches the pipeline to WebSocket, passing on any undecoded bytes.
  private func becomeWebSocket(
    _ session: any WebSocketSession, _ accept: String, _ door: HTTPServer.Door,
    of address: String
  ) {
    guard let context, let gate else { return }
    var head = HTTPResponseHead(version: .http1_1, status: .switchingProtocols)
    head.headers.add(name: "Upgrade", value: "websocket")
    head.headers.add(name: "Connection", value: "Upgrade")
    head.headers.add(name: "Sec-WebSocket-Accept", value: accept)
    context.writeAndFlush(Self.wrapOutboundOut(.head(head)), promise: nil)
    let pipeline = context.pipeline.syncOperations
    _ = pipeline.removeHandler(door.encoder)
    let socket = WebSocketConnection(session, loop: loop, address: address)
    do {
      try pipeline.addHandler(socket, position: .after(self))
    } catch {
      return context.close(promise: nil)
    }
    _ = pipeline.removeHandler(gate)
    _ = pipeline.removeHandler(door.decoder)
    _ = pipeline.removeHandler(self)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    switch error {
    case HTTPParserError.headerOverflow: arrive(.refusal(431))
    case is HTTPParserError: arrive(.refusal(400))
    default: context.close(promise: nil)
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else {
      return context.fireUserInboundEventTriggered(event)
    }
    isLast = true
    if !isBusy, !isRefused { context.close(promise: nil) }
  }

  /// Sends an error after the pending responses, then closes the connection.
  private func refuse(_ status: Int) {
    if isRefused { return }
    stopReading()
    loop.metrics.refusedRequests.add()
    let number = firstSlot + UInt64(slots.count)
    // A malformed request has no method or path.
    let note =
      loop.requests.isOn && permit != nil
      ? AccessRecord(method: "-", path: "-", address: address, apiKey: nil) : nil
    slots.append(Slot(keepAlive: false, omitBody: false, sender: address, note: note))
    complete(number, HTTPResponse(ServiceReply.refusal(status)))
    flushIfNeeded()
  }

  // MARK: Responses

  /// Accepts the service's response to request `number`.
  func answer(_ number: UInt64, _ answer: Response) {
    guard number >= firstSlot, number - firstSlot < UInt64(slots.count) else { return }
    let slot = slots[offset: Int(number - firstSlot)]
    let response = service.finish(answer, address: slot.sender)
    guard let headers = slot.headers,
      let compressed = Compression.compress(response, for: headers, on: loop.loop)
    else { return complete(number, response) }
    compressed.assumeIsolated().whenComplete { [self] in
      complete(number, (try? $0.get()) ?? response)
    }
  }

  /// Stores a response and sends it once all earlier ones have been sent.
  private func complete(_ number: UInt64, _ response: HTTPResponse) {
    guard number >= firstSlot, number - firstSlot < UInt64(slots.count) else { return }
    slots[offset: Int(number - firstSlot)].response = response
    while let first = slots.first, let response = first.response {
      slots.removeFirst()
      firstSlot += 1
      write(response, first)
      if !first.keepAlive { break }
    }
    if !isReading { loop.flushLater(self) }
    resume()
  }

  private func write(_ response: HTTPResponse, _ slot: Slot) {
    guard let context else { return }
    lastActive = SystemClock.monotonic()
    loop.metrics.count(status: response.status)
    if let note = slot.note { loop.requests.end(note, response.status) }
    // During shutdown or after a half-close, close the connection with its last response.
    let keepAlive = slot.keepAlive && (isBusy || !loop.isDraining && !isLast)
    var head = HTTPResponseHead(
      version: .http1_1, status: HTTPResponseStatus(statusCode: response.status))
    head.headers.add(name: "Date", value: loop.clock.header)
    for (name, value) in response.headers { head.headers.add(name: name, value: value) }
    if response.status != 304 {
      head.headers.add(name: "Content-Length", value: String(response.body.count))
    }
    head.headers.add(name: "Connection", value: keepAlive ? "keep-alive" : "close")
    context.write(Self.wrapOutboundOut(.head(head)), promise: nil)
    if !slot.omitBody && !response.body.isEmpty {
      var buffer = context.channel.allocator.buffer(capacity: response.body.count)
      buffer.writeBytes(response.body)
      context.write(Self.wrapOutboundOut(.body(.byteBuffer(buffer))), promise: nil)
    }
    needsFlush = true
    guard keepAlive else {
      stopReading()
      slots.removeAll()
      let channel = context.channel
      context.writeAndFlush(Self.wrapOutboundOut(.end(nil))).whenComplete { _ in
        LingeringClose.close(channel)
      }
      return
    }
    context.write(Self.wrapOutboundOut(.end(nil)), promise: nil)
  }

  /// Sends what was written since the last flush.
  func flushIfNeeded() {
    guard needsFlush else { return }
    needsFlush = false
    context?.flush()
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    isReading = false
    flushIfNeeded()
    resume()
    context.fireChannelReadComplete()
  }

  // MARK: Back-pressure

  /// Reads from the socket only while more requests can be accepted.
  func read(context: ChannelHandlerContext) {
    if isHolding || gate?.isEmpty == false {
      readHeld = true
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
      while !isFull, let next = parked.popFirst() { take(next) }
      moved = !isHolding && gate?.forward() == true
    }
    isResuming = false
    // Restart the request timer only after back-pressure, which is not the client's fault.
    if isHolding {
      wasHolding = true
    } else if wasHolding {
      wasHolding = false
      if requestStart != nil { requestStart = SystemClock.monotonic() }
    }
    if needsFlush { loop.flushLater(self) }
    guard readHeld, !isHolding, gate?.isEmpty != false, let context else { return }
    readHeld = false
    context.read()
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    blockedSince = context.channel.isWritable ? nil : SystemClock.monotonic()
    resume()
    context.fireChannelWritabilityChanged()
  }
}
