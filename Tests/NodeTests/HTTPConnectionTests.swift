// HTTPConnectionTests: request decoding, pipelining and backpressure, on in-memory channels.

import Gateway
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

@testable import exnode

/// Records requests and leaves them pending until a test responds.
private final class RecordingService: HTTPService, @unchecked Sendable {  // one thread only
  var requests: [HTTPRequest] = []
  var slots: [ResponseSlot] = []

  func handle(_ request: HTTPRequest, _ slot: ResponseSlot, on loop: LoopState, isRetry: Bool) {
    requests.append(request)
    slots.append(slot)
  }

  func finish(_ response: Response, address: ClientAddress) -> HTTPResponse {
    HTTPResponse(response)
  }

  func respond(to index: Int, _ body: String) throws {
    try #require(slots.indices.contains(index))
    slots[index].send(Response(body: utf8(body)))
  }
}

@Suite struct HTTPConnectionTests {
  private let service = RecordingService()

  /// Runs `body` with a connection to the client port from `ip`. 10.0.0.0/8 is a trusted proxy.
  private func connect(from ip: String = "192.0.2.1", _ body: (EmbeddedChannel) throws -> Void)
    throws
  {
    let proxies = try #require(TrustedProxies("10.0.0.0/8"))
    let connections = AddressConnections(.init(http: 1, streams: 1, proxies: proxies))
    var loop: LoopState?
    try withChannel(from: ip) { channel in
      let state = LoopState(
        loop: channel.eventLoop, index: 0, metrics: Metrics(), requests: RequestLog(),
        feed: StreamFeed())
      loop = state
      let options = HTTPServer.Options(service: service, proxies: { proxies })
      try HTTPServer.configure(channel, state, options, connections.admit(ClientAddress(ip)), nil)
      try body(channel)
    }
    withExtendedLifetime(loop) {}
  }

  private func get(_ path: String, _ headers: String = "") -> String {
    "GET \(path) HTTP/1.1\r\nHost: a\r\n\(headers)\r\n"
  }

  private func post(_ headers: String, _ body: String = "") -> String {
    "POST /order?a=1?b HTTP/1.1\r\nHost: a\r\n\(headers)\r\n\r\n\(body)"
  }

  @Test func `a chunked request that arrives byte by byte is reassembled`() throws {
    let text = post(
      "X-MBX-APIKEY: k\r\nTransfer-Encoding: chunked", "1\r\nx\r\n2\r\n=1\r\n0\r\n\r\n")
    try connect { channel in
      for byte in text.utf8 { try channel.receive([byte]) }
    }
    let request = try #require(service.requests.first)
    #expect(request.method == "POST" && request.path == "/order")
    #expect(string(request.query) == "a=1?b")
    #expect(string(request.body) == "x=1")
    #expect(request.apiKey == "k")
  }

  @Test func `a long run of combining marks in a header is split`() throws {
    let marks = String(repeating: "\u{301}", count: 600)
    try connect { try $0.receive(get("/", "X-MBX-APIKEY: a\(marks)\r\n")) }
    let key = try #require(service.requests.first?.apiKey)
    let runs = key.unicodeScalars.split(separator: "\u{34F}")
    #expect(runs.map { run in run.count { !$0.isASCII } } == [256, 256, 88])
  }

  @Test func `pipelined responses are sent in request order`() throws {
    try connect { channel in
      try channel.receive(get("/1") + get("/2"))
      try service.respond(to: 1, "second")
      #expect(try channel.sent().isEmpty)
      try service.respond(to: 0, "first")
      let text = string(try channel.sent())
      #expect(text.contains("firstHTTP/1.1 200") && text.hasSuffix("second"))
      #expect(channel.isActive)
    }
  }

  @Test func `a full pipeline pauses decoding until a response is sent`() throws {
    try connect { channel in
      try channel.receive(String(repeating: get("/"), count: HTTPLimits.pipelined + 5))
      #expect(service.requests.count == HTTPLimits.pipelined)
      try service.respond(to: 0, "")
      #expect(service.requests.count == HTTPLimits.pipelined + 1)
    }
  }

  @Test func `a malformed request is rejected after earlier responses`() throws {
    try connect { channel in
      try channel.receive(get("/1") + "GET /2 HTTP/1.1\r\n\r\n" + get("/3"))
      try service.respond(to: 0, "first")
      #expect(string(try channel.sent()).contains("firstHTTP/1.1 400"))
      #expect(service.requests.map(\.path) == ["/1"])
      #expect(!channel.isActive)
    }
  }

