// QueryString: decodes parameters from an HTTP query and body.
//
// Invariant: the query takes precedence over the body.
// Not here: parsing values (Parameters), signatures over the raw bytes (Auth/SignedBytes).

import Wire

extension Parameters {
  /// Decodes query and body. The body of a GET carries no parameters.
  ///
  /// - Throws: -1100 for broken percent-encoding or UTF-8, -1101 for too many or repeated ones.
  public init(
    query: [UInt8], body: [UInt8] = [], timeUnit: TimeUnit = .millisecond, now: Int64 = 0
  ) throws(APIError) {
    self.timeUnit = timeUnit
    self.now = now
    guard query.count + body.count <= Self.bytesMax else { throw .tooLarge }
    pairs.reserveCapacity(16)
    try add(query, known: 0)
    try add(body, known: pairs.count)
  }

  private mutating func add(_ raw: [UInt8], known: Int) throws(APIError) {
    let offset = text.count
    if text.isEmpty { text = raw } else { text += raw }
    var start = 0
    while start < raw.count {
      let end = raw[start...].firstIndex(of: UInt8(ascii: "&")) ?? raw.count
      defer { start = end + 1 }
      if start == end { continue }
      let equals = raw[start..<end].firstIndex(of: UInt8(ascii: "=")) ?? end
      let name = try decode(raw, start..<equals, offset)
      let value = try decode(raw, min(equals + 1, end)..<end, offset)
      let pair = Pair(name: name, value: value, in: text)
      if let twin = pairs.firstIndex(where: { $0.hasSameName(as: pair, in: text) }) {
        if twin >= known { throw .duplicateParameter }
        continue
      }
      guard pairs.count < Self.pairsMax else { throw .tooLarge }
      pairs.append(pair)
    }
  }

  /// Returns the position in `text` of the decoded `range` of `encoded`, which `text` holds at
  /// `offset`. Only a range with escapes needs a decoded copy.
  private mutating func decode(
    _ encoded: [UInt8], _ range: Range<Int>, _ offset: Int
  ) throws(APIError) -> Range<Int> {
    let raw = encoded[range]
    guard raw.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else {
      return offset + range.lowerBound..<offset + range.upperBound
    }
    let start = text.count
    var i = raw.startIndex
    while i < raw.endIndex {
      switch raw[i] {
      case UInt8(ascii: "%"):
        guard i + 2 < raw.endIndex, let high = Hex.value(raw[i + 1]),
          let low = Hex.value(raw[i + 2])
        else { throw .illegalCharacters }
        text.append(high << 4 | low)
        i += 3
      case UInt8(ascii: "+"):
        text.append(UInt8(ascii: " "))
        i += 1
      default:
        text.append(raw[i])
        i += 1
      }
    }
    return start..<text.count
  }
}
