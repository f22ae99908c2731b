// Follows the audit log on the leader and produces notification emails.
//
// Invariants: only the leader sends notifications. It records its progress in the log every
// `progressInterval` records, so a leader change repeats at most that many, with the same Message-ID.
// Not here: email texts (CustomerAPI's Notices), sending (MailThread).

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
  var recorded: UInt64
}

/// Follows the audit log. Confined to the mail thread.
struct AuditMailer {
  private static let progressInterval: UInt64 = 20
  private static let pageLength = 50
  /// The maximum age of a record in microseconds. Older records are skipped, for example after a long mail server
  /// outage.
  private static let ageMax: Int64 = 72 * 3_600_000_000
  /// The maximum age of a record when email is first enabled, in microseconds.
  private static let ageMaxAtFirst: Int64 = 60_000_000
  private static let writeTimeout: Int64 = 10_000_000
  private static let retryInterval: Int64 = 1_000_000

  private let composer: MailComposer
  private let runner: ActionRunner
  private let loop: LoopState
  private let queues: NodeQueues
  /// The last record read; `nil` until the recorded progress has been loaded.
  private var seen: UInt64?
  private var recorded: UInt64 = 0
  private var isReading = false
  /// The monotonic time at which a failed read may be retried.
  private var retryAt: Int64 = 0
  /// Whether the pending read began before this node lost leadership.
  private var isStale = false

  init(_ composer: MailComposer, queues: NodeQueues, shared: NodeShared, loop: LoopState) {
    self.composer = composer
    self.queues = queues
    self.loop = loop
    runner = ActionRunner(queues: queues, metrics: shared.metrics)
  }

  /// Records progress and requests the next page. `newest` is the number of the last audit record.
  mutating func advance(_ outbox: Outbox, newest: UInt64, at time: Int64) {
    guard !isReading, SystemClock.monotonic() >= retryAt else { return }
    if let seen {
      let done = outbox.firstRecord.map { $0 - 1 } ?? seen
      if done >= recorded + Self.progressInterval || done > recorded && outbox.firstRecord == nil {
        recorded = done
        submit(.people(.noteMailed(done)), at: time)
      }
      // Wait until the outbox has capacity for another page.
      guard seen < newest, outbox.recordCount < Self.pageLength else { return }
    }
    isReading = true
    readPage(after: seen, at: time)
  }

  /// Accepts the page that `advance` requested and returns its emails. `page` is `nil` if the read
  /// failed.
  mutating func receive(_ page: AuditMailPage?) -> [Mail] {
    defer { (isReading, isStale) = (false, false) }
    if page == nil { retryAt = SystemClock.monotonic() + Self.retryInterval }
    guard let page, !isStale else { return [] }
    recorded = max(recorded, page.recorded)
    seen = page.upTo
    return page.mails
  }

  /// Resets the progress after a loss of leadership.
  mutating func reset() {
    (seen, recorded) = (nil, 0)
    isStale = isReading
  }

  /// Writes an audit record for a notification that could not be delivered.
  func recordUndeliverable(_ mail: Mail, at time: Int64) {
    let note = AuditNote(
      subject: mail.user, action: "mail.refused", details: "record=\(mail.record ?? 0)")
    submit(.people(.note(note)), at: time)
  }

  private func readPage(after seen: UInt64?, at time: Int64) {
    let found: @Sendable (AuditMailPage?) -> Response = { [queues] page in
      queues.mail.post(.trail(page))
      return Response(body: [])
    }
    run(
      .readState(
        then: { [composer] model in
          .respond(found(try? Self.page(after: seen, composer, model, at: time)))
        }, failure: Response(status: 503, body: [])), orElse: { _ = found(nil) })
  }

  private static func page(
    after seen: UInt64?, _ composer: MailComposer, _ model: ReadModel, at time: Int64
  ) throws -> AuditMailPage {
    guard let (recorded, newest) = try model.mailed() else {
      return AuditMailPage(mails: [], upTo: 0, recorded: 0)
    }
    let isFirst = recorded == 0 && seen == nil
    let start = isFirst ? newest - min(newest, UInt64(pageLength)) : max(seen ?? 0, recorded)
    let records = try model.records(after: start, limit: pageLength)
    let oldest = time - (isFirst ? ageMaxAtFirst : ageMax)
    let mails = try records.filter { $0.stamp > oldest }.flatMap {
      try composer.notices($0, model, at: time)
    }
    return AuditMailPage(mails: mails, upTo: records.last?.number ?? start, recorded: recorded)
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
      runner.run(action, ResponseSlot(connection: InternalConnection(failed), number: 0), on: loop)
      {}
    }
  }
}

/// Receives the response to an internal action that has no client.
final class InternalConnection: ResponseSink {
  private let failed: @Sendable () -> Void

  init(_ failed: @escaping @Sendable () -> Void) { self.failed = failed }

  func respond(_ number: UInt64, _ response: Response) { if response.status >= 500 { failed() } }
  func flushIfNeeded() {}
}
