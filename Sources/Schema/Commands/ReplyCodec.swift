// ReplyCodec: the binary encoding of replies, used to store outcomes and to forward them between
// nodes.
//
// Tags are stored: add new ones, but never renumber. Numbers have variable length (NumberPacker).
// Order times are stored as offsets from the outcome's timestamp, which is recorded with the reply.
// Invariants: decode(encode(x)) == x. Decoding never traps, and its allocations are bounded by the
// input size.
// Not here: JSON (the API layer).

import Wire

/// A reply in the buffer of its batch, which the reader must not keep.
public struct EncodedReply {
  package let bytes: UnsafeRawBufferPointer
  /// The index and the timestamp of the entry that executed the request.
  package let index: UInt64
  package let stamp: Int64

  package init(bytes: UnsafeRawBufferPointer, index: UInt64, stamp: Int64) {
    (self.bytes, self.index, self.stamp) = (bytes, index, stamp)
  }
}

/// Encodes and decodes replies.
public enum ReplyCodec {
  /// The maximum size of an encoded reply, in bytes. No reply exceeds it, because `Exchange` limits
  /// open orders and reported fills. Storage may reject longer replies.
  public static let bytesMax = 16 << 20

  private enum Tag: UInt8 {
    case rejected = 1
    case placed = 2
    case cancelled = 3
    case cancelledAll = 4
    case account = 5
    case key = 6
    case asset = 7
    case symbol = 8
    case funds = 9
    case done = 10
    case listPlaced = 11
    case cancelledList = 12
    case amended = 13
    case replaced = 14
    /// Cancelled orders and lists. `cancelledAll` is used when there are no lists.
    case cancelledAllLists = 15
    /// The numbers of cancels and of orders (u8 each), then their replies.
    case batch = 62
    case user = 16
    case wait = 17
    case proposed = 18
    case withdrawal = 19
    case payee = 20
    case address = 21
    case deposit = 22
    case stock = 23
    case delisted = 24
  }

  /// Encodes a reply to a request in the log entry with timestamp `stamp`.
  public static func encode(_ reply: Reply, at stamp: Int64) -> [UInt8] {
    var writer = ByteWriter(capacity: 256)
    encode(reply, stamp, into: &writer)
    return writer.bytes
  }

  private static func encode(_ reply: Reply, _ stamp: Int64, into writer: inout ByteWriter) {
    switch reply {
    case .rejected(let rejection):
      writer.u8(Tag.rejected.rawValue)
      writer.u16(rejection.rawValue)
    case .placed(let placed):
      writer.u8(Tag.placed.rawValue)
      encode(placed, stamp, into: &writer)
    case .cancelled(let cancelled):
      writer.u8(Tag.cancelled.rawValue)
      encode(cancelled, stamp, into: &writer)
    case .cancelledAll(let all, let lists):
      writer.u8(lists.isEmpty ? Tag.cancelledAll.rawValue : Tag.cancelledAllLists.rawValue)
      writer.u32(UInt32(all.count))
      for cancelled in all { encode(cancelled, stamp, into: &writer) }
      guard !lists.isEmpty else { break }
      writer.u32(UInt32(lists.count))
      for list in lists { OrderListCodec.encode(list, into: &writer) }
    case .account(let account, let key):
      writer.u8(Tag.account.rawValue)
      writer.u64(account.value)
      writer.u64(key.value)
    case .key(let key):
      writer.u8(Tag.key.rawValue)
      writer.u64(key.value)
    case .asset(let asset):
      writer.u8(Tag.asset.rawValue)
      writer.u32(asset.value)
    case .symbol(let symbol):
      writer.u8(Tag.symbol.rawValue)
      writer.u32(symbol.value)
    case .funds(let free, let repeated):
      writer.u8(Tag.funds.rawValue)
      writer.i64(free)
      writer.bool(repeated)
    case .done: writer.u8(Tag.done.rawValue)
    case .user, .wait, .proposed, .withdrawal, .payee, .address, .deposit, .stock, .delisted:
      encodeUsers(reply, into: &writer)
    case .listPlaced(let placed):
      writer.u8(Tag.listPlaced.rawValue)
      encode(placed, stamp, into: &writer)
    case .cancelledList(let cancelled):
      writer.u8(Tag.cancelledList.rawValue)
      encode(cancelled, stamp, into: &writer)
    case .amended(let amended):
      writer.u8(Tag.amended.rawValue)
      encode(amended, stamp, into: &writer)
    case .replaced(let replaced):
      writer.u8(Tag.replaced.rawValue)
      encode(replaced, stamp, into: &writer)
    case .batch(let cancels, let orders):
      writer.u8(Tag.batch.rawValue)
      writer.u8(UInt8(cancels.count))
      writer.u8(UInt8(orders.count))
      for item in cancels + orders { encode(item, stamp, into: &writer) }
    }
  }

