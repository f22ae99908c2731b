// Queues the publisher's pending queries in classes, so that clients cannot delay the node's own.
//
// Invariant: the node's queries of one class are executed in order.
// Not here: the order among clients (FairQueue), executing queries and the time that each class gets (PublisherThread).

import NIOCore

/// The queries that wait for the publisher.
struct QueryBacklog {
  /// The classes, in the order in which they take turns.
  enum Class: Int, CaseIterable {
    /// The queries without a sender: those that writes and authentication wait for, and those of operators.
    case node
    /// The later steps of such queries, such as the chunks of an operator's report.
    case nodeStep
    case client
  }

  /// The limit of each of the node's classes.
  private static let countMax = 16_384

  private var own = [CircularBuffer<Query>(), CircularBuffer<Query>()]
  private var clients = FairQueue()

  var isEmpty: Bool { clients.count == 0 && own.allSatisfy(\.isEmpty) }

  /// The number of clients' queries that have let another client's later one go first.
  var delayed: UInt64 { clients.delayed }

  /// Adds a query. Returns `false` if there is no room for it.
  mutating func add(_ query: Query) -> Bool {
    if let sender = query.sender { return clients.add(query, from: sender) }
    let kind: Class = query.isContinuation ? .nodeStep : .node
    guard own[kind.rawValue].count < Self.countMax else { return false }
    own[kind.rawValue].append(query)
    return true
  }

  /// Passes the next query of a class that needs no entries after `index` to `execute`, which returns the microseconds
  /// that it took. Returns `false` if there is none.
  mutating func run(_ kind: Class, upTo index: UInt64, _ execute: (Query) -> Int64) -> Bool {
    guard kind != .client else { return clients.run(upTo: index, execute) }
    guard own[kind.rawValue].first?.index ?? 0 <= index, let query = own[kind.rawValue].popFirst()
    else { return false }
    _ = execute(query)
    return true
  }
}
