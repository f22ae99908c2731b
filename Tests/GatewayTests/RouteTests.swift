// RouteTests: every path gets a response, and unsupported ones return a JSON error.

import Market
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct RouteTests {
  func answer(_ method: String, _ path: String) -> Response? {
    var edge = Edge()
    return edge.handle(HTTPRequest(method: method, path: path)).response
  }

  @Test func `unknown paths and wrong methods are told apart`() {
    for (method, path, status) in [
      ("GET", "/api/v3/nothing", 404), ("GET", "/", 404), ("GET", "", 404),
      ("GET", "/api/v3/order/", 404), ("POST", "/api/v3/time", 405), ("PUT", "/api/v3/order", 405),
      ("get", "/api/v3/time", 405), ("GET", "/api/v3/userDataStream", 410),
      ("GET", "/api/v1/time", 404),
    ] {
      let response = answer(method, path)
      #expect(response?.status == status, "\(method) \(path)")
      // ccxt does not retry these codes.
      let code = status == 410 ? "-1016" : "-1020"
      #expect(response?.failure.hasPrefix("\(status) \(code) ") == true, "\(method) \(path)")
      #expect(response?.header("Content-Type") == "application/json;charset=UTF-8")
    }
  }

  @Test func `what Binance has and this exchange has not is refused in Binance's words`() {
    for (method, path, said) in [
      ("POST", "/api/v3/sor/order", "400 -1020 This operation is not supported."),
      ("GET", "/api/v3/myAllocations", "400 -1020 This operation is not supported."),
    ] {
      #expect(answer(method, path)?.failure == said, "\(method) \(path)")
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
  func `every signed route refuses a request without a key, and every open one works without`() {
    for route in RouteTable.all where route.method != "*" {
      var edge = Edge()
      let action = edge.handle(HTTPRequest(method: route.method, path: route.path))
      switch route.operation.security {
      case .none: #expect(action.response?.status != 401, "\(route.path)")
      case .key, .userData, .trade: #expect(action.response?.status == 401, "\(route.path)")
      }
    }
  }

  @Test func `pages of other origins read open data and nothing else`() {
    for route in RouteTable.all where route.method != "*" {
      var edge = Edge()
      let asked = edge.handle(HTTPRequest(method: "OPTIONS", path: route.path)).response
      #expect((asked?.status == 200) == route.operation.endpoint.isOpenData, "\(route.path)")
      #expect((asked?.header("Access-Control-Allow-Origin") == "*") == (asked?.status == 200))
      let answer = edge.handle(HTTPRequest(method: route.method, path: route.path)).response
      let readable = answer?.header("Access-Control-Allow-Origin") == "*"
      #expect(answer == nil || readable == route.operation.endpoint.isOpenData, "\(route.path)")
    }
    var edge = Edge()
    let wrong = edge.handle(HTTPRequest(method: "PUT", path: "/api/v3/order")).response
    #expect(wrong?.status == 405 && wrong?.header("Allow") == "POST, DELETE, GET, HEAD")
    let open = edge.handle(HTTPRequest(method: "PATCH", path: "/api/v3/time")).response
    #expect(open?.status == 405 && open?.header("Allow") == "GET, HEAD, OPTIONS")
  }

  @Test func `ping and time need nothing`() {
    #expect(answer("GET", "/api/v3/ping")?.text == "{}")
    #expect(answer("GET", "/api/v3/time")?.text == "{\"serverTime\":1499827319600}")
    var edge = Edge()
    var request = HTTPRequest(method: "GET", path: "/api/v3/time", body: Array("{}".utf8))
    request.timeUnit = "microsecond"
    #expect(edge.handle(request).response?.text == "{\"serverTime\":1499827319600000}")
  }

  @Test func `clients that look for other markets find none`() {
    #expect(answer("GET", "/fapi/v1/exchangeInfo")?.text == "{\"symbols\":[]}")
    #expect(answer("GET", "/dapi/v1/exchangeInfo")?.text == "{\"symbols\":[]}")
    #expect(answer("GET", "/sapi/v1/margin/allPairs")?.text == "[]")
    #expect(answer("GET", "/sapi/v1/spot/delist-schedule")?.text == "[]")
    #expect(answer("GET", "/sapi/v1/system/status")?.text == "{\"status\":0,\"msg\":\"normal\"}")
    var edge = Edge()
    #expect(edge.signed("GET", "/sapi/v1/margin/isolated/allPairs").response?.text == "[]")
    #expect(edge.signed("GET", "/sapi/v1/margin/allPairs").response?.text == "[]")
  }
}
