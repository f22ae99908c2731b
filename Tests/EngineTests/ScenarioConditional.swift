// ScenarioConditional: scenario commands for conditional orders, lists, replaces and amendments.
//
//   alice sell 1 BTCUSDT stopLossLimit 89 stop 90       ... trail 100 (basis points)
//   alice sell 1 BTCUSDT limit 100 iceberg 0.2          ... limit peg primary levels 1
//   alice oco sell 1 BTCUSDT limitMaker 110 , sell 1 BTCUSDT stopLoss stop 90 , named L1
//   alice replace allowFailure BTCUSDT #3 with buy 1 BTCUSDT limit 99
//   alice amend BTCUSDT #3 to 0.5 as a2                 alice cancel BTCUSDT list 1
//   alice batch cancel BTCUSDT #3 , buy 1 BTCUSDT limit 99 , sell 1 BTCUSDT limit 101
//   group alice 1                                       selfTrade BTCUSDT decrement expireTaker
//
// Not here: options common to all orders (ScenarioOptions).

import Engine
import Schema

@testable import EngineSupport

extension ScenarioVenue {
  /// Parses a conditional order option. Returns `false` if `option` is not one.
  func applyConditional(
    _ option: String, to order: inout PlaceOrder, _ base: UInt8, _ quote: UInt8,
    _ tokens: inout Tokens
  ) throws -> Bool {
    switch option {
    case "stop": order.conditional.stopPrice = try tokens.amount(quote)
    case "trail": order.conditional.trailingDelta = UInt32(try tokens.number())
    case "iceberg": order.conditional.icebergQuantity = try tokens.amount(base)
    case "peg":
      let name = try tokens.word("primary or market")
      guard let peg = PegPrice.allCases.first(where: { "\($0)" == name }), peg != .none else {
        throw tokens.fail("\(name) is no price to peg to")
      }
      order.conditional.peg = peg
    case "levels": order.conditional.pegLevels = UInt8(try tokens.number())
    default: return false
    }
    return true
  }

  /// `LEG , LEG [, LEG] [, named NAME]`, where each leg is `buy|sell ORDER`.
  mutating func list(
    _ kind: OrderListKind, _ account: AccountID, _ tokens: inout Tokens
  ) throws -> [String] {
    var legs: [PlaceOrder] = []
    clientIDs += 1
    var name = World.text("list\(clientIDs)")
    repeat {
      switch try tokens.word("a leg") {
      case "buy": legs.append(try order(account, .buy, &tokens))
      case "sell": legs.append(try order(account, .sell, &tokens))
      case "named": name = World.text(try tokens.word("a name"))
      case let other: throw tokens.fail("\(other) is not a leg")
      }
    } while tokens.take(",")
    guard let first = legs.first else { throw tokens.fail("a list of nothing") }
    return try apply(
      .placeOrderList(
        PlaceOrderList(
          account: account, symbol: first.symbol, kind: kind, clientListID: name, legs: legs)))
  }

  /// `MODE [cancelOnly] SYMBOL #ID|id TEXT [restriction] with buy|sell ORDER`.
  mutating func replace(_ account: AccountID, _ tokens: inout Tokens) throws -> [String] {
    let name = try tokens.word("stopOnFailure, allowFailure or allOrNothing")
    guard let mode = ReplaceMode.allCases.first(where: { "\($0)" == name }) else {
      throw tokens.fail("\(name) is no mode of cancel-replace")
    }
    let overLimit: ReplaceOverLimit = tokens.take("cancelOnly") ? .cancelOnly : .doNothing
    guard case .cancelOrder(let cancel) = try cancel(account, &tokens), tokens.take("with") else {
      throw tokens.fail("with is missing")
    }
    let side: Side = try tokens.word("buy or sell") == "buy" ? .buy : .sell
    let order = try order(account, side, &tokens)
    var lines = try apply(
      .cancelReplace(
        CancelReplace(cancel: cancel, order: order, mode: mode, overLimit: overLimit)))
    guard case .replaced(let replaced) = lastReply else { return lines }
    if case .failed(let reason) = replaced.cancel {
      lines.append("cancel refused \(ScenarioCodes.code(of: reason)) \(reason)")
    }
    switch replaced.order {
    case .placed: break
    case .failed(let reason):
      lines.append("order refused \(ScenarioCodes.code(of: reason)) \(reason)")
    case .notAttempted: lines.append("order not attempted")
    }
    return lines
  }

