// CancelledWithdrawals: counts each account's cancelled withdrawals per day, to bound the history that they leave.
//
// Invariant: the counts have no rows. They follow from the withdrawals' rows, in whatever order those are loaded.
// Not here: the order rate limits (Exchange+OrderCounts). Trading can use those up, and must not block a withdrawal.

import Schema

struct CancelledWithdrawals {
  /// The cancelled withdrawals after which an account can request no more on that day.
  private static let dailyMax = 100

  /// Each account's count for the last day on which it had any.
  private var latest: [AccountID: (day: Int64, count: Int)] = [:]

  /// Counts a closed withdrawal if it was cancelled.
  mutating func add(closed withdrawal: Withdrawal) {
    guard withdrawal.state == .cancelled else { return }
    let day = withdrawal.updatedAt / User.day
    let old = latest[withdrawal.account] ?? (day: day, count: 0)
    if day >= old.day { latest[withdrawal.account] = (day, day == old.day ? old.count + 1 : 1) }
  }

  /// Rejects a customer's new withdrawal if the account has reached the limit.
  func check(_ account: AccountID, _ stamp: Int64, _ shared: borrowing SharedState)
    throws(Rejection)
  {
    guard shared.isAt(Behaviour.countedWrites), let (day, count) = latest[account] else { return }
    if day == stamp / User.day, count >= Self.dailyMax { throw .withdrawalsOpen }
  }
}
