// Exchange+Restore: records a restore or forced recovery, and moves every counter past the numbers that were lost.
//
// A restore has two steps. The first entry of the new cluster has no time of its own, so it only records what was kept,
// and starts the holds.
// The first entry with a timestamp starts the epoch, before it does anything else.
// Invariant: no id is issued between the two steps.
// Not here: the epoch's value (Schema's Restore), detecting a restore (Replica), the holds (FundsState+Restore),
// aggregate trade ids (Market).

import Schema
import Wire

extension Exchange {
  /// Raises an older state to the first version that can record a restore.
  package mutating func raiseForRestore(stamp: Int64, _ events: inout EventBatch) {
    if isAt(Behaviour.recordedRestores) { return }
    _ = try? setBehaviour(SetBehaviour(version: Behaviour.recordedRestores), stamp, &events)
  }

  /// Records that the state lacks the old cluster's entries after `lastIndex`, whose timestamp is `stamp`, and holds
  /// the funds. A repeated call keeps the first index.
  package mutating func beginRestore(lastIndex: UInt64, stamp: Int64, _ events: inout EventBatch) {
    guard isAt(Behaviour.recordedRestores), !shared.restore.isPending else { return }
    var restore = shared.restore
    (restore.lastIndex, restore.lastTime, restore.isPending) = (lastIndex, stamp, true)
    store(restore)
    // The new cluster's connectors need not wait for those of the old one.
    funds.custody.removeLeases(&shared.writer)
    let networks = funds.networks.all.map(\.name) + [RestoreSteps.manual]
    shared.changeRestoreSteps(&events) {
      if !$0.isOpen { $0.since = stamp }
      $0.needsAccessReview = true
      $0.hold(networks)
    }
  }

  /// Applies the first entry of a new cluster, which follows `lastIndex`.
  package mutating func applyRestore(
    lastIndex: UInt64, stamp: Int64, mark: RestoreMark? = nil, _ events: inout EventBatch
  ) {
    // A stored log can have a mark without choices at an older version, where it has no effect.
    if let mark, mark.choices != RestoreChoices() { raiseForRestore(stamp: stamp, &events) }
    beginRestore(lastIndex: lastIndex, stamp: stamp, &events)
    guard isAt(Behaviour.recordedRestores) else {
      return funds.holdWaitingDeposits(stamp, users, symbols, &shared, &events)
    }
    guard let mark else { return }
    let old = shared.restoreMark.map { EngineRows.row($0) }
    shared.writer.write(EngineRows.restoreMarkKey, EngineRows.row(mark), insteadOf: old)
    shared.restoreMark = mark
    if mark.choices.isClosed { shared.changeRestoreSteps(&events) { $0.isClosed = true } }
  }

  /// The latest mark, which may be that of an ancestor.
  package var restoreMark: RestoreMark? { shared.restoreMark }

  /// Whether the cluster was restored, and has not served yet.
  package var isRestorePending: Bool { shared.restore.isPending }

  /// Returns whether the key is a customer's, and the exchange is closed to customers.
  @inline(__always)
  package func keepsOut(_ key: KeyID) -> Bool {
    shared.restoreSteps.isClosed && account(of: key) ?? .operator != .operator
  }

  /// Starts the epoch of a pending restore, reports the restore, and then makes the changes that it requires.
  @inline(never)
  mutating func resumeAfterRestore(_ stamp: Int64, _ events: inout EventBatch) {
    var restore = shared.restore
    restore.resume(at: stamp)
    let key = EngineRows.restoreHistoryKey(restore.epoch)
    // The last epoch can repeat.
    if restore.epoch > shared.restore.epoch {
      shared.writer.write(key, EngineRows.row(restore), insteadOf: nil)
    }
    store(restore)
    startEpoch()
    for symbol in symbols.states.indices { skipLostNumbers(symbol) }
    lists.next = max(lists.next, restore.counterBase + 1)
    store(nextExecution: max(shared.nextExecution, restore.firstExecution))
    events.append(.restored(restore))
    let note = AuditNote(
      subject: .nobody, action: AuditRecord.restoreAction,
      details: "lastIndex=\(restore.lastIndex) lastTime=\(restore.lastTime)")
    shared.audit.record(
      note, .node, stamp, after: UInt64(restore.counterBase), &shared.writer, &events)
    // The lost entries may have given any of them to a customer.
    for network in funds.networks.all { funds.retireUnusedAddresses(network.name, &shared) }
    users.finishReappliedErasures(stamp, &funds, &shared, &events)
  }

