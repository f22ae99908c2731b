// NotificationMails: follows the audit log on the leader, produces its emails and records the progress.
//
// The audit log is the durable queue. The recorded position passes a record only when its emails have left the outbox,
// or when the record is postponed: listed in a `mail.postponed` record, until a `mail.settled` record lists it.
// A summary replaces a customer's withheld notifications. The first of their records waits for it in the same way, but
// is listed in a `mail.withheld` record.
// Invariants: a new leader sends every unsent email, and repeats about `progressInterval` others with the same
// Message-ID; each step is bounded.
// Not here: the texts (MailComposer+Notifications), retries (Outbox), running the steps (Node).

import Market
import Schema

/// The leader's progress in sending notifications. Times are in microseconds.
package struct NotificationMails: Sendable {
  /// Work for the caller, who passes its result to `receive`.
  package enum Step: Sendable {
    case read(@Sendable (ReadModel) throws -> Result)
    case write(UserCommand)
  }

  package typealias Notices = [(record: AuditRecord, mails: [Mail])]

  package enum Result: Sendable {
    /// Records about postponed emails, newest first.
    case notes([AuditRecord])
    case resumed(Notices)
    case page(Notices, upTo: UInt64, recorded: UInt64, behaviour: UInt32)
    case summary(UserID, Mail?)
    case announced(DelistingMails, [Mail])
    case written
    case failed
  }

  private enum Write {
    case position(UInt64)
    case postponed([UInt64])
    case withheld([UInt64])
    case settled([UInt64])
  }

  private struct Summary {
    /// The first of the withheld records.
    var record: UInt64
    var count = 0
    let due: Int64
  }

  /// The life of a notification. It outlasts every withdrawal hold, and leaves two days for the link that freezes the
  /// account.
  static let life = 5 * User.day
  static let progressInterval = 20
  private static let summaryDelay = User.day / 24
  private static let pageLength = 50
  /// The record numbers that fit into the details of an audit record.
  private static let numbersPerNote = 13
  /// The maximum age of a record when email is first enabled.
  private static let ageMaxAtFirst: Int64 = 60_000_000
  private static let retryInterval: Int64 = 1_000_000
  private static let postponedAction = "mail.postponed"
  private static let settledAction = "mail.settled"
  private static let withheldAction = "mail.withheld"

  private let composer: MailComposer
  private var limit: CustomerMailLimit
  /// The number below which the search for postponed records continues; `nil` once it has ended.
  private var notesBefore: UInt64? = .max
  /// The records that the search has found to be settled.
  private var settled: Set<UInt64> = []
  private var postponed: Set<UInt64> = []
  /// The postponed records that stand for a summary.
  private var withheld: Set<UInt64> = []
  /// The summaries that have not been composed yet.
  private var summaries: [UserID: Summary] = [:]
  /// A leader of release 0.6 reads only the position, so it would skip postponed records.
  private var mayPostpone = false
  /// The postponed records whose emails this leader has not composed yet, newest first.
  private var unread: [UInt64] = []
  private var delistings: [DelistingMails] = []
  /// The last record read; `nil` until the recorded position has been loaded.
  private var seen: UInt64?
  private var recorded: UInt64 = 0
  /// The records after `recorded` that have emails, in order.
  private var started: [UInt64] = []
  private var write: Write?
  private var readsFrom: Int64 = 0
  private var writesFrom: Int64 = 0

  package init(_ composer: MailComposer) {
    self.composer = composer
    limit = CustomerMailLimit(quota: composer.quota.perDay)
  }

  /// Returns the next step, if one is due. `newest` is the number of the last audit record.
  package mutating func step(_ outbox: inout Outbox, newest: UInt64, at time: Int64) -> Step? {
    for mail in outbox.takeWithheld() {
      if let record = mail.record {
        withhold(record, from: mail.user, until: time + Self.summaryDelay)
      }
    }
    write = time >= writesFrom ? nextWrite(outbox) : nil
    if let write { return .write(Self.command(write)) }
    guard time >= readsFrom else { return nil }
    if let before = notesBefore {
      return .read {
        .notes(try $0.records(of: .postponedMails, before: before, limit: 4 * Self.pageLength))
      }
    }
    if !unread.isEmpty {
      return .read { [composer, numbers = unread.suffix(Self.pageLength)] model in
        let records = try numbers.reversed().compactMap(model.record)
        return .resumed(try records.map { ($0, try composer.notices($0, model, at: time)) })
      }
    }
    if let (user, summary) = summaries.first(where: { $0.value.due <= time }) {
      return .read { [composer] model in
        .summary(
          user,
          try composer.summary(of: summary.count, from: summary.record, to: user, model, at: time))
      }
    }
    if seen ?? 0 < newest, outbox.hasRoomForNotifications {
      return .read { [composer, seen] in try Self.page(after: seen, composer, $0, at: time) }
    }
    return delistings.first.map { delisting in
      .read { [composer] model in
        var delisting = delisting
        let mails = try composer.next(&delisting, model)
        return .announced(delisting, mails)
      }
    }
  }

  /// Takes the result of the last step, and queues its emails.
  package mutating func receive(_ result: Result, into outbox: inout Outbox, at time: Int64) {
    switch result {
    case .notes(let notes): load(notes, at: time)
    case .resumed(let notices):
      unread.removeLast(min(unread.count, Self.pageLength))
      for (record, mails) in notices {
        let isWithheld = withheld.contains(record.number)
        if isWithheld { withhold(record.number, from: record.note.subject, until: time) }
        queue(mails.filter { !isWithheld || $0.topic == nil }, of: record, in: &outbox, at: time)
      }
    case .page(let notices, let upTo, let position, let behaviour):
      (seen, recorded) = (upTo, max(recorded, position))
      mayPostpone = behaviour > Behaviour.minimum
      for (record, mails) in notices where !postponed.contains(record.number) {
        let admitted = mails.compactMap { admit($0, of: record, at: time) }
        if queue(admitted, of: record, in: &outbox, at: time) || !mails.isEmpty {
          started.append(record.number)
        }
      }
    case .summary(let user, let mail):
      summaries[user] = nil
      if let mail { outbox.add(mail, at: time) }
    case .announced(let delisting, let mails):
      delistings.replaceSubrange(0..<1, with: delisting.isFinished ? [] : [delisting])
      for mail in mails { outbox.add(mail, at: time) }
    case .written: confirmWrite()
    case .failed where write != nil: writesFrom = time + Self.retryInterval
    case .failed: readsFrom = time + Self.retryInterval
    }
  }

  /// Returns whether the record has emails.
  @discardableResult
  private mutating func queue(
    _ mails: [Mail], of record: AuditRecord, in outbox: inout Outbox, at time: Int64
  ) -> Bool {
    for mail in mails { outbox.add(mail, at: time) }
    guard let delisting = DelistingMails(record) else { return !mails.isEmpty }
    delistings.append(delisting)
    return true
  }

  /// Applies the limits to an email. Returns `nil` if a summary replaces it.
  private mutating func admit(_ mail: Mail, of record: AuditRecord, at time: Int64) -> Mail? {
    guard time < mail.end else { return mail }
    var mail = mail
    // Anybody who knows a customer's address can cause this record.
    mail.exceedsQuota =
      record.note.action == "login.wait" && !composer.quota.take(.failedLogins, at: time)
    if mail.exceedsQuota || limit.admit(mail, at: record.stamp) { return mail }
    withhold(record.number, from: mail.user, until: time + Self.summaryDelay)
    return nil
  }

  private mutating func withhold(_ record: UInt64, from user: UserID, until due: Int64) {
    var summary = summaries[user] ?? Summary(record: record, due: due)
    summary.record = min(summary.record, record)
    summary.count += 1
    summaries[user] = summary
  }

  private static func page(
    after seen: UInt64?, _ composer: MailComposer, _ model: ReadModel, at time: Int64
  ) throws -> Result {
    try composer.quota.refresh(model)
    let recorded = try model.mailed()?.upTo ?? 0
    let isFirst = recorded == 0 && seen == nil
    let start =
      isFirst ? try model.firstRecord(from: time - ageMaxAtFirst) - 1 : max(seen ?? 0, recorded)
    let records = try model.records(after: start, limit: pageLength)
    let notices = try records.map { (record: $0, mails: try composer.notices($0, model, at: time)) }
    return .page(
      notices, upTo: records.last?.number ?? start, recorded: recorded,
      behaviour: model.catalog.behaviour)
  }

  // MARK: Progress

  private mutating func load(_ notes: [AuditRecord], at time: Int64) {
    // The margin lets emails be counted that expired while no node could send.
    let recent = notes.filter { $0.stamp > time - 2 * Self.life }
    for record in recent {
      let list = MailComposer.details(of: record.note)["records"] ?? ""
      let numbers = Set(list.split(separator: ",").compactMap { UInt64($0) })
      let (action, open) = (record.note.action, numbers.subtracting(settled))
      if action == Self.withheldAction { withheld.formUnion(open) }
      if action == Self.withheldAction || action == Self.postponedAction {
        postponed.formUnion(open)
      } else {
        settled.formUnion(numbers)
      }
    }
    notesBefore = recent.last?.number
    if notesBefore == nil { (settled, unread) = ([], postponed.sorted(by: >)) }
  }

  private func nextWrite(_ outbox: Outbox) -> Write? {
    guard let seen else { return nil }
    let summarised = summaries.values.map(\.record)
    // This comes first, because the other records of a summary count as finished.
    let unlisted = summarised.filter { !withheld.contains($0) }.prefix(Self.numbersPerNote)
    if mayPostpone, !unlisted.isEmpty { return .withheld(unlisted.sorted()) }
    let composing = Set(delistings.map(\.record.number) + summarised)
    func waits(_ number: UInt64) -> Bool {
      outbox.records[number] != nil || composing.contains(number)
    }
    let finished = postponed.lazy.filter { !waits($0) }.prefix(Self.numbersPerNote).sorted()
    if !finished.isEmpty { return .settled(finished) }
    let first = started.first { !postponed.contains($0) && waits($0) }
    let done = first.map { $0 - 1 } ?? seen
    // Without a first position, a new leader would take email for newly enabled, and skip the waiting records.
    let isUrgent = first == nil || recorded == 0
    if done > recorded, isUrgent || done - recorded >= Self.progressInterval {
      return .position(done)
    }
    guard mayPostpone else { return nil }
    let open = started.filter { !postponed.contains($0) }
    let overtakers = open.filter { $0 > done && !waits($0) }
    guard overtakers.count >= Self.progressInterval, let last = overtakers.last else { return nil }
    return .postponed(Array(open.filter { $0 < last && waits($0) }.prefix(Self.numbersPerNote)))
  }

  private mutating func confirmWrite() {
    switch write {
    case .position(let number):
      recorded = number
      started.removeAll { $0 <= number }
    case .postponed(let numbers): postponed.formUnion(numbers)
    case .withheld(let numbers):
      postponed.formUnion(numbers)
      withheld.formUnion(numbers)
    case .settled(let numbers):
      postponed.subtract(numbers)
      withheld.subtract(numbers)
    case nil: break
    }
  }

  private static func command(_ write: Write) -> UserCommand {
    func note(_ action: String, _ numbers: [UInt64]) -> UserCommand {
      let list = numbers.map(String.init).joined(separator: ",")
      return .note(AuditNote(subject: .postponedMails, action: action, details: "records=\(list)"))
    }
    return switch write {
    case .position(let number): .noteMailed(number)
    case .postponed(let numbers): note(postponedAction, numbers)
    case .withheld(let numbers): note(withheldAction, numbers)
    case .settled(let numbers): note(settledAction, numbers)
    }
  }
}
