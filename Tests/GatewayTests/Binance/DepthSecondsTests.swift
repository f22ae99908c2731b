// DepthSecondsTests: one `@depth` update matches the ten `@depth@100ms` updates of that second.

import Schema
import TestSupport
import Testing
import Wire

@testable import BinanceAPI
@testable import Gateway
@testable import Market

@Suite struct DepthSecondsTests {
  private static let symbol = SymbolID(1)

  private func window(
    _ ids: ClosedRange<Int64>, until time: Int64, bids: [Int64: Int64] = [:],
    asks: [Int64: Int64] = [:]
  ) -> DepthDiff {
    func levels(_ side: [Int64: Int64]) -> [PriceLevel] {
      side.sorted { $0.key < $1.key }.map { PriceLevel(price: $0.key, quantity: $0.value) }
    }
    return DepthDiff(
      symbol: Self.symbol, firstUpdateID: ids.lowerBound, lastUpdateID: ids.upperBound,
      bids: levels(bids).reversed(), asks: levels(asks), time: time)
  }

  @Test func `merges the windows of a second into one diff with the last quantities`() {
    var seconds = DepthSeconds()
    seconds.add(window(1...2, until: 5_100_000, bids: [9: 1, 7: 2], asks: [11: 3]))
    seconds.add(window(3...5, until: 6_000_000, bids: [8: 4, 7: 0], asks: [12: 5]))
    seconds.add(window(6...6, until: 6_100_000, asks: [12: 6]))
    #expect(
      seconds.diff(of: Self.symbol, until: 6_000_000)
        == window(1...5, until: 6_000_000, bids: [9: 1, 8: 4, 7: 0], asks: [11: 3, 12: 5]))
    #expect(
      seconds.diff(of: Self.symbol, until: 6_100_000)
        == window(3...6, until: 6_100_000, bids: [8: 4, 7: 0], asks: [12: 6]))
    #expect(seconds.diff(of: Self.symbol, until: 7_100_000) == nil)
  }

  @Test func `publishes each second once, even after a long pause`() {
    var seconds = DepthSeconds()
    seconds.add(window(1...2, until: 5_100_000, bids: [9: 1]))
    #expect(Array(seconds.ends(from: 5_050_000, to: 5_299_999)) == [5_100_000, 5_200_000])
    seconds.forget(upTo: 5_299_999)
    let rest = Array(seconds.ends(from: 5_299_999, to: 90_000_000_000))
    #expect(rest == Array(stride(from: 5_300_000, through: 6_000_000, by: 100_000)))
    seconds.forget(upTo: 5_999_999)
    #expect(seconds.symbols == [Self.symbol])
    seconds.forget(upTo: 6_000_000)
    #expect(seconds.symbols.isEmpty)
    #expect(Array(seconds.ends(from: 0, to: 90_000_000_000)).isEmpty)
  }

  @Test func `no diff spans windows that had no subscribers`() {
    var seconds = DepthSeconds()
    seconds.add(window(1...2, until: 5_100_000, bids: [9: 1]))
    let later = window(7...8, until: 6_000_000, bids: [8: 1])
    seconds.add(later)
    #expect(seconds.diff(of: Self.symbol, until: 6_000_000) == later)
    #expect(
      Array(seconds.ends(from: 8_500_000, to: 9_000_000)).isEmpty, "it ended before anybody came")
  }

  /// A client's local order book, maintained from depth updates.
  private struct Follower {
    var levels: [Int64: Int64] = [:]
    var lastUpdateID: Int64 = 0
  }

  @Test(arguments: [1, 2, 3] as [UInt64])
  func `clients of both speeds and all phases build the same book`(seed: UInt64) {
    var random = SeededRandom(seed)
    var seconds = DepthSeconds()
    var book: [Int64: Int64] = [:]
    var followers = [Follower](repeating: Follower(), count: DepthSeconds.phases)
    var (id, last): (Int64, Int64) = (0, 0)
    for tenth in 1...610 as ClosedRange<Int64> {
      let time = tenth * 100_000
      if tenth <= 600, !random.oneIn(3) {
        var levels: [Int64: Int64] = [:]
        for _ in 0...Int.random(in: 0...3, using: &random) {
          levels[.random(in: 1...9, using: &random)] = .random(in: 0...2, using: &random)
        }
        seconds.add(window(id + 1...id + 4, until: time, bids: levels))
        id += 4
        book.merge(levels) { $1 }
      }
      // Some windows are not immediately followed by an entry.
      guard !random.oneIn(4) || tenth == 610 else { continue }
      for end in seconds.ends(from: last, to: time) {
        guard let diff = seconds.diff(of: Self.symbol, until: end) else { continue }
        let phase = DepthSeconds.phase(endingAt: end)
        #expect(
          diff.firstUpdateID == followers[phase].lastUpdateID + 1, "seed \(seed), phase \(phase)")
        #expect(diff.bids.map(\.price) == Set(diff.bids.map(\.price)).sorted(by: >))
        followers[phase].lastUpdateID = diff.lastUpdateID
        for level in diff.bids { followers[phase].levels[level.price] = level.quantity }
      }
      seconds.forget(upTo: time)
      last = time
    }
    #expect(id > 1000)
    for follower in followers {
      #expect(follower.lastUpdateID == id && follower.levels == book, "seed \(seed)")
    }
  }
}
