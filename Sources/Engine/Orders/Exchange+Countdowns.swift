// Exchange+Countdowns: a dead man's switch that cancels an account's open orders unless it is renewed in
// time. Clients use it for cancel-on-disconnect: a client that loses its connection stops renewing.
//
// An expired countdown cancels the orders placed before its deadline. The first entry whose
// timestamp reaches the deadline does this before applying its requests. If there is too much work
// for one entry, later entries continue it; neither a late renewal nor a new order changes the
// remaining work.
// A session with cancel on disconnect has its own countdown, so that no other session can stop it. It yields to a
// later one, because the client may have moved to that session.
// Invariants: an account has at most one running countdown per symbol and per session, plus one for all symbols.
// One entry cancels at most `countdownCancelsPerEntryMax` orders, counting a list as one, and scans
// a bounded number of symbols.
// Not here: proposing an entry when a countdown expires (Replica).

import Schema
import Wire

/// An account's countdown. Countdowns sort by deadline.
struct Countdown: Comparable {
  var deadline: Int64
  var account: AccountIndex
  /// The symbol index, or `absent` for all symbols.
  var symbol: SymbolIndex
  /// See `SetCountdown.session`.
  var session: UInt64 = 0
  /// The time of the renewal if the countdown yields (`SetCountdown.yields`), and otherwise `nil`.
  var renewedAt: Int64?

  /// The `session` of the countdown that cancels a debtor's orders. No client can set it.
  static let debtSession = UInt64.max

  /// The value of the countdown's row. The key holds all other data.
  var row: [UInt8] {
    guard let renewedAt else { return [1] }
    var writer = ByteWriter(capacity: 9)
    writer.u8(2)
    writer.i64(renewedAt)
    return writer.bytes
  }

  static func < (a: Self, b: Self) -> Bool {
    (a.deadline, a.account, a.symbol, a.session) < (b.deadline, b.account, b.symbol, b.session)
  }
}

/// The countdowns that are running, or have expired with orders still to cancel.
struct Countdowns {
  /// The maximum number of countdowns. There is a limit because each change shifts the later elements of `sorted`.
  static let countMax = 100_000
  /// The maximum number of countdowns per account, so that one account cannot use up `countMax`.
  static let perAccountMax: Int32 = 100

  private var sorted: [Countdown] = []
  private var byAccount: [AccountIndex: [Countdown]] = [:]

  var first: Countdown? { sorted.first }
  var count: Int { sorted.count }

  func first(skipping skipped: Int) -> Countdown? { sorted.dropFirst(skipped).first }

  func hasCapacity(for account: AccountIndex) -> Bool {
    sorted.count < Self.countMax && byAccount[account]?.count ?? 0 < Self.perAccountMax
  }

  /// Returns the countdown that is running at `stamp` and that `new` replaces, if any.
  func replaced(by new: Countdown, at stamp: Int64) -> Countdown? {
    byAccount[new.account]?.first {
      $0.symbol == new.symbol && $0.session == new.session && $0.deadline > stamp
    }
  }

  /// Returns whether the countdown yields to one that was renewed since and expires later. An older one may belong
  /// to a dead session.
  func isOutlasted(_ countdown: Countdown) -> Bool {
    guard let own = countdown.renewedAt, let others = byAccount[countdown.account] else {
      return false
    }
    return others.contains { $0.renewedAt ?? .min >= own && $0.deadline > countdown.deadline }
  }

  /// Returns whether a countdown that covers the symbol has expired within a period, and has not finished.
  func hasExpired(
    _ account: AccountIndex, on symbol: SymbolIndex, after start: Int64, by end: Int64
  ) -> Bool {
    byAccount[account]?.contains {
      ($0.symbol == .absent || $0.symbol == symbol) && $0.deadline > start && $0.deadline <= end
        && !isOutlasted($0)
    } ?? false
  }

  private func index(of countdown: Countdown) -> Int {
    sorted.partitionPoint { $0 < countdown }
  }

  mutating func add(_ countdown: Countdown) {
    sorted.insert(countdown, at: index(of: countdown))
    byAccount[countdown.account, default: []].append(countdown)
  }

  mutating func remove(_ countdown: Countdown) {
    sorted.remove(at: index(of: countdown))
    byAccount[countdown.account]?.removeAll { $0 == countdown }
    if byAccount[countdown.account]?.isEmpty == true { byAccount[countdown.account] = nil }
  }
}

extension Exchange {
  public static let countdownCancelsPerEntryMax = 1_000

  /// The earliest countdown deadline. It is in the past while an expired countdown still has orders
  /// to cancel.
  public var nextCountdown: Int64? { countdowns.first?.deadline }

  /// Cancels the orders of countdowns that have expired by `stamp`.
  ///
  /// - Complexity: O(orders cancelled), plus O(symbols) for each all-symbols countdown.
  mutating func expireCountdowns(_ stamp: Int64, _ events: inout EventBatch) {
    activationsRun = 0
    var (left, waiting) = (countdownCancelsMax, 0)
    while left > 0, var due = countdowns.first(skipping: waiting), due.deadline <= stamp {
      left -= 1
      if due.renewedAt != nil {
        end(due)
        if countdowns.isOutlasted(due) { continue }
        // A session that starts later must not stop the remaining work.
        due.renewedAt = nil
        start(due)
      }
      let deadline = due.deadline
      expireDeferred(of: due.account, on: due.symbol, where: { $0.stamp < deadline })
      // A countdown that waits for the end of a call must not delay the others.
      if cancelOrders(of: due, &left, stamp, &events) { end(due) } else { waiting += 1 }
      funds.noteCredit(to: due.account, shared)
    }
  }

