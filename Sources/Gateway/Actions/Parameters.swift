// Parameters: a request's named values, validated as they are read.
//
// Invariants: names are unique; sizes and counts are bounded.
// Not here: storing them (ParameterTable), decoding (QueryString), signatures (Auth), valid combinations
// (the handlers).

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

  var table: ParameterTable
  /// Whether symbol names are case-insensitive, as they are outside the Binance API.
  package var ignoresSymbolCase = false
  /// The unit of times in the response.
  public let timeUnit: TimeUnit
  /// Cluster time at which the request was read, microseconds.
  public let now: Int64

  /// Creates parameters that a transport has already decoded.
  package init(_ table: ParameterTable, timeUnit: TimeUnit, now: Int64) {
    self.table = table
    self.timeUnit = timeUnit
    self.now = now
  }

  /// How many parameters were sent.
  public var count: Int { table.count }

  // MARK: Reading

  /// True if `name` was sent, even if empty.
  public func has(_ name: ParameterName) -> Bool { table.range(of: name) != nil }

  /// The decoded bytes of `name`, or `nil` if it was not sent.
  public func bytes(_ name: ParameterName) throws(APIError) -> ArraySlice<UInt8>? {
    try read(name) { _, range throws(APIError) in table.text[range] }
  }

  /// Parses the borrowed bytes of `name`, which are also at `range` in the text. Returns `nil` if it was not sent.
  @inline(__always)
  func read<Value>(
    _ name: ParameterName,
    _ parse: (UnsafeRawBufferPointer, _ range: Range<Int>) throws(APIError) -> Value
  ) throws(APIError) -> Value? {
    guard let range = table.range(of: name) else { return nil }
    if range.isEmpty { throw .empty(name) }
    return try table.text.withUnsafeBufferPointer { text throws(APIError) in
      try parse(UnsafeRawBufferPointer(text).part(range), range)
    }
  }

  /// The decoded text of `name`, or `nil` if it was not sent.
  public func text(_ name: ParameterName) throws(APIError) -> String? {
    guard let bytes = try bytes(name) else { return nil }
    guard let valid = bytes.withUnsafeBufferPointer({ String(validUTF8: $0) }) else {
      throw .illegalCharacters
    }
    return valid.boundingMarks()
  }

  /// Returns an optional filter without surrounding white space, or `nil` if it is absent or blank. Accepts any value.
  package func filter(_ name: ParameterName) -> String? {
    guard let bytes = table[name] else { return nil }
    let value = PlainText.trimmed(String(decoding: bytes, as: UTF8.self).boundingMarks())
    return value.isEmpty ? nil : value
  }

  /// Returns an enumerated value in upper case, or `nil` if absent. Binance accepts any case.
  public func word(_ name: ParameterName) throws(APIError) -> String? {
    guard let text = try text(name) else { return nil }
    // Unicode case mapping is slow, and clients nearly always send upper case.
    return text.utf8.allSatisfy { $0 < UInt8(ascii: "a") } ? text : text.uppercased()
  }

  /// Like `word`, for a value that must be one of `spellings`.
  @inline(__always)
  func choice<Value>(
    _ name: ParameterName, among spellings: Spellings<Value>,
    else unknown: @autoclosure () -> APIError
  ) throws(APIError) -> Value? {
    guard let exact = try read(name, { bytes, _ throws(APIError) in spellings[bytes] }) else {
      return nil
    }
    if let exact { return exact }
    guard let text = try word(name), let value = spellings[text] else { throw unknown() }
    return value
  }

  /// A whole number of up to 20 digits, `nil` if not sent.
  ///
  /// - Throws: -1100 for anything but digits, -1130 outside of `range`.
  public func integer(
    _ name: ParameterName, in range: ClosedRange<Int64> = 0...Int64.max
  ) throws(APIError) -> Int64? {
    try read(name) { bytes, _ throws(APIError) in
      guard bytes.count <= 20, let value = Self.digits(bytes) else {
        throw .illegal(name, range: "^[0-9]{1,20}$")
      }
      guard let value, range.contains(value) else { throw .invalid(name) }
      return value
    }
  }

  /// Returns the `limit` parameter, capped at `most`, or `standard` if it is absent.
  public func limit(standard: Int = 500, most: Int = 1000) throws(APIError) -> Int {
    guard let value = try integer("limit", in: 1...Int64.max) else { return standard }
    return Int(min(value, Int64(most)))
  }

  /// A `startTime` or `endTime` in microseconds; the client sends milliseconds or microseconds.
  /// Clamped to 2017-01-01 and ten seconds from now, as Binance does.
  public func time(_ name: ParameterName) throws(APIError) -> Int64? {
    guard let value = try integer(name) else { return nil }
    return min(max(RequestWindow.microseconds(value), RequestWindow.earliest), now + 10_000_000)
  }

  /// Parses `true` or `false`, ignoring case.
  public func flag(_ name: ParameterName) throws(APIError) -> Bool? {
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
  public func decimal(_ name: ParameterName, scale: UInt8) throws(APIError) -> Int64? {
    try read(name) { bytes, _ throws(APIError) in
      do throws(Decimal.Failure) {
        return try Decimal.parse(bytes, scale: Int(scale))
      } catch {
        switch error {
        case .malformed: throw .illegal(name, range: "^([0-9]{1,20})(\\.[0-9]{1,20})?$")
        case .tooPrecise: throw .tooPrecise(name)
        case .overflow: throw .overflowed(name)
        }
      }
    }
  }

  // MARK: Symbols

  /// Looks up the `symbol` parameter, or returns `nil` if absent.
  ///
  /// - Throws: -1100 for invalid characters (including lower case), -1121 for an unknown symbol.
  public func symbolIfSent(_ catalog: Catalog) throws(APIError) -> SymbolInfo? {
    has(.symbol) ? try symbol(catalog) : nil
  }

  /// Looks up the `symbol` parameter. Throws -1102 if it is absent.
  public func symbol(_ catalog: Catalog) throws(APIError) -> SymbolInfo {
    // Every listed name is valid, so only other spellings need the checks below.
    if case let position?? = try read(
      .symbol, { name, _ throws(APIError) in catalog.position(ofSymbol: name) })
    {
      return catalog.symbols[position]
    }
    guard let sent = try text(.symbol) else { throw .missing(.symbol) }
    let name = ignoresSymbolCase ? PastedText.name(sent) : sent
    guard Self.isSymbolName(name) else { throw .illegal(.symbol, range: Self.symbolRange) }
    guard let symbol = catalog.symbol(named: name) else { throw .invalidSymbol }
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
  public func nameList(_ name: ParameterName) throws(APIError) -> [String]? {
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

  /// Rejects missing mandatory parameters with -1102. Then rejects unknown ones: with -1101 if there are more
  /// parameters than `known` has, and otherwise with -1104.
  package func checkNames(mandatory: ParameterSet, known: ParameterSet) throws(APIError) {
    if table.count(in: mandatory) < mandatory.names.count {
      for name in mandatory.names where !has(name) { throw .missing(name) }
    }
    let read = table.count(in: known)
    guard read < count else { return }
    if count > known.names.count { throw .tooMany(expected: known.names.count, received: count) }
    throw .unreadParameters(read: read, sent: count)
  }

  /// Parses a decimal integer. Returns `nil` if it contains non-digits, and `.some(nil)` on
  /// overflow.
  private static func digits(_ bytes: UnsafeRawBufferPointer) -> Int64?? {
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
