// EventCodec+Infrequent: encodes and decodes infrequent events: conditional orders, funds
// movements and definitions.
//
// Not here: frequent order events and the event kinds (EventCodec).

import Wire

extension EventCodec {
  static func encode(rare event: Event, _ stamp: Int64, into w: inout ByteWriter) {
    switch event {
    case .levelChanged, .orderAccepted, .orderClosed, .trade, .balanceChanged, .users, .funds:
      return
    case .orderTriggered(let order):
      w.u8(Kind.triggered.rawValue)
      OrderViewCodec.encode(order, at: stamp, into: &w)
    case .matchPrevented(let match): encode(match, stamp, into: &w)
    case .orderAmended(let amendment):
      w.u8(Kind.amended.rawValue)
      ReplyCodec.encode(Amended(amendment: amendment, list: nil), stamp, into: &w)
    case .orderRejected(let order, let reason):
      w.u8(Kind.rejected.rawValue)
      OrderViewCodec.encode(order, at: stamp, into: &w)
      w.u16(reason.rawValue)
    case .listChanged(let list):
      w.u8(Kind.list.rawValue)
      OrderListCodec.encode(list, into: &w)
    case .fundsMoved(let funds): w.tagged(Kind.funds, funds)
    case .withdrawalChanged(var withdrawal):
      // Events are sent outside the cluster.
      withdrawal.holder = []
      let kinds: [Kind] = [.withdrawal, .payOut, .payment, .withdrawalWithClientID]
      w.tagged(kinds[Int(withdrawal.rowVersion) - 1], withdrawal)
    case .commissionChanged(let commission): w.tagged(Kind.commission, commission)
    case .discountChanged(let discount): w.tagged(Kind.discount, discount)
    case .feeScheduleChanged(let schedule): w.tagged(Kind.feeSchedule, schedule)
    case .settingsChanged(let settings): w.tagged(Kind.settings, settings)
    case .assetAdded(let asset): w.tagged(Kind.asset, asset)
    case .symbolChanged(let symbol):
      let kinds: [Kind] = [.symbol, .scheduledSymbol, .limitedSymbol]
      w.tagged(kinds[Int(symbol.layoutVersion) - 1], symbol)
    case .accountChanged(let account): w.tagged(Kind.account, account)
    case .keyChanged(let key): w.tagged(Kind.key, key)
    case .customerChanged(let change): w.tagged(Kind.customer, change)
    case .restored(let restore): w.tagged(Kind.restored, restore)
    }
  }

  static func rare(
    _ kind: Kind, _ r: inout ByteReader, _ stamp: Int64
  ) throws(WireError) -> Event {
    switch kind {
    case .accepted, .closed, .trade, .balance: throw .invalid("event kind")
    case .triggered: return .orderTriggered(try OrderViewCodec.decode(&r, at: stamp))
    case .prevented: return .matchPrevented(try match(&r, stamp))
    case .amended: return .orderAmended(try ReplyCodec.amended(&r, stamp).amendment)
    case .rejected:
      return .orderRejected(
        try OrderViewCodec.decode(&r, at: stamp), reason: try ReplyCodec.rejection(&r))
    case .list: return .listChanged(try OrderListCodec.decode(&r))
    case .funds: return .fundsMoved(try r.read())
    case .withdrawal: return .withdrawalChanged(try .decode(&r, version: 1))
    case .payOut: return .withdrawalChanged(try .decode(&r, version: 2))
    case .payment: return .withdrawalChanged(try .decode(&r, version: 3))
    case .withdrawalWithClientID: return .withdrawalChanged(try .decode(&r, version: 4))
    case .commission: return .commissionChanged(try r.read())
    case .discount: return .discountChanged(try r.read())
    case .feeSchedule: return .feeScheduleChanged(try r.read())
    case .settings: return .settingsChanged(try r.read())
    case .asset: return .assetAdded(try r.read())
    case .symbol: return .symbolChanged(try r.read())
    case .scheduledSymbol: return .symbolChanged(try .decode(&r, version: 2))
    case .limitedSymbol: return .symbolChanged(try .decode(&r, version: 3))
    case .account: return .accountChanged(try r.read())
    case .customer: return .customerChanged(try r.read())
    case .restored: return .restored(try r.read())
    case .key: return .keyChanged(try r.read())
    }
  }

