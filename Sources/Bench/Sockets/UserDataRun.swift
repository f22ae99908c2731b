// UserDataRun: subscribes to all load test accounts on one WebSocket and records when each new
// order is reported.
//
// Invariant: it runs on the load's event loop, so responses and events are timed on the same thread
// and clock.
// Not here: the load (LoadRun).

import Glibc
import Histogram
import NIOCore
import Support
import Wire

final class UserDataRun: @unchecked Sendable {  // bound to one event loop
  private let loop: any EventLoop
  private let socket: NIOLoopBound<APISocket>
  /// The arrival time of each execution report, by client order ID.
  private var reportedAt: [String: NIODeadline] = [:]

  /// Subscribes to the accounts and waits until the node has confirmed every subscription.
  init(_ signers: [Signer], of node: NodeURL, on loop: any EventLoop) throws {
    self.loop = loop
    let bound = try APISocket.open(node, on: loop).wait()
    socket = bound
    let subscriptions = signers.map { signer in
      let promise = loop.makePromise(of: Void.self)
      loop.execute {
        bound.value.call("userDataStream.subscribe.signature", "", by: signer) { outcome in
          if case .success(let response) = outcome, response.status == 200 {
            return promise.succeed()
          }
          promise.fail(BenchError("cannot subscribe to user data: \(outcome)"))
        }
      }
      return promise.futureResult
    }
    try EventLoopFuture.andAllSucceed(subscriptions, on: loop).wait()
    loop.execute { bound.value.onEvent = { self.handleEvent($0) } }
  }

  private func handleEvent(_ event: JSONValue) {
    guard event["e"]?.text == "executionReport", event["x"]?.text == "NEW",
      let order = event["c"]?.text
    else { return }
    reportedAt[order] = .now()
  }

  /// Waits for the last execution reports. Throws if an order has none.
  ///
  /// - Returns: JSON object members with the delay from each order's response to its report. A
  ///   report that arrived first counts as 0.
  func end(_ orders: [AcknowledgedOrder]) throws -> String {
    usleep(500_000)
    let reports = try loop.submit {
      self.socket.value.close()
      return self.reportedAt
    }.wait()
    var delays = Histogram<UInt32>(numberOfSignificantValueDigits: .three)
    var reportsFirst = 0
    for order in orders {
      guard let at = reports[order.clientID] else {
        throw BenchError("order \(order.clientID) has no executionReport")
      }
      if at <= order.respondedAt { reportsFirst += 1 }
      delays.record(UInt64(max(0, (at - order.respondedAt).nanoseconds / 1000)))
    }
    return """
      "p50ms":\(Double(delays.valueAtPercentile(50)) / 1000),"p99ms":\(Double(delays.valueAtPercentile(99)) / 1000),\
      "maxms":\(Double(delays.max) / 1000),"beforeTheAnswer":\(reportsFirst)
      """
  }
}
