// DiscountTable: the discount asset, in which customers can pay commission at a reduced rate, and the
// commands that enable it.
//
// The table is derived from the settings and symbols, so it has no rows. While the discount is off,
// the order path checks only one flag.
// Not here: charging (TradeFees), prices (PriceRoutes), the settings row (Exchange+Settings).

import Schema

struct DiscountTable {
  /// True if there is a discount asset.
  private(set) var isOn = false
  private(set) var factor: Int64 = 0
  private(set) var routes = PriceRoutes()
  /// The most that the current taker may pay in the discount asset; see `Exchange.openBudget`.
  var budget: Int64 = .max

  var asset: AssetID { routes.asset }

  /// Creates a table with the discount turned off.
  init() {}

  init(factor: Int64, _ routes: PriceRoutes) {
    isOn = true
    self.factor = factor
    self.routes = routes
  }
}

extension Exchange {
  /// Rebuilds the table from the settings and symbols. Returns false if the configured asset does
  /// not exist.
  @discardableResult
  mutating func openDiscount() -> Bool {
    if settings.discount.asset.value == 0 {
      if discount.isOn { discount = DiscountTable() }
      return true
    }
    guard let asset = symbols.asset(settings.discount.asset) else { return false }
    discount = DiscountTable(factor: settings.discount.factor, priceRoutes(to: asset))
    return true
  }

  mutating func setDiscount(
    _ set: DiscountSettings, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard set.isValid else { throw .invalidDefinition }
    guard set.asset.value == 0 || symbols.asset(set.asset) != nil else { throw .assetUnknown }
    if settings.discount == set { return .done }
    var new = settings
    new.discount = set
    let reply = change(new, &events)
    openDiscount()
    events.append(.discountChanged(set))
    return reply
  }

  mutating func setSymbolDiscount(
    _ set: SetSymbolDiscount, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: set.symbol) else { throw .symbolUnknown }
    if symbols.states[symbol].offersDiscount == set.isOffered { return .done }
    symbols.setDiscount(symbol, set.isOffered)
    publishSymbol(symbol, &events)
    return .done
  }

  mutating func setAccountDiscount(
    _ set: SetAccountDiscount, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    if key != .admin { _ = try trader(key, for: set.account, at: stamp) }
    guard let account = shared.customer(set.account) else { throw .accountUnknown }
    var info = shared.accounts.info(account)
    if info.usesDiscount == set.isUsed { return .done }
    info.usesDiscount = set.isUsed
    shared.rewrite(account, info, &events)
    return .done
  }

  /// Returns the rates at which a new order pays commission in the discount asset, or `.none` if it gets no
  /// discount. The order keeps them even if the rates change later.
  @inline(__always)
  func frozenDiscount(_ account: AccountID, _ side: Side, _ symbol: SymbolIndex, _ tier: FeeTier?)
    -> DiscountTerms
  {
    guard discount.isOn, symbols.states[symbol].offersDiscount,
      let index = shared.accounts.index(of: account), shared.accounts.states[index].usesDiscount
    else { return .none }
    var terms = commission(account, symbol, tier)
    if injector.has(.discountOnTax) {
      for layer in [terms.tax, terms.special] {
        terms.standard.maker += layer.maker
        terms.standard.taker += layer.taker
        terms.standard.buyer += layer.buyer
        terms.standard.seller += layer.seller
      }
      terms = Commission(standard: terms.standard)
    }
    return terms.discounted(side, factor: discount.factor)
  }
}
