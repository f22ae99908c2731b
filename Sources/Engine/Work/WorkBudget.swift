// WorkBudget: limits the work of one log entry, and continues unfinished triggers in later entries.
//
// A unit is a match, an order of a mass cancel, a deferred request, or one step of a stop towards the book. Half of an
// entry's budget is for unfinished triggers and half for requests, so that neither can starve the other. An order that
// has begun to match can exceed its half, up to the limit of matches.
// Invariants: the count depends only on the replicated state. No limit applies below `Behaviour.boundedWork`.
// Not here: requests that must wait (DeferredRequests), proposing the entries (Replica).

import Schema
import Wire

/// The limits on work. They must be the same on every node, so only tests lower them.
package struct WorkLimits: Hashable, Sendable {
  /// The units of work per log entry, at least 2.
  package var entry = 4_000
  /// The trades and prevented matches of one order or batch.
  package var matches = 20_000
  /// The requests that can wait at once.
  package var deferred = 65_536

  package init() {}
}

/// The work of the current entry and command.
struct WorkBudget {
  /// Counts the orders that read-only checks visit, which cost time even if the command is rejected.
  final class Visits { var count = 0 }

  var limits = WorkLimits()
  let visits = Visits()
  /// The matches of the current command or activation.
  var matches = 0
  /// Whether the limit of matches has stopped the last order.
  var isCutOff = false
  private var units = 0
  private var end = Int.max

  /// The units used in this entry. A visit counts as a sixteenth.
  @inline(__always) var used: Int { units + visits.count / 16 }
  @inline(__always) var isUsedUp: Bool { used >= end }

  @inline(__always) mutating func spend(_ count: Int = 1) { units += count }

  /// Allows `count` further units.
  mutating func allow(_ count: Int) { end = used + count }

  mutating func beginEntry() { (units, visits.count, matches, end) = (0, 0, 0, limits.entry / 2) }
}

extension Exchange {
  /// The limits on work.
  package var workLimits: WorkLimits {
    get { work.limits }
    set { work.limits = newValue }
  }

  /// The units of work since the last call of `passTime`.
  package var entryWork: Int { work.used }

  @inline(__always) var hasBudget: Bool { !work.isUsedUp || !isAt(Behaviour.boundedWork) }

  @inline(__always) var matchesLeft: Int {
    isAt(Behaviour.boundedWork) ? work.limits.matches - work.matches : .max
  }

  /// Whether the next entry has work to continue.
  var hasUnfinishedWork: Bool {
    isAt(Behaviour.boundedWork)
      && (!deferred.isEmpty || triggers.backlog.contains { hasTriggerWork($0) })
  }

  /// Returns whether the symbol has prices to check, or activations that can run.
  func hasTriggerWork(_ symbol: SymbolIndex) -> Bool {
    guard symbols.states[symbol].waitingOrders > 0 else { return false }
    return triggers[symbol].prices.first != nil
      || triggers.heaps.first(triggers[symbol].triggered) != nil
      || symbols.states[symbol].status == .trading
        && triggers.heaps.first(triggers[symbol].activations) != nil
  }

  /// Adds the symbol to the backlog if it has unfinished work.
  mutating func noteTriggerWork(_ symbol: SymbolIndex) {
    guard hasTriggerWork(symbol) else { return }
    let position = triggers.backlog.partitionPoint { $0 < symbol }
    if triggers.backlog[position...].first != symbol {
      triggers.backlog.insert(symbol, at: position)
    }
  }

  /// Divides half of the budget among the symbols with unfinished work.
  @inline(never)
  mutating func continueTriggers(_ stamp: Int64, _ events: inout EventBatch) {
    events.claim()
    let (busy, half) = (triggers.backlog.filter { hasTriggerWork($0) }, work.limits.entry / 2)
    triggers.backlog = busy
    // One large stop can use up the half, so the first turn rotates.
    let first = Int(stamp.magnitude % UInt64(max(1, busy.count)))
    for symbol in busy[first...] + busy[..<first] where work.used < half {
      work.allow(max(1, half / busy.count))
      resumeActivations(symbol, stamp, &events)
    }
    report(&events)
  }
}
