// Exchange+Icebergs: iceberg orders, which show only a slice of their remaining quantity. When a
// slice is filled, the next one joins the back of the queue.
//
// Invariants: a level's `quantity` is the visible total and `hidden` is the rest. Each new slice
// gets a new queue priority.
// Not here: validation (Exchange+ConditionalAdmission).

import Schema

extension Exchange {
  /// Shows an iceberg's next slice if the current one is used up, or too small to be rounded fairly.
  @inline(__always)
  mutating func replenishIfNeeded(_ slot: Int32) {
    let record = book.orders[slot]
    guard record.conditional >= 0, book.conditionals[record.conditional].hidden > 0,
      record.remaining == 0
        || isLossy(slice: record.remaining, at: record.price, record.side, record.symbol)
    else { return }
    replenish(slot)
  }

  /// Fills up an iceberg's slice, and moves it to the back of the queue.
  private mutating func replenish(_ slot: Int32) {
    let index = book.orders[slot].conditional
    let slice =
      injector.has(.sliceWhole)
      ? book.conditionals[index].hidden
      : min(max(0, slice(slot) - book.orders[slot].remaining), book.conditionals[index].hidden)
    book.conditionals[index].hidden -= slice
    book.reveal(slot, slice)
    let symbol = book.orders[slot].symbol
    book.orders[detail: slot].priority = symbols.states[symbol].counters.nextPriority
    symbols.states[symbol].counters.nextPriority += 1
    symbols.markCounters(symbol)
    book.orders.markDirty(slot)
  }
}

extension Book {
  /// Makes `slice` of the hidden quantity visible and moves the order to the back of the queue.
  mutating func reveal(_ slot: Int32, _ slice: Int64) {
    let level = orders[slot].level
    orders[slot].remaining += slice
    levels[level].quantity += slice
    levels[level].hidden -= slice
    touch(level, orders[view: slot].side, orders[slot].symbol)
    let newer = orders[slot].newer
    guard newer >= 0 else { return }
    let older = orders[slot].older
    orders[newer].older = older
    if older >= 0 { orders[older].newer = newer } else { levels[level].head = newer }
    let tail = levels[level].tail
    orders[tail].newer = slot
    orders[slot].older = tail
    orders[slot].newer = -1
    levels[level].tail = slot
  }
}
