// WriteThrottle: decides which writes a node admits under overload (admission control and
// load shedding). It also turns a storage backlog into backpressure on clients.
//
// The throttle is local policy. It reads the outcome table, which is the same on every node, so
// nodes need no messages to share the table's capacity. It works in three steps:
//   1. Rate. Writes are not paced until the table is half full or storage falls behind. The cluster
//      may then admit the highest constant rate that the table and storage can sustain.
//   2. Fairness. The node's part of that rate refills a token bucket. The more writes of a class an
//      account has had admitted recently, the fuller the bucket must be for its next one. The
//      heaviest accounts are therefore shed first, and converge to equal rates.
//   3. Reserves. Each admitted order entitles its account to one cancel. Other cancels that would be
//      shed draw on the account's allowance. The last part of each table is closed to orders, and
//      the very last part to all customers.
//
// Table space is measured in slots. An outcome takes one slot, or more if its reply is larger than
// the table's bytes per slot. A flow is the writes of one account in one class. Debt measures how
// far storage has fallen behind.
//
// Invariant: decisions depend only on the arguments of the calls so far.
// Not here: duplicates of recorded or pending writes, which need no slot (Coordinator+Writes).

import Schema
import Wire

/// The admission policy for the writes of one node's clients.
struct WriteThrottle {
  typealias Usage = OutcomeTable.Usage

  /// A write that asks for admission.
  struct Write {
    var account: AccountID
    var kind: WriteClass
    /// The number of items in a batch, and otherwise 1.
    var weight = 1
  }

  /// The writes that are pending on this node.
  struct Backlog {
    var total = 0
    /// The number of accounts that have pending writes.
    var accounts = 0
    /// The pending writes of the requesting account, and the cancels among them.
    var own = 0
    var ownCancels = 0
  }

  /// The recent admissions of one account and class, in thousandths of a slot.
  private struct Flow {
    /// Admissions from the token bucket. Decays with a time constant of `memory` intervals.
    var recent = 0
    /// Admissions from the cancel allowance. Decays with a time constant of `reserveMemory`.
    var reserved = 0
    /// The cancels that the account has earned, one for each admitted order. Capped at `light`.
    var entitled = 0
    /// The interval up to which the decay has been applied.
    var interval = 0
  }

  private struct FlowKey: Hashable {
    var account: AccountID
    var kind: WriteClass

    // Hashing `kind` would hash its name.
    func hash(into hasher: inout Hasher) {
      hasher.combine(account.value &<< 1 | (kind.isCancel ? 1 : 0))
    }
  }

  /// The time between rate updates, in microseconds.
  static let interval: Int64 = 100_000
  /// The storage debt at which admission is slowest. 0 means no debt.
  static let debtMax = 1000
  /// The seconds for which the table retains an outcome with the default receive window.
  static let lifetime = 66
  /// A queue of up to this many pending writes is never considered long.
  static let queueMin = 1024
  /// The most slots that an idle cluster leaves in use. Its next entry removes them all at once.
  private static let idleSlotsMax = 100_000
  /// The cluster's rates at half of `debtMax` and at `debtMax`, in slots per second.
  private static let halfDebtRate = 5000
  private static let fullDebtRate = 500
  /// Rates and credit are kept in thousandths of a slot.
  private static let unit = 1000
  /// The time constants, in intervals, of recent use and of the cancel allowances.
  private static let memory = 16
  private static let reserveMemory = 1024
  /// A flow with less recent use than this (ten writes per second) may overdraw the bucket.
  private static let light = 16 * unit
  /// The most that one write is charged, so that the smallest bucket can pay for it.
  private static let costMax = 16 * unit
  /// Pacing ends after this many intervals without shedding, provided that the outcome table is
  /// less than half full.
  private static let calmIntervals = 30

