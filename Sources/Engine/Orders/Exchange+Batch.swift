// Exchange+Batch: runs the cancels and then the orders of a batch.
//
// Invariants: each item has the effect, events and reply of the single command, except that the
// orders share the limits on matches and listed fills, and a mass quote keeps the open orders that it repeats.
// A batch that is rejected as a whole changes nothing.
// No order waits by itself. If an earlier one has left stops for the next entry, an item that would trade is rejected.
// Not here: the rules for an item (Exchange+Cancels, Exchange+Orders), batches that wait (Exchange+EarlyCancels).

import Schema
import Wire

extension Exchange {
  /// Runs a batch, or only its cancels, and appends the reply.
  mutating func run(
    _ batch: BatchOrders, placesOrders: Bool = true, _ key: KeyID, _ stamp: Int64,
    _ events: inout EventBatch, _ reply: inout PackedBytes
  ) throws(Rejection) {
    let account = try check(batch, key, stamp)
    prefetch(batch)
    ReplyCodec.pack(headOf: batch, listsOrders: placesOrders, into: &reply)
    let spared = spared(by: batch, account, stamp)
    if let id = batch.cancelAll {
      let all = CancelAllOrders(
        account: batch.account, symbol: batch.symbol, cancelClientOrderID: id)
      do {
        let cancelled = try cancelAll(all, sparing: spared, account, stamp, &events)
        ReplyCodec.pack(cancelled, at: stamp, into: &reply)
      } catch {
        reject(itemOf: batch, error, stamp, &events, &reply)
      }
    }
    for cancel in batch.cancels {
      self.cancel(item: cancel, of: batch, key, stamp, &events, &reply)
    }
    if placesOrders {
      placeOrders(of: batch, sparing: spared, account, key, stamp, &events, &reply)
    }
  }

  /// Runs the rest of a batch whose cancels gave `earlier`, and appends the whole reply.
  mutating func finish(
    _ batch: BatchOrders, after earlier: [Reply], unless refusal: Rejection?, _ key: KeyID,
    _ stamp: Int64, _ events: inout EventBatch, _ reply: inout PackedBytes
  ) {
    ReplyCodec.pack(headOf: batch, listsOrders: true, into: &reply)
    for (position, result) in earlier.enumerated() {
      // The order may have been waiting itself.
      if refusal == nil, batch.cancelAll == nil, result == .rejected(.orderUnknown) {
        cancel(item: batch.cancels[position], of: batch, key, stamp, &events, &reply)
      } else {
        ReplyCodec.pack(result, at: stamp, into: &reply)
      }
    }
    guard let account = shared.accounts.index(of: batch.account) else {
      preconditionFailure("the account of a waiting batch is missing")
    }
    // The cancels have left these open, so the reply reports them even if it rejects the other orders.
    let spared = batch.cancelAll == nil ? [] : repeated(by: batch, account)
    placeOrders(of: batch, sparing: spared, unless: refusal, account, key, stamp, &events, &reply)
  }

  /// Returns the open orders that a mass quote keeps.
  private func spared(by batch: BatchOrders, _ account: AccountIndex, _ stamp: Int64) -> [OrderID] {
    guard batch.cancelAll != nil, isAt(Behaviour.repeatedCancels),
      !shared.accounts.isLocked(account), !lacksTradeLevel(account, stamp)
    else { return [] }
    return repeated(by: batch, account)
  }

  private func repeated(by batch: BatchOrders, _ account: AccountIndex) -> [OrderID] {
    var spared: [OrderID] = []
    for order in batch.orders {
      if let open = repeated(by: order, account), !spared.contains(open.id) {
        spared.append(open.id)
      }
    }
    return spared
  }

  private mutating func cancel(
    item cancel: CancelOrder, of batch: BatchOrders, _ key: KeyID, _ stamp: Int64,
    _ events: inout EventBatch, _ reply: inout PackedBytes
  ) {
    activationsRun = 0
    do {
      try dispatch(cancel, key, stamp, &events, &reply)
    } catch {
      reject(itemOf: batch, error, stamp, &events, &reply)
    }
  }

