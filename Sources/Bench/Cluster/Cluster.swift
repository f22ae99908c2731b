// Cluster: the nodes under test, either existing or spawned, and the admin API calls that set up a
// run.
//
// Not here: processes (SpawnedCluster), load generation (LoadGenerator), checking results (Verification).

import Glibc
import NIOCore
import NIOPosix
import Support
import Wire

/// A node's response to `GET /admin/v1/status`.
struct NodeState {
  var id: Int
  var role: String
  var leader: Int?
  var appliedIndex: UInt64
  var stateHash: String
  var ready: Bool
}

/// The nodes under test.
final class Cluster {
  let clients: [NodeURL]
  let admins: [NodeURL]
  let token: String
  let spawned: SpawnedCluster?
  let group: MultiThreadedEventLoopGroup
  private var adminClients: [Client]

  init(
    clients: [NodeURL], admins: [NodeURL], token: String, spawned: SpawnedCluster?,
    group: MultiThreadedEventLoopGroup
  ) {
    self.clients = clients
    self.admins = admins
    self.token = token
    self.spawned = spawned
    self.group = group
    adminClients = admins.map { Client($0, on: group.any()) }
  }

  // MARK: State

  /// Returns the status of node `i` (zero-based), or `nil` if it does not respond.
  func state(_ i: Int) -> NodeState? {
    let request = adminRequest("GET", "/admin/v1/status", token: token)
    guard case .success(let response) = adminClients[i].call(request, timeout: .seconds(2)),
      response.status == 200, let json = try? JSONValue.parse(response.body)
    else { return nil }
    return NodeState(
      id: Int(json["id"]?.integer ?? 0), role: json["role"]?.text ?? "",
      leader: json["leader"]?.integer.map { Int($0) },
      appliedIndex: UInt64(clamping: json["appliedIndex"]?.integer ?? 0),
      stateHash: json["stateHash"]?.text ?? "", ready: json["ready"] == .bool(true))
  }

  /// Returns the index of the node that reports itself as a ready leader, if any.
  func leader() -> Int? {
    clients.indices.first { i in state(i).map { $0.role == "leader" && $0.ready } ?? false }
  }

  /// Waits until all nodes are ready and have the same applied index. Throws after `seconds`.
  func waitUntilCaughtUp(seconds: Double) throws(BenchError) {
    let end = monotonicSeconds() + seconds
    while monotonicSeconds() < end {
      let states = clients.indices.compactMap { state($0) }
      if states.count == clients.count, states.allSatisfy(\.ready),
        Set(states.map(\.appliedIndex)).count == 1
      {
        return
      }
      usleep(20_000)
    }
    throw BenchError(
      "the nodes did not become ready at the same log index within \(Int(seconds)) s")
  }

  /// Compares all nodes' state hashes at the same applied index. Throws if they differ.
  func checkStateHashes() throws(BenchError) {
    try waitUntilCaughtUp(seconds: 30)
    for _ in 0..<50 {
      let states = clients.indices.compactMap { state($0) }
      guard states.count == clients.count, Set(states.map(\.appliedIndex)).count == 1 else {
        usleep(50_000)
        continue
      }
      guard Set(states.map(\.stateHash)).count == 1 else {
        throw BenchError("state hashes differ at index \(states[0].appliedIndex)")
      }
      return
    }
    throw BenchError("cannot compare state hashes: the nodes never had the same applied index")
  }

  /// Sends an admin request to node `i`. Throws the node's error message if it is rejected.
  @discardableResult
  func admin(
    at i: Int, _ method: String, _ path: String, _ body: String = "",
    timeout: TimeAmount = .seconds(12)
  ) throws(BenchError) -> JSONValue {
    let request = adminRequest(method, path, token: token, body: body)
    switch adminClients[i].call(request, timeout: timeout) {
    case .failure(let failure): throw BenchError("\(admins[i]): \(failure)")
    case .success(let response):
      let json = try? JSONValue.parse(response.body)
      guard (200..<300).contains(response.status), let json else {
        throw BenchError(json?["error"]?.text ?? "\(path): status \(response.status)")
      }
      return json
    }
  }

