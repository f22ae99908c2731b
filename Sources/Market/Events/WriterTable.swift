// WriterTable: counts the recent events of the busiest accounts, in a fixed amount of memory.
//
// The counts are local to a node, and start again with its read model.
// Invariant: a count is never too high. It is too low only if the account was displaced as the quietest of its set.
// Not here: the limits on writes (Engine).

import Schema
import Wire

/// The event counts of up to 8,192 accounts, in the current and the previous hour.
struct WriterTable {
  private struct Slot {
    var account = AccountID.operator
    var hour: Int64 = 0
    var current = 0
    var previous = 0

    func events(at now: Int64) -> Int {
      hour >= now ? current + previous : hour == now - 1 ? current : 0
    }
  }

  private static let hour: Int64 = 3_600_000_000
  /// Account ids are consecutive, so their remainders fill the sets evenly.
  private static let (sets, slotsPerSet) = (1_024, 8)

  private var slots: [Slot] = []
  private var began: Int64?

  /// Counts events of an account. `stamp` must not be in an earlier hour than a previous one of that account. O(1).
  mutating func add(_ events: Int, of account: AccountID, at stamp: Int64) {
    if slots.isEmpty { slots = Array(repeating: Slot(), count: Self.sets * Self.slotsPerSet) }
    began = min(began ?? stamp, stamp)
    let (hour, first) = (
      stamp / Self.hour, Int(account.value % UInt64(Self.sets)) * Self.slotsPerSet
    )
    var (at, end) = (first, first + Self.slotsPerSet)
    while at < end, slots[at].account != account { at += 1 }
    if at == end {
      at = first
      for other in first..<end where slots[other].events(at: hour) < slots[at].events(at: hour) {
        at = other
      }
      slots[at] = Slot(account: account, hour: hour)
    }
    if slots[at].hour < hour {
      slots[at] = Slot(account: account, hour: hour, previous: slots[at].events(at: hour))
    }
    slots[at].current += events
  }

  /// Returns the busiest accounts at `stamp`.
  func busiest(_ limit: Int, at stamp: Int64) -> BusiestWriters {
    let hour = stamp / Self.hour
    var found: [(account: AccountID, events: Int)] = []
    for slot in slots {
      let events = slot.events(at: hour)
      guard events > (found.count < limit ? 0 : found.last?.events ?? .max) else { continue }
      found.insert((slot.account, events), at: found.partitionPoint { $0.events >= events })
      if found.count > limit { found.removeLast() }
    }
    return BusiestWriters(since: max(began ?? stamp, (hour - 1) * Self.hour), accounts: found)
  }
}

/// The accounts with the most events.
package struct BusiestWriters: Sendable {
  /// The start of the period, in microseconds since 1970.
  package var since: Int64
  /// The accounts, busiest first.
  package var accounts: [(account: AccountID, events: Int)]
}

extension ReadModel {
  /// Returns up to `limit` accounts with the most events in the hour of `time` and the one before.
  package func busiestWriters(limit: Int, at time: Int64) -> BusiestWriters {
    market.events.writers.busiest(limit, at: time)
  }
}
