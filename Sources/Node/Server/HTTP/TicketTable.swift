// The pending requests of one event loop, by ticket.
//
// Invariant: tickets grow with time and repeat only after years, so a late result finds nothing.
// Not here: limits and timeouts (LoopState).

/// Maps tickets to values without hashing: a ticket contains the position of its value.
struct TicketTable<Value> {
  /// The bits of a ticket that hold the position, which limits the number of values.
  private static var slotBits: UInt64 { 15 }
  /// Leaves the highest six bits of a ticket to the caller.
  private static var serialMax: UInt64 { 1 << (58 - slotBits) - 1 }

  /// The ticket and the deadline in each position. The ticket of a free position is 0.
  private var slots: [(ticket: UInt64, deadline: Int64)] = []
  private var values: [Value?] = []
  private var free: [Int] = []
  private var serial: UInt64 = 0

  /// Stores a value and returns its ticket, which is not 0.
  mutating func insert(_ value: consuming Value, until deadline: Int64) -> UInt64 {
    if free.isEmpty {
      precondition(slots.count < 1 << Self.slotBits, "too many pending requests")
      free.append(slots.count)
      slots.append((0, 0))
      values.append(nil)
    }
    let slot = free.removeLast()
    serial = serial == Self.serialMax ? 1 : serial + 1
    let ticket = serial << Self.slotBits | UInt64(slot)
    slots[slot] = (ticket, deadline)
    values[slot] = consume value
    return ticket
  }

  /// Removes and returns the value of a ticket, unless that has happened before.
  mutating func remove(_ ticket: UInt64) -> Value? {
    let slot = Int(ticket & (1 << Self.slotBits - 1))
    guard ticket != 0, slot < slots.count, slots[slot].ticket == ticket else { return nil }
    slots[slot].ticket = 0
    free.append(slot)
    return exchange(&values[slot], with: nil)
  }

  /// Returns the tickets whose deadline is before `time`, oldest first.
  func tickets(dueBefore time: Int64) -> [UInt64] {
    slots.filter { $0.ticket != 0 && $0.deadline < time }.map(\.ticket).sorted()
  }
}
