// MarketCommands: commands that configure assets, symbols, fees and the exchange as a whole.
//
// Not here: kind numbers (Command), execution (Engine/Admin).

import Wire

// MARK: Assets

/// Adds an asset whose name matches `[A-Z0-9]{1,20}`. If the asset already exists, the command has
/// no effect when the scale matches and is rejected otherwise.
public struct AddAsset: Hashable, Sendable {
  public var name: String
  public var scale: UInt8
  public init(name: String, scale: UInt8) {
    self.name = name
    self.scale = scale
  }
}

extension AddAsset: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(name: c.text(v?.name, limit: Limit.asset), scale: c.field(v?.scale))
  }

  func describe(in fields: inout CommandFields) {
    fields.add("asset", name)
    fields.add("scale", scale)
  }
}

/// Sets the MAX_ASSET filter, the maximum amount of an asset in one order. 0 removes the limit.
public struct SetAssetLimit: Hashable, Sendable {
  public var asset: AssetID
  public var orderMax: Int64
  public init(asset: AssetID, orderMax: Int64) {
    self.asset = asset
    self.orderMax = orderMax
  }
}

extension SetAssetLimit: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(asset: c.field(v?.asset), orderMax: c.field(v?.orderMax))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(asset: asset)
    fields.add("max", orderMax, of: asset)
  }
}

// MARK: Symbols

/// Lists a symbol, in status TRADING by default. Rejected if the name already exists.
public struct AddSymbol: Hashable, Sendable {
  /// The symbol's name, which must match `[A-Z0-9]{1,20}`. It is usually the base name followed by
  /// the quote name.
  public var name: String
  /// The names of existing base and quote assets.
  public var base: String
  public var quote: String
  public var filters: SymbolFilters
  public var makerRate: Int64
  public var takerRate: Int64
  /// Lists the symbol as HALT instead of TRADING. Requires `Behaviour.symbolCorrections`.
  public var isHalted = false
  /// Opens the symbol with a call auction. It is halted until the call begins. Requires `Behaviour.auctions`.
  public var auction: CallPeriod?
  /// Protects the symbol from its first order on. Only logs from below `Behaviour.priceLimits` have it.
  public var protection: MarketProtection?

  public init(
    name: String, base: String, quote: String, filters: SymbolFilters, makerRate: Int64,
    takerRate: Int64
  ) {
    self.name = name
    self.base = base
    self.quote = quote
    self.filters = filters
    self.makerRate = makerRate
    self.takerRate = takerRate
  }
}

extension AddSymbol: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 {
    if filters.rules.slippageLimit != 0 { return Behaviour.priceLimits }
    if protection != nil { return Behaviour.protectedStops }
    return usesAuctions
      ? Behaviour.auctions : isHalted ? Behaviour.symbolCorrections : Behaviour.first
  }
  var layoutVersion: UInt16 {
    if filters.rules.slippageLimit != 0 { return 6 }
    return protection != nil ? 5 : usesAuctions ? 4 : isHalted ? 3 : 2
  }
  private var usesAuctions: Bool { auction != nil || filters.rules.volatilityBand != 0 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var add = try Self(
      name: c.text(v?.name, limit: Limit.symbol), base: c.text(v?.base, limit: Limit.asset),
      quote: c.text(v?.quote, limit: Limit.asset), filters: c.field(v?.filters),
      makerRate: c.field(v?.makerRate), takerRate: c.field(v?.takerRate))
    if c.version >= 2 { add.filters.rules = try c.field(v?.filters.rules) }
    add.isHalted = c.version == 3
    if c.version >= 4 {
      if c.version >= 6 {
        add.filters.rules.slippageLimit = try c.field(v?.filters.rules.slippageLimit)
        try c.check(add.filters.rules.slippageLimit != 0, "slippage limit")
      } else {
        add.filters.rules.volatilityBand = try c.field(v?.filters.rules.volatilityBand)
      }
      let flags = try c.flags(v?.isHalted, v?.auction != nil)
      add.isHalted = flags[0]
      if flags[1] { add.auction = try c.field(v?.auction) as CallPeriod }
      try c.check(add.usesAuctions || c.version > 4, "symbol auction")
    }
    if c.version == 5 { add.protection = try c.field(v?.protection) as MarketProtection }
    return add
  }

  func describe(in fields: inout CommandFields) {
    fields.add("symbol", name)
    fields.add("base", base)
    fields.add("quote", quote)
    fields.add("halted", isHalted)
    auction?.describe(in: &fields)
    protection?.describe(in: &fields, quoteScale: fields.scale(named: quote))
    fields.add("makerFee", makerRate, scale: 8)
    fields.add("takerFee", takerRate, scale: 8)
    fields.add(filters, base: base, quote: quote)
  }
}

/// Sets a symbol's trading status, and cancels a running or planned call. It cannot set the status `auction`.
public struct SetSymbolStatus: Hashable, Sendable {
  public var symbol: SymbolID
  public var status: SymbolStatus
  public init(symbol: SymbolID, status: SymbolStatus) {
    self.symbol = symbol
    self.status = status
  }
}

extension SetSymbolStatus: AdminCommand {
  var privilege: Privilege { .haltMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    let set = try Self(symbol: c.field(v?.symbol), status: c.tag(v?.status, "symbol status"))
    try c.check(set.status != .auction, "symbol status")
    return set
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    fields.add("status", "\(status)")
  }
}

