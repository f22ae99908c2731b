// Runs the steps that produce the emails about orders, on the leader.
//
// Not here: the steps and their schedule (Gateway's OrderMails), running one (MailSteps).

import Gateway
import Schema

/// Drives `OrderMails`. Confined to the mail thread.
struct OrderMailer {
  private let composer: MailComposer
  private var mails: OrderMails
  private var steps: MailSteps<OrderMails.Result>

  init(_ composer: MailComposer, runner: ActionRunner, loop: LoopState) {
    self.composer = composer
    mails = OrderMails(composer)
    steps = MailSteps(runner, on: loop, failure: .failed) { .orders($0, step: $1) }
  }

  /// The number of emails that are not in the outbox yet.
  var count: Int { mails.count }

  /// Starts the next step, if one is due.
  mutating func advance(_ outbox: Outbox, at time: Int64) {
    guard !steps.isRunning, let step = mails.step(at: time, hasUnsent: outbox.hasUntriedDigests)
    else { return }
    switch step {
    case .read(let read): steps.read(read)
    case .record(let note): steps.write(.note(note), at: time, success: .recorded)
    }
  }

  /// Accepts the result of a step and returns its emails.
  mutating func receive(_ result: OrderMails.Result, step: UInt64, at time: Int64) -> [Mail] {
    steps.finish(step) ? mails.receive(result, at: time) : []
  }

  /// Forgets the progress after a loss of leadership.
  mutating func reset() {
    mails = OrderMails(composer)
    steps.end()
  }
}
