// Exchange+Countdowns: a dead man's switch that cancels an account's open orders unless it is renewed in
// time. Clients use it for cancel-on-disconnect: a client that loses its connection stops renewing.
//
// An expired countdown cancels the orders placed before its deadline. The first entry whose
// timestamp reaches the deadline does this before applying its requests. If there is too much work
// for one entry, later entries continue it; neither a late renewal nor a new order changes the
// remaining work.
// Invariants: an account has at most one running countdown per symbol, plus one for all symbols.
// One entry cancels at most `countdownCancelsPerEntryMax` orders, counting a list as one, and scans
// a bounded number of symbols.
// Not here: proposing an entry when a countdown expires (Replica).

import Schema
import Wire

/// An account's countdown. Countdowns sort by deadline.
struct Countdown: Comparable {
  var deadline: Int64
  var account: Int32
  /// The symbol index, or -1 for all symbols.
  var symbol: Int32

  static func < (a: Self, b: Self) -> Bool {
    (a.deadline, a.account, a.symbol) < (b.deadline, b.account, b.symbol)
  }
}

/// The countdowns that are running, or have expired with orders still to cancel.
struct Countdowns {
  /// The maximum number of countdowns. There is a limit because each change shifts the later elements of `sorted`.
  static let countMax = 100_000
  /// The maximum number of countdowns per account, so that one account cannot use up `countMax`.
  static let perAccountMax: Int32 = 100

  private var sorted: [Countdown] = []
  /// The latest deadline of each account and symbol.
  private var deadlines: [UInt64: Int64] = [:]
  /// The number of countdowns per account.
  private var counts: [Int32: Int32] = [:]

  var first: Countdown? { sorted.first }

  func hasCapacity(for account: Int32) -> Bool {
    sorted.count < Self.countMax && counts[account] ?? 0 < Self.perAccountMax
  }

  private static func name(_ account: Int32, _ symbol: Int32) -> UInt64 {
    UInt64(UInt32(bitPattern: account)) << 32 | UInt64(UInt32(bitPattern: symbol))
  }

  /// Returns the countdown that is running at `stamp`, if any.
  func running(_ account: Int32, _ symbol: Int32, at stamp: Int64) -> Countdown? {
    guard let deadline = deadlines[Self.name(account, symbol)], deadline > stamp else { return nil }
    return Countdown(deadline: deadline, account: account, symbol: symbol)
  }

  private func index(of countdown: Countdown) -> Int {
    sorted.partitionPoint { $0 < countdown }
  }

  mutating func add(_ countdown: Countdown) {
    sorted.insert(countdown, at: index(of: countdown))
    deadlines[Self.name(countdown.account, countdown.symbol)] = countdown.deadline
    counts[countdown.account, default: 0] += 1
  }

  mutating func remove(_ countdown: Countdown) {
    sorted.remove(at: index(of: countdown))
    let name = Self.name(countdown.account, countdown.symbol)
    if deadlines[name] == countdown.deadline { deadlines[name] = nil }
    let left = (counts[countdown.account] ?? 1) - 1
    counts[countdown.account] = left > 0 ? left : nil
  }
}

extension Exchange {
  public static let countdownCancelsPerEntryMax = 1_000

  /// The earliest countdown deadline. It is in the past while an expired countdown still has orders
  /// to cancel.
  public var nextCountdown: Int64? { countdowns.first?.deadline }

  /// Cancels the orders of countdowns that have expired by `stamp`. Call this once per log entry,
  /// before applying its requests.
  ///
  /// - Complexity: O(1) if no countdown has expired. Otherwise O(orders cancelled), plus O(symbols)
  ///   for each all-symbols countdown.
  public mutating func passTime(to stamp: Int64, _ events: inout EventBatch) {
    guard let first = countdowns.first, first.deadline <= stamp else { return }
    events.claim()
    activationsRun = 0
    var left = countdownCancelsMax
    while left > 0, let due = countdowns.first, due.deadline <= stamp {
      left -= 1
      if cancelOrders(of: due, &left, stamp, &events) { end(due) }
    }
    report(&events)
  }

