// CallFrame+Outcome: turns an authenticated handler's draft into an action, and its outcome into a
// response. Assigns request ids to writes.
//
// Invariant: an endpoint that is free on success is still charged on failure.
// Not here: request checks (CallFrame), error codes (ErrorCode).

import Gateway
import Market
import Schema
import Support

extension CallFrame {
  func action(
    _ draft: Draft, _ call: Call, _ bytes: SignedBytes, _ window: RequestWindow, _ caller: Caller,
    owed: Int
  ) -> Action {
    switch draft {
    case .respond(let answer): return .respond(answer)
    case .look(let next):
      let (key, time) = (caller.key.id, call.parameters.now)
      return .look(
        then: { model in
          guard let now = model.catalog.directory.credential(key), now.isLiving(at: time) else {
            return .respond(.error(.keyRefused))
          }
          guard let draft = try? next(model) else { return .respond(.error(.unexpected)) }
          return action(draft, call, bytes, window, caller, owed: owed)
        }, failure: .error(ErrorCode.noLeader))
    case .read(let linearizable, let answer):
      let (key, time) = (caller.key.id, call.parameters.now)
      return Self.indexed(
        .read(
          linearizable: linearizable,
          answer: Self.shielded { model in
            // The earlier check may have used a stale catalog. Check again after the read index, so
            // that a revoked key cannot read through a lagging node.
            guard let now = model.catalog.directory.credential(key), now.isLiving(at: time) else {
              return .error(.keyRefused)
            }
            return try answer(model)
          }))
    case .write(let command, let asked, let success):
      // Generated once per request: if the leader fails, the node resubmits under the same id.
      let id =
        Self.isOne(call)
        ? bytes.requestID(key: caller.key.id.value, method: call.method, path: call.name)
        : Random.bytes(32)
      let header = CommandHeader(
        requestID: RequestID(bytes: id), key: caller.key.id, timestamp: window.timestamp,
        deadline: window.deadline)
      let limits = caller.account.limits
      let request = Request(header: header, command: command)
      let render: @Sendable (WriteOutcome) -> Response = { outcome in
        Self.render(outcome, asked: asked, limits: limits, owed: owed, success)
      }
      guard case .money(let pay) = asked else { return .write(request, render: render) }
      return .submit(request) { outcome in Self.explain(outcome, pay, render(outcome)) }
    }
  }

  /// Reads the state to add details, such as times and amounts, to a rejected withdrawal's error.
  /// Falls back to `answer`.
  private static func explain(
    _ outcome: WriteOutcome, _ pay: PayOut, _ answer: Response
  ) -> Action {
    guard case .reply(.rejected(let rejection), _, let stamp) = outcome else {
      return .respond(answer)
    }
    return .look(
      then: { model in
        guard let refusal = try? FundsRejection(rejection, of: pay, model, at: stamp) else {
          return .respond(answer)
        }
        var response = Response.error(refusal.error)
        response.index = answer.index
        return .respond(response)
      }, failure: answer)
  }

  /// Returns whether identical bytes mean a retry. Browser requests have no timestamp, so they need
  /// an idempotency key.
  private static func isOne(_ call: Call) -> Bool {
    if case .person(_, let bytes) = call.credential { return bytes != nil }
    return call.operation.endpoint.repetition.isOne(call.parameters)
  }

  static func render(
    _ outcome: WriteOutcome, asked: Asked, limits: OrderLimits, owed: Int,
    _ success: (Reply) -> Response?
  ) -> Response {
    var answer: Response
    switch outcome {
    case .reply(.rejected(let rejection), let index, let stamp):
      answer = .error(ErrorCode.error(rejection, asked: asked, limits: limits, stamp: stamp))
      answer.index = index
    case .reply(let reply, let index, _):
      if var done = success(reply) {
        // One half of a cancel-replace may have failed.
        if done.status != 200 { done.weight = owed }
        done.index = index
        done.limits = limits
        return done
      }
      answer = .error(ErrorCode.unknown)
    case .expired: answer = .error(ErrorCode.expired)
    case .unknown: answer = .error(ErrorCode.unknown)
    case .overloaded: answer = .error(ErrorCode.overloaded)
    // Occurs only for operator commands.
    case .refused: answer = .error(.notSupported)
    case .noLeader: answer = .error(ErrorCode.noLeader)
    }
    answer.weight = owed
    return answer
  }

  /// Adds the applied log index to a read's response.
  static func indexed(_ action: Action) -> Action {
    guard case .read(let linearizable, let answer) = action else { return action }
    return .read(linearizable: linearizable) { model in
      var answer = answer(model)
      answer.index = model.appliedIndex
      return answer
    }
  }

  /// Converts storage errors into an error response, so that they do not stop the process.
  static func shielded(
    _ answer: @escaping @Sendable (ReadModel) throws -> Response
  ) -> @Sendable (ReadModel) -> Response {
    { model in
      do { return try answer(model) } catch { return .error(.unexpected) }
    }
  }
}
