// OrderParser: converts the parameters of a new order into a command.
//
// Checks syntax, precision and parameter combinations using only the catalog. The engine checks
// filters, balances and the book.
// Not here: lists (OrderListParser), the response (OrderJSON).

import Market
import Schema
import Support
import Wire

/// A parsed new order.
package struct NewOrder: Sendable {
  package let order: PlaceOrder
  package let symbol: SymbolInfo
  package let responseType: ResponseType

  package var command: Command { .placeOrder(order) }
  /// Selects the wording of errors for this order.
  package var kind: RequestKind { .order(order.type, order.conditional) }
}

/// Reads the parameters of new orders.
@usableFromInline
struct OrderParser {
  /// The deepest level that a pegged order may name.
  static let pegOffsetMax: Int64 = 100

  @usableFromInline var parameters: Parameters
  @usableFromInline let catalog: Catalog
  @usableFromInline let account: AccountID

  @inlinable
  init(parameters: Parameters, catalog: Catalog, account: AccountID) {
    self.parameters = parameters
    self.catalog = catalog
    self.account = account
  }

  /// Parses a single order.
  ///
  /// - Throws: -11xx for invalid parameters, -1013 or -1014 for terms that are never valid.
  func parse() throws(APIError) -> NewOrder {
    let symbol = try parameters.symbol(catalog)
    let (order, response) = try order(on: symbol)
    return NewOrder(order: order, symbol: symbol, responseType: response)
  }

  /// Parses a single order whose symbol is known. `standard` replaces the default response type.
  func order(
    on symbol: SymbolInfo, responseType standard: ResponseType? = nil
  ) throws(APIError) -> (PlaceOrder, ResponseType) {
    let side = try side(.side)
    let type = try type(.order)
    let response =
      try responseType() ?? standard ?? (type == .limit || type == .market ? .full : .ack)
    let timeInForce = try timeInForce(.order, type)
    let amounts = try amounts(type, symbol)
    var order = PlaceOrder(
      account: account, symbol: symbol.id, side: side, type: type, timeInForce: timeInForce,
      quantity: amounts.quantity, quoteOrderQuantity: amounts.quote, price: amounts.price,
      clientOrderID: try newClientOrderID(.newClientOrderID))
    try addStrategy(.order, to: &order)
    order.conditional = try conditionalTerms(.order, order, symbol, inList: false)
    order.selfTradePrevention = try selfTradePrevention()
    return (order, response)
  }

  /// Parses one leg of a list. A `quantity` of 0 sells the proceeds of another leg.
  func leg(
    _ names: LegNames, side: Side, type: OrderType, quantity: Int64, _ symbol: SymbolInfo
  ) throws(APIError) -> PlaceOrder {
    let timeInForce = try timeInForce(names, type)
    let price = try parameters.decimal(names.price, scale: UInt8(catalog.quoteScale(symbol)))
    if !type.hasLimitPrice {
      guard price == nil else { throw .notRequired(names.price) }
    } else {
      guard price != nil || parameters.has(names.pegPrice) else { throw .missing(names.price) }
    }
    var order = PlaceOrder(
      account: account, symbol: symbol.id, side: side, type: type, timeInForce: timeInForce,
      quantity: quantity, quoteOrderQuantity: 0, price: price ?? 0,
      clientOrderID: try newClientOrderID(names.clientOrderID))
    try addStrategy(names, to: &order)
    order.conditional = try conditionalTerms(names, order, symbol, inList: true)
    order.selfTradePrevention = try selfTradePrevention()
    return order
  }

  // MARK: Single parameters

  /// Returns the client's id, or generates one.
  func newClientOrderID(_ name: ParameterName) throws(APIError) -> ShortText {
    try parameters.clientOrderID(name) ?? Self.generateClientOrderID()
  }