  /// Returns one of node `i`'s metrics by its full name, including labels.
  func metric(_ name: String, of i: Int) -> Double? {
    let request = adminRequest("GET", "/metrics", token: token)
    guard case .success(let response) = adminClients[i].call(request, timeout: .seconds(2)) else {
      return nil
    }
    return String(decoding: response.body, as: UTF8.self).split(separator: "\n")
      .first { $0.hasPrefix(name + " ") }?.split(separator: " ").last.flatMap { Double($0) }
  }

  // MARK: Set-up

  /// Sends an admin request to each node in turn until one handles it, and returns the parsed body.
  /// Throws the node's error message if it is rejected.
  @discardableResult
  func admin(_ method: String, _ path: String, _ body: String = "") throws(BenchError) -> JSONValue
  {
    var last = "no node answered"
    for client in adminClients {
      let request = adminRequest(method, path, token: token, body: body)
      switch client.call(request) {
      case .failure(let failure): last = "\(client.address): \(failure)"
      case .success(let response):
        guard let json = try? JSONValue.parse(response.body) else {
          throw BenchError("\(method) \(path): status \(response.status), no JSON")
        }
        if (200..<300).contains(response.status) { return json }
        last =
          "\(method) \(path): \(json["error"]?.text ?? String(decoding: response.body, as: UTF8.self))"
        if response.status < 500 { throw BenchError(last) }
      }
    }
    throw BenchError(last)
  }

  /// Opens an account with raised order limits, and returns its key.
  func openAccount(_ name: String) throws(BenchError) -> (apiKey: String, secret: String) {
    let body = """
      {"name":"\(name)","permissions":["trade"],"limits":{"per10Seconds":1000000,"perDay":1000000000}}
      """
    let account = try admin("POST", "/admin/v1/accounts", body)
    guard let key = account["apiKey"]?.text, let secret = account["secretKey"]?.text else {
      throw BenchError("the node opened account \(name) without a key")
    }
    return (key, secret)
  }

  /// Opens an account with raised order limits and funds it.
  func openAccount(_ name: String, funds: [(asset: String, amount: String)]) throws(BenchError)
    -> Signer
  {
    let (key, secret) = try openAccount(name)
    for (asset, amount) in funds {
      try admin(
        "POST", "/admin/v1/deposits",
        """
        {"account":"\(name)","asset":"\(asset)","amount":"\(amount)","id":"\(name)-\(asset)"}
        """)
    }
    return Signer(apiKey: key, secret: secret)
  }

  /// Adds a symbol with no minimum notional and no limit on open orders.
  func addSymbol(_ name: String, base: String, quote: String, tick: String, step: String)
    throws(BenchError)
  {
    try admin(
      "POST", "/admin/v1/symbols",
      """
      {"name":"\(name)","base":"\(base)","quote":"\(quote)","tickSize":"\(tick)","stepSize":"\(step)",\
      "minQuantity":"\(step)","minNotional":"0","maxOpenOrders":0}
      """)
  }

  /// Returns the sum of a counter over all responding nodes, or `nil` if none reports it.
  func metric(_ name: String) -> Double? {
    var sum: Double?
    for client in adminClients {
      let request = adminRequest("GET", "/metrics", token: token)
      guard case .success(let response) = client.call(request, timeout: .seconds(2)) else {
        continue
      }
      for line in String(decoding: response.body, as: UTF8.self).split(separator: "\n")
      where line.hasPrefix(name + " ") || line.hasPrefix(name + "{") {
        if let value = line.split(separator: " ").last.flatMap({ Double($0) }) {
          sum = (sum ?? 0) + value
        }
      }
    }
    return sum
  }
}