  /// Encodes a reply to a user or funds command.
  private static func encodeUsers(_ reply: Reply, into writer: inout ByteWriter) {
    switch reply {
    case .user(let user, let account):
      writer.u8(Tag.user.rawValue)
      writer.u64(user.value)
      writer.u64(account.value)
    case .wait(let until):
      writer.u8(Tag.wait.rawValue)
      writer.i64(until)
    case .proposed(let number):
      writer.u8(Tag.proposed.rawValue)
      writer.u64(number)
    case .withdrawal(let result):
      writer.u8(Tag.withdrawal.rawValue)
      writer.withdrawalResult(result)
    case .payee(let number, let usableFrom):
      writer.u8(Tag.payee.rawValue)
      writer.u64(number)
      writer.i64(usableFrom)
    case .address(let address):
      writer.u8(Tag.address.rawValue)
      writer.u64(address.account.value)
      writer.text(address.network)
      writer.text(address.address)
      writer.text(address.tag)
    case .deposit(let deposit):
      writer.u8(Tag.deposit.rawValue)
      writer.text(deposit.id)
      writer.deposit(deposit)
    case .delisted(let count):
      writer.u8(Tag.delisted.rawValue)
      writer.u32(count)
    case .stock(let count):
      writer.u8(Tag.stock.rawValue)
      writer.u32(count)
    default: preconditionFailure("expected a reply to a user or funding command")
    }
  }

  /// Appends an encoded reply.
  public static func pack(_ reply: Reply, at stamp: Int64, into bytes: inout PackedBytes) {
    let encoded = encode(reply, at: stamp)
    bytes.pack(atMost: encoded.count) { packer in encoded.withUnsafeBytes { packer.raw($0) } }
  }

  /// Decodes a reply that was encoded at `stamp`. Throws if there are trailing bytes.
  public static func decode(_ bytes: [UInt8], at stamp: Int64) throws(WireError) -> Reply {
    var reader = ByteReader(bytes)
    let reply = try decode(&reader, stamp)
    try reader.finish()
    return reply
  }

  /// Returns whether a reply is that of a successful mass cancel, or of a batch that begins with one. O(1).
  package static func cancelsAll(_ bytes: UnsafeRawBufferPointer) -> Bool {
    let tag = bytes.starts(with: [Tag.batch.rawValue]) ? bytes.dropFirst(3).first : bytes.first
    return tag == Tag.cancelledAll.rawValue || tag == Tag.cancelledAllLists.rawValue
  }

  /// Reads a new order in place. Returns `nil` for any other reply.
  package static func placed(in bytes: UnsafeRawBufferPointer, at stamp: Int64) -> Placed? {
    var reader = RawReader(bytes)
    return (try? reader.u8()) == Tag.placed.rawValue ? try? placed(&reader, stamp) : nil
  }

  /// Reads a cancelled order in place. Returns `nil` for any other reply.
  package static func cancelled(in bytes: UnsafeRawBufferPointer, at stamp: Int64) -> Cancelled? {
    var reader = RawReader(bytes)
    return (try? reader.u8()) == Tag.cancelled.rawValue ? try? cancelled(&reader, stamp) : nil
  }

  private static func decode(
    _ r: inout ByteReader, _ stamp: Int64, isItem: Bool = false
  ) throws(WireError) -> Reply {
    guard let tag = Tag(rawValue: try r.u8()) else { throw .invalid("reply") }
    switch tag {
    case .rejected:
      return .rejected(try rejection(&r))
    case .placed: return .placed(try placed(&r, stamp))
    case .cancelled: return .cancelled(try cancelled(&r, stamp))
    case .cancelledAll, .cancelledAllLists:
      var (all, count) = ([Cancelled](), Int(try r.u32()))
      all.reserveCapacity(min(count, r.left / 16, Int(SymbolFilters.openOrdersMax)))
      for _ in 0..<count { all.append(try cancelled(&r, stamp)) }
      var lists: [OrderListView] = []
      if tag == .cancelledAllLists {
        for _ in 0..<(try r.u32()) { lists.append(try OrderListCodec.decode(&r)) }
        guard !lists.isEmpty else { throw .invalid("cancelled lists") }
      }
      return .cancelledAll(all, lists: lists)
    case .account: return .account(AccountID(try r.u64()), KeyID(try r.u64()))
    case .key: return .key(KeyID(try r.u64()))
    case .asset: return .asset(AssetID(try r.u32()))
    case .symbol: return .symbol(SymbolID(try r.u32()))
    case .funds: return .funds(free: try r.i64(), repeated: try r.bool())
    case .done: return .done
    case .user: return .user(UserID(try r.u64()), AccountID(try r.u64()))
    case .wait: return .wait(until: try r.i64())
    case .proposed: return .proposed(try r.u64())
    case .withdrawal: return .withdrawal(try r.withdrawalResult())
    case .payee: return .payee(number: try r.u64(), usableFrom: try r.i64())
    case .address:
      return .address(
        DepositAddress(
          account: AccountID(try r.u64()), network: try r.network(), address: try r.address(),
          tag: try r.address()))
    case .deposit:
      let id = try r.text(limit: CommandCodec.Limit.evidence)
      return .deposit(try r.deposit(id: id))
    case .delisted: return .delisted(orders: try r.u32())
    case .stock: return .stock(try r.u32())
    case .listPlaced: return .listPlaced(try listPlaced(&r, stamp))
    case .cancelledList: return .cancelledList(try listCancelled(&r, stamp))
    case .amended: return .amended(try amended(&r, stamp))
    case .replaced: return .replaced(try replaced(&r, stamp))
    case .batch:
      guard !isItem else { throw .invalid("nested batch") }
      let (cancels, orders) = (try r.u8(), try r.u8())
      return .batch(cancels: try items(cancels, &r, stamp), orders: try items(orders, &r, stamp))
    }
  }

