// Recording: parses recorded Binance stream messages into steps (trades and depth diffs) and
// expected tickers.
//
// The file is plain or gzipped text with one message per line:
// `<nanoseconds> {"stream":"btcusdt@trade","data":{...}}`. It may also contain responses to
// `GET /api/v3/depth`: `<nanoseconds> {"lastUpdateId":7,"bids":[...],"asks":[...]}`. Prices and
// quantities are parsed into integer units of 10^-8.
// Not here: replaying the steps (Player).

import Glibc
import Support
import Wire

/// A price level with its new absolute quantity. A quantity of 0 removes the level.
struct DepthLevel: Hashable, Sendable {
  var price: Int64
  var quantity: Int64
}

/// One input message.
enum Step: Sendable {
  /// A trade. If `buyerIsMaker` is set, the taker sold.
  case trade(price: Int64, quantity: Int64, buyerIsMaker: Bool)
  case diff(lastUpdate: Int64, bids: [DepthLevel], asks: [DepthLevel])
}

/// The best bid and ask at an update id.
struct Top: Hashable, Sendable {
  var update: Int64
  var bid: DepthLevel
  var ask: DepthLevel
}

/// A parsed recording, with steps in file order and tickers sorted by update ID.
struct Recording {
  var symbol = ""
  var steps: [Step] = []
  var tops: [Top] = []

  /// Returns the latest recorded top of book at or before `update`.
  func top(upTo update: Int64) -> Top? {
    let count = tops.partitionPoint { $0.update <= update }
    return count == 0 ? nil : tops[count - 1]
  }

  /// Reads a file, stopping `secondsMax` after its first message. Pass 0 to read it all.
  init(path: String, secondsMax: Int = 0) throws(BenchError) {
    let bytes = try Self.content(path)
    var first: Int64?
    var number = 0
    for line in bytes.split(separator: 10) {
      number += 1
      guard let space = line.firstIndex(of: 32),
        let time = Int64(String(decoding: line[..<space], as: UTF8.self)),
        let json = try? JSONValue.parse(Array(line[(space + 1)...]), bytesMax: 16 << 20)
      else { throw BenchError("\(path), line \(number): not a recorded message") }
      let start = first ?? time
      first = start
      if secondsMax > 0, Int128(time) - Int128(start) > Int128(secondsMax) * 1_000_000_000 { break }
      guard ingest(json) else {
        throw BenchError("\(path), line \(number): fields are missing or malformed")
      }
    }
    tops.sort { $0.update < $1.update }
    guard !steps.isEmpty else { throw BenchError("\(path) holds no trades and no diffs") }
  }

  private mutating func ingest(_ json: JSONValue) -> Bool {
    if json["lastUpdateId"] != nil { return ingest(snapshot: json) }
    guard let stream = json["stream"]?.text, let data = json["data"] else { return false }
    return ingest(stream: stream, data)
  }

  /// Inserts a depth snapshot after the diffs that it includes, regardless of when it was recorded.
  /// Removes the levels within its price range that it does not list.
  private mutating func ingest(snapshot: JSONValue) -> Bool {
    guard let last = snapshot["lastUpdateId"]?.integer, var bids = levels(snapshot["bids"]),
      var asks = levels(snapshot["asks"])
    else { return false }
    let at = steps.firstIndex { step in
      if case .diff(let update, _, _) = step { update > last } else { false }
    }
    var before = NaiveBook()
    for case .diff(_, let bids, let asks) in steps[..<(at ?? steps.endIndex)] {
      for level in bids { before.set(buy: true, level) }
      for level in asks { before.set(buy: false, level) }
    }
    let known = (bids: Set(bids.map(\.price)), asks: Set(asks.map(\.price)))
    let reach = (bid: bids.map(\.price).min() ?? 0, ask: asks.map(\.price).max() ?? .max)
    bids += before.bids.filter { $0.price >= reach.bid && !known.bids.contains($0.price) }
      .map { DepthLevel(price: $0.price, quantity: 0) }
    asks += before.asks.filter { $0.price <= reach.ask && !known.asks.contains($0.price) }
      .map { DepthLevel(price: $0.price, quantity: 0) }
    steps.insert(.diff(lastUpdate: last, bids: bids, asks: asks), at: at ?? steps.endIndex)
    return true
  }

  private mutating func ingest(stream: String, _ data: JSONValue) -> Bool {
    guard let name = data["s"]?.text else { return false }
    symbol = name
    if stream.hasSuffix("@trade") {
      guard let price = units(data["p"]), let quantity = units(data["q"]),
        case .bool(let maker)? = data["m"]
      else { return false }
      steps.append(.trade(price: price, quantity: quantity, buyerIsMaker: maker))
    } else if stream.hasSuffix("@depth@100ms") {
      guard let last = data["u"]?.integer, let bids = levels(data["b"]),
        let asks = levels(data["a"])
      else { return false }
      steps.append(.diff(lastUpdate: last, bids: bids, asks: asks))
    } else if stream.hasSuffix("@bookTicker") {
      guard let update = data["u"]?.integer, let bid = units(data["b"]),
        let bidQ = units(data["B"]),
        let ask = units(data["a"]), let askQ = units(data["A"])
      else { return false }
      tops.append(
        Top(
          update: update, bid: DepthLevel(price: bid, quantity: bidQ),
          ask: DepthLevel(price: ask, quantity: askQ)))
    } else {
      return false
    }
    return true
  }

  private static func content(_ path: String) throws(BenchError) -> [UInt8] {
    guard access(path, R_OK) == 0 else {
      throw BenchError("cannot read \(path): \(String(cString: strerror(errno)))")
    }
    let quoted =
      "'"
      + path.split(separator: "'", omittingEmptySubsequences: false)
      .joined(separator: "'\\''") + "'"
    guard
      let pipe = popen(path.hasSuffix(".gz") ? "gzip -dc -- \(quoted)" : "cat -- \(quoted)", "r")
    else { throw BenchError("cannot start gzip") }
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 1 << 16)
    while true {
      let count = fread(&chunk, 1, chunk.count, pipe)
      if count == 0 { break }
      bytes.append(contentsOf: chunk[..<count])
    }
    guard pclose(pipe) == 0 else { throw BenchError("\(path) is not a complete gzip file") }
    return bytes
  }
}

/// Parses a decimal JSON string into units of 10^-8. Returns `nil` if it is invalid.
func units(_ value: JSONValue?) -> Int64? {
  guard let text = value?.text else { return nil }
  return try? Decimal.parse(text.utf8, scale: 8)
}

/// Parses a JSON array of `[price, quantity]` pairs. Returns `nil` if it is invalid.
func levels(_ value: JSONValue?) -> [DepthLevel]? {
  guard let elements = value?.elements else { return nil }
  var levels: [DepthLevel] = []
  for element in elements {
    guard let pair = element.elements, pair.count == 2, let price = units(pair[0]),
      let quantity = units(pair[1])
    else { return nil }
    levels.append(DepthLevel(price: price, quantity: quantity))
  }
  return levels
}
