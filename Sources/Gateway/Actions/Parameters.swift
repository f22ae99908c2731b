// Parameters: a request's named values, validated as they are read.
//
// Invariants: names are unique; sizes and counts are bounded.
// Not here: decoding (QueryString), signatures (Auth), valid combinations (the handlers).

import Market
import Schema
import Support
import Wire

/// The parameters of one request. Reading an empty parameter throws -1105.
public struct Parameters: Sendable {
  /// The maximum combined size of the query and body. The largest batch of orders needs about 18 KiB.
  @inlinable public static var bytesMax: Int { 32_768 }
  /// The maximum number of parameters.
  @inlinable public static var pairsMax: Int { 64 }

  /// The positions of one name and its value in the decoded text.
  @usableFromInline
  package struct Pair: Sendable {
    @usableFromInline package let name: Range<Int>
    @usableFromInline package let value: Range<Int>
    /// Tells most names apart without reading them.
    @usableFromInline let tag: Int

    @inlinable
    package init(name: Range<Int>, value: Range<Int>, in text: [UInt8]) {
      self.name = name
      self.value = value
      tag =
        name.isEmpty ? 0 : Self.tag(name.count, text[name.lowerBound], text[name.upperBound - 1])
    }

    @inlinable @inline(__always)
    static func tag(_ count: Int, _ first: UInt8, _ last: UInt8) -> Int {
      count &<< 16 | Int(first) &<< 8 | Int(last)
    }

    /// Returns whether the name in `text` is `expected`.
    @inlinable @inline(__always)
    package func isNamed(_ expected: StaticString, in text: [UInt8]) -> Bool {
      let (start, count) = (expected.utf8Start, expected.utf8CodeUnitCount)
      guard tag == (count == 0 ? 0 : Self.tag(count, start[0], start[count &- 1])) else {
        return false
      }
      return text.withUnsafeBufferPointer { text in
        precondition(name.lowerBound >= 0 && name.upperBound <= text.count, "name out of bounds")
        return (0..<count).allSatisfy { text[name.lowerBound &+ $0] == start[$0] }
      }
    }

    /// Returns whether two pairs of `text` have the same name.
    @inlinable @inline(__always)
    package func hasSameName(as other: Pair, in text: [UInt8]) -> Bool {
      tag == other.tag && text[name] == text[other.name]
    }
  }

  /// The bytes that `pairs` refer to.
  var text: [UInt8] = []
  var pairs: [Pair] = []
  /// Whether symbol names are case-insensitive, as they are outside the Binance API.
  package var ignoresSymbolCase = false
  /// The unit of times in the response.
  public let timeUnit: TimeUnit
  /// Cluster time at which the request was read, microseconds.
  public let now: Int64

  /// Creates parameters that a transport has already decoded. Names must be unique.
  package init(text: [UInt8], pairs: [Pair], timeUnit: TimeUnit, now: Int64) {
    self.text = text
    self.pairs = pairs
    self.timeUnit = timeUnit
    self.now = now
  }

  /// How many parameters were sent.
  public var count: Int { pairs.count }

  // MARK: Reading

  /// True if `name` was sent, even if empty.
  public func has(_ name: StaticString) -> Bool { find(name) != nil }

  /// The decoded bytes of `name`, or `nil` if it was not sent.
  public func bytes(_ name: StaticString) throws(APIError) -> ArraySlice<UInt8>? {
    guard let pair = find(name) else { return nil }
    if pair.value.isEmpty { throw .empty(name) }
    return text[pair.value]
  }

  /// The decoded text of `name`, or `nil` if it was not sent.
  public func text(_ name: StaticString) throws(APIError) -> String? {
    guard let bytes = try bytes(name) else { return nil }
    guard let valid = bytes.withUnsafeBufferPointer({ String(validUTF8: $0) }) else {
      throw .illegalCharacters
    }
    return valid
  }

