// OrderMails: combines the notices about orders into rounds of emails, with one email per customer.
//
// A round covers a range of the event log. Its range and its progress are audit records, so a new leader finishes it
// with the same Message-IDs.
// Invariants: a round starts at least `period` after the previous one has ended; no email is composed before its round
// is recorded; each step is bounded, and so is the memory of a round.
// Not here: which events count (Market's OrderNotice), the text (MailComposer+Orders), running the steps (Node).

import Market
import Schema

/// The leader's progress in sending emails about orders. Times are in microseconds.
package struct OrderMails: Sendable {
  /// Work for the caller, who passes its result to `receive`. A read changes nothing, so it can be repeated.
  package enum Step: Sendable {
    case read(@Sendable (ReadModel) throws -> Result)
    case record(AuditNote)
  }

  package enum Result: Sendable {
    case loaded(AuditRecord?, appliedIndex: UInt64)
    case found([(user: UserID, notice: OrderNotice)], next: EventNumber, isLast: Bool)
    case composed([Mail], count: Int)
    case recorded
    case failed
  }

  /// The events of a round, and the customers who have been sent their email.
  private struct Round {
    var from: EventNumber
    var to: EventNumber
    var time: Int64
    var mailedUpTo = UserID.nobody
  }

  private enum Phase {
    case loading
    /// With a round, the search repeats that of an earlier leader.
    case searching(Round?)
    case recording(Round)
    case sending(Round)
    /// Records that the events before `cursor` need no more emails.
    case ending(hasMailed: Bool)
  }

  static let action = "mail.orders"
  private static let second: Int64 = 1_000_000
  private static let hour = 3600 * second
  /// The age at which a notice is dropped, and the life of an email.
  static let life = 72 * hour
  static let period = 300 * second
  /// The age that an event must have, and the pause between two searches. A stop that fills by then needs no email.
  static let delay = 5 * second
  /// A search without results is recorded after so many log entries, at most hourly, which bounds its repetition.
  private static let entriesPerRecord: UInt64 = 100_000
  static let mailsPerStep = 20
  /// The most emails that a new leader repeats.
  static let mailsPerRecord = 100

  private let composer: MailComposer
  private let customersMax: Int
  private var phase = Phase.loading
  /// The time before which no step is taken.
  private var due: Int64 = 0
  /// The next event to read, and the first one whose notices are in `digests`.
  private var cursor = EventNumber(index: 0, ordinal: 0)
  private var start = EventNumber(index: 0, ordinal: 0)
  /// The end of the last recorded search, and the time of its record.
  private var recorded: (index: UInt64, time: Int64) = (0, 0)
  /// Whether email has just been enabled, so that only the notices of the last hour count.
  private var isFirst = false
  private var digests: [UserID: OrderDigest] = [:]
  /// The customers whose email is not composed yet, in id order.
  private var waiting: ArraySlice<UserID> = []
  private var unrecorded = 0

  /// A round ends with the page of events that brings it to `customersMax` customers.
  package init(_ composer: MailComposer, customersMax: Int = 50_000) {
    (self.composer, self.customersMax) = (composer, customersMax)
  }

  /// The number of emails that are not composed yet.
  package var count: Int { waiting.count }

  /// Returns the next step, if one is due. `hasUnsent` tells whether composed emails still await their first attempt.
  package mutating func step(at time: Int64, hasUnsent: Bool) -> Step? {
    guard time >= due, !hasUnsent else { return nil }
    if case .sending(let round) = phase {
      if waiting.isEmpty {
        phase = .ending(hasMailed: true)
      } else if unrecorded >= Self.mailsPerRecord {
        phase = .recording(round)
      }
    }
    switch phase {
    case .loading:
      return .read {
        let records = try $0.records(of: .orderMails, before: nil, limit: 1)
        return .loaded(records.first, appliedIndex: $0.appliedIndex)
      }
    case .searching(let round): return search(round, at: time)
    case .recording(let round):
      return record(
        "from=\(round.from) to=\(round.to) begins=\(round.time) lastUser=\(round.mailedUpTo.value)")
    case .sending(let round): return compose(round)
    case .ending(let hasMailed): return record("to=\(cursor) sent=\(hasMailed)")
    }
  }

  /// Takes the result of the last step, and returns the emails to queue.
  package mutating func receive(_ result: Result, at time: Int64) -> [Mail] {
    switch (result, phase) {
    case (.loaded(let record, let index), .loading): resume(record, appliedIndex: index)
    case (.found(let notices, let next, let isLast), .searching(let round)):
      for (user, notice) in notices {
        var digest = digests[user] ?? OrderDigest()
        if notice.time > time - Self.life { digest.add(notice) }
        digests[user] = digest
      }
      cursor = next
      if isLast || round == nil && digests.count >= customersMax { endSearch(round, at: time) }
    case (.composed(let mails, let count), .sending(var round)):
      round.mailedUpTo = waiting.prefix(count).last ?? round.mailedUpTo
      (phase, waiting, unrecorded) = (.sending(round), waiting.dropFirst(count), unrecorded + count)
      return mails
    case (.recorded, .recording(let round)): (phase, unrecorded) = (.sending(round), 0)
    case (.recorded, .ending(let hasMailed)):
      (digests, waiting) = ([:], [])
      rest(recordedAt: time, hasMailed: hasMailed)
    default: due = time + Self.second
    }
    return []
  }

  private func record(_ details: String) -> Step {
    .record(AuditNote(subject: .orderMails, action: Self.action, details: details))
  }

  private func search(_ round: Round?, at time: Int64) -> Step {
    let oldest = isFirst ? time - Self.hour : 0
    return .read { [cursor, end = round?.to] model in
      let page = try model.orderNotices(
        from: cursor, before: end, until: end == nil ? time - Self.delay : .max)
      let owned = page.notices.filter { $0.time > oldest }.compactMap { notice in
        model.catalog.directory.owner(of: notice.account).map { (user: $0.id, notice: notice) }
      }
      return .found(owned, next: page.next, isLast: page.isLast)
    }
  }

  private func compose(_ round: Round) -> Step {
    let batch = waiting.prefix(Self.mailsPerStep).map { ($0, digests[$0] ?? OrderDigest()) }
    return .read { [composer, time = round.time] model in
      let mails = try batch.compactMap { try composer.orders($1, of: $0, round: time, model) }
      return .composed(mails, count: batch.count)
    }
  }

  private mutating func endSearch(_ resumed: Round?, at time: Int64) {
    waiting = digests.keys.filter { $0 > resumed?.mailedUpTo ?? .nobody }.sorted()[...]
    if let resumed {
      phase = .sending(resumed)
    } else if !digests.isEmpty {
      phase = .recording(Round(from: start, to: cursor, time: time))
    } else if cursor.index >= recorded.index + Self.entriesPerRecord,
      time >= recorded.time + Self.hour
    {
      phase = .ending(hasMailed: false)
    } else {
      (start, due) = (cursor, time + Self.delay)
    }
  }

  /// Continues after the newest record.
  private mutating func resume(_ record: AuditRecord?, appliedIndex: UInt64) {
    let details = record.map { MailComposer.details(of: $0.note) } ?? [:]
    guard let record, let to = details["to"].flatMap({ EventNumber($0) }) else {
      // An earlier leader would have written a record after that many entries.
      let index = appliedIndex - min(appliedIndex, 2 * Self.entriesPerRecord)
      cursor = EventNumber(index: index, ordinal: 0)
      (start, isFirst, phase) = (cursor, true, .searching(nil))
      return
    }
    guard let from = details["from"].flatMap({ EventNumber($0) }),
      let time = details["begins"].flatMap({ Int64($0) }),
      let user = details["lastUser"].flatMap({ UInt64($0) })
    else {
      cursor = to
      return rest(recordedAt: record.stamp, hasMailed: details["sent"] == "true")
    }
    cursor = from
    phase = .searching(Round(from: from, to: to, time: time, mailedUpTo: UserID(user)))
  }

  /// Waits for the next search, which starts at `cursor`.
  private mutating func rest(recordedAt time: Int64, hasMailed: Bool) {
    (start, recorded, isFirst) = (cursor, (cursor.index, time), false)
    (phase, due) = (.searching(nil), time + (hasMailed ? Self.period : 0))
  }
}
