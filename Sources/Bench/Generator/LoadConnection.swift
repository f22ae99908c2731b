// LoadConnection: one connection of the load generator. It sends requests and matches responses to them.
//
// Invariant: it is used only on its event loop.
// Not here: when to send, and counting the results (LoadGenerator).

import NIOCore
import Support

final class LoadConnection {
  /// A request without a response. A batch has further items in `rest`.
  struct Pending {
    var first: FlowRequest
    var rest: [FlowRequest] = []
    /// The monotonic time from which its latency is measured.
    var due: Double
  }

  /// The result of an order, a cancel or a read.
  struct Result {
    /// 0 for success, or Binance's error code.
    var code: Int?
    var orderID: Int?
    var fills = 0
  }

  /// What a message from the node means for the run.
  enum Event {
    case result(FlowRequest, Result, due: Double)
    /// An execution report or another event of the account.
    case userData
    /// A message that a run does not expect.
    case unexpected
  }

  let socket: MessageSocket
  /// The account of all its requests, if accounts are pinned.
  let account: Int?
  private(set) var waiting: [Int: Pending] = [:]
  /// The time of the last response, or of the request that ended an idle period.
  private(set) var activeAt = 0.0
  private let window: Int
  private let isREST: Bool
  private let isBatched: Bool
  private var fix: FIXClient?
  private var sent = 0
  private var received = 0

  /// Creates connection number `index` of a plan, without connecting.
  init(
    _ index: Int, of plan: LoadPlan, to nodes: [NodeURL], traders: Traders, on loop: any EventLoop
  ) {
    (account, window) = (plan.pinsAccounts ? index : nil, plan.window(of: index))
    isBatched = plan.batchSize != nil
    let (trader, node) = (traders.accounts[account ?? 0], nodes[index % nodes.count])
    var subscriber: Signer?
    switch plan.transport {
    case .rest: (socket, isREST) = (MessageSocket(node, .http, on: loop), true)
    case .webSocket:
      (socket, isREST) = (MessageSocket(node, .webSocketAPI, on: loop), false)
      if plan.watchers > 0 { subscriber = trader.signer }
    case .fix(let addresses, let acknowledgementsOnly):
      let address = addresses[index % addresses.count]
      let target = NodeURL(host: address.host, port: address.port, isSecure: node.isSecure)
      (socket, isREST) = (MessageSocket(target, .fix, on: loop), false)
      guard let key = trader.fixKey else { preconditionFailure("a FIX run needs FIX keys") }
      fix = FIXClient(
        on: socket, key: key, symbols: traders.symbols, acknowledgementsOnly: acknowledgementsOnly)
    }
    socket.onOpen = { [weak self] in
      guard let self else { return }
      (sent, received) = (0, 0)
      fix?.logOn()
      if let subscriber { socket.send(subscriber.userDataSubscription()) }
    }
  }

  var isReady: Bool { socket.isOpen && fix?.isLoggedOn != false }

  var hasCapacity: Bool { isReady && waiting.count < window }

  /// Queues a request until the socket's next flush. `time` is in Unix milliseconds.
  func send(_ request: Pending, using encoder: inout RequestEncoder, now: Double, time: Int) {
    if waiting.isEmpty { activeAt = now }
    if let fix {
      sent = fix.send(request.first, time: time)
    } else {
      sent += 1
      if isBatched {
        encoder.encode(batch: [request.first] + request.rest, id: sent, time: time)
      } else {
        encoder.encode(request.first, id: sent, time: time)
      }
      socket.send(encoder.message)
    }
    waiting[sent] = request
  }

  /// Returns the orders, cancels and reads that a closed connection has left without a response.
  func abandon() -> [FlowRequest] {
    defer { waiting.removeAll() }
    return waiting.values.flatMap { [$0.first] + $0.rest }
  }

  /// Passes the events in a message to `handle`.
  func receive(_ message: UnsafeRawBufferPointer, _ handle: (Event) -> Void) {
    switch fix?.receive(message) {
    case nil: receiveJSON(message, handle)
    case .response(let id, let code, let orderID):
      guard let request = complete(id) else { return handle(.unexpected) }
      handle(.result(request.first, Result(code: code, orderID: orderID), due: request.due))
    case .report: handle(.userData)
    case .session: break
    case .failure: handle(.unexpected)
    }
  }

  private func complete(_ id: Int) -> Pending? {
    guard let request = waiting.removeValue(forKey: id) else { return nil }
    activeAt = monotonicSeconds()
    return request
  }

  private func receiveJSON(_ message: UnsafeRawBufferPointer, _ handle: (Event) -> Void) {
    var scanner = ByteScanner(message)
    guard isREST || scanner.isAt("{\"id\":") else { return handle(.userData) }
    received += 1
    let id = isREST ? received : scanner.number(after: ":")
    let isOK = scanner.number(after: isREST ? " " : "status\":") == 200
    guard let request = id.flatMap(complete) else {
      // Request 0 is the subscription to user data.
      if id != 0 || !isOK { handle(.unexpected) }
      return
    }
    guard isBatched else {
      return handle(
        .result(request.first, Self.result(request.first, scanner, isOK), due: request.due))
    }
    // The results follow in the order of the items: first the cancels, then the orders.
    if isOK { _ = scanner.skip(past: "\"cancels\":[") }
    for item in [request.first] + request.rest {
      guard let part = isOK ? scanner.nextObject() : scanner else { return handle(.unexpected) }
      let result = Self.result(item, part, isOK && !part.isAt("{\"code\":"))
      handle(.result(item, result, due: request.due))
    }
  }

  private static func result(_ request: FlowRequest, _ json: ByteScanner, _ isOK: Bool) -> Result {
    var scanner = json
    guard isOK else { return Result(code: scanner.number(after: "\"code\":")) }
    var result = Result(code: 0)
    guard request.kind == .place else { return result }
    result.orderID = scanner.number(after: "orderId\":")
    while scanner.skip(past: "tradeId\":") { result.fills += 1 }
    return result
  }
}
