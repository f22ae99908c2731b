// Definitions: the public descriptions of assets, symbols, accounts and keys.
//
// Invariant: amounts are integers in units of 10^-scale of the asset, with a scale of 0 to 8.
// Not here: balances and orders.

import Wire

/// An asset.
public struct AssetInfo: Hashable, Sendable {
  public var id: AssetID
  /// The asset's name, for example "BTC".
  public var name: String
  /// The number of decimal places, from 0 to 8. One whole asset is 10^scale units.
  public var scale: UInt8
  /// MAX_ASSET: the maximum amount in one order, or 0 for no limit.
  public var orderMax: Int64

  public init(id: AssetID, name: String, scale: UInt8, orderMax: Int64 = 0) {
    self.id = id
    self.name = name
    self.scale = scale
    self.orderMax = orderMax
  }
}

extension AssetInfo: RowRecord {
  var rowID: AssetID { id }
  var rowVersion: UInt8 { 2 }
  static var newestRowVersion: UInt8 { 2 }

  static func rowLayout(_ v: Self?, id: AssetID, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      id: id, name: c.text(v?.name, limit: Limit.asset), scale: c.field(v?.scale),
      orderMax: c.version >= 2 ? c.field(v?.orderMax) : 0)
  }
}

/// The filters of a symbol. As on Binance, 0 disables a bound.
public struct SymbolFilters: Hashable, Sendable {
  /// The price bounds and tick size (PRICE_FILTER), in quote units per whole base asset. `tickSize`
  /// is never 0.
  public var minPrice: Int64
  public var maxPrice: Int64
  public var tickSize: Int64
  /// The quantity bounds and lot size (LOT_SIZE), in base units. `stepSize` is never 0.
  public var minQuantity: Int64
  public var maxQuantity: Int64
  public var stepSize: Int64
  /// The quantity bounds and step for MARKET orders (MARKET_LOT_SIZE), in base units. If the step
  /// is 0, only the LOT_SIZE step applies.
  public var marketMinQuantity: Int64
  public var marketMaxQuantity: Int64
  public var marketStepSize: Int64
  /// The bounds on an order's value, price times quantity (NOTIONAL), in quote units.
  public var minNotional: Int64
  public var applyMinToMarket: Bool
  public var maxNotional: Int64
  public var applyMaxToMarket: Bool
  /// The window in minutes of the average price used to value a MARKET order. 0 uses the last
  /// price.
  public var averagePriceMinutes: UInt32
  /// MAX_NUM_ORDERS: the open order limit per account on this symbol. If 0, only `openOrdersMax`
  /// applies.
  public var maxOpenOrders: UInt32
  /// Price bands, conditional order limits and the position limit.
  public var rules: SymbolRules

  public init(
    minPrice: Int64, maxPrice: Int64, tickSize: Int64, minQuantity: Int64, maxQuantity: Int64,
    stepSize: Int64, marketMinQuantity: Int64 = 0, marketMaxQuantity: Int64 = 0,
    marketStepSize: Int64 = 0, minNotional: Int64 = 0, applyMinToMarket: Bool = true,
    maxNotional: Int64 = 0, applyMaxToMarket: Bool = false, averagePriceMinutes: UInt32 = 5,
    maxOpenOrders: UInt32 = 200, rules: SymbolRules = .none
  ) {
    self.minPrice = minPrice
    self.maxPrice = maxPrice
    self.tickSize = tickSize
    self.minQuantity = minQuantity
    self.maxQuantity = maxQuantity
    self.stepSize = stepSize
    self.marketMinQuantity = marketMinQuantity
    self.marketMaxQuantity = marketMaxQuantity
    self.marketStepSize = marketStepSize
    self.minNotional = minNotional
    self.applyMinToMarket = applyMinToMarket
    self.maxNotional = maxNotional
    self.applyMaxToMarket = applyMaxToMarket
    self.averagePriceMinutes = averagePriceMinutes
    self.maxOpenOrders = maxOpenOrders
    self.rules = rules
  }

  /// The highest `averagePriceMinutes`.
  public static let averageMinutesMax: UInt32 = 60
  /// The hard limit on open orders per account and symbol, regardless of `maxOpenOrders`. It bounds
  /// the size of a cancel-all reply (`ReplyCodec.bytesMax`).
  public static let openOrdersMax: UInt32 = 40_000

  /// Returns whether orders that have the tick and step size of `old` also have those of these filters.
  package func dividesSizes(of old: SymbolFilters) -> Bool {
    old.tickSize % tickSize == 0 && old.stepSize % stepSize == 0
  }

