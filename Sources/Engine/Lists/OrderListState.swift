// OrderListState: open order lists, indexed by list id and client list id.
//
// Invariants: a list is stored while any leg is open, and each leg refers back to it
// (ConditionalState).
// Not here: interactions between legs (Exchange+ListLegs), row encoding (ListRows).

import Schema
import Wire

/// The phase of an open order list.
enum ListPhase: UInt8 {
  /// The first leg is working, and the others are pending.
  case first = 1
  /// The first leg is filled, and the others await activation.
  case placing = 2
  /// An intact OCO pair: neither leg has traded or triggered, and they share one hold.
  case pair = 3
  /// One independent leg remains.
  case single = 4
}

/// The in-memory state of an open order list.
struct OrderListState {
  var id: OrderListID
  var account: AccountIndex
  var symbol: SymbolIndex
  var kind: OrderListKind
  var phase: ListPhase
  var text: ShortText
  var createdAt: Int64
  var updatedAt: Int64
  /// The base quantity that the first leg bought for the pending legs to sell.
  var proceeds: Int64 = 0
  /// The list's sequence number in the symbol's activation queue, while its phase is `placing`.
  var activation: UInt64 = 0
  /// Its node in that queue.
  var node: Int32 = -1
  /// The legs' order slots, or -1 for a closed leg.
  var slots: InlineArray<3, Int32> = [-1, -1, -1]
  var orders: InlineArray<3, OrderID> = [OrderID(0), OrderID(0), OrderID(0)]
  var texts: InlineArray<3, ShortText> = [.empty, .empty, .empty]
  /// The hash of the stored row.
  var hash: UInt128 = 0

  var isPair: Bool { phase == .pair }

  /// Returns the slot of the other leg in `slot`'s OCO pair, whether placed or pending, or -1 if
  /// there is none.
  func partner(of slot: Int32) -> Int32 {
    guard kind.hasPair, phase != .single else { return -1 }
    let (above, below) = (slots[kind.legCount - 2], slots[kind.legCount - 1])
    return slot == above ? below : slot == below ? above : -1
  }

  func view(_ account: AccountID, _ symbol: SymbolID, _ type: ListStatusType) -> OrderListView {
    OrderListView(
      id: id, account: account, symbol: symbol, kind: kind, statusType: type,
      status: type == .allDone ? .allDone : .executing, clientListID: text, createdAt: createdAt,
      updatedAt: updatedAt,
      legs: (0..<kind.legCount).map { ListLeg(order: orders[$0], clientOrderID: texts[$0]) })
  }
}

/// The table of all open order lists.
struct OrderListTable: ~Copyable {
  private var records = Slab<OrderListState>(capacity: 16)
  private var byID = SlotMap()
  private var byText = SlotMap()
  /// The id of the next list.
  var next: Int64 = 1

  var used: Int { records.used }

  subscript(slot: Int32) -> OrderListState {
    @inline(__always) _read { yield records[slot] }
    @inline(__always) _modify { yield &records[slot] }
  }

  mutating func add(_ list: OrderListState, fingerprint: UInt64) -> Int32 {
    let slot = records.allocate(list)
    byID.insert(UInt64(bitPattern: list.id.value), slot)
    byText.insert(fingerprint, slot)
    return slot
  }

  mutating func remove(_ slot: Int32, fingerprint: UInt64) {
    byID.remove(UInt64(bitPattern: records[slot].id.value), slot)
    byText.remove(fingerprint, slot)
    records[slot].id = .none
    records.release(slot)
  }

  func find(_ id: OrderListID) -> Int32? {
    var probe = byID.probe(UInt64(bitPattern: id.value))
    while let slot = byID.next(&probe) {
      if records[slot].id == id { return slot }
    }
    return nil
  }

  func find(_ account: AccountIndex, _ symbol: SymbolIndex, _ text: ShortText, fingerprint: UInt64)
    -> Int32?
  {
    var probe = byText.probe(fingerprint)
    while let slot = byText.next(&probe) {
      let list = records[slot]
      if list.account == account, list.symbol == symbol, list.text == text { return slot }
    }
    return nil
  }

  /// The slots of all open lists.
  var open: [Int32] { (0..<records.count).filter { records[$0].id != .none } }
}