  var injector = BugInjector<ReplicaBug>()
  /// The state store's debt, from 0 to `debtMax`.
  var storeDebt = 0
  /// The larger of `storeDebt` and the publisher's debt at the last update.
  private(set) var debt = 0
  /// The capacity of the outcome table, in outcomes and reply bytes.
  let slotsMax: Int
  let bytesMax: Int
  private let pendingMax: Int
  private let accountPendingMax: Int
  private var nodes = 1
  private var updatedAt: Int64?
  private var intervals = 0
  /// The last interval in which the token bucket could not pay for a write.
  private var limitedAt = 0
  private var isTablePaced = false
  /// The cluster-wide rate that the table can sustain.
  private var tableRate = 0
  /// This node's rate, or `nil` while writes are not paced.
  private var rate: Int?
  /// The tokens in the token bucket, from `-depth` to `depth`.
  private var credit = 0
  /// The cost of cancels that were admitted because an order had earned them. Later refills of the
  /// token bucket repay it.
  private var owed = 0
  /// The recent admissions of each account and write class. Cleared some time after pacing ends.
  private var flows: [FlowKey: Flow] = [:]
  /// The sum of `reserved` over all flows.
  private var reserved = 0
  /// The slots that this node admitted in the current interval.
  private var admitted = 0
  /// The table's lifetime totals at the last update.
  private var recorded: Usage?
  private var applied: Int?
  /// Moving averages of the slots per second used by this node and by the whole cluster.
  private var localRate = 0
  private var clusterRate = 0

  init(_ settings: ReplicaSettings) {
    pendingMax = settings.pendingMax
    accountPendingMax = settings.pendingMax / settings.accountShare
    slotsMax = settings.duplicatesMax ?? ReplicaSettings.standardDuplicatesMax
    bytesMax = settings.duplicateBytesMax ?? slotsMax * 350
    tableRate = slotsMax / 2 * Self.unit / Self.lifetime
  }

  /// The slots per second that this node admits, or `nil` while writes are not paced.
  var admissionRate: Int? { rate.map { max(1, $0 / Self.unit) } }

  /// Returns whether the table is so full that outcomes must expire even if the cluster is idle.
  func needsExpiry(_ table: Usage) -> Bool { slots(table) >= min(slotsMax / 4, Self.idleSlotsMax) }

  /// Maps `value` to a debt that rises linearly from 0 at `range`'s start to `debtMax` at its end.
  static func debt(_ value: Int, in range: Range<Int>) -> Int {
    guard value > range.lowerBound else { return 0 }
    return value >= range.upperBound ? debtMax : (value - range.lowerBound) * debtMax / range.count
  }

  // MARK: Admission

  /// Returns whether the pending table has capacity for the write.
  func mayQueue(_ write: Write, _ backlog: Backlog) -> Bool {
    if write.kind == .operator { return backlog.total < pendingMax }
    if backlog.total < pendingMax - pendingMax / 4, backlog.own < accountPendingMax,
      !isQueueLong(for: backlog)
    {
      return true
    }
    // Each account may take only a fraction of the remaining capacity, so some is always left.
    let free = pendingMax - pendingMax / 64 - backlog.total
    return write.kind.isCancel && (backlog.ownCancels + write.weight - 1) * 16 < free
  }

  /// Returns whether more than 100 ms of work is pending, and the account has at least an equal
  /// share of it. An account that is alone delays only itself.
  private func isQueueLong(for backlog: Backlog) -> Bool {
    guard backlog.total >= Self.queueMin, backlog.own < backlog.total else { return false }
    let limit = max(Self.queueMin, localRate / Self.unit / 10)
    return backlog.total >= limit && backlog.own * backlog.accounts >= limit
  }

  /// Returns whether to admit a new write, and charges it to its account if so.
  ///
  /// - Parameters:
  ///   - table: The usage of the whole outcome table.
  ///   - own: The account's usage of the table. It is evaluated only while writes are paced.
  ///   - pending: The number of pending writes on this node. Each will need a slot.
  ///   - lacksSpace: Whether disk space is low. Customers may then only cancel.
  mutating func admit(
    _ write: Write, table: Usage, own: @autoclosure () -> Usage, pending: Int, lacksSpace: Bool
  ) -> Bool {
    let used = slots(table) + pending
    // The other nodes probably have as many pending writes as this one.
    if !isTablePaced, used + pending * (nodes - 1) >= slotsMax / 2, !injector.has(.admitsUnpaced) {
      isTablePaced = true
      updateRate()
    }
    guard used < limit(for: write.kind) else { return false }
    if write.kind == .operator || rate == nil && !lacksSpace {
      admitted += write.weight * Self.unit
      return true
    }
    let cost = max(cost(own()), min(write.weight * Self.unit, depth))
    return charge(write, cost: cost, lacksSpace: lacksSpace)
  }