  private static func items(
    _ count: UInt8, _ r: inout ByteReader, _ stamp: Int64
  ) throws(WireError) -> [Reply] {
    var items: [Reply] = []
    items.reserveCapacity(try BatchOrders.checkedCount(count))
    for _ in 0..<count { items.append(try decode(&r, stamp, isItem: true)) }
    return items
  }

  static func rejection(_ r: inout ByteReader) throws(WireError) -> Rejection {
    guard let rejection = Rejection(rawValue: try r.u16()) else { throw .invalid("rejection") }
    return rejection
  }

  static func encode(_ placed: Placed, _ stamp: Int64, into writer: inout ByteWriter) {
    OrderViewCodec.encode(placed.order, at: stamp, into: &writer)
    encode(Trades(placed.counts, placed.fills, placed.preventions), into: &writer)
  }

  static func placed(_ r: inout ByteReader, _ stamp: Int64) throws(WireError) -> Placed {
    try r.borrowing { raw throws(WireError) in try placed(&raw, stamp) }
  }

  private static func placed(_ r: inout RawReader, _ stamp: Int64) throws(WireError) -> Placed {
    let order = try OrderViewCodec.decode(&r, at: stamp)
    let trades = try trades(&r)
    return Placed(
      order: order, fills: trades.fills, counts: trades.counts, preventions: trades.preventions)
  }

  static func encode(_ cancelled: Cancelled, _ stamp: Int64, into writer: inout ByteWriter) {
    OrderViewCodec.encode(cancelled.order, at: stamp, into: &writer)
    cancelled.cancelClientOrderID.encode(into: &writer)
  }

  static func cancelled(_ r: inout ByteReader, _ stamp: Int64) throws(WireError) -> Cancelled {
    try r.borrowing { raw throws(WireError) in try cancelled(&raw, stamp) }
  }

  private static func cancelled(_ r: inout RawReader, _ stamp: Int64) throws(WireError) -> Cancelled
  {
    Cancelled(
      order: try OrderViewCodec.decode(&r, at: stamp),
      cancelClientOrderID: try ShortText.decode(&r))
  }
}

// Fast paths that pack the most frequent replies in place. They produce the same bytes as `encode`.
extension ReplyCodec {
  private static let cancelledBytes = 1 + OrderViewCodec.bytesMax + ShortText.bytesMax

  /// Appends a rejection.
  package static func pack(rejected: Rejection, into bytes: inout PackedBytes) {
    bytes.pack(atMost: 3) {
      $0.u8(Tag.rejected.rawValue)
      $0.u16(rejected.rawValue)
    }
  }

  /// Appends the start of a batch's reply. The reply to each item must follow.
  package static func pack(
    headOf batch: BatchOrders, listsOrders: Bool, into bytes: inout PackedBytes
  ) {
    bytes.pack(atMost: 3) {
      $0.u8(Tag.batch.rawValue)
      $0.u8(UInt8(batch.count - batch.orders.count))
      $0.u8(listsOrders ? UInt8(batch.orders.count) : 0)
    }
  }

  /// Appends a placed order without constructing a `Placed`.
  package static func pack(
    placed order: inout OrderView, isPlain: Bool, _ counts: OrderCounts,
    _ fills: borrowing List<Fill>, _ preventions: borrowing List<Prevention>, at stamp: Int64,
    into bytes: inout PackedBytes
  ) {
    let most =
      1 + OrderViewCodec.bytesMax + headBytesMax
      + (fills.count + preventions.count) * tradeBytesMax
    bytes.pack(atMost: most) { packer in
      packer.u8(Tag.placed.rawValue)
      OrderViewCodec.pack(&order, isPlain: isPlain, at: stamp, into: &packer)
      pack(counts, fills.count, preventions.count, into: &packer)
      for i in 0..<fills.count { pack(fills[i], into: &packer) }
      for i in 0..<preventions.count { pack(preventions[i], into: &packer) }
    }
  }

  /// Appends a cancelled order.
  package static func pack(
    cancelled order: inout OrderView, isPlain: Bool, _ cancelClientOrderID: ShortText,
    at stamp: Int64, into bytes: inout PackedBytes
  ) {
    bytes.pack(atMost: cancelledBytes) { packer in
      packer.u8(Tag.cancelled.rawValue)
      OrderViewCodec.pack(&order, isPlain: isPlain, at: stamp, into: &packer)
      packer.text(cancelClientOrderID)
    }
  }
}
