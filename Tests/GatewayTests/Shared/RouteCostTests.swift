// RouteCostTests: counts the rows that every GET route and the common updates touch, at two sizes of the state and
// after many deletions.

import Market
import Schema
import Support
import Testing

@testable import Admin
@testable import BinanceAPI
@testable import CustomerAPI
@testable import Gateway

/// An exchange that grows in rounds. Ada gets the history and the deletions, and Bob the open items.
private final class GrowingVenue {
  typealias Sample = (status: Int, bytes: Int, cost: Int)

  let funds: FundsFixture
  let admin: AdminFixture
  var venue: Venue { funds.venue }
  private var round = 0
  /// The cost of each update in the latest round.
  private(set) var updates: [Int] = []

  init() throws {
    funds = try FundsFixture()
    admin = try AdminFixture(venue: funds.venue)
    try funds.addAPIKeys()
    try post("symbols/BTCUSDT/filters", "'maxOpenOrders':40000")
    try post("custody/addresses", "'network':'BTC','addresses':['\(FundsFixture.address)']")
    try venue.administer(.funds(.takeAddress(funds.account, network: "BTC")))
  }

  private func update(_ send: () -> Response) throws {
    let (before, response) = (venue.rows.cost, send())
    try #require(response.status == 200, "\(response.text)")
    updates.append(venue.rows.cost - before)
  }

