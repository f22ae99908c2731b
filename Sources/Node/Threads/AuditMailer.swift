// Runs the steps that produce notification emails from the audit log, on the leader.
//
// Invariants: one step runs at a time, and only its first result counts, so a repeated read and a step that began
// before a loss of leadership have no effect.
// Not here: the steps and the recorded progress (Gateway's NotificationMails), sending (MailThread).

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
  /// The number of the running step, or else of the next one.
  private var number: UInt64 = 0
  private var isRunning = false
  /// The cluster time of the next search for expiring API keys.
  private var nextScan: Int64 = 0

  init(_ composer: MailComposer, runner: ActionRunner, shared: NodeShared, loop: LoopState) {
    (self.composer, self.runner, self.shared, self.loop) = (composer, runner, shared, loop)
    mails = NotificationMails(composer)
  }

  /// Starts the next step, if one is due. `newest` is the number of the last audit record.
  mutating func advance(_ outbox: inout Outbox, newest: UInt64, at time: Int64) {
    if time >= nextScan {
      nextScan = time + KeyReminderScan.interval
      runner.runInternally(KeyReminderScan.step(shared), on: loop) {}
    }
    guard !isRunning, let step = mails.step(&outbox, newest: newest, at: time) else { return }
    isRunning = true
    let post: @Sendable (NotificationMails.Result) -> Action = {
      [inbox = runner.queues.mail, number] in
      inbox.post(.trail($0, step: number))
      return .respond(Response(body: []))
    }
    let action: Action =
      switch step {
      case .read(let read):
        .readState(
          then: { post((try? read($0)) ?? .failed) }, failure: Response(status: 503, body: []))
      case .write(let command):
        .submit(Self.request(.users(command), at: time)) {
          if case .reply(.done, _, _) = $0 { post(.written) } else { post(.failed) }
        }
      }
    runner.runInternally(action, on: loop) { _ = post(.failed) }
  }

  /// Accepts the result of a step and queues its emails.
  mutating func receive(
    _ result: NotificationMails.Result, step: UInt64, into outbox: inout Outbox, at time: Int64
  ) {
    guard isRunning, step == number else { return }
    (isRunning, number) = (false, number + 1)
    mails.receive(result, into: &outbox, at: time)
  }

  /// Forgets the progress after a loss of leadership.
  mutating func reset() {
    (mails, isRunning, number) = (NotificationMails(composer), false, number + 1)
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
