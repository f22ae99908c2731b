// SustainedRun: sends pipelined requests for a long time, and reconnects to nodes that fail.
//
// At a fixed rate, latency is measured from the time a request was due. A request that finds no
// free connection within a second is dropped, so that an outage does not turn into a burst.
// `Retry-After` is ignored, as by the clients that cause an overload.
// Invariant: everything runs on one event loop.
// Not here: choosing requests (SustainedFlow), the command's options (SustainCommand).

import Glibc
import Histogram
import NIOCore
import Support
import Wire

final class SustainedRun: @unchecked Sendable {  // confined to its event loop while running
  /// A connection with its outstanding requests.
  private final class Link {
    let socket: MessageSocket
    /// The account of all its requests, if accounts are pinned.
    let account: Int?
    var fix: FIXClient?
    var waiting: [Int: (request: FlowRequest, due: Double)] = [:]
    var sent = 0
    var answered = 0
    /// The time of the last response, or of the request that ended an idle period.
    var activeAt = 0.0

    var isReady: Bool { socket.isOpen && fix?.isLoggedOn != false }

    init(_ socket: MessageSocket, account: Int?) { (self.socket, self.account) = (socket, account) }
  }

  /// The time after which a silent connection is closed, in seconds.
  private static let timeout = 15.0

  private let options: SustainOptions
  private let traders: Traders
  private let journal: OrderJournal?
  private let loop: any EventLoop
  private let done: EventLoopPromise<Void>
  private var flow: SustainedFlow
  private var encoder: RequestEncoder
  private var links: [Link] = []
  private var watchers: [MessageSocket] = []
  private var nextLink = 0
  private var timer: RepeatedTask?
  /// The monotonic time at which the load started, or `nil` while it connects.
  private var started: Double?
  private var nextDue = 0.0
  private var nextMaintenance = 0.0
  /// The number of the current burst, and the requests that it may still execute.
  private var burst = (number: -1, left: 0)
  private var second = 0
  private var tally = SustainedTally()
  private var intervalLatency = Histogram<UInt32>(numberOfSignificantValueDigits: .two)
  private(set) var latency = Histogram<UInt32>(numberOfSignificantValueDigits: .three)
  /// The latency of new orders alone.
  private(set) var orderLatency = Histogram<UInt32>(numberOfSignificantValueDigits: .three)
  private(set) var total = SustainedTally()
  private(set) var emptySeconds = 0

  init(_ options: SustainOptions, traders: Traders, journal: OrderJournal?, on loop: any EventLoop)
  {
    (self.options, self.traders, self.journal, self.loop) = (options, traders, journal, loop)
    done = loop.makePromise()
    flow = SustainedFlow(
      accounts: options.accountCount, symbols: options.symbols, readPercent: options.readPercent,
      isPinned: options.isPinned, seed: options.seed)
    encoder = RequestEncoder(traders, isWebSocket: !options.rest)
  }

