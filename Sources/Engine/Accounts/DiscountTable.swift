// DiscountTable: the discount asset (in which customers can pay commission at a reduced rate), the markets
// that price it, and the commands that enable it.
//
// The table is derived from the settings and symbols, so it has no rows. While the discount is off,
// the order path checks only one flag.
// Invariants: while the discount is on, `markets` covers every asset of a symbol, and each asset's
// bridges are contiguous and in symbol order.
// Not here: charging (TradeFees), the settings row (Exchange+Settings).

import Schema

struct DiscountTable {
  /// True if there is a discount asset.
  private(set) var isOn = false
  private(set) var asset = AssetID(0)
  private(set) var factor: Int64 = 0
  /// The number of units in one whole discount asset.
  private(set) var unit: Int64 = 1
  // Indexed by quote asset: the first symbol whose base is the discount asset, or -1.
  private var markets: [Int32] = []
  // A bridge converts its base asset to the discount asset. It is a symbol quoted in the discount
  // asset, or in an asset that has a symbol in `markets`. Bridges are grouped by base asset, and
  // `starts` holds each group's offset.
  private var bridges: [Int32] = []
  private var starts: [Int32] = []
  /// The most that the current taker may pay in the discount asset; see `Exchange.openBudget`.
  var budget: Int64 = .max

  /// Creates a table with the discount turned off.
  init() {}

  init(_ settings: DiscountSettings, unit: Int64, _ symbols: borrowing SymbolTable) {
    isOn = true
    asset = settings.asset
    factor = settings.factor
    self.unit = unit
    markets = [Int32](repeating: -1, count: symbols.assets.count + 1)
    for index in 0..<symbols.states.count where symbols.states[index].base == asset {
      let quote = Int(symbols.states[index].quote.value)
      if markets[quote] < 0 { markets[quote] = index }
    }
    starts = [Int32](repeating: 0, count: markets.count + 1)
    for index in 0..<symbols.states.count where isBridge(index, symbols) {
      starts[Int(symbols.states[index].base.value) + 1] += 1
    }
    for asset in 1..<starts.count { starts[asset] += starts[asset - 1] }
    bridges = [Int32](repeating: -1, count: Int(starts[markets.count]))
    var next = starts
    for index in 0..<symbols.states.count where isBridge(index, symbols) {
      let base = Int(symbols.states[index].base.value)
      bridges[Int(next[base])] = index
      next[base] += 1
    }
  }

  private func isBridge(_ index: Int32, _ symbols: borrowing SymbolTable) -> Bool {
    let quote = symbols.states[index].quote
    return symbols.states[index].base != asset && (quote == asset || market(for: quote) >= 0)
  }

  /// Returns the bridge symbols whose base is `asset`, in symbol order.
  func bridges(from asset: AssetID) -> ArraySlice<Int32> {
    guard Int(asset.value) < markets.count else { return [] }
    return bridges[Int(starts[Int(asset.value)])..<Int(starts[Int(asset.value) + 1])]
  }

  /// Returns the symbol with the discount asset as base and `asset` as quote, or -1.
  func market(for asset: AssetID) -> Int32 {
    Int(asset.value) < markets.count ? markets[Int(asset.value)] : -1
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
    discount = DiscountTable(
      settings.discount, unit: Amounts.unit(scale: asset.scale), symbols)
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
  func frozenDiscount(_ account: AccountID, _ side: Side, _ symbol: Int32) -> DiscountTerms {
    guard discount.isOn, symbols.states[symbol].offersDiscount,
      let index = shared.accounts.index(of: account), shared.accounts.states[index].usesDiscount
    else { return .none }
    var terms = commission(account, symbol)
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
