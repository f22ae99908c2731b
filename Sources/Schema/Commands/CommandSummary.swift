// CommandSummary: describes a logged command for an operator who is diagnosing a crash.
//
// Invariant: a summary has no secrets. Unless it is detailed, it has no personal data either: no names, addresses,
// notes or ids that a person chose. Outside market settings, a field then appears only if this file lists it.
// Not here: the fields for the audit log (CommandFields), output formats (exctl).

/// The type and the main fields of a command.
package struct CommandSummary {
  /// The name of the command, such as `placeOrder`.
  package let type: String
  package private(set) var fields: [(name: String, value: String)] = []
  /// The cancels and orders of a batch, an order list or a cancel-replace.
  package private(set) var items: [CommandSummary] = []
  private let assets: [AssetInfo]
  private let symbols: [SymbolInfo]
  /// Whether the summary has client order ids and all fields of the audit log.
  private let isDetailed: Bool

  /// The audit fields of account, user and funds commands that hold only ids, amounts and states.
  private static let impersonalFields: Set<String> = [
    "account", "to", "parent", "person", "payee", "asset", "amount", "fee", "network",
    "confirmations", "state", "level", "roles", "permissions",
  ]

  /// Describes `command`. An asset or symbol that is not listed appears as its id, with amounts in smallest units.
  package init(_ command: Command, assets: [AssetInfo], symbols: [SymbolInfo], isDetailed: Bool) {
    if case .proven(let proven) = command {
      self.init(proven.command, assets: assets, symbols: symbols, isDetailed: isDetailed)
      return
    }
    self.init(type: command.typeName, assets: assets, symbols: symbols, isDetailed: isDetailed)
    if case .order = command.parts.body {
      addOrderFields(command)
      return
    }
    fields = CommandFields(command, assets: assets, symbols: symbols).all.filter {
      isDetailed || command.isMarketSetting || Self.impersonalFields.contains($0.name)
    }
    addSubject(command)
  }

  private init(type: String, assets: [AssetInfo], symbols: [SymbolInfo], isDetailed: Bool) {
    (self.type, self.assets, self.symbols, self.isDetailed) = (type, assets, symbols, isDetailed)
  }

  private mutating func addSubject(_ command: Command) {
    switch command {
    case .users(.setCredentials(let set)): add("person", set.user.value)
    case .users(.openSession(let open)), .users(.identity(.logIn(let open, _))):
      add("person", open.user.value)
    case .users(.endSessions(let end)): add("person", end.user.value)
    case .users(.setProfile(let user, _)), .users(.identity(.link(let user, _))),
      .users(.identity(.unlink(let user))):
      add("person", user.value)
    case .users(.decide(let decision)):
      add("proposal", decision.proposal)
      add("agrees", decision.agrees)
    case .funds(.takeAddress(let account, let network)):
      add("account", account.value)
      add("network", network)
    default: break
    }
  }

  private mutating func addOrderFields(_ command: Command) {
    var parts: [Command] = []
    switch command {
    case .placeOrder(let order): add(order)
    case .cancelOrder(let cancel):
      add(cancel.account, on: cancel.symbol)
      add("order", cancel.orderID?.value)
      add(clientID: cancel.originalClientOrderID)
    case .cancelAllOrders(let cancel): add(cancel.account, on: cancel.symbol)
    case .cancelReplace(let replace):
      add(replace.order.account, on: replace.order.symbol)
      add("mode", replace.mode)
      parts = [.cancelOrder(replace.cancel), .placeOrder(replace.order)]
    case .amendOrder(let amend):
      let scales = add(amend.account, on: amend.symbol)
      add("order", amend.orderID?.value)
      add("quantity", amend.quantity, scale: scales.base)
      add(clientID: amend.clientOrderID)
    case .placeOrderList(let list):
      add(list.account, on: list.symbol)
      add("kind", list.kind)
      parts = list.legs.map { .placeOrder($0) }
    case .cancelOrderList(let cancel):
      add(cancel.account, on: cancel.symbol)
      add("list", cancel.list?.value)
    case .batchOrders(let batch):
      add(batch.account, on: batch.symbol)
      if batch.cancelAll != nil { add("cancelAll", true) }
      parts = batch.cancels.map { .cancelOrder($0) } + batch.orders.map { .placeOrder($0) }
    case .setCountdown(let set):
      add(set.account, on: set.symbol)
      add("seconds", set.duration, scale: 6)
    default: break
    }
    items = parts.map {
      CommandSummary($0, assets: assets, symbols: symbols, isDetailed: isDetailed)
    }
  }

  private mutating func add(_ order: PlaceOrder) {
    let (base, quote) = add(order.account, on: order.symbol)
    let terms = order.conditional
    add("side", order.side)
    add("orderType", order.type)
    add("timeInForce", order.timeInForce)
    add("quantity", order.quantity, scale: base)
    add("quoteQuantity", order.quoteOrderQuantity, scale: quote)
    add("price", order.price, scale: quote)
    add("stopPrice", terms.stopPrice, scale: quote)
    add("trailingDelta", Int64(terms.trailingDelta), scale: 0)
    add("icebergQuantity", terms.icebergQuantity, scale: base)
    if terms.peg != .none { add("peg", terms.peg) }
    add("pegLevels", terms.pegLevels)
    add("selfTradePrevention", order.selfTradePrevention)
    add(clientID: order.clientOrderID)
  }

  private mutating func add(clientID: ShortText) {
    if isDetailed, clientID != .empty { add("clientOrderId", clientID.string) }
  }

  /// Adds an account and a symbol, and returns the scales of the symbol's assets.
  @discardableResult
  private mutating func add(_ account: AccountID, on id: SymbolID?) -> (base: Int, quote: Int) {
    let symbol = symbols.first { $0.id == id }
    add("account", account.value)
    add("symbol", symbol?.name ?? id.map { String($0.value) })
    func scale(_ asset: AssetID?) -> Int { Int(assets.first { $0.id == asset }?.scale ?? 0) }
    return (scale(symbol?.base), scale(symbol?.quote))
  }

  private mutating func add(_ name: String, _ units: Int64, scale: Int) {
    if units != 0 { add(name, CommandFields.decimal(units, scale: scale)) }
  }

  private mutating func add(_ name: String, _ value: (some Any)?) {
    if let value { fields.append((name, CommandFields.escaped("\(value)"))) }
  }
}

extension Command {
  /// The name of the innermost enum case.
  fileprivate var typeName: String {
    // Only a case without a value has no label, so no value is ever printed.
    func name(_ value: some Any) -> String {
      Mirror(reflecting: value).children.first.map { $0.label ?? "" } ?? "\(value)"
    }
    return switch self {
    case .users(.identity(let command)): "identity." + name(command)
    case .users(let command): name(command)
    case .funds(.custody(let command)): name(command)
    case .funds(let command): name(command)
    default: "\(parts.kind)"
    }
  }

  /// Whether every audit field of the command is a setting of the exchange.
  fileprivate var isMarketSetting: Bool {
    switch self {
    case .addAsset, .addSymbol, .setSymbolStatus, .startAuction, .uncross, .delistSymbol,
      .setSelfTradeRules, .setSymbolFilters, .setAssetLimit, .setExchangeLimits, .setCommission,
      .setFeeSchedule, .setDiscount, .setSymbolDiscount, .setFeatures, .protectSymbol:
      true
    default: false
    }
  }
}
