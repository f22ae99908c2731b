// AuctionCommand: compares the time to uncross a full call with the time to match the same orders continuously.

import ArgumentParser
import Engine
import Schema
import Wire

struct AuctionCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "auction",
    abstract: "Compare uncrossing a full call auction with matching the same orders continuously.")

  @Option(help: "The number of prices over which the orders are spread.") var prices = 200

  private static let accounts = CallAuction.ordersMax / CallAuction.ordersPerAccountMax
  private static let symbol = SymbolID(1)
  private static let second: Int64 = 1_000_000

  func validate() throws {
    try require("prices", prices, in: 1...100_000)
  }

  func run() {
    let call = StartAuction(symbol: Self.symbol, period: CallPeriod(duration: Self.second))
    let end = Self.request(.uncross(Uncross(symbol: Self.symbol, ends: Self.second)), .edge)
    let orders = makeOrders()
    let rounds = (0..<21).map { _ in
      (
        Self.measure([end], after: [Self.request(.startAuction(call))] + orders),
        Self.measure(orders, after: [])
      )
    }
    for (name, results) in [("uncrossing", rounds.map(\.0)), ("continuous", rounds.map(\.1))] {
      let median = results.sorted { $0.time < $1.time }[results.count / 2]
      print("\(name): \(Int(median.time / .microseconds(1))) us, \(median.trades) trades")
    }
    let ratio = rounds.map { $0.time / $1.time }.sorted()[rounds.count / 2]
    print("median ratio: \((ratio * 100).rounded() / 100)")
  }

  private func makeOrders() -> [Request] {
    var random = SeededRandom(1)
    return (0..<CallAuction.ordersMax).map { number in
      let account = UInt64(number % Self.accounts)
      let order = PlaceOrder(
        account: AccountID(AccountID.firstCustomer.value + account), symbol: Self.symbol,
        side: Bool.random(using: &random) ? .buy : .sell, type: .limit, timeInForce: .gtc,
        quantity: .random(in: 1_000...100_000, using: &random), quoteOrderQuantity: 0,
        price: 100_000 + .random(in: 0..<Int64(prices), using: &random),
        clientOrderID: ShortText("o\(number)") ?? .empty,
        selfTradePrevention: SelfTradePrevention.none)
      return Self.request(.placeOrder(order), KeyID(account + 1))
    }
  }

  /// Times `requests` and the encoding of their rows, on a new exchange.
  private static func measure(_ requests: [Request], after earlier: [Request]) -> (
    time: Duration, trades: Int
  ) {
    var exchange = Exchange()
    var (events, rows) = (EventBatch(), RowBatch())
    var replies = PackedBytes()
    events.begin(index: 1, stamp: 0)
    for request in definitions + earlier {
      exchange.apply(request, stamp: 0, &events, reply: &replies)
    }
    exchange.collectRows(into: &rows)
    (events, rows) = (EventBatch(), RowBatch())
    events.begin(index: 2, stamp: second)
    let start = ContinuousClock.now
    for request in requests { exchange.apply(request, stamp: second, &events, reply: &replies) }
    exchange.collectRows(into: &rows)
    return (.now - start, events.events.count { if case .trade = $0 { true } else { false } })
  }

  private static var definitions: [Request] {
    let filters = SymbolFilters(
      minPrice: 0, maxPrice: 0, tickSize: 1, minQuantity: 0, maxQuantity: 0, stepSize: 1)
    var commands: [Command] = [
      .addAsset(AddAsset(name: "B", scale: 4)), .addAsset(AddAsset(name: "Q", scale: 2)),
      .addSymbol(
        AddSymbol(
          name: "BQ", base: "B", quote: "Q", filters: filters, makerRate: 100_000,
          takerRate: 100_000)),
    ]
    for number in 0..<UInt64(accounts) {
      let limits = OrderLimits(per10Seconds: 1_000, perDay: 1_000)
      commands.append(
        .createAccount(
          CreateAccount(
            name: "a\(number)", permissions: .trade, limits: limits, apiKey: "k\(number)",
            sealedSecret: [])))
      commands += [1, 2].map { asset in
        .deposit(
          ManualMovement(
            account: AccountID(AccountID.firstCustomer.value + number), asset: AssetID(asset),
            amount: 1 << 50,
            id: "d\(number)-\(asset)"))
      }
    }
    return (commands + [.setBehaviour(SetBehaviour(version: Behaviour.newest))]).map { request($0) }
  }

  private static func request(_ command: Command, _ key: KeyID = .admin) -> Request {
    Request(
      header: CommandHeader(
        requestID: RequestID(0, 0, 0, 0), key: key, timestamp: 0, deadline: .max), command: command)
  }
}
