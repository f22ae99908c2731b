// Exchange+Schedule: changes a symbol's status, on a command or at a scheduled time, and delists symbols.
//
// Invariants: the first entry at or after a scheduled time makes the change, before its requests. An entry expires a
// bounded number of orders, oldest first, and the symbol cannot reopen until later entries have expired the rest.
// Not here: call auctions (Engine/Auctions), proposing an entry when a change is due (Replica).

import Schema

extension Exchange {
  /// The time from which `passTime` has work to do, if any.
  public var nextDeadline: Int64? {
    if hasUnfinishedWork || shared.restore.isPending || funds.books.hasRunningJob { return 0 }
    if funds.sweep != nil || !shared.restoreSteps.releasedDeposits.isEmpty, !isSweepPaused {
      return 0
    }
    let deadline = min(
      nextCountdown ?? .max, symbols.deadline, nextMarkStep, symbols.anchors.deadline)
    return deadline == .max ? nil : deadline
  }

  /// Makes the changes that are due at `stamp`: a pending restore, marks, expired countdowns, delistings, planned
  /// calls, indications, triggered stops, waiting deposits and bank jobs. Call this once per log entry, before its
  /// requests.
  ///
  /// - Complexity: O(1) if nothing is due.
  public mutating func passTime(to stamp: Int64, _ events: inout EventBatch) {
    work.beginEntry()
    if shared.restore.isPending { resumeAfterRestore(stamp, &events) }
    if !shared.restoreSteps.releasedDeposits.isEmpty { continueRelease(stamp, &events) }
    if symbols.anchors.deadline <= stamp { moveAnchors(stamp) }
    if !symbols.lagging.isEmpty { advanceMarks(stamp) }
    if !work.uncrossing.isEmpty { continueUncrossing(stamp, &events) }
    if min(countdowns.first?.deadline ?? .max, symbols.deadline) <= stamp {
      makeDueChanges(stamp, &events)
    }
    if !triggers.backlog.isEmpty, isAt(Behaviour.boundedWork) { continueTriggers(stamp, &events) }
    if funds.sweep != nil { continueSweep(stamp, &events) }
    if funds.books.hasRunningJob { continueBankJob(stamp, &events) }
    if !funds.books.dueDebtors.isEmpty { pursueDebts(stamp, &events) }
    work.allow(work.limits.entry / 2)
  }

  @inline(never)
  private mutating func makeDueChanges(_ stamp: Int64, _ events: inout EventBatch) {
    events.claim()
    // Markets close first, because a cancel can activate orders that trade.
    var budget = countdownCancelsMax
    for symbol in symbols.scheduled
    where symbols.deadline(of: symbol) <= stamp && !isUncrossing(symbol) {
      if isDelisting(symbol, stamp) {
        continueDelisting(symbol, &budget, stamp, &events)
      } else if symbols.states[symbol].status == .auction {
        advanceCall(symbol, stamp, &events)
      } else if let call = symbols[schedule: symbol].auction {
        // The call gets its whole duration even if the cluster was down at its start.
        schedule(CallPeriod(duration: call.ends - call.begins), symbol, stamp, &events)
      }
    }
    expireCountdowns(stamp, &events)
    report(stamp, &events)
  }

  // MARK: Status

  mutating func setSymbolStatus(
    _ set: SetSymbolStatus, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let symbol = symbols.index(of: set.symbol) else { throw .symbolUnknown }
    guard set.status != .auction else { throw .invalidDefinition }
    if symbols.states[symbol].status == set.status, symbols[schedule: symbol].auction == nil {
      return .done
    }
    guard !isDelisting(symbol, stamp) else { throw .delistingUnfinished }
    guard !isUncrossing(symbol) else { throw .auctionUnfinished }
    guard set.status != .trading || symbols.calls[Int(symbol)].count == 0 else {
      throw .auctionRequired
    }
    let wasDelisted = symbols.states[symbol].status == .break
    setStatus(symbol, set.status, &events)
    if wasDelisted, anchorPrice(symbol) == 0 {
      setAnchor(symbol, to: symbols.referencePrice(symbol, at: stamp) ?? 0, stamp)
    }
    followQuotes(symbol, stamp)
    watchQuotes(symbol, stamp)
    resumeActivations(symbol, stamp, &events)
    report(stamp, &events)
    return .done
  }

