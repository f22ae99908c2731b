// RequestPipelineTests: the checks that wrap the handlers also work for calls that do not come from REST.

import Market
import Schema
import Support
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct RequestPipelineTests {
  /// The example order from Binance's WebSocket API documentation. Its signature covers the
  /// parameters sorted by name, including the API key.
  static let order = """
    {"symbol":"BTCUSDT","side":"SELL","type":"LIMIT","timeInForce":"GTC","quantity":"0.01000000",\
    "price":"52000.00","recvWindow":100,"timestamp":1645423376532,"apiKey":"\(RESTFixture.apiKey)"}
    """
  static let signature = "aa1b5712c094bc4e57c05a1a5c1fd8d88dcd628338ea863fec7b88e59fe2db24"

  /// Returns the signed text, and the same text without the API key, which is not an order
  /// parameter.
  func texts(_ json: String) throws -> (signed: String, parameters: String) {
    guard case .object(let fields) = try JSONValue.parse(Array(json.utf8)) else { return ("", "") }
    let pairs = fields.sorted { $0.name < $1.name }.map { field in
      switch field.value {
      case .string(let text), .number(let text): "\(field.name)=\(text)"
      default: field.name
      }
    }
    return (
      pairs.joined(separator: "&"),
      pairs.filter { !$0.hasPrefix("apiKey=") }.joined(separator: "&")
    )
  }

  func place(signature: String, session: KeyID? = nil) throws -> Action {
    let fixture = RESTFixture()
    let time: Int64 = 1_645_423_376_540_000
    let texts = try texts(Self.order)
    let operation = try #require(RouteTable.all.first { $0.operation.endpoint == .newOrder })
      .operation
    return RequestPipeline(settings: GatewaySettings()).action(
      from: ClientAddress("1.2.3.4"), at: time, catalog: fixture.catalog, secrets: fixture.secrets,
      limiter: fixture.limiter, isRetry: false
    ) { () throws(APIError) in
      let bytes = SignedBytes(
        query: Array("\(texts.signed)&signature=\(signature)".utf8), body: [])
      return Call(
        operation: operation.named("order.place"),
        parameters: try Parameters(query: Array(texts.parameters.utf8), now: time),
        apiKey: session == nil ? Array(RESTFixture.apiKey.utf8)[...] : nil,
        credential: session.map { .session($0, bytes) } ?? .signature(bytes))
    }
  }

  @Test func `an order sent as JSON is checked and placed like a REST order`() throws {
    let action = try place(signature: Self.signature)
    guard case .placeOrder(let order)? = action.request?.command else {
      Issue.record("not an order: \(action.response?.failure ?? "")")
      return
    }
    #expect(order.account == RESTFixture.account)
    #expect(order.quantity == 1_000_000)
    let placed = try #require(action.rendered(OrderResponseTests.reply()))
    #expect(placed.status == 200 && placed.counts != nil && placed.index != nil)
    #expect(
      try place(signature: String(Self.signature.reversed())).response?.failure
        == "400 -1022 Signature for this request is not valid.")
  }

  @Test func `a logged-on session needs no signature and has only its key's permissions`()
    throws
  {
    #expect(try place(signature: "", session: KeyID(1)).request?.header.key == KeyID(1))
    let rejected = "401 -2015 Invalid API-key, IP, or permissions for action."
    for key: UInt64 in [2, 3] {
      #expect(try place(signature: "", session: KeyID(key)).response?.failure == rejected)
    }
  }
}
