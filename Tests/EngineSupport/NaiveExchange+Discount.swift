// The naive engine's commissions, paid in the received asset or in the discount asset.

import Engine
import Schema

/// The commission that one side of a trade paid.
struct NaiveFee {
  var amount: Int128
  var asset: AssetID
  var rate: Int128
}

extension NaiveExchange {
  mutating func applyDiscount(_ command: Command) throws(Rejection) -> Reply {
    switch command {
    case .setDiscount(let set): settings.discount = set
    case .setSymbolDiscount(let set):
      symbols[Int(set.symbol.value) - 1].info.offersDiscount = set.isOffered
    case .setAccountDiscount(let set):
      if set.isUsed { discounted.insert(set.account) } else { discounted.remove(set.account) }
    default: preconditionFailure("not a command about discounts")
    }
    return .done
  }

  /// Returns the discount terms for an order accepted now.
  func discountTerms(_ account: AccountID, _ side: Side, _ info: SymbolInfo, _ stamp: Int64)
    -> DiscountTerms
  {
    guard settings.discount.asset.value != 0, info.offersDiscount, discounted.contains(account)
    else { return .none }
    let terms = layers(account, info, stamp)
    func sum(_ role: KeyPath<CommissionRates, Int64>) -> UInt32 {
      func of(_ layer: CommissionRates) -> Int128 {
        Int128(layer[keyPath: role]) + Int128(side == .buy ? layer.buyer : layer.seller)
      }
      let standard = Self.floorDivide(
        of(terms.standard) * Int128(settings.discount.factor), 100_000_000)
      // A rebate is not discounted.
      return UInt32(max(0, min(standard, of(terms.standard)) + of(terms.tax) + of(terms.special)))
    }
    return DiscountTerms(maker: sum(\.maker), taker: sum(\.taker))
  }

  /// If a taker spends the discount asset, returns its free balance beyond the order's maximum
  /// cost.
  func budget(_ view: OrderView, _ plan: NaivePlan) -> Int128? {
    let name = held(view)
    guard name.asset == settings.discount.asset else { return nil }
    return max(0, (balances[name]?.free ?? 0) - plan.need)
  }

  /// Transfers both amounts, then charges the buyer's commission and the seller's.
  mutating func pay(
    _ taker: OrderView, _ maker: OrderView, _ price: Int64, _ released: Int128, _ quantity: Int128,
    _ quote: Int128, _ s: Int, _ stamp: Int64
  ) -> (maker: NaiveFee, taker: NaiveFee) {
    let info = symbols[s].info
    for (view, isMaker) in [(taker, false), (maker, true)] {
      let from = held(view)
      balances[from, default: NaiveBalance()].locked -= isMaker ? released : 0
      balances[from, default: NaiveBalance()].free +=
        (isMaker ? released : 0) - (view.side == .buy ? quote : quantity)
      let to = NaiveName(
        account: view.account, asset: view.side == .buy ? info.base : info.quote)
      balances[to, default: NaiveBalance()].free += view.side == .buy ? quantity : quote
    }
    let buyer = taker.side == .buy ? taker : maker
    let seller = taker.side == .buy ? maker : taker
    let bought = charge(buyer, isMaker: buyer.id == maker.id, price, quantity, quote, s, stamp)
    keepProceeds(
      buyer, s, quantity, fee: bought.asset == info.base ? bought.amount : 0,
      isOwn: seller.account == buyer.account)
    let sold = charge(seller, isMaker: seller.id == maker.id, price, quantity, quote, s, stamp)
    let (making, taking) = taker.side == .buy ? (sold, bought) : (bought, sold)
    let fees = (maker: rebate(maker, from: taking) ?? making, taker: taking)
    countVolume(taker.account, maker.account, Int128(price), quantity, quote, fees, s, stamp)
    return fees
  }

