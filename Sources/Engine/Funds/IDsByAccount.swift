// IDsByAccount: finds one customer's open withdrawals or pending deposits without visiting those of others.

/// Ids by main account. Each change is O(1).
struct IDsByAccount {
  private var lists: [AccountIndex: [String]] = [:]
  private var places: [String: (main: AccountIndex, position: Int)] = [:]

  /// Returns the ids in ascending order.
  func ids(of main: AccountIndex) -> [String] { lists[main]?.sorted() ?? [] }

  func count(of main: AccountIndex) -> Int { lists[main]?.count ?? 0 }

  /// Adds an id that is not listed.
  mutating func add(_ id: String, of main: AccountIndex) {
    places[id] = (main, lists[main]?.count ?? 0)
    lists[main, default: []].append(id)
  }

  mutating func remove(_ id: String) {
    guard let place = places.removeValue(forKey: id), let last = lists[place.main]?.popLast() else {
      return
    }
    if last != id {
      lists[place.main]?[place.position] = last
      places[last] = place
    } else if place.position == 0 {
      lists[place.main] = nil
    }
  }
}
