// BareBook: the engine's order book without accounts, funds or events, for benchmarking and testing
// the matching alone.
//
// It wraps the exchange's own levels, order slab and maker selection, so its results apply to the
// real book.
// Invariants: prices are from `priceMin` to `priceMax`, and quantities are positive.
// Not here: filters, holds, fees, client order ids (Exchange).

import Schema
import Wire

/// A standalone order book. The caller assigns order ids, and may reuse an id once its order has
/// left the book.
public struct BareBook: ~Copyable {
  /// The lowest supported price.
  public static let priceMin: Int64 = -(1 << 22) + 1
  /// The highest supported price.
  package static let priceMax: Int64 = .max - (1 << 22)

  /// A trade from the most recent `place` call, at the maker's price.
  public struct Fill {
    public var maker: UInt64
    public var price: Int64
    public var quantity: Int64
  }

  /// The remainder of a cancelled order.
  public struct Rest {
    public var isBuy: Bool
    public var price: Int64
    public var quantity: Int64
  }

  private var book = Book()
  private var state = SymbolState(bare: ())
  private var fills = List<Fill>(capacity: 256)

  public init() { book.tracksChanges = false }

  /// Returns a trade from the most recent `place` call.
  public func fill(_ position: Int) -> Fill { fills[position] }

  /// The number of open orders.
  public var count: Int { book.orders.used }

  /// Matches an order and, if `rests` is true, adds the remainder to the book. Returns the unfilled
  /// quantity and the number of trades.
  public mutating func place(
    _ id: UInt64, isBuy: Bool, price: Int64, quantity: Int64, rests: Bool
  ) -> (left: Int64, fills: Int) {
    precondition(
      price >= Self.priceMin && price <= Self.priceMax && quantity > 0,
      "the price or quantity is out of range")
    fills.removeAll()
    let side: Side = isBuy ? .buy : .sell
    let limit = price - Self.priceMin + 1
    var left = quantity
    while left > 0 {
      let best = isBuy ? state.asks.best : state.bids.best
      let maker = book.nextMaker(best, for: side, limit: limit)
      if maker < 0 { break }
      let traded = min(left, book.orders[maker].remaining)
      left -= traded
      fills.append(
        Fill(
          maker: UInt64(bitPattern: book.orders[maker].id.value),
          price: book.orders[maker].price + Self.priceMin - 1, quantity: traded))
      book.reduce(maker, by: traded, side: side.opposite)
      if book.orders[maker].remaining == 0 {
        book.dequeue(maker, side: side.opposite, &state)
        book.orders.remove(bare: maker)
      }
    }
    if left > 0, rests {
      let slot = book.orders.add(
        bare: OrderRecord(
          OrderID(Int64(bitPattern: id)), side, price: limit, remaining: left,
          account: AccountIndex(0), symbol: SymbolIndex(0)))
      book.enqueue(slot, &state)
    }
    return (left, fills.count)
  }

  /// Cancels an order and returns its remainder, or `nil` if it is not open.
  public mutating func cancel(_ id: UInt64) -> Rest? {
    let slot = book.orders.take(bare: OrderID(Int64(bitPattern: id)), of: SymbolIndex(0))
    if slot < 0 { return nil }
    let rest = Rest(
      isBuy: book.orders[slot].side == .buy, price: book.orders[slot].price + Self.priceMin - 1,
      quantity: book.orders[slot].remaining)
    book.dequeue(slot, side: book.orders[slot].side, &state)
    return rest
  }

  /// Returns the best price of a side, or `nil` if the side is empty.
  public func best(isBuy: Bool) -> Int64? {
    let level = isBuy ? state.bids.best : state.asks.best
    return level < 0 ? nil : book.levels[level].price + Self.priceMin - 1
  }

  /// Returns the total remaining quantity of one side's orders at `price`.
  public func depth(isBuy: Bool, at price: Int64) -> Int64 {
    guard price >= Self.priceMin, price <= Self.priceMax else { return 0 }
    let level = book.levels.find(
      isBuy ? state.bids : state.asks, tick: UInt64(price - Self.priceMin + 1))
    return level < 0 ? 0 : book.levels[level].quantity
  }
}

extension SymbolState {
  // Creates a symbol with no assets and a tick size of 1.
  fileprivate init(bare: ()) {
    self.init(
      id: SymbolID(0), base: AssetID(0), quote: AssetID(0), baseUnit: 1, quoteUnit: 1,
      makerRate: 0, takerRate: 0,
      filters: SymbolFilters(
        minPrice: 0, maxPrice: 0, tickSize: 1, minQuantity: 0, maxQuantity: 0, stepSize: 1),
      status: .trading, buckets: 0)
  }
}
