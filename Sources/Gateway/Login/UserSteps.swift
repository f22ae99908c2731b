// UserSteps: building blocks for multi-step user requests, with their error handling.
//
// Not here: the flows (LoginFlow and the routes), running the steps (Node).

import Market
import Schema
import Support

/// One request that takes several steps.
public struct UserSteps: Sendable {
  /// The timeout for commands, measured from the first step, in microseconds.
  private static let timeout: Int64 = 20_000_000

  /// The cluster time at which the request arrived, in microseconds.
  public let time: Int64

  /// The id that all copies of the request share, or `nil` if it has no `Idempotency-Key`.
  package let requestID: RequestID?

  private var payer = Payer.client

  public init(time: Int64, requestID: RequestID? = nil) {
    self.time = time
    self.requestID = requestID
  }

  /// Returns these steps, with their reads charged to an authenticated account.
  public func paid(by account: AccountID) -> UserSteps {
    var steps = self
    steps.payer = .account(account)
    return steps
  }

  public static func fail(_ error: UserError) -> Action { .respond(error.response) }

  /// Submits a command as `actor`, and continues with its reply and execution time. `refused` can override how a
  /// rejection is handled.
  public func submit(
    _ command: Command, as actor: KeyID,
    refused: @escaping @Sendable (Rejection) -> Action? = { _ in nil },
    then: @escaping @Sendable (Reply, Int64) -> Action
  ) -> Action {
    submit(command, as: actor, id: nil, refused: refused, then: then)
  }

  /// Submits the request's main command under `requestID`, so that a retry does not execute it again.
  package func commit(
    _ command: Command, as actor: KeyID,
    refused: @escaping @Sendable (Rejection) -> Action? = { _ in nil },
    then: @escaping @Sendable (Reply) -> Action
  ) -> Action {
    submit(command, as: actor, id: requestID, refused: refused) { reply, _ in
      Self.afterChange(then(reply))
    }
  }

  /// Returns steps that follow a change. They cannot end as `busy`, which tells the user that nothing happened.
  package static func afterChange(_ rest: Action) -> Action {
    rest.mapResponse { $0.status == 503 ? UserError.unclear.response : $0 }
  }

  private func submit(
    _ command: Command, as actor: KeyID, id: RequestID?,
    refused: @escaping @Sendable (Rejection) -> Action?,
    then: @escaping @Sendable (Reply, Int64) -> Action
  ) -> Action {
    let header = CommandHeader(
      requestID: id ?? RequestID(bytes: Random.bytes(32)), key: actor, timestamp: 0,
      deadline: time + Self.timeout)
    var request = Request(header: header, command: command)
    request.mayBeRetry = id != nil
    // An undecodable command in the log would permanently stop `apply` on every node.
    guard CommandCodec.roundTrips(request) else { return Self.fail(.input(.tooLong)) }
    return .submit(request) { outcome in
      switch outcome {
      case .reply(.rejected(let rejection), let index, _):
        (refused(rejection) ?? Self.fail(UserError(rejection))).mapResponse {
          var response = $0
          // The index tells the client that the rejection holds for every copy of the request.
          if id != nil { response.index = index }
          return response
        }
      case .reply(let reply, _, let stamp): then(reply, stamp)
      case .unknown: Self.fail(.unclear)
      case .refused: Self.fail(.unavailable(.newerVersion))
      case .expired, .overloaded, .noLeader: Self.fail(.busy)
      }
    }
  }

  /// Continues with `then` after a linearizable read.
  public func readState(_ then: @escaping @Sendable (ReadModel) throws -> Action) -> Action {
    .readState(
      payer: payer,
      then: { model in
        do {
          return try then(model)
        } catch let error as UserError {
          return Self.fail(error)
        } catch {
          return Self.fail(.busy)
        }
      },
      // Without the current state, this node cannot tell whether an earlier copy of the request was executed.
      failure: (requestID == nil ? UserError.busy : .unclear).response)
  }

  /// Hashes a password.
  public func hash(
    _ job: PasswordJob, _ then: @escaping @Sendable (PasswordHash) -> Action
  ) -> Action {
    .offload(
      .passwordHash,
      then: { job.run().map(then) ?? Self.fail(.busy) }, failure: UserError.busy.response)
  }

  /// Records an attempt before credentials are checked, and continues unless it is rate limited.
  public func book(_ attempt: BookAttempt, then: @escaping @Sendable () -> Action) -> Action {
    submit(.users(.bookAttempt(attempt)), as: .edge) { reply, stamp in
      guard case .wait(let until) = reply, until > stamp else { return then() }
      // Too many wrong codes have ended the session.
      if until == .max { return Self.fail(.login) }
      return Self.fail(.wait((until - stamp + 999_999) / 1_000_000))
    }
  }

  /// Responds with `error` to a failed attempt within a session, after ending the session if it has no attempts left.
  public func fail(_ error: UserError, in session: KeyID) -> Action {
    let (attempt, failure) = (BookAttempt(session: session), Self.fail(error))
    return readState { model in
      let count = try model.attempts(attempt.subject)?.count ?? 0
      guard count >= BookAttempt.triesPerWait else { return failure }
      // The engine ends a session when an attempt beyond the limit is recorded.
      return submit(
        .users(.bookAttempt(attempt)), as: .edge, refused: { _ in failure },
        then: { _, _ in failure })
    }
  }
}
