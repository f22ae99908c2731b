// Queues the publisher's pending queries in classes, so that long queries do not delay short ones.
//
// Invariant: queries of one class are executed in order.
// Not here: executing queries, and the time that each class gets (PublisherThread).

import NIOCore

/// The queries that wait for the publisher.
struct QueryBacklog {
  /// The classes, in the order in which they take turns.
  enum Class: Int, CaseIterable {
    /// Depth, tickers and other public reads.
    case marketData
    /// Signed reads, such as balances, orders and history pages.
    case account
    /// The later steps of longer requests, such as the chunks of a statement.
    case step
  }

  /// The limit of each class, so that public reads cannot displace signed ones.
  private static let countMax = 16_384

  private var queues = Class.allCases.map { _ in CircularBuffer<Query>() }
  private var count = 0

  var isEmpty: Bool { count == 0 }

  /// Adds a query. Returns `false` if its class is full.
  mutating func add(_ query: Query) -> Bool {
    let kind: Class = query.isContinuation ? .step : query.isLinearizable ? .account : .marketData
    guard queues[kind.rawValue].count < Self.countMax else { return false }
    queues[kind.rawValue].append(query)
    count += 1
    return true
  }

  /// Removes and returns the oldest query of a class, unless it needs entries after `index`.
  mutating func take(_ kind: Class, upTo index: UInt64) -> Query? {
    guard queues[kind.rawValue].first?.index ?? 0 <= index,
      let query = queues[kind.rawValue].popFirst()
    else { return nil }
    count -= 1
    return query
  }
}
