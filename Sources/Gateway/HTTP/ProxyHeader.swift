// ProxyHeader: parses the PROXY protocol, with which a load balancer names the client of a connection.
//
// Not here: whom to believe (TrustedProxies).

import Wire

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
