// LimitTests: per-address limits on connections, connection attempts and request weight.

import Gateway
import Testing

@testable import exnode

@Suite struct LimitTests {
  private let client = ClientAddress("192.0.2.1")
  private let proxy = ClientAddress("10.0.0.1")
  private let connections: AddressConnections

  init() throws {
    let proxies = try #require(TrustedProxies("10.0.0.0/8"))
    connections = AddressConnections(.init(http: 1, streams: 1, proxies: proxies))
  }

  @Test func `each address has its own connection limit`() throws {
    let permit = try #require(connections.admit(client))
    #expect(connections.admit(client) == nil)
    #expect(connections.admit(ClientAddress("192.0.2.2")) != nil)
    permit.release()
    #expect(connections.admit(client) != nil)
    permit.release()
    #expect(connections.admit(client) == nil, "a second release must free nothing")
  }

  @Test func `an IPv6 network of 64 bits counts as one address`() {
    #expect(connections.admit(ClientAddress("2001:db8::1")) != nil)
    #expect(connections.admit(ClientAddress("2001:db8::2")) == nil)
    #expect(connections.admit(ClientAddress("2001:db8:0:1::1")) != nil)
  }

  @Test func `an upgrade moves a connection from the HTTP limit to the WebSocket limit`() throws {
    let first = try #require(connections.admit(client))
    #expect(first.becomeStream())
    let second = try #require(connections.admit(client))
    #expect(!second.becomeStream())
    #expect(connections.admit(client) == nil)
    first.release()
    #expect(second.becomeStream())
  }

  @Test func `a proxy's connections count against its clients`() throws {
    let first = try #require(connections.admit(proxy))
    let second = try #require(connections.admit(proxy))
    #expect(first.attribute(to: client))
    #expect(!second.attribute(to: client))
    second.release()
    #expect(connections.admit(client) == nil)
  }

  @Test func `reloaded connection limits keep the counts`() {
    #expect(connections.admit(client) != nil)
    connections.apply(.init(http: 2, streams: 1, proxies: TrustedProxies()))
    #expect(connections.admit(client) != nil)
    #expect(connections.admit(client) == nil)
  }

  @Test func `connection attempts are limited per address and five-minute window`() {
    let limiter = AttemptLimiter()
    let times: [Int64] = [0, 1, 299_999_999, 300_000_000]
    #expect(times.map { limiter.admit("a", at: $0, limit: 2) } == [true, true, false, true])
    #expect(limiter.admit("b", at: 300_000_000, limit: 1))
  }

  @Test func `reloaded rate limits keep the weight already used`() {
    var settings = GatewaySettings()
    settings.weightPerMinute = 10
    let limiter = RateLimiter(settings: settings)
    func use(_ weight: Int, _ address: String) -> Bool {
      (try? limiter.use(weight, address, at: 0)) != nil
    }
    #expect(use(10, "a") && use(10, "b"))
    #expect(!use(1, "a"))
    settings.weightPerMinute = 15
    limiter.apply(settings)
    #expect(!use(6, "a"))
    #expect(use(5, "a"))
  }
}
