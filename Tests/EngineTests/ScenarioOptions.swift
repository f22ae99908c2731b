// ScenarioOptions: the options of order and symbol lines. Add a keyword here for each new order
// option or symbol filter.

import Engine
import Schema

@testable import EngineSupport

extension ScenarioVenue {
  /// `[QUANTITY] SYMBOL TYPE [PRICE] [option ...]`.
  mutating func order(
    _ account: AccountID, _ side: Side, _ tokens: inout Tokens
  ) throws -> PlaceOrder {
    var amount: String?
    if let next = tokens.next, next.first?.isNumber == true || next.hasPrefix("-") {
      amount = try tokens.word()
    }
    let symbol = try symbolNamed(tokens.word("a symbol"), tokens)
    let base = assets[Int(symbol.base.value) - 1].scale
    let quote = assets[Int(symbol.quote.value) - 1].scale
    clientIDs += 1
    var order = PlaceOrder(
      account: account, symbol: symbol.id, side: side, type: .limit, timeInForce: .gtc,
      quantity: 0, quoteOrderQuantity: 0, price: 0, clientOrderID: World.text("auto\(clientIDs)"))
    if let amount {
      guard let quantity = Decimals.parse(amount, base) else {
        throw tokens.fail("\(amount) is not a quantity")
      }
      order.quantity = quantity
    }
    let type = try tokens.word("an order type")
    guard let known = OrderType.allCases.first(where: { "\($0)" == type }) else {
      throw tokens.fail("\(type) is not an order type")
    }
    order.type = known
    while let option = tokens.next, option != "," {
      if let first = option.first, first.isNumber || first == "-" {
        order.price = try tokens.amount(quote)
        continue
      }
      _ = try tokens.word()
      try apply(option, to: &order, base, quote, &tokens)
    }
    return order
  }

  private func apply(
    _ option: String, to order: inout PlaceOrder, _ base: UInt8, _ quote: UInt8,
    _ tokens: inout Tokens
  ) throws {
    switch option {
    case "gtc": order.timeInForce = .gtc
    case "ioc": order.timeInForce = .ioc
    case "fok": order.timeInForce = .fok
    case "for": order.quoteOrderQuantity = try tokens.amount(quote)
    case "id": order.clientOrderID = World.text(try tokens.word("a client order id"))
    case "stp":
      let name = try tokens.word("a mode")
      guard let mode = SelfTradePrevention.allCases.first(where: { "\($0)" == name }) else {
        throw tokens.fail("\(name) is not a mode of self-trade prevention")
      }
      order.selfTradePrevention = mode
    default:
      guard try applyConditional(option, to: &order, base, quote, &tokens) else {
        throw tokens.fail("\(option) is nothing that an order takes")
      }
    }
  }

  /// `NAME BASE/QUOTE [option value ...]`.
  mutating func symbol(_ tokens: inout Tokens) throws -> [String] {
    let name = try tokens.word("the symbol's name")
    let pair = try tokens.word("base/quote").split(separator: "/").map { String($0) }
    guard pair.count == 2 else { throw tokens.fail("base/quote is missing") }
    let base = try assetNamed(pair[0], tokens).scale
    let quote = try assetNamed(pair[1], tokens).scale
    var add = AddSymbol(
      name: name, base: pair[0], quote: pair[1],
      filters: SymbolFilters(
        minPrice: 0, maxPrice: 0, tickSize: 1, minQuantity: 0, maxQuantity: 0, stepSize: 1,
        applyMinToMarket: false, maxOpenOrders: 0),
      makerRate: 0, takerRate: 0)
    while !tokens.isEmpty {
      let option = try tokens.word()
      try apply(option, to: &add, base, quote, &tokens)
    }
    let responses = try apply(.addSymbol(add))
    if case .symbol(let id) = lastReply {
      symbols.append(
        SymbolInfo(
          id: id, name: name, base: try assetNamed(pair[0], tokens).id,
          quote: try assetNamed(pair[1], tokens).id, status: .trading, filters: add.filters,
          makerRate: add.makerRate, takerRate: add.takerRate))
    }
    return responses
  }

