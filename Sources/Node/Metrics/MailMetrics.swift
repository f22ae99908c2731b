// MailMetrics: counts the emails that are sent, lost and waiting.
//
// Not here: the queue (Gateway's Outbox), the checklist's texts (Admin).

import Gateway
import Synchronization

/// The metrics of email. Safe to share.
final class MailMetrics: Sendable {
  /// The state of the queue, which the mail thread replaces after each attempt.
  struct Queue {
    /// The links that wait. They exist only in this process.
    var links = 0
    var deferred = 0
    var exhaustedShares: [MailQuota.Share] = []
  }

  let sent = Counter()
  let lost = Counter()
  let queue = Mutex(Queue())

  var text: String {
    let queue = queue.withLock { $0 }
    let shares = MailQuota.Share.ofMails.map {
      (label: "share=\"\($0.rawValue)\"", value: queue.exhaustedShares.contains($0) ? "1" : "0")
    }
    return Metrics.gauge(
      "mail_links_waiting", "Waiting emails with requested links, which a restart would lose.",
      [("", "\(queue.links)")])
      + Metrics.gauge(
        "mail_deferred", "Waiting emails that the mail server has deferred.",
        [("", "\(queue.deferred)")])
      + Metrics.gauge("mail_quota_exhausted", "1 while a share of mail-quota has no room.", shares)
  }
}