  /// Sets a symbol's status and its running or planned call, and publishes the symbol.
  mutating func setStatus(
    _ symbol: SymbolIndex, _ status: SymbolStatus, call: CallAuction? = nil,
    _ events: inout EventBatch
  ) {
    let wasDelisted = symbols.states[symbol].status == .break
    if status != .break, losesPrices(symbol) { symbols.restartPrices(symbol) }
    symbols.setStatus(symbol, status)
    symbols[schedule: symbol].auction = call
    if status != .auction { indicate(symbol, nil) }
    if var anchor = symbols[anchor: symbol] {
      if status == .break, !wasDelisted { anchor.price = 0 }
      if call?.cause != .extendedVolatility { anchor.extensions = 0 }
      anchor.uncrossedSince = 0
      symbols[anchor: symbol] = anchor
    }
    if isAt(Behaviour.auctions), wasDelisted != (status == .break) { findPriceRoutes() }
    publishSymbol(symbol, &events)
  }

  /// Returns whether the symbol would reopen without a price. Orders that it has kept need the old one for their bands.
  func losesPrices(_ symbol: SymbolIndex) -> Bool {
    isAt(Behaviour.auctions) && symbols.states[symbol].status == .break
      && !symbols.hasOpenOrders(symbol)
  }

  // MARK: Delisting

  mutating func delist(
    _ delist: DelistSymbol, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard isAt(Behaviour.auctions) else { throw .behaviourRefused }
    guard let symbol = symbols.index(of: delist.symbol) else { throw .symbolUnknown }
    guard (0...MarketSchedule.timeMax).contains(delist.time ?? 0) else { throw .invalidDefinition }
    if let time = delist.time, time <= stamp {
      guard !isUncrossing(symbol) else { throw .auctionUnfinished }
      // The time is stored even if the entry's timestamp is 0.
      symbols[schedule: symbol].delistsAt = max(1, stamp)
      setStatus(symbol, .break, &events)
      let open = openOrderIDs(symbol)
      symbols.expiring[symbol] = open
      var budget = countdownCancelsMax
      continueDelisting(symbol, &budget, stamp, &events)
      report(stamp, &events)
      return .delisted(orders: UInt32(open.count))
    }
    guard !isDelisting(symbol, stamp) else { throw .delistingUnfinished }
    if symbols[schedule: symbol].delistsAt == delist.time ?? 0 { return .done }
    symbols[schedule: symbol].delistsAt = delist.time ?? 0
    publishSymbol(symbol, &events)
    return .done
  }

  /// Returns whether a delisting is due and has not finished.
  func isDelisting(_ symbol: SymbolIndex, _ stamp: Int64) -> Bool {
    let time = symbols[schedule: symbol].delistsAt
    return time != 0 && time <= stamp
  }

  /// Closes the market, and expires up to `budget` orders, counting a list as one.
  private mutating func continueDelisting(
    _ symbol: SymbolIndex, _ budget: inout Int, _ stamp: Int64, _ events: inout EventBatch
  ) {
    if symbols.states[symbol].status != .break || symbols[schedule: symbol].auction != nil {
      setStatus(symbol, .break, &events)
    }
    guard budget > 0 else { return }
    var open = symbols.expiring.removeValue(forKey: symbol) ?? openOrderIDs(symbol)
    while budget > 0, let id = open.popLast() {
      guard let slot = book.orders.find(symbol, id) else { continue }
      budget -= 1
      if let list = conditional(slot)?.list, list >= 0 {
        _ = cancel(list: list, .empty, reason: .exchangeCanceled, stamp, &events)
      } else {
        let record = book.orders[slot]
        shared.ledger.release(record.account, heldAsset(record.side, symbol), amount: held(slot))
        end(pending: slot, .expired, .exchangeCanceled, .empty, stamp, &events)
      }
    }
    if symbols.hasOpenOrders(symbol) {
      symbols.expiring[symbol] = open
    } else {
      symbols[schedule: symbol].delistsAt = 0
      publishSymbol(symbol, &events)
    }
  }

  /// Returns the ids of a symbol's open orders, newest first. O(all open orders).
  private func openOrderIDs(_ symbol: SymbolIndex) -> [OrderID] {
    var ids: [OrderID] = []
    for slot in 0..<book.orders.slotBound
    where book.orders[slot].live && book.orders[slot].symbol == symbol {
      ids.append(book.orders[slot].id)
    }
    return ids.sorted(by: >)
  }
}
