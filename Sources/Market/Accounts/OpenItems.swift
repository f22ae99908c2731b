// OpenItems: indexes the open orders and order lists in memory, and reads long lists of them in bounded steps.
//
// A scan of their rows would also visit each row that was deleted since the last compaction.
// Not here: the queries (ReadModel+OpenOrders).

import Schema
import Wire

/// Identifies an open order or list. Keys sort like the rows.
struct OpenKey: Comparable, Sendable {
  /// The two halves of a number with 53 bits for the account, 16 for an order's symbol and 59 for the id. A `UInt128`
  /// would add padding to each item.
  private let high: UInt64
  private let low: UInt64

  private static var idMax: UInt64 { 1 << 59 - 1 }

  /// Creates a key. A value beyond its field can only be the bound of a search, and is clamped.
  @inline(__always)
  init(_ account: AccountID, _ symbol: SymbolID = SymbolID(0), id: Int64 = 0) {
    let symbol = UInt64(UInt16(clamping: symbol.value))
    high = min(account.value, SerialID.end - 1) << 11 | symbol >> 5
    low = symbol << 59 | min(UInt64(clamping: id), Self.idMax)
  }

  /// Reads the key of an open order's row.
  @inline(__always) init?(row key: UnsafeRawBufferPointer) {
    guard key.count == MarketRows.afterOrder else { return nil }
    self.init(
      AccountID(key.loadUnaligned(fromByteOffset: 3, as: UInt64.self).bigEndian),
      SymbolID(
        key.loadUnaligned(fromByteOffset: MarketRows.afterAccount, as: UInt32.self).bigEndian),
      id: key.loadUnaligned(fromByteOffset: MarketRows.afterAccountAndSymbol, as: Int64.self)
        .bigEndian)
  }

  var account: AccountID { AccountID(high >> 11) }
  var symbol: SymbolID { SymbolID(UInt32((high & 0x7FF) << 5 | low >> 59)) }
  var id: Int64 { Int64(low & Self.idMax) }
  var orderRow: [UInt8] { RowKeys.openOrder(account, symbol, OrderID(id)) }

  @inline(__always) static func < (a: Self, b: Self) -> Bool {
    a.high == b.high ? a.low < b.low : a.high < b.high
  }
}

/// The open orders or lists, each with a log index that changes whenever the item does.
typealias OpenItems = SortedMap<OpenKey, UInt64>

extension OpenItems {
  /// Returns up to `limit` items of an account, on one or all symbols.
  func items(of account: AccountID, on symbol: SymbolID?, limit: Int) -> [Element] {
    var found: [Element] = []
    each(from: OpenKey(account, symbol ?? SymbolID(0))) { item in
      guard found.count < limit, item.key.account == account,
        symbol == nil || item.key.symbol == symbol
      else { return false }
      found.append(item)
      return true
    }
    return found
  }
}

/// Reads an account's open orders or lists in steps. It reads again those that change in between, so the result is
/// the state at the last step.
package struct OpenItemReader<Value: Sendable>: Sendable {
  package static var readsPerStep: Int { 2_000 }

  private let list: @Sendable (ReadModel) -> [OpenItems.Element]
  private let load: @Sendable (OpenKey, ReadModel) throws -> Value?
  private var known: [(item: OpenItems.Element, step: Int, position: Int)] = []
  /// The values of each step. A step works on a copy of the reader, which must not copy the earlier values.
  private var steps: [[Value]] = []
  /// The number of items at the last step, including unread ones.
  package private(set) var count = 0

  init(
    list: @escaping @Sendable (ReadModel) -> [OpenItems.Element],
    load: @escaping @Sendable (OpenKey, ReadModel) throws -> Value?
  ) {
    (self.list, self.load) = (list, load)
  }

  package var isComplete: Bool { known.count == count }
  package var values: some Sequence<Value> { known.lazy.map { steps[$0.step][$0.position] } }

  package mutating func read(_ model: ReadModel) throws {
    // The steps grow after a while, so that changes cannot outrun the reader.
    let (items, most) = (list(model), Self.readsPerStep << (steps.count / 32))
    var (old, new) = (exchange(&known, with: [])[...], [Value]())
    known.reserveCapacity(items.count)
    for item in items {
      while let first = old.first, first.item.key < item.key { old.removeFirst() }
      if let first = old.first, first.item == item {
        known.append(first)
      } else if new.count < most {
        guard let value = try load(item.key, model) else {
          throw WireError.invalid("open order index")
        }
        known.append((item, steps.count, new.count))
        new.append(value)
      }
    }
    steps.append(new)
    count = items.count
  }
}
