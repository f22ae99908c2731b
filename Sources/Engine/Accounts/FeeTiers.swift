// FeeTiers: counts each main account's trading volume, finds its fee tier and pays maker rebates.
//
// Without a schedule, an order checks one flag and a trade checks two values.
// Invariants: an account has at most 31 days of volume. The cached tier is derived from the schedule
// and the volumes, so it has no row. A rebate never exceeds the taker's commission on the same trade.
// Dictionaries are never iterated.
// Not here: precedence of rates (CommissionTable), conversion (PriceRoutes), inflated prices (VolumeLimit),
// rows (TradingVolume).

import Schema
import Wire

/// The fee schedule and the volumes of all main accounts.
struct FeeTierTable: ~Copyable {
  /// One account's latest volume and cached tier.
  struct Entry {
    /// The account's latest day of trading.
    var latest = DayVolume()
    /// The day and the schedule revision for which `position` was computed.
    var rankedDay: UInt32 = 0
    var rankedRevision: UInt32 = 0
    /// The position of the account's tier, or -1.
    var position: Int32 = -1
  }

  private(set) var stored = StoredFeeSchedule()
  private(set) var isOn = false
  private(set) var routes = PriceRoutes()
  /// A copy of the tiers that the order path can read without reference counting.
  private var tiers = List<FeeTier>()
  private var revision: UInt32 = 0
  /// Indexed by account, and grown on demand.
  private var entries = List<Entry>()
  /// Each account's days of trading before the latest, oldest first.
  private var past: [AccountIndex: [DayVolume]] = [:]
  /// A copy of `AccountTable.accountIDs`.
  var accountIDs = SerialIDs()

  /// Installs a schedule and invalidates all cached tiers.
  mutating func set(_ new: StoredFeeSchedule) {
    stored = new
    isOn = new.schedule != .none
    revision &+= 1
    tiers.removeAll()
    for tier in new.schedule.tiers { tiers.append(tier) }
  }

  mutating func set(_ new: PriceRoutes) { routes = new }

  /// Returns the account's latest day of trading. Its amount is 0 if there is none.
  @inline(__always)
  func latestVolume(_ account: AccountIndex) -> DayVolume {
    Int(account) < entries.count ? entries[Int(account)].latest : DayVolume()
  }

  /// Returns a main account's tier on `today`. The first call of a day computes it.
  @inline(__always)
  mutating func tier(_ account: AccountIndex, on today: UInt32) -> FeeTier? {
    let index = Int(account)
    if index >= entries.count || entries[index].rankedDay != today
      || entries[index].rankedRevision != revision
    {
      rank(account, on: today)
    }
    let position = Int(entries[index].position)
    return position < 0 ? nil : tiers[position]
  }

  @inline(never)
  private mutating func rank(_ account: AccountIndex, on today: UInt32) {
    grow(to: account)
    let latest = entries[Int(account)].latest
    var total = DayVolume(
      amount: DayVolume.total(of: past[account] ?? [], on: today, epoch: stored.epoch))
    if latest.counts(on: today, epoch: stored.epoch) { total.add(latest.amount) }
    entries[Int(account)] = Entry(
      latest: latest, rankedDay: today, rankedRevision: revision,
      position: Int32(stored.schedule.position(for: total.amount) ?? -1))
  }

  /// Adds a positive amount to a main account's volume. The caller must mark the account's order
  /// counts row, which holds the sum.
  @inline(__always)
  mutating func add(
    _ amount: Int64, to account: AccountIndex, on today: UInt32, isWide: Bool,
    _ rows: inout RowWriter
  ) {
    let latest = latestVolume(account)
    if latest.day != today || latest.epoch != stored.epoch { start(today, account, &rows) }
    let room = Int64.max - entries[Int(account)].latest.amount
    if amount > room, isWide { entries[Int(account)].latest.excess += Int128(amount - room) }
    entries[Int(account)].latest.add(amount)
  }

