// MarketMaker: quotes both sides of one symbol and trades against its own quotes, so that a demo
// looks like a live market.
//
// The price follows a random walk with a persistent drift. Quotes that the price reaches are
// traded, so every move produces trades. New quotes are then added near the price and the farthest
// are cancelled.
// Invariants: a quote is cancelled only after its replacement is placed, so neither side is ever
// empty; after a missing response, the next iteration reloads the open orders from another node.
// Not here: making a profit.

import NIOCore
import Support
import Wire

/// The quotes of one symbol. Prices are in the ticks of its `DemoSymbol`, and amounts in the symbol's lot steps.
struct MarketMaker {
  private struct Quote {
    var id: Int64
    var price: Int64
    var amount: Int64
  }

  /// A side of the book. `outwardSign` is the direction from its best price to worse prices.
  private enum Side: String {
    case buy = "BUY"
    case sell = "SELL"

    var outwardSign: Int64 { self == .buy ? -1 : 1 }
  }

  /// The number of iterations between reloads of the open orders, which other clients can fill.
  private static let reloadInterval = 40
  private static let newQuotesMax = 8

  private let symbol: String
  private let scale: DemoSymbol
  private let depth: Int
  private var random: Xorshift64
  private var middle: Int64
  private var drift: Int64 = 0
  private var preferred = 0
  private var turns = 0
  /// The number of decimal places in an amount.
  private var decimals = 3
  private var hasLoadedFilters = false
  /// The quotes per side, best first. The last one (the wall) is too large for a demo customer to
  /// fill.
  private var quotes: [Side: [Quote]]?
  private var lastFailure = "unexpected response"

  init(symbol: String, depth: Int) {
    self.symbol = symbol
    self.depth = depth
    scale = DemoSymbol.named(symbol)
    random = Xorshift64(seed: Random.u64())
    middle = scale.openingPrice
  }

  /// The approximate spacing of quotes in ticks (40 cents for Bitcoin).
  private var pace: Int64 { max(2, middle / 150_000) }

  /// The reason why the last step did not finish, or `nil` if it did.
  var problem: String? { quotes == nil ? "cannot quote \(symbol): \(lastFailure)" : nil }

  /// Moves the price slightly, trades the quotes that it reaches and refills both sides.
  mutating func step(_ signer: Signer, _ clients: [Client]) {
    turns += 1
    if turns % Self.reloadInterval == 0 { quotes = nil }
    guard var sides = quotes ?? loadQuotes(signer, clients) else { return }
    quotes = nil
    if random.below(200) == 0 { drift = Int64(random.below(Int(pace / 2) + 1)) - pace / 4 }
    middle = max(1_000, middle + drift + Int64(random.below(Int(4 * pace) + 1)) - 2 * pace)
    for side in [Side.buy, .sell] {
      guard trade(&sides[side, default: []], side, signer, clients) else { return }
    }
    for side in [Side.buy, .sell] {
      guard complete(&sides[side, default: []], side, signer, clients) else { return }
    }
    quotes = sides
  }

  // MARK: Trades

  /// Trades the quotes that the price has reached, or occasionally part of the best quote.
  private mutating func trade(
    _ quotes: inout [Quote], _ side: Side, _ signer: Signer, _ clients: [Client]
  ) -> Bool {
    let reached = quotes.prefix { ($0.price - middle) * side.outwardSign <= 0 }
    var amount = reached.reduce(0) { $0 + $1.amount }
    var limit = middle
    if reached.isEmpty {
      guard let best = quotes.first, random.below(3) == 0 else { return true }
      amount = max(1, best.amount / Int64(2 + random.below(12)))
      limit = best.price
      quotes[0].amount -= amount
    } else if reached.count == quotes.count {
      // Never empty a side.
      return true
    } else {
      quotes.removeFirst(reached.count)
    }
    let taker = side == .buy ? Side.sell : .buy
    // The default mode would expire the quotes instead.
    let order =
      "symbol=\(symbol)&side=\(taker.rawValue)&type=LIMIT&timeInForce=IOC&selfTradePreventionMode=NONE"
    let request = signer.request(
      "POST", "/api/v3/order", "\(order)&quantity=\(text(amount))&price=\(price(limit))")
    return send(clients, [request]) != nil
  }

  // MARK: Quotes

  /// Adds quotes near the price and at the far end, then cancels any excess.
  private mutating func complete(
    _ quotes: inout [Quote], _ side: Side, _ signer: Signer, _ clients: [Client]
  ) -> Bool {
    var wanted: [(price: Int64, amount: Int64)] = []
    let ladder = quotes.prefix { $0.amount < wall }
    var best = ladder.first?.price ?? middle
    while wanted.count < Self.newQuotesMax, (best - middle) * side.outwardSign > pace {
      let distance = (best - middle) * side.outwardSign
      best = middle + side.outwardSign * max(1, distance - 1 - Int64(random.below(Int(2 * pace))))
      wanted.append((best, size()))
    }
    var last = ladder.last?.price ?? best
    while ladder.count + wanted.count < depth {
      last += side.outwardSign * (1 + Int64(random.below(Int(2 * pace))))
      wanted.append((last, size()))
    }
    if ladder.count == quotes.count
      || (quotes[quotes.count - 1].price - middle) * side.outwardSign < middle / 100
    {
      wanted.append((middle + side.outwardSign * middle / 30, wall))
    }
    let orders = wanted.map { quote in
      signer.request(
        "POST", "/api/v3/order",
        "symbol=\(symbol)&side=\(side.rawValue)&type=LIMIT&timeInForce=GTC"
          + "&quantity=\(text(quote.amount))&price=\(price(quote.price))")
    }
    guard let responses = send(clients, orders) else { return false }
    for (response, quote) in zip(responses, wanted) {
      guard ["NEW", "PARTIALLY_FILLED"].contains(response["status"]?.text),
        let id = response["orderId"]?.integer
      else { continue }
      quotes.append(Quote(id: id, price: quote.price, amount: quote.amount))
    }
    quotes.sort { ($0.price - $1.price) * side.outwardSign < 0 }
    return cancelExcess(&quotes, signer, clients)
  }

