// DrainCommands: takes a node out of service, for example for an upgrade, and returns it to service.
//
// Not here: the behaviour of a drained node (Node, Replica).

import ArgumentParser
import Glibc
import Remote
import Support

struct NodeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "node", abstract: "Take a node out of service, or return it to service.",
    subcommands: [NodeDrain.self, NodeUndrain.self])
}

/// The arguments that select a node.
struct NodeOptions: ParsableArguments {
  @Argument(help: "The node id. Can be omitted if there is only one admin URL.")
  var id: UInt64?

  @OptionGroup var cluster: ClusterOptions

  /// Returns the given id, or the id of the node at the only admin URL.
  func resolve(_ client: AdminClient) throws -> Int64 {
    if let id { return Int64(clamping: id) }
    guard client.urls.count == 1 else {
      throw ValidationError("specify the node's id; 'exctl status' lists the ids")
    }
    guard let id = try client.send(.get("status"))["id"]?.integer else {
      throw CtlFailure("the node did not report its id")
    }
    return id
  }
}

struct NodeDrain: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drain", abstract: "Take a node out of service for an upgrade or maintenance.",
    discussion: """
      The node returns 503 from /health/ready, asks WebSocket clients to reconnect elsewhere, \
      and transfers leadership. It still votes and serves the requests that reach it. It stays \
      drained until 'exctl node undrain' or its next start. Draining the last ready node \
      requires confirmation.
      """)
  private static let transferTimeout = 5.0
  /// How long to wait for new status reports, in seconds. Members send one every second.
  private static let reportTimeout = 3.0
  /// The `reason` in the status of a drained node.
  private static let drainedReason = "drained by an operator"
  @Flag(help: "Drain the node even if no other node is ready.") var yes = false
  @OptionGroup var node: NodeOptions

  func run() throws {
    let client = try node.cluster.client()
    let id = try node.resolve(client)
    if !yes, try Self.isLastReady(id, client) {
      try confirmOrFail(
        "node \(id) is the last ready node, and load balancers would have no node for customers")
    }
    _ = try client.send(.post("nodes/\(id)/drain") { _ in })
    let leads = Self.leaderAfterTransfer(from: id, client) == id
    node.cluster.printing.show(
      .object([
        .init("id", .number("\(id)")), .init("drained", .bool(true)), .init("leads", .bool(leads)),
      ])
    ) {
      "node \(id) is drained" + (leads ? "; it still leads because no other node took over" : "")
    }
  }

  /// Waits until a node other than `id` leads, and returns the last known leader. Followers name
  /// the leader too, so the leader's URL is not needed.
  private static func leaderAfterTransfer(from id: Int64, _ client: AdminClient) -> Int64? {
    let deadline = HTTPClientRequest.now() + transferTimeout
    while true {
      let statuses = StatusPoll(client).statuses
      guard let term = statuses.compactMap({ $0["term"]?.integer }).max() else { return nil }
      let current = statuses.filter { $0["term"]?.integer == term }
      let leader = current.compactMap { $0["leader"]?.integer }.first
      if leader != nil && leader != id || HTTPClientRequest.now() >= deadline { return leader }
      usleep(50_000)
    }
  }

  /// Returns whether node `id` is ready and no other member is.
  ///
  /// No node is ready during an election, so this waits for unready nodes that are not drained.
  private static func isLastReady(_ id: Int64, _ client: AdminClient) throws(CtlFailure) -> Bool {
    func isReady(_ node: JSONValue) -> Bool { node["ready"] == .bool(true) }
    func isOtherReady(_ node: JSONValue) -> Bool { isReady(node) && node["id"]?.integer != id }

    var statuses = StatusPoll(client).statuses
    var start: Int64?
    let deadline = HTTPClientRequest.now() + reportTimeout
    while !statuses.contains(where: isOtherReady) {
      let overview = try client.send(.get("nodes"))
      let since = start ?? overview["time"]?.integer ?? 0
      start = since
      // Members without an admin URL are known only from their status reports. Only new reports count, because an older
      // one may predate a drain that has just completed.
      let unlisted = (overview["nodes"]?.elements ?? []).filter { member in
        member["connected"] == .bool(true) && !statuses.contains { $0["id"] == member["id"] }
      }
      let reports = unlisted.filter { ($0["lastSeen"]?.integer ?? 0) > since }
      if reports.contains(where: isOtherReady) { return false }
      let nodes = statuses + reports
      let isSettled =
        reports.count == unlisted.count
        && nodes.allSatisfy { isReady($0) || $0["reason"]?.text == drainedReason }
      if isSettled || HTTPClientRequest.now() >= deadline { return nodes.contains(where: isReady) }
      usleep(100_000)
      statuses = StatusPoll(client).statuses
    }
    return false
  }
}

struct NodeUndrain: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "undrain", abstract: "Return a drained node to service.")
  @OptionGroup var node: NodeOptions

  func run() throws {
    let client = try node.cluster.client()
    let id = try node.resolve(client)
    _ = try client.send(.post("nodes/\(id)/undrain") { _ in })
    node.cluster.printing.show(
      .object([.init("id", .number("\(id)")), .init("drained", .bool(false))])
    ) { "node \(id) is back in service" }
  }
}
