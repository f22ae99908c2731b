// ScenarioVenue: the basic scenario commands.
//
//   asset BTC scale 8                       symbol BTCUSDT BTC/USDT tick 0.01 step 0.00001 ...
//   account alice 10 BTC 5000 USDT          deposit alice 1 BTC id d1
//   account bot under alice noWithdrawals   (a sub-account whose key cannot withdraw)
//   alice buy 0.5 BTCUSDT limit 100 ioc id a1
//   alice buy BTCUSDT market for 100        alice cancel BTCUSDT #3 (or: id a1, or: all)
//   wait 10s                                status BTCUSDT HALT
//   idle 10s (waits with a log entry per second)
//   alice countdown 5s BTCUSDT (omit the symbol for all symbols)
//   auction BTCUSDT 60s    uncross BTCUSDT    delist BTCUSDT 1h
//   restart (reloads from rows, as a replica does)   budget (limits each entry's work, as a replica does)
//   version 6 (only as the first command)   upgrade (to the newest version, which is the default)
//   balances alice    orders alice    book BTCUSDT     (read-only)
//
// Not here: the output format (ScenarioReport) and order and symbol options (ScenarioOptions).

import Engine
import Schema

@testable import EngineSupport

struct ScenarioVenue: ~Copyable {
  var world = World()
  var assets: [AssetInfo] = []
  var symbols: [SymbolInfo] = []
  var accounts: [String] = []
  var levels: [MarketLevel: Int64] = [:]
  var deposits = 0
  var clientIDs = 0
  var users = ScenarioUsers()

  /// Runs one line and returns its output lines.
  mutating func run(_ line: String, at place: String) throws -> [String] {
    var tokens = Tokens(line, at: place)
    let responses = try dispatch(&tokens)
    try tokens.finish()
    let broken = world.exchange.checkInvariants()
    guard broken.isEmpty else { throw tokens.fail("\(broken)") }
    return responses
  }

  mutating func dispatch(_ tokens: inout Tokens) throws -> [String] {
    let first = try tokens.word()
    if let responses = try dispatch(users: first, &tokens) { return responses }
    if let responses = try dispatch(funds: first, &tokens) { return responses }
    switch first {
    case "asset": return try asset(&tokens)
    case "symbol": return try symbol(&tokens)
    case "account": return try account(&tokens)
    case "deposit": return try apply(.deposit(movement(&tokens)))
    case "withdraw": return try apply(.withdraw(movement(&tokens)))
    case "transfer": return try transfer(&tokens, by: nil)
    case "withdrawal": return try moveWithdrawal(&tokens, by: nil)
    case "wait":
      world.stamp += try duration(&tokens)
      return passTime()
    case "idle":
      return try (0..<duration(&tokens) / 1_000_000).flatMap { _ in
        world.stamp += 1_000_000
        return passTime()
      }
    case "status":
      let symbol = try symbolNamed(tokens.word(), tokens)
      let name = try tokens.word("a market state")
      guard let status = SymbolStatus.allCases.first(where: { "\($0)" == name }) else {
        throw tokens.fail("\(name) is not a market state")
      }
      return try apply(.setSymbolStatus(SetSymbolStatus(symbol: symbol.id, status: status)))
    case "auction", "uncross", "delist": return try apply(schedule(first, &tokens))
    case "restart":
      world.collect()
      world.exchange = try Exchange(loading: world.rows)
      return []
    case "budget":
      world.exchange.workLimits = WorkLimits()
      return []
    case "commission": return try commission(&tokens)
    case "discount": return try discount(&tokens)
    case "tiers": return try tiers(&tokens)
    case "version":
      guard assets.isEmpty else { throw tokens.fail("version must be the first command") }
      world = World(version: UInt32(try tokens.number()))
      return []
    case "upgrade": return try apply(World.upgrade)
    case "refuse": return try apply(.setFeatures(features(&tokens)))
    case "filters": return try changeFilters(&tokens)
    case "assetLimit":
      let asset = try assetNamed(tokens.word(), tokens)
      let most = try tokens.amount(asset.scale)
      return try apply(.setAssetLimit(SetAssetLimit(asset: asset.id, orderMax: most)))
    case "exchangeLimits": return try exchangeLimits(&tokens)
    case "group": return try group(&tokens)
    case "selfTrade": return try selfTrade(&tokens)
    case "limits":
      let account = try accountNamed(tokens.word(), tokens)
      let short = UInt32(try tokens.number())
      let limits = OrderLimits(per10Seconds: short, perDay: UInt32(try tokens.number()))
      return try apply(.setOrderLimits(SetOrderLimits(account: account, limits: limits)))
    case "balances": return try balances(of: tokens.word(), tokens)
    case "orders": return try orders(of: tokens.word(), tokens)
    case "book": return try book(of: symbolNamed(tokens.word(), tokens))
    default: return try trader(first, &tokens)
    }
  }

