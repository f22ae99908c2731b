// Exchange+Collect: encodes the rows that commands changed and updates the state hash.
//
// A record is encoded once per collection, however often it changed.
// Invariants: after a collection, the state hash is the sum of all row hashes, and the batch brings
// the previously stored rows up to date. The hash does not depend on when collections happen.
// Not here: layouts (RowKeys, RowValues).

import Schema
import Wire

extension Exchange {
  /// Appends the rows that changed since the last call and updates `stateHash`.
  ///
  /// - Complexity: O(changed rows).
  public mutating func collectRows(into batch: inout RowBatch) {
    collectAnchors()
    batch.take(&shared.writer.batch)
    collectBalances(&batch)
    collectOrders(&batch)
    collectWindows(&batch)
    collectSymbols(&batch)
    collectClosedIDs(&batch)
  }

  // Adds a frequently changing row to the batch and returns its hash.
  @inline(__always)
  private mutating func put(
    _ batch: inout RowBatch, replacing old: UInt128, extraBytes: Int = 0,
    key: (inout Packer) -> Void, value: (inout Packer) -> Void
  ) -> UInt128 {
    let hash = batch.put(
      atMost: RowKeys.bytesMax + RowValues.hotBytesMax + extraBytes, key: key, value: value)
    shared.writer.stateHash = shared.writer.stateHash &- old &+ hash
    return hash
  }

  private mutating func collectBalances(_ batch: inout RowBatch) {
    for i in 0..<shared.ledger.dirty.count {
      let name = shared.ledger.dirty[i]
      let balance = shared.ledger.balance(name.account, name.asset)
      let old = balance.tag.hash
      let account = shared.accounts.id(name.account).value
      if balance.free != 0 || balance.locked != 0 {
        let hash = put(
          &batch, replacing: old, key: { $0.key(RowKind.balance, account, name.asset.value) },
          value: { RowValues.balance(free: balance.free, locked: balance.locked, into: &$0) })
        shared.ledger.clean(name, hash: hash)
      } else {
        if old != 0 {
          shared.writer.stateHash &-= old
          batch.delete(atMost: RowKeys.bytesMax) {
            $0.key(RowKind.balance, account, name.asset.value)
          }
        }
        shared.ledger.clean(name, hash: 0)
      }
    }
    shared.ledger.forgetDirty()
  }

  private mutating func collectOrders(_ batch: inout RowBatch) {
    for i in 0..<book.orders.dirty.count {
      let slot = book.orders.dirty[i]
      if i + 4 < book.orders.dirty.count { book.orders.prefetch(order: book.orders.dirty[i + 4]) }
      guard book.orders[slot].live else {
        book.orders.clean(slot, hash: nil)
        continue
      }
      let conditional = book.orders[slot].conditional
      let state = conditional < 0 ? nil : book.conditionals[conditional]
      let account = shared.accounts.id(book.orders[slot].account)
      let symbol = SymbolTable.id(book.orders[slot].symbol)
      let id = book.orders[slot].id
      let hash = batch.put(
        atMost: RowKeys.bytesMax + RowValues.hotBytesMax,
        key: { $0.openOrderKey(account, symbol, id) },
        value: {
          var view = book.orders.view(slot)
          RowValues.openOrder(
            &view, isPlain: book.orders.isPlain(slot, view),
            priority: book.orders[detail: slot].priority, conditional: state,
            fractions: book.orders[detail: slot].fractions, into: &$0)
        })
      shared.writer.stateHash = shared.writer.stateHash &- book.orders[detail: slot].hash &+ hash
      book.orders.clean(slot, hash: hash)
    }
    book.orders.forgetDirty()
  }

  /// Deletes an order's row, if it has one.
  mutating func deleteRow(ofOrder slot: Int32) {
    let hash = book.orders[detail: slot].hash
    guard hash != 0 else { return }
    shared.writer.stateHash &-= hash
    let account = shared.accounts.id(book.orders[slot].account)
    let symbol = SymbolTable.id(book.orders[slot].symbol)
    let id = book.orders[slot].id
    shared.writer.batch.delete(atMost: RowKeys.bytesMax) { $0.openOrderKey(account, symbol, id) }
  }

