// AdminEventTests: paging through the event sequence on the admin API.

import Admin
import Raft
import Replica
import Schema
import Support
import Testing

@testable import Gateway

@Suite struct AdminEventTests {
  private static let token = "the-token-of-the-tests"

  private static func call(_ venue: Venue, _ query: String) throws -> HTTPResponse {
    let api = try #require(AdminAPI(token: Array(token.utf8)))
    let request = HTTPRequest(
      method: "GET", path: "/admin/v1/events", query: Array(query.utf8),
      authorization: "Bearer \(token)")
    let action = api.handle(
      request, catalog: venue.model.catalog,
      secrets: SecretBox(clusterKey: Array("a cluster key of the tests".utf8)),
      status: NodeStatus(ReplicaStatus(id: NodeID(1), incarnation: 1)), time: venue.time)
    guard case .exchange(let exchange) = action else { throw CancellationError() }
    return HTTPResponse(venue.finish(exchange))
  }

  private static func lines(_ response: HTTPResponse) -> [String] {
    String(decoding: response.body, as: UTF8.self).split(separator: "\n").map(String.init)
  }

  @Test(arguments: [1, 3, 5000])
  func `paging by event number returns every event once`(limit: Int) throws {
    let venue = try Venue()
    for side in ["SELL", "BUY"] {
      let order = "symbol=BTCUSDT&quantity=1&price=60000&timeInForce=GTC&type=LIMIT&side=\(side)"
      let key = side == "BUY" ? Venue.bobKey : RESTFixture.apiKey
      #expect(venue.send("POST", "/api/v3/order", order, key: key).status == 200)
    }
    let whole = Self.lines(try Self.call(venue, "limit=5000"))
    var all: [String] = []
    var place = ""
    while true {
      let response = try Self.call(venue, "limit=\(limit)\(place)")
      #expect(response.status == 200)
      let page = Self.lines(response)
      #expect(page.count <= limit)
      if page.isEmpty { break }
      all += page
      let last = try #require(JSONValue.parse(Array((page.last ?? "").utf8))["sequence"]?.text)
      place = "&after=\(last)"
    }
    #expect(all == whole)
    let types = try whole.map { try JSONValue.parse(Array($0.utf8))["type"]?.text ?? "" }
    for type in [
      "assetAdded", "symbolChanged", "accountChanged", "keyChanged", "fundsMoved", "balanceChanged",
      "orderAccepted", "trade",
    ] {
      #expect(types.contains(type), "\(type)")
    }
    #expect(!whole.contains { $0.contains("ecret") || $0.contains(RESTFixture.apiKey) })
  }

  @Test func `rejects invalid event numbers and events past their retention`() throws {
    let venue = try Venue()
    #expect(try Self.call(venue, "from=x").status == 400)
    #expect(try Self.call(venue, "limit=0").status == 400)
    let gone = try Self.call(venue, "from=0-0")
    #expect(gone.status == 410)
    #expect(try JSONValue.parse(gone.body)["oldest"]?.text == "1-0")
    let applied = venue.model.appliedIndex
    let next = try Self.call(venue, "from=\(applied + 1)-0")
    #expect(next.status == 200 && next.body.isEmpty)
    // An exchange that was rolled back reuses event numbers.
    for query in ["from=\(applied + 2)-0", "after=\(applied + 2)-7"] {
      let ahead = try Self.call(venue, query)
      #expect(ahead.status == 409)
      #expect(try JSONValue.parse(ahead.body)["error"]?.text?.contains("older state") == true)
    }
    // The exchange has now reached those numbers again.
    let first = try #require(Self.lines(try Self.call(venue, "limit=1")).first)
    let number = try #require(JSONValue.parse(Array(first.utf8))["sequence"]?.text)
    for name in ["from", "after"] {
      #expect(try Self.call(venue, "\(name)=\(number)").status == 200)
      #expect(try Self.call(venue, "\(name)=\(number)1").status == 409)
    }
  }
}
