// UserDataRun: subscribes to all load test accounts on one WebSocket and records when each new
// order is reported.
//
// Invariant: it runs on the load's event loop, so responses and events are timed on the same thread
// and clock.
// Not here: the load (LoadGenerator).

import Glibc
import Histogram
import NIOCore
import Support
import Wire

final class UserDataRun: @unchecked Sendable {  // bound to one event loop
  private static let timeout = 12.0

  private let loop: any EventLoop
  private let socket: MessageSocket
  private var subscriptions = 0
  /// The arrival time of each order's first execution report, by the number in its client order ID.
  private var reportedAt: [Int: Double] = [:]

  /// Subscribes to the accounts and waits until the node has confirmed every subscription.
  init(_ traders: Traders, of node: NodeURL, on loop: any EventLoop) throws {
    self.loop = loop
    socket = MessageSocket(node, .webSocketAPI, on: loop)
    let requests = traders.accounts.map { $0.signer.userDataSubscription() }
    loop.execute { [self] in
      socket.onOpen = { requests.forEach(self.socket.send) }
      socket.onMessage = receive
      socket.connect()
    }
    guard try wait(until: { self.subscriptions == requests.count }) else {
      throw BenchError("cannot subscribe to user data at \(node)")
    }
  }

  private func receive(_ message: UnsafeRawBufferPointer) {
    var scanner = ByteScanner(message)
    if scanner.isAt("{\"id\":") {
      if scanner.number(after: "status\":") == 200 { subscriptions += 1 }
    } else if let number = scanner.number(after: "\"c\":\"sustained-"),
      scanner.skip(past: "\"x\":\"NEW\"")
    {
      reportedAt[number] = monotonicSeconds()
    }
  }

  /// Returns whether `condition`, which runs on the event loop, became true before the timeout.
  private func wait(until condition: @escaping @Sendable () -> Bool) throws -> Bool {
    let end = monotonicSeconds() + Self.timeout
    while try !loop.submit(condition).wait() {
      guard monotonicSeconds() < end else { return false }
      usleep(10_000)
    }
    return true
  }

  /// Waits for the last execution reports. Throws if an order has none.
  ///
  /// - Returns: JSON object members with the delay from each order's response to its report. A
  ///   report that arrived first counts as 0.
  func end(_ orders: [(order: FlowOrder, respondedAt: Double)]) throws -> String {
    _ = try wait { self.reportedAt.count >= orders.count }
    let reports = try loop.submit {
      self.socket.retire()
      return self.reportedAt
    }.wait()
    var delays = Histogram<UInt32>(numberOfSignificantValueDigits: .three)
    var reportsFirst = 0
    for (order, respondedAt) in orders {
      guard let at = reports[order.number] else {
        throw BenchError("order sustained-\(order.number) has no executionReport")
      }
      if at <= respondedAt { reportsFirst += 1 }
      delays.record(UInt64(max(0, at - respondedAt) * 1e6))
    }
    return "\(delays.percentileFields),\"beforeTheAnswer\":\(reportsFirst)"
  }
}
