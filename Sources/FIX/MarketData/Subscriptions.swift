// Subscriptions: the market data streams of one session, and the requests that change them.
//
// Invariants: a refused request changes nothing; a symbol has at most one stream of each kind.
// Not here: rendering (MarketStream), reading snapshots (FIXSession+MarketData).

import Gateway
import Market
import Schema

/// A session's market data streams.
struct Subscriptions {
  /// The reason for a MarketDataRequestReject.
  struct Refusal: Error {
    let error: FIXError
    /// The value of MDReqRejReason (281), if one applies.
    var reason: Int64?
  }

  private static let levelsMax: Int64 = 5000

  private(set) var bySymbol: [SymbolID: [MarketStream]] = [:]
  private var byRequest: [String: [MarketStream]] = [:]
  /// The last status sent for each symbol. Without one, the client assumes that the symbol is trading.
  private var statuses: [SymbolID: SymbolStatus] = [:]
  /// The book streams that wait for their snapshot, oldest first.
  var withoutSnapshot: [MarketStream] = []
  /// The number of streams.
  private(set) var count = 0

  /// Starts the streams of a MarketDataRequest and returns them.
  mutating func add(
    _ request: Fields, _ symbols: [Instrument], streamsMax: Int
  ) throws(Refusal) -> [MarketStream] {
    let id = request[.mdReqID]?.string ?? ""
    guard byRequest[id] == nil else {
      throw Refusal(error: .value(.mdReqID, "'\(id)' is already in use", code: -1190), reason: 1)
    }
    let (kind, levels) = try Self.kind(request)
    guard !symbols.isEmpty else { throw Refusal(error: .missing(.noRelatedSym)) }
    guard Set(symbols.map(\.id)).count == symbols.count else {
      throw Refusal(error: .value(.noRelatedSym, "lists a symbol twice", code: -1189))
    }
    for symbol in symbols {
      guard let other = bySymbol[symbol.id]?.first(where: { $0.kind == kind }) else { continue }
      let text = "Request '\(other.request)' already subscribes to this stream of \(symbol.name)."
      throw Refusal(error: FIXError(-1191, text), reason: 2)
    }
    guard count + symbols.count <= streamsMax else {
      let text = "A session may have at most \(streamsMax) streams. Open another session."
      throw Refusal(error: FIXError(-1191, text), reason: 2)
    }
    let streams = symbols.map { MarketStream(request: id, kind: kind, symbol: $0, levels: levels) }
    for stream in streams { bySymbol[stream.symbol.id, default: []].append(stream) }
    byRequest[id] = streams
    count += streams.count
    if kind != .trades { withoutSnapshot += streams }
    return streams
  }

  /// Ends the streams of an earlier request and returns them.
  mutating func remove(_ request: Fields) throws(Refusal) -> [MarketStream] {
    let id = request[.mdReqID]?.string ?? ""
    guard let streams = byRequest.removeValue(forKey: id) else {
      throw Refusal(error: .value(.mdReqID, "'\(id)' is not an active subscription", code: -1190))
    }
    for stream in streams {
      let others = bySymbol[stream.symbol.id, default: []].filter { $0 !== stream }
      bySymbol[stream.symbol.id] = others.isEmpty ? nil : others
      if others.isEmpty { statuses[stream.symbol.id] = nil }
    }
    withoutSnapshot.removeAll { $0.request == id }
    count -= streams.count
    return streams
  }

  /// Records a symbol's status, and returns whether the client must be informed.
  mutating func setStatus(_ status: SymbolStatus, of symbol: SymbolID) -> Bool {
    bySymbol[symbol] != nil && statuses.updateValue(status, forKey: symbol) ?? .trading != status
  }

  private static func kind(_ request: Fields) throws(Refusal) -> (MarketStream.Kind, levels: Int) {
    let types = request.entries(.noMDEntryTypes).compactMap { $0[.mdEntryType]?.number }.sorted()
    if types == [2] { return (.trades, 0) }
    guard types == [0, 1] else {
      throw Refusal(error: .combination(.mdEntryType, "must be either 2 alone, or both 0 and 1"))
    }
    guard let levels = request[.marketDepth]?.number, (1...levelsMax).contains(levels) else {
      throw Refusal(error: .value(.marketDepth, "must be a number from 1 to \(levelsMax)"))
    }
    return (levels == 1 ? .bestPrices : .depth, Int(levels))
  }
}
