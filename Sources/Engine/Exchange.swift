// Exchange: the matching engine, as a replicated state machine. It applies commands in log order and produces replies,
// events and changed rows.
//
// Invariants: `apply` returns a reply for every decodable command and never traps. Its result
// depends only on the state, the command and the timestamp. It validates a command fully before
// changing anything, so a rejection leaves the state unchanged, except that an engine fault halts
// the symbol (Exchange+Quarantine). All state can be rebuilt from rows.
// Not here: duplicate detection, deadlines and log encoding (Replica), names and JSON (the API layer).

import Schema
import Wire

/// A deterministic spot exchange: accounts, balances, symbols and order books.
public struct Exchange: ~Copyable {
  /// The maximum number of open orders across all accounts.
  public static let openOrdersMax = 8_000_000

  /// The maximum number of fills listed in a reply. Further trades still execute, and appear in the
  /// trade history.
  public static let fillsPerReplyMax = 10_000

  /// Accounts, balances, settings, the audit log and pending rows.
  var shared: SharedState
  var users = UserState()
  var funds = FundsState()
  var symbols = SymbolTable()
  var book = Book()
  var clientIDs: ClientIDs
  var lists = OrderListTable()
  var triggers = TriggerTable()
  var work = WorkBudget()
  var deferred = DeferredRequests()
  /// The current order's fills, for its reply.
  var fills = List<Fill>()
  /// The current order's prevented matches, for its reply.
  var preventions = List<Prevention>()
  var genesis: GenesisMark?
  /// The behaviour version, feature switches and exchange-wide limits.
  @inline(__always)
  public var settings: ExchangeSettings { shared.settings }
  /// The newest behaviour version that this instance applies. Set it below `Behaviour.newest` to
  /// emulate an older binary.
  public var newestBehaviour = Behaviour.newest
  var commissions = CommissionTable()
  var discount = DiscountTable()
  var tiers = FeeTierTable()
  var countdowns = Countdowns()
  /// The policy for sign-up, authentication, approvals and retention.
  public var policy: UserPolicy { users.policy }
  /// The current public notice, if any.
  public var notice: VenueNotice? { users.notice }
  /// The maximum number of orders that countdowns cancel, and that delistings expire, in one log entry. Only tests
  /// lower it.
  package var countdownCancelsMax = Exchange.countdownCancelsPerEntryMax
  /// The number of triggered or pending orders that the current command has activated, and the limit on that
  /// number below `Behaviour.boundedWork`. Only tests lower the limit.
  var activationsRun = 0
  package var activationsMax = Exchange.activationsPerCommandMax
  /// The bugs injected by a test. Empty in production.
  package var injector = BugInjector<EngineBug>() {
    didSet { shared.inject(injector) }
  }
  package var injectedSymbol = SymbolID(0)
  var countersHash: UInt128 = 0
  var countersWritten: UInt64 = 1
  var listsWritten: Int64 = 1
  /// The hashes of the definition rows. Account and key hashes are recomputed on demand.
  var genesisHash: UInt128 = 0
  var settingsHash: UInt128 = 0
  var assetHashes: [UInt128] = []
  var symbolHashes: [UInt128] = []

  /// The sum of the hashes of all logical rows, mod 2^128. Valid after `collectRows`.
  public var stateHash: UInt128 { shared.writer.stateHash }

  /// Creates an empty exchange.
  ///
  /// - Parameters:
  ///   - horizon: The retention of closed client order ids. It must be the same on every node.
  ///   - accounts: An empty register, which the exchange fills with accounts and keys.
  public init(horizon: ClientIDHorizon = .standard, accounts: AccountRegister = AccountRegister()) {
    shared = SharedState(accounts)
    clientIDs = ClientIDs(horizon: horizon)
  }

  /// Applies one request and appends the reply, encoded by `ReplyCodec` at `stamp`, to `reply`.
  ///
  /// `stamp` is in microseconds since 1970 and must never decrease. Events are appended to the
  /// current entry of `events`. A rejected command has no events of its own, but may run
  /// activations left over from earlier commands.
  ///
  /// This method checks the key, its account and its permissions. The caller (Replica) must check
  /// for duplicates and deadlines.
  ///
  /// - Complexity: O(trades) for an order, O(orders) for a cancel-all and O(1) otherwise, plus the
  ///   price levels touched.
  public mutating func apply(
    _ request: Request, stamp: Int64, _ events: inout EventBatch, reply: inout PackedBytes
  ) {
    work.beginEntry()
    apply(inEntry: request, stamp: stamp, &events, reply: &reply)
  }

  /// Applies a request within the budget of the entry that `passTime` has begun.
  package mutating func apply(
    inEntry request: Request, stamp: Int64, _ events: inout EventBatch, reply: inout PackedBytes
  ) {
    beginCommand(&events)
    do {
      try dispatch(request, stamp, &events, &reply)
    } catch {
      if activationsRun > 0 { report(stamp, &events) }
      if error == .engineFault { quarantine(request.command, &events) }
      ReplyCodec.pack(rejected: error, into: &reply)
    }
  }

