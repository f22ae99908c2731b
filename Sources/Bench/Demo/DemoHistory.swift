// DemoHistory: the first log entries of a demo cluster: its members, its genesis, and 90 days of
// generated orders with past timestamps.
//
// The account `history` trades with itself. Prices follow a random walk that ends at the market
// maker's opening price, with about the maker's volume.
// Invariant: the account pays no commission and withdraws its deposits at the end, so the history
// leaves no balance, open order or usable key.
// Not here: storing the entries (SeedDemoCommand), live quotes (MarketMaker).

import Raft
import Replica
import Schema
import Support
import Wire

/// Generated log entries that have been checked against the engine.
struct DemoHistory {
  /// The interval between trades up to each age, both in seconds. Recent trades are denser, so
  /// that every chart interval has several per candle.
  private static let spacing: [(age: Int64, step: Int64)] = [
    (300, 1), (4 * 3600, 15), (3 * 86_400, 180), (14 * 86_400, 900), (90 * 86_400, 3600),
  ]
  /// The additional symbols trade this much less often, so that they add little to the start.
  private static let thinning = 20
  private static let account = AccountID.firstCustomer

  private(set) var entries: [Entry] = []
  private(set) var trades = 0
  private var random = Xorshift64(seed: Random.u64())

  /// - Parameter listings: commands that add symbols after the genesis.
  /// - Parameter end: the time of the last entry, in microseconds since 1970.
  /// - Throws: if a symbol is missing, or its rules reject a generated order.
  init(genesis: [Command], listings: [Command], members: [Member], end: Int64) throws {
    guard let configuration = Configuration(voters: members) else {
      preconditionFailure("the demo's members must be a valid configuration")
    }
    var ages: [Int64] = [0]
    for (age, step) in Self.spacing {
      ages += stride(from: ages[ages.count - 1] + step, through: age, by: Int(step))
    }
    var names = ["BTCUSDT", "ETHUSDT"].map { (name: $0, every: 1) }
    for case .addSymbol(let symbol) in listings { names.append((symbol.name, Self.thinning)) }
    let markets = try names.map { try DemoMarket($0.name, every: $0.every, in: genesis + listings) }
    let fills = markets.map { $0.fills(at: ages, &random) }
    let funds = zip(markets, fills).flatMap { $0.funds(for: $1, of: Self.account) }
    let apiKey = Random.alphanumeric(64)
    let create = CreateAccount(
      name: "history", permissions: .trade, limits: OrderLimits(per10Seconds: .max, perDay: .max),
      apiKey: apiKey, sealedSecret: [])
    func rates(_ commission: Commission) -> [Command] {
      markets.map {
        .setCommission(
          AccountCommission(account: Self.account, symbol: $0.id, commission: commission))
      }
    }

    let start = end - ages[ages.count - 1] * 1_000_000
    append(.configuration, configuration.encoded)
    append(genesis, at: start)
    append(
      listings + [.createAccount(create)] + rates(Commission(standard: .none))
        + funds.map { .deposit($0) },
      at: start)
    for at in ages.indices.reversed() {
      let orders = zip(markets, fills).flatMap { market, fills in
        at % market.every == 0 ? market.orders(for: fills[at / market.every], of: Self.account) : []
      }
      append(orders, as: KeyID(1), at: end - ages[at] * 1_000_000)
    }
    append(
      funds.map { .withdraw($0) } + rates(.ended) + [.revokeKey(RevokeKey(apiKey: apiKey))], at: end
    )
    trades = fills.reduce(0) { $0 + $1.count }
    try check()
  }

  private mutating func append(_ commands: [Command], as key: KeyID = .admin, at stamp: Int64) {
    let requests = commands.map { command in
      let id = RequestID(random.next(), random.next(), random.next(), random.next())
      let header = CommandHeader(requestID: id, key: key, timestamp: 0, deadline: stamp)
      var writer = ByteWriter(capacity: 256)
      CommandCodec.encode(Request(header: header, command: command), into: &writer)
      return writer.bytes
    }
    append(.command, EntryPayload.encode(stamp: stamp, requests: requests))
  }

  private mutating func append(_ kind: Entry.Kind, _ payload: [UInt8]) {
    let id = EntryID(term: Term(1), index: LogIndex(UInt64(entries.count) + 1))
    entries.append(Entry(id: id, kind: kind, payload: payload))
  }

  /// Applies the entries in memory, because a custom genesis can have rules that reject orders.
  private func check() throws {
    var machine = StateMachine(hashInterval: 1 << 60)
    var (events, outcomes, executed) = (EventBatch(), AppliedOutcomes(), 0)
    for entry in entries {
      try machine.apply(entry, &events, &outcomes)
      for case .trade in events.events { executed += 1 }
      events.removeAll()
      outcomes.removeAll()
    }
    guard executed == trades else {
      throw BenchError(
        "the symbols' rules allow only \(executed) of \(trades) generated trades; "
          + "relax the filters in the genesis")
    }
  }
}