  // Moves the account's latest day to its past days, and drops those that no longer count.
  @inline(never)
  private mutating func start(_ today: UInt32, _ account: AccountIndex, _ rows: inout RowWriter) {
    grow(to: account)
    let latest = entries[Int(account)].latest
    let epoch = stored.epoch
    entries[Int(account)].latest = DayVolume(epoch: epoch, day: today)
    guard latest.amount > 0 else { return }
    let old = past[account]
    let kept = ((old ?? []) + [latest]).filter { $0.counts(on: today, epoch: epoch) }
    let new = kept.isEmpty ? nil : kept
    past[account] = new
    rows.write(
      EngineRows.pastVolumesKey(AccountID(account, accountIDs)),
      new.map(EngineRows.row(pastVolumes:)),
      insteadOf: old.map(EngineRows.row(pastVolumes:)))
  }

  private mutating func grow(to account: AccountIndex) {
    while entries.count <= Int(account) { entries.append(Entry()) }
  }

  mutating func load(latest: DayVolume, _ account: AccountIndex) {
    grow(to: account)
    entries[Int(account)].latest = latest
  }

  mutating func load(past days: [DayVolume], _ account: AccountIndex) { past[account] = days }
}

// MARK: Orders and trades

extension Exchange {
  /// Returns the tier of the account's main account, or `nil` if its volume reaches none.
  @inline(__always)
  mutating func feeTier(of account: AccountID, at stamp: Int64) -> FeeTier? {
    guard let index = shared.accounts.index(of: account) else { return nil }
    return tiers.tier(shared.accounts.main(index), on: DayVolume.day(of: stamp))
  }

  /// Adds a trade's value to the volumes of both main accounts. Call this before the trade changes
  /// the reference price.
  mutating func countVolume(
    _ taker: AccountIndex, _ maker: Int32, _ price: Int64, _ quantity: Int64, _ quote: Int64,
    _ fees: TradeFees, _ stamp: Int64
  ) {
    let taking = shared.accounts.main(taker)
    let making = shared.accounts.main(book.orders[maker].account)
    if areRelated(taker, book.orders[maker].account), !injector.has(.ownVolumeCounted) { return }
    let symbol = book.orders[maker].symbol
    let worth =
      symbols.states[symbol].quote == tiers.routes.asset
      ? (quote, true)
      : share(Amounts.rateUnit, ofTrade: symbol, quantity, quote, in: tiers.routes, stamp)
        .map { (Int64($0.exact / Int128(Amounts.rateUnit)), $0.isOfQuote) }
    guard let (whole, isOfQuote) = worth else { return }
    let today = DayVolume.day(of: stamp)
    let value =
      isAt(Behaviour.paidVolume) ? paid(of: whole, isOfQuote, symbol, price, fees, today) : whole
    guard value > 0 else { return }
    let isWide = isAt(Behaviour.wideVolumes)
    tiers.add(value, to: taking, on: today, isWide: isWide, &shared.writer)
    tiers.add(value, to: making, on: today, isWide: isWide, &shared.writer)
    shared.accounts.markWindows(taking)
    shared.accounts.markWindows(making)
  }

  /// Returns the part of a trade's value for which commission was paid in proportion.
  private mutating func paid(
    of value: Int64, _ isOfQuote: Bool, _ symbol: SymbolIndex, _ price: Int64, _ fees: TradeFees,
    _ today: UInt32
  ) -> Int64 {
    guard fees.earns() else { return 0 }
    var limit = symbols.states[symbol].counters.volumeLimit
    defer { symbols.states[symbol].counters.volumeLimit = limit }
    limit.advance(to: today, epoch: tiers.stored.epoch)
    guard fees.earns(except: isOfQuote ? symbols.states[symbol].base : symbols.states[symbol].quote)
    else {
      return limit.spend(value, price: price, isValuedByQuote: isOfQuote)
    }
    limit.earn(value)
    return value
  }

