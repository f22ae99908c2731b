// Exchange+ListLegs: interactions between the legs of an order list.
//
// An OCO pair is intact until one leg trades or triggers, which expires the other (OCO_TRIGGER).
// When the first leg fills, the pending legs are placed; if it closes without filling completely,
// they expire (OTO_PHASE_ONE_EXPIRED). Cancelling a leg cancels its list.
// Invariants: at most one leg of a pair trades. A pair locks the larger of its legs' holds.
// Proceeds (the base that an OPO or OPOCO list has bought) stay locked until the pending legs are
// placed.
// Not here: placing lists (Exchange+Lists) and their pending legs (Exchange+PendingLegs).

import Schema

extension Exchange {
  /// Expires the other leg if the order belongs to an intact OCO pair. Call this before the order
  /// trades or triggers.
  @inline(__always)
  mutating func touchLeg(_ slot: Int32, _ stamp: Int64, _ events: inout EventBatch) {
    let index = book.orders[slot].conditional
    guard index >= 0 else { return }
    let list = book.conditionals[index].list
    if list >= 0, lists[list].isPair { breakPair(list, slot, stamp, &events) }
  }

  private mutating func breakPair(
    _ list: Int32, _ slot: Int32, _ stamp: Int64, _ events: inout EventBatch
  ) {
    let pairAmount = pairHold(list)
    lists[list].phase = .single
    for leg in 0..<3 where lists[list].slots[leg] >= 0 && lists[list].slots[leg] != slot {
      let other = lists[list].slots[leg]
      lists[list].slots[leg] = -1
      end(pending: other, .expired, .ocoTrigger, .empty, stamp, &events)
    }
    let side = book.orders[view: slot].side
    let symbol = book.orders[slot].symbol
    shared.ledger.release(
      book.orders[slot].account, heldAsset(side, symbol), amount: pairAmount - held(slot))
    save(list, stamp)
  }

  /// Returns the shared hold of an intact pair: the larger of the two legs' holds.
  func pairHold(_ list: Int32) -> Int64 {
    var most: Int64 = 0
    for leg in 0..<3 {
      let slot = lists[list].slots[leg]
      guard slot >= 0, let conditional = conditional(slot) else { continue }
      most = max(most, held(alone: slot, conditional))
    }
    return most
  }

  /// Updates an order list and its other legs after one leg has closed.
  mutating func legEnded(
    _ list: Int32, _ leg: Int, _ status: OrderStatus, _ stamp: Int64, _ events: inout EventBatch
  ) {
    lists[list].slots[leg] = -1
    if lists[list].phase == .first, leg == 0 {
      if status == .filled || injector.has(.pendingAnyway) {
        let symbol = lists[list].symbol
        let number = nextQueuePriority(symbol)
        lists[list].phase = .placing
        lists[list].activation = number
        park(list: list)
        save(list, stamp)
        return
      }
      releaseProceeds(list)
      for leg in 0..<3 where lists[list].slots[leg] >= 0 {
        let slot = lists[list].slots[leg]
        lists[list].slots[leg] = -1
        end(pending: slot, .expired, .otoPhaseOneExpired, .empty, stamp, &events)
      }
    }
    if (0..<3).allSatisfy({ lists[list].slots[$0] < 0 }) {
      end(list: list, stamp, &events)
    } else {
      save(list, stamp)
    }
  }

  /// Closes a leg without releasing a hold. The caller handles any locked funds.
  @discardableResult
  mutating func end(
    pending slot: Int32, _ status: OrderStatus, _ reason: ExpiryReason, _ cancelID: ShortText,
    _ stamp: Int64, _ events: inout EventBatch
  ) -> OrderView {
    var view = book.orders[view: slot]
    view.status = status
    view.expiryReason = reason
    view.updatedAt = stamp
    close(slot, side: view.side, stamp)
    events.append(.orderClosed(view, cancelClientOrderID: cancelID))
    return view
  }

