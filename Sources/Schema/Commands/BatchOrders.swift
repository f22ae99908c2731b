// BatchOrders: the command that cancels and places several orders at once, and its encoding.
//
// Layout: account u64, symbol u32, a flag and the client id of the mass cancel, then a count (u8)
// and the cancels, and a count (u8) and the orders. Items have the layouts of the single commands.
// Not here: framing (CommandCodec), execution (Exchange+Batch).

import Wire

/// Runs cancels and then orders of one account on one symbol, with no other command in between.
///
/// Each item succeeds or fails like the single command. Every item must name the batch's account
/// and symbol.
public struct BatchOrders: Hashable, Sendable {
  /// The maximum number of cancels, and of orders.
  public static let itemsMax = 20

  public var account: AccountID
  public var symbol: SymbolID
  /// The client id of a request to cancel all open orders, or `nil`. It excludes `cancels`.
  public var cancelAll: ShortText?
  public var cancels: [CancelOrder]
  public var orders: [PlaceOrder]

  public init(
    account: AccountID, symbol: SymbolID, cancelAll: ShortText? = nil, cancels: [CancelOrder] = [],
    orders: [PlaceOrder] = []
  ) {
    self.account = account
    self.symbol = symbol
    self.cancelAll = cancelAll
    self.cancels = cancels
    self.orders = orders
  }

  /// The number of single commands that the batch stands for.
  public var count: Int { (cancelAll == nil ? 0 : 1) + cancels.count + orders.count }
}

extension CommandCodec {
  static func encode(_ batch: BatchOrders, into writer: inout ByteWriter) {
    writer.u64(batch.account.value)
    writer.u32(batch.symbol.value)
    writer.bool(batch.cancelAll != nil)
    batch.cancelAll?.encode(into: &writer)
    writer.u8(UInt8(clamping: batch.cancels.count))
    for cancel in batch.cancels { encode(cancel, into: &writer) }
    writer.u8(UInt8(clamping: batch.orders.count))
    for order in batch.orders { encode(order, into: &writer) }
  }

  static func batchOrders(_ r: inout ByteReader) throws(WireError) -> BatchOrders {
    try r.borrowing { raw throws(WireError) in try batchOrders(&raw) }
  }

  private static func batchOrders(_ r: inout RawReader) throws(WireError) -> BatchOrders {
    let start = try r.take(12)
    var batch = BatchOrders(
      account: AccountID(start.big(UInt64.self, 0)), symbol: SymbolID(start.big(UInt32.self, 8)))
    if try r.bool() { batch.cancelAll = try ShortText.decode(&r) }
    let cancels = try BatchOrders.checkedCount(r.u8())
    batch.cancels.reserveCapacity(cancels)
    for _ in 0..<cancels { batch.cancels.append(try cancelOrder(&r)) }
    let orders = try BatchOrders.checkedCount(r.u8())
    batch.orders.reserveCapacity(orders)
    for _ in 0..<orders { batch.orders.append(try placeOrder(&r, version: 2)) }
    return batch
  }
}

extension BatchOrders {
  /// Returns a decoded number of items, or throws if it exceeds `itemsMax`.
  static func checkedCount(_ count: UInt8) throws(WireError) -> Int {
    guard count <= itemsMax else { throw .tooLong(length: Int(count), limit: itemsMax) }
    return Int(count)
  }
}