  private func apply(
    _ option: String, to add: inout AddSymbol, _ base: UInt8, _ quote: UInt8,
    _ tokens: inout Tokens
  ) throws {
    switch option {
    case "tick": add.filters.tickSize = try tokens.amount(quote)
    case "step": add.filters.stepSize = try tokens.amount(base)
    case "maker": add.makerRate = try tokens.rate()
    case "taker": add.takerRate = try tokens.rate()
    case "minPrice": add.filters.minPrice = try tokens.amount(quote)
    case "maxPrice": add.filters.maxPrice = try tokens.amount(quote)
    case "minQty": add.filters.minQuantity = try tokens.amount(base)
    case "maxQty": add.filters.maxQuantity = try tokens.amount(base)
    case "marketMinQty": add.filters.marketMinQuantity = try tokens.amount(base)
    case "marketMaxQty": add.filters.marketMaxQuantity = try tokens.amount(base)
    case "marketStep": add.filters.marketStepSize = try tokens.amount(base)
    case "minNotional": add.filters.minNotional = try tokens.amount(quote)
    case "maxNotional": add.filters.maxNotional = try tokens.amount(quote)
    case "applyMinToMarket": add.filters.applyMinToMarket = true
    case "applyMaxToMarket": add.filters.applyMaxToMarket = true
    case "averageMinutes": add.filters.averagePriceMinutes = UInt32(try tokens.number())
    case "maxOrders": add.filters.maxOpenOrders = UInt32(try tokens.number())
    case "percentPrice": add.filters.rules.percentPrice = try band(&tokens)
    case "percentPriceBid": add.filters.rules.percentPriceBid = try band(&tokens)
    case "percentPriceAsk": add.filters.rules.percentPriceAsk = try band(&tokens)
    case "executionBid": add.filters.rules.executionBid = try band(&tokens)
    case "executionAsk": add.filters.rules.executionAsk = try band(&tokens)
    case "slippageLimit": add.filters.rules.slippageLimit = UInt32(try tokens.amount(4))
    case "maxPosition": add.filters.rules.maxPosition = try tokens.amount(base)
    case "icebergParts": add.filters.rules.icebergParts = UInt32(try tokens.number())
    case "maxAlgoOrders": add.filters.rules.maxAlgoOrders = UInt32(try tokens.number())
    case "maxIcebergOrders": add.filters.rules.maxIcebergOrders = UInt32(try tokens.number())
    case "maxOrderLists": add.filters.rules.maxOrderLists = UInt32(try tokens.number())
    case "maxOrderAmends": add.filters.rules.maxOrderAmends = UInt32(try tokens.number())
    case "trailing":
      add.filters.rules.trailing = TrailingBounds(
        minAbove: UInt32(try tokens.number()), maxAbove: UInt32(try tokens.number()),
        minBelow: UInt32(try tokens.number()), maxBelow: UInt32(try tokens.number()))
    default: throw tokens.fail("\(option) is nothing that a symbol takes")
    }
  }

  /// Parses two multipliers, upper first, such as `1.2 0.8`. A multiplier of 0 disables that bound.
  private func band(_ tokens: inout Tokens) throws -> PriceBand {
    PriceBand(up: UInt32(try tokens.amount(4)), down: UInt32(try tokens.amount(4)))
  }

  /// `SYMBOL [option value ...]`: changes filters of a symbol.
  mutating func changeFilters(_ tokens: inout Tokens) throws -> [String] {
    let symbol = try symbolNamed(tokens.word("a symbol"), tokens)
    let base = assets[Int(symbol.base.value) - 1].scale
    let quote = assets[Int(symbol.quote.value) - 1].scale
    var add = AddSymbol(
      name: symbol.name, base: "", quote: "", filters: symbol.filters, makerRate: 0, takerRate: 0)
    while !tokens.isEmpty {
      let option = try tokens.word()
      try apply(option, to: &add, base, quote, &tokens)
    }
    let responses = try apply(
      .setSymbolFilters(SetSymbolFilters(symbol: symbol.id, filters: add.filters)))
    if lastReply == .done { symbols[Int(symbol.id.value) - 1].filters = add.filters }
    return responses
  }

