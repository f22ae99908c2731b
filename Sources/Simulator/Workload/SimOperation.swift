// SimOperation: one client operation, from its first attempt to its outcome.
// Not here: validating the outcome (Checker, Oracle).

import Replica
import Schema

/// A client's read or write.
struct SimOperation {
  var client: Int
  /// The write request, or `nil` for a linearizable read.
  var request: Request?
  /// The time of the first attempt.
  var since: Int64
  /// The highest log index that any client had seen in a response when this operation started.
  var floor: UInt64
  /// The time at which the client fetched the exchange's time for this request.
  var timeAsked: Int64 = 0
  var attempts = 0
  var outcome = Outcome.open
  /// The highest commit index at which a node received the request and then rejected it as overloaded.
  var shedAt: UInt64 = 0
  /// All responses received.
  var completions: [Completion] = []

  enum Outcome {
    case open
    /// The write was applied at this log index.
    case replied(Reply, index: UInt64, stamp: Int64)
    /// The read reflects the log up to this index.
    case read(index: UInt64)
    /// The request expired and was definitely not executed.
    case expired
    /// The leader rejected a behaviour version upgrade.
    case refused
    /// The client gave up without a response.
    case unknown
  }

  /// The log index of the outcome, or 0 if it has none.
  var index: UInt64 {
    switch outcome {
    case .replied(_, let index, _), .read(let index): index
    case .open, .expired, .refused, .unknown: 0
    }
  }

  /// The requested behaviour version, if this operation sets one.
  var behaviour: UInt32? {
    if case .setBehaviour(let set)? = request?.command { set.version } else { nil }
  }

  var isOpen: Bool { if case .open = outcome { true } else { false } }
}

/// An attempt that is waiting for a node's response.
struct Ticket {
  var operation: Int
  var node: Int
  /// The node's behaviour version when it received the request.
  var behaviour: UInt32
  /// The cluster's commit index at that time.
  var committed: UInt64
}

/// A simulated client, which runs one operation at a time.
struct SimClient {
  var position: Int
  var customer: Venue.Customer
  /// The index of the operation in progress.
  var operation: Int?
  /// When the client next wakes, either to retry or to start a new operation.
  var alarm: Int64 = .max
  var node = 0
  /// The exchange time that the client last fetched, and when. The client extrapolates from it.
  var time: (told: Int64, at: Int64)?
  var orders = 0
  /// Whether this client is the operator, which only manages the behaviour version.
  var isOperator = false
  /// The client's user ID, once known.
  var user: UserID?
  /// The client's most recent session.
  var session: KeyID?
}
