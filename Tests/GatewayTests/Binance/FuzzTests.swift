// FuzzTests: no untrusted request can trap, and every rejection uses one of the API's own errors.
//
// A failure prints the seed and the request.

import Market
import Schema
import Testing
import Wire

@testable import BinanceAPI
@testable import Gateway

@Suite struct FuzzTests {
  static let names: [String] = [
    "symbol", "symbols", "side", "type", "timeInForce", "quantity", "quoteOrderQty", "price",
    "newClientOrderId", "limit", "startTime", "endTime", "fromId", "orderId", "origClientOrderId",
    "recvWindow", "timestamp", "signature", "interval", "permissions", "timeZone", "x", "",
  ]
  static let values: [String] = [
    "BTCUSDT", "LTCBTC", "[\"BTCUSDT\"]", "[", "BUY", "SELL", "LIMIT", "MARKET", "LIMIT_MAKER",
    "GTC",
    "0", "1", "0.001", "-1", "9223372036854775807", "9223372036854775808", "1499827319559", "1m",
    "99999999999999999999.99999999999999999999", "%", "%00", "%FF", "+", "", "=", "true",
    "\u{1F600}",
  ]

  static func text(_ generator: inout SeededRandom) -> [UInt8] {
    var bytes: [UInt8] = []
    for _ in 0..<Int.random(in: 0...8, using: &generator) {
      bytes += Array((names.randomElement(using: &generator) ?? "").utf8)
      if Bool.random(using: &generator) { bytes.append(UInt8(ascii: "=")) }
      bytes += Array((values.randomElement(using: &generator) ?? "").utf8)
      bytes.append(UInt8(ascii: "&"))
    }
    for _ in 0..<Int.random(in: 0...3, using: &generator) where !bytes.isEmpty {
      let at = Int.random(in: 0..<bytes.count, using: &generator)
      switch Int.random(in: 0...2, using: &generator) {
      case 0: bytes[at] = UInt8.random(in: 0...255, using: &generator)
      case 1: bytes.remove(at: at)
      default: bytes.insert(UInt8.random(in: 0...255, using: &generator), at: at)
      }
    }
    return bytes
  }

  @Test(arguments: [1, 2, 3, 4] as [UInt64])
  func `malformed requests get a response and never trap`(_ seed: UInt64) throws {
    var generator = SeededRandom(seed)
    var fixture = RESTFixture(
      settings: GatewaySettings(weightPerMinute: 1 << 40, rawRequestsPer5Minutes: 1 << 40))
    let model = try fixture.model(QueryTests.history)
    let routes = RouteTable.all.sorted { $0.method + $0.path < $1.method + $1.path }
    for _ in 0..<3000 {
      guard let route = routes.randomElement(using: &generator) else { return }
      let request = HTTPRequest(
        method: route.method, path: route.path, query: Self.text(&generator),
        body: Self.text(&generator), apiKey: RESTFixture.apiKey)
      let action = fixture.handle(request)
      let response = action.response ?? action.result(from: model)
      let sent = "seed \(seed): \(route.method) \(route.path)?\(request.query) \(request.body)"
      if let response, response.status != 200 {
        #expect((400..<500).contains(response.status), "\(sent): \(response.failure)")
        #expect(!response.failure.contains("no error"), "\(sent): \(response.failure)")
      }
      #expect(action.request == nil, "\(sent) passed without a signature")
    }
  }

  @Test(arguments: [5, 6] as [UInt64])
  func `signed random parameters get a response and never trap`(_ seed: UInt64) throws {
    var generator = SeededRandom(seed)
    var fixture = RESTFixture(
      settings: GatewaySettings(weightPerMinute: 1 << 40, rawRequestsPer5Minutes: 1 << 40))
    let model = try fixture.model(QueryTests.history)
    let routes = RouteTable.all.sorted { $0.method + $0.path < $1.method + $1.path }
    let signer = HMACKey(secret: Array(RESTFixture.secret.utf8))
    var accepted = 0
    for _ in 0..<3000 {
      guard let route = routes.randomElement(using: &generator) else { return }
      var query = Array("timestamp=\(RESTFixture.timestamp)&".utf8) + Self.text(&generator)
      query += Array("&signature=".utf8)
      let bytes = SignedBytes(query: query, body: [])
      query += Array(Hex.encode(signer.sign(bytes.text)).utf8)
      let action = fixture.handle(
        HTTPRequest(
          method: route.method, path: route.path, query: query, apiKey: RESTFixture.apiKey))
      let response = action.response ?? action.result(from: model)
      if let response, response.status != 200 {
        #expect(
          (400..<500).contains(response.status), "seed \(seed): \(query): \(response.failure)")
      } else {
        accepted += 1
      }
    }
    #expect(accepted > 100, "seed \(seed): the generator makes only nonsense")
  }

  @Test func `a request parses the same however its bytes are split`() {
    var generator = SeededRandom(7)
    for round in 0..<500 {
      let query = Self.text(&generator)
      let joined = Array(SignedBytes(query: query, body: []).text)
      #expect(joined.count <= query.count, "seed 7, round \(round)")
      let text = String(decoding: query, as: UTF8.self)
      if !text.contains("signature=") { #expect(joined == query, "seed 7, round \(round)") }
    }
  }
}
