// MarketFeeHandlers: reports commission revenue by day and market.
//
// Not here: revenue by asset, which includes withdrawal fees (ReportHandlers), the totals (Market).

import Gateway
import Market
import Schema
import Support

/// The route for commission revenue by market.
struct MarketFeeHandlers: AdminHandlers {
  let context: AdminContext

  /// `?days=N&before=CURSOR&limit=N` -> `{fees: [{day, symbol, asset, amount}], next}`, newest day
  /// first. `days` includes today.
  func listFees() throws(AdminRequestError) -> Action {
    let days = try context.queryInteger("days", in: 1...36_500) ?? 31
    let first = context.time / microsecondsPerDay + 1 - days
    let (before, limit) = (try cursor(), try context.pageSize())
    return .read(linearizable: true) { model in
      guard let found = try? model.marketFees(since: first, before: before, limit: limit + 1) else {
        return AdminResponse.unreadable
      }
      let last = found.count > limit ? found[limit - 1] : nil
      let next = last.map { "\($0.day)-\($0.symbol.value)-\($0.asset.value)" }
      return AdminResponse.list(
        "fees", Array(found.prefix(limit)), at: model.appliedIndex,
        rest: { $0.field("next", optional: next) }
      ) { fee, w in
        let asset = model.catalog.asset(fee.asset)
        w.field("day", String(CivilTime.text(fee.day * microsecondsPerDay).prefix(10)))
        w.field("symbol", model.catalog.symbol(fee.symbol)?.name ?? "")
        w.field("asset", asset?.name ?? "")
        w.field("amount", decimal: fee.amount, scale: asset.map { Int($0.scale) } ?? 0)
      }
    }
  }

  private func cursor() throws(AdminRequestError) -> MarketFee? {
    guard let text = context.queryText("before") else { return nil }
    let parts = text.split(separator: "-").compactMap { UInt32($0) }
    guard parts.count == 3 else {
      throw .failure(AdminFailure(400, "before must be the value of next from the previous page"))
    }
    return MarketFee(day: Int64(parts[0]), symbol: SymbolID(parts[1]), asset: AssetID(parts[2]))
  }
}
