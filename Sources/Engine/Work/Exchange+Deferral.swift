// Exchange+Deferral: lets requests wait behind triggered stops or the end of a call, or for lack of budget.
//
// Invariants: the takers of a symbol run in log order, and after all earlier cancels of open orders. The requests of
// one account on one symbol run in log order too, except that such a cancel overtakes any that wait.
// Not here: duplicates (Replica's StateMachine), the cancels of a request whose orders wait (Exchange+EarlyCancels).

import Schema
import Wire

extension Command {
  fileprivate var onlyCancelsAll: Bool {
    switch self {
    case .cancelAllOrders: true
    case .batchOrders(let batch):
      batch.cancelAll != nil && batch.orders.isEmpty && batch.cancels.isEmpty
    default: false
    }
  }

  /// Returns whether a reply has the form that the command's early cancels give.
  fileprivate func hasCancels(like reply: Reply) -> Bool {
    switch (self, reply) {
    case (.batchOrders(let batch), .batch(let cancels, _)):
      cancels.count == batch.count - batch.orders.count
    case (.cancelReplace, .replaced): true
    default: false
    }
  }
}

/// The decision on a request of the current entry.
package enum Deferral: Equatable {
  case runsNow, waits
  /// The request has finished with this reply.
  case answered(Reply)
}

extension Exchange {
  /// Whether `deferIfNeeded` can return anything but `runsNow`. O(1).
  @inline(__always)
  package var mayDefer: Bool {
    (work.isUsedUp || !triggers.backlog.isEmpty || !deferred.isEmpty || !work.uncrossing.isEmpty)
      && isAt(Behaviour.boundedWork)
  }

  /// Returns whether a request with this id waits.
  @inline(__always)
  package func isDeferred(_ id: RequestID) -> Bool { !deferred.isEmpty && deferred.byID[id] != nil }

  /// Returns the deadline of the waiting request with this id, if any.
  package func deadline(ofDeferred id: RequestID) -> Int64? {
    deferred.byID[id]?.request.header.deadline
  }

  /// Stores a request if it must wait. `position` is its place in the entry at `index`.
  package mutating func deferIfNeeded(
    _ request: Request, index: UInt64, position: Int, stamp: Int64, _ events: inout EventBatch
  ) -> Deferral {
    let command = request.command
    guard mayDefer, let (account, symbol) = market(of: command) else { return .runsNow }
    let isUrgent = isUrgent(command, account, symbol)
    let isHeld = isHeld(command, account, symbol)
    guard isHeld || !isUrgent && mustFollow(command, account, symbol) else {
      if isUrgent { overtake(with: request, at: .max, stamp) }
      return .runsNow
    }
    var new = DeferredRequest(
      place: UInt128(index) << 64 | UInt128(position), account: account, symbol: symbol,
      isUrgent: isUrgent, stamp: stamp, request: request,
      prices: isAt(Behaviour.earlyCancels) ? pricesForNewStops(symbol) : nil)
    if !isUrgent, let cancels = earlyCancels(of: command, account) {
      new.cancels = self.isHeld(cancels, account, symbol) ? .due : cancelEarly(new, stamp, &events)
      // The orders may have crossed only those that are now cancelled.
      if new.hasCancelled, !isHeld, !mustFollow(command, account, symbol) {
        return .answered(apply(new, stamp: stamp, &events))
      }
    }
    if let refusal = refusal(toQueue: new) {
      var reply = PackedBytes()
      apply(new, unless: refusal, stamp, &events, &reply)
      return .answered(Self.decoded(reply[0..<reply.count], at: stamp))
    }
    deferred.append(new)
    if !injector.has(.deferralUnstored) {
      DeferredRequest.store(new, insteadOf: nil, &shared.writer)
    }
    return .waits
  }

  private func refusal(toQueue new: DeferredRequest) -> Rejection? {
    // Waiting orders must not keep a cancel out.
    let factor = new.isUrgent || new.cancels == .due ? 2 : 1
    if deferred.count >= factor * work.limits.deferred { return .waitingRequestsFull }
    let own = deferred.byAccount[new.account]?.count ?? 0
    return own >= factor * work.limits.deferredPerAccount ? .tooManyWaitingRequests : nil
  }

