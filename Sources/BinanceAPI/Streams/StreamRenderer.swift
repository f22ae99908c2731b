// StreamRenderer: renders each market update once for all subscribers of a stream.
//
// Invariants: closed candles are sent for every second of log time that elapses; tickers, averages and
// open candles are sent once per batch, because `model` reflects only the end of the batch; stored rows
// are read only after a second has ended, and the publisher relies on that.
// Not here: field order (StreamPayload), delivery (Node), the `/stream` wrapper (StreamMessage).

import Market
import Schema
import Support
import Wire

/// One payload of one stream.
public struct StreamMessage: Sendable {
  public let key: StreamKey
  /// The raw payload, as sent on `/ws`.
  public let payload: [UInt8]
  /// The event number, for user data messages.
  public let number: EventNumber?

  public init(key: StreamKey, payload: [UInt8], number: EventNumber? = nil) {
    self.key = key
    self.payload = payload
    self.number = number
  }

  /// Wraps the payload as `{"stream":"...","data":...}`.
  public func combined() -> [UInt8] {
    let envelope = Envelope.stream(key.name)
    return Packer.bytes(payload.count + envelope.bytesMax) { envelope.write(payload[...], to: &$0) }
  }
}

/// Renders the streams that have subscribers. Owned by the publisher thread.
public struct StreamRenderer: Sendable {
  /// The interval between open candle updates. One-second candles are sent only when closed.
  private static let candlePause: Int64 = 2_000_000
  private static let second: Int64 = 1_000_000

  private var names: [SymbolID: String] = [:]
  private var seconds = DepthSeconds()
  /// The timestamp up to which the all-market streams have been published.
  private var publishedUntil: Int64 = 0

  public init() {}

  /// Renders a batch of updates in order. `model` is the state after the batch.
  ///
  /// - Complexity: O(updates), plus the rendered payloads.
  public mutating func render(
    _ updates: [MarketUpdate], interest: StreamInterest, model: ReadModel,
    deliver: (StreamMessage) -> Void
  ) {
    guard !interest.isEmpty else { return }
    var start: Int64?
    var end: Int64 = 0
    for update in updates {
      publish(update, nil, interest, model, deliver)
      if case .depth(let diff) = update { seconds.add(diff) }
      guard case .timePassed(let from, let to) = update else { continue }
      publishSeconds(from: from, to: to, interest, model, deliver)
      guard to / Self.second > from / Self.second else { continue }
      closeCandles(from: from, to: to, interest, model, deliver)
      start = start ?? from
      end = to
    }
    guard let start else { return }
    // A second spans many batches. Include all of its trades that are not yet published.
    let since = max(publishedUntil, Interval.second1.start(of: start) - 1)
    publishedUntil = model.stamp
    publishCurrent(from: start, to: end, since: since, interest, model, deliver)
  }

  /// Announces the end of each call that was running in `old`, the catalog before the batch that `model` reflects.
  public mutating func renderEndedCalls(
    since old: Catalog, interest: StreamInterest, model: ReadModel,
    deliver: (StreamMessage) -> Void
  ) {
    for before in old.symbols where before.status == .auction {
      guard let call = before.schedule.auction, let symbol = model.catalog.symbol(before.id),
        symbol.status != .auction
      else { continue }
      for item in interest.wanted(name(symbol)) where item.kind == .auction {
        let payload = StreamPayload(symbol, model).auction(ended: call, item.key.unit)
        deliver(StreamMessage(key: item.key, payload: payload))
      }
    }
  }

  /// Delivers an update to the one-second depth streams in `phase`, or to the immediate streams if
  /// `phase` is `nil`.
  private mutating func publish(
    _ update: MarketUpdate, _ phase: Int?, _ interest: StreamInterest, _ model: ReadModel,
    _ deliver: (StreamMessage) -> Void
  ) {
    guard let symbol = update.symbol.flatMap(model.catalog.symbol) else { return }
    let wanted = interest.wanted(name(symbol))
    if wanted.isEmpty { return }
    let payload = StreamPayload(symbol, model)
    for item in wanted where item.secondPhase == phase {
      if let bytes = payload.render(update, item.kind, item.key.unit) {
        deliver(StreamMessage(key: item.key, payload: bytes))
      }
    }
  }

  /// Publishes the one-second depth diffs that ended between `from` and `to`.
  private mutating func publishSeconds(
    from: Int64, to: Int64, _ interest: StreamInterest, _ model: ReadModel,
    _ deliver: (StreamMessage) -> Void
  ) {
    let symbols = seconds.symbols.compactMap(model.catalog.symbol)
    for end in seconds.ends(from: from, to: to) {
      let phase = DepthSeconds.phase(endingAt: end)
      for symbol in symbols {
        guard interest.wanted(name(symbol)).contains(where: { $0.secondPhase == phase }),
          let diff = seconds.diff(of: symbol.id, until: end)
        else { continue }
        publish(.depth(diff), phase, interest, model, deliver)
      }
    }
    seconds.forget(upTo: to)
  }

  private func closeCandles(
    from: Int64, to: Int64, _ interest: StreamInterest, _ model: ReadModel,
    _ deliver: (StreamMessage) -> Void
  ) {
    interest.eachTimed { name, wanted in
      guard let symbol = model.catalog.symbol(named: name.uppercased()) else { return }
      let payload = StreamPayload(symbol, model)
      for item in wanted {
        guard case .candle(let interval, let offset) = item.kind else { continue }
        for bytes in payload.closedCandles(
          interval, offset: offset, from: from, to: to, item.key.unit)
        {
          deliver(StreamMessage(key: item.key, payload: bytes))
        }
      }
    }
  }

  private func publishCurrent(
    from: Int64, to: Int64, since: Int64, _ interest: StreamInterest, _ model: ReadModel,
    _ deliver: (StreamMessage) -> Void
  ) {
    let runsCandles = to / Self.candlePause > from / Self.candlePause
    interest.eachTimed { name, wanted in
      guard !name.isEmpty else {
        return publishAllMarkets(wanted, since: since, to: to, model, deliver)
      }
      guard let symbol = model.catalog.symbol(named: name.uppercased()) else { return }
      let payload = StreamPayload(symbol, model)
      for item in wanted {
        if case .candle(let interval, _) = item.kind, interval == .second1 || !runsCandles {
          continue
        }
        if let bytes = payload.present(item.kind, time: to, item.key.unit) {
          deliver(StreamMessage(key: item.key, payload: bytes))
        }
      }
    }
  }

  /// Publishes the all-market streams, with the symbols that traded after `since`.
  private func publishAllMarkets(
    _ wanted: [StreamInterest.Wanted], since: Int64, to: Int64, _ model: ReadModel,
    _ deliver: (StreamMessage) -> Void
  ) {
    let traded = model.traded(after: since).map { StreamPayload($0, model) }
    guard !traded.isEmpty else { return }
    for item in wanted {
      let kind: StreamName.Kind =
        if case .allWindowTickers(let window) = item.kind { .windowTicker(window) } else {
          .miniTicker
        }
      var json = JSONWriter(capacity: 256 * traded.count)
      json.array {
        for payload in traded {
          if let bytes = payload.present(kind, time: to, item.key.unit) { $0.raw(bytes) }
        }
      }
      deliver(StreamMessage(key: item.key, payload: json.bytes))
    }
  }

  private mutating func name(_ symbol: SymbolInfo) -> String {
    if let name = names[symbol.id] { return name }
    let name = symbol.name.lowercased()
    names[symbol.id] = name
    return name
  }
}
