// ClientIDs: retains the client order ids of closed orders, so that a retried order cannot run
// twice.
//
// The order slab tracks the ids of open orders exactly. A closed id is kept as a 64-bit fingerprint
// until it expires or the per-account or total limit evicts it.
// Invariants: entries are evicted in log order. An expired entry counts as absent even while it is
// stored. The table changes only when an order closes or an amendment replaces its id.
// Not here: rejecting duplicates (Exchange+Orders), and the rows (ClosedIDRows, Exchange+Collect).

import Schema
import Wire

/// The retention of closed orders' client order ids, during which reuse is rejected. Every node in
/// a cluster must use the same values.
public struct ClientIDHorizon: Hashable, Sendable {
  /// The retention period in microseconds. 0 matches Binance, where an id can be reused as soon as
  /// its order closes.
  public var duration: Int64
  /// The maximum number of ids retained per account.
  public var perAccountMax: Int
  /// The maximum number of ids retained in total.
  public var totalMax: Int

  public init(duration: Int64, perAccountMax: Int, totalMax: Int) {
    self.duration = duration
    self.perAccountMax = perAccountMax
    self.totalMax = totalMax
  }

  /// Retains ids for 24 hours, up to 100,000 per account and 4 million in total.
  public static let standard = ClientIDHorizon(
    duration: 86_400_000_000, perAccountMax: 100_000, totalMax: 4_000_000)
}

/// A retained id and its links in the global and per-account queues.
struct ClosedID {
  var fingerprint: UInt64
  var closedAt: Int64
  var sequence: UInt64
  var account: AccountIndex
  var older: Int32 = -1
  var newer: Int32 = -1
  var ownOlder: Int32 = -1
  var ownNewer: Int32 = -1
  var live = true
  /// Whether the entry is in the list of rows to write.
  var dirty = false
  /// Whether the entry's own row is stored and included in the state hash.
  var stored = false
  /// Whether the entry belongs in a shared row instead of its own.
  var isPacked = false
}

/// The retained client order ids of closed orders.
struct ClientIDs: ~Copyable {
  let horizon: ClientIDHorizon
  private var entries = Slab<ClosedID>(capacity: 64)
  private var map = SlotMap()
  private var oldest: Int32 = -1
  private var newest: Int32 = -1
  /// The sequence number of the next closed id. Never reused.
  private(set) var nextSequence: UInt64 = 1
  /// Slots of new entries without a row.
  private(set) var dirty = List<Int32>()
  /// Stored entries that were evicted since the rows were collected.
  private(set) var evicted = List<ClosedID>()

  /// Whether new entries go into shared rows, as they do from `Behaviour.compactOutcomes`.
  var packs = false
  var packed = ClosedIDRows()

  init(horizon: ClientIDHorizon) { self.horizon = horizon }

  /// False if an id can be reused as soon as its order is closed.
  var retainsIDs: Bool { horizon.duration > 0 && horizon.perAccountMax > 0 && horizon.totalMax > 0 }

  /// The number of retained ids.
  var count: Int { entries.used }

  subscript(slot: Int32) -> ClosedID { entries[slot] }
  var slotBound: Int32 { entries.count }

  /// Prefetches the index entry of an id.
  @inline(__always)
  func prefetch(_ fingerprint: UInt64) { map.prefetch(fingerprint) }

  /// Returns whether the id is still retained at `stamp`.
  func isRetained(_ fingerprint: UInt64, account: AccountIndex, at stamp: Int64) -> Bool {
    guard let slot = find(fingerprint, account) else { return false }
    return !hasExpired(entries[slot], at: stamp)
  }

  /// Adds the id of an order that closed at `stamp`, evicting expired or excess entries. Amortised
  /// O(1).
  mutating func close(
    _ fingerprint: UInt64, account: AccountIndex, at stamp: Int64,
    accounts: inout Slab<AccountState>
  ) {
    guard retainsIDs else { return }
    if let earlier = find(fingerprint, account) { evict(earlier, &accounts) }
    // Evict up to two per insertion, so that the table shrinks steadily and each command does
    // bounded work.
    for _ in 0..<2 where oldest >= 0 && hasExpired(entries[oldest], at: stamp) {
      evict(oldest, &accounts)
    }
    if count >= horizon.totalMax { evict(oldest, &accounts) }
    if accounts[account].closedCount >= horizon.perAccountMax {
      evict(accounts[account].oldestClosed, &accounts)
    }
    let slot = append(
      ClosedID(
        fingerprint: fingerprint, closedAt: stamp, sequence: nextSequence, account: account,
        isPacked: packs),
      &accounts)
    nextSequence += 1
    if packs {
      packed.add(slot, entries)
    } else if !entries[slot].dirty {
      entries[slot].dirty = true
      dirty.append(slot)
    }
  }

