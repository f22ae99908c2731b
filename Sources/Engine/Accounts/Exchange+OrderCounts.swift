// Exchange+OrderCounts: makes the order rate limits bound the history that an account can write without paying for it.
//
// Invariants: only an account's own commands and orders raise its counts. A count never interrupts an order, so it can
// exceed its limit. Nothing here applies below `Behaviour.countedWrites`.
// Not here: counting an order and checking the limits (Exchange+Orders), the windows (OrderWindows).

import Schema

extension Exchange {
  /// The amendments of one order that do not count.
  private static let freeAmendments: UInt16 = 2
  /// The amount by which amendments, transfers and settings may exceed the daily limit, so that orders cannot crowd
  /// them out.
  private static let dailyReserve = 10_000

  /// Returns the quote amount from which a trade is worth its rows. It is half of the minimum order value, because an
  /// order of that value can fill at a better price. A symbol without a minimum borrows one.
  @inline(__always)
  private func realValue(_ symbol: SymbolIndex) -> Int64 {
    let own = symbols.states[symbol].filters.minNotional
    return max(1, (own > 0 ? own : symbols.lowestMinNotional(symbols.states[symbol].quote)) / 2)
  }

  /// Lowers the counts for each order whose executed value reaches `realValue` with this trade. `taker` is an account,
  /// and `takerQuote` its order's executed value before the trade.
  @inline(__always)
  mutating func creditFills(
    _ taker: AccountIndex, _ takerQuote: Int64, _ maker: Int32, _ quote: Int64, _ fees: TradeFees,
    _ stamp: Int64
  ) {
    let (symbol, account) = (book.orders[maker].symbol, book.orders[maker].account)
    let (least, makerQuote) = (realValue(symbol), book.orders.view(maker).executedQuote)
    guard min(takerQuote, makerQuote) < least, !areRelated(taker, account) else { return }
    // Otherwise two customers could trade for nothing, and only the daily limit would stop them.
    let isPaid = fees.earns()
    if takerQuote < least, quote >= least - takerQuote {
      shared.accounts.countFirstFill(taker, isMaker: false, lowersDay: isPaid, at: stamp)
    }
    if makerQuote < least, quote >= least - makerQuote {
      shared.accounts.countFirstFill(account, isMaker: true, lowersDay: isPaid, at: stamp)
    }
  }

  /// Counts a new iceberg's further slices if their trades would cost next to nothing. Counting them when they trade
  /// would let one customer use up the limit of another. `admitted` is the order's price, or `nil` for a pending leg.
  @inline(never)
  mutating func countSlices(
    of order: PlaceOrder, quantity: Int64, admitted: Int64?, _ account: AccountIndex,
    _ symbol: SymbolIndex, _ stamp: Int64
  ) {
    let slice = order.conditional.icebergQuantity
    guard isAt(Behaviour.countedWrites), slice > 0, quantity > slice else { return }
    let further = UInt32(clamping: (quantity - 1) / slice)
    var price: Int64? = order.price
    if order.conditional.peg != .none {
      price =
        (order.type.waitsForPrice ? nil : admitted) ?? symbols.referencePrice(symbol, at: stamp)
    }
    let unit = symbols.states[symbol].baseUnit
    let value = price.flatMap { Amounts.scaled($0, times: slice, over: unit) } ?? .max
    let isSmall = value < realValue(symbol)
    guard isSmall || !chargesCommission(symbol, order.side) else { return }
    shared.accounts.addCounts(
      OrderCounts(in10Seconds: isSmall ? further : 0, inDay: further), account, at: stamp)
  }

  /// Returns whether customers without rates of their own pay for a trade with an order on `side`.
  private func chargesCommission(_ symbol: SymbolIndex, _ side: Side) -> Bool {
    let terms = commission(.operator, symbol, nil)
    return symbols.states[symbol].usesTiers
      || terms.rates(side).maker + terms.rates(side.opposite).taker > 0
  }

  // MARK: Other commands

  /// Counts an amendment that has passed all other checks, unless it is one of the order's first.
  mutating func countAmendment(of slot: Int32, _ stamp: Int64) throws(Rejection) {
    guard book.orders[view: slot].extras.amendments >= Self.freeAmendments,
      isAt(Behaviour.countedWrites)
    else { return }
    guard hasReserve(book.orders[slot].account, stamp) else { throw .tooManyOrdersDay }
    charge(book.orders[slot].account, stamp)
  }

  private func hasReserve(_ account: AccountIndex, _ stamp: Int64) -> Bool {
    let state = shared.accounts.states[account]
    return Int(state.windows.counts(at: stamp).inDay) < Int(state.limits.perDay) + Self.dailyReserve
  }

  /// Returns the account whose daily count pays for a command that a customer can repeat at will, or `nil` for any
  /// other command. Throws if that count is used up. Commands that secure an account never count. Closing a listen key
  /// needs no signature, so counting it would also let anybody who knows an API key stop the account's trading.
  func payer(of command: Command, _ key: KeyID, _ stamp: Int64) throws(Rejection) -> AccountIndex? {
    let rejection: Rejection
    switch command {
    // A client repeats a transfer to learn its outcome.
    case .transfer(let transfer) where funds.movements.contains(.transfer, transfer.id): return nil
    case .transfer, .setAccountDiscount: rejection = .tooManyOrdersDay
    case .users(.setProfile): rejection = .limitReached
    default: return nil
    }
    guard isAt(Behaviour.countedWrites),
      let account = account(of: key).flatMap({ shared.customer($0) })
    else { return nil }
    guard hasReserve(account, stamp) else { throw rejection }
    return account
  }

  /// Adds an accepted command to the daily count of its payer, if it has one.
  mutating func charge(_ payer: AccountIndex?, _ stamp: Int64) {
    guard let payer else { return }
    shared.accounts.addCounts(OrderCounts(in10Seconds: 0, inDay: 1), payer, at: stamp)
  }

  /// Returns whether a customer's command is audited only if it changes something. These commands cannot be limited,
  /// because they secure the account.
  func isAuditedOnChange(_ command: Command, _ actor: Actor) -> Bool {
    switch command {
    case .users(.endSessions), .revokeKey:
      isAt(Behaviour.countedWrites) && actor.user >= 0 && !users.table[actor.user].isOperator
    default: false
    }
  }
}
