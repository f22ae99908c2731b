// SteadyFlow: an endless order flow that keeps the number of open orders constant. Each resting
// order is cancelled after a fixed number of later orders, unless it has been filled.
//
// Not here: running the flow (EngineRun).

/// A source of operations for `EngineRun`.
protocol OrderStream {
  /// Returns a passive order, for preloading the book.
  mutating func passiveOrder() -> FlowF1.Operation
  mutating func next() -> FlowF1.Operation
}

extension FlowF1: OrderStream {}

struct SteadyFlow: OrderStream {
  private var random = Xorshift64(seed: 7)
  /// A ring buffer of the latest resting order IDs. Zero marks an empty slot.
  private var ring: [Int64]
  private var oldest = 0
  private var lastID: Int64 = 0
  private var placesNext = false

  /// Creates a flow that keeps at most `open` orders open.
  init(open: Int) { ring = [Int64](repeating: 0, count: open) }

  mutating func passiveOrder() -> FlowF1.Operation {
    let isBuy = random.below(2) == 1
    let offset = Int64(1 + random.below(500))
    lastID += 1
    ring[oldest] = lastID
    oldest = (oldest + 1) % ring.count
    return .place(
      id: lastID, isBuy: isBuy, price: isBuy ? 100_000 - offset : 100_000 + offset,
      quantity: Int64(1 + random.below(100)))
  }

  mutating func next() -> FlowF1.Operation {
    placesNext.toggle()
    if placesNext, ring[oldest] > 0 { return .cancel(id: ring[oldest]) }
    if random.below(100) < 85 { return passiveOrder() }
    let isBuy = random.below(2) == 1
    lastID += 1
    return .place(
      id: lastID, isBuy: isBuy, price: isBuy ? 100_010 : 99_990,
      quantity: Int64(1 + random.below(100)))
  }
}
