// Rates: writes commission rates in Binance's format.

import Schema
import Support

/// Commission rates in units of 10^-8.
package struct Rates: Sendable {
  package var maker: Int64
  package var taker: Int64

  package init(maker: Int64, taker: Int64) {
    self.maker = maker
    self.taker = taker
  }

  package var buyer: Int64 = 0
  package var seller: Int64 = 0

  package init(_ layer: CommissionRates) {
    self.init(maker: layer.maker, taker: layer.taker)
    buyer = layer.buyer
    seller = layer.seller
  }

  /// Computes the rates that an order on `side` pays in this commission layer.
  package init(_ layer: CommissionRates, _ side: Side) {
    let own = side == .buy ? layer.buyer : layer.seller
    self.init(maker: layer.maker + own, taker: layer.taker + own)
  }

  /// Writes the maker and taker rates, plus the buyer and seller rates if `sides` is true.
  package func write(_ name: StaticString, sides: Bool = false, into json: inout JSONWriter) {
    json.key(name)
    json.object {
      $0.field("maker", decimal: maker, scale: 8)
      $0.field("taker", decimal: taker, scale: 8)
      guard sides else { return }
      $0.field("buyer", decimal: buyer, scale: 8)
      $0.field("seller", decimal: seller, scale: 8)
    }
  }
}