  func post(_ path: String, _ members: String) throws {
    try update { admin.post(path, "{\(members.replacing("'", with: "\""))}") }
  }

  private func trade(
    _ method: String, _ path: String, _ terms: String, key: String = FundsFixture.tradingKey
  ) throws {
    try update { venue.send(method, "/api/v3/\(path)", "symbol=BTCUSDT\(terms)", key: key) }
  }

  func grow(to rounds: Int) throws {
    let (ada, limit) = ("'\(funds.account.value)'", "&type=LIMIT&timeInForce=GTC&quantity=0.001")
    while round < rounds {
      (round, updates, venue.time) = (round + 1, [], venue.time + 1_000_000)
      try trade("POST", "order", "\(limit)&side=BUY&price=\(10_000 + round)", key: Venue.bobKey)
      try trade("POST", "order", "\(limit)&side=SELL&price=50000")
      try trade("POST", "order", "\(limit)&side=BUY&price=50000", key: Venue.bobKey)
      try trade("POST", "order/oco", "&side=SELL&quantity=0.001&price=60000&stopPrice=40000")
      try trade("DELETE", "openOrders", "")
      try post("accounts", "'name':'sub\(round)','parent':\(ada)")
      try post("symbols/BTCUSDT/commission", "'account':'sub\(round)','standard':{}")
      try post(
        "custody/addresses", "'network':'BTC','addresses':['\(FundsFixture.address)\(round)']")
      let amount = "'asset':'BTC','amount':'0.001'"
      try post("deposits", "'account':\(ada),\(amount),'id':'d\(round)'")
      try post("transfers", "'from':\(ada),'to':'sub\(round)',\(amount),'id':'t\(round)'")
      let chain = "\(amount),'network':'BTC','address':'\(FundsFixture.address)'"
      for (id, steps) in [("a", ["reject"]), ("b", ["approve", "claim"]), ("c", [])] {
        try post(
          "withdrawals/request",
          "'account':\(id == "a" ? ada : "'bob'"),\(chain),'id':'\(id)\(round)'")
        for step in steps { try post("withdrawals/\(step)", "'id':'\(id)\(round)'") }
      }
      // One deposit is credited and then reversed, and one stays pending.
      for (id, confirmations) in [("a", 0), ("a", 2), ("a", 1), ("b", 0)] {
        try post(
          "custody/deposits", "\(chain),'txId':'\(id)\(round)','confirmations':\(confirmations)")
      }
    }
  }

  func sampleRoutes() -> [String: Sample] {
    var samples: [String: Sample] = [:]
    func sample(_ name: String, _ send: () -> Response) {
      let (before, response) = (venue.rows.cost, send())
      samples[name] = (response.status, response.body.count, venue.rows.cost - before)
    }
    for route in RouteTable.all where route.method == "GET" {
      let query = Self.query(route)
      sample(route.path) {
        route.operation.security == .none
          ? venue.get(route.path, query)
          : venue.send("GET", route.path, query, key: FundsFixture.tradingKey)
      }
    }
    for route in CustomerRoute.all where route.method == "GET" {
      sample("customer " + route.path) { funds.send("GET", route.path, query: "limit=5&asset=BTC") }
    }
    let filtered = [
      "withdrawals?state=requested", "withdrawals?state=sent", "custody/deposits?state=pending",
      "deposits?review=held", "orders?account={account}", "orders/page?account={account}",
    ]
    for pattern in AdminRoute.all.filter({ $0.method == "GET" }).map(\.path) + filtered {
      let path = pattern.replacing("{account}", with: "\(funds.account.value)").replacing(
        "{symbol}", with: "BTCUSDT"
      ).replacing("{user}", with: "1")
      sample("admin " + pattern) {
        // The journal of the latest round.
        let period =
          path == "reports/journal" ? "&from=\(venue.time - 1_000_000)&to=\(venue.model.stamp)" : ""
        return admin.get(
          path + (path.contains("?") ? "&" : "?") + "limit=5&q=bob&symbol=BTCUSDT" + period)
      }
    }
    return samples
  }

  private static func query(_ route: Route) -> String {
    let values = [
      "symbol": "BTCUSDT", "limit": "5", "interval": "1m", "coin": "BTC", "email": "sub1",
      "orderId": "2", "orderListId": "1", "fromPreventedMatchId": "1", "transactionType": "0",
    ]
    return values.filter { name, _ in
      !route.operation.isStrict || route.operation.parameters.contains { "\($0)" == name }
    }.map { "\($0)=\($1)" }.joined(separator: "&")
  }
}

@Suite struct RouteCostTests {
  /// The routes that scan transfers or accounts in steps, and the sum over all sub-accounts.
  private static let scanning: Set = [
    "/sapi/v1/sub-account/universalTransfer", "/sapi/v1/sub-account/sub/transfer/history",
    "customer remainders", "admin reports/journal",
  ]

  /// The routes that are unsupported, or need a node, a provider, a bank or another caller.
  private static let unserved: Set = [
    "/api/v3/historicalBlockTrades", "/api/v3/myAllocations", "/sapi/v1/accountSnapshot",
    "/sapi/v1/sub-account/transfer/subUserHistory", "customer verification",
    "customer openid/return", "admin demo", "admin log", "admin passkeys",
    "admin snapshots/{n}/manifest", "admin snapshots/{n}/files/{file}", "admin bank/transit",
    "admin bank/payouts", "admin bank/batches/{n}", "admin bank/batches/{n}/file",
  ]

  @Test func `a query costs the size of its result, and an update the size of its change`() throws {
    let state = try GrowingVenue()
    try state.grow(to: 110)
    let (small, updates) = (state.sampleRoutes(), state.updates)
    try state.grow(to: 1_100)
    #expect(zip(updates, state.updates).allSatisfy { $1 <= $0 + 10 }, "\(updates) \(state.updates)")
    let large = state.sampleRoutes()
    let growing = large.filter { name, sample in
      guard let base = small[name] else { return true }
      return sample.cost > 50 + 2 * base.cost * max(1, sample.bytes / max(1, base.bytes))
    }
    #expect(Set(growing.keys) == Self.scanning, "\(growing)")
    let failed = large.filter { $1.status != 200 }
    #expect(Set(failed.keys) == Self.unserved, "\(failed)")
    #expect(state.venue.costliestStep < 5_000)
    try checkLongLists(state)
  }

  /// Checks that the lists of several steps are complete, and that a restart rebuilds their indexes.
  private func checkLongLists(_ state: GrowingVenue) throws {
    func count(_ list: JSONValue?, _ id: String = "id") -> Int? {
      list?.elements.map { Set($0.map { $0[id]?.text }).count == $0.count ? $0.count : -1 }
    }
    let admin = state.admin
    #expect(count(admin.get("custody/withdrawals").json["withdrawals"]) == 1_100)
    #expect(count(admin.get("custody/reversals").json["reversals"]) == 1_100)
    #expect(count(admin.get("symbols/BTCUSDT").json["commissions"], "account") == 1_100)
    #expect(count(admin.get("accounts?after=1003").json["accounts"], "name") == 1_100)
    #expect(count(admin.get("deposits?account=1003&state=pending").json["deposits"]) == 1_000)
    #expect(count(state.funds.call("GET", "capital/deposit/hisrec", "offset=3000").json) == 301)
    for model in [
      state.venue.model, try ReadModel(rows: state.venue.rows, appliedIndex: 1, stamp: 0),
    ] {
      #expect(model.openReversalCount == 1_100 && model.unusedAddresses().map(\.unused) == [1_100])
      #expect(model.hasOpenReversal(AccountID(1004)) && !model.hasOpenReversal(AccountID(1002)))
      #expect(try model.openOrderPage(nil, nil, from: [], limit: 2_000).orders.count == 1_100)
    }
  }
}
