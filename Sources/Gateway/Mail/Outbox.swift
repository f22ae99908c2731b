// Outbox: the queue of unsent emails, their order and their retry schedule.
//
// Invariants: an email leaves the queue only when it is accepted or reported as lost, or when another node or a
// summary takes it over. Each kind has its own capacity. A deferred email delays no new one of its kind, and an
// unusable server delays a new email by at most `pause`.
// Not here: sending (Node), choosing notifications (NotificationMails), the provider's quota (MailQuota).

/// The result of an attempt to send an email.
public enum MailResult: Sendable {
  case accepted
  /// The server will never accept this email.
  case rejected
  /// The server did not accept this email now, but may accept others.
  case deferred
  /// The server accepts no email at present.
  case unavailable
}

/// An email that will not be sent.
package struct LostMail: Equatable, Sendable {
  package enum Cause: String, Sendable {
    case rejected = "the mail server rejected it permanently"
    case expired = "it expired in the queue"
    case outdated = "it expired before its first attempt"
    case queueFull = "the queue was full"
    case quota = "its share of mail-quota is used up"
    case leaderChange = "this node no longer leads"
  }

  package let mail: Mail
  package let cause: Cause
}

/// A node's unsent emails. Times are in microseconds.
public struct Outbox: Sendable {
  private struct Entry {
    let mail: Mail
    var due: Int64
    var firstFailure: Int64?
    /// Whether the server has deferred this email itself.
    var isDeferred = false
    /// Whether the last attempt was scheduled and failed, which earns one early attempt.
    var mayRetryEarly = false
    var isEarly = false
  }

  /// The capacity for each kind of email, except notifications.
  public static let countMax = 2_000
  /// The number of queued notifications, without deferred ones, at which further ones stay in the audit log.
  static let notificationsMax = 10_000
  /// The number of deferred notifications that are kept for each customer and topic.
  static let deferredMax = 10
  private static let minute: Int64 = 60_000_000
  /// The time between attempts while the server is unavailable.
  static let pause = minute / 6
  /// The number of notifications after which a link gets a turn, so that it does not expire behind a backlog.
  private static let notificationsPerTurn = 3

  /// The entries of each kind, by its raw value.
  private var queues = [[Entry]](repeating: [], count: Mail.Kind.allCases.count)
  /// The announcements that have not been attempted or counted against the quota.
  private var announcements: ArraySlice<Mail> = []
  /// The number of digests among `announcements`.
  private var waitingDigests = 0
  /// The number of queued emails for each audit record.
  private(set) var records: [UInt64: Int] = [:]
  private var unavailableUntil: Int64 = 0
  private var notificationsInARow = 0
  private var lost: [LostMail] = []
  private var withheld: [Mail] = []

  public init() {}

  public var count: Int { queues.reduce(announcements.count) { $0 + $1.count } }

  package func count(of kind: Mail.Kind) -> Int {
    self[kind].count + (kind == .announcement ? announcements.count : 0)
  }

  /// The number of requested emails, which no other node can send.
  package var linkCount: Int { count(of: .link) + count(of: .signUp) }

  package var deferredCount: Int { queues.reduce(0) { $0 + $1.count(where: \.isDeferred) } }

  var hasRoomForNotifications: Bool {
    self[.notification].count { !$0.isDeferred } < Self.notificationsMax
  }

  /// Whether a digest awaits its first answer from the server. A deferred one must not hold up the others.
  package var hasUntriedDigests: Bool {
    waitingDigests > 0
      || self[.announcement].contains { $0.mail.digestName != nil && !$0.isDeferred }
  }

  private subscript(kind: Mail.Kind) -> [Entry] {
    get { queues[kind.rawValue] }
    _modify { yield &queues[kind.rawValue] }
  }

  /// Queues an email. If there is no room for a link, the oldest deferred one is lost, or else the new one.
  public mutating func add(_ mail: Mail, at time: Int64) {
    if let record = mail.record { records[record, default: 0] += 1 }
    guard time < mail.end else { return finish(mail, .outdated) }
    guard !mail.exceedsQuota else { return finish(mail, .quota) }
    guard mail.kind != .announcement else {
      announcements.append(mail)
      if mail.digestName != nil { waitingDigests += 1 }
      return
    }
    if mail.kind != .notification, self[mail.kind].count >= Self.countMax {
      guard let index = self[mail.kind].firstIndex(where: \.isDeferred) else {
        return finish(mail, .queueFull)
      }
      finish(self[mail.kind].remove(at: index).mail, .queueFull)
    }
    self[mail.kind].append(Entry(mail: mail, due: time))
  }