  /// Returns the number of used slots at which a class is rejected, whatever its rate.
  private func limit(for kind: WriteClass) -> Int {
    switch kind {
    case .order, .other: slotsMax - slotsMax / 16
    case .cancel, .massCancel: slotsMax - slotsMax / 64
    case .operator: slotsMax
    }
  }

  /// Pays for a write from the token bucket or the cancel allowance. Returns `false` if neither can.
  private mutating func charge(_ write: Write, cost: Int, lacksSpace: Bool) -> Bool {
    let key = key(write.account, write.kind)
    var flow = flows[key] ?? Flow(interval: intervals)
    // The cap keeps a flow from being locked out for seconds after the rate drops.
    flow.recent = min(Self.decay(flow.recent, intervals - flow.interval, Self.memory), depth)
    flow.reserved = Self.decay(flow.reserved, intervals - flow.interval, Self.reserveMemory)
    flow.interval = intervals
    defer { flows[key] = flow }
    let cancels = min(write.weight * Self.unit, Self.light)
    if flow.entitled >= cancels {
      flow.entitled -= cancels
      flow.recent += cost
      owed += cost
    } else if !lacksSpace, credit - cost >= threshold(flow.recent) {
      flow.recent += cost
      credit -= cost
    } else {
      limitedAt = intervals
      guard write.kind.isCancel, flow.reserved < allowance else { return false }
      flow.reserved += cost
      reserved += cost
    }
    if write.kind == .order { entitleToCancel(write.account, cancels) }
    admitted += cost
    return true
  }

  private mutating func entitleToCancel(_ account: AccountID, _ cancels: Int) {
    let key = key(account, .cancel)
    var flow = flows[key] ?? Flow(interval: intervals)
    flow.entitled = min(flow.entitled + cancels, Self.light)
    flows[key] = flow
  }

  private func key(_ account: AccountID, _ kind: WriteClass) -> FlowKey {
    let isShared = kind.isCancel && injector.has(.sharesCancelReserve)
    return FlowKey(account: isShared ? .operator : account, kind: kind)
  }

  /// Returns the credit that must remain after a flow's write. It rises steeply from `-depth` for an
  /// idle flow to 0 for a light one, so heavy flows never touch the credit that light ones need.
  private func threshold(_ recent: Int) -> Int {
    recent >= Self.light ? recent - Self.light : depth * (recent - Self.light) / Self.light
  }

  /// One flow's cancel allowance. All allowances come from 1/32 of the table. Each is a
  /// fraction of the unused part, so the accounts that exhaust theirs leave some for the others.
  private var allowance: Int {
    let free = slotsMax * Self.unit / 32 / nodes - reserved
    return max(free / 16, min(Self.light, free / 4))
  }

  /// Estimates how many slots an account's next outcome will need, based on its earlier outcomes.
  private func cost(_ own: Usage) -> Int {
    own.count == 0 ? Self.unit : min(slots(own) * Self.unit / own.count, Self.costMax)
  }

  private func slots(_ usage: Usage) -> Int {
    max(usage.count, usage.replyBytes * slotsMax / bytesMax)
  }

  /// The capacity of the token bucket. It holds two seconds' worth of tokens, so that a single flow
  /// can use the whole rate.
  private var depth: Int { max(2 * (rate ?? 0), Self.costMax) }

  /// Applies `steps` intervals of approximately exponential decay with time constant `memory`.
  private static func decay(_ value: Int, _ steps: Int, _ memory: Int) -> Int {
    guard steps < 8 * memory else { return 0 }
    var (value, steps) = (value, steps)
    while steps > 0, value > 0 {
      let stride = min(steps, memory / 16)
      value -= (value * stride + memory - 1) / memory
      steps -= stride
    }
    return value
  }