  /// Cancels a list and all of its remaining legs. The `reason` decides whether the legs expire instead.
  mutating func cancel(
    list: Int32, _ cancelID: ShortText, reason: ExpiryReason = .none, _ stamp: Int64,
    _ events: inout EventBatch
  ) -> ListCancelled {
    let symbol = lists[list].symbol
    let account = lists[list].account
    if lists[list].phase == .placing { unpark(list: list) }
    releaseProceeds(list)
    let isPair = lists[list].isPair
    let pairAmount = isPair ? pairHold(list) : 0
    var released = false
    var cancelled: [Cancelled] = []
    for leg in 0..<3 where lists[list].slots[leg] >= 0 {
      let slot = lists[list].slots[leg]
      let side = book.orders[view: slot].side
      let amount = isPair ? (released ? 0 : pairAmount) : held(slot)
      released = true
      if amount > 0 { shared.ledger.release(account, heldAsset(side, symbol), amount: amount) }
      lists[list].slots[leg] = -1
      let view = end(
        pending: slot, reason.status, reason, cancelID, stamp, &events)
      cancelled.append(Cancelled(order: view, cancelClientOrderID: cancelID))
    }
    return ListCancelled(list: end(list: list, stamp, &events), orders: cancelled)
  }

  @discardableResult
  private mutating func end(
    list: Int32, _ stamp: Int64, _ events: inout EventBatch
  ) -> OrderListView {
    lists[list].updatedAt = stamp
    let state = lists[list]
    let view = state.view(
      shared.accounts.id(state.account), symbols.states[state.symbol].id, .allDone)
    events.append(.listChanged(view))
    dropRow(list)
    count(lists: -1, state.account, state.symbol)
    lists.remove(list, fingerprint: fingerprint(list: state))
    return view
  }

  mutating func count(lists change: Int32, _ account: AccountIndex, _ symbol: SymbolIndex) {
    let openOrderList = shared.accounts.ensureOpenOrderList(account, symbol)
    shared.accounts.openOrderLists[openOrderList].lists += change
    shared.accounts.states[account].openLists += change
  }

  func fingerprint(list: OrderListState) -> UInt64 {
    ShortText.fingerprint(
      shared.accounts.id(list.account), symbols.states[list.symbol].id, list.text)
  }

  /// Locks the base bought by a list's first leg if the pending legs will sell it. The amount is
  /// net of the fee unless, from `Behaviour.wholeProceeds` on, other free base covers the fee. In a
  /// self-trade it is always net, because the sell order may need that free base.
  mutating func keepProceeds(
    _ slot: Int32, _ bought: Int64, fee: Int64, soldBy seller: AccountIndex
  ) {
    guard let conditional = conditional(slot), conditional.list >= 0, conditional.leg == 0,
      lists[conditional.list].phase == .first, lists[conditional.list].kind.passesProceeds
    else { return }
    let list = conditional.list
    let base = symbols.states[lists[list].symbol].base
    let account = lists[list].account
    let isWhole =
      isAt(Behaviour.wholeProceeds) && seller != account
      && shared.ledger.free(account, base) >= bought
    let amount = isWhole ? bought : bought - fee
    shared.ledger.hold(account, base, amount: amount)
    lists[list].proceeds += amount
    save(list, lists[list].updatedAt)
  }

  mutating func releaseProceeds(_ list: Int32) {
    let amount = lists[list].proceeds
    guard amount > 0 else { return }
    lists[list].proceeds = 0
    shared.ledger.release(
      lists[list].account, symbols.states[lists[list].symbol].base, amount: amount)
  }

  mutating func lockPair(_ list: Int32) {
    let symbol = lists[list].symbol
    for leg in 0..<3 where lists[list].slots[leg] >= 0 {
      let side = book.orders[view: lists[list].slots[leg]].side
      shared.ledger.hold(lists[list].account, heldAsset(side, symbol), amount: pairHold(list))
      return
    }
  }
}