  private static func encode(
    _ match: PreventedMatch, _ stamp: Int64, into w: inout ByteWriter
  ) {
    w.u8(Kind.prevented.rawValue)
    w.i64(match.id.value)
    w.i64(match.price)
    w.u8(match.mode.rawValue)
    w.i64(match.group.value)
    w.i64(match.makerQuantity)
    w.i64(match.takerQuantity)
    w.i64(match.stamp)
    OrderViewCodec.encode(match.taker, at: stamp, into: &w)
    OrderViewCodec.encode(match.maker, at: stamp, into: &w)
  }

  private static func match(
    _ r: inout ByteReader, _ stamp: Int64
  ) throws(WireError) -> PreventedMatch {
    let id = PreventedMatchID(try r.i64())
    let price = try r.i64()
    let mode = try r.selfTradePrevention()
    let group = TradeGroupID(try r.i64())
    let (makerQuantity, takerQuantity, time) = (try r.i64(), try r.i64(), try r.i64())
    let taker = try OrderViewCodec.decode(&r, at: stamp)
    let maker = try OrderViewCodec.decode(&r, at: stamp)
    return PreventedMatch(
      symbol: maker.symbol, id: id, price: price, mode: mode, group: group, maker: maker,
      taker: taker, makerQuantity: makerQuantity, takerQuantity: takerQuantity, stamp: time)
  }
}

// MARK: Event layouts

/// The maximum length of a funds movement's id in an event.
private let eventIDMax = 1024

extension FundsMoved: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      id: c.text(v?.id, limit: eventIDMax), stamp: c.field(v?.stamp))
  }
}

extension Withdrawal: Record {
  var layoutVersion: UInt16 { UInt16(rowVersion) }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try rowLayout(v, id: c.text(v?.id, limit: eventIDMax), &c)
  }
}

extension ExchangeSettings: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var settings = Self()
    settings.behaviour = try c.field(v?.behaviour)
    settings.disabledFeatures = try c.field(v?.disabledFeatures)
    settings.limits = try c.field(v?.limits)
    settings.discount = try c.field(v?.discount)
    return settings
  }
}

extension AssetInfo: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      id: c.field(v?.id), name: c.text(v?.name, limit: Limit.asset), scale: c.field(v?.scale),
      orderMax: c.field(v?.orderMax))
  }
}

extension SymbolInfo: Record {
  var layoutVersion: UInt16 { hasSlippageLimit ? 3 : usesAuctions ? 2 : 1 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var info = try Self(
      id: c.field(v?.id), name: c.text(v?.name, limit: Limit.symbol), base: c.field(v?.base),
      quote: c.field(v?.quote), status: c.tag(v?.status, "symbol status"),
      filters: c.field(v?.filters), makerRate: 0, takerRate: 0)
    info.filters.rules = try c.field(v?.filters.rules)
    info.makerRate = try c.field(v?.makerRate)
    info.takerRate = try c.field(v?.takerRate)
    info.selfTrade = try c.field(v?.selfTrade)
    info.offersDiscount = try c.field(v?.offersDiscount)
    if c.version == 2 { try info.auctionLayout(v, &c) }
    if c.version >= 3 { try info.slippageLayout(v, &c) }
    try c.check(info.status != .auction || info.schedule.auction != nil, "symbol status")
    return info
  }
}

extension AccountInfo: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      id: c.field(v?.id), name: c.text(v?.name, limit: Limit.storedName),
      permissions: c.field(v?.permissions), limits: c.field(v?.limits),
      createdAt: c.field(v?.createdAt), tradeGroup: c.field(v?.tradeGroup),
      parent: c.field(v?.parent), usesDiscount: c.field(v?.usesDiscount))
  }
}

extension KeyInfo: Record {
  /// The layout omits the API key's secret, because events are sent outside the cluster.
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var key = try Self(
      id: c.field(v?.id), account: c.field(v?.account),
      apiKey: c.text(v?.apiKey, limit: Limit.apiKey), sealedSecret: [],
      permissions: c.field(v?.permissions), revoked: false, createdAt: 0)
    let flags = try c.flags(v?.revoked, v?.terms != .plain, v?.listensAfter != 0)
    key.revoked = flags[0]
    key.createdAt = try c.field(v?.createdAt)
    if flags[1] { key.terms = try c.field(v?.terms) }
    if flags[2] { key.listensAfter = try c.field(v?.listensAfter) }
    return key
  }
}
