// CancelBudgetTests: cancels from an address that is limited or banned.
//
// Not here: the limits themselves (RateLimiterTests), FIX sessions (Tests/Cluster/test_cancels.py).

import Schema
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct CancelBudgetTests {
  private var fixture = RESTFixture(settings: GatewaySettings(rawRequestsPer5Minutes: 10))

  private mutating func exceedLimit(untilBanned: Bool) throws {
    for _ in 0..<1_000
    where fixture.get("/api/v3/ping").response?.status == (untilBanned ? 418 : 429) { return }
    Issue.record("the address was not limited")
  }

  private mutating func cancel() -> Action {
    fixture.signed("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=7")
  }

  private mutating func cancelAll() -> Action {
    fixture.signed("DELETE", "/api/v3/openOrders", "symbol=BTCUSDT")
  }

  @Test(arguments: [false, true])
  mutating func `single and mass cancels have separate budgets, and orders have none`(
    isBanned: Bool
  ) throws {
    try exceedLimit(untilBanned: isBanned)
    for _ in 0..<RateLimiter.cancelsPerMinute { try #require(cancel().request != nil) }
    #expect(cancel().response?.status == (isBanned ? 418 : 429))
    for _ in 0..<2 * RateLimiter.failedChecksPerMinute { try #require(cancel().request == nil) }
    for _ in 0..<RateLimiter.cancelsPerMinute { try #require(cancelAll().request != nil) }
    #expect(cancelAll().response?.status == 418)
    fixture.time += 60_000_000
    #expect(cancelAll().request != nil)
    #expect(
      fixture.signed("POST", "/api/v3/order", DeduplicationTests.order).response?.status == 418)
  }

  @Test mutating func `wrong signatures use no budget, and only a few are checked`() throws {
    try exceedLimit(untilBanned: true)
    let query =
      "symbol=BTCUSDT&timestamp=\(fixture.time / 1000)&signature="
      + String(repeating: "0", count: 64)
    let forged = RESTFixture.request("DELETE", "/api/v3/openOrders", query)
    for _ in 1..<RateLimiter.failedChecksPerMinute {
      try #require(fixture.handle(forged).response?.failure.hasPrefix("400 -1022") == true)
    }
    for _ in 1..<RateLimiter.cancelsPerMinute { try #require(cancelAll().request != nil) }
    #expect(fixture.handle(forged).response?.status == 400)
    #expect(fixture.handle(forged).response?.status == 418)
    #expect(cancel().request != nil)
  }
}