  // MARK: Rate

  /// Returns whether `update` should be called.
  func isDue(_ now: Int64) -> Bool { updatedAt.map { now - $0 >= Self.interval } ?? true }

  /// Recomputes the rate and refills the token bucket.
  ///
  /// - Parameters:
  ///   - now: The monotonic time in microseconds.
  ///   - recorded: The totals of all outcomes that the table has recorded, including expired ones.
  ///   - applied: The total weight of the commands applied so far. A batch weighs more than its slots.
  ///   - nodes: The number of nodes that accept writes.
  ///   - publisherDebt: The publisher's backlog, from 0 to `debtMax`.
  ///   - expiring: Returns the outcomes that expire in the given second from now, starting at 1.
  mutating func update(
    _ now: Int64, table: Usage, recorded: Usage, applied: Int = 0, nodes: Int, publisherDebt: Int,
    expiring: (Int) -> Usage
  ) {
    let milliseconds = max(1, Int(now - (updatedAt ?? now - Self.interval)) / 1000)
    let before = self.recorded ?? recorded
    // Installing a snapshot replaces the table, so its totals can decrease.
    let added = slots(
      Usage(
        count: max(0, recorded.count - before.count),
        replyBytes: max(0, recorded.replyBytes - before.replyBytes)))
    localRate += (admitted * 1000 / milliseconds - localRate) / Self.memory
    let used = max(added, applied - (self.applied ?? applied))
    self.applied = applied
    clusterRate += (used * Self.unit * 1000 / milliseconds - clusterRate) / Self.memory
    (updatedAt, self.recorded, self.nodes, admitted) = (now, recorded, max(1, nodes), 0)
    intervals += 1
    reserved = Self.decay(reserved, 1, Self.reserveMemory)
    debt = min(max(storeDebt, publisherDebt), Self.debtMax)
    // Keep pacing after a burst's outcomes have expired. Otherwise a sustained flood would cause a
    // new burst every `lifetime` seconds.
    if slots(table) < slotsMax / 2, intervals - limitedAt > Self.calmIntervals {
      isTablePaced = false
    }
    if isTablePaced || needsExpiry(table) { tableRate = sustainableRate(slots(table), expiring) }
    updateRate()
    // Repay in instalments, so that a wave of entitled cancels does not stop all orders.
    let refill = (rate ?? 0) * min(milliseconds, 2000) / 1000
    let repaid = rate == nil ? owed : min(owed, refill * 3 / 4)
    owed -= repaid
    credit = min(credit + refill - repaid, depth)
    // Keep the flows for a while, so that a short pause does not renew the cancel allowances.
    if rate == nil, !flows.isEmpty, intervals - limitedAt > Self.reserveMemory { flows = [:] }
  }

  /// Returns the highest constant rate that keeps the table under 7/8 full for a whole `lifetime`.
  /// If cancels have already filled it further, the rate spreads the slots that orders may still
  /// use over time.
  private func sustainableRate(_ used: Int, _ expiring: (Int) -> Usage) -> Int {
    var free = slotsMax - slotsMax / 8 - used
    var rate = Int.max
    for second in 1...Self.lifetime {
      // Let the table exceed its target for the first few seconds, so that the rate does not
      // jitter.
      if second >= 8 { rate = min(rate, free * Self.unit / second) }
      free += slots(expiring(second))
    }
    return max(rate, (limit(for: .order) - used) * Self.unit / Self.lifetime / 2, 0)
  }

  /// Sets this node's part of the cluster's rate: at least an equal share, and more while the other
  /// nodes leave theirs unused.
  private mutating func updateRate() {
    var total = isTablePaced ? tableRate : .max
    if debt > 0 {
      let storage = Self.fullDebtRate + Self.halfDebtRate * (Self.debtMax - debt) / debt
      total = min(total, storage * Self.unit)
    }
    guard total < .max else {
      rate = nil
      return
    }
    let wasPaced = rate != nil
    rate = min(total, max(total / nodes, localRate + (total - clusterRate) / nodes))
    credit = wasPaced ? min(max(credit, -depth), depth) : depth
  }
}