  /// Returns an optional filter without surrounding white space, or `nil` if it is absent or blank. Accepts any value.
  package func filter(_ name: StaticString) -> String? {
    guard let pair = find(name) else { return nil }
    let value = PlainText.trimmed(String(decoding: text[pair.value], as: UTF8.self))
    return value.isEmpty ? nil : value
  }

  /// Returns an enumerated value in upper case, or `nil` if absent. Binance accepts any case.
  public func word(_ name: StaticString) throws(APIError) -> String? {
    guard let text = try text(name) else { return nil }
    // Unicode case mapping is slow, and clients nearly always send upper case.
    return text.utf8.allSatisfy { $0 < UInt8(ascii: "a") } ? text : text.uppercased()
  }

  /// A whole number of up to 20 digits, `nil` if not sent.
  ///
  /// - Throws: -1100 for anything but digits, -1130 outside of `range`.
  public func integer(
    _ name: StaticString, in range: ClosedRange<Int64> = 0...Int64.max
  ) throws(APIError) -> Int64? {
    guard let bytes = try bytes(name) else { return nil }
    guard bytes.count <= 20, let value = Self.digits(bytes) else {
      throw .illegal(name, range: "^[0-9]{1,20}$")
    }
    guard let value, range.contains(value) else { throw .invalid(name) }
    return value
  }

  /// Returns the `limit` parameter, capped at `most`, or `standard` if it is absent.
  public func limit(standard: Int = 500, most: Int = 1000) throws(APIError) -> Int {
    guard let value = try integer("limit", in: 1...Int64.max) else { return standard }
    return Int(min(value, Int64(most)))
  }

  /// A `startTime` or `endTime` in microseconds; the client sends milliseconds or microseconds.
  /// Clamped to 2017-01-01 and ten seconds from now, as Binance does.
  public func time(_ name: StaticString) throws(APIError) -> Int64? {
    guard let value = try integer(name) else { return nil }
    return min(max(RequestWindow.microseconds(value), RequestWindow.earliest), now + 10_000_000)
  }

  /// Parses `true` or `false`, ignoring case.
  public func flag(_ name: StaticString) throws(APIError) -> Bool? {
    switch try text(name)?.lowercased() {
    case nil: return nil
    case "true": return true
    case "false": return false
    default: throw .illegal(name, range: "^(true|false)$")
    }
  }

  /// Returns an amount in units of 10^-scale, or `nil` if absent.
  ///
  /// - Throws: -1100 if malformed, -1111 if too precise, -1108 if it exceeds 63 bits.
  public func decimal(_ name: StaticString, scale: UInt8) throws(APIError) -> Int64? {
    guard let bytes = try bytes(name) else { return nil }
    do {
      return try Decimal.parse(bytes, scale: Int(scale))
    } catch {
      switch error {
      case .malformed: throw .illegal(name, range: "^([0-9]{1,20})(\\.[0-9]{1,20})?$")
      case .tooPrecise: throw .tooPrecise(name)
      case .overflow: throw .overflowed(name)
      }
    }
  }

  // MARK: Symbols

  /// Looks up the `symbol` parameter, or returns `nil` if absent.
  ///
  /// - Throws: -1100 for invalid characters (including lower case), -1121 for an unknown symbol.
  public func symbolIfSent(_ catalog: Catalog) throws(APIError) -> SymbolInfo? {
    guard let sent = try text("symbol") else { return nil }
    let name = ignoresSymbolCase ? PastedText.name(sent) : sent
    guard Self.isSymbolName(name) else { throw .illegal("symbol", range: Self.symbolRange) }
    guard let symbol = catalog.symbol(named: name) else { throw .invalidSymbol }
    return symbol
  }

  /// Looks up the `symbol` parameter. Throws -1102 if it is absent.
  public func symbol(_ catalog: Catalog) throws(APIError) -> SymbolInfo {
    guard let symbol = try symbolIfSent(catalog) else { throw .missing("symbol") }
    return symbol
  }

