// DeferredRequests: committed requests that wait for a later entry, behind triggered stops or for lack of budget.
//
// Invariants: the takers of a symbol run in log order. So do the requests of one account on one symbol, except that the
// cancel of open orders never waits. Each waiting request has a row, and no other effect.
// Not here: deadlines, duplicates and replies (Replica's StateMachine).

import Schema
import Wire

/// A request that waits.
package struct DeferredRequest {
  /// The request's log index in the upper half, and its position in that entry in the lower.
  fileprivate let place: UInt128
  fileprivate let account: AccountIndex
  fileprivate let symbol: SymbolIndex
  /// The timestamp of its entry.
  fileprivate let stamp: Int64
  /// The request, as it was logged.
  package let request: Request
  /// Whether a countdown or a mass cancel has overtaken the request, so that it must not run.
  package fileprivate(set) var isExpired = false

  fileprivate var key: [UInt8] {
    var writer = RowKey.start(RowKind.deferredRequest)
    writer.u128(place)
    return writer.bytes
  }

  fileprivate var row: [UInt8] {
    var writer = ByteWriter(capacity: 256)
    writer.u8(RowValues.version)
    writer.i64(stamp)
    CommandCodec.encode(request, into: &writer)
    writer.bool(isExpired)
    return writer.bytes
  }
}

/// The waiting requests. Its dictionaries are never iterated.
struct DeferredRequests {
  fileprivate typealias Ticket = (place: UInt128, symbol: SymbolIndex, id: RequestID)

  fileprivate var byID: [RequestID: DeferredRequest] = [:]
  fileprivate private(set) var bySymbol: [SymbolIndex: ArraySlice<Ticket>] = [:]
  fileprivate private(set) var byAccount: [AccountIndex: [Ticket]] = [:]
  /// The first request of each symbol, in log order.
  fileprivate private(set) var heads: [Ticket] = []

  @inline(__always) var isEmpty: Bool { heads.isEmpty }

  fileprivate mutating func append(_ new: DeferredRequest) {
    let ticket = (place: new.place, symbol: new.symbol, id: new.request.header.requestID)
    if bySymbol[new.symbol] == nil { heads.append(ticket) }
    byID[ticket.id] = new
    bySymbol[new.symbol, default: []].append(ticket)
    byAccount[new.account, default: []].append(ticket)
  }

  fileprivate mutating func remove(head position: Int) -> DeferredRequest {
    guard let old = byID.removeValue(forKey: heads.remove(at: position).id) else {
      preconditionFailure("a queued request is missing")
    }
    bySymbol[old.symbol]?.removeFirst()
    if let next = bySymbol[old.symbol]?.first {
      heads.insert(next, at: heads.partitionPoint { $0.place < next.place })
    } else {
      bySymbol[old.symbol] = nil
    }
    byAccount[old.account]?.removeAll { $0.place == old.place }
    if byAccount[old.account]?.isEmpty == true { byAccount[old.account] = nil }
    return old
  }
}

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
package enum Deferral { case runsNow, waits, queueFull }

extension Exchange {
  /// Whether `deferIfNeeded` can return anything but `runsNow`. O(1).
  @inline(__always)
  package var mayDefer: Bool {
    (work.isUsedUp || !triggers.backlog.isEmpty || !deferred.isEmpty) && isAt(Behaviour.boundedWork)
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
    guard mayDefer, let (account, symbol) = market(of: request.command),
      mustWait(request.command, account, symbol)
    else { return .runsNow }
    // A mass cancel must leave nothing open, but waiting would expose the account's quotes to the stops.
    if request.command.onlyCancelsAll, shared.accounts.openOrderList(account, symbol).count > 0 {
      if (try? canceller(request.header.key, for: AccountTable.id(account), at: stamp)) != nil {
        expireDeferred(of: account, on: symbol, before: .max)
      }
      return .runsNow
    }
    guard deferred.byID.count < work.limits.deferred else { return .queueFull }
    let new = DeferredRequest(
      place: UInt128(index) << 64 | UInt128(position), account: account, symbol: symbol,
      stamp: stamp, request: request)
    deferred.append(new)
    shared.writer.write(new.key, new.row, insteadOf: nil)
    return .waits
  }

  /// Removes and returns the oldest request that can run now. Call it after `passTime`, until it returns `nil`.
  package mutating func takeDeferred(at stamp: Int64) -> DeferredRequest? {
    guard hasBudget, let head = deferred.heads.firstIndex(where: { !hasTriggerWork($0.symbol) })
    else { return nil }
    var old = deferred.remove(head: head)
    shared.writer.write(old.key, nil, insteadOf: old.row)
    if case .batchOrders(let batch) = old.request.command { work.spend(batch.count) }
    work.spend()
    // The countdown may still wait for its turn behind those of other accounts.
    if countdowns.hasExpired(old.account, on: old.symbol, after: old.stamp, by: stamp) {
      old.isExpired = true
    }
    return old
  }

  /// Keeps the account's requests from before `end` from placing orders. `absent` stands for all symbols.
  mutating func expireDeferred(of account: AccountIndex, on symbol: SymbolIndex, before end: Int64)
  {
    for ticket in deferred.byAccount[account] ?? []
    where symbol == .absent || symbol == ticket.symbol {
      guard var new = deferred.byID[ticket.id], !new.isExpired, new.stamp < end else {
        continue
      }
      let old = new.row
      new.isExpired = true
      deferred.byID[ticket.id] = new
      shared.writer.write(new.key, new.row, insteadOf: old)
    }
  }

  private func mustWait(_ command: Command, _ account: AccountIndex, _ symbol: SymbolIndex) -> Bool
  {
    if deferred.byAccount[account]?.contains(where: { $0.symbol == symbol }) == true {
      return !cancelsOpenOrders(command, account)
    }
    guard symbols.states[symbol].status == .trading,
      !hasBudget || hasTriggerWork(symbol) || deferred.bySymbol[symbol] != nil
    else { return false }
    return switch command {
    case .placeOrder(let order): mayTake([order], symbol)
    case .cancelReplace(let replace): mayTake([replace.order], symbol)
    case .placeOrderList(let list): mayTake(Array(list.legs.prefix(1)), symbol)
    case .batchOrders(let batch): mayTake(batch.orders, symbol)
    default: false
    }
  }

  /// Returns whether a command only cancels orders that it names, and all of them are open.
  private func cancelsOpenOrders(_ command: Command, _ account: AccountIndex) -> Bool {
    switch command {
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
        place: try k.u128(), account: account, symbol: symbol, stamp: stamp, request: request,
        isExpired: try v.bool())
      guard stored.key == key, stored.row == value else { throw .invalid("deferred request row") }
      exchange.deferred.append(stored)
    }
  }
}
