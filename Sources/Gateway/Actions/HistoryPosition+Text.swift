// HistoryPosition+Text: the cursor of a paged history, as clients see it.
//
// Not here: reading the pages (Market).

import Market
import Support
import Wire

extension HistoryPosition {
  /// The size of a row key after the account id, for an order, a funds movement or a trade with its side.
  private static let rowSizes = 12...13

  /// The opaque cursor that clients send back.
  package var text: String { Hex.encode(UInt64(bitPattern: time)) + Hex.encode(row) }

  package init?(text: String) {
    guard let bytes = Hex.decode(text.utf8), Self.rowSizes.contains(bytes.count - 8) else {
      return nil
    }
    let time = bytes.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    self.init(time: Int64(bitPattern: time), row: Array(bytes.dropFirst(8)))
  }
}
