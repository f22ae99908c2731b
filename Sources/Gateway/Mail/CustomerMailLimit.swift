// CustomerMailLimit: keeps one customer from using up the provider's quota with notifications.
//
// Invariant: beyond the limit, each kind of event has a small allowance of its own, so a flood of one kind cannot hide
// the warning about another.
// Not here: emails that strangers cause (MailQuota).

import Schema

/// The notifications that each customer has caused recently, by the times of their audit records.
struct CustomerMailLimit: Sendable {
  /// An allowance that can be used at once, and is refilled evenly within a day.
  private struct Allowance {
    var fullAt: Int64 = 0

    mutating func take(_ count: Int, of size: Int, at time: Int64) -> Bool {
      let (start, interval) = (max(fullAt, time), User.day / Int64(size))
      guard start + interval <= time + User.day else { return false }
      fullAt = start + Int64(count) * interval
      return true
    }
  }

  private struct Key: Hashable {
    let user: UserID
    /// `nil` for the allowance that all actions share.
    let action: String?
  }

  static let mailsPerAction = 5

  private let mailsPerDay: Int
  private var allowances: [Key: Allowance] = [:]
  private var nextSweep: Int64 = 0

  init(quota: Int) { mailsPerDay = max(10, quota / 500) }

  /// Returns whether the `count` emails for a record may be sent, and counts them if so.
  mutating func admit(_ count: Int, for record: AuditRecord) -> Bool {
    let (user, time) = (record.note.subject, record.stamp)
    if time >= nextSweep {
      allowances = allowances.filter { $0.value.fullAt > time }
      nextSweep = time + User.day / 24
    }
    return allowances[Key(user: user, action: nil), default: Allowance()]
      .take(count, of: mailsPerDay, at: time)
      || allowances[Key(user: user, action: record.note.action), default: Allowance()]
        .take(1, of: Self.mailsPerAction, at: time)
  }
}