  /// `ITEM [, ITEM ...]`, where each item is `cancel CANCEL` or `buy|sell ORDER`.
  mutating func batch(_ account: AccountID, _ tokens: inout Tokens) throws -> [String] {
    var batch = BatchOrders(account: account, symbol: SymbolID(0))
    repeat {
      let verb = try tokens.word("cancel, buy or sell")
      let item =
        verb == "cancel"
        ? try cancel(account, &tokens)
        : .placeOrder(try order(account, verb == "buy" ? .buy : .sell, &tokens))
      switch item {
      case .placeOrder(let order):
        batch.symbol = order.symbol
        batch.orders.append(order)
      case .cancelOrder(let cancel):
        batch.symbol = cancel.symbol
        batch.cancels.append(cancel)
      case .cancelAllOrders(let all):
        (batch.symbol, batch.cancelAll) = (all.symbol, all.cancelClientOrderID)
      default: throw tokens.fail("a batch cannot cancel a list by its id")
      }
    } while tokens.take(",")
    var lines = try apply(.batchOrders(batch))
    guard case .batch(let cancels, let orders) = lastReply else { return lines }
    for (at, reply) in (cancels + orders).enumerated() {
      guard let reason = reply.rejection else { continue }
      lines.append("item \(at + 1) refused \(ScenarioCodes.code(of: reason)) \(reason)")
    }
    return lines
  }

  /// `SYMBOL #ID to QUANTITY [as ID]`.
  mutating func amend(_ account: AccountID, _ tokens: inout Tokens) throws -> [String] {
    let symbol = try symbolNamed(tokens.word("a symbol"), tokens)
    let text = try tokens.word("an order")
    guard text.hasPrefix("#"), let id = Int64(text.dropFirst()), tokens.take("to") else {
      throw tokens.fail("an order and to are missing")
    }
    let quantity = try tokens.amount(assets[Int(symbol.base.value) - 1].scale)
    clientIDs += 1
    let name = tokens.take("as") ? try tokens.word("a client order id") : "auto\(clientIDs)"
    return try apply(
      .amendOrder(
        AmendOrder(
          account: account, symbol: symbol.id, orderID: OrderID(id),
          originalClientOrderID: .empty, quantity: quantity, clientOrderID: World.text(name))))
  }

  /// `ACCOUNT NUMBER`, where 0 means no group.
  mutating func group(_ tokens: inout Tokens) throws -> [String] {
    let account = try accountNamed(tokens.word("an account"), tokens)
    let number = try tokens.number()
    let group: TradeGroupID = number == 0 ? .none : TradeGroupID(number)
    return try apply(.setTradeGroup(SetTradeGroup(account: account, group: group)))
  }

  /// `SYMBOL STANDARD [OTHER ...]`: the modes that new orders may have.
  mutating func selfTrade(_ tokens: inout Tokens) throws -> [String] {
    let symbol = try symbolNamed(tokens.word("a symbol"), tokens)
    var modes: [SelfTradePrevention] = []
    while !tokens.isEmpty {
      let name = try tokens.word("a mode")
      guard let mode = SelfTradePrevention.allCases.first(where: { "\($0)" == name }) else {
        throw tokens.fail("\(name) is not a mode of self-trade prevention")
      }
      modes.append(mode)
    }
    guard let standard = modes.first else { throw tokens.fail("a mode is missing") }
    return try apply(
      .setSelfTradeRules(
        SetSelfTradeRules(
          symbol: symbol.id, rules: SelfTradeRules(allowing: modes, standard: standard))))
  }

  /// `ORDERS [ALGO ICEBERG LISTS]`.
  mutating func exchangeLimits(_ tokens: inout Tokens) throws -> [String] {
    var limits = ExchangeLimits(maxOrders: UInt32(try tokens.number()))
    if !tokens.isEmpty {
      limits.maxAlgoOrders = UInt32(try tokens.number())
      limits.maxIcebergOrders = UInt32(try tokens.number())
      limits.maxOrderLists = UInt32(try tokens.number())
    }
    return try apply(.setExchangeLimits(limits))
  }
}