  private mutating func placeOrders(
    of batch: BatchOrders, sparing spared: [OrderID], unless refusal: Rejection? = nil,
    _ account: AccountIndex, _ key: KeyID,
    _ stamp: Int64, _ events: inout EventBatch, _ reply: inout PackedBytes
  ) {
    var spared = spared
    var listable = (fills: Self.fillsPerReplyMax, preventions: Self.fillsPerReplyMax)
    for order in batch.orders {
      // An earlier item may have closed the order, whose id is then rejected as a duplicate.
      if !spared.isEmpty, let open = repeated(by: order, account),
        let at = spared.firstIndex(of: open.id)
      {
        spared.remove(at: at)
        let counts = shared.accounts.states[account].windows.counts(at: stamp)
        ReplyCodec.pack(
          .placed(Placed(order: open, fills: [], counts: counts)), at: stamp, into: &reply)
        continue
      }
      if let refusal {
        ReplyCodec.pack(rejected: refusal, into: &reply)
        continue
      }
      activationsRun = 0
      do {
        try place(item: order, &listable, key, stamp, &events, &reply)
      } catch {
        reject(itemOf: batch, error, stamp, &events, &reply)
      }
    }
  }

  /// Runs the checks that apply to the batch as a whole, and returns the account's index.
  private func check(
    _ batch: BatchOrders, _ key: KeyID, _ stamp: Int64
  ) throws(Rejection) -> AccountIndex {
    guard isAt(Behaviour.batchOrders) else { throw .behaviourRefused }
    let account = try trader(key, for: batch.account, at: stamp)
    guard symbols.index(of: batch.symbol) != nil else { throw .symbolUnknown }
    guard batch.count > 0, max(batch.cancels.count, batch.orders.count) <= BatchOrders.itemsMax,
      batch.cancelAll == nil || batch.cancels.isEmpty,
      batch.cancels.allSatisfy({ $0.account == batch.account && $0.symbol == batch.symbol }),
      batch.orders.allSatisfy({ $0.account == batch.account && $0.symbol == batch.symbol })
    else { throw .combinationNotSupported }
    return account
  }

  /// Returns the account's open order that has the client order id and the terms of `order`, and is in no list.
  /// Returns `nil` in a market that takes no orders.
  private func repeated(by order: PlaceOrder, _ account: AccountIndex) -> OrderView? {
    guard let symbol = symbols.index(of: order.symbol), symbols.states[symbol].status.takesOrders,
      let slot = try? find(nil, order.clientOrderID, order.account, order.symbol, account)
    else { return nil }
    let open = book.orders.view(slot)
    // The engine sets the price of a pegged order, and of a triggered stop-market order.
    let isAsSent = open.extras.terms.peg == .none && open.type.working != .market
    let price = isAsSent ? open.price : open.extras.sentPrice
    let mode = order.selfTradePrevention ?? symbols.states[symbol].selfTrade.standard
    let hasTime = order.type == .limit || order.type.working == .limit
    guard open.extras.list == .none, open.extras.terms == order.conditional,
      (open.side, open.type, price, open.quantity) == (
        order.side, order.type, order.price, order.quantity
      ),
      open.quoteOrderQuantity == order.quoteOrderQuantity, open.selfTradePrevention == mode,
      !hasTime || open.timeInForce == order.timeInForce,
      (open.strategyID, open.strategyType) == (order.strategyID, order.strategyType)
    else { return nil }
    return open
  }

  /// Places one order. `listable` is the number of fills and prevented matches that the batch's
  /// reply can still list, which keeps the reply within `ReplyCodec.bytesMax`.
  private mutating func place(
    item order: PlaceOrder, _ listable: inout (fills: Int, preventions: Int), _ key: KeyID,
    _ stamp: Int64, _ events: inout EventBatch, _ reply: inout PackedBytes
  ) throws(Rejection) {
    let account = try unlockedTrader(key, for: order.account, at: stamp)
    beginOrder(on: order.symbol, stamp, &events)
    if !triggers.backlog.isEmpty, overtakesStops(order) { throw .stopsUnfinished }
    var view = OrderView.blank
    let fingerprint = ShortText.fingerprint(order.account, order.symbol, order.clientOrderID)
    let placed = try place(order, fingerprint, account, stamp, &events, into: &view)
    while fills.count > listable.fills { _ = fills.popLast() }
    while preventions.count > listable.preventions { _ = preventions.popLast() }
    listable.fills -= fills.count
    listable.preventions -= preventions.count
    ReplyCodec.pack(
      placed: &view, isPlain: placed.isPlain, placed.counts, fills, preventions, at: stamp,
      into: &reply)
  }

  private mutating func reject(
    itemOf batch: BatchOrders, _ reason: Rejection, _ stamp: Int64, _ events: inout EventBatch,
    _ reply: inout PackedBytes
  ) {
    if activationsRun > 0 { report(stamp, &events) }
    if let symbol = symbols.index(of: batch.symbol) { halt(symbol, after: reason, &events) }
    ReplyCodec.pack(rejected: reason, into: &reply)
  }
}
