// PendingTable: the local clients' writes that are waiting for an outcome, in arrival order.
//
// Invariants:
//   * There are at most `limit` tickets in total.
//   * Each request id has one item, and every item is in `slots`.
//   * `ticketsOf` counts the tickets of each account that has any, each by its command's weight.
//   * Items are dispatched (to the leader or the local proposal queue) in order. Those before
//     `cursor` have been dispatched since the last `rewind`.
// Not here: tracking the leader, deciding outcomes (Coordinator), and the share of each account
// (WriteThrottle).

import Schema

struct PendingTable {
  struct Item {
    var id: RequestID
    var account: AccountID
    var isCancel: Bool
    var weight: Int
    var bytes: [UInt8]
    var deadline: Int64
    var tickets: [UInt64]
    /// When the first ticket arrived, in monotonic microseconds.
    var since: Int64
    /// When the item was last dispatched, in monotonic microseconds.
    var dispatchedAt: Int64?
  }

  /// The result of adding a submission.
  enum Added {
    case new, attached, full
  }

  let limit: Int
  private var items: [Item?] = []
  /// The slot number of `items[0]`. Slot numbers are never reused.
  private var first = 0
  /// The index of the first non-empty element of `items`.
  private var head = 0
  private var cursor = 0
  private var slots: [RequestID: Int] = [:]
  private(set) var tickets = 0
  /// The sum of the tickets' weights.
  private var load = 0
  private var ticketsOf: [AccountID: (all: Int, cancels: Int)] = [:]

  init(limit: Int) { self.limit = limit }

  /// The number of distinct requests. Each can have several tickets.
  var count: Int { slots.count }

  /// Returns the weighted ticket counts of the whole table and of `account`.
  func backlog(of account: AccountID) -> WriteThrottle.Backlog {
    let own = ticketsOf[account] ?? (0, 0)
    return WriteThrottle.Backlog(
      total: load, accounts: ticketsOf.count, own: own.all, ownCancels: own.cancels)
  }

  func contains(_ id: RequestID) -> Bool { slots[id] != nil }

  /// Attaches a ticket to the pending item for the same request, or appends a new item.
  mutating func add(
    _ ticket: UInt64, _ request: Request, of account: AccountID, since: Int64,
    encode: (Request) -> [UInt8]
  ) -> Added {
    let id = request.header.requestID
    guard tickets < limit else { return .full }
    if let slot = slots[id],
      let (owner, isCancel, weight) = items[slot - first].map({
        ($0.account, $0.isCancel, $0.weight)
      })
    {
      count(1, of: owner, isCancel: isCancel, weight: weight)
      items[slot - first]?.tickets.append(ticket)
      return .attached
    }
    let isCancel = WriteClass(request.command).isCancel
    let weight = request.command.weight
    count(1, of: account, isCancel: isCancel, weight: weight)
    slots[id] = first + items.count
    items.append(
      Item(
        id: id, account: account, isCancel: isCancel, weight: weight, bytes: encode(request),
        deadline: request.header.deadline,
        tickets: [ticket], since: since, dispatchedAt: nil))
    return .new
  }

  /// Removes a request's item and returns its tickets.
  mutating func remove(_ id: RequestID) -> [UInt64] {
    guard let slot = slots.removeValue(forKey: id) else { return [] }
    guard let item = items[slot - first] else { preconditionFailure("pending slot has no item") }
    items[slot - first] = nil
    count(-item.tickets.count, of: item.account, isCancel: item.isCancel, weight: item.weight)
    trim()
    return item.tickets
  }

  private mutating func count(_ added: Int, of account: AccountID, isCancel: Bool, weight: Int) {
    let change = added * weight
    tickets += added
    load += change
    let old = ticketsOf[account] ?? (0, 0)
    let new = (all: old.all + change, cancels: old.cancels + (isCancel ? change : 0))
    ticketsOf[account] = new.all == 0 ? nil : new
  }

  /// Passes the undispatched items to `take` in order, until it returns `false`.
  mutating func dispatch(_ now: Int64, _ take: (Item) -> Bool) {
    while cursor < first + items.count {
      if let item = items[cursor - first] {
        guard take(item) else { return }
        items[cursor - first]?.dispatchedAt = now
      }
      cursor += 1
    }
  }

  /// Marks all items as undispatched, so that they are sent again.
  mutating func rewind() { cursor = first + head }

  /// Whether any item is waiting to be dispatched.
  var hasUnsent: Bool { cursor < first + items.count }

  /// When the oldest item was last dispatched, or `nil` if there is none or it is undispatched.
  var oldestDispatchTime: Int64? {
    guard head < items.count, cursor > first + head else { return nil }
    return items[head]?.dispatchedAt
  }

  /// Returns the requests that arrived before `moment`, oldest first.
  func older(than moment: Int64) -> [RequestID] {
    var found: [RequestID] = []
    for item in items[head...] {
      guard let item else { continue }
      guard item.since < moment else { break }
      found.append(item.id)
    }
    return found
  }

  /// Returns the requests whose deadline is before `stamp`.
  func expired(at stamp: Int64) -> [RequestID] {
    items[head...].compactMap { item in item.flatMap { stamp > $0.deadline ? $0.id : nil } }
  }

  /// Drops the empty slots at the front.
  private mutating func trim() {
    while head < items.count, items[head] == nil { head += 1 }
    cursor = max(cursor, first + head)
    // Compact only when at least half of the array is empty, to amortise the cost of moving the
    // rest.
    guard head * 2 >= items.count else { return }
    items.removeFirst(head)
    first += head
    head = 0
  }
}
