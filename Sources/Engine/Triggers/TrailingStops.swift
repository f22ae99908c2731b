// TrailingStops: the trailing orders that track the price, in groups that share an extreme price.
//
// A better price merges groups, so a trade costs nothing per order. For the same reason, an order's row keeps the
// extreme at which it began. A group's row records that a price has moved all earlier orders at least to its extreme.
// Below `Behaviour.boundedWork`, the orders' rows are rewritten instead.
// Invariants: an extreme moves only in the order's favour. Each side has one group per extreme, and none is empty.
// Not here: stop prices and the order of activation (SymbolTriggers).

import Schema
import Wire

/// The groups on one side of a symbol.
struct TrailingStops {
  /// The groups, from the least favourable extreme.
  let byExtreme: Heaps.Heap
  /// The groups, from the nearest trigger price.
  fileprivate let byTrigger: Heaps.Heap
  /// The group of each extreme. It is never iterated.
  fileprivate var groups: [Int64: Int32] = [:]
  /// The groups that were loaded from rows, oldest price first. It is empty once the orders are loaded.
  fileprivate var loaded: [(number: Int64, extreme: Int64)] = []

  init(_ heaps: inout Heaps) { (byExtreme, byTrigger) = (heaps.make(), heaps.make()) }
}

struct TrailingGroup {
  fileprivate let symbol: SymbolIndex
  fileprivate let side: Side
  /// The most favourable price since the orders began tracking, or 0 before the first trade.
  fileprivate let extreme: Int64
  /// The orders, by delta.
  let orders: Heaps.Heap
  /// The number of the last price that moved orders to this group, or 0 if the group has no row.
  fileprivate var number: Int64 = 0
  fileprivate var extremeNode: Int32 = -1
  fileprivate var triggerNode: Int32 = -1

  fileprivate var key: [UInt8] {
    RowKeys.of(RowKind.trailingGroup, UInt64(extreme), SymbolTable.id(symbol).value) + [
      side.rawValue
    ]
  }

  fileprivate var row: [UInt8]? {
    guard number > 0 else { return nil }
    return Packer.bytes(9) {
      $0.u8(RowValues.version)
      $0.i64(number)
    }
  }

  /// Returns the `favour` at or below which an order with `delta` basis points triggers.
  fileprivate func threshold(_ delta: Int64) -> Int128 {
    extreme > 0 ? side.threshold(delta, from: extreme) : -Int128.max
  }
}

extension Side {
  /// Returns the `favour` of the price that is `delta` basis points worse than `extreme`.
  func threshold(_ delta: Int64, from extreme: Int64) -> Int128 {
    self == .sell
      ? Int128(extreme) * Int128(10_000 - delta) / 10_000
      : -((Int128(extreme) * Int128(10_000 + delta) + 9_999) / 10_000)
  }

  /// Maps prices to numbers that rise as the price improves for this side. Any price improves on 0.
  fileprivate func favour(_ price: Int64) -> Int64 {
    price == 0 ? .min : self == .sell ? price : -price
  }
}

extension Exchange {
  /// Adds an order to the group of its extreme.
  mutating func join(trailing slot: Int32) {
    let record = book.orders[slot]
    let (state, side) = (book.conditionals[record.conditional], record.side)
    let loaded = triggers[record.symbol][trailing: side].loaded
    let moved =
      loaded[loaded.partitionPoint { $0.number < state.activation }...].first?.extreme ?? 0
    let group = group(
      at: side.favour(moved) > side.favour(state.extreme) ? moved : state.extreme, side,
      record.symbol)
    let delta = Int64(book.orders[view: slot].extras.terms.trailingDelta)
    book.conditionals[record.conditional].node = triggers.heaps.insert(
      slot, key: (delta, record.id.value), into: triggers.groups[group].orders)
    update(group: group)
  }

  /// Returns the group of an extreme, creating it if needed.
  private mutating func group(at extreme: Int64, _ side: Side, _ symbol: SymbolIndex) -> Int32 {
    if let group = triggers[symbol][trailing: side].groups[extreme] { return group }
    let orders = triggers.heaps.make()
    let group = triggers.groups.allocate(
      TrailingGroup(symbol: symbol, side: side, extreme: extreme, orders: orders))
    triggers.heaps.setOwner(of: orders, to: group)
    triggers.groups[group].extremeNode = triggers.heaps.insert(
      group, key: (side.favour(extreme), 0), into: triggers[symbol][trailing: side].byExtreme)
    triggers[symbol][trailing: side].groups[extreme] = group
    return group
  }

