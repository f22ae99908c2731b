// HistoryComparison: has every node hash its history at one log index, for `exctl verify --history`.
//
// Not here: the rows that are hashed (Market's HistoryDigest), the state hashes (VerifyCommand).

import Glibc
import Remote
import Support
import Wire

/// The digests of history that the nodes computed at one comparison point.
struct HistoryComparison {
  private static let path = "verify/history"

  private let client: AdminClient
  /// Each node's name and its latest response.
  private var nodes: [(name: String, url: NodeURL, response: JSONValue)] = []

  /// Has the reachable nodes keep their rows at the next comparison points.
  init(preparing client: AdminClient) throws(CtlFailure) {
    self.client = client
    for (url, result) in StatusPoll(client).results {
      guard case .success(let status) = result else { continue }
      nodes.append(("node \(status.cell("id"))", url, .null))
    }
    try ask { _ in }
  }

  /// Waits for the digests at `index`. That takes as long as reading all history.
  ///
  /// - Parameter end: when a node must have reached `index`, on the clock of `HTTPClientRequest.now`.
  mutating func run(at index: Int64, reachedBy end: Double) throws(CtlFailure) {
    while true {
      try ask { $0.field("index", index) }
      let late = names(in: "waiting")
      if late.isEmpty { break }
      guard HTTPClientRequest.now() < end else {
        throw CtlFailure("no history at log index \(index) from \(late); run the command again")
      }
      usleep(50_000)
    }
    // Nodes may keep events for different periods.
    let eventsFrom = nodes.compactMap { $0.response["oldestEvent"]?.integer }.max() ?? 1
    var progress = ProgressPrinter()
    while true {
      try ask {
        $0.field("index", index)
        $0.field("eventsFrom", eventsFrom)
      }
      let lost = names(in: "waiting")
      guard lost.isEmpty else {
        throw CtlFailure("\(lost) restarted during the comparison; run the command again")
      }
      if names(in: "running").isEmpty { return }
      let least = nodes.map { Self.rowCount($0.response) }.min() ?? 0
      progress.update("every node has read \(least) rows of history")
      usleep(200_000)
    }
  }

  private mutating func ask(_ body: (inout JSONWriter) -> Void) throws(CtlFailure) {
    let call = AdminClient.Call.post(Self.path, body)
    for place in nodes.indices {
      switch client.query(call, at: nodes[place].url) {
      case .success(let response): nodes[place].response = response
      case .failure(let failure):
        throw CtlFailure("\(nodes[place].name) cannot compare its history: \(failure)")
      }
    }
  }

  private func names(in state: String) -> String {
    nodes.filter { $0.response["state"]?.text == state }.map(\.name).joined(separator: ", ")
  }

  private static func parts(_ response: JSONValue) -> [JSONValue] {
    response["parts"]?.elements ?? []
  }

  private static func rowCount(_ response: JSONValue) -> Int64 {
    parts(response).reduce(0) { $0 &+ ($1["rows"]?.integer ?? 0) }
  }

  /// The names of the parts in which the nodes differ.
  var differences: [String] {
    let all = nodes.flatMap { Self.parts($0.response) }
    return (nodes.first.map { Self.parts($0.response) } ?? []).filter { part in
      all.contains { $0["name"] == part["name"] && $0 != part }
    }.map { $0.cell("name") }
  }

  var json: JSONValue {
    .array(
      nodes.map {
        .object([.init("node", .string($0.name)), .init("parts", .array(Self.parts($0.response)))])
      })
  }

  /// A table with one line for each part that is equal on all nodes, and one per node for each other part.
  var text: String {
    var table = Table("HISTORY", "NODE", "ROWS", "HASH")
    let differences = differences
    for name in nodes.first.map({ Self.parts($0.response) })?.map({ $0.cell("name") }) ?? [] {
      let isEqual = !differences.contains(name)
      for node in nodes.prefix(isEqual ? 1 : nodes.count) {
        guard let part = Self.parts(node.response).first(where: { $0.cell("name") == name }) else {
          continue
        }
        table.add(name, isEqual ? "all" : node.name, part.cell("rows"), part.cell("hash"))
      }
    }
    return table.text
  }
}