  /// Cancels the quotes beyond `depth`, except the last one.
  private mutating func cancelExcess(
    _ quotes: inout [Quote], _ signer: Signer, _ clients: [Client]
  ) -> Bool {
    guard quotes.count > depth + 1 else { return true }
    let gone = quotes[depth..<(quotes.count - 1)]
    let cancels = gone.map {
      signer.request("DELETE", "/api/v3/order", "symbol=\(symbol)&orderId=\($0.id)")
    }
    quotes.removeSubrange(depth..<(quotes.count - 1))
    return send(clients, cancels) != nil
  }

  /// Returns a random order size, usually small and occasionally large.
  private mutating func size() -> Int64 {
    let unit = wall / 20_000
    return unit * Int64(random.below(7) == 0 ? 80 + random.below(240) : 1 + random.below(80))
      + Int64(random.below(Int(unit)))
  }

  /// The size of the wall quote: 100 lots of the base asset.
  private var wall: Int64 { (0..<decimals).reduce(100 * scale.lot) { all, _ in all * 10 } }

  private func text(_ amount: Int64) -> String {
    Decimal.text(amount, scale: decimals, decimals: decimals)
  }

  private func price(_ ticks: Int64) -> String {
    Decimal.text(ticks, scale: scale.decimals, decimals: scale.decimals)
  }

  // MARK: Nodes

  /// Loads the maker's open orders from a node and resets the mid price from them.
  private mutating func loadQuotes(_ signer: Signer, _ clients: [Client]) -> [Side: [Quote]]? {
    guard hasLoadedFilters || readSteps(clients) else { return nil }
    let request = signer.request("GET", "/api/v3/openOrders", "symbol=\(symbol)")
    guard let orders = send(clients, [request])?.first?.elements else { return nil }
    var found: [Side: [Quote]] = [.buy: [], .sell: []]
    for order in orders {
      guard let side = order["side"]?.text.flatMap({ Side(rawValue: $0) }),
        let id = order["orderId"]?.integer,
        let price = units(order["price"], scale: scale.decimals),
        let all = units(order["origQty"], scale: decimals)
      else { continue }
      let done = units(order["executedQty"], scale: decimals) ?? 0
      found[side]?.append(Quote(id: id, price: price, amount: all - done))
    }
    for side in [Side.buy, .sell] {
      found[side]?.sort { ($0.price - $1.price) * side.outwardSign < 0 }
    }
    if let bid = found[.buy]?.first, let ask = found[.sell]?.first {
      middle = (bid.price + ask.price) / 2
    }
    return found
  }

  /// Reads the symbol's lot step from the exchange information.
  private mutating func readSteps(_ clients: [Client]) -> Bool {
    let request = publicRequest("/api/v3/exchangeInfo?symbol=\(symbol)")
    guard let info = send(clients, [request])?.first else { return false }
    let filters = info["symbols"]?.elements?.first?["filters"]?.elements ?? []
    let step = filters.first { $0["filterType"]?.text == "LOT_SIZE" }?["stepSize"]?.text ?? ""
    let places = step.split(separator: ".").dropFirst().first?.prefix { $0 == "0" }.count
    decimals = min(6, max(3, (places ?? 2) + 1))
    hasLoadedFilters = true
    return true
  }

  private func units(_ value: JSONValue?, scale: Int) -> Int64? {
    guard let text = value?.text else { return nil }
    return try? Decimal.parse(text.utf8, scale: scale)
  }

  /// Returns all responses, including rejections of single orders. Returns `nil` and switches to
  /// the next node if this one fails or rate-limits the client.
  private mutating func send(_ clients: [Client], _ requests: [[UInt8]]) -> [JSONValue]? {
    var responses: [JSONValue] = []
    let client = clients[preferred]
    for response in client.exchange(requests, timeout: .seconds(5)) {
      switch response {
      case .failure(let failure): lastFailure = "\(client.address): \(failure)"
      case .success(let response) where response.status != 200:
        lastFailure =
          "\(client.address): \(String(decoding: response.body.prefix(200), as: UTF8.self))"
      case .success: break
      }
      guard case .success(let response) = response, response.status < 500,
        ![418, 429].contains(response.status),
        let body = try? JSONValue.parse(response.body)
      else {
        preferred = (preferred + 1) % clients.count
        return nil
      }
      responses.append(body)
    }
    return responses
  }
}
