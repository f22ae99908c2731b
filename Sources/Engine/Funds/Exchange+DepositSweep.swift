// Exchange+DepositSweep: finds the deposits whose wait a command has ended, a bounded number per log entry.
//
// One pass, the sweep, visits the pending deposits from the oldest. A further command widens it and starts it again.
// Invariants: a deposit is judged by the policy, level and holds at its turn, so a wait that has begun again stops its
// credit. A credited deposit is no longer pending, so no pass finds it twice. All progress is in one row.
// Not here: crediting (FundsState+Levels), versions below `Behaviour.sweptDeposits`.

import Schema
import Wire

/// The levels that decide which deposits wait.
struct DepositLevels {
  fileprivate var required: UInt8
  /// The customer whom the command changes.
  fileprivate var customer: (main: AccountIndex, level: UInt8)?
}

extension Exchange {
  /// The visits to deposits that cost one unit of work.
  private static let visitsPerUnit = 4
  /// The credits of one step. Each takes about ten times as long as a match, and every order's entry includes a step.
  private static let creditsMax = 32

  /// Whether the sweep waits until deposits are enabled again. It would otherwise hold each deposit for an operator.
  var isSweepPaused: Bool { funds.sweep != nil && settings.disabledFeatures.contains(.deposits) }

  /// Returns the argument for `endWaits`.
  func depositLevels(before command: UserCommand, _ stamp: Int64) -> DepositLevels {
    var levels = DepositLevels(required: policy.identityChecks.depositLevel)
    if case .setUser(let set) = command, let user = users.table.index(of: set.user),
      let main = shared.customer(users.table[user].account)
    {
      levels.customer = (main, level(of: main, stamp))
    }
    return levels
  }

  /// Continues with the deposits whose wait a user command has ended.
  mutating func endWaits(since before: DepositLevels, _ stamp: Int64, _ events: inout EventBatch) {
    let required = policy.identityChecks.depositLevel
    if required < before.required {
      funds.restartSweep(stamp, &shared) { $0.level = max($0.level, before.required) }
      return beginSweep(stamp, &events)
    }
    // The sweep would no longer recognise this customer by the level.
    guard let (main, old) = before.customer, old < max(required, funds.sweep?.level ?? 0),
      case let new = level(of: main, stamp), new > old, new >= required
    else { return }
    // An entry can hold many of these commands, so each gets only a part of its share.
    guard funds.pendingByAccount.count(of: main) <= work.limits.unfinished / 10 else {
      let id = shared.accounts.id(main)
      return funds.restartSweep(stamp, &shared) { sweep in
        let position = sweep.accounts.partitionPoint { $0 < id }
        if sweep.accounts[position...].first != id { sweep.accounts.insert(id, at: position) }
      }
    }
    let own = funds.pendingByAccount.ids(of: main).compactMap { funds.deposits[$0] }
    let due = own.filter(\.isConfirmed).map(DepositPlace.init).sorted().map(\.id)
    work.spend(due.count)
    funds.resumeDeposits(due, stamp, users, symbols, &shared, &events)
  }

  /// Runs the first share of a sweep within its command, unless the entry's budget is used up.
  mutating func beginSweep(_ stamp: Int64, _ events: inout EventBatch) {
    if hasBudget { continueSweep(stamp, &events) }
  }

  /// Continues with the deposits that a restore has held.
  @inline(never)
  mutating func continueRelease(_ stamp: Int64, _ events: inout EventBatch) {
    if !isAt(Behaviour.sweptDeposits) {
      funds.creditReleasedDeposits(stamp, users, symbols, &shared, &events)
    } else if funds.sweep == nil {
      // The version was raised during the release.
      funds.restartSweep(stamp, &shared) { _ in }
    }
  }

  /// Advances the sweep by the share for unfinished work. Each deposit that has waited is credited, screened or held.
  @inline(never)
  mutating func continueSweep(_ stamp: Int64, _ events: inout EventBatch) {
    guard let sweep = funds.sweep, !isSweepPaused else { return }
    events.claim()
    var (due, visits, next) = ([String](), 0, DepositPlace?.none)
    funds.deposits.byAge.each(from: sweep.next) { place, _ in
      guard place.seenAt <= sweep.until else { return false }
      guard due.count < Self.creditsMax,
        due.count + visits / Self.visitsPerUnit < work.limits.unfinished
      else {
        next = place
        return false
      }
      if let deposit = funds.deposits[place.id], isDue(deposit, in: sweep, stamp) {
        due.append(place.id)
      } else {
        visits += 1
      }
      return true
    }
    work.spend(due.count + visits / Self.visitsPerUnit)
    funds.resumeDeposits(due, stamp, users, symbols, &shared, &events)
    var rest = sweep
    rest.next = next ?? sweep.next
    funds.store(sweep: next == nil ? nil : rest, &shared)
    if next == nil { shared.changeRestoreSteps(&events) { $0.releasedDeposits = [] } }
  }

  /// Returns whether the deposit has waited for a command that the sweep covers, and waits for nothing else.
  private func isDue(_ deposit: Deposit, in sweep: DepositSweep, _ stamp: Int64) -> Bool {
    guard deposit.isConfirmed, !deposit.review.isHeld, deposit.review.state != .screening else {
      return false
    }
    let main = funds.mainAccount(of: deposit.account, shared)
    let (id, level) = (shared.accounts.id(main), level(of: main, stamp))
    guard level >= policy.identityChecks.depositLevel else { return false }
    return level < sweep.level || shared.restoreSteps.releasedDeposits.contains(deposit.network)
      || sweep.accounts[sweep.accounts.partitionPoint { $0 < id }...].first == id
  }

  /// Returns the verification level of the account's owner. An account without one meets every level.
  private func level(of account: AccountIndex, _ stamp: Int64) -> UInt8 {
    users.owner(ofIndex: account, shared)?.level(at: stamp) ?? .max
  }
}

extension FundsState {
  /// Starts the sweep at the oldest deposit. An unfinished one keeps the deposits that it covers.
  mutating func restartSweep(
    _ stamp: Int64, _ shared: inout SharedState, _ widen: (inout DepositSweep) -> Void
  ) {
    var new = sweep ?? DepositSweep()
    (new.next, new.until) = (.start, stamp)
    widen(&new)
    store(sweep: new, &shared)
  }

  fileprivate mutating func store(sweep new: DepositSweep?, _ shared: inout SharedState) {
    shared.writer.write(
      EngineRows.depositSweepKey, new.map { EngineRows.row($0) },
      insteadOf: sweep.map { EngineRows.row($0) })
    sweep = new
  }
}