  private func schedule(_ verb: String, _ tokens: inout Tokens) throws -> Command {
    let symbol = try symbolNamed(tokens.word(), tokens).id
    return switch verb {
    case "auction":
      .startAuction(
        StartAuction(symbol: symbol, period: CallPeriod(duration: try duration(&tokens))))
    case "delist":
      .delistSymbol(DelistSymbol(symbol: symbol, time: try world.stamp + duration(&tokens)))
    default: .uncross(Uncross(symbol: symbol, ends: world.exchange.runningCalls.first?.ends ?? 0))
    }
  }

  private mutating func trader(_ name: String, _ tokens: inout Tokens) throws -> [String] {
    let account = try accountNamed(name, tokens)
    let verb = try tokens.word("what to do")
    switch verb {
    case "buy", "sell":
      return try apply(.placeOrder(order(account, verb == "buy" ? .buy : .sell, &tokens)))
    case "cancel": return try apply(cancel(account, &tokens))
    case "discount":
      let isUsed = try onOrOff(&tokens)
      return try apply(
        .setAccountDiscount(SetAccountDiscount(account: account, isUsed: isUsed)))
    case "countdown":
      let length = try duration(&tokens)
      var symbol: SymbolID?
      if tokens.next != nil { symbol = try symbolNamed(tokens.word(), tokens).id }
      return try apply(
        .setCountdown(SetCountdown(account: account, symbol: symbol, duration: length)))
    case "amend": return try amend(account, &tokens)
    case "replace": return try replace(account, &tokens)
    case "batch": return try batch(account, &tokens)
    case "transfer": return try transfer(&tokens, by: account)
    case "asks": return try requestWithdrawal(account, &tokens)
    case "withdrawal": return try moveWithdrawal(&tokens, by: account)
    default:
      guard let kind = OrderListKind.allCases.first(where: { "\($0)" == verb }) else {
        throw tokens.fail("\(verb) is nothing that a trader does")
      }
      return try list(kind, account, &tokens)
    }
  }

  mutating func cancel(_ account: AccountID, _ tokens: inout Tokens) throws -> Command {
    let symbol = try symbolNamed(tokens.word(), tokens).id
    if tokens.take("all") {
      return .cancelAllOrders(
        CancelAllOrders(
          account: account, symbol: symbol, cancelClientOrderID: World.text("cancel")))
    }
    var cancel = CancelOrder(
      account: account, symbol: symbol, orderID: nil, originalClientOrderID: .empty,
      cancelClientOrderID: World.text("cancel"), restriction: .none)
    if tokens.take("list") {
      return .cancelOrderList(
        CancelOrderList(
          account: account, symbol: symbol, list: OrderListID(try tokens.number()),
          clientListID: .empty, cancelClientOrderID: World.text("cancel")))
    }
    while let option = tokens.next, option != "with", option != "," {
      if option.hasPrefix("#"), let id = Int64(option.dropFirst()) {
        cancel.orderID = OrderID(id)
      } else if option == "id" {
        _ = tokens.take("id")
        cancel.originalClientOrderID = World.text(try tokens.word("a client order id"))
        continue
      } else if option == "onlyNew" {
        cancel.restriction = .onlyNew
      } else if option == "onlyPartiallyFilled" {
        cancel.restriction = .onlyPartiallyFilled
      } else {
        throw tokens.fail("\(option) is nothing that a cancel takes")
      }
      _ = try tokens.word()
    }
    return .cancelOrder(cancel)
  }

