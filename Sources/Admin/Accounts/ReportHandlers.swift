// ReportHandlers: accounting reports: daily fees and account statements.
//
//   GET reports/fees?days=N                       fees per day and asset
//   GET accounts/A/statement?days=N, from=&to=    the same statement that customers get
//
// Not here: reserves (CustodyHandlers), computing the totals (Market).

import Gateway
import Market
import Schema
import Support

/// The routes for accounting reports.
struct ReportHandlers: AdminHandlers {
  let context: AdminContext

  private func days() throws(AdminRequestError) -> Int64 {
    try context.queryInteger("days", in: 1...36_500) ?? 31
  }

  /// Lists the fees of the last `days` days, including today.
  func listFees() throws(AdminRequestError) -> Action {
    let first = context.time / microsecondsPerDay + 1 - (try days())
    return SteppedList<FeeDay, Int64>(name: "fees") {
      try $0.fees(since: $1 ?? first, limit: $2)
    } write: { sum, model, w in
      let asset = model.catalog.asset(sum.asset)
      let scale = asset.map { Int($0.scale) } ?? 0
      w.field("day", String(CivilTime.text(sum.day * microsecondsPerDay).prefix(10)))
      w.field("asset", asset?.name ?? "")
      w.field("trades", decimal: sum.ofTrades, scale: scale)
      w.field("withdrawals", decimal: sum.ofWithdrawals, scale: scale)
    }.action
  }

  /// Returns the statement between `from` and `to` (microseconds), or for the last `days` days.
  /// Beyond 5,000 lines, `X-Castle-Next` holds the query for the next page.
  func showStatement(_ name: String) throws(AdminRequestError) -> Action {
    let account = try context.fundsAccount(name).id
    guard account != .fees else {
      throw .failure(
        AdminFailure(
          400,
          "the fee account has no statement; use 'exctl report fees' and 'exctl account movements 2'"
        ))
    }
    let to = min(try context.queryInteger("to", in: 1...Int64.max) ?? context.time, context.time)
    let first = max(0, to - (try days()) * microsecondsPerDay)
    let from = try context.queryInteger("from", in: 0...Int64.max) ?? first
    guard from < to else {
      throw .failure(AdminFailure(400, "the parameter 'from' must be before 'to'"))
    }
    let after = try context.queryInteger("after", in: from...to - 1) ?? from
    let choice = try context.queryChoice("format", of: StatementFormat.allCases.map(\.rawValue))
    let format = StatementFormat(parameter: choice) ?? .ledger
    return Action.withState { model in
      let reader = try StatementReader(of: account, from: from, to: to, start: after, model)
      return try StatementTable.page(
        reader, as: format, model, next: { "from=\(from)&to=\(to)&after=\($0)" + format.query },
        again: Action.withState)
    }
  }
}
