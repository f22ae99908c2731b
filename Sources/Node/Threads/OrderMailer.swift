// Runs the steps that produce the emails about orders, on the leader.
//
// Invariants: one step runs at a time, and only its first result counts, so a repeated read and a step that began
// before a loss of leadership have no effect.
// Not here: the steps and their schedule (Gateway's OrderMails), sending (MailThread).

import Gateway
import Schema

/// Drives `OrderMails`. Confined to the mail thread.
struct OrderMailer {
  private let composer: MailComposer
  private let runner: ActionRunner
  private let loop: LoopState
  private var mails: OrderMails
  /// The number of the running step, or else of the next one.
  private var number: UInt64 = 0
  private var isRunning = false

  init(_ composer: MailComposer, runner: ActionRunner, loop: LoopState) {
    (self.composer, self.runner, self.loop) = (composer, runner, loop)
    mails = OrderMails(composer)
  }

  /// The number of emails that are not in the outbox yet.
  var count: Int { mails.count }

  /// Starts the next step, if one is due.
  mutating func advance(_ outbox: Outbox, at time: Int64) {
    guard !isRunning, let step = mails.step(at: time, hasUnsent: outbox.hasUntriedDigests) else {
      return
    }
    isRunning = true
    let post: @Sendable (OrderMails.Result) -> Action = { [inbox = runner.queues.mail, number] in
      inbox.post(.orders($0, step: number))
      return .respond(Response(body: []))
    }
    let action: Action =
      switch step {
      case .read(let read):
        .readState(
          then: { post((try? read($0)) ?? .failed) }, failure: Response(status: 503, body: []))
      case .record(let note):
        .submit(AuditMailer.request(.users(.note(note)), at: time)) {
          if case .reply(.done, _, _) = $0 { post(.recorded) } else { post(.failed) }
        }
      }
    runner.runInternally(action, on: loop) { _ = post(.failed) }
  }

  /// Accepts the result of a step and returns its emails.
  mutating func receive(_ result: OrderMails.Result, step: UInt64, at time: Int64) -> [Mail] {
    guard isRunning, step == number else { return [] }
    (isRunning, number) = (false, number + 1)
    return mails.receive(result, at: time)
  }

  /// Forgets the progress after a loss of leadership.
  mutating func reset() {
    (mails, isRunning, number) = (OrderMails(composer), false, number + 1)
  }
}