  /// Parses the names of the features to disable. An empty list leaves all of them enabled.
  func features(_ tokens: inout Tokens) throws -> Features {
    let known: [(String, Features)] = [
      ("limitOrders", .limitOrders), ("marketOrders", .marketOrders), ("stopOrders", .stopOrders),
      ("trailingStops", .trailingStops), ("icebergs", .icebergs),
      ("peggedOrders", .peggedOrders), ("orderLists", .orderLists),
      ("cancelReplace", .cancelReplace), ("amendments", .amendments), ("deposits", .deposits),
      ("withdrawals", .withdrawals), ("transfers", .transfers),
    ]
    var features: Features = []
    while !tokens.isEmpty {
      let name = try tokens.word()
      guard let feature = known.first(where: { $0.0 == name }) else {
        throw tokens.fail("\(name) is no feature")
      }
      features.insert(feature.1)
    }
    return features
  }

  /// `ASSET FACTOR` (such as 75%) sets the discount asset, `none` clears it, and `SYMBOL on|off`
  /// toggles the discount for a symbol.
  mutating func discount(_ tokens: inout Tokens) throws -> [String] {
    if tokens.take("none") { return try apply(.setDiscount(.none)) }
    let name = try tokens.word("an asset or a symbol")
    if let symbol = symbols.first(where: { $0.name == name }) {
      let isOffered = try onOrOff(&tokens)
      return try apply(
        .setSymbolDiscount(SetSymbolDiscount(symbol: symbol.id, isOffered: isOffered)))
    }
    let asset = try assetNamed(name, tokens).id
    return try apply(.setDiscount(DiscountSettings(asset: asset, factor: try tokens.rate())))
  }

  /// `ASSET VOLUME MAKER TAKER ...` sets fee tiers for all symbols, and `none` removes them.
  mutating func tiers(_ tokens: inout Tokens) throws -> [String] {
    if tokens.take("none") { return try apply(.setFeeSchedule(.none)) }
    let asset = try assetNamed(tokens.word("an asset"), tokens)
    var tiers: [FeeTier] = []
    while !tokens.isEmpty {
      tiers.append(
        try FeeTier(volume: tokens.amount(asset.scale), maker: tokens.rate(), taker: tokens.rate()))
    }
    return try apply(.setFeeSchedule(FeeSchedule(asset: asset.id, tiers: tiers)))
  }

  func onOrOff(_ tokens: inout Tokens) throws -> Bool {
    if tokens.take("on") { return true }
    guard tokens.take("off") else { throw tokens.fail("on or off is missing") }
    return false
  }

  /// `SYMBOL ACCOUNT|all [layer maker taker buyer seller ...]`, rates in percent.
  mutating func commission(_ tokens: inout Tokens) throws -> [String] {
    let symbol = try symbolNamed(tokens.word("a symbol"), tokens)
    let account: AccountID =
      tokens.take("all") ? .operator : try accountNamed(tokens.word("an account"), tokens)
    var commission = Commission(standard: .none)
    while !tokens.isEmpty {
      let layer = try tokens.word()
      let rates = CommissionRates(
        maker: try tokens.rate(), taker: try tokens.rate(), buyer: try tokens.rate(),
        seller: try tokens.rate())
      switch layer {
      case "standard": commission.standard = rates
      case "tax": commission.tax = rates
      case "special": commission.special = rates
      default: throw tokens.fail("\(layer) is no layer of commission")
      }
    }
    return try apply(
      .setCommission(
        AccountCommission(account: account, symbol: symbol.id, commission: commission)))
  }
}
