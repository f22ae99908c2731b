// Exchange+Prefetch: prefetches the memory that upcoming commands will access.
//
// It makes three passes over the same commands: the records that they name, the records that those
// refer to, and the neighbours of orders likely to be removed. Each pass uses data that the
// previous one loaded into the cache.
// Invariant: prefetching changes no state or result, so a wrong guess only costs time.
// Not here: choosing the upcoming commands (Replica).

import Schema

extension Exchange {
  /// The maximum number of commands to prefetch at once.
  public static let prefetchDistance = 32

  /// The orders likely to be removed from the book.
  private struct LikelyRemovals: ~Copyable {
    var slots = InlineArray<32, Int32>(repeating: -1)
    var count = 0

    /// The predicted next maker for the symbol and side of the most recent taker.
    var symbol: SymbolIndex = .absent
    var side = Side.buy
    var maker: Int32 = -1

    mutating func add(_ slot: Int32) {
      guard count < Exchange.prefetchDistance, slot >= 0 else { return }
      slots[count] = slot
      count += 1
    }
  }

  /// Prefetches the state needed by the requests at `positions`, which are about to be applied.
  public func prefetch(_ batch: borrowing RequestBatch, _ positions: Range<Int>) {
    var placed: Int64 = 0
    for position in positions {
      let index = Int(batch.items[position].index)
      shared.accounts.prefetch(key: batch.items[position].header.key)
      switch batch.items[position].column {
      case .place: prefetchRecords(batch.orders[index], batch.fingerprints[index], &placed)
      case .cancel: prefetchRecords(batch.cancels[index])
      case .other: break
      }
    }
    var leaving = LikelyRemovals()
    for position in positions {
      let index = Int(batch.items[position].index)
      switch batch.items[position].column {
      case .place: prefetchDetails(batch.orders[index], &leaving)
      case .cancel: prefetchDetails(batch.cancels[index], &leaving)
      case .other: break
      }
    }
    for i in 0..<leaving.count {
      let slot = leaving.slots[i]
      book.orders.prefetchNeighbours(slot)
      clientIDs.prefetch(book.orders[detail: slot].fingerprint)
    }
  }

  /// Prefetches the index entries that the items of a batch will look up.
  func prefetch(_ batch: BatchOrders) {
    for cancel in batch.cancels { prefetchRecords(cancel) }
    var placed: Int64 = 0
    for order in batch.orders {
      let fingerprint = ShortText.fingerprint(order.account, order.symbol, order.clientOrderID)
      prefetchRecords(order, fingerprint, &placed)
    }
  }

  /// First pass: prefetches the account's records. Returns the symbol's index if both exist.
  @inline(__always)
  private func prefetchRecords(_ symbol: SymbolID, _ account: AccountID) -> SymbolIndex? {
    guard let symbol = symbols.index(of: symbol), let account = shared.accounts.index(of: account)
    else {
      return nil
    }
    shared.accounts.states.prefetch(account.value)
    shared.ledger.prefetch(account)
    return symbol
  }

  @inline(__always)
  private func prefetchRecords(
    _ order: PlaceOrder, _ fingerprint: UInt64, _ placed: inout Int64
  ) {
    guard let symbol = prefetchRecords(order.symbol, order.account) else { return }
    let next = OrderID(symbols.states[symbol].counters.nextOrder &+ placed)
    placed += 1
    book.orders.prefetch(new: next, symbol, fingerprint: fingerprint)
    clientIDs.prefetch(fingerprint)
  }

  @inline(__always)
  private func prefetchRecords(_ cancel: CancelOrder) {
    guard let symbol = prefetchRecords(cancel.symbol, cancel.account) else { return }
    if let id = cancel.orderID { book.orders.prefetch(symbol, id) }
  }

  /// Second pass: prefetches the account's open orders on the symbol and both balances.
  @inline(__always)
  private func prefetchDetails(_ symbol: SymbolID, _ account: AccountID) -> SymbolIndex? {
    guard let symbol = symbols.index(of: symbol), let account = shared.accounts.index(of: account)
    else {
      return nil
    }
    shared.accounts.prefetchOpenOrders(account, symbol)
    shared.ledger.prefetch(account, symbols.states[symbol].base)
    shared.ledger.prefetch(account, symbols.states[symbol].quote)
    return symbol
  }

  @inline(__always)
  private func prefetchDetails(_ order: PlaceOrder, _ leaving: inout LikelyRemovals) {
    guard let symbol = prefetchDetails(order.symbol, order.account) else { return }
    let best = bestOpposite(order.side, symbol)
    guard best >= 0,
      Self.crosses(order.side, limit: order.price, price: book.levels[best].price)
    else { return }
    if leaving.symbol == symbol, leaving.side == order.side, leaving.maker >= 0 {
      leaving.maker = book.orders[leaving.maker].newer
    } else {
      leaving.symbol = symbol
      leaving.side = order.side
      leaving.maker = book.levels[best].head
    }
    book.orders.prefetch(order: leaving.maker)
    leaving.add(leaving.maker)
  }

  @inline(__always)
  private func prefetchDetails(_ cancel: CancelOrder, _ leaving: inout LikelyRemovals) {
    guard let symbol = prefetchDetails(cancel.symbol, cancel.account) else { return }
    guard let id = cancel.orderID else { return }
    let slot = book.orders.guess(symbol, id)
    book.orders.prefetch(order: slot)
    leaving.add(slot)
  }
}
