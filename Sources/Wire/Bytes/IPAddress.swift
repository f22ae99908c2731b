// IPAddress: IPv4 and IPv6 addresses stored as 128 bits, and CIDR ranges.
//
// Invariants:
//   * An IPv4 address has one representation, even when it is written in IPv6 notation.
//   * A range's bits after the prefix are zero, so equal ranges compare equal.
// Not here: name resolution, ports (NodeAddress), and grouping addresses by client (Gateway's
// ClientAddress).

/// An IPv4 or IPv6 address.
public struct IPAddress: Hashable, Sendable, CustomStringConvertible {
  /// The address bits. IPv4 addresses are stored as ::ffff:a.b.c.d.
  public let bits: UInt128

  public init(bits: UInt128) { self.bits = bits }

  /// Parses an address, or returns `nil` if it is invalid. Ignores an IPv6 zone such as `%eth0`.
  public init?(_ text: some StringProtocol) {
    guard text.utf8.count <= 64 else { return nil }
    guard text.utf8.contains(UInt8(ascii: ":")) else {
      guard let number = Self.dotted(text) else { return nil }
      bits = Self.mapped | UInt128(number)
      return
    }
    guard let bits = Self.words(String(text.prefix { $0 != "%" })) else { return nil }
    self.bits = bits
  }

  /// The prefix of IPv4-mapped addresses, ::ffff:0:0.
  private static let mapped: UInt128 = 0xFFFF_0000_0000

  public var isIPv4: Bool { bits >> 32 == 0xFFFF }

  /// The address in dotted-decimal form for IPv4, or RFC 5952 form for IPv6.
  public var description: String {
    if isIPv4 {
      return (0..<4).reversed().map { String((bits >> UInt128(8 * $0)) & 0xFF) }
        .joined(separator: ".")
    }
    let words = (0..<8).reversed().map { UInt16(truncatingIfNeeded: bits >> UInt128(16 * $0)) }
    guard let gap = Self.longestGap(words) else { return Self.text(words[...]) }
    return Self.text(words[..<gap.lowerBound]) + "::" + Self.text(words[gap.upperBound...])
  }

  private static func text(_ words: ArraySlice<UInt16>) -> String {
    words.map { String($0, radix: 16) }.joined(separator: ":")
  }

  /// Returns the longest run of two or more zero groups. The first run wins a tie.
  private static func longestGap(_ words: [UInt16]) -> Range<Int>? {
    var best = 0..<1
    var start = 0
    for (at, word) in words.enumerated() {
      if word != 0 { start = at + 1 } else if at + 1 - start > best.count { best = start..<at + 1 }
    }
    return best.count > 1 ? best : nil
  }

  // MARK: Parsing

  private static func dotted(_ text: some StringProtocol) -> UInt32? {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 4 else { return nil }
    var number: UInt32 = 0
    for part in parts {
      // Reject leading zeros as ambiguous: some parsers read them as octal.
      guard part.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let byte = UInt8(part),
        part.utf8.count == 1 || part.utf8.first != 0x30
      else { return nil }
      number = number << 8 | UInt32(byte)
    }
    return number
  }

  private static func words(_ text: String) -> UInt128? {
    let gap = text.indices.first { text[$0...].hasPrefix("::") }
    guard let gap else {
      guard let all = numbers(text[...]), all.count == 8 else { return nil }
      return number(all)
    }
    let (before, after) = (text[..<gap], text[text.index(gap, offsetBy: 2)...])
    guard !before.contains("."), let head = numbers(before), let tail = numbers(after),
      head.count + tail.count < 8
    else { return nil }
    return number(head) << UInt128(16 * (8 - head.count)) | number(tail)
  }

  private static func number(_ words: [UInt16]) -> UInt128 {
    words.reduce(0) { $0 << 16 | UInt128($1) }
  }

  /// Parses colon-separated groups. The last group may be a dotted IPv4 address.
  private static func numbers(_ text: Substring) -> [UInt16]? {
    if text.isEmpty { return [] }
    var numbers: [UInt16] = []
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    for (at, part) in parts.enumerated() {
      if at == parts.count - 1, let number = dotted(part) {
        numbers += [UInt16(number >> 16), UInt16(truncatingIfNeeded: number)]
        continue
      }
      guard (1...4).contains(part.utf8.count), part.utf8.allSatisfy({ Hex.value($0) != nil }),
        let number = UInt16(part, radix: 16)
      else { return nil }
      numbers.append(number)
    }
    return numbers
  }
}

/// A CIDR range: all addresses with a common prefix.
public struct AddressRange: Hashable, Sendable, CustomStringConvertible {
  /// The lowest address in the range.
  public let first: IPAddress
  /// The prefix length out of 128 bits. It is at least 96 for an IPv4 range.
  public let length: UInt8

  /// Creates a range, clearing the bits after the prefix. Returns `nil` if `length` exceeds 128.
  public init?(_ address: IPAddress, length: UInt8) {
    guard length <= 128 else { return nil }
    first = IPAddress(bits: address.bits & Self.mask(length))
    self.length = length
  }

  /// Parses `10.0.0.0/8`, `2001:db8::/32` or a single address. Returns `nil` for anything else.
  public init?(_ text: some StringProtocol) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard let address = parts.first.flatMap({ IPAddress($0) }) else { return nil }
    guard parts.count == 2 else {
      self.init(address, length: 128)
      return
    }
    // In IPv6 notation the prefix length is out of 128 bits, even for a mapped IPv4 address.
    let isDotted = !parts[0].utf8.contains(UInt8(ascii: ":"))
    guard (1...3).contains(parts[1].utf8.count),
      parts[1].utf8.allSatisfy({ (0x30...0x39).contains($0) }),
      let length = UInt8(parts[1]), length <= (isDotted ? 32 : 128)
    else { return nil }
    self.init(address, length: isDotted ? length + 96 : length)
  }

  private static func mask(_ length: UInt8) -> UInt128 {
    length == 0 ? 0 : ~0 << UInt128(128 - length)
  }

  /// Returns whether `address` is in the range.
  public func contains(_ address: IPAddress) -> Bool {
    address.bits & Self.mask(length) == first.bits
  }

  /// The range in CIDR notation, always with a prefix length.
  public var description: String {
    first.isIPv4 && length >= 96 ? "\(first)/\(length - 96)" : "\(first)/\(length)"
  }
}
