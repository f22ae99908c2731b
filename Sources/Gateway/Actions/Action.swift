// Action: what the node has to do with a parsed request, and what it tells the renderer afterwards.
// Not here: how it is done (Node, Replica).

import Market
import Schema

/// What a request asks of the node.
public enum Action: Sendable {
  /// Answered without looking at replicated state.
  case respond(Response)
  /// Submit the command; answer with what `render` makes of its outcome.
  case write(Request, render: @Sendable (WriteOutcome) -> Response)
  /// Answer on the publisher thread. `linearizable`: after a read index that was drawn for this request.
  case read(linearizable: Bool, answer: @Sendable (ReadModel) -> Response)
  /// The key is unknown here: do one read index and publisher pass, then `handle` again with `isRetry`.
  case barrier
  /// Check a signature where it holds up nobody, as it costs too much for an event loop. Go on with `then` if it holds;
  /// else answer `refusal`.
  indirect case check(PublicSignature, then: Action, refusal: Response)

  // Steps of a request that writes, looks and compares several times. Each goes on with the action that `then` makes;
  // `failure` is answered where nobody can take the step.

  /// Submit the command.
  case submit(Request, then: @Sendable (WriteOutcome) -> Action)
  /// Look at the replicated state on the publisher thread, after a read index that was drawn for it.
  case look(then: @Sendable (ReadModel) -> Action, failure: Response)
  /// Hand a mail to the mail thread. `then` runs at once with an empty receipt, or, if the mail is awaited, after the
  /// server has replied.
  case mail(Mail, isAwaited: Bool, then: @Sendable (MailReceipt) -> Action)
  /// Hash a password on the vault thread.
  case hash(PasswordJob, then: @Sendable ([UInt8]) -> Action, failure: Response)
}

extension Action {
  /// The same action with `change` made to whatever it answers in the end, refusals too.
  func answering(_ change: @escaping @Sendable (Response) -> Response) -> Action {
    switch self {
    case .respond(let response): .respond(change(response))
    case .write(let request, let render): .write(request) { change(render($0)) }
    case .read(let linearizable, let answer):
      .read(linearizable: linearizable) { change(answer($0)) }
    case .barrier: .barrier
    case .check(let signature, let then, let refusal):
      .check(signature, then: then.answering(change), refusal: change(refusal))
    case .submit(let request, let then): .submit(request) { then($0).answering(change) }
    case .look(let then, let failure):
      .look(then: { then($0).answering(change) }, failure: change(failure))
    case .mail(let mail, let isAwaited, let then):
      .mail(mail, isAwaited: isAwaited) { then($0).answering(change) }
    case .hash(let job, let then, let failure):
      .hash(job, then: { then($0).answering(change) }, failure: change(failure))
    }
  }
}

/// How a submitted command ended.
public enum WriteOutcome: Sendable {
  /// Applied (perhaps as a refusal) at log index `index`, time `stamp` in microseconds.
  case reply(Reply, index: UInt64, stamp: Int64)
  /// Definite: never executed, its deadline passed first.
  case expired
  /// It may or may not have been executed.
  case unknown
  /// Never taken: too much is under way.
  case overloaded
  /// The leader does not put it into the log; one sentence says why.
  case refused(String)
  /// Never taken: no leader was found in time.
  case noLeader
}
