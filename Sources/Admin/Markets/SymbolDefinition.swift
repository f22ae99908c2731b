// SymbolDefinition: parses asset and symbol definitions in the genesis and in admin requests.
//
// Amounts are decimal strings, and "0" disables a bound.
// Not here: final validation (Engine).

import Gateway
import Schema

/// Reads definitions of assets and symbols.
enum SymbolDefinition {
  /// Parses `{"name", "scale"}`. The scale defaults to 8.
  static func asset(_ fields: inout AdminFields) throws(AdminFailure) -> AddAsset {
    let name = try fields.text("name")
    guard isName(name) else { throw fields.invalid("name", nameRule(name)) }
    let scale = try fields.optionalInteger("scale", in: 0...8) ?? 8
    return AddAsset(name: name, scale: UInt8(scale))
  }

  private static func nameRule(_ name: String) -> String {
    "must be 1 to 20 of A-Z and 0-9, not '\(name.prefix(40))'"
  }

  /// Parses `name`, `base`, `quote`, `tickSize`, `stepSize`, the other filters and the fees.
  /// `unitOf` returns an asset's unit, or `nil` if the asset is unknown.
  static func symbol(
    _ fields: inout AdminFields, unitOf: (String) -> AmountUnit?
  ) throws(AdminFailure) -> AddSymbol {
    let base = try fields.text("base")
    let quote = try fields.text("quote")
    guard base != quote else { throw fields.invalid("quote", "must differ from base") }
    guard let baseUnit = unitOf(base) else {
      throw fields.invalid("base", "is not a known asset: \(base)")
    }
    guard let quoteUnit = unitOf(quote) else {
      throw fields.invalid("quote", "is not a known asset: \(quote)")
    }
    let name = try fields.optionalText("name") ?? base + quote
    guard isName(name) else { throw fields.invalid("name", nameRule(name)) }
    let filters = try filters(&fields, baseUnit: baseUnit, quoteUnit: quoteUnit)
    // Validate here: if the engine rejected a genesis symbol, it would be silently missing.
    guard filters.isValid else {
      throw fields.invalid(
        "name",
        "has filters that contradict each other: a minimum above its maximum, or a market step "
          + "that is not a multiple of stepSize")
    }
    return AddSymbol(
      name: name, base: base, quote: quote, filters: filters,
      makerRate: try rate("makerFee", &fields), takerRate: try rate("takerFee", &fields))
  }

  private static func filters(
    _ fields: inout AdminFields, baseUnit: AmountUnit, quoteUnit: AmountUnit
  ) throws(AdminFailure) -> SymbolFilters {
    let tick = try fields.amount("tickSize", in: quoteUnit)
    guard tick > 0 else { throw fields.invalid("tickSize", "must be above 0") }
    let step = try fields.amount("stepSize", in: baseUnit)
    guard step > 0 else { throw fields.invalid("stepSize", "must be above 0") }
    func price(_ name: String) throws(AdminFailure) -> Int64? {
      try fields.optionalAmount(name, in: quoteUnit)
    }
    func quantity(_ name: String) throws(AdminFailure) -> Int64? {
      try fields.optionalAmount(name, in: baseUnit)
    }
    var filters = SymbolFilters(
      minPrice: try price("minPrice") ?? tick,
      maxPrice: try price("maxPrice") ?? standardPriceMax(tick: tick, scale: quoteUnit.scale),
      tickSize: tick, minQuantity: try quantity("minQuantity") ?? step,
      maxQuantity: try quantity("maxQuantity")
        ?? standardQuantityMax(step: step, scale: baseUnit.scale),
      stepSize: step)
    filters.marketMinQuantity = try quantity("marketMinQuantity") ?? 0
    filters.marketMaxQuantity = try quantity("marketMaxQuantity") ?? 0
    filters.marketStepSize = try quantity("marketStepSize") ?? 0
    filters.minNotional = try price("minNotional") ?? 0
    filters.applyMinToMarket = try fields.optionalFlag("applyMinToMarket") ?? true
    filters.maxNotional = try price("maxNotional") ?? 0
    filters.applyMaxToMarket = try fields.optionalFlag("applyMaxToMarket") ?? false
    let minutes = try fields.optionalInteger("averagePriceMinutes", in: 0...60) ?? 5
    filters.averagePriceMinutes = UInt32(minutes)
    let open = try fields.optionalInteger("maxOpenOrders", in: 0...1_000_000) ?? 200
    filters.maxOpenOrders = UInt32(open)
    // These limit the work that one account can add to a crash.
    filters.rules.maxAlgoOrders = 25
    filters.rules.maxIcebergOrders = 10
    filters.rules.maxOrderLists = 25
    try rules(&fields, baseUnit: baseUnit, into: &filters.rules)
    return filters
  }

