// FundsRowTests: looking up the real engine's withdrawals by account, time and open status.

import Schema
import Testing
import Wire

@testable import Market

@Suite struct FundsRowTests {
  /// Requests withdrawals for the first trader, in entries one second apart.
  private func requestWithdrawals(_ venue: inout Venue, _ entries: [[String]]) {
    for ids in entries {
      venue.stamp += 1_000_000
      let replies = venue.run(
        ids.map { id in
          (
            .admin,
            .requestWithdrawal(
              RequestWithdrawal(
                account: venue.traders[0].account, asset: AssetID(1), amount: 100, fee: 1,
                network: "BTC", address: "bc1q", id: id))
          )
        })
      for reply in replies { if case .rejected(let cause) = reply { Issue.record("\(cause)") } }
    }
  }

  private func move(_ venue: inout Venue, _ id: String, _ states: WithdrawalState...) {
    for state in states {
      venue.stamp += 1_000_000
      _ = venue.run([
        (.admin, .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: state)))
      ])
    }
  }

  @Test func `each page resumes after the last and skips no entry with the same timestamp`() throws
  {
    var venue = try Venue()
    requestWithdrawals(&venue, [["a"], ["b", "c", "d"], ["e"]])
    let (model, account) = (venue.publisher.model, venue.traders[0].account)
    var (found, before): ([String], Int64?) = ([], nil)
    while true {
      let page = try model.withdrawals(account, before: before, limit: 2)
      guard let last = page.last else { break }
      found += page.map(\.id)
      before = last.requestedAt
    }
    #expect(found == ["e", "d", "c", "b", "a"])
    #expect(try model.withdrawals(venue.traders[1].account, limit: 10).isEmpty)
  }

  @Test func `open withdrawals are listed by state, oldest first`() throws {
    var venue = try Venue()
    requestWithdrawals(&venue, [["z"], ["y"], ["x"], ["w"]])
    move(&venue, "y", .approved)
    move(&venue, "x", .rejected)
    move(&venue, "w", .approved, .sent, .confirmed)
    let (model, account) = (venue.publisher.model, venue.traders[0].account)
    #expect(try model.openWithdrawals(.requested).map(\.id) == ["z"])
    #expect(try model.openWithdrawals(.approved).map(\.id) == ["y"])
    let waiting = model.waitingWithdrawals()
    #expect(waiting[.requested]?.count == 1 && waiting[.approved]?.count == 1 && waiting.count == 2)
    #expect(waiting[.approved]?.since == (try model.withdrawal("y")?.updatedAt))
    #expect(model.openWithdrawalCount(of: account) == 2)
    #expect(model.withdrawing(account) == [AssetID(1): 202])
    #expect(try model.withdrawals(account, limit: 10).map(\.id) == ["w", "x", "y", "z"])
  }

  @Test func `withdrawals that predate customer logins are listed after the upgrade`() throws {
    var venue = try Venue(version: Behaviour.users - 1)
    requestWithdrawals(&venue, [["old"], ["done"]])
    move(&venue, "done", .rejected)
    // Older versions did not write these rows.
    var none = RowBatch()
    for row in venue.publisher.rows.rows
    where [MarketRows.withdrawalPrefix, MarketRows.openWithdrawalPrefix].contains(row.key[0]) {
      none.delete(row.key)
    }
    venue.publisher.rows.write(none)
    try venue.publisher.restart()
    #expect(try venue.publisher.model.openWithdrawals(.requested).isEmpty)
    _ = venue.run([(.admin, .setBehaviour(SetBehaviour(version: Behaviour.newest)))])
    let (model, account) = (venue.publisher.model, venue.traders[0].account)
    #expect(try model.openWithdrawals(.requested).map(\.id) == ["old"])
    #expect(try model.withdrawals(account, limit: 10).map(\.id) == ["done", "old"])
  }
}
