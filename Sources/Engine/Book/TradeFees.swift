// TradeFees: settles auction trades, and trades in which a side may pay commission in the discount asset.
//
// A side pays in the discount asset if its order was accepted with a discount and its free balance
// covers the trade's entire commission. Otherwise it pays the regular rate in the asset that it
// receives. A maker with a rebate pays nothing.
// Invariants: a trade's commission is charged in a single asset.
// It never uses funds that the order still needs for its own trades. Nothing here can fail.
// Not here: trades without a discount (Exchange+Matching), eligibility (DiscountTable),
// conversion (PriceRoutes), rounding (CommissionRule).

import Schema

/// The commission and commission asset of each side of a trade.
struct TradeFees {
  var maker: Int64
  var taker: Int64
  var makerAsset: AssetID
  var takerAsset: AssetID
  /// The rate at which the taker paid, after any discount.
  var takerRate: Int64

  /// Returns whether the exchange keeps any commission after the rebate, in an asset other than `excluded`.
  func earns(except excluded: AssetID? = nil) -> Bool {
    (taker + min(0, maker) > 0 && takerAsset != excluded) || (maker > 0 && makerAsset != excluded)
  }
}

/// One side of a trade.
private struct TradeSide {
  var account: AccountIndex
  /// The order's slot, or -1 for a taker that is matching.
  var slot: Int32
  var received: AssetID
  var amount: Int64
  var rate: Int64
  /// The commission rate when paying in the discount asset, or `nil` if the side has no discount.
  var discounted: Int64?
  /// The most that the side may pay in the discount asset, regardless of its free balance.
  var budget: Int64 = .max
}

extension Exchange {
  /// Returns whether either side may pay in the discount asset.
  @inline(__always)
  func isDiscounted(_ taker: OrderView, _ maker: Int32) -> Bool {
    discount.isOn
      && (taker.extras.discount.isOn || book.orders[view: maker].extras.discount.isOn)
  }

  /// Sets the taker's commission budget before matching. If the order spends the discount asset,
  /// the budget is the free balance beyond the most that the order can need.
  mutating func openBudget(_ taker: OrderView, _ admission: OrderAdmission) {
    let asset = heldAsset(taker.side, admission.symbol)
    guard taker.extras.discount.isOn, asset == discount.asset, !injector.has(.discountPromised)
    else {
      discount.budget = .max
      return
    }
    let need: Int64
    if taker.side == .sell {
      need = admission.quantity
    } else if admission.price > 0 {
      // A triggered stop's limit can be far beyond its funds.
      let unit = symbols.states[admission.symbol].baseUnit
      need = max(
        Amounts.scaled(admission.price, times: admission.quantity, over: unit, up: true) ?? .max,
        isAt(Behaviour.takerRounding) ? admission.needed : 0)
    } else if taker.quoteOrderQuantity > 0 {
      need = taker.quoteOrderQuantity
    } else {
      need = admission.needed
    }
    discount.budget = max(0, shared.ledger.free(admission.account, asset) - need)
  }

  /// Settles both legs of a trade, then charges the commissions, buyer first.
  mutating func settleDiscounted(
    _ taker: OrderView, _ admission: OrderAdmission, _ maker: Int32,
    _ quantity: Int64, _ quote: Int64, _ stamp: Int64
  ) -> TradeFees {
    let symbol = admission.symbol
    let isBuyer = taker.side == .buy
    let resting = book.orders[maker].account
    let price = book.orders[maker].price
    var unlocked = quantity
    if !isBuyer {
      let left = self.left(maker)
      unlocked =
        hold(.buy, price: price, left: left, symbol)
        - hold(.buy, price: price, left: left - quantity, symbol)
    }
    let asset = symbols.states[symbol].base
    let quoteAsset = symbols.states[symbol].quote
    shared.ledger.settle(
      isBuyer ? asset : quoteAsset, from: resting, unlocking: unlocked, to: admission.account,
      amount: isBuyer ? quantity : quote, fee: 0, feesTo: AccountTable.fees)
    shared.ledger.settle(
      isBuyer ? quoteAsset : asset, from: admission.account, unlocking: 0, to: resting,
      amount: isBuyer ? quote : quantity, fee: 0, feesTo: AccountTable.fees)
    let makerView = book.orders[view: maker]
    let taking = side(of: taker, slot: -1, admission.account, symbol, quantity, quote)
    let making = side(of: makerView, slot: maker, resting, symbol, quantity, quote)
    // Charge the buyer first. The seller may be the same account, so an order list's proceeds must
    // be locked before the seller pays.
    let buyer = charge(isBuyer ? taking : making, symbol, price, quantity, quote, stamp)
    let fee = buyer.asset == asset ? buyer.fee : 0
    let slot = isBuyer ? admission.slot : maker
    if slot >= 0, book.orders[slot].conditional >= 0 {
      keepProceeds(slot, quantity, fee: fee, soldBy: isBuyer ? resting : admission.account)
    }
    let seller = charge(isBuyer ? making : taking, symbol, price, quantity, quote, stamp)
    let (own, other) = isBuyer ? (buyer, seller) : (seller, buyer)
    return TradeFees(
      maker: other.fee, taker: own.fee, makerAsset: other.asset, takerAsset: own.asset,
      takerRate: own.rate)
  }