  private mutating func collectWindows(_ batch: inout RowBatch) {
    for i in 0..<shared.accounts.dirtyWindows.count {
      let index = shared.accounts.dirtyWindows[i]
      let windows = shared.accounts.states[index].windows
      let volume = tiers.latestVolume(index)
      let id = shared.accounts.id(index).value
      let hash = put(
        &batch, replacing: shared.accounts.states[index].windowsTag.hash,
        key: { $0.key(RowKind.orderCounts, id) },
        value: { RowValues.orderCounts(windows, volume, into: &$0) })
      shared.accounts.states[index].windowsTag.hash = hash
      shared.accounts.states[index].windowsTag.dirty = false
    }
    shared.accounts.dirtyWindows.removeAll()
  }

  private mutating func collectSymbols(_ batch: inout RowBatch) {
    for i in 0..<symbols.dirtyCounters.count {
      if injector.has(.counterStale) { continue }
      let index = symbols.dirtyCounters[i]
      let id = symbols.states[index].id.value
      let (counters, mark) = (symbols.states[index].counters, symbols.marks[Int(index)])
      let hash = put(
        &batch, replacing: symbols.states[index].countersTag.hash, extraBytes: Mark.bytesMax,
        key: { $0.key(RowKind.symbolCounters, id) },
        value: { RowValues.counters(counters, mark, into: &$0) })
      symbols.cleanCounters(index, hash: hash)
    }
    for i in 0..<symbols.dirtyBuckets.count {
      let bucket = symbols.dirtyBuckets[i]
      let owner = symbols.bucketOwners[Int(bucket)]
      let content = symbols.buckets[Int(bucket)]
      let id = symbols.states[owner.symbol].id.value
      let hash = put(
        &batch, replacing: content.hash.hash,
        key: { $0.key(RowKind.averagePrice, id, owner.number) },
        value: { RowValues.bucket(content, into: &$0) })
      symbols.cleanBucket(bucket, hash: hash)
    }
    symbols.forgetDirty()
  }

  private mutating func collectClosedIDs(_ batch: inout RowBatch) {
    for i in 0..<clientIDs.evicted.count {
      let entry = clientIDs.evicted[i]
      shared.writer.stateHash &-= hash(of: entry)
      batch.delete(atMost: RowKeys.bytesMax) { $0.key(RowKind.closedID, entry.sequence) }
    }
    for i in 0..<clientIDs.dirty.count {
      let slot = clientIDs.dirty[i]
      // The slot may have been reused since the behaviour version was raised.
      guard clientIDs[slot].live, !clientIDs[slot].isPacked else {
        clientIDs.skip(slot)
        continue
      }
      let entry = clientIDs[slot]
      let stored = stored(entry)
      _ = put(
        &batch, replacing: 0, key: { $0.key(RowKind.closedID, entry.sequence) },
        value: { RowValues.closedID(stored, into: &$0) })
      clientIDs.clean(slot)
    }
    clientIDs.forgetDirty()
    shared.writer.stateHash &+= clientIDs.collectPacked(into: &batch)
    if clientIDs.nextSequence != countersWritten || lists.next != listsWritten {
      let next = clientIDs.nextSequence
      let list = lists.next
      countersHash = put(
        &batch, replacing: countersHash, key: { $0.key(RowKind.engineCounters) },
        value: { RowValues.engineCounters(nextClosedID: next, nextList: list, into: &$0) })
      countersWritten = next
      listsWritten = list
    }
  }

  private func stored(_ entry: ClosedID) -> StoredClosedID {
    StoredClosedID(
      account: shared.accounts.id(entry.account), fingerprint: entry.fingerprint,
      closedAt: entry.closedAt)
  }

  // Recomputes the row hash of a closed id, because it is not stored.
  private func hash(of entry: ClosedID) -> UInt128 {
    let capacity = RowKeys.bytesMax + RowValues.hotBytesMax
    return withUnsafeTemporaryAllocation(byteCount: capacity, alignment: 8) { memory in
      guard let start = memory.baseAddress else { return 0 }
      var packer = Packer(memory: start, capacity: capacity)
      packer.key(RowKind.closedID, entry.sequence)
      let keyCount = packer.count
      RowValues.closedID(stored(entry), into: &packer)
      return RowHash.of(row: start, keyCount: keyCount, valueCount: packer.count - keyCount)
    }
  }
}