  /// Cancels orders for an expired countdown. Returns whether it has finished.
  private mutating func cancelOrders(
    of due: Countdown, _ left: inout Int, _ stamp: Int64, _ events: inout EventBatch
  ) -> Bool {
    let all = 0..<Int32(symbols.states.count)
    var isDone = true
    for symbol in due.symbol < 0 ? all : due.symbol..<due.symbol + 1 {
      guard isDone, shared.accounts.states[due.account].openOrders > 0 else { break }
      // Scanning 64 symbols costs about as much as one cancel.
      if symbol % 64 == 63 { left -= 1 }
      var slot = shared.accounts.openOrderList(due.account, symbol).head
      guard slot >= 0 else { continue }
      // Orders are listed oldest first.
      while slot >= 0, book.orders[view: slot].createdAt < due.deadline {
        guard left > 0 else {
          isDone = false
          break
        }
        left -= 1
        if let conditional = conditional(slot), conditional.list >= 0 {
          _ = cancel(list: conditional.list, Self.countdownName, stamp, &events)
        } else {
          _ = end(slot, Self.countdownName, stamp, &events)
        }
        slot = shared.accounts.openOrderList(due.account, symbol).head
      }
      runActivations(symbol, stamp, &events)
      if injector.has(.countdownSkipsSymbols) { break }
    }
    return isDone
  }

  /// The client id reported for cancels caused by a countdown.
  private static let countdownName = ShortText("countdown") ?? .empty

  mutating func setCountdown(
    _ set: SetCountdown, _ key: KeyID, _ stamp: Int64
  ) throws(Rejection) -> Reply {
    let account = try trader(key, for: set.account, at: stamp)
    guard isAt(Behaviour.countdowns) else { throw .levelRefused }
    guard (0...SetCountdown.durationMax).contains(set.duration) else { throw .invalidDefinition }
    var symbol: Int32 = -1
    if let id = set.symbol {
      guard let known = symbols.index(of: id) else { throw .symbolUnknown }
      symbol = known
    }
    let old = countdowns.running(account, symbol, at: stamp)
    guard old != nil || set.duration == 0 || countdowns.hasCapacity(for: account) else {
      throw .limitReached
    }
    if let old { end(old) }
    guard set.duration > 0 else { return .done }
    let new = Countdown(deadline: stamp + set.duration, account: account, symbol: symbol)
    countdowns.add(new)
    shared.writer.write(row(new), Self.countdownRow, replacing: 0)
    return .done
  }

  private mutating func end(_ countdown: Countdown) {
    countdowns.remove(countdown)
    let key = row(countdown)
    shared.writer.delete(key, hash: RowHash.of(key: key, value: Self.countdownRow))
  }

  // MARK: Rows

  /// The value of every countdown's row. It is only a version byte, because the key holds all the data.
  private static let countdownRow: [UInt8] = [1]

  private func row(_ countdown: Countdown) -> [UInt8] {
    let symbol = countdown.symbol < 0 ? 0 : SymbolTable.id(countdown.symbol).value
    return RowKeys.countdown(countdown.deadline, shared.accounts.id(countdown.account), symbol)
  }

  mutating func loadCountdowns(_ rows: any RowReader) throws {
    try each(rows, RowKind.countdown) { exchange, key, value, _ throws(WireError) in
      var k = ByteReader(key)
      try k.keyStart(RowKind.countdown)
      let deadline = try k.i64()
      let account = AccountID(try k.u64())
      let id = SymbolID(try k.u32())
      try k.finish()
      guard value == Self.countdownRow, let index = exchange.shared.accounts.index(of: account),
        let symbol = id.value == 0 ? -1 : exchange.symbols.index(of: id)
      else { throw .invalid("countdown row") }
      exchange.countdowns.add(Countdown(deadline: deadline, account: index, symbol: symbol))
    }
  }
}
