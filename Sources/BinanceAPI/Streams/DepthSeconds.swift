// DepthSeconds: merges each book's depth windows into diffs for the one-second streams.
//
// To spread the load, clients are divided into ten phases, 100 ms apart.
// Invariants: a phase's seconds are contiguous and aligned to entry timestamps; a diff lists each
// level once, with its final quantity; no diff spans missed windows, such as those without
// subscribers.
// Not here: windows (Market's DepthWindow), subscribers (StreamRenderer).

import Market
import Schema

/// The recent depth windows of each symbol.
struct DepthSeconds {
  private static let second: Int64 = 1_000_000
  /// The number of phases: one for each window in a second.
  static let phases = Int(second / DepthWindow.length)

  /// Contiguous windows, oldest first.
  private var windows: [SymbolID: [DepthDiff]] = [:]

  /// The phase whose seconds end at `time`, a multiple of a window's length.
  static func phase(endingAt time: Int64) -> Int { Int(time % second / DepthWindow.length) }

  /// The symbols that have windows, in id order.
  var symbols: [SymbolID] { windows.keys.sorted { $0.value < $1.value } }

  /// Appends the next window, discarding earlier ones if there is a gap.
  mutating func add(_ window: DepthDiff) {
    if windows[window.symbol]?.last.map({ $0.lastUpdateID + 1 }) != window.firstUpdateID {
      windows[window.symbol] = []
    }
    windows[window.symbol, default: []].append(window)
  }

  /// Returns the end times of the seconds that completed between two timestamps and may contain
  /// windows.
  func ends(from: Int64, to: Int64) -> StrideThrough<Int64> {
    let first = windows.values.lazy.compactMap(\.first?.time).min() ?? .max
    let last = windows.values.lazy.compactMap(\.last?.time).max() ?? 0
    let length = DepthWindow.length
    return stride(
      from: max(first, (from / length + 1) * length), through: min(to, last + Self.second - length),
      by: Int(length))
  }

  /// Returns a symbol's changes in the second ending at `end`, or `nil` if there are none.
  func diff(of symbol: SymbolID, until end: Int64) -> DepthDiff? {
    let parts = (windows[symbol] ?? []).filter { $0.time > end - Self.second && $0.time <= end }
    guard var diff = parts.first else { return nil }
    for part in parts.dropFirst() {
      diff.lastUpdateID = part.lastUpdateID
      diff.bids = Self.merged(diff.bids, part.bids) { $0 > $1 }
      diff.asks = Self.merged(diff.asks, part.asks) { $0 < $1 }
    }
    diff.time = end
    return diff
  }

  /// Discards the windows that every phase has published by `stamp`.
  mutating func forget(upTo stamp: Int64) {
    for symbol in symbols {
      windows[symbol]?.removeAll { $0.time + Self.second - DepthWindow.length <= stamp }
      if windows[symbol]?.isEmpty == true { windows[symbol] = nil }
    }
  }

  /// Merges two lists sorted by `isBetter`. For equal prices, `later` wins.
  private static func merged(
    _ earlier: [PriceLevel], _ later: [PriceLevel], by isBetter: (Int64, Int64) -> Bool
  ) -> [PriceLevel] {
    var all: [PriceLevel] = []
    all.reserveCapacity(earlier.count + later.count)
    var rest = earlier[...]
    for level in later {
      while let first = rest.first, isBetter(first.price, level.price) {
        all.append(first)
        rest.removeFirst()
      }
      if rest.first?.price == level.price { rest.removeFirst() }
      all.append(level)
    }
    return all + rest
  }
}
