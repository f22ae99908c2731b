// Exchange+Quarantine: halts a symbol when a command detects inconsistent engine state.
//
// The fault is detected before any change, so the command is rejected without effect. Every replica
// halts the symbol at the same log index, and other symbols keep trading. After investigating, the
// operator sets the symbol to TRADING, or first to CANCEL_ONLY. This is the only rejection that
// changes state: the symbol's status, row and event. A fault found later (by a triggered stop, a
// list leg or the second half of a cancel-replace) ends only that order, and also halts the symbol.
// Not here: unforeseen faults that crash a node twice at the same log index (Node).

import Schema

extension Exchange {
  /// Halts the symbol of a command that hit an engine fault.
  mutating func quarantine(_ command: Command, _ events: inout EventBatch) {
    guard let id = command.tradedSymbol, let symbol = symbols.index(of: id) else { return }
    halt(symbol, after: .engineFault, &events)
  }

  /// Halts the symbol if `reason` is an engine fault.
  mutating func halt(_ symbol: SymbolIndex, after reason: Rejection, _ events: inout EventBatch) {
    guard reason == .engineFault, symbols.states[symbol].status != .halt,
      !injector.has(.faultUnhalted)
    else { return }
    setStatus(symbol, .halt, &events)
  }

  /// Checks the book before an open order is activated.
  func checkActivation(_ admission: OrderAdmission, _ side: Side) throws(Rejection) {
    if injector.has(.activationFault), SymbolTable.id(admission.symbol) == injectedSymbol {
      throw .engineFault
    }
    try checkConsistency(admission, side)
  }

  /// Checks in O(1) that the book is not crossed, and that the best opposite level starts with a
  /// live order whose account has locked funds.
  @inline(__always)
  func checkConsistency(_ admission: OrderAdmission, _ side: Side) throws(Rejection) {
    let state = symbols.states[admission.symbol]
    let (bid, ask) = (state.bids.best, state.asks.best)
    if bid >= 0, ask >= 0, book.levels[bid].price >= book.levels[ask].price {
      throw .engineFault
    }
    let best = side == .buy ? ask : bid
    if best >= 0 {
      let slot = book.levels[best].head
      guard book.levels[best].count > 0, slot >= 0, book.orders[slot].live else {
        throw .engineFault
      }
      let record = book.orders[slot]
      let asset = side == .buy ? state.base : state.quote
      guard record.remaining > 0, record.symbol == admission.symbol,
        shared.ledger.locked(record.account, asset) > 0
      else { throw .engineFault }
    }
    if injector.has(.fault) || injector.has(.faultUnhalted), state.id == injectedSymbol {
      throw .engineFault
    }
  }
}

extension Command {
  /// The symbol that an order command refers to, or `nil` for other commands.
  var tradedSymbol: SymbolID? {
    switch self {
    case .placeOrder(let order): order.symbol
    case .cancelOrder(let cancel): cancel.symbol
    case .cancelAllOrders(let cancel): cancel.symbol
    case .cancelReplace(let replace): replace.cancel.symbol
    case .amendOrder(let amend): amend.symbol
    case .placeOrderList(let list): list.symbol
    case .cancelOrderList(let cancel): cancel.symbol
    default: nil
    }
  }
}