  @Test func `invalid and oversized requests never reach the service`() throws {
    let large = String(repeating: "x", count: HTTPLimits.bodyBytes + 1)
    let cases: [(String, Int)] = [
      ("\u{1}\r\n\r\n", 400), (post("Content-Length: 65537"), 413), (post("Expect: more"), 417),
      (post("Transfer-Encoding: chunked", "10001\r\n\(large)\r\n0\r\n\r\n"), 413),
      (post("X-Note: \(large.prefix(HTTPLimits.headerFieldBytes + 1))"), 431),
    ]
    for (text, status) in cases {
      try connect { channel in
        try channel.receive(text)
        #expect(string(try channel.sent()).hasPrefix("HTTP/1.1 \(status) "))
      }
    }
    #expect(service.requests.isEmpty)
  }

  @Test func `a response has the bytes that NIO's encoder writes`() throws {
    let date = "Fri, 01 Jan 2027 00:00:00 GMT"
    for status in 200..<600 {
      let body = status == 204 || status == 304 ? "" : "{}"
      let headers: HTTPHeaders = [
        "Date": date, "X-Name": "Zoë", "Content-Length": "2", "Connection": "keep-alive",
      ]
      let head = HTTPResponseHead(
        version: .http1_1, status: .init(statusCode: status), headers: headers)
      let channel = EmbeddedChannel(handler: HTTPResponseEncoder())
      try channel.writeOutbound(HTTPServerResponsePart.head(head))
      let response = HTTPResponse(status: status, headers: [("X-Name", "Zoë")], body: utf8(body))
      #expect(
        try String(buffer: response.encoded(date: date, keepAlive: true)) == string(channel.sent())
          + body)
    }
  }

  @Test func `a header value cannot add a header`() {
    let response = HTTPResponse(
      status: 302, headers: [("Location", "/\r\nSet-Cookie: a")], body: [])
    #expect(
      String(buffer: response.encoded(date: "", keepAlive: true)).contains(
        "\r\nLocation: /  Set-Cookie: a\r\n"))
  }

  @Test func `HEAD is handled as GET and its response has no body`() throws {
    try connect { channel in
      try channel.receive("HEAD / HTTP/1.1\r\nHost: a\r\n\r\n")
      try service.respond(to: 0, "12345")
      let text = string(try channel.sent())
      #expect(text.contains("Content-Length: 5\r\n") && text.hasSuffix("\r\n\r\n"))
    }
    #expect(service.requests.map(\.method) == ["GET"])
  }

  @Test func `a client that expects 100 Continue gets it before the body`() throws {
    try connect { channel in
      try channel.receive(post("Expect: 100-Continue\r\nContent-Length: 1"))
      #expect(string(try channel.sent()).hasPrefix("HTTP/1.1 100 Continue"))
      try channel.receive("x")
    }
    #expect(service.requests.map(\.body) == [utf8("x")])
  }

  @Test func `decoding continues after an ignored HTTP 2 upgrade`() throws {
    try connect { try $0.receive(get("/1", "Connection: Upgrade\r\nUpgrade: h2c\r\n") + get("/2")) }
    #expect(service.requests.map(\.path) == ["/1", "/2"])
  }

  @Test func `a half-closed connection still gets its response`() throws {
    try connect { channel in
      try channel.receive(get("/"))
      channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
      try service.respond(to: 0, "last")
      #expect(string(try channel.sent()).hasSuffix("Connection: close\r\n\r\nlast"))
      #expect(!channel.isActive)
    }
  }

  @Test func `only a trusted proxy can report the client's address`() throws {
    let forwarded = get("/", "X-Forwarded-For: 198.51.100.7\r\n")
    let proxied = "PROXY TCP4 198.51.100.8 10.0.0.2 4000 80\r\n" + get("/")
    try connect(from: "10.0.0.1") { try $0.receive(forwarded) }
    try connect(from: "10.0.0.1") { try $0.receive(proxied) }
    try connect { try $0.receive(forwarded) }
    try connect { try $0.receive(proxied) }
    let addresses = service.requests.map(\.address.group)
    #expect(addresses == ["198.51.100.7", "198.51.100.8", "192.0.2.1"])
  }
}
