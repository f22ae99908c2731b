// Exchange+EarlyCancels: runs the cancels of a batch or cancel-replace ahead of its orders, if those must wait.
//
// Otherwise a market maker's old quotes would stay exposed to the stops that its new ones wait for.
// Invariant: once the cancels have run, the reply reports them, even if the orders fail.
// Not here: which requests wait (Exchange+Deferral).

import Schema
import Wire

extension Exchange {
  /// Returns the part of a command that need not wait for its orders, or `nil` if there is none.
  func earlyCancels(of command: Command, _ account: AccountIndex) -> Command? {
    guard isAt(Behaviour.earlyCancels), !injector.has(.cancelsWait) else { return nil }
    switch command {
    case .batchOrders(var batch):
      let isMassQuote = batch.cancelAll != nil && !batch.orders.isEmpty
      batch.orders = []
      batch.cancels.removeAll { (try? find($0, account)) == nil }
      return isMassQuote || !batch.cancels.isEmpty ? .batchOrders(batch) : nil
    case .cancelReplace(let replace):
      let isOpen = (try? find(replace.cancel, account)) != nil
      return isOpen && replace.mode != .allOrNothing ? .cancelOrder(replace.cancel) : nil
    default: return nil
    }
  }

  /// Returns whether a request waits although its cancels have run. It then gets a reply even after its deadline.
  package func hasCancelled(deferred id: RequestID) -> Bool {
    deferred.byID[id]?.hasCancelled == true
  }

  /// Runs a request's cancels. If the request is rejected as a whole, nothing changes, and it is checked again later.
  mutating func cancelEarly(
    _ waiting: DeferredRequest, _ stamp: Int64, _ events: inout EventBatch
  ) -> DeferredRequest.Cancels {
    let (command, key) = (waiting.request.command, waiting.request.header.key)
    guard earlyCancels(of: command, waiting.account) != nil else { return .withOrders }
    beginCommand(&events)
    var reply = PackedBytes()
    do throws(Rejection) {
      if case .batchOrders(let batch) = command {
        try run(batch, placesOrders: false, key, stamp, &events, &reply)
        // The mass cancel does not run again, so it must keep the account's earlier requests from placing orders.
        if batch.cancelAll != nil {
          expireDeferred(of: waiting.account, on: waiting.symbol) { $0.place < waiting.place }
        }
      } else if case .cancelReplace(let replace) = command {
        let account = try unlockedTrader(key, for: replace.cancel.account, at: stamp)
        let result = try self.replace(replace, placesOrder: false, account, stamp, &events)
        ReplyCodec.pack(result, at: stamp, into: &reply)
      }
    } catch {
      return .withOrders
    }
    return .done(stamp: stamp, reply: reply[0..<reply.count])
  }

  /// Places the orders of a request whose cancels gave `earlier`, or rejects them with `refusal`. Appends the reply.
  mutating func finish(
    _ request: Request, after earlier: Reply, unless refusal: Rejection?, _ stamp: Int64,
    _ events: inout EventBatch, _ reply: inout PackedBytes
  ) {
    beginCommand(&events)
    let key = request.header.key
    switch (request.command, earlier) {
    case (.batchOrders(let batch), .batch(let cancels, _)):
      finish(batch, after: cancels, unless: refusal, key, stamp, &events, &reply)
    case (.cancelReplace(let replace), .replaced(let replaced)):
      let result = finish(replace, after: replaced, unless: refusal, key, stamp, &events)
      ReplyCodec.pack(.replaced(result), at: stamp, into: &reply)
    default: preconditionFailure("the reply to the cancels belongs to another command")
    }
  }
}
