// LoadRun: one timed round of signed orders over keep-alive connections, in an open or closed loop.
//
// Latency is measured from the time a request was due, which avoids coordinated omission. In a
// closed loop, a connection's next request is due when its previous response arrives. Every error
// or shed request counts as a failure, except cancelling an order that is already filled.
// Invariant: everything runs on one event loop.
// Not here: generating orders (OrderFlow), checking the results (Verification).

import Histogram
import NIOCore
import NIOPosix
import Support

/// The counters and latencies of one round.
struct LoadResult: Sendable {
  var seconds = 0.0
  var responded = 0
  var placed = 0
  var traded = 0
  var fills = 0
  var cancelled = 0
  var cancelledTooLate = 0
  var failures: [String] = []
  var failureCount = 0
  var latencyMicroseconds = Histogram<UInt32>(numberOfSignificantValueDigits: .three)

  mutating func fail(_ reason: String) {
    failureCount += 1
    if failures.count < 5 { failures.append(reason) }
  }
}

/// An acknowledged order, kept for later verification.
struct AcknowledgedOrder: Sendable {
  var account: Int
  var symbol: Int
  var id: Int64
  var clientID: String
  var respondedAt = NIODeadline.now()
}

final class LoadRun: @unchecked Sendable {  // confined to one event loop while running
  struct Plan: Sendable {
    /// Requests per second, or `nil` for a closed loop.
    var rate: Double?
    /// The number of connections or, when pipelined, of concurrent requests on the WebSocket.
    var connections: Int
    /// Sends all requests over one WebSocket API connection to the first node.
    var isPipelined = false
    /// Sends batches of this many items, pipelined over one WebSocket API connection to each node.
    var batchSize: Int?
    var seconds: Double
    var warmUpSeconds: Double
    /// Whether to keep every acknowledged order for later verification.
    var keepsOrders = true
  }

  private let plan: Plan
  private let signers: [Signer]
  private let symbols: [String]
  private let loop: any EventLoop
  private var flow: OrderFlow
  private var idle: [any OrderTransport] = []
  private var all: [any OrderTransport] = []
  /// The due times of requests that are waiting for a free connection (open loop only).
  private var due: [NIODeadline] = []
  private var dueHead = 0
  private var scheduled = 0
  private var outstanding = 0
  private var started = NIODeadline.now()
  private var measured: (from: NIODeadline, to: NIODeadline)
  private var timer: RepeatedTask?
  private var done: EventLoopPromise<Void>
  private(set) var result = LoadResult()
  private(set) var acknowledged: [AcknowledgedOrder] = []

  init(plan: Plan, signers: [Signer], symbols: [String], flow: OrderFlow, loop: any EventLoop) {
    self.plan = plan
    self.signers = signers
    self.symbols = symbols
    self.flow = flow
    self.loop = loop
    measured = (started, started)
    done = loop.makePromise()
  }

  /// Runs the round on `connections` and waits for it to finish.
  func run(_ connections: [NIOLoopBound<any OrderTransport>]) throws {
    try begin(connections).wait()
  }

  /// Starts the round. The future succeeds when it finishes.
  func begin(_ connections: [NIOLoopBound<any OrderTransport>]) -> EventLoopFuture<Void> {
    loop.execute { self.start(connections.map(\.value)) }
    return done.futureResult
  }

  /// Ends the round early. Stops sending, but still waits for outstanding responses.
  func end() {
    loop.execute { self.measured.to = min(self.measured.to, .now()) }
  }

