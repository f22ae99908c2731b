// SustainedFlow: the seeded requests of a sustained run.
//
// Orders are priced within 50 ticks of the mid price. The quarter that is furthest from trading is
// cancelled soon afterwards, so the books keep their size however long the run is. An account only
// buys or only sells on a symbol, which prevents self-trades.
// Not here: encoding (RequestEncoder), scheduling (SustainedRun).

import NIOCore

/// An order of a sustained run. Its fields are small because a check holds millions of them.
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
struct SustainedFlow {
  /// The number of remote orders that stay on the books.
  private static let restingMax = 64
  private static let reads: [FlowRequest.Kind] = [.readOrder, .readAccount, .readTrades]

  private let accounts: Int
  private let symbols: Int
  private let readPercent: Int
  private var random: Xorshift64
  private var placed = 0
  /// The remote orders of each account if accounts are pinned, or else one queue for all.
  private var remote: [CircularBuffer<FlowOrder>]
  private var newest: FlowOrder?

  /// - Parameter isPinned: whether the caller of `next` chooses each request's account.
  init(accounts: Int, symbols: Int, readPercent: Int, isPinned: Bool, seed: UInt64) {
    remote = Array(repeating: CircularBuffer(), count: isPinned ? accounts : 1)
    (self.accounts, self.symbols, self.readPercent) = (accounts, symbols, readPercent)
    random = Xorshift64(seed: seed)
  }

  mutating func next(for account: Int?) -> FlowRequest {
    if let newest, random.below(100) < readPercent {
      return FlowRequest(kind: Self.reads[random.below(Self.reads.count)], order: newest)
    }
    // At most half of the requests are cancels, so that shed cancels cannot crowd out the orders.
    if remote[account ?? 0].count > Self.restingMax / remote.count, random.below(2) == 0 {
      return FlowRequest(kind: .cancel, order: remote[account ?? 0].removeFirst())
    }
    placed += 1
    let order = FlowOrder(
      number: placed, account: Int32(account ?? random.below(accounts)),
      symbol: Int32(random.below(symbols)),
      ticks: FlowOrder.middleTicks + Int32(random.below(101) - 50),
      steps: Int16(1 + random.below(100)))
    return FlowRequest(kind: .place, order: order)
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
    remote[Int(order.account) % remote.count].append(order)
  }
}
