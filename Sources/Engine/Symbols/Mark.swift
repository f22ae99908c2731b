// Mark: follows a market's price, but by at most 2 % within a second of log time.
//
// The lag gives market makers time to quote again after one order has swept the book.
// Invariant: while the mark differs from the market price, `nextStep` is the first time at which it can move.
// Not here: setting the market price, and applying the mark to orders (Exchange+Marks).

import Schema
import Wire

/// A fixed-point price. A step of 2 % can be far smaller than a unit of the quote asset.
struct FinePrice: Comparable {
  private static let places = 20

  fileprivate var value: Int128

  init(_ price: Int64) { value = Int128(price) << Self.places }
  init(midpoint a: Int64, _ b: Int64) { value = (Int128(a) + Int128(b)) << (Self.places - 1) }
  fileprivate init(value: Int128) { self.value = value }

  static func < (a: Self, b: Self) -> Bool { a.value < b.value }

  var roundedDown: Int64 { Int64(clamping: value >> Self.places) }
  var roundedUp: Int64 { Int64(clamping: -(-value >> Self.places)) }

  /// Returns the worst price for an order on `side` that may slip by `points` basis points, and at least by a tick.
  func worsened(for side: Side, by points: UInt32, tick: Int64) -> Int64 {
    let distance = max(value * Int128(points) / Int128(PriceBand.unit), Self(tick).value)
    return side == .sell
      ? Self(value: value - distance).roundedUp : Self(value: value + distance).roundedDown
  }
}

/// One market's mark. It is empty until the market's first trade.
struct Mark {
  /// The period in which the mark moves by at most a fiftieth of the higher price.
  private static let period: Int64 = 1_000_000
  /// Moves in the same slice of time leave the period together, which bounds the state.
  private static let slice: Int64 = 20_000
  private static let movesMax = Int(period / slice) + 1
  static let bytesMax = 34 + 2 * movesMax * 24

  /// The mark's price before a move, and the time of the move.
  private typealias Move = (from: FinePrice, time: Int64)

  /// The price of the last trade, or of a later quote beyond it. It is 0 while the mark is empty.
  private(set) var marketPrice: Int64 = 0
  private(set) var price = FinePrice(0)
  /// The moves of the last period that can still limit the mark, oldest and most extreme first.
  private var falls: [Move] = []
  private var rises: [Move] = []
  /// The number of prices that stops have seen without a trade. See `Exchange.nextPriceNumber`.
  var pricesWithoutTrade: Int64 = 0

  var isEmpty: Bool { marketPrice == 0 }
  var isLagging: Bool { price != FinePrice(marketPrice) }

  var nextStep: Int64 {
    ((price > FinePrice(marketPrice) ? falls : rises).first?.time ?? 0) + Self.period
  }

  /// Sets the mark without a lag. A price of 0 empties it.
  mutating func restart(at new: Int64) {
    (marketPrice, price, falls, rises) = (new, FinePrice(new), [], [])
  }

  /// Sets the market price, and moves the mark as far towards it as the last period allows.
  mutating func follow(_ new: Int64, at stamp: Int64) {
    guard !isEmpty else { return restart(at: new) }
    marketPrice = new
    // The moves stay in order and in range, whatever the caller's clock does.
    let latest = max(falls.last?.time ?? 0, rises.last?.time ?? 0)
    let stamp = min(max(stamp, latest), Int64(SymbolCounters.countMax))
    var target = FinePrice(new)
    if target < price {
      let high = max(price, Self.oldest(&falls, stamp) ?? price).value
      if target.value * 50 < high * 49 { target = FinePrice(value: (high * 49 + 49) / 50) }
      guard target < price else { return }
      Self.add((price, stamp), to: &falls, supersedes: >=)
    } else if target > price {
      let low = min(price, Self.oldest(&rises, stamp) ?? price).value
      if target.value * 49 > low * 50 { target = FinePrice(value: low * 50 / 49) }
      guard target > price else { return }
      Self.add((price, stamp), to: &rises, supersedes: <=)
    }
    price = target
  }

  /// Returns whether a price is within one step of the mark.
  func isNear(_ other: Int64) -> Bool {
    let other = FinePrice(other)
    return min(price, other).value * 50 >= max(price, other).value * 49
  }

  /// Discards the moves that have left the period, and returns the price of the oldest other one.
  private static func oldest(_ moves: inout [Move], _ stamp: Int64) -> FinePrice? {
    while let first = moves.first, first.time <= stamp - period { moves.removeFirst() }
    return moves.first?.from
  }

  @inline(__always)
  private static func add(
    _ move: Move, to moves: inout [Move], supersedes: (FinePrice, FinePrice) -> Bool
  ) {
    while let last = moves.last, supersedes(move.from, last.from) { moves.removeLast() }
    if let last = moves.last, last.time / slice == move.time / slice {
      moves[moves.count - 1].time = move.time
    } else {
      moves.append(move)
    }
  }
}

// MARK: Rows
extension Mark {
  func pack(into packer: inout Packer) {
    packer.i64(marketPrice)
    packer.u128(UInt128(price.value))
    packer.i64(pricesWithoutTrade)
    Self.pack(falls, into: &packer)
    Self.pack(rises, into: &packer)
  }

  private static func pack(_ moves: [Move], into packer: inout Packer) {
    packer.u8(UInt8(moves.count))
    for move in moves {
      packer.u128(UInt128(move.from.value))
      packer.i64(move.time)
    }
  }

  init(_ reader: inout ByteReader) throws(WireError) {
    func number() throws(WireError) -> Int64 {
      let number = try reader.i64()
      guard (0...Int64(SymbolCounters.countMax)).contains(number) else { throw .invalid("mark") }
      return number
    }
    func fine() throws(WireError) -> FinePrice {
      let value = try reader.u128()
      guard value <= FinePrice(.max).value else { throw .invalid("mark") }
      return FinePrice(value: Int128(value))
    }
    func moves() throws(WireError) -> [Move] {
      var moves: [Move] = []
      for _ in 0..<(try reader.u8()) {
        let move: Move = (try fine(), try number())
        guard move.time / Self.slice > moves.last.map({ $0.time / Self.slice }) ?? -1,
          move.time - (moves.first ?? move).time < Self.period
        else { throw .invalid("mark") }
        moves.append(move)
      }
      return moves
    }
    (marketPrice, price, pricesWithoutTrade) = try (reader.i64(), fine(), number())
    (falls, rises) = try (moves(), moves())
    guard marketPrice >= 0, isEmpty == (price < FinePrice(1)) else { throw .invalid("mark") }
  }
}
