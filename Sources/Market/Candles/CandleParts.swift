// CandleParts: selects the stored candles that make up a candle of any interval and time zone.
//
// The coarsest stored candles that fit cover the middle of a period, and finer ones cover its
// edges. For example, a day starting at 18:15 UTC uses five 4-hour candles plus some hourly and
// 15-minute ones.
// Invariant: every trade in the range is in exactly one part, and no part spans a period boundary
// (a cut).
// Not here: merging the parts (ReadModel+Candles), storing them (SymbolMarket).

import Schema
import Wire

/// Reads the stored candles needed for one symbol and interval.
struct CandleParts {
  private struct Step {
    let interval: Interval
    let length: Int64
    /// The open time of the first stored candle. Data written before this interval was introduced
    /// has only finer candles.
    let since: Int64
  }

  private let rows: any RowReader
  private let symbol: SymbolID
  private let steps: [Step]

  /// Creates a reader for one symbol and interval. `offset` is the time zone in microseconds east
  /// of UTC.
  init(
    _ rows: any RowReader, _ symbol: SymbolID, _ interval: Interval, offset: Int64
  ) throws {
    self.rows = rows
    self.symbol = symbol
    steps = try interval.ladder(offset: offset).map { step in
      let first = try CandleRows.first(rows, symbol, step, from: 0)
      return Step(
        interval: step, length: step.length ?? 1, since: first?.openTime ?? Int64.max)
    }
  }

  /// Returns the stored candles that make up the requested periods, in time order. `cuts` lists the
  /// period boundaries in ascending order, from the first start to the last end.
  ///
  /// - Complexity: O(stored candles read), plus one scan for each finer interval at each cut that has trades nearby.
  func read(cuts: [Int64]) throws -> [Candle] {
    guard let from = cuts.first, let upTo = cuts.last else { return [] }
    var parts: [Candle] = []
    try read(steps[...], from: from, upTo: upTo, cuts: cuts[...], into: &parts)
    return parts
  }

  private func read(
    _ steps: ArraySlice<Step>, from: Int64, upTo: Int64, cuts: ArraySlice<Int64>,
    into parts: inout [Candle]
  ) throws {
    guard let step = steps.first, from < upTo else { return }
    let finer = steps.dropFirst()
    guard !finer.isEmpty else {
      parts += try CandleRows.read(rows, symbol, step.interval, from: from, upTo: upTo)
      return
    }
    let known = min(max(from, step.since), upTo)
    try read(finer, from: from, upTo: known, cuts: cuts, into: &parts)
    guard known < upTo else { return }
    let stored = try CandleRows.read(
      rows, symbol, step.interval, from: step.interval.start(of: known), upTo: upTo)
    // Only periods with trades have a row, so the others need no search for finer candles.
    for candle in stored {
      let (start, end) = (candle.openTime, candle.openTime + step.length)
      let at = cuts.partitionPoint { $0 <= start }
      guard at < cuts.endIndex, cuts[at] < end else {
        parts.append(candle)
        continue
      }
      // A cut falls inside this period, so read it from finer candles.
      try read(finer, from: max(known, start), upTo: min(upTo, end), cuts: cuts, into: &parts)
    }
  }
}
