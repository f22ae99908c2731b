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
    text.reserveCapacity(query.count + body.count)
    pairs.reserveCapacity(16)
    try add(query, known: 0)
    try add(body, known: pairs.count)
  }

  private mutating func add(_ raw: [UInt8], known: Int) throws(APIError) {
    var start = 0
    while start < raw.count {
      let end = raw[start...].firstIndex(of: UInt8(ascii: "&")) ?? raw.count
      defer { start = end + 1 }
      if start == end { continue }
      let equals = raw[start..<end].firstIndex(of: UInt8(ascii: "=")) ?? end
      let name = try decode(raw[start..<equals])
      let value = try decode(raw[min(equals + 1, end)..<end])
      let twin = pairs.firstIndex { text[$0.name].elementsEqual(text[name]) }
      if let twin {
        if twin >= known { throw .duplicateParameter }
        continue
      }
      guard pairs.count < Self.pairsMax else { throw .tooLarge }
      pairs.append(Pair(name: name, value: value))
    }
  }

  private mutating func decode(_ raw: ArraySlice<UInt8>) throws(APIError) -> Range<Int> {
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
