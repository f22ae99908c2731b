// PacedWriter: a client that sends one order at a time at a fixed pace, and moves to the next node
// when its node fails.
//
// Invariants: everything runs on one event loop; every order sent is recorded as acknowledged,
// rejected or unknown.
// Not here: killing nodes and resolving unknown outcomes (FailoverCommand).

import NIOCore
import NIOPosix
import Support
import Wire

/// The outcomes that a writer has observed.
struct WriterLog: Sendable {
  /// The acknowledgement times, in ascending order.
  var acknowledgedAt: [NIODeadline] = []
  var acknowledged: [AcknowledgedOrder] = []
  var fills = 0
  /// The client IDs of orders that got no response, or a response that the outcome is unknown.
  var unknown: [String] = []
  /// Orders that were definitely not executed, because of overload, expiry or a missing leader.
  var rejected: [String] = []
}

final class PacedWriter: @unchecked Sendable {  // bound to one event loop
  private let number: Int
  private let signer: Signer
  private let symbol: String
  private let addresses: [NodeURL]
  private let pace: TimeAmount
  private let loop: any EventLoop
  private let tag: String
  private var at: Int
  private var connection: Connection?
  private var sent = 0
  private var isReturning = false
  private var lastSent = NIODeadline.uptimeNanoseconds(0)
  private var stopping: EventLoopPromise<Void>?
  private(set) var log = WriterLog()

  init(
    number: Int, signer: Signer, symbol: String, addresses: [NodeURL], pace: TimeAmount,
    tag: String,
    loop: any EventLoop
  ) {
    self.number = number
    self.signer = signer
    self.symbol = symbol
    self.addresses = addresses
    self.pace = pace
    self.tag = tag
    self.loop = loop
    at = number % addresses.count
  }

  func start() { loop.execute { self.connect() } }

  /// Moves back to the writer's first node before the next order. Otherwise all writers could end up waiting
  /// for one frozen node.
  func returnToOwnNode() { loop.execute { self.isReturning = true } }

  /// Stops after the current order completes.
  func stop() -> EventLoopFuture<Void> {
    let promise = loop.makePromise(of: Void.self)
    loop.execute { self.stopping = promise }
    return promise.futureResult
  }

  private func connect() {
    if let stopping { return stopping.succeed() }
    let address = addresses[at]
    Connection.open(address, on: loop).whenComplete { result in
      switch result {
      case .success(let bound):
        self.connection = bound.value
        self.send()
      case .failure: self.failOver()
      }
    }
  }

  private func failOver() {
    connection?.close()
    connection = nil
    at = (at + 1) % addresses.count
    loop.scheduleTask(in: .milliseconds(1)) { self.connect() }
  }

  private func send() {
    if let stopping { return stopping.succeed() }
    if exchange(&isReturning, with: false), at != number % addresses.count {
      at = number + addresses.count - 1
      return failOver()
    }
    guard let connection, connection.isOpen else { return failOver() }
    sent += 1
    let clientID = "\(tag)-w\(number)-\(sent)"
    let side = (sent + number) % 2 == 0 ? "BUY" : "SELL"
    let request = signer.request(
      "POST", "/api/v3/order",
      "symbol=\(symbol)&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=0.00100&price=60000.00"
        + "&newClientOrderId=\(clientID)&newOrderRespType=FULL&selfTradePreventionMode=NONE")
    lastSent = .now()
    connection.send(request, timeout: .seconds(12)) { self.handleResponse(clientID, $0) }
  }

  private func handleResponse(_ clientID: String, _ outcome: Result<ClientResponse, HTTPFailure>) {
    guard case .success(let response) = outcome else {
      log.unknown.append(clientID)
      return failOver()
    }
    let json = try? JSONValue.parse(response.body)
    if response.status == 200, let id = json?["orderId"]?.integer {
      log.acknowledgedAt.append(.now())
      log.acknowledged.append(
        AcknowledgedOrder(account: number, symbol: 0, id: id))
      log.fills += json?["fills"]?.elements?.count ?? 0
      let next = lastSent + pace
      loop.scheduleTask(deadline: max(next, .now())) { self.send() }
      return
    }
    let code = json?["code"]?.integer
    if code == -1007 || code == -1006 || code == -1000 || json == nil {
      log.unknown.append(clientID)
    } else {
      log.rejected.append("\(clientID): \(String(decoding: response.body, as: UTF8.self))")
    }
    failOver()
  }
}
