// Runs the reads and writes that produce emails, and passes their results to the mail thread.
//
// Invariants: one step runs at a time, and only its first result counts, so a repeated read and a step that began
// before a loss of leadership have no effect.
// Not here: choosing the steps (AuditMailer, OrderMailer).

import Gateway
import Market
import Schema

/// The running step of one mailer. Confined to the mail thread.
struct MailSteps<Result: Sendable> {
  private typealias Post = @Sendable (Result) -> Action

  private let runner: ActionRunner
  private let loop: LoopState
  private let failure: Result
  /// Wraps a result and the number of its step for the mail thread's queue.
  private let event: @Sendable (Result, UInt64) -> MailEvent
  /// The number of the running step, or else of the next one.
  private var number: UInt64 = 0
  private(set) var isRunning = false

  init(
    _ runner: ActionRunner, on loop: LoopState, failure: Result,
    event: @escaping @Sendable (Result, UInt64) -> MailEvent
  ) {
    (self.runner, self.loop, self.failure, self.event) = (runner, loop, failure, event)
  }

  mutating func read(_ read: @escaping @Sendable (ReadModel) throws -> Result) {
    start { [failure] post in
      .readState(
        then: { post((try? read($0)) ?? failure) }, failure: Response(status: 503, body: []))
    }
  }

  mutating func write(_ command: UserCommand, at time: Int64, success: Result) {
    start { [failure] post in
      .submit(AuditMailer.request(.users(command), at: time)) {
        if case .reply(.done, _, _) = $0 { post(success) } else { post(failure) }
      }
    }
  }

  /// Ends the running step if it has this number. Returns whether its result counts.
  mutating func finish(_ step: UInt64) -> Bool {
    guard isRunning, step == number else { return false }
    end()
    return true
  }

  /// Ignores any further result of the running step.
  mutating func end() { (isRunning, number) = (false, number + 1) }

  private mutating func start(_ action: (@escaping Post) -> Action) {
    isRunning = true
    let post: Post = { [inbox = runner.queues.mail, event, number] in
      inbox.post(event($0, number))
      return .respond(Response(body: []))
    }
    runner.runInternally(action(post), on: loop) { [failure] in _ = post(failure) }
  }
}