  /// Returns whether two accounts share a main account or a trade group.
  @inline(__always)
  func areRelated(_ a: AccountIndex, _ b: AccountIndex) -> Bool {
    shared.accounts.main(a) == shared.accounts.main(b) || shareGroup(a, b)
  }

  // A sub-account's volume goes to its main account, so it belongs to that account's group as well.
  @inline(__always)
  private func shareGroup(_ a: AccountIndex, _ b: AccountIndex) -> Bool {
    let own = shared.accounts.states[b].tradeGroup
    let main = shared.accounts.states[shared.accounts.main(b)].tradeGroup
    if own == .none, main == .none { return false }
    let first = shared.accounts.states[a].tradeGroup
    let second = shared.accounts.states[shared.accounts.main(a)].tradeGroup
    return (first != .none && (first == own || first == main))
      || (second != .none && (second == own || second == main))
  }

  /// Pays the maker its share of the commission that the fee account has just received from the
  /// taker, and reports it as a negative commission.
  mutating func payRebate(to maker: Int32, _ fees: inout TradeFees) {
    let rebate = Amounts.rebate(
      from: fees.taker, rate: book.orders[detail: maker].rebateRate, takerRate: fees.takerRate)
    // Injected bugs can leave the fee account without the commission.
    guard rebate > 0, !injector.has(.feeLost), !injector.has(.discountUntaken) else { return }
    fees.maker = -rebate
    fees.makerAsset = fees.takerAsset
    if injector.has(.rebateUnpaid) { return }
    shared.ledger.transfer(
      fees.takerAsset, from: AccountTable.fees, to: book.orders[maker].account, amount: rebate)
  }
}

// MARK: The schedule

extension Exchange {
  mutating func setFeeSchedule(
    _ schedule: FeeSchedule, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    try check(schedule)
    var stored = tiers.stored
    if stored.schedule == schedule { return .done }
    stored.replace(with: schedule)
    tiers.set(stored)
    shared.feeScheduleHash = shared.writer.write(
      EngineRows.feeScheduleKey, EngineRows.row(stored), replacing: shared.feeScheduleHash)
    openFeeTiers()
    events.append(.feeScheduleChanged(schedule))
    return .done
  }

  private func check(_ schedule: FeeSchedule) throws(Rejection) {
    guard isAt(Behaviour.feeTiers) else { throw .behaviourRefused }
    guard schedule.problem == nil else { throw .invalidDefinition }
    guard schedule == .none || symbols.asset(schedule.asset) != nil else { throw .assetUnknown }
    for symbol in schedule.symbols where symbols.index(of: symbol) == nil { throw .symbolUnknown }
  }

  /// Derives the symbols' flags and the price routes. Call this after the schedule or the list of
  /// symbols has changed.
  mutating func openFeeTiers() {
    guard shared.feeScheduleHash != 0 else { return }
    let schedule = tiers.stored.schedule
    for index in symbols.states.indices {
      symbols.states[index].usesTiers = schedule.covers(SymbolTable.id(index))
    }
    if let asset = symbols.asset(schedule.asset) { tiers.set(priceRoutes(to: asset)) }
  }

  /// Loads the schedule and the past volumes. The latest volumes are loaded with the order counts.
  mutating func loadFeeTiers(_ rows: any RowReader) throws {
    try each(rows, RowKind.feeSchedule) { exchange, _, value, hash throws(WireError) in
      let stored = try EngineRows.decodeFeeSchedule(value: value)
      guard stored.epoch > 0, (try? exchange.check(stored.schedule)) != nil else {
        throw .invalid("fee schedule row")
      }
      exchange.tiers.set(stored)
      exchange.shared.feeScheduleHash = hash
    }
    openFeeTiers()
    try each(rows, RowKind.pastVolumes) { exchange, key, value, _ throws(WireError) in
      let account = AccountID(try RowKeys.id64(key, RowKind.pastVolumes))
      guard let index = exchange.shared.accounts.index(of: account) else {
        throw .invalid("volume row")
      }
      exchange.tiers.load(past: try EngineRows.decodePastVolumes(value), index)
    }
  }
}
