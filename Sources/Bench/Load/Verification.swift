// Verification: checks through the public API that every node has exactly the acknowledged orders
// and trades.
//
// Not here: diagnosing a mismatch.

import Glibc
import NIOCore
import Support

/// An acknowledged order, kept for later verification. `account` and `symbol` are indexes.
struct AcknowledgedOrder: Sendable {
  var account: Int
  var symbol: Int
  var id: Int64
}

/// Order and trade counts of one node for the accounts and symbols of a run.
struct NodeCounts {
  var orders = 0
  /// The number of orders that are at least partly filled.
  var executed = 0
  var takerTrades = 0
  var makerTrades = 0
  var ids: [Int: [Int: Set<Int64>]] = [:]
}

/// Reads all orders and trades of the accounts from one node, page by page.
struct Verification {
  let signers: [Signer]
  let symbols: [String]

  func counts(of client: Client) throws(BenchError) -> NodeCounts {
    var counts = NodeCounts()
    for (account, signer) in signers.enumerated() {
      for (at, symbol) in symbols.enumerated() {
        for order in try pages(client, signer, "/api/v3/allOrders", symbol, key: "orderId") {
          counts.orders += 1
          if (units(order["executedQty"]) ?? 0) > 0 { counts.executed += 1 }
          counts.ids[account, default: [:]][at, default: []].insert(order["orderId"]?.integer ?? 0)
        }
        for trade in try pages(client, signer, "/api/v3/myTrades", symbol, key: "fromId") {
          if trade["isMaker"] == .bool(true) {
            counts.makerTrades += 1
          } else {
            counts.takerTrades += 1
          }
        }
      }
    }
    return counts
  }

  /// Fetches every page of a list, in ascending ID order.
  private func pages(
    _ client: Client, _ signer: Signer, _ path: String, _ symbol: String, key: String
  ) throws(BenchError) -> [JSONValue] {
    var all: [JSONValue] = []
    var from: Int64 = 0
    let field = key == "orderId" ? "orderId" : "id"
    while true {
      let page = try get(client, signer, path, "symbol=\(symbol)&limit=1000&\(key)=\(from)")
      all += page
      // A page of trades can hold one extra element, so that it never splits a trade's two sides.
      guard page.count >= 1000, let last = page.last?[field]?.integer,
        (from ..< .max).contains(last)
      else { return all }
      from = last + 1
    }
  }

  /// Sends a signed GET that returns an array. Waits for Retry-After if rate-limited.
  func get(
    _ client: Client, _ signer: Signer, _ path: String, _ parameters: String
  ) throws(BenchError) -> [JSONValue] {
    for _ in 0..<20 {
      guard case .success(let response) = client.call(signer.request("GET", path, parameters))
      else {
        usleep(200_000)
        continue
      }
      if response.status == 429 {
        sleep(UInt32(clamping: response.retryAfterSeconds ?? 1))
        continue
      }
      guard response.status == 200,
        let json = try? JSONValue.parse(response.body, bytesMax: 1 << 26),
        let elements = json.elements
      else {
        throw BenchError("\(path): \(String(decoding: response.body.prefix(200), as: UTF8.self))")
      }
      return elements
    }
    throw BenchError("\(path): no response from \(client.address)")
  }

  /// Throws unless the node holds exactly the acknowledged orders and fills.
  func check(
    _ client: Client, acknowledged: [AcknowledgedOrder], fills: Int
  ) throws(BenchError) -> NodeCounts {
    let counts = try counts(of: client)
    guard counts.orders == acknowledged.count else {
      throw BenchError(
        "\(client.address) shows \(counts.orders) orders, \(acknowledged.count) were acknowledged")
    }
    for order in acknowledged
    where counts.ids[order.account]?[order.symbol]?.contains(order.id) != true {
      throw BenchError(
        "\(client.address) does not show acknowledged order \(order.id) on \(symbols[order.symbol])"
      )
    }
    guard counts.takerTrades == fills, counts.makerTrades == fills else {
      throw BenchError(
        "\(client.address) shows \(counts.takerTrades) taker and \(counts.makerTrades) maker trades,"
          + " \(fills) fills were acknowledged")
    }
    return counts
  }
}
