// RequestBatch: the decoded requests of one log entry, stored in reusable columns.
//
// Orders and cancels are stored as plain structs, so decoding them needs no allocation or reference
// counting.
// Invariant: each item refers to one record in its column. This may not hold after a decoding
// error, and such a batch is never read.
// Not here: layouts (CommandCodec), execution (Exchange).

import Wire

/// The decoded requests of an entry.
public struct RequestBatch: ~Copyable {
  package enum Column: UInt8 {
    case place, cancel, other
  }

  package struct Item {
    package var header: CommandHeader
    package var column: Column
    /// The request's index in its column.
    package var index: Int32
  }

  package private(set) var items = List<Item>()
  package private(set) var orders = List<PlaceOrder>()
  /// The client order id fingerprint of each order, cached because it is used more than once.
  package private(set) var fingerprints = List<UInt64>()
  package private(set) var cancels = List<CancelOrder>()
  package private(set) var others: [Command] = []
  private let inPlace = InPlace()

  public init() {}

  /// The number of requests.
  public var count: Int { items.count }

  /// Returns the header of the request at `position`.
  public func header(_ position: Int) -> CommandHeader { items[position].header }

  /// The request at `position`.
  public subscript(position: Int) -> Request {
    Request(header: items[position].header, command: command(position))
  }

  /// Returns the command at `position`.
  public func command(_ position: Int) -> Command {
    let index = Int(items[position].index)
    switch items[position].column {
    case .place: return .placeOrder(orders[index])
    case .cancel: return .cancelOrder(cancels[index])
    case .other: return others[index]
    }
  }

  /// Whether every request places or cancels a single order.
  public var isPlain: Bool { others.isEmpty }

  /// Returns the cluster identity if the request at `position` is a genesis command.
  public func genesis(_ position: Int) -> GenesisMark? {
    guard items[position].column == .other,
      case .genesis(let mark) = others[Int(items[position].index)]
    else { return nil }
    return mark
  }

  /// The highest behaviour version that a request in the batch sets, if any.
  public var behaviour: UInt32? {
    others.compactMap { if case .setBehaviour(let set) = $0 { set.version } else { nil } }.max()
  }

  /// Empties the batch and keeps its capacity.
  public mutating func removeAll() {
    items.removeAll()
    orders.removeAll()
    fingerprints.removeAll()
    cancels.removeAll()
    if !others.isEmpty { others.removeAll(keepingCapacity: true) }
  }

  /// Reads one framed request and advances the reader.
  public mutating func decode(_ reader: inout RawReader) throws(WireError) {
    try CommandCodec.decode(&reader, into: &self)
  }

  /// Starts a request whose body will be appended to `column`. Storing the header first frees its
  /// registers while the body is decoded.
  @inline(__always)
  mutating func begin(_ header: CommandHeader, _ column: Column) {
    let index =
      switch column {
      case .place: orders.count
      case .cancel: cancels.count
      case .other: others.count
      }
    items.append(Item(header: header, column: column, index: Int32(index)))
  }

  @inline(__always)
  mutating func append(_ order: PlaceOrder) {
    orders.append(order)
    fingerprints.append(
      ShortText.fingerprint(order.account, order.symbol, order.clientOrderID))
  }

  @inline(__always)
  mutating func append(_ cancel: CancelOrder) { cancels.append(cancel) }

  mutating func append(_ command: Command) { others.append(command) }
}
