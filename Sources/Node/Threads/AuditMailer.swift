// Runs the steps that produce notification emails from the audit log, on the leader.
//
// Not here: the steps and the recorded progress (Gateway's NotificationMails), running one (MailSteps).

import Gateway
import Schema
import Support

/// Drives `NotificationMails`. Confined to the mail thread.
struct AuditMailer {
  private static let writeTimeout: Int64 = 10_000_000

  private let composer: MailComposer
  private let runner: ActionRunner
  private let loop: LoopState
  private let shared: NodeShared
  private var mails: NotificationMails
  private var steps: MailSteps<NotificationMails.Result>
  /// The cluster time of the next search for expiring API keys.
  private var nextScan: Int64 = 0

  init(_ composer: MailComposer, runner: ActionRunner, shared: NodeShared, loop: LoopState) {
    (self.composer, self.runner, self.shared, self.loop) = (composer, runner, shared, loop)
    mails = NotificationMails(composer)
    steps = MailSteps(runner, on: loop, failure: .failed) { .trail($0, step: $1) }
  }

  /// Starts the next step, if one is due. `newest` is the number of the last audit record.
  mutating func advance(_ outbox: inout Outbox, newest: UInt64, at time: Int64) {
    if time >= nextScan {
      nextScan = time + KeyReminderScan.interval
      runner.runInternally(KeyReminderScan.step(shared), on: loop) {}
    }
    guard !steps.isRunning, let step = mails.step(&outbox, newest: newest, at: time) else { return }
    switch step {
    case .read(let read): steps.read(read)
    case .write(let command): steps.write(command, at: time, success: .written)
    }
  }

  /// Accepts the result of a step and queues its emails.
  mutating func receive(
    _ result: NotificationMails.Result, step: UInt64, into outbox: inout Outbox, at time: Int64
  ) {
    if steps.finish(step) { mails.receive(result, into: &outbox, at: time) }
  }

  /// Forgets the progress after a loss of leadership.
  mutating func reset() {
    mails = NotificationMails(composer)
    steps.end()
  }

  /// Writes an audit record without waiting for the result.
  func record(_ note: AuditNote, at time: Int64) {
    let action = Action.submit(Self.request(.users(.note(note)), at: time)) { _ in
      .respond(Response(body: []))
    }
    runner.runInternally(action, on: loop) {}
  }

  static func request(_ command: Command, at time: Int64) -> Request {
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: .edge, timestamp: 0,
      deadline: time + Self.writeTimeout)
    return Request(header: header, command: command)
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
