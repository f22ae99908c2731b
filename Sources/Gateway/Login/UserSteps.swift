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

  public init(time: Int64) { self.time = time }

  public static func fail(_ error: UserError) -> Action { .respond(error.response) }

  /// Submits a command as `actor`, and continues with its reply and execution time. `id` identifies
  /// retries and defaults to a random value. `refused` can override how a rejection is handled.
  public func submit(
    _ command: Command, as actor: KeyID, id: [UInt8]? = nil,
    refused: @escaping @Sendable (Rejection) -> Action? = { _ in nil },
    then: @escaping @Sendable (Reply, Int64) -> Action
  ) -> Action {
    let header = CommandHeader(
      requestID: RequestID(bytes: id ?? Random.bytes(32)), key: actor, timestamp: 0,
      deadline: time + Self.timeout)
    var request = Request(header: header, command: command)
    request.mayBeRetry = id != nil
    // An undecodable command in the log would permanently stop `apply` on every node.
    guard CommandCodec.roundTrips(request) else { return Self.fail(.input(.tooLong)) }
    return .submit(request) { outcome in
      switch outcome {
      case .reply(.rejected(let rejection), _, _):
        refused(rejection) ?? Self.fail(UserError(rejection))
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
      then: { model in
        do {
          return try then(model)
        } catch let error as UserError {
          return Self.fail(error)
        } catch {
          return Self.fail(.busy)
        }
      }, failure: UserError.busy.response)
  }

  /// Hashes a password.
  public func hash(
    _ job: PasswordJob, _ then: @escaping @Sendable ([UInt8]) -> Action
  ) -> Action {
    .offload(
      .passwordHash,
      then: {
        let hash = job.run()
        return hash.isEmpty ? Self.fail(.busy) : then(hash)
      }, failure: UserError.busy.response)
  }

  /// Records an attempt before credentials are checked, and continues unless it is rate limited.
  public func book(_ attempt: BookAttempt, then: @escaping @Sendable () -> Action) -> Action {
    submit(.people(.bookAttempt(attempt)), as: .edge) { reply, stamp in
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
        .people(.bookAttempt(attempt)), as: .edge, refused: { _ in failure },
        then: { _, _ in failure })
    }
  }
}
