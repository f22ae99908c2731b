// AuctionJSON: writes a call auction and its indicative result, for the public and admin APIs.

import Schema
import Support

/// Writes the members of auction objects.
package enum AuctionJSON {
  /// Writes `reason`, `running`, `startTime` and `endTime`.
  package static func write(
    _ call: CallAuction, of symbol: SymbolInfo, _ unit: TimeUnit, to w: inout JSONWriter
  ) {
    w.field("reason", call.cause == .operator ? "OPENING" : "VOLATILITY")
    w.field("running", symbol.status == .auction)
    w.time("startTime", call.begins, unit)
    w.time("endTime", call.ends, unit)
  }

  /// Writes `remainingTime`, `price`, `volume` and `surplus`. The price is null while no orders cross.
  package static func write(
    _ indication: AuctionIndication, of call: CallAuction, scales: (base: Int, quote: Int),
    _ unit: TimeUnit, to w: inout JSONWriter
  ) {
    w.time("remainingTime", max(0, call.ends - indication.time), unit)
    w.key("price")
    if indication.volume > 0 { w.decimal(indication.price, scale: scales.quote) } else { w.null() }
    w.field("volume", decimal: indication.volume, scale: scales.base)
    w.field("surplus", sum: indication.surplus, scale: scales.base)
  }
}
