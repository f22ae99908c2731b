// CommandCodec+Orders: encodes and decodes the bodies of order commands.
//
// A new order has two layouts. Version 1 always includes the self-trade prevention mode. In version
// 2, a flags byte indicates whether a mode and conditional terms follow.
// Not here: framing (CommandCodec), other commands (Record).

import Wire

extension CommandCodec {
  private static let givesMode: UInt8 = 1
  private static let isConditional: UInt8 = 2

  /// Appends the body of an order command.
  static func encodeOrder(_ command: Command, into writer: inout ByteWriter) {
    switch command {
    case .placeOrder(let order): encode(order, into: &writer)
    case .cancelOrder(let cancel): encode(cancel, into: &writer)
    case .cancelAllOrders(let cancel): encode(cancel, into: &writer)
    case .cancelReplace(let replace): encode(replace, into: &writer)
    case .amendOrder(let amend): encode(amend, into: &writer)
    case .placeOrderList(let list): encode(list, into: &writer)
    case .cancelOrderList(let cancel): encode(cancel, into: &writer)
    case .setCountdown(let set): encode(set, into: &writer)
    case .endListening(let end): writer.i64(end.until)
    case .batchOrders(let batch): encode(batch, into: &writer)
    default: preconditionFailure("expected an order command")
    }
  }

  static func encode(_ order: PlaceOrder, into writer: inout ByteWriter) {
    let conditional = order.conditional != .none
    writer.pack(atMost: 57 + ShortText.bytesMax) {
      $0.u64(order.account.value)
      $0.u32(order.symbol.value)
      $0.u8(order.side.rawValue)
      $0.u8(order.type.rawValue)
      $0.u8(order.timeInForce.rawValue)
      $0.i64(order.quantity)
      $0.i64(order.quoteOrderQuantity)
      $0.i64(order.price)
      $0.text(order.clientOrderID)
      $0.u8((order.selfTradePrevention == nil ? 0 : givesMode) | (conditional ? isConditional : 0))
      if let mode = order.selfTradePrevention { $0.u8(mode.rawValue) }
      $0.i64(order.strategyID)
      $0.i64(order.strategyType)
    }
    if conditional { encode(order.conditional, into: &writer) }
  }

  static func placeOrder(_ r: inout ByteReader, version: UInt16) throws(WireError) -> PlaceOrder {
    try r.borrowing { raw throws(WireError) in try placeOrder(&raw, version: version) }
  }

  @inline(__always)
  static func placeOrder(_ r: inout RawReader, version: UInt16) throws(WireError) -> PlaceOrder {
    let start = try r.take(39)
    guard let side = Side(rawValue: start.big(UInt8.self, 12)) else { throw .invalid("side") }
    guard let type = OrderType(rawValue: start.big(UInt8.self, 13)) else {
      throw .invalid("order type")
    }
    guard let time = TimeInForce(rawValue: start.big(UInt8.self, 14)) else {
      throw .invalid("time in force")
    }
    let clientOrderID = try ShortText.decode(&r)
    let flags = version == 1 ? givesMode : try r.u8()
    guard flags & ~(givesMode | isConditional) == 0 else { throw .invalid("order flags") }
    var mode: SelfTradePrevention?
    if flags & givesMode != 0 {
      mode = SelfTradePrevention(rawValue: try r.u8())
      guard mode != nil else { throw .invalid("self-trade prevention") }
    }
    let strategy = try r.take(16)
    let terms = flags & isConditional == 0 ? .none : try conditional(&r)
    return PlaceOrder(
      account: AccountID(start.big(UInt64.self, 0)), symbol: SymbolID(start.big(UInt32.self, 8)),
      side: side, type: type, timeInForce: time, quantity: start.big(Int64.self, 15),
      quoteOrderQuantity: start.big(Int64.self, 23), price: start.big(Int64.self, 31),
      clientOrderID: clientOrderID, selfTradePrevention: mode,
      strategyID: strategy.big(Int64.self, 0), strategyType: strategy.big(Int64.self, 8),
      conditional: terms)
  }