/// Replaces the filters of a symbol. Open orders are unaffected.
///
/// While orders are open, a new tick or step size must divide the old one. Below `Behaviour.liveFilters`, the sizes
/// can change only before the symbol's first order. `averagePriceMinutes` never changes.
public struct SetSymbolFilters: Hashable, Sendable {
  public var symbol: SymbolID
  public var filters: SymbolFilters
  public init(symbol: SymbolID, filters: SymbolFilters) {
    self.symbol = symbol
    self.filters = filters
  }
}

extension SetSymbolFilters: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 {
    [Behaviour.first, Behaviour.auctions, Behaviour.priceLimits][Int(layoutVersion) - 1]
  }
  var layoutVersion: UInt16 {
    filters.rules.slippageLimit != 0 ? 3 : filters.rules.volatilityBand != 0 ? 2 : 1
  }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var set = try Self(symbol: c.field(v?.symbol), filters: c.field(v?.filters))
    set.filters.rules = try c.field(v?.filters.rules)
    if c.version == 2 {
      set.filters.rules.volatilityBand = try c.field(v?.filters.rules.volatilityBand)
    }
    if c.version >= 3 {
      set.filters.rules.slippageLimit = try c.field(v?.filters.rules.slippageLimit)
    }
    try c.check(set.layoutVersion == c.version, "symbol filters")
    return set
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    fields.add(filters, of: symbol)
  }
}

/// Sets the allowed and default self-trade prevention modes for new orders on a symbol.
public struct SetSelfTradeRules: Hashable, Sendable {
  public var symbol: SymbolID
  public var rules: SelfTradeRules
  public init(symbol: SymbolID, rules: SelfTradeRules) {
    self.symbol = symbol
    self.rules = rules
  }
}

extension SetSelfTradeRules: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(symbol: c.field(v?.symbol), rules: c.field(v?.rules))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    let allowed = SelfTradePrevention.allCases.filter { rules.allows($0) }
    fields.add("allowed", allowed.map { "\($0)" }.joined(separator: ","))
    fields.add("standard", "\(rules.standard)")
  }
}

// MARK: Fees

extension AccountCommission: AdminCommand {
  var privilege: Privilege { .setCommission }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      account: c.field(v?.account), symbol: c.field(v?.symbol), commission: c.field(v?.commission))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    fields.add("account", account == .operator ? "all" : String(account.value))
    guard commission != .ended else { return fields.add("none", true) }
    let layers = [
      ("standard", commission.standard), ("tax", commission.tax), ("special", commission.special),
    ]
    for (layer, rates) in layers where layer == "standard" || rates != .none {
      fields.add(layer + "Maker", rates.maker, scale: 8)
      fields.add(layer + "Taker", rates.taker, scale: 8)
      fields.add(layer + "Buyer", rates.buyer, scale: 8)
      fields.add(layer + "Seller", rates.seller, scale: 8)
    }
  }
}

extension DiscountSettings: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(asset: c.field(v?.asset), factor: c.field(v?.factor))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(asset: asset)
    fields.add("factor", factor, scale: 8)
  }
}

/// Enables or disables the commission discount on a symbol. Resting orders keep their rates.
public struct SetSymbolDiscount: Hashable, Sendable {
  public var symbol: SymbolID
  /// Whether new orders on the symbol may pay in the discount asset.
  public var isOffered: Bool
  public init(symbol: SymbolID, isOffered: Bool) {
    self.symbol = symbol
    self.isOffered = isOffered
  }
}

extension SetSymbolDiscount: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(symbol: c.field(v?.symbol), isOffered: c.field(v?.isOffered))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    fields.add("offered", isOffered)
  }
}

// MARK: The exchange

extension ExchangeLimits: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      maxOrders: c.field(v?.maxOrders), maxAlgoOrders: c.field(v?.maxAlgoOrders),
      maxIcebergOrders: c.field(v?.maxIcebergOrders), maxOrderLists: c.field(v?.maxOrderLists))
  }

  func describe(in fields: inout CommandFields) {
    fields.add("maxOrders", maxOrders)
    fields.add("maxAlgoOrders", maxAlgoOrders)
    fields.add("maxIcebergOrders", maxIcebergOrders)
    fields.add("maxOrderLists", maxOrderLists)
  }
}

extension Features: AdminCommand {
  var privilege: Privilege { .haltMarkets }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(rawValue: c.field(v?.rawValue))
  }

  func describe(in fields: inout CommandFields) { fields.add("features", rawValue) }
}

/// Raises the behaviour version. Every replica switches at this command's log index.
///
/// The command is rejected if the version is below the current one or unknown to this binary.
/// Before proposing it, the leader must know that every member supports the version.
public struct SetBehaviour: Hashable, Sendable {
  public var version: UInt32
  public init(version: UInt32) { self.version = version }
}

extension SetBehaviour: AdminCommand {
  var privilege: Privilege { .operateCluster }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(version: c.field(v?.version))
  }

  func describe(in fields: inout CommandFields) { fields.add("level", version) }
}

/// Sets the identity of the cluster. Accepted only as the first command.
public struct GenesisMark: Hashable, Sendable {
  /// The cluster's id: 1 to 64 characters.
  public var clusterID: String
  /// SHA-256 of the genesis file.
  public var hash: [UInt8]
  public init(clusterID: String, hash: [UInt8]) {
    self.clusterID = clusterID
    self.hash = hash
  }
}

extension GenesisMark: AdminCommand {
  var privilege: Privilege { .genesis }
  var behaviour: UInt32 { Behaviour.first }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      clusterID: c.text(v?.clusterID, limit: Limit.name), hash: c.bytes(v?.hash, limit: Limit.hash))
  }

  func describe(in fields: inout CommandFields) {}
}