  /// Drops expired emails and returns the next one that is due. It stays queued until its outcome is passed to
  /// `record`. `admit` counts an announcement against the quota, and returns `false` if it has to wait.
  package mutating func next(at time: Int64, admit: () -> Bool) -> Mail? {
    expire(at: time)
    guard time >= unavailableUntil else { return nil }
    let isTurnOfLinks = notificationsInARow >= Self.notificationsPerTurn
    let order: [Mail.Kind] =
      isTurnOfLinks ? [.link, .signUp, .notification] : [.notification, .link, .signUp]
    for kind in order {
      if let entry = first(of: kind, at: time) { return entry.mail }
    }
    if let entry = first(of: .announcement, at: time) { return entry.mail }
    guard !announcements.isEmpty, self[.announcement].count < Self.countMax, admit() else {
      return nil
    }
    let mail = takeAnnouncement()
    self[.announcement].append(Entry(mail: mail, due: time))
    return mail
  }

  /// Records the outcome for the email from `next`.
  public mutating func record(_ outcome: MailResult, of mail: Mail, at time: Int64) {
    guard let index = self[mail.kind].firstIndex(where: { $0.mail == mail }) else { return }
    if outcome == .unavailable { unavailableUntil = time + Self.pause }
    // A failure uses up a turn too, because the server may fail only for this email's recipient.
    notificationsInARow = mail.kind == .notification ? notificationsInARow + 1 : 0
    if outcome == .accepted { retryNotificationsEarly(at: time) }
    guard outcome == .deferred || outcome == .unavailable else {
      return finish(self[mail.kind].remove(at: index).mail, outcome == .rejected ? .rejected : nil)
    }
    var entry = self[mail.kind][index]
    if outcome == .deferred, !entry.isDeferred, hasTooManyDeferred(like: mail) {
      withheld.append(self[mail.kind].remove(at: index).mail)
      return finish(mail, nil)
    }
    let start = entry.firstFailure ?? time
    // The first hour covers greylisting, and the whole life of a reset link.
    entry.due = time + (time - start < 60 * Self.minute ? 1 : 5) * Self.minute
    entry.firstFailure = start
    (entry.mayRetryEarly, entry.isEarly) = (!entry.isEarly, false)
    entry.isDeferred = entry.isDeferred || outcome == .deferred
    self[mail.kind][index] = entry
  }

  /// Makes every email due, because the server is known to work again.
  public mutating func wake(at time: Int64) {
    unavailableUntil = 0
    for kind in Mail.Kind.allCases {
      for index in self[kind].indices { self[kind][index].due = min(self[kind][index].due, time) }
    }
  }

  /// Drops the emails that only the leader sends. The next leader composes them again, except deferred digests.
  public mutating func dropLeaderMails() {
    for entry in self[.announcement] where entry.isDeferred && entry.mail.record == nil {
      finish(entry.mail, .leaderChange)
    }
    (self[.notification], self[.announcement]) = ([], [])
    (announcements, waitingDigests, records, withheld) = ([], 0, [:], [])
  }

  /// Returns the emails that were lost since the last call.
  package mutating func takeLost() -> [LostMail] { exchange(&lost, with: []) }

  /// Returns the notifications beyond `deferredMax` since the last call. A summary must replace them.
  mutating func takeWithheld() -> [Mail] { exchange(&withheld, with: []) }

  private func hasTooManyDeferred(like mail: Mail) -> Bool {
    guard let topic = mail.topic else { return false }
    let count = self[.notification].count {
      $0.isDeferred && $0.mail.user == mail.user && $0.mail.topic == topic
    }
    return count >= Self.deferredMax
  }

  /// Returns the oldest entry that has not been attempted, or else the one that has been due for longest.
  private func first(of kind: Mail.Kind, at time: Int64) -> Entry? {
    self[kind].first { $0.firstFailure == nil }
      ?? self[kind].lazy.filter { $0.due <= time }.min { $0.due < $1.due }
  }

  /// Under a rate limit, other emails could otherwise use up each period before a notification is due again.
  private mutating func retryNotificationsEarly(at time: Int64) {
    for index in self[.notification].indices {
      var entry = self[.notification][index]
      guard entry.mayRetryEarly, entry.due > time else { continue }
      (entry.due, entry.mayRetryEarly, entry.isEarly) = (time, false, true)
      self[.notification][index] = entry
    }
  }

  private mutating func expire(at time: Int64) {
    for kind in Mail.Kind.allCases {
      let expired = self[kind].filter { $0.mail.end <= time }
      guard !expired.isEmpty else { continue }
      self[kind].removeAll { $0.mail.end <= time }
      for entry in expired { finish(entry.mail, .expired) }
    }
    while let mail = announcements.first, mail.end <= time { finish(takeAnnouncement(), .outdated) }
  }

  private mutating func takeAnnouncement() -> Mail {
    let mail = announcements.removeFirst()
    if mail.digestName != nil { waitingDigests -= 1 }
    // A slice keeps its removed elements.
    if announcements.isEmpty { announcements = [] }
    return mail
  }

  /// Accounts for an email that has left the queue. `loss` is `nil` if it was sent or withheld.
  private mutating func finish(_ mail: Mail, _ loss: LostMail.Cause?) {
    if let loss { lost.append(LostMail(mail: mail, cause: loss)) }
    guard let record = mail.record, let count = records[record] else { return }
    records[record] = count > 1 ? count - 1 : nil
  }
}