  private func start(_ connections: [any OrderTransport]) {
    all = connections
    idle = connections
    started = .now()
    let warm = TimeAmount.nanoseconds(Int64(plan.warmUpSeconds * 1e9))
    let length = TimeAmount.nanoseconds(Int64(plan.seconds * 1e9))
    measured = (started + warm, started + warm + length)
    if plan.rate == nil {
      while let connection = idle.popLast() { send(on: connection, due: .now()) }
    }
    timer = loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(1)) {
      [weak self] _ in
      self?.tick()
    }
  }

  /// Runs every millisecond to send due requests, expire late ones and detect the end of the round.
  private func tick() {
    let now = NIODeadline.now()
    if let rate = plan.rate, now < measured.to {
      let elapsed = Double((now - started).nanoseconds) / 1e9
      while Double(scheduled) <= elapsed * rate {
        let offset = TimeAmount.nanoseconds(Int64(Double(scheduled) / rate * 1e9))
        due.append(started + offset)
        scheduled += 1
      }
    }
    while dueHead < due.count, let connection = idle.popLast() {
      let moment = due[dueHead]
      dueHead += 1
      send(on: connection, due: moment)
    }
    for connection in all { connection.expire(now: now) }
    if now >= measured.to, outstanding == 0, dueHead == due.count {
      timer?.cancel()
      result.seconds = Double((measured.to - measured.from).nanoseconds) / 1e9
      done.succeed()
    }
  }

  private func send(on connection: any OrderTransport, due: NIODeadline) {
    outstanding += 1
    if let size = flow.batchSize, let socket = connection as? APISocket {
      return sendBatch(of: size, on: socket, due: due)
    }
    let (intent, method, parameters) = flow.next()
    let all = "symbol=\(symbols[intent.owner.symbol])&\(parameters)"
    connection.order(method, all, by: signers[intent.owner.account]) { [self] outcome in
      handleResponse(intent, outcome, due: due)
      finishRequest(on: connection)
    }
  }

  private func sendBatch(of size: Int, on socket: APISocket, due: NIODeadline) {
    let (items, parameters) = flow.nextBatch(of: size)
    let (account, symbol) = items[0].owner
    let all = "symbol=\(symbols[symbol])&\(parameters)"
    socket.call("batchOrders.place", all, by: signers[account]) { [self] outcome in
      defer { finishRequest(on: socket) }
      guard case .success(let reply) = outcome else { return result.fail("\(outcome)") }
      let results = ["cancels", "orders"].flatMap { reply.json[$0]?.elements ?? [] }
      guard results.count == items.count else { return result.fail(reply.summary) }
      for (item, json) in zip(items, results) {
        let status = json["code"] == nil ? 200 : 400
        handleResponse(item, .success(OrderResponse(status: status, json: json)), due: due)
      }
    }
  }

  /// Sends the connection's next request if one is due, and otherwise marks it as idle.
  private func finishRequest(on connection: any OrderTransport) {
    outstanding -= 1
    guard connection.isOpen else { return }
    if plan.rate == nil, NIODeadline.now() < measured.to {
      send(on: connection, due: .now())
    } else if dueHead < due.count {
      let moment = due[dueHead]
      dueHead += 1
      send(on: connection, due: moment)
    } else {
      idle.append(connection)
    }
  }

  private func handleResponse(
    _ intent: Intent, _ outcome: Result<OrderResponse, HTTPFailure>, due: NIODeadline
  ) {
    let now = NIODeadline.now()
    guard case .success(let reply) = outcome else { return result.fail("\(outcome)") }
    let json = reply.json
    if due >= measured.from, due < measured.to {
      let micros = UInt64(max(0, (now - due).nanoseconds / 1000))
      result.latencyMicroseconds.record(micros)
      result.responded += 1
    }
    switch intent {
    case .place(let account, let symbol, let clientID):
      guard reply.status == 200, let id = json["orderId"]?.integer,
        let fills = json["fills"]?.elements, json["clientOrderId"]?.text == clientID
      else { return result.fail(reply.summary) }
      result.placed += 1
      if !fills.isEmpty { result.traded += 1 }
      result.fills += fills.count
      if plan.keepsOrders {
        acknowledged.append(
          AcknowledgedOrder(
            account: account, symbol: symbol, id: id, clientID: clientID, respondedAt: now))
      }
      if json["status"]?.text == "NEW" || json["status"]?.text == "PARTIALLY_FILLED" {
        flow.recordResting(RestingOrder(account: account, symbol: symbol, id: id))
      }
    case .cancel:
      if reply.status == 200, json["status"]?.text == "CANCELED" {
        result.cancelled += 1
      } else if json["code"]?.integer == -2011 {
        result.cancelledTooLate += 1
      } else {
        result.fail(reply.summary)
      }
    }
  }
}
