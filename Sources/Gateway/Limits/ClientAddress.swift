// ClientAddress: a client's IP address and the group under which it is rate limited.
//
// A single host often has 2^64 IPv6 addresses, so these are grouped by /64 prefix. IPv4 addresses
// are counted individually, even in IPv4-mapped form.
// Not here: counting (RateLimiter), a key's allowed addresses (KeyInfo).

import Wire

/// A client's address, without its port.
public struct ClientAddress: Hashable, Sendable {
  /// The parsed address; `nil` if it is not an IP address.
  public let ip: IPAddress?
  /// The key under which the client is rate limited: the IPv4 address, the IPv6 prefix as
  /// `xxxx:xxxx:xxxx:xxxx::/64`, or else the original text.
  public let group: String
  /// Whether the address is known to be the client's, and not a proxy's or the client's own claim.
  public var isConfirmed = true

  /// The address to compare with an allowlist; `nil` matches none.
  public var confirmedIP: IPAddress? { isConfirmed ? ip : nil }

  public init(_ text: String) {
    ip = IPAddress(text)
    group = ip.map(Self.group) ?? text
  }

  public init(_ ip: IPAddress) {
    self.ip = ip
    group = Self.group(ip)
  }

  private static func group(_ ip: IPAddress) -> String {
    if ip.isIPv4 { return ip.description }
    let words = (4..<8).reversed().map {
      String(UInt16(truncatingIfNeeded: ip.bits >> UInt128(16 * $0)), radix: 16)
    }
    return words.joined(separator: ":") + "::/64"
  }
}
