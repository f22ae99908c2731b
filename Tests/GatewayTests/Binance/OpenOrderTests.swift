// OpenOrderTests: long lists of open orders.

import Market
import Schema
import Support
import Testing
import Wire

@testable import BinanceAPI
@testable import Gateway

/// The tests share the node-wide limit on long lists.
@Suite(.serialized) struct OpenOrderTests {
  private let admin: AdminFixture
  private var venue: Venue { admin.venue }
  private static let bid =
    "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=20000"

  init() throws {
    admin = try AdminFixture()
    try #require(admin.post("symbols/BTCUSDT/filters", #"{"maxOpenOrders":40000}"#).status == 200)
  }

  private func place(_ count: Int) {
    for _ in 0..<count {
      venue.time += 1_000_000
      #expect(venue.send("POST", "/api/v3/order", Self.bid).status == 200)
    }
  }

  @Test func `lists all open orders or returns an error, but never truncates`() throws {
    var placed = 0
    for count in [3, 1000, 10_001, Int(SymbolFilters.openOrdersMax)] {
      place(count - exchange(&placed, with: count))
      let response = venue.send("GET", "/api/v3/openOrders")
      #expect(
        response.status == 200 && response.body.count(where: { $0 == UInt8(ascii: "{") }) == count)
      #expect(response.weight == (count <= 1000 ? 0 : (count - 1000) / 500))
    }
    var other = RowBatch()
    other.put(RowKeys.openOrder(AccountID(1001), SymbolID(2), OrderID(1)), [1])
    venue.model.index(engineRows: other)
    #expect(
      venue.send("GET", "/api/v3/openOrders").failure
        == "400 -1101 Too many open orders for one response; send 'symbol' to list one symbol at a time."
    )
    #expect(venue.costliestStep == 2_000)
  }

  @Test func `a list of several steps shows the state at its last step`() throws {
    place(2_100)
    guard case .readState(_, _, let step, _) = venue.action("GET", "/api/v3/openOrders") else {
      throw Venue.Unexpected(reply: .done)
    }
    let rest = step(venue.model)
    #expect(venue.send("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=7").status == 200)
    _ = venue.send(
      "POST", "/api/v3/order",
      "symbol=BTCUSDT&side=SELL&type=LIMIT&timeInForce=IOC&price=20000&quantity=0.0015",
      key: Venue.bobKey)
    place(1)
    let (stepped, later) = (venue.finish(rest), venue.send("GET", "/api/v3/openOrders"))
    #expect(stepped.body == later.body && stepped.index == venue.model.appliedIndex)
    #expect(field(stepped, "0", "status") == "PARTIALLY_FILLED")
    func ids(_ response: Response) -> [Substring] {
      response.text.split(separator: ",").filter { $0.hasPrefix(#""orderId""#) }
    }
    #expect(ids(stepped).count == 2_099)
    for path in ["orders", "orders?account=alice&symbol=BTCUSDT"] {
      #expect(
        ids(admin.get(path)) == ids(stepped))
    }
  }

  @Test func `long lists in progress have a limit, and short ones are exempt`() throws {
    place(2_000)
    func reserve(_ account: UInt64) -> ListReservation? {
      ListReservation(items: ListReservation.itemsPerAccountMax, for: AccountID(account))
    }
    try withExtendedLifetime(#require(reserve(1001))) {
      #expect(venue.send("GET", "/api/v3/openOrders").status == 200)
      place(1)
      #expect(venue.send("GET", "/api/v3/openOrders").status == 503)
    }
    #expect(venue.send("GET", "/api/v3/openOrders").status == 200)
    #expect((1001...1006).map(reserve).map { $0 != nil } == [true, true, true, true, true, false])
  }
}
