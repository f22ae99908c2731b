// Follows the audit log on the leader and produces notification emails.
//
// Invariants: only the leader sends notifications. It records its progress in the log every
// `progressInterval` records, so a leader change repeats at most that many, with the same Message-ID.
// Not here: email texts (Gateway's Notices), sending (MailThread).

import CustomerAPI
import Gateway
import Glibc
import Market
import Schema
import Support

/// The emails for one page of the audit log.
struct AuditMailPage: Sendable {
  var mails: [Mail]
  /// The last record read.
  var upTo: UInt64
  /// The recorded progress: all records up to this one have been mailed.
  var noted: UInt64
}

/// Follows the audit log. Confined to the mail thread.
struct AuditMailer {
  private static let progressInterval: UInt64 = 20
  private static let pageLength = 50
  /// Older records are skipped, for example after a long mail server outage.
  private static let ageMax: Int64 = 72 * 3_600_000_000
  /// The age limit when email is first enabled.
  private static let ageMaxAtFirst: Int64 = 60_000_000
  private static let writeTimeout: Int64 = 10_000_000
  private static let pause: Int64 = 1_000_000

  private let letters: MailComposer
  private let runner: ActionRunner
  private let loop: LoopState
  private let queues: NodeQueues
  /// The last record read; `nil` until the recorded progress has been loaded.
  private var seen: UInt64?
  private var noted: UInt64 = 0
  private var isAsking = false
  /// The monotonic time at which a failed read may be retried.
  private var pausesUntil: Int64 = 0
  /// Whether the pending read began before this node lost leadership.
  private var isStale = false

  init(_ letters: MailComposer, queues: NodeQueues, shared: NodeShared, loop: LoopState) {
    self.letters = letters
    self.queues = queues
    self.loop = loop
    runner = ActionRunner(queues: queues, metrics: shared.metrics)
  }

  /// Records progress and requests the next page. `newest` is the number of the last audit record.
  mutating func go(_ outbox: Outbox, newest: UInt64, at time: Int64) {
    guard !isAsking, SystemClock.monotonic() >= pausesUntil else { return }
    if let seen {
      let done = outbox.firstRecord.map { $0 - 1 } ?? seen
      if done >= noted + Self.progressInterval || done > noted && outbox.firstRecord == nil {
        noted = done
        submit(.people(.noteMailed(done)), at: time)
      }
      // Wait until the outbox has capacity for another page.
      guard seen < newest, outbox.recordCount < Self.pageLength else { return }
    }
    isAsking = true
    ask(after: seen, at: time)
  }

  /// Accepts the page that `go` requested and returns its emails. `page` is `nil` if the read
  /// failed.
  mutating func take(_ page: AuditMailPage?) -> [Mail] {
    defer { (isAsking, isStale) = (false, false) }
    if page == nil { pausesUntil = SystemClock.monotonic() + Self.pause }
    guard let page, !isStale else { return [] }
    noted = max(noted, page.noted)
    seen = page.upTo
    return page.mails
  }

  /// Resets the progress after a loss of leadership.
  mutating func leave() {
    (seen, noted) = (nil, 0)
    isStale = isAsking
  }

  /// Writes an audit record for a notification that could not be delivered.
  func tellGivenUp(_ mail: Mail, at time: Int64) {
    let note = AuditNote(
      subject: mail.person, action: "mail.refused", details: "record=\(mail.record ?? 0)")
    submit(.people(.note(note)), at: time)
  }

  private func ask(after seen: UInt64?, at time: Int64) {
    let found: @Sendable (AuditMailPage?) -> Response = { [queues] page in
      queues.mail.post(.trail(page))
      return Response(body: [])
    }
    run(
      .look(
        then: { [letters] model in
          .respond(found(try? Self.page(after: seen, letters, model, at: time)))
        }, failure: Response(status: 503, body: [])), orElse: { _ = found(nil) })
  }

  private static func page(
    after seen: UInt64?, _ letters: MailComposer, _ model: ReadModel, at time: Int64
  ) throws -> AuditMailPage {
    guard let (noted, newest) = try model.mailed() else {
      return AuditMailPage(mails: [], upTo: 0, noted: 0)
    }
    let isFirst = noted == 0 && seen == nil
    let start = isFirst ? newest - min(newest, UInt64(pageLength)) : max(seen ?? 0, noted)
    let records = try model.records(after: start, limit: pageLength)
    let oldest = time - (isFirst ? ageMaxAtFirst : ageMax)
    let mails = try records.filter { $0.stamp > oldest }.flatMap {
      try letters.notices($0, model, at: time)
    }
    return AuditMailPage(mails: mails, upTo: records.last?.number ?? start, noted: noted)
  }

  private func submit(_ command: Command, at time: Int64) {
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: .edge, timestamp: 0,
      deadline: time + Self.writeTimeout)
    // If this write fails, the next one records the progress.
    run(
      .submit(Request(header: header, command: command)) { _ in .respond(Response(body: [])) },
      orElse: {})
  }

  private func run(_ action: Action, orElse failed: @escaping @Sendable () -> Void) {
    loop.loop.execute { [runner, loop] in
      runner.run(action, ReplySlot(connection: InternalConnection(failed), number: 0), on: loop) {}
    }
  }
}

/// Receives the response to an internal action that has no client.
private final class InternalConnection: ResponseSink {
  private let failed: @Sendable () -> Void

  init(_ failed: @escaping @Sendable () -> Void) { self.failed = failed }

  func answer(_ number: UInt64, _ answer: Response) { if answer.status >= 500 { failed() } }
  func flushIfNeeded() {}
}
