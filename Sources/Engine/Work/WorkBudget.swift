// WorkBudget: limits the work of one log entry, and continues unfinished triggers in later entries.
//
// A unit is a match, an order of a mass cancel or a call, a deferred request, a credited deposit, or one step of a
// stop towards the book.
// Requests get half of an entry's budget, and unfinished work has its own share, so that neither starves the other. An
// order or a mass cancel that has begun can exceed the half, up to the limit of matches or of open orders.
// Invariants: the count depends only on the replicated state. No limit applies below `Behaviour.boundedWork`.
// Not here: requests that must wait (Exchange+Deferral), proposing the entries (Replica).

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
  package var deferredPerAccount = 1_000

  package init() {}

  /// The units for unfinished work. It adds to the latency of every market, and larger shares do not finish it sooner
  /// on a busy machine.
  var unfinished: Int { min(entry / 2, max(250, entry / 16)) }

  /// The limits of an exchange outside a replica, whose caller expects each command to finish.
  static var withoutBudget: Self {
    var limits = Self()
    limits.entry = .max / 4
    return limits
  }
}

/// The work of the current entry and command.
struct WorkBudget {
  /// Counts the orders that read-only checks visit, which cost time even if the command is rejected.
  final class Visits { var count = 0 }

  var limits = WorkLimits.withoutBudget
  /// The symbols whose calls are ending, in ascending order.
  var uncrossing: [SymbolIndex] = []
  let visits = Visits()
  /// The matches of the current command or activation.
  var matches = 0
  /// Whether the limit of matches has stopped the last order.
  var isCutOff = false
  /// Whether the current order found no unfinished triggers on its symbol, so that any are its own.
  var foundNoTriggers = false
  private var units = 0
  private var end = Int.max

  /// The units used in this entry. A visit counts as a sixteenth.
  @inline(__always) var used: Int { units + visits.count / 16 }
  @inline(__always) var isUsedUp: Bool { used >= end }

  @inline(__always) mutating func spend(_ count: Int = 1) { units += count }

  /// Allows `count` further units.
  mutating func allow(_ count: Int) { end = used + count }

  mutating func beginEntry() {
    (units, visits.count, matches, end) = (0, 0, 0, limits.entry / 2)
    foundNoTriggers = false
  }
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

  @inline(__always)
  mutating func beginCommand(_ events: inout EventBatch) {
    events.claim()
    (activationsRun, work.matches, work.foundNoTriggers) = (0, 0, false)
  }

  /// Whether the next entry has work to continue.
  var hasUnfinishedWork: Bool {
    isAt(Behaviour.boundedWork)
      && (!deferred.isEmpty || !work.uncrossing.isEmpty
        || triggers.backlog.contains { hasTriggerWork($0) })
  }

  /// Returns whether the symbol has prices to check, or activations that can run.
  func hasTriggerWork(_ symbol: SymbolIndex) -> Bool {
    guard symbols.states[symbol].waitingOrders > 0, !isUncrossing(symbol) else { return false }
    return triggers[symbol].prices.first != nil
      || triggers.heaps.first(triggers[symbol].triggered) != nil
      || nextActivation(symbol) != nil
  }

  /// Adds the symbol to the backlog if it has unfinished work.
  mutating func noteTriggerWork(_ symbol: SymbolIndex) {
    guard hasTriggerWork(symbol) else { return }
    let position = triggers.backlog.partitionPoint { $0 < symbol }
    if triggers.backlog[position...].first != symbol {
      triggers.backlog.insert(symbol, at: position)
    }
  }

  /// Divides the share for unfinished work among the symbols that have triggers left.
  @inline(never)
  mutating func continueTriggers(_ stamp: Int64, _ events: inout EventBatch) {
    events.claim()
    let (busy, share) = (triggers.backlog.filter { hasTriggerWork($0) }, work.limits.unfinished)
    triggers.backlog = busy
    // One large stop can use up the share, so the first turn rotates.
    let first = Int(stamp.magnitude % UInt64(max(1, busy.count)))
    for symbol in busy[first...] + busy[..<first] where work.used < share {
      work.allow(max(1, share / busy.count))
      resumeActivations(symbol, stamp, &events)
    }
    report(stamp, &events)
  }
}
