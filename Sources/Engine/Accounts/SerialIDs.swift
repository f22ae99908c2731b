// SerialIDs: converts the ordinals of accounts, users or API keys into their ids.
//
// Invariant: each restore adds at most one element, and an id never changes once its item exists.
// Not here: the layout of an id (Schema's SerialID), the items (AccountTable, UserTable).

import Schema
import Wire

/// The epochs of one table's ids.
struct SerialIDs {
  /// The lowest ordinal that has an epoch. Each lower one is its own id.
  private var firstRestored = UInt64.max
  /// The first id of each epoch, in ascending order.
  private var starts: [UInt64] = []

  @inline(__always)
  subscript(ordinal: UInt64) -> UInt64 { ordinal < firstRestored ? ordinal : restored(ordinal) }

  /// Returns the id's ordinal if it is in `ordinals` and has this epoch.
  @inline(__always)
  func ordinal(of id: UInt64, in ordinals: Range<UInt64>) -> UInt64? {
    let ordinal = SerialID.ordinal(of: id)
    return ordinals.contains(ordinal) && self[ordinal] == id ? ordinal : nil
  }

  /// Gives the epoch of `id` to its ordinal, which must be unused, and to all later ones.
  mutating func start(at id: UInt64) {
    let ordinal = SerialID.ordinal(of: id)
    if self[ordinal] == id { return }
    if starts.last.map(SerialID.ordinal) == ordinal { starts.removeLast() }
    starts.append(id)
    firstRestored = min(firstRestored, ordinal)
  }

  /// Takes the epoch from the stored id of the item with this ordinal. Returns `false` if the item cannot have that id.
  mutating func load(_ id: UInt64, ordinal: UInt64) -> Bool {
    guard SerialID.isNext(id, after: self[ordinal - 1]) else { return false }
    start(at: id)
    return true
  }

  @inline(never)
  private func restored(_ ordinal: UInt64) -> UInt64 {
    let start = starts[starts.partitionPoint { SerialID.ordinal(of: $0) <= ordinal } - 1]
    return start - SerialID.ordinal(of: start) + ordinal
  }
}

extension AccountID {
  /// The id of the account at `index`.
  @inline(__always)
  init(_ index: AccountIndex, _ ids: SerialIDs) {
    guard index >= AccountTable.firstCustomer else {
      self.init(UInt64(index.value))
      return
    }
    self.init(
      ids[Self.firstCustomer.value + UInt64(index.value - AccountTable.firstCustomer.value)])
  }
}