  /// Restores a stored entry. Entries must be loaded in sequence order.
  ///
  /// A shared row can still hold evicted entries. Those that expired or exceeded the total limit are
  /// below the floor, and the caller skips them. Any other was evicted by later entries of its
  /// account, which evict it again here.
  mutating func load(_ entry: ClosedID, accounts: inout Slab<AccountState>) throws(WireError) {
    if entry.isPacked {
      guard packs, entry.sequence < nextSequence,
        newest < 0 || entries[newest].sequence < entry.sequence
      else { throw .invalid("closed id row") }
      if let earlier = find(entry.fingerprint, entry.account) { discard(earlier, &accounts) }
      if accounts[entry.account].closedCount >= max(1, horizon.perAccountMax) {
        discard(accounts[entry.account].oldestClosed, &accounts)
      }
    }
    _ = append(entry, &accounts)
  }

  private mutating func discard(_ slot: Int32, _ accounts: inout Slab<AccountState>) {
    packed.discount(remove(slot, &accounts).sequence)
  }

  /// Moves the changed shared rows into `batch` and returns the change of the state hash.
  mutating func collectPacked(into batch: inout RowBatch) -> UInt128 {
    packed.collect(into: &batch, next: nextSequence, oldest: oldest, newest: newest, entries)
  }

  mutating func load(nextSequence: UInt64) { self.nextSequence = nextSequence }

  /// Marks an entry's row as written.
  mutating func clean(_ slot: Int32) {
    entries[slot].dirty = false
    entries[slot].stored = true
  }

  /// Clears the dirty flag of a slot whose entry was evicted before its row was written.
  mutating func skip(_ slot: Int32) { entries[slot].dirty = false }

  mutating func forgetDirty() {
    dirty.removeAll()
    evicted.removeAll()
  }

  private func find(_ fingerprint: UInt64, _ account: AccountIndex) -> Int32? {
    var probe = map.probe(fingerprint)
    while let slot = map.next(&probe) {
      if entries[slot].fingerprint == fingerprint, entries[slot].account == account { return slot }
    }
    return nil
  }

  private func hasExpired(_ entry: ClosedID, at stamp: Int64) -> Bool {
    let (age, overflow) = stamp.subtractingReportingOverflow(entry.closedAt)
    return overflow || age >= horizon.duration
  }

  private mutating func append(_ entry: ClosedID, _ accounts: inout Slab<AccountState>) -> Int32 {
    let slot = entries.allocate(entry, keeping: { $0.dirty = $1.dirty })
    map.insert(entry.fingerprint, slot)
    entries[slot].older = newest
    if newest >= 0 { entries[newest].newer = slot } else { oldest = slot }
    newest = slot
    let last = accounts[entry.account].newestClosed
    entries[slot].ownOlder = last
    if last >= 0 {
      entries[last].ownNewer = slot
    } else {
      accounts[entry.account].oldestClosed = slot
    }
    accounts[entry.account].newestClosed = slot
    accounts[entry.account].closedCount += 1
    return slot
  }

  private mutating func evict(_ slot: Int32, _ accounts: inout Slab<AccountState>) {
    let entry = remove(slot, &accounts)
    if entry.isPacked {
      packed.evict(entry.sequence, before: entry.newer >= 0 ? entry.newer : newest, entries)
    } else if entry.stored {
      evicted.append(entry)
    }
  }

  private mutating func remove(_ slot: Int32, _ accounts: inout Slab<AccountState>) -> ClosedID {
    let entry = entries[slot]
    precondition(entry.live, "cannot evict a client order id from a free slot")
    if entry.older >= 0 { entries[entry.older].newer = entry.newer } else { oldest = entry.newer }
    if entry.newer >= 0 { entries[entry.newer].older = entry.older } else { newest = entry.older }
    if entry.ownOlder >= 0 {
      entries[entry.ownOlder].ownNewer = entry.ownNewer
    } else {
      accounts[entry.account].oldestClosed = entry.ownNewer
    }
    if entry.ownNewer >= 0 {
      entries[entry.ownNewer].ownOlder = entry.ownOlder
    } else {
      accounts[entry.account].newestClosed = entry.ownOlder
    }
    accounts[entry.account].closedCount -= 1
    map.remove(entry.fingerprint, slot)
    entries[slot].live = false
    entries.release(slot)
    return entry
  }
}
