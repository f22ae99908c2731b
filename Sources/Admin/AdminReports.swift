// AdminReports: what book-keeping asks for: fees by day, and the statement of any account.
//
//   GET reports/fees?days=N                       {"fees": [{"day", "asset", "trades", "withdrawals"}]}
//   GET accounts/A/statement?days=N, from=&to=    the table that customers get
//
// Not here: what is owed beside what the wallets hold (AdminCustody), the sums (Market).

import Gateway
import Market
import Schema

extension AdminContext {
  private func days() throws(AdminRefusal) -> Int64 { try number("days", in: 1...36_500) ?? 31 }

  /// Of the last `days`, with today.
  func listFees() throws(AdminRefusal) -> Action {
    let first = time / Self.day + 1 - (try days())
    return .read(linearizable: true) { model in
      guard let fees = try? model.fees(since: first) else { return Self.unreadable }
      return AdminAnswer.list("fees", fees, at: model.appliedIndex) { sum, w in
        let asset = model.catalog.asset(sum.asset)
        let scale = asset.map { Int($0.scale) } ?? 0
        w.field("day", String(CivilTime.text(sum.day * Self.day).prefix(10)))
        w.field("asset", asset?.name ?? "")
        w.field("trades", decimal: sum.ofTrades, scale: scale)
        w.field("withdrawals", decimal: sum.ofWithdrawals, scale: scale)
      }
    }
  }

  /// `from` and `to` are in microseconds; without them it is of the last `days` up to now. After 5,000 lines
  /// `X-Castle-Next` is the query that goes on.
  func showStatement(_ name: String) throws(AdminRefusal) -> Action {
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
