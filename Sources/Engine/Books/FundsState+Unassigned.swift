// FundsState+Unassigned: keeps the list of unassigned items, and takes the connectors' reports of them.
//
// Invariants: a transfer is an item or a deposit, never both. Each change of the counted amount is a movement of
// `AccountID.unassigned`, so the journal follows the list.
// Not here: settling an item (Exchange+Destinations).

import Schema

extension FundsState {
  /// Adds, changes or removes an item.
  mutating func store(
    item new: UnassignedItem?, _ id: String, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    let old = books.item(id)
    books.set(item: new, id, &shared.writer)
    guard let asset = (new ?? old)?.transfer.asset,
      case let change = (new?.counted ?? 0) - (old?.counted ?? 0), change != 0
    else { return }
    emitMovement(.unassigned, asset, change, id, stamp, &events)
  }

  /// Removes the connector's item that has become this deposit.
  mutating func unlist(_ deposit: Deposit, _ shared: inout SharedState, _ events: inout EventBatch)
  {
    guard books.itemCount > 0 else { return }
    let transfer = OutsideTransfer(
      asset: deposit.asset, network: deposit.network, transaction: deposit.transaction,
      output: deposit.output, amount: deposit.amount)
    guard let item = books.reportedItem(transfer) else { return }
    store(item: nil, item.id, deposit.updatedAt, &shared, &events)
  }

  /// Returns whether an incoming transfer is already a deposit, in any state.
  func isDeposit(_ transfer: OutsideTransfer) -> Bool {
    var probe = Deposit(
      transaction: transfer.transaction, output: transfer.output, on: transfer.network,
      FundsRecord(account: .operator, asset: transfer.asset, amount: transfer.amount))
    probe.hasExactID = networks[transfer.asset, transfer.network]?.isBank == true
    let key = DepositIndex.key(of: probe)
    return depositIndex.settled(key) != nil || !depositIndex.pending(key).isEmpty
      || deposits[transfer.id] != nil || movements.contains(.deposit, transfer.id)
  }

  /// Takes a connector's report. The reply is `Reply.funds` with the listed amount, and `repeated` if nothing changed.
  mutating func report(
    _ reported: UnassignedItem, isGone: Bool, _ stamp: Int64, _ symbols: borrowing SymbolTable,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let transfer = reported.transfer
    guard networks[transfer.asset, transfer.network] != nil else { throw .networkClosed }
    guard transfer.amount != 0 else { throw .amountInvalid }
    guard reported.reason == .reported, reported.details.isEmpty,
      Names.isPrintable(transfer.transaction, 1...CommandCodec.Limit.address),
      Names.isPrintable(transfer.address, 0...CommandCodec.Limit.address),
      Names.isPrintable(transfer.tag, 0...CommandCodec.Limit.address)
    else { throw .invalidDefinition }
    let old = books.reportedItem(transfer)
    guard old == nil || old?.transfer.asset == transfer.asset else { throw .depositDiffers }
    var new = isGone ? nil : reported
    if let old {
      // A part of an outgoing item may be settled already.
      if transfer.amount < 0 { new?.transfer.amount = old.transfer.amount }
      new?.transfer.transaction = old.transfer.transaction
    } else if isInBooks(transfer) {
      new = nil
    } else if new != nil, books.itemCount >= UnassignedItem.countMax {
      throw shared.reached(.unassignedItems)
    }
    new?.listedAt = old?.listedAt ?? stamp
    if new != old, let id = (old ?? new)?.id { store(item: new, id, stamp, &shared, &events) }
    return .funds(free: new?.transfer.amount ?? 0, repeated: new == old)
  }

  /// Returns whether a reported transfer needs no item, because it is settled, or because a statement will show it.
  private func isInBooks(_ transfer: OutsideTransfer) -> Bool {
    if books.wasClosed(transfer) || books.account(BankName(transfer.asset, transfer.network)) != nil
    {
      return true
    }
    return transfer.amount > 0 && isDeposit(transfer)
  }

  /// Rejects a booking by hand whose id is that of an item, or of its transaction.
  func checkNotListed(_ id: String, _ asset: AssetID, isOutgoing: Bool) throws(Rejection) {
    guard books.item(id) == nil, !books.lists(transaction: id, asset, isOutgoing: isOutgoing) else {
      throw .listedAsUnassigned
    }
  }
}