  mutating func charge(
    _ view: OrderView, isMaker: Bool, _ price: Int64, _ quantity: Int128, _ quote: Int128, _ s: Int,
    _ stamp: Int64
  ) -> NaiveFee {
    let info = symbols[s].info
    let received = view.side == .buy ? quantity : quote
    let rate = Int128(isMaker ? view.makerRate : view.takerRate)
    var fee = NaiveFee(amount: 0, asset: view.side == .buy ? info.base : info.quote, rate: rate)
    if rate < 0 { return fee }
    let totals = symbols[s].exactFees[view.id] ?? [0, 0]
    func increase(_ total: Int128, by exact: Int128, isCoarse: Bool) -> Int128 {
      isCoarse
        ? (total + exact) / 100_000_000 - total / 100_000_000
        : Self.ceilDivide(total + exact, 100_000_000) - Self.ceilDivide(total, 100_000_000)
    }
    let asset = settings.discount.asset
    let name = NaiveName(account: view.account, asset: asset)
    let terms = view.extras.discount
    let free = balances[name]?.free ?? 0
    let lowerRate = Int128(isMaker ? terms.maker : terms.taker)
    if asset.value != 0, terms.isOn,
      let exact = exactValue(lowerRate, in: asset, quantity, quote, s, stamp),
      case let isCoarse = quote * lowerRate * 10 > exact * symbols[s].quoteUnit,
      case let lower = increase(totals[1], by: exact, isCoarse: isCoarse), lower <= free,
      isMaker || lower <= feeBudget ?? lower
    {
      fee = NaiveFee(amount: lower, asset: asset, rate: lowerRate)
      symbols[s].exactFees[view.id] = [totals[0], totals[1] + exact]
      if !isMaker, let budget = feeBudget { feeBudget = budget - lower }
    } else {
      let balance = balances[NaiveName(account: view.account, asset: fee.asset)]?.free ?? 0
      let isCoarse = view.side == .buy && symbols[s].isCoarse(at: price)
      let due = increase(totals[0], by: received * rate, isCoarse: isCoarse)
      fee.amount = min(due, balance)
      symbols[s].exactFees[view.id] = [totals[0] + received * rate, totals[1]]
    }
    let payer = NaiveName(account: view.account, asset: fee.asset)
    balances[payer, default: NaiveBalance()].free -= fee.amount
    let fees = NaiveName(account: .fees, asset: fee.asset)
    balances[fees, default: NaiveBalance()].free += fee.amount
    return fee
  }

  /// Returns the value of a fraction of a trade in `asset`, in hundred-millionths of a unit.
  func exactValue(
    _ rate: Int128, in asset: AssetID, _ quantity: Int128, _ quote: Int128, _ s: Int, _ stamp: Int64
  ) -> Int128? {
    let info = symbols[s].info
    if info.base == asset { return quantity * rate }
    let amounts = [(info.quote, quote * rate), (info.base, quantity * rate)]
    for (other, amount) in amounts {
      if let fee = direct(other, amount, to: asset, stamp) { return fee }
    }
    for (other, amount) in amounts {
      for (place, symbol) in symbols.enumerated() where symbol.info.base == other {
        guard let price = usablePrice(place, stamp) else { continue }
        let worth = Self.floorDivide(amount * price, symbol.unit)
        if let fee = direct(symbol.info.quote, worth, to: asset, stamp) { return fee }
      }
    }
    return nil
  }

  /// Converts an amount using the direct market between its asset and `asset`.
  private func direct(_ other: AssetID, _ amount: Int128, to asset: AssetID, _ stamp: Int64)
    -> Int128?
  {
    if other == asset { return amount }
    let market = symbols.firstIndex {
      $0.info.base == asset && $0.info.quote == other
    }
    guard let market, let price = usablePrice(market, stamp) else { return nil }
    return Self.floorDivide(amount * symbols[market].unit, price)
  }

  /// Returns the average price, unless the market averages over minutes and has not traded for more
  /// than a day.
  private func usablePrice(_ market: Int, _ stamp: Int64) -> Int128? {
    if symbols[market].info.status == .break { return nil }
    guard let price = averagePrice(market, stamp), price > 0, let last = symbols[market].trades.last
    else { return nil }
    let minutes = stamp / 60_000_000 - last.stamp / 60_000_000
    let isReported = symbols[market].info.filters.averagePriceMinutes > 0
    return isReported && minutes > 24 * 60 ? nil : price
  }
}
