// HistoryRows: writes the history rows of accounts' orders, trades and transfers, and the audit
// log.
//
// Invariants: each order, open or closed, has one row with its latest state; each side of a trade
// has one row.
// Not here: public market data (SymbolMarket), queries (ReadModel).

import Schema
import Wire

/// Collects the history of an applied batch. Each order is written once, in its latest state.
struct HistoryRows {
  /// For each of `orders`, a distinct number that is derived from its symbol and id.
  private var positions = DistinctNumbers()
  private var orders: [OrderView] = []

  init() {}

  /// Records an order's state after a change.
  mutating func note(_ order: OrderView) {
    var number = order.id.value ^ Int64(order.symbol.value) << 48
    while case let at = positions.insert(number), at < orders.count {
      if orders[at].symbol == order.symbol, orders[at].id == order.id {
        orders[at] = order
        return
      }
      // The number has only the low 16 bits of the symbol, so another order can have taken it.
      number &+= 1 << 32
    }
    orders.append(order)
  }

  /// Records a new order and maps its client order id to it.
  mutating func accepted(_ order: OrderView, into rows: inout RowBatch) {
    note(order)
    name(order, into: &rows)
  }

  /// Records a quantity reduction and the order's new client order id.
  @inline(never)  // Tests/Packages/test_crashes.py overwrites this function.
  mutating func amended(_ amendment: Amendment, into rows: inout RowBatch) {
    let order = amendment.order
    note(order)
    name(order, into: &rows)
    let entry = AccountAmendment(
      symbol: order.symbol, order: order.id, execution: amendment.execution,
      originalClientOrderID: amendment.originalClientOrderID,
      newClientOrderID: order.clientOrderID, originalQuantity: amendment.originalQuantity,
      newQuantity: order.quantity, time: amendment.stamp)
    rows.put(
      MarketRows.orderKey(
        MarketRows.amendmentPrefix, order.account, order.symbol, order.id,
        amendment.execution.value), entry.encoded())
  }

  /// Records a prevented match, with one row per account and one index row per order.
  mutating func prevented(_ match: PreventedMatch, into rows: inout RowBatch) {
    note(match.maker)
    note(match.taker)
    let entry = AccountPreventedMatch(
      symbol: match.symbol, id: match.id, taker: match.taker.id, maker: match.maker.id,
      group: match.group, mode: match.mode, price: match.price,
      takerQuantity: match.takerQuantity, makerQuantity: match.makerQuantity, time: match.stamp)
    for order in [match.maker, match.taker] {
      rows.put(
        MarketRows.key(
          MarketRows.preventedPrefix, order.account, match.symbol, match.id.value),
        entry.encoded())
      rows.put(
        MarketRows.orderKey(
          MarketRows.orderPreventedPrefix, order.account, match.symbol, order.id,
          match.id.value), [MarketRows.version])
    }
  }

  /// Records an order list that was placed, changed or completed.
  func changed(_ list: OrderListView, into rows: inout RowBatch) {
    var value = MarketRows.start(capacity: 256)
    OrderListCodec.encode(list, into: &value)
    rows.put(MarketRows.key(MarketRows.listPrefix, list.account, list.id), value.bytes)
    var name = MarketRows.start(capacity: 16)
    name.i64(list.id.value)
    rows.put(MarketRows.listNameKey(list.account, list.clientListID), name.bytes)
    let open = MarketRows.key(MarketRows.openListPrefix, list.account, list.id)
    if list.status == .executing {
      rows.put(open, [MarketRows.version])
    } else {
      rows.delete(open)
    }
  }

  private func name(_ order: OrderView, into rows: inout RowBatch) {
    rows.add(
      atMost: MarketRows.rowBytesMax,
      key: { packer in
        packer.key(MarketRows.clientIDPrefix, order.account.value, order.symbol.value)
        order.clientOrderID.withBytes { packer.raw($0) }
      },
      value: {
        $0.u8(MarketRows.version)
        $0.i64(order.id.value)
      })
  }