/// Generates the trades of one symbol of a genesis.
private struct DemoMarket {
  /// One trade, in the units of the symbol's assets.
  struct Fill {
    var age: Int64
    var price: Int64
    var quantity: Int64
    var taker: Side
  }

  /// The largest relative price change in one second. It gives a volatility of 1.5 % a day.
  private static let moveMax = 0.000_09

  let id: SymbolID
  /// The symbol trades at one in this many of the history's timestamps.
  let every: Int
  private let symbol: AddSymbol
  /// Each asset's id and the number of its units in one coin.
  private let base: (id: AssetID, one: Double)
  private let quote: (id: AssetID, one: Double)

  init(_ name: String, every: Int, in genesis: [Command]) throws {
    self.every = every
    var (symbols, assets): ([AddSymbol], [AddAsset]) = ([], [])
    for case .addSymbol(let symbol) in genesis { symbols.append(symbol) }
    for case .addAsset(let asset) in genesis { assets.append(asset) }
    // The engine numbers assets and symbols from 1, in the order of the commands.
    func asset(_ name: String) throws -> (AssetID, Double) {
      guard let at = assets.firstIndex(where: { $0.name == name }) else {
        throw BenchError("the genesis has no asset \(name); add it")
      }
      return (AssetID(UInt32(at) + 1), (0..<assets[at].scale).reduce(1.0) { all, _ in all * 10 })
    }
    guard let at = symbols.firstIndex(where: { $0.name == name }) else {
      throw BenchError("the genesis has no symbol \(name); add it")
    }
    id = SymbolID(UInt32(at) + 1)
    symbol = symbols[at]
    base = try asset(symbols[at].base)
    quote = try asset(symbols[at].quote)
  }

  /// Returns the trades at the ages in seconds. The ages ascend, so the walk goes back in time.
  func fills(at ages: [Int64], _ random: inout Xorshift64) -> [Fill] {
    let filters = symbol.filters
    let quantityMax = filters.maxQuantity > 0 ? Double(filters.maxQuantity) : .infinity
    let scale = DemoSymbol.named(symbol.name)
    var price = Double(scale.openingPrice * scale.tickSize) / 1e8
    let ages = stride(from: 0, to: ages.count, by: every).map { ages[$0] }
    let lot = Double(scale.lot) / Double(every)
    return zip(ages, [-1] + ages).map { age, later in
      let seconds = Double(age - later)
      let move = Double.random(in: -1...1, using: &random)
      // Cubing makes most trades small and a few large.
      let size = Double.random(in: 0.3...1.5, using: &random)
      // The last hours are calmer, to match the market maker's small steps.
      let strength = min(1, 0.25 + Double(age) / 20_000)
      defer { price *= 1 + move * strength * Self.moveMax * seconds.squareRoot() }
      return Fill(
        age: age, price: Self.units(price * quote.one, step: filters.tickSize),
        quantity: Self.units(
          min(size * size * size * seconds * lot * base.one, quantityMax), step: filters.stepSize),
        taker: move > 0 ? .sell : .buy)
    }
  }

  /// Returns deposits that cover both sides of the largest trade.
  func funds(for fills: [Fill], of account: AccountID) -> [ManualMovement] {
    let quantity = Double(fills.map(\.quantity).max() ?? 0)
    let value = quantity / base.one * Double(fills.map(\.price).max() ?? 0)
    return [(symbol.base, base.id, quantity), (symbol.quote, quote.id, value)].map {
      ManualMovement(
        account: account, asset: $1, amount: Self.units(2 * $2, step: 1),
        id: "history-\(symbol.name)-\($0)")
    }
  }

  /// Returns the maker's order and the taker's order.
  func orders(for fill: Fill, of account: AccountID) -> [Command] {
    [fill.taker == .buy ? Side.sell : .buy, fill.taker].map { side in
      .placeOrder(
        PlaceOrder(
          account: account, symbol: id, side: side, type: .limit, timeInForce: .gtc,
          quantity: fill.quantity, quoteOrderQuantity: 0, price: fill.price,
          clientOrderID: ShortText("past-\(fill.age)-\(side == .buy ? "buy" : "sell")") ?? .empty,
          selfTradePrevention: SelfTradePrevention.none))
    }
  }

  /// Rounds down to a positive multiple of `step`. The cap prevents an overflow at large scales.
  private static func units(_ amount: Double, step: Int64) -> Int64 {
    max(1, Int64(min(amount, 1e18)) / step) * step
  }
}
