// RequestFlow: the seeded requests of a load.
//
// Orders are priced within 50 ticks of the mid price. The quarter that is furthest from trading is
// cancelled soon afterwards, so the books keep their size however long the run is. An account only
// buys or only sells on a symbol, which prevents self-trades.
// Not here: encoding (RequestEncoder), scheduling (LoadGenerator).

import NIOCore

/// An order of a load. Its fields are small because a check holds millions of them.
struct FlowOrder {
  static let middleTicks: Int32 = 6_000_000

  /// The exchange's order ID, once the order is acknowledged.
  var id = 0
  /// The number in the client order ID.
  var number: Int
  var account: Int32
  var symbol: Int32
  /// The price in hundredths.
  var ticks: Int32
  /// The quantity in units of 0.00001.
  var steps: Int16
  /// Whether a cancel was acknowledged.
  var isCancelled = false

  var isBuy: Bool { (account + symbol) % 2 == 0 }

  /// Whether the price is among the quarter that is furthest from trading.
  var isRemote: Bool { (isBuy ? Self.middleTicks - ticks : ticks - Self.middleTicks) >= 25 }
}

/// A request about an order, or about the order's account.
struct FlowRequest {
  enum Kind { case place, cancel, readOrder, readAccount, readTrades }

  var kind: Kind
  var order: FlowOrder
}

/// Generates requests.
struct RequestFlow {
  /// The number of remote orders that stay on the books.
  private static let restingMax = 64
  private static let reads: [FlowRequest.Kind] = [.readOrder, .readAccount, .readTrades]

  private let accounts: Int
  private let symbols: Int
  private let readPercent: Int
  private var random: Xorshift64
  private let isBatched: Bool
  /// The number in the newest client order ID.
  private(set) var lastNumber: Int
  /// The remote orders. One request can cancel from only one queue: there is one for each account and symbol with
  /// batches, one for each account if accounts are pinned, and otherwise one for all.
  private var remote: [CircularBuffer<FlowOrder>]
  private var newest: FlowOrder?

  init(_ plan: LoadPlan, traders: Traders, seed: UInt64, after lastNumber: Int) {
    (accounts, symbols) = (traders.accounts.count, traders.symbols.count)
    (readPercent, isBatched, self.lastNumber) = (
      plan.readPercent, plan.batchSize != nil, lastNumber
    )
    let queues = isBatched ? accounts * symbols : plan.pinsAccounts ? accounts : 1
    remote = Array(repeating: CircularBuffer(), count: queues)
    random = Xorshift64(seed: seed)
  }

  /// Returns the next request, of `account` if accounts are pinned.
  mutating func next(for account: Int?) -> FlowRequest {
    if let newest, random.below(100) < readPercent {
      return FlowRequest(kind: Self.reads[random.below(Self.reads.count)], order: newest)
    }
    return cancel(from: account ?? 0)
      ?? place(for: account ?? random.below(accounts), on: random.below(symbols))
  }

  /// Returns the items of a batch of one account on one symbol: first its cancels, then its orders.
  mutating func nextBatch(of size: Int) -> [FlowRequest] {
    let (account, symbol) = (random.below(accounts), random.below(symbols))
    var items = (0..<size).compactMap { _ in cancel(from: queue(account, symbol)) }
    while items.count < size { items.append(place(for: account, on: symbol)) }
    return items
  }

  private mutating func cancel(from queue: Int) -> FlowRequest? {
    // At most half of the requests are cancels, so that shed cancels cannot crowd out the orders.
    guard remote[queue].count > Self.restingMax / remote.count, random.below(2) == 0 else {
      return nil
    }
    return FlowRequest(kind: .cancel, order: remote[queue].removeFirst())
  }

  private mutating func place(for account: Int, on symbol: Int) -> FlowRequest {
    lastNumber += 1
    let order = FlowOrder(
      number: lastNumber, account: Int32(account), symbol: Int32(symbol),
      ticks: FlowOrder.middleTicks + Int32(random.below(101) - 50),
      steps: Int16(1 + random.below(100)))
    return FlowRequest(kind: .place, order: order)
  }

  private func queue(_ account: Int, _ symbol: Int) -> Int {
    isBatched ? account * symbols + symbol : account % remote.count
  }

  mutating func recordPlaced(_ order: FlowOrder) {
    newest = order
    if order.isRemote { cancelLater(order) }
  }

  /// Records a request that may not have been executed. A cancel is sent again later.
  mutating func recordFailure(_ request: FlowRequest) {
    if request.kind == .cancel { cancelLater(request.order) }
  }

  private mutating func cancelLater(_ order: FlowOrder) {
    remote[queue(Int(order.account), Int(order.symbol))].append(order)
  }
}