  /// Updates a group's trigger price after its first order has changed, or removes an empty group.
  mutating func update(group slot: Int32) {
    let group = triggers.groups[slot]
    if group.triggerNode >= 0 { triggers.heaps.remove(group.triggerNode) }
    if let delta = triggers.heaps.first(group.orders)?.key.0 {
      triggers.groups[slot].triggerNode = triggers.heaps.insert(
        slot, key: (Int64(clamping: -group.threshold(delta)), group.extreme),
        into: triggers[group.symbol][trailing: group.side].byTrigger)
      return
    }
    if let row = group.row { shared.writer.write(group.key, nil, insteadOf: row) }
    triggers.heaps.remove(group.extremeNode)
    triggers.heaps.discard(group.orders)
    triggers[group.symbol][trailing: group.side].groups[group.extreme] = nil
    triggers.groups.release(slot)
  }

  /// Triggers the orders from whose extreme a price has reversed far enough, and moves the extremes that it improves.
  /// Returns `false` if the budget has run out first.
  mutating func checkTrailing(_ side: Side, _ symbol: SymbolIndex, _ seen: NumberedPrices) -> Bool {
    let reversed = side.favour(seen.prices.extreme(for: side.opposite))
    while let (key, group) = triggers.heaps.first(triggers[symbol][trailing: side].byTrigger),
      key.0 <= -reversed,
      let (order, slot) = triggers.heaps.first(triggers.groups[group].orders),
      reversed <= triggers.groups[group].threshold(order.0)
    {
      guard hasBudget else { return false }
      fire(slot, extreme: triggers.groups[group].extreme)
    }
    let price = seen.prices.extreme(for: side)
    let favour = side.favour(price)
    // A sweep moves the extremes only once, at its best price.
    if let next = triggers[symbol].prices.second?.prices.extreme(for: side),
      side.favour(next) > favour
    {
      return true
    }
    let byExtreme = triggers[symbol][trailing: side].byExtreme
    while let (key, worst) = triggers.heaps.first(byExtreme), key.0 < favour {
      guard hasBudget else { return false }
      // No group is skipped, so that the rows are right wherever the budget runs out.
      let second = isAt(Behaviour.boundedWork) ? triggers.heaps.second(byExtreme) : nil
      let next = second.map { triggers.groups[$0].extreme } ?? price
      move(worst, to: side.favour(next) < favour ? next : price, by: seen.number)
    }
    if injector.has(.trailingBack), let (key, worst) = triggers.heaps.first(byExtreme),
      key.0 > favour
    {
      move(worst, to: price, by: seen.number)
    }
    return true
  }

  private mutating func move(_ slot: Int32, to extreme: Int64, by number: Int64) {
    work.spend()
    let source = triggers.groups[slot]
    let target = group(at: extreme, source.side, source.symbol)
    let old = triggers.groups[target]
    if isAt(Behaviour.boundedWork) {
      triggers.groups[target].number = number
      shared.writer.write(old.key, triggers.groups[target].row, insteadOf: old.row)
    } else {
      for order in triggers.heaps.values(source.orders) {
        withConditional(order) { $0.extreme = extreme }
      }
    }
    triggers.heaps.move(source.orders, into: old.orders)
    update(group: slot)
    update(group: target)
  }

  /// Loads the groups, and calls `loadOrders` to fill them.
  mutating func loadTrailingGroups(
    _ rows: any RowReader, _ loadOrders: (inout Exchange) throws -> Void
  ) throws {
    var groups: [TrailingGroup] = []
    try each(rows, RowKind.trailingGroup) { exchange, key, value, _ throws(WireError) in
      var (k, v) = (ByteReader(key), ByteReader(value))
      try k.keyStart(RowKind.trailingGroup)
      try v.rowVersion()
      let (extreme, number) = (try k.i64(), try v.i64())
      guard let symbol = exchange.symbols.index(of: SymbolID(try k.u32())),
        let side = Side(rawValue: try k.u8()),
        extreme > 0, number > 0, k.left == 0, v.left == 0
      else { throw .invalid("trailing group row") }
      exchange.triggers.open(symbol)
      let group = exchange.group(at: extreme, side, symbol)
      exchange.triggers.groups[group].number = number
      groups.append(exchange.triggers.groups[group])
    }
    for group in groups.sorted(by: { $0.number < $1.number }) {
      triggers[group.symbol][trailing: group.side].loaded.append((group.number, group.extreme))
    }
    try loadOrders(&self)
    for group in groups {
      guard triggers.heaps.first(group.orders) != nil else {
        throw WireError.invalid("trailing group without orders")
      }
      triggers[group.symbol][trailing: group.side].loaded = []
    }
  }
}
