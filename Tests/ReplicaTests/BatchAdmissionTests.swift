// BatchAdmissionTests: the class and weight of a batch of orders under overload.

import Schema
import Testing

@testable import Replica

@Suite struct BatchAdmissionTests {
  private static let account = AccountID(1001)

  private static func batch(cancelsAll: Bool = false, cancels: Int = 0, orders: Int = 0) -> Command
  {
    let (symbol, id) = (SymbolID(1), ShortText.empty)
    let cancel = CancelOrder(
      account: account, symbol: symbol, orderID: OrderID(1), originalClientOrderID: id,
      cancelClientOrderID: id, restriction: .none)
    let order = PlaceOrder(
      account: account, symbol: symbol, side: .buy, type: .limit, timeInForce: .gtc, quantity: 1,
      quoteOrderQuantity: 0, price: 1, clientOrderID: id)
    return .batchOrders(
      BatchOrders(
        account: account, symbol: symbol, cancelAll: cancelsAll ? id : nil,
        cancels: Array(repeating: cancel, count: cancels),
        orders: Array(repeating: order, count: orders)))
  }

  @Test func `only a batch without orders may use the reserve for cancels`() {
    #expect(WriteClass(Self.batch(cancels: 20)) == .cancel)
    #expect(WriteClass(Self.batch(cancelsAll: true)) == .massCancel)
    #expect(WriteClass(Self.batch(cancels: 20, orders: 1)) == .order)
    #expect(WriteClass(Self.batch(cancelsAll: true, orders: 1)) == .order)
  }

  @Test func `a pending batch counts as its items`() {
    var pending = PendingTable(limit: 100)
    let header = CommandHeader(
      requestID: RequestID(0, 0, 0, 1), key: KeyID(1), timestamp: 0, deadline: 0)
    let request = Request(header: header, command: Self.batch(cancels: 4, orders: 16))
    _ = pending.add(Submission(ticket: 1, request: request), of: Self.account, since: 0)
    let backlog = pending.backlog(of: Self.account)
    #expect(backlog.total == 20 && backlog.own == 20 && backlog.ownCancels == 0)
    pending.remove(header.requestID) { _ in }
    #expect(pending.backlog(of: Self.account).total == 0)
  }

  @Test func `batches get no more orders admitted than single orders`() {
    func admitted(weight: Int) -> Int {
      var throttle = WriteThrottle(ReplicaSettings())
      throttle.storeDebt = WriteThrottle.debtMax
      let write = WriteThrottle.Write(account: Self.account, kind: .order, weight: weight)
      var orders = 0
      for interval in 0..<100 {
        throttle.update(
          Int64(interval) * WriteThrottle.interval, table: .init(), recorded: .init(), nodes: 1,
          publisherDebt: 0, expiring: { _ in .init() })
        for _ in 0..<200
        where throttle.admit(write, table: .init(), own: .init(), pending: 0, lacksSpace: false) {
          orders += weight
        }
      }
      return orders
    }
    let single = admitted(weight: 1)
    #expect(single < 100 * 200 / 2, "the orders are not paced")
    #expect((single * 9 / 10...single * 11 / 10).contains(admitted(weight: 20)))
  }

  @Test func `batches of cancels leave capacity for another account's cancel`() {
    let settings = ReplicaSettings()
    let throttle = WriteThrottle(settings)
    var backlog = WriteThrottle.Backlog(total: settings.pendingMax * 3 / 4, accounts: 200)
    let batch = WriteThrottle.Write(account: Self.account, kind: .cancel, weight: 20)
    // Each batch is the first of its account.
    for _ in 0..<200 where throttle.mayQueue(batch, backlog) { backlog.total += batch.weight }
    #expect(!throttle.mayQueue(batch, backlog))
    #expect(throttle.mayQueue(.init(account: Self.account, kind: .cancel), backlog))
  }

  @Test func `three nodes that receive batches share the rate that storage allows`() {
    var throttle = WriteThrottle(ReplicaSettings())
    throttle.storeDebt = WriteThrottle.debtMax / 2
    let write = WriteThrottle.Write(account: Self.account, kind: .order, weight: 20)
    var batches = 0
    for interval in 0..<600 {
      // The other two nodes admit as much as this one.
      throttle.update(
        Int64(interval) * WriteThrottle.interval, table: .init(),
        recorded: .init(count: 3 * batches, replyBytes: 0), applied: 3 * batches * write.weight,
        nodes: 3, publisherDebt: 0, expiring: { _ in .init() })
      for _ in 0..<100
      where throttle.admit(write, table: .init(), own: .init(), pending: 0, lacksSpace: false) {
        batches += 1
      }
    }
    #expect((1500...2200).contains(throttle.admissionRate ?? 0), "a third of 5,500 per second")
  }
}