  /// Applies the request at `position` in a batch without constructing a `Request`. Call `passTime` before each batch.
  public mutating func apply(
    _ batch: borrowing RequestBatch, at position: Int, stamp: Int64, _ events: inout EventBatch,
    reply: inout PackedBytes
  ) {
    beginCommand(&events)
    let item = batch.items[position]
    let key = item.header.key
    let index = Int(item.index)
    do throws(Rejection) {
      switch item.column {
      case .place:
        try dispatch(
          batch.orders[index], batch.fingerprints[index], key, stamp, &events, &reply)
      case .cancel: try dispatch(batch.cancels[index], key, stamp, &events, &reply)
      case .other: try dispatch(batch[position], stamp, &events, &reply)
      }
    } catch {
      if activationsRun > 0 { report(stamp, &events) }
      if error == .engineFault { quarantine(batch.command(position), &events) }
      ReplyCodec.pack(rejected: error, into: &reply)
    }
  }

  /// Applies one request and returns the decoded reply. See `apply(_:stamp:_:reply:)`.
  public mutating func apply(_ request: Request, stamp: Int64, _ events: inout EventBatch) -> Reply
  {
    work.beginEntry()
    return apply(inEntry: request, stamp: stamp, &events)
  }

  /// Applies a request within the current entry's budget, and returns the decoded reply.
  package mutating func apply(inEntry request: Request, stamp: Int64, _ events: inout EventBatch)
    -> Reply
  {
    var bytes = PackedBytes()
    apply(inEntry: request, stamp: stamp, &events, reply: &bytes)
    return Self.decoded(bytes[0..<bytes.count], at: stamp)
  }

  static func decoded(_ reply: [UInt8], at stamp: Int64) -> Reply {
    do throws(WireError) {
      return try ReplyCodec.decode(reply, at: stamp)
    } catch {
      preconditionFailure("cannot decode the engine's own reply: \(error)")
    }
  }

  private mutating func dispatch(
    _ request: Request, _ stamp: Int64, _ events: inout EventBatch, _ reply: inout PackedBytes
  ) throws(Rejection) {
    let key = request.header.key
    switch request.command {
    case .placeOrder(let order):
      let fingerprint = ShortText.fingerprint(order.account, order.symbol, order.clientOrderID)
      try dispatch(order, fingerprint, key, stamp, &events, &reply)
    case .cancelOrder(let cancel): try dispatch(cancel, key, stamp, &events, &reply)
    case .cancelAllOrders(let cancel):
      let account = try canceller(key, for: cancel.account, at: stamp)
      let cancelled = try cancelAll(
        cancel, reason: cancelReason(key, stamp), account, stamp, &events)
      ReplyCodec.pack(cancelled, at: stamp, into: &reply)
      if !key.isPlain { recordCancel(request.command, key, stamp, &events) }
    case .cancelReplace, .amendOrder, .placeOrderList, .cancelOrderList:
      let result = try dispatch(conditional: request.command, key, stamp, &events)
      ReplyCodec.pack(result, at: stamp, into: &reply)
    case .batchOrders(let batch): try run(batch, key, stamp, &events, &reply)
    case .setCountdown(let set):
      ReplyCodec.pack(try setCountdown(set, key, stamp), at: stamp, into: &reply)
    case .endListening(let end):
      ReplyCodec.pack(try endListening(end, key, stamp, &events), at: stamp, into: &reply)
    default:
      ReplyCodec.pack(
        try perform(request.command, key, stamp, &events), at: stamp, into: &reply)
    }
  }

  private mutating func dispatch(
    _ order: PlaceOrder, _ fingerprint: UInt64, _ key: KeyID, _ stamp: Int64,
    _ events: inout EventBatch, _ reply: inout PackedBytes
  ) throws(Rejection) {
    let account = try unlockedTrader(key, for: order.account, at: stamp)
    beginOrder(on: order.symbol, stamp, &events)
    var view = OrderView.blank
    let placed = try place(order, fingerprint, account, stamp, &events, into: &view)
    ReplyCodec.pack(
      placed: &view, isPlain: placed.isPlain, placed.counts, fills, preventions, at: stamp,
      into: &reply)
  }

  mutating func dispatch(
    _ cancel: CancelOrder, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch,
    _ reply: inout PackedBytes
  ) throws(Rejection) {
    let account = try canceller(key, for: cancel.account, at: stamp)
    let slot = try find(cancel, account)
    let reason = cancelReason(key, stamp)
    if book.orders[slot].conditional < 0 {
      let symbol = book.orders[slot].symbol
      var view = book.orders.view(slot)
      let isPlain = book.orders.isPlain(slot, view)
      end(slot, &view, cancel.cancelClientOrderID, reason: reason, stamp, &events)
      runActivations(symbol, stamp, &events)
      report(stamp, &events)
      ReplyCodec.pack(
        cancelled: &view, isPlain: isPlain, cancel.cancelClientOrderID, at: stamp, into: &reply)
    } else {
      ReplyCodec.pack(
        self.cancel(conditional: slot, cancel, reason: reason, stamp, &events), at: stamp,
        into: &reply)
    }
    if !key.isPlain { recordCancel(.cancelOrder(cancel), key, stamp, &events) }
  }