  /// The filters without any bound, which every accepted order passes.
  package var unbounded: SymbolFilters {
    SymbolFilters(
      minPrice: 0, maxPrice: 0, tickSize: tickSize, minQuantity: 0, maxQuantity: 0,
      stepSize: stepSize)
  }

  /// Whether all bounds are non-negative and consistent. Invalid filters are rejected.
  public var isValid: Bool {
    let bounds = [
      minPrice, maxPrice, minQuantity, maxQuantity, marketMinQuantity, marketMaxQuantity,
      marketStepSize, minNotional, maxNotional,
    ]
    guard bounds.allSatisfy({ $0 >= 0 }), tickSize > 0, stepSize > 0 else { return false }
    guard maxPrice == 0 || maxPrice >= minPrice, maxQuantity == 0 || maxQuantity >= minQuantity,
      marketMaxQuantity == 0 || marketMaxQuantity >= marketMinQuantity,
      maxNotional == 0 || maxNotional >= minNotional
    else { return false }
    // The quantity derived for a MARKET order by quote quantity must satisfy both step sizes.
    return marketStepSize % stepSize == 0
      && averagePriceMinutes <= Self.averageMinutesMax && rules.isValid
  }
}

extension SymbolFilters: Record {
  /// Encodes or decodes the filters except `rules`. Those were added later, so each enclosing
  /// layout stores them separately.
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      minPrice: c.field(v?.minPrice), maxPrice: c.field(v?.maxPrice),
      tickSize: c.field(v?.tickSize), minQuantity: c.field(v?.minQuantity),
      maxQuantity: c.field(v?.maxQuantity), stepSize: c.field(v?.stepSize),
      marketMinQuantity: c.field(v?.marketMinQuantity),
      marketMaxQuantity: c.field(v?.marketMaxQuantity), marketStepSize: c.field(v?.marketStepSize),
      minNotional: c.field(v?.minNotional), applyMinToMarket: c.field(v?.applyMinToMarket),
      maxNotional: c.field(v?.maxNotional), applyMaxToMarket: c.field(v?.applyMaxToMarket),
      averagePriceMinutes: c.field(v?.averagePriceMinutes), maxOpenOrders: c.field(v?.maxOpenOrders)
    )
  }
}

/// A trading pair.
public struct SymbolInfo: Hashable, Sendable {
  public var id: SymbolID
  /// The symbol's name, for example "BTCUSDT".
  public var name: String
  public var base: AssetID
  public var quote: AssetID
  public var status: SymbolStatus
  public var filters: SymbolFilters
  /// The maker and taker fee rates, in units of 10^-8 of the amount received, from 0 to 10^7.
  /// 100,000 is 0.1 %.
  public var makerRate: Int64
  public var takerRate: Int64
  public var selfTrade: SelfTradeRules
  /// Whether commission may be paid in the discount asset.
  public var offersDiscount: Bool
  public var schedule = MarketSchedule()

  public init(
    id: SymbolID, name: String, base: AssetID, quote: AssetID, status: SymbolStatus,
    filters: SymbolFilters, makerRate: Int64, takerRate: Int64, selfTrade: SelfTradeRules = .all,
    offersDiscount: Bool = false
  ) {
    self.id = id
    self.name = name
    self.base = base
    self.quote = quote
    self.status = status
    self.filters = filters
    self.makerRate = makerRate
    self.takerRate = takerRate
    self.selfTrade = selfTrade
    self.offersDiscount = offersDiscount
  }

  /// The running call, if a volatility band has started it below `Behaviour.priceLimits`.
  package var volatilityHalt: CallAuction? {
    status == .auction && schedule.auction?.cause != .operator ? schedule.auction : nil
  }
}

extension SymbolInfo: RowRecord {
  var rowID: SymbolID { id }
  var rowVersion: UInt8 { hasSlippageLimit ? 6 : usesAuctions ? 5 : offersDiscount ? 4 : 3 }
  static var newestRowVersion: UInt8 { 6 }

  /// Whether the symbol needs the layouts of `Behaviour.priceLimits`.
  var hasSlippageLimit: Bool { filters.rules.slippageLimit != 0 }