  /// Returns `old` with the given fields replaced. The engine decides whether tick and step size
  /// may still change.
  static func change(
    _ old: SymbolFilters, _ fields: inout AdminFields, baseUnit: AmountUnit, quoteUnit: AmountUnit
  ) throws(AdminFailure) -> SymbolFilters {
    guard fields.value("averagePriceMinutes") == nil else {
      throw fields.invalid("averagePriceMinutes", "cannot change after the symbol is added")
    }
    var new = try resized(old, &fields, baseUnit: baseUnit, quoteUnit: quoteUnit)
    func amount(_ name: String, _ unit: AmountUnit, _ path: WritableKeyPath<SymbolFilters, Int64>)
      throws(AdminFailure)
    {
      if let value = try fields.optionalAmount(name, in: unit) { new[keyPath: path] = value }
    }
    try amount("minPrice", quoteUnit, \.minPrice)
    try amount("maxPrice", quoteUnit, \.maxPrice)
    try amount("minQuantity", baseUnit, \.minQuantity)
    try amount("maxQuantity", baseUnit, \.maxQuantity)
    try amount("marketMinQuantity", baseUnit, \.marketMinQuantity)
    try amount("marketMaxQuantity", baseUnit, \.marketMaxQuantity)
    try amount("marketStepSize", baseUnit, \.marketStepSize)
    try amount("minNotional", quoteUnit, \.minNotional)
    try amount("maxNotional", quoteUnit, \.maxNotional)
    if let flag = try fields.optionalFlag("applyMinToMarket") { new.applyMinToMarket = flag }
    if let flag = try fields.optionalFlag("applyMaxToMarket") { new.applyMaxToMarket = flag }
    if let open = try fields.optionalInteger("maxOpenOrders", in: 0...1_000_000) {
      new.maxOpenOrders = UInt32(open)
    }
    try rules(&fields, baseUnit: baseUnit, into: &new.rules)
    guard new.isValid else {
      throw AdminFailure(
        400,
        "the filters contradict each other: a minimum above its maximum, or a market step "
          + "that is not a multiple of stepSize")
    }
    return new
  }

  /// Applies `tickSize` and `stepSize`. Bounds that still have their defaults follow the new size,
  /// because those defaults were derived from the old one. A maximum never falls for a size that divides the old one,
  /// which a live market can get.
  private static func resized(
    _ old: SymbolFilters, _ fields: inout AdminFields, baseUnit: AmountUnit, quoteUnit: AmountUnit
  ) throws(AdminFailure) -> SymbolFilters {
    var new = old
    if let tick = try fields.optionalAmount("tickSize", in: quoteUnit) {
      guard tick > 0 else { throw fields.invalid("tickSize", "must be above 0") }
      new.tickSize = tick
      if old.minPrice == old.tickSize { new.minPrice = tick }
      if old.maxPrice == standardPriceMax(tick: old.tickSize, scale: quoteUnit.scale) {
        new.maxPrice =
          old.tickSize % tick == 0
          ? old.maxPrice : standardPriceMax(tick: tick, scale: quoteUnit.scale)
      }
    }
    if let step = try fields.optionalAmount("stepSize", in: baseUnit) {
      guard step > 0 else { throw fields.invalid("stepSize", "must be above 0") }
      new.stepSize = step
      if old.minQuantity == old.stepSize { new.minQuantity = step }
      if old.maxQuantity == standardQuantityMax(step: old.stepSize, scale: baseUnit.scale) {
        new.maxQuantity =
          old.stepSize % step == 0
          ? old.maxQuantity : standardQuantityMax(step: step, scale: baseUnit.scale)
      }
    }
    return new
  }

  /// Parses a commission as a fraction ("0.001" is 0.1 %). The default is 0.1 % and the maximum 10
  /// %.
  private static func rate(
    _ name: String, _ fields: inout AdminFields
  ) throws(AdminFailure) -> Int64 {
    let rate = try fields.optionalFraction(name, scale: 8) ?? 100_000
    guard rate <= 10_000_000 else { throw fields.invalid(name, "must be at most 0.1") }
    return rate
  }

  /// Parses the multiplier on standard commission paid in the discount asset, in units of 10^-8.
  static func factor(_ fields: inout AdminFields) throws(AdminFailure) -> Int64 {
    let factor = try fields.fraction("factor", scale: 8)
    guard factor <= Amounts.rateUnit else {
      throw fields.invalid(
        "factor", "must be 0 to 1; it multiplies the standard commission")
    }
    return factor
  }

  /// Returns the larger of a million quote units (Binance's limit for USDT) and 10^8 ticks.
  private static func standardPriceMax(tick: Int64, scale: Int) -> Int64 {
    largest(1_000_000, scale: scale, steps: 100_000_000, of: tick)
  }

  /// Returns the larger of 9,000 base units (Binance's limit for BTC) and 10^9 steps.
  private static func standardQuantityMax(step: Int64, scale: Int) -> Int64 {
    largest(9_000, scale: scale, steps: 1_000_000_000, of: step)
  }

  /// Returns the larger of `whole` units and `steps` steps, capped at 10^17 and rounded down to a
  /// multiple of `step`.
  private static func largest(_ whole: Int64, scale: Int, steps: Int64, of step: Int64) -> Int64 {
    let units = (0..<scale).reduce(whole) { power, _ in power * 10 }
    let (product, overflow) = step.multipliedReportingOverflow(by: steps)
    let bound = min(max(units, overflow ? Int64.max : product), 100_000_000_000_000_000)
    return max(bound / step, 1) * step
  }

  /// Returns whether `text` is a valid asset or symbol name: `[A-Z0-9]{1,20}`.
  static func isName(_ text: String) -> Bool {
    (1...20).contains(text.utf8.count)
      && text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x41...0x5A).contains($0) }
  }
}