  /// Looks up the JSON array `symbols`, or returns `nil` if absent. Throws -1151 for duplicates.
  public func symbolList(_ catalog: Catalog) throws(APIError) -> [SymbolInfo]? {
    guard let names = try nameList("symbols") else { return nil }
    var symbols: [SymbolInfo] = []
    for name in names {
      guard Self.isSymbolName(name) else { throw .illegal("symbols", range: Self.symbolListRange) }
      guard let symbol = catalog.symbol(named: name) else { throw .invalidSymbol }
      guard !symbols.contains(where: { $0.id == symbol.id }) else { throw .repeatedSymbol }
      symbols.append(symbol)
    }
    return symbols
  }

  /// Parses a non-empty JSON array of strings, or returns `nil` if absent. Otherwise throws -1100.
  public func nameList(_ name: StaticString) throws(APIError) -> [String]? {
    guard let bytes = try bytes(name) else { return nil }
    let malformed = APIError.illegal(name, range: Self.symbolListRange)
    guard let parsed = try? JSONValue.parse(Array(bytes), depthMax: 2),
      let values = parsed.elements,
      !values.isEmpty, values.count <= 1000
    else { throw malformed }
    var names: [String] = []
    for value in values {
      guard let text = value.text else { throw malformed }
      names.append(text)
    }
    return names
  }

  /// Parses `symbolStatus`, or returns `nil` if absent. Throws -1122 for an unknown status.
  public func symbolStatus() throws(APIError) -> SymbolStatus? {
    guard let text = try word("symbolStatus") else { return nil }
    guard let status = SymbolStatus(text: text) else { throw .invalidSymbolStatus }
    return status
  }

  static let symbolRange = "^[\\w\\-._&&[^a-z]]{1,50}$"
  static let symbolListRange =
    "^\\[(\"[\\w\\-._&&[^a-z]]{1,50}\"(,\"[\\w\\-._&&[^a-z]]{1,50}\"){0,}){0,1}\\]$"

  static func isSymbolName(_ name: String) -> Bool {
    var count = 0
    for scalar in name.unicodeScalars {
      count += 1
      switch scalar {
      case "A"..."Z", "0"..."9", "_", "-", ".": continue
      default:
        guard scalar.value >= 0x80, !scalar.properties.isLowercase,
          scalar.properties.isAlphabetic || scalar.properties.numericType != nil
        else { return false }
      }
    }
    return count >= 1 && count <= 50
  }

  // MARK: Names

  /// Rejects unknown parameters: with -1101 if there are more parameters than the operation has,
  /// and otherwise with -1104. If `signed`, the three signing parameters are also known.
  package func checkNames(known: [StaticString], signed: Bool) throws(APIError) {
    let read = pairs.count { pair in
      known.contains { pair.isNamed($0, in: text) } || (signed && isSigning(pair))
    }
    guard read < pairs.count else { return }
    let most = known.count + (signed ? 3 : 0)
    if pairs.count > most { throw .tooMany(expected: most, received: pairs.count) }
    throw .unreadParameters(read: read, sent: pairs.count)
  }

  private func find(_ name: StaticString) -> Pair? {
    pairs.first { $0.isNamed(name, in: text) }
  }

  private func isSigning(_ pair: Pair) -> Bool {
    pair.isNamed("timestamp", in: text) || pair.isNamed("recvWindow", in: text)
      || pair.isNamed("signature", in: text)
  }

  /// Parses a decimal integer. Returns `nil` if it contains non-digits, and `.some(nil)` on
  /// overflow.
  private static func digits(_ bytes: ArraySlice<UInt8>) -> Int64?? {
    var value: Int64 = 0
    var overflow = false
    for byte in bytes {
      guard byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { return nil }
      let (product, high) = value.multipliedReportingOverflow(by: 10)
      let (sum, carry) = product.addingReportingOverflow(Int64(byte - UInt8(ascii: "0")))
      if high || carry { overflow = true } else { value = sum }
    }
    return .some(overflow ? nil : value)
  }
}
