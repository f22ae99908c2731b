// EventSamples: every stored event.
//
// Not here: level changes and user and funds events, which are not stored.

import Wire

@testable import Schema

private typealias V = Values

extension Sample {
  static let events = orderEvents + definitionEvents

  private static func event(_ name: String, _ event: Event) -> Sample {
    Sample("event.\(name)", [event]) { events in
      var bytes = PackedBytes()
      for event in events { EventCodec.encode(event, at: V.stamp, into: &bytes) }
      return bytes[0..<bytes.count]
    } decode: { bytes in
      var reader = ByteReader(bytes)
      return try EventCodec.decode(&reader, at: V.stamp)
    }
  }

  private static var orderEvents: [Sample] {
    let taker = V.with(V.order) { ($0.id, $0.side) = (OrderID(2), .buy) }
    let trade = Trade(
      symbol: V.symbol, id: TradeID(8), price: 3, quantity: 4, quoteQuantity: 5, maker: V.order,
      taker: taker, makerFee: 6, takerFee: 7, makerFeeAsset: AssetID(1), takerFeeAsset: V.asset,
      stamp: V.stamp)
    let match = PreventedMatch(
      symbol: V.symbol, id: PreventedMatchID(1), price: 2, mode: .decrement, group: TradeGroupID(3),
      maker: V.order, taker: taker, makerQuantity: 4, takerQuantity: 5, stamp: V.stamp)
    return [
      event("orderAccepted", .orderAccepted(V.order)), event("trade", .trade(trade)),
      event("orderClosed", .orderClosed(V.order, cancelClientOrderID: V.clientID)),
      event("trade.rebate", .trade(V.with(trade) { ($0.makerFee, $0.maker.makerRate) = (-6, -1) })),
      event("matchPrevented", .matchPrevented(match)),
      event("orderTriggered", .orderTriggered(V.order)),
      event("orderAmended", .orderAmended(V.amendment)),
      event("orderRejected", .orderRejected(V.order, reason: .insufficientBalance)),
      event("listChanged", .listChanged(V.list)),
    ]
  }

  private static var definitionEvents: [Sample] {
    let balance = BalanceChange(account: V.account, asset: V.asset, free: 3, locked: 4)
    let funds = FundsMoved(account: V.account, asset: V.asset, amount: -3, id: "id", stamp: 4)
    return [
      event("balanceChanged", .balanceChanged(balance)), event("fundsMoved", .fundsMoved(funds)),
      event("symbolChanged.scheduled", .symbolChanged(V.scheduledSymbol)),
      event("symbolChanged.limited", .symbolChanged(V.limitedSymbol)),
      event("withdrawalChanged.plain", .withdrawalChanged(V.plainWithdrawal)),
      event("withdrawalChanged.counted", .withdrawalChanged(V.countedWithdrawal)),
      event("withdrawalChanged", .withdrawalChanged(V.withdrawal)),
      event("withdrawalChanged.bumped", .withdrawalChanged(V.bumpedWithdrawal)),
      event(
        "withdrawalChanged.clientID",
        .withdrawalChanged(V.with(V.countedWithdrawal) { $0.clientID = "own" })),
      event("commissionChanged", .commissionChanged(V.commission)),
      event("discountChanged", .discountChanged(V.discount)),
      event("feeScheduleChanged", .feeScheduleChanged(V.feeSchedule)),
      event("settingsChanged", .settingsChanged(V.settings)),
      event("settingsChanged.initial", .settingsChanged(ExchangeSettings())),
      event(
        "customerChanged",
        .customerChanged(
          CustomerChange(
            kind: .levelChanged, user: V.user, account: V.account, state: .active, level: 2,
            levelEnds: 9))),
      event("restored", .restored(Restore(lastIndex: 3, lastTime: 4, epoch: 5_000))),
      event("assetAdded", .assetAdded(V.assetInfo)),
      event("symbolChanged", .symbolChanged(V.symbolInfo)),
      event("accountChanged", .accountChanged(V.accountInfo)),
      event("keyChanged", .keyChanged(V.keyInfo)),
      event("keyChanged.revoked", .keyChanged(V.with(V.keyInfo) { $0.revoked = true })),
      event("keyChanged.listensAfter", .keyChanged(V.with(V.keyInfo) { $0.listensAfter = 1 })),
      event(
        "keyChanged.terms",
        .keyChanged(V.with(V.keyInfo) { ($0.terms, $0.listensAfter) = (V.terms, 20) })),
    ]
  }
}
