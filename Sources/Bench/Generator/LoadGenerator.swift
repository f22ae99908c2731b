// LoadGenerator: sends signed orders and cancels in an open or closed loop, and reconnects to nodes that fail.
//
// At a fixed rate, latency is measured from the time a request was due, which avoids coordinated omission.
// `Retry-After` is ignored, as by the clients that cause an overload.
// Invariant: everything runs on one event loop.
// Not here: choosing requests (RequestFlow), the protocols (LoadConnection), checking the orders afterwards.

import Glibc
import Histogram
import NIOCore
import Support
import Wire

final class LoadGenerator: @unchecked Sendable {  // confined to its event loop while running
  /// The time after which a silent connection is closed, in seconds.
  private static let timeout = 15.0

  /// Receives each acknowledged order and cancel, with the monotonic time of its response.
  var onAcknowledged: (FlowOrder, Double) -> Void = { _, _ in }
  /// Called once a second and at the end. An error ends the run.
  var onSecond: () throws(BenchError) -> Void = {}

  private let plan: LoadPlan
  private let traders: Traders
  private let loop: any EventLoop
  private let done: EventLoopPromise<Void>
  private(set) var flow: RequestFlow
  private var encoder: RequestEncoder
  private var connections: [LoadConnection] = []
  private var watchers: [MessageSocket] = []
  private var nextConnection = 0
  private var timer: RepeatedTask?
  /// The monotonic time at which the load started, or `nil` while it connects.
  private var started: Double?
  /// The duration including the warm-up, in seconds.
  private var duration: Double
  private var nextDue = 0.0
  private var nextMaintenance = 0.0
  /// The number of the current burst, and the requests that it may still execute.
  private var burst = (number: -1, left: 0)
  private var second = 0
  private var tally = LoadTally()
  private var intervalLatency = Histogram<UInt32>(numberOfSignificantValueDigits: .two)
  /// The latency of the orders and cancels that were due after the warm-up, in microseconds.
  private(set) var latency = Histogram<UInt32>(numberOfSignificantValueDigits: .three)
  /// The latency of new orders alone.
  private(set) var orderLatency = Histogram<UInt32>(numberOfSignificantValueDigits: .three)
  private(set) var total = LoadTally()
  private(set) var emptySeconds = 0

  /// - Parameter lastNumber: the highest client order number that the traders have already used.
  init(
    _ plan: LoadPlan, traders: Traders, seed: UInt64, after lastNumber: Int = 0,
    on loop: any EventLoop
  ) {
    (self.plan, self.traders, self.loop) = (plan, traders, loop)
    done = loop.makePromise()
    duration = plan.warmUpSeconds + plan.seconds
    flow = RequestFlow(plan, traders: traders, seed: seed, after: lastNumber)
    encoder = RequestEncoder(traders, transport: plan.transport)
  }

  /// The duration after the warm-up.
  var measuredSeconds: Double { duration - plan.warmUpSeconds }

  /// The measured orders and cancels per second.
  var rate: Double { Double(latency.totalCount) / measuredSeconds }