  private static func encode(_ terms: ConditionalTerms, into writer: inout ByteWriter) {
    writer.i64(terms.stopPrice)
    writer.u32(terms.trailingDelta)
    writer.i64(terms.icebergQuantity)
    writer.u8(terms.peg.rawValue)
    writer.bool(terms.pegLevels != nil)
    writer.u8(terms.pegLevels ?? 0)
  }

  @inline(never)
  private static func conditional(_ r: inout RawReader) throws(WireError) -> ConditionalTerms {
    let stopPrice = try r.i64()
    let delta = try r.u32()
    let iceberg = try r.i64()
    guard let peg = PegPrice(rawValue: try r.u8()) else { throw .invalid("peg") }
    let isGiven = try r.bool()
    let levels = try r.u8()
    guard isGiven || levels == 0 else { throw .invalid("peg offset without its flag") }
    let terms = ConditionalTerms(
      stopPrice: stopPrice, trailingDelta: delta, icebergQuantity: iceberg, peg: peg,
      pegLevels: isGiven ? levels : nil)
    guard terms != .none else { throw .invalid("conditional terms") }
    return terms
  }

  static func encode(_ cancel: CancelOrder, into writer: inout ByteWriter) {
    writer.u64(cancel.account.value)
    writer.u32(cancel.symbol.value)
    writer.optional(cancel.orderID?.value)
    cancel.originalClientOrderID.encode(into: &writer)
    cancel.cancelClientOrderID.encode(into: &writer)
    writer.u8(cancel.restriction.rawValue)
  }

  static func cancelOrder(_ r: inout ByteReader) throws(WireError) -> CancelOrder {
    try r.borrowing { raw throws(WireError) in try cancelOrder(&raw) }
  }

  @inline(__always)
  static func cancelOrder(_ r: inout RawReader) throws(WireError) -> CancelOrder {
    let start = try r.take(12)
    let isNamed = try r.bool()
    let id = try r.i64()
    guard isNamed || id == 0 else { throw .invalid("id without its flag") }
    let original = try ShortText.decode(&r)
    let own = try ShortText.decode(&r)
    guard let restriction = CancelRestriction(rawValue: try r.u8()) else {
      throw .invalid("cancel restriction")
    }
    return CancelOrder(
      account: AccountID(start.big(UInt64.self, 0)), symbol: SymbolID(start.big(UInt32.self, 8)),
      orderID: isNamed ? OrderID(id) : nil, originalClientOrderID: original,
      cancelClientOrderID: own,
      restriction: restriction)
  }

  static func encode(_ replace: CancelReplace, into writer: inout ByteWriter) {
    encode(replace.cancel, into: &writer)
    encode(replace.order, into: &writer)
    writer.u8(replace.mode.rawValue)
    writer.u8(replace.overLimit.rawValue)
  }

  static func cancelReplace(_ r: inout ByteReader) throws(WireError) -> CancelReplace {
    let cancel = try cancelOrder(&r)
    let order = try placeOrder(&r, version: 2)
    guard let mode = ReplaceMode(rawValue: try r.u8()),
      let overLimit = ReplaceOverLimit(rawValue: try r.u8())
    else { throw .invalid("cancel-replace mode") }
    return CancelReplace(cancel: cancel, order: order, mode: mode, overLimit: overLimit)
  }

  static func encode(_ amend: AmendOrder, into writer: inout ByteWriter) {
    writer.u64(amend.account.value)
    writer.u32(amend.symbol.value)
    writer.optional(amend.orderID?.value)
    amend.originalClientOrderID.encode(into: &writer)
    writer.i64(amend.quantity)
    amend.clientOrderID.encode(into: &writer)
  }