  /// Encodes or decodes the slippage limit, which takes the place of the volatility band, and the schedule.
  mutating func slippageLayout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) {
    filters.rules.slippageLimit = try c.field(v?.filters.rules.slippageLimit)
    schedule = try c.field(v?.schedule)
    try c.check(hasSlippageLimit, "slippage limit")
  }

  /// Whether the symbol needs the layouts of `Behaviour.auctions`.
  var usesAuctions: Bool { schedule != MarketSchedule() || filters.rules.volatilityBand != 0 }

  /// Encodes or decodes the fields that `Behaviour.auctions` added.
  mutating func auctionLayout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) {
    filters.rules.volatilityBand = try c.field(v?.filters.rules.volatilityBand)
    schedule = try c.field(v?.schedule)
    try c.check(usesAuctions, "symbol schedule")
  }

  static func rowLayout(_ v: Self?, id: SymbolID, _ c: inout FieldCoder) throws(WireError) -> Self {
    var info = try Self(
      id: id, name: c.text(v?.name, limit: Limit.symbol), base: c.field(v?.base),
      quote: c.field(v?.quote), status: c.tag(v?.status, "symbol status"),
      filters: c.field(v?.filters), makerRate: c.field(v?.makerRate),
      takerRate: c.field(v?.takerRate))
    if c.version >= 2 { info.selfTrade = try c.field(v?.selfTrade) }
    if c.version >= 3 { info.filters.rules = try c.field(v?.filters.rules) }
    if c.version >= 4 {
      info.offersDiscount = try c.field(v?.offersDiscount)
      try c.check(info.offersDiscount || c.version > 4, "symbol discount")
    }
    if c.version == 5 { try info.auctionLayout(v, &c) }
    if c.version >= 6 { try info.slippageLayout(v, &c) }
    try c.check(info.status != .auction || info.schedule.auction != nil, "symbol status")
    return info
  }
}

/// An account's order rate limits, in fixed windows of cluster time (Binance's ORDERS limiter).
public struct OrderLimits: Hashable, Sendable {
  public var per10Seconds: UInt32
  public var perDay: UInt32

  public init(per10Seconds: UInt32, perDay: UInt32) {
    self.per10Seconds = per10Seconds
    self.perDay = perDay
  }

  /// The order rate limits that Binance uses in production.
  public static let standard = OrderLimits(per10Seconds: 100, perDay: 200_000)
}

extension OrderLimits: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(per10Seconds: c.field(v?.per10Seconds), perDay: c.field(v?.perDay))
  }
}

/// An account.
public struct AccountInfo: Hashable, Sendable {
  public var id: AccountID
  /// A unique name, chosen by the operator or generated for a new customer.
  public var name: String
  public var permissions: Permissions
  public var limits: OrderLimits
  public var createdAt: Int64
  /// Self-trade prevention treats the accounts of a trade group as one account.
  public var tradeGroup: TradeGroupID
  /// The parent of a sub-account, or `.operator` if there is none.
  public var parent: AccountID
  /// Whether the account pays commission in the discount asset when possible.
  public var usesDiscount: Bool

  public init(
    id: AccountID, name: String, permissions: Permissions, limits: OrderLimits, createdAt: Int64,
    tradeGroup: TradeGroupID = .none, parent: AccountID = .operator, usesDiscount: Bool = false
  ) {
    self.id = id
    self.name = name
    self.permissions = permissions
    self.limits = limits
    self.createdAt = createdAt
    self.tradeGroup = tradeGroup
    self.parent = parent
    self.usesDiscount = usesDiscount
  }
}

/// An API key. The API layer encrypts the secret of an HMAC key; the engine only stores it.
public struct KeyInfo: Hashable, Sendable {
  public var id: KeyID
  public var account: AccountID
  /// The key that clients send in the `X-MBX-APIKEY` header: 64 letters and digits.
  public var apiKey: String
  /// The encrypted HMAC secret, at most 256 bytes. Empty for other key kinds.
  public var sealedSecret: [UInt8]
  public var permissions: Permissions
  public var revoked: Bool
  public var createdAt: Int64
  public var terms: KeyTerms
  /// Listen keys issued up to this time are invalid. In microseconds since 1970, or 0 for none.
  public var listensAfter: Int64

  public init(
    id: KeyID, account: AccountID, apiKey: String, sealedSecret: [UInt8], permissions: Permissions,
    revoked: Bool, createdAt: Int64, terms: KeyTerms = .plain, listensAfter: Int64 = 0
  ) {
    self.id = id
    self.account = account
    self.apiKey = apiKey
    self.sealedSecret = sealedSecret
    self.permissions = permissions
    self.revoked = revoked
    self.createdAt = createdAt
    self.terms = terms
    self.listensAfter = listensAfter
  }

  /// Returns whether the key is neither revoked nor expired at `time`, in microseconds since 1970.
  public func isActive(at time: Int64) -> Bool {
    !revoked && (terms.end == 0 || time < terms.end)
  }

  /// Returns whether the key may be used from `address`. An IP-restricted key rejects `nil`.
  public func allows(_ address: IPAddress?) -> Bool {
    guard !terms.addresses.isEmpty else { return true }
    return address.map { address in terms.addresses.contains { $0.contains(address) } } ?? false
  }
}
