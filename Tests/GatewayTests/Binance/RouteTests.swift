// RouteTests: every path gets a response, and unsupported ones return a JSON error.

import Market
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct RouteTests {
  func respond(_ method: String, _ path: String) -> Response? {
    var fixture = RESTFixture()
    return fixture.handle(HTTPRequest(method: method, path: path)).response
  }

  @Test func `distinguishes unknown paths from wrong methods`() {
    for (method, path, status) in [
      ("GET", "/api/v3/nothing", 404), ("GET", "/", 404), ("GET", "", 404),
      ("GET", "/api/v3/order/", 404), ("POST", "/api/v3/time", 405), ("PUT", "/api/v3/order", 405),
      ("get", "/api/v3/time", 405), ("GET", "/api/v3/userDataStream", 410),
      ("GET", "/api/v1/time", 404),
    ] {
      let response = respond(method, path)
      #expect(response?.status == status, "\(method) \(path)")
      // ccxt does not retry these codes.
      let code = status == 410 ? "-1016" : "-1020"
      #expect(response?.failure.hasPrefix("\(status) \(code) ") == true, "\(method) \(path)")
      #expect(response?.header("Content-Type") == "application/json;charset=UTF-8")
    }
  }

  @Test func `unsupported Binance routes return Binance's error`() {
    for (method, path, expected) in [
      ("POST", "/api/v3/sor/order", "400 -1020 This operation is not supported."),
      ("GET", "/api/v3/myAllocations", "400 -1020 This operation is not supported."),
    ] {
      #expect(respond(method, path)?.failure == expected, "\(method) \(path)")
    }
  }

  @Test func `every route names its parameters once, and every endpoint has a route`() {
    let routes = RouteTable.all
    for route in routes {
      let names = route.operation.parameters.map { "\($0)" }
      #expect(Set(names).count == names.count, "\(route.path)")
      let mandatory = route.operation.endpoint.mandatory.map { "\($0)" }
      #expect(Set(names).isSuperset(of: mandatory), "\(route.path)")
      #expect(route.operation.weight >= 1)
    }
    #expect(
      Set(routes.map(\.operation.endpoint))
        == Set(Endpoint.allCases).subtracting([.session, .userStream]))
    #expect(Set(routes.map { $0.method + $0.path }).count == routes.count)
  }

  @Test
  func `signed routes require a key, and public routes do not`() {
    for route in RouteTable.all where route.method != "*" {
      var fixture = RESTFixture()
      let action = fixture.handle(HTTPRequest(method: route.method, path: route.path))
      switch route.operation.security {
      case .none: #expect(action.response?.status != 401, "\(route.path)")
      case .key, .userData, .trade: #expect(action.response?.status == 401, "\(route.path)")
      }
    }
  }

  @Test func `other origins can read only public data`() {
    for route in RouteTable.all where route.method != "*" {
      var fixture = RESTFixture()
      let requested = fixture.handle(HTTPRequest(method: "OPTIONS", path: route.path)).response
      #expect((requested?.status == 200) == route.operation.endpoint.isOpenData, "\(route.path)")
      #expect(
        (requested?.header("Access-Control-Allow-Origin") == "*") == (requested?.status == 200))
      let response = fixture.handle(HTTPRequest(method: route.method, path: route.path)).response
      let readable = response?.header("Access-Control-Allow-Origin") == "*"
      #expect(response == nil || readable == route.operation.endpoint.isOpenData, "\(route.path)")
    }
    var fixture = RESTFixture()
    let wrong = fixture.handle(HTTPRequest(method: "PUT", path: "/api/v3/order")).response
    #expect(wrong?.status == 405 && wrong?.header("Allow") == "POST, DELETE, GET, HEAD")
    let open = fixture.handle(HTTPRequest(method: "PATCH", path: "/api/v3/time")).response
    #expect(open?.status == 405 && open?.header("Allow") == "GET, HEAD, OPTIONS")
  }

  @Test func `ping and time need no key`() {
    #expect(respond("GET", "/api/v3/ping")?.text == "{}")
    #expect(respond("GET", "/api/v3/time")?.text == "{\"serverTime\":1499827319600}")
    var fixture = RESTFixture()
    var request = HTTPRequest(method: "GET", path: "/api/v3/time", body: Array("{}".utf8))
    request.timeUnit = "microsecond"
    #expect(fixture.handle(request).response?.text == "{\"serverTime\":1499827319600000}")
  }

  @Test func `futures and margin probes return empty lists`() {
    #expect(respond("GET", "/fapi/v1/exchangeInfo")?.text == "{\"symbols\":[]}")
    #expect(respond("GET", "/dapi/v1/exchangeInfo")?.text == "{\"symbols\":[]}")
    #expect(respond("GET", "/sapi/v1/margin/allPairs")?.text == "[]")
    #expect(respond("GET", "/sapi/v1/system/status")?.text == "{\"status\":0,\"msg\":\"normal\"}")
    var fixture = RESTFixture()
    #expect(fixture.signed("GET", "/sapi/v1/margin/isolated/allPairs").response?.text == "[]")
    #expect(fixture.signed("GET", "/sapi/v1/margin/allPairs").response?.text == "[]")
  }
}
