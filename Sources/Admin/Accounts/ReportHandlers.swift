// ReportHandlers: accounting reports: daily fees and account statements.
//
//   GET reports/fees?days=N                       fees per day and asset
//   GET accounts/A/statement?days=N, from=&to=    the same statement that customers get
//
// Not here: reserves (CustodyHandlers), computing the totals (Market).

import CustomerAPI
import Gateway
import Market
import Schema
import Support

extension AdminContext {
  private func days() throws(AdminRequestError) -> Int64 {
    try number("days", in: 1...36_500) ?? 31
  }

  /// Lists the fees of the last `days` days, including today.
  func listFees() throws(AdminRequestError) -> Action {
    let first = time / Self.day + 1 - (try days())
    return .read(linearizable: true) { model in
      guard let fees = try? model.fees(since: first) else { return Self.unreadable }
      return AdminResponse.list("fees", fees, at: model.appliedIndex) { sum, w in
        let asset = model.catalog.asset(sum.asset)
        let scale = asset.map { Int($0.scale) } ?? 0
        w.field("day", String(CivilTime.text(sum.day * Self.day).prefix(10)))
        w.field("asset", asset?.name ?? "")
        w.field("trades", decimal: sum.ofTrades, scale: scale)
        w.field("withdrawals", decimal: sum.ofWithdrawals, scale: scale)
      }
    }
  }

  /// Returns the statement between `from` and `to` (microseconds), or for the last `days` days.
  /// Beyond 5,000 lines, `X-Castle-Next` holds the query for the next page.
  func showStatement(_ name: String) throws(AdminRequestError) -> Action {
    let account = try fundsAccount(name).id
    guard account != .fees else {
      throw .failure(
        AdminFailure(
          400,
          "the fee account has no statement; use 'exctl report fees' and 'exctl account movements 2'"
        ))
    }
    let to = min(try number("to", in: 1...Int64.max) ?? time, time)
    let first = max(0, to - (try days()) * Self.day)
    let from = try number("from", in: 0...Int64.max) ?? first
    guard from < to else { throw .failure(AdminFailure(400, "from must be before to")) }
    let after = try number("after", in: from...to - 1) ?? from
    return Self.look { model in
      let reader = try StatementReader(of: account, from: from, to: to, start: after, model)
      return try StatementTable.page(
        reader, model, next: { "from=\(from)&to=\(to)&after=\($0)" }, again: Self.look)
    }
  }

  /// Continues with the current state, and responds with 500 if it cannot be read.
  static func look(_ then: @escaping @Sendable (ReadModel) throws -> Action) -> Action {
    .look(then: { (try? then($0)) ?? .respond(unreadable) }, failure: unreadable)
  }
}
