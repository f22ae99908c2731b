// World: shared helpers for the engine tests: random numbers, and an exchange
// with two symbols and funded accounts.
// Not here: the reference implementation (NaiveExchange).

import Engine
import Schema
import TestSupport
import Testing
import Wire

extension SeededRandom {
  /// Creates a generator for a test. Adjacent seeds give unrelated sequences.
  init(test seed: UInt64) {
    var first = SeededRandom(seed)
    self.init(first.next())
  }

  mutating func pick(_ range: ClosedRange<Int64>) -> Int64 { Int64.random(in: range, using: &self) }
  mutating func chance(_ percent: Int64) -> Bool { pick(1...100) <= percent }
}

extension ClientIDHorizon {
  /// Limits that a few hundred commands exceed.
  static let short: ClientIDHorizon = .init(duration: 300_000_000, perAccountMax: 30, totalMax: 70)
}

/// A price level of one market.
struct MarketLevel: Hashable {
  var symbol: SymbolID
  var side: Side
  var price: Int64
}

/// An exchange, its rows and the timestamp of the next command.
struct World: ~Copyable {
  static let base = AssetID(1)
  static let quote = AssetID(2)
  static let other = AssetID(3)
  static let first = SymbolID(1)
  static let second = SymbolID(2)
  static let third = SymbolID(3)
  static let start: Int64 = 1_700_000_000_000_000
  static let upgrade = Command.setBehaviour(SetBehaviour(version: Behaviour.newest))

  var exchange: Exchange
  let rows = RowTable()
  var stamp = World.start
  private var index: UInt64 = 0
  private(set) var lastEvents: [Event] = []
  private(set) var lastReply = Reply.done
  /// Receives the timestamp and the requests of each call of `run` and `passTime`.
  var onEntry: ((Int64, [Request]) -> Void)?

  /// Only tests of data that an older version wrote need a `version`.
  init(horizon: ClientIDHorizon = .standard, version: UInt32 = Behaviour.newest) {
    exchange = Exchange(horizon: horizon)
    run(.setBehaviour(SetBehaviour(version: version)))
  }

  /// Returns filters that reject only zero and values that are not a multiple of the tick or step.
  static func filters(tick: Int64 = 1, step: Int64 = 1) -> SymbolFilters {
    SymbolFilters(
      minPrice: 0, maxPrice: 0, tickSize: tick, minQuantity: 0, maxQuantity: 0, stepSize: step,
      maxOpenOrders: 0)
  }

  /// Returns commands that create the assets (scale 4 for base, 2 for the others), two symbols and
  /// `accounts` funded accounts. Keys are numbered from 1 in account order.
  static func setUp(
    accounts: Int = 3, funds: Int64 = 1_000_000_000, filters: SymbolFilters = filters(),
    makerRate: Int64 = 75_000, takerRate: Int64 = 133_337,
    limits: OrderLimits = OrderLimits(per10Seconds: 1_000_000, perDay: 1_000_000)
  ) -> [Command] {
    var commands: [Command] = [
      .genesis(GenesisMark(clusterID: "test", hash: [UInt8](repeating: 7, count: 32))),
      .addAsset(AddAsset(name: "BASE", scale: 4)), .addAsset(AddAsset(name: "QUOTE", scale: 2)),
      .addAsset(AddAsset(name: "OTHER", scale: 2)),
    ]
    for (name, base) in [("BASEQUOTE", "BASE"), ("OTHERQUOTE", "OTHER")] {
      commands.append(
        .addSymbol(
          AddSymbol(
            name: name, base: base, quote: "QUOTE", filters: filters, makerRate: makerRate,
            takerRate: takerRate)))
    }
    for i in 0..<accounts {
      commands.append(
        .createAccount(
          CreateAccount(
            name: "account\(i)", permissions: .trade, limits: limits, apiKey: "key\(i)",
            sealedSecret: [UInt8(i)])))
      guard funds > 0 else { continue }
      for asset in [base, quote, other] {
        commands.append(
          .deposit(
            ManualMovement(
              account: account(i), asset: asset, amount: funds, id: "d\(i).\(asset.value)")))
      }
    }
    return commands
  }

