// Outbox: the queue of unsent emails and their retry schedule.
//
// Invariants: while the server is unreachable, one email is retried after a minute, with the delay
// doubling up to an hour; an email rejected three times is dropped and blocks no others; link
// requests are capped at `countMax` and cannot crowd out notifications; announcements and digests enter the
// queue one at a time, when no other email is due.
// Not here: sending (Node), choosing notifications (MailComposer+Notifications).

/// The result of an attempt to send an email.
public enum MailResult: Sendable {
  case accepted, rejected, unavailable
}

/// A node's unsent emails.
public struct Outbox: Sendable {
  private struct Entry {
    var mail: Mail
    var attempts = 0
    var due: Int64
  }

  public static let countMax = 1_000
  static let attemptsMax = 3
  /// The number of link emails that may be queued ahead of notifications.
  private static let firstMax = 20
  private static let minute: Int64 = 60_000_000
  private static let hour: Int64 = 60 * minute

  private var entries: [Entry] = []
  private var announcements: ArraySlice<Mail> = []
  /// The number of digests among `announcements`.
  private var waitingDigests = 0
  private var pause: Int64 = 0
  private var unavailableUntil: Int64 = 0

  public init() {}

  public var count: Int { entries.count + announcements.count }
  /// The number of queued notifications, except announcements.
  public var recordCount: Int { entries.count { $0.mail.record != nil && !$0.mail.isAnnouncement } }

  /// Whether a digest awaits its first answer from the server. A rejected one must not hold up the others.
  package var hasUntriedDigests: Bool {
    waitingDigests > 0 || entries.contains { $0.mail.digestName != nil && $0.attempts == 0 }
  }

  /// Queues an email. Returns `false` if the queue is full.
  public mutating func add(_ mail: Mail, at time: Int64) -> Bool {
    guard !mail.isAnnouncement else {
      announcements.append(mail)
      if mail.digestName != nil { waitingDigests += 1 }
      return true
    }
    guard entries.count < Self.countMax || mail.record != nil else { return false }
    // Users are waiting for links, so these go first unless there is a flood of them.
    let isFirst = mail.isRequested && entries.count(where: \.mail.isRequested) < Self.firstMax
    let index = isFirst ? entries.firstIndex { !$0.mail.isRequested } : nil
    entries.insert(Entry(mail: mail, due: time), at: index ?? entries.count)
    return true
  }

  /// The time of the next attempt in microseconds, or `nil` if the queue is empty.
  public var due: Int64? {
    (admitsAnnouncement ? 0 : entries.map(\.due).min()).map { max($0, unavailableUntil) }
  }

  private var admitsAnnouncement: Bool {
    !announcements.isEmpty && entries.count < Self.countMax / 2
  }

  /// Drops expired links and returns the next email that is due. It stays queued until its outcome
  /// is passed to `record`.
  public mutating func next(at time: Int64) -> Mail? {
    entries.removeAll { $0.mail.end <= time && $0.mail.isRequested }
    guard time >= unavailableUntil else { return nil }
    if let entry = entries.first(where: { $0.due <= time }) { return entry.mail }
    guard admitsAnnouncement, let mail = announcements.popFirst() else { return nil }
    if mail.digestName != nil { waitingDigests -= 1 }
    // A slice keeps its removed elements.
    if announcements.isEmpty { announcements = [] }
    entries.append(Entry(mail: mail, due: time))
    return mail
  }

  /// Records the outcome for the email from `next`. Returns whether it was abandoned.
  public mutating func record(_ outcome: MailResult, of mail: Mail, at time: Int64) -> Bool {
    guard let index = entries.firstIndex(where: { $0.mail == mail }) else { return false }
    if outcome != .unavailable { wake() }
    switch outcome {
    case .accepted: entries.remove(at: index)
    case .unavailable:
      pause = min(max(Self.minute, 2 * pause), Self.hour)
      unavailableUntil = time + pause
      // The failure may be specific to this email, so try a different one next.
      let entry = entries.remove(at: index)
      entries.append(entry)
    case .rejected:
      entries[index].attempts += 1
      // Greylisting servers expect a retry after several minutes.
      entries[index].due = time + (entries[index].attempts == 1 ? 1 : 15) * Self.minute
      guard entries[index].attempts >= Self.attemptsMax else { return false }
      entries.remove(at: index)
      return true
    }
    return false
  }

  /// Clears the backoff once the server is reachable.
  public mutating func wake() { (pause, unavailableUntil) = (0, 0) }

  /// The oldest audit record with an unsent email, if any.
  public var firstRecord: UInt64? {
    (entries.compactMap(\.mail.record) + announcements.lazy.compactMap(\.record).prefix(1)).min()
  }

  /// Drops all notifications, when another node takes over sending them.
  public mutating func dropRecords() {
    entries.removeAll { !$0.mail.isRequested }
    (announcements, waitingDigests) = ([], 0)
  }
}
