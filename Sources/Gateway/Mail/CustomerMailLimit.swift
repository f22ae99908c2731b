// CustomerMailLimit: keeps one customer from using up the provider's quota with notifications.
//
// Invariant: each topic has its own allowance, so routine notices cannot crowd out security warnings.
// Not here: the summary of withheld notifications (NotificationMails), emails that strangers cause (MailQuota).

import Schema

/// The notifications that each customer has caused recently, by the times of their audit records.
struct CustomerMailLimit: Sendable {
  private struct Key: Hashable {
    let user: UserID
    let topic: Mail.Topic
  }

  /// The time in which an allowance regains one email. A day's worth can be used at once.
  private let interval: Int64
  /// The time at which each allowance is full again.
  private var fullAt: [Key: Int64] = [:]
  private var nextSweep: Int64 = 0

  init(quota: Int) { interval = User.day / Int64(max(10, quota / 500)) }

  /// Returns whether an email may be sent, and counts it if so.
  mutating func admit(_ mail: Mail, at time: Int64) -> Bool {
    guard let topic = mail.topic else { return true }
    if time >= nextSweep {
      fullAt = fullAt.filter { $0.value > time }
      nextSweep = time + User.day / 24
    }
    let key = Key(user: mail.user, topic: topic)
    let end = max(fullAt[key] ?? 0, time) + interval
    guard end <= time + User.day else { return false }
    fullAt[key] = end
    return true
  }
}