  static func amendOrder(_ r: inout ByteReader) throws(WireError) -> AmendOrder {
    AmendOrder(
      account: AccountID(try r.u64()), symbol: SymbolID(try r.u32()),
      orderID: (try r.optionalID()).map { OrderID($0) },
      originalClientOrderID: try ShortText.decode(&r), quantity: try r.i64(),
      clientOrderID: try ShortText.decode(&r))
  }

  static func encode(_ list: PlaceOrderList, into writer: inout ByteWriter) {
    precondition(list.legs.count <= 3, "an order list can have at most three legs")
    writer.u64(list.account.value)
    writer.u32(list.symbol.value)
    writer.u8(list.kind.rawValue)
    list.clientListID.encode(into: &writer)
    writer.u8(UInt8(list.legs.count))
    for leg in list.legs { encode(leg, into: &writer) }
  }

  static func placeOrderList(_ r: inout ByteReader) throws(WireError) -> PlaceOrderList {
    var list = PlaceOrderList(
      account: AccountID(try r.u64()), symbol: SymbolID(try r.u32()),
      kind: try r.orderListKind(), clientListID: try ShortText.decode(&r), legs: [])
    let count = try r.u8()
    guard count <= 3 else { throw .invalid("order list legs") }
    for _ in 0..<count { list.legs.append(try placeOrder(&r, version: 2)) }
    return list
  }

  static func encode(_ cancel: CancelOrderList, into writer: inout ByteWriter) {
    writer.u64(cancel.account.value)
    writer.u32(cancel.symbol.value)
    writer.optional(cancel.list?.value)
    cancel.clientListID.encode(into: &writer)
    cancel.cancelClientOrderID.encode(into: &writer)
  }

  static func cancelOrderList(_ r: inout ByteReader) throws(WireError) -> CancelOrderList {
    CancelOrderList(
      account: AccountID(try r.u64()), symbol: SymbolID(try r.u32()),
      list: (try r.optionalID()).map { OrderListID($0) }, clientListID: try ShortText.decode(&r),
      cancelClientOrderID: try ShortText.decode(&r))
  }

  static func encode(_ cancel: CancelAllOrders, into writer: inout ByteWriter) {
    writer.u64(cancel.account.value)
    writer.u32(cancel.symbol.value)
    cancel.cancelClientOrderID.encode(into: &writer)
  }

  static func cancelAllOrders(_ r: inout ByteReader) throws(WireError) -> CancelAllOrders {
    CancelAllOrders(
      account: AccountID(try r.u64()), symbol: SymbolID(try r.u32()),
      cancelClientOrderID: try ShortText.decode(&r))
  }

  static func encode(_ set: SetCountdown, into writer: inout ByteWriter) {
    writer.u64(set.account.value)
    writer.u32(set.symbol?.value ?? 0)
    writer.i64(set.duration)
    guard set.session != 0 else { return }
    writer.u64(set.session)
    writer.bool(set.yields)
  }

  static func setCountdown(_ r: inout ByteReader, version: UInt16) throws(WireError) -> SetCountdown
  {
    let account = AccountID(try r.u64())
    let symbol = try r.u32()
    var set = SetCountdown(
      account: account, symbol: symbol == 0 ? nil : SymbolID(symbol), duration: try r.i64())
    guard version >= 2 else { return set }
    (set.session, set.yields) = (try r.u64(), try r.bool())
    guard set.session != 0 else { throw .invalid("countdown session") }
    return set
  }
}

extension ByteWriter {
  /// Writes an optional id as a presence flag followed by the id or 0.
  package mutating func optional(_ id: Int64?) {
    bool(id != nil)
    i64(id ?? 0)
  }
}

extension ByteReader {
  package mutating func optionalID() throws(WireError) -> Int64? {
    let given = try bool()
    let id = try i64()
    guard given || id == 0 else { throw .invalid("id without its flag") }
    return given ? id : nil
  }
}
