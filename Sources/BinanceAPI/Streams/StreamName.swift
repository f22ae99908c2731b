// StreamName: parses market stream names such as `btcusdt@depth@100ms`.
//
// Invariants: a parsed name is echoed as written; as at Binance, a well-formed but unknown name is
// accepted and never produces data.
// Not here: subscriptions (StreamSession, StreamInterest), payloads (StreamRenderer).

import Gateway
import Market
import Schema

/// A parsed stream name.
public struct StreamName: Hashable, Sendable {
  /// The kind of data in a stream.
  public enum Kind: Hashable, Sendable {
    case trade
    case aggregateTrade
    case bookTicker
    /// Order book diffs: the changed price levels, with the first and last update ids (`U` and
    /// `u`).
    case depth(Pace)
    /// A snapshot of the best `levels` price levels on each side of the book.
    case partialDepth(levels: Int, Pace)
    /// Candlesticks (klines). `offset` is the time zone, in microseconds east of UTC.
    case candle(Interval, offset: Int64)
    case miniTicker
    case ticker
    /// Statistics of an hour, four hours or a day.
    case windowTicker(Interval)
    case averagePrice
    /// The price that the price bands and the execution range surround.
    case referencePrice
    /// The indicative result of a running call auction, and its end.
    case auction
    /// `!miniTicker@arr`: the mini tickers of all symbols that traded. It is sent once a second, whichever speed is
    /// requested.
    case allMiniTickers
    /// `!ticker_1h@arr`: the rolling-window tickers of all symbols that traded.
    case allWindowTickers(Interval)

    /// How often depth updates are sent.
    public enum Pace: Sendable {
      case everyWindow
      case everySecond
    }

    /// The update frequency of a depth stream; `nil` for other streams.
    var pace: Pace? {
      switch self {
      case .depth(let pace), .partialDepth(_, let pace): pace
      default: nil
      }
    }

    /// Whether the stream is driven by time, even when the market is idle.
    var isTimed: Bool {
      switch self {
      case .trade, .aggregateTrade, .bookTicker: false
      // The last second's changes must be published even if the book stops changing.
      case .depth(let pace), .partialDepth(_, let pace): pace == .everySecond
      case .candle, .miniTicker, .ticker, .windowTicker, .averagePrice, .referencePrice, .auction,
        .allMiniTickers, .allWindowTickers:
        true
      }
    }
  }

  /// The symbol part as written, in lower case; empty for streams of all symbols.
  public let symbol: String
  public let kind: Kind

  /// Fails if the stream is not supported.
  public init?(_ text: String) {
    if text.hasPrefix("!") {
      guard let kind = Self.kindOfAll(text) else { return nil }
      symbol = ""
      self.kind = kind
      return
    }
    guard let at = text.firstIndex(of: "@"), at != text.startIndex else { return nil }
    symbol = String(text[..<at])
    guard symbol.utf8.count <= CommandCodec.Limit.symbol else { return nil }
    guard !symbol.utf8.contains(where: { $0 >= 0x41 && $0 <= 0x5A }) else { return nil }
    guard let kind = Self.kind(String(text[text.index(after: at)...])) else { return nil }
    self.kind = kind
  }

  private static func kindOfAll(_ text: String) -> Kind? {
    switch text {
    case "!miniTicker@arr", "!miniTicker@arr@1000ms", "!miniTicker@arr@3000ms": .allMiniTickers
    case "!ticker_1h@arr": .allWindowTickers(.hour1)
    case "!ticker_4h@arr": .allWindowTickers(.hour4)
    case "!ticker_1d@arr": .allWindowTickers(.day1)
    default: nil
    }
  }

  private static func kind(_ text: String) -> Kind? {
    switch text {
    case "trade": return .trade
    case "aggTrade": return .aggregateTrade
    case "bookTicker": return .bookTicker
    case "miniTicker": return .miniTicker
    case "ticker": return .ticker
    case "ticker_1h": return .windowTicker(.hour1)
    case "ticker_4h": return .windowTicker(.hour4)
    case "ticker_1d": return .windowTicker(.day1)
    case "avgPrice": return .averagePrice
    case "referencePrice": return .referencePrice
    case "auction": return .auction
    default: return text.hasPrefix("kline_") ? candle(text) : book(text)
    }
  }

  private static func candle(_ text: String) -> Kind? {
    let zone = "@+08:00"
    let isEastern = text.hasSuffix(zone)
    let name = text.dropFirst("kline_".count).dropLast(isEastern ? zone.count : 0)
    return Interval(name: String(name)).map {
      .candle($0, offset: isEastern ? Interval.utcPlus8 : 0)
    }
  }

  /// Parses `depth`, `depth5` and so on, with an optional update speed.
  private static func book(_ text: String) -> Kind? {
    let parts = text.split(separator: "@", omittingEmptySubsequences: false)
    let pace: Kind.Pace
    switch parts.dropFirst() {
    case [], ["1000ms"]: pace = .everySecond
    case ["100ms"]: pace = .everyWindow
    default: return nil
    }
    switch parts[0] {
    case "depth": return .depth(pace)
    case "depth5": return .partialDepth(levels: 5, pace)
    case "depth10": return .partialDepth(levels: 10, pace)
    case "depth20": return .partialDepth(levels: 20, pace)
    default: return nil
    }
  }

  /// Returns whether `text` is valid in a SUBSCRIBE: 1 to 128 printable characters, without spaces,
  /// quotes or backslashes.
  static func isWellFormed(_ text: String) -> Bool {
    let bytes = text.utf8
    guard !bytes.isEmpty, bytes.count <= 128 else { return false }
    return bytes.allSatisfy { $0 > 0x20 && $0 != 0x7F && $0 != 0x22 && $0 != 0x5C }
  }
}

/// Identifies one variant of a stream by its name, time unit and phase.
public struct StreamKey: Hashable, Sendable {
  public var name: String
  public var unit: TimeUnit
  /// The tenth of a second at which a one-second depth stream publishes; 0 for other streams.
  public let phase: Int

  /// Creates a key. `phase` may be any number, such as the connection's; it is reduced modulo the
  /// number of phases.
  public init(name: String, unit: TimeUnit, phase: Int = 0) {
    self.name = name
    self.unit = unit
    let isSpread = phase != 0 && StreamName(name)?.kind.pace == .everySecond
    self.phase = isSpread ? phase % DepthSeconds.phases : 0
  }

  /// Whether the stream is driven by time, even when the market is idle.
  public var isTimed: Bool { StreamName(name)?.kind.isTimed ?? false }
}