  /// Counts the execution ids of the current entry, which must be complete. A restored cluster reuses log indexes, so
  /// it cannot derive the ids from them.
  @inline(__always)
  package mutating func numberExecutions(_ events: inout EventBatch) {
    let first = shared.nextExecution
    if first > 0 { store(nextExecution: first + events.numberExecutions(from: first)) }
  }

  /// Moves a symbol's counters past the lost ones. A new symbol needs this too: a lost one may have had its name.
  mutating func skipLostNumbers(_ symbol: SymbolIndex) {
    let base = shared.restore.counterBase
    guard base > 0 else { return }
    let old = symbols.states[symbol].counters
    var new = old
    (new.nextOrder, new.nextTrade) = (max(old.nextOrder, base + 1), max(old.nextTrade, base + 1))
    new.nextPrevented = max(old.nextPrevented, base + 1)
    new.nextExecution = max(old.nextExecution, base + 1)
    new.depthUpdate = max(old.depthUpdate, base)
    symbols.states[symbol].counters = new
    symbols.markCounters(symbol)
    // The anchor would take the skipped ids for trades.
    if var anchor = symbols[anchor: symbol], anchor.firstTrade == old.nextTrade {
      anchor.firstTrade = new.nextTrade
      symbols[anchor: symbol] = anchor
    }
  }

  /// Loads the restore. Accounts, keys and users must already be loaded, and orders must not.
  mutating func loadRestore(_ rows: any RowReader) throws {
    try each(rows, RowKind.restore) { exchange, key, value, _ throws(WireError) in
      switch key {
      case EngineRows.restoreKey:
        exchange.shared.restore = try EngineRows.decodeRestore(value: value)
      case EngineRows.executionKey:
        exchange.shared.nextExecution = try EngineRows.decodeNextExecution(value: value)
      case EngineRows.restoreStepsKey:
        exchange.shared.restoreSteps = try EngineRows.decodeRestoreSteps(value: value)
      case EngineRows.restoreMarkKey:
        exchange.shared.restoreMark = try EngineRows.decodeRestoreMark(value: value)
      default:
        guard key == EngineRows.restoreHistoryKey(try EngineRows.decodeRestore(value: value).epoch)
        else { throw .invalid("restore row") }
      }
    }
    let newest = max(
      shared.accounts.nextAccount.value, shared.accounts.nextKey.value, users.table.nextUser.value)
    guard newest >> SerialID.ordinalBits <= shared.restore.epoch else {
      throw WireError.invalid("restore row")
    }
    startEpoch()
  }

  /// Gives the restore's epoch to all new accounts, keys and users, and updates the tables that write their ids.
  private mutating func startEpoch() {
    shared.accounts.start(epoch: shared.restore.epoch)
    users.table.start(epoch: shared.restore.epoch)
    shared.userIDs = users.table.ids
    book.orders.accountIDs = shared.accounts.accountIDs
    clientIDs.packed.accountIDs = shared.accounts.accountIDs
    tiers.accountIDs = shared.accounts.accountIDs
  }

  private mutating func store(_ restore: Restore) {
    let old = shared.restore == .none ? nil : EngineRows.row(shared.restore)
    shared.writer.write(EngineRows.restoreKey, EngineRows.row(restore), insteadOf: old)
    shared.restore = restore
  }

  @inline(never)
  private mutating func store(nextExecution id: Int64) {
    guard id != shared.nextExecution else { return }
    let old = shared.nextExecution == 0 ? nil : EngineRows.row(nextExecution: shared.nextExecution)
    shared.writer.write(EngineRows.executionKey, EngineRows.row(nextExecution: id), insteadOf: old)
    shared.nextExecution = id
  }
}