  /// Returns commands that add a third symbol, FOURTHBASE, and give every account some of its new
  /// asset (scale 2). Its trades can be priced in OTHER only through QUOTE.
  static func bridge(
    accounts: Int, funds: Int64, filters: SymbolFilters = filters(), makerRate: Int64 = 75_000,
    takerRate: Int64 = 133_337
  ) -> [Command] {
    [
      .addAsset(AddAsset(name: "FOURTH", scale: 2)),
      .addSymbol(
        AddSymbol(
          name: "FOURTHBASE", base: "FOURTH", quote: "BASE", filters: filters,
          makerRate: makerRate, takerRate: takerRate)),
      .setSymbolDiscount(SetSymbolDiscount(symbol: third, isOffered: true)),
    ]
      + (0..<accounts).map { i in
        .deposit(
          ManualMovement(account: account(i), asset: AssetID(4), amount: funds, id: "d\(i).4"))
      }
  }

  static func account(_ i: Int) -> AccountID {
    AccountID(AccountID.firstCustomer.value + UInt64(i))
  }

  /// Applies the setup commands, all of which must be accepted.
  mutating func begin(_ commands: [Command] = World.setUp()) {
    for command in commands {
      if case .rejected(let reason) = run(command) { Issue.record("\(command): \(reason)") }
    }
    collect()
  }

  /// Applies one command with the appropriate key.
  @discardableResult
  mutating func run(_ command: Command, key: KeyID? = nil) -> Reply {
    var batch = EventBatch()
    index += 1
    batch.begin(index: index, stamp: stamp)
    let header = CommandHeader(
      requestID: RequestID(0, 0, 0, index), key: key ?? Self.key(for: command), timestamp: stamp,
      deadline: .max)
    let request = Request(header: header, command: command)
    onEntry?(stamp, [request])
    let reply = exchange.apply(request, stamp: stamp, &batch)
    lastEvents = Array(batch.events)
    lastReply = reply
    return reply
  }

  /// Applies an entry without requests.
  mutating func passTime() {
    var batch = EventBatch()
    index += 1
    batch.begin(index: index, stamp: stamp)
    onEntry?(stamp, [])
    exchange.passTime(to: stamp, &batch)
    lastEvents = Array(batch.events)
  }

  /// Applies an entry as a replica does. Returns the commands that ran, which can be from earlier entries.
  @discardableResult
  mutating func entry(_ commands: [Command] = []) -> [(command: Command, reply: Reply)] {
    var (batch, ran) = (EventBatch(), [(Command, Reply)]())
    index += 1
    batch.begin(index: index, stamp: stamp)
    exchange.passTime(to: stamp, &batch)
    while let next = exchange.takeDeferred(at: stamp, &batch) {
      if next.isExpired, !next.hasCancelled { continue }
      ran.append((next.request.command, exchange.apply(next, stamp: stamp, &batch)))
    }
    for (position, command) in commands.enumerated() {
      let header = CommandHeader(
        requestID: RequestID(0, 0, UInt64(position), index), key: Self.key(for: command),
        timestamp: stamp, deadline: .max)
      let request = Request(header: header, command: command)
      switch exchange.deferIfNeeded(request, index: index, position: position, stamp: stamp, &batch)
      {
      case .runsNow: ran.append((command, exchange.apply(inEntry: request, stamp: stamp, &batch)))
      case .answered(let reply): ran.append((command, reply))
      case .waits: break
      }
    }
    lastEvents = Array(batch.events)
    return ran
  }

  static func countdown(_ account: Int, _ duration: Int64, _ symbol: SymbolID? = nil) -> Command {
    .setCountdown(SetCountdown(account: World.account(account), symbol: symbol, duration: duration))
  }

  static func countdown(_ account: Int, _ duration: Int64, session: UInt64, yields: Bool = true)
    -> Command
  {
    var set = SetCountdown(account: World.account(account), symbol: nil, duration: duration)
    (set.session, set.yields) = (session, yields)
    return .setCountdown(set)
  }

