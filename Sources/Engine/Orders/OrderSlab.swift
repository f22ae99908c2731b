// OrderSlab: all open orders. The fields that matching reads are in one record, and the rest are in
// a parallel array with the same slot.
//
// Invariants: a `live` slot is in both id maps, in one account's open orders and in at most one
// level queue. A freed slot keeps its dirty flag, so it appears once in the dirty list however
// often it is reused.
// Not here: matching (Exchange+Matching), row encoding (State).

import Schema
import Wire

/// The fields of an open order that matching reads.
struct OrderRecord {
  var remaining: Int64
  let id: OrderID
  /// The price of the order's level.
  var price: Int64
  var account: AccountIndex
  var symbol: SymbolIndex
  /// The order's level and its neighbours in the queue. `older` trades first.
  var level: Int32 = -1
  var older: Int32 = -1
  var newer: Int32 = -1
  /// The order's neighbours among the account's open orders on the symbol.
  var previousOpenOrder: Int32 = -1
  var nextOpenOrder: Int32 = -1
  /// The index of the conditional state, or -1 for an unconditional order.
  var conditional: Int32 = -1
  let side: Side
  var live = true
  var dirty = false

  init(
    _ id: OrderID, _ side: Side, price: Int64, remaining: Int64, account: AccountIndex,
    symbol: SymbolIndex
  ) {
    self.id = id
    self.side = side
    self.price = price
    self.remaining = remaining
    self.account = account
    self.symbol = symbol
  }
}

/// All open orders.
struct OrderSlab: ~Copyable {
  private var records = Slab<OrderRecord>(capacity: 1024)
  private var details = Slab<OrderDetail>(capacity: 1024)
  private var rareFields = Slab<RareOrderFields>(capacity: 16)
  private var byID = SlotMap(bits: 11)
  private var byClientID = SlotMap(bits: 11)
  /// Slots whose rows are out of date.
  private(set) var dirty = List<Int32>()
  /// A copy of `AccountTable.accountIDs`.
  var accountIDs = SerialIDs()

  /// The number of open orders.
  var used: Int { records.used }

  /// The number of slots ever used, for iterating over all orders. Occupied slots are `live`.
  var slotBound: Int32 { records.count }

  subscript(slot: Int32) -> OrderRecord {
    @inline(__always) _read { yield records[slot] }
    @inline(__always) _modify { yield &records[slot] }
  }

  /// In-place access to the order's less frequently used fields.
  subscript(detail slot: Int32) -> OrderDetail {
    @inline(__always) _read { yield details[slot] }
    @inline(__always) _modify { yield &details[slot] }
  }

  /// The full order, assembled from its parts.
  subscript(view slot: Int32) -> OrderView {
    @inline(__always) get { view(slot) }
    @inline(__always) set { put(newValue, slot) }
    @inline(__always) _modify {
      var view = view(slot)
      defer { put(view, slot) }
      yield &view
    }
  }

  /// Returns whether the order in `slot` was placed with conditional terms, such as a stop price.
  @inline(__always)
  func hasTerms(_ slot: Int32) -> Bool {
    let index = details[slot].rareFields
    return index >= 0 && !rareFields[index].extras.terms.isPlain
  }

  @inline(__always)
  private mutating func put(_ view: OrderView, _ slot: Int32) {
    details[slot].take(view)
    if details[slot].rareFields >= 0 || !view.isPlain {
      putRareFields(RareOrderFields(of: view), slot)
    }
  }

  @inline(never)
  private mutating func putRareFields(_ rare: RareOrderFields, _ slot: Int32) {
    let index = details[slot].rareFields
    if index >= 0 {
      rareFields[index] = rare
    } else {
      details[slot].rareFields = rareFields.allocate(rare)
    }
  }

  /// Applies a fill to a maker order.
  @inline(__always)
  mutating func fill(
    _ slot: Int32, _ quantity: Int64, _ quote: Int64, isDone: Bool, _ stamp: Int64
  ) {
    if details[slot].rareFields < 0 {
      details[slot].fill(quantity, quote, isDone: isDone, stamp)
    } else {
      self[view: slot].fill(quantity, quote, isDone: isDone, stamp)
    }
  }

  @inline(__always)
  func detail(_ slot: Int32) -> OrderDetail { details[slot] }

  /// Returns the order in `slot`, assembled from its record, detail and rare fields.
  @inline(__always)
  func view(_ slot: Int32) -> OrderView {
    var view = details[slot].view(records[slot], accountIDs)
    let index = details[slot].rareFields
    if index >= 0 { rareFields[index].complete(&view) }
    return view
  }

  /// Returns whether the order has no rare fields. `view` must be the order in `slot`.
  @inline(__always)
  func isPlain(_ slot: Int32, _ view: OrderView) -> Bool {
    details[slot].rareFields < 0 || view.isPlain
  }

  /// Adds an open order. The caller links it into its queues.
  mutating func add(
    _ record: OrderRecord, _ view: OrderView, priority: UInt64, fingerprint: UInt64,
    hash: UInt128 = 0
  ) -> Int32 {
    var view = view
    return add(
      record, &view, isPlain: view.isPlain, priority: priority,
      fingerprint: fingerprint, hash: hash)
  }

  /// Adds an open order without copying the view. `isPlain` means that it has no rare fields.
  @inline(__always)
  mutating func add(
    _ record: OrderRecord, _ view: inout OrderView, isPlain: Bool, priority: UInt64,
    fingerprint: UInt64, hash: UInt128 = 0
  ) -> Int32 {
    let slot = records.allocate(record, keeping: { $0.dirty = $1.dirty })
    details.mirror(slot)
    details[slot] = OrderDetail(view, priority: priority, fingerprint: fingerprint, hash: hash)
    if !isPlain { putRareFields(RareOrderFields(of: view), slot) }
    byID.insert(Self.hash(record.symbol, record.id), slot)
    byClientID.insert(fingerprint, slot)
    return slot
  }

