// ParameterBuilder: presents the values of a FIX message as parameters with their REST names.
//
// Values stay in place; only names and translated values are appended to the message's bytes.
// Not here: validating parameters (Gateway's CommandBuilder).

import Gateway

/// Collects the parameters of one request.
struct ParameterBuilder {
  /// Prefixes the names added next, for a leg of a list: `price` becomes `abovePrice`.
  var prefix: StaticString = ""
  private var table = ParameterTable.Builder(text: [])

  init(_ message: Fields) {
    table.text.reserveCapacity(message.bytes.count + 256)
    table.text += message.bytes
  }

  /// Adds a field's value, if the field is present.
  mutating func add(_ name: StaticString, _ fields: Fields, _ tag: FIXTag) {
    guard let range = fields.range(tag) else { return }
    let value = fields.bytes[range]
    // REST needs a digit at each end, and limits the length of a number.
    let isPlain =
      value.count <= 20 && value.first.map(Byte.isDigit) == true && value.last != Byte.point
    guard !isPlain, tag.isNumber, let (whole, fraction) = value.decimalParts else {
      return add(name, at: range)
    }
    add(
      name,
      text: (whole.isEmpty ? "0" : whole.string) + (fraction.isEmpty ? "" : "." + fraction.string))
  }

  /// Adds a constant.
  mutating func add(_ name: StaticString, word: StaticString) {
    let start = table.text.count
    append(word)
    add(name, at: start..<table.text.count)
  }

  mutating func add(_ name: StaticString, text value: String) {
    let start = table.text.count
    table.text += value.utf8
    add(name, at: start..<table.text.count)
  }

  /// Returns the parameters with the request's time window. The window starts at SendingTime if
  /// `isTimed` or RecvWindow was sent, and otherwise `now`.
  mutating func finish(_ message: Fields, now: Int64, isTimed: Bool = false) -> Parameters {
    prefix = ""
    var timestamp = now
    if isTimed || message.has(.recvWindow), let sent = message[.sendingTime].flatMap(FIXTime.parse)
    {
      // Smaller timestamps would be read as milliseconds. This one is in 1973, so still expired.
      timestamp = max(sent, 100_000_000_000_000)
    }
    let start = table.text.count
    let width = Digits.count(timestamp.magnitude)
    table.text.append(contentsOf: repeatElement(0, count: width))
    table.text.withUnsafeMutableBufferPointer {
      guard let memory = $0.baseAddress else { return }
      Digits.write(timestamp.magnitude, width: width, to: memory + start)
    }
    add("timestamp", at: start..<table.text.count)
    add("recvWindow", message, .recvWindow)
    return Parameters(table.take(), timeUnit: .microsecond, now: now)
  }

  private mutating func add(_ name: StaticString, at value: Range<Int>) {
    let start = table.text.count
    append(prefix)
    append(name)
    if prefix.utf8CodeUnitCount > 0 { table.text[start + prefix.utf8CodeUnitCount] &= ~0x20 }
    table.insert(name: start..<table.text.count, value: value)
  }

  private mutating func append(_ word: StaticString) {
    table.text += UnsafeBufferPointer(start: word.utf8Start, count: word.utf8CodeUnitCount)
  }
}

extension FIXTag {
  fileprivate var isNumber: Bool {
    switch format {
    case .integer, .decimal: true
    default: false
    }
  }

  /// The endings of REST parameter names and their tags, most specific first.
  private static let parameterTags: [(ending: String, tag: FIXTag)] = [
    ("symbol", .symbol), ("stopprice", .triggerPrice), ("price", .price),
    ("quoteorderqty", .cashOrderQty), ("icebergqty", .maxFloor), ("quantity", .orderQty),
    ("newqty", .orderQty), ("timeinforce", .timeInForce),
    ("trailingdelta", .triggerTrailingDeltaBips), ("origclientorderid", .origClOrdID),
    ("pegpricetype", .pegPriceType), ("pegoffsettype", .pegOffsetType),
    ("pegoffsetvalue", .pegOffsetValue), ("workingtype", .ordType), ("recvwindow", .recvWindow),
  ]

  /// Returns the tag that carries a REST parameter, whichever leg of a list the parameter belongs to.
  init?(parameter: String) {
    let name = parameter.lowercased()
    guard let entry = Self.parameterTags.first(where: { name.hasSuffix($0.ending) }) else {
      return nil
    }
    self = entry.tag
  }
}