  /// Generates a client order id of 22 alphanumeric characters.
  ///
  /// It starts with `x`, because nautilus_trader mistakes a cancel id starting with `O` for one of
  /// its own orders.
  static func generateClientOrderID() -> ShortText {
    let id = withUnsafeTemporaryAllocation(byteCount: 22, alignment: 1) { text -> ShortText? in
      guard let memory = text.baseAddress else { return nil }
      var packer = Packer(memory: memory, capacity: text.count)
      packer.u8(UInt8(ascii: "x"))
      Random.idLetters(21, into: &packer)
      return ShortText(UnsafeRawBufferPointer(text))
    }
    guard let id else { preconditionFailure("22 alphanumerics fit a client order id") }
    return id
  }

  func side(_ name: ParameterName) throws(APIError) -> Side {
    guard let side = try parameters.choice(name, among: Side.spellings, else: .invalidSide) else {
      throw .missing(name)
    }
    return side
  }

  func type(_ names: LegNames) throws(APIError) -> OrderType {
    guard
      let type = try parameters.choice(
        names.type, among: OrderType.spellings, else: .invalidOrderType)
    else { throw .missing(names.type) }
    return type
  }

  /// Parses a required, positive quantity in base units.
  func quantity(_ name: ParameterName, _ symbol: SymbolInfo) throws(APIError) -> Int64 {
    let scale = UInt8(catalog.baseScale(symbol))
    guard let quantity = try parameters.decimal(name, scale: scale) else { throw .missing(name) }
    guard quantity > 0 else { throw ErrorCode.error(.priceTimesQuantityZero) }
    return quantity
  }

  /// Parses `newOrderRespType`, or returns `nil` if absent.
  func responseType() throws(APIError) -> ResponseType? {
    try parameters.choice(
      .newOrderResponseType, among: ResponseType.spellings, else: .invalid(.newOrderResponseType))
  }

  private func selfTradePrevention() throws(APIError) -> SelfTradePrevention? {
    try parameters.choice(
      .selfTradePreventionMode, among: SelfTradePrevention.spellings,
      else: .invalid(.selfTradePreventionMode))
  }

  private func addStrategy(_ names: LegNames, to order: inout PlaceOrder) throws(APIError) {
    if let id = try parameters.integer(names.strategyID) { order.strategyID = id }
    if let strategy = try parameters.integer(names.strategyType) {
      guard strategy >= 1_000_000 else { throw .strategyType }
      order.strategyType = strategy
    }
  }

  /// Parses the time in force, which the LIMIT types require and all others reject.
  private func timeInForce(
    _ names: LegNames, _ type: OrderType
  ) throws(APIError) -> TimeInForce {
    let name = names.timeInForce
    switch type {
    case .limit, .stopLossLimit, .takeProfitLimit:
      guard
        let value = try parameters.choice(
          name, among: TimeInForce.spellings, else: .invalidTimeInForce)
      else { throw .missing(name) }
      return value
    case .market, .limitMaker, .stopLoss, .takeProfit:
      guard try parameters.text(name) == nil else { throw .notRequired(name) }
      return .gtc
    }
  }

  private struct Amounts {
    var quantity: Int64 = 0
    var quote: Int64 = 0
    var price: Int64 = 0
  }

