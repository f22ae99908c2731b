// OpenItemList: responds with all open orders or order lists of an account.
//
// Invariant: the long lists in progress have a bounded total size, however many requests arrive at once.
// Not here: reading them at one log index (Market's OpenItemReader).

import Gateway
import Market
import Schema
import Support
import Synchronization

/// A share of the memory for long lists, which lasts as long as this object.
final class ListReservation: Sendable {
  static let itemsPerAccountMax = 2 * OrderQueries.openOrdersMax
  private static let itemsMax = 5 * itemsPerAccountMax
  private static let reserved = Mutex<[AccountID: Int]>([:])
  private let (account, items): (AccountID, Int)

  init?(items: Int, for account: AccountID) {
    (self.account, self.items) = (account, items)
    let fits = Self.reserved.withLock {
      $0[account, default: 0] += items
      return $0[account, default: 0] <= Self.itemsPerAccountMax
        && $0.values.reduce(0, +) <= Self.itemsMax
    }
    // A failure also runs `deinit`.
    guard fits else { return nil }
  }

  deinit {
    Self.reserved.withLock {
      $0[account] = $0[account] == items ? nil : $0[account, default: 0] - items
    }
  }
}

extension HandlerResult {
  /// Returns the reader's items as a JSON array.
  static func list<Value>(
    _ reader: OpenItemReader<Value>, of account: AccountID,
    _ write: @escaping @Sendable (Value, Catalog, inout JSONWriter) -> Void
  ) -> HandlerResult {
    inSteps((reader: reader, reservation: ListReservation?.none)) { state, model in
      try state.reader.read(model)
      let count = state.reader.count
      // Silently truncating the list would make open orders appear closed.
      guard count <= OrderQueries.openOrdersMax else { return .respond(.error(.tooManyOpenOrders)) }
      guard state.reader.isComplete else {
        state.reservation = state.reservation ?? ListReservation(items: count, for: account)
        return state.reservation == nil ? .respond(.error(ErrorCode.overloaded)) : nil
      }
      return .respond(isLong: state.reservation != nil) { [state, catalog = model.catalog] in
        defer { withExtendedLifetime(state) {} }
        var response = Response.json(capacity: 16 + 640 * count) {
          $0.array { for value in state.reader.values { write(value, catalog, &$0) } }
        }
        response.weight = Weight.surcharge(items: count)
        return response
      }
    }
  }
}
