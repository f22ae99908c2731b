// RouterTests: matching methods and paths against a route table.

import Gateway
import Testing

@Suite struct RouterTests {
  private struct Row: RouteRow {
    let method: String
    let path: String
  }

  private let router = Router(
    [
      ("GET", "orders"), ("POST", "orders"), ("DELETE", "keys/{key}"), ("GET", "keys/all"),
      ("DELETE", "keys/all"), ("PUT", "stream"), ("*", "stream"), ("GET", "{kind}/{id}/log"),
    ].map { Row(method: $0.0, path: $0.1) })

  private func describe(_ method: String, _ path: Substring) -> String {
    switch router.match(method, path) {
    case .found(let row, let arguments):
      ([row.method, row.path] + arguments).joined(separator: " ")
    case .wrongMethod(let allowed): "405 " + allowed.joined(separator: " ")
    case .notFound: "404"
    }
  }

  @Test func `distinguishes an unknown path from a wrong method`() {
    #expect(describe("POST", "orders") == "POST orders")
    #expect(describe("GET", "/v1/orders".dropFirst(4)) == "GET orders")
    #expect(describe("PUT", "orders") == "405 GET POST")
    #expect(describe("GET", "orders/") == "404")
    #expect(describe("GET", "") == "404")
  }

  @Test func `returns the segments that match placeholders`() {
    #expect(describe("GET", "nodes/7/log") == "GET {kind}/{id}/log nodes 7")
    #expect(describe("GET", "keys/a") == "405 DELETE")
    #expect(describe("DELETE", "keys/a/b") == "404")
  }

  @Test func `prefers the first matching row`() {
    #expect(describe("DELETE", "keys/all") == "DELETE keys/{key} all")
    #expect(describe("GET", "keys/all") == "GET keys/all")
    #expect(describe("PUT", "stream") == "PUT stream")
    #expect(describe("GET", "stream") == "* stream")
  }
}
