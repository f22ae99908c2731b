// ProtectSymbol: the command that gave a market a volatility band below `Behaviour.priceLimits`. Only stored logs
// and nodes of the previous release contain it.
//
// Not here: execution (Engine/Bands).

import Wire

/// The settings that protect a market. Each replaces the symbol's current value.
public struct MarketProtection: Hashable, Sendable {
  /// The price that the band surrounds. 0 keeps the current anchor, or uses the reference price if there is none.
  public var anchor: Int64
  /// The band in basis points. It must not be 0.
  public var volatilityBand: UInt32
  /// The default self-trade prevention mode, which the symbol then also allows.
  public var selfTrade: SelfTradePrevention
  /// The limits of the same names in `SymbolRules`.
  public var maxAlgoOrders: UInt32
  public var maxIcebergOrders: UInt32
  public var maxOrderLists: UInt32

  public init(
    anchor: Int64, volatilityBand: UInt32, selfTrade: SelfTradePrevention, maxAlgoOrders: UInt32,
    maxIcebergOrders: UInt32, maxOrderLists: UInt32
  ) {
    self.anchor = anchor
    self.volatilityBand = volatilityBand
    self.selfTrade = selfTrade
    self.maxAlgoOrders = maxAlgoOrders
    self.maxIcebergOrders = maxIcebergOrders
    self.maxOrderLists = maxOrderLists
  }

  /// Returns the settings that a symbol has now.
  package init(of symbol: SymbolInfo, anchor: Int64) {
    let rules = symbol.filters.rules
    self.init(
      anchor: anchor, volatilityBand: rules.volatilityBand, selfTrade: symbol.selfTrade.standard,
      maxAlgoOrders: rules.maxAlgoOrders, maxIcebergOrders: rules.maxIcebergOrders,
      maxOrderLists: rules.maxOrderLists)
  }

  /// Returns `filters` with these settings, or `nil` if the result is invalid.
  package func applied(to filters: SymbolFilters) -> SymbolFilters? {
    var new = filters
    new.rules.volatilityBand = volatilityBand
    new.rules.maxAlgoOrders = maxAlgoOrders
    new.rules.maxIcebergOrders = maxIcebergOrders
    new.rules.maxOrderLists = maxOrderLists
    return anchor >= 0 && volatilityBand > 0 && new.isValid ? new : nil
  }
}

extension MarketProtection: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      anchor: c.field(v?.anchor), volatilityBand: c.field(v?.volatilityBand),
      selfTrade: c.tag(v?.selfTrade, "self-trade prevention"),
      maxAlgoOrders: c.field(v?.maxAlgoOrders), maxIcebergOrders: c.field(v?.maxIcebergOrders),
      maxOrderLists: c.field(v?.maxOrderLists))
  }

  func describe(in fields: inout CommandFields, quoteScale: Int) {
    if anchor != 0 { fields.add("anchorPrice", anchor, scale: quoteScale) }
    fields.add("volatilityBand", Int64(volatilityBand), scale: 4)
    fields.add("standard", "\(selfTrade)")
    fields.add("maxAlgoOrders", maxAlgoOrders)
    fields.add("maxIcebergOrders", maxIcebergOrders)
    fields.add("maxOrderLists", maxOrderLists)
  }
}

/// Protects a symbol, or moves the anchor of a protected one. Open orders are unaffected.
public struct ProtectSymbol: Hashable, Sendable {
  public var symbol: SymbolID
  public var protection: MarketProtection

  public init(symbol: SymbolID, protection: MarketProtection) {
    self.symbol = symbol
    self.protection = protection
  }
}

extension ProtectSymbol: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.protectedStops }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(symbol: c.field(v?.symbol), protection: c.field(v?.protection))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    protection.describe(in: &fields, quoteScale: fields.quoteScale(of: symbol))
  }
}
