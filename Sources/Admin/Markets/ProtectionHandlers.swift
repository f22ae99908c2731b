// ProtectionHandlers: the admin route that protects a market, and the default values of that protection.
//
// Invariant: a default replaces only a setting that is off, so repeating the request only moves the anchor.
// Not here: the rules of a protected market (Engine), changing one setting (SymbolHandlers).

import Gateway
import Market
import Schema

/// The route for a symbol's protection.
struct ProtectionHandlers: AdminHandlers {
  let context: AdminContext

  /// Protects a symbol around `{price?}`, and returns the symbol.
  func protect(_ name: String) throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let symbol = try context.symbol(name)
    let protection = try context.readBody { fields throws(AdminFailure) in
      try fields.protection(
        of: symbol.filters, selfTrade: symbol.selfTrade.standard,
        quoteScale: context.catalog.quoteScale(symbol))
    }
    @Sendable func submit(anchor: Int64) -> Action {
      var command = ProtectSymbol(symbol: symbol.id, protection: protection)
      command.protection.anchor = anchor
      return context.submit(.protectSymbol(command)) { _, _ in MarketHandlers.show(symbol.id) }
    }
    guard protection.anchor == 0 else { return submit(anchor: protection.anchor) }
    return .withState { model in
      if try model.anchorPrice(symbol) != nil { return submit(anchor: 0) }
      // The command names the price, so that the audit record has it.
      if let price = model.referencePrice(symbol, now: context.time).price {
        return submit(anchor: price)
      }
      let problem = "price is missing, and \(symbol.name) has neither an anchor nor a last price"
      return .respond(
        AdminResponse.error(AdminFailure(400, "\(problem); give the current market price")))
    }
  }
}

extension AdminFields {
  /// Reads `price`, and returns a market's settings with a default for each one that is off. Without a price, the
  /// anchor is 0.
  mutating func protection(
    of filters: SymbolFilters, selfTrade: SelfTradePrevention, quoteScale: Int
  ) throws(AdminFailure) -> MarketProtection {
    func setting(_ value: UInt32, or standard: UInt32) -> UInt32 { value == 0 ? standard : value }
    let rules = filters.rules
    let protection = MarketProtection(
      anchor: try anchor(within: filters, scale: quoteScale) ?? 0,
      volatilityBand: setting(rules.volatilityBand, or: 500),
      selfTrade: selfTrade == .none ? .expireMaker : selfTrade,
      maxAlgoOrders: setting(rules.maxAlgoOrders, or: 25),
      maxIcebergOrders: setting(rules.maxIcebergOrders, or: 10),
      maxOrderLists: setting(rules.maxOrderLists, or: 25))
    try Self.check(rules.executionBid, named: "executionBid", exceeds: protection.volatilityBand)
    try Self.check(rules.executionAsk, named: "executionAsk", exceeds: protection.volatilityBand)
    return protection
  }

  /// Reads a price at which orders can be placed. Around any other, the market could not trade.
  private mutating func anchor(within filters: SymbolFilters, scale: Int) throws(AdminFailure)
    -> Int64?
  {
    guard let price = try optionalAmount("price", scale: scale) else { return nil }
    func text(_ price: Int64) -> String { CommandFields.decimal(price, scale: scale) }
    let lowest = max(filters.minPrice, filters.tickSize)
    guard price >= lowest else {
      throw invalid(
        "price", "must be at least the lowest price, \(text(lowest)), not \(text(price))")
    }
    guard filters.maxPrice == 0 || price <= filters.maxPrice else {
      throw invalid(
        "price", "must be at most maxPrice, \(text(filters.maxPrice)), not \(text(price))")
    }
    return price
  }

  private static func check(_ range: PriceBand, named name: String, exceeds band: UInt32)
    throws(AdminFailure)
  {
    var rules = SymbolRules()
    (rules.executionBid, rules.volatilityBand) = (range, band)
    guard !rules.isBandValid else { return }
    func text(_ value: UInt32) -> String { CommandFields.decimal(Int64(value), scale: 4) }
    throw AdminFailure(
      400,
      "\(name) is \(text(range.up)):\(text(range.down)), which is not wider than the volatility band of "
        + "\(text(band)); widen it, disable it with 0:0, or set a narrower volatilityBand")
  }
}
