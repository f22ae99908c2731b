// TrustedProxies: finds the client's address behind trusted load balancers.
//
// Invariant: a client cannot spoof its address. Forwarding headers are honoured only from trusted
// addresses, and are read from right to left.
// Not here: accepting connections (Node).

import Support
import Wire

/// The address ranges of trusted proxies.
public struct TrustedProxies: Sendable {
  private let ranges: [AddressRange]

  /// Creates an empty set.
  public init() { ranges = [] }

  public var isEmpty: Bool { ranges.isEmpty }

  /// Whether a range covers all addresses of IPv4 or IPv6.
  public var includesEveryone: Bool {
    ranges.contains { $0.length == 0 || ($0.length == 96 && $0.first.isIPv4) }
  }

  /// Parses comma-separated addresses and ranges. Fails if any is invalid.
  public init?(_ list: String) {
    let parts = list.split(separator: ",").map { PlainText.trimmed($0) }.filter { !$0.isEmpty }
    ranges = parts.compactMap { AddressRange($0) }
    guard ranges.count == parts.count else { return nil }
  }

  /// Returns whether `address` is a trusted proxy.
  public func contains(_ address: ClientAddress) -> Bool {
    guard let ip = address.ip else { return false }
    return ranges.contains { $0.contains(ip) }
  }

  /// Returns the client: the last untrusted address in `forwarded` (the X-Forwarded-For values, in
  /// order). At a malformed entry, returns the last valid address examined.
  public func sender(behind address: ClientAddress, forwarded: [String]) -> ClientAddress {
    var sender = address
    let hops = forwarded.flatMap { $0.split(separator: ",") }
    for hop in hops.reversed() where contains(sender) {
      guard let ip = Self.address(PlainText.trimmed(hop)) else { return sender }
      sender = ClientAddress(ip)
    }
    return sender
  }

  /// Parses an address, ignoring the port that some proxies append.
  private static func address(_ text: String) -> IPAddress? {
    if let ip = IPAddress(text) { return ip }
    if text.hasPrefix("["), text.hasSuffix("]") { return IPAddress(text.dropFirst().dropLast()) }
    return NodeAddress(text).flatMap { IPAddress($0.host) }
  }
}

/// The result of parsing a PROXY protocol header (version 1 or 2) at the start of a connection.
public enum ProxyHeader: Equatable, Sendable {
  /// The connection has no header.
  case absent
  /// More bytes are needed.
  case incomplete
  case malformed
  /// A header of `length` bytes. `source` is `nil` for the proxy's own connections, such as health
  /// checks.
  case present(length: Int, source: IPAddress?)

  private static let mark: [UInt8] = [
    0x0D, 0x0A, 0x0D, 0x0A, 0x00, 0x0D, 0x0A, 0x51, 0x55, 0x49, 0x54, 0x0A,
  ]
  private static let word = Array("PROXY ".utf8)
  private static let lineMax = 107
  /// Addresses need 36 bytes, and proxies may add extension fields.
  private static let payloadMax = 4096
  /// The maximum size of a header.
  public static let bytesMax = 16 + payloadMax

  /// Reads the first bytes of a connection.
  public init(_ bytes: [UInt8]) {
    if bytes.isEmpty {
      self = .incomplete
    } else if bytes.starts(with: Self.mark) {
      self = Self.binary(bytes)
    } else if bytes.starts(with: Self.word) {
      self = Self.line(bytes)
    } else {
      let isPrefix = Self.mark.starts(with: bytes) || Self.word.starts(with: bytes)
      self = isPrefix ? .incomplete : .absent
    }
  }

  private static func binary(_ bytes: [UInt8]) -> ProxyHeader {
    guard bytes.count >= 16 else { return .incomplete }
    let size = Int(bytes[14]) << 8 | Int(bytes[15])
    guard bytes[12] >> 4 == 2, bytes[12] & 15 <= 1, size <= payloadMax else { return .malformed }
    guard bytes.count >= 16 + size else { return .incomplete }
    func source(_ count: Int) -> UInt128 {
      bytes[16..<16 + count].reduce(0) { $0 << 8 | UInt128($1) }
    }
    let isForOther = bytes[12] & 15 == 1
    switch bytes[13] >> 4 {
    case 1 where isForOther:
      guard size >= 12 else { return .malformed }
      return .present(length: 16 + size, source: IPAddress(bits: 0xFFFF << 32 | source(4)))
    case 2 where isForOther:
      guard size >= 36 else { return .malformed }
      return .present(length: 16 + size, source: IPAddress(bits: source(16)))
    default: return .present(length: 16 + size, source: nil)
    }
  }

  private static func line(_ bytes: [UInt8]) -> ProxyHeader {
    guard let end = bytes.prefix(lineMax).firstIndex(of: 0x0A) else {
      return bytes.count < lineMax ? .incomplete : .malformed
    }
    let words = String(decoding: bytes[..<end], as: UTF8.self).split {
      $0 == " " || $0 == "\r\n" || $0 == "\r"
    }
    guard words.count >= 2 else { return .malformed }
    if words[1] == "UNKNOWN" { return .present(length: end + 1, source: nil) }
    guard words.count == 6, words[1] == "TCP4" || words[1] == "TCP6",
      let source = IPAddress(words[2])
    else { return .malformed }
    return .present(length: end + 1, source: source)
  }
}
