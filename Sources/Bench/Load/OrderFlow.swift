// OrderFlow: the seeded stream of orders and cancellations for a load test.
//
// It uses 32 accounts and 2 symbols, with prices within 50 ticks of the mid price and 20%
// cancellations. On each symbol, half of the accounts only buy and half only sell, which prevents
// self-trades.
// Not here: scheduling and sending requests (LoadRun).

import Support

/// The action that a request performs.
enum Intent: Sendable {
  case place(account: Int, symbol: Int, clientID: String)
  case cancel(account: Int, symbol: Int, orderID: Int64)

  var owner: (account: Int, symbol: Int) {
    switch self {
    case .place(let account, let symbol, _), .cancel(let account, let symbol, _): (account, symbol)
    }
  }
}

/// An order that the account may still cancel.
struct RestingOrder: Sendable {
  var account: Int
  var symbol: Int
  var id: Int64
}

/// Generates requests, and tracks a bounded set of resting orders to cancel.
struct OrderFlow {
  static let accounts = 32
  static let symbols = 2
  private static let restingMax = 20_000
  private static let middleTicks = 6_000_000
  private var random: Xorshift64
  private var resting: [RestingOrder] = []
  /// The resting orders that batches can cancel, by account and symbol.
  private var restingByOwner = [[Int64]](repeating: [], count: accounts * symbols)
  private var placed = 0
  private let tag: String
  /// The number of items in each batch, or `nil` for single requests.
  let batchSize: Int?

  init(seed: UInt64, tag: String, batchSize: Int? = nil) {
    self.batchSize = batchSize
    random = Xorshift64(seed: seed)
    self.tag = tag
  }

  /// Returns the next request. Places an order instead of cancelling if none is resting.
  mutating func next() -> (intent: Intent, method: String, parameters: String) {
    if random.below(100) < 20, !resting.isEmpty { return cancel() }
    let account = random.below(Self.accounts)
    let symbol = random.below(Self.symbols)
    let (side, amount, price, clientID) = order(account, symbol)
    return (
      .place(account: account, symbol: symbol, clientID: clientID), "POST",
      "side=\(side)&type=LIMIT&timeInForce=GTC&quantity=\(amount)&price=\(price)"
        + "&newClientOrderId=\(clientID)"
    )
  }

  /// Returns the next batch of one account and symbol: its cancels and then its orders, and its
  /// parameters.
  mutating func nextBatch(of size: Int) -> (items: [Intent], parameters: String) {
    let account = random.below(Self.accounts)
    let symbol = random.below(Self.symbols)
    let owner = account * Self.symbols + symbol
    var items: [Intent] = []
    var (cancels, orders) = ([String](), [String]())
    for _ in 0..<size where random.below(100) < 20 && !restingByOwner[owner].isEmpty {
      let count = restingByOwner[owner].count
      restingByOwner[owner].swapAt(random.below(count), count - 1)
      let id = restingByOwner[owner].removeLast()
      items.append(.cancel(account: account, symbol: symbol, orderID: id))
      cancels.append("{\"orderId\":\(id)}")
    }
    while items.count < size {
      let (side, amount, price, clientID) = order(account, symbol)
      items.append(.place(account: account, symbol: symbol, clientID: clientID))
      orders.append(
        """
        {"side":"\(side)","type":"LIMIT","timeInForce":"GTC","quantity":"\(amount)",\
        "price":"\(price)","newClientOrderId":"\(clientID)"}
        """)
    }
    return (
      items,
      "cancels=[\(cancels.joined(separator: ","))]&batchOrders=[\(orders.joined(separator: ","))]"
    )
  }

  private mutating func order(
    _ account: Int, _ symbol: Int
  ) -> (side: String, amount: String, price: String, clientID: String) {
    let buy = (account + symbol) % 2 == 0
    let offset = random.below(101) - 50
    let ticks = Self.middleTicks + (buy ? offset : -offset)
    let quantity = 1 + random.below(100)
    placed += 1
    let clientID = "\(tag)-\(placed)"
    let price = Decimal.text(Int64(ticks), scale: 2, decimals: 2)
    let amount = Decimal.text(Int64(quantity), scale: 5, decimals: 5)
    return (buy ? "BUY" : "SELL", amount, price, clientID)
  }

  private mutating func cancel() -> (intent: Intent, method: String, parameters: String) {
    let at = random.below(resting.count)
    resting.swapAt(at, resting.count - 1)
    let order = resting.removeLast()
    return (
      .cancel(account: order.account, symbol: order.symbol, orderID: order.id), "DELETE",
      "orderId=\(order.id)"
    )
  }

  /// Records that a placed order is resting on the book.
  mutating func recordResting(_ order: RestingOrder) {
    if batchSize != nil {
      let owner = order.account * Self.symbols + order.symbol
      if restingByOwner[owner].count < Self.restingMax / restingByOwner.count {
        restingByOwner[owner].append(order.id)
      }
    } else if resting.count == Self.restingMax {
      resting[random.below(resting.count)] = order
    } else {
      resting.append(order)
    }
  }
}
