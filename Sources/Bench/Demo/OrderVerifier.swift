// OrderVerifier: places small market orders and checks that every running node has all acknowledged
// orders.
//
// Invariants:
//   * an order counts as acknowledged only after a node's response, and as lost while a responding
//     node does not return it
//   * an unanswered order is resent unchanged to the next node, so the exchange executes it once
//   * after a node was unreachable, the orders that it had confirmed are checked again
// Not here: writing the report (WitnessCommand).

import NIOCore
import Support
import Wire

/// Tracks the acknowledged orders and the nodes that have them.
struct OrderVerifier {
  /// The verification state of one node.
  private struct Node {
    let client: Client
    /// The acknowledged orders that the node has not returned yet, in ascending order.
    var missing: ArraySlice<Int64> = []
    /// Whether the node responded to the last check.
    var isReachable = false
  }

  /// The number of recent orders to check again after a node was unreachable.
  private static let recheckCount = 10_000
  private static let page = 1_000
  /// The error code for a request whose `recvWindow` has passed.
  private static let expiredCode: Int64 = -1021

  private let signer: Signer
  private let symbol: String
  private var nodes: [Node]
  private var acknowledged: [Int64] = []
  private var isBuying = false
  private var preferred = 0
  private var lastResponseAt: Int64?
  /// The longest interval between orders that the exchange accepted or rejected, in milliseconds.
  private var longestGap: Int64 = 0

  init(signer: Signer, symbol: String, clients: [Client]) {
    self.signer = signer
    self.symbol = symbol
    nodes = clients.map { Node(client: $0) }
  }

  // MARK: Orders

  /// Places one order, trying the nodes in turn until one responds or the attempts run out.
  mutating func place() {
    isBuying.toggle()
    let request = signer.request(
      "POST", "/api/v3/order",
      "symbol=\(symbol)&side=\(isBuying ? "BUY" : "SELL")&type=MARKET&quantity=0.00020")
    for _ in 0..<(8 * nodes.count) {
      let response = nodes[preferred].client.call(request, timeout: .seconds(1))
      guard case .success(let response) = response, response.status < 500 else {
        preferred = (preferred + 1) % nodes.count
        continue
      }
      let body = try? JSONValue.parse(response.body)
      // A rejection, as on a halted market, ends the wait. A rate limit or a request that expired
      // during an outage does not.
      guard [200, 400].contains(response.status), body?["code"]?.integer != Self.expiredCode
      else { return }
      let now = wallMilliseconds()
      longestGap = max(longestGap, now - (lastResponseAt ?? now))
      lastResponseAt = now
      guard response.status == 200, let id = body?["orderId"]?.integer else { return }
      acknowledged.append(id)
      for at in nodes.indices { nodes[at].missing.append(id) }
      return
    }
  }

  // MARK: Verification

  /// Queries each node for the orders that it has not returned yet.
  mutating func count() {
    for at in nodes.indices {
      let wasReachable = nodes[at].isReachable
      nodes[at].isReachable = fetchMissing(&nodes[at])
      if wasReachable, !nodes[at].isReachable {
        nodes[at].missing = acknowledged.suffix(Self.recheckCount)
      }
    }
  }

  /// Fetches a node's unconfirmed orders. Returns whether the node responded.
  private func fetchMissing(_ node: inout Node) -> Bool {
    var from = node.missing.first
    while let first = from {
      let request = signer.request(
        "GET", "/api/v3/allOrders", "symbol=\(symbol)&orderId=\(first)&limit=\(Self.page)")
      guard case .success(let response) = node.client.call(request, timeout: .seconds(1)),
        response.status == 200,
        let orders = (try? JSONValue.parse(response.body, bytesMax: 1 << 24))?.elements
      else { return false }
      let ids = orders.compactMap { $0["orderId"]?.integer }
      let shown = Set(ids)
      node.missing.removeAll { shown.contains($0) }
      from = ids.count < Self.page ? nil : ids.last.map { $0 &+ 1 }
    }
    return true
  }

  /// The report:
  /// `{"acknowledged", "lost", "longestGap", "nodes": [{"address", "there", "found"}]}`, with the
  /// nodes in the order of their URLs.
  var json: [UInt8] {
    var writer = JSONWriter(capacity: 256)
    writer.object { w in
      w.field("acknowledged", acknowledged.count)
      w.field("lost", nodes.filter(\.isReachable).map(\.missing.count).max() ?? 0)
      w.field("longestGap", longestGap)
      w.key("nodes")
      w.array { w in
        for node in nodes {
          w.object {
            $0.field("address", "\(node.client.address)")
            $0.field("there", node.isReachable)
            $0.field("found", acknowledged.count - node.missing.count)
          }
        }
      }
    }
    return writer.bytes
  }
}