  /// Cancels orders for an expired countdown. Returns whether it has finished.
  private mutating func cancelOrders(
    of due: Countdown, _ left: inout Int, _ stamp: Int64, _ events: inout EventBatch
  ) -> Bool {
    let all = symbols.states.indices
    let isForDebt = due.session == Countdown.debtSession && isAt(Behaviour.books)
    let reason: ExpiryReason =
      isForDebt ? .operatorCanceled : isAt(Behaviour.protectedStops) ? .countdownCanceled : .none
    var (isDone, isHeldByAuction) = (true, false)
    for symbol in due.symbol == .absent ? all : due.symbol..<due.symbol.advanced(by: 1) {
      guard isDone, shared.accounts.states[due.account].openOrders > 0 else { break }
      // Scanning 64 symbols costs about as much as one cancel.
      if symbol.value % 64 == 63 { left -= 1 }
      var slot = shared.accounts.openOrderList(due.account, symbol).head
      guard slot >= 0 else { continue }
      if isUncrossing(symbol) {
        isHeldByAuction = true
        continue
      }
      // Orders are listed oldest first.
      while slot >= 0, book.orders[view: slot].createdAt < due.deadline {
        guard left > 0 else {
          isDone = false
          break
        }
        left -= 1
        if let conditional = conditional(slot), conditional.list >= 0 {
          _ = cancel(list: conditional.list, Self.countdownName, reason: reason, stamp, &events)
        } else {
          _ = end(slot, Self.countdownName, reason: reason, stamp, &events)
        }
        slot = shared.accounts.openOrderList(due.account, symbol).head
      }
      runActivations(symbol, stamp, &events)
      if injector.has(.countdownSkipsSymbols) { break }
    }
    return isDone && !isHeldByAuction
  }

  /// The client id reported for cancels caused by a countdown.
  private static let countdownName = ShortText("countdown") ?? .empty

  mutating func setCountdown(
    _ set: SetCountdown, _ key: KeyID, _ stamp: Int64
  ) throws(Rejection) -> Reply {
    let account = try trader(key, for: set.account, at: stamp)
    guard isAt(set.session == 0 ? Behaviour.countdowns : Behaviour.sessionCountdowns) else {
      throw .behaviourRefused
    }
    guard (0...SetCountdown.durationMax).contains(set.duration),
      set.session == 0 ? !set.yields : set.symbol == nil,
      set.session != Countdown.debtSession || !isAt(Behaviour.books)
    else { throw .invalidDefinition }
    var symbol: SymbolIndex = .absent
    if let id = set.symbol {
      guard let known = symbols.index(of: id) else { throw .symbolUnknown }
      symbol = known
    }
    let new = Countdown(
      deadline: stamp + set.duration, account: account, symbol: symbol, session: set.session,
      renewedAt: set.yields ? stamp : nil)
    let old = countdowns.replaced(by: new, at: stamp)
    guard old != nil || set.duration == 0 || countdowns.hasCapacity(for: account) else {
      throw countdowns.count < Countdowns.countMax ? .limitReached : shared.reached(.countdowns)
    }
    if let old { end(old) }
    if set.duration > 0 { start(new) }
    return .done
  }

  /// Starts a countdown that expires with the next timestamp, so that the cancels are bounded like any countdown's.
  mutating func cancelOrders(ofDebtor account: AccountIndex, _ stamp: Int64) {
    let new = Countdown(
      deadline: stamp + 1, account: account, symbol: .absent, session: Countdown.debtSession)
    if countdowns.replaced(by: new, at: stamp) == nil { start(new) }
  }

  private mutating func start(_ countdown: Countdown) {
    countdowns.add(countdown)
    shared.writer.write(key(countdown), countdown.row, insteadOf: nil)
  }

  private mutating func end(_ countdown: Countdown) {
    countdowns.remove(countdown)
    shared.writer.write(key(countdown), nil, insteadOf: countdown.row)
  }

  // MARK: Rows

  private func key(_ countdown: Countdown) -> [UInt8] {
    let symbol = countdown.symbol == .absent ? 0 : SymbolTable.id(countdown.symbol).value
    return RowKeys.countdown(
      countdown.deadline, shared.accounts.id(countdown.account), symbol, session: countdown.session)
  }

  mutating func loadCountdowns(_ rows: any RowReader) throws {
    try each(rows, RowKind.countdown) { exchange, key, value, _ throws(WireError) in
      var k = ByteReader(key)
      try k.keyStart(RowKind.countdown)
      let deadline = try k.i64()
      let account = AccountID(try k.u64())
      let id = SymbolID(try k.u32())
      let session = k.left > 0 ? try k.u64() : 0
      guard let index = exchange.shared.accounts.index(of: account),
        let symbol = id.value == 0 ? .absent : exchange.symbols.index(of: id)
      else { throw .invalid("countdown row") }
      var v = ByteReader(value)
      let yields = try v.rowVersion(upTo: 2) == 2
      let countdown = Countdown(
        deadline: deadline, account: index, symbol: symbol, session: session,
        renewedAt: session != 0 && yields ? try v.i64() : nil)
      guard key == exchange.key(countdown), value == countdown.row else {
        throw .invalid("countdown row")
      }
      exchange.countdowns.add(countdown)
    }
  }
}