  private mutating func asset(_ tokens: inout Tokens) throws -> [String] {
    let name = try tokens.word("the asset's name")
    guard tokens.take("scale") else { throw tokens.fail("scale is missing") }
    let add = AddAsset(name: name, scale: UInt8(try tokens.number()))
    let responses = try apply(.addAsset(add))
    if case .asset(let id) = lastReply {
      assets.append(AssetInfo(id: id, name: name, scale: add.scale))
    }
    return responses
  }

  private mutating func account(_ tokens: inout Tokens) throws -> [String] {
    let name = try tokens.word("the account's name")
    let parent: AccountID =
      tokens.take("under") ? try accountNamed(tokens.word("the account above"), tokens) : .operator
    let permissions: Permissions =
      tokens.take("noWithdrawals") ? [.trade, .transfer] : [.trade, .withdraw, .transfer]
    let create = CreateAccount(
      name: name, permissions: permissions,
      limits: OrderLimits(per10Seconds: 1_000, perDay: 100_000), apiKey: "key-\(name)",
      sealedSecret: [], parent: parent)
    var responses = try apply(.createAccount(create))
    guard case .account = lastReply else { return responses }
    accounts.append(name)
    let account = try accountNamed(name, tokens)
    while let amount = tokens.next {
      _ = try tokens.word()
      let asset = try assetNamed(tokens.word("an asset"), tokens)
      guard let units = Decimals.parse(amount, asset.scale) else {
        throw tokens.fail("\(amount) is not an amount")
      }
      deposits += 1
      let deposit = ManualMovement(
        account: account, asset: asset.id, amount: units, id: "setup\(deposits)")
      // The line already states the balances, so print only rejections.
      responses += try apply(.deposit(deposit)).filter { $0.hasPrefix("refused") }
    }
    return responses
  }

  private mutating func movement(_ tokens: inout Tokens) throws -> ManualMovement {
    let account = try accountNamed(tokens.word(), tokens)
    let amount = try tokens.word("an amount")
    let asset = try assetNamed(tokens.word("an asset"), tokens)
    guard let units = Decimals.parse(amount, asset.scale) else {
      throw tokens.fail("\(amount) is not an amount")
    }
    guard tokens.take("id") else { throw tokens.fail("an id is missing") }
    return ManualMovement(
      account: account, asset: asset.id, amount: units, id: try tokens.word("an id"))
  }

  func duration(_ tokens: inout Tokens) throws -> Int64 {
    let text = try tokens.word("a time")
    let units: [(String, Int64)] = [
      ("us", 1), ("ms", 1_000), ("s", 1_000_000), ("m", 60_000_000), ("h", 3_600_000_000),
      ("d", 86_400_000_000),
    ]
    for (suffix, microseconds) in units where text.hasSuffix(suffix) {
      if let count = Int64(text.dropLast(suffix.count)) { return count * microseconds }
    }
    throw tokens.fail("\(text) is not a time")
  }

  func assetNamed(_ name: String, _ tokens: Tokens) throws -> AssetInfo {
    guard let asset = assets.first(where: { $0.name == name }) else {
      throw tokens.fail("there is no asset \(name)")
    }
    return asset
  }

  func symbolNamed(_ name: String, _ tokens: Tokens) throws -> SymbolInfo {
    guard let symbol = symbols.first(where: { $0.name == name }) else {
      throw tokens.fail("there is no symbol \(name)")
    }
    return symbol
  }

  func accountNamed(_ name: String, _ tokens: Tokens) throws -> AccountID {
    if name == "fees" { return .fees }
    guard let index = accounts.firstIndex(of: name) else {
      throw tokens.fail("there is no account \(name)")
    }
    return World.account(index)
  }

  var lastReply: Reply { world.lastReply }
}
