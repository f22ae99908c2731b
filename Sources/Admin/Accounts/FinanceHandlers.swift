// FinanceHandlers: the finance report, with totals in one asset and daily volume, fee revenue and coverage.
//
// Invariant: one step reads a bounded number of rows, so the report does not delay market data.
// Not here: the reports per asset (ReportHandlers, WalletHandlers), recording coverage (DailyReserve).

import Gateway
import Market
import Schema
import Support

/// The route for the finance report.
struct FinanceHandlers: AdminHandlers {
  let context: AdminContext

  /// `?days=N&asset=A` -> `{asset, owed, held, missing, fees, unpriced, days: [{day, volume, fees, coverage,
  /// weakest}]}`, oldest day first. Every amount is converted at the last prices. `unpriced` names the assets that have
  /// none and are left out. `coverage` is that of the `weakest` asset, or null on a day without a record.
  func showReport() throws(AdminRequestError) -> Action {
    let count = try context.queryInteger("days", in: 1...366) ?? 31
    let named = context.queryText("asset")
    guard let target = try named.map(context.asset) ?? usualQuote ?? context.catalog.assets.first
    else {
      throw .failure(AdminFailure(409, "the exchange has no assets yet"))
    }
    return FinanceReport(target, days: Int(count), until: context.time).addVolume(from: 0)
  }

  /// The asset that most listed markets are quoted in.
  private var usualQuote: AssetInfo? {
    let counts = Dictionary(
      context.catalog.listedSymbols.map { ($0.quote, 1) }, uniquingKeysWith: +)
    return context.catalog.assets.max { counts[$0.id] ?? 0 < counts[$1.id] ?? 0 }
  }
}

/// A report that is read in several steps.
private struct FinanceReport: Sendable {
  struct Day {
    var (volume, fees): (Int128, Int128) = (0, 0)
    var weakest: DailyReserve?
  }

  private static let rowsPerStep = 1_000

  let target: AssetInfo
  let time: Int64
  let firstDay: Int64
  var days: [Day]
  var unpriced: Set<String> = []

  init(_ target: AssetInfo, days count: Int, until time: Int64) {
    (self.target, self.time) = (target, time)
    firstDay = time / microsecondsPerDay + 1 - Int64(count)
    days = Array(repeating: Day(), count: count)
  }

  func addVolume(from start: Int) -> Action {
    .withState { model in
      var report = self
      let valuation = Valuation(model, in: target.id)
      let symbols = model.catalog.symbols.dropFirst(start).prefix(Self.rowsPerStep / days.count)
      for symbol in symbols {
        let candles = try model.klines(
          symbol.id, .day1, start: firstDay * microsecondsPerDay, end: nil, limit: days.count,
          now: time)
        for candle in candles {
          let value = report.value(candle.quoteVolume, symbol.quote, valuation, model)
          report.change(candle.openTime / microsecondsPerDay) {
            $0.volume += value
          }
        }
      }
      return symbols.endIndex < model.catalog.symbols.count
        ? report.addVolume(from: symbols.endIndex) : report.addFees(from: firstDay)
    }
  }

  private func addFees(from start: Int64) -> Action {
    .withState { model in
      var report = self
      let valuation = Valuation(model, in: target.id)
      let page = try model.fees(since: start, limit: Self.rowsPerStep)
      for fee in page.items {
        let sum = Int128(fee.ofTrades) + Int128(fee.ofWithdrawals)
        let value = report.value(sum, fee.asset, valuation, model)
        report.change(fee.day) { $0.fees += value }
      }
      return page.next.map(report.addFees) ?? report.addCoverage(before: nil)
    }
  }

  private func addCoverage(before: UInt64?) -> Action {
    .withState { model in
      var report = self
      let records = try model.records(of: .dailyReserves, before: before, limit: Self.rowsPerStep)
      for record in records { report.add(DailyReserve(record, model.catalog)) }
      if records.count == Self.rowsPerStep, let last = records.last,
        last.stamp >= firstDay * microsecondsPerDay
      {
        return report.addCoverage(before: last.number)
      }
      return .respond(try report.finish(model))
    }
  }

  /// Adds the current reserves, and returns the response.
  private mutating func finish(_ model: ReadModel) throws -> Response {
    let valuation = Valuation(model, in: target.id)
    days[days.count - 1].weakest = nil
    var totals: [Int128] = [0, 0, 0, 0]
    for reserve in try model.reserves() {
      let now = DailyReserve(reserve, model.catalog, at: time)
      add(now)
      for (index, amount) in [now.due, now.held, reserve.missing, reserve.fees].enumerated() {
        totals[index] += value(amount, reserve.asset, valuation, model)
      }
    }
    let scale = Int(target.scale)
    let rest = { [self] (w: inout JSONWriter) in
      w.field("asset", target.name)
      w.field("owed", sum: totals[0], scale: scale)
      w.field("held", sum: totals[1], scale: scale)
      w.field("missing", sum: totals[2], scale: scale)
      w.field("fees", sum: totals[3], scale: scale)
      w.key("unpriced")
      w.array { w in for name in unpriced.sorted() { w.string(name) } }
    }
    return AdminResponse.list("days", Array(days.indices), at: model.appliedIndex, rest: rest) {
      index, w in
      let day = days[index]
      w.field(
        "day", String(CivilTime.text((firstDay + Int64(index)) * microsecondsPerDay).prefix(10)))
      w.field("volume", sum: day.volume, scale: scale)
      w.field("fees", sum: day.fees, scale: scale)
      w.field(
        "coverage", optional: day.weakest?.coverage.map { CommandFields.decimal($0, scale: 4) })
      w.field("weakest", optional: day.weakest?.asset)
    }
  }

  private mutating func add(_ sample: DailyReserve?) {
    guard let sample, let coverage = sample.coverage else { return }
    change(sample.day) { if coverage < $0.weakest?.coverage ?? .max { $0.weakest = sample } }
  }

  private mutating func change(_ day: Int64, _ change: (inout Day) -> Void) {
    if days.indices.contains(Int(day - firstDay)) { change(&days[Int(day - firstDay)]) }
  }

  private mutating func value(
    _ amount: some BinaryInteger, _ asset: AssetID, _ valuation: Valuation, _ model: ReadModel
  ) -> Int128 {
    if amount != 0, !valuation.knows(asset) { unpriced.insert(model.catalog.terms(of: asset).name) }
    return valuation.value(of: amount, asset)
  }
}
