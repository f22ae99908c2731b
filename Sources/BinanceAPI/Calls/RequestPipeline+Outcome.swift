// RequestPipeline+Outcome: turns an authenticated handler's result into an action, and its outcome into a
// response. Assigns request ids to writes.
//
// Invariant: an endpoint that costs no request weight on success is still charged its weight on
// failure.
// Not here: request checks (RequestPipeline), error codes (ErrorCode).

import Gateway
import Market
import Reserves
import Schema
import Support

extension RequestPipeline {
  func action(
    _ result: HandlerResult, _ call: Call, _ bytes: SignedBytes, _ window: RequestWindow,
    _ caller: Caller, behaviour: UInt32, failureWeight: Int
  ) -> Action {
    switch result {
    case .respond(let response): return .respond(response)
    case .steps(let action): return action
    case .readProof(let response): return readProof(response)
    case .readState(let next):
      let (key, time) = (caller.key.id, call.parameters.now)
      return .readState(
        then: { model in
          guard let now = model.catalog.directory.credential(key), now.isActive(at: time) else {
            return .respond(.error(.keyRejected))
          }
          guard let result = try? next(model) else { return .respond(.error(.unexpected)) }
          return action(
            result, call, bytes, window, caller, behaviour: behaviour, failureWeight: failureWeight)
        }, failure: .error(call.isDeduplicated ? ErrorCode.unknown : ErrorCode.noLeader))
    case .read(let linearizable, let response):
      let (key, time) = (caller.key.id, call.parameters.now)
      return Self.indexed(
        .read(
          linearizable: linearizable,
          render: Self.catchingErrors { model in
            // The earlier check may have used a stale catalog. Check again after the read index, so
            // that a revoked key cannot read through a lagging node.
            guard let now = model.catalog.directory.credential(key), now.isActive(at: time) else {
              return .error(.keyRejected)
            }
            return try response(model)
          }))
    case .write(let command, let kind, let success):
      // Generated once per request: if the leader fails, the node resubmits under the same id.
      let isDeduplicated = call.isDeduplicated
      let id =
        isDeduplicated
        ? bytes.requestID(key: caller.key.id.value, method: call.method, path: call.name)
        : Random.idBytes(32)
      var header = CommandHeader(
        requestID: RequestID(bytes: id), key: caller.key.id, timestamp: window.timestamp,
        deadline: window.deadline)
      if command.isMassCancel, !call.hasOwnID, behaviour >= Behaviour.repeatedCancels {
        header.requestID = header.requestID.attempt(Random.u64())
      }
      let limits = caller.account.limits
      var request = Request(header: header, command: command)
      request.mayBeRetry = isDeduplicated
      let render: @Sendable (WriteOutcome) -> Response = { outcome in
        Self.render(outcome, kind: kind, limits: limits, failureWeight: failureWeight, success)
      }
      guard case .withdrawal(let pay) = kind else { return .write(request, render: render) }
      return .submit(request) { outcome in Self.explain(outcome, pay, render(outcome)) }
    }
  }

  /// Returns the action that builds a response from the proof of liabilities.
  func readProof(_ render: @escaping @Sendable (ProofFile?) throws -> Response) -> Action {
    guard let proofs else { return .respond((try? render(nil)) ?? .error(.unexpected)) }
    return .offload(
      .proof, then: { .respond(proofs.withProof(render) ?? .error(.proofUnreadable)) },
      failure: .error(ErrorCode.overloaded))
  }

  /// Reads the state to add details, such as times and amounts, to a rejected withdrawal's error.
  /// Falls back to `result`.
  private static func explain(
    _ outcome: WriteOutcome, _ pay: PayOut, _ result: Response
  ) -> Action {
    guard case .reply(.rejected(let rejection), _, let stamp) = outcome else {
      return .respond(result)
    }
    return .readState(
      then: { model in
        guard let detail = try? FundsRejection(rejection, of: pay, model, at: stamp) else {
          return .respond(result)
        }
        var response = Response.error(detail.error)
        response.index = result.index
        return .respond(response)
      }, failure: result)
  }

  static func render(
    _ outcome: WriteOutcome, kind: RequestKind, limits: OrderLimits, failureWeight: Int,
    _ success: (Reply) -> Response?
  ) -> Response {
    var response: Response
    switch outcome {
    case .reply(.rejected(let rejection), let index, let stamp):
      response = .error(ErrorCode.error(rejection, kind: kind, limits: limits, stamp: stamp))
      response.index = index
    case .reply(let reply, let index, _):
      if var done = success(reply) {
        // One half of a cancel-replace may have failed.
        if done.status != 200 { done.weight = failureWeight }
        done.index = index
        done.limits = limits
        return done
      }
      response = .error(ErrorCode.unknown)
    case .expired: response = .error(ErrorCode.expired)
    case .unknown: response = .error(ErrorCode.unknown)
    case .overloaded: response = .error(ErrorCode.overloaded)
    // Occurs only for operator commands.
    case .refused: response = .error(.notSupported)
    case .noLeader: response = .error(ErrorCode.noLeader)
    }
    response.weight = failureWeight
    return response
  }

  /// Adds the applied log index to a read's response.
  static func indexed(_ action: Action) -> Action {
    guard case .read(let linearizable, let response) = action else { return action }
    return .read(linearizable: linearizable) { model in
      var response = response(model)
      response.index = model.appliedIndex
      return response
    }
  }

  /// Converts storage errors into an error response, so that they do not stop the process.
  static func catchingErrors(
    _ response: @escaping @Sendable (ReadModel) throws -> Response
  ) -> @Sendable (ReadModel) -> Response {
    { model in
      do { return try response(model) } catch { return .error(.unexpected) }
    }
  }
}
