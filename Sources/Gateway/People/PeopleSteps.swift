// PeopleSteps: the steps of a person's request, with the answers for when one cannot be taken.
//
// Not here: what the steps are for (LoginFlow and the routes), who takes them (Node).

import Market
import Schema

/// One request that takes several steps.
public struct PeopleSteps: Sendable {
  /// How long a command may wait for its execution, counted from the first step, in microseconds.
  private static let patience: Int64 = 20_000_000

  /// Cluster time at which the request came, microseconds.
  public let time: Int64

  public init(time: Int64) { self.time = time }

  public static func fail(_ error: PeopleError) -> Action { .respond(error.response) }

  /// Submits a command as `actor`, and goes on with its reply and the time of its execution. `id` names the request
  /// that is the same when it is sent again; drawn without it. `refused` may say how a refusal goes on.
  public func submit(
    _ command: Command, as actor: KeyID, id: [UInt8]? = nil,
    refused: @escaping @Sendable (Rejection) -> Action? = { _ in nil },
    then: @escaping @Sendable (Reply, Int64) -> Action
  ) -> Action {
    let header = CommandHeader(
      requestID: RequestID(bytes: id ?? Random.bytes(32)), key: actor, timestamp: 0,
      deadline: time + Self.patience)
    let request = Request(header: header, command: command)
    // A command in the log that cannot be read back would end `apply` on every node for good.
    guard CommandCodec.reads(request) else { return Self.fail(.input("A field is too long.")) }
    return .submit(request) { outcome in
      switch outcome {
      case .reply(.rejected(let rejection), _, _):
        refused(rejection) ?? Self.fail(PeopleError(rejection))
      case .reply(let reply, _, let stamp): then(reply, stamp)
      case .unknown: Self.fail(.unclear)
      case .refused: Self.fail(PeopleError(.featureRefused))
      case .expired, .overloaded, .noLeader: Self.fail(.busy)
      }
    }
  }

  /// Goes on with what `then` makes of the state, which is as new as the request.
  public func look(_ then: @escaping @Sendable (ReadModel) throws -> Action) -> Action {
    .look(
      then: { model in
        do {
          return try then(model)
        } catch let error as PeopleError {
          return Self.fail(error)
        } catch {
          return Self.fail(.busy)
        }
      }, failure: PeopleError.busy.response)
  }

  /// Hashes a password.
  public func hash(
    _ job: PasswordJob, _ then: @escaping @Sendable ([UInt8]) -> Action
  ) -> Action {
    .hash(
      job, then: { $0.isEmpty ? Self.fail(.busy) : then($0) }, failure: PeopleError.busy.response)
  }

  /// Counts a try before anything is compared, and goes on only if it may be.
  public func book(_ attempt: BookAttempt, then: @escaping @Sendable () -> Action) -> Action {
    submit(.people(.bookAttempt(attempt)), as: .edge) { reply, stamp in
      guard case .wait(let until) = reply, until > stamp else { return then() }
      // Too many wrong codes have ended the session.
      if until == .max { return Self.fail(.login) }
      return Self.fail(.wait((until - stamp + 999_999) / 1_000_000))
    }
  }

  /// Responds with `error` to a failed attempt within a session, after ending the session if it has no attempts left.
  func fail(_ error: PeopleError, in session: KeyID) -> Action {
    let (attempt, failure) = (BookAttempt(session: session), Self.fail(error))
    return look { model in
      let count = try model.attempts(attempt.subject)?.count ?? 0
      guard count >= BookAttempt.triesPerWait else { return failure }
      // The engine ends a session when an attempt beyond the limit is booked.
      return submit(
        .people(.bookAttempt(attempt)), as: .edge, refused: { _ in failure },
        then: { _, _ in failure })
    }
  }
}