  /// Records both sides of a trade.
  mutating func traded(_ trade: Trade, into rows: inout RowBatch) {
    note(trade.maker)
    note(trade.taker)
    put(trade, trade.maker, fee: trade.makerFee, trade.makerFeeAsset, into: &rows)
    put(trade, trade.taker, fee: trade.takerFee, trade.takerFeeAsset, into: &rows)
  }

  private func put(
    _ trade: Trade, _ order: OrderView, fee: Int64, _ feeAsset: AssetID,
    into rows: inout RowBatch
  ) {
    let isBuyer = order.side == .buy
    let side = AccountTrade(
      symbol: trade.symbol, id: trade.id, order: order.id, price: trade.price,
      quantity: trade.quantity, quoteQuantity: trade.quoteQuantity, commission: fee,
      commissionAsset: feeAsset, time: trade.stamp, isBuyer: isBuyer,
      isMaker: order.id == trade.maker.id, list: order.extras.list)
    let number = trade.id.value
    rows.put(side) { $0.accountTradeKey(order.account, order.symbol, number, order.side) }
    rows.add(
      atMost: MarketRows.rowBytesMax,
      key: { $0.orderTradeKey(order.account, order.symbol, order.id, number, order.side) },
      value: { $0.u8(MarketRows.version) })
  }

  /// Records a deposit or withdrawal, keyed by its position in the log.
  func moved(_ funds: FundsMoved, index: UInt64, ordinal: UInt32, into rows: inout RowBatch) {
    let transfer = Transfer(
      index: index, ordinal: ordinal, asset: funds.asset, amount: funds.amount, id: funds.id,
      time: funds.stamp)
    rows.put(MarketRows.transferKey(funds.account, index, ordinal), transfer.encoded())
  }

  /// Indexes a two-phase withdrawal by account and, while it is open, in the open withdrawals.
  func changed(_ withdrawal: Withdrawal, into rows: inout RowBatch) {
    let (account, time, id) = (withdrawal.account, withdrawal.requestedAt, withdrawal.id)
    rows.put(
      MarketRows.accountFundsKey(MarketRows.withdrawalPrefix, account, time, id),
      [MarketRows.version])
    let open = MarketRows.accountFundsKey(MarketRows.openWithdrawalPrefix, account, time, id)
    if withdrawal.state.isOpen {
      var value = MarketRows.start(capacity: 16)
      value.u8(withdrawal.state.rawValue)
      value.i64(withdrawal.updatedAt)
      rows.put(open, value.bytes)
    } else {
      rows.delete(open)
    }
  }

  /// Indexes an on-chain deposit by account and, while it is pending, in the pending deposits. A
  /// deposit that the chain dropped is removed from both.
  func changed(_ deposit: Deposit, into rows: inout RowBatch) {
    let key = MarketRows.accountFundsKey(
      MarketRows.depositPrefix, deposit.account, deposit.seenAt, deposit.id)
    let pending = MarketRows.pendingDepositKey(deposit)
    if deposit.state == .gone { rows.delete(key) } else { rows.put(key, [MarketRows.version]) }
    if deposit.state == .pending {
      rows.put(pending, [MarketRows.version])
    } else {
      rows.delete(pending)
    }
  }

  /// Stores an audit record by number, and indexes it by subject and actor.
  func recorded(_ record: AuditRecord, into rows: inout RowBatch) {
    rows.put(MarketRows.recordKey(record.number), AuditCodec.encode(record))
    for user in record.users {
      rows.put(MarketRows.userRecordKey(user, record.number), [MarketRows.version])
    }
  }

  /// Writes the orders recorded since the last call.
  mutating func store(into rows: inout RowBatch, drain: (inout RowBatch) -> Void) {
    for position in orders.indices {
      if rows.isLarge { drain(&rows) }
      var order = orders[position]
      let (account, symbol, id, isPlain) = (order.account, order.symbol, order.id, order.isPlain)
      rows.add(
        atMost: MarketRows.keyBytesMax + 1 + OrderViewCodec.bytesMax,
        key: { $0.key(MarketRows.orderPrefix, account, symbol, id.value) },
        value: {
          $0.u8(MarketRows.version)
          OrderViewCodec.pack(&order, isPlain: isPlain, at: 0, into: &$0)
        })
    }
    orders.removeAll(keepingCapacity: true)
    positions.removeAll()
  }
}