  /// Settles a trade between two resting orders. Both pay their maker rate, and neither gets a rebate.
  mutating func settleAuction(
    _ buy: Int32, _ sell: Int32, isBuyerMaker: Bool, _ price: Int64, _ quantity: Int64,
    _ quote: Int64,
    _ stamp: Int64
  ) -> TradeFees {
    let (symbol, limit, left) = (book.orders[buy].symbol, book.orders[buy].price, left(buy))
    let buying = side(
      of: book.orders.view(buy), slot: buy, book.orders[buy].account, symbol, quantity, quote)
    let selling = side(
      of: book.orders.view(sell), slot: sell, book.orders[sell].account, symbol, quantity, quote)
    let unlocked =
      hold(.buy, price: limit, left: left, symbol)
      - hold(.buy, price: limit, left: left - quantity, symbol)
    shared.ledger.settle(
      selling.received, from: buying.account, unlocking: unlocked, to: selling.account,
      amount: quote, fee: 0,
      feesTo: AccountTable.fees)
    shared.ledger.settle(
      buying.received, from: selling.account, unlocking: quantity, to: buying.account,
      amount: quantity, fee: 0,
      feesTo: AccountTable.fees)
    let buyer = charge(buying, symbol, price, quantity, quote, stamp)
    keepProceeds(
      buy, quantity, fee: buyer.asset == buying.received ? buyer.fee : 0, soldBy: selling.account)
    let seller = charge(selling, symbol, price, quantity, quote, stamp)
    let (maker, taker) = isBuyerMaker ? (buyer, seller) : (seller, buyer)
    return TradeFees(
      maker: maker.fee, taker: taker.fee, makerAsset: maker.asset, takerAsset: taker.asset,
      takerRate: taker.rate)
  }

  @inline(__always)
  private func side(
    of view: OrderView, slot: Int32, _ account: AccountIndex, _ symbol: SymbolIndex,
    _ quantity: Int64, _ quote: Int64
  ) -> TradeSide {
    let (isBuyer, isMaker) = (view.side == .buy, slot >= 0)
    let terms = view.extras.discount
    return TradeSide(
      account: account, slot: slot,
      received: isBuyer ? symbols.states[symbol].base : symbols.states[symbol].quote,
      amount: isBuyer ? quantity : quote, rate: isMaker ? view.makerRate : view.takerRate,
      discounted: discount.isOn && terms.isOn ? Int64(isMaker ? terms.maker : terms.taker) : nil,
      budget: isMaker ? .max : discount.budget)
  }

  // Charges one side's commission, and updates its order's fractions.
  private mutating func charge(
    _ side: TradeSide, _ symbol: SymbolIndex, _ price: Int64, _ quantity: Int64, _ quote: Int64,
    _ stamp: Int64
  ) -> (fee: Int64, asset: AssetID, rate: Int64) {
    if side.rate < 0 { return (0, side.received, 0) }
    var fractions = side.slot < 0 ? book.takerFractions : book.orders[detail: side.slot].fractions
    defer {
      if side.slot < 0 {
        book.takerFractions = fractions
      } else {
        book.orders[detail: side.slot].fractions = fractions
      }
    }
    if let rate = side.discounted,
      let share = share(rate, ofTrade: symbol, quantity, quote, in: discount.routes, stamp)
    {
      var fraction = fractions.discounted
      let isDivisible = isDiscountDivisible(
        symbol, exact: share.exact, inQuote: Int128(quote) * Int128(rate))
      let fee = commissionRule.fee(exact: share.exact, isDivisible: isDivisible, &fraction)
      if fee <= shared.ledger.free(side.account, discount.asset), fee <= side.budget {
        pay(fee, discount.asset, side.account)
        if side.budget != .max { discount.budget -= fee }
        fractions.discounted = fraction
        return (fee, discount.asset, rate)
      }
    }
    let isDivisible =
      side.received == symbols.states[symbol].quote || isBaseDivisible(symbol, at: price)
    let due = commissionRule.fee(
      on: side.amount, rate: side.rate, isDivisible: isDivisible, &fractions.received)
    // In a tiny self-trade, the buyer's commission can have taken the unit that the seller has received.
    let fee = min(due, shared.ledger.free(side.account, side.received))
    pay(fee, side.received, side.account)
    return (fee, side.received, side.rate)
  }

  private mutating func pay(_ fee: Int64, _ asset: AssetID, _ account: AccountIndex) {
    if injector.has(.discountUntaken), asset == discount.asset { return }
    if fee > 0 { shared.ledger.transfer(asset, from: account, to: AccountTable.fees, amount: fee) }
  }
}

extension DiscountTable {
  /// Takes a unit from the taker's budget, because a fill has rounded up. The budget assumed that only one would.
  @inline(__always)
  mutating func giveUpUnit() { if budget != .max, budget > 0 { budget -= 1 } }
}