  /// Starts the run. The future succeeds when the last request has a response or has timed out.
  func begin(on nodes: [NodeURL]) -> EventLoopFuture<Void> {
    loop.execute { [self] in
      connections = (0..<plan.connections).map { makeConnection($0, to: nodes) }
      watchers = (0..<plan.watchers).map {
        makeWatcher(
          on: nodes[$0 % nodes.count], symbol: traders.symbols[$0 % traders.symbols.count])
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

  /// Ends the run early. Stops sending, but still waits for outstanding responses.
  func end() {
    loop.execute { [self] in duration = min(duration, started.map { monotonicSeconds() - $0 } ?? 0)
    }
  }

  private func makeConnection(_ index: Int, to nodes: [NodeURL]) -> LoadConnection {
    let connection = LoadConnection(index, of: plan, to: nodes, traders: traders, on: loop)
    connection.socket.onMessage = { message in
      connection.receive(message) { self.handle($0, in: message, at: connection.activeAt) }
    }
    connection.socket.onPause = { self.send(freed: connection) }
    connection.socket.onClose = {
      for request in connection.abandon() {
        self.tally.unanswered += 1
        self.flow.recordFailure(request)
      }
    }
    return connection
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
      if let last, first != last &+ 1 { self.tally.streamGaps += 1 }
      last = scanner.number(after: "\"u\":")
    }
    return socket
  }

  // MARK: Time

  private func tick(connectingUntil limit: Double) throws(BenchError) {
    let now = monotonicSeconds()
    if now >= nextMaintenance { maintainConnections(now) }
    guard let started else {
      if connections.allSatisfy(\.isReady) {
        (started, nextDue) = (now, now)
        printSample(late: 0)
      } else if now > limit {
        let cause = tally.firstError ?? "check the nodes' addresses and client limits"
        throw BenchError("cannot open \(connections.count) connections; \(cause)")
      }
      return
    }
    let elapsed = now - started
    while Double(second + 1) <= min(elapsed, duration) {
      second += 1
      if tally.executed == 0 { emptySeconds += 1 }
      printSample(late: elapsed - Double(second))
      try closeTally()
    }
    send(freed: nil)
    guard elapsed >= duration, connections.allSatisfy(\.waiting.isEmpty) else { return }
    // Overdue requests are left only if no connection is open.
    if isSending(at: now, since: started) {
      throw BenchError("all connections to the nodes are closed")
    }
    try closeTally()
    finish(.success(()))
  }

  private func maintainConnections(_ now: Double) {
    nextMaintenance = now + 0.25
    for connection in connections {
      if !connection.waiting.isEmpty, now - connection.activeAt > Self.timeout {
        connection.socket.close()
      }
      connection.socket.connect()
    }
    for watcher in watchers { watcher.connect() }
  }

  private func closeTally() throws(BenchError) {
    total.add(tally)
    tally = LoadTally()
    try onSecond()
  }

  private func finish(_ result: Result<Void, any Error>) {
    timer?.cancel()
    for socket in connections.map(\.socket) + watchers { socket.retire() }
    done.completeWith(result)
  }

  /// Prints the counts of the last second, and the latency since the start of the interval. `late`
  /// is the generator's own delay in seconds.
  private func printSample(late: Double) {
    guard let interval = plan.sampleInterval else { return }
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
    if second % interval == 0 { intervalLatency.reset() }
  }

  // MARK: Requests

  /// Returns whether requests remain to be sent. At a fixed rate, overdue ones are sent even after the end.
  private func isSending(at now: Double, since started: Double) -> Bool {
    (plan.rate == nil || plan.dropsOverdue ? now : nextDue) - started < duration
  }

  /// Sends the requests that are due. `freed` is the connection that has just received responses.
  private func send(freed: LoadConnection?) {
    let now = monotonicSeconds()
    guard let started, isSending(at: now, since: started) else { return }
    let time = Int(wallMilliseconds())
    guard let rate = plan.rate, !isBursting(after: now - started) else {
      for connection in freed.map({ [$0] }) ?? connections {
        while connection.hasCapacity { send(on: connection, due: now, now: now, time: time) }
        connection.socket.flush()
      }
      nextDue = now
      return
    }
    if plan.dropsOverdue { nextDue = max(nextDue, now - 1) }
    var full = 0
    while nextDue <= now, isSending(at: now, since: started), full < connections.count {
      nextConnection = (nextConnection + 1) % connections.count
      full = connections[nextConnection].hasCapacity ? 0 : full + 1
      guard full == 0 else { continue }
      send(on: connections[nextConnection], due: nextDue, now: now, time: time)
      nextDue += 1 / rate
    }
    for connection in connections { connection.socket.flush() }
  }

  private func isBursting(after elapsed: Double) -> Bool {
    guard let bursts = plan.bursts, elapsed >= bursts.period / 2 else { return false }
    let number = Int(elapsed / bursts.period - 0.5)
    if number != burst.number { burst = (number, bursts.requests) }
    return burst.left > 0 && elapsed - (Double(number) + 0.5) * bursts.period < bursts.seconds
  }

  private func send(on connection: LoadConnection, due: Double, now: Double, time: Int) {
    let request: LoadConnection.Pending
    if let size = plan.batchSize {
      let items = flow.nextBatch(of: size)
      request = LoadConnection.Pending(first: items[0], rest: Array(items.dropFirst()), due: due)
    } else {
      request = LoadConnection.Pending(first: flow.next(for: connection.account), due: due)
    }
    connection.send(request, using: &encoder, now: now, time: time)
    burst.left -= 1
  }

  // MARK: Responses

  private func handle(
    _ event: LoadConnection.Event, in message: UnsafeRawBufferPointer, at now: Double
  ) {
    switch event {
    case .userData: tally.userEvents += 1
    case .unexpected: fail(message)
    case .result(let request, let result, let due):
      guard count(request, result, in: message, at: now) else { return }
      tally.executed += 1
      guard let started, due - started >= plan.warmUpSeconds else { return }
      let microseconds = UInt64(max(0, now - due) * 1e6)
      latency.record(microseconds)
      intervalLatency.record(microseconds)
      if request.kind == .place { orderLatency.record(microseconds) }
    }
  }

  /// Counts a result, and returns whether it is that of an order or a cancel that went through the log.
  private func count(
    _ request: FlowRequest, _ result: LoadConnection.Result, in message: UnsafeRawBufferPointer,
    at now: Double
  ) -> Bool {
    var order = request.order
    switch (request.kind, result.code, result.orderID) {
    case (.place, 0, let id?):
      order.id = id
      tally.placed += 1
      tally.fills += result.fills
      flow.recordPlaced(order)
      onAcknowledged(order, now)
      return true
    case (.cancel, 0, _):
      order.isCancelled = true
      tally.cancelled += 1
      onAcknowledged(order, now)
      return true
    case (.cancel, -2011, _):
      tally.cancelledTooLate += 1
      return true
    case (let kind, 0, _) where kind != .place: tally.reads += 1
    case (_, -1008, _):
      tally.shed += 1
      burst.left += 1
      flow.recordFailure(request)
    default:
      fail(message)
      flow.recordFailure(request)
    }
    return false
  }

  private func fail(_ message: UnsafeRawBufferPointer) {
    tally.failed += 1
    guard tally.firstError == nil else { return }
    let printable = message.suffix(300).map { $0 == 1 ? UInt8(ascii: "|") : $0 }
    tally.firstError = String(decoding: printable, as: UTF8.self)
  }
}
