// EventCodec+Infrequent: encodes and decodes infrequent events: conditional orders, funds
// movements and definitions.
//
// Not here: frequent order events and the event kinds (EventCodec).

import Wire

extension EventCodec {
  static func encode(rare event: Event, _ stamp: Int64, into w: inout ByteWriter) {
    switch event {
    case .levelChanged, .orderAccepted, .orderClosed, .trade, .balanceChanged, .people, .money:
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
    case .fundsMoved(let funds):
      w.u8(Kind.funds.rawValue)
      w.u64(funds.account.value)
      w.u32(funds.asset.value)
      w.i64(funds.amount)
      w.text(funds.id)
      w.i64(funds.stamp)
    case .withdrawalChanged(let withdrawal):
      w.u8((withdrawal.isPlain ? Kind.withdrawal : .payOut).rawValue)
      w.text(withdrawal.id)
      w.withdrawal(withdrawal)
    case .commissionChanged(let terms):
      w.u8(Kind.commission.rawValue)
      w.u64(terms.account.value)
      w.u32(terms.symbol.value)
      w.commission(terms.commission)
    case .discountChanged(let discount):
      w.u8(Kind.discount.rawValue)
      w.discount(discount)
    case .settingsChanged(let settings):
      w.u8(Kind.settings.rawValue)
      w.u32(settings.behaviour)
      w.u32(settings.refused.rawValue)
      w.exchangeLimits(settings.limits)
      w.discount(settings.discount)
    case .assetAdded(let asset):
      w.u8(Kind.asset.rawValue)
      w.u32(asset.id.value)
      w.text(asset.name)
      w.u8(asset.scale)
      w.i64(asset.orderMax)
    case .symbolChanged(let symbol): encode(symbol, into: &w)
    case .accountChanged(let account): encode(account, into: &w)
    case .keyChanged(let key): encode(key, into: &w)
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
    case .funds:
      return .fundsMoved(
        FundsMoved(
          account: AccountID(try r.u64()), asset: AssetID(try r.u32()), amount: try r.i64(),
          id: try r.text(), stamp: try r.i64()))
    case .withdrawal, .payOut:
      let id = try r.text()
      return .withdrawalChanged(try r.withdrawal(id: id, isPlain: kind == .withdrawal))
    case .commission:
      return .commissionChanged(
        AccountCommission(
          account: AccountID(try r.u64()), symbol: SymbolID(try r.u32()),
          commission: try r.commission()))
    case .discount: return .discountChanged(try r.discount())
    case .settings:
      var settings = ExchangeSettings()
      settings.behaviour = try r.u32()
      settings.refused = Features(rawValue: try r.u32())
      settings.limits = try r.exchangeLimits()
      settings.discount = try r.discount()
      return .settingsChanged(settings)
    case .asset:
      return .assetAdded(
        AssetInfo(
          id: AssetID(try r.u32()), name: try r.text(limit: CommandCodec.Limit.asset),
          scale: try r.u8(), orderMax: try r.i64()))
    case .symbol: return .symbolChanged(try symbol(&r))
    case .account: return .accountChanged(try account(&r))
    case .key: return .keyChanged(try key(&r))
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

  private static func encode(_ symbol: SymbolInfo, into w: inout ByteWriter) {
    w.u8(Kind.symbol.rawValue)
    w.u32(symbol.id.value)
    w.text(symbol.name)
    w.u32(symbol.base.value)
    w.u32(symbol.quote.value)
    w.u8(symbol.status.rawValue)
    w.filters(symbol.filters)
    w.rules(symbol.filters.rules)
    w.i64(symbol.makerRate)
    w.i64(symbol.takerRate)
    w.selfTradeRules(symbol.selfTrade)
    w.bool(symbol.offersDiscount)
  }

  private static func symbol(_ r: inout ByteReader) throws(WireError) -> SymbolInfo {
    let id = SymbolID(try r.u32())
    let name = try r.text(limit: CommandCodec.Limit.symbol)
    let (base, quote) = (AssetID(try r.u32()), AssetID(try r.u32()))
    let status = try r.symbolStatus()
    var filters = try r.filters()
    filters.rules = try r.rules()
    return SymbolInfo(
      id: id, name: name, base: base, quote: quote, status: status, filters: filters,
      makerRate: try r.i64(), takerRate: try r.i64(), selfTrade: try r.selfTradeRules(),
      offersDiscount: try r.bool())
  }

  private static func encode(_ account: AccountInfo, into w: inout ByteWriter) {
    w.u8(Kind.account.rawValue)
    w.u64(account.id.value)
    w.text(account.name)
    w.u16(account.permissions.rawValue)
    w.orderLimits(account.limits)
    w.i64(account.createdAt)
    w.i64(account.tradeGroup.value)
    w.u64(account.parent.value)
    w.bool(account.usesDiscount)
  }

  private static func account(_ r: inout ByteReader) throws(WireError) -> AccountInfo {
    AccountInfo(
      id: AccountID(try r.u64()), name: try r.text(limit: CommandCodec.Limit.name),
      permissions: try r.permissions(), limits: try r.orderLimits(), createdAt: try r.i64(),
      tradeGroup: TradeGroupID(try r.i64()), parent: AccountID(try r.u64()),
      usesDiscount: try r.bool())
  }

  private static func encode(_ key: KeyInfo, into w: inout ByteWriter) {
    w.u8(Kind.key.rawValue)
    w.u64(key.id.value)
    w.u64(key.account.value)
    w.text(key.apiKey)
    w.u16(key.permissions.rawValue)
    let hasTerms = key.terms != .plain
    let isEnded = key.listensAfter != 0
    w.u8((key.revoked ? 1 : 0) | (hasTerms ? 2 : 0) | (isEnded ? 4 : 0))
    w.i64(key.createdAt)
    if hasTerms { w.keyTerms(key.terms) }
    if isEnded { w.i64(key.listensAfter) }
  }

  private static func key(_ r: inout ByteReader) throws(WireError) -> KeyInfo {
    var key = KeyInfo(
      id: KeyID(try r.u64()), account: AccountID(try r.u64()),
      apiKey: try r.text(limit: CommandCodec.Limit.apiKey), sealedSecret: [],
      permissions: try r.permissions(), revoked: false, createdAt: 0)
    let flags = try r.u8()
    guard flags <= 7 else { throw .invalid("key") }
    key.revoked = flags & 1 != 0
    key.createdAt = try r.i64()
    if flags & 2 != 0 { key.terms = try r.keyTerms() }
    if flags & 4 != 0 { key.listensAfter = try r.i64() }
    return key
  }
}
