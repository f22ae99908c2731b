// AdminFields+Common: reads the fields that the requests of several resources share.

import Gateway
import Schema
import Support
import Wire

let microsecondsPerDay: Int64 = 86_400_000_000

extension AdminFields {
  /// Reads an account name, or an account id given as a number or a string.
  mutating func accountName(_ name: String) throws(AdminFailure) -> String {
    guard let account = try optionalAccountName(name) else { throw missing(name) }
    return account
  }

  mutating func optionalAccountName(_ name: String) throws(AdminFailure) -> String? {
    switch value(name) {
    case .string(let text): return text
    case .number(let text): return text
    case nil: return nil
    default: throw invalid(name, "must be a name or an id")
    }
  }

  mutating func permissions() throws(AdminFailure) -> Permissions? {
    guard let names = try optionalElements("permissions") else { return nil }
    var permissions: Permissions = []
    for name in names {
      switch name {
      case .string("trade"): permissions.insert(.trade)
      case .string("withdraw"): permissions.insert(.withdraw)
      case .string("transfer"): permissions.insert(.transfer)
      default:
        throw invalid(
          "permissions", "may contain only trade, withdraw, transfer")
      }
    }
    return permissions
  }

  /// Reads the positive `amount` of an asset.
  mutating func amount(in unit: AmountUnit) throws(AdminFailure) -> Int64 {
    let amount = try self.amount("amount", in: unit)
    guard amount > 0 else { throw invalid("amount", "must be above 0") }
    return amount
  }

  /// Reads the optional `note`, with single spaces between its words.
  mutating func note() throws(AdminFailure) -> String {
    try optionalLine("note", bytesMax: CommandCodec.Limit.address) ?? ""
  }

  /// Reads a line of text in any language, with single spaces between its words.
  mutating func optionalLine(_ name: String, bytesMax: Int) throws(AdminFailure) -> String? {
    guard let text = try optionalText(name) else { return nil }
    let line = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    guard line.utf8.count <= bytesMax else {
      throw invalid(name, "is \(line.utf8.count) bytes long in UTF-8; shorten it to \(bytesMax)")
    }
    // These characters could make the line pose as other text.
    let isHidden = { (scalar: Unicode.Scalar) in
      scalar.properties.generalCategory == .control || (0x202A...0x202E).contains(scalar.value)
        || (0x2066...0x2069).contains(scalar.value)
    }
    guard !line.unicodeScalars.contains(where: isHidden) else {
      throw invalid(name, "must not contain control characters")
    }
    return line
  }

  /// Reads the `id` of a deposit, withdrawal or transfer.
  mutating func movementID() throws(AdminFailure) -> String {
    let id = try text("id")
    guard isPrintable(id, 1...CommandCodec.Limit.evidence) else {
      throw invalid("id", "must be 1 to 64 printable ASCII characters without spaces")
    }
    return id
  }

  /// Reads the `network` field and converts it to upper case.
  mutating func networkName() throws(AdminFailure) -> String {
    let name = PlainText.trimmed(try text("network")).uppercased()
    let isPlain = name.utf8.allSatisfy {
      (0x41...0x5A).contains($0) || (0x30...0x39).contains($0) || $0 == 0x2D
    }
    guard isPlain, (1...CommandCodec.Limit.network).contains(name.utf8.count) else {
      throw invalid("network", "must be 1 to 20 letters, digits and '-', such as BTC")
    }
    return name
  }

  /// Reads the IP allowlist in `addresses`. An empty list allows any address.
  mutating func ipAllowlist() throws(AdminFailure) -> [AddressRange] {
    var ranges: [AddressRange] = []
    for value in try optionalElements("addresses") ?? [] {
      let text = PlainText.trimmed(value.text ?? "")
      guard let range = AddressRange(text) else {
        throw invalid(
          "addresses",
          "contains '\(text.prefix(50))', which is not an IP address or a range such as 10.0.0.0/8")
      }
      if !ranges.contains(range) { ranges.append(range) }
    }
    guard ranges.count <= KeyTerms.rangesMax else {
      throw invalid("addresses", "can have at most \(KeyTerms.rangesMax) ranges")
    }
    return ranges
  }

  /// Reads a time. A bare date means the start of that day, or its end if `isEnd` is true.
  mutating func moment(
    _ name: String, isEnd: Bool
  ) throws(AdminFailure) -> Int64? {
    let found: Int64?
    switch value(name) {
    case nil: return nil
    case .string(let text): found = CivilTime.parse(text).map { isEnd ? $0.end : $0.start }
    case .number(let text): found = Int64(text)
    default: found = nil
    }
    guard let found, found >= 0 else {
      throw invalid(name, "must be a time (UTC) such as 2030-12-31 or 2030-12-31T18:00")
    }
    return found
  }

  /// Reads the expiry time from `days` (relative) or `until` (a date). Returns 0 if neither is
  /// given.
  mutating func expiry(now time: Int64) throws(AdminFailure) -> Int64 {
    let days = try optionalInteger("days", in: 1...36_500)
    let until: Int64?
    switch value("until") {
    case nil: return days.map { time + $0 * microsecondsPerDay } ?? 0
    case .string(let text): until = CivilTime.parse(text)?.end
    // Microseconds, as in responses.
    case .number(let text): until = Int64(text)
    default: until = nil
    }
    guard days == nil else { throw invalid("until", "and days cannot be used together") }
    guard let end = until else {
      throw invalid("until", "must be a date (UTC) such as 2030-12-31 or 2030-12-31T18:00")
    }
    guard end > time else { throw invalid("until", "is in the past") }
    return end
  }

}

/// Returns whether `text` is printable ASCII without spaces, with a length in `count`.
func isPrintable(_ text: String, _ count: ClosedRange<Int>) -> Bool {
  count.contains(text.utf8.count) && text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
}
