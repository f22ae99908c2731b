// Follows the audit log on the leader and produces notification emails.
//
// Invariants: only the leader sends notifications. It records its progress in the log every
// `progressInterval` records, so a leader change repeats at most that many, with the same Message-ID. While
// an announcement is being sent, the progress stays at its record.
// Not here: email texts (CustomerAPI's Notices), sending (MailThread).

import Gateway
import Glibc
import Market
import Schema
import Support
import Synchronization

/// The emails for one page of the audit log.
struct AuditMailPage: Sendable {
  var mails: [Mail]
  /// The last record read.
  var upTo: UInt64
  /// The recorded progress: all records up to this one have been mailed.
  var recorded: UInt64
  /// The announcements whose emails are not yet in `mails`.
  var delistings: [DelistingMails] = []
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
  private let shared: NodeShared
  /// The cluster time of the next search for expiring API keys.
  private var nextScan: Int64 = 0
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
    self.shared = shared
    self.loop = loop
    runner = ActionRunner(queues: queues, metrics: shared.metrics)
  }

  /// Records progress and requests the next page. `newest` is the number of the last audit record.
  mutating func advance(_ outbox: Outbox, newest: UInt64, at time: Int64) {
    guard !isReading, SystemClock.monotonic() >= retryAt else { return }
    if let seen {
      if time >= nextScan {
        nextScan = time + KeyReminderScan.interval
        run(KeyReminderScan.step(shared), orElse: {})
      }
      let done = outbox.firstRecord.map { $0 - 1 } ?? seen
      if done >= recorded + Self.progressInterval || done > recorded && outbox.firstRecord == nil {
        recorded = done
        submit(.users(.noteMailed(done)), at: time)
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
    submit(.users(.note(note)), at: time)
  }

  private func readPage(after seen: UInt64?, at time: Int64) {
    let found: @Sendable (AuditMailPage?) -> Response = { [queues] page in
      queues.mail.post(.trail(page))
      return Response(body: [])
    }
    let failure = Response(status: 503, body: [])
    let read = Action.readState(
      then: { [composer] model in
        let page = try? Self.page(after: seen, composer, model, at: time)
        guard let page, !page.delistings.isEmpty else { return .respond(found(page)) }
        return Announcer(page, composer, found).step(failure: failure)
      }, failure: failure)
    run(read, orElse: { _ = found(nil) })
  }

  private static func page(
    after seen: UInt64?, _ composer: MailComposer, _ model: ReadModel, at time: Int64
  ) throws -> AuditMailPage {
    guard let (recorded, _) = try model.mailed() else {
      return AuditMailPage(mails: [], upTo: 0, recorded: 0)
    }
    let isFirst = recorded == 0 && seen == nil
    let start = isFirst ? try model.recordNumber(beforeLast: pageLength) : max(seen ?? 0, recorded)
    let records = try model.records(after: start, limit: pageLength)
    let oldest = time - (isFirst ? ageMaxAtFirst : ageMax)
    let recent = records.filter { $0.stamp > oldest }
    let mails = try recent.flatMap {
      try composer.notices($0, model, at: time)
    }
    return AuditMailPage(
      mails: mails, upTo: records.last?.number ?? start, recorded: recorded,
      delistings: recent.compactMap(DelistingMails.init))
  }

  static func request(_ command: Command, at time: Int64) -> Request {
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: .edge, timestamp: 0,
      deadline: time + Self.writeTimeout)
    return Request(header: header, command: command)
  }

  private func submit(_ command: Command, at time: Int64) {
    // If this write fails, the next one records the progress.
    run(
      .submit(Self.request(command, at: time)) { _ in .respond(Response(body: [])) },
      orElse: {})
  }

  private func run(_ action: Action, orElse failed: @escaping @Sendable () -> Void) {
    runner.runInternally(action, on: loop, orElse: failed)
  }
}

extension ActionRunner {
  /// Runs an action that has no client, from any thread.
  func runInternally(
    _ action: Action, on loop: LoopState, orElse failed: @escaping @Sendable () -> Void
  ) {
    loop.loop.execute {
      run(action, ResponseSlot(connection: InternalConnection(failed), number: 0), on: loop) {}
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

/// Adds a page's announcements in several reads. It is a class, so that a step does not copy the earlier emails.
private final class Announcer: Sendable {
  private let page: Mutex<AuditMailPage>
  private let composer: MailComposer
  private let finish: @Sendable (AuditMailPage?) -> Response

  init(
    _ page: AuditMailPage, _ composer: MailComposer,
    _ finish: @escaping @Sendable (AuditMailPage?) -> Response
  ) {
    self.page = Mutex(page)
    self.composer = composer
    self.finish = finish
  }

  func step(failure: Response) -> Action {
    .readState(
      then: { [self] model in
        page.withLock { page in
          guard let mails = try? composer.next(&page.delistings[0], model) else {
            return .respond(finish(nil))
          }
          page.mails += mails
          page.delistings.removeAll(where: \.isFinished)
          return page.delistings.isEmpty ? .respond(finish(page)) : step(failure: failure)
        }
      }, failure: failure)
  }
}
