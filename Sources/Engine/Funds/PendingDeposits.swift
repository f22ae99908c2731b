// PendingDeposits: the deposits that are not yet credited, dropped or returned.
//
// Not here: settled deposits (DepositIndex).

import Schema

/// Pending deposits by id.
struct PendingDeposits {
  /// The order differs between a node that replayed the log and one that loaded rows, so callers must sort it.
  private(set) var all: [Deposit] = []
  private var positions: [String: Int] = [:]
  private(set) var byAge = SortedMap<DepositPlace, Void>()

  var count: Int { all.count }

  subscript(id: String) -> Deposit? {
    get { positions[id].map { all[$0] } }
    set {
      let (old, new) = (self[id].map(DepositPlace.init), newValue.map(DepositPlace.init))
      if let old, old != new { byAge.remove(old) }
      if let new, old != new { byAge.set(new, ()) }
      if let position = positions.removeValue(forKey: id), let last = all.popLast(),
        position < all.count
      {
        (all[position], positions[last.id]) = (last, position)
      }
      guard let newValue else { return }
      positions[id] = all.count
      all.append(newValue)
    }
  }
}
