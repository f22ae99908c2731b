// HTTPHeadTests: validation of request heads, and compression negotiation.

import NIOHTTP1
import Support
import Testing

@testable import exnode

/// Parses headers given as `name: value` lines.
func httpHeaders(_ text: String) -> HTTPHeaders {
  var headers = HTTPHeaders()
  for line in text.split(separator: "\n") {
    let name = line.prefix { $0 != ":" }
    headers.add(name: String(name), value: String(line.dropFirst(name.count + 2)))
  }
  return headers
}

@Suite struct HTTPHeadTests {
  private func head(
    _ headers: String, uri: String = "/", method: HTTPMethod = .POST,
    version: HTTPVersion = .http1_1
  ) -> HTTPRequestHead {
    HTTPRequestHead(version: version, method: method, uri: uri, headers: httpHeaders(headers))
  }

  /// Returns the status of the rejection, or 0 if the head is valid.
  private func status(_ head: HTTPRequestHead) -> Int {
    Int(HTTPHeadCheck.rejection(of: head)?.code ?? 0)
  }

  @Test(arguments: [
    ("Content-Length: 65536", 0), ("Transfer-Encoding: Chunked", 0), ("X-Note: a\tb", 0),
    ("Content-Length: 65537", 413), ("Content-Length: +5", 400), ("Content-Length: ", 400),
    ("Content-Length: 9999999999999999999", 400), ("Content-Length: 5\nContent-Length: 5", 400),
    ("Content-Length: 5\nTransfer-Encoding: chunked", 400),
    ("Transfer-Encoding: chunked\nTransfer-Encoding: chunked", 400),
    ("Transfer-Encoding: gzip, chunked", 501), ("Host: b", 400), ("X-Note: a\u{1}b", 400),
  ])
  func `ambiguous or oversized framing is rejected`(headers: String, expected: Int) {
    #expect(status(head("Host: a\n" + headers)) == expected)
  }

  @Test func `HTTP 1.0 needs no host and cannot be chunked`() {
    #expect(status(head("")) == 400)
    #expect(status(head("", version: .http1_0)) == 0)
    #expect(status(head("Transfer-Encoding: chunked", version: .http1_0)) == 400)
  }

  @Test func `other versions, tunnels and invalid targets are rejected`() {
    #expect(status(head("Host: a", version: .http2)) == 505)
    #expect(status(head("Host: a", method: .CONNECT)) == 501)
    for uri in ["*", "", "api", "/a b", "/a\u{7F}"] {
      #expect(status(head("Host: a", uri: uri)) == 400)
    }
  }

  @Test(arguments: [
    ("http://a:80/api?x=1", "/api?x=1"), ("HTTPS://a", "/"), ("http://a?x=/y", "/?x=/y"),
    ("http:///api", "http:///api"), ("ftp://a/api", "ftp://a/api"),
  ])
  func `an absolute target is reduced to its path and query`(target: String, expected: String) {
    #expect(HTTPHeadCheck.originForm(of: target) == expected)
  }

  @Test(arguments: [
    ("Upgrade: websocket\nConnection: keep-alive, UPGRADE", true), ("Upgrade: h2c", false),
    ("Upgrade: \nConnection: upgrade", false), ("Upgrade: h2c\nConnection: upgraded", false),
  ])
  func `an upgrade needs both of its headers`(headers: String, expected: Bool) {
    #expect(HTTPHeadCheck.stopsDecoder(head(headers)) == expected)
  }

  @Test(arguments: [
    ("gzip", true), ("br, GZIP", true), ("gzip;q=0.5", true), ("gzip; q=0.001", true),
    ("br;q=0, gzip", true), ("gzip;q=0", false), ("gzip ; Q=0.000", false),
    ("gzip;\tq=0", false), ("identity", false), ("gzipped", false), ("", false),
  ])
  func `gzip is used only if the client accepts it`(value: String, expected: Bool) {
    #expect(Compression.acceptsGzip(httpHeaders("Accept-Encoding: " + value)) == expected)
  }

  @Test func `compression round-trips and is skipped if it saves nothing`() {
    let plain = utf8(String(repeating: "castle ", count: 100))
    #expect(Gzip.expand(Compression.compress(plain, effort: 1), bytesMax: 1000) == plain)
    #expect(Compression.compress(utf8("{}"), effort: 9).isEmpty)
  }
}