  /// Removes an order from the indexes and frees its slot. Returns the fingerprint of its client
  /// order id.
  mutating func remove(_ slot: Int32) -> UInt64 {
    precondition(records[slot].live, "cannot remove an order from a free slot")
    let fingerprint = details[slot].fingerprint
    byID.remove(Self.hash(records[slot].symbol, records[slot].id), slot)
    byClientID.remove(fingerprint, slot)
    records[slot].live = false
    records.release(slot)
    if details[slot].rareFields >= 0 { rareFields.release(details[slot].rareFields) }
    return fingerprint
  }

  /// Leaks the free slots. Used only by an injected bug.
  mutating func discardFreeList() {
    records.discardFreeList()
    details.discardFreeList()
  }

  /// Changes an order's client order id and returns the old id's fingerprint.
  mutating func rename(_ slot: Int32, _ text: ShortText, fingerprint: UInt64) -> UInt64 {
    let old = details[slot].fingerprint
    byClientID.remove(old, slot)
    details[slot].fingerprint = fingerprint
    details[slot].clientOrderID = text
    byClientID.insert(fingerprint, slot)
    return old
  }

  /// Adds a bare order for `BareBook`: an `OrderRecord` without an `OrderDetail`. A slab must not mix bare
  /// and full orders.
  mutating func add(bare record: OrderRecord) -> Int32 {
    let slot = records.allocate(record)
    byID.insert(Self.hash(record.symbol, record.id), slot)
    return slot
  }

  /// Removes a bare order (see `BareBook`) and frees its slot.
  mutating func remove(bare slot: Int32) {
    precondition(records[slot].live && details.count == 0, "the slot does not hold a bare order")
    byID.remove(Self.hash(records[slot].symbol, records[slot].id), slot)
    records[slot].live = false
    records.release(slot)
  }

  /// Finds and removes a bare order in one lookup. Returns its slot, or -1. The record stays
  /// readable until the slot is reused.
  mutating func take(bare id: OrderID, of symbol: SymbolIndex) -> Int32 {
    precondition(details.count == 0, "the slab must hold only bare orders")
    var probe = byID.probe(Self.hash(symbol, id))
    while let slot = byID.next(&probe) {
      if records[slot].id == id, records[slot].symbol == symbol {
        byID.remove(at: probe)
        records[slot].live = false
        records.release(slot)
        return slot
      }
    }
    return -1
  }

  /// Returns the slot of the open order with this id, or `nil`.
  func find(_ symbol: SymbolIndex, _ id: OrderID) -> Int32? {
    var probe = byID.probe(Self.hash(symbol, id))
    while let slot = byID.next(&probe) {
      if records[slot].id == id, records[slot].symbol == symbol { return slot }
    }
    return nil
  }

  /// Returns the slot of the account's open order with this client order id, or `nil`.
  func find(_ account: AccountIndex, _ symbol: SymbolIndex, _ text: ShortText, fingerprint: UInt64)
    -> Int32?
  {
    var probe = byClientID.probe(fingerprint)
    while let slot = byClientID.next(&probe) {
      if details[slot].fingerprint == fingerprint, records[slot].account == account,
        records[slot].symbol == symbol, details[slot].clientOrderID == text
      {
        return slot
      }
    }
    return nil
  }

  /// Prefetches the index entries of a new order.
  @inline(__always)
  func prefetch(new id: OrderID, _ symbol: SymbolIndex, fingerprint: UInt64) {
    byID.prefetch(Self.hash(symbol, id))
    byClientID.prefetch(fingerprint)
  }

  /// Prefetches the index entry of an order.
  @inline(__always)
  func prefetch(_ symbol: SymbolIndex, _ id: OrderID) { byID.prefetch(Self.hash(symbol, id)) }

  /// Returns the probable slot of the order with this id, or -1. The result is unverified, so use it only to prefetch.
  @inline(__always)
  func guess(_ symbol: SymbolIndex, _ id: OrderID) -> Int32 { byID.guess(Self.hash(symbol, id)) }

  /// Prefetches the order in a slot, if there is one.
  @inline(__always)
  func prefetch(order slot: Int32) {
    records.prefetch(slot)
    details.prefetch(slot)
  }

  /// Prefetches the memory that removing an order modifies.
  @inline(__always)
  func prefetchNeighbours(_ slot: Int32) {
    records.prefetch(records[slot].older)
    records.prefetch(records[slot].newer)
    records.prefetch(records[slot].previousOpenOrder)
    records.prefetch(records[slot].nextOpenOrder)
    byClientID.prefetch(details[slot].fingerprint)
    byID.prefetch(Self.hash(records[slot].symbol, records[slot].id))
  }

  /// Marks the order's row as out of date.
  @inline(__always)
  mutating func markDirty(_ slot: Int32) {
    if !records[slot].dirty {
      records[slot].dirty = true
      dirty.append(slot)
    }
  }

  /// Marks the order's row as written.
  mutating func clean(_ slot: Int32, hash: UInt128?) {
    records[slot].dirty = false
    if let hash { details[slot].hash = hash }
  }

  mutating func forgetDirty() { dirty.removeAll() }

  @inline(__always)
  private static func hash(_ symbol: SymbolIndex, _ id: OrderID) -> UInt64 {
    UInt64(bitPattern: id.value) ^ UInt64(UInt32(bitPattern: symbol.value)) << 40
  }
}