  /// Starts the run. The future succeeds when the last request has a response or has timed out.
  func begin(on nodes: [NodeURL]) -> EventLoopFuture<Void> {
    loop.execute { [self] in
      let fixNodes = options.fix.flatMap(NodeURL.list)?.map {
        NodeURL(host: $0.host, port: $0.port, isSecure: nodes[0].isSecure)
      }
      let targets = fixNodes ?? nodes
      links = (0..<options.connections).map {
        makeLink(to: targets[$0 % targets.count], account: options.isPinned ? $0 : nil)
      }
      watchers = (0..<options.watchers).map {
        makeWatcher(on: nodes[$0 % nodes.count], symbol: traders.symbols[$0 % options.symbols])
      }
      let limit = monotonicSeconds() + Self.timeout
      timer = loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(1)) { _ in
        do {
          try self.tick(connectingUntil: limit)
        } catch {
          self.finish(.failure(error))
        }
      }
    }
    return done.futureResult
  }

  private func makeLink(to node: NodeURL, account: Int?) -> Link {
    let framing: MessageSocket.Framing =
      options.fix != nil
      ? .fix : options.rest ? .http : .webSocket(path: "/ws-api/v3?returnRateLimits=false")
    let link = Link(MessageSocket(node, framing, on: loop), account: account)
    let trader = traders.accounts[account ?? 0]
    link.fix = trader.fixKey.map {
      FIXClient(
        on: link.socket, key: $0, symbols: traders.symbols, acknowledgementsOnly: options.fixAcks)
    }
    link.socket.onMessage = { self.receive($0, on: link) }
    link.socket.onPause = { self.send(freed: link) }
    link.socket.onOpen = {
      (link.sent, link.answered) = (0, 0)
      if let fix = link.fix { return fix.logOn() }
      guard self.options.watchers > 0, !self.options.rest else { return }
      let head = #"{"id":0,"method":"userDataStream.subscribe.signature","params":"#
      link.socket.send(head.utf8 + trader.signer.parameters("") + "}".utf8)
    }
    link.socket.onClose = {
      self.tally.unanswered += link.waiting.count
      for (request, _) in link.waiting.values { self.flow.recordFailure(request) }
      link.waiting.removeAll()
    }
    return link
  }

  /// Returns a subscriber that checks that each depth update continues the previous one.
  private func makeWatcher(on node: NodeURL, symbol: String) -> MessageSocket {
    let streams = ["depth@100ms", "kline_1m", "ticker"].map { "\(symbol.lowercased())@\($0)" }
    let socket = MessageSocket(
      node, .webSocket(path: "/stream?streams=\(streams.joined(separator: "/"))"), on: loop)
    var last: Int?
    socket.onOpen = { last = nil }
    socket.onMessage = { message in
      self.tally.streamMessages += 1
      var scanner = ByteScanner(message)
      guard scanner.skip(past: "depthUpdate") else { return }
      let first = scanner.number(after: "\"U\":")
      if let last, first != last + 1 { self.tally.streamGaps += 1 }
      last = scanner.number(after: "\"u\":")
    }
    return socket
  }

  // MARK: Time

  private func tick(connectingUntil limit: Double) throws(BenchError) {
    let now = monotonicSeconds()
    if now >= nextMaintenance { maintainConnections(now) }
    guard let started else {
      if links.allSatisfy(\.isReady) {
        (started, nextDue) = (now, now)
        printSample(late: 0)
      } else if now > limit {
        let cause = tally.firstError ?? "check the nodes' addresses and client limits"
        throw BenchError("cannot open \(links.count) connections; \(cause)")
      }
      return
    }
    while second < options.seconds, now >= started + Double(second + 1) {
      second += 1
      if tally.executed == 0 { emptySeconds += 1 }
      printSample(late: now - started - Double(second))
      if second % options.interval == 0 { intervalLatency.reset() }
      try closeTally()
    }
    send(freed: nil)
    if second == options.seconds, links.allSatisfy(\.waiting.isEmpty) {
      try closeTally()
      finish(.success(()))
    }
  }

  private func maintainConnections(_ now: Double) {
    nextMaintenance = now + 0.25
    for link in links {
      if !link.waiting.isEmpty, now - link.activeAt > Self.timeout { link.socket.close() }
      link.socket.connect()
    }
    for watcher in watchers { watcher.connect() }
  }

  private func closeTally() throws(BenchError) {
    total.add(tally)
    tally = SustainedTally()
    try journal?.flush()
  }

  private func finish(_ result: Result<Void, any Error>) {
    timer?.cancel()
    for socket in links.map(\.socket) + watchers { socket.close() }
    done.completeWith(result)
  }

  /// Prints the counts of the last second, and the latency since the start of the interval. `late`
  /// is the generator's own delay in seconds.
  private func printSample(late: Double) {
    guard options.samples else { return }
    var json = JSONWriter()
    json.object { json in
      json.field("second", second)
      json.field("time", wallMilliseconds())
      json.field("lateMs", Int(late * 1000))
      tally.write(to: &json)
      json.percentiles(of: intervalLatency)
    }
    print(String(decoding: json.bytes, as: UTF8.self))
    fflush(nil)
  }

  // MARK: Requests

  /// Sends the requests that are due. `freed` is the link that has just received responses.
  private func send(freed: Link?) {
    let now = monotonicSeconds()
    guard let started, now < started + Double(options.seconds) else { return }
    let time = Int(wallMilliseconds())
    guard let rate = options.rate, !isBursting(after: now - started) else {
      for link in freed.map({ [$0] }) ?? links {
        while hasCapacity(link) { send(on: link, due: now, now: now, time: time) }
        link.socket.flush()
      }
      nextDue = now
      return
    }
    nextDue = max(nextDue, now - 1)
    var full = 0
    while nextDue <= now, full < links.count {
      nextLink = (nextLink + 1) % links.count
      full = hasCapacity(links[nextLink]) ? 0 : full + 1
      guard full == 0 else { continue }
      send(on: links[nextLink], due: nextDue, now: now, time: time)
      nextDue += 1 / rate
    }
    for link in links { link.socket.flush() }
  }

  /// Returns whether a burst is in progress. A burst starts in the middle of each period.
  private func isBursting(after elapsed: Double) -> Bool {
    guard let period = options.burstEvery, elapsed >= period / 2 else { return false }
    let number = Int(elapsed / period - 0.5)
    if number != burst.number { burst = (number, options.burstRequests) }
    return burst.left > 0 && elapsed - (Double(number) + 0.5) * period < options.burstSeconds
  }

  private func hasCapacity(_ link: Link) -> Bool {
    link.isReady && link.waiting.count < options.window
  }

  private func send(on link: Link, due: Double, now: Double, time: Int) {
    let request = flow.next(for: link.account)
    if link.waiting.isEmpty { link.activeAt = now }
    if let fix = link.fix {
      link.sent = fix.send(request, time: time)
    } else {
      link.sent += 1
      encoder.encode(request, id: link.sent, time: time)
      link.socket.send(encoder.message)
    }
    link.waiting[link.sent] = (request, due)
    burst.left -= 1
  }

  // MARK: Responses

  private func receive(_ message: UnsafeRawBufferPointer, on link: Link) {
    switch link.fix?.receive(message) {
    case nil: receiveJSON(message, on: link)
    case .response(let id, let code, let orderID):
      guard let sent = link.waiting.removeValue(forKey: id) else { return fail(message) }
      record(sent, code: code, orderID: orderID, message, on: link)
    case .report: tally.userEvents += 1
    case .session: break
    case .failure: fail(message)
    }
  }

  private func receiveJSON(_ message: UnsafeRawBufferPointer, on link: Link) {
    var scanner = ByteScanner(message)
    guard options.rest || scanner.isAt("{\"id\":") else {
      tally.userEvents += 1
      return
    }
    link.answered += 1
    let id = options.rest ? link.answered : scanner.number(after: ":")
    let status = scanner.number(after: options.rest ? " " : "status\":")
    guard let id, let sent = link.waiting.removeValue(forKey: id) else {
      // Request 0 is the subscription to user data.
      if id != 0 || status != 200 { fail(message) }
      return
    }
    let code = status == 200 ? 0 : scanner.number(after: "\"code\":")
    let orderID = sent.request.kind == .place ? scanner.number(after: "orderId\":") : nil
    record(sent, code: code, orderID: orderID, message, on: link)
  }

  /// Counts the response to a request. `code` is 0 for success.
  private func record(
    _ sent: (request: FlowRequest, due: Double), code: Int?, orderID: Int?,
    _ message: UnsafeRawBufferPointer, on link: Link
  ) {
    let (request, due) = sent
    link.activeAt = monotonicSeconds()
    var order = request.order
    switch (request.kind, code) {
    case (.place, 0):
      guard let orderID else { return fail(message) }
      order.id = orderID
      tally.placed += 1
      flow.recordPlaced(order)
      journal?.record(order)
    case (.cancel, 0):
      order.isCancelled = true
      journal?.record(order)
    case (.cancel, -2011): break  // The order was already filled.
    case (_, 0):
      tally.reads += 1
      return
    case (_, -1008):
      tally.shed += 1
      burst.left += 1
      return flow.recordFailure(request)
    default:
      fail(message)
      return flow.recordFailure(request)
    }
    tally.executed += 1
    let microseconds = UInt64(max(0, link.activeAt - due) * 1e6)
    latency.record(microseconds)
    intervalLatency.record(microseconds)
    if request.kind == .place { orderLatency.record(microseconds) }
  }

  private func fail(_ message: UnsafeRawBufferPointer) {
    tally.failed += 1
    guard tally.firstError == nil else { return }
    let printable = message.suffix(300).map { $0 == 1 ? UInt8(ascii: "|") : $0 }
    tally.firstError = String(decoding: printable, as: UTF8.self)
  }
}
