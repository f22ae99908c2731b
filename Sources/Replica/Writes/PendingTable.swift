// PendingTable: the local clients' writes that are waiting for an outcome, in arrival order.
//
// Invariants:
//   * There are at most `limit` tickets in total.
//   * Each request id has one item, and every item is in `slots`.
//   * `ticketsOf` counts the tickets of each account by their commands' weights, and `accounts` counts
//     the accounts that have any.
//   * Items are dispatched (to the leader or the local proposal queue) in order. Those before
//     `cursor` have been dispatched since the last `rewind`.
// Not here: tracking the leader, deciding outcomes (Coordinator), and the share of each account
// (WriteThrottle).

import Schema

struct PendingTable: ~Copyable {
  struct Item {
    var id: RequestID
    var account: AccountID
    var isCancel: Bool
    var weight: Int
    var bytes: ArraySlice<UInt8>
    var deadline: Int64
    var ticket: UInt64
    /// The tickets of later copies. Kept apart from the first, so that most items need no array.
    var laterTickets: [UInt64] = []
    /// When the first ticket arrived, in monotonic microseconds.
    var since: Int64
    /// When the item was last dispatched, in monotonic microseconds.
    var dispatchedAt: Int64?
  }

  /// The result of adding a submission.
  enum Added {
    case new, attached, full
  }

  /// The ticket of a write that the node makes itself. It gets no completion.
  static let noClient = UInt64.max

  let limit: Int
  /// The writes that were already executed. They have no items and are never dispatched.
  var retries: RetryTable
  private var items: [Item?] = []
  /// The slot number of `items[0]`. Slot numbers are never reused.
  private var first = 0
  /// The index of the first non-empty element of `items`.
  private var head = 0
  private var cursor = 0
  private var slots: RequestMap
  private(set) var tickets = 0
  /// The sum of the tickets' weights.
  private var load = 0
  /// The ticket counts of each account, indexed by `AccountID.position`.
  private var ticketsOf: [(all: Int32, cancels: Int32)] = []
  private var accounts = 0

  /// Creates an empty table. One account may have 1/`accountShare` of the retries.
  init(limit: Int, accountShare: Int = 1, seed: UInt64 = 0) {
    self.limit = limit
    retries = RetryTable(limit: limit, accountLimit: limit / accountShare)
    slots = RequestMap(seed: seed)
  }

  /// The number of distinct requests. Each can have several tickets.
  var count: Int { slots.count }

  /// Returns the weighted ticket counts of the whole table and of `account`.
  func backlog(of account: AccountID) -> WriteThrottle.Backlog {
    let own =
      account.position < ticketsOf.count ? ticketsOf[account.position] : (all: 0, cancels: 0)
    return WriteThrottle.Backlog(
      total: load, accounts: accounts, own: Int(own.all), ownCancels: Int(own.cancels))
  }

  func contains(_ id: RequestID) -> Bool { slots[id] != nil }

  func item(_ id: RequestID) -> Item? { slots[id].flatMap { items[$0 - first] } }

  /// Attaches a ticket to the pending item for the same request, or appends a new item.
  mutating func add(_ submission: Submission, of account: AccountID, since: Int64) -> Added {
    let (id, ticket) = (submission.header.requestID, submission.ticket)
    guard tickets < limit else { return .full }
    if let slot = slots[id],
      let (owner, isCancel, weight) = items[slot - first].map({
        ($0.account, $0.isCancel, $0.weight)
      })
    {
      count(1, of: owner, isCancel: isCancel, weight: weight)
      items[slot - first]?.laterTickets.append(ticket)
      return .attached
    }
    let (isCancel, weight) = (submission.kind.isCancel, submission.weight)
    count(1, of: account, isCancel: isCancel, weight: weight)
    slots.insert(id, first + items.count)
    items.append(
      Item(
        id: id, account: account, isCancel: isCancel, weight: weight, bytes: submission.bytes,
        deadline: submission.header.deadline, ticket: ticket, since: since, dispatchedAt: nil))
    return .new
  }

  /// Removes a request's item and calls `body` with each of its tickets.
  mutating func remove(_ id: RequestID, _ body: (UInt64) -> Void) {
    guard let slot = slots.remove(id) else { return }
    guard let item = items[slot - first].take() else {
      preconditionFailure("pending slot has no item")
    }
    count(
      -1 - item.laterTickets.count, of: item.account, isCancel: item.isCancel, weight: item.weight)
    trim()
    if item.ticket != Self.noClient { body(item.ticket) }
    for ticket in item.laterTickets { body(ticket) }
  }

  private mutating func count(_ added: Int, of account: AccountID, isCancel: Bool, weight: Int) {
    let change = added * weight
    let at = account.position
    while ticketsOf.count <= at { ticketsOf.append((0, 0)) }
    if ticketsOf[at].all == 0 { accounts += 1 }
    tickets += added
    load += change
    ticketsOf[at].all += Int32(change)
    if isCancel { ticketsOf[at].cancels += Int32(change) }
    if ticketsOf[at].all == 0 { accounts -= 1 }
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