  /// Removes and returns the oldest request that can run now. Call it after `passTime`, until it returns `nil`.
  package mutating func takeDeferred(at stamp: Int64, _ events: inout EventBatch)
    -> DeferredRequest?
  {
    while !deferred.isEmpty, hasBudget,
      let head = nextHead(isUrgent: true) ?? nextHead(isUrgent: false)
    {
      var old = deferred.remove(head: head)
      if case .batchOrders(let batch) = old.request.command { work.spend(batch.count) }
      work.spend()
      let isInTime = stamp <= old.request.header.deadline
      if old.cancels == .due {
        let cancels = isInTime && !old.isExpired ? cancelEarly(old, stamp, &events) : .withOrders
        change(old) { $0.cancels = cancels }
        continue
      }
      DeferredRequest.store(nil, insteadOf: old, &shared.writer)
      if old.isUrgent, isInTime { overtake(with: old.request, at: old.place, stamp) }
      // The countdown may still wait for its turn behind those of other accounts.
      if !old.isUrgent,
        countdowns.hasExpired(old.account, on: old.symbol, after: old.stamp, by: stamp)
      {
        old.isExpired = true
      }
      return old
    }
    return nil
  }

  /// Applies a request that has waited. Its deadline still holds, because a node may have reported it as expired.
  package mutating func apply(
    _ waiting: DeferredRequest, stamp: Int64, _ events: inout EventBatch, reply: inout PackedBytes
  ) {
    let refusal: Rejection? =
      stamp > waiting.request.header.deadline
      ? .deadlinePassed : waiting.isExpired ? .overtakenByCancel : nil
    apply(waiting, unless: refusal, stamp, &events, &reply)
  }

  /// Applies a request that has waited, and returns the decoded reply.
  package mutating func apply(_ waiting: DeferredRequest, stamp: Int64, _ events: inout EventBatch)
    -> Reply
  {
    var reply = PackedBytes()
    apply(waiting, stamp: stamp, &events, reply: &reply)
    return Self.decoded(reply[0..<reply.count], at: stamp)
  }

  private mutating func apply(
    _ waiting: DeferredRequest, unless refusal: Rejection?, _ stamp: Int64,
    _ events: inout EventBatch, _ reply: inout PackedBytes
  ) {
    deferred.arrivalPrices = waiting.prices
    defer { deferred.arrivalPrices = nil }
    if case .done(let time, let earlier) = waiting.cancels {
      finish(
        waiting.request, after: Self.decoded(earlier, at: time), unless: refusal, stamp, &events,
        &reply)
    } else if let refusal {
      ReplyCodec.pack(rejected: refusal, into: &reply)
    } else {
      apply(inEntry: waiting.request, stamp: stamp, &events, reply: &reply)
    }
  }

  /// Changes a request that still waits.
  private mutating func change(_ old: DeferredRequest, _ body: (inout DeferredRequest) -> Void) {
    var new = old
    body(&new)
    deferred.byID[new.request.header.requestID] = new
    DeferredRequest.store(new, insteadOf: old, &shared.writer)
  }

  private func nextHead(isUrgent: Bool) -> Int? {
    deferred.heads.firstIndex {
      $0.queue.isUrgent == isUrgent && !isUncrossing($0.queue.symbol)
        && (isUrgent || !hasTriggerWork($0.queue.symbol))
    }
  }

  /// Expires the account's earlier requests if this one is a mass cancel. It must leave nothing open, but following
  /// them would expose the account's quotes to the stops.
  private mutating func overtake(with request: Request, at place: UInt128, _ stamp: Int64) {
    guard request.command.onlyCancelsAll, let (account, symbol) = market(of: request.command),
      (try? canceller(request.header.key, for: shared.accounts.id(account), at: stamp)) != nil
    else { return }
    expireDeferred(of: account, on: symbol) { $0.place < place }
  }