  private mutating func dispatch(
    conditional command: Command, _ key: KeyID, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    switch command {
    case .cancelReplace(let replace):
      let account = try unlockedTrader(key, for: replace.cancel.account, at: stamp)
      beginOrder(on: replace.order.symbol, stamp, &events)
      return try self.replace(replace, account, stamp, &events)
    case .amendOrder(let amend):
      let account = try unlockedTrader(key, for: amend.account, at: stamp)
      return .amended(try self.amend(amend, account, stamp, &events))
    case .placeOrderList(let list):
      let account = try unlockedTrader(key, for: list.account, at: stamp)
      beginOrder(on: list.symbol, stamp, &events)
      return .listPlaced(try place(list, account, stamp, &events))
    case .cancelOrderList(let cancel):
      let account = try canceller(key, for: cancel.account, at: stamp)
      let cancelled = try self.cancel(
        cancel, reason: cancelReason(key, stamp), account, stamp, &events)
      if !key.isPlain { recordCancel(command, key, stamp, &events) }
      return .cancelledList(cancelled)
    default: throw .permissionMissing
    }
  }

  // Checks that `key` may trade for `account` and returns the account's index. The admin key cannot
  // trade.
  func trader(
    _ key: KeyID, for account: AccountID, at stamp: Int64
  ) throws(Rejection) -> AccountIndex {
    guard key != .admin else { throw .permissionMissing }
    let state = try users.activeKeyState(key, stamp, shared)
    guard shared.accounts.id(state.account) == account, state.permissions.contains(.trade) else {
      throw .permissionMissing
    }
    return state.account
  }

  /// Checks that the key may place orders for the account, and returns the account's index. Unlike `trader`,
  /// it rejects a locked or unverified account, which may only cancel.
  @inline(__always)
  func unlockedTrader(
    _ key: KeyID, for account: AccountID, at stamp: Int64
  ) throws(Rejection) -> AccountIndex {
    let index = try trader(key, for: account, at: stamp)
    guard !shared.accounts.isLocked(index) || injector.has(.lockIgnored) else {
      throw .userStateRefused
    }
    if users.policy.identityChecks.tradeLevel > 0, lacksTradeLevel(index, stamp) {
      throw .verificationMissing
    }
    return index
  }

  func lacksTradeLevel(_ account: AccountIndex, _ stamp: Int64) -> Bool {
    guard let owner = users.owner(ofIndex: account, shared) else { return false }
    return users.policy.identityChecks.blocksTrading(of: owner, at: stamp)
  }

  /// Checks that the key may cancel the account's orders, and returns the account's index. Unlike `trader`,
  /// it lets operators act for any account.
  @inline(__always)
  func canceller(
    _ key: KeyID, for account: AccountID, at stamp: Int64
  ) throws(Rejection) -> AccountIndex {
    if key.isPlain { return try trader(key, for: account, at: stamp) }
    return try canceller(user: key, for: account, at: stamp)
  }

  /// Returns the key with this id, or `nil`. O(1).
  public func key(_ id: KeyID) -> KeyInfo? { shared.accounts.key(id) }

  /// The id that the next account will receive. All existing ids are lower.
  public var nextAccount: AccountID { shared.accounts.nextAccount }

  /// Returns the account of a key or session, or `nil` if it is unknown. O(1).
  public func account(of key: KeyID) -> AccountID? {
    if let state = shared.accounts.keyState(key) { return shared.accounts.id(state.account) }
    return users.account(ofSession: key)
  }

  /// The number of open orders across all accounts.
  public var openOrders: Int { book.orders.used }

  /// The identity of the cluster, or `nil` before the genesis command.
  public var genesisMark: GenesisMark? { genesis }

  /// The number and hash of the newest audit record. Both are zero if the log is empty.
  public var trailHead: (number: UInt64, hash: [UInt8]) { (shared.audit.number, shared.audit.hash) }

  /// The total number of funds movements ever booked, limited by `policy.movementsMax`.
  public var movementsCount: Int { funds.movements.count }

  /// Emits an event for each level and balance that the command changed, and clears both change
  /// lists.
  mutating func report(_ stamp: Int64, _ events: inout EventBatch) {
    for i in 0..<book.touched.count {
      let change = book.untouch(i)
      if injector.has(.emptyLevelUnreported), change.quantity == 0 { continue }
      symbols.states[change.symbol].counters.depthUpdate += 1
      symbols.markCounters(change.symbol)
      events.noteLevel(
        LevelChange(
          symbol: symbols.states[change.symbol].id, side: change.side, price: change.price,
          quantity: change.quantity,
          updateID: symbols.states[change.symbol].counters.depthUpdate))
      if symbols.states[change.symbol].isProtected { watchQuotes(change.symbol, stamp) }
    }
    book.endTouched()
    shared.reportBalances(&events)
  }
}