  /// The key of the account that the command trades for, or the operator's.
  static func key(for command: Command) -> KeyID {
    switch command {
    case .placeOrder(let order): key(of: order.account)
    case .cancelOrder(let cancel): key(of: cancel.account)
    case .cancelAllOrders(let cancel): key(of: cancel.account)
    case .cancelReplace(let replace): key(of: replace.cancel.account)
    case .amendOrder(let amend): key(of: amend.account)
    case .placeOrderList(let list): key(of: list.account)
    case .cancelOrderList(let cancel): key(of: cancel.account)
    case .batchOrders(let batch): key(of: batch.account)
    case .setAccountDiscount(let set): key(of: set.account)
    case .setCountdown(let set): key(of: set.account)
    case .users(.bookAttempt), .users(.openSession), .uncross: .edge
    default: .admin
    }
  }

  static func key(of account: AccountID) -> KeyID {
    KeyID(account.value &- AccountID.firstCustomer.value &+ 1)
  }

  /// Updates the rows and returns the state hash.
  @discardableResult
  mutating func collect() -> UInt128 {
    var batch = RowBatch()
    exchange.collectRows(into: &batch)
    rows.write(batch)
    return exchange.stateHash
  }

  mutating func balance(_ account: Int, _ asset: AssetID) -> (free: Int64, locked: Int64) {
    balance(of: World.account(account), asset)
  }

  mutating func balance(of account: AccountID, _ asset: AssetID) -> (free: Int64, locked: Int64) {
    collect()
    let key = EngineRows.balanceKey(account: account, asset: asset)
    guard let value = rows.row(key),
      let balance = try? EngineRows.decodeBalance(key: key, value: value)
    else { return (0, 0) }
    return (balance.free, balance.locked)
  }

  static func limit(
    _ account: Int, _ side: Side, _ quantity: Int64, at price: Int64, id: String,
    _ timeInForce: TimeInForce = .gtc, symbol: SymbolID = first
  ) -> Command {
    .placeOrder(
      PlaceOrder(
        account: World.account(account), symbol: symbol, side: side, type: .limit,
        timeInForce: timeInForce, quantity: quantity, quoteOrderQuantity: 0, price: price,
        clientOrderID: text(id)))
  }

  static func market(
    _ account: Int, _ side: Side, _ quantity: Int64, quote: Int64 = 0, id: String
  ) -> Command {
    .placeOrder(
      PlaceOrder(
        account: World.account(account), symbol: first, side: side, type: .market,
        timeInForce: .gtc, quantity: quantity, quoteOrderQuantity: quote, price: 0,
        clientOrderID: text(id)))
  }

  static func cancel(
    _ account: Int, order: Int64? = nil, id: String = "",
    _ restriction: CancelRestriction = .none
  ) -> Command {
    .cancelOrder(
      CancelOrder(
        account: World.account(account), symbol: first, orderID: order.map { OrderID($0) },
        originalClientOrderID: text(id), cancelClientOrderID: text("c"), restriction: restriction))
  }

  static func slippageLimit(_ points: UInt32, _ filters: SymbolFilters = filters()) -> Command {
    var filters = filters
    filters.rules.slippageLimit = points
    return .setSymbolFilters(SetSymbolFilters(symbol: first, filters: filters))
  }

  /// Returns the command with which release 0.6 protected a market.
  static func protect(at anchor: Int64, band: UInt32) -> Command {
    let protection = MarketProtection(
      anchor: anchor, volatilityBand: band, selfTrade: .none, maxAlgoOrders: 0, maxIcebergOrders: 0,
      maxOrderLists: 0)
    return .protectSymbol(ProtectSymbol(symbol: first, protection: protection))
  }

  static func text(_ text: String) -> ShortText {
    guard let short = ShortText(text) else { preconditionFailure("a test text that is too long") }
    return short
  }
}

extension Reply {
  var placed: Placed? { if case .placed(let placed) = self { placed } else { nil } }
  var rejection: Rejection? { if case .rejected(let reason) = self { reason } else { nil } }
  var cancelled: Cancelled? { if case .cancelled(let cancelled) = self { cancelled } else { nil } }
}

extension RowTable {
  func scan(prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) {
    scan(from: prefix, upTo: RowKey.after(prefix), reverse: false, body)
  }
}