  /// Keeps the account's earlier requests from placing orders. `absent` stands for all symbols.
  mutating func expireDeferred(
    of account: AccountIndex, on symbol: SymbolIndex, where isEarlier: (DeferredRequest) -> Bool
  ) {
    for ticket in deferred.byAccount[account] ?? []
    where !ticket.queue.isUrgent && (symbol == .absent || symbol == ticket.queue.symbol) {
      guard let old = deferred.byID[ticket.id], !old.isExpired, isEarlier(old) else { continue }
      change(old) { $0.isExpired = true }
    }
  }

  /// Returns whether a command must wait for the end of a call or for budget, even if it only cancels.
  private func isHeld(_ command: Command, _ account: AccountIndex, _ symbol: SymbolIndex) -> Bool {
    waitsForAuction(command, account, symbol) || !hasBudget && isLarge(command, account, symbol)
  }

  /// Returns whether a command may cost much more than an order, even without a trade.
  private func isLarge(_ command: Command, _ account: AccountIndex, _ symbol: SymbolIndex) -> Bool {
    var hasManyOrders: Bool {
      shared.accounts.openOrderList(account, symbol).count > work.limits.entry / 100
    }
    return switch command {
    case .uncross: true
    case .cancelAllOrders: hasManyOrders
    case .batchOrders(let batch): batch.cancelAll != nil && hasManyOrders
    default: false
    }
  }

  /// Returns whether a command must wait for earlier requests or stops.
  private func mustFollow(_ command: Command, _ account: AccountIndex, _ symbol: SymbolIndex)
    -> Bool
  {
    guard !injector.has(.takerOvertakes) else { return false }
    let own = (deferred.byAccount[account] ?? []).lazy.filter { $0.queue.symbol == symbol }
    // Requests expire oldest first. An expired one changes nothing, so the next quote need not wait for it.
    if let last = own.last,
      !isAt(Behaviour.earlyCancels) || deferred.byID[last.id]?.isExpired != true
        || own.contains(where: \.queue.isUrgent)
    {
      return true
    }
    let takersWait = deferred.queues[.init(symbol: symbol)] != nil
    guard symbols.states[symbol].status == .trading,
      !hasBudget || hasTriggerWork(symbol) || takersWait
    else { return false }
    // A stop or a pending leg would be activated ahead of the waiting takers.
    let queuesStops = takersWait && isAt(Behaviour.earlyCancels) && !injector.has(.stopOvertakes)
    func follows(_ orders: [PlaceOrder]) -> Bool {
      queuesStops && orders.contains(where: \.type.waitsForPrice) || mayTake(orders, symbol)
    }
    return switch command {
    case .placeOrder(let order): follows([order])
    case .cancelReplace(let replace): follows([replace.order])
    case .placeOrderList(let list): queuesStops || follows(Array(list.legs.prefix(1)))
    case .batchOrders(let batch): follows(batch.orders)
    default: false
    }
  }

  /// Returns whether an item of a batch would trade ahead of triggered stops.
  func overtakesStops(_ order: PlaceOrder) -> Bool {
    guard isAt(Behaviour.protectedStops), let symbol = symbols.index(of: order.symbol) else {
      return false
    }
    return symbols.states[symbol].status == .trading && hasTriggerWork(symbol)
      && mayTake([order], symbol)
  }

  /// Returns whether a command ends a call, or only cancels orders that are open or waiting.
  private func isUrgent(_ command: Command, _ account: AccountIndex, _ symbol: SymbolIndex) -> Bool
  {
    if command.onlyCancelsAll {
      // The account's orders may all be waiting, since their cancels have run early.
      return shared.accounts.openOrderList(account, symbol).count > 0
        || isAt(Behaviour.earlyCancels)
          && deferred.byAccount[account]?.contains { $0.queue == .init(symbol: symbol) } == true
    }
    return switch command {
    case .uncross: true
    case .cancelOrder(let cancel): (try? find(cancel, account)) != nil
    case .cancelOrderList(let cancel): (try? find(cancel, account)) != nil
    case .batchOrders(let batch):
      batch.orders.isEmpty && batch.cancelAll == nil
        && batch.cancels.allSatisfy { (try? find($0, account)) != nil }
    default: false
    }
  }

