// Completion: the result of a write, on its way to the client that waits for it.
//
// A decoded reply has hundreds of bytes and several arrays. It therefore stays encoded in its batch's
// buffer until the client's own thread reads it.
// Not here: deciding the outcome (Coordinator), rendering it (the APIs).

import Schema

/// The result of a write, as far as this node knows.
public enum Outcome: Hashable, Sendable {
  /// The write was applied, or rejected by `apply`, at log index `index` with timestamp `stamp`.
  case reply(Reply, index: UInt64, stamp: Int64)
  /// The write was not executed and never will be, because the log's time at `index` is past its
  /// deadline.
  case expired(index: UInt64)
  /// The write may have been executed, or may still be. This is also the result when the deadline
  /// passed longer ago than the outcome retention (60 s), so that an earlier attempt cannot be
  /// ruled out, and when the first reply to a retry cannot be read.
  case unknown
  /// The write was not executed: this node rejected it before passing it on. If it may be a
  /// retry, no copy of it was committed before it arrived.
  case overloaded
  /// The write was rejected without being logged, for the given one-sentence reason.
  case refused(String)
}

/// The response to a `Submission`.
public struct Completion: Sendable {
  /// The outcomes of one batch, which its completions share.
  final class Batch: Sendable {
    let outcomes: AppliedOutcomes

    init(_ outcomes: AppliedOutcomes) { self.outcomes = outcomes }
  }

  private enum Source: Sendable {
    case applied(Batch, position: Int)
    indirect case decided(Outcome)
  }

  public var ticket: UInt64
  private let source: Source

  public init(ticket: UInt64, outcome: Outcome) {
    (self.ticket, source) = (ticket, .decided(outcome))
  }

  init(ticket: UInt64, at position: Int, of batch: Batch) {
    (self.ticket, source) = (ticket, .applied(batch, position: position))
  }

  /// The outcome. Each access to a reply decodes it.
  public var outcome: Outcome {
    switch source {
    case .decided(let outcome): outcome
    case .applied(let batch, let position): batch.outcomes.outcome(position)
    }
  }

  /// Calls `body` with the outcome if it is a reply that has not been decoded.
  public func withEncodedReply(_ body: (EncodedReply) -> Void) {
    if case .applied(let batch, let position) = source {
      batch.outcomes.withReply(at: position, body)
    }
  }

  /// The outcome, unless it is a reply that has not been decoded.
  public var decidedOutcome: Outcome? {
    if case .decided(let outcome) = source { outcome } else { nil }
  }

  /// The log index that decided the outcome, if any.
  public var index: UInt64? {
    switch source {
    case .applied(let batch, let position): batch.outcomes.index(position)
    case .decided(.reply(_, let index, _)), .decided(.expired(let index)): index
    case .decided: nil
    }
  }
}
