// Action: the work that a node must do for a parsed request, and the outcome of a write.
//
// Not here: performing the work (Node, Replica).

import Market
import Schema

/// The work that a request requires from the node.
public enum Action: Sendable {
  /// Responds without reading replicated state.
  case respond(Response)
  /// Submits the command and responds with the rendered outcome.
  case write(Request, renderer: WriteRenderer)
  /// Builds the response on the publisher thread. If `linearizable`, first waits for a read index
  /// obtained for this request.
  case read(linearizable: Bool, payer: Payer = .client, render: @Sendable (ReadModel) -> Response)
  /// This node does not know the key. Waits for a read index and a publisher pass, then calls
  /// `handle` again with `isRetry`.
  case barrier

  // The remaining cases are steps of a multi-step request. Each continues with the action that
  // `then` returns, or responds with `failure` if the step cannot run.

  /// Submits the command.
  case submit(Request, then: @Sendable (WriteOutcome) -> Action)
  /// Reads replicated state on the publisher thread, after a new read index if `linearizable`. An account that pays
  /// for it also pays for the reads that directly follow.
  indirect case readState(
    linearizable: Bool = true, payer: Payer = .client, then: @Sendable (ReadModel) -> Action,
    failure: Response)
  /// Queues an email on the mail thread. `then` runs after the server replies if `isAwaited`, and
  /// otherwise immediately with an empty receipt.
  case mail(Mail, isAwaited: Bool, then: @Sendable (MailReceipt) -> Action)
  /// Runs `then` on a worker thread, because it is slow or may block.
  case offload(WorkQueue, then: @Sendable () -> Action, failure: Response)
}

/// The party whose share of the publisher's time a read uses.
public enum Payer: Sendable {
  /// The request's address, and the account of its connection, if any.
  case client
  /// The request's address and an authenticated account.
  case account(AccountID)
  /// The payer of the preceding step. The two steps also share one limit on archive blocks.
  case sameQuery
  /// The read is not charged, because it does no work and the response to a write waits for it.
  case nobody
}

/// A kind of slow work. Each has its own threads, so that one kind cannot delay another.
public enum WorkQueue: CaseIterable, Sendable {
  /// Verifies public key signatures. Runs in request order, so that a connection's requests are never reordered.
  case signature
  /// Hashes passwords, at a low priority.
  case passwordHash
  /// Reads the proof of liabilities from the disk.
  case proof
  /// Waits for the OpenID Connect provider.
  case provider
  /// Renders responses that would hold up the publisher.
  case longResponse
  /// Reads and matches bank statements, and writes payout files.
  case bank
}

extension Action {
  /// Submits the command and responds with the result of `render`.
  public static func write(
    _ request: Request, render: @escaping @Sendable (WriteOutcome) -> Response
  ) -> Action {
    .write(request, renderer: WriteRenderer(render))
  }

  /// Responds with the result of `render`, which runs on a worker thread if the response is long.
  package static func respond(isLong: Bool, _ render: @escaping @Sendable () -> Response) -> Action
  {
    guard isLong else { return .respond(render()) }
    return .offload(
      .longResponse, then: { .respond(render()) }, failure: .error(ErrorCode.overloaded))
  }

  /// Returns this action with `change` applied to its final response, including errors.
  package func mapResponse(_ change: @escaping @Sendable (Response) -> Response) -> Action {
    switch self {
    case .respond(let response): .respond(change(response))
    case .write(let request, let render): .write(request) { change(render($0)) }
    case .read(let linearizable, let payer, let result):
      .read(linearizable: linearizable, payer: payer) { change(result($0)) }
    case .barrier: .barrier
    case .submit(let request, let then): .submit(request) { then($0).mapResponse(change) }
    case .readState(let linearizable, let payer, let then, let failure):
      .readState(
        linearizable: linearizable, payer: payer, then: { then($0).mapResponse(change) },
        failure: change(failure))
    case .mail(let mail, let isAwaited, let then):
      .mail(mail, isAwaited: isAwaited) { then($0).mapResponse(change) }
    case .offload(let queue, let then, let failure):
      .offload(queue, then: { then().mapResponse(change) }, failure: change(failure))
    }
  }

  /// Returns this action, continued with `next` instead of a rejection (4xx or 503) that a step responds with.
  func onRejection(_ next: @escaping @Sendable (Response) -> Action) -> Action {
    switch self {
    case .respond(let response):
      (400..<500).contains(response.status) || response.status == 503 ? next(response) : self
    case .write, .read, .barrier: self
    case .submit(let request, let then): .submit(request) { then($0).onRejection(next) }
    case .readState(let linearizable, let payer, let then, let failure):
      .readState(
        linearizable: linearizable, payer: payer, then: { then($0).onRejection(next) },
        failure: failure)
    case .mail(let mail, let isAwaited, let then):
      .mail(mail, isAwaited: isAwaited) { then($0).onRejection(next) }
    case .offload(let queue, let then, let failure):
      .offload(queue, then: { then().onRejection(next) }, failure: failure)
    }
  }

  /// Returns this action, except that a rejection gives way to `replay` if an earlier copy of the request succeeded.
  ///
  /// The earlier copy may have consumed the code or the link that this one carries. The check that fails has then seen
  /// the copy's effect, so this node also has its reply.
  package func replaying(_ id: RequestID, _ replay: @escaping @Sendable (Reply, UInt64) -> Action)
    -> Action
  {
    onRejection { rejection in
      .submit(.lookup(id)) { outcome in
        switch outcome {
        case .reply(.rejected, _, _), .refused: .respond(rejection)
        case .reply(let reply, let index, _): replay(reply, index)
        case .expired, .unknown, .overloaded, .noLeader: UserSteps.fail(.unclear)
        }
      }
    }
  }
}

/// The outcome of a submitted command.
public enum WriteOutcome: Sendable {
  /// Applied, possibly as a rejection, at log index `index` and time `stamp` (microseconds).
  case reply(Reply, index: UInt64, stamp: Int64)
  /// Definitely not executed: the deadline passed first.
  case expired
  /// The command may or may not have been executed.
  case unknown
  /// Not submitted: too many requests are in flight.
  case overloaded
  /// The leader declined to append the command, for the given reason.
  case refused(String)
  /// Not submitted: no leader was found in time.
  case noLeader
}