  /// Returns whether an order may trade on entry, with the book or with an earlier one of `orders`.
  private func mayTake(_ orders: [PlaceOrder], _ symbol: SymbolIndex) -> Bool {
    for (position, order) in orders.enumerated() {
      if order.type == .market { return true }
      guard order.type == .limit, order.conditional.peg != .primary else { continue }
      if order.conditional.peg == .market
        || book.nextMaker(bestOpposite(order.side, symbol), for: order.side, limit: order.price)
          >= 0
        || orders[..<position].contains(where: {
          $0.side != order.side && Self.crosses(order.side, limit: order.price, price: $0.price)
        })
      {
        return true
      }
    }
    return false
  }

  /// Returns the account and the symbol of a trading command, if both exist.
  private func market(of command: Command) -> (AccountIndex, SymbolIndex)? {
    let ids: (AccountID, SymbolID)
    switch command {
    case .placeOrder(let order): ids = (order.account, order.symbol)
    case .cancelOrder(let cancel): ids = (cancel.account, cancel.symbol)
    case .cancelAllOrders(let cancel): ids = (cancel.account, cancel.symbol)
    case .cancelReplace(let replace): ids = (replace.cancel.account, replace.cancel.symbol)
    case .amendOrder(let amend): ids = (amend.account, amend.symbol)
    case .placeOrderList(let list): ids = (list.account, list.symbol)
    case .cancelOrderList(let cancel): ids = (cancel.account, cancel.symbol)
    case .batchOrders(let batch): ids = (batch.account, batch.symbol)
    case .uncross(let uncross):
      return symbols.index(of: uncross.symbol).map { (AccountTable.custody, $0) }
    default: return nil
    }
    guard let account = shared.accounts.index(of: ids.0), let symbol = symbols.index(of: ids.1)
    else { return nil }
    return (account, symbol)
  }

  mutating func loadDeferred(_ rows: any RowReader) throws {
    var values: [(place: UInt128, bytes: [UInt8], chunks: Int)] = []
    try each(rows, RowKind.deferredRequest) { _, key, value, _ throws(WireError) in
      var reader = ByteReader(key)
      try reader.keyStart(RowKind.deferredRequest)
      let place = try reader.u128()
      if values.last?.place != place { values.append((place, [], 0)) }
      guard key == DeferredRequest.key(place, chunk: values[values.count - 1].chunks) else {
        throw .invalid("deferred request row")
      }
      values[values.count - 1].bytes += value
      values[values.count - 1].chunks += 1
    }
    for (place, bytes, _) in values { deferred.append(try deferredRequest(at: place, bytes)) }
  }

  private func deferredRequest(at place: UInt128, _ value: [UInt8]) throws(WireError)
    -> DeferredRequest
  {
    var v = ByteReader(value)
    let version = try v.rowVersion(upTo: 2)
    let (stamp, request) = (try v.i64(), try CommandCodec.decode(&v))
    guard let (account, symbol) = market(of: request.command),
      !isDeferred(request.header.requestID)
    else { throw .invalid("deferred request row") }
    var stored = DeferredRequest(
      place: place, account: account, symbol: symbol, isUrgent: try v.bool(), stamp: stamp,
      request: request, isExpired: try v.bool())
    if version > 1 { stored.prices = try StopPrices(low: v.i64(), high: v.i64()) }
    if v.left > 0, !stored.isUrgent {
      stored.cancels = try v.bool() ? .done(stamp: v.i64(), reply: Array(v.raw(v.left))) : .due
    }
    if case .done(let time, let reply) = stored.cancels {
      guard request.command.hasCancels(like: try ReplyCodec.decode(reply, at: time)) else {
        throw .invalid("deferred request row")
      }
    }
    guard stored.value == value else { throw .invalid("deferred request row") }
    return stored
  }
}