  private func amounts(_ type: OrderType, _ symbol: SymbolInfo) throws(APIError) -> Amounts {
    let base = UInt8(catalog.baseScale(symbol))
    let quote = UInt8(catalog.quoteScale(symbol))
    let quantity = try parameters.decimal(.quantity, scale: base)
    let spend = try parameters.decimal(.quoteOrderQuantity, scale: quote)
    let price = try parameters.decimal(.price, scale: quote)
    var result: Amounts
    switch type {
    case .market:
      guard price == nil else { throw .notRequired("price") }
      switch (quantity, spend) {
      case (nil, nil): throw .missing("quantity", or: "quoteOrderQty")
      case (.some, .some): throw .combination
      case (let quantity, let spend): result = Amounts(quantity: quantity ?? 0, quote: spend ?? 0)
      }
    case .stopLoss, .takeProfit:
      guard price == nil else { throw .notRequired("price") }
      guard spend == nil else { throw .notRequired("quoteOrderQty") }
      guard let quantity else { throw .missing("quantity") }
      result = Amounts(quantity: quantity)
    case .limit, .limitMaker, .stopLossLimit, .takeProfitLimit:
      guard spend == nil else { throw .notRequired("quoteOrderQty") }
      guard let quantity else { throw .missing("quantity") }
      guard price != nil || parameters.has("pegPriceType") else { throw .missing("price") }
      result = Amounts(quantity: quantity, price: price ?? 0)
    }
    guard result.quantity > 0 || result.quote > 0 else {
      throw ErrorCode.error(.priceTimesQuantityZero)
    }
    return result
  }

  // MARK: Stop, trailing, iceberg, peg

  private func conditionalTerms(
    _ names: LegNames, _ order: PlaceOrder, _ symbol: SymbolInfo, inList: Bool
  ) throws(APIError) -> ConditionalTerms {
    var terms = ConditionalTerms()
    let quoteScale = UInt8(catalog.quoteScale(symbol))
    let stop = try parameters.decimal(names.stopPrice, scale: quoteScale)
    let trailing = try parameters.integer(names.trailingDelta)
    switch order.type {
    case .limit, .market, .limitMaker:
      guard stop == nil else { throw .notRequired(names.stopPrice) }
      guard trailing == nil else { throw .notRequired(names.trailingDelta) }
    case .stopLoss, .stopLossLimit, .takeProfit, .takeProfitLimit:
      guard stop != nil || trailing != nil else {
        throw .missing(names.stopPrice, or: names.trailingDelta)
      }
      // The engine treats 0 as "none", but Binance rejects it as out of range.
      guard stop != 0 else { throw ErrorCode.error(.filterPrice) }
      guard trailing != 0, let delta = UInt32(exactly: trailing ?? 0) else {
        throw ErrorCode.error(.filterTrailingDelta)
      }
      terms.stopPrice = stop ?? 0
      terms.trailingDelta = delta
    }
    let iceberg = try parameters.decimal(names.iceberg, scale: UInt8(catalog.baseScale(symbol)))
    // ccxt and others send 0 for "none".
    if let iceberg, iceberg != 0 {
      guard order.type.hasLimitPrice else { throw .notRequired(names.iceberg) }
      guard order.timeInForce == .gtc else {
        throw inList ? .icebergNeedsGTC(names.iceberg) : .unsupportedCombination
      }
      terms.icebergQuantity = iceberg
    }
    try addPeg(names, to: &terms)
    return terms
  }

  private func addPeg(_ names: LegNames, to terms: inout ConditionalTerms) throws(APIError) {
    guard
      parameters.has(names.pegPrice) || parameters.has(names.pegOffsetType)
        || parameters.has(names.pegOffsetValue)
    else { return }
    let price = try parameters.word(names.pegPrice)
    let offsetType = try parameters.word(names.pegOffsetType)
    let offset = try parameters.integer(names.pegOffsetValue)
    switch price {
    case nil: break
    case "PRIMARY_PEG": terms.peg = .primary
    case "MARKET_PEG": terms.peg = .market
    default: throw .invalidPegPrice
    }
    guard offsetType == nil || offsetType == "PRICE_LEVEL" else { throw .invalidPegOffset }
    guard (offsetType == nil) == (offset == nil) else {
      throw .together(names.pegOffsetType, names.pegOffsetValue)
    }
    guard let offset else { return }
    guard price != nil else { throw .missing(names.pegPrice) }
    guard offset <= Self.pegOffsetMax else {
      throw .tooLargeValue(names.pegOffsetValue, most: Self.pegOffsetMax)
    }
    terms.pegLevels = UInt8(offset)
  }
}
