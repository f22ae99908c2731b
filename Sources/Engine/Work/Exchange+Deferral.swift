// Exchange+Deferral: lets requests wait behind triggered stops or the end of a call, or for lack of budget.
//
// Invariants: the takers of a symbol run in log order, and after all earlier cancels of open orders. The requests of
// one account on one symbol run in log order too, except that such a cancel overtakes any that wait.
// Not here: deadlines, duplicates and replies (Replica's StateMachine).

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
}

/// The decision on a request of the current entry.
package enum Deferral: Equatable {
  case runsNow, waits
  case rejected(Rejection)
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
    _ request: Request, index: UInt64, position: Int, stamp: Int64
  ) -> Deferral {
    let command = request.command
    guard mayDefer, let (account, symbol) = market(of: command) else { return .runsNow }
    let isUrgent = isUrgent(command, account, symbol)
    let waits =
      waitsForAuction(command, account, symbol) || !hasBudget && isLarge(command, account, symbol)
      || !isUrgent && mustFollow(command, account, symbol) && !injector.has(.takerOvertakes)
    guard waits else {
      if isUrgent { overtake(with: request, at: .max, stamp) }
      return .runsNow
    }
    // Waiting orders must not keep a cancel out.
    let factor = isUrgent ? 2 : 1
    guard deferred.count < factor * work.limits.deferred else {
      return .rejected(.waitingRequestsFull)
    }
    guard deferred.byAccount[account]?.count ?? 0 < factor * work.limits.deferredPerAccount else {
      return .rejected(.tooManyWaitingRequests)
    }
    let new = DeferredRequest(
      place: UInt128(index) << 64 | UInt128(position), account: account, symbol: symbol,
      isUrgent: isUrgent, stamp: stamp, request: request)
    deferred.append(new)
    if !injector.has(.deferralUnstored) { shared.writer.write(new.key, new.row, insteadOf: nil) }
    return .waits
  }

  /// Removes and returns the oldest request that can run now. Call it after `passTime`, until it returns `nil`.
  package mutating func takeDeferred(at stamp: Int64) -> DeferredRequest? {
    guard !deferred.isEmpty, hasBudget,
      let head = nextHead(isUrgent: true) ?? nextHead(isUrgent: false)
    else { return nil }
    var old = deferred.remove(head: head)
    shared.writer.write(old.key, nil, insteadOf: old.row)
    if case .batchOrders(let batch) = old.request.command { work.spend(batch.count) }
    work.spend()
    if old.isUrgent, stamp <= old.request.header.deadline {
      overtake(with: old.request, at: old.place, stamp)
    }
    // The countdown may still wait for its turn behind those of other accounts.
    if !old.isUrgent,
      countdowns.hasExpired(old.account, on: old.symbol, after: old.stamp, by: stamp)
    {
      old.isExpired = true
    }
    return old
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
      guard var new = deferred.byID[ticket.id], !new.isExpired, isEarlier(new) else {
        continue
      }
      let old = new.row
      new.isExpired = true
      deferred.byID[ticket.id] = new
      shared.writer.write(new.key, new.row, insteadOf: old)
    }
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
    if deferred.byAccount[account]?.contains(where: { $0.queue.symbol == symbol }) == true {
      return true
    }
    guard symbols.states[symbol].status == .trading,
      !hasBudget || hasTriggerWork(symbol) || deferred.queues[.init(symbol: symbol)] != nil
    else { return false }
    return switch command {
    case .placeOrder(let order): mayTake([order], symbol)
    case .cancelReplace(let replace): mayTake([replace.order], symbol)
    case .placeOrderList(let list): mayTake(Array(list.legs.prefix(1)), symbol)
    case .batchOrders(let batch): mayTake(batch.orders, symbol)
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

  /// Returns whether a command ends a call, or only cancels orders that are open.
  private func isUrgent(_ command: Command, _ account: AccountIndex, _ symbol: SymbolIndex) -> Bool
  {
    if command.onlyCancelsAll { return shared.accounts.openOrderList(account, symbol).count > 0 }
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
    try each(rows, RowKind.deferredRequest) { exchange, key, value, _ throws(WireError) in
      var (k, v) = (ByteReader(key), ByteReader(value))
      try k.keyStart(RowKind.deferredRequest)
      try v.rowVersion()
      let (stamp, request) = (try v.i64(), try CommandCodec.decode(&v))
      guard let (account, symbol) = exchange.market(of: request.command),
        !exchange.isDeferred(request.header.requestID)
      else { throw .invalid("deferred request row") }
      let stored = DeferredRequest(
        place: try k.u128(), account: account, symbol: symbol, isUrgent: try v.bool(), stamp: stamp,
        request: request,
        isExpired: try v.bool())
      guard stored.key == key, stored.row == value else { throw .invalid("deferred request row") }
      exchange.deferred.append(stored)
    }
  }
}
