// TrustedProxyTests: which proxies are trusted to report a request's client address.

import Gateway
import Testing
import Wire

@Suite struct TrustedProxyTests {
  @Test(
    arguments: [
      // The header is ignored when the peer is not a trusted proxy.
      ("8.8.8.8", ["1.1.1.1"], "8.8.8.8"), ("10.0.0.1", [], "10.0.0.1"),
      ("10.0.0.1", ["1.1.1.1"], "1.1.1.1"), ("10.0.0.1", ["6.6.6.6, 1.1.1.1"], "1.1.1.1"),
      ("10.0.0.1", ["6.6.6.6", "1.1.1.1, 10.9.9.9"], "1.1.1.1"),
      ("10.0.0.1", ["10.2.2.2,10.3.3.3"], "10.2.2.2"),
      ("10.0.0.1", ["1.1.1.1, unknown"], "10.0.0.1"),
      ("10.0.0.1", ["1.1.1.1:443"], "1.1.1.1"),
      ("10.0.0.1", [" [2001:db8::1]:443 "], "2001:db8::1"),
      ("::1", ["2001:db8::1"], "2001:db8::1"), ("10.0.0.1", [""], "10.0.0.1"),
    ])
  func `the client is the last untrusted address`(
    _ peer: String, _ forwarded: [String], _ sender: String
  ) throws {
    let proxies = try #require(TrustedProxies("10.0.0.0/8, ::1,"))
    #expect(
      proxies.origin(on: .client, peer: ClientAddress(peer), announced: nil, forwarded: forwarded)
        .client.ip
        == ClientAddress(sender).ip)
    #expect(
      TrustedProxies().origin(
        on: .client, peer: ClientAddress(peer), announced: nil, forwarded: forwarded
      ).client
        == ClientAddress(peer))
  }

  @Test func `rejects a list with an invalid entry`() {
    for list in ["10.0.0.0/33", "balancer", "10.0.0.1 10.0.0.2", "10.0.0.1;10.0.0.2"] {
      #expect(TrustedProxies(list) == nil, "\(list)")
    }
  }

  static let mark: [UInt8] = [13, 10, 13, 10, 0, 13, 10, 0x51, 0x55, 0x49, 0x54, 10]
  static let version1 = Array("PROXY TCP4 1.2.3.4 5.6.7.8 1000 443\r\n".utf8)
  /// A version 2 header with three extra bytes after the addresses.
  static let version2 = mark + [0x21, 0x11, 0, 15, 1, 2, 3, 4, 5, 6, 7, 8, 0, 1, 0, 2, 9, 9, 9]

  @Test func `reads a header whole or byte by byte, and leaves the following bytes`() {
    for header in [Self.version1, Self.version2] {
      let found = ProxyHeader.present(length: header.count, source: IPAddress("1.2.3.4"))
      for end in 0..<header.count {
        #expect(ProxyHeader(Array(header[..<end])) == .incomplete, "\(end)")
      }
      #expect(ProxyHeader(header) == found)
      #expect(ProxyHeader(header + Array("GET / HTTP/1.1".utf8)) == found)
    }
    let six = Self.mark + [0x21, 0x21, 0, 36] + [UInt8](repeating: 0, count: 15) + [1]
    #expect(
      ProxyHeader(six + [UInt8](repeating: 7, count: 20))
        == .present(length: 52, source: IPAddress("::1")))
  }

  @Test func `accepts a load balancer's header without a client address`() {
    #expect(
      ProxyHeader(Array("PROXY UNKNOWN\r\nx".utf8)) == .present(length: 15, source: nil))
    #expect(ProxyHeader(Self.mark + [0x20, 0, 0, 0]) == .present(length: 16, source: nil))
    for text in ["GET / HTTP/1.1\r\n", "P", "PUT /", "POST", "\r\nGET"] {
      let isOpen = text == "P"
      #expect(ProxyHeader(Array(text.utf8)) == (isOpen ? .incomplete : .absent), "\(text)")
    }
  }

  @Test func `a corrupt header is malformed`() {
    for text in [
      "PROXY TCP4 1.2.3.4\r\n", "PROXY TCP4 x 5.6.7.8 1 2\r\n", "PROXY \r\n",
      "PROXY TCP4 " + String(repeating: "1", count: 200),
    ] {
      #expect(ProxyHeader(Array(text.utf8)) == .malformed, "\(text)")
    }
    for rest: [UInt8] in [
      [0x11, 0x11, 0, 12], [0x22, 0x11, 0, 12], [0x21, 0x11, 0xFF, 0xFF],
      [0x21, 0x11, 0, 2, 1, 2], [0x21, 0x21, 0, 12] + [UInt8](repeating: 0, count: 12),
    ] {
      #expect(ProxyHeader(Self.mark + rest) == .malformed, "\(rest)")
    }
  }
}
